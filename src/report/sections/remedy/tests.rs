mod advice;

use std::collections::BTreeMap;

use splitbrain_analysis::explain::cause::{self, Advice};
use splitbrain_analysis::explain::remedy::{Match, find};
use splitbrain_analysis::explain::story::Pattern;
use splitbrain_analysis::explain::{story, violations};
use splitbrain_analysis::judge::checks::Anomaly;
use splitbrain_analysis::measure::replicas::{Loss, Replicas};
use splitbrain_analysis::synthetic;
use splitbrain_checkers::history::{Function, Outcome, Time};
use splitbrain_plan::{Registry, load_target_spec};
use splitbrain_spec::config::recorded::ServerSetting;
use splitbrain_store::LeaderSample;
use splitbrain_support::screen::{Detail, Screen};

use super::*;
use crate::result::TestResult;
use crate::terminal;
use crate::terminal::frame::{self, Density, Frame};

const OPTION: &str = "min-replicas-to-write";

/// A failed run with partitions and this pattern, on a target with the remedies of a built-in one.
fn failed_on(target: &str, pattern: Pattern) -> RunData {
    let target = load_target_spec(&target.into(), &[], &Registry::without_containers()).unwrap();
    let mut data = synthetic::stale_reads();
    (data.plan.target.config, data.plan.target.settings) = (target.config, target.settings);
    data.diagnosis.story.patterns = vec![pattern];
    data.scope.folder = "results/run".into();
    data
}

fn sentinel_with(values: [&str; 2]) -> RunData {
    let mut data = failed_on("redis-sentinel", Pattern::Rollback);
    let nodes = ["n1".into(), "n2".into()].into_iter().zip(values.map(String::from));
    let setting = ServerSetting { name: OPTION.into(), values: BTreeMap::from_iter(nodes) };
    data.recorded_settings.servers = vec![setting];
    data
}

fn replicas(data: &RunData, agree: bool, losses: Vec<Loss>) -> Replicas {
    let answers = serde_json::json!({
        "inspected": true, "agree": agree, "invented": 0, "discarded": losses.len(), "differences": [],
        "heals": [], "conflicts": [], "repaired_by_reads": 0,
    });
    Replicas {
        answers: serde_json::from_value(answers).unwrap(),
        eventual: data.findings[0].finding.clone(),
        invention: None,
        blind_spot: None,
        undecidable: None,
        precedes_excuse: false,
        losses,
    }
}

fn at(seconds: u64) -> Time {
    Time(seconds * 1_000_000_000)
}

fn sample(seconds: u64, leader: &str) -> LeaderSample {
    LeaderSample {
        asked: at(seconds),
        responded: at(seconds),
        node: None,
        leader: Some(leader.into()),
    }
}

fn diagnosed(data: &RunData) -> RunData {
    let mut data = data.clone();
    data.diagnosis.remedy = find(&data);
    data.outcome.cause = cause::of_run(&data);
    data
}

fn proposed(data: &RunData) -> Option<String> {
    Advice::of(&diagnosed(data)).and_then(|it| it.setting)
}

#[test]
fn it_names_the_setting_its_value_its_price_and_the_command() {
    let screen = Screen { columns: 1000, ..Screen::PLAIN };
    assert_eq!(
        frame::cause(
            &diagnosed(&sentinel_with(["0", "0"])).outcome,
            Detail::Brief,
            Density::Loose,
            screen
        ),
        [
            "cause      Probably a setting: Redis documents that a failover can lose writes.",
            "fix        `min-replicas-to-write` is `0`; `1` bounds \
             the loss but does not prevent it. The bound is `min-replicas-max-lag`, unless the old \
             primary still reaches a replica. The price: a primary without a replica refuses writes.",
            "next       splitbrain run ./results/run --set min-replicas=1",
        ]
    );
}

#[test]
fn a_stored_suite_keeps_the_remedy_of_its_runs() {
    let run = TestResult::of_run(&diagnosed(&sentinel_with(["0", "0"])));
    let suite = TestResult { parts: vec![("seed 1".into(), run)], ..TestResult::default() };
    let stored: TestResult = serde_json::from_str(&serde_json::to_string(&suite).unwrap()).unwrap();
    let junit = crate::result::junit::document(&stored).unwrap();
    assert!(junit.contains("next: splitbrain run ./results/run --set min-replicas=1"), "{junit}");
}

