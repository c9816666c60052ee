//! Queues without an order guarantee: exactly-once, at-least-once and at-most-once delivery.
//!
//! Values may repeat. For each value the checks count the enqueues that may have taken effect (`ok`
//! and `info`), the acknowledged enqueues, and the dequeues.
//!
//! | count | meaning | `total-queue` | `at-least-once` | `at-most-once` |
//! | --- | --- | --- | --- | --- |
//! | unexpected | dequeued, but never enqueued | violation | violation | unknown |
//! | duplicated | dequeued more often than enqueued | violation | allowed | violation |
//! | lost | acknowledged before the queue was found empty, and never dequeued | violation | violation | allowed |
//! | remaining | acknowledged, never dequeued, and not known to be lost | unknown | unknown | allowed |
//!
//! `at-most-once` is unknown if no value was dequeued, and after an unexpected value, which may be a
//! corrupted duplicate.
//!
//! Jepsen's `total-queue` checker counts duplicates but accepts them, so it corresponds to
//! `at-least-once` here.
//!
//! A dequeue that returns nil finds the queue empty. So does a `drain`, which returns the list of the
//! values that it removed. Each indeterminate dequeue that began before that operation ended may have
//! removed one value and is deducted from the lost ones. After an indeterminate drain no value counts
//! as lost. If one value was acknowledged several times, the earliest enqueues count as dequeued.
//!
//! Reordering, which [`fifo-queue`](super::FIFO_QUEUE) rejects, is counted if values are unique, but is
//! not a violation. O(n log n).
//!
//! ```
//! # use splitbrain_checkers::{notation, queue::total};
//! let history = notation::history(
//!     "0 enqueue 1          0..10
//!      1 enqueue 2          5..
//!      0 enqueue 3         20..30
//!      2 dequeue -> 2      40..50
//!      2 dequeue -> nil    60..70
//!      3 drain -> [1]      80..90 ",
//! );
//! let report = total::report(&history.operations.iter().collect::<Vec<_>>()).unwrap();
//! assert_eq!((report.acknowledged, report.recovered, report.lost), (2, 1, 1));
//! assert!(total::TOTAL_QUEUE.run(&history, &Default::default()).validity.is_invalid());
//! ```

use serde::{Deserialize, Serialize};

use super::account::Account;
use super::telling::Explainer;
use super::{WORDS, invalid, unknown};
use crate::checker::{Checker, Options, Scope};
use crate::finding::{Finding, Validity};
use crate::history::{History, Operation};
use crate::keys::{self, KeyResult};
use crate::words::{count, thousands};

/// Every acknowledged value is dequeued exactly once, in any order.
pub const TOTAL_QUEUE: Checker = Checker {
    name: "total-queue",
    check: "total-queue",
    about: "every enqueued value is dequeued exactly once, in any order; O(n log n)",
    functions: &["enqueue", "dequeue", "drain"],
    scope: Scope::Whole(|history, options| check(Delivery::Exactly, history, options)),
};

/// Every acknowledged value is dequeued at least once, in any order.
pub const AT_LEAST_ONCE: Checker = Checker {
    name: "at-least-once",
    check: "at-least-once",
    about: "every enqueued value is dequeued, possibly more than once, in any order; O(n log n)",
    functions: TOTAL_QUEUE.functions,
    scope: Scope::Whole(|history, options| check(Delivery::AtLeast, history, options)),
};

/// No value is dequeued twice. Values may be lost.
pub const AT_MOST_ONCE: Checker = Checker {
    name: "at-most-once",
    check: "at-most-once",
    about: "no enqueued value is dequeued twice; values may be lost or reordered; O(n log n)",
    functions: TOTAL_QUEUE.functions,
    scope: Scope::Whole(|history, options| check(Delivery::AtMost, history, options)),
};

/// How often a value is delivered, compared with once.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Delivery {
    Exactly,
    AtLeast,
    AtMost,
}

/// Delivery counts of a queue.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Report {
    /// Enqueues that may have taken effect.
    pub attempts: usize,
    pub acknowledged: usize,
    /// Values returned by acknowledged dequeues and drains.
    pub dequeued: usize,
    /// Values that were dequeued although their enqueue was not acknowledged.
    pub recovered: usize,
    pub lost: usize,
    pub duplicated: usize,
    pub unexpected: usize,
    /// Values that were overtaken by a later one; not counted where values repeat or a drain
    /// took them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub out_of_order: Option<usize>,
    /// Acknowledged and never dequeued, but possibly still queued.
    pub remaining: usize,
}

