//! Wipes, faults on one process, restarts with other settings, commands, and overlaps on one node.

use std::path::{Path, PathBuf};

use serde_json::Value;

use crate::scene::{Scene, events, faults, text, workload};

const SERVE: &str = "exec {self} reference-node";
const NODE: &str = "n3";

/// These tests are about processes, and need few operations.
fn light(scene: &Scene, phases: &[&str]) -> String {
    scene.file("light.yaml", &workload(phases).replace("rate: 50/s", "rate: 10/s"))
}

/// Runs fault phases between a healthy start and the final reads. Returns the run's directory and output.
#[track_caller]
fn run(scene: &Scene, target: &str, phases: &[&str], exit: i32) -> (PathBuf, String) {
    let phases = [&["healthy: 1s"], phases, &["healthy: 2s", "settle: 10s"]].concat();
    let mut run = scene.start(&["run", &light(scene, &phases), "--target", target]);
    let code = run.end();
    let output = format!("{}{}", run.stdout(), run.stderr());
    assert_eq!(code, exit, "{output}");
    scene.assert_nothing_is_left();
    (run.run(), output.split_whitespace().collect::<Vec<_>>().join(" "))
}

/// The successful responses at [`NODE`] between the start of one fault and the heal of another.
fn responses(run: &Path, first: &Value, last: &Value) -> usize {
    // A response may be in flight when the fault starts.
    let from = first["began"].as_u64().unwrap() + 200_000_000;
    let window = from..last["heal_commanded"].as_u64().unwrap();
    let counts = |event: &&Value| {
        event["type"] == "ok"
            && event["node"] == NODE
            && window.contains(&event["time"].as_u64().unwrap())
    };
    events(run).iter().filter(counts).count()
}

#[test]
fn a_node_stays_paused_or_down_until_its_last_fault_ends() {
    let scene = Scene::new();
    let phase = "{ faults: [{ pause: n3, for: 2s }, { pause: n3, from: 500ms, for: 500ms }, \
                 { stutter: { node: n3, still: 50ms, every: 200ms }, for: 3s }, \
                 { stop: n3, from: 1500ms, for: 1s }, { power-cut: n3, from: 2s, for: 1500ms }, \
                 { pause: n3, from: 3s }], for: 4s }";
    let (folder, _) = run(&scene, "reference", &[phase], 0);
    let faults = faults(&folder);
    let first = faults.iter().min_by_key(|fault| fault["began"].as_u64()).unwrap();
    assert_eq!(faults.len(), 6);
    assert_eq!(responses(&folder, first, &faults[5]), 0);
    assert_eq!(text(&folder.join("nodes/n3/exit-status")).lines().count(), 2);
}

#[test]
#[ignore = "long: make test-all"]
fn a_fault_on_one_process_leaves_the_others_running() {
    let scene = Scene::new();
    let target = scene.target(&[("nodes: 3\n", "nodes: 3\nbeside: { agent: exec sleep 600 }\n")]);
    let phase = "{ faults: [{ kill: { node: n3, process: agent } }, \
                 { pause: { node: all, process: agent } }], for: 2s }";
    let (folder, _) = run(&scene, &target, &[phase], 0);
    let faults = faults(&folder);
    assert!(responses(&folder, &faults[0], &faults[0]) > 0);
    let exits = |file: &str| text(&folder.join("nodes/n3").join(file)).lines().count();
    assert_eq!((exits("agent.exit-status"), exits("exit-status")), (2, 1));
}

#[test]
fn a_wipe_leaves_only_the_recipes_files() {
    let scene = Scene::new();
    let listings = scene.path().join("listings");
    let start = format!("echo $(ls) $(cat etc/id) >> {}-{{node}}; {SERVE}", listings.display());
    let files = "nodes: 3\nfiles: { etc/id: \"{node}\" }\n";
    let target = scene.target(&[(SERVE, &start), ("nodes: 3\n", files)]);
    // The disk's own faults must not get in the way.
    let phase = "{ faults: [{ disk: { node: n3, errors: write }, for: 1s }, \
                 { power-cut: { node: n3, wipe: true }, from: 500ms }], for: 1500ms }";
    let phases = ["healthy: 1s", phase, "settle: 2s"];
    let mut run = scene.start(&["run", &light(&scene, &phases), "--target", &target]);
    let listed = || text(&listings.with_file_name("listings-n3"));
    run.until("the restart", |it| faults(&it.run()).len() == 2 && listed().lines().count() == 2);
    let seen = faults(&run.run())[1]["seen"].to_string();
    assert!(seen.contains("data file") && !seen.contains(" 0 data"), "{seen}");
    assert_eq!(listed(), "etc n3\netc n3\n");
}

