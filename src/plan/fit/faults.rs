//! Validates a fault against a cluster.

use std::collections::BTreeSet;
use std::time::Duration;

use splitbrain_checkers::history::Name;

use super::{Cluster, Problems, Subject, count, cuts};
use crate::faults::{self, Capabilities, Choice, FaultSpec, FaultTarget, InvalidOption, NodeState};
use crate::plan::names::instead_of;
use crate::sandbox::hosts::is_clients;
use crate::support::duration;

/// Checks the fault at `place` (the number of its phase, and its own there) in a phase of that length.
pub fn check(
    place: (usize, usize),
    fault: &FaultSpec,
    phase: Duration,
    cluster: &Cluster,
    problems: &mut Problems,
) {
    let subject = Subject::Fault(place.0, place.1);
    let name = &fault.fault;
    let Some(known) = fault.kind() else {
        let names = faults::KINDS.iter().map(|fault| fault.name);
        return problems.add(subject, format!("unknown fault `{name}`"), instead_of(name, names));
    };
    let backend = if cluster.attached { Capabilities::ATTACHED } else { Capabilities::SANDBOX };
    if let Some(message) = backend.rejection(fault) {
        let accepted = "use `partition`, `pause` or `kill`, or a target that splitbrain starts";
        return problems.add(subject, message, accepted);
    }
    invalid_options(place, known.validate(&fault.options), problems);
    if fault.shape().is_some() && !fault.timing.rolling.is_zero() {
        let rolling = Subject::Option(place.0, place.1, "rolling".into());
        let accepted = "use several partitions with `from` and `for`";
        problems.add(rolling, "`partition` does not support `rolling`", accepted);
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
    if cluster.no_primary && fault.has_roles(cluster.nodes.as_deref().unwrap_or_default()) {
        let key = if fault.shape().is_some() { "isolate" } else { name };
        problems.add(
            subject.clone(),
            format!(
                "{} has no known leader, so `primary` and `replica` cannot be chosen",
                cluster.description
            ),
            format!("use `{key}: one` or a node name"),
        );
    }
    let Some(nodes) = &cluster.nodes else { return };
    let choice = match &fault.target {
        FaultTarget::Links(shape) => {
            cuts::check(place.0, place.1, shape, nodes, cluster.no_primary, problems);
            &Choice::All
        }
        FaultTarget::Nodes(choice) => {
            selection(&subject, fault, choice, nodes, problems);
            choice
        }
    };
    invalid_options(place, known.validate_for(choice, &fault.options, nodes), problems);
    let drawn = FaultSpec { drawn: nodes.clone(), ..fault.clone() };
    if let Some(last) = drawn.turns(phase).last().map(|turn| turn.from)
        && last >= phase
        && !phase.is_zero()
    {
        let (last, phase) = (duration::format(last), duration::format(phase));
        let message =
            format!("`{name}` would start after {last}, but the phase lasts only {phase}");
        problems.add(subject, message, format!("use a `for` longer than {last} for the phase"));
    }
}

fn invalid_options(place: (usize, usize), invalid: Vec<InvalidOption>, problems: &mut Problems) {
    for InvalidOption { option, message, accepted } in invalid {
        problems.add(Subject::Option(place.0, place.1, option.into()), message, accepted);
    }
}

/// Validates the nodes that a fault selects.
fn selection(
    subject: &Subject,
    fault: &FaultSpec,
    choice: &Choice,
    nodes: &[Name],
    problems: &mut Problems,
) {
    let name = &fault.fault;
    if let Choice::Nodes(names) = choice {
        let are_clients = |node: &Name| is_clients(node, nodes) && fault.names_clients(nodes);
        let words = || Choice::WORDS.iter().map(|(word, _)| *word);
        for node in names.iter().filter(|node| !nodes.contains(node) && !are_clients(node)) {
            problems.add(
                subject.clone(),
                format!("unknown node `{node}` in a cluster of {}", count(nodes)),
                instead_of(node, words().chain(nodes.iter().map(|node| &**node))),
            );
        }
        if names.iter().collect::<BTreeSet<_>>().len() < names.len() {
            let message = format!("`{name}` lists a node twice");
            problems.add(subject.clone(), message, "remove the duplicate");
        }
    } else if choice.pick(nodes, nodes.first()).is_empty() {
        let word = choice.word();
        let message = format!("`{name}: {word}` selects no node in a cluster of {}", count(nodes));
        problems.add(subject.clone(), message, format!("use `{name}: one`"));
    }
}
