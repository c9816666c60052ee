//! Latency percentiles, in the window that a limit names.
//!
//! `p50`, `p95` and `p99` need 2, 20 and 100 operations per node. If the percentile falls on a timeout, the
//! limit fails if the client waited longer than it allows, and is unknown otherwise. Any other failure counts for
//! the time that it took, unless that lowers the percentile.

use std::ops::Range;
use std::time::Duration;

use splitbrain_checkers::availability::{Class, FirstSuccess, Period, Row, Window};
use splitbrain_checkers::history::{Name, Operation, Time};
use splitbrain_checkers::response::Response;
use splitbrain_spec::workload::expect::{Figure, LatencyWindow, StoppedNodes};
use splitbrain_support::text;
use splitbrain_targets::driver::connect_limit;

use super::delays::Delays;
use super::measure::{Answer, Measured, worst};
use super::scope::Scope;
use super::stops::is_stopped;
use crate::input::periods::Periods;
use crate::measure::overlaps::is_decided;
use crate::run_data::RunData;
use crate::unknown::Cause;

/// The worst of the nodes and classes. `percent` is 50, 95 or 99.
pub(super) fn latency(
    run: &RunData,
    scope: &Scope,
    window: LatencyWindow,
    percent: usize,
    delays: &Delays,
) -> Answer {
    let rows = run.availability.rows.iter();
    let mut cells =
        Vec::from_iter(rows.filter(|row| {
            row.period == Period::Healthy && scope.ever_covers(&row.node, row.class)
        }));
    // A workload that only writes still has final reads, which no percentile counts.
    let is_sent = |class: &Class| {
        run.history.operations.iter().any(|it| it.class() == Some(*class) && scope.is_load(it))
    };
    let sent = Vec::from_iter([Class::Read, Class::Write].into_iter().filter(is_sent));
    if cells.iter().any(|row| sent.contains(&row.class)) {
        cells.retain(|row| sent.contains(&row.class));
    }
    // Of a node that never ran in the window, only the worst moments would count.
    let runs = |row: &&Row| {
        let mut windows = run.availability.windows.iter();
        windows.any(|it| {
            span(run, scope, window, row, it).is_some() && !is_stopped(run, it, &row.node)
        })
    };
    if scope.stopped == StoppedNodes::UnlessOthersServe && cells.iter().any(runs) {
        cells.retain(runs);
    }
    let each = cells.into_iter().filter_map(|row| {
        let spans = spans(run, scope, window, row);
        (!spans.is_empty()).then(|| within(run, scope, row, &spans, window, percent, delays))
    });
    let each = Vec::from_iter(each);
    if window == LatencyWindow::DuringFaults && each.is_empty() {
        return Err(Cause::EmptyScope
            .doubt("the faults stopped or paused every node that this limit covers"));
    }
    worst(each.into_iter(), std::cmp::Ordering::Greater)
}

/// The times that the window covers for the row's node and class.
fn spans(run: &RunData, scope: &Scope, window: LatencyWindow, row: &Row) -> Vec<Range<Time>> {
    let mut all = Vec::new();
    for part in &run.availability.windows {
        let Some(span) = span(run, scope, window, row, part) else { continue };
        if is_stopped(run, part, &row.node) {
            all.extend(scope.stops.counted(row.class).within(span));
        } else {
            all.push(span);
        }
    }
    all
}

/// What the window covers of one part of the run.
fn span(
    run: &RunData,
    scope: &Scope,
    window: LatencyWindow,
    row: &Row,
    part: &Window,
) -> Option<Range<Time>> {
    match (window, part.period) {
        (_, period) if !scope.covers_in(period, &row.node, row.class) => None,
        // The first fault can hit the operations that are due just before it.
        (LatencyWindow::BeforeFaults, Period::Healthy) => Some(part.judged_from..part.judged_to),
        (LatencyWindow::WholeRun, _) | (LatencyWindow::DuringFaults, Period::Cut { .. }) => {
            Some(part.from..part.to)
        }
        (LatencyWindow::AfterRecovery, Period::After { partition }) => {
            Some(part.from + recovery_time(run, partition, &row.node, row.class)..part.to)
        }
        _ => None,
    }
}

/// Zero if the node did not recover, so that all its operations after the heal count.
fn recovery_time(run: &RunData, fault: usize, node: &Name, class: Class) -> Duration {
    let mut recoveries = run.availability.recoveries.iter();
    let recovery = recoveries.find(|it| (it.partition, &it.node, it.class) == (fault, node, class));
    match recovery.map(|recovery| recovery.after_heal) {
        Some(FirstSuccess::After { time }) => time,
        _ => Duration::ZERO,
    }
}

