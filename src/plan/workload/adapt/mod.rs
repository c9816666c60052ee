//! Built-in workloads adapt to the target: they do without compare-and-set, a leader, `remove` or
//! several keys where the target lacks them. In a workload file, only omitted fields adapt.

pub mod audit;
pub mod default_rate;
pub mod partition_length;
pub mod scale;
pub mod served_rate;
pub mod services;

use splitbrain_checkers::history::{Function, Name};

use super::{Draft, fault_flag, maelstrom};
use crate::document::source::Source;
use crate::faults::{Choice, FaultSpec, FaultTarget, Roles};
use crate::plan::rules::{Cluster, Subject};
use crate::plan::yaml::fields::Reader;
use crate::spec::{Check, Partition, PhaseSpec, RunSpec, WorkloadSpec};

const REMOVE: &str = "remove";

/// Replaces what the target does not support.
pub fn to_target(draft: &mut Draft, cluster: &Cluster, is_built_in: bool) {
    let may_change = |subject| is_built_in || !draft.places.contains_key(&subject);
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
    if !is_built_in {
        return;
    }
    let supports = |function| cluster.operations.as_ref().map(|all| all.contains(&function));
    if (supports(Function::Write), supports(Function::Cas)) == (Some(true), Some(false))
        && let Some(weight) = workload.operations.remove(&Function::Cas)
    {
        // A cas counts as a write, so the ratio of reads to writes is kept.
        *workload.operations.entry(Function::Write).or_default() += weight;
    }
    if let Some(nodes) = cluster.selectable().filter(|nodes| !nodes.is_empty())
        && cluster.no_primary
    {
        let node = &nodes[(draft.seed % nodes.len() as u64) as usize];
        workload.phases.iter_mut().for_each(|phase| without_leader(phase, node, nodes));
    }
}

/// Adds `durable` to a built-in workload with a `settle` phase. One with a `promise` is about that promise,
/// and gets it only if `--fault` has `replaced` its faults with some that end nodes.
pub fn durability(draft: &mut Draft, is_built_in: bool, replaced: bool) {
    let workload = &mut draft.workload;
    let is_wanted = workload.promise.is_none() || replaced && workload.ends_nodes();
    if is_built_in
        && is_wanted
        && workload.is_durable_by_default()
        && !workload.checks.contains(&Check::Durable)
    {
        workload.checks.push(Check::Durable);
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
        *fault = FaultSpec { target, ..named };
    });
}

fn faults_needing_leader(phase: &PhaseSpec) -> usize {
    phase.faults().iter().filter(|fault| fault.has_roles(&[])).count()
}

impl RunSpec {
    /// Whether the run is about durability, so that `durable` must be decided: it is the only check, or a
    /// fault ends nodes and the check is not incidental.
    pub fn tests_durability(&self) -> bool {
        self.workload.checks == [Check::Durable]
            || self.workload.ends_nodes() && !self.is_durable_incidental()
    }

    /// Whether the workload gets `durable` only for being built in: its file does not list the check, and
    /// its faults are its own.
    fn is_durable_incidental(&self) -> bool {
        let written = || super::read_built_in(&self.request.workload, self.seed);
        self.request.fault.is_empty()
            && written().is_some_and(|it| !it.workload.checks.contains(&Check::Durable))
    }

    /// One line that says how the built-in workload was adapted to the target; `None` if it was not.
    ///
    /// It is derived from the plan alone, so a stored plan gives the same line.
    pub fn adaptation(&self) -> Option<String> {
        let mut draft = super::read_built_in(&self.request.workload, self.seed)?;
        if self.target.is_maelstrom() {
            maelstrom::borrow_clients(&mut draft.workload, &self.request);
        }
        let faults: Vec<_> = self.request.fault.iter().map(|text| (text.clone(), 0..0)).collect();
        fault_flag::put(&Reader::new(&Source::new("--fault", "")), &faults, &mut draft, false);
        let uses_leader = |workload: &WorkloadSpec| {
            workload.phases.iter().any(|phase| faults_needing_leader(phase) > 0)
        };
        let (written, planned) = (&draft.workload, &self.workload);
        let (mut reasons, mut uses) = (Vec::new(), Vec::new());
        let is_dropped = |function| {
            written.operations.contains_key(&function)
                && !planned.operations.contains_key(&function)
        };
        if self.target.driver.is_none() {
            let (target, workload) = (&self.target.name, &planned.name);
            return Some(format!("{target} has no driver, so only the faults of `{workload}` run"));
        }
        if is_dropped(Function::from_name(REMOVE)) {
            reasons.push("grow-only sets");
            uses.push("no `remove`");
        }
        if written.keys > planned.keys && self.target.types.is_keyless(planned.data_type) {
            reasons.push("no keys");
            uses.push("a single object");
        }
        if is_dropped(Function::Cas) {
            reasons.push("no compare-and-set");
            uses.push("`write` instead of `cas`");
        }
        if uses_leader(written) && !uses_leader(planned) {
            reasons.push("no known leader");
            uses.push(match self.rotates_leader() {
                true => "every node in turn instead of the leader",
                false => "a random node instead of the leader",
            });
        }
        let (target, workload) = (&self.target.name, &planned.name);
        let (has, uses) = (enumerate(&reasons), enumerate(&uses));
        let note = format!("{target} has {has}, so `{workload}` uses {uses}");
        (!reasons.is_empty()).then_some(note).or_else(|| maelstrom::adaptation(self))
    }
}

/// `a`, `a and b`, `a, b and c`.
fn enumerate(items: &[&str]) -> String {
    match items {
        [others @ .., last] if !others.is_empty() => format!("{} and {last}", others.join(", ")),
        _ => items.concat(),
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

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
        assert_eq!(phase.faults_in_words(), expected);
    }
}
