//! Runs and an audit in the format of each release open, and get the outcome that their history implies.
//!
//! `runs/COMMIT/` has the small files of a run. `plan.yaml` and `partitions.jsonl` were recorded by those
//! commits, except for 624a6d3; all other files are synthetic. The history is generated here.
//! `runs/37b4dee-*/` are real runs, with the history compressed and without reports.
//! The later ones also keep the `summary.json` and `findings.json` of their release.
//! `stored_campaigns` has the results that consist of several runs, and `campaign::hunt` the hunts before 0.3.0.

use std::fs::{self, File};
use std::io;
use std::path::Path;

use flate2::read::GzDecoder;
use serde_json::{Value, json};
use tempfile::TempDir;

use crate::hermetic::splitbrain;
use crate::support::{assert_snapshot, transcript};

const SECOND: u64 = 1_000_000_000;
const NODES: [&str; 3] = ["n1", "n2", "n3"];

#[derive(Debug, Clone, Copy, PartialEq)]
enum Variant {
    /// A node rejects requests while it is paused, down or in the minority.
    Correct,
    /// It serves reads from an old state instead.
    StaleReads,
    /// The final reads find nothing.
    LosesData,
    /// Correct, but the history says that a fault was skipped.
    SkipsAFault,
}

pub fn copy(name: &str) -> TempDir {
    let directory = tempfile::tempdir().unwrap();
    let source = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/compat/runs").join(name);
    copy_files(&source, directory.path());
    directory
}

fn copy_files(source: &Path, destination: &Path) {
    for file in fs::read_dir(source).unwrap().map(Result::unwrap) {
        let path = destination.join(file.file_name());
        if file.path().is_dir() {
            fs::create_dir(&path).unwrap();
            copy_files(&file.path(), &path);
        } else if path.extension().is_some_and(|it| it == "gz") {
            let mut content = GzDecoder::new(File::open(file.path()).unwrap());
            io::copy(&mut content, &mut File::create(path.with_extension("")).unwrap()).unwrap();
        } else {
            fs::copy(file.path(), path).unwrap();
        }
    }
}

fn time(record: &Value, field: &str) -> u64 {
    record[field].as_u64().unwrap()
}

/// The records of partitions and of other faults.
fn faults(run: &Path) -> Vec<Value> {
    let read = |name| fs::read_to_string(run.join(name)).unwrap_or_default();
    let lines = read("partitions.jsonl") + &read("faults.jsonl");
    lines.lines().map(|line| serde_json::from_str(line).unwrap()).collect()
}

fn nemesis(time: u64, f: &str, value: Value) -> Value {
    json!({"time": time, "process": "nemesis", "type": "info", "f": f, "value": value})
}

/// One register, with 200 operations per second at each node until a second after the last heal.
fn history(faults: &[Value], variant: Variant) -> Vec<Value> {
    let settle = faults.iter().map(|fault| time(fault, "healed")).max().unwrap() + SECOND;
    let mut events = vec![nemesis(SECOND, "healthy", Value::Null)];
    for fault in faults {
        let name = &fault["name"];
        events.push(match fault["cut"].as_array() {
            Some(links) => {
                let links: Vec<_> = links.iter().map(|it| [&it["from"], &it["to"]]).collect();
                nemesis(time(fault, "commanded"), "partition", json!([name, links]))
            }
            None => nemesis(time(fault, "commanded"), "fault", name.clone()),
        });
        events.push(nemesis(time(fault, "heal_commanded"), "heal", name.clone()));
        events.push(nemesis(time(fault, "healed"), "healed", name.clone()));
    }
    if variant == Variant::SkipsAFault {
        let why = "\"pause the leader\" was skipped in phase 2: the cluster had no leader";
        events.push(nemesis(settle - SECOND, "skipped", json!(why)));
    }
    let mut add = |time: u64, node: usize, f: &str, end: &str, output: &Value| {
        let input = if f == "write" { output } else { &Value::Null };
        for (time, kind, value) in [(time, "invoke", input), (time + SECOND / 1000, end, output)] {
            events.push(json!({
                "time": time, "process": node, "node": NODES[node], "type": kind, "f": f,
                "key": "k1", "value": value, "error": (kind == "fail").then_some("no quorum"),
            }));
        }
    };
    let (mut stored, mut replicas) = (Value::Null, [Value::Null, Value::Null, Value::Null]);
    for (step, now) in (SECOND + 1..settle - SECOND / 100).step_by(1_666_667).enumerate() {
        let node = step % 3;
        let is_affected = faults.iter().any(|fault| {
            let affected = fault.get("nodes").unwrap_or(&fault["components"][1]);
            (time(fault, "began")..time(fault, "healed")).contains(&now)
                && affected[0] == NODES[node]
        });
        match (step % 2 == 0, is_affected) {
            (true, true) => add(now, node, "write", "fail", &json!(step)),
            (true, false) => {
                stored = json!(step);
                add(now, node, "write", "ok", &stored);
            }
            (false, true) if variant == Variant::StaleReads => {
                add(now, node, "read", "ok", &replicas[node]);
            }
            (false, true) => add(now, node, "read", "fail", &Value::Null),
            (false, false) => {
                replicas[node] = stored.clone();
                add(now, node, "read", "ok", &stored);
            }
        }
    }
    let last = if variant == Variant::LosesData { Value::Null } else { stored };
    for node in 0..NODES.len() {
        add(settle + SECOND / 100, node, "read", "ok", &last);
        for poll in 1..=4 {
            add(settle + poll * SECOND / 5, node, "replica-read", "ok", &last);
        }
    }
    events.push(nemesis(settle, "settle", Value::Null));
    events.push(nemesis(settle + SECOND, "end", Value::Null));
    events.sort_by_key(|event| time(event, "time"));
    events
}

