//! Shards without replicas. The checker leaves a key undecided that only one of several nodes holds, because the
//! others may have lost it. If the cluster has reported that it has no replicas, its shards are checked as one node.

use std::collections::BTreeMap;

use splitbrain_checkers::convergence::{Convergence, Settings};
use splitbrain_checkers::finding::Finding;
use splitbrain_checkers::history::{Function, History, Name};

use super::Checker;

/// The name of that node in the checker's sentences.
const SHARD: &str = "the key's shard";

/// The node of each key. `None` unless the final reads found every key on exactly one.
pub(super) fn holders(finals: &Convergence) -> Option<BTreeMap<Name, Name>> {
    let holders = finals.keys.iter().map(|key| match &key.cells[..] {
        [only] => Some((key.key.clone(), only.node.clone())),
        _ => None,
    });
    holders.collect()
}

/// Checks each key by the replica reads at its holder.
pub(super) fn check(
    checker: Checker,
    mut history: History,
    holders: &BTreeMap<Name, Name>,
    settings: &Settings,
) -> (Convergence, Finding) {
    for read in history.operations.iter_mut().filter(|it| it.f == Function::ReplicaRead) {
        if read.key.as_ref().and_then(|key| holders.get(key)) == read.node.as_ref() {
            read.node = Some(SHARD.into());
        }
    }
    let (mut finals, finding) = checker(&history, &[SHARD.into()], settings);
    for key in &mut finals.keys {
        key.cells.iter_mut().for_each(|cell| cell.node = holders[&key.key].clone());
    }
    finals.phantoms.iter_mut().for_each(|it| it.node = holders[&it.key].clone());
    (finals, finding)
}
