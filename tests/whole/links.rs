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
