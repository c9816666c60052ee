//! Watches (etcd): a subscription delivers every change under a key prefix once, in revision order.
//!
//! # Input
//!
//! The key of an operation is the prefix, and names are relative to it. Prefixes are checked independently.
//!
//! | operation | value | result |
//! | --- | --- | --- |
//! | `put`, `delete`, `batch` | `[[name value] ...]`, applied in one revision; a nil value deletes | `[revision [name ...]]` with the names that existed and were deleted |
//! | `watch` | the first revision to deliver, or nil for all after the current one | the node's current revision |
//! | `receive` | | the [responses](Response) that arrived since the last `receive` |
//! | `progress` | | none: it requests a progress notification |
//! | `unwatch` | | none |
//!
//! Each value is written to a name once. Deleting a missing key produces no event. Revisions may have holes.
//!
//! A process is a watcher. Its subscription lasts from a successful `watch` to the next `watch` or
//! unsuccessful `receive`. A watcher resumes with a new `watch`, which must deliver from exactly its start.
//!
//! # Violations
//!
//! A revision is *known* if a write was acknowledged with it or any watcher received it. An indeterminate
//! write may therefore be missing from all subscriptions, but not from only some.
//!
//! | violation | meaning |
//! | --- | --- |
//! | phantom event | no write explains the event: none was requested, it failed, or it began after the event arrived |
//! | conflicting revision | a revision has two contents, or a write has two revisions |
//! | duplicate event | a subscription delivered an event twice |
//! | event out of order | a subscription delivered a revision after a higher one |
//! | event before the start | an event is below the revision that `watch` requested |
//! | gap | a subscription skipped a known revision |
//! | premature progress notification | an event at or below the notified revision came later or never |
//! | split revision | the events of one revision came in several responses |
//! | incomplete revision | a response has only some events of a revision |
//! | impossible deletion | by the subscription's own events, a missing key was deleted or a write left a key that it deletes |
//! | false compaction | the reported revision is not above the requested start, or is above that of a later write |
//! | stale progress notification | it is below an earlier event or notification, or more than one below the requested start |
//!
//! A compaction report excuses the revisions below it and no others. The order of the events within a
//! revision is not checked.
//!
//! # Evidence
//!
//! Without a violation, the result is unknown unless:
//!
//! - every watcher reached the last acknowledged write of its prefix, and its last subscription lacks nothing,
//! - at least half of the acknowledged revisions of each prefix were delivered, and
//! - at least 10 distinct events were delivered in all.
//!
//! # Cost
//!
//! O(n log n) in the number of events. Deletions without an acknowledgement carry no unique value, so they are
//! assigned to indeterminate writes by bipartite matching, which is cubic in their number at worst.
//!
//! ```
//! # use splitbrain_checkers::{notation, watch::WATCH};
//! let history = notation::history(
//!     "0 put@k [[a 1]] -> [5 []]                0..10
//!      0 put@k [[a 2]] -> [6 []]               20..30
//!      1 watch@k 5 -> 6                        40..50
//!      1 receive@k -> [[events [[6 a 2]]]]     60..70",
//! );
//! let finding = WATCH.run(&history, &Default::default());
//! assert!(finding.validity.witness().unwrap().sentence.starts_with("Gap"));
//! ```

mod delay;
mod matching;
mod parse;
mod response;
mod revisions;
mod subscription;
#[cfg(test)]
mod tests;
mod violations;

use std::collections::{BTreeMap, BTreeSet};

use crate::checker::{Checker, Options, Scope};
use crate::finding::{Finding, Validity};
use crate::history::{History, Operation, Outcome, Value};
use crate::keys::{self, KeyResult};
use crate::ties::Rank;
use crate::words::{count, error_text, place, thousands};
pub use delay::{Delay, delays};
use parse::Prefix;
pub use response::{Event, Response};
use revisions::Revisions;
use subscription::Position;
use violations::{Anomaly, Violations};

/// Subscriptions deliver every change once, in order, and revision by revision.
pub const WATCH: Checker = Checker {
    name: "watch",
    check: "watch",
    about: "watchers receive every change once, in order and in whole revisions; O(n log n)",
    functions: &["put", "delete", "batch", "watch", "receive", "progress", "unwatch"],
    scope: Scope::Whole(check),
};

/// Fewer distinct events are no evidence.
const LEAST_EVENTS: usize = 10;

/// Whether the operation's result is a revision, which its description has to show.
pub(crate) fn returns_revision(operation: &Operation) -> bool {
    let is_write = parse::is_write(operation) && matches!(operation.input, Value::List(_));
    operation.outcome == Outcome::Ok
        && (operation.f.as_str() == "watch" || (is_write && operation.output != operation.input))
}

