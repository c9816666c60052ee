//! Whether the nodes are healthy: before the first fault, and again after the last. Pure.

use std::collections::BTreeMap;
use std::time::Duration;

use splitbrain_checkers::availability::{Answered, Class, ServiceRule, baseline};
use splitbrain_checkers::history::{Function, Name, Operation, Outcome, Time};

use super::{Cell, cell, invoked_since};
use crate::store::recovery::Degraded;

/// A success rate needs this many operations, and so does a pass.
const ENOUGH: usize = 20;
/// A recovered node fails at most this share of its operations, plus twice its healthy share.
const TOLERANCE: f64 = 0.05;

/// The success rates before the first fault.
#[derive(Default)]
pub struct Health {
    cells: BTreeMap<Cell, Answered>,
    /// The kinds of write that each node mostly acknowledged.
    acknowledged: Vec<(Name, Function)>,
}

/// Whether every node has served its latest operations, so that its errors can be blamed on a fault.
pub fn is_well(operations: &[Operation], until: Time) -> bool {
    let rule = ServiceRule::new(operations, &[]);
    by_cell(operations, until).values().all(|own| {
        let each = own
            .iter()
            .filter(|it| it.complete.is_some())
            .map(|it| (it.due(), Answered::from_iter([rule.is_served(it)])));
        !baseline::is_shaky(baseline::at_last(each))
    })
}

fn by_cell(operations: &[Operation], until: Time) -> BTreeMap<Cell, Vec<&Operation>> {
    let mut cells: BTreeMap<Cell, Vec<&Operation>> = BTreeMap::new();
    for operation in
        operations.iter().take_while(|it| it.invoke <= until).filter(|it| it.class().is_some())
    {
        cells.entry(cell(operation)).or_default().push(operation);
    }
    cells
}

/// Later operations are left out of a success rate, because their successes are known before their timeouts.
fn horizon(operations: &[Operation], now: Time) -> Time {
    let served = operations.iter().rev().filter(|it| !it.response().is_failure()).take(10 * ENOUGH);
    now - served.filter_map(Operation::latency).max().unwrap_or(Duration::ZERO) * 2
}

/// How many of the latest writes were acknowledged, by node and kind.
fn acknowledgements(
    cells: &BTreeMap<Cell, Vec<&Operation>>,
) -> BTreeMap<(Name, Function), Answered> {
    let mut kinds: BTreeMap<_, Answered> = BTreeMap::new();
    for ((node, _), writes) in cells.iter().filter(|(cell, _)| cell.1 == Class::Write) {
        for write in writes.iter().rev() {
            let latest = kinds.entry((node.clone(), write.f.clone())).or_default();
            if latest.attempted < ENOUGH {
                latest.count(write.outcome == Outcome::Ok);
            }
        }
    }
    kinds
}

fn is_mostly_acknowledged(writes: &Answered) -> bool {
    2 * writes.answered >= ENOUGH
}

impl Health {
    pub fn of(operations: &[Operation], now: Time) -> Health {
        let cells = by_cell(operations, horizon(operations, now));
        let kinds =
            acknowledgements(&cells).into_iter().filter(|(_, it)| is_mostly_acknowledged(it));
        Health {
            acknowledged: kinds.map(|(kind, _)| kind).collect(),
            cells: cells
                .into_iter()
                .map(|(cell, own)| {
                    (cell, own.into_iter().map(|it| !it.response().is_failure()).collect())
                })
                .collect(),
        }
    }

    /// The kinds of write that a node now always refuses. Another node acknowledges them, so the data is not the cause.
    fn refused(&self, cells: &BTreeMap<Cell, Vec<&Operation>>) -> Vec<&(Name, Function)> {
        let now = acknowledgements(cells);
        let is_refused = |kind: &&(Name, Function)| {
            now.get(*kind) == Some(&Answered { answered: 0, attempted: ENOUGH })
                && now.iter().any(|((_, f), it)| *f == kind.1 && is_mostly_acknowledged(it))
        };
        self.acknowledged.iter().filter(is_refused).collect()
    }

    /// Whether there are enough responses to judge, and for each class a node that has served most of it.
    pub fn has_served(&self) -> bool {
        self.cells.values().copied().sum::<Answered>().answered >= ENOUGH
            && self.cells.keys().all(|(_, class)| self.serving(*class).next().is_some())
    }

