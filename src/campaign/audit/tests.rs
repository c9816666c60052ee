//! Scorecards of synthetic runs.

use std::path::Path;
use std::sync::LazyLock;

use quick_junit::Report;
use splitbrain_analysis::{Held, LimitView, Party, RunData, synthetic};
use splitbrain_checkers::finding::Validity;
use splitbrain_checkers::verdict::Kind;
use splitbrain_report::result::junit;
use splitbrain_store::command::CommandStatus;
use splitbrain_support::exit::Exit;
use splitbrain_support::screen::{Detail, Screen};
use splitbrain_support::text;

use super::report::{self, page, terminal};
use super::result::{Anomaly, Cause, Finding, ScheduleResult, explained_refusals};
use super::{BATTERY, FaultClass, Schedule, Scorecard, Subject, Unsupported};

/// The run as an audit makes it: without an expected verdict.
fn result(name: &str, mut data: RunData) -> ScheduleResult {
    data.plan.workload.expect.clear();
    let report = format!("{name}-etcd/1/report.html");
    let schedule = Schedule::named(name).unwrap();
    ScheduleResult::of(schedule, &synthetic::decided(data), Path::new(&report))
}

fn not_tested(name: &str, cause: Cause) -> ScheduleResult {
    ScheduleResult::not_tested(Schedule::named(name).unwrap(), cause, "the reason")
}

fn changed(change: impl FnOnce(&mut RunData)) -> RunData {
    let mut data = synthetic::consistent();
    change(&mut data);
    data
}

/// An audit in which all other schedules are clean.
fn card(results: &[ScheduleResult], expected: &[Kind]) -> Scorecard {
    static CLEAN: LazyLock<ScheduleResult> =
        LazyLock::new(|| result("kill-all", synthetic::consistent()));
    let of = |schedule: &Schedule| {
        let given = results.iter().find(|result| result.name == schedule.name).cloned();
        let (name, class) = (schedule.name.into(), schedule.class);
        given.unwrap_or(ScheduleResult { name, class, ..CLEAN.clone() })
    };
    let subject = Subject {
        target: "etcd".into(),
        expected: expected.to_vec(),
        command: "splitbrain audit --target etcd --seed 1".into(),
        ..Subject::default()
    };
    Scorecard::new(subject, BATTERY.iter().map(of).collect(), 190)
}

fn cells(card: &Scorecard, class: FaultClass) -> Option<(Held, Option<usize>)> {
    let score = card.classes.iter().find(|row| row.class == class).unwrap().score?;
    Some((score.linearizable, score.lost_writes))
}

/// Failures, errors and skipped cases.
fn junit_counts(card: &Scorecard) -> (usize, usize, usize) {
    let report =
        Report::deserialize_from_str(&junit::document(&report::result(card)).unwrap()).unwrap();
    let suite = &report.test_suites[0];
    assert_eq!(suite.tests, card.schedules.len() + 1);
    (suite.failures, suite.errors, suite.disabled)
}

#[test]
fn only_a_control_run_excuses_a_failed_command() {
    let data = splitbrain_analysis::synthetic::command::run(8_000, CommandStatus::Code(1));
    let mut failed = result("kill-all", data);
    assert_eq!(failed.anomalies(), [Anomaly::CommandFailed]);
    let expected = card(&[failed.clone()], &[Kind::CP, Kind::AP]);
    assert_eq!(expected.exit(), Exit::Invalid);
    assert!(expected.outcome.headline.contains("a failed command after all nodes were killed"));
    let mut lenient = expected.subject.clone();
    lenient.expected = vec![Kind::AP];
    let outcome = Scorecard::new(lenient, vec![failed.clone()], 1).outcome;
    assert!(outcome.excused.is_empty(), "{outcome:?}");
    failed.withdraw_command_failure("it fails without any fault");
    assert_eq!(card(&[failed], &[]).exit(), Exit::Unknown);
}

