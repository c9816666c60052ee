//! Workloads with `adapt` adapt to the target; others and explicit faults do not.

use std::collections::BTreeMap;

use splitbrain_checkers::history::Function;
use splitbrain_faults::{Choice, FaultTarget};
use splitbrain_spec::{Check, Partition, RunRequest, RunSpec};

use super::super::{Able, Mistakes, Registry, load_spec, plan_file};
use super::{TARGET, WORKLOAD, built_in, load_texts, registry, with};

fn without_cas() -> String {
    with(TARGET, "[read, write, cas]", "[read, write]")
}

fn leaderless(target: &str) -> String {
    with(target, "nodes: 3", "nodes: 3\nprimary: false")
}

fn plan(workload: &str, target: &str, faults: &[&str]) -> Result<RunSpec, Mistakes> {
    let request = RunRequest {
        workload: workload.into(),
        target: "store".into(),
        fault: faults.iter().map(ToString::to_string).collect(),
        ..RunRequest::default()
    };
    load_spec(&request, &registry(&[("store", target)]))
}

#[track_caller]
fn good(workload: &str, target: &str, faults: &[&str]) -> RunSpec {
    plan(workload, target, faults).unwrap_or_else(|errors| panic!("{workload}: {errors}"))
}

#[test]
fn register_workloads_run_without_cas_and_without_a_leader() {
    let target = leaderless(&without_cas());
    for (name, uses_cas, uses_leader) in [
        ("register", true, true),
        ("kill", true, true),
        ("pause", true, true),
        ("clock-jump", true, true),
        ("failover", true, true),
        ("failover-three-times", true, true),
        ("permissions", true, true),
        ("power-cut", true, false),
        ("hunt", true, false),
        ("slow-links", true, false),
        ("single", true, false),
        ("inventory", false, true),
        ("cost", false, false),
        ("register-without-cas", false, true),
    ] {
        let plan = good(name, &target, &[]);
        let line = plan.adaptation().unwrap_or_default();
        let says =
            (line.contains("`write` instead of `cas`"), line.contains("instead of the leader"));
        assert_eq!(says, (uses_cas, uses_leader), "{name}: {line}");
        let replayed = plan_file::parse("plan.yaml", &plan_file::to_yaml(&plan).unwrap()).unwrap();
        assert_eq!(replayed.adaptation(), plan.adaptation(), "{name}");
        assert_eq!(good(name, TARGET, &[]).adaptation(), None, "{name}");
    }
}

#[test]
fn only_what_the_target_lacks_is_replaced() {
    let plan = good("kill", &without_cas(), &[]);
    let weights = BTreeMap::from([(Function::Read, 5), (Function::Write, 5)]);
    assert_eq!(plan.workload.operations, weights);
    assert_eq!(plan.workload.phases[1].faults()[0].target, FaultTarget::Nodes(Choice::Primary));
    let line = "store has no compare-and-set, so `kill` uses `write` instead of `cas`";
    assert_eq!(plan.adaptation().as_deref(), Some(line));

    let workload = good("kill", &leaderless(TARGET), &[]).workload;
    assert_eq!(workload.operations[&Function::Cas], 2);
    assert_eq!(workload.phases[1].faults()[0].target, FaultTarget::Nodes(Choice::One));
}

#[test]
fn simultaneous_faults_of_the_leader_still_hit_the_same_node() {
    let phase = &good("clock-jump", &leaderless(TARGET), &[]).workload.phases[3];
    let [Partition::IsolateNode(isolated)] = &phase.shapes()[..] else { panic!("{phase:?}") };
    assert_eq!(phase.faults()[1].target, FaultTarget::Nodes(Choice::Nodes(vec![isolated.clone()])));
}

#[test]
fn a_fault_on_the_command_line_is_adapted_only_if_it_names_no_node() {
    let target = leaderless(&without_cas());
    let line = |fault| good("register", &target, &[fault]).adaptation().expect(fault);
    assert!(line("power-cut: all").ends_with("uses `write` instead of `cas`"));
    assert!(line("kill").ends_with("a random node instead of the leader"));
    let errors = plan("register", &target, &["kill: primary"]).unwrap_err().to_string();
    assert!(errors.contains("`kill: one`"), "{errors}");
}

#[test]
fn the_default_operations_suit_a_target_without_cas() {
    let load = |field: &str| {
        let file = format!("type: register\nphases: [healthy: 3s]\n{field}");
        load_texts(&file, &without_cas(), &[], None)
    };
    let operations = load("").unwrap().workload.operations;
    assert_eq!(Vec::from_iter(operations.into_keys()), [Function::Read, Function::Write]);
    assert!(load("operations: [read, write, cas]").is_err());
}

