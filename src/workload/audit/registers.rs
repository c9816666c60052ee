//! Keys whose writes replace each other. Only the last write is visible to the final reads.

use std::collections::{BTreeMap, BTreeSet};

use splitbrain_checkers::history::{Function, History, Name, Operation, Outcome, Time, Value};

use super::{Audit, Trail, finish, members, succeeded, trails};
use crate::{WorkloadType, steps};

/// The value that an operation leaves in the key.
pub fn written<'o>(operation: &'o Operation, key: &Name) -> Option<&'o Value> {
    operation.written().or_else(|| {
        let steps = steps::parse(&operation.input);
        steps.filter(|step| step.key == key && !step.is_read).last().map(|step| step.value)
    })
}

/// The value that a successful operation found in the key before it changed anything.
pub fn found<'o>(operation: &'o Operation, key: &Name) -> Option<&'o Value> {
    match operation.f {
        Function::Read | Function::ReplicaRead => Some(&operation.output),
        Function::Cas => operation.input.as_pair().map(|(expected, _)| expected),
        _ => {
            let first = steps::parse(&operation.output).find(|step| step.key == key)?;
            first.is_read.then_some(first.value)
        }
    }
}

struct Writers<'h> {
    /// The generator writes a value to a key only once. Nil has no writer here: a store that lost
    /// everything returns it too.
    by_value: BTreeMap<&'h Value, &'h Operation>,
    /// The invocation of each delete, and the last instant at which it or an earlier one can take effect.
    deletes: Vec<(Time, Time)>,
}

impl<'h> Writers<'h> {
    fn new(trail: &Trail<'h>) -> Writers<'h> {
        let mut writers = Writers { by_value: BTreeMap::new(), deletes: Vec::new() };
        let mut latest = Time::default();
        for &operation in trail.workload.iter().filter(|it| it.outcome != Outcome::Fail) {
            if operation.is_delete() {
                latest = latest.max(finish(operation));
                writers.deletes.push((operation.invoke, latest));
            } else if let Some(value) = written(operation, &trail.key) {
                writers.by_value.insert(value, operation);
            }
        }
        writers
    }

    /// The writes behind a value that was read. A list holds concurrent siblings.
    fn of<'w>(&'w self, value: &'w Value) -> impl Iterator<Item = &'h Operation> + 'w {
        let values = std::iter::once(value).chain(members(value));
        values.filter_map(|value| self.by_value.get(value).copied())
    }

    /// Whether a read that returned `value` has missed `write`. A value that nobody wrote is not a
    /// loss: other checks report it.
    fn misses(&self, read: &Operation, value: &Value, write: &Operation) -> bool {
        let begun = self.deletes.partition_point(|(invoke, _)| *invoke <= finish(read));
        let latest = match value {
            Value::Nil => self.deletes[..begun].last().map(|(_, latest)| *latest),
            _ => self.of(value).map(finish).max(),
        };
        latest.map_or(*value == Value::Nil, |latest| latest < write.invoke)
    }
}

pub fn audit(trail: &Trail<'_>) -> Audit {
    let key = &trail.key;
    let writers = Writers::new(trail);
    let writes = acknowledged(trail);
    let finals: Vec<(&Operation, &Value)> =
        succeeded(&trail.finals).filter_map(|read| Some((read, found(read, key)?))).collect();

    let mut audit =
        Audit { acknowledged: writes.len(), is_complete: !finals.is_empty(), ..Audit::default() };
    if let Some((read, value)) = finals.last() {
        let is_lost = |write: &&&Operation| {
            finals.iter().all(|(read, value)| writers.misses(read, value, write))
        };
        audit.lost_writes = writes.iter().filter(is_lost).map(|write| write.index).collect();
        audit.lost = audit.lost_writes.len();
        let found = format!("returned {value:#}");
        let last = writes.iter().rfind(is_lost);
        audit.counterexample = last.map(|write| trail.counterexample(write, read, &found));
    }
    audit
}

/// Whether a write that the key's `last` value does not reflect has lost to another of its `operations`. The delete
/// of a key that was written once has no rival.
pub fn is_conflict(operations: &[&Operation], key: &Name, lost: &Operation, last: &Value) -> bool {
    let others =
        operations.iter().filter(|it| it.index != lost.index && it.outcome != Outcome::Fail);
    let mut others = others.filter(|it| written(it, key).is_some());
    match last {
        Value::Nil => others.any(|it| it.is_delete()),
        _ => !lost.is_delete() || others.count() > 1,
    }
}

/// Those of the `lost` writes, by index, that are [conflicts](is_conflict) in every key that misses them.
pub fn conflicts(
    data_type: &'static dyn WorkloadType,
    history: &History,
    lost: &[u64],
) -> BTreeSet<u64> {
    if lost.is_empty() || !data_type.properties().overwrites {
        return BTreeSet::new();
    }
    let mut conflicts = BTreeSet::from_iter(lost.iter().copied());
    for trail in trails(data_type, history) {
        let (key, writers) = (&trail.key, Writers::new(&trail));
        let finals = succeeded(&trail.finals).filter_map(|read| Some((read, found(read, key)?)));
        let finals = Vec::from_iter(finals);
        for write in trail.workload.iter().filter(|it| written(it, key).is_some()) {
            // A transaction may be lost in one of its keys, and kept in another.
            let is_explained = |(read, value): &(&Operation, &Value)| {
                !writers.misses(read, value, write)
                    || is_conflict(&trail.workload, key, write, value)
            };
            if conflicts.contains(&write.index) && !finals.iter().any(is_explained) {
                conflicts.remove(&write.index);
            }
        }
    }
    conflicts
}

/// By completion.
fn acknowledged<'t>(trail: &'t Trail<'_>) -> Vec<&'t Operation> {
    let mut writes: Vec<&Operation> =
        succeeded(&trail.workload).filter(|it| written(it, &trail.key).is_some()).collect();
    writes.sort_by_key(|write| finish(write));
    writes
}

/// For each stale read of the clients: the latest write that it missed, and when the read began.
pub fn missed_writes<'t>(trail: &'t Trail<'_>) -> Vec<(&'t Operation, Time)> {
    let (writers, writes) = (Writers::new(trail), acknowledged(trail));
    let miss = |read: &Operation| {
        let before = writes.partition_point(|write| finish(write) < read.invoke);
        let write = *writes[..before].last()?;
        writers.misses(read, found(read, &trail.key)?, write).then_some((write, read.invoke))
    };
    succeeded(&trail.workload).filter_map(miss).collect()
}
