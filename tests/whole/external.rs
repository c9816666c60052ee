//! External drivers: the example is right, and whoever changes a line of it is told what is wrong.

use crate::scene::Scene;
use crate::support::{run, run_until_decided, splitbrain};

const EXAMPLE: &str = include_str!("../../targets/external/example.py");
const TARGET: &str = include_str!("../../targets/external/example.yaml");
const WORKLOAD: &str = include_str!("../../workloads/register-without-cas.yaml");

/// What the driver does wrong, the part of the example, what stands there instead, and what
/// `driver-test` says.
const WRONG: &[(&str, &str, &str, &str)] = &[
    (
        "never answers",
        "threads.submit(answer, **json.loads(line))",
        "pass",
        "has not responded to request 0",
    ),
    (
        "answers twice",
        "print(json.dumps({\"id\": id, **outcome}) + \"\\n\"",
        "print(2 * (json.dumps({\"id\": id, **outcome}) + \"\\n\")",
        "twice",
    ),
    (
        "takes one after the other",
        "threads.submit(answer, **json.loads(line))",
        "answer(**json.loads(line))",
        "handles requests sequentially",
    ),
    (
        "answers out of order",
        "{\"id\": id,",
        "{\"id\": start.update(n=start.get(\"n\", -1) + 1) or start[\"n\"],",
        "sent it the response to another request",
    ),
    (
        "mixes up requests",
        "    key = encode(key)\n",
        "    start[\"key\"] = encode(key)\n    time.sleep(0.01)\n    key = start[\"key\"]\n",
        "concurrent clients, the one",
    ),
    (
        "answers with a list",
        "base64.b64decode(found[0][\"value\"]).decode() if found",
        "found if found",
        "returned the invalid value [",
    ),
    ("leaves out the value", "\"value\": base64", "\"error\": base64", "ok without a `value`"),
    (
        "has types of its own",
        "{\"type\": \"ok\"}",
        "{\"type\": \"done\"}",
        "wrote an invalid response",
    ),
    (
        "says ok without doing it",
        "ask(\"put\", {\"key\": key, \"value\": encode(value)})",
        "pass",
        "reported ok for a write",
    ),
    (
        "says fail after doing it",
        "\"type\": \"info\"",
        "\"type\": \"fail\"",
        "for a write that took effect",
    ),
    (
        "says ok to every cas",
        "\"ok\" if done else \"mismatch\"",
        "\"ok\"",
        "reported ok for cas(7 -> 8)",
    ),
    (
        "dies",
        "ask(\"put\", {\"key\": key, \"value\": encode(value)})",
        "__import__(\"os\")._exit(3)",
        "the driver exited (exit status: 3)",
    ),
];

/// Writes driver and target into the scene; the path of the target.
fn target(scene: &Scene, driver: &str, target: &str) -> String {
    scene.file("example.py", driver);
    scene.file("example.yaml", target)
}

/// What `driver-test` says, and its exit code. The logs that it keeps of a wrong driver go with the
/// test.
fn driver_test(target: &str) -> (i32, String) {
    let temporary = tempfile::tempdir().unwrap();
    let mut command = splitbrain();
    command.args(["driver-test", target]).env("TMPDIR", temporary.path());
    let output = command.output().unwrap();
    let said = [output.stdout, output.stderr].concat();
    let said = String::from_utf8_lossy(&said).split_whitespace().collect::<Vec<_>>().join(" ");
    (output.status.code().unwrap_or(-1), said)
}

#[test]
fn the_example_is_right() {
    let scene = Scene::new();
    let (exit, said) = driver_test(&target(&scene, EXAMPLE, TARGET));
    assert_eq!(exit, 0, "{said}");
    assert!(said.contains("a write with a lost response is not reported as fail"), "{said}");
    assert!(TARGET.contains("primary: false") && !said.contains("primary"), "{said}");
    scene.assert_nothing_is_left();
}

#[test]
#[ignore = "long: make test-all"]
fn built_in_drivers_are_right() {
    for target in ["reference", "redis", "zookeeper"] {
        let (exit, said) = driver_test(target);
        assert_eq!(exit, 0, "{target}: {said}");
    }
}

#[test]
#[ignore = "long: make test-all"]
fn every_wrong_driver_is_found_out() {
    let one_node = TARGET.replace("nodes: 3", "nodes: 1");
    let mut missed = Vec::new();
    for (mistake, part, instead, expected) in WRONG {
        assert!(EXAMPLE.contains(part), "{mistake}: {part}");
        let scene = Scene::new();
        let (exit, said) = driver_test(&target(&scene, &EXAMPLE.replace(part, instead), &one_node));
        if exit != 1 || !said.contains(expected) {
            missed.push(format!("{mistake}: exit {exit}, {said}"));
        }
    }
    assert!(missed.is_empty(), "{}", missed.join("\n"));
}

