//! How `--soak` divides a schedule into rounds.

use std::time::Duration;

use splitbrain_spec::workload::expect;
use splitbrain_spec::{PhaseSpec, RunRequest, RunSpec, Soak};

use super::registry;
use crate::load::soak::warnings as soak_warnings;
use crate::rounds::Schedule;
use crate::workload::running_time;
use crate::{Mistakes, load_spec, plan_file};

const RANDOM: &str = "healthy: 4s, { random: { faults: [partition, kill], each: 2s..4s, rest: 1s..3s }, for: 20s }, healthy: 6s";
const LISTED: &str = "healthy: 4s, { partition: { isolate: one }, for: 9s }, healthy: 2s, { kill: one, for: 5s }, healthy: 6s";
const SECOND: Duration = Duration::from_secs(1);

fn load(fields: &str, phases: &str, soak: &str) -> Result<RunSpec, Mistakes> {
    let file = tempfile::NamedTempFile::with_suffix(".yaml").unwrap();
    std::fs::write(&file, format!("{fields}\nphases: [{phases}, settle: 5s]")).unwrap();
    let workload = file.path().to_str().unwrap().into();
    let mut request =
        RunRequest { workload, target: "store".into(), seed: Some(1), ..RunRequest::default() };
    request.overrides.soak = Some(soak.into());
    load_spec(&request, &registry(&[("store", "driver: sql\nnodes: 3\nstart: exec true")]))
}

fn faults(plan: &RunSpec) -> Vec<PhaseSpec> {
    plan.workload.phases.iter().filter(|it| it.is_fault()).cloned().collect()
}

#[test]
fn a_short_schedule_is_one_round_and_its_nodes_are_drawn_anew() {
    let plan = load("type: register\noperations: { read: 1, write: 1 }", LISTED, "1h").unwrap();
    let mut schedule = Schedule::new(&plan);
    let rounds = Vec::from_iter((0..9).map(|_| schedule.next_round(Soak::DEFAULT_ROUND, SECOND)));
    assert_eq!(rounds[0].workload, plan.workload);
    let (kill, nodes) = (&plan.possible_faults()[1], plan.target.nodes.topology());
    assert!(nodes.all().iter().all(|node| kill.may_select(node, &nodes)));
    assert!(rounds.iter().all(|it| it.workload.as_written() == plan.workload.as_written()));
    assert!(rounds.iter().any(|it| faults(it) != faults(&plan)));
}

#[test]
fn rounds_of_any_length_are_valid_plans_with_every_fault_once() {
    for (phases, length) in
        [RANDOM, LISTED].into_iter().flat_map(|it| [1, 15, 70].map(|length| (it, length)))
    {
        let plan = load("type: register\noperations: { read: 1, write: 1 }\nexpect: ['available(majority)>50%']", phases, "2m").unwrap();
        let (mut schedule, mut played) = (Schedule::new(&plan), Vec::new());
        while played.len() < faults(&plan).len() {
            let round = schedule.next_round(length * SECOND, Duration::MAX);
            assert_eq!(
                plan_file::parse("plan", &plan_file::to_yaml(&round).unwrap()).unwrap(),
                round
            );
            let baseline = round.workload.phases.iter().take_while(|it| !it.is_fault());
            assert!(baseline.map(PhaseSpec::length).sum::<Duration>() >= 4 * SECOND);
            assert!(round.agreement_deadline() >= Some(11 * SECOND));
            assert!(running_time(&round.workload.phases) <= (length + 30) * SECOND);
            assert_eq!(round.workload.expect.len(), usize::from(round.workload.has_partitions()));
            played.extend(faults(&round));
        }
        assert_eq!(played, faults(&plan));
    }
}

#[test]
fn random_faults_are_drawn_for_the_whole_time() {
    let [short, long] = ["30s", "10m"].map(|soak| {
        load("type: register\noperations: { read: 1, write: 1 }", RANDOM, soak).unwrap()
    });
    assert_eq!(running_time(&long.workload.phases), 600 * SECOND);
    let lengths = |plan| Vec::from_iter(faults(plan).iter().map(PhaseSpec::length));
    let first = lengths(&short);
    assert_eq!(lengths(&long).windows(first.len()).filter(|it| *it == first).count(), 1);
}

#[test]
fn a_long_healthy_phase_is_divided_and_the_fault_after_it_is_not_skipped() {
    let plan = load(
        "type: register\noperations: { read: 1, write: 1 }",
        "healthy: 10m, { kill: one, for: 5s }, healthy: 5s",
        "1m",
    )
    .unwrap();
    assert!(soak_warnings(&plan)[0].message.contains("outlasts"));
    let (mut schedule, mut rounds) = (Schedule::new(&plan), Vec::new());
    while !schedule.has_covered_faults() {
        rounds.push(schedule.next_round(60 * SECOND, Duration::ZERO));
    }
    assert!(rounds.iter().all(|it| running_time(&it.workload.phases) <= 70 * SECOND));
    assert_eq!(faults(&rounds[rounds.len() - 1]), faults(&plan));
}

#[test]
fn a_verdict_is_expected_only_of_a_round_with_all_its_partitions() {
    let phases = format!("healthy: 3s, {{ partition: {{ isolate: n1 }}, for: 9s }}, {LISTED}");
    let mut schedule = Schedule::new(
        &load("type: register\noperations: { read: 1, write: 1 }\nexpect: mixed", &phases, "1h")
            .unwrap(),
    );
    for expected in [(2, 1), (1, 0)] {
        let round = schedule.next_round(SECOND, Duration::MAX);
        assert_eq!(
            (faults(&round).len(), expect::verdicts(&round.workload.expect).count()),
            expected
        );
        assert!(round.workload.weak_verdict().is_some());
    }
}

#[test]
fn a_type_that_cannot_switch_keys_repeats_in_one_round() {
    let plan = load("type: bank", LISTED, "100s").unwrap();
    assert_eq!((plan.decisions.soak, faults(&plan).len()), (None, 8));
    assert!(soak_warnings(&plan)[0].message.contains("single round"));
    assert!(load("type: bank", LISTED, "20h").is_err());
}
