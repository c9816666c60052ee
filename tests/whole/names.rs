//! Look-ups of names that are answered wrongly.

use serde_json::Value;

use crate::scene::{Scene, events, faults};

const PHASES: [&str; 4] = [
    "healthy: 1s",
    "{ faults: [{ name: { of: n2, answers: nothing } }, { restart: n2, from: 1s }], for: 4s }",
    "healthy: 2s",
    "settle: 10s",
];

#[test]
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
    let history = events(&folder);
    let is_written = |event: &&Value| event["type"] == "ok" && event["f"] == "write";
    let written: Vec<u64> =
        history.iter().filter(is_written).map(|event| time(&event["time"])).collect();
    assert!(!written.iter().any(|at| lost.contains(at)), "{lost:?}: {written:?}");
    assert!(written.iter().any(|at| *at > time(&name["healed"])), "{name}: {written:?}");
    scene.assert_nothing_is_left();
}
