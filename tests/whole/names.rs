//! Look-ups of names that are answered wrongly.

use std::collections::HashMap;
use std::ops::Range;

use serde_json::Value;

use crate::scene::{Scene, events, faults};

const PHASES: [&str; 4] = [
    "healthy: 1s",
    "{ faults: [{ name: { of: n2, answers: nothing } }, { restart: n2, from: 1s }], for: 4s }",
    "healthy: 2s",
    "settle: 10s",
];

/// The times from the invocation to the acknowledgement.
fn acknowledged_writes(history: &[Value]) -> Vec<Range<u64>> {
    let mut invoked = HashMap::new();
    let mut writes = Vec::new();
    for event in history.iter().filter(|event| event["f"] == "write") {
        let (process, time) = (event["process"].to_string(), event["time"].as_u64().unwrap());
        if event["type"] == "invoke" {
            invoked.insert(process, time);
        } else if event["type"] == "ok" {
            writes.push(invoked[&process]..time);
        }
    }
    writes
}

#[test]
#[ignore = "long: make test-all"]
fn nobody_finds_a_node_again_whose_name_has_no_address() {
    let scene = Scene::new();
    let workload = scene.workload(&PHASES);
    // Its primary commits nothing without every replica.
    let settings = ["--set", "mode=primary-sync", "--set", "find-by=name"];
    let mut run =
        scene.start(&[&["run", &workload, "--target", "reference"], &settings[..]].concat());
    assert_eq!(run.end(), 0, "{}{}", run.stdout(), run.stderr());
    let folder = run.run();
    let [restart, name] = &faults(&folder)[..] else { panic!("two faults") };
    assert_eq!(name["seen"], "n2 resolved to nothing");
    let time = |of: &Value| of.as_u64().unwrap();
    let lost = time(&restart["healed"])..time(&name["heal_commanded"]);
    let written = acknowledged_writes(&events(&folder));
    // A write that was replicated before the restart may be acknowledged after it.
    let is_within = |write: &Range<u64>| lost.contains(&write.start) && lost.contains(&write.end);
    assert!(!written.iter().any(is_within), "{lost:?}: {written:?}");
    assert!(written.iter().any(|write| write.end > time(&name["healed"])), "{name}: {written:?}");
    scene.assert_nothing_is_left();
}
