//! `run --times`, and the replay that a hunt prints.

use serde_json::{Value, json};

use crate::scene::{Scene, text};
use crate::support::splitbrain;

const WORKLOAD: &str = "
target: reference
set: { mode: single }
type: register
keys: 2
clients: 2
rate: 50/s
phases: [healthy: 2s]
check: [linearizable]
";

/// Returns the standard output.
#[track_caller]
fn run(scene: &Scene, line: &str, exit: i32) -> String {
    scene.file("w.yaml", WORKLOAD);
    let output = splitbrain().args(line.split(' ')).current_dir(scene.path()).output().unwrap();
    assert_eq!(output.status.code(), Some(exit), "{line}: {output:?}");
    String::from_utf8(output.stdout).unwrap()
}

#[test]
fn each_run_has_its_own_seed_and_the_failures_are_counted() {
    let line = "run w.yaml --set bug=stale-cache --seed 7 --times 2 --at-once 2 --json";
    let batch: Value = serde_json::from_str(&run(&Scene::new(), line, 1)).unwrap();
    assert_eq!(batch["outcome"], json!({ "status": "fail", "headline": "2 of 2 runs failed" }));
    assert_eq!([&batch["runs"][0]["seed"], &batch["runs"][1]["seed"]], [7, 8]);
}

#[test]
fn the_replays_of_a_finding_count_their_symptoms() {
    let line = "run w.yaml --set bug=stale-cache --for-hunt --times 2 --at-once 2";
    let printed = run(&Scene::new(), line, 1);
    assert!(printed.contains("! in 2 runs: stale read"), "{printed}");
}

#[test]
fn invalid_flags_start_nothing() {
    let scene = Scene::new();
    for flags in ["--times 0", "--at-once 2", "--times 2 --show-requests", "--times 2 --set a=b"] {
        run(&scene, &format!("run w.yaml {flags}"), 254);
    }
    assert!(!scene.results().exists());
}

#[test]
fn a_cluster_that_does_not_start_ends_the_repeats() {
    let scene = Scene::new();
    scene.file("t.yaml", "extends: reference\nstart: exit 3");
    let printed = run(&scene, "run w.yaml --target t.yaml --times 9 --at-once 1", 255);
    assert!(printed.contains("0 of 9 runs passed, 3 with an error, 6 not completed"), "{printed}");
}

#[test]
#[ignore = "long: make test-all"]
fn the_replay_of_a_hunt_keeps_its_load_and_fails_until_the_bug_is_fixed() {
    let scene = Scene::new();
    let printed = run(&scene, "hunt w.yaml -t reference --set bug=stale-cache --for 1s", 1);
    let replay = printed.lines().find(|line| line.starts_with("reproduce")).expect(&printed);
    let (_, replay) = replay.split_once("splitbrain ").unwrap();
    let found = text(&scene.results().join("hunt/found.yaml"));
    assert!(found.contains("clients: 2") && found.contains("keys: 2"), "{found}");
    assert!(run(&scene, replay, 1).contains("runs failed"));
    assert!(run(&scene, &format!("{replay} --set bug=none"), 0).contains("runs passed"));
}

#[test]
#[ignore = "long: make test-all"]
fn the_replay_of_a_report_fails_for_the_same_flags() {
    let scene = Scene::new();
    let member = "{ type: register, keys: 2, clients: 2, rate: 50/s, check: [linearizable] }";
    let shared = "target: reference\nset: { mode: single }\nphases: [healthy: 2s]";
    scene.file("two.yaml", &format!("{shared}\nworkloads: {{ a: {member}, b: {member} }}"));
    run(&scene, "run two.yaml --set bug=stale-cache --assume AP", 0);
    let recorded = scene.results().join("two-reference/latest").canonicalize().unwrap();
    let recorded = recorded.display();
    let failures = |directory: &str| {
        let summary: Value =
            serde_json::from_str(&text(&scene.path().join(directory).join("summary.json")))
                .unwrap();
        let reasons = summary["outcome"]["reasons"].as_array().unwrap();
        Vec::from_iter(reasons.iter().map(|it| it["name"].to_string()))
    };
    for arguments in [
        " --expect stale=0",
        " --expect inconclusive --failover=false",
        "/workloads/b --expect stale=0",
    ] {
        let printed = run(&scene, &format!("report {recorded}{arguments}"), 1);
        let line = printed.lines().find_map(|it| it.strip_prefix("reproduce  splitbrain "));
        run(&scene, line.expect(&printed), 1);
        assert_eq!(failures("results/two-reference/latest"), failures(&recorded.to_string()));
    }
    for arguments in ["/workloads/b", "/workloads/c --expect stale=0"] {
        run(&scene, &format!("run {recorded}{arguments}"), 254);
    }
}
