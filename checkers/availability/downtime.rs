//! Downtime per fault, of one node or of the whole cluster.

use std::time::Duration;

use super::spans::{Request, SHORTEST, SILENT, spans};
use super::{Availability, Class, Period};
use crate::history::{History, Name, Time};
use crate::partition::Partition;

/// The start and end of an outage.
pub(super) type Interval = (Time, Time);

/// The outages of every node and class in a run.
///
/// An outage is at least 100 ms in which at least two operations, and almost no others, got an
/// error or no response within the latency bound. Time in which a fault had stopped the node counts.
#[derive(Debug)]
pub struct Outages<'a> {
    pub(super) availability: &'a Availability,
    /// Only nodes that received operations of the class.
    cells: Vec<(&'a Name, Class, Vec<Interval>)>,
}

/// The downtime from the start of one fault to the start of the next, or until clients stopped.
#[derive(Debug, Default, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub struct Downtime {
    /// The number of outages.
    pub outages: usize,
    /// Their total length.
    pub total: Duration,
    /// The length of the period in which they were counted.
    pub period: Duration,
    /// The last outage had not ended when clients stopped, so `total` is a lower bound.
    pub ongoing: bool,
}

impl<'a> Outages<'a> {
    /// As [`new`](Self::new) without partitions: a lock that was granted on the other side of a partition then
    /// explains a node's refusals.
    pub fn of(history: &History, availability: &'a Availability) -> Outages<'a> {
        Outages::new(history, &[], availability)
    }

    /// `availability` must have been computed from `history` and `partitions`.
    pub fn new(
        history: &History,
        partitions: &[Partition],
        availability: &'a Availability,
    ) -> Outages<'a> {
        let requests = Request::by_cell(history, partitions, availability);
        let mut cells = Vec::new();
        for node in &availability.nodes {
            for &class in &availability.classes {
                let Some(requests) = requests.get(&(node, class)) else { continue };
                let spans = spans(requests, SILENT, Some(availability.clients_stopped()));
                cells.push((node, class, spans.iter().map(|span| (span.from, span.to)).collect()));
            }
        }
        Outages { availability, cells }
    }

    /// For each fault, how long no node served this class. Empty if there were no such operations.
    pub fn cluster(&self, class: Class) -> Vec<Downtime> {
        self.of_cluster(class).map_or_else(Vec::new, |outages| self.by_fault(&outages))
    }

    /// For each fault, how long one node did not serve this class. Empty if it received no such
    /// operations.
    pub fn node(&self, node: &str, class: Class) -> Vec<Downtime> {
        let found = self.of_nodes(class).find(|(name, _)| &***name == node);
        found.map_or_else(Vec::new, |(_, outages)| self.by_fault(outages))
    }

    /// The nodes and classes whose last outage had not ended when clients stopped.
    pub fn ongoing(&self) -> impl Iterator<Item = (&'a Name, Class)> {
        let stop = self.availability.clients_stopped();
        let cells = self.cells.iter();
        let down = cells.filter(move |(.., outages)| outages.last().is_some_and(|it| it.1 >= stop));
        down.map(|(node, class, _)| (*node, *class))
    }

    pub(super) fn of_nodes(&self, class: Class) -> impl Iterator<Item = (&'a Name, &[Interval])> {
        let cells = self.cells.iter().filter(move |(_, other, _)| *other == class);
        cells.map(|(node, _, outages)| (*node, outages.as_slice()))
    }

    /// The intervals in which all nodes were down at once.
    pub(super) fn of_cluster(&self, class: Class) -> Option<Vec<Interval>> {
        let each = self.of_nodes(class).map(|(_, outages)| outages.to_vec());
        each.reduce(|one, other| intersection(&one, &other))
    }

    fn by_fault(&self, outages: &[Interval]) -> Vec<Downtime> {
        let (starts, stop) = (self.fault_starts(), self.availability.clients_stopped());
        let ends = starts.iter().skip(1).chain([&stop]);
        let empty = |(start, end): (&Time, &Time)| Downtime {
            period: end.since(*start),
            ..Downtime::default()
        };
        let mut all: Vec<Downtime> = starts.iter().zip(ends).map(empty).collect();
        for &(mut from, to) in outages {
            // A fault also hits the operations in flight when it starts. An outage is therefore
            // split at a fault only if it began more than the latency bound earlier.
            let earliest = from + self.availability.latency_bound;
            let splits = starts.iter().copied().filter(|start| earliest < *start && *start < to);
            for end in splits.chain([to]) {
                if let Some(fault) = starts.iter().rposition(|start| *start < end) {
                    all[fault].outages += 1;
                    all[fault].total += end.since(from);
                    all[fault].ongoing |= end >= stop;
                }
                from = end;
            }
        }
        all
    }

    /// When each fault was commanded, which is when the preceding period ended.
    fn fault_starts(&self) -> Vec<Time> {
        let pairs = self.availability.windows.windows(2);
        let faults = pairs.filter(|pair| matches!(pair[1].period, Period::Cut { .. }));
        faults.map(|pair| pair[0].to.min(pair[1].from)).collect()
    }
}

/// The overlaps of two ordered lists of disjoint intervals that are long enough to be outages.
fn intersection(mut one: &[Interval], mut other: &[Interval]) -> Vec<Interval> {
    let mut both = Vec::new();
    while let (Some(a), Some(b)) = (one.first(), other.first()) {
        let (from, to) = (a.0.max(b.0), a.1.min(b.1));
        if to.since(from) >= SHORTEST {
            both.push((from, to));
        }
        if a.1 < b.1 {
            one = &one[1..];
        } else {
            other = &other[1..];
        }
    }
    both
}
