//! The plan of a run that has found out which rate the store serves.

use super::partition_length;
use crate::spec::{RatePolicy, RunSpec};

/// Fixes the rate, so that a replay uses the same. `lowered` is the new rate per client, if there is one.
pub(crate) fn with_served_rate(plan: &RunSpec, lowered: Option<f64>) -> RunSpec {
    let mut plan = plan.clone();
    let workload = &mut plan.workload;
    let Some((planned, lowered)) = workload.rate.zip(lowered) else {
        if workload.load.policy == RatePolicy::UpTo {
            workload.load.policy = RatePolicy::Kept;
        }
        return plan;
    };
    (workload.rate, workload.load.policy) = (Some(lowered), RatePolicy::LoweredFrom(planned));
    // On an existing cluster, the user has agreed to partitions of the planned length.
    if !plan.target.is_attached() {
        let (allowance, may_exceed) = (plan.target.failover_allowance, plan.request.time.is_none());
        partition_length::lengthen_as_needed(workload, allowance, may_exceed);
    }
    plan
}