fn stored_run(commit: &str, variant: Variant) -> TempDir {
    let run = copy(commit);
    let mut lines = String::new();
    for (index, mut event) in history(&faults(run.path()), variant).into_iter().enumerate() {
        event["index"] = index.into();
        lines += &format!("{event}\n");
    }
    let record = json!({
        "splitbrain": "0.1.0", "target_version": null, "started": "2026-01-01T00:00:00+00:00",
        "machine": {"cores": 2, "memory_mib": 1024, "kernel": "6"}, "ended": "complete",
    });
    fs::write(run.path().join("history.jsonl"), lines).unwrap();
    fs::write(run.path().join("run.json"), record.to_string()).unwrap();
    run
}

#[track_caller]
pub fn assert_exit(directory: &TempDir, arguments: &[&str], exit: i32) {
    let output = splitbrain(directory.path(), arguments);
    assert_eq!(output.status.code(), Some(exit), "{}", transcript(&output));
}

fn read_json(run: impl AsRef<Path>, name: &str) -> Value {
    serde_json::from_slice(&fs::read(run.as_ref().join(name)).unwrap()).unwrap()
}

/// Asserts that the run can be replayed, and its exit code, CAP verdict and check results.
fn assert_outcome(name: &str, run: &TempDir, exit: i32, cap: Option<&str>) {
    assert_exit(run, &["plan", ".", "--rules"], 0);
    assert_exit(run, &["report", "."], exit);
    let read = |name| read_json(run, name);
    assert_eq!(read("summary.json")["outcome"]["cap"].as_str(), cap, "{name}");
    let line = |finding: &Value| format!("{}: {}\n", finding["check"], finding["result"]);
    let results: String = read("findings.json").as_array().unwrap().iter().map(line).collect();
    assert_snapshot("runs", name, &results);
}

#[test]
fn recorded_runs_keep_their_outcome() {
    for (name, cap) in [
        ("37b4dee-services", None),
        // Each of these expects its verdict. The replicas of the first and the last stay diverged.
        ("37b4dee-quorum", Some("neither")),
        ("37b4dee-gossip-lww", Some("AP")),
    ] {
        assert_outcome(name, &copy(name), 0, cap);
    }
}

/// What the reports of a run conclude, without their wording.
fn conclusions(run: &Path) -> Value {
    let (summary, findings) = (read_json(run, "summary.json"), read_json(run, "findings.json"));
    let columns = |list: &Value, fields: &[&str]| -> Value {
        let row = |item: &Value| Value::from_iter(fields.iter().map(|it| item[it].clone()));
        list.as_array().into_iter().flatten().map(row).collect()
    };
    json!({
        "status": summary["outcome"]["status"],
        "reasons": columns(&summary["outcome"]["reasons"], &["source", "name", "status"]),
        "cap": summary["outcome"]["cap"],
        "checks": columns(&findings, &["check", "result", "operations", "violations"]),
        "models": summary["ladder"],
        "agree": summary["replicas"]["agree"],
        "heals": summary["replicas"]["heals"],
        "recovery": summary["recovery"],
        "severe log lines": summary["severe_log_lines"]["total"],
        "story": columns(&summary["story"]["steps"], &["kind", "time", "nodes"]),
    })
}

