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
        for case in cases(workload, target, set, 25) {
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

/// The faults of each episode, by name, in the order of the phases and their offsets. Faults of one phase are
/// joined by `+`, and phases by `,`.
fn episodes(cases: &[Case]) -> BTreeSet<String> {
    let names = |phase: &PhaseSpec| {
        let mut faults = phase.faults().to_vec();
        faults.sort_by_key(|fault| fault.timing.from);
        let mut names = Vec::from_iter(faults.into_iter().map(|fault| match &*fault.fault {
            "stop" | "restart" => "kill".to_string(),
            "link" if fault.options.value("hold").is_some() => "partition".to_string(),
            _ => fault.fault,
        }));
        names.dedup();
        names.join("+")
    };
    let episodes = cases.iter().flat_map(|case| case.workload.phases.split(|it| !it.is_fault()));
    episodes.map(|phases| Vec::from_iter(phases.iter().map(names)).join(",")).collect()
}

#[test]
fn the_first_runs_of_any_seed_have_every_class_of_pair() {
    let space = space("hunt", "reference", &settings("n=5"));
    for first in (0..10).map(|hunt| hunt * 100) {
        let mut explorer = Explorer::new(&space, &|_| None, &|_| None, &[]);
        let cases = Vec::from_iter((first..first + 22).map(|seed| explorer.draw(seed).unwrap()));
        let drawn = episodes(&cases);
        for expected in [
            "link+kill",
            "disk+power-cut",
            "link+admin",
            "link+partition",
            "partition+clock",
            "partition+pause",
            "kill+admin",
            "member+partition",
            "member+kill",
            "disk,kill",
            "admin,power-cut",
            "partition,partition,partition",
        ] {
            assert!(drawn.contains(expected), "seed {first} lacks {expected}: {drawn:?}");
        }
        for Case { workload, .. } in &cases {
            let is_removal = |it: &FaultSpec| it.fault == "member";
            let phases =
                workload.phases.windows(2).filter(|it| it[0].faults().iter().any(is_removal));
            assert!(phases.into_iter().all(|it| !it[1].is_fault()), "a new member must join first");
        }
    }
}

#[test]
fn seeds_draw_different_runs_and_together_reach_everything() {
    let all = cases("hunt", "reference", "find-by=name", 200);
    assert_eq!(all[..20], cases("hunt", "reference", "find-by=name", 20));
    assert_eq!(names(&all).len(), FAMILIES.len());
    assert!(all.windows(2).all(|pair| pair[0].workload.phases != pair[1].workload.phases));
    let triggers = all.iter().flat_map(|case| case.workload.triggers());
    assert!(triggers.filter(|it| matches!(it.event, TriggerEvent::File { .. })).count() > 20);
    let distinct = |of: fn(&Case) -> String| all.iter().map(of).collect::<BTreeSet<_>>().len();
    assert!(distinct(|case| format!("{:?}", case.workload.rate)) > 2);
    assert_eq!(distinct(|case| format!("{:?}", case.workload.data.value_size)), 3);
    assert_eq!(distinct(|case| format!("{:?}", case.workload.data.preload)), 3);
}

#[test]
fn files_are_truncated_only_if_the_recipe_allows_it_and_on_one_stopped_node_per_run() {
    let is_truncation = |fault: &FaultSpec| fault.options.value("truncate").is_some();
    let truncations = |target: &str| {
        let cases = cases("hunt", target, "snapshot-count=100 election-timeout=500", 40);
        let of_case = |case: Case| {
            let phases = case.workload.phases.into_iter();
            Vec::from_iter(phases.filter(|phase| phase.faults().iter().any(is_truncation)))
        };
        Vec::from_iter(cases.into_iter().map(of_case).filter(|phases| !phases.is_empty()))
    };
    assert!(truncations("etcd").is_empty());
    let etcd = splitbrain_targets::target("etcd").unwrap().recipe;
    let recipe = file(&etcd.replace("\nhunt:\n", "\nhunt:\n  truncate: [\"*.wal\"]\n"));
    let runs = truncations(path(&recipe));
    assert!(!runs.is_empty());
    for phases in runs {
        let [phase] = &phases[..] else { panic!("{phases:?}") };
        let [kill, truncation] = phase.faults() else { panic!("{phase:?}") };
        assert_eq!((&*kill.fault, &kill.target), ("kill", &truncation.target));
        assert!(truncation.options.value("recoverable").is_some(), "the recipe claims it");
    }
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
    for seed in 0..60 {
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
    let faults = cases("watch", "etcd", "", 8).into_iter().flat_map(|case| case.workload.phases);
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
        let drawn = names(&(0..200).map(|seed| explorer.draw(seed).unwrap()).collect::<Vec<_>>());
        let skipped = explorer.menu().skipped;
        assert!(FAMILIES.iter().all(|it| drawn.contains(it.name) != skipped.contains_key(it.name)));
        skipped
    };
    let all = skipped("read=serializable");
    assert_eq!(all.keys().collect::<Vec<_>>(), ["disk", "kill", "name", "pause", "power-cut"]);
    assert_eq!((&*all["kill"], &*all["power-cut"]), ("it forgets", "no FUSE"));
    assert!(!skipped("").contains_key("kill"));
}
