//! What each replica held when a divergence showed, and whether that lasted.

use std::collections::{BTreeMap, BTreeSet};

use splitbrain_checkers::history::{Name, Operation, Outcome, Time};

use super::facts::Sequel;
use super::record::Record;
use super::subject::Subject;
use crate::cluster::faults::LAG;
use crate::input::describe::{end, is_read, is_write};
use crate::measure::replicas::members;

/// The reads of the counterexample, and one of the same time for each node that it leaves out.
pub(super) fn last_reads<'a>(record: &Record<'a>, subject: &Subject<'a>) -> Vec<&'a Operation> {
    let mut shown = Vec::from_iter(subject.witness.operations.iter().filter(|it| is_read(it)));
    let Some(&first) = shown.first() else { return shown };
    let until = shown.iter().map(|it| end(it)).fold(Time(0), Time::max) + LAG;
    let until = until.min(subject.time);
    // An earlier read says nothing about the node's state after the key's last update.
    let updated = updates(record, first).filter(|it| it.invoke <= until).map(end).max();
    for read in record.reads_like(first).into_iter().rev() {
        let is_current = updated < Some(read.invoke) && end(read) <= until;
        if is_current && read.f == first.f && shown.iter().all(|it| it.node != read.node) {
            shown.push(read);
        }
    }
    shown.sort_by_key(|it| it.node.clone());
    shown
}

/// `None` if the nodes of these differing reads were read neither again nor before with the same results.
pub(super) fn sequel(record: &Record<'_>, differing: &[&Operation]) -> Option<Sequel> {
    let first = *differing.first()?;
    let shown = differing.iter().map(|it| end(it)).max()?;
    let mut series: BTreeMap<&Option<Name>, Vec<&Operation>> = BTreeMap::new();
    let mut reads = record.reads_like(first);
    reads.retain(|read| read.f == first.f && differing.iter().any(|it| it.node == read.node));
    reads.sort_by_key(|it| end(it));
    for read in reads {
        series.entry(&read.node).or_default().push(read);
        let latest = Vec::from_iter(series.values().filter_map(|it| it.last().copied()));
        let since = latest.iter().map(|it| it.invoke).min()?;
        let is_updated =
            |from: Time| updates(record, first).any(|it| from <= end(it) && it.invoke <= end(read));
        let agree = || latest.iter().all(|it| is_same(it, read));
        if shown < end(read) && agree() && !is_updated(since) {
            return Some(Sequel::Agreed { by: end(read), is_after_write: is_updated(shown) });
        }
    }
    let (mut from, mut to) = (Time(0), Time::MAX);
    for reads in series.values() {
        let last = *reads.last()?;
        let earliest = reads.iter().rev().take_while(|it| is_same(it, last)).last()?;
        from = from.max(end(earliest));
        to = to.min(last.invoke);
    }
    (from < to).then_some(Sequel::Unchanged(from..to))
}

/// The operations that may have changed the read's key.
fn updates<'a>(record: &Record<'a>, read: &Operation) -> impl Iterator<Item = &'a Operation> {
    let all = record.run.answered().operations.iter();
    all.filter(|it| it.key == read.key && it.outcome != Outcome::Fail && is_write(it))
}

/// The members of a set can come in any order.
fn is_same(one: &Operation, other: &Operation) -> bool {
    BTreeSet::from_iter(members(&one.output)) == BTreeSet::from_iter(members(&other.output))
}
