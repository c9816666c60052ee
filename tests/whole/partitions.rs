//! Partitions that overlap with other faults, reject, block a port or separate the clients.

use std::path::Path;

use nix::sys::signal::Signal;
use serde_json::Value;

use crate::processes;
use crate::scene::{Scene, Started, cuts, events, eventually, faults};

/// Requests that were in flight at a change may still complete for this long, in nanoseconds.
const MARGIN: u64 = 100_000_000;

/// Runs one phase with these faults on the reference cluster, and checks the exit code.
#[track_caller]
fn run(scene: &Scene, faults: &[&str], length: &str, exit: i32) -> Started {
    let mut run = start(scene, faults, length);
    assert_eq!(run.end(), exit, "{}{}", run.stdout(), run.stderr());
    scene.assert_nothing_is_left();
    run
}

fn start(scene: &Scene, faults: &[&str], length: &str) -> Started {
    let phase = format!("{{ faults: [{{ {} }}], for: {length} }}", faults.join(" }, { "));
    let workload = scene.workload(&["healthy: 1s", &phase, "healthy: 1s", "settle: 10s"]);
    scene.start(&["run", &workload, "--target", "reference"])
}

fn names(records: &[Value]) -> Vec<&str> {
    records.iter().map(|record| record["name"].as_str().unwrap()).collect()
}

#[track_caller]
fn assert_verified(records: &[Value]) {
    for record in records {
        assert_eq!(record["proof"]["proof"], "confirmed", "{record}");
        assert!(record["healed"].is_number(), "{record}");
    }
}

/// The completions of the operations at a node that were both invoked and completed during a fault.
fn completions(run: &Path, fault: &Value, node: &str) -> Vec<Value> {
    let time = |value: &Value| value.as_u64().unwrap();
    let window = time(&fault["began"]) + MARGIN..time(&fault["heal_commanded"]);
    let (mut invoked, mut completions) = (Vec::new(), Vec::new());
    for event in events(run) {
        if event["node"] != node || !window.contains(&time(&event["time"])) {
            continue;
        }
        if event["type"] == "invoke" {
            invoked.push(event["process"].clone());
        } else if invoked.contains(&event["process"]) {
            completions.push(event);
        }
    }
    assert!(!completions.is_empty(), "nothing completed at {node} during {fault}");
    completions
}

fn any_ok(completions: &[Value]) -> bool {
    completions.iter().any(|event| event["type"] == "ok")
}

#[test]
fn every_change_of_overlapping_partitions_is_verified() {
    let scene = Scene::new();
    let phase = [
        "partition: { isolate: n1 }, for: 2s",
        "partition: { isolate: n2, mode: reject }, from: 1s",
        "partition: { isolate: n3, port: 8000 }, from: 500ms, for: 2s",
        "partition: { isolate: clients }, from: 1500ms, for: 1200ms",
    ];
    let folder = run(&scene, &phase, "3500ms", 0).run();
    let records = cuts(&folder);
    let both = "isolate n1 and isolate n2 (mode reject)";
    assert_eq!(names(&records), ["isolate n1", both, "isolate n2 (mode reject)"]);
    assert_verified(&records);
    assert_eq!(names(&faults(&folder)), ["partition isolate n3", "partition isolate clients"]);
}

#[test]
#[ignore = "long: make test-all"]
fn partitions_are_verified_during_link_faults_and_on_stopped_nodes() {
    let scene = Scene::new();
    let phase = [
        "link: { hold: true, between: [[n1], [n2]] }",
        "link: { delay: 700ms, between: [[n1], [n3]] }",
        "link: { loss: 60%, flaky: { up: 200ms, down: 400ms }, between: [[n2], [n3]] }",
        "pause: n1, from: 1s",
        "kill: n3, from: 1s",
        "partition: { isolate: n1 }, from: 1500ms, for: 500ms",
        "partition: { isolate: n3, mode: reject }, from: 2500ms, for: 500ms",
    ];
    let records = cuts(&run(&scene, &phase, "4s", 0).run());
    assert_eq!(records.len(), 2);
    assert_verified(&records);
}

