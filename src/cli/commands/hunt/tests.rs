//! What the seeds draw for built-in targets.

use std::collections::BTreeSet;

use serde_json::{from_value, json};
use splitbrain_campaign::hunt::{Case, Observation, families};
use splitbrain_checkers::history::Time;
use splitbrain_containers::variables::words;
use splitbrain_faults::{Call, FaultSpec, TriggerEvent};
use splitbrain_plan::{load_with_command, plan_file};
use splitbrain_spec::command::UserCommand;
use splitbrain_spec::{Check, PhaseSpec, RunRequest};
use splitbrain_store::CrashPoint;

use super::*;
use crate::cli::prepare::loading;
use crate::cli::{CommandArgs, parse};

fn input(workload: &str, target: &str, set: &[String]) -> HuntInput {
    let (workload, target, set) = (workload.into(), target.into(), set.to_vec());
    let request = RunRequest { workload, target, set, ..RunRequest::default() };
    Planner::new(registry(), None).hunt_input(&request).expect("it is valid")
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

/// A frequent and a rare one.
fn points() -> Vec<CrashPoint> {
    let point = CrashPoint::new;
    vec![point("*.wal", Call::Fsync, 900), point("snap/*", Call::Rename, 2)]
}

/// The cases of the seeds from 0 on, with the crash [`points`] known.
fn cases(workload: &str, target: &str, set: &str, count: u64) -> Vec<Case> {
    let set = settings(set);
    let space = space(workload, target, &set);
    let reload = |more: &[String]| Some(self::space(workload, target, &[&set, more].concat()));
    let mut explorer = Explorer::new(&space, &reload, &|_| None, &[]);
    explorer.add_points(points());
    (0..count).map(|seed| explorer.example(seed).expect("a schedule")).collect()
}

fn names(cases: &[Case]) -> BTreeSet<String> {
    cases.iter().flat_map(|case| case.workload.faults()).map(|fault| fault.fault.clone()).collect()
}

#[test]
fn values_are_padded_until_the_store_rejects_them() {
    let space = space("register", "etcd", &[]);
    // Whether each of the first cases is padded, if the store accepts so many padded runs.
    let padded = |accepted: usize| {
        let mut explorer = Explorer::new(&space, &|_| None, &|_| None, &[]);
        let (mut runs, mut withdrawn) = (0, 0);
        for seed in 0..12 {
            let data = explorer.example(seed).unwrap().workload.data;
            let is_padded = data != Default::default();
            let has_written = !is_padded || runs < accepted;
            withdrawn += usize::from(explorer.withdraw_if_rejected(seed, has_written));
            runs += usize::from(is_padded);
        }
        (runs, withdrawn)
    };
    assert_eq!(padded(0), (1, 1));
    let (runs, withdrawn) = padded(1);
    assert!(runs > 2 && withdrawn == 0, "{runs} padded, {withdrawn} withdrawn");
}

fn file(text: &str) -> tempfile::NamedTempFile {
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(file.path(), text).unwrap();
    file
}

fn path(file: &tempfile::NamedTempFile) -> &str {
    file.path().to_str().unwrap()
}

/// The plan of a `splitbrain run` command line.
fn planned(line: &str) -> RunSpec {
    let parsed = parse(words::split(line).unwrap().0).unwrap();
    let CommandArgs::Run(run) = parsed.command else { panic!("{line}") };
    let options = &run.options;
    let planned =
        loading::planned_with(&loading::request(&run.target(), &run.plan).unwrap(), options);
    planned.and_then(|it| it.with_mode(options)).expect(line).plan
}

#[test]
fn the_printed_command_plans_what_the_hunt_ran() {
    let overrides =
        json!({ "rate": "3000", "latency": "5", "routing": "failover", "max_partition": "9s" });
    for (workload, target, set, overrides) in [
        ("hunt", "etcd", "", json!({})),
        ("lock", "etcd", "n=5", json!({})),
        ("watch", "etcd", "", json!({})),
        ("hunt", "reference", "", overrides),
        ("hunt", "reference", "mode=single", json!({})),
        ("hunt", "reference", "mode=abd", json!({})),
        ("bank", "reference", "mode=two-phase-commit", json!({})),
        ("hunt", "maelstrom --node /bin/sh", "workload=broadcast", json!({ "latency": "100ms" })),
    ] {
        let asked = json!({
            "workload": workload, "target": target, "set": settings(set), "load": overrides,
            "length": "1m", "seed": 0, "parts": 1,
        });
        let (asked, planner): (Asked, _) =
            (from_value(asked).unwrap(), Planner::new(registry(), None));
        let space = with_stress(&planner, &asked.request(0), &[]).unwrap();
        let reload = |stress: &[String]| with_stress(&planner, &asked.request(0), stress);
        let mut explorer = Explorer::new(&space, &reload, &|_| None, &[]);
        explorer.add_points(points());
        let clusters = Clusters::of(&planner, &space.plan, true);
        for seed in 0..crate::tier::size(3, 25) {
            let case = explorer.example(seed).unwrap();
            let text = clusters.written(&case, "");
            let shown = json!({
                "faults": 1, "nodes": 1, "length": "1s", "clients": 1, "keys": 1, "witness": "",
                "seed": seed, "fail_fast": clusters.may_fail_fast,
            });
            let mut replay = planned(&asked.again(file(&text).path(), &from_value(shown).unwrap()));
            // Only a file has lines.
            replay.decisions.phase_lines.clear();
            // A file that lists `convergent` requires it, while a hunt is for any target.
            replay.decisions.advisory_convergent |= text.contains("convergent");
            let sent = clusters.plan(&case, &replay.workload.name, seed).expect(&text);
            let run = plan_file::parse("plan", &plan_file::to_yaml(&sent).unwrap()).unwrap();
            assert_eq!(run.workload, replay.workload, "{text}");
            assert_eq!(run, RunSpec { request: run.request.clone(), ..replay }, "{text}");
            assert_eq!(run.workload.faults().count(), case.workload.faults().count(), "{text}");
            assert!(run.workload.await_recovery && run.workload.data == case.workload.data);
            assert_eq!(run.workload.network.is_empty(), asked.overrides.latency.is_none());
            if asked.overrides.rate.is_some() {
                assert!(!run.adapts_rate() && run.total_rate(run.workload.rate.unwrap()) == 3000.0);
            }
        }
    }
}

#[test]
fn editing_the_files_changes_no_later_run() {
    let recipe = |word| format!("extends: reference\nstart: echo {word}; {{inherited}}");
    let (target, workload) = (file(&recipe("old")), file("type: register\nphases: [healthy: 1s]"));
    let request = RunRequest {
        workload: path(&workload).into(),
        target: path(&target).into(),
        seed: Some(1),
        ..RunRequest::default()
    };
    let planner = Planner::new(registry(), None);
    let first = planner.plan(&request).unwrap();
    std::fs::write(&target, recipe("new")).unwrap();
    assert_ne!(Planner::new(registry(), None).plan(&request).unwrap().target, first.target);
    drop(workload);
    assert_eq!(planner.plan(&request).unwrap(), first);
    assert_eq!(planner.plan_generated(&request, &first.workload).unwrap().target, first.target);
}

#[test]
fn a_load_spike_survives_the_clients_of_a_maelstrom_workload() {
    let rates = |flags| {
        let workload =
            planned(&format!("splitbrain run load-spike --node /bin/sh {flags}")).workload;
        [0, 1].map(|phase| workload.rate_in(phase))
    };
    assert!(rates("")[1] > rates("")[0]);
    assert_eq!(rates("--set workload=lin-kv"), rates(""));
}

fn fault_names(cases: &[Case]) -> String {
    let faults = cases.iter().flat_map(|case| case.workload.faults());
    Vec::from_iter(faults.map(|it| it.display_name(&[]))).join("\n")
}

#[test]
fn the_first_four_runs_have_slow_and_absent_followers_every_storage_effect_and_crash_points() {
    let recipe = file("extends: reference\nhunt: { stress: { log: requests } }");
    let space = space("hunt", path(&recipe), &[]);
    let reload = |set: &[String]| Some(self::space("hunt", path(&recipe), set));
    for first in (0..10).map(|hunt| hunt * 100) {
        let mut explorer = Explorer::new(&space, &reload, &|_| None, &[]);
        explorer.add_points(points());
        let cases = Vec::from_iter((first..first + 4).map(|seed| explorer.example(seed).unwrap()));
        let faults = fault_names(&cases);
        for expected in [
            "to follower",
            "compact",
            "full",
            "errors write",
            "errors fsync",
            "keep 50%",
            "slow",
            "is just before",
        ] {
            assert!(faults.contains(expected), "seed {first} lacks {expected}: {faults}");
        }
        assert!(episodes(&cases[..1]).contains("pause+partition"), "{faults}");
        for Case { workload, stress, .. } in &cases {
            assert_eq!(stress, &["log=requests"]);
            let mut crash_points = workload.faults().filter(|it| it.timing.when.is_some());
            assert!(
                crash_points.all(|it| !it.timing.lasts.is_zero()),
                "the node restarts for the next point"
            );
            let longest =
                workload.phases.iter().filter(|it| it.is_fault()).map(PhaseSpec::length).max();
            assert!(workload.load.key_choice.is_targeted() && workload.load.long_timeout > longest);
            assert!(!workload.ends_nodes() || workload.data.value_size > Some(512));
        }
    }
}

#[test]
fn without_a_leader_every_node_is_paused_early_and_the_crashes_are_not_delayed() {
    let cases = cases("hunt", "reference", "mode=abd", 3);
    assert!(cases[0].steps() <= 8 && cases[1].workload.ends_nodes());
    let faults = cases.iter().flat_map(|case| case.workload.faults());
    let paused = faults.filter(|it| it.fault == "pause").map(|it| format!("{:?}", it.target));
    assert_eq!(BTreeSet::from_iter(paused).len(), 3);
}

/// Of a run in which so many episodes began, and reached their states.
fn observation(episodes: u64, has_result: bool) -> Observation {
    let times = |offset| Vec::from_iter((0..episodes).map(|it| Time(10 * it + offset)));
    Observation {
        has_result,
        rests: times(0),
        last_fault: times(1).pop(),
        verified: if has_result { times(1) } else { Vec::new() },
        elections: vec![Time(0)..Time::MAX],
        transfers: times(2),
        ..Observation::default()
    }
}

#[test]
fn episodes_without_a_result_or_a_start_are_repeated_until_every_kind_of_fault_was_tried() {
    let space = space("hunt", "reference", &settings("find-by=name"));
    let mut explorer = Explorer::new(&space, &|_| None, &|_| None, &[]);
    let (mut measured, mut coverage) = (Measurements::new(&space.plan.target), explorer.coverage());
    let (whole, untouched) = (explorer.time_left(&measured), coverage.clone());
    explorer.draw(0, &measured).unwrap();
    explorer.finish(0, &observation(1, false), &mut measured, &mut coverage);
    assert_eq!((explorer.time_left(&measured), &coverage), (whole, &untouched));
    let gaps = |coverage: &Coverage| {
        String::from_iter(coverage.table(10_000).lines().filter(|it| it.starts_with("not ")))
    };
    for expected in ["audit/pause-leader", "fsync error", "faults while electing"] {
        assert!(gaps(&coverage).contains(expected), "{expected}");
    }
    let mut cases = Vec::new();
    for seed in 1..40 {
        cases.push(explorer.draw(seed, &measured).unwrap());
        explorer.finish(seed, &observation(99, true), &mut measured, &mut coverage);
        if explorer.time_left(&measured).is_zero() {
            break;
        }
    }
    assert!(explorer.time_left(&measured).is_zero());
    assert_eq!(names(&cases).len(), families(false).count());
    let left = gaps(&coverage);
    assert!(!left.contains("audit/") && !left.contains("not reached"), "{left}");
}

#[test]
fn an_unused_stress_setting_gets_a_warning_although_the_store_compacts() {
    let target = file("extends: etcd\nsettings: { snap: [9, 1] }\nhunt: { stress: { snap: [1] } }");
    let reload = |set: &[String]| Some(space("hunt", target.path().to_str().unwrap(), set));
    let space = reload(&[]).unwrap();
    let mut explorer = Explorer::new(&space, &reload, &|_| None, &[]);
    let (mut measured, mut coverage) = (Measurements::new(&space.plan.target), explorer.coverage());
    explorer.draw(0, &measured).unwrap();
    let seen = Observation { has_compacted: true, ..observation(1, true) };
    explorer.finish(0, &seen, &mut measured, &mut coverage);
    assert!(coverage.notes().iter().any(|it| it.message.contains("`snap` had no visible effect")));
}

#[test]
fn a_stress_setting_that_caused_no_compaction_gets_a_warning() {
    let space = space("hunt", "etcd", &[]);
    let reload = |set: &[String]| Some(self::space("hunt", "etcd", set));
    let mut explorer = Explorer::new(&space, &reload, &|_| None, &[]);
    let (mut measured, mut coverage) = (Measurements::new(&space.plan.target), explorer.coverage());
    for has_compacted in [false, true] {
        assert_eq!(
            explorer.draw(0, &measured).unwrap().stress,
            ["election-timeout=500", "snapshot-count=100"]
        );
        let seen = Observation { has_compacted, ..observation(1, true) };
        explorer.finish(0, &seen, &mut measured, &mut coverage);
        assert_eq!(
            coverage.notes().iter().filter(|it| it.message.contains("no visible effect")).count(),
            usize::from(!has_compacted)
        );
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
    for first in (0..crate::tier::size(1, 10)).map(|hunt| hunt * 100) {
        let mut explorer = Explorer::new(&space, &|_| None, &|_| None, &[]);
        let cases = Vec::from_iter((first..first + 30).map(|seed| explorer.example(seed).unwrap()));
        let drawn = episodes(&cases);
        for expected in [
            "link+kill",
            "disk+power-cut",
            "link+admin",
            "link+partition",
            "partition+clock",
            "partition+pause",
            "kill+admin+link+kill",
            "member+partition",
            "member+kill",
            "disk+kill",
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
    assert_eq!(names(&all).len(), families(false).count());
    assert!(all.windows(2).all(|pair| pair[0].workload.phases != pair[1].workload.phases));
    let triggers = all.iter().flat_map(|case| case.workload.triggers());
    assert!(triggers.filter(|it| matches!(it.event, TriggerEvent::File { .. })).count() > 20);
    let distinct = |of: fn(&Case) -> String| all.iter().map(of).collect::<BTreeSet<_>>().len();
    assert!(distinct(|case| format!("{:?}", case.workload.rate)) > 2);
    assert_eq!(distinct(|case| format!("{:?}", case.workload.data.value_size)), 3);
    assert_eq!(distinct(|case| format!("{:?}", case.workload.data.preload)), 4);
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
    let services = "services:\n  web: { start: sleep 9, ready: { http: 'http://{ip}/' } }\n  \
                    worker: { start: sleep 9, replicas: 2 }\n  all: { start: sleep 9 }\n  migrate: { start: 'true', job: true }\n";
    let (target, command) = (file(services), UserCommand::new(&["true".into()], None));
    let request = RunRequest {
        workload: DEFAULT.into(),
        target: path(&target).into(),
        ..RunRequest::default()
    };
    let input = Planner::new(registry(), command.clone()).hunt_input(&request);
    let Ok(HuntInput::Open(space)) = input else { panic!("it is open") };
    let mut explorer = Explorer::new(&space, &|_| None, &|_| None, &[]);
    let planner = Planner::new(registry(), command.clone());
    let (clusters, mut seen) = (Clusters::of(&planner, &space.plan, true), BTreeSet::new());
    for seed in 0..60 {
        let case = explorer.example(seed).unwrap();
        let text = clusters.written(&case, "");
        let file = file(&text);
        let request = RunRequest { workload: path(&file).into(), ..RunRequest::default() };
        let plan = with_registry(|registry| load_with_command(&request, registry, command.clone()));
        let workload = plan.expect(&text).workload;
        assert_eq!(
            clusters.plan(&case, &workload.name, 0).unwrap().workload.as_written(),
            workload.as_written()
        );
        assert!(workload.clients == 0 && !text.contains("migrate"), "{text}");
        seen.extend(
            workload.faults().map(|it| it.clone().with_timing(Default::default()).to_string()),
        );
    }
    for fault in ["isolate web", "isolate worker-2", "kill worker-1 worker-2", "pause all-1"] {
        assert!(seen.contains(fault), "{fault}: {seen:?}");
    }
    assert!(seen.iter().any(|it| it.starts_with("drop packets from web to worker-1 worker-2")));
    let http_errors = Vec::from_iter(seen.iter().filter(|it| it.contains("http-errors")));
    assert!(!http_errors.is_empty() && http_errors.iter().all(|it| it.contains("web")), "{seen:?}");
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
        let input = Planner::new(registry(), command).hunt_input(&request);
        let Ok(HuntInput::Open(space)) = input else { panic!("it is open") };
        let mut explorer = Explorer::new(&space, &|_| None, &|_| None, &[]);
        for seed in 0..10 {
            let workload = explorer.example(seed).unwrap().workload;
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
    assert!(faults.filter(|phase| phase.display_name(&[]).contains("compact")).count() >= 6);
}

#[test]
fn an_extended_target_keeps_the_stress_values_that_it_allows() {
    let own = file(
        "extends: etcd\nsettings: { snapshot-count: [default, 500 to 5000], election-timeout: 1000 }",
    );
    assert_eq!(json!(space("hunt", path(&own), &[]).stress), json!({ "snapshot-count": ["1000"] }));
}

#[test]
fn what_the_user_chose_does_not_vary() {
    let stress = |set| cases("hunt", "etcd", set, 12).into_iter().flat_map(|case| case.stress);
    assert!(stress("").any(|it| it.starts_with("snapshot-count=")));
    assert!(stress("snapshot-count=default").all(|it| !it.starts_with("snapshot-count=")));

    let own = file(
        "type: register\nkeys: 7\ntimeout: 2s\nrate: 9/s\nvalue-size: 100B\ncheck: [durable]\n",
    );
    for Case { workload, .. } in cases(path(&own), "etcd", "", 12) {
        let data = workload.data;
        assert_eq!((workload.keys, workload.rate, data.value_size), (7, Some(9.0), Some(100)));
        assert!(!workload.load.key_choice.is_targeted() && workload.load.long_timeout.is_none());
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
        let drawn =
            names(&(0..200).map(|seed| explorer.example(seed).unwrap()).collect::<Vec<_>>());
        let skipped = explorer.menu().skipped;
        assert!(families(false).all(|it| drawn.contains(it.name) != skipped.contains_key(it.name)));
        skipped
    };
    let all = skipped("read=serializable");
    assert_eq!(all.keys().collect::<Vec<_>>(), ["disk", "kill", "name", "pause", "power-cut"]);
    assert_eq!((&*all["kill"], &*all["power-cut"]), ("it forgets", "no FUSE"));
    assert!(!skipped("").contains_key("kill"));
}

#[test]
fn a_hunt_skips_the_faults_that_a_setting_lets_lose_data() {
    let skipped = |target: &str, set: &str| {
        let excluded = space("hunt", target, &settings(set)).excluded;
        Vec::from_iter(excluded.into_keys()).join(" ")
    };
    assert_eq!(skipped("redis", ""), "disk kill power-cut");
    assert_eq!(skipped("redis", "save=off"), "disk kill power-cut restart stop");
    assert_eq!(skipped("redis", "appendonly=yes"), "power-cut");
    let always = file("extends: redis\nconfig: { appendonly: 'yes', appendfsync: always }");
    assert_eq!(skipped(path(&always), ""), "");
    for (fields, expected) in [
        ("remedies: { symptom: stale-reads, behaviour: a, source: b }", "disk kill power-cut"),
        ("remedies: { faults: pause, behaviour: a }", "pause"),
        ("hunt: {}", ""),
        ("hunt: { exclude: { faults: clock, because: a } }", "clock"),
    ] {
        let extension = file(&format!("extends: redis\n{fields}"));
        assert_eq!(skipped(path(&extension), ""), expected, "{fields}");
    }
    let unsynced = file("extends: postgres\nconfig: { fsync: 'off' }");
    assert_eq!([skipped("postgres", ""), skipped(path(&unsynced), "")], ["", "power-cut"]);
}

#[test]
fn the_order_of_workloads_changes_no_fault() {
    let target = file(
        "extends: etcd\nwhen: [{ setting: { read: serializable }, failover-allowance: 30s, warm-up: 9s }]",
    );
    let schedules = |first: &str, second: &str| {
        let workload = file(&format!("workloads: {{ {first}, {second} }}"));
        let space = space(path(&workload), path(&target), &[]);
        let mut explorer = Explorer::new(&space, &|_| None, &|_| None, &[]);
        Vec::from_iter((0..4).map(|seed| explorer.example(seed).unwrap().workload.phases))
    };
    let plain = "a: { type: register }";
    let usual = schedules(plain, "b: { type: register }");
    for other in [
        "b: { type: watch }",
        "b: { type: lock, hold: 20s }",
        "b: { type: register, set: { read: serializable } }",
    ] {
        let drawn = schedules(plain, other);
        assert!(drawn == schedules(other, plain) && drawn != usual, "{other}");
    }
}

#[test]
fn a_hunt_on_a_client_starts_with_its_connections_pauses_and_restarts() {
    let directory = tempfile::tempdir().unwrap();
    std::fs::write(directory.path().join("client.py"), "").unwrap();
    let workload = directory.path().join("counter.yaml");
    std::fs::write(&workload, "type: counter\ncode: client.py").unwrap();
    // The recipe of Redis excludes `kill`.
    for (target, speaks_http, crash) in [("redis", false, "restart"), ("seaweedfs", true, "kill")] {
        let cases = cases(workload.to_str().unwrap(), target, "", 5);
        let has = |option: &str| {
            let mut faults = cases.iter().flat_map(|it| it.workload.faults());
            faults.any(|it| it.options.value(option).is_some())
        };
        assert_eq!((has("reset"), has("http-errors")), (true, speaks_http), "{target}");
        let (first, all) = (names(&cases[..1]), names(&cases));
        assert!(all.contains("pause") && all.contains(crash), "{all:?}");
        let hurts_clients =
            |it: &String| ["admin", "link", "partition", "pause", crash].contains(&&**it);
        assert!(first.iter().all(hurts_clients), "{first:?}");
    }
}
