//! The faults that workloads can request. Each kind is one module and one entry in [`KINDS`].
//!
//! A [`FaultSpec`] is resolved to nodes or links when it is due. Its kind's `Injector` applies it and
//! returns an [`Ongoing`] fault, which heals it. Faults may overlap: `holds` releases a node, and
//! `partition::active` a link, when its last fault ends.
//!
//! This crate is internal to splitbrain, and has no stable API.

mod capabilities;
mod choice;
mod clients;
mod context;
mod crash_point;
mod dropped;
mod effect;
mod evidence;
pub mod fault_names;
pub mod format;
mod holds;
pub mod kinds;
mod options;
pub mod process;
pub mod recipe;
mod record;
mod resolve;
mod role;
mod server;
mod services;
mod shared_networks;
mod spec;
mod topology;
mod trigger;
pub mod wipe;

use std::io;

use async_trait::async_trait;
pub use capabilities::Capabilities;
pub use choice::Choice;
pub use context::FaultContext;
pub use crash_point::{FileEvent, HeldCall};
pub use dropped::Dropped;
pub use effect::{Effect, Failed, Unverified};
pub use evidence::Evidence;
pub use holds::Holds;
pub use kinds::clock::largest_offset;
pub use kinds::link::{AppliedNetwork, BaselineNetwork, Heal, Impairer, NetworkRecord, Regions};
pub use kinds::load::keep_on;
pub use kinds::member::{Membership, NotRejoined};
pub use kinds::pause_clients::Pausable;
pub use kinds::power_cut::{POWER_CUT, common_file_system};
pub use kinds::restart::Reconfiguration;
use kinds::{
    admin, clock, delete_pod, disk, kill, link, load, member, name, pause, pause_clients, restart,
    run, stop, stutter, upgrade,
};
use nix::sys::signal::Signal;
pub use options::{InvalidOption, Options, share};
pub use process::SERVER;
pub use record::FaultRecord;
pub use resolve::{Resolved, Roles};
pub use role::{Role, Spelling, is_role};
pub use server::{Disruptions, Server, Servers, StillDown};
pub use spec::{FaultSpec, FaultTarget, Timing, Turn};
use splitbrain_checkers::history::Name;
pub use splitbrain_injectors::disk::Trouble;
pub use splitbrain_injectors::disk::{At, FileCall as Call};
pub use topology::{
    Network, NodeRole, ROLE_NAMES, Service, Topology, is_keyword, node_names, role_list, role_names,
};
pub use trigger::{Edge, Firing, Trigger, TriggerEvent, TriggerRecord};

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
    pub leaves: NodeState,
    /// Whether it can destroy what a node has stored. Other faults only delay, drop or misdate its work.
    may_lose_data: bool,
    /// Whether the records of the disks have all its lasting effects, so that a crash state can undo them.
    is_recorded: bool,
    injector: &'static dyn Injector,
}

/// The state of a node's processes during a fault. A node that is not up does not count against
/// availability.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum NodeState {
    Up,
    Frozen,
    Ended,
    /// Removed from the cluster. Its clients are paused.
    Outside,
}

/// The nemesis event that says why a planned fault was not injected.
pub const SKIPPED: &str = "skipped";

/// Identifies one injection within a run.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct FaultId(pub u64);

/// Every kind of fault.
pub const KINDS: &[&Fault] = &[
    &clock::CLOCK,
    &disk::DISK,
    &kill::KILL,
    &link::LINK,
    &load::LOAD,
    &member::MEMBER,
    &name::NAME,
    &pause::PAUSE,
    &POWER_CUT,
    &restart::RESTART,
    &run::RUN,
    &stop::STOP,
    &stutter::STUTTER,
    &kinds::partition::PARTITION,
    &admin::ADMIN,
    &pause_clients::PAUSE_CLIENTS,
    &upgrade::UPGRADE,
    &delete_pod::DELETE_POD,
];

/// Looks up a fault by name.
pub fn fault(name: &str) -> Option<&'static Fault> {
    KINDS.iter().copied().find(|fault| fault.name == name)
}

/// A fault's name for display, with its parameters: `kill n1`, `disk errors fsync on n2`. `nodes`
/// describes the affected nodes.
pub fn label(name: &str, nodes: &str, options: &Options) -> String {
    let label = fault(name).and_then(|fault| fault.injector.label(nodes, options));
    label.unwrap_or_else(|| match options.is_empty() {
        true => format!("{name} {nodes}"),
        false => format!("{name} {options} on {nodes}"),
    })
}

impl Fault {
    /// Validates the options.
    pub fn validate(&self, options: &Options) -> Vec<InvalidOption> {
        self.injector.validate(options)
    }

    /// Whether the fault is healed immediately, without a duration.
    pub fn is_brief(&self, options: &Options) -> bool {
        self.injector.is_brief(options)
    }

    /// Whether the value of each option names the nodes, as in `remove: n3`.
    pub fn is_aimed(&self) -> bool {
        self.injector.is_aimed()
    }