#[test]
fn without_clients_the_command_must_see_every_episode() {
    let scorecard = |exit_ms| {
        let mut data =
            splitbrain_analysis::synthetic::command::run(exit_ms, CommandStatus::Code(0));
        data.plan.workload.clients = 0;
        Scorecard::new(Subject::default(), vec![result("kill-services", data)], 1)
    };
    assert_eq!([8_000, 60_000].map(|it| scorecard(it).exit()), [Exit::Unknown, Exit::Valid]);
    let printed = terminal(&scorecard(60_000), Path::new(""), Detail::Brief, Screen::PLAIN);
    assert!(
        printed.contains("checks hold  episodes") && !printed.contains("operations"),
        "{printed}"
    );
}

#[test]
fn a_pass_states_how_hard_it_tried() {
    let card = card(&[], &[Kind::CP]);
    assert_eq!((card.exit(), card.outcome.cap), (Exit::Valid, Some(Kind::CP)));
    let headline = "CP under network faults, as expected; no violations in 14 schedules";
    assert_eq!(card.outcome.headline, headline);
    assert_eq!(cells(&card, FaultClass::Disk), Some((Held::Valid, Some(0))));
    assert_eq!(junit_counts(&card), (0, 0, 0));
    let quiet = terminal(&card, Path::new("results"), Detail::Quiet, Screen::PLAIN);
    assert!(quiet.starts_with(&card.outcome.status.as_str().to_uppercase()), "{quiet}");
    let text = terminal(&card, Path::new("results"), Detail::Brief, Screen::PLAIN);
    assert!(text.contains("\ntested     28 episodes, "), "{text}");
    let last = text.lines().rfind(|it| !it.starts_with(' ')).unwrap();
    assert!(last.starts_with("PASS  "), "{text}");
    assert!(card.effort.operations > 1000, "{text}");
}

#[test]
fn any_network_schedule_can_refute_cp() {
    let stale = [result("slow-election", synthetic::stale_reads())];
    let failed = card(&stale, &[]);
    assert_eq!((failed.exit(), failed.outcome.cap), (Exit::Invalid, Some(Kind::Neither)));
    let headline = "neither CP nor AP under network faults; stale reads after a slow election";
    assert_eq!(failed.outcome.headline, headline);
    assert_eq!(cells(&failed, FaultClass::Network).unwrap().0, Held::Invalid);
    assert_eq!(cells(&failed, FaultClass::Process).unwrap().0, Held::Valid);
    assert_eq!(junit_counts(&card(&stale, &[Kind::CP])), (2, 0, 0));
    let expected = card(&stale, &[Kind::CP, Kind::Neither]);
    assert_eq!((expected.exit(), junit_counts(&expected)), (Exit::Valid, (0, 0, 1)));
}

#[test]
fn other_classes_fail_the_audit_but_keep_the_verdict() {
    let stale = [result("leadership-transfer", synthetic::stale_reads())];
    for expected in [&[][..], &[Kind::CP], &[Kind::CP, Kind::Neither]] {
        let card = card(&stale, expected);
        assert_eq!((card.exit(), card.outcome.cap), (Exit::Invalid, Some(Kind::CP)));
    }
    let card = card(&stale, &[]);
    let headline = "CP under network faults; stale reads after a leadership transfer";
    assert_eq!(card.outcome.headline, headline);
    let link = "href=\"./leadership-transfer-etcd/1/report.html#why\">counterexample";
    assert!(page(&card).unwrap().contains(link));
}

#[test]
fn no_fault_is_blamed_for_stale_reads_that_preceded_it() {
    let early = |name: &str, data: RunData| {
        let mut result = result(name, data);
        result.run.iter_mut().for_each(|run| run.failed_before_faults = true);
        result
    };
    let results =
        [early("kill-all", synthetic::stale_reads()), early("power-cut", synthetic::lost_writes())];
    let headline = card(&results, &[]).outcome.headline;
    assert!(headline.contains("; stale reads before any fault"), "{headline}");
    assert!(headline.contains("; lost writes after a power cut"), "{headline}");
}

