//! `splitbrain audit` on the reference cluster.

use std::fs;
use std::io::{BufRead, BufReader};
use std::path::Path;
use std::process::{Command, Stdio};

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use serde_json::Value;

use crate::support::splitbrain;

fn audit(results: &Path, options: &str) -> Command {
    let mut command = splitbrain();
    command.args(["audit", "--target", "reference", "--results"]).arg(results);
    command.args(options.split_whitespace());
    command
}

fn scorecard(results: &Path) -> Value {
    let file = results.join("audit-reference/latest/audit.json");
    serde_json::from_slice(&fs::read(file).unwrap()).unwrap()
}

/// The exit code, standard output and the scorecard.
fn audited(results: &Path, options: &str) -> (Option<i32>, String, Value) {
    let output = audit(results, options).output().unwrap();
    eprintln!("{}", String::from_utf8_lossy(&output.stderr));
    (output.status.code(), String::from_utf8(output.stdout).unwrap(), scorecard(results))
}

#[test]
fn a_violation_fails_the_audit_and_the_page_links_to_it() {
    let results = tempfile::tempdir().unwrap();
    let (code, text, card) =
        audited(results.path(), "--only disk --set bug=acknowledge-before-fsync");
    assert_eq!(code, Some(1), "{text}");
    assert_eq!(card["outcome"]["headline"], "lost writes after a power cut");
    let outcome = text.lines().last().unwrap();
    assert!(outcome.starts_with("FAIL  reference") && text.contains("\n  ✗ power-cut  "), "{text}");

    let directory = results.path().join("audit-reference/latest");
    let report = card["schedules"][0]["run"]["report"].as_str().unwrap();
    let read = |name: &str| fs::read_to_string(directory.join(name)).unwrap();
    assert!(read("audit.html").contains(&format!("href=\"./{report}#why\"")));
    assert!(read(report).contains("id=\"why\""));
    assert!(read("junit.xml").contains("failures=\"1\""));
    let again = splitbrain().arg("report").arg(&directory).output().unwrap();
    assert_eq!(again.status.code(), Some(1));
    assert_eq!(String::from_utf8_lossy(&again.stdout).lines().last(), Some(outcome));
}

#[test]
fn what_cannot_be_tested_is_rejected_before_anything_starts() {
    let results = tempfile::tempdir().unwrap();
    for (options, message) in [
        ("--only network --set mode=single", "no schedule can run"),
        ("--only disk --expect CP", "cannot expect `CP`"),
        ("--set mode=majoriti", "majority"),
        ("--only disc", "disk"),
    ] {
        let output = audit(results.path(), options).output().unwrap();
        let stderr = String::from_utf8_lossy(&output.stderr);
        assert_eq!(output.status.code(), Some(254), "{options}: {stderr}");
        assert!(stderr.contains(message), "{options}: {stderr}");
    }
    assert_eq!(fs::read_dir(results.path()).unwrap().count(), 0);
}

#[test]
#[ignore = "long: make test-all"]
fn a_correct_store_passes_every_schedule() {
    let results = tempfile::tempdir().unwrap();
    let (code, text, card) = audited(results.path(), "--expect CP --expect lost=0");
    assert_eq!(code, Some(0), "{text}");
    let schedules = card["schedules"].as_array().unwrap();
    assert!(schedules.iter().all(|schedule| schedule["result"] == "clean"), "{text}");
    assert!(card["effort"]["leader_changes"].as_u64().unwrap() >= 10, "{text}");
}

#[test]
#[ignore = "long: make test-all"]
fn a_leader_query_that_finds_nothing_sends_the_faults_through_every_node() {
    // The driver asks for a leader, and this mode has none.
    let results = tempfile::tempdir().unwrap();
    let recipe = splitbrain_targets::target("reference").unwrap().recipe;
    let target = results.path().join("reference.yaml");
    fs::write(&target, recipe.replace("primary: false", "primary: true")).unwrap();
    let mut audit = splitbrain();
    audit.args(["audit", "--only", "clock", "--set", "mode=abd", "--target"]).arg(&target);
    let output = audit.arg("--results").arg(results.path()).output().unwrap();
    assert_eq!(output.status.code(), Some(0), "{output:?}");
    assert!(String::from_utf8_lossy(&output.stderr).contains("found no leader"), "{output:?}");
    let card = scorecard(results.path());
    assert!(card["leader_unknown"] == true && card["effort"]["leader_changes"].is_null(), "{card}");
    assert_eq!(card["schedules"][1]["run"]["episodes"], 3, "{card}");
}

#[test]
#[ignore = "long: make test-all"]
fn a_lease_on_the_wall_clock_is_found_by_the_clock_class() {
    let results = tempfile::tempdir().unwrap();
    let (code, text, card) = audited(results.path(), "--only clock --set bug=wall-clock-lease");
    assert_eq!(code, Some(1), "{text}");
    assert_eq!(card["outcome"]["headline"], "stale reads after a clock jump");
}

#[test]
#[ignore = "long: make test-all"]
fn the_cause_is_that_of_the_violation_which_the_expected_verdict_does_not_excuse() {
    let results = tempfile::tempdir().unwrap();
    let options = "--only network --expect AP --set mode=gossip-lww --set bug=drop-hint";
    let (code, text, card) = audited(results.path(), options);
    assert_eq!(code, Some(1), "{text}");
    let cause = card["outcome"]["cause"]["text"].as_str().unwrap_or_default();
    assert!(cause.contains("did not repair its replicas"), "{text}");
}

#[test]
#[ignore = "long: make test-all"]
fn an_interrupt_keeps_the_finished_schedules() {
    let results = tempfile::tempdir().unwrap();
    let mut command = audit(results.path(), "--only process --at-once 1");
    let mut child = command.stdout(Stdio::null()).stderr(Stdio::piped()).spawn().unwrap();
    let mut lines = BufReader::new(child.stderr.take().unwrap()).lines().map(Result::unwrap);
    let progress = lines.find(|line| line.contains(": no violations (")).unwrap();
    assert!(progress.ends_with(" left)"), "{progress}");
    kill(Pid::from_raw(child.id() as i32), Signal::SIGINT).unwrap();
    lines.for_each(drop);
    assert_eq!(child.wait().unwrap().code(), Some(2));
    let card = scorecard(results.path());
    let schedules = card["schedules"].as_array().unwrap();
    let count = |field: &str, value: &str| schedules.iter().filter(|it| it[field] == value).count();
    assert_eq!((count("result", "clean"), count("cause", "interrupted")), (1, 2), "{card}");
}