impl Report {
    fn violations(&self, delivery: Delivery) -> usize {
        match delivery {
            Delivery::Exactly => self.lost + self.duplicated + self.unexpected,
            Delivery::AtLeast => self.lost + self.unexpected,
            Delivery::AtMost => self.duplicated,
        }
    }

    /// Why the absence of violations proves nothing, if so.
    fn undecided(&self, delivery: Delivery) -> Option<String> {
        let (number, values, why) = match delivery {
            Delivery::AtMost => (self.unexpected, "dequeued value", "never enqueued"),
            Delivery::Exactly | Delivery::AtLeast => (
                self.remaining,
                "acknowledged value",
                "never dequeued and may be lost or still queued",
            ),
        };
        let verb = if number == 1 { "was" } else { "were" };
        (number > 0).then(|| format!("{} {verb} {why}", count(number, values)))
    }

    /// Adds the counts of another queue.
    fn add(&mut self, other: &Report) {
        self.attempts += other.attempts;
        self.acknowledged += other.acknowledged;
        self.dequeued += other.dequeued;
        self.recovered += other.recovered;
        self.lost += other.lost;
        self.duplicated += other.duplicated;
        self.unexpected += other.unexpected;
        self.remaining += other.remaining;
        self.out_of_order = self.out_of_order.zip(other.out_of_order).map(|(one, two)| one + two);
    }

    /// `1,205 values, 3 lost, 1 duplicated`.
    fn summary(&self) -> String {
        // The remaining values may be lost too.
        let loss_bound = if self.remaining > 0 { "at least " } else { "" };
        let counts = [
            (loss_bound, self.lost, "lost"),
            ("", self.duplicated, "duplicated"),
            ("", self.unexpected, "unexpected"),
        ];
        let mut summary = count(self.acknowledged, "value");
        for (bound, number, what) in counts {
            if number > 0 {
                summary += &format!(", {bound}{} {what}", thousands(number));
            }
        }
        summary
    }
}

/// The delivery counts of one queue.
///
/// # Errors
/// A sentence that names the first operation that a queue does not have.
pub fn report(operations: &[&Operation]) -> Result<Report, String> {
    Ok(Account::of(operations)?.report(operations))
}

/// Checks each key and adds up the counts.
fn check(delivery: Delivery, history: &History, options: &Options<'_>) -> Finding {
    let mut sum = Report { out_of_order: Some(0), ..Report::default() };
    let results: Vec<_> = keys::split_by_key(history)
        .into_iter()
        .map(|(key, operations)| {
            let (result, report) = check_queue(delivery, &operations, options);
            sum.add(&report);
            (key, result)
        })
        .collect();
    let name = match delivery {
        Delivery::Exactly => TOTAL_QUEUE.check,
        Delivery::AtLeast => AT_LEAST_ONCE.check,
        Delivery::AtMost => AT_MOST_ONCE.check,
    };
    let mut finding = keys::finding(name, results);
    if !matches!(finding.validity, Validity::Unknown { .. }) {
        finding.summary = sum.summary();
    }
    finding
}

/// Checks one queue for exactly-once delivery. The counts are all zero if the operations are not
/// those of a queue.
pub fn check_key(operations: &[&Operation], options: &Options<'_>) -> (KeyResult, Report) {
    check_queue(Delivery::Exactly, operations, options)
}

fn check_queue(
    delivery: Delivery,
    operations: &[&Operation],
    options: &Options<'_>,
) -> (KeyResult, Report) {
    let account = match Account::of(operations) {
        Ok(account) => account,
        Err(reason) => return (unknown(operations, 0, reason), Report::default()),
    };
    let report = account.report(operations);
    let explainer = Explainer { operations, words: &WORDS, clock: options.clock };
    let unexpected = || account.unexpected(&explainer);
    let (duplicated, lost) = (|| account.duplicated(&explainer), || account.lost(&explainer));
    let witness = match delivery {
        Delivery::Exactly => unexpected().or_else(duplicated).or_else(lost),
        Delivery::AtLeast => unexpected().or_else(lost),
        Delivery::AtMost => duplicated(),
    };
    let validity = match (witness, report.undecided(delivery)) {
        (Some(witness), _) => invalid(witness),
        (None, Some(reason)) => Validity::Unknown { reason },
        (None, None) => Validity::Valid,
    };
    let result = KeyResult {
        validity,
        violations: report.violations(delivery),
        operations: operations.len(),
        // An empty queue cannot show a duplicate.
        observations: match delivery {
            Delivery::AtMost => report.dequeued,
            Delivery::Exactly | Delivery::AtLeast => account.observations,
        },
    };
    (result, report)
}