/// One for each operation, or `None` without a watcher. The model depends on real time only where a write begins after
/// a watcher's operation has ended, so the writes rank first.
pub(crate) fn ranks(operations: &[Operation]) -> Option<Vec<Option<Rank>>> {
    let rank = |operation: &Operation| {
        let place = u64::from(!parse::is_write(operation));
        Some(Rank { scope: None, least: place, most: place })
    };
    let has_watcher = operations.iter().any(|it| it.f.as_str() == "watch");
    has_watcher.then(|| operations.iter().map(rank).collect())
}

/// Totals over all prefixes.
#[derive(Default)]
struct Totals {
    subscriptions: usize,
    events: usize,
    distinct_events: usize,
    notifications: usize,
    compactions: usize,
    anomalies: BTreeSet<Anomaly>,
}

fn check(history: &History, _: &Options<'_>) -> Finding {
    let mut totals = Totals::default();
    let prefixes = keys::split_by_key(history).into_iter();
    let results = prefixes.map(|(key, operations)| (key, check_prefix(&operations, &mut totals)));
    let mut finding = keys::finding(WATCH.check, results);
    match finding.validity {
        Validity::Invalid { .. } => {
            let names: Vec<&str> = totals.anomalies.iter().map(|it| it.name()).collect();
            let violations = count(finding.violations, "violation");
            finding.summary = format!("{violations}: {}", names.join(", "));
        }
        Validity::Valid if totals.distinct_events < LEAST_EVENTS => {
            let events = count(totals.distinct_events, "distinct event");
            finding.summary = format!("not exercised: watchers received only {events}");
            finding.validity = Validity::Unknown { reason: finding.summary.clone() };
        }
        Validity::Valid => {
            finding.summary = format!(
                "{} in {}, {}, {}",
                count(totals.events, "event"),
                count(totals.subscriptions, "subscription"),
                count(totals.notifications, "progress notification"),
                count(totals.compactions, "compaction report")
            );
        }
        Validity::Unknown { .. } => {}
    }
    finding
}

fn check_prefix(operations: &[&Operation], totals: &mut Totals) -> KeyResult {
    let result = KeyResult::of(operations.len());
    let prefix = match Prefix::parse(operations) {
        Ok(prefix) => prefix,
        Err(reason) => return KeyResult { validity: Validity::Unknown { reason }, ..result },
    };
    let mut violations = Violations::default();
    let revisions = Revisions::of(&prefix, &mut violations);
    let mut positions: BTreeMap<u64, Position> = BTreeMap::new();
    for subscription in &prefix.subscriptions {
        let position = subscription::check(subscription, &revisions, &mut violations, totals);
        let watcher = positions.entry(subscription.watch.process).or_insert(position);
        *watcher = Position { reached: position.reached.max(watcher.reached), ..position };
    }
    let observations = revisions.delivered_events();
    totals.subscriptions += prefix.subscriptions.len();
    totals.distinct_events += observations;
    totals.anomalies.extend(&violations.anomalies);
    let validity = match violations.counterexample() {
        Some(witness) => Validity::Invalid { witness: Box::new(witness) },
        None => missing_evidence(&prefix, &revisions, &positions)
            .map_or(Validity::Valid, |reason| Validity::Unknown { reason }),
    };
    KeyResult { validity, violations: violations.count, observations, ..result }
}

/// Why the absence of violations proves nothing, if so.
fn missing_evidence(
    prefix: &Prefix<'_>,
    revisions: &Revisions<'_, '_>,
    positions: &BTreeMap<u64, Position>,
) -> Option<String> {
    let Some((last, _)) = revisions.acknowledged().next_back() else {
        return Some("not exercised: no write was acknowledged".into());
    };
    for (process, watch) in &prefix.last_watches {
        let watcher = format!("watcher {process}{}", place(watch));
        match positions.get(process).filter(|_| watch.outcome == Outcome::Ok) {
            None => return Some(format!("{watcher} could not subscribe{}", error_text(watch))),
            Some(position) if position.reached < Some(last) || position.next <= last => {
                return Some(format!(
                    "{watcher} did not catch up with the last acknowledged write, revision {last}"
                ));
            }
            Some(_) => {}
        }
    }
    let acknowledged = revisions.acknowledged().count();
    let delivered = revisions.acknowledged().filter(|(_, is_delivered)| *is_delivered).count();
    (2 * delivered < acknowledged).then(|| {
        let (delivered, all) = (thousands(delivered), count(acknowledged, "acknowledged write"));
        format!("not exercised: watchers received only {delivered} of {all}")
    })
}
