//! A node or a cluster that never serves again is a finding. One that recovers late or fails over is not.

use std::fs;
use std::process::Command;

use crate::scene::{Scene, Started, text};
use crate::shared::tier;
use crate::support::splitbrain;

const PAUSE: &str = "{ pause: n2, for: 500ms }";
const HTTP: &str = r#"driver: http
http:
  port: 8000
  read: { method: GET, url: "http://{address}/{key}", missing: 404 }
  write: { method: PUT, url: "http://{address}/{key}", body: "{value}", fail: [409, 503] }
  primary: { method: GET, url: "http://{address}/leader", pointer: /leader }
"#;

/// Runs the store of hangs.py with this bug. `phases` follow a healthy second.
fn run(scene: &Scene, bug: &str, phases: &[&str]) -> Started {
    run_with(scene, HTTP, bug, phases)
}

fn run_with(scene: &Scene, driver: &str, bug: &str, phases: &[&str]) -> Started {
    let (script, data) =
        (scene.file("hangs.py", include_str!("hangs.py")), scene.path().join("data"));
    fs::create_dir(&data).unwrap();
    let target = format!(
        r#"{driver}nodes: 3
failover-allowance: 100ms
warm-up: 200ms
start: exec python3 {script} {{ip}} {data} {bug}
ready: {{ http: "http://{{ip}}:8000/ready", contains: ready, within: 30s }}
"#,
        data = data.display()
    );
    let workload = format!(
        "type: register\noperations: {{ read: 1, write: 1 }}\nclients: 1\nrate: 20/s\ntimeout: 1s\n\
         check: [linearizable]\nphases: [healthy: 1s, {}]\n",
        phases.join(", ")
    );
    let files = [scene.file("short.yaml", &workload), scene.file("mine.yaml", &target)];
    scene.start(&["run", &files[0], "--target", &files[1]])
}

#[test]
#[ignore = "long: make test-all"]
fn a_late_recovery_and_a_failover_pass() {
    for bug in ["late", "failover"] {
        let scene = Scene::new();
        let mut run = run(&scene, bug, &[PAUSE, "healthy: 500ms"]);
        assert_eq!(run.end(), 0, "{bug}: {}{}", run.stdout(), run.stderr());
        assert!(!run.run().join("recovery.json").exists() && !run.stdout().contains("recovers"));
        assert!(!run.run().join("nodes/n2/stacks.txt").exists());
        for file in ["probes.jsonl", "line-counts.json"] {
            fs::remove_file(run.run().join(file)).unwrap();
        }
        assert_eq!(
            splitbrain().arg("report").arg(run.run()).output().unwrap().status.code(),
            Some(2)
        );
    }
}

/// Other requests are still served, so the load of the host excuses nothing.
#[track_caller]
fn assert_is_found(bug: &str, phases: &[&str], outage: &str) {
    let scene = Scene::new();
    let mut run = run(&scene, bug, phases);
    let (exit, folder, said) = (run.end(), run.run(), run.stdout());
    assert_eq!(exit, 1, "{said}{}", run.stderr());
    scene.assert_nothing_is_left();
    assert!(text(&folder.join("nodes/n2/stacks.txt")).contains("python3"));
    let report = || splitbrain().arg("report").arg(&folder).output().unwrap();
    assert_eq!(String::from_utf8_lossy(&report().stdout), said);
    let file = folder.join("recovery.json");
    let live = text(&file);
    fs::remove_file(&file).unwrap();
    assert_eq!(report().status.code(), Some(1), "{said}");
    assert_eq!(text(&file), live);
    for file in ["summary.json", "findings.json", "junit.xml", "report.html"] {
        assert!(text(&folder.join(file)).contains(outage), "{file}: {said}");
    }
}

#[test]
#[ignore = "long: make test-all"]
fn a_node_that_hangs_at_the_last_heal_is_found() {
    assert_is_found("hang", &[PAUSE, "settle: 1s"], "n2 stopped serving reads and writes");
}

#[test]
#[ignore = "long: make test-all"]
fn a_node_that_serves_briefly_and_then_hangs_is_found() {
    assert_is_found("relapse", &[PAUSE, "healthy: 2s"], "n2 stopped serving reads and writes");
}

#[test]
#[ignore = "long: make test-all"]
fn a_cluster_that_serves_only_reads_is_found() {
    assert_is_found("no-writes", &[PAUSE, "healthy: 1s"], "the cluster stopped serving writes");
}

