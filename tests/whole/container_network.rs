//! The network of containers: addresses, names, silent nodes, lost responses and HTTP errors.

use std::fs;
use std::path::Path;
use std::process::Command;

use crate::scene::{Scene, faults};
use crate::support::{Run, splitbrain};

const ROOT: &str = env!("CARGO_MANIFEST_DIR");

/// A scene with the files of `tests/whole/container_network`.
fn scene() -> Scene {
    let scene = Scene::new();
    for file in Path::new(ROOT).join("tests/whole/container_network").read_dir().unwrap() {
        let file = file.unwrap();
        fs::copy(file.path(), scene.path().join(file.file_name())).unwrap();
    }
    scene
}

fn scene_with_image() -> Scene {
    let images = Command::new(Path::new(ROOT).join("tests/docker/images")).output().unwrap();
    assert!(images.status.success(), "{images:?}");
    let (scene, directory) = (scene(), String::from_utf8(images.stdout).unwrap());
    scene.file(".env", &format!("APP={}/app.tar", directory.trim()));
    scene
}

fn execute(scene: &Scene, arguments: &str) -> Run {
    let mut command = splitbrain();
    let output = command.args(arguments.split(' ')).current_dir(scene.path()).output().unwrap();
    Run::of(&output, &scene.results())
}

/// Injects each fault for 2 s.
fn run(scene: &Scene, target: &str, faults: &[&str], command: &str) -> Run {
    let episodes = faults.iter().map(|it| format!(", {{ {it}, for: 2s }}, {{ healthy: 3s }}"));
    scene.file("w.yaml", &format!("phases: [{{ healthy: 2s }}{}]", episodes.collect::<String>()));
    execute(scene, &format!("run w.yaml --target {target} --json -- python3 {command}"))
}

/// The lasting states of a peer, as `peers.py watch` logs them.
fn states(run: &Run, subject: &str) -> String {
    let log = run.log_of("watcher");
    let states = log.lines().filter_map(|line| line.strip_prefix(subject)?.strip_prefix(": "));
    states.collect::<Vec<_>>().join(" ")
}

/// The states but those of a server that is starting.
fn outages(run: &Run, subject: &str) -> String {
    states(run, subject).replace("silent refused", "silent")
}

#[test]
#[ignore = "long: make test-all"]
fn a_node_without_power_is_silent_and_a_killed_process_refuses() {
    let (scene, faults) = (scene(), ["power-cut: server", "kill: server"]);
    let run = run(&scene, "processes.yaml", &faults, "peers.py wait");
    assert_eq!(run.exit, 0, "{}", run.story());
    assert!(
        outages(&run, "server").starts_with("up silent up refused"),
        "{}",
        run.log_of("watcher")
    );
    assert_eq!(states(&run, "connection to server"), "open");
}

#[test]
#[ignore = "long: make test-all"]
fn a_power_cut_at_a_crash_point_closes_no_connection() {
    let fault = "power-cut: server, when: { file: beat, call: write, at: before }";
    let scene = scene();
    let run = run(&scene, "processes.yaml", &[fault], "peers.py wait");
    assert_eq!((run.exit, &*states(&run, "connection to server")), (0, "open"), "{}", run.story());
}

#[test]
#[ignore = "long: make test-all"]
fn faults_cover_every_declared_address() {
    let faults = [
        "kill: server",
        "partition: { isolate: server }",
        "link: { node: server, hold: true }",
        "partition: { isolate: server }, mode: reject",
        "partition: { between: [[clients], [server]] }",
    ];
    let scene = scene_with_image();
    let run = run(&scene, "compose.yaml", &faults, "peers.py wait");
    assert_eq!(run.exit, 0, "{}", run.story());
    for address in ["172.30.1.10", "172.31.0.10"] {
        assert_eq!(outages(&run, address), "up silent up silent up silent up refused up");
        assert_eq!(states(&run, &format!("connection to {address}")), "closed");
    }
    assert!(states(&run, "server").starts_with("up unknown "), "{}", run.log_of("watcher"));
}

#[test]
#[ignore = "long: make test-all"]
fn a_container_sees_the_network_of_docker() {
    let scene = scene_with_image();
    let run = run(&scene, "compose.yaml", &["pause: watcher"], "peers.py wait");
    assert_eq!(run.exit, 0, "{}", run.story());
    let expected = [
        "default via 172.30.0.1 dev eth0",
        "172.30.0.3/16",
        "viewer.shop.test",
        "IPv6 on eth0: False",
        "172.30.1.10 172.30.1.10 net-server-1.net_back",
        "over TCP: 172.30.1.10",
        "outsider: unknown silent",
        "command: up up",
    ];
    assert_eq!(run.log_of("viewer").lines().map(str::trim).collect::<Vec<_>>(), expected);
    assert_eq!(run.log_of("outsider").trim(), "0", "an internal network has no default route");
}

#[test]
#[ignore = "long: make test-all"]
fn only_responses_are_lost_between_services() {
    let scene = scene();
    for (to, exit) in [("api", 1), ("ledger", 2)] {
        let fault =
            format!("link: {{ between: [[api], [ledger]], to: {to}, lost-responses: 50% }}");
        let run = run(&scene, "retries.yaml", &[&fault], "retries.py test");
        assert_eq!(run.exit, exit, "{}", run.story());
        assert_eq!(faults(&run.folder)[0].to_string().contains("lost as responses"), exit == 1);
    }
}

#[test]
#[ignore = "long: make test-all"]
fn a_retry_after_an_http_error_repeats_only_an_executed_request() {
    let scene = scene();
    for (link, exit, seen) in [
        ("to: clients", 1, "HTTP 500 after the server"),
        ("from: clients", 0, "HTTP 500 before the request"),
    ] {
        let fault = format!("link: {{ {link}, http-errors: 50%, status: 500 }}");
        let run = run(&scene, "orders.yaml", &[&fault], "orders.py test");
        assert_eq!(run.exit, exit, "{}", run.story());
        assert!(faults(&run.folder)[0].to_string().contains(seen), "{}", run.story());
    }
}

#[test]
#[ignore = "long: make test-all"]
fn http_errors_are_unverified_on_another_protocol() {
    let fault = "link: { node: ledger, http-errors: 100% }";
    let run = run(&scene(), "retries.yaml", &[fault], "retries.py test");
    assert_eq!(run.exit, 2, "{}", run.story());
    assert!(run.stdout.contains("no HTTP/1 response"), "{}", run.stdout);
}

#[test]
#[ignore = "long: make test-all"]
fn an_audit_finds_retries_that_are_not_idempotent() {
    for (mode, exit) in [("test", 1), ("test-idempotent", 0)] {
        let audit = format!("audit -t retries.yaml --only network -- python3 retries.py {mode}");
        let run = execute(&scene(), &audit);
        let printed = &run.stdout;
        assert_eq!(run.exit, exit, "{printed}");
        assert!(printed.contains("1 service not tested: too few TCP messages"), "{printed}");
    }
}
