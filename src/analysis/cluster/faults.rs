//! Partitions and other faults in one form, each with its own times.

use std::time::Duration;

use serde::Serialize;
use splitbrain_checkers::history::{Name, Operation, Time};
use splitbrain_checkers::partition::{Partition, Proof};
use splitbrain_faults as faults;
use splitbrain_faults::kinds::partition::PARTITION;
use splitbrain_faults::{FaultRecord, NodeState};

use super::{ClusterHistory, sides};
use crate::input::describe::end;

/// The time that a write may take to reach the other nodes of a healthy cluster.
pub(crate) const LAG: Duration = Duration::from_secs(1);

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Liveness {
    Up,
    Paused,
    /// Killed or stopped by a fault.
    Down,
    Crashed,
    Removed,
}

#[derive(Clone, Copy, PartialEq)]
pub(crate) struct Fault<'a> {
    pub commanded: Time,
    pub began: Time,
    /// When its heal began.
    pub ended: Time,
    /// When its heal was complete.
    pub healed: Time,
    pub source: Source<'a>,
    voters: &'a [Name],
}

#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Source<'a> {
    Partition(&'a Partition),
    Other(&'a FaultRecord),
}

/// The nodes of a fault with their roles, as in `n1 (leader)`.
pub(crate) fn affected_nodes(fault: &FaultRecord) -> String {
    faults::fault_names::affected(fault).to_string()
}

impl<'a> Fault<'a> {
    /// In the order of their start.
    pub fn all(cluster: &'a ClusterHistory) -> Vec<Fault<'a>> {
        let voters = &cluster.voters[..];
        // A partition that never healed is unverified, and has no known sides.
        let unhealed = cluster.unhealed.iter().filter(|it| it.name.starts_with(PARTITION.name));
        let partitions = cluster.partitions.iter().chain(unhealed).map(|it| Fault {
            commanded: it.commanded,
            began: it.began,
            ended: it.heal_commanded,
            healed: it.healed.unwrap_or(it.heal_commanded),
            source: Source::Partition(it),
            voters,
        });
        let others = cluster.faults.iter().map(|it| Fault {
            commanded: it.commanded,
            began: it.began,
            ended: it.heal_commanded,
            healed: it.healed,
            source: Source::Other(it),
            voters,
        });
        let mut all = Vec::from_iter(partitions.chain(others));
        all.sort_by_key(|it| it.began);
        all
    }

    pub fn partition(&self) -> Option<&'a Partition> {
        if let Source::Partition(it) = self.source { Some(it) } else { None }
    }

    pub fn record(&self) -> Option<&'a FaultRecord> {
        if let Source::Other(it) = self.source { Some(it) } else { None }
    }

    pub fn is_active(&self, time: Time) -> bool {
        (self.began..self.ended).contains(&time)
    }

    /// Whether it was in full effect throughout the operation.
    pub fn contains(&self, operation: &Operation) -> bool {
        self.began <= operation.invoke && end(operation) <= self.ended
    }

    pub fn overlaps(&self, from: Time, to: Time) -> bool {
        self.commanded <= to && from <= self.ended
    }

    /// Whether it was in effect during the operation, or while its effect should have replicated.
    pub fn interrupts(&self, operation: &Operation) -> bool {
        self.commanded <= end(operation) + LAG && operation.invoke <= self.healed
    }

    /// Whether it is on the node. A partition is not on the nodes of a majority that only loses the others.
    pub fn touches(&self, node: &Name) -> bool {
        let partition = match self.source {
            Source::Partition(it) => it,
            Source::Other(it) => return it.nodes.contains(node),
        };
        let majority = sides::majority_side(self.voters, partition).filter(|it| it.contains(node));
        let mut own = partition.cut.iter().filter(|it| it.from == *node || it.to == *node);
        own.any(|it| majority.is_none_or(|side| side.contains(&it.from) && side.contains(&it.to)))
    }

    pub fn is_verified(&self) -> bool {
        match self.source {
            Source::Partition(it) => it.proof == Proof::Confirmed,
            Source::Other(it) => it.unverified().is_none(),
        }
    }

    /// Whether it is an action that is complete once it has begun.
    pub fn is_brief(&self) -> bool {
        self.record().is_some_and(FaultRecord::is_brief)
    }

    /// The nodes that it is on, or those outside the largest side of a partition.
    pub fn nodes(&self) -> Vec<Name> {
        match self.source {
            Source::Partition(it) => it.components.iter().skip(1).flatten().cloned().collect(),
            Source::Other(it) => it.nodes.clone(),
        }
    }

    /// The state in which it holds the node.
    pub fn state(&self, node: &Name) -> Liveness {
        let record = self.record().filter(|it| it.silences(node) && !self.is_brief());
        match record.and_then(|it| faults::fault(&it.fault)).map(|kind| kind.leaves) {
            None | Some(NodeState::Up) => Liveness::Up,
            Some(NodeState::Frozen) => Liveness::Paused,
            Some(NodeState::Ended) => Liveness::Down,
            Some(NodeState::Outside) => Liveness::Removed,
        }
    }

    /// Whether it kills, stops or restarts the node.
    pub fn ends_process(&self, node: &Name) -> bool {
        let kind = self
            .record()
            .filter(|it| it.nodes.contains(node))
            .and_then(|it| faults::fault(&it.fault));
        kind.is_some_and(|it| it.leaves == NodeState::Ended)
    }

    /// Whether it is a verified partition that allows no round trip between the nodes, even through others.
    pub fn separates(&self, one: &Name, other: &Name) -> bool {
        let sides = self.partition().and_then(|it| it.side(one).zip(it.side(other)));
        self.is_verified() && sides.is_some_and(|(one, other)| one != other)
    }

    /// Whether it blocks links or stops a node, rather than degrading either.
    pub fn is_outage(&self) -> bool {
        self.record().is_none_or(|it| it.nodes.iter().any(|node| it.silences(node)))
    }
}