#[test]
fn lost_writes_are_counted_and_named_first() {
    let lossy = result("power-cut", synthetic::lost_writes());
    assert_eq!(lossy.anomalies(), [Anomaly::LostWrites, Anomaly::StaleReads]);
    let card = card(&[lossy], &[]);
    assert!(card.outcome.headline.ends_with("; lost writes after a power cut"));
    assert_eq!(cells(&card, FaultClass::Disk), Some((Held::Invalid, Some(3))));
}

#[test]
fn a_run_without_evidence_is_not_tested_and_prevents_a_pass() {
    let unknown = Validity::Unknown { reason: "too few responses".into() };
    for data in [
        changed(|data| data.unverified.push("the trigger never fired".into())),
        changed(|data| data.incomplete = Some("the run was killed".into())),
        changed(|data| data.findings[0].validity = unknown),
    ] {
        let undecided = result("kill-leader", data);
        assert_eq!(undecided.gap().map(|(cause, _)| cause), Some(Cause::Undecided));
        assert_eq!(undecided.score(), None);
        let card = card(&[undecided], &[Kind::CP]);
        assert_eq!((card.exit(), junit_counts(&card)), (Exit::Unknown, (0, 1, 0)));
        assert_eq!(cells(&card, FaultClass::Process), Some((Held::Unknown, None)));
        assert_eq!(card.effort.episodes, 26);
        assert!(card.outcome.headline.ends_with("in 13 schedules, 1 not tested"));
    }
}

#[test]
fn cp_requires_every_supported_network_schedule() {
    for (cause, exit, cap) in [
        (Cause::Unsupported, Exit::Valid, Some(Kind::CP)),
        (Cause::Interrupted, Exit::Unknown, None),
        (Cause::Error, Exit::HarnessFault, None),
    ] {
        let card = card(&[not_tested("late-packets", cause)], &[]);
        assert_eq!((card.exit(), card.outcome.cap), (exit, cap), "{cause:?}");
    }
    let inconclusive = changed(|data| data.verdict.kind = Kind::Inconclusive);
    let card = card(&[result("clean-partitions", inconclusive)], &[]);
    assert_eq!((card.exit(), card.outcome.cap), (Exit::Unknown, None));
}

#[test]
fn an_election_that_never_happened_was_not_tested_if_the_target_fails_over() {
    let with_changes = |name: &str, changes: usize| {
        let mut result = result(name, synthetic::consistent());
        result.run.as_mut().unwrap().score.effort.leader_changes = Some(changes);
        result
    };
    for (clean, slow, exit) in [(1, 0, Exit::Unknown), (1, 1, Exit::Valid), (0, 0, Exit::Valid)] {
        let others = [with_changes("clean-partitions", clean)];
        let slow = with_changes("slow-election", slow).requiring_failover(&others);
        assert_eq!(card(&[slow], &[]).exit(), exit, "{clean}");
    }
}

#[test]
fn only_a_target_that_was_down_may_refuse_some_of_the_episodes() {
    let (verified, down, up) = ((false, false), (true, true), (true, false));
    assert_eq!(explained_refusals(&[verified, down, down], 2), 2);
    assert_eq!(explained_refusals(&[verified, down, up], 2), 0);
    assert_eq!(explained_refusals(&[verified, down, down], 3), 0);
    assert_eq!(explained_refusals(&[down, down], 2), 0);
}

#[test]
fn an_unsupported_class_has_no_cells() {
    let card = card(&[not_tested("power-cut", Cause::Unsupported)], &[]);
    assert_eq!(cells(&card, FaultClass::Disk), None);
    assert_eq!((card.exit(), junit_counts(&card)), (Exit::Valid, (0, 0, 1)));
    let text = terminal(&card, Path::new("results"), Detail::Brief, Screen::PLAIN);
    assert!(text.contains("\n– power-cut\n  the reason\n"), "{text}");
}

fn beyond_host(name: &str) -> ScheduleResult {
    let why = Unsupported { reason: "no FUSE".into(), by_host: true };
    ScheduleResult::unsupported(Schedule::named(name).unwrap(), &why)
}