#[test]
fn a_bundle_has_the_remedy_and_its_source_but_no_replay() {
    let screen = Screen { columns: 1000, ..Screen::PLAIN };
    let text = terminal::for_bundle(&diagnosed(&sentinel_with(["0", "0"])), screen);
    assert!(
        text.contains("\ncause      Probably a setting: Redis documents that a failover can lose"),
        "{text}"
    );
    assert!(text.contains("\nsource     ") && !text.contains("splitbrain run"), "{text}");
}

#[test]
fn a_summary_with_a_long_remedy_fits_one_screen() {
    let mut data = diagnosed(&sentinel_with(["0", "0"]));
    data.diagnosis.violations = violations::of_run(&data);
    data.diagnosis.story = story::of_run(&data);
    data.outcome.cause.as_mut().unwrap().price = Some("a high price, ".repeat(70));
    let (detail, screen) = (Detail::Brief, Screen::PLAIN);
    let frame = Frame { result: &TestResult::of_run(&data), detail, screen };
    let end = terminal::end(&data, &data.outcome, detail, screen);
    let summary = terminal::printout(&data, frame, end).to_string();
    assert!(summary.lines().count() < terminal::LINES, "{summary}");
    assert!(summary.contains("\nnext  ") && !summary.contains("\nreproduce  "), "{summary}");
}

#[test]
fn a_setting_that_is_in_place_is_not_proposed() {
    let mixed = Advice::of(&diagnosed(&sentinel_with(["1", "0"]))).unwrap();
    assert_eq!(mixed.current.as_deref(), Some("0 on n2, 1 on n1"));
    for value in ["1", "2", "on"] {
        let mut data = sentinel_with([value; 2]);
        assert_eq!(proposed(&data).as_deref(), Some("wait"));
        data.plan.target.settings.insert("wait".into(), "1".into());
        assert_eq!(proposed(&data), None);
    }
}

#[test]
fn on_an_existing_cluster_the_user_changes_the_option() {
    let mut data = sentinel_with(["0", "0"]);
    data.plan.target.settings.clear();
    data.plan.target.config.remedies[0].change.as_mut().unwrap().is_manual = true;
    data.plan.target.survey.is_unattended = true;
    let advice = Advice::of(&diagnosed(&data)).unwrap();
    assert!(advice.text.contains("1` and `CONFIG REWRITE` on every server."));
    assert_eq!(advice.command, "splitbrain run ./results/run --yes");

    // An option that could not be read may be innocent.
    data.recorded_settings.servers.clear();
    assert_eq!(proposed(&data).as_deref(), Some("wait"));
}

#[test]
fn another_failure_or_a_pass_has_no_remedy() {
    assert_eq!(proposed(&failed_on("redis-sentinel", Pattern::UnsyncedData)), None);
    let mut excused = sentinel_with(["0", "0"]);
    excused.outcome.reasons.clear();
    assert_eq!(proposed(&excused), None);

    // A stale linearizable read is a bug.
    let mut etcd = failed_on("etcd", Pattern::DeposedLeaderRead);
    assert_eq!(proposed(&etcd), None);
    etcd.plan.target.settings.insert("read".into(), "serializable".into());
    assert_eq!(proposed(&etcd).as_deref(), Some("read"));
}

#[test]
fn the_rollback_of_an_unacknowledged_write_has_no_remedy_for_a_loss() {
    for (outcome, expected) in [(Outcome::Ok, Some(OPTION)), (Outcome::Info, None)] {
        let mut data = sentinel_with(["0", "0"]);
        data.diagnosis.violations = violations::of_run(&data);
        data.diagnosis.story.steps = story::of_run(&data).steps;
        let operation = Box::new(data.history.operations[0].clone());
        let mut missed = operation.clone();
        missed.outcome = outcome;
        let read =
            story::facts::Act { actor: data.actor(&operation), operation, is_pending: false };
        data.diagnosis.story.steps[0].event.fact =
            story::facts::Fact::Stale { read, missed, age: None, is_deposed: false, fate: None };
        data.plan.target.config.remedies.truncate(2);
        assert_eq!(proposed(&data).as_deref(), expected);
    }
}

