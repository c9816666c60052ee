//! `splitbrain heal`: removes the firewall rules and other state that a run left on an existing cluster or
//! on this host.

use std::io::{self, Write};
use std::path::Path;

use super::loading::existing_cluster;
use super::{fault, runtime};
use crate::backend::attach::{clear_marks, keeper, mend_host, open_machines};
use crate::backend::sweeper;
use crate::cli::{TargetArgs, TargetUse};
pub use crate::compat::cli::commands::heal;
use crate::sandbox::heal_memory_groups;
use crate::spec::TargetSpec;
use crate::support::exit::Exit;

pub(crate) fn execute(target: &TargetArgs) -> Exit {
    let target = match existing_cluster(target, TargetUse::Heal) {
        Ok(target) => target,
        Err(exit) => return exit,
    };
    let runtime = match runtime() {
        Ok(runtime) => runtime,
        Err(exit) => return exit,
    };
    for group in heal_memory_groups() {
        println!("removed cgroup {}", group.display());
    }
    let healed = runtime.block_on(async {
        match &target {
            Some(target) => heal_cluster(target).await,
            None => mend_host().await,
        }
    });
    let mut exit = Exit::Valid;
    for machine in healed {
        match machine {
            Ok((machine, lines)) if lines.is_empty() => println!("{machine}: nothing to heal"),
            Ok((machine, lines)) => {
                println!("{machine}:");
                lines.iter().for_each(|line| println!("  {line}"));
            }
            Err(error) => exit = fault(error),
        }
    }
    exit
}

/// The name of every machine and what was done there.
async fn heal_cluster(
    target: &TargetSpec,
) -> Vec<Result<(String, Vec<String>), keeper::KeeperError>> {
    let mut healed = Vec::new();
    for machine in open_machines(target).await {
        healed.push(match machine {
            Ok(machine) => {
                let lines = keeper::heal(&*machine).await;
                lines.map(|lines| (machine.name().to_string(), lines))
            }
            Err(error) => Err(error.into()),
        });
    }
    healed
}

/// Deletes the keys of a run, which it hears of from the run itself.
pub fn sweep(run: &Path) -> Exit {
    match sweeper::serve(run) {
        Ok(left) => {
            // A run that was killed does not hear it.
            let _ = writeln!(io::stdout(), "{left}");
            Exit::Valid
        }
        Err(error) => fault(error),
    }
}

/// Part of what the keeper of this host does, which no other program there can.
pub fn unmark(ports: &[u16]) -> Exit {
    match clear_marks(ports) {
        Ok(0) => Exit::Valid,
        Ok(count) => {
            println!("cleared the marks of {count} connections");
            Exit::Valid
        }
        Err(error) => fault(format!(
            "cannot change connection marks: {error}. This requires a kernel module: \
             modprobe nf_conntrack_netlink"
        )),
    }
}
