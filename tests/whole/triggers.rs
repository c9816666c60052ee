//! Faults that start and end on triggers, and faults that cannot be injected in time.

use serde_json::Value;

use crate::scene::{Scene, cuts, faults, text};
use crate::support::{self, Run};

fn run(scene: &Scene, fault_phase: &str) -> Run {
    let workload = scene.workload(&["healthy: 1s", fault_phase, "healthy: 1s", "settle: 10s"]);
    let settings = ["--set", "mode=majority", "--set", "log=requests"];
    support::run(&scene.results(), &workload, "reference", &settings)
}

fn seconds(record: &Value, from: &str, to: &str) -> f64 {
    (record[to].as_f64().unwrap() - record[from].as_f64().unwrap()) / 1e9
}

/// Has every kind of trigger except `file`, which `crash_points` tests.
#[test]
fn a_failover_ends_one_fault_and_starts_another() {
    let scene = Scene::new();
    let run = run(
        &scene,
        "{ faults: [{ partition: { isolate: primary }, until: write-elsewhere }, \
         { pause: primary, when: { event: new-leader, plus: 500ms }, for: 200ms }, \
         { run: 'true', undo: 'true', when: { log: received }, until: others-end }], for: 60s }",
    );
    assert_eq!(run.exit, 0, "{}", run.story());
    let (partition, pause) = (&cuts(&run.folder)[0], &faults(&run.folder)[0]);
    assert!(seconds(partition, "began", "heal_commanded") < 30.0, "{partition}");
    assert_ne!(pause["nodes"], partition["components"][1], "the new leader is paused");
    let command = &faults(&run.folder)[1];
    assert!(command["heal_commanded"].as_u64() >= pause["healed"].as_u64(), "{command}");
    assert!(seconds(command, "began", "heal_commanded") < 30.0, "{command}");
    let triggers = text(&run.folder.join("triggers.jsonl"));
    assert!(triggers.lines().count() == 3 && !triggers.contains("null"), "{triggers}");
}

#[test]
#[ignore = "long: make test-all"]
fn a_fault_that_was_not_injected_prevents_a_pass() {
    let at_file = |file| format!("{{ kill: n1, when: {{ file: {file}, call: unlink }} }}");
    let points = ["a", "b", "c", "d"].map(at_file).join(", ");
    for (faults, reason) in [
        ("{ kill: n1, when: { log: no such line } }", "never fired"),
        (points.as_str(), "4 `file` triggers never fired"),
        (
            "{ pause: n1, for: 100ms }, { pause: n2, from: 1s, until: others-end }",
            "faults had ended",
        ),
        ("{ kill: all }, { pause: primary, from: 1s }", "had no leader"),
    ] {
        let scene = Scene::new();
        let run = run(&scene, &format!("{{ faults: [{faults}], for: 2s }}"));
        let reasons = run.verdict["outcome"]["reasons"].to_string();
        assert!(run.exit == 2 && reasons.contains(reason), "{faults}: {}", run.story());
    }
}
