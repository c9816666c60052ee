//! `type: sql`.

use splitbrain_spec::{Check, PhaseSpec, RunSpec, WorkloadSpec};
use splitbrain_workload::script::{Generator, Script, Text};

use super::super::{plan_file, workload_yaml};
use super::{TARGET, WORKLOAD, good, load_texts, with};

const SHOP: &str = r#"type: sql
setup: |
  CREATE TABLE items (id int, name text);

  INSERT INTO items
    VALUES (1, 'a;b')
transactions:
  sell:
    weight: 3
    parameters: { id: -1..9, n: [1, 2.50, no, "7", true, null], serial: unique, token: uuid, price: [2.50] }
    statements:
      - sql: >
          SELECT name
          FROM items WHERE id = :id
        into: name
      - { if: name is not null, sql: "DELETE FROM items WHERE name = :name", rows: sold }
      - { if: sold = 0, sql: ROLLBACK, delay: 5ms }
  clear: DELETE FROM items
invariants:
  named: SELECT id FROM items
    WHERE name IS NULL
phases: [{ healthy: 3s }]
"#;

pub fn target() -> String {
    with(&with(TARGET, "driver: http", "driver: postgres"), "http: { read: { method: GET } }", "")
}

fn script(plan: &RunSpec) -> Script {
    plan.workload.sql.clone().unwrap()
}

/// The line, the marked text and the message of each error.
fn errors(workload: &str, target: &str) -> Vec<(usize, String, String)> {
    let mistakes = load_texts(workload, target, &[], None).expect_err("it is invalid");
    let errors = mistakes.iter().map(|it| {
        (it.place.line(), it.place.source.text[it.place.bytes.clone()].into(), it.message.clone())
    });
    errors.collect()
}

#[test]
fn the_plan_has_the_script_with_its_lines_and_a_final_check() {
    let plan = good(SHOP, &target(), &[], None);
    assert_eq!(plan.workload.checks, [Check::Durable, Check::Model("invariants")]);
    assert!(matches!(
        plan.workload.phases[..],
        [PhaseSpec::Healthy { .. }, PhaseSpec::Settle { .. }]
    ));
    let script = script(&plan);
    let line = |text: &Text, word: &str| text.line_at(text.text.find(word).unwrap()).0;
    let (setup, select) = (&script.setup[0], &script.transactions[0].steps[0].source);
    assert_eq!(["CREATE", "INSERT", "VALUES"].map(|word| line(setup, word)), [3, 5, 6]);
    assert_eq!(["SELECT", "FROM"].map(|word| line(select, word)), [13, 14]);
    assert_eq!(line(&script.invariants[0].query, "NULL"), 21);
    assert_eq!(script.transactions[0].steps[2].delay.as_millis(), 5);
    let values = serde_json::from_str(r#"[1, "2.50", "no", "7", true, null]"#).unwrap();
    assert_eq!(script.transactions[0].parameters[1].generator, Generator::OneOf(values));
    let parameters = script.transactions[0].parameters.iter();
    assert_eq!(
        parameters.map(|it| it.is_text).collect::<Vec<_>>(),
        [false, true, false, false, false]
    );
}

#[test]
fn it_survives_the_stored_plan_and_a_written_workload() {
    let plan = good(SHOP, &target(), &[], None);
    let yaml = plan_file::to_yaml(&plan).unwrap();
    assert_eq!(plan_file::parse("plan.yaml", &yaml).unwrap(), plan);
    let idle = yaml.replace("weight: 3", "weight: 0").replace("weight: 1", "weight: 0");
    assert!(plan_file::parse("plan.yaml", &idle).is_err());

    let text = workload_yaml(&plan.workload, &"t.yaml".into(), &[], "");
    let again = good(&text, &target(), &[], None);
    // A script has the name and the line numbers of its file, so it is compared as text.
    let without_sql = |plan: &RunSpec| WorkloadSpec { sql: None, ..plan.workload.clone() };
    assert_eq!(without_sql(&again), without_sql(&plan));
    assert_eq!(workload_yaml(&again.workload, &"t.yaml".into(), &[], ""), text);
    assert_eq!(script(&again).transactions[0].parameters, script(&plan).transactions[0].parameters);
}

#[test]
fn all_errors_are_reported_at_once_with_their_lines() {
    let changes = [
        ("INSERT INTO items", "DROP SCHEMA public; INSERT INTO items", 5, "DROP", "outside"),
        ("-1..9", "9..1", 10, "9..1", "is empty"),
        ("unique", "uniq", 10, "uniq", "unknown generator"),
        ("id = :id", "id = :idd", 14, ":idd", "unknown parameter"),
        ("if: name is", "if: sold is", 16, "sold", "unknown variable"),
        ("sold = 0", "sold + 1 = 0", 17, "sold", "invalid condition"),
        ("clear: DELETE FROM items", "clear: COMMIT", 18, "COMMIT", "not supported"),
        ("IS NULL", "= 'a", 21, "'a", "unterminated"),
        ("phases:", "keys: 3\nphases:", 22, "keys", "does not support"),
    ];
    let broken =
        changes.iter().fold(SHOP.to_string(), |text, (old, new, ..)| with(&text, old, new));
    let errors = errors(&broken, &target());
    assert_eq!(errors.len(), changes.len(), "{errors:#?}");
    for ((line, marked, message), (_, _, expected, word, part)) in errors.iter().zip(changes) {
        assert!((*line, &**marked) == (expected, word) && message.contains(part), "{errors:#?}");
    }
}

#[test]
fn a_workload_that_could_test_nothing_is_rejected() {
    let no_clear = with(SHOP, "  clear: DELETE FROM items\n", "");
    let (no_invariants, _) = SHOP.split_once("invariants:").unwrap();
    for (workload, expected) in [
        (
            with(&no_clear, "weight: 3", "weight: 0"),
            "nothing in `transactions` has a positive weight",
        ),
        (format!("{no_invariants}phases: [{{ healthy: 1s }}]"), "missing field `invariants`"),
        (format!("{no_invariants}invariants: {{}}\nphases: [{{ healthy: 1s }}]"), "is empty"),
        (format!("{SHOP}operations: {{ transaction: 1 }}"), "without `invariant` operations"),
        (format!("{SHOP}clients: 0"), "the SQL would not run"),
        (format!("{SHOP}check: [available]"), "the invariants would not be checked"),
        (format!("{WORKLOAD}setup: SELECT 1"), "`type: register` does not support `setup`"),
    ] {
        let errors = errors(&workload, &target());
        assert!(errors.iter().any(|(.., message)| message.contains(expected)), "{errors:#?}");
    }
    assert!(errors(SHOP, TARGET)[0].2.ends_with("does not support `type: sql`"));
}