#[test]
fn canaries_a_crash_an_outage_and_pods_keep_the_conclusions_of_their_release() {
    for (name, exit) in [("canaries", 0), ("crash", 1), ("outage", 2), ("pods", 0)] {
        assert_conclusions(&format!("84dd4ce-{name}"), exit, &["."]);
    }
}

#[test]
fn several_workloads_config_roles_and_a_cache_keep_the_conclusions_of_their_release() {
    assert_conclusions("cf0bbec-workloads", 0, &["workloads/counters", "workloads/registers"]);
    for (name, exit) in [("config", 0), ("roles", 0), ("cache", 2)] {
        assert_conclusions(&format!("cf0bbec-{name}"), exit, &["."]);
    }
}

#[test]
fn runs_since_0_4_keep_the_conclusions_of_their_release() {
    for name in ["a0d6d91-run", "926c9e7-run", "0.6.0-run"] {
        assert_conclusions(name, 0, &["."]);
    }
}

/// Releases dated a fault by its confirmation, which follows its command. They also took the node of a client
/// for the server of its operation.
fn correct_story(released: &mut Value, current: &Value) {
    let steps = released.as_array_mut().into_iter().flatten();
    for (old, new) in steps.zip(current.as_array().into_iter().flatten()) {
        match old[0].as_str() {
            Some("fault") if new[1].as_u64() < old[1].as_u64() => old[1] = new[1].clone(),
            Some("operations" | "violation") if new[2] == json!([]) => old[2] = json!([]),
            _ => {}
        }
    }
}

/// `workloads` are the directories with reports.
fn assert_conclusions(name: &str, exit: i32, workloads: &[&str]) {
    let (run, released) = (copy(name), copy(name));
    for report in ["summary.json", "findings.json"] {
        workloads.iter().for_each(|it| fs::remove_file(run.path().join(it).join(report)).unwrap());
    }
    assert_exit(&run, &["report", "."], exit);
    for workload in workloads {
        let [current, released] = [&run, &released].map(|it| it.path().join(workload));
        let mut expected = conclusions(&released);
        // One key of this run stayed down, and its release took another key's response for the recovery.
        if name == "cf0bbec-cache" {
            expected["recovery"]["time"] = json!({ "secs": 6, "nanos": 853_661_530 });
        }
        let mut found = conclusions(&current);
        // Every run now has these two checks, whatever it lists.
        let had = |check: &Value| {
            expected["checks"].as_array().unwrap().iter().any(|it| it[0] == check[0])
        };
        let is_implied = |check: &Value| check[0] == "durable" || check[0] == "eventual";
        found["checks"].as_array_mut().unwrap().retain(|it| had(it) || !is_implied(it));
        if expected["heals"].is_null() {
            (found["agree"], found["heals"]) = (Value::Null, Value::Null);
        }
        // The limit on staleness now replaces `linearizable`, which leaves the undecided `available`.
        if name == "cf0bbec-cache" {
            expected["status"] = "unknown".into();
            expected["reasons"] =
                json!([["check", "available", "unknown"], ["verdict", "verdict", "unknown"]]);
            expected["story"] = found["story"].clone();
        }
        // Its release did not look for lost writes, so it did not tell of the conflict in this run.
        if name == "84dd4ce-canaries" {
            assert_eq!(found["story"][3][0], "violation");
            expected["story"] = found["story"].clone();
        }
        correct_story(&mut expected["story"], &found["story"]);
        assert_eq!(found, expected, "{name}");
        let [current, released] = [current, released].map(|it| read_json(it, "summary.json"));
        for field in released.as_object().unwrap().keys() {
            assert!(current.get(field).is_some(), "{name}: summary.json lacks `{field}`");
        }
    }
    // A replay on pods would ask their cluster.
    if !name.ends_with("pods") {
        assert_exit(&run, &["plan", ".", "--rules"], 0);
    }
}

