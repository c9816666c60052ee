//! In a sharded cluster, only the failovers of its own shard explain a violation.

use splitbrain_checkers::history::Name;

use super::record::Record;
use super::subject::Subject;

/// The record with the nodes and the leaders of the subject's shard.
pub(super) fn record_of<'a>(record: Record<'a>, subject: &Subject<'_>) -> Record<'a> {
    let Some(outsiders) = outsiders(&record, subject).filter(|it| !it.is_empty()) else {
        return record;
    };
    Record::without(record.run, &outsiders)
}

/// The nodes that do not hold the counterexample's key. `None` if it has several keys, or no replica reads.
fn outsiders(record: &Record<'_>, subject: &Subject<'_>) -> Option<Vec<Name>> {
    let mut keys = subject.witness.operations.iter().map(|it| it.key.as_ref());
    let key = keys.next()?.filter(|first| keys.all(|it| it == Some(*first)))?;
    let state = record.run.convergence.as_ref()?.keys.iter().find(|it| it.key == *key)?;
    let mut nodes = record.run.plan.target.nodes.replicas();
    nodes.retain(|node| state.cells.iter().all(|cell| cell.node != *node));
    Some(nodes)
}
