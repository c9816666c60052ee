use serde_json::{Value, json};
use splitbrain_checkers::finding::Finding;
use splitbrain_checkers::history::{Outcome, Time};
use splitbrain_faults::FaultRecord;
use splitbrain_spec::config::recorded::ServerSetting;

use super::*;
use crate::cluster::leaders::LeaderSpan;
use crate::input::describe::is_write;
use crate::judge::checks::{self, Role};
use crate::measure::replicas::Replicas;
use crate::synthetic;

/// An entry that proposes `safe` in place of `unsafe` for the setting `mode`, with these further fields.
fn with_entry(mut run: RunData, fields: Value) -> RunData {
    let mut entry = json!({
        "behaviour": "a", "source": "b", "setting": "mode", "option": "mode", "from": ["unsafe"],
        "to": "safe", "effect": "prevents", "price": "c",
    });
    entry.as_object_mut().unwrap().extend(fields.as_object().unwrap().clone());
    run.plan.target.config.remedies = vec![serde_json::from_value(entry).unwrap()];
    run.plan.target.settings.insert("mode".into(), "unsafe".into());
    run
}

fn led_by(run: &mut RunData, node: &str) {
    run.cluster.claims = vec![LeaderSpan { node: node.into(), from: Time(0), to: Time::MAX }];
}

/// n1 leads, and the first write is lost. The fault follows it.
fn crashed(fault: &str, nodes: &[&str], fields: Value) -> RunData {
    let mut run = with_entry(synthetic::lost_writes(), fields);
    let mut operations = run.history.operations.iter();
    let write = operations.find(|it| is_write(it) && it.outcome == Outcome::Ok).unwrap();
    (run.durability.lost, run.durability.lost_writes) = (1, vec![write.index]);
    let nodes = nodes.iter().map(|it| (*it).into()).collect();
    run.cluster.faults =
        vec![FaultRecord { fault: fault.into(), nodes, ..synthetic::cost::slow(1, 0) }];
    led_by(&mut run, "n1");
    run
}

fn after_kills() -> Value {
    json!({ "symptom": "lost-writes", "faults": ["kill"] })
}

#[test]
fn a_loss_fits_only_after_the_entrys_fault_on_the_leader() {
    let fits = |fault, nodes| find(&crashed(fault, nodes, after_kills())).is_some();
    assert!(fits("kill", &["n1"]));
    assert!(!fits("kill", &["n2"]) && !fits("stop", &["n1"]));

    let mut wiped = crashed("kill", &["n1"], after_kills());
    wiped.cluster.faults[0].options.set("wipe", true.into());
    let mut later = crashed("kill", &["n1"], after_kills());
    later.cluster.faults[0].began = Time(0);
    let mut passed = crashed("kill", &["n1"], after_kills());
    passed.outcome.reasons.clear();
    assert_eq!([wiped, later, passed].map(|it| find(&it)), [None, None, None]);
}

#[test]
fn a_crash_state_that_loses_an_unsynced_write_fits_as_its_power_cut_would() {
    let fits = |entry: &Value, node: &str, is_synced| {
        let mut state = checks::crash_states::tests::lost_write(is_synced);
        match node {
            "all" => state.cut.is_total = true,
            _ => (state.cut.is_total, state.cut.node) = (false, node.into()),
        }
        let mut run = crashed("pause", &["n1"], entry.clone());
        let violation = run.findings.iter_mut().find(|it| it.validity.is_invalid()).unwrap();
        violation.crash_state = Some(state.into());
        find(&run).is_some()
    };
    let mut entry = json!({ "symptom": "lost-writes", "faults": ["power-cut"] });
    assert_eq!(["all", "n1", "n2"].map(|it| fits(&entry, it, false)), [true, true, false]);
    assert!(!fits(&entry, "all", true) && !fits(&after_kills(), "all", false));
    entry["at"] = "all-nodes".into();
    assert_eq!(["all", "n1"].map(|it| fits(&entry, it, false)), [true, false]);
}

