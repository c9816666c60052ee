//! When the state that a counterexample ends with came about, as far as other reads show.

use std::collections::{BTreeMap, BTreeSet};

use splitbrain_checkers::history::{Name, Operation, Time, Value};

use super::record::{Record, is_at};
use super::values::shows;
use crate::cluster::faults::LAG;
use crate::input::describe::{end, is_read, is_routed, is_transaction, is_write, steps};

#[derive(Default)]
pub(super) struct Onset<'a> {
    /// When each node was last right. No fault that had ended by then is the cause.
    pub right: BTreeMap<&'a Name, Time>,
    /// The end of the first read on a healthy cluster from which on all reads were wrong. No later fault is
    /// the cause.
    pub wrong: Option<Time>,
}

/// What an earlier read says about the violation.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Reading {
    Right,
    /// In the way in which the counterexample's is.
    Wrong,
    /// It returned a third state.
    Other,
}

impl<'a> Onset<'a> {
    /// From the reads before `observer`, at its node or everywhere. `since` is the end of the last write in
    /// question, and `judge` returns `None` for an operation that says nothing.
    pub fn of(
        record: &Record<'a>,
        observer: &Operation,
        is_everywhere: bool,
        since: Time,
        judge: impl Fn(&Operation) -> Option<Reading>,
    ) -> Onset<'a> {
        let before = record.successes().rev().filter(|it| it.invoke <= observer.invoke);
        let reads = before.filter(|it| is_everywhere || it.node == observer.node);
        let (mut onset, mut is_unbroken) = (Onset::default(), true);
        // A node may forward a client's read. So a kind of read counts only if it can show the wrong state.
        let mut revealing = BTreeSet::from([&observer.f]);
        for (read, reading) in reads.filter_map(|it| Some((it, judge(it)?))) {
            let Some(node) = &read.node else { continue };
            is_unbroken &= reading == Reading::Wrong;
            match reading {
                Reading::Wrong => {
                    revealing.insert(&read.f);
                    if read.invoke.since(since) >= LAG && record.is_calm(read) {
                        // A node that alternates between both states was never repaired.
                        onset.right.remove(node);
                        onset.wrong = Some(end(read)).filter(|_| is_unbroken).or(onset.wrong);
                    }
                }
                Reading::Right
                    if (is_everywhere || revealing.contains(&read.f)) && !record.is_final(read) =>
                {
                    onset.right.entry(node).or_insert(read.invoke);
                }
                _ => {}
            }
        }
        onset
    }
}

/// The first read from which on a lost write stayed missing at the only leader, or at the node that acknowledged
/// it. A follower may lag, and one of two leaders may never have had the write.
pub(super) fn first_missing<'a>(
    record: &Record<'a>,
    write: &Operation,
    observer: &Operation,
) -> Option<&'a Operation> {
    let leaders = record.leaders(write.invoke);
    let was_forwarded = !leaders.is_empty() && !leaders.iter().any(|it| is_at(write, it));
    let is_decisive = |read: &Operation| match is_routed(read) {
        true => record.is_calm(read),
        false => {
            !was_forwarded && read.node == write.node
                || matches!(record.leaders(read.invoke)[..], [only] if is_at(read, only))
        }
    };
    let period = end(write) + LAG..=observer.invoke;
    let reads = record.successes().rev().filter(|it| period.contains(&it.invoke));
    let readings = reads.filter_map(|it| Some((it, compare(it, observer, &[write])?)));
    let decisive = readings.filter(|(read, _)| is_decisive(read));
    let missing = decisive.take_while(|(_, reading)| *reading == Reading::Wrong);
    missing.map(|(read, _)| read).min_by_key(|it| end(it))
}

/// Compares a read with `observer`, which contradicts the `sources`.
pub(super) fn compare(
    read: &Operation,
    observer: &Operation,
    sources: &[&Operation],
) -> Option<Reading> {
    let is_right = || match sources {
        [write] if is_write(write) && !is_transaction(write) => shows(read, write),
        _ => true,
    };
    Some(match agrees(read, observer, sources)? {
        true => Reading::Wrong,
        false if sources.iter().all(|it| it.invoke < end(read)) && is_right() => Reading::Right,
        false => Reading::Other,
    })
}

/// Whether both returned the same value or, of a collection, the same of the elements that `earlier`
/// wrote. `None` if they did not read the same key.
fn agrees(read: &Operation, last: &Operation, earlier: &[&Operation]) -> Option<bool> {
    if is_read(last) {
        let inputs = earlier.iter().filter(|it| is_write(it)).map(|it| &it.input);
        let mut elements = inputs.filter(|it| matches!(it, Value::Int(_))).peekable();
        return (is_read(read) && read.key == last.key).then(|| match &last.output {
            all @ Value::List(_) if elements.peek().is_some() => {
                elements.all(|it| contains(all, it) == contains(&read.output, it))
            }
            value => *value == read.output,
        });
    }
    let lacks = |transaction: &Operation, key: &Value, element: &Value| {
        let step = steps(transaction).into_iter().find(|it| it.is_read() && it.key == key)?;
        Some(!contains(step.value?, element))
    };
    let appends = earlier.iter().flat_map(|it| steps(it)).filter(|it| it.is_append());
    let mut appends = appends.filter_map(|it| Some((it.key, it.value?)));
    let (key, element) = appends.find(|(key, element)| lacks(last, key, element) == Some(true))?;
    lacks(read, key, element)
}

fn contains(collection: &Value, element: &Value) -> bool {
    matches!(collection, Value::List(all) if all.contains(element))
}
