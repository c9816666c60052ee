//! The downtime of one node for one class of operations. Every figure of downtime derives from these spans.
//!
//! A span runs from the scheduled time of the first request that was not served [normally](super::requests) to the
//! arrival of the next response, at the node or for a [group of keys](super::groups). It is an outage if it lasted
//! 100 ms, and either a request waited throughout or more failed than scattered errors explain. Responses for less
//! than 100 ms do not end an outage if as many failures follow them.

use std::ops::Range;
use std::time::Duration;

use super::groups;
use super::requests::Request;
use crate::history::Time;

/// The minimum length of an outage.
pub(super) const SHORTEST: Duration = Duration::from_millis(100);
/// A node that fails this many requests for each that it serves is down as a whole.
const FAILURES_PER_RESPONSE: usize = 10;
/// Scattered errors explain failures in a row that are more likely than this.
const CHANCE: f64 = 1e-4;

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Extent {
    /// An outage in which almost nothing was served.
    Whole,
    /// An outage of some keys, or of most requests.
    Partial,
    /// Failures that are too brief for an outage.
    Brief,
    /// Too few requests to tell whether it was an outage.
    Suspected,
}

/// A period in which a node did not serve one class of operations, for all keys or for some.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Span {
    /// The scheduled time of its first request.
    pub from: Time,
    /// The arrival of the next response, or when clients stopped.
    pub to: Time,
    /// The earliest start and the latest end that the requests allow.
    pub(super) widest: Range<Time>,
    /// The earliest end that they allow.
    pub(super) surely_until: Time,
    /// When the result of its first request became known.
    pub(super) known: Time,
    pub(super) response: Option<Time>,
    /// False if its requests were only late.
    pub(super) has_failures: bool,
    pub(super) extent: Extent,
}

