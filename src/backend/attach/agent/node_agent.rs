//! The client of a machine's node agent, `keeper.sh`: claims the machine for one run, and changes its rules.
//! The agent reverts every change if the controller dies.

mod agent;
mod connect;
mod modules;
mod restarts;
mod unclaimed;

use std::collections::BTreeMap;
use std::sync::{Arc, PoisonError, RwLock};

pub(crate) use agent::own_program;
use agent::{Verb, call, take};
pub use connect::Attempt;
pub(crate) use connect::Response;
use splitbrain_checkers::history::Name;
use splitbrain_checkers::partition::Link;
use splitbrain_faults::kinds::partition::partitioner::Counters;
use splitbrain_faults::kinds::partition::rules::read_counters;
use splitbrain_sandbox::Family;
use tokio::sync::Mutex;
pub use unclaimed::{Held, forget, heal, look, places};
pub(crate) use unclaimed::{sockets, stopped};

use crate::access::{AccessError, Machine};
use crate::attach::host::sockets::Socket;

/// What runs on the machine, as root.
pub const PROGRAM: &str = include_str!("keeper.sh");
/// What lets processes stand still there.
pub const HOLD: &str = include_str!("../hold.pl");
/// Where it keeps its folders.
pub const ROOT: &str = "/run/splitbrain";

/// Why a machine could not be kept. Each message says what to do about it.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum KeeperError {
    #[error(transparent)]
    Access(#[from] AccessError),
    #[error(
        "{machine} is held by {owner}. Wait for that run to finish, or remove its rules \
         with `splitbrain heal --target FILE` or `heal --compose PROJECT`"
    )]
    Taken { machine: String, owner: String },
    #[error("this run no longer holds {machine}: {reason}. Its rules have been removed")]
    Lost { machine: String, reason: String },
    #[error(
        "`kill`, `stop` and `restart` require a supervisor that runs only the node, or a \
         start command:\n\
         {0}\n\
         `partition` and `pause` need neither"
    )]
    Unattended(String),
    #[error("{verb} on {machine}: {complaint}")]
    Refused { machine: String, verb: String, complaint: String },
}

/// What is given to `iptables-restore` and `ip6tables-restore` at once. An empty text is none.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Rules {
    pub ipv4: String,
    pub ipv6: String,
}

impl Rules {
    /// Those of the families that a machine has.
    pub fn of(families: &[Family], text: impl Fn(Family) -> String) -> Rules {
        let of = |family| if families.contains(&family) { text(family) } else { String::new() };
        Rules { ipv4: of(Family::Ipv4), ipv6: of(Family::Ipv6) }
    }
}

/// A group of processes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Group {
    pub folder: String,
    /// As the firewall names it.
    pub path: String,
}

/// Keeps one machine for one run. Has to be released; a guard on the machine does that half a
/// minute after the last word from here.
pub struct Keeper {
    machine: Arc<RwLock<Arc<dyn Machine>>>,
    owner: String,
    role: Role,
    /// See [`Keeper::note_stopped`]. Locked while the keeper moves.
    stopped: Arc<Mutex<BTreeMap<String, Vec<String>>>>,
}

enum Role {
    /// It has claimed the network namespace, which has firewalls for these families.
    Claimant(Vec<Family>),
    /// See [`Keeper::guest`].
    Guest,
}

impl Keeper {
    /// Takes the machine. `owner` is one line that says who we are; it is unique.
    ///
    /// # Errors
    /// If somebody holds it, if it cannot be reached, or if something there is missing.
    pub async fn claim(machine: Arc<dyn Machine>, owner: &str) -> Result<Keeper, KeeperError> {
        let said = take(&*machine, owner).await?;
        let families = said.lines().filter_map(family).collect();
        let machine = Arc::new(RwLock::new(machine));
        Ok(Keeper {
            machine,
            owner: owner.into(),
            role: Role::Claimant(families),
            stopped: Arc::default(),
        })
    }

    /// The keeper of a node without a network namespace of its own. It shares this one's machine and journal,
    /// and leaves the rules, the move to another namespace and the release to it.
    pub(crate) fn guest(&self) -> Keeper {
        let (machine, owner) = (Arc::clone(&self.machine), self.owner.clone());
        Keeper { machine, owner, role: Role::Guest, stopped: Arc::clone(&self.stopped) }
    }

    pub fn machine(&self) -> Arc<dyn Machine> {
        Arc::clone(&self.machine.read().unwrap_or_else(PoisonError::into_inner))
    }

    /// What can be cut there: IPv4, and IPv6 where there is any.
    pub fn families(&self) -> &[Family] {
        match &self.role {
            Role::Claimant(families) => families,
            Role::Guest => &[],
        }
    }

    /// Says that we are still there, without which the kernel ends a cut.
    ///
    /// # Errors
    /// If the machine cannot be reached or is not ours any more, or if its kernel would not end a cut.
    pub async fn beat(&self) -> Result<(), KeeperError> {
        self.call(Verb::Beat, &[], b"").await.map(drop)
    }

    /// Moves each process into a cgroup of the node below its own, until the cleanup. Returns the cgroup of the
    /// first process, and the processes that were not yet in one.
    ///
    /// # Errors
    /// If a cgroup cannot be created.
    pub async fn group(
        &self,
        node: &Name,
        processes: &[u32],
    ) -> Result<(Group, Vec<u32>), KeeperError> {
        let (mut groups, moved) = self.groups(node, processes).await?;
        Ok((groups.swap_remove(0), moved))
    }

