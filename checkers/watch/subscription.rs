//! One subscription must deliver the known revisions from its start, each once and in order.

use rustc_hash::{FxHashMap, FxHashSet};

use super::Totals;
use super::parse::{Change, Delivery, Item, Subscription};
use super::revisions::{Claim, Revisions};
use super::violations::{Anomaly, Violations, described, watcher};
use crate::evidence::doer;
use crate::history::Value;

/// How far a subscription got.
#[derive(Debug, Clone, Copy)]
pub struct Position {
    /// The lowest revision that it still has to deliver.
    pub next: i64,
    /// The highest revision that an event, a progress notification or a compaction report covered.
    pub reached: Option<i64>,
}

struct Walk<'a, 'p, 'h> {
    subscription: &'p Subscription<'h>,
    revisions: &'a Revisions<'p, 'h>,
    violations: &'a mut Violations<'h>,
    /// The revisions that it delivers at any time. Skipping one of them is reported when it arrives.
    eventually: FxHashSet<i64>,
    delivered: FxHashMap<i64, &'p Delivery<'h>>,
    /// The latest event of each name, and whether it was a put.
    latest: FxHashMap<&'h Value, (&'p Delivery<'h>, bool)>,
    last_event: Option<&'p Delivery<'h>>,
    last_progress: Option<&'p Delivery<'h>>,
    next: i64,
    /// Revisions below this are excused.
    compacted: i64,
}

pub fn check<'p, 'h>(
    subscription: &'p Subscription<'h>,
    revisions: &Revisions<'p, 'h>,
    violations: &mut Violations<'h>,
    totals: &mut Totals,
) -> Position {
    let Subscription { watch, from, created, deliveries } = subscription;
    // A node that overstates its revision still owes the writes that began afterwards.
    let later = revisions.lowest_after(watch).map_or(i64::MAX, |write| write.revision);
    let events = deliveries.iter().filter(|delivery| delivery.changes().is_some());
    let mut walk = Walk {
        subscription,
        revisions,
        violations,
        eventually: events.map(|delivery| delivery.revision).collect(),
        delivered: FxHashMap::default(),
        latest: FxHashMap::default(),
        last_event: None,
        last_progress: None,
        next: from.unwrap_or(created.saturating_add(1).min(later)),
        compacted: i64::MIN,
    };
    let mut reached = None;
    for delivery in deliveries {
        let covered = match &delivery.item {
            Item::Events { changes, repeated } => {
                totals.events += changes.len();
                walk.events(delivery, changes, *repeated);
                delivery.revision
            }
            Item::Progress => {
                totals.notifications += 1;
                walk.progress(delivery);
                delivery.revision
            }
            Item::Compacted => {
                totals.compactions += 1;
                walk.compaction(delivery);
                delivery.revision.saturating_sub(1)
            }
        };
        reached = reached.max(Some(covered));
    }
    Position { next: walk.next.max(walk.compacted), reached }
}

/// `revision 7 (put a=1)`, `a progress notification for revision 7`.
fn shown(delivery: &Delivery<'_>) -> String {
    let revision = delivery.revision;
    match &delivery.item {
        Item::Events { changes, .. } => described(revision, changes),
        Item::Progress => format!("a progress notification for revision {revision}"),
        Item::Compacted => format!("a compaction report for revision {revision}"),
    }
}

