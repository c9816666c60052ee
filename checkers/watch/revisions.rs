//! The known revisions of a prefix: all sources must agree on each, and one write must explain it.

use std::collections::BTreeMap;
use std::ops::Range;

use rustc_hash::FxHashMap;

use super::matching::shortage;
use super::parse::{Change, Delivery, Prefix, Write, is_within, is_write};
use super::violations::{Anomaly, Violations, described, watcher};
use crate::evidence::doer;
use crate::history::{Operation, Outcome, Time};
use crate::words::{count, error_text};

/// The content of a revision according to one operation.
#[derive(Clone, Copy)]
pub struct Claim<'p, 'h> {
    pub revision: i64,
    pub changes: &'p [Change<'h>],
    /// An acknowledged write or a `receive`.
    pub source: &'h Operation,
}

impl Claim<'_, '_> {
    /// `the put at n1 was acknowledged as revision 7 (put a=1)`, or `watcher 3 at n1 received ...`.
    pub fn clause(&self) -> String {
        let content = described(self.revision, self.changes);
        match is_write(self.source) {
            true => format!("the {} was acknowledged as {content}", doer(self.source)),
            false => format!("{} received {content}", watcher(self.source)),
        }
    }
}

struct Known<'p, 'h> {
    /// The acknowledgement, or else the largest delivery.
    claim: Claim<'p, 'h>,
    /// The delivery that arrived first.
    earliest: Option<Claim<'p, 'h>>,
}

pub struct Revisions<'p, 'h> {
    prefix: &'p Prefix<'h>,
    known: BTreeMap<i64, Known<'p, 'h>>,
    /// For each acknowledged write in order, its invocation and the lowest revision from there on.
    lowest: Vec<(Time, Claim<'p, 'h>)>,
}

fn end(operation: &Operation) -> Time {
    operation.complete.unwrap_or(Time::MAX)
}

fn acknowledgement<'p, 'h>(write: &'p Write<'h>) -> Option<Claim<'p, 'h>> {
    let (revision, changes) = write.effect.as_ref()?;
    Some(Claim { revision: *revision, changes, source: write.operation })
}

fn delivered<'p, 'h>(delivery: &'p Delivery<'h>) -> Option<Claim<'p, 'h>> {
    let (revision, source) = (delivery.revision, delivery.receive);
    Some(Claim { revision, changes: delivery.changes()?, source })
}

fn contradiction<'h>(
    anomaly: Anomaly,
    [one, other]: [Claim<'_, 'h>; 2],
    violations: &mut Violations<'h>,
) {
    violations.add(anomaly, [one.source, other.source], || {
        format!("{}, but {}", one.clause(), other.clause())
    });
}

impl<'p, 'h> Revisions<'p, 'h> {
    pub fn of(prefix: &'p Prefix<'h>, violations: &mut Violations<'h>) -> Revisions<'p, 'h> {
        let acknowledged = || prefix.writes.iter().filter_map(acknowledgement);
        let deliveries =
            || prefix.subscriptions.iter().flat_map(|it| &it.deliveries).filter_map(delivered);
        let mut known: BTreeMap<i64, Known<'p, 'h>> = BTreeMap::new();
        for claim in acknowledged() {
            if let Some(other) = known.insert(claim.revision, Known { claim, earliest: None }) {
                contradiction(Anomaly::Conflict, [other.claim, claim], violations);
            }
        }
        for claim in deliveries() {
            let entry = known.entry(claim.revision).or_insert(Known { claim, earliest: None });
            if !is_write(entry.claim.source) && claim.changes.len() > entry.claim.changes.len() {
                entry.claim = claim;
            }
            if entry.earliest.is_none_or(|it| end(claim.source) < end(it.source)) {
                entry.earliest = Some(claim);
            }
        }
        let mut lowest: Vec<_> = acknowledged().map(|it| (it.source.invoke, it)).collect();
        lowest.sort_by_key(|(invoke, _)| *invoke);
        for at in (1..lowest.len()).rev() {
            if lowest[at].1.revision < lowest[at - 1].1.revision {
                lowest[at - 1].1 = lowest[at].1;
            }
        }
        let revisions = Revisions { prefix, known, lowest };
        deliveries().for_each(|claim| revisions.check_delivery(claim, violations));
        revisions.check_unacknowledged(violations);
        revisions
    }

    /// The known revisions in a range, which may be reversed.
    pub fn within(&self, range: Range<i64>) -> impl Iterator<Item = Claim<'p, 'h>> {
        self.known.range(range.start..range.end.max(range.start)).map(|(_, known)| known.claim)
    }

    /// The acknowledged revisions in order, each with whether any watcher received it.
    pub fn acknowledged(&self) -> impl DoubleEndedIterator<Item = (i64, bool)> {
        let acknowledged = self.known.values().filter(|known| is_write(known.claim.source));
        acknowledged.map(|known| (known.claim.revision, known.earliest.is_some()))
    }

    /// The number of distinct events that watchers received.
    pub fn delivered_events(&self) -> usize {
        self.known.values().filter_map(|known| known.earliest).map(|it| it.changes.len()).sum()
    }

