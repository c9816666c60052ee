//! Counters and bank accounts, whose values do not tell which updates they contain.

use std::cmp::Reverse;

use splitbrain_checkers::history::{Operation, Outcome, Time, Value};
use splitbrain_workload::types::bank;

use super::onset::{Onset, Reading};
use super::record::Record;
use crate::cluster::faults::{Fault, LAG};
use crate::input::describe::{end, is_read, is_write};

/// It takes two concurrent updates to lose one.
const LAST: usize = 2;

/// The updates of one key.
pub(super) struct Sum<'a> {
    /// In the order of their invocations.
    updates: Vec<&'a Operation>,
    /// `None` for a bank.
    bounds: Option<Bounds>,
}

/// The possible values of a counter after each add.
struct Bounds(Vec<Bound>);

#[derive(Clone, Copy, Default)]
struct Bound {
    least: i128,
    most: i128,
    /// The last acknowledgement so far.
    acknowledged: Time,
}

impl<'a> Sum<'a> {
    /// `None` unless the operation read a sum.
    pub fn read_by(record: &Record<'a>, read: &Operation) -> Option<Sum<'a>> {
        let on_key = record.run.answered().operations.iter().filter(|it| it.key == read.key);
        let updates = Vec::from_iter(on_key.filter(|it| is_write(it) && it.invoke <= end(read)));
        let are_all = |f: &str| updates.iter().all(|it| it.f.as_str() == f);
        let has_sets =
            || record.successes().any(|it| is_read(it) && matches!(it.output, Value::List(_)));
        let bounds = match updates.first().filter(|_| is_read(read))?.f.as_str() {
            "add" if are_all("add") && !has_sets() => Some(Bounds::of(&updates)),
            "transfer" if are_all("transfer") => None,
            _ => return None,
        };
        Some(Sum { updates, bounds })
    }

    /// Whether the read returned a value that the adds before it do not allow.
    pub fn is_wrong(&self, read: &Operation) -> bool {
        self.excess(read).is_some_and(|it| it != 0)
    }

    /// By how much a counter was too high. `None` for a read that is concurrent with an acknowledged add,
    /// which could hide an error.
    fn excess(&self, read: &Operation) -> Option<i128> {
        let Bounds(all) = self.bounds.as_ref()?;
        let bound = all[self.updates.partition_point(|it| it.invoke <= end(read))];
        let value = amount(&read.output);
        (bound.acknowledged <= read.invoke).then(|| value - value.clamp(bound.least, bound.most))
    }

    pub fn onset(&self, record: &Record<'a>, observer: &Operation, is_final: bool) -> Onset<'a> {
        let error = self.excess(observer).unwrap_or_default();
        let judge = |read: &Operation| match self.bounds {
            _ if !is_read(read) || read.key != observer.key => None,
            // During a fault, the adds that a node has not received can make up for an excess.
            Some(_) if !record.is_calm(read) => None,
            Some(_) => Some(match self.excess(read)? {
                0 => Reading::Right,
                excess if excess.signum() == error.signum() && excess.abs() >= error.abs() => {
                    Reading::Wrong
                }
                _ => Reading::Other,
            }),
            // A bank's counterexample is its first wrong read, but only a final read is checked for loss.
            None => (!record.is_final(observer) && end(read) < observer.invoke)
                .then_some(Reading::Right),
        };
        Onset::of(record, observer, is_final, Time(0), judge)
    }

    /// One update for each fault between the last right read and the first wrong one, or else two racing transfers,
    /// or else the last updates. Retried and indeterminate ones are preferred.
    /// A library retries unseen, which makes its call the slowest.
    pub fn suspects(
        &self,
        record: &Record<'a>,
        onset: &Onset<'_>,
        observer: &Operation,
    ) -> Vec<&'a Operation> {
        let right = onset.right.values().min().copied().unwrap_or_default();
        let before =
            self.updates.iter().copied().filter(|it| it.invoke <= onset.wrong.unwrap_or(Time::MAX));
        let recent = before.clone().filter(|it| right <= end(it) + LAG);
        let may_hide_retries = record.run.plan.workload.code().is_some();
        let is_too_low = may_hide_retries && self.excess(observer).is_some_and(|it| it < 0);
        let rank = |it: &Operation| {
            let is_retried = record.run.requests.retries(it) > 0;
            let latency = may_hide_retries.then(|| end(it).since(it.invoke));
            (is_retried, it.outcome == Outcome::Info, it.outcome == Outcome::Ok, latency)
        };
        let under = |fault: &Fault<'_>| {
            recent.clone().filter(|it| fault.interrupts(it)).max_by_key(|it| {
                let is_touched = it.node.as_ref().is_some_and(|node| fault.touches(node));
                // A client that reports success during an outage is the usual cause of a loss.
                let is_swallowed = is_too_low
                    && it.outcome == Outcome::Ok
                    && fault.is_outage()
                    && fault.is_active(it.invoke);
                (is_swallowed, rank(it), fault.is_active(it.invoke), is_touched, Reverse(it.invoke))
            })
        };
        let mut suspects = Vec::from_iter(record.faults.iter().filter_map(under));
        suspects.dedup_by_key(|it| it.index);
        if suspects.is_empty() {
            suspects
                .extend(racing_transfers(&Vec::from_iter(recent.clone())).into_iter().flatten());
        }
        if suspects.is_empty() {
            let mut last = Vec::from_iter(recent);
            if last.is_empty() {
                last.extend(before);
            }
            last.sort_by_key(|it| Reverse((rank(it), it.invoke)));
            suspects.extend(last.into_iter().take(LAST));
        }
        suspects
    }
}

/// The last two acknowledged transfers that overlapped and had an account in common. `updates` are in the order of
/// their invocations.
fn racing_transfers<'a>(updates: &[&'a Operation]) -> Option<[&'a Operation; 2]> {
    let acknowledged = updates.iter().filter(|it| it.outcome == Outcome::Ok);
    let transfers = acknowledged.filter_map(|it| Some((*it, bank::accounts_of(&it.input)?)));
    let transfers = Vec::from_iter(transfers);
    transfers.iter().enumerate().rev().find_map(|(position, (first, accounts))| {
        let later = transfers[position + 1..].iter();
        let mut concurrent = later.take_while(|(it, _)| it.invoke < end(first));
        let (second, _) =
            concurrent.find(|(_, others)| others.iter().any(|it| accounts.contains(it)))?;
        Some([*first, *second])
    })
}

impl Bounds {
    fn of(adds: &[&Operation]) -> Bounds {
        let after = adds.iter().scan(Bound::default(), |bound, add| {
            let amount = amount(&add.input);
            let (least, most) = match add.outcome {
                Outcome::Ok => (amount, amount),
                Outcome::Info => (amount.min(0), amount.max(0)),
                Outcome::Fail => (0, 0),
            };
            (bound.least, bound.most) = (bound.least + least, bound.most + most);
            if add.outcome == Outcome::Ok {
                bound.acknowledged = bound.acknowledged.max(end(add));
            }
            Some(*bound)
        });
        Bounds([Bound::default()].into_iter().chain(after).collect())
    }
}

fn amount(value: &Value) -> i128 {
    if let Value::Int(amount) = value { i128::from(*amount) } else { 0 }
}
