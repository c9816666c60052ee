//! What the seeds draw for built-in targets.

use std::collections::BTreeSet;

use super::*;
use crate::campaign::hunt::{Case, FAMILIES};
use crate::faults::{Call, FaultSpec, TriggerEvent};
use crate::plan::{load_spec, load_with_command};
use crate::spec::{Check, PhaseSpec, RunRequest};
use crate::store::CrashPoint;

fn input(workload: &str, target: &str, set: &[String]) -> HuntInput {
    let (workload, target, set) = (workload.into(), target.into(), set.to_vec());
    let request = RunRequest { workload, target, set, ..RunRequest::default() };
    with_registry(|registry| load_for_hunt(&request, registry, None)).expect("it is valid")
}

fn space(workload: &str, target: &str, set: &[String]) -> SearchSpace {
    match input(workload, target, set) {
        HuntInput::Open(space) => *space,
        HuntInput::Scheduled(_) => panic!("{workload} has a schedule"),
    }
}

fn settings(set: &str) -> Vec<String> {
    set.split_whitespace().map(String::from).collect()
}

/// The cases of the seeds from 0 on, with one frequent and one rare crash point known.
fn cases(workload: &str, target: &str, set: &str, count: u64) -> Vec<Case> {
    let set = settings(set);
    let space = space(workload, target, &set);
    let reload = |more: &[String]| Some(self::space(workload, target, &[&set, more].concat()));
    let mut explorer = Explorer::new(&space, &reload, &|_| None, &[]);
    let point = |file: &str, call, count| CrashPoint { file: file.into(), call, count };
    explorer.add_points(vec![point("*.wal", Call::Fsync, 900), point("snap/*", Call::Rename, 2)]);
    (0..count).map(|seed| explorer.draw(seed).expect("a schedule")).collect()
}

fn names(cases: &[Case]) -> BTreeSet<String> {
    cases.iter().flat_map(|case| case.workload.faults()).map(|fault| fault.fault.clone()).collect()
}

fn file(text: &str) -> tempfile::NamedTempFile {
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(file.path(), text).unwrap();
    file
}

fn path(file: &tempfile::NamedTempFile) -> &str {
    file.path().to_str().unwrap()
}

#[test]
fn every_drawn_case_loads_as_a_workload_file() {
    for (workload, target, set) in [
        ("hunt", "etcd", ""),
        ("lock", "etcd", "n=5"),
        ("watch", "etcd", ""),
        ("hunt", "reference", "mode=single"),
        ("hunt", "reference", "mode=abd"),
        ("bank", "reference", "mode=two-phase-commit"),
    ] {
        let clusters = Clusters::of(input(workload, target, &settings(set)).plan(), true);
        for case in cases(workload, target, set, 15) {
            let text = clusters.written(&case, "");
            let file = file(&text);
            let request = RunRequest { workload: path(&file).into(), ..RunRequest::default() };
            let plan = with_registry(|registry| load_spec(&request, registry)).expect(&text);
            assert_eq!(plan.workload.faults().count(), case.workload.faults().count(), "{text}");
            assert!(
                plan.workload.await_recovery && plan.workload.data == case.workload.data,
                "{text}"
            );
        }
    }
}

#[test]
fn seeds_draw_different_subsets_and_together_reach_everything() {
    let all = cases("hunt", "reference", "find-by=name", 30);
    assert_eq!(all, cases("hunt", "reference", "find-by=name", 30));
    assert_eq!(names(&all).len(), FAMILIES.len());
    assert!(all.chunks(1).all(|case| names(case).len() < FAMILIES.len() - 3));
    let phases = || all.iter().flat_map(|case| &case.workload.phases).map(PhaseSpec::faults);
    let lasts_all_phase = |it: &FaultSpec| it.timing.lasts.is_zero() && !it.is_brief();
    assert!(phases().any(|faults| faults.len() > 1 && faults.iter().any(lasts_all_phase)));
    assert!(phases().any(|faults| {
        matches!(faults, [first, second] if first.fault != second.fault
            && !first.timing.lasts.is_zero() && second.timing.from > first.timing.lasts)
    }));
    let triggers = all.iter().flat_map(|case| case.workload.triggers());
    assert!(triggers.filter(|it| matches!(it.event, TriggerEvent::File { .. })).count() > 3);
    let distinct = |of: fn(&Case) -> String| all.iter().map(of).collect::<BTreeSet<_>>().len();
    assert!(distinct(|case| format!("{:?}", case.workload.rate)) > 2);
    assert_eq!(distinct(|case| format!("{:?}", case.workload.data.value_size)), 3);
    assert_eq!(distinct(|case| format!("{:?}", case.workload.data.preload)), 3);
}

