//! The same schedule for a cluster of fewer nodes.

use std::collections::BTreeMap;

use serde_json::Value;
use splitbrain_checkers::history::Name;
use splitbrain_faults::{Choice, FaultSpec, FaultTarget};
use splitbrain_spec::{Partition, PhaseSpec};

use super::shrink::{Case, set_remaining, without};

/// From the nodes that stay to their names in the smaller cluster.
type Names = BTreeMap<Name, Name>;

/// The case with so many nodes: those stay that faults single out most often, under the names that so
/// small a cluster has. What was done to the others alone is left out.
pub fn with_nodes(case: &Case, count: usize) -> Case {
    let mut singled_out: BTreeMap<Name, usize> = BTreeMap::new();
    for name in case.workload.faults().flat_map(named) {
        *singled_out.entry(name).or_default() += 1;
    }
    let mut kept: Vec<usize> = (0..case.nodes.len()).collect();
    kept.sort_by_key(|at| usize::MAX - singled_out.get(&case.nodes[*at]).unwrap_or(&0));
    kept.truncate(count);
    kept.sort_unstable();
    let nodes = case.nodes[..kept.len()].to_vec();
    let names = kept.into_iter().map(|at| case.nodes[at].clone()).zip(nodes.clone()).collect();

    let mut workload = case.workload.clone();
    workload.phases.iter_mut().for_each(|phase| rename(phase, &names, &case.nodes));
    let phases = workload.phases.iter().enumerate();
    let empty = phases.filter(|(_, phase)| phase.is_fault() && phase.faults().is_empty());
    let empty: Vec<usize> = empty.map(|(number, _)| number).collect();
    without(&mut workload, &empty);
    Case { workload, nodes, ..case.clone() }
}

/// The nodes that a fault singles out.
fn named(fault: &FaultSpec) -> Vec<Name> {
    match &fault.target {
        FaultTarget::Nodes(Choice::Nodes(nodes)) => nodes.clone(),
        FaultTarget::Nodes(_) => Vec::new(),
        FaultTarget::Links(shape) => cut_off(shape).into_iter().cloned().collect(),
    }
}

/// Of groups all but the largest.
fn cut_off(cut: &Partition) -> Vec<&Name> {
    let Partition::Groups(groups) = cut else { return cut.names() };
    let largest = groups.iter().enumerate().max_by_key(|(_, group)| group.len());
    let largest = largest.map(|(at, _)| at);
    let others = groups.iter().enumerate().filter(|(at, _)| Some(*at) != largest);
    others.flat_map(|(_, group)| group).collect()
}

fn rename(phase: &mut PhaseSpec, names: &Names, cluster: &[Name]) {
    let faults = phase.faults().iter().filter_map(|fault| renamed(fault, names, cluster)).collect();
    set_remaining(phase, faults);
}

/// `None` if the fault makes no sense without the nodes that are gone. Roles and `clients` stay.
fn renamed(fault: &FaultSpec, names: &Names, cluster: &[Name]) -> Option<FaultSpec> {
    let is_gone =
        |word: &str| cluster.iter().any(|it| it.as_str() == word) && !names.contains_key(word);
    let mut triggers = fault.timing.when.iter().chain(&fault.timing.until).map(|it| &it.event);
    if triggers.any(|it| it.node().is_some_and(|node| is_gone(node)))
        || matches!(fault.shape(), Some(Partition::IsolateNode(node) | Partition::Bridge(node)) if is_gone(node))
    {
        return None;
    }
    let mut fault = fault.map_names(|word| match is_gone(word) {
        true => Vec::new(),
        false => vec![names.get(word).cloned().unwrap_or_else(|| word.into())],
    });
    let has_target = match &mut fault.target {
        FaultTarget::Links(Partition::Groups(groups)) => {
            groups.retain(|group| !group.is_empty());
            groups.len() > 1
        }
        FaultTarget::Links(Partition::OneWay { from, to }) => !from.is_empty() && !to.is_empty(),
        FaultTarget::Nodes(Choice::Nodes(nodes)) => !nodes.is_empty(),
        _ => true,
    };
    let has_options = !fault.options.iter().any(|(_, value)| has_empty_list(value));
    (has_target && has_options).then_some(fault)
}

fn has_empty_list(value: &Value) -> bool {
    value.as_array().is_some_and(|items| items.is_empty() || items.iter().any(has_empty_list))
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use splitbrain_analysis::synthetic;
    use splitbrain_faults::TriggerEvent;

    use super::*;

    #[test]
    fn the_nodes_that_matter_stay() {
        let groups = |groups: &[&[&str]]| {
            let names = |group: &&[&str]| group.iter().map(|name| Name::from(*name)).collect();
            Partition::Groups(groups.iter().map(names).collect())
        };
        let cut = |cut| PhaseSpec::of_faults([FaultSpec::partition(cut)], Duration::from_secs(8));
        let mut workload = synthetic::consistent().plan.workload;
        workload.phases = vec![
            cut(groups(&[&["n1", "n4", "n3"], &["n2", "n5"]])),
            cut(Partition::IsolateNode("n5".into())),
            cut(Partition::IsolateNode("n4".into())),
            cut(Partition::IsolateNode("n4".into())),
            cut(Partition::IsolateNode("n1".into())),
        ];
        let nodes = (1..=5).map(|number| Name::from(format!("n{number}"))).collect();
        // n4 and n5 are hit twice, n1 and n2 once.
        let smaller = with_nodes(&Case::new(workload, nodes), 2);
        assert_eq!(smaller.nodes.join(" "), "n1 n2");
        let cuts: Vec<Partition> =
            smaller.workload.phases.iter().flat_map(PhaseSpec::shapes).collect();
        let isolate = |node: &str| Partition::IsolateNode(node.into());
        assert_eq!(
            cuts,
            [groups(&[&["n1"], &["n2"]]), isolate("n2"), isolate("n1"), isolate("n1")]
        );
        assert_eq!(smaller.workload.phases.len(), 4);
    }

    #[test]
    fn roles_stay_and_triggers_follow_their_node() {
        let cluster: Vec<Name> = ["n1", "n2", "n3"].map(Name::from).into();
        let names = Names::from([("n1".into(), "n1".into()), ("n3".into(), "n2".into())]);
        let kill = |nodes: &[&str], logs: &str| {
            let nodes = nodes.iter().map(|node| Name::from(*node)).collect();
            let mut fault = FaultSpec::on_nodes("kill", Choice::Nodes(nodes));
            let event = TriggerEvent::Log { pattern: "x".into(), node: Some(logs.into()) };
            fault.timing.when = Some(splitbrain_faults::Trigger::new(event, Duration::ZERO));
            fault
        };
        let rename = |fault| renamed(&fault, &names, &cluster);
        let expected = kill(&["primary", "n2"], "n2");
        assert_eq!(rename(kill(&["primary", "n2", "n3"], "n3")), Some(expected));
        assert_eq!(rename(kill(&["n1"], "n2")), None);
        assert_eq!(rename(kill(&["n2"], "n1")), None);
    }
}
