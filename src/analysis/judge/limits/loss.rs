//! The metrics `lost` and `loss-window`.

use std::collections::BTreeSet;
use std::ops::Range;
use std::time::Duration;

use splitbrain_checkers::convergence::DataType::Counter;
use splitbrain_checkers::finding::Validity;
use splitbrain_checkers::history::Time;
use splitbrain_spec::workload::expect::Amount;
use splitbrain_support::text;
use splitbrain_workload::audit;

use super::measure::{Answer, Measured, final_count};
use crate::judge::checks::Role;
use crate::run_data::RunData;
use crate::unknown::{Cause, Doubt};

/// Lost writes that are closer than this belong to one loss, even if it reaches from one fault to the next.
const GAP: Duration = Duration::from_secs(1);

/// The acknowledged writes that a run lost.
pub struct Loss {
    pub writes: usize,
    /// Whether more may be lost than were counted.
    pub is_lower_bound: bool,
}

impl Loss {
    /// `None` if no loss is known, or if the workload allows it, as that of a cache does.
    pub fn of(run: &RunData) -> Option<Loss> {
        let found = &run.durability;
        let is_counted =
            run.findings.iter().any(|it| it.lost_writes > 0) || run.plan.workload.limits_loss();
        if found.lost == 0 || !is_counted {
            return None;
        }
        // In a sum, an increment that was applied twice takes the place of a lost one.
        let is_sum = run.plan.workload.data_type.copies == Some(Counter);
        let is_lower_bound = is_sum || found.open.is_some() || most(run) > found.lost;
        Some(Loss { writes: found.lost, is_lower_bound })
    }

    /// Why `durable` is undecided, if that is because the replicas differ in the end.
    fn hidden_by_divergence(run: &RunData) -> Option<&str> {
        let durable = run.result(Role::Durability).filter(|it| it.cause() == Cause::Anomaly)?;
        let Validity::Unknown { reason } = &durable.validity else { return None };
        Some(reason)
    }
}

fn acknowledgements(run: &RunData, indices: &[u64]) -> Vec<Time> {
    let indices = BTreeSet::from_iter(indices);
    let operations = run.history.operations.iter().filter(|it| indices.contains(&it.index));
    operations.filter_map(|it| it.complete).collect()
}

fn fault_periods(run: &RunData) -> Vec<Range<Time>> {
    run.cluster.windows.iter().map(|it| it.commanded..it.heal_commanded).collect()
}

/// Why more may be lost than was counted. In the runs up to 0.3.0, diverged replicas are such a reason only where
/// `durable` says so.
fn open(run: &RunData) -> Option<Doubt> {
    run.durability.open.clone().or_else(|| {
        let reason = Loss::hidden_by_divergence(run)?;
        (!run.plan.may_diverge()).then(|| Cause::Anomaly.doubt(reason))
    })
}

pub(super) fn lost(run: &RunData) -> Answer {
    let found = &run.durability;
    let writes = text::count(found.acknowledged, "acknowledged write", "acknowledged writes");
    let bound = if most(run) > found.lost { ", at least" } else { "" };
    final_count(found.lost, &(writes + bound), open(run))
}

pub(super) fn most_lost(run: &RunData) -> Amount {
    Amount::count(most(run))
}

/// Without a visible loss, the evidence that `durable` requires stands for all writes.
fn most(run: &RunData) -> usize {
    match run.durability.lost {
        0 => 0,
        lost => audit::most_lost(run.plan.workload.data_type, &run.history, lost),
    }
}

pub(super) fn loss_window(run: &RunData) -> Answer {
    let (lost, lost_writes, open) = (run.durability.lost, &run.durability.lost_writes, open(run));
    let is_partial = lost_writes.len() < most(run);
    if lost == 0 {
        let place = "no acknowledged write was lost".into();
        return open.map_or(Ok(Measured { amount: Amount::ZERO, place, open: None }), Err);
    }
    let writes = text::count(lost, "lost write", "lost writes");
    let Some((first, last)) = longest(acknowledgements(run, lost_writes), &fault_periods(run))
    else {
        return Err(Cause::HiddenLoss
            .doubt(format!("the final reads show {writes}, but do not identify any")));
    };
    let hidden =
        is_partial.then(|| Cause::HiddenLoss.doubt("later operations can hide a part of the loss"));
    Ok(Measured {
        // A single lost write must violate `loss-window=0`.
        amount: last.since(first).max(Duration::from_nanos(1)).into(),
        place: format!("from {first} to {last}; {writes} in the run"),
        open: open.or(hidden),
    })
}

/// The longest loss, from its first acknowledgement until its last one or the start of its fault. Each belongs to the
/// nearest fault, because a fault loses writes from before its start, and a deposed leader may acknowledge some after
/// its end.
fn longest(mut acknowledged: Vec<Time>, faults: &[Range<Time>]) -> Option<(Time, Time)> {
    let nearest = |time: Time| {
        let distance = |fault: &Range<Time>| fault.start.since(time).max(time.since(fault.end));
        (0..faults.len()).min_by_key(|index| distance(&faults[*index]))
    };
    acknowledged.sort_unstable();
    let losses = acknowledged
        .chunk_by(|one, next| next.since(*one) < GAP || nearest(*one) == nearest(*next));
    let end = |last: Time| nearest(last).map_or(last, |fault| last.max(faults[fault].start));
    losses
        .map(|loss| (loss[0], end(loss[loss.len() - 1])))
        .max_by_key(|(first, last)| last.since(*first))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_loss_is_measured_per_fault_unless_it_is_continuous() {
        let at = |milliseconds: u64| Time(milliseconds * 1_000_000);
        let faults = [at(10_000)..at(15_000), at(30_000)..at(35_000)];
        let cases = [
            (vec![], None),
            (vec![29_900, 9_500, 9_900, 29_200], Some((29_200, 30_000))),
            (vec![4_000], Some((4_000, 10_000))),
            (vec![10_100, 15_400, 30_100, 31_000], Some((10_100, 15_400))),
            ((100..30_000).step_by(100).collect(), Some((100, 30_000))),
        ];
        for (times, expected) in cases {
            let found = longest(times.into_iter().map(at).collect(), &faults);
            assert_eq!(found, expected.map(|(first, last)| (at(first), at(last))));
        }
    }
}
