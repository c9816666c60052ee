//! The second stage: what state was the cluster in?
//!
//! It has the one account of the faults, the leaders and the sides of partitions. The later stages ask it, and do not
//! interpret the records themselves.

mod claimants;
pub(crate) mod failovers;
pub(crate) mod faults;
pub(crate) mod leaders;
pub(crate) mod sides;
pub(crate) mod succession;
pub(crate) mod windows;

pub(crate) use claimants::Claimants;
pub use leaders::LeaderSpan;
use splitbrain_checkers::history::{Name, Time};
use splitbrain_checkers::partition::Partition;
use splitbrain_faults::FaultRecord;
use splitbrain_store::LeaderSample;
use splitbrain_store::exits::Exit;
pub use succession::Succession;

use crate::input::nemesis;
use crate::input::recorded::Recorded;

#[derive(Debug, Clone, Default, PartialEq)]
pub struct ClusterHistory {
    /// The periods in which any fault was in effect, in time order.
    pub windows: Vec<Partition>,
    /// The partitions of whole links.
    pub partitions: Vec<Partition>,
    /// All other faults. The CAP verdict ends where the first one begins.
    pub faults: Vec<FaultRecord>,
    /// A fault gets its record when it heals, so those of a killed run are only in its history.
    pub unhealed: Vec<Partition>,
    /// The nodes that count towards a majority.
    pub voters: Vec<Name>,
    /// In a sharded cluster, only of the leader that a fault would select.
    pub samples: Vec<LeaderSample>,
    /// Whether each node of a sharded cluster led its shard.
    pub shard_samples: Vec<LeaderSample>,
    /// In the order of their start. They overlap where two nodes claimed to lead.
    pub claims: Vec<LeaderSpan>,
}

impl ClusterHistory {
    pub(crate) fn of(recorded: &Recorded) -> ClusterHistory {
        let Recorded { plan, partitions, faults, topology, reading, .. } = recorded;
        let nodes = plan.target.nodes.topology();
        let windows = windows::windows(partitions, faults, nodes.selectable());
        let last_heal = windows.iter().map(|it| it.healed.unwrap_or(it.heal_commanded)).max();
        let mut unhealed = nemesis::fault_windows(&reading.history);
        unhealed.retain(|it| Some(it.commanded) > last_heal);
        unhealed.iter_mut().for_each(|it| it.healed = None);
        let mut cluster = ClusterHistory {
            windows,
            partitions: partitions.clone(),
            faults: faults.clone(),
            unhealed,
            voters: nodes.voters(),
            samples: topology.leaders.clone(),
            shard_samples: topology.shard_leaders.clone(),
            claims: Vec::new(),
        };
        cluster.claims = leaders::spans(&cluster.line_of_leaders());
        cluster
    }

    /// When each fault was commanded.
    fn starts(&self) -> impl Iterator<Item = Time> {
        let partitions = self.windows.iter().chain(&self.partitions).chain(&self.unhealed);
        partitions.map(|it| it.commanded).chain(self.faults.iter().map(|it| it.commanded))
    }

    /// When the first fault was commanded.
    pub fn first_fault(&self) -> Option<Time> {
        self.starts().min()
    }

    /// The same, or `Time::MAX` if the run had none.
    pub(crate) fn healthy_until(&self) -> Time {
        self.first_fault().unwrap_or(Time::MAX)
    }

    /// When the first fault was commanded or a process exited.
    pub(crate) fn first_disturbance(&self, exits: &[Exit]) -> Option<Time> {
        self.starts().chain(exits.iter().map(|it| it.time)).min()
    }

    /// When the last fault up to this time was commanded.
    pub(crate) fn latest_fault(&self, time: Time) -> Option<Time> {
        self.starts().filter(|it| *it <= time).max()
    }
}
