//! How the runs of a hunt differ from others.

use std::time::Duration;

use splitbrain_checkers::history::{History, Time};

use crate::spec::{Check, PhaseSpec, RunSpec, WorkloadSpec};

/// The flag of `splitbrain run` that sets [`RunSpec::for_hunt`].
pub(crate) const FLAG: &str = "--for-hunt";
/// The nemesis event that records that the cluster recovered only after the load was lowered.
pub(crate) const LIGHT_LOAD_MARK: &str = "recovered-under-light-load";

/// The length of the `settle` phase, if there is one.
pub(crate) fn settle_limit(workload: &WorkloadSpec) -> Option<Duration> {
    workload.phases.iter().find_map(|phase| match phase {
        PhaseSpec::Settle { limit } => Some(*limit),
        _ => None,
    })
}

/// For how long replicas may differ between two episodes. `None` if the run does not compare them: it
/// pauses the clients for that, which would distort what `expect` measures.
pub(crate) fn comparison_limit(plan: &RunSpec) -> Option<Duration> {
    let workload = &plan.workload;
    let compares = plan.for_hunt
        && workload.checks.contains(&Check::Convergent)
        && workload.data_type.copies.is_some()
        && workload.clients > 0
        && workload.expect.is_empty()
        && plan.target.nodes.database().len() > 1;
    settle_limit(workload).filter(|_| compares)
}

/// When the cluster first recovered only under light load, if it did.
pub(crate) fn light_load_recovery(history: &History) -> Option<Time> {
    history.nemesis.iter().find(|mark| mark.f.as_str() == LIGHT_LOAD_MARK).map(|mark| mark.time)
}
