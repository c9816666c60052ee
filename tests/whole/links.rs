//! Slow and lossy links: clients notice, cuts are still proven, and nothing of it stays.

use std::collections::BTreeMap;
use std::fs::read_to_string;

use serde_json::Value;

use crate::scene::{Scene, events, faults};

const MS: u64 = 1_000_000;

const PHASES: [&str; 5] = [
    "healthy: 1s",
    "{ link: { delay: 20ms, between: [[n1], [n2, n3]] }, for: 3s }",
    "healthy: 2s",
    "{ faults: [{ partition: { isolate: n3 } }, { link: { delay: 10ms, loss: 2% }, from: 1s }], for: 3s }",
    "settle: 10s",
];

#[test]
#[ignore = "long: make test-all"]
fn clients_wait_for_slow_links_as_long_as_they_last() {
    let scene = Scene::new();
    let workload = scene.workload(&PHASES);
    let mut run = scene.start(&["run", &workload, "--target", "reference"]);
    assert_eq!(run.end(), 0, "{}{}", run.stdout(), run.stderr());
    let folder = run.run();
    let faults = faults(&folder);
    let [slow, lossy] = &faults[..] else { panic!("{faults:?}") };
    assert!(slow["seen"].as_str().unwrap().ends_with("packets arrived"), "{slow}");
    assert!(lossy["seen"].as_str().unwrap().contains(" lost"), "{lossy}");

    let said = run.stdout().replace('\n', " ");
    assert!(
        said.contains("link delay 20ms, between [[n1], [n2,") && said.contains("n3]]"),
        "{said}"
    );

    // Whoever leads, n1 has to ask another node and wait for its answer.
    let history = events(&folder);
    let answers = |from: &Value, to: &Value| -> Vec<u64> {
        let time = |event: &Value| event["time"].as_u64().unwrap();
        let (from, to) = (from.as_u64().unwrap(), to.as_u64().unwrap());
        let mut asked = BTreeMap::new();
        let mut took = Vec::new();
        for event in history.iter().filter(|event| event["node"] == "n1") {
            let process = event["process"].as_u64().unwrap();
            if event["type"] == "invoke" {
                asked.insert(process, time(event));
            } else if event["type"] == "ok" && from <= asked[&process] && time(event) < to {
                took.push(time(event) - asked[&process]);
            }
        }
        took
    };
    let meanwhile = answers(&slow["began"], &slow["heal_commanded"]);
    assert!(
        !meanwhile.is_empty() && meanwhile.iter().all(|took| *took >= 39 * MS),
        "{meanwhile:?}"
    );
    let afterwards = answers(&slow["healed"], &lossy["commanded"]);
    assert!(afterwards.iter().any(|took| *took < 39 * MS), "{afterwards:?}");

    let partitions = read_to_string(folder.join("partitions.jsonl")).unwrap();
    assert!(partitions.contains(r#""proof":"confirmed""#), "{partitions}");
    scene.assert_nothing_is_left();
}

/// Runs the reference cluster, which must pass, and returns the `seen` of each fault.
fn evidence_of_a_pass(phases: &[&str]) -> Vec<String> {
    let scene = Scene::new();
    let workload = scene.workload(phases);
    let mut run = scene.start(&["run", &workload, "--target", "reference"]);
    assert_eq!(run.end(), 0, "{}{}", run.stdout(), run.stderr());
    let faults = faults(&run.run());
    scene.assert_nothing_is_left();
    faults.iter().map(|fault| fault["seen"].as_str().unwrap().to_string()).collect()
}

#[test]
fn overlapping_link_faults_are_verified() {
    let seen = evidence_of_a_pass(&[
        "healthy: 2s",
        "{ faults: [{ link: { node: n1, flaky: { down: 9s, up: 1s } } }, \
         { link: { to: n1, delay: 50ms, loss: 1% }, from: 200ms, for: 500ms }], for: 1s }",
        "{ faults: [{ link: { to: primary, hold: true } }, \
         { link: { delay: 40ms, jitter: 40ms } }], for: 1s }",
        "healthy: 2s",
        "settle: 10s",
    ]);
    assert!(seen[0].ends_with("another fault masked 2 of 2 links"), "{seen:?}");
    assert!(seen.len() == 4 && seen.iter().any(|seen| seen.contains(" held")), "{seen:?}");
}

#[test]
fn clients_that_do_not_retry_survive_lost_responses_and_resets() {
    let seen = evidence_of_a_pass(&[
        "healthy: 2s",
        "{ link: { to: clients, lost-responses: 50% }, for: 2s }",
        "{ link: { between: [clients, all], reset: 50% }, for: 2s }",
        "healthy: 2s",
        "settle: 10s",
    ]);
    assert!(seen[0].contains("lost as responses") && seen[1].contains("TCP reset"), "{seen:?}");
}
