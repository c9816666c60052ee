//! Rates the service in a partition against the service before the first one.

use std::ops::Range;
use std::time::Duration;

use super::wilson::{AVAILABLE_AT_LEAST, ENOUGH_FOR_AVAILABLE, ENOUGH_FOR_UNAVAILABLE};
use super::{Answered, Availability, Class, Level, ServiceRule, baseline};
use crate::history::{History, Name, Operation, Time};
use crate::partition::Partition;

/// What a node must do in a partition to count as available: fail at most 1 % of its operations, plus
/// twice the share that failed before the first partition. That share counts up to 5 %.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Standard {
    pub(crate) nodes: Vec<Name>,
    pub(crate) storage: Vec<Name>,
    pub(crate) voters: Vec<Name>,
    pub(crate) latency_bound: Duration,
    failover_allowance: Duration,
    /// The last operations of each node and class before the first partition.
    healthy: Vec<(Name, Class, Answered)>,
    /// Whether a node was already unhealthy then, which rules out a CAP verdict.
    pub(crate) is_unhealthy: bool,
}

/// The level of some operations.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Rating {
    pub answered: Answered,
    pub level: Level,
    /// Whether more operations of the same kind would leave the level unchanged.
    pub is_settled: bool,
}

/// The reads or the writes of one node in one partition.
#[derive(Debug, Clone)]
pub(crate) struct Cell {
    pub node: Name,
    pub class: Class,
    /// From the end of the failover allowance.
    pub whole: Rating,
    /// The final state: the last quarter of that time, or as much more as it takes to settle the level.
    pub last: Rating,
    /// Whether one of its latest operations was served.
    pub is_serving: bool,
}

impl Standard {
    /// `operations` are in the order of their invocation. Those from `first_partition` on are ignored.
    pub fn new(
        operations: &[Operation],
        first_partition: Time,
        nodes: &[Name],
        latency_bound: Duration,
        failover_allowance: Duration,
    ) -> Standard {
        let earlier = &operations[..operations.partition_point(|it| it.invoke < first_partition)];
        let rule = ServiceRule::new(earlier, &[]);
        let is_decided = |it: &&Operation| {
            it.complete.unwrap_or(Time::MAX).min(it.due() + latency_bound) <= first_partition
        };
        let healthy = cells(nodes, &[Class::Read, Class::Write]).map(|(node, class)| {
            let own = earlier.iter().rev().filter(|it| is_of(it, node, class)).filter(is_decided);
            let served =
                own.take(ENOUGH_FOR_AVAILABLE).map(|it| rule.is_served_within(it, latency_bound));
            (node.clone(), class, served.collect())
        });
        let is_unhealthy = cells(nodes, &[Class::Read, Class::Write]).any(|(node, class)| {
            let own = earlier
                .iter()
                .filter(|it| is_of(it, node, class) && it.due() + latency_bound < first_partition);
            baseline::unhealthy(own, &rule, latency_bound).is_some()
        });
        Standard {
            is_unhealthy,
            healthy: healthy.collect(),
            nodes: nodes.to_vec(),
            storage: Vec::new(),
            voters: Vec::new(),
            latency_bound,
            failover_allowance,
        }
    }

    /// Makes the nodes front ends of these [storage nodes](crate::verdict::Context::storage).
    #[must_use]
    pub fn with_storage(self, storage: &[Name]) -> Standard {
        Standard { storage: storage.to_vec(), ..self }
    }

    /// Sets the [voters](crate::verdict::Context::voters).
    #[must_use]
    pub fn with_voters(self, voters: &[Name]) -> Standard {
        Standard { voters: voters.to_vec(), ..self }
    }

    pub(crate) fn of(history: &History, partitions: &[Partition], run: &Availability) -> Standard {
        let first = partitions.iter().map(|it| it.commanded).min().unwrap_or_default();
        Standard::new(
            &history.operations,
            first,
            &run.nodes,
            run.latency_bound,
            run.failover_allowance,
        )
    }