#[test]
fn a_run_with_a_driver_that_dies_has_no_verdict_and_loses_no_operation() {
    let scene = Scene::new();
    let dies = EXAMPLE.replace(
        "    if f == \"cas\":\n",
        "    if f == \"cas\":\n        __import__(\"os\")._exit(3)\n",
    );
    let target = target(&scene, &dies, TARGET);
    let workload = scene.workload(&["healthy: 5s", "settle: 2s"]);
    let run = run(&scene.results(), &workload, &target, &[]);
    assert_eq!((run.exit, run.kind()), (255, "none"), "{}", run.story());
    let said = run.stderr.clone();
    assert!(said.contains("the driver exited (exit status: 3)"), "{said}");
    assert!(said.contains("splitbrain driver-test"), "{said}");
    assert!(run.folder.join("driver/n1.log").is_file());
    scene.assert_nothing_is_left();
}

/// The same verdict as with the driver that is built in. With fewer requests, as three programs in
/// Python take more of the processors than the cluster.
#[test]
#[ignore = "long: make test-all"]
fn a_run_with_the_example_has_the_verdict_of_etcd() {
    let scene = Scene::new();
    let target = target(&scene, EXAMPLE, TARGET);
    assert!(WORKLOAD.contains("rate: up to 50/s"));
    let workload = scene.file("slower.yaml", &WORKLOAD.replace("rate: up to 50/s", "rate: 30/s"));
    let run = run_until_decided(&scene.results(), &workload, &target, &[]);
    assert_eq!((run.kind(), run.exit), ("CP", 0), "{}", run.story());
}

/// A correct store with one register.
const KEYLESS: &str = r#"
import json, sys, threading

def send(response: dict) -> None:
    print(json.dumps(response) + "\n", end="", flush=True)

held = None
input()
for request in map(json.loads, sys.stdin):
    f, value, kind = request["f"], request["value"], "ok"
    if f == "sleep":
        threading.Timer(value, send, [{"id": request["id"], "type": kind}]).start()
        continue
    if f == "write":
        held = value
    elif f == "cas":
        held, kind = (value[1], kind) if held == value[0] else (held, "mismatch")
    send({"id": request["id"], "type": kind, "value": held if "read" in f else None})
"#;

#[test]
#[ignore = "long: make test-all"]
fn a_store_that_ignores_keys_is_no_violation_and_passes_with_the_hint() {
    let run = |data_type: &str, warm_up: &str| {
        let scene = Scene::new();
        let recipe = format!(
            "driver: external\nnodes: 1\nprimary: false\nwarm-up: {warm_up}\n\
             start: exec sleep 600\nexternal: {{ command: python3 example.py }}\n"
        );
        let workload =
            format!("type: {data_type}\nkeys: 1\nphases: [{{ healthy: 2s }}, {{ settle: 3s }}]\n");
        let workload = scene.file("w.yaml", &workload);
        run(&scene.results(), &workload, &target(&scene, KEYLESS, &recipe), &[])
    };
    for data_type in ["register", "g-counter", "set", "queue", "log", "lock", "stock"] {
        let stopped = run(data_type, "1s");
        let stderr = &stopped.stderr;
        assert!(stopped.exit == 255 && stderr.contains("`{key}`"), "{data_type}: {stderr}");
    }
    for data_type in ["register", "counter", "set"] {
        assert_eq!(run(data_type, "0s").exit, 0, "{data_type}");
    }
}

#[test]
#[ignore = "long: make test-all"]
fn a_wrong_mismatch_fails_unless_the_target_opts_out() {
    let broken =
        KEYLESS.replace("if held == value[0]", "if held == value[0] and request['id'] % 7");
    for (driver, field, exit) in
        [(KEYLESS, "", 0), (&broken, "", 1), (&broken, "observe-failed-cas: false", 0)]
    {
        let scene = Scene::new();
        let recipe = format!(
            "driver: external\nnodes: 1\nprimary: false\nwarm-up: 0s\n{field}\n\
             start: exec sleep 600\nexternal: {{ command: python3 example.py }}\n"
        );
        let workload =
            "type: register\nkeys: 1\ncheck: [linearizable]\nphases: [{ healthy: 3s }]\n";
        let workload = scene.file("w.yaml", workload);
        let run = run(&scene.results(), &workload, &target(&scene, driver, &recipe), &[]);
        assert_eq!(run.exit, exit, "{}", run.story());
    }
}

/// Exits at any request for a register.
const ONLY_IDS: &str = r#"
import json, sys
sys.stdin.readline()
for request in map(json.loads, sys.stdin):
    assert request["f"] in ("sleep", "generate"), request
    if not request["value"]:
        print(json.dumps({"id": request["id"], "type": "ok", "value": request["id"]}), flush=True)
"#;

/// The node exits unless it has a default route.
#[test]
fn a_driver_gets_no_operation_that_its_target_does_not_list() {
    let scene = Scene::new();
    scene.file("ids.py", ONLY_IDS);
    let target = scene.file(
        "ids.yaml",
        "driver: external\nnodes: 1\noperations: []\nprimary: false\nwarm-up: 200ms\n\
         start: grep -q '^eth0.00000000' /proc/net/route && exec sleep 600\n\
         external: { command: python3 ids.py, types: [ids] }",
    );
    let workload = scene.file("workload.yaml", "type: ids\nphases: [healthy: 1s]");
    let run = run(&scene.results(), &workload, &target, &[]);
    assert_eq!(run.exit, 0, "{}", run.story());
    let (exit, said) = driver_test(&target);
    assert!(exit == 0 && said.contains("every ID is unique"), "{said}");
}
