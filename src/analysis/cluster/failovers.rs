//! Whether a partition isolated the leader, and whether another node replaced it.
//!
//! `leaders` are the times at which a sample named a leader, in any order.

use splitbrain_checkers::availability::Class;
use splitbrain_checkers::history::{Name, Operation, Outcome, Time};
use splitbrain_checkers::partition::Partition;
use splitbrain_faults::{Topology, fault_names};

use super::{ClusterHistory, sides};
use crate::input::recorded::Recorded;

/// The `leaders` of a run.
pub fn leaders(recorded: &Recorded) -> Vec<(Time, Name)> {
    let samples = recorded.topology.leaders.iter();
    samples.filter_map(|it| Some((it.responded, it.leader.clone()?))).collect()
}

fn previous_leader<'a>(partition: &Partition, leaders: &'a [(Time, Name)]) -> Option<&'a Name> {
    leaders.iter().filter(|(time, _)| *time <= partition.began).max().map(|(_, node)| node)
}

/// The leader, unless its side has the majority.
pub fn isolated_leader<'a>(
    partition: &Partition,
    leaders: &'a [(Time, Name)],
    voters: &[Name],
) -> Option<&'a Name> {
    let leader = previous_leader(partition, leaders)?;
    let side = &partition.components[partition.side(leader)?];
    (!sides::has_majority(voters, side)).then_some(leader)
}

/// Whether a node on another side than the leader's led before the heal. A write there does not count, because
/// a bypass may have carried it to the old leader.
pub fn has_successor(partition: &Partition, leaders: &[(Time, Name)]) -> bool {
    let Some(leader) = previous_leader(partition, leaders) else { return false };
    let during = partition.began..partition.heal_commanded;
    let mut samples = leaders.iter().filter(|(time, _)| during.contains(time));
    samples.any(|(_, node)| partition.side(node) != partition.side(leader))
}

/// Whether another node than the previous leader led before the heal.
pub fn has_failover(
    partition: &Partition,
    leaders: &[(Time, Name)],
    operations: &[Operation],
) -> bool {
    let Some(leader) = previous_leader(partition, leaders) else { return false };
    let during = partition.began..partition.heal_commanded;
    // With two leaders, the samples may show only the old one.
    let is_written_elsewhere = |it: &Operation| {
        (it.class(), it.outcome) == (Some(Class::Write), Outcome::Ok)
            && during.contains(&it.invoke)
            && it.complete.is_some_and(|time| during.contains(&time))
            && it.node.as_ref().is_some_and(|node| partition.side(node) != partition.side(leader))
    };
    leaders.iter().any(|(time, node)| during.contains(time) && node != leader)
        || operations.iter().any(is_written_elsewhere)
}

impl ClusterHistory {
    /// The partitions that left the other voters free to replace the leader, each with that leader and its side.
    pub(crate) fn isolated_leaders<'a>(
        &'a self,
        topology: &'a Topology,
    ) -> Vec<(&'a Partition, &'a Name, &'a [Name])> {
        let partitions = self.partitions.iter().filter(|it| topology.splits_database(&it.cut));
        let isolations = partitions.filter_map(|partition| {
            let leader =
                topology.database().iter().find(|node| self.led_before(partition, node))?;
            let side = &partition.components[partition.side(leader)?][..];
            // Of two nodes, the leader is alone even if the fault isolated its follower.
            let named = fault_names::listed_nodes(partition, topology.database()).concat();
            let is_of_another = fault_names::isolates(partition) && !named.contains(leader);
            let is_alone = side.len() == 1 && !is_of_another;
            (is_alone || self.is_outvoted(side)).then_some((partition, leader, side))
        });
        isolations.collect()
    }
}
