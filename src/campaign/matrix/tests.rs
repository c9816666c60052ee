//! Which rows there are, which runs they still need, and which runs are found to be theirs.

use std::path::PathBuf;

use serde_json::json;
use splitbrain_analysis::{Choice, Summary};
use splitbrain_checkers::verdict::Kind;
use splitbrain_plan::{Able, Registry};
use splitbrain_spec::RunSpec;
use splitbrain_store::{COST, RunFolder, SUMMARY};
use splitbrain_targets::members::Roles;

use super::sample::{self, row, run};
use super::{Row, Standing, System, UncutRun, collect, systems};

const TARGET: &str = "\
driver: http
about: a store for tests
nodes: 3
operations: [read, write, cas]
failover-allowance: 2s
settings: { read: [latest, local] }
claim: { verdict: CP, says: consistent }
matrix:
  - { expect: CP }
  - { set: { read: local }, expect: mixed, workload: demo }
start: exec store
ready: { http: \"http://{ip}:80/health\" }
";

/// The systems of a registry with that target, and one without a matrix.
fn measured(target: &str, named: &[String]) -> Vec<System> {
    let without = TARGET.split("claim:").next().unwrap().to_string()
        + "start: exec store\nready: { http: x }\n";
    let targets = [("store", target), ("other", &*without)];
    let registry = Registry {
        targets: &targets,
        drivers: &["http"],
        check_section: &|_, _, _| {
            Ok(Able { operations: Vec::new(), types: Vec::new(), primary: true })
        },
        find_container: &|_, _| Err("none".into()),
    };
    let named: Vec<_> = named.iter().map(|name| name.as_str().into()).collect();
    systems(&named, &registry, |_| Vec::new()).unwrap_or_else(|mistakes| panic!("{mistakes}"))
}

#[test]
fn a_selected_version_is_a_system_with_the_rows_that_it_supports() {
    for (target, has_mirroring) in [("rabbitmq@3.13.7", true), ("rabbitmq@4.2.5", false)] {
        let found =
            systems(&[target.into()], &Registry::without_containers(), |_| Vec::new()).unwrap();
        let System { name, product, rows, .. } = &found[0];
        assert_eq!((name.as_str(), product.as_deref()), (target, Some("rabbitmq")));
        let with_queue = |kind| rows.iter().find(|row| row.plan.target.settings["queue"] == kind);
        assert_eq!(with_queue("mirrored").is_some(), has_mirroring);
        assert!(with_queue("classic").unwrap().labels.vendor_default);
    }
}

#[test]
fn a_row_is_a_plan_with_its_settings_and_its_workload() {
    let systems = measured(TARGET, &[]);
    assert_eq!(systems.len(), 1, "who says nothing is not measured");
    let [first, second] = &systems[0].rows[..] else { panic!("two rows") };
    assert_eq!(first.plan.target.settings["read"], "latest");
    assert_eq!(
        (&*second.plan.target.settings["read"], &*second.plan.workload.name),
        ("local", "demo")
    );
    assert_eq!(second.settings, sample::settings(&[("read", "local")]));
    assert_eq!(second.plan.request.set, ["read=local"]);
    // Whoever names it is told that it has no rows.
    assert!(measured(TARGET, &["other".to_string()])[0].rows.is_empty());
}

#[test]
fn a_row_needs_as_many_runs_as_it_lacks_verdicts() {
    let seeds = |row: &Row, times| -> Vec<u64> {
        row.runs_in_cuts(times, 10).iter().filter_map(|request| request.seed).collect()
    };
    assert_eq!(seeds(&row(&[], &[Kind::CP], &[]), 3), [10, 11, 12]);
    assert!(seeds(&row(&[], &[Kind::CP], &[Kind::CP]), 1).is_empty());
    // Another verdict is a verdict; a run that decided nothing is made again, with another seed.
    let two = row(&[], &[Kind::CP], &[Kind::Neither, Kind::Inconclusive]);
    assert_eq!(seeds(&two, 2), [12]);
    let mut interrupted = row(&[], &[Kind::CP], &[Kind::CP]);
    interrupted.runs[0].incomplete = Some("the run was interrupted".into());
    assert_eq!(seeds(&interrupted, 1), [11]);
}

#[test]
fn how_runs_stand_together() {
    let both = [Kind::CP, Kind::Neither];
    for (expected, runs, times, standing, words) in [
        (&both[..1], &[Kind::CP; 3][..], 3, Standing::AsExpected, "CP 3x"),
        (
            &both[..],
            &[Kind::CP, Kind::Neither, Kind::Neither],
            3,
            Standing::AsExpected,
            "neither 2x, CP 1x",
        ),
        (
            &both[..1],
            &[Kind::CP, Kind::CP, Kind::Neither],
            3,
            Standing::Another,
            "CP 2x, neither 1x",
        ),
        (&both[..1], &[Kind::CP, Kind::Inconclusive], 2, Standing::Unknown, "CP"),
        (&both[..1], &[Kind::Inconclusive], 1, Standing::Unknown, "inconclusive"),
        (&both[..1], &[], 1, Standing::NotRunHere, "not run"),
    ] {
        let mut row = row(&[], expected, runs);
        row.judge(times, !runs.is_empty());
        assert_eq!((row.standing, &*row.verdict_in_words()), (standing, words), "{runs:?}");
    }
    let odd = row(&[], &[Kind::CP], &[Kind::Neither, Kind::CP, Kind::CP]);
    assert_eq!(odd.shown().unwrap().kind, Kind::Neither, "what is wrong is shown");
}

/// Puts a finished run of this plan below a folder.
fn finish(results: &std::path::Path, plan: &RunSpec, kind: Kind) -> PathBuf {
    let folder = RunFolder::for_run(results, plan).unwrap();
    folder.write_json::<Summary>(SUMMARY, &run(kind)).unwrap();
    folder.path().to_path_buf()
}

#[test]
fn a_run_belongs_to_its_row_after_it_lowered_its_rate() {
    let folder = tempfile::tempdir().unwrap();
    let mut systems = measured(TARGET, &[]);
    let mut plan = systems[0].rows[0].plan.clone();
    finish(folder.path(), &plan.with_served_rate(Some(7.0)), Kind::CP);
    plan.workload.rate = Some(7.0);
    finish(folder.path(), &plan, Kind::Neither);
    let left_out = collect(&mut systems, &[folder.path().into()], 1).unwrap();
    assert_eq!(systems[0].rows[0].verdict_in_words(), "CP");
    assert_eq!(left_out.len(), 1, "another planned rate is another measurement");
}

#[test]
fn a_run_without_replicas_has_the_loss_of_its_metrics() {
    for (metrics, lost) in [(json!({ "loss": { "writes": 27 } }), Some(27)), (json!({}), None)] {
        let results = tempfile::tempdir().unwrap();
        let mut systems = measured(TARGET, &[]);
        let folder = RunFolder::for_run(results.path(), &systems[0].rows[0].plan).unwrap();
        let mut summary = json!(run(Kind::CP));
        summary["metrics"] = metrics;
        folder.write_json(SUMMARY, &summary).unwrap();
        collect(&mut systems, &[results.path().into()], 1).unwrap();
        let observed = systems[0].rows[0].observed.values();
        assert_eq!(Vec::from_iter(observed.map(|it| it.lost_writes)), [lost]);
    }
}

#[test]
fn a_run_belongs_to_its_row_after_the_cluster_reported_its_members() {
    let folder = tempfile::tempdir().unwrap();
    let mut systems = measured(&format!("{TARGET}roles: {{ n3: [votes] }}\n"), &[]);
    let mut plan = systems[0].rows[0].plan.clone();
    plan.target.nodes.add_reported_roles(&[("n1".into(), Roles::ALL)].into());
    plan.target.survey.refusal = Some("n2: permission denied".into());
    finish(folder.path(), &plan, Kind::CP);
    plan.target.nodes.set_roles(&[("n3".into(), Roles::ALL)].into());
    finish(folder.path(), &plan, Kind::Neither);
    let left_out = collect(&mut systems, &[folder.path().into()], 1).unwrap();
    assert_eq!(systems[0].rows[0].verdict_in_words(), "CP");
    assert_eq!(left_out.len(), 1, "other stated roles are another measurement");
}

#[test]
fn runs_are_found_wherever_they_lie_and_put_to_their_rows() {
    let folder = tempfile::tempdir().unwrap();
    let [here, there] = ["matrix", "from/elsewhere"].map(|name| folder.path().join(name));
    let mut systems = measured(TARGET, &[]);
    let [first, second] = [0, 1].map(|row: usize| systems[0].rows[row].plan.clone());
    finish(&here, &first, Kind::CP);
    // There the target's file was in another folder, and had a setting for the number of nodes.
    let mut elsewhere = second;
    elsewhere.target.folder = Some("/elsewhere".into());
    elsewhere.target.settings.insert("n".into(), "3".into());
    let far = finish(&there, &elsewhere, Kind::Mixed);
    let older = measured(&TARGET.replace("exec store", "exec store --old"), &[]);
    let old = finish(&there, &older[0].rows[0].plan, Kind::Neither);
    // Of the second row it is also known what it does while nothing is cut.
    let uncut = systems[0].rows[1].uncut.plan.clone().unwrap();
    let uncut = RunFolder::open(&finish(&here, &uncut, Kind::Inconclusive)).unwrap();
    uncut.write_json(COST, &sample::uncut_run().cost).unwrap();
    // A run that was killed has a plan and no summary.
    RunFolder::for_run(&there, &first).unwrap();

    let folders = [here, there.clone(), there, folder.path().join("missing")];
    let left_out = collect(&mut systems, &folders, 1).unwrap();
    let kinds = |row: &Row| row.runs.iter().map(|run| run.kind).collect::<Vec<_>>();
    assert_eq!(kinds(&systems[0].rows[0]), [Kind::CP]);
    assert_eq!(kinds(&systems[0].rows[1]), [Kind::Mixed]);
    assert_eq!(systems[0].rows[1].runs[0].report, far.join("report.html").to_string_lossy());
    assert!(systems[0].rows.iter().all(|row| row.standing == Standing::AsExpected));
    let both = systems[0].rows.iter().map(|row| row.pacelc.to_string());
    assert_eq!(both.collect::<Vec<_>>(), ["PC/?", "mixed/mixed"]);
    assert!(systems[0].rows[1].runs_uncut(1, 1).is_empty());
    assert_eq!(systems[0].rows[0].runs_uncut(1, 1)[0].workload, "cost");
    assert_eq!(left_out.len(), 1, "{left_out:?}");
    assert!(left_out[0].starts_with(&*old.to_string_lossy()), "{left_out:?}");
}

/// Stores an audit of this plan in which `violated` found stale reads. It ends after `count` schedules.
fn audit(results: &std::path::Path, plan: &RunSpec, violated: &str, count: usize) {
    use serde_json::json;
    use splitbrain_analysis::{Held, Outcome};

    use crate::audit::{BATTERY, Schedule, Subject};
    let directory = RunFolder::create_for_audit(results, "store").unwrap();
    let run = finish(directory.path(), plan, Kind::CP);
    let report = run.strip_prefix(directory.path().canonicalize().unwrap()).unwrap_or(&run);
    let outcome = Outcome { cap: Some(Kind::CP), ..Outcome::default() };
    let schedule = |schedule: &Schedule| {
        json!({
            "name": schedule.name, "class": schedule.class, "anomalies": ["stale-reads"],
            "result": if schedule.name == violated { "violated" } else { "clean" },
            "run": {
                "outcome": outcome, "cap_reason": "", "linearizable": Held::Valid, "episodes": 1,
                "refused_episodes": 0,
                "leader_changes": 1, "operations": 9, "report": report.join("report.html"), "command": "",
            },
        })
    };
    let schedules = BATTERY.iter().take(count).map(schedule);
    let schedules = schedules.map(|it| serde_json::from_value(it).unwrap()).collect();
    let card = crate::audit::Scorecard::new(Subject::default(), schedules, 1);
    directory.write_json(splitbrain_store::AUDIT, &card).unwrap();
}

#[test]
fn an_audit_is_collected_and_not_repeated_unless_it_is_incomplete() {
    const ALL: usize = usize::MAX;
    for (violated, count, verdict, is_unexpected, due) in [
        ("", ALL, Kind::CP, false, 0),
        ("", 6, Kind::CP, false, 1),
        ("late-packets", ALL, Kind::Neither, true, 0),
        ("power-cut", ALL, Kind::CP, true, 0),
    ] {
        let folder = tempfile::tempdir().unwrap();
        let mut systems = measured(TARGET, &[]);
        assert_eq!(
            systems[0].due_audits(1, 7, None, "out".as_ref())[0].words.join(" "),
            "audit --target store --seed 7 --results out"
        );
        audit(folder.path(), &systems[0].rows[0].plan, violated, count);
        let left_out = collect(&mut systems, &[folder.path().into()], 1).unwrap();
        let [row, other] = &systems[0].rows[..] else { panic!("two rows") };
        assert!(
            left_out.is_empty() && row.runs.is_empty() && other.audits.is_empty(),
            "{left_out:?}"
        );
        assert_eq!(row.verdict(), Some(verdict.into()), "{violated}");
        assert_eq!(row.has_unexpected_audit(), is_unexpected, "{violated}");
        assert_eq!(systems[0].due_audits(1, 7, None, folder.path()).len(), due, "{violated}");
    }
}

#[test]
fn stored_runs_and_audits_give_the_same_row_without_their_directories() {
    use super::report::measurements::Measurements;
    for (violated, count, findings) in [
        ("", usize::MAX, "; no violations in "),
        ("", 6, "; no violations in 6 schedules; incomplete"),
        ("late-packets", usize::MAX, "; stale reads "),
    ] {
        let folder = tempfile::tempdir().unwrap();
        let mut systems = measured(TARGET, &[]);
        audit(folder.path(), &systems[0].rows[0].plan, violated, count);
        collect(&mut systems, &[folder.path().into()], 1).unwrap();
        systems[0].rows[0].runs = [Kind::CHalts, Kind::Neither, Kind::Neither].map(run).into();
        systems[0].rows[0].judge(1, true);
        let mut written = Measurements::default();
        written.update(&systems);
        let mut read = Measurements::parse(&serde_json::to_string(&written).unwrap()).unwrap();
        read.update(&measured(TARGET, &[]));
        assert_eq!(read, written);
        let [row] = &read.partitions[0].rows[..] else { panic!("one row was measured: {read:?}") };
        assert!(row.result.audit.as_ref().unwrap().text.contains(findings), "{row:?}");
        assert_eq!(row.result.runs.verdicts, [Kind::Neither.into(), Kind::CHalts.into()]);
    }
}

#[test]
fn a_later_clean_audit_does_not_hide_a_counterexample() {
    let folder = tempfile::tempdir().unwrap();
    let known = TARGET.replace("{ expect: CP }", "{ expect: CP, counterexample: stale reads }");
    let mut systems = measured(&known, &[]);
    for violated in ["power-cut", ""] {
        audit(folder.path(), &systems[0].rows[0].plan, violated, usize::MAX);
    }
    collect(&mut systems, &[folder.path().into()], 1).unwrap();
    let row = &systems[0].rows[0];
    assert_eq!((row.audits.len(), row.has_unexpected_audit()), (2, false));
    assert!(row.audit().unwrap().has_violation());
}

#[test]
fn a_stale_read_outweighs_runs_without_one() {
    let stale = sample::uncut_run();
    let mut consistent = stale.clone();
    consistent.cost.as_mut().unwrap().choice = Some(Choice::EC);
    let mut open = stale.clone();
    open.incomplete = Some("the run was interrupted".into());
    let mut row = row(&[], &[Kind::CP], &[]);
    let mut shown = |runs: &[&UncutRun]| {
        row.uncut.runs = runs.iter().map(|run| (*run).clone()).collect();
        row.uncut.shown().and_then(UncutRun::choice)
    };
    assert_eq!(shown(&[&stale, &consistent, &open]), Some(Choice::ByClass));
    assert_eq!(shown(&[&consistent, &open]), Some(Choice::EC));
    assert_eq!(shown(&[&open]), None);
}

#[test]
fn one_copy_has_nobody_to_wait_for() {
    let one = TARGET.replace("expect: CP", "expect: single-copy");
    let systems = measured(&one, &[]);
    let [first, second] = &systems[0].rows[..] else { panic!("two rows") };
    assert!(first.runs_uncut(1, 1).is_empty());
    assert_eq!((first.pacelc.to_string(), second.pacelc.to_string()), ("?/-".into(), "?".into()));
}

#[test]
fn a_crash_fails_its_row_although_the_run_is_incomplete_and_a_retry_passes() {
    use splitbrain_analysis::{Outcome, Reason, Source, Status};
    let mut row = measured(TARGET, &[]).remove(0).rows.remove(0);
    let (name, message) = ("crash-free".into(), "n2 crashed (exit code 2)".into());
    let reasons = vec![Reason {
        source: Source::Check,
        name,
        status: Status::Fail,
        message,
        next_step: None,
        is_of_loss: false,
    }];
    let outcome = Some(Outcome { status: Status::Fail, reasons, ..Outcome::default() });
    let incomplete = Some("the run ended early".into());
    let crashed = Summary { outcome, incomplete, ..run(Kind::Inconclusive) };
    row.runs = vec![crashed.clone(), run(Kind::CP)];
    row.judge(1, true);
    assert_eq!((row.standing, row.shown()), (Standing::Another, Some(&crashed)));
    row.runs.remove(0);
    row.judge(1, true);
    assert_eq!(row.standing, Standing::AsExpected);
}

#[test]
fn a_violation_fails_a_row_unless_an_expected_verdict_excuses_it() {
    use splitbrain_analysis::{Outcome, Reason, Source, Status};
    for (expected, kind, is_excused, standing) in [
        (Kind::CP, Kind::CP, false, Standing::Another),
        (Kind::AP, Kind::AP, false, Standing::Another),
        (Kind::AP, Kind::AP, true, Standing::AsExpected),
        (Kind::AP, Kind::Inconclusive, true, Standing::Unknown),
        (Kind::CP, Kind::Inconclusive, true, Standing::Another),
    ] {
        let (name, message, status) = ("convergent".into(), "2 keys".into(), Status::Fail);
        let reasons = vec![Reason {
            source: Source::Check,
            name,
            status,
            message,
            next_step: None,
            is_of_loss: false,
        }];
        let mut row = row(&[], &[expected], &[kind]);
        row.runs[0].unexcused = Some(if is_excused { Vec::new() } else { reasons.clone() });
        row.runs[0].outcome = Some(Outcome { status, reasons, ..Outcome::default() });
        row.judge(1, true);
        assert_eq!(row.standing, standing, "{kind}, expected {expected}");
    }
}

#[test]
fn a_run_with_an_unverified_fault_does_not_count() {
    use splitbrain_analysis::{Outcome, Reason, Source, Status};
    let (name, message, status) = ("faults".into(), "not verified".into(), Status::Unknown);
    let reasons = vec![Reason {
        source: Source::Fault,
        name,
        status,
        message,
        next_step: None,
        is_of_loss: false,
    }];
    let mut row = row(&[], &[Kind::CP], &[Kind::CP]);
    assert_eq!(row.standing, Standing::AsExpected);
    row.runs[0].outcome = Some(Outcome { status, reasons, ..Outcome::default() });
    row.judge(1, true);
    assert_eq!(row.standing, Standing::Unknown);
}
