//! The outages of one node for one class of operations. Every outage figure derives from these.
//!
//! An outage starts at the scheduled time of the first operation without a timely response. It ends
//! at the scheduled time of the next operation with one, or when clients stop. It has at least two
//! such operations and lasts at least 100 ms ([`SHORTEST`]), so a single error is not an outage.
//! A burst of responses shorter than 100 ms does not end an outage if enough failures follow it: as
//! many as there were responses for recovery times ([`UNSTEADY`]), ten times as many for downtime
//! ([`SILENT`]).
//!
//! An operation that was neither complete nor overdue when the recording ended is ignored.

use std::time::Duration;

use rustc_hash::FxHashMap;

use super::{Availability, Class, ServiceRule};
use crate::history::{History, Name, Operation, Time};
use crate::partition::Partition;

/// The minimum length of an outage.
pub(super) const SHORTEST: Duration = Duration::from_millis(100);

/// Failures that must follow each response for the outage to continue.
pub(super) const UNSTEADY: usize = 1;
pub(super) const SILENT: usize = 10;

/// The result of one client operation.
#[derive(Debug, Clone, Copy)]
pub(super) struct Request {
    due: Time,
    /// When the response arrived, if it arrived within the latency bound.
    pub response: Option<Time>,
    /// When the result became known.
    known: Time,
}

/// The requests of each node and class, ordered by scheduled time.
type ByCell<'h> = FxHashMap<(&'h Name, Class), Vec<Request>>;

impl Request {
    fn of(operation: &Operation, latency_bound: Duration, rule: &ServiceRule) -> Request {
        let due = operation.due();
        let complete = operation.complete.unwrap_or(Time::MAX);
        let response =
            operation.complete.filter(|_| rule.is_served_within(operation, latency_bound));
        Request { due, response, known: response.unwrap_or(complete.min(due + latency_bound)) }
    }

    /// All requests whose result is known.
    pub fn by_cell<'h>(
        history: &'h History,
        partitions: &[Partition],
        availability: &Availability,
    ) -> ByCell<'h> {
        let mut cells: ByCell<'h> = FxHashMap::default();
        let rule = ServiceRule::new(&history.operations, partitions);
        for operation in &history.operations {
            if let (Some(node), Some(class)) = (&operation.node, operation.class()) {
                let request = Request::of(operation, availability.latency_bound, &rule);
                if request.known <= history.end {
                    cells.entry((node, class)).or_default().push(request);
                }
            }
        }
        for cell in cells.values_mut() {
            cell.sort_by_key(|request| request.due);
        }
        cells
    }
}

/// The requests that were scheduled and decided in [from, to).
pub(super) fn within(requests: &[Request], from: Time, to: Time) -> Vec<Request> {
    let first = requests.partition_point(|request| request.due < from);
    let due = requests[first..].iter().take_while(|request| request.due < to);
    due.filter(|request| request.known < to).copied().collect()
}

/// An outage of one node and class.
#[derive(Debug, Clone, Copy)]
pub(super) struct Span {
    pub from: Time,
    pub to: Time,
    /// Index of the first request after it.
    pub next: usize,
    failures: usize,
}

/// The outages among these requests, in time order. `per_response` is [`UNSTEADY`] or [`SILENT`].
///
/// `stop` is when clients stopped. An outage extends beyond it only as far as requests failed: the
/// pause before the final reads is no evidence of one.
pub(super) fn spans(requests: &[Request], per_response: usize, stop: Option<Time>) -> Vec<Span> {
    let mut spans: Vec<Span> = Vec::new();
    let mut first = 0;
    for run in requests.chunk_by(|one, next| one.response.is_some() == next.response.is_some()) {
        let next = first + run.len();
        if run[0].response.is_none() {
            let last_failure = requests[next - 1].due;
            let served = requests.get(next).map(|request| request.due);
            let stop = stop.map(|stop| stop.max(last_failure));
            let to = served.into_iter().chain(stop).min().unwrap_or(last_failure);
            let run = Span { from: run[0].due, to, next, failures: run.len() };
            match spans.last_mut() {
                Some(last)
                    if run.from.since(last.to) < SHORTEST
                        && (first - last.next) * per_response <= run.failures =>
                {
                    *last = Span { from: last.from, failures: last.failures + run.failures, ..run };
                }
                _ => spans.push(run),
            }
        }
        first = next;
    }
    spans.retain(|span| span.failures > 1 && span.to.since(span.from) >= SHORTEST);
    spans
}
