//! How the runs of a hunt differ from others.

use std::time::Duration;

use splitbrain_checkers::history::{History, Time};

use crate::RunSpec;
use crate::workload::expect;
use crate::workload::expect::Quantity::{Agreed, Lost, MadeUp};

/// The nemesis event that records that the cluster recovered only after the load was lowered.
pub const LIGHT_LOAD_MARK: &str = "recovered-under-light-load";

/// The flags of `splitbrain run` that set these fields of a plan.
pub fn mode_flags(for_hunt: bool, fail_fast: bool) -> Vec<String> {
    let flags = [for_hunt.then_some("--for-hunt"), fail_fast.then_some("--fail-fast")];
    flags.into_iter().flatten().map(String::from).collect()
}

/// For how long replicas may differ between two episodes. `None` if the run does not compare them: it
/// pauses the clients for that, which would distort limits on availability and latency.
pub fn comparison_limit(plan: &RunSpec) -> Option<Duration> {
    let workload = &plan.workload;
    let compares = plan.for_hunt
        && plan.watches_agreement()
        && !plan.may_diverge()
        && workload.clients > 0
        && expect::limits(&workload.expect)
            .all(|it| matches!(it.figure.quantity, Agreed | Lost | MadeUp))
        && plan.target.nodes.replicas().len() > 1;
    plan.settle_limit().filter(|_| compares)
}

/// When the cluster first recovered only under light load, if it did.
pub fn light_load_recovery(history: &History) -> Option<Time> {
    history.nemesis.iter().find(|mark| mark.f.as_str() == LIGHT_LOAD_MARK).map(|mark| mark.time)
}
