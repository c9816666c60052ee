//! Availability per node, class of operations and period.
//!
//! A system is available if every request to a live node gets a response that is not an error
//! (Gilbert and Lynch, "Brewer's conjecture and the feasibility of consistent, available,
//! partition-tolerant web services", ACM SIGACT News 33(2), 2002). That definition allows unbounded
//! latency. A measurement needs a latency bound and time for failover:
//!
//! - The latency bound L is max(1 s, 5 x p99.9 latency before the first partition), unless it is
//!   set. [`bound`] also takes a client timeout into account.
//! - The target declares the failover allowance g.
//! - A partition is measured over W = [began + g, heal commanded - L]. This excludes failover and
//!   operations that the heal could complete.
//! - An operation is answered if it was served ([`ServiceRule`]) within L of its scheduled time.
//! - A(node, class) = answered / attempted over the operations scheduled in W, rated by its 95 %
//!   Wilson interval ([`wilson`]) against the [`Standard`].
//!
//! Replica reads in the settle phase are not client operations and do not count.
//!
//! The check `available` holds if every live node was available for every class in every partition.
//! It is violated if a node was not, with enough operations in a verified partition, and unknown
//! otherwise. A violation is not a defect in itself: a CP system is designed to reject requests.
//!
//! [`Outages`] gives the downtime per fault, and lists the outages.
//!
//! Cost: one sort of each node's operations and a few passes over them, however many periods there are.
//!
//! # Example
//!
//! Two nodes are partitioned from 0 to 500 us. Each gets one read per microsecond; n2 never responds.
//!
//! ```
//! # use std::time::Duration;
//! # use splitbrain_checkers::history::{Operation, Outcome, Time};
//! # use splitbrain_checkers::partition::{Partition, Proof};
//! use splitbrain_checkers::availability::{self, Class, Level, Period, Settings};
//! # use splitbrain_checkers::notation;
//! # let [a, b] = ["n1".into(), "n2".into()];
//! # let read = notation::history("0 read@x -> 1 0..1").operations.remove(0);
//! # let mut history = notation::history("");
//! # for start in (0..500_000).step_by(1_000) {
//! #     for (node, outcome) in [(&a, Outcome::Ok), (&b, Outcome::Info)] {
//! #         let (invoke, complete) = (Time(start), Some(Time(start + 500)));
//! #         let node = Some(Clone::clone(node));
//! #         history.operations.push(Operation { node, invoke, complete, outcome, ..read.clone() });
//! #     }
//! # }
//! # history.end = Time(500_000);
//! # let cut = Partition {
//! #     name: "n1 | n2".into(), cut: Default::default(),
//! #     components: vec![vec!["n1".into()], vec!["n2".into()]],
//! #     commanded: Time(0), began: Time(0), heal_commanded: Time(500_000), healed: None,
//! #     dropped_packets: vec![], proof: Proof::Confirmed, pulse: None,
//! # };
//! let settings = Settings { latency_bound: Some(Duration::from_micros(10)), ..Settings::default() };
//! let (availability, finding) = availability::check(&history, &[cut], &[a, b], &settings);
//! let level = |node| {
//!     availability.row(Period::Cut { partition: 0 }, node, Class::Read).unwrap().level
//! };
//! assert_eq!((level("n1"), level("n2")), (Level::Available, Level::Unavailable));
//! assert!(finding.validity.is_invalid());
//! ```

pub mod baseline;
pub mod bins;
pub mod bound;
mod downtime;
mod finding;
mod groups;
mod machine;
mod outages;
pub mod periods;
mod recovery;
mod refusals;
mod requests;
mod spans;
pub(crate) mod standard;
#[cfg(test)]
mod tests;
pub mod wilson;

use std::fmt;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use crate::finding::Finding;
use crate::history::{Function, History, Name, Operation, Time};
use crate::partition::Partition;
pub use downtime::{Downtime, Outages};
pub(crate) use finding::too_few;
pub(crate) use machine::{rules_out_overload, was_busy};
pub use outages::Outage;
pub use periods::{Period, Window};
pub use recovery::{FirstSuccess, Recovery};
pub use refusals::ServiceRule;
pub use spans::Span;
pub use standard::Standard;
pub use wilson::{Answered, Level};

/// Read or write: whatever may change something, as a cas or a dequeue does, counts as a write.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Class {
    Read,
    Write,
}

impl Class {
    pub(crate) fn used_by(operations: &[Operation]) -> Vec<Class> {
        let is_used = |class: &Class| operations.iter().any(|it| it.class() == Some(*class));
        [Class::Read, Class::Write].into_iter().filter(is_used).collect()
    }

    /// The class of a client operation; `None` for whatever is not asked of the database by a
    /// client.
    pub fn of(f: &Function) -> Option<Class> {
        match f {
            Function::Read => Some(Class::Read),
            Function::Other(name) if matches!(&**name, "contains" | "poll" | "invariant") => {
                Some(Class::Read)
            }
            // A watcher mostly reads its own buffer, which says nothing about the node.
            Function::Other(name)
                if matches!(&**name, "watch" | "receive" | "progress" | "unwatch") =>
            {
                None
            }
            Function::Write | Function::Cas | Function::Other(_) => Some(Class::Write),
            Function::ReplicaRead => None,
        }
    }
}

