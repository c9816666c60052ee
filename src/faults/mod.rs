//! Node and link faults. Each is one module and one entry in [`FAULTS`]. Network partitions are in
//! [`partition`].
//!
//! A planned fault has a [`Choice`] of nodes and [`Options`]. [`Fault::begin`] injects it into a [`Hit`]
//! and returns an [`Ongoing`] fault, which heals it.

mod choice;
mod clock;
mod disk;
mod effect;
mod kill;
mod link;
mod load;
mod member;
mod name;
mod options;
pub mod partition;
mod pause;
mod power_cut;
mod record;
mod restart;
mod run;
mod seen;
mod stop;
mod stutter;

use std::io;
use std::sync::Arc;

use async_trait::async_trait;
use futures::future::try_join_all;
use nix::sys::signal::Signal;
use splitbrain_checkers::history::Name;
use tokio::time::Instant;

use crate::sandbox::{MemoryGroup, NodeClock, NodeDisk, SandboxLinks};

pub use choice::Choice;
pub use effect::Effect;
pub use link::Regions;
pub use load::keep_on;
pub use member::Membership;
pub use options::{Options, Unfit};
pub use record::FaultRecord;
pub use seen::Seen;

/// A fault that workloads can request by name.
pub struct Fault {
    /// The key in a workload: `pause`.
    pub name: &'static str,
    /// The description in `splitbrain list faults`.
    pub about: &'static str,
    /// An example value that is valid for three nodes.
    pub example: &'static str,
    /// The state of an affected node, as in `n1 was paused`.
    pub done: &'static str,
    /// Its options, each with an example value.
    pub options: &'static [(&'static str, &'static str)],
    /// The option that a scalar value sets. `None` if a scalar value selects the nodes.
    pub subject: Option<&'static str>,
    pub leaves: Leaves,
    act: &'static dyn Act,
}

/// The state of a node's processes during a fault. A node that is not up does not count against
/// availability.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Leaves {
    Up,
    Frozen,
    Ended,
    /// Removed from the cluster. Its clients are paused.
    Outside,
}

/// Every fault except partitions.
pub const FAULTS: [&Fault; 13] = [
    &clock::CLOCK,
    &disk::DISK,
    &kill::KILL,
    &link::LINK,
    &load::LOAD,
    &member::MEMBER,
    &name::NAME,
    &pause::PAUSE,
    &power_cut::POWER_CUT,
    &restart::RESTART,
    &run::RUN,
    &stop::STOP,
    &stutter::STUTTER,
];

/// Looks up a fault by name.
pub fn fault(name: &str) -> Option<&'static Fault> {
    FAULTS.into_iter().find(|fault| fault.name == name)
}

/// A fault's name for display, with its parameters: `kill n1`, `disk errors fsync on n2`. `nodes`
/// describes the affected nodes.
pub fn label(name: &str, nodes: &str, options: &Options) -> String {
    let label = fault(name).and_then(|fault| fault.act.label(nodes, options));
    label.unwrap_or_else(|| match options.is_empty() {
        true => format!("{name} {nodes}"),
        false => format!("{name} {options} on {nodes}"),
    })
}

impl Fault {
    /// Validates the options.
    pub fn unfit(&self, options: &Options) -> Vec<Unfit> {
        self.act.unfit(options)
    }

    /// Whether the fault is healed immediately, without a duration.
    pub fn is_brief(&self, options: &Options) -> bool {
        self.act.is_brief(options)
    }

    /// Whether the value of each option names the nodes, as in `remove: n3`.
    pub fn is_aimed(&self) -> bool {
        self.act.is_aimed()
    }

    /// How the fault is reverted if the controller crashes. Required for attached clusters.
    pub fn mended_by(&self) -> MendedBy {
        self.act.mended_by()
    }

    /// What must be set up before the nodes start.
    pub fn needs(&self, options: &Options) -> Needs {
        self.act.needs(options)
    }

    /// Validates the selected nodes and the options against a cluster.
    pub fn unfit_there(&self, nodes: &Choice, options: &Options, cluster: &[Name]) -> Vec<Unfit> {
        self.act.unfit_there(nodes, options, cluster)
    }

    /// The default nodes.
    pub fn nodes_unless_told(&self, options: &Options) -> Choice {
        self.act.nodes_unless_told(options)
    }

    /// Injects the fault, and returns once it is in effect.
    ///
    /// # Errors
    /// If it could not be injected. The run must end.
    pub async fn begin(&self, hit: Hit) -> io::Result<Box<dyn Ongoing>> {
        self.act.begin(hit).await
    }
}

/// What reverts a fault if the controller crashes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum MendedBy {
    Nobody,
    Kernel,
    /// The servers' supervisor, if there is one that restarts a process after this signal.
    Supervisor(Signal),
}

/// What a fault requires to be set up before the nodes start.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Needs {
    /// A separate wall clock for each node.
    pub clock: bool,
    /// A [`NodeDisk`] for each data directory.
    pub disk: bool,
    /// Netfilter queues on the links.
    pub links: bool,
    /// A [`MemoryGroup`] each.
    pub memory: bool,
    /// A recipe with membership commands.
    pub members: bool,
    /// A recipe whose nodes address each other by name.
    pub names: bool,
}

/// The implementation of a fault.
#[async_trait]
trait Act: Sync {
    /// Validates the options, regardless of the cluster.
    fn unfit(&self, _: &Options) -> Vec<Unfit> {
        Vec::new()
    }