#[test]
fn every_service_gets_faults_and_their_cases_load() {
    let services = "services:\n  web: { start: sleep 9 }\n  worker: { start: sleep 9, replicas: 2 }\n  \
                    all: { start: sleep 9 }\n  migrate: { start: 'true', job: true }\n";
    let (target, command) = (file(services), UserCommand::new(&["true".into()], None));
    let request = RunRequest {
        workload: DEFAULT.into(),
        target: path(&target).into(),
        ..RunRequest::default()
    };
    let input = with_registry(|registry| load_for_hunt(&request, registry, command.clone()));
    let Ok(HuntInput::Open(space)) = input else { panic!("it is open") };
    let mut explorer = Explorer::new(&space, &|_| None, &|_| None, &[]);
    let (clusters, mut seen) = (Clusters::of(&space.plan, true), BTreeSet::new());
    for seed in 0..25 {
        let text = clusters.written(&explorer.draw(seed).unwrap(), "");
        let file = file(&text);
        let request = RunRequest { workload: path(&file).into(), ..RunRequest::default() };
        let plan = with_registry(|registry| load_with_command(&request, registry, command.clone()));
        let workload = plan.expect(&text).workload;
        assert!(workload.clients == 0 && !text.contains("migrate"), "{text}");
        seen.extend(
            workload
                .faults()
                .map(|it| FaultSpec { timing: Default::default(), ..it.clone() }.to_string()),
        );
    }
    for fault in ["isolate web", "isolate worker-2", "kill worker-1 worker-2", "pause all-1"] {
        assert!(seen.contains(fault), "{fault}: {seen:?}");
    }
    assert!(seen.iter().any(|it| it.starts_with("drop packets from web to worker-1 worker-2")));
}

#[test]
fn a_command_replaces_only_the_default_clients() {
    for (workload, has_clients) in [(DEFAULT, false), ("register", true)] {
        let request = RunRequest {
            workload: workload.into(),
            target: "etcd".into(),
            ..RunRequest::default()
        };
        let command = UserCommand::new(&["true".into()], None);
        let input = with_registry(|registry| load_for_hunt(&request, registry, command));
        let Ok(HuntInput::Open(space)) = input else { panic!("it is open") };
        let mut explorer = Explorer::new(&space, &|_| None, &|_| None, &[]);
        for seed in 0..10 {
            let workload = explorer.draw(seed).unwrap().workload;
            assert_eq!(
                (workload.clients > 0, !workload.checks.is_empty()),
                (has_clients, has_clients)
            );
        }
    }
}

#[test]
fn watches_get_compactions() {
    let faults = cases("watch", "etcd", "", 4).into_iter().flat_map(|case| case.workload.phases);
    assert!(faults.filter(|phase| phase.faults_in_words().contains("compact")).count() >= 6);
}

#[test]
fn what_the_user_chose_does_not_vary() {
    let stress = |set| cases("hunt", "etcd", set, 12).into_iter().flat_map(|case| case.stress);
    assert!(stress("").any(|it| it.starts_with("snapshot-count=")));
    assert!(stress("snapshot-count=default").all(|it| !it.starts_with("snapshot-count=")));

    let own = file("type: register\nkeys: 7\nrate: 9/s\nvalue-size: 100B\ncheck: [durable]\n");
    for Case { workload, .. } in cases(path(&own), "etcd", "", 12) {
        let data = workload.data;
        assert_eq!((workload.keys, workload.rate, data.value_size), (7, Some(9.0), Some(100)));
        assert!(workload.checks == [Check::Durable] && workload.ends_nodes());
    }
    let scheduled = file("type: register\nphases: [{ healthy: 1s }]\n");
    for workload in [path(&scheduled), "kill"] {
        assert!(matches!(input(workload, "etcd", &[]), HuntInput::Scheduled(_)));
    }
}

#[test]
fn every_fault_that_is_not_drawn_is_skipped_with_its_reason() {
    let etcd = splitbrain_targets::target("etcd").unwrap().recipe;
    let exclusion = "{ faults: [kill], setting: { read: serializable }, because: it forgets }";
    let recipe = file(&etcd.replace("\nhunt:\n", &format!("\nhunt:\n  exclude: [{exclusion}]\n")));
    let host = |plan: &RunSpec| plan.workload.needs().disk.then(|| "no FUSE".to_string());
    let excluded = settings("pause");
    let skipped = |set| {
        let space = space("hunt", path(&recipe), &settings(set));
        let mut explorer = Explorer::new(&space, &|_| None, &host, &excluded);
        let drawn = names(&(0..60).map(|seed| explorer.draw(seed).unwrap()).collect::<Vec<_>>());
        let skipped = explorer.menu().skipped;
        assert!(FAMILIES.iter().all(|it| drawn.contains(it.name) != skipped.contains_key(it.name)));
        skipped
    };
    let all = skipped("read=serializable");
    assert_eq!(all.keys().collect::<Vec<_>>(), ["disk", "kill", "name", "pause", "power-cut"]);
    assert_eq!((&*all["kill"], &*all["power-cut"]), ("it forgets", "no FUSE"));
    assert!(!skipped("").contains_key("kill"));
}
