//! Nodes of a cluster that runs already stand still for as long as a run says, and then go on.

use std::fs;
use std::time::Duration;

use serde_json::Value;

use crate::foreign::{Access, Foreign};
use crate::scene::{light, stands_still};
use crate::support::holds_within;

const PHASES: [&str; 3] = ["healthy: 1s", "{ pause: n2, for: 4s }", "healthy: 2s"];

fn check(access: Access) {
    let world = Foreign::new(access);
    let scene = world.scene_of(&light(&PHASES));
    let mut run = scene.start();
    let server = &world.cluster.servers[1];
    let is_still = || stands_still(server.process());
    assert!(holds_within(Duration::from_secs(60), is_still), "{}", run.stderr());
    assert_eq!(run.end(), 0, "{}", run.stderr());
    let faults = fs::read_to_string(scene.newest().join("faults.jsonl")).unwrap();
    let fault: Value = serde_json::from_str(&faults).unwrap();
    assert_eq!(fault["nodes"], serde_json::json!(["n2"]));
    let history = fs::read_to_string(scene.newest().join("history.jsonl")).unwrap();
    let events = history.lines().map(|line| serde_json::from_str::<Value>(line).unwrap());
    let time = |value: &Value| value.as_u64().unwrap();
    // What was on its way is read a little later.
    let during = time(&fault["began"]) + 500_000_000..time(&fault["heal_commanded"]);
    let answers: Vec<Value> = events
        .filter(|event| event["type"] == "ok" && during.contains(&time(&event["time"])))
        .collect();
    assert!(answers.iter().any(|event| event["node"] == "n1"), "the others go on");
    assert!(answers.iter().all(|event| event["node"] != "n2"), "{answers:#?}");
    world.is_as_it_was_within(Duration::from_secs(2)).unwrap();
}

#[test]
fn a_process_of_this_host_stands_still_and_goes_on() {
    check(Access::Loopback);
}

#[test]
#[ignore = "long: make test-all"]
fn containers_and_hosts_stand_still_and_go_on() {
    check(Access::Containers);
    check(Access::Ssh);
}

/// Whoever started it does not wait for us.
#[test]
#[ignore = "long: make test-all"]
fn a_server_that_is_started_again_meanwhile_ends_the_run_without_a_verdict() {
    let world = Foreign::new(Access::Loopback);
    let scene = world.scene_of(&light(&PHASES));
    let mut run = scene.start();
    let server = &world.cluster.servers[1];
    let is_still = || stands_still(server.process());
    assert!(holds_within(Duration::from_secs(60), is_still), "{}", run.stderr());
    let _again = server.start_again(world.controller());
    assert_eq!(run.end(), 255, "{}", run.stderr());
    let told = run.stderr();
    let reasons = ["resumed or exited during the pause", "its processes have exited"];
    assert!(reasons.iter().any(|reason| told.contains(reason)), "{told}");
}
