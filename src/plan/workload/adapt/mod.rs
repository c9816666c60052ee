//! A workload with `adapt` does without compare-and-set, a leader, `remove` or several keys where the
//! target lacks them. In any other workload, only omitted fields adapt.
//!
//! `adapt` also has these effects:
//!
//! - Without a known leader, random nodes replace `leader` and `follower` in faults other than an
//!   isolation.
//! - A longer `timeout` of the target applies, and `available` is dropped where it cannot be judged.
//! - On an existing cluster or a Compose file, a workload that asks for a CAP verdict awaits recovery. TCP
//!   connections there can stall after a heal, and the next partition would be blamed for that.
//! - For a Maelstrom program, a register workload takes the clients and checks of `--set workload=NAME`.
//!   One with `maelstrom-workload` keeps its own, and runs without faults on a single node.

pub mod audit;
pub mod decisions;
pub mod default_rate;
pub mod mode;
pub mod partition_length;
pub mod rotation;
pub mod scale;
pub mod services;
pub mod storage;
pub mod upgrade;

use splitbrain_checkers::history::{Function, Name};
use splitbrain_faults::{Choice, FaultTarget, Roles};
use splitbrain_spec::{Partition, PhaseSpec, TargetSpec, WorkloadSpec};

use super::Draft;
use crate::rules::{Cluster, Subject};

const REMOVE: &str = "remove";

/// Replaces what the target does not support.
pub fn to_target(draft: &mut Draft, cluster: &Cluster) {
    let adapts = draft.adapts();
    let may_change = |subject| adapts || !draft.places.contains_key(&subject);
    let workload = &mut draft.workload;
    if may_change(Subject::Operations) && cluster.types.is_grow_only(workload.data_type) {
        workload.operations.remove(&Function::from_name(REMOVE));
    }
    if may_change(Subject::Keys) && cluster.types.is_keyless(workload.data_type) {
        workload.keys = 1;
        if may_change(Subject::WritesPerKey) {
            workload.writes_per_key = None;
        }
    }
    if may_change(Subject::Timeout) {
        workload.timeout = workload.timeout.max(cluster.traits.timeout.unwrap_or_default());
    }
    let supports = |function| cluster.operations.as_ref().map(|all| all.contains(&function));
    if may_change(Subject::Operations)
        && workload.shell.is_none()
        && (supports(Function::Write), supports(Function::Cas)) == (Some(true), Some(false))
        && let Some(weight) = workload.operations.remove(&Function::Cas)
    {
        // A cas counts as a write, so the ratio of reads to writes is kept.
        *workload.operations.entry(Function::Write).or_default() += weight;
    }
}

/// Replaces the roles that the target does not have.
pub fn roles(draft: &mut Draft, cluster: &Cluster) {
    let Some(nodes) = cluster.selectable().filter(|it| draft.adapts() && !it.is_empty()) else {
        return;
    };
    if nodes.len() == 1 && !draft.is_audit() {
        draft.workload.phases.iter_mut().for_each(|it| {
            rotation::replace_shape(it, &Partition::IsolateReplica, &Partition::IsolateOne)
        });
    }
    if cluster.no_primary {
        let node = &nodes[(draft.seed % nodes.len() as u64) as usize];
        draft.workload.phases.iter_mut().for_each(|phase| without_leader(phase, node, nodes));
    }
}

/// Existing clusters and Compose projects have the default TCP settings, with which a connection can stall for
/// as long again as a partition lasted. The next partition would be blamed for that, and the final reads would
/// take it for divergence.
pub(crate) fn allow_for_backoff(
    workload: &mut WorkloadSpec,
    target: &TargetSpec,
    may_await_recovery: bool,
) {
    let is_compose = !target.stack.compose_files.is_empty();
    if !workload.wants_cap_verdict() || !(is_compose || target.is_attached()) {
        return;
    }
    workload.await_recovery |= may_await_recovery;
    let backoff = workload.tcp_backoff();
    // On an existing cluster, `RunSpec::settle_extension` has it.
    if is_compose && let Some(PhaseSpec::Settle { limit }) = workload.phases.last_mut() {
        *limit += backoff;
    }
}

/// Replaces roles with nodes. A single fault gets a random node. Otherwise `leader` plays the leader, so
/// that each role is the same node throughout the phase.
pub fn without_leader(phase: &mut PhaseSpec, leader: &Name, nodes: &[Name]) {
    let roles = Roles { primary: Some(leader.clone()), ..Roles::default() };
    let is_single = faults_needing_leader(phase) == 1;
    assign_roles(phase, &roles, nodes, is_single);
}

/// Replaces roles with the nodes of `roles`. With `may_draw`, a fault on one node gets a random one.
pub fn assign_roles(phase: &mut PhaseSpec, roles: &Roles, nodes: &[Name], may_draw: bool) {
    let Some(leader) = &roles.primary else { return };
    phase.change_faults(|fault| {
        let named = fault.with_roles(nodes, roles);
        let is_random = may_draw && named == *fault;
        let replica = fault.replica(nodes, roles).unwrap_or_else(|| leader.clone());
        let select = |node: &Name| match is_random {
            true => Choice::One,
            false => Choice::Nodes(vec![node.clone()]),
        };
        let isolate = |node: &Name| match is_random {
            true => Partition::IsolateOne,
            false => Partition::IsolateNode(node.clone()),
        };
        let target = match &named.target {
            FaultTarget::Nodes(Choice::Primary) => FaultTarget::Nodes(select(leader)),
            FaultTarget::Nodes(Choice::Replica) => FaultTarget::Nodes(select(&replica)),
            FaultTarget::Links(Partition::IsolatePrimary) => FaultTarget::Links(isolate(leader)),
            FaultTarget::Links(Partition::IsolateReplica) => FaultTarget::Links(isolate(&replica)),
            other => other.clone(),
        };
        *fault = named.with_target(target);
    });
}

fn faults_needing_leader(phase: &PhaseSpec) -> usize {
    phase.faults().iter().filter(|fault| fault.has_roles(&[])).count()
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use splitbrain_faults::FaultSpec;

    use super::*;

    #[test]
    fn without_a_leader_each_role_is_one_node_throughout_a_phase() {
        let nodes = ["n1", "n2", "n3"].map(Name::from);
        let (from, to) = (vec!["primary".into()], vec!["replicas".into()]);
        let faults = [
            FaultSpec::partition(Partition::OneWay { from, to }),
            FaultSpec::on_nodes("pause", Choice::Primary),
            FaultSpec::on_nodes("kill", Choice::Replica),
        ];
        let mut phase = PhaseSpec::of_faults(faults, Duration::from_secs(1));
        without_leader(&mut phase, &nodes[1], &nodes);
        let expected = "drop packets from n2 to n1 n3 and pause n2 and kill n1";
        assert_eq!(phase.display_name(&[]), expected);
    }
}
