//! Validates the shape of a partition against the nodes of a cluster.

use std::collections::BTreeSet;

use splitbrain_checkers::history::Name;

use super::{Cluster, Problems, Subject, count, instead_of};
use crate::faults::partition::cut_links;
use crate::sandbox::hosts::is_clients;
use crate::spec::Partition;

/// Whether a partition makes sense for the nodes of the cluster.
pub(super) fn check(
    phase: usize,
    number: usize,
    partition: &Partition,
    nodes: &[Name],
    no_primary: bool,
    problems: &mut Problems,
) {
    let subject = Subject::Fault(phase, number);
    let (least, why) = match partition {
        Partition::Bridge(_) => (3, "it needs a node between two halves"),
        Partition::Ring | Partition::MajoritiesRing => {
            (4, "in a smaller ring all nodes are neighbours")
        }
        Partition::Minority => (3, "isolating a node would leave no majority"),
        _ => (2, "there is nothing to partition"),
    };
    if nodes.len() < least {
        problems.add(
            subject,
            format!("`{}` is not possible with {}: {why}", keyword(partition), count(nodes)),
            match nodes.len() {
                1 => "use more nodes, or a workload without partitions".to_string(),
                _ => format!(
                    "use at least {least} nodes, or another partition such as `{{ isolate: one }}`"
                ),
            },
        );
        return;
    }
    let words: &[&str] = match partition {
        Partition::IsolateNode(_) if no_primary => &["one"],
        Partition::IsolateNode(_) => &["one", "primary", "replica"],
        _ if no_primary => &[],
        Partition::Bridge(_) => &["primary", "replica"],
        _ => &["primary", "replica", "replicas"],
    };
    let before = problems.0.len();
    for (position, name) in partition.names().into_iter().enumerate() {
        if !nodes.contains(name) && !is_clients(name, nodes) {
            problems.add(
                Subject::Node(phase, number, position),
                format!("unknown node `{name}` in a cluster of {}", count(nodes)),
                instead_of(name, words.iter().copied().chain(nodes.iter().map(|node| &**node))),
            );
        }
    }
    match partition {
        Partition::GroupsRandom(count) if !(2..=nodes.len()).contains(count) => problems.add(
            Subject::Fault(phase, number),
            format!("cannot partition {} with `groups: {count}`", self::count(nodes)),
            format!("2 to {} groups", nodes.len()),
        ),
        Partition::Groups(groups) if problems.0.len() == before => {
            groups_cover(phase, number, groups, nodes, problems);
        }
        Partition::OneWay { from, to } => one_way(phase, number, from, to, problems),
        _ => {}
    }
    if problems.0.len() == before
        && !partition.names().is_empty()
        && let Err(error) = cut_links(partition, &[], nodes, None)
    {
        problems.add(subject, error.to_string(), "see `splitbrain list faults` for examples");
    }
}

/// What cuts off several nodes together, of which `isolate` takes one.
pub fn instead_of_isolating(several: &[Name], cluster: &Cluster) -> String {
    let three = || (1..=3).map(|number| Name::from(format!("n{number}"))).collect();
    let nodes = cluster.nodes.as_ref().map_or_else(three, |nodes| nodes.all().to_vec());
    let (cut_off, others): (Vec<&str>, Vec<&str>) = nodes
        .iter()
        .map(|node| &**node)
        .partition(|node| several.iter().any(|name| **name == **node));
    if cut_off.len() < 2 || others.is_empty() {
        return "a single node".to_string();
    }
    let (cut_off, others) = (cut_off.join(", "), others.join(", "));
    format!("use `groups: [[{cut_off}], [{others}]]` to isolate several nodes")
}

/// Every node has to be in exactly one of at least two groups.
fn groups_cover(
    phase: usize,
    number: usize,
    groups: &[Vec<Name>],
    nodes: &[Name],
    problems: &mut Problems,
) {
    let mut seen = BTreeSet::new();
    for (position, name) in groups.iter().flatten().enumerate() {
        if !seen.insert(name) {
            problems.add(
                Subject::Node(phase, number, position),
                format!("{name} appears twice in `groups`"),
                "every node in exactly one group",
            );
        }
    }
    let missing: Vec<&str> =
        nodes.iter().filter(|node| !seen.contains(node)).map(|node| &**node).collect();
    if !missing.is_empty() {
        problems.add(
            Subject::Fault(phase, number),
            format!("`groups` does not include {}", missing.join(", ")),
            "every node in exactly one group",
        );
    }
    if groups.len() < 2 {
        problems.add(
            Subject::Fault(phase, number),
            "a single group is not a partition",
            "at least two groups, such as `[[n1], [n2, n3]]`",
        );
    }
}

/// No node is on both sides or named twice.
fn one_way(phase: usize, number: usize, from: &[Name], to: &[Name], problems: &mut Problems) {
    let mut seen = BTreeSet::new();
    for (position, name) in from.iter().chain(to).enumerate() {
        if !seen.insert(name) {
            problems.add(
                Subject::Node(phase, number, position),
                format!("{name} appears twice in the partition"),
                "each node on at most one side",
            );
        }
    }
}

fn keyword(partition: &Partition) -> &'static str {
    match partition {
        Partition::IsolateOne
        | Partition::IsolatePrimary
        | Partition::IsolateReplica
        | Partition::IsolateNode(_) => "isolate",
        Partition::Minority => "minority",
        Partition::HalvesRandom => "halves",
        Partition::Groups(_) | Partition::GroupsRandom(_) => "groups",
        Partition::Bridge(_) => "bridge",
        Partition::Ring => "ring",
        Partition::MajoritiesRing => "majorities-ring",
        Partition::OneWay { .. } => "one-way",
    }
}
