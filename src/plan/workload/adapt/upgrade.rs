//! Turns the upgrade of several nodes into a rolling upgrade.

use std::time::Duration;

use splitbrain_checkers::history::Name;

use crate::faults::upgrade::UPGRADE;
use crate::faults::{Choice, FaultSpec, FaultTarget, Timing};
use crate::plan::rules::Cluster;
use crate::spec::{PhaseSpec, WorkloadSpec};

/// The least time between two nodes. `await-recovery` extends it.
const PAUSE: Duration = Duration::from_secs(2);

/// Gives each node that is not upgraded yet a phase of its own. The last node goes first, because vendors
/// ask for followers first, and recipes that appoint leaders appoint the first nodes. Partitions are
/// lengthened so that the mixed cluster can fail over.
pub fn unroll(workload: &mut WorkloadSpec, cluster: &Cluster) {
    if !workload.await_recovery || !workload.upgrades() {
        return;
    }
    let failover = cluster.failover_allowance.unwrap_or_default() + PAUSE;
    for phase in workload.phases.iter_mut().filter(|phase| !phase.shapes().is_empty()) {
        let length = phase.length().max(failover);
        phase.set_lengths(length, length);
    }
    let order = Vec::from_iter(cluster.database().unwrap_or_default().iter().rev().cloned());
    let mut upgraded = 0;
    for phase in std::mem::take(&mut workload.phases) {
        let count = share(&phase).map_or(0, |share| share.pick(&order, None).len());
        if count <= upgraded {
            workload.phases.push(phase);
            continue;
        }
        let turn = |node: &Name| {
            let mut own = phase.clone();
            own.change_faults(|it| {
                it.target = FaultTarget::Nodes(Choice::Nodes(vec![node.clone()]))
            });
            [PhaseSpec::healthy(PAUSE), own]
        };
        workload.phases.extend(order[upgraded..count].iter().flat_map(turn).skip(1));
        upgraded = count;
    }
}

/// The share of the nodes that a phase upgrades, if it does nothing else.
fn share(phase: &PhaseSpec) -> Option<&Choice> {
    let [FaultSpec { fault, target: FaultTarget::Nodes(nodes), timing, .. }] = phase.faults()
    else {
        return None;
    };
    let is_share = matches!(nodes, Choice::Minority | Choice::Majority | Choice::All);
    (*fault == UPGRADE.name && *timing == Timing::default() && is_share).then_some(nodes)
}
