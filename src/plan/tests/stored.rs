//! Plans of recorded runs. Two were written by splitbrain 0.1.0 at commit 70d6cc6:
//! `splitbrain demo` (mode majority-local-reads), and a workload of eight seconds against etcd.
//! The third is from commit 339dcce, and has a partition that overlaps a pause.

use std::time::Duration;

use splitbrain_checkers::history::Name;
use splitbrain_checkers::partition;
use splitbrain_spec::{Partition, PhaseSpec, RunSpec, repeat_recorded};

use super::super::plan_file;
use super::{TARGET, WORKLOAD, good, with};

const REFERENCE: [&str; 2] = [
    include_str!("../../../tests/compat/runs/70d6cc6/plan.yaml"),
    include_str!("../../../tests/compat/runs/70d6cc6/partitions.jsonl"),
];
const ETCD: [&str; 2] =
    [include_str!("stored/etcd/plan.yaml"), include_str!("stored/etcd/partitions.jsonl")];

fn read([plan, partitions]: [&str; 2]) -> (RunSpec, Vec<partition::Partition>) {
    let plan = plan_file::parse("plan.yaml", plan).unwrap_or_else(|mistakes| panic!("{mistakes}"));
    let cuts = partitions.lines().map(|line| serde_json::from_str(line).expect("a partition"));
    (plan, cuts.collect())
}

/// What each phase that cuts has drawn, with its lengths.
fn cuts(plan: &RunSpec) -> Vec<(Vec<Vec<Name>>, Duration, Duration)> {
    let cut = |phase: &PhaseSpec| {
        let drawn = phase.faults().iter().map(|fault| fault.drawn.clone()).collect();
        (drawn, phase.length(), phase.longest())
    };
    plan.workload.phases.iter().filter(|phase| phase.is_fault()).map(cut).collect()
}

#[test]
fn plans_of_the_first_version_are_read_and_repeated() {
    let eight = Duration::from_secs(8);
    let (mut plan, recorded) = read(ETCD);
    // The same seed chose the same node then.
    let isolated = vec![(vec![vec![Name::from("n2")]], eight, eight)];
    assert_eq!(cuts(&plan), isolated);
    repeat_recorded(&mut plan, &recorded);
    assert_eq!(cuts(&plan), isolated);

    let (mut plan, recorded) = read(REFERENCE);
    let planned = plan.clone();
    repeat_recorded(&mut plan, &recorded);
    assert_eq!(plan, planned, "nothing is drawn here, and nothing lasted longer");
}

/// What a run records of a cut is what another one does.
#[test]
fn a_recorded_cut_is_repeated_whatever_was_drawn() {
    let (_, mut recorded) = read(ETCD);
    let target = with(&super::without_failover(), "nodes: 3", "nodes: 4");
    for (partition, name, drawn) in [
        ("{ isolate: one }", "isolate n4", "n4"),
        ("{ isolate: replica }", "isolate n4 (replica)", "n4 n"),
        ("{ isolate: primary }", "isolate n4 (primary)", ""),
        ("{ halves: random }", "halves n2 n4 | n1 n3", "n2 n4"),
        ("minority", "minority n3 | n1 n2 n4", "n3"),
        ("{ groups: 3 }", "groups n4 n2 | n1 | n3", "n4 n2 n1 n3"),
    ] {
        let workload = with(WORKLOAD, "{ isolate: one }", partition);
        for seed in 0..5 {
            let mut plan = good(&workload, &target, &[], None);
            plan.workload.phases[1].change_faults(|fault| fault.drawn.clear());
            plan.seed = seed;
            let yaml = plan_file::to_yaml(&plan).expect("YAML");
            let mut plan = plan_file::parse("plan.yaml", &yaml).expect("a plan");
            recorded[0].name = name.to_string();
            recorded[0].heal_commanded = recorded[0].began + Duration::from_millis(12_345);
            repeat_recorded(&mut plan, &recorded);
            let [(nodes, length, longest)] = &cuts(&plan)[..] else { panic!("one cut") };
            assert!(nodes[0].join(" ").starts_with(drawn), "{partition}: {nodes:?}");
            assert_eq!(*length, Duration::from_millis(12_300));
            assert!(longest >= length);
            plan_file::parse("plan.yaml", &plan_file::to_yaml(&plan).expect("YAML"))
                .expect("a plan");
        }
    }
}