/// 37b4dee passed this run, which was wrong.
#[test]
fn stored_divergence_fails_unless_it_is_by_design() {
    let run = copy("37b4dee-drop-hint");
    assert_outcome("37b4dee-drop-hint", &run, 1, Some("AP"));
    let passed = copy("37b4dee-gossip-lww");
    assert_exit(&run, &["compare", passed.path().to_str().unwrap(), "."], 1);
    assert_exit(&copy("37b4dee-services"), &["compare", ".", "."], 0);
    assert_exit(&run, &["report", ".", "--diverges"], 0);
    assert_exit(&copy("37b4dee-quorum"), &["report", ".", "--diverges=false"], 1);
}

#[test]
fn stored_runs_and_audits_keep_their_outcome() {
    for (commit, variant, exit, cap) in [
        ("70d6cc6", Variant::Correct, 0, Some("CP")),
        ("70d6cc6", Variant::StaleReads, 1, Some("mixed")),
        ("339dcce", Variant::Correct, 0, None),
        ("339dcce", Variant::LosesData, 1, None),
        ("624a6d3", Variant::Correct, 0, None),
        ("624a6d3", Variant::LosesData, 1, None),
        ("624a6d3", Variant::SkipsAFault, 2, None),
    ] {
        assert_outcome(&format!("{commit} {variant:?}"), &stored_run(commit, variant), exit, cap);
    }
    assert_exit(&copy("624a6d3-audit"), &["report", "."], 1);
}

#[test]
fn check_reaches_the_conclusion_of_the_run() {
    for name in ["37b4dee-drop-hint", "37b4dee-gossip-lww", "37b4dee-quorum", "cf0bbec-config"] {
        let run = copy(name);
        splitbrain(run.path(), &["report", "."]);
        let (summary, findings) =
            (read_json(&run, "summary.json"), read_json(&run, "findings.json"));
        let mut findings = findings.as_array().unwrap().iter();
        let linearizable = findings.find(|it| it["check"] == "linearizable").unwrap();
        for (model, holds) in [
            ("cas-register", linearizable["result"] == "valid"),
            ("eventual", summary["replicas"]["agree"] == true),
        ] {
            assert_exit(&run, &["check", "history.jsonl", "--model", model], i32::from(!holds));
        }
    }
}

#[test]
fn check_ignores_the_mismatches_that_the_run_ignores() {
    let run = copy("37b4dee-quorum");
    let history = "0 :invoke :write 1\n0 :ok :write 1\n0 :invoke :read nil\n0 :ok :read 1\n\
                   0 :invoke :cas [1 2]\n0 :fail :cas [1 2] :mismatch\n";
    for (file, exit) in [("history.jsonl", 0), ("another.txt", 1)] {
        fs::write(run.path().join(file), history).unwrap();
        assert_exit(&run, &["check", file, "--model", "cas-register"], exit);
    }
}

/// Asserts that `report` is unknown, and prints this text.
#[track_caller]
pub fn assert_unknown(run: &TempDir, text: &str) {
    let output = splitbrain(run.path(), &["report", "."]);
    let printed =
        Vec::from_iter(transcript(&output).split_whitespace().map(String::from)).join(" ");
    assert!(output.status.code() == Some(2) && printed.contains(text), "{}", transcript(&output));
}

#[test]
fn a_truncated_log_makes_a_run_unknown_and_is_named() {
    let run = copy("cf0bbec-config");
    fs::write(run.path().join("nodes/n1/log"), "").unwrap();
    assert_unknown(&run, "nodes/n1/log is truncated");
}

#[test]
fn a_damaged_record_makes_a_run_unknown_and_is_named() {
    for file in
        ["bypasses.jsonl", "log-times.jsonl", "requests.jsonl", "overloads.json", "run.json"]
    {
        let run = copy("84dd4ce-canaries");
        fs::write(run.path().join(file), "{\"time\":1").unwrap();
        assert_unknown(&run, &format!("line 1 of {file} is damaged"));
        assert_exit(&run, &["compare", ".", "."], 2);
    }
}

/// With several workloads, only the plan says where the histories are.
#[test]
fn a_plan_of_a_later_format_asks_for_an_upgrade() {
    let run = copy("cf0bbec-workloads");
    fs::write(run.path().join("plan.yaml"), "format: 3\n").unwrap();
    let output = splitbrain(run.path(), &["report", "."]);
    let printed = transcript(&output);
    assert!(output.status.code() == Some(254) && printed.contains("upgrade"), "{printed}");
}
