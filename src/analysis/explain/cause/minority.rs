//! What nodes did while a partition separated them from the majority.
//!
//! A client that is confined to its node's side proves that this side served it, whichever node the driver chose.

use std::collections::{BTreeMap, HashSet};

use splitbrain_checkers::history::{Name, Operation, Outcome};
use splitbrain_checkers::partition::{Partition, Proof as Verification};

use crate::cluster::faults::Fault;
use crate::explain::violations::Proof;
use crate::input::describe::{is_read, is_write};
use crate::run_data::RunData;

/// Operations that one side served without a majority, in all partitions that isolated it.
pub(super) struct Served {
    /// The database nodes of the side.
    pub nodes: Vec<Name>,
    pub count: usize,
}

/// The nodes of the side whose writes without a majority the failure involves. Empty if there is none.
pub fn writers_without_majority(run: &RunData) -> Vec<Name> {
    writes(run).map(|it| it.nodes).unwrap_or_default()
}

/// The side with the most acknowledged writes that were lost, or that a read on another side missed. The count is
/// that of all its writes.
pub(super) fn writes(run: &RunData) -> Option<Served> {
    let all = &run.answered().operations;
    let lost: HashSet<u64> = run.durability.lost_writes.iter().copied().collect();
    let mut missed = Vec::from_iter(all.iter().filter(|it| lost.contains(&it.index)));
    for (read, write) in stale_reads(run) {
        let is_elsewhere =
            |side: Vec<Name>| read.node.as_ref().is_some_and(|it| !side.contains(it));
        missed.extend(minority_of(run, write).is_some_and(is_elsewhere).then_some(write));
    }
    let is_acknowledged = |it: &&Operation| it.outcome == Outcome::Ok && is_write(it);
    let Served { nodes, .. } = busiest(run, missed.into_iter().filter(is_acknowledged))?;
    let at_side = all.iter().filter(|it| it.node.as_ref().is_some_and(|node| nodes.contains(node)));
    let own =
        at_side.filter(is_acknowledged).filter(|it| minority_of(run, it).as_ref() == Some(&nodes));
    Some(Served { count: own.count(), nodes })
}

/// The node of the side that crashed after all lost writes, if the side's later writes without a majority survived.
pub(super) fn lost_in_restart<'n>(run: &RunData, side: &'n [Name]) -> Option<&'n Name> {
    let all = &run.answered().operations;
    let lost: HashSet<u64> = run.durability.lost_writes.iter().copied().collect();
    let last_loss = all.iter().filter(|it| lost.contains(&it.index)).map(|it| it.invoke).max()?;
    let is_served_after = |fault: &Fault<'_>| {
        let later = all.iter().filter(|it| fault.ended < it.invoke);
        let mut writes = later.filter(|it| it.outcome == Outcome::Ok && is_write(it));
        writes.any(|it| minority_of(run, it).as_deref() == Some(side))
    };
    let faults = Fault::all(&run.cluster);
    side.iter().find(|node| {
        let mut crashes = faults.iter().filter(|it| it.ends_process(node));
        crashes.any(|it| last_loss < it.ended && is_served_after(it))
    })
}

/// The side with the most reads that missed a write which the majority had acknowledged in the same partition.
pub(super) fn reads(run: &RunData) -> Option<Served> {
    let is_across = |(read, write): &(&Operation, &Operation)| {
        let partition = partition_of(run, read);
        let side = partition.and_then(|it| side_of(run, it, write));
        is_read(read)
            && partition == partition_of(run, write)
            && side.is_some_and(|it| run.cluster.has_majority(it))
    };
    busiest(run, stale_reads(run).filter(is_across).map(|(read, _)| read))
}

/// Each stale operation with the write that it missed.
fn stale_reads(run: &RunData) -> impl Iterator<Item = (&Operation, &Operation)> {
    let all = &run.answered().operations;
    run.diagnosis.violations.iter().filter_map(|it| match it.proof {
        Proof::Stale { read, missed, .. } => Some((&all[read], &all[missed])),
        _ => None,
    })
}

fn busiest<'r>(run: &RunData, operations: impl Iterator<Item = &'r Operation>) -> Option<Served> {
    let mut counts: BTreeMap<Vec<Name>, usize> = BTreeMap::new();
    for side in operations.filter_map(|it| minority_of(run, it)) {
        *counts.entry(side).or_default() += 1;
    }
    counts.into_iter().max_by_key(|it| it.1).map(|(nodes, count)| Served { nodes, count })
}

/// The database nodes of the side that served the operation, if that side had no majority throughout.
fn minority_of(run: &RunData, operation: &Operation) -> Option<Vec<Name>> {
    // Each shard has a majority of its own, and a membership change alters the voters.
    let has_one_group = run.plan.target.traits.sharded != Some(true)
        && !run.cluster.has_shard_leaders()
        && !run.plan.workload.needs().members;
    let partition = partition_of(run, operation).filter(|_| has_one_group)?;
    let side = side_of(run, partition, operation).filter(|it| !run.cluster.has_majority(it))?;
    let mut nodes = run.plan.target.nodes.database_names();
    nodes.retain(|it| side.contains(it));
    Some(nodes)
}

/// The verified partition that was in effect from the operation's invocation to its response.
fn partition_of<'r>(run: &'r RunData, operation: &Operation) -> Option<&'r Partition> {
    let complete = operation.complete?;
    let covers = |it: &&Partition| it.began <= operation.invoke && complete < it.heal_commanded;
    run.cluster.partitions.iter().filter(|it| it.proof == Verification::Confirmed).find(covers)
}

fn side_of<'p>(
    run: &RunData,
    partition: &'p Partition,
    operation: &Operation,
) -> Option<&'p [Name]> {
    let is_confined = run.confines_clients() && !run.plan.names_clients();
    let is_proven = is_confined || run.requests.responder(operation).is_some();
    let side = partition.side(operation.node.as_ref().filter(|_| is_proven)?)?;
    Some(&partition.components[side])
}
