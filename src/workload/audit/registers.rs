//! Keys whose writes replace each other. Only the last write is visible to the final reads, so the
//! reads of the workload are kept as weaker evidence.

use std::collections::BTreeMap;

use splitbrain_checkers::history::{Function, Name, Operation, Outcome, Time, Value};

use super::{Audit, Miss, Span, Trail, finish, members, succeeded};
use crate::workload::steps;

/// The value that an operation leaves in the key.
pub(crate) fn written<'o>(operation: &'o Operation, key: &Name) -> Option<&'o Value> {
    operation.written().or_else(|| {
        let steps = steps::parse(&operation.input);
        steps.filter(|step| step.key == key && !step.is_read).last().map(|step| step.value)
    })
}

/// The value that a successful operation found in the key before it changed anything.
fn found<'o>(operation: &'o Operation, key: &Name) -> Option<&'o Value> {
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
    /// everything returns it too, so it is no evidence that data survived.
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
    let mut writes: Vec<&Operation> =
        succeeded(&trail.workload).filter(|it| written(it, key).is_some()).collect();
    writes.sort_by_key(|write| finish(write));
    let finals: Vec<(&Operation, &Value)> =
        succeeded(&trail.finals).filter_map(|read| Some((read, found(read, key)?))).collect();
    let survivors = || finals.iter().flat_map(|(_, value)| writers.of(value));

    let mut audit =
        Audit { acknowledged: writes.len(), is_complete: !finals.is_empty(), ..Audit::default() };
    // A write that timed out and is in the final reads is evidence too, from its timeout on.
    audit.verified = survivors().filter_map(|write| write.complete).map(Span::to_the_end).collect();
    let is_overwritten = |write: &&&Operation| !survivors().any(|it| it.index == write.index);
    audit.hidden_since = writes.iter().find(is_overwritten).map(|write| finish(write));
    if let Some((read, value)) = finals.last() {
        let is_lost = |write: &&&Operation| {
            finals.iter().all(|(read, value)| writers.misses(read, value, write))
        };
        audit.lost_writes = writes.iter().filter(is_lost).map(|write| write.index).collect();
        audit.lost = audit.lost_writes.len();
        let has_seen = |write: &Operation, value: &Value| {
            succeeded(&trail.workload).any(|it| {
                (it.process == write.process && it.index <= write.index)
                    && [written(it, key), found(it, key)].contains(&Some(value))
            })
        };
        let is_reordered = |write: &&&Operation| {
            finals.iter().any(|(_, value)| **value != Value::Nil && !has_seen(write, value))
        };
        audit.reordered = writes.iter().filter(is_lost).filter(is_reordered).count();
        let found = format!("returned {value:#}");
        let last = writes.iter().rfind(is_lost);
        audit.counterexample = last.map(|write| trail.counterexample(write, read, &found));
    }
    workload_reads(trail, &writers, &writes, &mut audit);
    audit
}

/// Fills in `observed` and `misses`. `writes` are the acknowledged ones, by completion.
fn workload_reads<'h>(
    trail: &'h Trail<'h>,
    writers: &Writers<'h>,
    writes: &[&Operation],
    audit: &mut Audit,
) {
    let reads = |operations| {
        succeeded(operations).filter_map(|read| Some((read, found(read, &trail.key)?)))
    };
    let mut last_seen: BTreeMap<u64, Span> = BTreeMap::new();
    note_reads(reads(&trail.workload).collect(), writers, &trail.key, &mut last_seen);
    audit.observed = last_seen.values().copied().collect();
    note_reads(reads(&trail.finals).collect(), writers, &trail.key, &mut last_seen);
    for (read, value) in reads(&trail.workload) {
        let before = writes.partition_point(|write| finish(write) < read.invoke);
        if let Some(write) =
            writes[..before].last().filter(|write| writers.misses(read, value, write))
        {
            let span = Span { acknowledged: finish(write), read: read.invoke };
            let last_seen: Option<Time> = last_seen.get(&write.index).map(|span| span.read);
            audit.misses.push(Miss { span, last_seen });
        }
    }
}

/// Extends the span of each write, by its index, to the last of these reads that returned it.
fn note_reads<'h>(
    mut reads: Vec<(&'h Operation, &'h Value)>,
    writers: &Writers<'h>,
    key: &Name,
    last_seen: &mut BTreeMap<u64, Span>,
) {
    while let Some((read, value)) = reads.pop() {
        for write in writers.of(value) {
            // An indeterminate cas whose value was read took effect, so it found its expected value.
            let is_open_cas = write.f == Function::Cas && write.outcome == Outcome::Info;
            if is_open_cas && !last_seen.contains_key(&write.index) {
                reads.extend(found(write, key).map(|expected| (write, expected)));
            }
            let acknowledged = write.complete.unwrap_or(Time::MAX);
            let span = Span { acknowledged, read: read.invoke };
            let seen = last_seen.entry(write.index).or_insert(span);
            seen.read = seen.read.max(read.invoke);
        }
    }
}
