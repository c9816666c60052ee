//! What runs have on this host, and what they have left there: in its own network and in those of its
//! containers.

use std::fs;
use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::sync::Arc;

use splitbrain_support::process;

use super::node_agent;
use super::node_agent::{Held, KeeperError};
use crate::access::Machine;
use crate::access::local::LocalMachine;
use crate::access::namespace::NamespaceMachine;
use crate::attach::agent::owner;
use crate::attach::partition::filter::HOLDS;
use crate::doctor::{Check, Status};

/// A run that lives is heard every five seconds; on a busy machine, so many may pass.
const HEARD: u64 = 12;

/// A network of this host that a run holds, or in which one has left something.
enum Place {
    There(Arc<dyn Machine>),
    /// Its last process has ended, and with it its rules. What is left is known by this number.
    Gone(u64),
}

/// Every such network; the host's own is always the first.
async fn places() -> Result<Vec<Place>, KeeperError> {
    let host = LocalMachine::new();
    let own = fs::metadata("/proc/self/ns/net").map_or(0, |file| file.ino());
    let mut places = vec![Place::There(Arc::new(host))];
    let found = node_agent::places(&host).await?.into_iter().filter(|(place, _)| *place != own);
    places.extend(found.map(|(place, process)| match process {
        Some(process) => {
            let name = format!("the network namespace of process {process}");
            Place::There(Arc::new(NamespaceMachine::new(name, process)))
        }
        None => Place::Gone(place),
    }));
    Ok(places)
}

/// Takes out what runs have left on this host that live no more. Lines that say what was done, with
/// the place before them, or why something is still there.
pub async fn mend_host() -> Vec<Result<(String, Vec<String>), KeeperError>> {
    let places = match places().await {
        Ok(places) => places,
        Err(error) => return vec![Err(error)],
    };
    let mut mended = Vec::new();
    for place in places {
        mended.push(mend(&place).await);
    }
    mended
}

/// Heals the network namespaces in which a run has recorded a stopped container that is selected by its name
/// and its engine's socket. A target with a stopped node cannot be loaded, so this comes first.
pub async fn start_containers(
    is_selected: impl Fn(&str, &Path) -> bool,
) -> Result<Vec<(String, Vec<String>)>, KeeperError> {
    let (host, mut healed) = (LocalMachine::new(), Vec::new());
    if !Path::new(node_agent::ROOT).exists() {
        return Ok(healed);
    }
    let mut stopped = node_agent::stopped(&host).await?;
    stopped.retain(|(_, name, socket)| is_selected(name, Path::new(socket)));
    for (place, process) in node_agent::places(&host).await? {
        let Some((_, name, _)) = stopped.iter().find(|it| it.0 == place) else { continue };
        let name = format!("container {name}");
        let lines = match process {
            Some(process) => {
                node_agent::heal(&NamespaceMachine::new(name.clone(), process)).await?
            }
            None => node_agent::forget(&host, place).await?,
        };
        healed.push((name, lines));
    }
    Ok(healed)
}

async fn mend(place: &Place) -> Result<(String, Vec<String>), KeeperError> {
    let machine = match place {
        Place::There(machine) => machine,
        Place::Gone(place) => {
            let lines = node_agent::forget(&LocalMachine::new(), *place).await?;
            return Ok(("a deleted network namespace".to_string(), lines));
        }
    };
    let name = machine.name().to_string();
    match node_agent::look(&**machine).await?.0 {
        Some(held) if lives(&held) => {
            let told =
                format!("held by {}, which is still running. Nothing was changed", held.owner);
            Ok((
                name,
                vec![told, "to remove its rules anyway: splitbrain heal --target FILE".to_string()],
            ))
        }
        _ => Ok((name, node_agent::heal(&**machine).await?)),
    }
}

/// What runs have on this host, or have left there; nothing if there is none.
pub async fn held_here() -> Vec<Check> {
    const NAME: &str = "cut clusters";
    // Without it there is nothing, and nobody has to be asked for root's rights.
    if !Path::new(node_agent::ROOT).exists() {
        return Vec::new();
    }
    let mend = "splitbrain heal";
    let failed = |error: KeeperError| {
        let found = format!("a run holds this host or left state on it: {error}");
        Check::not(Status::Warn, NAME, found, format!("to clean up: {mend}"))
    };
    let places = match places().await {
        Ok(places) => places,
        Err(error) => return vec![failed(error)],
    };
    let mut checks = Vec::new();
    for place in places {
        let check = match place {
            Place::There(machine) => match node_agent::look(&*machine).await {
                Ok((held, _)) => held.map(|held| match lives(&held) {
                    true => Check::ok(NAME, held_by(NAME, &held, mend).found),
                    // It keeps nobody from runs of other clusters.
                    false => Check { status: Status::Warn, ..held_by(NAME, &held, mend) },
                }),
                Err(error) => Some(failed(error)),
            },
            Place::Gone(_) => {
                let found =
                    "a run left state for a deleted network namespace. No partition is active";
                Some(Check::not(Status::Warn, NAME, found, mend))
            }
        };
        checks.extend(check);
    }
    checks
}