#[test]
#[ignore = "long: make test-all"]
fn clients_lose_only_the_node_that_they_are_separated_from() {
    for (mode, is_prompt) in [("drop", false), ("reject", true)] {
        let scene = Scene::new();
        let partition = format!("partition: {{ between: [[clients], [n1]], mode: {mode} }}");
        let folder = run(&scene, &[&partition], "3s", 0).run();
        assert_eq!(cuts(&folder), [Value::Null; 0]);
        let fault = &faults(&folder)[0];
        let separated = completions(&folder, fault, "n1");
        assert!(!any_ok(&separated), "{separated:?}");
        let is_refused = |event: &Value| event["error"].to_string().contains("refused");
        assert_eq!(separated.iter().any(is_refused), is_prompt, "{separated:?}");
        assert!(any_ok(&completions(&folder, fault, "n2")));
    }
}

#[test]
fn a_partition_of_an_unused_port_is_unverified() {
    let scene = Scene::new();
    let run = run(&scene, &["partition: { isolate: n1, port: 8001 }"], "1s", 2);
    let fault = &faults(&run.run())[0];
    let detail = &fault["effect"]["unverified"]["detail"];
    assert_eq!(detail, "no packet on the partitioned links used port 8001");
    assert!(any_ok(&completions(&run.run(), fault, "n1")));
}

#[test]
fn a_leak_is_detected_in_every_kind_of_partition() {
    // The rule is ahead of the chain on n1 from 0.5 s on.
    const LEAK: &str = "run: { command: iptables -I INPUT -j ACCEPT, undo: iptables -D INPUT -j ACCEPT, \
                        node: n1 }, from: 500ms";
    let scene = Scene::new();
    let phase = [
        "partition: { one-way: { from: [n2], to: [n1] } }",
        "partition: { one-way: { from: [n3], to: [n2] } }, from: 1500ms",
        "partition: { one-way: { from: [n3], to: [n1] }, port: 8000 }, from: 1500ms",
        "link: { delay: 20ms }",
        LEAK,
    ];
    let folder = run(&scene, &phase, "2500ms", 2).run();
    let records = cuts(&folder);
    assert_eq!(records.len(), 2);
    for record in &records {
        assert!(record["proof"]["reason"].as_str().unwrap().contains("n1 (IPv4)"), "{record}");
    }
    let port = faults(&folder).into_iter().find(|fault| fault["fault"] == "partition").unwrap();
    let detail = port["effect"]["unverified"]["detail"].as_str().unwrap();
    assert!(detail.contains("to port 8000 was established despite the partition"), "{detail}");
}

#[test]
fn a_controller_that_is_killed_during_partitions_leaves_nothing() {
    let scene = Scene::new();
    let phase = [
        "partition: { isolate: n1, mode: reject }",
        "partition: { isolate: n2, port: 8000 }",
        "partition: { isolate: clients }",
        "pause: n3, from: 1s",
    ];
    let mut run = start(&scene, &phase, "30s");
    run.until("the pause", |run| events(&run.run()).iter().any(|it| it["value"] == "pause n3"));
    let namespaces = processes::namespaces(&processes::marked(&scene.marker()));
    run.signal(Signal::SIGKILL);
    assert_eq!(run.end(), 128 + Signal::SIGKILL as i32);
    scene.assert_nothing_is_left();
    eventually("the end of all in the sandbox", || processes::inside(&namespaces).is_empty());
}

#[test]
fn the_plan_shows_the_rules() {
    let scene = Scene::new();
    let phase = "{ partition: { between: [[clients], [n1]], mode: reject, port: 8000 }, for: 3s }";
    let workload = scene.workload(&[phase, "settle: 2s"]);
    let mut command = crate::support::splitbrain();
    let output = command.args(["plan", &workload, "-t", "reference", "--rules"]).output().unwrap();
    let plan = String::from_utf8_lossy(&output.stdout);
    let rule = "-s 10.77.0.130 -p tcp -m multiport --ports 8000 -m comment \
                --comment \"clients@n2 -> n1\" -j REJECT --reject-with tcp-reset";
    assert!(plan.contains(rule) && plan.contains("clients@n3 ip6tables-restore"), "{plan}");
}