    fn is_brief(&self, _: &Options) -> bool {
        false
    }

    fn is_aimed(&self) -> bool {
        false
    }

    fn mended_by(&self) -> MendedBy {
        MendedBy::Nobody
    }

    fn needs(&self, _: &Options) -> Needs {
        Needs::default()
    }

    fn unfit_there(&self, _nodes: &Choice, _: &Options, _cluster: &[Name]) -> Vec<Unfit> {
        Vec::new()
    }

    fn nodes_unless_told(&self, _: &Options) -> Choice {
        Choice::One
    }

    /// Overrides the default form of [`label`].
    fn label(&self, _nodes: &str, _: &Options) -> Option<String> {
        None
    }

    async fn begin(&self, hit: Hit) -> io::Result<Box<dyn Ongoing>>;
}

/// A fault that is in effect.
#[async_trait]
pub trait Ongoing: Send {
    /// Heals the fault and returns the evidence for it: `all processes were killed`.
    ///
    /// # Errors
    /// If the heal fails. The run must end.
    async fn end(self: Box<Self>) -> io::Result<Seen>;

    /// Like [`end`](Ongoing::end), but also returns the measured effect for the fault's record.
    ///
    /// # Errors
    /// If the heal fails. The run must end.
    async fn heal(self: Box<Self>) -> io::Result<(Seen, Effect)> {
        Ok((self.end().await?, Effect::default()))
    }
}

/// The context in which a fault is injected.
#[derive(Clone)]
pub struct Hit {
    pub options: Options,
    /// Seeds the random choices that are made at injection time.
    pub seed: u64,
    /// The affected nodes.
    pub nodes: Vec<Name>,
    /// All nodes, in cluster order.
    pub cluster: Arc<[(Name, Arc<dyn Server>)]>,
    /// The links between the nodes. `None` for an attached cluster.
    pub links: Option<Arc<SandboxLinks>>,
}

impl Hit {
    /// Does the same to all nodes that are hit, at once.
    async fn each<'a, T, F>(&'a self, act: impl Fn(&'a dyn Server) -> F) -> io::Result<Vec<T>>
    where
        F: Future<Output = io::Result<T>>,
    {
        let hit = self.cluster.iter().filter(|(name, _)| self.nodes.contains(name));
        try_join_all(hit.map(|(_, server)| act(&**server))).await
    }

    /// The affected nodes, in the order of the results of [`each`](Hit::each).
    fn names(&self) -> impl Iterator<Item = Name> {
        self.cluster.iter().map(|(name, _)| name.clone()).filter(|name| self.nodes.contains(name))
    }

    /// Starts the nodes that were hit and have ended. If others have done that already: when the last of
    /// them was back.
    async fn start(&self) -> io::Result<Option<Instant>> {
        if let Some((_, first)) = self.cluster.first()
            && self.nodes.len() == self.cluster.len()
        {
            first.recover().await?;
        }
        let back = self.each(|server| server.start()).await?;
        Ok(back.into_iter().flatten().max())
    }
}

/// Operations on one node: its server, its sidecars and all their child processes.
#[async_trait]
pub trait Server: Send + Sync {
    /// Pauses all processes, and returns once they are stopped.
    async fn freeze(&self) -> io::Result<()>;

    /// Resumes all processes.
    async fn thaw(&self) -> io::Result<()>;

    /// Kills all processes at once. None is restarted before [`start`].
    ///
    /// [`start`]: Server::start
    async fn kill(&self) -> io::Result<()>;

    /// Sends SIGTERM to all processes and kills those that take too long. None is restarted before
    /// [`start`]. Returns whether all exited on SIGTERM.
    ///
    /// [`start`]: Server::start
    async fn stop(&self) -> io::Result<bool>;

    /// Has no effect and is not called. Which exits a fault excuses follows from its name and options.
    async fn hurt(&self) -> io::Result<()>;

    /// Runs the recipe's recovery command. Called on the first node when all are down, before any restart.
    async fn recover(&self) -> io::Result<()>;

    /// Restarts the processes that have exited, on their existing data. If a supervisor does that, waits
    /// for the restart and returns its time.
    async fn start(&self) -> io::Result<Option<Instant>>;

    /// The recipe's membership commands.
    ///
    /// # Errors
    /// If the recipe has none.
    fn membership(&self) -> io::Result<Membership>;

    /// Kills the remaining processes, starts the node as a new member, and waits until it is ready.
    async fn join(&self) -> io::Result<()>;

    /// Makes the name `of` resolve to the address of the node `answer`, or to nothing, and verifies that
    /// with a lookup.
    async fn answer_name(&self, of: &Name, answer: Option<&Name>) -> io::Result<()>;

    /// Pins all threads to these CPUs.
    fn keep_on(&self, processors: &[usize]) -> io::Result<()>;

    /// Runs a shell command in the node's namespaces.
    async fn run(&self, command: &str) -> io::Result<()>;

    /// The node's simulated disk.
    ///
    /// # Errors
    /// If no planned fault needs one.
    fn disk(&self) -> io::Result<&NodeDisk>;

    /// The node's memory cgroup.
    ///
    /// # Errors
    /// If no planned fault needs one.
    fn memory(&self) -> io::Result<Arc<MemoryGroup>>;

    /// The node's wall clock. Starts a probe process on the node.
    ///
    /// # Errors
    /// If no planned fault needs one.
    fn clock(&self) -> io::Result<NodeClock>;
}