#[test]
#[ignore = "long: make test-all"]
fn conflicts_for_ever_are_no_recovery() {
    assert_is_found("conflicts", &[PAUSE, "healthy: 1s"], "the cluster stopped serving writes");
}

#[test]
#[ignore = "long: make test-all"]
fn a_key_that_accepts_no_more_writes_is_found() {
    assert_is_found("one-key", &[PAUSE, "healthy: 6s"], "stopped serving some writes (k1)");
}

#[test]
#[ignore = "long: make test-all"]
fn a_store_that_stops_serving_without_any_fault_is_found() {
    assert_is_found("fills-up", &["healthy: 4s"], "the cluster stopped serving writes");
}

#[test]
#[ignore = "long: make test-all"]
fn a_follower_that_only_its_ready_probe_shows_is_found() {
    assert_is_found("unready", &[PAUSE, "healthy: 1s"], "n2 stopped passing ready probes");
}

#[test]
#[ignore = "long: make test-all"]
fn a_cluster_without_a_leader_for_the_next_fault_is_found() {
    let phases = [PAUSE, "healthy: 1s", "{ pause: primary, for: 1s }", "healthy: 1s"];
    assert_is_found("leaderless", &phases, "the cluster stopped serving writes");
}

#[test]
#[ignore = "long: make test-all"]
fn a_hang_after_a_custom_fault_is_unknown() {
    let scene = Scene::new();
    let custom = "{ run: \"true\", undo: \"true\", node: n1, for: 200ms }";
    let mut run = run(&scene, "hang", &[custom, PAUSE, "healthy: 1s"]);
    assert_eq!(run.end(), 2, "{}{}", run.stdout(), run.stderr());
    assert!(text(&run.run().join("findings.json")).contains("may need an operator"));
}

#[test]
#[ignore = "long: make test-all"]
fn a_stuck_driver_is_unknown() {
    let scene = Scene::new();
    scene.file("driver.py", include_str!("stuck_driver.py"));
    let driver =
        "driver: external\nprimary: false\nexternal: { command: python3 driver.py data }\n";
    let mut run = run_with(&scene, driver, "none", &[PAUSE, "healthy: 1s"]);
    assert_eq!(run.end(), 2, "{}{}", run.stdout(), run.stderr());
    assert!(text(&run.run().join("findings.json")).contains("A new client was served"));
    scene.assert_nothing_is_left();
}

/// The program in `source` runs next to each store. `build` compiles it, and `start` runs it in the scene.
fn assert_stacks_are_dumped(source: [&str; 2], build: &[&str], start: &str, frame: &str) {
    let scene = Scene::new();
    scene.file(source[0], source[1]);
    let built = Command::new(build[0]).args(&build[1..]).current_dir(scene.path()).status();
    let Ok(status) = built else {
        return tier::skip_optional(&format!("{} is missing", build[0]));
    };
    assert!(status.success());
    let start = format!("cd {} && exec {start}", scene.path().display());
    let fields = format!("{HTTP}errors: [{frame}]\nbeside: {{ agent: '{start}' }}\n");
    let mut run = run_with(&scene, &fields, "hang", &[PAUSE, "healthy: 1s"]);
    assert_eq!(run.end(), 1, "{}{}", run.stdout(), run.stderr());
    let read = |file: &str| text(&run.run().join(file));
    let stacks = read("nodes/n2/agent.stacks.txt");
    assert!(stacks.contains(frame) && stacks.contains("S (sleeping)"), "{stacks}");
    assert!(read("report.html").contains("href=\"nodes/n2/agent.stacks.txt\""));
    assert!(!read("findings.json").contains(frame) && read("exits.json").is_empty());
    scene.assert_nothing_is_left();
}

#[test]
#[ignore = "long: make test-all"]
fn the_stacks_of_go_are_dumped_without_a_crash_or_a_logged_error() {
    let source = "package main\nimport \"time\"\nfunc main() { time.Sleep(time.Hour) }";
    let build = ["go", "build", "-ldflags=-s -w", "agent.go"];
    assert_stacks_are_dumped(["agent.go", source], &build, "./agent", "main.main");
}

#[test]
#[ignore = "long: make test-all"]
fn the_stacks_of_java_are_dumped() {
    let source = "class Agent { public static void main(String[] a) throws Exception { Thread.sleep(999999); } }";
    assert_stacks_are_dumped(
        ["Agent.java", source],
        &["javac", "Agent.java"],
        "java Agent",
        "Agent.main",
    );
}