#[test]
fn the_plan_names_what_was_drawn() {
    let workload = with(WORKLOAD, "{ isolate: one }", "{ isolate: replica }");
    let plan = || good(&workload, &super::without_failover(), &[], None);
    assert_eq!(plan().workload, plan().workload);
    let yaml = plan_file::to_yaml(&plan()).expect("YAML");
    assert!(yaml.contains("drawn:\n"), "{yaml}");
    let phase = &plan().workload.phases[1];
    let [fault] = phase.faults() else { panic!("one") };
    assert_eq!((fault.shape(), fault.drawn.len()), (Some(&Partition::IsolateReplica), 2));
}

#[test]
fn a_released_plan_with_node_faults_is_read_and_repeated() {
    let (mut plan, recorded) = read([
        include_str!("../../../tests/compat/runs/339dcce/plan.yaml"),
        include_str!("../../../tests/compat/runs/339dcce/partitions.jsonl"),
    ]);
    let words = "isolate a random follower and pause a random node after 500ms for 500ms";
    assert_eq!(plan.workload.phases[1].display_name(&[]), words);
    repeat_recorded(&mut plan, &recorded);
    let drawn: Vec<String> = plan.workload.faults().map(|fault| fault.drawn.join(" ")).collect();
    assert_eq!(drawn, ["n2 n1", "n3 n2 n1", "n2 n3"]);
}

#[test]
fn records_are_not_given_to_the_wrong_phase() {
    let (_, recorded) = read(ETCD);
    let record = |name: &str| partition::Partition { name: name.into(), ..recorded[0].clone() };
    let phases = "type: register
phases:
  - healthy: 0s
  - { partition: { isolate: one, port: 80 }, for: 8s }
  - { partition: { isolate: one }, for: 8s }
  - faults: [{ partition: { isolate: one } }, { partition: { isolate: one }, when: { log: x } }]
    for: 8s
  - { partition: { isolate: one }, for: 8s }
  - settle: 5s";
    let planned = good(phases, TARGET, &[], None);
    for node in ["n1", "n2", "n3"] {
        let mut plan = planned.clone();
        repeat_recorded(&mut plan, &vec![record(&format!("isolate {node}")); 5]);
        let mut expected = planned.workload.phases.clone();
        expected[1].change_faults(|fault| fault.drawn = vec![node.into()]);
        assert_eq!(plan.workload.phases, expected);
    }
}

#[test]
fn in_an_old_plan_the_name_implies_the_decisions() {
    let mut plan: serde_json::Value = serde_yaml::from_str(ETCD[0]).unwrap();
    // Whether the rate adapts, `durable` is advisory, and the leader rotates.
    for (name, expected) in [
        ("mine.yaml", (false, false, false)),
        ("audit/mine", (false, false, false)),
        ("register", (true, true, false)),
        ("findings/etcd-locks", (false, true, false)),
        ("audit/kill-all", (true, false, false)),
        ("audit/kill-leader@every-node", (true, false, true)),
    ] {
        plan["request"]["workload"] = name.into();
        let spec = plan_file::parse("plan.yaml", &plan.to_string()).unwrap();
        let found =
            (spec.adapts_rate(), spec.decisions.advisory_durable, spec.decisions.rotates_leader);
        assert_eq!(found, expected, "{name}");
    }
}

#[test]
fn errors_in_an_edited_plan_of_format_1_point_at_their_line() {
    let faults = include_str!("../../../tests/compat/runs/339dcce/plan.yaml");
    let several = include_str!("../../../tests/compat/runs/cf0bbec-workloads/plan.yaml");
    for (stored, part, edit, message, marked) in [
        (ETCD[0], "  keys: ", "  keyz: ", "unknown field", "keyz"),
        (ETCD[0], "isolate-one", "ring", "not possible with 3 nodes", "ring"),
        (faults, "fault: pause", "fault: nap", "nap", "fault: nap"),
        (faults, "      - - n1\n", "      - - n9\n", "`drawn` does not match", "drawn:"),
        (several, "name: counters", "name: ../up", "invalid workload name", "driver_config:"),
    ] {
        let edited = stored.replacen(part, edit, 1);
        let errors = plan_file::parse("plan.yaml", &edited).expect_err(message);
        let error = errors.iter().next().unwrap();
        assert!(error.message.contains(message), "{errors}");
        assert!(error.place.line_text().contains(marked), "{errors}");
    }
}
