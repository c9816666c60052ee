//! Why partitions leave availability or the CAP verdict unknown. The checkers give their reasons only as text,
//! so the causes follow from their measurements.

use std::time::Duration;

use splitbrain_checkers::availability::{Availability, Level, Period, bound};
use splitbrain_checkers::partition::{Partition, Proof};
use splitbrain_checkers::verdict::{
    Context, Exercise, Failover, Inputs, Kind, Served, Verdict, suspected_bypass, verdict_in,
};
use splitbrain_spec::{Check, RunSpec};

use super::Cause;

/// A node that served less before the first fault was already unhealthy.
const HEALTHY_SHARE: f64 = 0.95;

/// For an unknown `available`.
pub fn of_availability(plan: &RunSpec, windows: &[Partition], measured: &Availability) -> Cause {
    match windows.iter().any(|it| it.proof != Proof::Confirmed) {
        true => Cause::UnverifiedFault(None),
        false => unrated(plan, windows, measured).unwrap_or(Cause::NoCapPartition),
    }
}

fn unrated(plan: &RunSpec, windows: &[Partition], measured: &Availability) -> Option<Cause> {
    measured.rows.iter().find_map(|row| match (row.level, row.period) {
        (Level::TooFew, Period::Cut { partition }) => {
            Some(of_unrated(plan, windows.get(partition)?, measured))
        }
        _ => None,
    })
}

/// For a fault window in which a node had too few operations.
pub fn of_unrated(plan: &RunSpec, window: &Partition, measured: &Availability) -> Cause {
    let Availability { failover_allowance, latency_bound, .. } = *measured;
    let needed = |bound: Duration| plan.workload.time_to_rate(failover_allowance + bound);
    let length = window.heal_commanded.since(window.began);
    match needed(latency_bound) {
        None => Cause::MissingOperations,
        _ if is_busy(window) && needed(bound::latency_bound(None, None)) <= Some(length) => {
            Cause::BusyHost
        }
        _ if window.cut.is_empty() => Cause::ShortFault,
        Some(needed) if needed > length && plan.workload.rate.is_some() => {
            Cause::ShortPartition(needed)
        }
        // The clients have no rate, or fell behind it.
        Some(needed) => Cause::ShortPartition(3 * needed.max(length)),
    }
}

fn is_busy(window: &Partition) -> bool {
    window.pulse.is_some_and(|it| it.is_busy())
}

/// For the inconclusive verdict of these inputs, in the order in which the checker decides.
pub fn of_verdict(plan: &RunSpec, inputs: &Inputs, context: &Context, verdict: &Verdict) -> Cause {
    let Inputs { partitions, availability, .. } = *inputs;
    if partitions.iter().any(|it| suspected_bypass(inputs, context, it).is_some()) {
        return Cause::Bypass;
    }
    let Some(linearizable) = inputs.linearizable else {
        return Cause::MissingCheck(Check::Linearizable.as_str());
    };
    let has =
        |is_it: fn(&Exercise) -> bool| verdict.partitions.iter().any(|it| is_it(&it.exercise));
    let baseline = availability.rows.iter().filter(|it| it.period == Period::Healthy);
    let served = baseline.filter_map(|it| it.answered.share()).fold(1.0, f64::min);
    let topology = plan.target.nodes.topology();
    let is_decided_without_failover = || {
        let mut context = *context;
        context.failover = Failover::Never;
        verdict_in(inputs, &context).kind != Kind::Inconclusive
    };
    let is_decided_without_roles = || {
        let mut context = *context;
        context.requires_roles = false;
        verdict_in(inputs, &context).kind != Kind::Inconclusive
    };
    if has(|it| matches!(it, Exercise::Unproven { .. } | Exercise::Crossed { .. })) {
        Cause::UnverifiedFault(None)
    } else if !linearizable.validity.is_valid() && !linearizable.validity.is_invalid() {
        Cause::UndecidedModel
    } else if !partitions.iter().any(|it| topology.splits_database(&it.cut)) {
        Cause::NoCapPartition
    } else if served == 0.0 {
        Cause::FailingRequests
    } else if context.requires_roles && is_decided_without_roles() {
        Cause::SparedRole
    } else if let Failover::Within(wait) = context.failover
        && has(|it| matches!(it, Exercise::Exercised { .. }))
        && is_decided_without_failover()
    {
        Cause::PendingFailover(wait)
    } else if let Some(cause) = unrated(plan, partitions, availability) {
        cause
    } else if !context.storage.is_empty() && !has(is_unsteady) {
        Cause::UnobservedSide
    } else if !has(|it| !matches!(it, Exercise::NotExercised { .. })) {
        Cause::MissingOperations
    } else if inputs.convergence.is_some_and(|it| it.1.validity.is_invalid())
        && linearizable.validity.is_valid()
    {
        Cause::Anomaly
    } else if partitions.iter().any(is_busy) {
        Cause::BusyHost
    } else if served < HEALTHY_SHARE {
        Cause::FailingRequests
    } else if has(|it| matches!(it, Exercise::Doubtful { .. })) {
        Cause::ShortFault
    } else if linearizable.validity.is_valid() && !has(is_unsteady) {
        // Every node served a linearizable history, so requests must have crossed the partition.
        Cause::UnverifiedFault(None)
    } else {
        Cause::HighLoad
    }
}

fn is_unsteady(exercise: &Exercise) -> bool {
    matches!(
        exercise,
        Exercise::Doubtful { .. } | Exercise::Exercised { served: Served::Undecided }
    )
}
