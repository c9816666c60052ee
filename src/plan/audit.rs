//! The schedules of `splitbrain audit` are written for any system. Their phases are fitted to the time
//! that the target may take to fail over.

use std::time::Duration;

use splitbrain_checkers::history::Name;

use super::fit::Cluster;
use super::model::{Check, Phase, Plan, Workload};
use super::{WORKLOADS, enough};
use crate::faults::{Choice, FaultSpec};

/// What the names of the built-in audit schedules begin with.
pub const AUDIT_PREFIX: &str = "audit/";

/// Time for the faults to build up and for the stale reads after a failover.
const MARGIN: Duration = Duration::from_secs(5);
/// The least length of each phase of a rolling fault.
const TURN: Duration = Duration::from_secs(1);

/// Lengthens partitions until availability can be judged, and shortens the wait for a failover: a
/// system without automatic failover waits until the limit in every episode.
pub fn fit_phases(workload: &mut Workload, cluster: &Cluster) {
    let failover_allowance = cluster.failover_allowance.unwrap_or_default();
    let nodes = cluster.nodes.as_deref().unwrap_or_default();
    workload.phases = workload.phases.iter().flat_map(|phase| unroll(phase, nodes)).collect();
    let judges_availability = workload.checks.contains(&Check::Available);
    let needed = enough::needed(workload, failover_allowance).filter(|_| judges_availability);
    for phase in &mut workload.phases {
        let length = match phase.faults().iter().any(|fault| fault.timing.until.is_some()) {
            true => phase.length().min(2 * failover_allowance + MARGIN),
            false => phase.length().max(needed.map(enough::whole).unwrap_or_default()),
        };
        phase.set_lengths(length, length);
    }
}

/// Gives each node of a rolling fault a phase of its own. The healthy phases between them wait for
/// recovery, which no fixed interval does for every system.
fn unroll(phase: &Phase, nodes: &[Name]) -> Vec<Phase> {
    let Some(rolling) = phase.faults().pop().filter(|fault| !fault.timing.rolling.is_zero()) else {
        return vec![phase.clone()];
    };
    let turn = |node: &Name| {
        let fault = FaultSpec::on_nodes(&rolling.fault, Choice::Nodes(vec![node.clone()]));
        [Phase::Healthy { length: TURN }, Phase::of_faults([fault], TURN)]
    };
    nodes.iter().flat_map(turn).skip(1).collect()
}

impl Plan {
    /// Whether its workload is a built-in schedule of `splitbrain audit`.
    pub(crate) fn is_audit_schedule(&self) -> bool {
        let name = &self.request.workload;
        name.starts_with(AUDIT_PREFIX) && WORKLOADS.iter().any(|(built_in, _)| built_in == name)
    }
}
