//! Faults at exact file system calls.

use nix::sys::signal::Signal;
use serde_json::{Value, json};
use splitbrain_store::{Call, RunFolder};

use crate::scene::{Scene, eventually, faults, text};
use crate::support::{self, Run};

pub const TARGET: &str = r#"
driver: http
nodes: 1
operations: [read, write]
warm-up: 100ms
settings: { mode: [safe, unlink-first] }
start: exec python3 {target-dir}/store.py {ip} {mode}
errors: [OSError]
http:
  port: 8000
  read: { method: GET, url: "http://{address}/{key}", missing: 404 }
  write: { method: PUT, url: "http://{address}/{key}", body: "{value}" }
"#;

/// A phase that ends as soon as its fault has healed, which takes an `until`.
fn phase(fault: &str, when: &str) -> String {
    format!("{{ {fault}, when: {{ {when} }}, after: 100ms, until: {{ log: never }}, for: 30s }}")
}

fn run_store(scene: &Scene, mode: &str, phases: &[String]) -> Run {
    scene.file("store.py", include_str!("crash_points/store.py"));
    let workload = format!(
        "type: register\noperations: {{ read: 1, write: 1 }}\nclients: 2\nrate: 40/s\n\
         check: [linearizable, durable]\n\
         phases: [{{ healthy: 1s }}, {}, {{ settle: 30s }}]",
        phases.join(", ")
    );
    let (workload, target) = (scene.file("w.yaml", &workload), scene.file("store.yaml", TARGET));
    support::run(&scene.results(), &workload, &target, &["--set", &format!("mode={mode}")])
}

/// The last line that the store logged before each restart.
fn last_lines(run: &Run) -> Vec<String> {
    let log = text(&run.folder.join("nodes/n1/log"));
    let lines: Vec<&str> = log
        .lines()
        .filter(|it| it.starts_with("calling") || ["returned", "started"].contains(it))
        .collect();
    lines.windows(2).filter(|pair| pair[1] == "started").map(|pair| pair[0].into()).collect()
}

fn run_reference(scene: &Scene, phases: &[String]) -> Run {
    let phases: Vec<&str> = phases.iter().map(String::as_str).collect();
    let workload =
        scene.workload(&[&["healthy: 1s"], &phases[..], &["healthy: 2s", "settle: 20s"]].concat());
    support::run(&scene.results(), &workload, "reference", &["--set", "mode=majority"])
}

#[test]
fn a_bug_shows_only_on_one_side_of_its_call() {
    for (at, exit, durable) in [("after", 1, "invalid"), ("before", 0, "valid")] {
        let scene = Scene::new();
        let when = format!("file: state, call: unlink, at: {at}, nth: 2");
        let run = run_store(&scene, "unlink-first", &[phase("kill: one", &when)]);
        assert_eq!((run.exit, &*run.finding("durable")), (exit, durable), "{}", run.story());
        assert_eq!(last_lines(&run), ["calling unlink"]);
        let fired = json!({ "node": "n1", "file": "state", "call": "unlink", "at": at });
        assert_eq!(faults(&run.folder)[0]["effect"]["trigger"], fired);
        assert!(text(&run.folder.join("report.html")).contains("n1 (state) after"));
        scene.assert_nothing_is_left();
    }
}

#[test]
fn a_trigger_that_never_fires_points_to_the_calls_that_were_seen() {
    let scene = Scene::new();
    let phase = "{ kill: one, when: { file: '*.snap', call: rename }, for: 200ms }";
    let run = run_store(&scene, "safe", &[phase.into()]);
    let reasons = run.verdict["outcome"]["reasons"].to_string();
    assert!(run.exit == 2 && reasons.contains("crash-points.jsonl"), "{}", run.story());
    let points = RunFolder::open(&run.folder).unwrap().crash_points().unwrap();
    let points: Vec<_> = points.iter().map(|point| (&*point.file, point.call)).collect();
    let expected = [
        (".", Call::Fsync),
        ("marker", Call::Create),
        ("marker", Call::Unlink),
        ("state", Call::Rename),
        ("state.*", Call::Create),
        ("state.*", Call::Write),
        ("state.*", Call::Fsync),
        ("state.*", Call::Truncate),
    ];
    assert_eq!(points, expected);
}

#[test]
#[ignore = "long: make test-all"]
fn a_safe_store_survives_a_crash_at_every_point() {
    let (mut phases, mut expected) = (Vec::new(), Vec::new());
    for fault in ["kill: one", "power-cut: one"] {
        for (call, _) in Call::WORDS {
            for at in ["before", "after"] {
                let file = if call == "unlink" { "marker" } else { "state.*" };
                phases
                    .push(phase(fault, &format!("file: '{file}', call: {call}, at: {at}, nth: 3")));
                expected.push(format!("calling {call}"));
            }
        }
    }
    let scene = Scene::new();
    let run = run_store(&scene, "safe", &phases);
    assert_eq!(run.exit, 0, "{}", run.story());
    assert_eq!(last_lines(&run), expected);
}

#[test]
#[ignore = "long: make test-all"]
fn each_kind_of_fault_hits_the_node_that_made_the_call() {
    let scene = Scene::new();
    let when = "file: '*', call: fsync";
    let phases = [
        phase("pause: one", when),
        phase("link: { node: n3, delay: 5ms }", when).replace("100ms", "500ms"),
        phase("kill: replica", when),
        phase("power-cut: primary", when),
        phase("kill: all", when),
        phase("stop: one", &format!("{when}, plus: 1ms")),
        phase("kill: n1", &format!("{when}, node: n2")),
        format!(
            "{{ partition: {{ isolate: n3 }}, when: {{ {when} }}, until: {{ {when}, nth: 20 }}, for: 30s }}"
        ),
    ];
    let run = run_reference(&scene, &phases);
    assert_eq!(run.exit, 0, "{}", run.story());
    let faults = faults(&run.folder);
    let is_hit = |fault: &Value| {
        fault["nodes"].as_array().unwrap().contains(&fault["effect"]["trigger"]["node"])
    };
    let hits: Vec<bool> = faults.iter().map(is_hit).collect();
    assert_eq!(hits, [true, true, true, true, true, true, false], "{faults:?}");
    let triggers = text(&run.folder.join("triggers.jsonl"));
    assert!(!triggers.lines().last().unwrap().contains("null"), "{triggers}");
    scene.assert_nothing_is_left();
}

#[test]
#[ignore = "long: make test-all"]
fn a_run_that_ends_among_held_calls_leaves_nothing() {
    for signal in [Signal::SIGINT, Signal::SIGKILL] {
        let scene = Scene::new();
        let pause = phase("pause: one", "file: '*', call: write").replace("100ms", "1ms");
        let repeated = format!("{{ repeat: 1000, phases: [{pause}] }}");
        let workload = scene.workload(&["healthy: 1s", &repeated, "settle: 1s"]);
        let mut run = scene.start(&["run", &workload, "--target", "reference"]);
        eventually("the faults", || {
            let faults = scene.results().join("short-reference/latest/faults.jsonl");
            std::fs::read_to_string(faults).is_ok_and(|faults| faults.lines().count() > 5)
        });
        run.signal(signal);
        assert_ne!(run.end(), 0);
        scene.assert_nothing_is_left();
    }
}
