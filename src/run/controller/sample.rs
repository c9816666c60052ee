//! Measures whether requests queue. Pure.
//!
//! A queue delays every request, whereas jitter and slow outliers delay only some. The signal is therefore
//! the least delay above the lowest latency ever seen, as in CoDel (Nichols and Jacobson, "Controlling
//! Queue Delay", ACM Queue 10(5), 2012).

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::time::Duration;

use splitbrain_checkers::availability::Answered;
use splitbrain_checkers::history::{Operation, Time};

use super::{Cell, cell, invoked_since};

/// The fewest operations whose least delay shows a queue.
pub const GROUP: usize = 8;
/// The longest wait for a response of a silent node, whatever the timeout.
const SILENCE: Duration = Duration::from_secs(5);

/// The operations that began in one period, at the nodes that serve.
#[derive(Debug, Clone, Copy, Default)]
pub struct Sample {
    /// The queueing delay at its end, as a share of what is tolerated.
    pub delay: f64,
    /// The operations that were served, of those that were served or rejected quickly.
    pub accepted: Answered,
    pub has_timeouts: bool,
    /// The mean, in seconds.
    pub latency: f64,
    /// Served operations per invocation, since the period began.
    pub throughput: f64,
    pub in_flight: usize,
}

pub struct Sampler {
    timeout: Duration,
    /// The lowest latency of each cell that has served.
    fastest: BTreeMap<Cell, Duration>,
    /// When each cell last served a request that had nearly timed out.
    strained: BTreeMap<Cell, Time>,
}

impl Sampler {
    pub fn new(timeout: Duration) -> Sampler {
        Sampler { timeout, fastest: BTreeMap::new(), strained: BTreeMap::new() }
    }

    /// `None` while too many of the period's operations are in flight. After a fault, a node that serves
    /// nothing may be down, so it shows no overload unless its latency has just grown to the timeout.
    pub fn sample(
        &mut self,
        operations: &[Operation],
        period: Range<Time>,
        now: Time,
        had_fault: bool,
    ) -> Option<Sample> {
        let recent = invoked_since(operations, period.start - self.timeout);
        let served = Vec::from_iter(
            recent
                .iter()
                .filter(|it| it.complete >= Some(period.start) && !it.response().is_failure()),
        );
        let waited = |it: &Operation| it.complete.unwrap_or(now).since(it.due());
        for operation in &served {
            let fastest = self.fastest.entry(cell(operation)).or_insert(Duration::MAX);
            *fastest = waited(operation).min(*fastest);
            if waited(operation) > *fastest + self.timeout / 2 {
                self.strained.insert(cell(operation), now);
            }
        }
        self.strained.retain(|_, time| now.since(*time) < SILENCE);
        let serving = BTreeSet::from_iter(served.iter().map(|it| cell(it)));
        let counts = |it: &&Operation| match had_fault {
            true => {
                serving.is_empty()
                    || serving.contains(&cell(it))
                    || self.strained.contains_key(&cell(it))
            }
            false => self.fastest.contains_key(&cell(it)),
        };
        let tolerated = self.timeout.min(Duration::from_secs(1)) / 4;
        let delay = |it: &Operation| {
            let fastest = self.fastest.get(&cell(it)).copied().unwrap_or_default();
            waited(it).saturating_sub(fastest).div_duration_f64(tolerated)
        };
        let begun = invoked_since(operations, period.start);
        let cohort = &begun[..begun.partition_point(|it| it.invoke < period.end)];
        let is_awaited = |it: &&Operation| match counts(it) {
            _ if it.complete.is_some() => false,
            true => delay(it) <= 1.0,
            false => !had_fault && waited(it) < SILENCE,
        };
        if cohort.iter().filter(is_awaited).count() * 10 > cohort.len() {
            return None;
        }
        let has_failed = |it: &Operation| it.complete.is_some() && it.response().is_failure();
        let is_rejected = |it: &&Operation| has_failed(it) && waited(it) < self.timeout / 2;
        let (rejected, others): (Vec<_>, Vec<_>) =
            cohort.iter().filter(counts).partition(is_rejected);
        // A short period has too few operations of one node or class.
        let until_end = operations[..operations.len() - begun.len() + cohort.len()].iter().rev();
        let latest = until_end
            .take(cohort.len().max(GROUP * GROUP))
            .filter(counts)
            .filter(|it| !is_rejected(it) && !is_awaited(it));
        let rejected = rejected.iter().filter(|it| serving.contains(&cell(it))).count();
        let answered = others.iter().filter(|it| !it.response().is_failure()).count();
        let total: Duration = others.iter().map(|it| waited(it)).sum();
        Some(Sample {
            delay: standing_delay(latest, delay),
            accepted: Answered { answered, attempted: answered + rejected },
            has_timeouts: recent.iter().filter(counts).any(|it| waited(it) >= self.timeout),
            latency: total.as_secs_f64() / others.len().max(1) as f64,
            throughput: served.len() as f64 / begun.iter().filter(counts).count().max(1) as f64,
            in_flight: recent.iter().filter(|it| it.complete.is_none()).filter(counts).count(),
        })
    }
}

/// The queue may be that of the cluster, of a node, of a class or of one cell.
fn standing_delay<'a>(
    latest_first: impl Iterator<Item = &'a Operation>,
    delay: impl Fn(&Operation) -> f64,
) -> f64 {
    let mut groups: BTreeMap<_, Vec<f64>> = BTreeMap::new();
    for operation in latest_first {
        let (node, class, delay) =
            (operation.node.as_ref(), Some(cell(operation).1), delay(operation));
        for group in [(None, None), (node, None), (None, class), (node, class)] {
            groups.entry(group).or_default().push(delay);
        }
    }
    let latest = groups.values().filter_map(|it| it.get(..GROUP.max(it.len() / 4)));
    latest.map(|it| it.iter().copied().fold(f64::INFINITY, f64::min)).fold(0.0, f64::max)
}