impl<'p, 'h> Walk<'_, 'p, 'h> {
    fn events(
        &mut self,
        delivery: &'p Delivery<'h>,
        changes: &[Change<'h>],
        repeated: Option<Change<'h>>,
    ) {
        let revision = delivery.revision;
        if let Some(change) = repeated {
            self.report(Anomaly::Duplicate, None, delivery, None, || {
                format!(" with {change} twice")
            });
        }
        let is_not_below = |earlier: &&Delivery<'h>| earlier.revision >= revision;
        let same = self.delivered.insert(revision, delivery);
        let overlaps = |earlier: &&Delivery<'h>| {
            earlier.changes().is_some_and(|earlier| changes.iter().any(|it| earlier.contains(it)))
        };
        let (anomaly, earlier) = if let Some(same) = same.filter(overlaps) {
            (Anomaly::Duplicate, Some(same))
        } else if self.subscription.from.is_some_and(|from| revision < from) {
            (Anomaly::BeforeStart, None)
        } else if let Some(last) = self.last_event.filter(is_not_below) {
            let is_split = last.revision == revision;
            (if is_split { Anomaly::Split } else { Anomaly::OutOfOrder }, Some(last))
        } else if let Some(progress) = self.last_progress.filter(is_not_below) {
            (Anomaly::PrematureProgress, Some(progress))
        } else {
            self.skip_to(revision, Anomaly::Gap, delivery);
            self.deletions(delivery, changes);
            (self.last_event, self.next) = (Some(delivery), revision.saturating_add(1));
            return;
        };
        let suffix = if anomaly == Anomaly::Split { " in a separate response" } else { "" };
        self.report(anomaly, earlier, delivery, None, || suffix.to_string());
    }

    fn progress(&mut self, delivery: &'p Delivery<'h>) {
        let after = delivery.revision.saturating_add(1);
        let higher = self.last().filter(|last| last.revision > delivery.revision);
        if higher.is_some() || self.subscription.from.is_some_and(|from| after < from) {
            self.report(Anomaly::StaleProgress, higher, delivery, None, || {
                ". Resuming from it would go back in time".to_string()
            });
            return;
        }
        self.skip_to(after, Anomaly::PrematureProgress, delivery);
        (self.last_progress, self.next) = (Some(delivery), self.next.max(after));
    }

    /// A report for revisions that were already delivered is accepted: etcd compares with its own position,
    /// which progress notifications do not advance.
    fn compaction(&mut self, delivery: &'p Delivery<'h>) {
        let revision = delivery.revision;
        let later = self.revisions.lowest_after(delivery.receive);
        if self.subscription.from.is_some_and(|from| revision <= from) {
            self.report(Anomaly::FalseCompaction, None, delivery, None, || {
                ", which covers none of the requested revisions".to_string()
            });
        } else if let Some(later) = later.filter(|write| write.revision < revision) {
            self.report(Anomaly::FalseCompaction, None, delivery, Some(later), || {
                format!(", but afterwards {}", later.clause())
            });
        }
        self.compacted = self.compacted.max(revision);
        self.latest.clear();
    }

    /// Reports the first known revision below `end` that is owed and never delivered.
    fn skip_to(&mut self, end: i64, anomaly: Anomaly, delivery: &'p Delivery<'h>) {
        let revisions = self.revisions;
        let mut skipped = revisions.within(self.next.max(self.compacted)..end);
        if let Some(missing) = skipped.find(|it| !self.eventually.contains(&it.revision)) {
            self.report(anomaly, self.last(), delivery, Some(missing), || {
                format!(". It missed revision {}: {}", missing.revision, missing.clause())
            });
        }
    }

    /// Compares deletions with the subscription's earlier events. This also exposes a skipped
    /// indeterminate write that no watcher received.
    fn deletions(&mut self, delivery: &'p Delivery<'h>, changes: &[Change<'h>]) {
        let write = self.revisions.writer(changes);
        let requested = write.map_or(changes, |write| &write.requested[..]);
        for deletion in requested.iter().filter(|change| !change.is_put()) {
            let Some(&(earlier, exists)) = self.latest.get(deletion.name) else { continue };
            if exists == changes.contains(deletion) {
                continue;
            }
            let (revision, name) = (delivery.revision, deletion.name);
            let write = write.filter(|_| exists).map(|write| write.operation);
            let claim = write.map(|source| Claim { revision, changes: &[], source });
            self.report(Anomaly::ImpossibleDeletion, Some(earlier), delivery, claim, || {
                let contradiction = match write {
                    Some(write) => format!("the {} also requested {deletion}", doer(write)),
                    None => "a missing key cannot be deleted".to_string(),
                };
                format!(". No event between them changed {name:#}, and {contradiction}")
            });
        }
        self.latest.extend(changes.iter().map(|it| (it.name, (delivery, it.is_put()))));
    }

    /// The event or progress notification with the highest revision so far.
    fn last(&self) -> Option<&'p Delivery<'h>> {
        self.last_event.into_iter().chain(self.last_progress).max_by_key(|it| it.revision)
    }

    /// Reports that the watcher received `earlier` and then `delivery`. `suffix` continues that clause.
    fn report(
        &mut self,
        anomaly: Anomaly,
        earlier: Option<&Delivery<'h>>,
        delivery: &Delivery<'h>,
        claim: Option<Claim<'_, 'h>>,
        suffix: impl FnOnce() -> String,
    ) {
        let Subscription { watch, from, created, .. } = self.subscription;
        let proof = [*watch, delivery.receive].into_iter().chain(earlier.map(|it| it.receive));
        self.violations.add(anomaly, proof.chain(claim.map(|it| it.source)), || {
            let start = match from {
                Some(from) => format!("from revision {from}"),
                None => format!("at the current revision, {created},"),
            };
            let earlier = earlier.map(|it| format!("{}, then ", shown(it))).unwrap_or_default();
            let (watcher, delivery) = (watcher(watch), shown(delivery));
            format!("{watcher} subscribed {start} and received {earlier}{delivery}{}", suffix())
        });
    }
}