    /// The node's own operations or those of the cluster, whichever failed more often. A few seconds at one
    /// node easily miss a rare error.
    fn baseline(&self, node: &Name, class: Class) -> Answered {
        let serving = self.healthy.iter().filter(|(.., it)| it.answered > 0);
        let all: Answered = serving.clone().map(|(.., it)| *it).sum();
        let mut own = serving.filter(|it| it.0 == *node && it.1 == class).map(|(.., it)| *it);
        own.find(|own| own.share() < all.share()).unwrap_or(all)
    }

    /// The level of a node's reads or writes in a partition.
    pub(crate) fn level(&self, node: &Name, class: Class, answered: Answered) -> Level {
        rate(answered, self.baseline(node, class)).level
    }

    /// When the operations that are rated in a partition were due.
    pub(crate) fn judged(&self, partition: &Partition) -> Range<Time> {
        partition.began + self.failover_allowance..partition.heal_commanded - self.latency_bound
    }

    /// The cells of a partition, by node and then by class.
    pub(crate) fn cells(
        &self,
        operations: &[Operation],
        partition: &Partition,
        classes: &[Class],
        rule: &ServiceRule,
    ) -> Vec<Cell> {
        let Range { start: from, end: to } = self.judged(partition);
        let judged = Vec::from_iter(operations.iter().filter(|it| (from..to).contains(&it.due())));
        let is_served = |it: &&Operation| rule.is_served_within(it, self.latency_bound);
        let cell = |(node, class): (&Name, Class)| {
            let own = || judged.iter().rev().filter(|it| is_of(it, node, class));
            let baseline = self.baseline(node, class);
            let whole = rate(own().map(is_served).collect(), baseline);
            let quarter = own().take_while(|it| it.due() >= to - to.since(from) / 4).count();
            let mut latest = Answered::default();
            let settled = own().find_map(|operation| {
                latest.count(is_served(operation));
                (latest.attempted >= quarter)
                    .then(|| rate(latest, baseline))
                    .filter(|it| it.is_settled)
            });
            let last = settled.filter(|it| ![Level::Available, it.level].contains(&whole.level));
            let is_serving = own().take(ENOUGH_FOR_UNAVAILABLE).any(is_served);
            Cell { node: node.clone(), class, whole, last: last.unwrap_or(whole), is_serving }
        };
        cells(&self.nodes, classes).map(cell).collect()
    }
}

fn cells<'a>(nodes: &'a [Name], classes: &'a [Class]) -> impl Iterator<Item = (&'a Name, Class)> {
    nodes.iter().flat_map(move |node| classes.iter().map(move |&class| (node, class)))
}

pub(crate) fn is_of(operation: &Operation, node: &Name, class: Class) -> bool {
    operation.node.as_ref() == Some(node) && operation.class() == Some(class)
}

fn rate(answered: Answered, healthy: Answered) -> Rating {
    let errors = 1.0 - healthy.share().unwrap_or(1.0).max(baseline::FLOOR);
    let required = AVAILABLE_AT_LEAST - 2.0 * errors;
    let (lower, upper) = answered.interval();
    // A short healthy phase may have missed the errors that the node always has.
    let usual = healthy.share().map_or(1.0, |_| healthy.interval().0.max(baseline::FLOOR));
    let is_worse = upper < required.min(usual);
    let is_enough = answered.attempted >= ENOUGH_FOR_AVAILABLE;
    let (level, is_settled) = match answered.level() {
        Level::Unavailable => (Level::Unavailable, true),
        _ if is_enough && lower >= required => (Level::Available, true),
        _ if is_worse && answered.surely_not_unavailable() => (Level::Partial, true),
        _ if is_enough => (Level::Partial, false),
        _ => (Level::TooFew, false),
    };
    Rating { answered, level, is_settled }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn background_errors_are_tolerated_down_to_a_floor() {
        let of_2000 = |answered| Answered { answered, attempted: 2000 };
        for (healthy, partitioned, expected) in [
            (2000, 2000, Level::Available),
            (2000, 1960, Level::Partial),
            (1960, 1960, Level::Available),
            (1960, 1800, Level::Partial),
            (1400, 1400, Level::Partial),
            (20, 20, Level::Unavailable),
        ] {
            let Rating { level, is_settled, .. } = rate(of_2000(partitioned), of_2000(healthy));
            assert_eq!((level, is_settled), (expected, true), "{healthy}, then {partitioned}");
        }
    }
}
