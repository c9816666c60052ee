//! Latency percentiles, in the window that a limit names.

use std::ops::Range;
use std::time::Duration;

use splitbrain_checkers::availability::{Class, FirstSuccess, Period, Row, Window};
use splitbrain_checkers::history::{Name, Operation, Time};

use super::measure::{Answer, Measured, has_class, is_in, worst};
use crate::analysis::RunData;
use crate::analysis::window::is_silenced;
use crate::spec::expect::{LatencyWindow, Part};
use crate::support::text;

/// The worst of the nodes and classes. `percent` is 50, 95 or 99.
pub fn latency(run: &RunData, part: &Part, window: LatencyWindow, percent: usize) -> Answer {
    let cells = run.availability.rows.iter().filter(|row| {
        row.period == Period::Healthy
            && has_class(part, row.class)
            && (part.nodes.is_empty() || part.nodes.contains(&row.node))
    });
    let is_absent = |row: &Row| spans(run, part, window, row).is_empty();
    if window == LatencyWindow::DuringFaults && cells.clone().all(is_absent) {
        return Err("the faults stopped or paused every node that this limit covers".into());
    }
    let each = cells.filter_map(|row| match window {
        LatencyWindow::BeforeFaults => Some(before_faults(run, row, percent)),
        _ => {
            let spans = spans(run, part, window, row);
            (!spans.is_empty()).then(|| within(run, row, &spans, window, percent))
        }
    });
    worst(each, std::cmp::Ordering::Greater)
}

/// With fewer operations, the percentile is the maximum.
fn is_enough(operations: usize, percent: usize) -> bool {
    operations * (100 - percent) >= 100
}

/// Of the operations that got a response in time.
fn before_faults(run: &RunData, row: &Row, percent: usize) -> Answer {
    let Row { node, answered, class, .. } = row;
    let window = match run.partitions.is_empty() {
        true => LatencyWindow::WholeRun,
        false => LatencyWindow::BeforeFaults,
    };
    let time = match percent {
        50 => row.p50,
        99 => row.p99,
        _ => run.availability.latency(&run.history, row, percent as f64 / 100.0),
    };
    match time.filter(|_| is_enough(answered.answered, percent)) {
        Some(time) => {
            let place = format!("{class} at {node} {window}");
            Ok(Measured { amount: time.into(), place, open: None })
        }
        None => Err(format!("{node} answered {answered} {class} {window}: too few operations")),
    }
}

/// The times that the window covers for the row's node and class. A node that a fault has stopped has no
/// latency.
fn spans(run: &RunData, part: &Part, window: LatencyWindow, row: &Row) -> Vec<Range<Time>> {
    let is_stopped = |fault: usize| is_silenced(&run.faults, &run.partitions[fault], &row.node);
    let span = |it: &Window| match (window, it.period) {
        (_, Period::Cut { partition }) if is_stopped(partition) => None,
        (LatencyWindow::WholeRun, _) => Some(it.from..it.to),
        (LatencyWindow::DuringFaults, Period::Cut { partition }) => {
            is_in(run, part, partition, &row.node).then_some(it.from..it.to)
        }
        (LatencyWindow::AfterRecovery, Period::After { partition }) => {
            Some(it.from + recovery_time(run, partition, &row.node, row.class)..it.to)
        }
        _ => None,
    };
    run.availability.windows.iter().filter_map(span).collect()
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

/// An operation that timed out counts with the time that its client waited. Other failures do not count.
fn within(
    run: &RunData,
    Row { node, class, .. }: &Row,
    spans: &[Range<Time>],
    window: LatencyWindow,
    percent: usize,
) -> Answer {
    let is_counted = |it: &&Operation| {
        it.node.as_ref() == Some(node)
            && Class::of(&it.f) == Some(*class)
            && spans.iter().any(|span| span.contains(&it.due()))
    };
    let sample = |operation: &Operation| {
        let end = operation.complete?;
        let timed_out =
            !operation.answered() && end.since(operation.invoke) >= run.plan.workload.timeout;
        (operation.answered() || timed_out).then(|| (end.since(operation.due()), timed_out))
    };
    let mut samples: Vec<(Duration, bool)> =
        run.history.operations.iter().filter(is_counted).filter_map(sample).collect();
    if !is_enough(samples.len(), percent) {
        let count = text::thousands(samples.len() as u64);
        return Err(format!("{node} answered {count} {class} {window}: too few operations"));
    }
    samples.sort_unstable();
    let (time, timed_out) = samples[(samples.len() * percent).div_ceil(100) - 1];
    let open = timed_out.then(|| format!("those {class} timed out"));
    Ok(Measured { amount: time.into(), place: format!("{class} at {node} {window}"), open })
}