    /// The lowest revision among the acknowledged writes that began after this operation ended.
    pub fn lowest_after(&self, operation: &Operation) -> Option<Claim<'p, 'h>> {
        let first = self.lowest.partition_point(|(invoke, _)| *invoke <= end(operation));
        self.lowest.get(first).map(|(_, claim)| *claim)
    }

    /// The write that the first put among these changes identifies.
    pub fn writer(&self, changes: &[Change<'h>]) -> Option<&'p Write<'h>> {
        self.prefix.writer(changes.iter().find(|change| change.is_put())?)
    }

    fn check_delivery(&self, claim: Claim<'p, 'h>, violations: &mut Violations<'h>) {
        let known = self.known[&claim.revision].claim;
        let is_acknowledged = is_write(known.source) && known.changes == claim.changes;
        let puts = claim.changes.iter().filter(|change| change.is_put());
        let mut writes = puts.map(|put| (put, self.prefix.writer(put).map(|it| it.operation)));
        let is_late = |write: &Operation| write.invoke > end(claim.source);
        let is_impossible = |write: &Operation| write.outcome == Outcome::Fail || is_late(write);
        if let Some((put, write)) = writes.find(|(_, write)| write.is_none_or(is_impossible)) {
            violations.add(Anomaly::Phantom, write.into_iter().chain([claim.source]), || {
                let why = match write {
                    None => format!("no client requested {put}"),
                    Some(it) if is_late(it) => format!("the {} began later", doer(it)),
                    Some(it) => format!("the {} failed{}", doer(it), error_text(it)),
                };
                format!("{}, but {why}", claim.clause())
            });
        } else if is_acknowledged && is_late(known.source) {
            violations.add(Anomaly::Phantom, [claim.source, known.source], || {
                format!("{}, but the {} began later", claim.clause(), doer(known.source))
            });
        } else if claim.changes != known.changes {
            let is_part = is_within(claim.changes, known.changes);
            let anomaly = if is_part { Anomaly::Incomplete } else { Anomaly::Conflict };
            contradiction(anomaly, [known, claim], violations);
        }
    }

    /// Each revision without an acknowledgement needs an indeterminate write of its own.
    fn check_unacknowledged(&self, violations: &mut Violations<'h>) {
        let mut by_write: FxHashMap<*const Operation, Claim<'p, 'h>> = FxHashMap::default();
        let mut deletions = Vec::new();
        for known in self.known.values().filter(|known| !is_write(known.claim.source)) {
            let claim = known.claim;
            if !claim.changes.iter().any(Change::is_put) {
                deletions
                    .extend(known.earliest.filter(|it| !it.changes.iter().any(Change::is_put)));
                continue;
            }
            // A put without a write is a phantom event, which is reported with its delivery.
            let Some(write) = self.writer(claim.changes) else { continue };
            let other = by_write.insert(std::ptr::from_ref(write.operation), claim);
            if let Some(other) = acknowledgement(write).or(other) {
                contradiction(Anomaly::Conflict, [other, claim], violations);
                continue;
            }
            let is_missing = |it: &&Change<'h>| it.is_put() && !claim.changes.contains(it);
            let extra = claim.changes.iter().find(|it| !write.requested.contains(it));
            let (anomaly, verb, change) = match (extra, write.requested.iter().find(is_missing)) {
                (Some(extra), _) => (Anomaly::Conflict, "did not request", extra),
                (None, Some(missing)) => (Anomaly::Incomplete, "also requested", missing),
                (None, None) => continue,
            };
            violations.add(anomaly, [write.operation, claim.source], || {
                format!("{}, but the {} {verb} {change}", claim.clause(), doer(write.operation))
            });
        }
        self.check_deletions(&deletions, violations);
    }

    /// `deletions` are the unacknowledged revisions without a put.
    fn check_deletions(&self, deletions: &[Claim<'p, 'h>], violations: &mut Violations<'h>) {
        let is_candidate = |write: &&Write<'h>| {
            write.operation.outcome == Outcome::Info && !write.requested.iter().any(Change::is_put)
        };
        let writes: Vec<&Write<'h>> = self.prefix.writes.iter().filter(is_candidate).collect();
        let fits = |deletion: usize, write: usize| {
            let (deletion, write) = (deletions[deletion], writes[write]);
            write.operation.invoke <= end(deletion.source)
                && is_within(deletion.changes, &write.requested)
        };
        let Some((unexplained, candidates)) = shortage(deletions.len(), writes.len(), fits) else {
            return;
        };
        let receives = unexplained.iter().map(|at| deletions[*at].source);
        let proof = receives.chain(candidates.iter().map(|at| writes[*at].operation));
        violations.add(Anomaly::Phantom, proof, || {
            let why = match candidates.len() {
                0 => "no indeterminate write can explain it".to_string(),
                writes => format!(
                    "{} cannot explain {} such revisions",
                    count(writes, "indeterminate write"),
                    unexplained.len()
                ),
            };
            let received = deletions[unexplained[0]].clause();
            format!("{received}, but no write was acknowledged with that revision, and {why}")
        });
    }
}