#[test]
fn an_undone_remove_fits_only_if_it_preceded_the_crash() {
    let mut run = crashed("kill", &["n1"], after_kills());
    run.durability.undone_removes = std::mem::take(&mut run.durability.lost_writes);
    run.durability.lost = 0;
    assert!(find(&run).is_some());
    run.cluster.faults[0].began = Time(0);
    assert_eq!(find(&run), None);
}

#[test]
fn a_divergence_fits_if_the_crashed_leader_differs() {
    let explains = |node: &str| {
        let mut run = crashed("kill", &["n1"], after_kills());
        (run.durability, run.cluster.windows) = Default::default();
        let answers = json!({
            "inspected": true, "agree": false, "invented": 0, "discarded": 0, "heals": [], "conflicts": [],
            "differences": [{ "node": node, "keys": 1, "missing": 0 }], "repaired_by_reads": 0,
        });
        run.replicas = Some(Replicas {
            answers: serde_json::from_value(answers).unwrap(),
            eventual: run.findings[0].finding.clone(),
            invention: None,
            blind_spot: None,
            undecidable: None,
            precedes_excuse: false,
            losses: Vec::new(),
        });
        run.cluster.samples.clear();
        find(&run).map(|it| it.explains_divergence(&run))
    };
    assert_eq!([explains("n1"), explains("n2")], [Some(true), None]);
}

#[test]
fn a_quorum_excuses_only_a_crash_of_all_nodes() {
    let entry = json!({ "symptom": "lost-writes", "faults": ["kill"], "at": "all-nodes" });
    let fits = |nodes| find(&crashed("kill", nodes, entry.clone())).is_some();
    assert_eq!([fits(&["n1", "n2", "n3"]), fits(&["n1", "n2"])], [true, false]);
}

#[test]
fn the_value_that_the_crashed_node_reported_decides() {
    let current = |values: [&str; 2]| {
        let mut run = crashed("kill", &["n1"], after_kills());
        let values = ["n1".into(), "n2".into()].into_iter().zip(values.map(String::from)).collect();
        run.recorded_settings.servers = vec![ServerSetting { name: "mode".into(), values }];
        find(&run).and_then(|it| it.current)
    };
    assert_eq!(current(["unsafe", "unsafe"]).as_deref(), Some("unsafe"));
    assert_eq!([current(["safe", "safe"]), current(["safe", "unsafe"])], [None, None]);

    let mut unknown = crashed("kill", &["n1"], after_kills());
    unknown.plan.target.settings.remove("mode");
    assert_eq!(find(&unknown), None);
}

#[test]
fn a_value_without_an_effect_is_named_beside_its_cause() {
    let entry = json!({
        "symptom": "lost-writes", "faults": ["kill"], "with": { "sync": "always" },
        "disables": { "sync": ["always"] },
    });
    let mut run = crashed("kill", &["n1"], entry);
    run.plan.target.settings.insert("sync".into(), "never".into());
    let found = find(&run).unwrap();
    assert_eq!(
        found.assignments(&run).unwrap().flags(),
        ["--set", "mode=safe", "--set", "sync=always"]
    );
    assert!(!run.subject().contains("mode=unsafe"));

    run.plan.target.settings.insert("sync".into(), "always".into());
    assert_eq!(
        find(&run).unwrap().gain().unwrap(),
        "`mode` is `unsafe`, so `sync=always` has no effect; `safe` prevents such a loss."
    );
    assert!(run.subject().contains("mode=unsafe"), "{}", run.subject());
}

#[test]
fn another_setting_can_rule_an_entry_out() {
    let entry =
        json!({ "symptom": "lost-writes", "faults": ["kill"], "when": { "bug": ["none"] } });
    let fits = |bug: &str| {
        let mut run = crashed("kill", &["n1"], entry.clone());
        run.plan.target.settings.insert("bug".into(), bug.into());
        find(&run).is_some()
    };
    assert_eq!([fits("none"), fits("forget")], [true, false]);
}