    /// Whether the fault runs a command on the node, which may take long.
    pub fn is_command(&self) -> bool {
        self.injector.is_command()
    }

    /// Whether the node comes back as a new Kubernetes pod.
    pub fn replaces_pod(&self) -> bool {
        self.injector.replaces_pod()
    }

    /// How the fault is reverted if the controller crashes. Required for attached clusters.
    pub fn recovered_by(&self) -> RecoveredBy {
        self.injector.recovered_by()
    }

    /// What must be set up before the nodes start.
    pub fn needs(&self, options: &Options) -> Needs {
        self.injector.needs(options)
    }

    /// Validates the selected nodes and the options against a cluster.
    pub fn validate_for(
        &self,
        nodes: &Choice,
        options: &Options,
        cluster: &[Name],
    ) -> Vec<InvalidOption> {
        self.validate_in(nodes, options, &Topology::of_database(cluster.to_vec()))
    }

    /// As [`validate_for`](Self::validate_for), for a cluster that may have supporting nodes.
    pub fn validate_in(
        &self,
        nodes: &Choice,
        options: &Options,
        topology: &Topology,
    ) -> Vec<InvalidOption> {
        self.injector.validate_for(nodes, options, topology)
    }

    /// Whether it needs the driver or the commands of a database's recipe.
    pub fn is_for_database(&self) -> bool {
        [member::MEMBER.name, admin::ADMIN.name, pause_clients::PAUSE_CLIENTS.name]
            .contains(&self.name)
    }

    /// The default nodes.
    pub fn default_nodes(&self, options: &Options) -> Choice {
        self.injector.default_nodes(options)
    }

    /// Injects the fault, and returns once it is in effect.
    ///
    /// # Errors
    /// If it could not be injected. The run must end.
    pub async fn inject(&self, context: FaultContext) -> io::Result<Box<dyn Ongoing>> {
        self.injector.begin(context).await
    }
}

/// What reverts a fault if the controller crashes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RecoveredBy {
    Nobody,
    Kernel,
    /// The watchdog, through a container engine, or a supervisor that restarts a process after this signal.
    Supervisor(Signal),
}

impl RecoveredBy {
    /// Whether the server is asked to shut down, and can save its state first.
    pub fn is_graceful(self) -> bool {
        matches!(self, RecoveredBy::Supervisor(Signal::SIGTERM))
    }
}

/// What a fault requires to be set up before the nodes start.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Needs {
    /// A separate wall clock for each node.
    pub clock: bool,
    /// A [`NodeDisk`](splitbrain_sandbox::NodeDisk) for each data directory.
    pub disk: bool,
    /// Netfilter queues on the links.
    pub links: bool,
    /// A [`MemoryGroup`](splitbrain_sandbox::MemoryGroup) for each node.
    pub memory: bool,
    /// A recipe with membership commands.
    pub members: bool,
    /// A recipe whose nodes address each other by name.
    pub names: bool,
}

/// The implementation of a fault.
#[async_trait]
trait Injector: Sync {
    /// Validates the options, regardless of the cluster.
    fn validate(&self, _: &Options) -> Vec<InvalidOption> {
        Vec::new()
    }

    fn is_brief(&self, _: &Options) -> bool {
        false
    }

    fn is_aimed(&self) -> bool {
        false
    }

    fn is_command(&self) -> bool {
        false
    }

    fn replaces_pod(&self) -> bool {
        false
    }

    /// Whether it changes stored files without a call of the server.
    fn damages_files(&self, _: &Options) -> bool {
        false
    }

    /// The options whose values name nodes. Role words in them are resolved before `begin`.
    fn node_options(&self) -> &'static [&'static str] {
        &[]
    }

    fn recovered_by(&self) -> RecoveredBy {
        RecoveredBy::Nobody
    }

    fn needs(&self, _: &Options) -> Needs {
        Needs::default()
    }

    fn validate_for(&self, _nodes: &Choice, _: &Options, _: &Topology) -> Vec<InvalidOption> {
        Vec::new()
    }

    fn default_nodes(&self, _: &Options) -> Choice {
        Choice::One
    }

    /// Overrides the default form of [`label`].
    fn label(&self, _nodes: &str, _: &Options) -> Option<String> {
        None
    }

    async fn begin(&self, context: FaultContext) -> io::Result<Box<dyn Ongoing>>;
}

/// A fault that is in effect.
#[async_trait]
pub trait Ongoing: Send {
    /// Heals the fault and returns the evidence for it: `all processes were killed`.
    ///
    /// # Errors
    /// If the heal fails. The run must end.
    async fn end(self: Box<Self>) -> io::Result<Evidence>;

    /// Like [`end`](Ongoing::end), but also returns the measured effect for the fault's record.
    ///
    /// # Errors
    /// If the heal fails. The run must end.
    async fn heal(self: Box<Self>) -> io::Result<(Evidence, Effect)> {
        Ok((self.end().await?, Effect::default()))
    }
}