    /// As [`group`](Self::group), with the cgroups of all the processes.
    pub(crate) async fn groups(
        &self,
        node: &Name,
        processes: &[u32],
    ) -> Result<(Vec<Group>, Vec<u32>), KeeperError> {
        let processes: Vec<String> = processes.iter().map(u32::to_string).collect();
        let mut arguments = vec![&**node];
        arguments.extend(processes.iter().map(String::as_str));
        let said = self.call(Verb::Group, &arguments, b"").await?;
        let mut lines = said.lines();
        let mount = lines.next().unwrap_or_default();
        let (mut groups, mut moved) = (Vec::new(), Vec::new());
        for line in lines {
            match line.strip_prefix('/') {
                Some(path) => {
                    let group = Group { folder: format!("{mount}/{path}"), path: path.into() };
                    groups.extend((!groups.contains(&group)).then_some(group));
                }
                None => moved.extend(line.parse::<u32>().ok()),
            }
        }
        if groups.is_empty() {
            Err(self.unreadable(Verb::Group, &said))
        } else {
            Ok((groups, moved))
        }
    }

    /// Runs a line of the shell that takes marks of ours from connections, and has it run again when
    /// everything is taken out.
    ///
    /// # Errors
    /// If the line fails.
    pub async fn unmark(&self, line: &str) -> Result<(), KeeperError> {
        self.call(Verb::Unmark, &[line], b"").await.map(drop)
    }

    /// Puts rules in, those of both families at once.
    ///
    /// # Errors
    /// If they are refused; some may be in effect then.
    pub async fn apply(&self, rules: &Rules) -> Result<(), KeeperError> {
        let (arguments, input) = rules.encoded();
        self.call(Verb::Apply, arguments, input.as_bytes()).await.map(drop)
    }

    /// What our rules have dropped so far, by link; one without a rule is absent.
    ///
    /// # Errors
    /// If they cannot be read.
    pub async fn dropped(&self) -> Result<BTreeMap<Link, u64>, KeeperError> {
        Ok(self.counters().await?.blocked)
    }

    pub(crate) async fn counters(&self) -> Result<Counters, KeeperError> {
        let said = self.call(Verb::Counters, &[], b"").await?;
        read_counters(&said).map_err(|line| self.unreadable(Verb::Counters, line))
    }

    /// Lets these processes of a node stand still, with all that they have started, until they
    /// [go on](Keeper::go_on) or until we fall silent. Without any it is tried on one of our own.
    ///
    /// # Errors
    /// If they do not stand still within some seconds; then they go on.
    pub async fn pause(&self, node: &str, processes: &[u32]) -> Result<(), KeeperError> {
        let processes: Vec<String> = processes.iter().map(u32::to_string).collect();
        let mut arguments = vec![node];
        arguments.extend(processes.iter().map(String::as_str));
        self.call(Verb::Pause, &arguments, HOLD.as_bytes()).await.map(drop)
    }

    /// Lets the processes of a node go on.
    ///
    /// # Errors
    /// If they did not stand still until now.
    pub async fn go_on(&self, node: &str) -> Result<(), KeeperError> {
        self.call(Verb::GoOn, &[node], b"").await.map(drop)
    }

    /// Takes everything out and lets go of the machine. Lines that say what was done.
    ///
    /// # Errors
    /// If something of ours is still there; the guard goes on trying then.
    pub async fn release(&self) -> Result<Vec<String>, KeeperError> {
        let said = self.call(Verb::Release, &[], b"").await?;
        Ok(said.lines().map(str::to_string).collect())
    }

    /// What another program there says.
    ///
    /// # Errors
    /// If the machine cannot be reached, or the program fails.
    pub async fn ask(&self, command: &[&str]) -> Result<String, KeeperError> {
        let said = self.machine().run(command, b"").await?.text();
        said.map_err(|complaint| self.refused(&command.join(" "), complaint))
    }

    /// Every socket there.
    ///
    /// # Errors
    /// If it cannot be asked for them.
    pub async fn sockets(&self) -> Result<Vec<Socket>, KeeperError> {
        sockets(&*self.machine()).await
    }

    /// That something on this machine does not do.
    pub fn refused(&self, verb: &str, complaint: String) -> KeeperError {
        let machine = self.machine().name().to_string();
        KeeperError::Refused { machine, verb: verb.to_string(), complaint }
    }

    async fn call(
        &self,
        verb: Verb,
        arguments: &[&str],
        input: &[u8],
    ) -> Result<String, KeeperError> {
        if matches!(self.role, Role::Guest) && verb.is_for_namespace() {
            return Ok(String::new());
        }
        loop {
            let machine = self.machine();
            let result = call(&*machine, verb, &self.owner, arguments, input).await;
            // The old network namespace is released when the keeper moves.
            if result.is_ok() || Arc::ptr_eq(&machine, &self.machine()) {
                return result;
            }
        }
    }

    fn unreadable(&self, verb: Verb, said: &str) -> KeeperError {
        self.refused(verb.as_str(), format!("unexpected output: {said:?}"))
    }
}

/// The family that a firewall is for.
fn family(program: &str) -> Option<Family> {
    match program {
        "iptables" => Some(Family::Ipv4),
        "ip6tables" => Some(Family::Ipv6),
        _ => None,
    }
}