    fn serving(&self, class: Class) -> impl Iterator<Item = (&Cell, &Answered)> {
        self.cells
            .iter()
            .filter(move |(cell, it)| cell.1 == class && it.answered * 4 >= it.attempted * 3)
    }

    /// The cells that are not back near their success rate, over the last quarter of the time since the heal.
    /// Any node may take the place of a former leader.
    pub fn degraded(&self, operations: &[Operation], healed: Time, now: Time) -> Vec<Degraded> {
        let operations = invoked_since(operations, healed);
        let until = horizon(operations, now);
        let cells = by_cell(operations, until);
        let refused = self.refused(&cells);
        let examine = |cell: &Cell, healthy: Answered| {
            let is_served = |it: &Operation| {
                !it.response().is_failure()
                    && !refused.iter().any(|(node, f)| *node == cell.0 && *f == it.f)
            };
            let own = cells.get(cell).map_or(&[][..], Vec::as_slice);
            let quarter = own.partition_point(|it| it.invoke < until - until.since(healed) / 4);
            let latest = &own[quarter.min(own.len().saturating_sub(ENOUGH))..];
            let failed = latest.iter().rfind(|it| it.complete.is_some() && !is_served(it));
            let error = failed.and_then(|it| it.error.as_deref()).unwrap_or("no response").into();
            Degraded {
                node: cell.0.clone(),
                class: cell.1,
                healthy,
                served: latest.iter().map(|it| is_served(it)).collect(),
                error,
            }
        };
        let of_class = |class: Class| {
            let pooled: Answered = self.serving(class).map(|(_, it)| *it).sum();
            let worse = |own: Answered| if own.share() < pooled.share() { own } else { pooled };
            let all = self.serving(class).map(|(cell, own)| examine(cell, worse(*own)));
            let followers =
                self.cells.iter().filter(|(cell, it)| cell.1 == class && it.answered == 0);
            let successors = followers.filter(|(cell, _)| examine(cell, pooled).is_back()).count();
            Vec::from_iter(all.filter(|it| !it.is_back()).skip(successors))
        };
        [Class::Read, Class::Write].into_iter().flat_map(of_class).collect()
    }
}

impl Degraded {
    fn required(&self) -> f64 {
        1.0 - TOLERANCE - 2.0 * (1.0 - self.healthy.share().unwrap_or(1.0))
    }

    fn is_back(&self) -> bool {
        self.served.share().is_some_and(|share| share >= self.required())
    }

    /// Whether chance does not explain it.
    pub(in crate::run) fn is_significant(&self) -> bool {
        self.served.interval().1 < self.required()
    }
}

#[cfg(test)]
mod tests {
    use splitbrain_checkers::history::{Kind, MISMATCH, Value};

    use super::*;
    use crate::run::controller::Seen;
    use crate::run::record::Entry;

    /// One second of writes and compare-and-sets. The latter mismatch at these nodes.
    fn writes(mismatching: &[&str]) -> Vec<Operation> {
        let (seen, mut operations) = (Seen::default(), Vec::new());
        seen.collect(&mut operations);
        for step in 0..1000 {
            let (node, f) = (["n1", "n2", "n3"][step % 3], ["write", "cas"][step % 2]);
            let (mut entry, time) = (Entry::nemesis(f, Value::Nil), Time(step as u64 * 1_000_000));
            entry.node = Some(node.into());
            entry.error = (f == "cas" && mismatching.contains(&node)).then(|| MISMATCH.into());
            entry.kind = if entry.error.is_some() { Kind::Fail } else { Kind::Ok };
            seen.completed(seen.invoked(&entry, time), &entry, time);
        }
        seen.collect(&mut operations);
        operations
    }

    #[test]
    fn a_node_that_newly_refuses_what_others_acknowledge_is_degraded() {
        let degraded = |before: &[&str], after: &[&str]| {
            let end = Time(1_000_000_000);
            let all = Health::of(&writes(before), end).degraded(&writes(after), Time(0), end);
            Vec::from_iter(all.into_iter().filter(Degraded::is_significant).map(|it| it.node))
        };
        assert_eq!(degraded(&[], &["n3"]), ["n3"]);
        assert!(degraded(&["n3"], &["n3"]).is_empty());
        assert!(degraded(&[], &["n1", "n2", "n3"]).is_empty());
    }
}