#[derive(Clone, Copy)]
struct Sample {
    due: Time,
    /// For a timeout, how long the client waited.
    latency: Duration,
    timed_out: bool,
}

impl Sample {
    /// `None` for a failure other than a timeout.
    fn of(operation: &Operation, run: &RunData) -> Option<Sample> {
        let (due, end) = (operation.due(), operation.complete.unwrap_or(run.history.end));
        let (waited, timeout) = (end.since(operation.invoke), run.plan.workload.timeout);
        // A driver or server may time out before the client does, and a driver gives up connecting earlier.
        let gave_up = match operation.response() {
            Response::Timeout => true,
            Response::Unavailable => waited >= connect_limit(timeout),
            _ => waited >= timeout,
        };
        let timed_out = !is_decided(operation) && gave_up;
        let sample = Sample { due, latency: end.since(due), timed_out };
        (is_decided(operation) || timed_out).then_some(sample)
    }
}

/// Leaves out the transactions that were made to collide, unless there are no others. Each may have waited for
/// its partner's locks.
fn without_pairs(mut samples: Vec<Sample>) -> Vec<Sample> {
    samples.sort_unstable_by_key(|it| it.due);
    let alone = samples.chunk_by(|a, b| a.due == b.due).filter(|it| it.len() == 1);
    Some(Vec::from_iter(alone.map(|it| it[0]))).filter(|it| !it.is_empty()).unwrap_or(samples)
}

/// A timeout ranks as slower than every response.
fn within(
    run: &RunData,
    scope: &Scope,
    Row { node, class, .. }: &Row,
    spans: &[Range<Time>],
    window: LatencyWindow,
    percent: usize,
    delays: &Delays,
) -> Answer {
    let named = match window {
        LatencyWindow::BeforeFaults if run.cluster.windows.is_empty() => LatencyWindow::WholeRun,
        window => window,
    };
    let spans = Periods::from_iter(spans.iter().cloned());
    let is_counted = |it: &&Operation| {
        it.node.as_ref() == Some(node)
            && it.class() == Some(*class)
            && scope.is_load(it)
            && spans.overlap(it.due(), it.due())
    };
    let counted = run.history.operations.iter().filter(is_counted);
    let mut samples: Vec<Sample> = counted.clone().filter_map(|it| Sample::of(it, run)).collect();
    let (found, needed) = (samples.len(), Figure::least_samples(percent));
    if found < needed {
        let mostly_failed = found * 2 < counted.count();
        let cause = match window {
            _ if mostly_failed => Cause::EmptyScope,
            LatencyWindow::BeforeFaults if !run.cluster.windows.is_empty() => {
                Cause::FewBaselineOperations { found, needed }
            }
            _ => Cause::FewOperations { found, needed },
        };
        let mut place = format!("{node} answered {found} of {needed} required {class} {named}");
        if window == LatencyWindow::BeforeFaults {
            place += &format!(
                ", not counting the last {}",
                text::duration(run.availability.latency_bound)
            );
        }
        return Err(cause.doubt(format!("{place}: too few operations")));
    }
    if run.plan.workload.script().is_some() {
        samples = without_pairs(samples);
    }
    let fastest = samples.iter().filter(|it| !it.timed_out).map(|it| it.latency).min();
    for Sample { due, latency, .. } in &mut samples {
        *latency = delays.discount(*due, *latency).max(fastest.unwrap_or_default());
    }
    samples.sort_unstable_by_key(|it| (it.timed_out, it.latency));
    let (all, timeouts) = (samples.len(), samples.iter().filter(|it| it.timed_out).count());
    let rank = (all * percent).div_ceil(100);
    let time = samples[..rank].iter().map(|it| it.latency).max().unwrap_or_default();
    let open = (rank + timeouts > all)
        .then(|| Cause::Timeouts.doubt(format!("{timeouts} of {all} {class} at {node} timed out")));
    let failures = counted.filter(|it| Sample::of(it, run).is_none());
    let waited = |it: &Operation| {
        delays.discount(it.due(), it.complete.unwrap_or(run.history.end).since(it.due()))
    };
    let mut waits = Vec::from_iter(samples.iter().map(|it| it.latency).chain(failures.map(waited)));
    waits.sort_unstable();
    let time = time.max(waits[(waits.len() * percent).div_ceil(100) - 1]);
    Ok(Measured { amount: time.into(), place: format!("{class} at {node} {named}"), open })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_pair_of_transactions_is_left_out() {
        let samples = [(1, 8), (2, 9), (1, 4)].map(|(due, latency)| Sample {
            due: Time(due),
            latency: Duration::from_secs(latency),
            timed_out: false,
        });
        assert!(without_pairs(samples.into()).iter().map(|it| it.latency.as_secs()).eq([9]));
    }
}