#[test]
fn a_file_is_adapted_only_with_adapt() {
    for target in [without_cas(), leaderless(TARGET)] {
        for (field, is_accepted) in [("adapt: true", true), ("adapt: false", false), ("", false)] {
            let file = with(built_in("kill"), "adapt: true", field);
            assert_eq!(load_texts(&file, &target, &[], None).is_ok(), is_accepted, "{field}");
        }
    }
}

#[test]
fn invalid_uses_of_adapt_and_maelstrom_workload_are_rejected() {
    for (fields, phase, expected) in [
        ("adapt: audti", "healthy: 9s", "did you mean `audit`"),
        ("adapt: audit", "healthy: 9s, rate: 5/s", "its own `rate`"),
        ("adapt: audit", "restart: [n1, n2], rolling: 2s, for: 9s", "support `rolling`"),
        ("adapt: audit\nawait-recovery: false", "healthy: 9s", "support `await-recovery"),
        ("maelstrom-workload: lin-kw", "healthy: 9s", "did you mean `lin-kv`"),
        ("maelstrom-workload: g-set", "healthy: 9s", "use `type: set`"),
    ] {
        let file = format!("type: register\n{fields}\nphases: [{{ {phase} }}, {{ settle: 3s }}]");
        let errors = load_texts(&file, TARGET, &[], None).unwrap_err().to_string();
        assert!(errors.contains(expected), "{errors}");
    }
}

/// Plans a built-in workload, or the text of a workload file.
fn plan_text(workload: &str, faults: &[&str], registry: &Registry) -> Result<RunSpec, Mistakes> {
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(file.path(), workload).unwrap();
    let path = file.path().to_string_lossy().into_owned();
    let request = RunRequest {
        workload: if workload.contains(':') { path } else { workload.into() },
        target: "store".into(),
        fault: faults.iter().map(ToString::to_string).collect(),
        ..RunRequest::default()
    };
    load_spec(&request, registry)
}

#[test]
fn loss_and_divergence_are_looked_for_whatever_the_workload_lists() {
    let listing = |checks: &str| with(WORKLOAD, "linearizable, convergent, available", checks);
    let files = ["linearizable", "durable", "eventual", "monotonic-reads"].map(listing);
    for workload in files.iter().map(String::as_str).chain(["register", "session"]) {
        let plan = plan_text(workload, &["pause: one"], &registry(&[("store", TARGET)])).unwrap();
        assert!(plan.judged_checks().contains(&Check::Durable), "{workload}");
        assert!(plan.has_canaries() && plan.decisions.tracks_loss, "{workload}");
    }
}

#[test]
fn a_single_grow_only_set_changes_defaults_but_not_explicit_fields() {
    let types = ["set", "grow-only-set", "keyless-set"].map(String::from).to_vec();
    let able = Able { operations: Vec::new(), types, primary: true };
    let registry =
        Registry { check_section: &|_, _, _| Ok(able.clone()), ..registry(&[("store", TARGET)]) };
    let file = "type: set\nphases: [{ healthy: 3s }, { settle: 3s }]\n";
    for workload in ["set", file] {
        let workload = plan_text(workload, &[], &registry).unwrap().workload;
        assert_eq!((workload.keys, workload.writes_per_key), (1, None));
        assert!(!workload.operations.contains_key(&Function::from_name("remove")));
    }
    let line = plan_text("set", &[], &registry).unwrap().adaptation().unwrap();
    assert!(line.ends_with("uses no `remove` and a single object"), "{line}");
    for field in ["keys: 2", "writes-per-key: 9", "operations: { add: 1, remove: 1, read: 1 }"] {
        assert!(plan_text(&format!("{file}{field}"), &[], &registry).is_err(), "{field}");
    }
}

#[test]
fn an_unknown_leader_is_isolated_by_isolating_every_node() {
    let target = leaderless(TARGET);
    let own = "type: register\nphases: [{ healthy: 2s }, { partition: { isolate: primary }, for: 9s, \
        rate: 70/s }, { settle: 5s }]";
    let own = load_texts(own, &target, &[], None).unwrap();
    assert_eq!(own.workload.rate_in(5), Some(70.0));
    let by_flag = good("register", &target, &["partition: { isolate: primary }"]);
    for plan in [own, by_flag, good("register", &target, &[]), good("lock", &target, &[])] {
        let shapes = Vec::from_iter(plan.workload.faults().filter_map(|it| it.shape().cloned()));
        assert_eq!(shapes, ["n1", "n2", "n3"].map(|node| Partition::IsolateNode(node.into())));
        assert!(plan.adaptation().unwrap().contains("every node in turn"));
    }
}

#[test]
fn a_partition_without_sides_asks_for_no_cap_verdict() {
    for (shape, expected) in [
        ("bridge: n2", false),
        ("one-way: { from: primary, to: replica }", false),
        ("isolate: replica", true),
        ("halves: random", true),
    ] {
        let plan = good("register", TARGET, &[&format!("partition: {{ {shape} }}")]);
        assert_eq!(plan.workload.wants_cap_verdict(), expected, "{shape}");
    }
}
