//! Which requests were served normally.
//!
//! A request is late if it waited 100 ms more than twice the usual latency, both before it and after it. That is the
//! lower quartile at its node, which frequent stalls do not raise, the minimum for its key, and the median before
//! the first fault. So a steadily slow store, link or shard makes no request late.

use std::time::Duration;

use rustc_hash::FxHashMap;

use super::spans::SHORTEST;
use super::{Availability, Class, Period, ServiceRule};
use crate::history::{History, Name, Time};
use crate::partition::Partition;

/// The usual latency is taken over this many times the request's own wait, and at least this many requests.
const REACH: u32 = 5;
/// The most requests that it is taken from.
const SAMPLE: usize = 32;

/// The result of one client operation.
#[derive(Debug, Clone, Copy)]
pub(super) struct Request<'h> {
    pub key: Option<&'h Name>,
    pub due: Time,
    /// When the response arrived, if it was served within the latency bound.
    pub response: Option<Time>,
    /// When the result became known.
    pub known: Time,
    pub is_late: bool,
}

/// The requests of each node and class, ordered by scheduled time.
pub(super) type ByCell<'h> = FxHashMap<(&'h Name, Class), Vec<Request<'h>>>;

impl Request<'_> {
    pub fn is_normal(&self) -> bool {
        self.response.is_some() && !self.is_late
    }

    fn is_late_among(&self, all: &[Request<'_>], share: f64) -> bool {
        let wait = self.known.since(self.due);

        let at = |time: Time| all.partition_point(|it| it.due < time);
        let (start, end) = (at(self.due), at(self.known));
        let first = at(self.due - wait * REACH).min(start.saturating_sub(REACH as usize));
        let last = at(self.known + wait * REACH).max(end + REACH as usize).min(all.len());
        let before = latency(&all[first..start], share, self.due);
        wait > SHORTEST + 2 * before.max(latency(&all[end..last], share, Time::MAX))
    }
}

/// A quantile of the requests that were served by this time. Zero if there are none.
fn latency(requests: &[Request<'_>], share: f64, by: Time) -> Duration {
    let sample = requests.iter().step_by(requests.len().div_ceil(SAMPLE).max(1));
    let served = sample.filter(|it| it.response.is_some_and(|time| time <= by));
    let mut latencies = Vec::from_iter(served.map(|it| it.known.since(it.due)));
    super::periods::quantile(&mut latencies, share).unwrap_or_default()
}

/// Leaves out the requests that were neither complete nor overdue when the recording ended.
pub(super) fn by_cell<'h>(
    history: &'h History,
    partitions: &[Partition],
    availability: &Availability,
) -> ByCell<'h> {
    let mut cells: ByCell<'h> = FxHashMap::default();
    let (rule, bound) =
        (ServiceRule::new(&history.operations, partitions), availability.latency_bound);
    for operation in &history.operations {
        let (key, due) = (operation.key.as_ref(), operation.due());
        let response = operation.complete.filter(|_| rule.is_served_within(operation, bound));
        let known = operation.complete.unwrap_or(Time::MAX).min(due + bound);
        if let Some(cell) = operation.node.as_ref().zip(operation.class())
            && known <= history.end
        {
            cells.entry(cell).or_default().push(Request {
                key,
                due,
                response,
                known,
                is_late: false,
            });
        }
    }
    let first_fault = availability.window(Period::Healthy).map_or(Time::MAX, |it| it.to);
    for requests in cells.values_mut() {
        requests.sort_by_key(|request| request.due);
        // The final reads come in bursts, and queue behind each other.
        let load = requests.partition_point(|it| it.due < availability.clients_stopped());
        let healthy = &requests[..requests.partition_point(|it| it.due < first_fault).min(load)];
        let usual = latency(healthy, 0.5, first_fault);
        mark_late(&mut requests[..load], SHORTEST + 2 * usual);
    }
    cells
}

/// No request that waited at most `tolerated` is late.
fn mark_late(requests: &mut [Request<'_>], tolerated: Duration) {
    let is_late =
        |it: &Request| it.known.since(it.due) > tolerated && it.is_late_among(requests, 0.25);
    let late = Vec::from_iter((0..requests.len()).filter(|at| is_late(&requests[*at])));
    let mut by_key = FxHashMap::from_iter(late.iter().map(|at| (requests[*at].key, Vec::new())));
    for request in &*requests {
        by_key.entry(request.key).and_modify(|own| own.push(*request));
    }
    for at in late {
        requests[at].is_late = requests[at].is_late_among(&by_key[&requests[at].key], 0.0);
    }
}
