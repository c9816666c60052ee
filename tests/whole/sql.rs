//! `type: sql` on real servers.

use serde_json::json;

use crate::manual::{block, commands};
use crate::ordinary::Ordinary;
use crate::scene::{Scene, text};
use crate::support::{Run, run, shows};

fn manual() -> &'static str {
    crate::manual::section(include_str!("../../docs/your-application.md"), "## Test your SQL")
}

/// The workload that the manual shows.
fn payments() -> &'static str {
    block(manual(), "yaml")
}

fn run_text(scene: &Scene, workload: &str, target: &str) -> Run {
    let workload = scene.file("w.yaml", workload);
    run(&scene.results(), &workload, target, &["--set", "isolation=read-committed"])
}

#[test]
#[ignore = "long: make test-all"]
fn an_ordinary_user_runs_the_commands_of_the_manual() {
    let scene = Scene::new();
    let user = Ordinary::in_scene(&scene);
    let latest = user.home.join("results/sql-postgres/latest");
    let commands = commands(manual());
    assert_eq!(
        commands.iter().map(|(_, shown)| shown.unwrap()).collect::<Vec<_>>(),
        ["FAIL", "PASS"]
    );
    for (command, shown) in commands {
        let output = user.shell(command).output().unwrap();
        let stdout = String::from_utf8_lossy(&output.stdout);
        assert!(shows(&output.stdout, shown.unwrap()), "{command}: {output:?}");
        if shown == Some("FAIL") {
            let files = ["report.html", "findings.json"].map(|file| text(&latest.join(file)));
            for report in files.iter().map(String::as_str).chain([&*stdout]) {
                assert!(report.contains("(shift=") && report.contains("go-off-call"), "{report}");
            }
            let browser = files[0].split_once("id=\"history-data\"").unwrap();
            for part in <[&str; 2]>::from(browser) {
                assert!(part.contains("SELECT count(*) FROM rota") && part.contains("client of n"));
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
    let stderr = &run.stderr;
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
    assert!(correct.summary("durable").starts_with("no loss"), "{}", correct.story());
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

#[test]
#[ignore = "long: make test-all"]
fn mariadb_reports_all_errors_before_any_fault() {
    assert_all_errors_are_reported("mariadb");
}

#[test]
#[ignore = "long: make test-all"]
fn mariadb_holds_breaks_and_is_unknown() {
    assert_payments_are_judged("mariadb");
}

#[test]
#[ignore = "long: make test-all"]
fn mariadb_allows_write_skew_below_serializable() {
    for (isolation, exit) in [("isolation=repeatable-read", 1), ("isolation=serializable", 0)] {
        let scene = Scene::new();
        let run = run(&scene.results(), "sql", "mariadb", &["--set", isolation]);
        assert_eq!(run.exit, exit, "{}", run.story());
    }
}

/// Each row is a column type, a value in SQL, and a condition that holds for that value as `x`. A
/// transaction records whether it did, and whether `x` finds its row again.
fn assert_types_are_kept(target: &str, setup: &[&str], rows: &[(&str, &str, &str)]) {
    let mut setup: Vec<String> = setup.iter().map(ToString::to_string).collect();
    setup.push("CREATE TABLE wrong (id bigint, what varchar(80))".into());
    setup.push("CREATE TABLE runs (id bigint PRIMARY KEY)".into());
    let mut statements = vec![json!("INSERT INTO runs VALUES (:id)")];
    for (at, (kind, value, condition)) in rows.iter().enumerate() {
        setup.push(format!("CREATE TABLE t{at} (v {kind}); INSERT INTO t{at} VALUES ({value})"));
        let wrong = format!("INSERT INTO wrong VALUES (:id, '{kind}')");
        statements.extend([
            json!({ "sql": format!("SELECT v, 0 FROM t{at}"), "into": ["x", "held"] }),
            json!({ "if": condition, "sql": format!("SELECT 1 FROM t{at} WHERE v = :x"), "rows": "held" }),
            json!({ "if": "not held", "sql": wrong }),
        ]);
    }
    let workload = json!({
        "type": "sql", "setup": setup, "clients": 1, "rate": "2/s", "timeout": "10s",
        "transactions": { "all": { "parameters": { "id": "unique" }, "statements": statements } },
        "invariants": { "right": "SELECT DISTINCT what FROM wrong" },
        "operations": { "transaction": 1, "invariant": 1 },
        "phases": [{ "healthy": "5s" }],
    });
    let scene = Scene::new();
    let run = run_text(&scene, &workload.to_string(), target);
    assert_eq!(run.exit, 0, "{}", run.story());
}

#[test]
#[ignore = "long: make test-all"]
fn postgres_results_keep_their_types() {
    let uuid = "'F81D4FAE-7DEC-11D0-A765-00A0C91E6BF6'";
    let rows = [
        ("char(8)", "'sold'", "x = 'sold' and x = 'sold  '"),
        ("varchar(8)", "'007'", "x != '7' and x = 7"),
        ("bit(4)", "B'0101'", "x = 5 and x = '0101'"),
        ("bit(1)", "B'0'", "not x"),
        ("bytea", "'\\xf81d00'", "x = '\\xF81D00'"),
        ("uuid", uuid, &format!("x and x = {uuid}")),
        ("numeric", "9007199254740993.50", "x > 9007199254740993 and x = '9007199254740993.5'"),
        ("real", "0.1", "x = 0.1"),
        ("money", "12.5", "x > 9"),
        ("timestamptz", "'2026-01-02 00:00Z'", "x = '2026-01-02T01:00+01' and x >= x"),
        ("interval", "'10 days'", "'9 days' < x"),
        ("size", "'small'", "x < 'large'"),
        ("int[]", "'{1,2}'", "x = '{1, 2}'"),
        ("jsonb", "'10'", "x > 9"),
        ("boolean", "false", "x = 'f' and not x"),
    ];
    assert_types_are_kept("postgres", &["CREATE TYPE size AS ENUM ('small', 'large')"], &rows);
}

#[test]
#[ignore = "long: make test-all"]
fn mariadb_results_keep_their_types() {
    let rows = [
        ("char(8)", "'sold'", "x = 'sold' and x = 'sold  '"),
        ("varchar(8)", "'007'", "x != '7' and x = 7"),
        ("bit(1)", "0", "not x"),
        ("bit(8)", "49", "x = 49"),
        ("bit(64)", "18446744073709551615", "x = 18446744073709551615"),
        ("binary(4)", "0xF81D0001", "x = '0xF81D0001'"),
        ("varbinary(8)", "'sold'", "x = 'sold'"),
        ("blob", "0xFF00", "x"),
        ("bigint unsigned", "18446744073709551615", "x > 18446744073709551614"),
        ("decimal(9, 2)", "10.50", "x = '10.5' and x > 9"),
        ("float", "0.1", "x = 0.1"),
        ("datetime", "'2026-01-02'", "x = '2026-01-02 00:00:00' and x >= x"),
        ("time(1)", "'10:00:00.5'", "x > '09:00' and x = '10:00:00.5'"),
    ];
    assert_types_are_kept("mariadb", &[], &rows);
}

/// Most transactions do not get their lock. Those are conflicts, so the cluster is available.
fn assert_refused_locks_are_conflicts(target: &str, lock: &str) {
    let workload = json!({
        "type": "sql",
        "setup": "CREATE TABLE t (n int); INSERT INTO t VALUES (0)",
        "transactions": { "add": [lock, { "delay": "200ms", "sql": "UPDATE t SET n = n + 1" }] },
        "invariants": { "counts": "SELECT n FROM t WHERE n < 0" },
        "clients": 2, "rate": "10/s", "timeout": "10s",
        "phases": [{ "healthy": "3s" }],
    });
    let scene = Scene::new();
    let run = run_text(&scene, &workload.to_string(), target);
    assert_eq!(run.exit, 0, "{}", run.story());
}

#[test]
#[ignore = "long: make test-all"]
fn postgres_lock_timeouts_are_conflicts() {
    let lock = "SET LOCAL lock_timeout = '5ms'; SELECT n FROM t FOR UPDATE";
    assert_refused_locks_are_conflicts("postgres", lock);
}

#[test]
#[ignore = "long: make test-all"]
fn mariadb_nowait_is_a_conflict() {
    assert_refused_locks_are_conflicts("mariadb", "SELECT n FROM t FOR UPDATE NOWAIT");
}

#[test]
#[ignore = "long: make test-all"]
fn an_error_of_the_users_sql_is_no_outage_of_postgres() {
    let workload = "\
type: sql
setup:
  - CREATE TABLE seats (free int, price int)
  - INSERT INTO seats VALUES (15, 0)
transactions:
  book: UPDATE seats SET free = free - 1, price = 900 / free
invariants:
  not-overbooked: SELECT free FROM seats WHERE free < 0
clients: 1
rate: 20/s
phases: [{ healthy: 1s }, { pause: n3, for: 200ms }, { healthy: 1s }]
";
    let scene = Scene::new();
    let run = run_text(&scene, workload, "postgres");
    assert!(run.exit == 2 && run.summary("invariants").contains("by zero"), "{}", run.story());
    assert!(!run.folder.join("recovery.json").exists());
}

#[test]
#[ignore = "long: make test-all"]
fn an_error_that_the_users_function_raises_is_a_refusal() {
    let workload = "\
type: sql
setup:
  - CREATE TABLE seats (free int)
  - INSERT INTO seats VALUES (15)
  - >
    CREATE FUNCTION book() RETURNS void LANGUAGE plpgsql AS $$ BEGIN
    UPDATE seats SET free = free - 1 WHERE free > 0;
    IF NOT FOUND THEN RAISE EXCEPTION 'sold out' USING ERRCODE = '55000'; END IF; END $$
transactions:
  book: SELECT book()
invariants:
  not-overbooked: SELECT free FROM seats WHERE free < 0
clients: 1
rate: 20/s
phases: [{ healthy: 2s }]
";
    let run = run_text(&Scene::new(), workload, "postgres");
    assert_eq!(run.exit, 0, "{}", run.story());
}

/// Check-then-insert after the statement `first`, with so many names that none collide by chance.
fn assert_sign_ups(target: &str, isolation: &str, first: &str, exit: i32) {
    let workload = json!({
        "type": "sql",
        "setup": "CREATE TABLE users (id bigint PRIMARY KEY, name int); \
                  CREATE TABLE mutex (n int); INSERT INTO mutex VALUES (0)",
        "transactions": { "sign-up": {
            "parameters": { "name": "1..1000000000", "id": "unique" },
            "statements": [
                first,
                { "sql": "SELECT count(*) FROM users WHERE name = :name", "into": "taken" },
                { "if": "taken = 0", "sql": "INSERT INTO users VALUES (:id, :name)" },
            ],
        } },
        "invariants": { "once": "SELECT name FROM users GROUP BY name HAVING count(*) > 1" },
        "clients": 2, "rate": "10/s", "timeout": "10s",
        "phases": [{ "healthy": "2s" }],
    });
    let scene = Scene::new();
    let workload = scene.file("w.yaml", &workload.to_string());
    let run =
        run(&scene.results(), &workload, target, &["--set", &format!("isolation={isolation}")]);
    assert_eq!(run.exit, exit, "{}", run.story());
    let summary: serde_json::Value = text(&run.folder.join("summary.json")).parse().unwrap();
    assert!(summary["transactions"]["with_equal_parameter"].as_u64() > Some(0), "{summary}");
}

fn assert_correct_sign_ups_pass(target: &str) {
    assert_sign_ups(target, "serializable", "SELECT 1", 0);
    assert_sign_ups(target, "read-committed", "SELECT n FROM mutex FOR UPDATE", 0);
}

#[test]
#[ignore = "long: make test-all"]
fn postgres_collisions_expose_check_then_insert() {
    assert_sign_ups("postgres", "read-committed", "SELECT 1", 1);
}

#[test]
#[ignore = "long: make test-all"]
fn postgres_collisions_spare_correct_transactions() {
    assert_correct_sign_ups_pass("postgres");
}

#[test]
#[ignore = "long: make test-all"]
fn mariadb_collisions_expose_only_check_then_insert() {
    assert_sign_ups("mariadb", "read-committed", "SELECT 1", 1);
    assert_correct_sign_ups_pass("mariadb");
}

/// With the server option `lax`, a power cut discards the last commits, which violates no invariant.
fn assert_lost_commits_fail(target: &str, lax: &str) {
    let workload = "\
type: sql
nodes: 1
config: { OPTIONS }
rate: 30/s
setup: CREATE TABLE orders (id bigint PRIMARY KEY, amount int NOT NULL)
transactions:
  order:
    parameters: { id: unique, amount: 1..9 }
    statements: INSERT INTO orders VALUES (:id, :amount)
invariants:
  positive: SELECT id FROM orders WHERE amount <= 0
phases: [healthy: 3s, { power-cut: all, for: 1s }, healthy: 3s, settle: 3s]
";
    let scene = Scene::new();
    let run = run_text(&scene, &workload.replace("OPTIONS", lax), target);
    assert!(run.exit == 1 && run.violations("durable") > 0, "{}", run.story());
    assert_eq!(run.violations("recovers"), 0, "{}", run.story());
}

#[test]
#[ignore = "long: make test-all"]
fn postgres_loses_asynchronous_commits() {
    assert_lost_commits_fail("postgres", "synchronous_commit: 'off'");
}

#[test]
#[ignore = "long: make test-all"]
fn postgres_that_loses_the_table_of_the_probes_has_no_outage() {
    assert_lost_commits_fail("postgres", "synchronous_commit: 'off', wal_writer_delay: 10s");
}

#[test]
#[ignore = "long: make test-all"]
fn mariadb_loses_unflushed_commits() {
    let lax = "innodb-flush-log-at-trx-commit: 0, innodb-flush-log-at-timeout: 60";
    assert_lost_commits_fail("mariadb", lax);
}
