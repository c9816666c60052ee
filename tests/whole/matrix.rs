//! The matrix: two designs of the reference cluster measured, found again, and put together.

use std::path::Path;
use std::process::Output;

use serde_json::Value;

use crate::support::splitbrain;

const ROWS: &str = "
claim: { verdict: CP, says: consistent }
matrix:
  - { expect: CP, workload: demo }
  - { set: { mode: primary-async }, expect: mixed, workload: demo, alone: true }
";

/// `splitbrain matrix store.yaml --only partitions --results RESULTS ...` in that folder.
fn matrix(folder: &Path, results: &str, more: &[&str]) -> Output {
    let target = folder.join("store.yaml");
    let mut command = splitbrain();
    command.arg("matrix").arg(target).args(["--only", "partitions"]);
    command.arg("--results").arg(folder.join(results)).args(more);
    command.output().expect("the binary can be run")
}

fn said(output: &Output) -> (String, String) {
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
    (text(&output.stdout), text(&output.stderr))
}

#[test]
#[ignore = "long: make test-all"]
fn rows_are_measured_once_and_found_wherever_they_were_measured() {
    let folder = tempfile::tempdir().unwrap();
    let folder = folder.path();
    let recipe = include_str!("../../targets/reference/cluster.yaml").to_string() + ROWS;
    std::fs::write(folder.join("store.yaml"), &recipe).unwrap();

    // What is to be done, as commands that stand alone.
    let (plan, _) = said(&matrix(folder, "here", &["--plan", "--seed", "8"]));
    let commands: Vec<&str> = plan.lines().collect();
    assert_eq!(commands.len(), 2, "{plan}");
    assert!(commands[1].contains("--set mode=primary-async --seed 8 --expect mixed"), "{plan}");

    let output = matrix(folder, "here", &["--json", "--seed", "8"]);
    let (json, story) = said(&output);
    assert_eq!(output.status.code(), Some(0), "{json}\n{story}");
    let file: Value = serde_json::from_str(&json).expect(&story);
    let rows = file["systems"][0]["rows"].as_array().expect("rows");
    let verdicts: Vec<&Value> = rows.iter().map(|row| &row["verdicts"][0]["verdict"]).collect();
    assert_eq!(verdicts, ["CP", "mixed"], "{json}");
    let page = std::fs::read_to_string(folder.join("here/matrix.html")).unwrap();
    assert_eq!(page.matches("href=\"matrix/demo-store/").count(), 2, "one report for each row");

    let written = |row: &Value, file: &str| {
        let report = Path::new(row["runs"][0]["report"].as_str().expect("a path"));
        report.with_file_name(file).metadata().and_then(|file| file.modified()).expect("a time")
    };
    let first_ended = written(&rows[0], "summary.json");
    assert!(written(&rows[1], "plan.yaml") > first_ended, "one row wanted to be alone");

    // Nothing is left to be run, and elsewhere nothing can be: what was measured is enough.
    let (plan, _) = said(&matrix(folder, "here", &["--plan"]));
    assert_eq!(plan, "");
    std::fs::rename(folder.join("here/matrix"), folder.join("came-back")).unwrap();
    let came_back = folder.join("came-back");
    let collected = ["--collect", came_back.to_str().unwrap()];
    let output = matrix(folder, "there", &collected);
    let (table, story) = said(&output);
    assert_eq!(output.status.code(), Some(0), "{table}\n{story}");
    assert!(table.contains("2 of 2 rows as expected."), "{table}");

    // What a design has to get is not part of what was run.
    std::fs::write(folder.join("store.yaml"), recipe.replace("expect: mixed", "expect: AP"))
        .unwrap();
    let output = matrix(folder, "there", &collected);
    let (table, story) = said(&output);
    assert_eq!(output.status.code(), Some(1), "{table}\n{story}");
    assert!(table.contains("✗ mixed") && table.contains("expected AP"), "{table}");
}
