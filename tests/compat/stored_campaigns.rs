//! The soak, the audit, the hunt and the suite of each release in `runs/COMMIT-*/` keep their exit codes, JSON keys and
//! JUnit names. Their pages and requests are left out. `whole::suite` compares a new suite with a stored one.

use std::fs;

use serde_json::Value;

use crate::hermetic::splitbrain;
use crate::released::assert_keeps_names;
use crate::stored_runs::{assert_exit, assert_unknown, copy};

/// The commits of 0.3.0, 0.4.0 and 0.5.0.
const RELEASES: [&str; 3] = ["a2de69f", "a0d6d91", "926c9e7"];

fn of_each_release(kind: &str) -> [String; 3] {
    RELEASES.map(|commit| format!("{commit}-{kind}"))
}

/// The path of the one directory in `parent`, which is named after the time of its start.
fn timed(name: &str, parent: &str) -> String {
    let results = copy(name);
    let mut entries = fs::read_dir(results.path().join(parent)).unwrap().map(Result::unwrap);
    let directory = entries.find(|it| it.path().is_dir()).unwrap();
    format!("{parent}/{}", directory.file_name().display())
}

/// `report` must write the files `rewritten` again.
fn assert_reopens(name: &str, directory: &str, exit: i32, rewritten: &[&str], page: &str) {
    let (current, released) = (copy(name), copy(name));
    let path = current.path().join(directory);
    // Only the stored summary has the wall clock's time of a copied run.
    for file in rewritten.iter().filter(|it| **it != "summary.json") {
        fs::remove_file(path.join(file)).unwrap();
    }
    assert_exit(&current, &["report", directory], exit);
    for file in rewritten {
        assert_keeps_names(&released.path().join(directory).join(file), &path.join(file));
    }
    assert!(path.join(page).is_file(), "{name} has no {page}");
}

#[test]
fn a_soak_opens_with_and_without_the_results_of_its_rounds() {
    let files = ["summary.json", "verdict.json", "junit.xml", "rounds.jsonl"];
    for name in &of_each_release("soak") {
        assert_reopens(name, ".", 0, &files, "report.html");
        assert_reopens(name, ".", 0, &files[..3], "report.html");
        assert_exit(&copy(name), &["plan", "."], 0);
    }
}

#[test]
fn a_soak_without_its_last_round_is_unknown() {
    let soak = copy("a2de69f-soak");
    let path = soak.path().join("rounds/1/round.json");
    let mut record: Value = serde_json::from_slice(&fs::read(&path).unwrap()).unwrap();
    record["is_last"] = false.into();
    fs::write(path, record.to_string()).unwrap();
    fs::remove_dir_all(soak.path().join("rounds/2")).unwrap();
    fs::remove_file(soak.path().join("rounds.jsonl")).unwrap();
    assert_unknown(&soak, "rounds/2 is missing");
}

#[test]
fn an_audit_opens() {
    for name in &of_each_release("audit") {
        assert_reopens(name, ".", 0, &["junit.xml"], "audit.html");
        let (current, released) = (copy(name), copy(name));
        let printed = current.path().join("printed.json");
        fs::write(&printed, splitbrain(current.path(), &["report", ".", "--json"]).stdout).unwrap();
        for file in [printed, current.path().join("audit.json")] {
            assert_keeps_names(&released.path().join("audit.json"), &file);
        }
        assert_exit(&current, &["plan", &timed(name, "clock-jump-reference")], 0);
    }
}

#[test]
fn a_hunt_opens_and_can_be_collected() {
    for name in &of_each_release("hunt") {
        assert_reopens(name, &timed(name, "."), 1, &[], "hunt.html");
        let hunt = copy(name);
        assert_exit(&hunt, &["hunt", "--collect", "."], 1);
        assert_exit(&hunt, &["plan", "found.yaml"], 0);
    }
}

#[test]
fn the_runs_of_a_suite_open_and_are_listed() {
    let files = ["summary.json", "verdict.json", "junit.xml"];
    for name in &of_each_release("suite") {
        let suite = copy(name);
        for (parent, exit) in [("passes-reference", 0), ("fails-reference", 1)] {
            let run = timed(name, parent);
            assert_reopens(name, &run, exit, &files, "report.html");
            assert_exit(&suite, &["plan", &run], 0);
        }
        let listed = splitbrain(suite.path(), &["list", "runs", "--json", "--results", "."]);
        let rows: Vec<Value> = serde_json::from_slice(&listed.stdout).unwrap();
        let runs = rows.iter().filter(|it| it["kind"] == "run");
        let mut statuses = Vec::from_iter(runs.map(|it| it["status"].as_str().unwrap()));
        statuses.sort();
        assert_eq!(statuses, ["fail", "pass"], "{name}");
    }
}