#[test]
#[ignore = "long: make test-all"]
fn wiping_all_nodes_loses_acknowledged_writes() {
    let phase = "{ kill: { node: all, wipe: true }, for: 500ms }";
    let scene = Scene::new();
    let (folder, _) = run(&scene, "reference", &[phase, "healthy: 2s"], 1);
    assert!(faults(&folder)[0]["seen"].as_str().unwrap().ends_with("no node kept its data"));
}

#[test]
fn a_node_that_refuses_to_start_without_its_data_is_no_finding_and_no_pass() {
    let scene = Scene::new();
    let started = format!("{}/started-{{node}}", scene.path().display());
    let start = format!(
        "if [ -e {started} ]; then echo panicked at empty log; exit 1; fi; touch {started}; {SERVE}"
    );
    let target = scene.target(&[(SERVE, &start)]);
    let phases = ["healthy: 1s", "{ restart: { node: n3, wipe: true }, for: 2s }", "settle: 1s"];
    let mut run = scene.start(&["run", &light(&scene, &phases), "--target", &target]);
    assert_eq!(run.end(), 2, "{}{}", run.stdout(), run.stderr());
    assert!(text(&run.run().join("findings.json")).contains("Its data was wiped"));
}

#[test]
fn a_rolling_upgrade_changes_commands_and_files_for_good() {
    let scene = Scene::new();
    let start = format!("echo running {{release}} $(cat conf); {SERVE}");
    let settings = "files: { conf: \"{release}\" }\nsettings:\n  release: [old, new]\n";
    let target = scene.target(&[(SERVE, &start), ("settings:\n", settings)]);
    let upgrade = "{ restart: { node: [n2, n3], set: { release: new } }, rolling: 1s, for: 2s }";
    let (folder, output) = run(&scene, &target, &[upgrade, "{ kill: n3, for: 500ms }"], 0);
    assert!(output.contains("with release=new"), "{output}");
    let starts = |node: &str| -> Vec<String> {
        let log = text(&folder.join("nodes").join(node).join("log"));
        log.lines().filter_map(|line| line.strip_prefix("running ")).map(String::from).collect()
    };
    assert_eq!(starts("n1"), ["old old"]);
    assert_eq!(starts("n2"), ["old old", "new new"]);
    assert_eq!(starts("n3"), ["old old", "new new", "new new"]);
    assert_eq!(text(&folder.join("nodes/n2/set-1/conf")), "new");
}

#[test]
#[ignore = "long: make test-all"]
fn a_command_that_another_fault_makes_fail_is_no_harness_error() {
    let command = |command: &str, from: &str, kill_from: &str| {
        format!(
            "{{ faults: [{{ run: {{ node: n3, command: '{command}', undo: 'true' }}{from} }}, \
             {{ kill: n3, for: 2s{kill_from} }}], for: 3s }}"
        )
    };
    let interrupted =
        command("[ {ip} = 10.77.0.3 ] || exit 127; sleep 1; false", "", ", from: 200ms");
    let scene = Scene::new();
    let (folder, _) = run(&scene, "reference", &[&interrupted], 0);
    assert!(text(&folder.join("faults.jsonl")).contains("took the node down during `command`"));
    let (_, output) = run(&Scene::new(), "reference", &[&command("false", ", from: 1s", "")], 2);
    assert!(output.contains("`command` failed while another fault"), "{output}");
    run(&Scene::new(), "reference", &[&command("no-such-program", ", from: 1s", "")], 255);
}

#[test]
fn overlapping_clock_skews_add_up() {
    let phase = "{ faults: [{ clock: { node: n3, jump: 1h } }, \
                 { clock: { node: n3, jump: 10s }, from: 500ms, for: 1s }], for: 2500ms }";
    let scene = Scene::new();
    let (folder, _) = run(&scene, "reference", &[phase], 0);
    let offset = |fault: &Value| {
        let seen = fault["seen"].as_str().unwrap().split(' ');
        seen.filter_map(|word| word.parse::<f64>().ok()).sum::<f64>().round()
    };
    assert_eq!(faults(&folder).iter().map(offset).collect::<Vec<_>>(), [3610.0, 3600.0]);
}
