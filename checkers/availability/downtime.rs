//! Downtime per fault, of one node or of the whole cluster.

use std::ops::Range;
use std::time::Duration;

use super::requests::{self, ByCell};
use super::spans::{self, Extent, SHORTEST, Span, Spans};
use super::{Availability, Class, Period};
use crate::history::{History, Name, Time};
use crate::partition::Partition;

/// The start and end of an outage.
pub(super) type Interval = (Time, Time);

/// The outages of every node and class in a run.
///
/// An outage runs from the first request that failed or was unusually late to the arrival of the next response, at
/// a node or for a group of its keys. It lasts at least 100 ms. Time in which a fault had stopped the node counts.
#[derive(Debug)]
pub struct Outages<'a> {
    pub(super) availability: &'a Availability,
    /// Only nodes that received operations of the class.
    cells: Vec<(&'a Name, Class, Spans)>,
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
        Outages::among(&requests::by_cell(history, partitions, availability), availability)
    }

    pub(super) fn among(requests: &ByCell<'_>, availability: &'a Availability) -> Outages<'a> {
        let mut cells = Vec::new();
        for node in &availability.nodes {
            let classes = availability
                .classes
                .iter()
                .filter_map(|class| Some((*class, requests.get(&(node, *class))?)));
            let (classes, requests): (Vec<_>, Vec<_>) =
                classes.map(|(class, it)| (class, &it[..])).unzip();
            let own = spans::all(&requests, availability.clients_stopped());
            for ((class, requests), spans) in classes.iter().zip(requests).zip(&own) {
                let others = own.iter().flat_map(|other| spans::unobserved(requests, other));
                cells.push((node, *class, spans.iter().cloned().chain(others).collect()));
            }
        }
        Outages { availability, cells }
    }

    /// The longest outages that the history allows, for an upper bound. Each starts with the last request that was
    /// served, or with its fault. Those that had too few requests to be proven count too.
    #[must_use]
    pub fn widened(self) -> Outages<'a> {
        let faults = self.fault_starts();
        self.changed(|span| {
            let causes = faults.iter().copied().filter(|it| *it <= span.known);
            span.widest.start = causes.fold(span.widest.start, Time::max).min(span.from);
            (span.from, span.to) = (span.widest.start, span.widest.end);
            span.extent = span.extent.min(Extent::Partial);
        })
    }

    /// The shortest outages that the history allows, for a lower bound. Each ends with its last request.
    #[must_use]
    pub fn narrowed(self) -> Outages<'a> {
        self.changed(|span| span.to = span.surely_until)
    }

    /// Changes all spans but the brief ones.
    fn changed(mut self, change: impl Fn(&mut Span)) -> Outages<'a> {
        for (.., spans) in &mut self.cells {
            spans.all.iter_mut().filter(|it| it.extent != Extent::Brief).for_each(&change);
            *spans = spans.all.drain(..).collect();
        }
        self
    }

    /// The disjoint outages of one node and class, in time order.
    pub fn spans(&self, node: &str, class: Class) -> Vec<Span> {
        self.disjoint(node, class).to_vec()
    }

    pub(super) fn disjoint(&self, node: &str, class: Class) -> &[Span] {
        self.cell(node, class).map_or(&[], |it| &it.outages)
    }

    /// The downtime of one node and class within a period, and the number of its interruptions. Failures that are too
    /// brief for an outage count until the next request.
    pub fn within(&self, node: &str, class: Class, period: Range<Time>) -> (Duration, usize) {
        self.cell(node, class)
            .map(|it| spans::total(it.around(&period), period))
            .unwrap_or_default()
    }

    fn cell(&self, node: &str, class: Class) -> Option<&Spans> {
        self.cells.iter().find(|it| (&**it.0, it.1) == (node, class)).map(|it| &it.2)
    }

    /// For each fault, how long no node served this class. Empty if there were no such operations.
    pub fn cluster(&self, class: Class) -> Vec<Downtime> {
        self.of_cluster(class).map_or_else(Vec::new, |outages| self.by_fault(&outages))
    }

    /// For each fault, how long one node did not serve this class, for all keys or for some. Empty if it received no such
    /// operations.
    pub fn node(&self, node: &str, class: Class) -> Vec<Downtime> {
        let outages = Vec::from_iter(self.spans(node, class).iter().map(|it| (it.from, it.to)));
        self.cell(node, class).map_or_else(Vec::new, |_| self.by_fault(&outages))
    }

    /// The nodes and classes whose last outage had not ended when clients stopped.
    pub fn ongoing(&self) -> impl Iterator<Item = (&'a Name, Class)> {
        let stop = self.availability.clients_stopped();
        let cells = self.cells.iter();
        let down = cells.filter(move |(.., outages)| {
            outages.all.iter().any(|it| it.extent <= Extent::Partial && it.to >= stop)
        });
        down.map(|(node, class, _)| (*node, *class))
    }

    /// The outages in which a node served almost nothing.
    pub(super) fn of_nodes(&self, class: Class) -> impl Iterator<Item = (&'a Name, Vec<Interval>)> {
        let cells = self.cells.iter().filter(move |(_, other, _)| *other == class);
        cells.map(|(node, _, Spans { all, .. })| {
            let whole = Vec::from_iter(all.iter().filter(|it| !it.is_partial()).cloned());
            (*node, spans::outages(&whole).iter().map(|it| (it.from, it.to)).collect())
        })
    }

    /// The intervals in which all nodes were down at once.
    pub(super) fn of_cluster(&self, class: Class) -> Option<Vec<Interval>> {
        let each = self.of_nodes(class).map(|(_, outages)| outages);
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