#[test]
fn a_stale_read_at_the_leader_is_not_replica_lag() {
    let entry = json!({ "symptom": "stale-reads", "at": "replica" });
    let stale = synthetic::of_operations("1 write 1 50..51; 2 read -> nil 300..301", 1);
    let mut run = with_entry(stale, entry);
    run.outcome = synthetic::stale_reads().outcome;
    led_by(&mut run, "n1");
    assert!(find(&run).is_some());
    led_by(&mut run, "n2");
    assert_eq!(find(&run), None);
    let everywhere = json!({ "symptom": "stale-reads", "at": "all-nodes" });
    assert!(find(&with_entry(run, everywhere)).is_some());
}

#[test]
fn an_option_that_is_the_cause_is_not_said_to_lack_an_effect() {
    let mut run = crashed("kill", &["n1"], after_kills());
    run.unconfirmed_options = vec!["mode".into()];
    let is_doubted =
        |run: &RunData| crate::notes(run).iter().any(|it| it.message.contains("no effect"));
    assert!(is_doubted(&run));
    run.diagnosis.remedy = find(&run);
    assert!(!is_doubted(&run));
}

#[test]
fn an_anomaly_fits_if_the_promise_held_and_the_change_satisfies_the_check() {
    let fits = |keeps: &str, reaches: &str| {
        let entry = json!({ "symptom": "anomalies", "keeps": keeps, "reaches": reaches });
        let mut run = with_entry(synthetic::stale_reads(), entry);
        run.isolation = Some(synthetic::isolation::write_skew());
        let result = run.findings.iter_mut().find(|it| it.role() == Role::LINEARIZABILITY).unwrap();
        result.def = checks::find("serializable").unwrap();
        find(&run).is_some()
    };
    assert!(fits("snapshot-isolation", "serializable"));
    assert!(!fits("repeatable-read", "serializable") && !fits("causal", "snapshot-isolation"));
}

#[test]
fn two_options_that_each_lose_writes_in_a_crash_are_proposed_together() {
    let entry = |option: &str| {
        json!({
            "symptom": "lost-writes", "faults": ["kill"], "behaviour": "a", "source": "b",
            "setting": option, "option": option, "is_config": true, "planned": "0", "from": ["0"],
            "to": "1", "effect": "prevents", "price": "c",
        })
    };
    let mut run = crashed("kill", &["n1"], after_kills());
    let entries = json!([entry("sync_log"), entry("sync_data"), entry("sync_log")]);
    run.plan.target.config.remedies = serde_json::from_value(entries).unwrap();
    let found = find(&run).unwrap();
    assert_eq!(
        found.assignments(&run).unwrap().flags(),
        ["--config", "sync_log=1", "--config", "sync_data=1"]
    );
    assert!(found.gain().unwrap().contains("`1` with `sync_data=1` prevents"));
}

#[test]
fn a_session_that_misses_its_write_at_a_replica_fits_an_entry_for_replicas() {
    let fits = |leader: &str, check: &str, at: Value| {
        let mut run = synthetic::of_operations("2 write 1 10..11; 2 read -> nil 20..21", 1);
        let finding = Finding { check: check.into(), ..run.findings[0].finding.clone() };
        run.findings = vec![synthetic::result(finding)];
        run.diagnosis.violations.clear();
        led_by(&mut run, leader);
        find(&with_entry(run, json!({ "symptom": "stale-reads", "at": at }))).is_some()
    };
    assert!(fits("n1", "read-your-writes", "replica".into()));
    assert!(!fits("n2", "read-your-writes", "replica".into()));
    assert!(!fits("n1", "sequential", "replica".into()));
    // A store may document stale reads, and still promise the session guarantees.
    assert!(!fits("n1", "read-your-writes", Value::Null));
}
