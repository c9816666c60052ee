//! Recovery time: after the start of a fault (failover) and after its end.
//!
//! A node has recovered, for a class of operations, at the first response after its last outage in
//! the period. The period ends with the heal or with the next fault. A node that responds briefly
//! and then fails again has therefore not recovered. The time is that of the response's arrival.
//!
//! A failover is over once the node serves steadily after its longest outage. A brief outage much later is
//! downtime, but no part of it. Nor does a stall without failures that follows steady service delay a recovery.

use std::ops::Range;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::requests::{self, ByCell, Request};
use super::spans::{SHORTEST, Span};
use super::{Availability, Class, Outages};
use crate::history::{History, Name, Time};
use crate::partition::Partition;

/// Service is steady before an outage if it lasted this many times as long.
const STEADY: u32 = 10;

/// When a node recovered.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "success", rename_all = "kebab-case")]
pub enum FirstSuccess {
    /// It recovered after this time.
    After { time: Duration },
    /// It had not recovered after this many operations.
    Never { attempted: usize },
    /// Nothing was attempted.
    NotExercised,
}

impl FirstSuccess {
    /// The slower of two; never is slowest. Where one was not exercised neither is the whole.
    pub fn worst(self, other: FirstSuccess) -> FirstSuccess {
        use FirstSuccess::{After, Never, NotExercised};
        match (self, other) {
            (Never { attempted: a }, Never { attempted: b }) => Never { attempted: a + b },
            (never @ Never { .. }, _) | (_, never @ Never { .. }) => never,
            (NotExercised, _) | (_, NotExercised) => NotExercised,
            (After { time: a }, After { time: b }) => After { time: a.max(b) },
        }
    }
}

/// One partition, node and class.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Recovery {
    pub partition: usize,
    pub node: Name,
    pub class: Class,
    /// From the beginning of the cut, before the heal.
    pub after_cut: FirstSuccess,
    /// From the command to heal, before the next cut.
    pub after_heal: FirstSuccess,
}

/// Selects the outage that ends with the recovery, among those of a period that starts at this time.
type Last = fn(&[Span], Time) -> Option<&Span>;

impl Availability {
    /// As [`recoveries`](Self::recoveries), but `after_heal` leaves out brief outages that follow steady service.
    /// That is the failover of a fault that heals as soon as it is in effect, such as a restart.
    ///
    /// `history` and `partitions` must be those that were checked.
    pub fn failovers(&self, history: &History, partitions: &[Partition]) -> Vec<Recovery> {
        let requests = requests::by_cell(history, partitions, self);
        recoveries_until(
            &requests,
            partitions,
            &Outages::among(&requests, self),
            last_before_steady,
        )
    }
}

pub(super) fn recoveries(
    requests: &ByCell<'_>,
    partitions: &[Partition],
    outages: &Outages<'_>,
) -> Vec<Recovery> {
    recoveries_until(requests, partitions, outages, |outages, _| outages.last())
}

fn recoveries_until(
    requests: &ByCell<'_>,
    partitions: &[Partition],
    outages: &Outages<'_>,
    last_after_heal: Last,
) -> Vec<Recovery> {
    let (availability, mut recoveries) = (outages.availability, Vec::new());
    for (index, cut) in partitions.iter().enumerate() {
        let healed = cut.heal_commanded;
        let later = partitions.iter().map(|p| p.commanded).filter(|&at| at >= healed);
        let next = later.min().unwrap_or(Time::MAX);
        for node in &availability.nodes {
            for &class in &availability.classes {
                let requests = requests.get(&(node, class)).map_or(&[][..], Vec::as_slice);
                let outages = outages.disjoint(node, class);
                recoveries.push(Recovery {
                    partition: index,
                    node: node.clone(),
                    class,
                    after_cut: back(requests, outages, cut.began..healed, last_of_failover),
                    after_heal: back(requests, outages, healed..next, last_after_heal),
                });
            }
        }
    }
    recoveries
}

fn last_of_failover(outages: &[Span], _: Time) -> Option<&Span> {
    let longest = outages.iter().map(Span::length).max()?;
    let counts = |pair: &&[Span]| {
        pair[1].length() == longest || !follows_steady_service(&pair[1], pair[0].to)
    };
    outages.windows(2).rfind(counts).map(|pair| &pair[1]).or(outages.first())
}

/// Even the longest outage may be no part of the failover: a graceful restart need not cause any.
fn last_before_steady(outages: &[Span], from: Time) -> Option<&Span> {
    let mut last: Option<&Span> = None;
    for outage in outages {
        if !follows_steady_service(outage, last.map_or(from, |it| it.to)) {
            last = Some(outage);
        }
    }
    last
}

fn follows_steady_service(outage: &Span, since: Time) -> bool {
    outage.from.since(since) >= STEADY * outage.length()
}

/// The recovery time within a period.
fn back(
    requests: &[Request<'_>],
    all: &[Span],
    Range { start, end }: Range<Time>,
    last: Last,
) -> FirstSuccess {
    let due = requests[requests.partition_point(|it| it.due < start)..].iter();
    let decided = due.take_while(|it| it.due < end).filter(|it| it.known < end);
    let attempted = decided.clone().count();
    if attempted == 0 {
        return FirstSuccess::NotExercised;
    }
    let mut outages: Vec<Span> = Vec::new();
    for outage in all.iter().filter(|it| start < it.to && it.from < end) {
        // What ends the period also fails the requests in flight.
        let left = end.since(outage.from);
        let is_of_next =
            (end <= outage.known || left < SHORTEST) && left < outage.from.since(start);
        let served = outages.last().map_or(start, |it| it.to);
        if !is_of_next && (outage.has_failures || !follows_steady_service(outage, served)) {
            outages.push(Span { from: outage.from.max(start), ..outage.clone() });
        }
    }
    let response = |outage: &Span| outage.response.filter(|time| *time < end);
    let ongoing = outages.last().filter(|it| response(it).is_none());
    let first = ongoing
        .or(last(&outages, start))
        .map_or_else(|| decided.filter_map(|it| it.response).min(), response);
    first.map_or(FirstSuccess::Never { attempted }, |at| FirstSuccess::After {
        time: at.since(start),
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::history::Function;
    use crate::synthetic::{Ends, Synthetic, partition};

    #[test]
    fn a_brief_outage_after_steady_service_is_no_part_of_the_failover() {
        for (second, seconds) in [
            (30_000..30_300, Some(2)),
            (3_000..3_300, Some(3)),
            (30_000..32_500, Some(32)),
            (39_500..40_000, None),
        ] {
            let mut run = Synthetic::new();
            for at in (0..40_000).step_by(50) {
                let ends = if at < 2_000 || second.contains(&at) { Ends::Fail } else { Ends::Ok };
                run.load("n2", Function::Write, (at, at + 50), [50, 2], ends);
            }
            let partitions = [partition(&[&["n2", "n3"], &["n1"]], 2, 40_000)];
            let (found, _) = crate::availability::check(
                &run.finish(),
                &partitions,
                &["n2".into()],
                &Default::default(),
            );
            let failover = match found.recoveries[0].after_cut {
                FirstSuccess::After { time } => Some(time.as_secs()),
                _ => None,
            };
            assert_eq!(failover, seconds, "{second:?}");
        }
    }
}
