use std::time::Duration;

use splitbrain_faults::Timing;
use splitbrain_targets::members::{Replication, Roles};

use super::*;
use crate::cluster::health::{NodeHealth, NodeReport};
use crate::sample;

/// Three nodes, of which n1 is the primary. Each has this hazard.
fn plan(disruptions: &'static [Disruption], scope: Scope) -> RunSpec {
    let mut plan = sample::of_three_nodes();
    for node in plan.target.nodes.all_names() {
        let replication =
            if node.as_str() == "n1" { Replication::Primary } else { Replication::Running };
        let report = NodeReport {
            roles: Roles::NON_VOTER,
            replication: Some(replication),
            position: None,
            own_log: None,
            streams: Vec::new(),
            is_filtered: false,
            other_slots: Vec::new(),
            delay: None,
            peers: 2,
            supporting: 0,
        };
        plan.target.survey.hazards.push(Hazard::new(
            &node,
            disruptions,
            scope,
            "it forgets",
            "set x",
        ));
        plan.target.survey.health.0.insert(node, NodeHealth::Reported(report));
    }
    plan
}

/// A kind and its nodes, as in `kill primary` or `partition n2`.
fn fault(text: &str) -> FaultSpec {
    let (kind, nodes) = text.split_once(' ').unwrap();
    let word = Choice::WORDS.into_iter().find(|(word, _)| *word == nodes);
    match (kind, word.map_or_else(|| Choice::Nodes(vec![nodes.into()]), |(_, choice)| choice)) {
        ("partition", Choice::Primary) => FaultSpec::partition(Partition::IsolatePrimary),
        ("partition", Choice::Replica) => FaultSpec::partition(Partition::IsolateReplica),
        ("partition", _) => FaultSpec::partition(Partition::IsolateNode(nodes.into())),
        (_, choice) => FaultSpec::on_nodes(kind, choice),
    }
}

/// The nodes that would be damaged. Commas separate the phases, and `+` the faults of one phase.
fn damaged(plan: &RunSpec, schedule: &str, foresight: Foresight) -> String {
    let phases =
        Vec::from_iter(schedule.split(", ").map(|it| Vec::from_iter(it.split(" + ").map(fault))));
    let harms = plan.harms(&Vec::from_iter(phases.iter().map(Vec::as_slice)), foresight);
    let nodes = BTreeSet::from_iter(harms.iter().map(|it| it.hazard.node.as_str()));
    Vec::from_iter(nodes).join(" ")
}

#[test]
fn a_replica_is_safe_only_while_no_fault_can_promote_it() {
    let mut plan = plan(&[Disruption::Crash], Scope::Primary);
    for (schedule, expected) in [
        ("kill primary", "n1"),
        ("kill n1", "n1"),
        ("kill one", "n1"),
        ("kill all", "n1"),
        ("stop primary, restart all, delete-pod all, pause primary, partition primary", ""),
        ("kill replica, kill n2, partition replica, partition n3", ""),
        ("partition primary, kill n2", "n2"),
        ("kill n3 + pause n1", "n3"),
    ] {
        assert_eq!(damaged(&plan, schedule, Foresight::Complete), expected, "{schedule}");
    }
    assert_eq!(damaged(&plan, "kill n2", Foresight::Repeated), "n2");
    assert_eq!(damaged(&plan, "kill n2", Foresight::Examples), "n1 n2 n3");
    plan.target.traits.failover = Some(false);
    assert_eq!(damaged(&plan, "partition primary, kill n2", Foresight::Repeated), "");
}

#[test]
fn every_node_counts_if_the_roles_are_unknown() {
    let mut plan = plan(Disruption::EXITS, Scope::Primary);
    plan.target.survey.health.0.clear();
    assert_eq!(damaged(&plan, "stop n2", Foresight::Complete), "n2");
}

#[test]
fn a_lost_quorum_takes_that_many_nodes_in_one_phase() {
    let plan = plan(Disruption::EXITS, Scope::AtLeast(2));
    let is_safe = |schedule| damaged(&plan, schedule, Foresight::Complete).is_empty();
    assert!(is_safe("kill n1, stop n2, kill minority, kill one + pause all"));
    assert!(!is_safe("kill n1 + stop n2") && !is_safe("kill majority") && !is_safe("restart all"));
    let timing = Timing { rolling: Duration::from_secs(5), ..Timing::default() };
    assert_eq!(plan.harms(&[&[fault("restart all").with_timing(timing)]], Foresight::Complete), []);
}

#[test]
fn a_fault_of_the_clients_interrupts_no_replication() {
    let plan = plan(Disruption::ALL, Scope::AtLeast(1));
    assert_eq!(damaged(&plan, "partition clients, pause-clients all", Foresight::Complete), "");
    assert_ne!(damaged(&plan, "partition replica", Foresight::Complete), "");
}

#[test]
fn the_rejection_has_each_fix_once_and_only_the_flag_lifts_it() {
    let (mut plan, kill) = (plan(Disruption::EXITS, Scope::Node), [fault("kill all")]);
    plan.request.overrides.consent.force = true;
    let expected = "`kill` could damage this cluster:\n  n1, n2 and n3: it forgets\nhelp: set x";
    assert_eq!(rejection(&plan.harms(&[&kill], Foresight::Complete)).unwrap(), expected);
    plan.request.overrides.consent.allow_damage = true;
    assert_eq!(rejection(&plan.harms(&[&kill], Foresight::Complete)), None);
}
