//! The run's periods (healthy, each partition, what came after it) and the numbers of each.

use std::fmt;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::requests::ByCell;
use super::{Answered, Outages, Row};
use crate::history::{Function, History, Operation, Time};
use crate::partition::Partition;

/// A stretch of the run. Partitions count from 0, in the order in which they were given.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(tag = "period", rename_all = "lowercase")]
pub enum Period {
    /// Before the first cut.
    Healthy,
    /// From the cut to the heal.
    Cut { partition: usize },
    /// From the heal to the next cut, the settle phase (where clients stop) or the end.
    After { partition: usize },
}

impl Period {
    /// Sorts as the periods follow each other.
    pub(super) fn position(self) -> Option<(usize, bool)> {
        match self {
            Period::Healthy => None,
            Period::Cut { partition } => Some((partition, false)),
            Period::After { partition } => Some((partition, true)),
        }
    }
}

/// `healthy`, `partition 1`, `after 1`, counting from 1.
impl fmt::Display for Period {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Period::Healthy => f.write_str("healthy"),
            Period::Cut { partition } => write!(f, "partition {}", partition + 1),
            Period::After { partition } => write!(f, "after {}", partition + 1),
        }
    }
}

/// A period with its times.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Window {
    #[serde(flatten)]
    pub period: Period,
    /// The whole period: downtime is counted here.
    pub from: Time,
    pub to: Time,
    /// Operations due in [judged_from, judged_to) are judged. It ends L before the period does,
    /// so that each of them had L within the period; in a partition it begins after the failover
    /// allowance. Empty if the two times are equal.
    pub judged_from: Time,
    pub judged_to: Time,
}

impl Window {
    pub(super) fn judges(&self, operation: &Operation) -> bool {
        (self.judged_from..self.judged_to).contains(&operation.due())
    }
}

/// L and g.
#[derive(Debug, Clone, Copy)]
pub(super) struct Bounds {
    pub latency_bound: Duration,
    pub failover_allowance: Duration,
}

/// All windows of a run.
pub(super) fn windows(history: &History, partitions: &[Partition], bounds: Bounds) -> Vec<Window> {
    let begin = history.operations.iter().map(Operation::due).min().unwrap_or_default();
    let window = |period, from: Time, to: Time, allowance: Duration| {
        let judged_from = from + allowance;
        let judged_to = (to - bounds.latency_bound).max(judged_from);
        Window { period, from, to, judged_from, judged_to }
    };
    let settle = Function::Other("settle".into());
    let settles = || history.nemesis.iter().filter(|event| event.f == settle).map(|e| e.time);
    let end_of = |begin: Time| {
        let ends = partitions.iter().map(|p| p.commanded).chain(settles());
        ends.filter(|&end| end >= begin).min().unwrap_or(history.end).max(begin)
    };
    // Empty where the first operation came after the first cut.
    let first_cut = partitions.iter().map(|partition| partition.commanded).min();
    let healthy_to = first_cut.map_or_else(|| end_of(begin), |cut| cut.max(begin));
    let mut windows = vec![window(Period::Healthy, begin, healthy_to, Duration::ZERO)];
    for (index, cut) in partitions.iter().enumerate() {
        let period = Period::Cut { partition: index };
        let healed = cut.heal_commanded;
        windows.push(window(period, cut.began, healed, bounds.failover_allowance));
        let still_cut = |p: &Partition| p.commanded <= healed && healed < p.heal_commanded;
        if !partitions.iter().any(still_cut) {
            let period = Period::After { partition: index };
            windows.push(window(period, healed, end_of(healed), Duration::ZERO));
        }
    }
    windows
}

/// The numbers of every window, node and class.
pub(super) fn rows(requests: &ByCell<'_>, outages: &Outages<'_>) -> Vec<Row> {
    let (availability, mut rows) = (outages.availability, Vec::new());
    for window in &availability.windows {
        for node in &availability.nodes {
            for &class in &availability.classes {
                let own = requests.get(&(node, class)).map_or(&[][..], Vec::as_slice);
                let at = |time| own.partition_point(|it| it.due < time);
                let judged = &own[at(window.judged_from)..at(window.judged_to)];
                let answered: Answered = judged.iter().map(|it| it.response.is_some()).collect();
                let mut latencies =
                    Vec::from_iter(judged.iter().filter_map(|it| Some(it.response?.since(it.due))));
                let (downtime, outages) = outages.within(node, class, window.from..window.to);
                rows.push(Row {
                    period: window.period,
                    node: node.clone(),
                    class,
                    answered,
                    level: answered.level(),
                    p50: quantile(&mut latencies, 0.5),
                    p99: quantile(&mut latencies, 0.99),
                    downtime,
                    outages,
                });
            }
        }
    }
    rows
}

/// The nearest-rank quantile: the least value that at least this share does not exceed.
pub(super) fn quantile(values: &mut [Duration], share: f64) -> Option<Duration> {
    values.sort_unstable();
    let rank = (values.len() as f64 * share).ceil() as usize;
    values.get(rank.max(1) - 1).copied()
}