#[test]
fn what_the_host_cannot_inject_is_named_and_is_unknown_if_it_was_selected() {
    let full = card(&[beyond_host("power-cut"), beyond_host("membership-change")], &[]);
    assert_eq!(full.exit(), Exit::Valid);
    let named = "2 not tested; this host cannot run the disk class and membership-change";
    assert!(full.outcome.headline.ends_with(named), "{}", full.outcome.headline);

    let selected = |disk, expected| {
        let only = vec![FaultClass::Clock, FaultClass::Disk];
        let results = vec![result("clock-skew", synthetic::consistent()), disk];
        Scorecard::new(Subject { only, expected, ..Subject::default() }, results, 9)
    };
    for expected in [vec![], vec![Kind::Inconclusive]] {
        let card = selected(beyond_host("power-cut"), expected);
        assert_eq!((card.exit(), junit_counts(&card).1), (Exit::Unknown, 1));
    }
    assert_eq!(selected(not_tested("power-cut", Cause::Unsupported), vec![]).exit(), Exit::Valid);
}

#[test]
fn an_audit_that_tested_nothing_does_not_pass() {
    let unknown = Validity::Unknown { reason: "too few responses".into() };
    let excused = result("kill-all", changed(|data| data.findings[0].validity = unknown));
    for untested in [beyond_host("power-cut"), excused] {
        let subject = Subject { expected: vec![Kind::Inconclusive], ..Subject::default() };
        let card = Scorecard::new(subject, vec![untested], 9);
        assert_eq!((card.exit(), junit_counts(&card).1), (Exit::Unknown, 1));
        assert!(card.outcome.headline.starts_with("no schedule was tested"));
    }
}

#[test]
fn every_output_says_that_the_leader_was_unknown() {
    let mut rotated = result("late-packets", changed(|data| data.cluster.samples.clear()));
    rotated.run.as_mut().unwrap().leader_unknown = true;
    let card = Scorecard::new(Subject::default(), vec![rotated], 9);
    let wide = Screen { columns: 200, ..Screen::PLAIN };
    for text in [terminal(&card, Path::new("r"), Detail::Brief, wide), page(&card).unwrap()] {
        assert!(text.contains("went through every node"), "{text}");
        assert!(text.contains("an unknown number of leader changes"), "{text}");
    }
    let json = serde_json::to_value(&card).unwrap();
    assert!(json["leader_unknown"] == true && json["effort"]["leader_changes"].is_null());
}

/// A run without replica reads in which these checks are violated, each 118 times.
fn violating(checks: &[&str]) -> RunData {
    let stale = synthetic::stale_reads().findings.remove(0);
    changed(|data| {
        data.convergence = None;
        data.findings.retain(|finding| finding.check != "convergent");
        for check in checks {
            let mut finding = stale.finding.clone();
            (finding.check, finding.violations) = (check.to_string(), 118);
            finding.summary = format!("the summary of {check}");
            data.findings.push(synthetic::result(finding));
        }
    })
}

#[test]
fn each_anomaly_comes_from_a_check_that_was_violated() {
    let ids = result("kill-all", violating(&["unique-ids", "durable"]));
    assert_eq!(ids.anomalies(), [Anomaly::LostWrites, Anomaly::InvariantViolated]);
    assert_eq!(ids.score().unwrap().lost_writes, Some(118));

    let stuck = card(&[result("kill-all", violating(&["convergent", "recovers"]))], &[]);
    assert!(stuck.outcome.headline.ends_with("; no recovery after all nodes were killed"));
    let both = card(&[result("kill-all", violating(&["durable", "recovers"]))], &[]);
    assert!(page(&both).unwrap().contains("the summary of recovers"));
}

#[test]
fn an_expected_verdict_excuses_no_lost_write() {
    let ap = result("clean-partitions", synthetic::available());
    for (loses, exit) in [(true, Exit::Valid), (false, Exit::Invalid)] {
        let mut data = violating(&["durable"]);
        data.plan.workload.tolerance.loses = Some(loses);
        let lossy = result("pause-leader", data);
        assert_eq!(card(&[ap.clone(), lossy], &[Kind::AP]).exit(), exit);
    }
}