impl Span {
    /// `stop` is when clients stopped. A span extends beyond it only as far as requests failed: the pause before
    /// the final reads is no evidence of downtime.
    pub(super) fn new(
        [first, last]: [&Request<'_>; 2],
        response: Option<Time>,
        stop: Time,
        extent: Extent,
    ) -> Span {
        let (from, to) = (first.due, response.unwrap_or(Time::MAX).min(stop.max(last.due)));
        Span {
            from,
            to,
            widest: from..to,
            surely_until: last.known.min(to),
            known: first.known,
            response,
            has_failures: true,
            extent,
        }
    }

    pub fn length(&self) -> Duration {
        self.to.since(self.from)
    }

    /// Whether the node served other requests during some of it.
    pub fn is_partial(&self) -> bool {
        self.extent != Extent::Whole
    }

    fn absorb(&mut self, other: &Span) {
        if self.to < other.to {
            (self.to, self.response) = (other.to, other.response);
        }
        self.widest =
            self.widest.start.min(other.widest.start)..self.widest.end.max(other.widest.end);
        self.surely_until = self.surely_until.max(other.surely_until);
        self.has_failures |= other.has_failures;
        self.extent = self.extent.max(other.extent);
    }
}

/// The spans of one node and class, indexed by time.
#[derive(Debug)]
pub(super) struct Spans {
    /// Ordered by their starts.
    pub all: Vec<Span>,
    /// The disjoint [`outages`] among them.
    pub outages: Vec<Span>,
    /// For each of `all`, the latest end so far.
    reach: Vec<Time>,
}

impl FromIterator<Span> for Spans {
    fn from_iter<I: IntoIterator<Item = Span>>(spans: I) -> Spans {
        let mut all = Vec::from_iter(spans);
        all.sort_by_key(|span| span.from);
        let reach = all.iter().scan(Time(0), |latest, span| {
            *latest = span.to.max(*latest);
            Some(*latest)
        });
        Spans { reach: reach.collect(), outages: outages(&all), all }
    }
}

impl Spans {
    /// A slice with all that overlap the period.
    pub fn around(&self, period: &Range<Time>) -> &[Span] {
        let later = &self.all[self.reach.partition_point(|end| *end <= period.start)..];
        &later[..later.partition_point(|span| span.from < period.end)]
    }
}

/// The spans of every extent, for the requests of each class at one node. They can overlap.
pub(super) fn all(classes: &[&[Request<'_>]], stop: Time) -> Vec<Vec<Span>> {
    let mut each = Vec::from_iter(classes.iter().map(|requests| of_node(requests, stop)));
    let mut whole = Vec::from_iter(each.iter().flatten().filter(|it| !it.is_partial()).cloned());
    whole.sort_by_key(|it| it.from);
    let whole = outages(&whole);
    for (spans, requests) in each.iter_mut().zip(classes) {
        spans.extend(groups::spans(requests, &whole, stop));
        // The final reads can end an outage, but their own errors are left to the check of the recovery.
        spans.retain(|span| span.from < stop);
    }
    each
}

/// The outages of the node's other class in which this class got no request, as when all clients were waiting.
pub(super) fn unobserved(requests: &[Request<'_>], other: &[Span]) -> Vec<Span> {
    let is_unobserved = |span: &&Span| {
        let next = requests.get(requests.partition_point(|it| it.due < span.from));
        !span.is_partial() && next.is_none_or(|it| span.surely_until <= it.due)
    };
    other
        .iter()
        .filter(is_unobserved)
        .map(|it| Span { extent: Extent::Suspected, ..it.clone() })
        .collect()
}

/// The disjoint outages among spans that are ordered by their starts.
pub(super) fn outages(all: &[Span]) -> Vec<Span> {
    let mut outages: Vec<Span> = Vec::new();
    for span in all.iter().filter(|it| it.extent <= Extent::Partial) {
        // Keys that stay down after an outage of the node need not be asked for at once.
        let start = if span.is_partial() { span.widest.start } else { span.from };
        let mut joined = outages.split_off(outages.partition_point(|it| it.to < start));
        joined.push(span.clone());
        outages.extend(joined.into_iter().reduce(|mut first, next| {
            first.absorb(&next);
            first
        }));
    }
    outages
}

/// The total downtime within a period, including brief failures, and the number of interruptions.
pub(super) fn total(all: &[Span], period: Range<Time>) -> (Duration, usize) {
    let (mut total, mut count, mut counted) = (Duration::ZERO, 0, period.start);
    for span in all.iter().filter(|it| it.extent != Extent::Suspected) {
        let (from, to) = (span.from.max(counted), span.to.min(period.end));
        if from < to {
            count += usize::from(count == 0 || from > counted);
            (total, counted) = (total + to.since(from), to);
        }
    }
    (total, count)
}

/// For each request, the first arrival of a response to it or to a later one.
pub(super) fn next_responses(requests: &[Request<'_>]) -> Vec<Option<Time>> {
    let mut next = vec![None; requests.len() + 1];
    for (at, request) in requests.iter().enumerate().rev() {
        next[at] = request.response.into_iter().chain(next[at + 1]).min();
    }
    next
}

fn of_node(requests: &[Request<'_>], stop: Time) -> Vec<Span> {
    let responses = next_responses(requests);
    // The latency of the next request must not turn two errors into an outage.
    let until_next =
        |span: &Span, next: usize| requests.get(next).map_or(span.to, |it| it.due.min(span.to));
    let (mut spans, mut runs, mut next) = (Vec::new(), Vec::<(Span, Range<usize>)>::new(), 0);
    while let Some(first) = (next..requests.len()).find(|at| !requests[*at].is_normal()) {
        let is_inside =
            |it: &&Request| !it.is_normal() && responses[first].is_none_or(|time| it.due < time);
        next = first + 1 + requests[first + 1..].iter().take_while(is_inside).count();
        let failures = requests[first..next].iter().filter(|it| it.response.is_none()).count();
        let mut span = Span::new(
            [&requests[first], &requests[next - 1]],
            responses[first],
            stop,
            Extent::Whole,
        );
        (span.widest.start, span.has_failures) =
            (requests[first.saturating_sub(1)].due, failures > 0);
        if span.has_failures {
            spans.push(Span { to: until_next(&span, next), extent: Extent::Brief, ..span.clone() });
        }
        match runs.last_mut() {
            Some((last, run))
                if span.from.since(until_next(last, run.end)) < SHORTEST
                    && first - run.end <= failures =>
            {
                last.absorb(&span);
                run.end = next;
            }
            _ => runs.push((span, first..next)),
        }
    }
    let is_scattered =
        |it: &&[Request]| it[0].is_normal() && it[1].response.is_none() && it[2].is_normal();
    let errors = requests.windows(3).filter(is_scattered).count() as f64 / requests.len() as f64;
    for (span, run) in runs {
        let has_waited = requests[run.start].is_late && span.known <= span.to;
        if (run.len() > 1 || has_waited) && until_next(&span, run.end).since(span.from) >= SHORTEST
        {
            let served = requests[run.clone()].iter().filter(|it| it.is_normal()).count();
            let extent = match run.len() - served {
                failed if !has_waited && errors.powf(failed as f64) > CHANCE => Extent::Suspected,
                failed if failed < served * FAILURES_PER_RESPONSE => Extent::Partial,
                _ => Extent::Whole,
            };
            spans.push(Span { extent, ..span });
        }
    }
    spans
}

#[cfg(test)]
mod tests;
