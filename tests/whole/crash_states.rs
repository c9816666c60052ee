//! The search of crash states, on the stores of benches/storage and on the reference cluster.

use std::fs;
use std::path::Path;
use std::process::Command;

use crate::scene::{Scene, text};
use crate::support::{self, Run, splitbrain};

const WALKV: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/benches/storage/walkv/cluster.yaml");
const FREQUENT_SNAPSHOTS: [&str; 4] =
    ["--set", "snapshot-records=20", "--set", "segment-bytes=1024"];

/// Records a short run without faults. A search that fails ends before its time.
fn search(scene: &Scene, target: &str, length: &str, arguments: &[&str]) -> Run {
    let workload = format!(
        "type: register\nvalue-size: 1100\nwrites-per-key: 6\nclients: 2\nrate: 40/s\n\
         phases: [healthy: 1500ms]\ncrash-states: {length}"
    );
    support::run(&scene.results(), &scene.file("w.yaml", &workload), target, arguments)
}

fn assert_recovery_fails(data: &Path) {
    let server = WALKV.replace("cluster.yaml", "main.py");
    let mut start = Command::new("timeout");
    start.args(["10", "python3", "-B", &server, "--port", "0"]);
    let output = start.current_dir(data).output().unwrap();
    assert!(support::shows(&output.stderr, "cannot recover"), "{output:?}");
}

#[test]
fn a_failed_state_names_its_call_and_keeps_the_files_of_the_restart() {
    let scene = Scene::new();
    let arguments = [&FREQUENT_SNAPSHOTS[..], &["--set", "mistake=prune-before-snapshot"]].concat();
    let run = search(&scene, WALKV, "60s", &arguments);
    assert_eq!((run.exit, &*run.finding("crash-states")), (1, "invalid"), "{}", run.story());
    let failure = &run.json("crash-states.json")["failure"];
    let call = failure["cut"]["calls"].as_array().unwrap().last().unwrap();
    let path = call["path"].as_str().unwrap().replace(char::is_numeric, "");
    let summary = run.summary("crash-states").replace(char::is_numeric, "");
    assert!(summary.contains(&path) || path == ".", "{summary}");
    assert!(text(&run.folder.join("report.html")).contains("a state that a power cut can leave"));

    // The store's own recovery fails on the kept files, or finds them without the acknowledged write.
    if failure["symptom"]["kind"] == "exit" {
        assert_recovery_fails(&run.folder.join("data/n1"));
    }
    scene.assert_nothing_is_left();
}

#[test]
fn a_live_power_cut_keeps_the_files_of_the_restart() {
    let scene = Scene::new();
    let cut = "{ power-cut: all, when: { file: state.snap, call: rename }, after: 100ms, for: 2s }";
    let workload = format!("type: register\nrate: 40/s\nphases: [healthy: 2s, {cut}, healthy: 1s]");
    let arguments = [&FREQUENT_SNAPSHOTS[..], &["--set", "mistake=prune-before-snapshot"]].concat();
    let run = support::run(&scene.results(), &scene.file("w.yaml", &workload), WALKV, &arguments);
    assert_eq!(run.exit, 1, "{}", run.story());
    assert_recovery_fails(&run.folder.join("data/n1.restart"));
}

#[test]
fn a_file_that_is_never_synced_is_named_whatever_the_outcome() {
    let scene = Scene::new();
    let start = "while :; do echo n1 >> vote; sleep 0.1; done & {inherited}";
    let target = scene.file("t.yaml", &format!("extends: {WALKV}\nstart: '{start}'"));
    let phases = "[healthy: 1s, { power-cut: all, for: 200ms }, healthy: 1s]";
    for (limit, exit) in [("downtime<1m", 0), ("downtime<1ms", 1)] {
        let workload = format!("type: register\nrate: 40/s\nphases: {phases}\nexpect: [{limit}]");
        let workload = scene.file("w.yaml", &workload);
        let run = support::run(&scene.results(), &workload, &target, &[]);
        assert_eq!(run.exit, exit, "{}", run.story());
        let summary = run.json("summary.json").to_string();
        assert!(summary.contains("opened vote after a power cut"), "{summary}");
    }
}

#[test]
fn the_files_of_a_disk_outlast_its_server() {
    let scene = Scene::new();
    let script = r#"mkdir disk behind && "$0" disk disk behind && test -d behind/data"#;
    let mut command = Command::new("unshare");
    command
        .args(["--map-root-user", "--mount", "sh", "-c", script])
        .arg(splitbrain().get_program());
    let output = command.current_dir(scene.path()).output().unwrap();
    assert!(output.status.success(), "{output:?}");
}

#[test]
fn the_recover_command_precedes_each_start_on_a_state() {
    let scene = Scene::new();
    let target = fs::read_to_string(WALKV).unwrap() + "recover: rmdir {shared}/started\n";
    let target = target.replace("exec python3", "mkdir {shared}/started && exec python3");
    let target = target.replace("{target-dir}/", &WALKV.replace("cluster.yaml", ""));
    let run = search(&scene, &scene.file("target.yaml", &target), "1s", &[]);
    assert_eq!((run.exit, &*run.finding("crash-states")), (0, "valid"), "{}", run.story());
}

#[test]
fn a_correct_cluster_recovers_from_the_states_of_its_crash_points() {
    let scene = Scene::new();
    let run = search(&scene, "reference", "3s", &["--set", "mode=majority"]);
    assert_eq!((run.exit, &*run.finding("crash-states")), (0, "valid"), "{}", run.story());
    assert!(run.json("crash-states.json")["tested_states"].as_u64() > Some(0));
    scene.assert_nothing_is_left();
}

#[test]
#[ignore = "long: make test-all"]
fn a_correct_store_recovers_from_the_states_of_every_crash_point() {
    let run = search(&Scene::new(), WALKV, "60s", &FREQUENT_SNAPSHOTS);
    assert_eq!(run.exit, 0, "{}", run.story());
    let search = run.json("crash-states.json");
    assert_eq!(search["tested_points"], search["points"]);
}

#[test]
#[ignore = "long: make test-all"]
fn the_workload_that_a_hunt_finds_fails_until_the_store_is_fixed() {
    let scene = Scene::new();
    let mut hunt = splitbrain();
    hunt.args(["hunt", "--target", WALKV, "--set", "mistake=retry-sync", "--no-shrink"]);
    hunt.args(["--for", "3m", "--seed", "1", "--results"]).arg(scene.results());
    let output = hunt.output().unwrap();
    assert_eq!(output.status.code(), Some(1), "{output:?}");
    let found = fs::read_to_string(scene.results().join("hunt/found.yaml")).unwrap();
    for (mistake, exit) in [("retry-sync", 1), ("none", 0)] {
        let workload = scene.file("found.yaml", &found.replace("retry-sync", mistake));
        let run = support::run(&scene.results(), &workload, WALKV, &[]);
        assert_eq!(run.exit, exit, "{}", run.story());
    }
}
