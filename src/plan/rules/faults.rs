//! Validates a fault against a cluster.

mod networks;

use splitbrain_checkers::history::Name;
use splitbrain_checkers::register::CACHE;
use splitbrain_faults as faults;
use splitbrain_faults::{Capabilities, FaultSpec, InvalidOption, KINDS, NodeState};
use splitbrain_spec::{Check, WorkloadSpec};
use splitbrain_support::names::instead_of;

use super::{Cluster, Problems, Subject, nodes};

/// `place` is the number of the fault's phase and its position there.
pub fn check(
    place: (usize, usize),
    fault: &FaultSpec,
    workload: &WorkloadSpec,
    cluster: &Cluster,
    problems: &mut Problems,
) {
    let subject = Subject::Fault(place.0, place.1);
    let name = &fault.fault;
    let Some(known) = fault.kind() else {
        let names = faults::KINDS.iter().map(|fault| fault.name);
        return problems.add(subject, format!("unknown fault `{name}`"), instead_of(name, names));
    };
    let backend = match cluster.attached {
        true => Capabilities::attached(cluster.nodes.as_ref(), cluster.remote),
        false => Capabilities::SANDBOX,
    };
    if let Some(message) = backend.rejection(fault, cluster.selectable().unwrap_or_default()) {
        let accepted =
            "use `partition`, `pause` or `kill` on nodes, or a target that splitbrain starts";
        return problems.add(subject, message, accepted);
    }
    invalid_options(place, known.validate(&fault.options), problems);
    let hits_server = faults::process::of(&fault.options).is_none_or(|name| name == faults::SERVER);
    let is_supporting = |node: &Name| cluster.nodes.iter().any(|it| it.is_supporting(node));
    let named = fault.named_nodes();
    let hits_server = hits_server && (named.is_empty() || !named.iter().all(is_supporting));
    if known.is_for_database() && (cluster.lacks_driver() || named.iter().any(is_supporting)) {
        let message = format!("`{name}` applies only to the nodes of a driver");
        return problems.add(subject, message, "use `stop`, `restart` or `run` for other services");
    }
    let lacks_clients = |node: &&Name| {
        cluster.nodes.iter().any(|it| it.role(node).is_some() && !it.roles(node).clients)
    };
    if let Some(node) = named.iter().find(lacks_clients).filter(|_| fault.pauses_clients()) {
        let message = format!("`{name}` cannot affect `{node}`: it has no clients");
        return problems.add(subject, message, "a node with the role `clients`");
    }
    let allows_misses = workload.checks.contains(&Check::Model(CACHE.name));
    if cluster.forgets && !allows_misses && known.leaves == NodeState::Ended && hits_server {
        let target = &cluster.description;
        let mut message =
            format!("{target} keeps its data only in memory, so `{name}` always loses it");
        if cluster.may_keep_data {
            message += ". If it persists its data, use `--set keeps-data=true`";
        }
        problems.add(
            subject.clone(),
            message,
            "use `pause`, `partition` or another target, or allow misses with `check: [cache]`",
        );
    }
    let needs = known.needs(&fault.options);
    if needs.members && !cluster.members {
        let message = format!("{} does not support membership changes", cluster.description);
        problems.add(
            subject.clone(),
            message,
            "add `members` to the target file (etcd has an example), or use another fault",
        );
    }
    if needs.names && !cluster.names {
        let target = &cluster.description;
        let has_services = cluster.nodes.as_ref().is_some_and(|it| !it.services().is_empty());
        let message = if has_services {
            format!("`{name}` is not available for a target with services")
        } else {
            format!(
                "`{name}` has no effect on {target}: its nodes do not look each other up by name"
            )
        };
        problems.add(subject.clone(), message, "use a target with `names: true`, or a `partition`");
    }
    if cluster.no_primary && fault.has_roles(cluster.selectable().unwrap_or_default()) {
        let key = if fault.shape().is_some() { "isolate" } else { name };
        problems.add(
            subject.clone(),
            format!(
                "{} has no known leader, so `leader` and `follower` cannot be chosen",
                cluster.description
            ),
            format!("use `{key}: one` or a node name{}", explicit_forms(cluster)),
        );
    }
    if let Some(topology) = &cluster.nodes {
        nodes::check(place, fault, topology, cluster.no_primary, problems);
        networks::check(&subject, fault, topology, problems);
        let pods = topology.all().iter().zip(&cluster.pods);
        let mut selected = pods.filter(|(node, _)| fault.may_select(node, topology));
        if let Some(message) = selected.find_map(|(_, pod)| pod.rejection(known)) {
            problems.add(
                subject,
                message,
                "check the requirements in docs/existing-cluster.md, or use another fault",
            );
        }
    }
}

/// Continues a hint with the services that have the name of a role.
fn explicit_forms(cluster: &Cluster) -> String {
    let services = cluster.nodes.iter().flat_map(|topology| topology.services());
    let roles = services.filter(|(name, _)| faults::is_role(name, &[]));
    roles.map(|(name, _)| format!(", or `service:{name}` for that service")).collect()
}

pub fn invalid_options(
    place: (usize, usize),
    invalid: Vec<InvalidOption>,
    problems: &mut Problems,
) {
    for InvalidOption { option, message, accepted } in invalid {
        problems.add(Subject::Option(place.0, place.1, option.into()), message, accepted);
    }
}

/// What is meant by an unknown name.
pub fn instead_of_fault(name: &str) -> String {
    instead_of(name, KINDS.iter().map(|fault| fault.name))
}
