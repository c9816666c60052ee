//! `shell` and `retries`.

use splitbrain_spec::RunSpec;

use super::{TARGET, good, load_texts};
use crate::tests::limit_warnings;
use crate::{plan_file, workload_yaml};

const PHASES: &str = "\nphases: [healthy: 3s, settle: 3s]";
const COUNTER: &str = "type: counter\nshell: { add: ./add $KEY, read: ./get $KEY }";
const UNTYPED: &str = "setup: [a, b]\ninvariants: { sane: c }\n\
    shell: { sell: { weight: 2, parameters: { id: 1..3 }, run: \"d '\\\"'\\ne\" }, list: f }";

fn plan(fields: &str) -> RunSpec {
    good(&format!("{fields}{PHASES}"), TARGET, &[], None)
}

#[test]
fn commands_survive_the_stored_plan_and_a_written_workload() {
    for fields in [COUNTER, UNTYPED] {
        let plan = plan(&format!("{fields}\nworkdir: /\nretries: 2"));
        let yaml = plan_file::to_yaml(&plan).unwrap();
        assert_eq!(plan_file::parse("plan.yaml", &yaml).unwrap(), plan);
        let written = |plan: &RunSpec| workload_yaml(&plan.workload, &"t.yaml".into(), &[], "");
        assert_eq!(written(&good(&written(&plan), TARGET, &[], None)), written(&plan));
        assert!(plan.again("run".as_ref()).ends_with("run --allow-shell"));
    }
}

#[test]
fn the_commands_decide_the_operations_and_the_keys() {
    for (fields, operations, keys) in [
        ("type: register\nshell: { read: a $KEY, write: b }", "read write", 3),
        (
            "type: register\nshell: { read: a, write: b, cas: c, delete: d }",
            "read write cas delete",
            1,
        ),
        ("type: set\nshell: { add: a $API_KEY, read: b }", "read add", 1),
        ("type: names\nshell: { claim: a $VALUE }", "claim", 3),
        ("type: set\nkeys: 5\nshell: { add: ./add, read: ./read }", "read add", 5),
    ] {
        let workload = plan(fields).workload;
        let used = Vec::from_iter(workload.operations.keys().map(|it| it.as_str())).join(" ");
        assert_eq!((&*used, workload.keys), (operations, keys));
    }
}

#[test]
fn a_target_needs_no_driver() {
    for target in [
        "nodes: 2\nstart: x",
        "service: api:80\nservices: { api: { start: x, replicas: 2 }, db: { start: y } }",
    ] {
        assert_eq!(
            good(&format!("{COUNTER}{PHASES}"), target, &[], None).target.nodes.serving().len(),
            2
        );
    }
}

#[test]
fn nothing_that_was_written_is_ignored() {
    for (fields, error) in [
        ("type: lock\nshell: { acquire: a }", "no command for `release`"),
        ("type: set\nshell: { add: a, raed: b }", "unknown operation `raed`"),
        ("type: set\noperations: [add, read, remove]\nshell: { add: a, read: b }", "for `remove`"),
        ("type: set\noperations: [add, read]\nshell: { add: a, read: b, remove: c }", "never run"),
        ("type: set\nwrites-per-key: 9\nshell: { add: a, read: b }", "none mentions `$KEY`"),
        ("type: ids\nshell: { generate: { run: a, weight: 2 } }", "just the command"),
        ("type: ids\nshell: { generate: a }\ninvariants: { x: y }", "not support `invariants`"),
        ("type: ids\nshell: { generate: a }\nworkdir: missing", "not a directory"),
        ("type: ids\nshell: { generate: redis-cli incr id }", "add `-e`"),
        ("type: ids\nshell: { generate: a }\nclients: 99", "at a time"),
        ("type: watch\nshell: { put: a }", "does not support `shell`"),
        ("shell: { add: a }", "requires a `type` or `invariants`"),
        ("type: shell\ninvariants: { x: y }", "`shell`"),
        ("type: register\nworkdir: /", "requires `shell`"),
        ("type: counter\nretries: 1", "requires a native counter"),
    ] {
        let errors = load_texts(&format!("{fields}{PHASES}"), TARGET, &[], None).expect_err(fields);
        assert!(errors.iter().count() == 1 && errors.to_string().contains(error), "{errors}");
    }
}

#[test]
fn untested_retries_get_a_warning() {
    let phases = "phases: [healthy: 1s, { link: { to: clients, lost-responses: 9% }, for: 1s }, healthy: 1s]";
    for (command, retries, warning) in [
        ("curl -sSf x", 0, Some("Add `retries: 3`")),
        ("curl -sSf x", 1, None),
        ("curl --fail-with-body x", 1, None),
    ] {
        let workload =
            format!("type: ids\nshell: {{ generate: {command} }}\nretries: {retries}\n{phases}");
        let text = limit_warnings(&good(&workload, TARGET, &[], None)).concat();
        assert!(warning.map_or(text.is_empty(), |it| text.contains(it)), "{command}: {text}");
    }
}

#[test]
fn a_setting_of_the_driver_is_listed_unless_a_command_reads_it() {
    for (command, set, count) in [
        ("a", "read=serializable", 1),
        ("a $SETTING_READ", "read=serializable", 0),
        ("a", "mode=single", 0),
    ] {
        let plan = good(
            &format!("type: ids\nshell: {{ generate: {command} }}{PHASES}"),
            TARGET,
            &[set],
            None,
        );
        assert_eq!(plan.decisions.changes.len(), count, "{command} {set}");
    }
}

#[test]
fn an_argument_that_no_command_mentions_gets_a_warning() {
    let untyped = |run| {
        format!(
            "invariants: {{ x: y }}\nshell: {{ a: {{ parameters: {{ id: 1..2 }}, run: '{run}' }} }}"
        )
    };
    let typed =
        |read, write| format!("type: register\nshell: {{ read: '{read}', write: '{write}' }}");
    for (fields, warning) in [
        (typed("a ${KEY}", "b $KEY $VALUE"), None),
        (typed("a", "b $VALUE"), None),
        (typed("a", "b $KEY $VALUE"), Some("`read` does not mention `$KEY`")),
        (typed("a {key}", "b {key} {value}"), Some("`write` does not mention `$KEY` and `$VALUE`")),
        (untyped("a $id"), None),
        (untyped("a {id}"), Some("`$id`")),
    ] {
        let text = limit_warnings(&plan(&fields)).concat();
        assert!(warning.map_or(text.is_empty(), |it| text.contains(it)), "{fields}: {text}");
    }
}

#[test]
fn retries_of_an_external_driver_get_a_warning_unless_it_takes_ids() {
    for has_ids in [false, true] {
        let mut plan = plan("type: register\nretries: 1");
        plan.target.driver = Some("external".into());
        plan.target.driver_config = serde_json::json!({ "request-ids": has_ids });
        let text = limit_warnings(&plan).concat();
        assert_eq!(text.contains("Set `request-ids: true`"), !has_ids, "{text}");
    }
}