#[test]
fn a_setting_of_the_built_in_clients_is_not_proposed_for_code() {
    let mut data = sentinel_with(["1", "1"]);
    assert_eq!(proposed(&data).as_deref(), Some("wait"));
    let code = serde_json::json!({ "language": "python", "source": "likes.py" });
    let script = splitbrain_workload::script::Script::default();
    let shell = serde_json::json!({ "script": script, "directory": "", "code": code });
    data.plan.workload.shell = serde_json::from_value(shell).unwrap();
    assert_eq!(proposed(&data), None);
}

#[test]
fn a_failover_after_a_crash_has_the_remedy_that_prevents_the_loss() {
    let mut data = sentinel_with(["0", "0"]);
    data.cluster.windows.iter_mut().for_each(|it| it.cut.clear());
    let mut kill = synthetic::cost::slow(0, 5);
    (kill.fault, kill.nodes) = ("kill".into(), vec!["n1".into()]);
    data.cluster.faults.push(kill);
    assert_eq!(proposed(&data), None, "no write was lost");
    data.durability.lost = 1;
    assert_eq!(proposed(&data).as_deref(), Some("wait"));
}

#[test]
fn a_loss_that_no_failover_explains_is_not_called_documented() {
    for (was_replicated, expected) in [(false, Some(OPTION)), (true, None)] {
        let mut data = sentinel_with(["0", "0"]);
        let loss = |was_replicated| Loss { key: "k1".into(), write: Some(1), was_replicated };
        data.replicas = Some(replicas(&data, true, vec![loss(false), loss(was_replicated)]));
        assert_eq!(proposed(&data).as_deref(), expected);
    }
}

#[test]
fn a_divergence_has_a_remedy_only_for_the_writes_of_a_replaced_leader() {
    // n1 is isolated from 5 to 13 s.
    let advice = |successor: &str, outcome: Outcome| {
        let mut data = sentinel_with(["0", "0"]);
        data.diagnosis.story.patterns = vec![Pattern::Divergence];
        data.findings[0].anomaly = Some(Anomaly::Divergence);
        data.cluster.samples = vec![sample(0, "n1"), sample(8, successor)];
        data.history.operations.truncate(1);
        let write = &mut data.history.operations[0];
        (write.f, write.node, write.outcome) = (Function::Write, Some("n1".into()), outcome);
        (write.invoke, write.complete) = (at(6), Some(at(7)));
        Advice::of(&diagnosed(&data)).map(|it| it.text)
    };
    let text = advice("n2", Outcome::Ok).unwrap();
    assert!(text.contains("lose writes, which does not explain the divergence."), "{text}");
    assert_eq!([advice("n1", Outcome::Ok), advice("n2", Outcome::Info)], [None, None]);
}

#[test]
fn a_known_bug_of_the_version_is_named_if_the_old_leader_returned() {
    let command = |version: &str, last_leader: &str| {
        let mut data = failed_on("patroni", Pattern::Divergence);
        data.plan.target.config.remedies.truncate(1);
        (data.plan.request.target, data.scope.version) = ("patroni".into(), Some(version.into()));
        // The stale reads fail the run, and no check compares the replicas.
        data.replicas = Some(replicas(&data, false, Vec::new()));
        data.cluster.samples = vec![sample(0, "n1"), sample(8, "n2"), sample(14, last_leader)];
        Advice::of(&diagnosed(&data)).map(|it| it.command)
    };
    let upgrade = "splitbrain run ./results/run --target patroni@4.1.5";
    assert_eq!(command("3.0.2", "n1").as_deref(), Some(upgrade));
    assert_eq!([command("3.0.2", "n2"), command("4.1.5", "n1")], [None, None]);
}

#[test]
fn an_upgrade_was_tried_if_the_version_changed() {
    let mut first = failed_on("patroni", Pattern::Divergence);
    let remedy = first.plan.target.config.remedies[0].clone();
    first.diagnosis.remedy = Some(Match { current: Some("3.0.2".into()), ..Match::of(remedy) });
    let mut second = first.clone();
    assert_eq!(tried_in(&first, &second), None);
    second.scope.version = Some("4.1.5".into());
    assert!(tried_in(&first, &second).unwrap().contains("`4.1.5` prevents this divergence"));
}