/// In the plural: `reads`, `writes`.
impl fmt::Display for Class {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Class::Read => "reads",
            Class::Write => "writes",
        })
    }
}

/// What the run declares.
#[derive(Debug, Default, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Settings {
    /// L; `None`: max(1 s, 5 x healthy p99.9).
    pub latency_bound: Option<Duration>,
    /// g, from the target.
    pub failover_allowance: Duration,
}

/// One node and class in one period.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Row {
    pub period: Period,
    pub node: Name,
    pub class: Class,
    /// Over the operations due in the period's judged window.
    #[serde(flatten)]
    pub answered: Answered,
    pub level: Level,
    /// Latency from the due instant, of the answered operations.
    pub p50: Option<Duration>,
    pub p99: Option<Duration>,
    /// The downtime and the interruptions in the whole period, as [`Outages::within`] gives them.
    pub downtime: Duration,
    pub outages: usize,
}

/// Who answered, when.
#[derive(Debug, Default, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Availability {
    /// L, and the p99.9 that it comes from if it was not set.
    pub latency_bound: Duration,
    pub healthy_p999: Option<Duration>,
    /// g.
    pub failover_allowance: Duration,
    /// The nodes that were asked about, in their order.
    pub nodes: Vec<Name>,
    /// Classes that the workload has.
    pub classes: Vec<Class>,
    /// Healthy first, then each partition and what came after it.
    pub windows: Vec<Window>,
    /// Every window, node and class.
    pub rows: Vec<Row>,
    /// Every partition, node and class.
    pub recoveries: Vec<Recovery>,
}

impl Availability {
    /// The times of a period.
    pub fn window(&self, period: Period) -> Option<&Window> {
        self.windows.iter().find(|window| window.period == period)
    }

    /// The end of the last period.
    fn clients_stopped(&self) -> Time {
        self.windows.iter().map(|window| window.to).max().unwrap_or_default()
    }

    /// One row.
    pub fn row(&self, period: Period, node: &str, class: Class) -> Option<&Row> {
        // The rows of `check` are in time order, but the field is public, so the search wraps around.
        let start = self.rows.partition_point(|row| row.period.position() < period.position());
        self.rows[start..]
            .iter()
            .chain(&self.rows[..start])
            .find(|row| row.period == period && &*row.node == node && row.class == class)
    }

    /// The latency that so much of a row's answered operations kept to (0.95 for 95 %), from the history
    /// that the row was counted from.
    pub fn latency(&self, history: &History, row: &Row, share: f64) -> Option<Duration> {
        let window = self.window(row.period)?;
        let is_counted = |operation: &&Operation| {
            operation.node.as_ref() == Some(&row.node)
                && operation.class() == Some(row.class)
                && window.judges(operation)
                && answered_within(operation, self.latency_bound)
        };
        let counted = history.operations.iter().filter(is_counted);
        periods::quantile(&mut counted.filter_map(Operation::latency).collect::<Vec<_>>(), share)
    }

    /// The run's recovery time: from a heal to the first success, the slowest over all
    /// partitions, nodes and classes.
    pub fn recovery_time(&self) -> FirstSuccess {
        let worst = self.recoveries.iter().map(|recovery| recovery.after_heal);
        worst.reduce(FirstSuccess::worst).unwrap_or(FirstSuccess::NotExercised)
    }
}

/// Measures availability at these nodes (all that hold data and live) and gives the finding
/// `available`.
pub fn check(
    history: &History,
    partitions: &[Partition],
    nodes: &[Name],
    settings: &Settings,
) -> (Availability, Finding) {
    let healthy_p999 = bound::healthy_p999(history, partitions);
    let latency_bound =
        settings.latency_bound.unwrap_or_else(|| bound::latency_bound(healthy_p999, None));
    let classes = Class::used_by(&history.operations);
    let bounds = periods::Bounds { latency_bound, failover_allowance: settings.failover_allowance };
    let windows = periods::windows(history, partitions, bounds);
    let mut availability = Availability {
        latency_bound,
        healthy_p999,
        failover_allowance: settings.failover_allowance,
        nodes: nodes.to_vec(),
        classes,
        windows,
        rows: Vec::new(),
        recoveries: Vec::new(),
    };
    let requests = requests::by_cell(history, partitions, &availability);
    let outages = Outages::among(&requests, &availability);
    (availability.rows, availability.recoveries) =
        (periods::rows(&requests, &outages), recovery::recoveries(&requests, partitions, &outages));
    let standard = Standard::of(history, partitions, &availability);
    for row in availability.rows.iter_mut().filter(|it| matches!(it.period, Period::Cut { .. })) {
        row.level = standard.level(&row.node, row.class, row.answered);
    }
    let finding = finding::finding(history, partitions, &availability);
    (availability, finding)
}

/// Whether the operation was answered, and in time.
pub fn answered_within(operation: &Operation, latency_bound: Duration) -> bool {
    operation.answered() && operation.latency().is_some_and(|latency| latency <= latency_bound)
}
