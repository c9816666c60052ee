//! What a workload gets that says no `rate` and is run against somebody else's cluster: one that does
//! not get in the way of others.

use std::time::Duration;

use super::enough;
use super::model::{Check, Workload, cap_phases};

/// Operations per second, in all.
const OPERATIONS: f64 = 100.0;

/// Sets the rate, and makes cuts as long as it then takes to judge them. A rate that is written stands.
pub fn make_gentle(workload: &mut Workload, nodes: usize, failover_allowance: Option<Duration>) {
    let clients = workload.clients * nodes;
    if workload.rate.is_some() || clients == 0 {
        return;
    }
    workload.rate = Some(OPERATIONS / clients as f64);
    let needed = failover_allowance
        .filter(|_| workload.checks.contains(&Check::Available))
        .and_then(|allowance| enough::needed(workload, allowance));
    let Some(needed) = needed.map(enough::whole) else { return };
    for number in cap_phases(&workload.phases) {
        let phase = &mut workload.phases[number];
        phase.set_lengths(needed.max(phase.length()), needed.max(phase.longest()));
    }
}
