//! Partitions that containers outside the cluster's nodes may have bypassed.
//!
//! A partition separates only the nodes. A leader that depends on other containers, as Patroni does on
//! etcd or Redis on its sentinels, is then not isolated, and the run does not test its failover.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::cells::quorum;
use super::probes::{Sides, acknowledged_before, invoked_between};
use super::{Context, Failover, Inputs};
use crate::availability::Class;
use crate::history::{History, Name, Operation, Time};
use crate::partition::{Partition, Proof};
use crate::words::list;

/// Containers, hosts or processes that are not nodes, and the nodes that could communicate through them during a partition.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Bypass {
    /// An instant of the partition.
    pub time: Time,
    pub nodes: BTreeSet<Name>,
    pub containers: BTreeSet<String>,
}

impl Bypass {
    pub fn new(time: Time, nodes: BTreeSet<Name>, containers: BTreeSet<String>) -> Bypass {
        Bypass { time, nodes, containers }
    }
}

/// Why the partition may not have isolated the leader, if so: a side without a majority kept acknowledging
/// writes while it shared containers with another side.
pub fn suspected_bypass(
    inputs: &Inputs,
    context: &Context,
    partition: &Partition,
) -> Option<String> {
    let span = partition.commanded..=partition.heal_commanded;
    let bypasses: Vec<&Bypass> =
        context.bypasses.iter().filter(|bypass| span.contains(&bypass.time)).collect();
    if bypasses.is_empty()
        || context.failover == Failover::Never
        || partition.proof != Proof::Confirmed
    {
        return None;
    }
    let writing = writing_sides(inputs.history, partition);
    let leader = context.leader_before(partition).and_then(|node| partition.side(node));
    let sides = Sides::of(partition);
    let majority = quorum(partition, &inputs.availability.nodes, &[], context.voters);
    writing.iter().find_map(|&side| {
        let nodes = &partition.components[side];
        // The only side that writes has the leader. Where all sides write, there may be none.
        let leads = writing.len() == 1 || leader == Some(side);
        let spans = |bypass: &&&Bypass| {
            let reached = || bypass.nodes.iter().filter_map(|node| partition.side(node));
            reached().any(|it| it == side) && reached().any(|other| sides.apart(side, other))
        };
        let containers: BTreeSet<&String> =
            bypasses.iter().filter(spans).flat_map(|bypass| &bypass.containers).collect();
        (leads && majority != Some(nodes) && !containers.is_empty()).then(|| {
            format!(
                "both sides stayed connected to {}, and the isolated leader ({}) kept \
                 acknowledging writes; only nodes are partitioned, so it may not have been cut off",
                list(&Vec::from_iter(containers)),
                nodes.join(", ")
            )
        })
    })
}

/// The sides that acknowledged a write in the last quarter of the partition. Before that, a leader may
/// still be waiting for its lease to expire.
fn writing_sides(history: &History, partition: &Partition) -> BTreeSet<usize> {
    let heal = partition.heal_commanded;
    let late = invoked_between(history, heal - heal.since(partition.began) / 4, heal);
    let is_written = |operation: &&Operation| {
        operation.class() == Some(Class::Write) && acknowledged_before(operation, heal)
    };
    late.iter().filter(is_written).filter_map(|it| partition.side(it.node.as_ref()?)).collect()
}
