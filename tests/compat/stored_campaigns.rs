//! The soak, the audit, the hunt and the suite of 0.3.0 in `runs/a2de69f-*/` keep their exit codes, JSON keys and JUnit
//! names. Their pages and requests are left out. `whole::suite` compares a new suite with the stored one.

use std::fs;

use serde_json::Value;

use crate::hermetic::splitbrain;
use crate::released::assert_keeps_names;
use crate::stored_runs::{assert_exit, assert_unknown, copy};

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
    assert_reopens("a2de69f-soak", ".", 0, &files, "report.html");
    assert_reopens("a2de69f-soak", ".", 0, &files[..3], "report.html");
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
    assert_reopens("a2de69f-audit", ".", 0, &["junit.xml"], "audit.html");
    let (current, released) = (copy("a2de69f-audit"), copy("a2de69f-audit"));
    let printed = current.path().join("printed.json");
    fs::write(&printed, splitbrain(current.path(), &["report", ".", "--json"]).stdout).unwrap();
    for file in [printed, current.path().join("audit.json")] {
        assert_keeps_names(&released.path().join("audit.json"), &file);
    }
}

#[test]
fn a_hunt_opens_and_can_be_collected() {
    assert_reopens("a2de69f-hunt", "20270103T091810", 1, &[], "hunt.html");
    let hunt = copy("a2de69f-hunt");
    assert_exit(&hunt, &["hunt", "--collect", "."], 1);
    assert_exit(&hunt, &["plan", "found.yaml"], 0);
}

#[test]
fn the_runs_of_a_suite_open_and_are_listed() {
    let files = ["summary.json", "verdict.json", "junit.xml"];
    assert_reopens("a2de69f-suite", "passes-reference/20270103T091757", 0, &files, "report.html");
    assert_reopens("a2de69f-suite", "fails-reference/20270103T091803", 1, &files, "report.html");
    let listed =
        splitbrain(copy("a2de69f-suite").path(), &["list", "runs", "--json", "--results", "."]);
    let rows: Vec<Value> = serde_json::from_slice(&listed.stdout).unwrap();
    let runs =
        rows.iter().filter(|it| it["kind"] == "run").map(|it| it["status"].as_str().unwrap());
    assert_eq!(Vec::from_iter(runs), ["fail", "pass"]);
}
