//! Advice for a workload that the target does not support: a setting with which it does, more nodes, or
//! another built-in workload.

use std::collections::BTreeMap;

use splitbrain_spec::{NodeRole, PhaseSpec, Topology, WorkloadSpec, built_in};

use crate::arguments::Arguments;
use crate::cluster::recipe::{Recipe, range};
use crate::registry::Registry;
use crate::rules::{self, Cluster, Problem, Subject, Unclear};
use crate::workload::{self, adapt};
use crate::yaml::fields::Reader;

/// Whether the target lacks the workload's data type or one of its operations.
pub fn is_unsupported(problem: &Problem) -> bool {
    matches!(problem.subject, Subject::Type | Subject::Operation(_))
}

/// Names the values of single settings with which the target supports the workload's data type and
/// operations; `None` if there are none. The driver of `recipe` must not have been asked yet.
pub fn other_settings(
    workload: &WorkloadSpec,
    recipe: &Recipe,
    settings: &BTreeMap<String, String>,
    arguments: &Arguments,
    registry: &Registry,
) -> Option<String> {
    let supports = |name: &str, value: &str| {
        let (mut recipe, mut settings) = (recipe.clone(), settings.clone());
        settings.insert(name.to_string(), value.to_string());
        let errors = Reader::new(&arguments.source);
        recipe.refuse_combinations(&errors, arguments, &settings);
        recipe.ask_driver(&errors, registry, &settings);
        let problems =
            rules::problems(workload, Unclear::default(), &recipe.cluster("", &settings));
        errors.into_mistakes().is_empty() && !problems.iter().any(is_unsupported)
    };
    let option = |(name, values): (&String, &Vec<String>)| {
        let values = values
            .iter()
            .map(String::as_str)
            .filter(|value| !range::is_range(value) && supports(name, value));
        let values: Vec<&str> = values.collect();
        (!values.is_empty()).then(|| format!("`--set {name}={}`", values.join("|")))
    };
    let options: Vec<String> = recipe.settings.iter().filter_map(option).collect();
    (!options.is_empty()).then(|| format!("use {}, which supports it", options.join(" or ")))
}

/// For an existing cluster of which only one address is listed: advises to list the others, in the problems that
/// this would solve. Returns the advice if there are such problems.
pub fn more_nodes(
    workload: &WorkloadSpec,
    cluster: &Cluster,
    problems: &mut [Problem],
) -> Option<String> {
    const ADVICE: &str = "list the address of every node, or add `--discover`";
    let is_listed = cluster.attached && !cluster.is_containerized;
    let [only] = cluster.nodes.as_ref().filter(|_| is_listed)?.all() else { return None };
    let names = (2..=5).map(|number| format!("n{number}").into()).filter(|name| name != only);
    let nodes = std::iter::once(only.clone()).chain(names).map(|it| (it, NodeRole::Database, None));
    let larger = Cluster { nodes: Some(Topology::new(nodes)), ..cluster.clone() };
    let remaining = rules::problems(workload, Unclear::default(), &larger);
    let own = rules::problems(workload, Unclear::default(), cluster);
    let mut advice = None;
    for problem in problems {
        let is_in = |others: &[Problem]| others.iter().any(|it| it.subject == problem.subject);
        if is_in(&own) && !is_in(&remaining) {
            problem.accepted = ADVICE.into();
            advice = Some(ADVICE.into());
        }
    }
    advice
}

/// Names the most similar built-in workload that the target supports; `None` if it supports none.
pub fn other_workload(asked: &WorkloadSpec, cluster: &Cluster) -> Option<String> {
    let names = built_in::for_any_target().map(|(name, _)| *name);
    let supported = names.filter(|name| built_in::is_listed(name)).filter_map(|name| {
        let mut draft = workload::read_built_in(name, 0)?;
        if draft.workload.upgrades() != asked.upgrades() {
            return None;
        }
        adapt::to_target(&mut draft, cluster);
        adapt::roles(&mut draft, cluster);
        let workload = draft.workload;
        rules::problems(&workload, Unclear::default(), cluster).is_empty().then_some(workload)
    });
    // Of equally similar ones the first.
    let best = supported.min_by_key(|other| std::cmp::Reverse(similarity(asked, other)))?;
    Some(format!("use the workload `{}`, which this target supports", best.name))
}

/// One message for all problems of a built-in workload, whose text the user cannot edit.
pub fn summary(workload: &WorkloadSpec, problems: &[Problem]) -> String {
    let mut reasons: Vec<&str> = Vec::new();
    for problem in problems {
        if !reasons.contains(&&*problem.message) {
            reasons.push(&problem.message);
        }
    }
    format!("cannot run `{}`: {}", workload.name, reasons.join("; "))
}

/// Whether two workloads have the same data type, and how many operations and partitions they share.
fn similarity(one: &WorkloadSpec, other: &WorkloadSpec) -> (bool, usize) {
    let operations =
        one.operations.keys().filter(|function| other.operations.contains_key(function));
    let partitions = one.phases.iter().map(PhaseSpec::shapes).filter(|partitions| {
        !partitions.is_empty() && other.phases.iter().any(|phase| phase.shapes() == *partitions)
    });
    (one.data_type == other.data_type, operations.count() + partitions.count())
}
