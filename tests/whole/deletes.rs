//! `delete` on registers: in a recorded history, in runs and in `driver-test`.

use crate::plan::say;
use crate::scene::Scene;
use crate::support::{run, run_until_decided};

const TARGET: &str = r#"
driver: http
nodes: 1
warm-up: 100ms
settings: { bug: [none, unlogged, ignored, prefix, strict] }
start: exec python3 {target-dir}/store.py {bug}
http:
  port: 8000
  read: { method: GET, url: "http://{address}/{key}", missing: 404 }
  write: { method: PUT, url: "http://{address}/{key}", body: "{value}" }
  delete: { method: DELETE, url: "http://{address}/{key}" }
"#;

const WORKLOAD: &str = "
type: register
operations: { read: 2, write: 2, delete: 2 }
keys: 40
writes-per-key: auto
clients: 3
rate: 50/s
phases: [{ healthy: 2s }, { kill: n1, for: 1s }, { healthy: 2s }, { settle: 5s }]
";

fn target(scene: &Scene) -> String {
    scene.file("store.py", include_str!("deletes/store.py"));
    scene.file("store.yaml", TARGET)
}

#[test]
fn a_recorded_read_after_a_delete_must_return_nil() {
    let scene = Scene::new();
    for (read, exit, text) in [("1", 1, "Read after delete"), ("null", 0, "valid: linearizable")] {
        let operations = [("write", "1", "1"), ("delete", "null", "null"), ("read", "null", read)];
        let events = operations.map(|(f, input, output)| {
            [("invoke", input), ("ok", output)].map(|(kind, value)| {
                format!(r#"{{"process":0,"type":"{kind}","f":"{f}","key":"k","value":{value}}}"#)
            })
        });
        let file = scene.file("history.jsonl", &(events.concat().join("\n") + "\n"));
        let said = say(&["check", "--model", "cas-register", &file]);
        assert!(said.exit == exit && said.stdout.contains(text), "{}{}", said.stdout, said.stderr);
    }
}

#[test]
#[ignore = "long: make test-all"]
fn a_restart_that_brings_deleted_keys_back_fails() {
    for (bug, exit, result) in [("bug=unlogged", 1, "invalid"), ("bug=none", 0, "valid")] {
        let scene = Scene::new();
        let workload = scene.file("deletes.yaml", WORKLOAD);
        let run = run_until_decided(&scene.results(), &workload, &target(&scene), &["--set", bug]);
        for check in ["convergent", "durable"] {
            assert_eq!((run.exit, &*run.finding(check)), (exit, result), "{}", run.story());
            assert!(exit == 0 || run.witness(check).contains("came back"), "{}", run.story());
        }
    }
}

#[test]
fn a_target_without_delete_is_rejected() {
    let said = say(&["plan", "deletes", "--target", "reference", "--set", "mode=siblings"]);
    assert!(said.exit == 254 && said.stderr.contains("not support `delete`"), "{}", said.stderr);
}

fn assert_driver_test(bug: &str, exit: i32, text: &str) {
    let scene = Scene::new();
    let said = say(&["driver-test", &target(&scene), "--set", &format!("bug={bug}")]);
    let words: Vec<&str> = said.stdout.split_whitespace().collect();
    assert!(said.exit == exit && words.join(" ").contains(text), "{}{}", said.stdout, said.stderr);
}

#[test]
fn driver_test_rejects_a_delete_that_has_no_effect() {
    assert_driver_test("ignored", 1, "reported ok for a delete");
}

#[test]
#[ignore = "long: make test-all"]
fn driver_test_warns_of_a_delete_that_suits_only_cleanup() {
    assert_driver_test("none", 0, "removes only its key");
    assert_driver_test("prefix", 0, "instead of a prefix");
    assert_driver_test("strict", 0, "a delete of a missing key returned");
}

/// With this setting, reads bypass the caches and replicas.
fn assert_deletes_are_linearizable(target: &str, setting: &str) {
    let scene = Scene::new();
    let workload = scene.file(
        "w.yaml",
        "type: register\noperations: [read, write, delete]\nkeys: 2\nrate: 5/s\ntimeout: 5s\nphases: [healthy: 2s]",
    );
    let run = run(&scene.results(), &workload, target, &["--set", setting]);
    assert_eq!(run.exit, 0, "{}", run.story());
}

#[test]
fn varnish_deletes() {
    assert_deletes_are_linearizable("varnish", "cache=false");
}

#[test]
#[ignore = "long: make test-all"]
fn unbound_deletes() {
    assert_deletes_are_linearizable("unbound", "read=primary");
}

#[test]
#[ignore = "long: make test-all"]
fn nats_deletes() {
    assert_deletes_are_linearizable("nats", "read=leader");
}
