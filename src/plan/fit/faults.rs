//! Whether a cluster can have a fault of nodes, as it was asked for.

use std::collections::BTreeSet;
use std::time::Duration;

use splitbrain_checkers::history::Name;

use super::{Cluster, Problems, Subject, count};
use crate::faults::{self, Capabilities, Choice, NodeState};
use crate::plan::model::NodeFault;
use crate::plan::names::instead_of;
use crate::support::duration;

/// Checks the fault at `place` (the number of its phase, and its own there) in a phase of that length.
pub fn check(
    place: (usize, usize),
    fault: &NodeFault,
    phase: Duration,
    cluster: &Cluster,
    problems: &mut Problems,
) {
    let subject = Subject::Fault(place.0, place.1);
    let name = &fault.fault;
    let Some(known) = faults::fault(name) else {
        let names = faults::FAULTS.iter().map(|fault| fault.name);
        return problems.add(subject, format!("unknown fault `{name}`"), instead_of(name, names));
    };
    let backend = if cluster.attached { Capabilities::ATTACHED } else { Capabilities::SANDBOX };
    if let Some(message) = backend.rejection(&fault.into()) {
        let accepted = "use `partition`, `pause` or `kill`, or a target that splitbrain starts";
        return problems.add(subject, message, accepted);
    }
    let there = |nodes: &Vec<Name>| known.validate_for(&fault.nodes, &fault.options, nodes);
    let there = cluster.nodes.as_ref().map(there).unwrap_or_default();
    for unfit in known.validate(&fault.options).into_iter().chain(there) {
        let told = Subject::Told(place.0, place.1, unfit.option.into());
        problems.add(told, unfit.message, unfit.accepted);
    }
    if cluster.forgets && known.leaves == NodeState::Ended {
        let target = &cluster.description;
        let message =
            format!("{target} keeps its data only in memory, so `{name}` always loses it");
        problems.add(subject.clone(), message, "use `pause`, `partition` or another target");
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
        let message = format!(
            "`{name}` has no effect on {target}: its nodes do not look each other up by name"
        );
        problems.add(subject.clone(), message, "use a target with `names: true`, or a `partition`");
    }
    if cluster.no_primary && fault.nodes.needs_primary() {
        problems.add(
            subject.clone(),
            format!(
                "{} has no known leader, so `primary` and `replica` cannot be chosen",
                cluster.description
            ),
            format!("use `{name}: one` or a node name"),
        );
    }
    let Some(nodes) = &cluster.nodes else { return };
    if let Choice::Nodes(names) = &fault.nodes {
        let words = || Choice::WORDS.iter().map(|(word, _)| *word);
        for node in names.iter().filter(|name| !nodes.contains(name)) {
            problems.add(
                subject.clone(),
                format!("unknown node `{node}` in a cluster of {}", count(nodes)),
                instead_of(node, words().chain(nodes.iter().map(|node| &**node))),
            );
        }
        if names.iter().collect::<BTreeSet<_>>().len() < names.len() {
            problems.add(
                subject.clone(),
                format!("`{name}` lists a node twice"),
                "remove the duplicate",
            );
        }
    } else if fault.nodes.pick(nodes, nodes.first()).is_empty() {
        let word = fault.nodes.word();
        let message = format!("`{name}: {word}` selects no node in a cluster of {}", count(nodes));
        problems.add(subject.clone(), message, format!("use `{name}: one`"));
    }
    let drawn = NodeFault { drawn: nodes.clone(), ..fault.clone() };
    if let Some((last, _)) = drawn.turns(phase).last()
        && *last >= phase
        && !phase.is_zero()
    {
        let (last, phase) = (duration::format(*last), duration::format(phase));
        let message =
            format!("`{name}` would start after {last}, but the phase lasts only {phase}");
        problems.add(subject, message, format!("use a `for` longer than {last} for the phase"));
    }
}
