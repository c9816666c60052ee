//! The cluster under test. The two backends start one in the sandbox, or [`attach`] to an existing one.
//!
//! This crate is internal to splitbrain, and has no stable API.

pub mod access;
pub mod attach;
pub mod cluster;
pub mod doctor;
mod port_guard;
mod readiness;
mod sandboxed;
pub mod sweeper;
#[cfg(test)]
#[path = "../../tests/shared/tier.rs"]
mod tier;

use std::sync::Arc;

use async_trait::async_trait;
use attach::Managed;
use cluster::RunningNode;
pub use readiness::Readiness;
pub use sandboxed::Sandboxed;
use splitbrain_checkers::history::Name;
use splitbrain_faults::kinds::partition::Partitioner;
use splitbrain_faults::{Capabilities, Impairer, Servers};
use splitbrain_sandbox::NodeEntry;
use splitbrain_spec::NodeSpec;
use splitbrain_support::clock::Clock;
use splitbrain_support::error::HarnessFault;
use splitbrain_support::pulse::Heart;
use splitbrain_support::secrets::Secrets;
use splitbrain_targets::driver::ClientClock;

/// A cluster that is up, for the duration of a run.
#[async_trait(?Send)]
pub trait Backend {
    /// Starts to observe the cluster on the run's clock, and returns what faults are applied through.
    async fn open(&mut self, clock: Clock) -> Result<Handles, HarnessFault>;

    /// Call when every node serves. The files of the bootstrap become durable, as they would be long before
    /// a real fault.
    async fn finish_bootstrap(&self) -> Result<(), HarnessFault> {
        Ok(())
    }

    /// Starts to measure the load of the host.
    fn heart(&self, clock: Clock) -> Heart {
        Heart::start(clock)
    }

    /// Whether it runs on Tokio's paused clock, which client threads would not follow.
    fn is_simulated(&self) -> bool {
        false
    }

    /// How the client thread of a node enters its network.
    fn client_entry(&self, node: &NodeSpec) -> Enter;

    /// How the user's command enters its host. `None` if it runs where splitbrain does.
    fn command_entry(&self) -> Result<Option<NodeEntry>, HarnessFault> {
        Ok(None)
    }

    /// The wall clock of a node, for its clients. `None` if it is never skewed.
    fn client_clock(&self, _node: &Name) -> Option<ClientClock> {
        None
    }

    /// Reports the exits that the backend does not observe as they happen.
    async fn end_round(&mut self) {}

    /// Stops or releases the cluster. `is_judged` is false after a harness error.
    async fn close(self: Box<Self>, is_judged: bool) -> Result<(), HarnessFault>;
}

pub type Enter = Box<dyn FnOnce() -> Result<(), String> + Send>;

/// What a session applies faults through.
#[derive(Clone)]
pub struct Handles {
    pub capabilities: Capabilities,
    pub nemesis: Arc<dyn Partitioner>,
    pub servers: Servers,
    /// `None` for an attached cluster whose plan has no link fault.
    pub links: Option<Arc<dyn Impairer>>,
    /// Empty for an attached cluster.
    pub nodes: Vec<Arc<RunningNode>>,
    /// `None` unless the nodes are containers of an engine, or pods.
    pub managed: Option<Managed>,
    /// Empty except in the simulated backend of the tests.
    pub simulated_probes: Vec<(Name, Arc<dyn Readiness>)>,
}

impl Handles {
    /// Of each node that has a `ready` probe or is a container or a pod, in cluster order.
    pub fn readiness(&self) -> Vec<(Name, Arc<dyn Readiness>)> {
        let probed = self.nodes.iter().filter(|node| node.ready_within().is_some());
        let probed = probed.map(|node| (node.name().clone(), Arc::clone(node) as _));
        let probed = probed.chain(self.simulated_probes.clone());
        probed.chain(self.managed.iter().flat_map(Managed::readiness)).collect()
    }

    /// Those found so far in the containers or pods, if the nodes are such.
    pub fn secrets(&self) -> Option<Arc<Secrets>> {
        self.managed.as_ref().map(Managed::secrets)
    }

    pub fn node(&self, name: &Name) -> Option<&Arc<RunningNode>> {
        self.nodes.iter().find(|node| node.name() == name)
    }
}