/// That a run has a machine, and whether it still lives.
pub fn held_by(name: &str, held: &Held, heal: &str) -> Check {
    let Held { owner, silent, guarded, cuts } = held;
    let left = HOLDS.saturating_sub(*silent);
    let cut = match (cuts, left) {
        (0, _) => "no partition is active".to_string(),
        (_, 0) => "the partition has expired, but its rules remain".to_string(),
        _ => "a partition is ACTIVE".to_string(),
    };
    if lives(held) {
        let mend = format!("wait for that run to finish, or run: {heal}");
        return Check::not(Status::Fail, name, format!("held by {owner}: {cut}"), mend);
    }
    let (guard, mend) = match guarded {
        true => ("", format!("the watchdog cleans up within 30 s. To do it now: {heal}")),
        false => (" along with its watchdog", heal.to_string()),
    };
    let until =
        if *cuts > 0 && left > 0 { format!(" for up to {left} s more") } else { String::new() };
    let found = format!(
        "held by {owner}, which is gone{guard} (last heartbeat {silent} s ago): {cut}{until}"
    );
    Check::not(Status::Fail, name, found, mend)
}

/// Fails if a run that is still alive holds the machine. One that cannot be inspected counts as free.
pub(crate) async fn require_free(machine: &dyn Machine) -> Result<(), KeeperError> {
    match node_agent::look(machine).await {
        Ok((Some(held), _)) if lives(&held) => {
            Err(KeeperError::Taken { machine: machine.name().into(), owner: held.owner })
        }
        _ => Ok(()),
    }
}

/// Fails if a run that is still alive holds the network of this host.
///
/// # Errors
/// Which run that is.
pub async fn require_free_host() -> Result<(), String> {
    // Without this directory, nobody has to be asked for root's rights.
    if !Path::new(node_agent::ROOT).exists() {
        return Ok(());
    }
    require_free(&LocalMachine::new()).await.map_err(|error| error.to_string())
}

fn lives(held: &Held) -> bool {
    held.silent <= HEARD && !is_gone(&held.owner)
}

/// Whether the process of a run is known to have ended: it was one of this host.
fn is_gone(owner: &str) -> bool {
    let Some((process, host)) = owner::process_and_host(owner) else { return false };
    let here = nix::unistd::gethostname().unwrap_or_default();
    let is_here = host == here.to_string_lossy();
    // One that nobody has waited for has no command line.
    let line = process::command_line(process);
    is_here && line.is_empty()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn held(process: u32, silent: u64, guarded: bool, cuts: u64) -> Held {
        let here = nix::unistd::gethostname().unwrap();
        let here = here.to_string_lossy();
        let owner = format!("splitbrain run w of process {process} at {here}, since now (1)");
        Held { owner, silent, guarded, cuts }
    }

    fn said(held: &Held) -> (String, String) {
        let check = held_by("host free", held, "splitbrain heal");
        (check.found, check.mend.unwrap())
    }

    #[test]
    fn a_run_that_lives_is_waited_for() {
        let (found, mend) = said(&held(std::process::id(), 3, true, 4));
        assert!(found.ends_with("since now (1): a partition is ACTIVE"), "{found}");
        assert!(mend.starts_with("wait for that run"), "{mend}");
    }

    #[test]
    fn a_dead_run_is_said_to_be_dead_and_whether_links_are_cut() {
        // No process has that number.
        let (found, mend) = said(&held(u32::MAX, 3, true, 4));
        assert!(found.contains(
            "which is gone (last heartbeat 3 s ago): a partition is ACTIVE for up to 26 s"
        ));
        assert!(mend.contains("the watchdog cleans up"), "{mend}");
        // Nothing was heard for too long, whatever has the number of its process now.
        let (found, mend) = said(&held(std::process::id(), 60, false, 4));
        assert!(
            found
                .contains("with its watchdog (last heartbeat 60 s ago): the partition has expired")
        );
        assert_eq!(mend, "splitbrain heal");
    }
}