#[test]
fn a_counterexample_outweighs_missing_evidence() {
    let mut data = synthetic::stale_reads();
    data.incomplete = Some("the run was interrupted".into());
    let card =
        card(&[result("late-packets", data), not_tested("slow-election", Cause::Error)], &[]);
    assert_eq!((card.exit(), card.outcome.cap), (Exit::Invalid, Some(Kind::Neither)));
}

#[test]
fn an_expected_verdict_excuses_neither_crashes_nor_limits_nor_unverified_faults() {
    let ap = result("clean-partitions", synthetic::available());
    let exit = |data| card(&[ap.clone(), result("kill-all", data)], &[Kind::AP]).exit();
    assert_eq!(exit(synthetic::available()), Exit::Valid);
    assert_eq!(exit(synthetic::lost_writes()), Exit::Invalid, "its replicas diverge");
    let mut crashed = synthetic::stale_reads();
    crashed.findings[0].check = "crash-free".into();
    crashed.findings[0] = synthetic::result(crashed.findings[0].finding.clone());
    assert_eq!(result("kill-all", crashed.clone()).anomalies(), [Anomaly::Crash]);
    assert_eq!(exit(crashed), Exit::Invalid);
    let limit = LimitView {
        limit: "outage<1s".into(),
        result: Held::Invalid,
        measured: "2 s".into(),
        value: None,
        cause: None,
    };
    let slow = changed(|data| data.limits.push(limit));
    assert_eq!(result("kill-all", slow.clone()).finding, Finding::Clean);
    assert_eq!(exit(slow), Exit::Invalid);
    assert_eq!(exit(changed(|data| data.unverified.push("no effect".into()))), Exit::Unknown);
    assert_eq!(card(&[], &[Kind::AP]).exit(), Exit::Invalid);
}

#[test]
fn an_unexpected_verdict_has_a_cause() {
    let card = card(&[], &[Kind::AP]);
    let cause = card.outcome.cause.as_ref().unwrap();
    assert_eq!((cause.party, cause.certain), (Party::Store, false));
    let printed = terminal(&card, Path::new("r"), Detail::Brief, Screen::PLAIN);
    assert!(printed.contains("\ncause      Probably the system under test"), "{printed}");
    assert!(junit::document(&report::result(&card)).unwrap().contains(&cause.text));
}

#[test]
fn without_the_network_class_there_is_no_verdict_and_none_is_needed() {
    let disk = vec![result("power-cut", synthetic::consistent())];
    let card = Scorecard::new(Subject::default(), disk, 9);
    assert_eq!((card.exit(), card.outcome.cap), (Exit::Valid, None));
    assert_eq!(card.outcome.headline, "no violations in 1 schedule");
}

#[test]
fn the_outputs_fit_and_escape_and_the_scorecard_reads_back() {
    let violated = result("slow-election", synthetic::hostile());
    let named = |it: &Schedule| ScheduleResult { name: it.name.into(), ..violated.clone() };
    let mut results: Vec<ScheduleResult> = BATTERY[..5].iter().map(named).collect();
    let hostile = format!("<script>\u{1b}[31m{}\nlog", "x".repeat(200));
    results.push(ScheduleResult::not_tested(&BATTERY[5], Cause::Error, &hostile));
    let card = card(&results, &[]);
    for columns in [32, 50, 80] {
        let text =
            terminal(&card, Path::new("r"), Detail::Brief, Screen { columns, ..Screen::PLAIN });
        assert!(text.lines().all(|line| text::columns(line) <= columns), "{text}");
        assert!(!text.contains('\u{1b}') && text.contains("2 more counterexamples"), "{text}");
    }
    assert!(!page(&card).unwrap().contains("<script>"));
    assert_eq!(junit_counts(&card), (5, 1, 0));
    let directory = tempfile::tempdir().unwrap();
    assert_eq!(Scorecard::read(directory.path()).unwrap(), None);
    report::write(&card, directory.path()).unwrap();
    assert_eq!(Scorecard::read(directory.path()).unwrap(), Some(card));
}
