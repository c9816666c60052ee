//! `type: sql` on real servers.

use crate::manual::commands;
use crate::ordinary::Ordinary;
use crate::scene::{Scene, text};
use crate::support::{Run, run};

const MANUAL: &str = include_str!("../../docs/sql.md");

/// The workload that the manual shows.
fn payments() -> &'static str {
    let (_, rest) = MANUAL.split_once("```yaml\n").unwrap();
    rest.split_once("```").unwrap().0
}

fn run_text(scene: &Scene, workload: &str, target: &str) -> Run {
    let workload = scene.file("w.yaml", workload);
    run(&scene.results(), &workload, target, &["--set", "isolation=read-committed"])
}

#[test]
fn an_ordinary_user_runs_the_commands_of_the_manual() {
    let scene = Scene::new();
    let user = Ordinary::in_scene(&scene);
    let latest = user.home.join("results/sql-postgres/latest");
    let commands = commands(MANUAL);
    assert_eq!(
        commands.iter().map(|(_, shown)| shown.unwrap()).collect::<Vec<_>>(),
        ["FAIL", "PASS"]
    );
    for (command, shown) in commands {
        let output = user.shell(command).output().unwrap();
        let stdout = String::from_utf8_lossy(&output.stdout);
        assert!(stdout.starts_with(shown.unwrap()), "{command}: {output:?}");
        if shown == Some("FAIL") {
            let files = ["report.html", "findings.json"].map(|file| text(&latest.join(file)));
            for report in files.iter().map(String::as_str).chain([&*stdout]) {
                assert!(report.contains("(shift=") && report.contains("go-off-call"), "{report}");
            }
            let again = user.say(&["report", latest.to_str().unwrap()]);
            assert_eq!((output.status.code(), again.status.code()), (Some(1), Some(1)));
        }
    }
    scene.assert_nothing_is_left();
}

fn assert_all_errors_are_reported(target: &str) {
    let scene = Scene::new();
    let workload = "\
type: sql
setup:
  - CREATE TABLE t (id int PRIMARY KEY, n int)
  - INSERT INTO t VALUES (1, -1), (2, -2)
transactions:
  misspelt: |
    SELEC 1;
    UPDATE t SET n = 1
    WHERE idd = 1
  wrong-type:
    parameters: { n: [seven] }
    statements: UPDATE t SET n = :n
  too-many:
    statements: [{ sql: SELECT n FROM t, into: [a, b] }]
  elsewhere: DELETE FROM SCHEMA.registers
invariants:
  positive: SELECT id FROM t WHERE n < 0
  no-table: SELECT id FROM u
  no-query: DELETE FROM t
  several: SELECT id FROM t WHERE n = (SELECT n FROM t)
phases: [{ healthy: 1s }, { kill: n2, for: 1s }]
";
    let schema = if target == "postgres" { "public" } else { "splitbrain" };
    let run = run_text(&scene, &workload.replace("SCHEMA", schema), target);
    let stderr = String::from_utf8_lossy(&run.output.stderr);
    let lines = stderr.lines().filter_map(|line| line.split_once("w.yaml:")?.1.split_once(':'));
    let lines: Vec<&str> = lines.map(|(number, _)| number).collect();
    assert_eq!(lines, ["7", "9", "12", "14", "15", "17", "18", "19", "20"], "{stderr}");
    assert!(stderr.contains("`setup` already violates invariant `positive`: 2 rows"), "{stderr}");
    assert_eq!(run.exit, 254);
    assert!(!run.folder.join("faults.jsonl").exists());
}

/// The manual's workload holds, loses updates without its version check, and is unknown if an invariant
/// starts to fail with an error.
fn assert_payments_are_judged(target: &str) {
    let scene = Scene::new();
    let correct = run_text(&scene, payments(), target);
    assert_eq!(correct.exit, 0, "{}", correct.story());
    let broken = run_text(&scene, &payments().replace(" AND version = :version", ""), target);
    assert_eq!(broken.exit, 1, "{}", broken.story());
    assert!(broken.witness("invariants").contains("(balances=1"), "{}", broken.story());
    let failing =
        "invariants:\n  one: SELECT id FROM accounts WHERE id = (SELECT id FROM payments)\n";
    let unknown = run_text(&scene, &payments().replace("invariants:\n", failing), target);
    assert_eq!(unknown.exit, 2, "{}", unknown.story());
    assert!(unknown.summary("invariants").contains("w.yaml:24: "), "{}", unknown.story());
}

#[test]
fn postgres_reports_all_errors_before_any_fault() {
    assert_all_errors_are_reported("postgres");
}

#[test]
#[ignore = "long: make test-all"]
fn postgres_holds_breaks_and_is_unknown() {
    assert_payments_are_judged("postgres");
}

#[cfg(feature = "mysql")]
#[test]
#[ignore = "long: make test-all"]
fn mariadb_reports_all_errors_before_any_fault() {
    assert_all_errors_are_reported("mariadb");
}

#[cfg(feature = "mysql")]
#[test]
#[ignore = "long: make test-all"]
fn mariadb_holds_breaks_and_is_unknown() {
    assert_payments_are_judged("mariadb");
}

#[cfg(feature = "mysql")]
#[test]
#[ignore = "long: make test-all"]
fn mariadb_allows_write_skew_below_serializable() {
    for (isolation, exit) in [("isolation=repeatable-read", 1), ("isolation=serializable", 0)] {
        let scene = Scene::new();
        let run = run(&scene.results(), "sql", "mariadb", &["--set", isolation]);
        assert_eq!(run.exit, exit, "{}", run.story());
    }
}
