//! Validates the `admin` faults of a workload against the operations of the target.

use std::collections::BTreeMap;

use splitbrain_checkers::history::Name;
use splitbrain_faults::kinds::admin::{ADMIN, OPERATION, TO, TRANSFER_LEADER};
use splitbrain_faults::{Choice, FaultSpec, FaultTarget, Role, Spelling};
use splitbrain_spec::cluster::admin::takes_successor;
use splitbrain_spec::{TargetSpec, WorkloadSpec};
use splitbrain_support::names::instead_of;

use super::{Cluster, Problem, Subject};

/// What the validation of a workload needs to know about an operation.
#[derive(Debug, Clone)]
pub struct Declared {
    pub node: Option<Choice>,
    pub takes_successor: bool,
}

/// The operations of a stored plan.
pub fn declared_in(target: &TargetSpec) -> BTreeMap<String, Declared> {
    let declared = |(name, commands): (String, BTreeMap<Name, String>)| {
        let takes_successor = commands.values().any(|command| takes_successor(command));
        (name, Declared { node: None, takes_successor })
    };
    target.admin.clone().into_iter().map(declared).collect()
}

/// The operation of a fault, if it is an `admin` fault.
fn operation_of(fault: &FaultSpec) -> Option<String> {
    fault.options.text(OPERATION).filter(|_| fault.fault == ADMIN.name)
}

/// The operations that a workload uses.
pub fn used(workload: &WorkloadSpec) -> Vec<String> {
    workload.faults().filter_map(operation_of).collect()
}

/// Gives each `admin` fault without `node` the recipe's default, or else the leader if there is one.
pub fn fill_in_nodes(workload: &mut WorkloadSpec, cluster: &Cluster) {
    let no_nodes = FaultTarget::Nodes(Choice::Nodes(Vec::new()));
    for phase in &mut workload.phases {
        phase.change_faults(|fault| {
            if fault.fault == ADMIN.name && fault.target == no_nodes {
                let declared = operation_of(fault).and_then(|name| cluster.admin.get(&name));
                let usual = if cluster.no_primary { Choice::One } else { Choice::Primary };
                let nodes = declared.and_then(|it| it.node.clone()).unwrap_or(usual);
                fault.target = FaultTarget::Nodes(nodes);
            }
        });
    }
}

/// The `admin` faults that the target does not support.
pub fn problems(workload: &WorkloadSpec, cluster: &Cluster) -> Vec<Problem> {
    // An existing cluster rejects `admin` as a whole.
    let Some(nodes) = cluster.database().filter(|_| !cluster.attached) else {
        return Vec::new();
    };
    let mut problems = Vec::new();
    for (number, phase) in workload.phases.iter().enumerate() {
        for (position, fault) in phase.faults().iter().enumerate() {
            if let Some((option, message, accepted)) = problem(fault, cluster, nodes) {
                let subject = Subject::Option(number, position, option.into());
                problems.push(Problem { subject, message, accepted });
            }
        }
    }
    problems
}

/// The offending option, the message and the hint.
fn problem(
    fault: &FaultSpec,
    cluster: &Cluster,
    nodes: &[Name],
) -> Option<(&'static str, String, String)> {
    let (name, target) = (operation_of(fault)?, &cluster.description);
    let Some(declared) = cluster.admin.get(&name) else {
        let accepted = match cluster.admin.is_empty() {
            true => "add an `admin` section to the target file, or use `run`".into(),
            false => instead_of(&name, cluster.admin.keys().map(String::as_str)),
        };
        let message = format!("{target} does not support the admin operation `{name}`");
        return Some((OPERATION, message, accepted));
    };
    if name != TRANSFER_LEADER {
        return None;
    }
    if cluster.no_primary {
        let message = format!("{target} has no known leader, so a transfer cannot be verified");
        return Some((OPERATION, message, "use another operation".into()));
    }
    let to = fault.options.text(TO)?;
    if !declared.takes_successor {
        let message = format!("{target} elects the next leader itself, so `to` is not supported");
        return Some((TO, message, "remove `to`".into()));
    }
    if let Some(role) = Role::in_plan(&to, nodes) {
        let is_follower =
            role == Role::Follower || role == Role::Leader && fault.timing.fixed_roles;
        let message =
            format!("`to: {}` does not select one follower", role.word(Spelling::Display));
        return (!is_follower).then(|| (TO, message, "`to: follower` or a node name".into()));
    }
    let is_known = nodes.iter().any(|node| node.as_str() == to);
    let known = nodes.iter().map(Name::as_str);
    (!is_known).then(|| (TO, format!("unknown node `{to}`"), instead_of(&to, known)))
}
