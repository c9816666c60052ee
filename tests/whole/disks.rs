//! What nodes had not synced is gone after a power cut, and nothing else.

use std::fs::read_to_string;
use std::process::Command;

use nix::sys::signal::Signal;
use serde_json::Value;

use crate::scene::{Scene, eventually, faults, text};
use crate::support::{self, Run, splitbrain};

const POWER_CUT: [&str; 4] =
    ["healthy: 2s", "{ power-cut: all, for: 1s }", "healthy: 4s", "settle: 10s"];

/// Cuts the power of all nodes. Returns the exit code, what was seen, and what was said.
#[track_caller]
fn after_a_power_cut(target: &[&str]) -> (i32, String, String) {
    let scene = Scene::new();
    let workload = scene.workload(&POWER_CUT);
    // The reference store syncs each write twice, so on a busy host it cannot keep up with the workload's rate.
    let mut run = scene.start(&[&["run", &workload, "--rate", "60", "--target"], target].concat());
    let exit = run.end();
    let record = read_to_string(run.run().join("faults.jsonl")).unwrap();
    let record: Value = serde_json::from_str(&record).unwrap();
    scene.assert_nothing_is_left();
    (exit, record["seen"].to_string(), run.stdout().replace('\n', " "))
}

#[test]
#[ignore = "long: make test-all"]
fn etcd_loses_nothing_that_it_acknowledged() {
    let (exit, seen, said) = after_a_power_cut(&["etcd"]);
    assert_eq!(exit, 0, "{said}");
    assert!(said.contains("✓ convergent"), "{said}");
    assert!(seen.contains("unsynced data lost: "), "{seen}");
}

#[test]
fn who_acknowledges_before_the_disk_has_it_is_found_out() {
    let bug = ["reference", "--set", "bug=acknowledge-before-fsync"];
    let (exit, seen, said) = after_a_power_cut(&bug);
    assert_eq!(exit, 1, "{said}");
    assert!(said.contains("✗ linearizable") && said.contains(" writes lost"), "{said}");
    assert!(said.contains("after a power cut"), "{said}");
    assert!(seen.contains(" sectors in 3 files"), "{seen}");
    assert!(said.contains(" unsynced bytes in ") && !said.contains("syncfs()"), "{said}");
    let (exit, _, said) = after_a_power_cut(&bug[..1]);
    assert_eq!(exit, 0, "{said}");
}

/// The server ends, which the fault is to blame for, and it comes back when the disk is well again.
#[test]
fn a_server_may_give_up_on_a_failing_disk() {
    let scene = Scene::new();
    let phases = [
        "healthy: 1s",
        "{ disk: { node: n2, errors: fsync }, for: 3s }",
        "healthy: 4s",
        "settle: 10s",
    ];
    let workload = scene.workload(&phases);
    let mut run = scene.start(&["run", &workload, "--target", "etcd"]);
    assert_eq!(run.end(), 0, "{}{}", run.stdout(), run.stderr());
    let endings = read_to_string(run.run().join("nodes/n2/exit-status")).unwrap();
    assert!(endings.starts_with("exit code 1, by a fault\n"), "{endings}");
    scene.assert_nothing_is_left();
}

#[test]
fn a_killed_controller_leaves_no_disk() {
    for fault in ["power-cut: all", "disk: { node: all, slow: 300ms }"] {
        let scene = Scene::new();
        let fault = format!("{{ {fault}, for: 30s }}");
        let workload = scene.workload(&["healthy: 1s", &fault, "settle: 1s"]);
        let mut run = scene.start(&["run", &workload, "--target", "reference"]);
        eventually("the fault", || {
            let history = scene.results().join("short-reference/latest/history.jsonl");
            read_to_string(history).is_ok_and(|history| history.contains("\"fault\""))
        });
        run.signal(Signal::SIGKILL);
        assert_eq!(run.end(), 128 + Signal::SIGKILL as i32);
        scene.assert_nothing_is_left();
    }
}

#[test]
fn a_disk_error_that_no_call_hit_is_no_pass() {
    let scene = Scene::new();
    // The reference server reads its files only when it starts.
    let fault = "{ disk: { node: n1, errors: read }, for: 1s }";
    let workload = scene.workload(&["healthy: 1s", fault, "healthy: 1s", "settle: 10s"]);
    let mut run = scene.start(&["run", &workload, "--target", "reference"]);
    assert_eq!(run.end(), 2, "{}{}", run.stdout(), run.stderr());
    assert_eq!(faults(&run.run())[0]["effect"]["unverified"]["reason"], "no-disk-call");
}

#[test]
fn only_the_hard_limit_on_descriptors_ends_a_run_and_the_database_is_not_blamed() {
    for (limit, exit) in [("-Sn", 0), ("-n", 255)] {
        let scene = Scene::new();
        let files = "{ run: \"seq 600 | xargs touch\", undo: \"true\", node: n1, for: 1s }";
        let slow = "{ disk: { node: all, slow: 1ms }, for: 1s }";
        let workload = scene.workload(&["healthy: 1s", files, slow, "healthy: 1s", "settle: 10s"]);
        let mut command = Command::new("sh");
        command.args(["-c", &format!("ulimit {limit} 400 && exec \"$@\""), "sh"]);
        command.arg(splitbrain().get_program());
        command.args(["run", &workload, "--target", "reference"]);
        command.arg("--results").arg(scene.results());
        let mut run = scene.start_as(command);
        assert_eq!(run.end(), exit, "{}{}", run.stdout(), run.stderr());
        let is_blamed = run.stderr().contains("simulated disk ran out of file descriptors");
        assert_eq!(is_blamed, exit == 255, "{}", run.stderr());
        scene.assert_nothing_is_left();
    }
}

/// Runs a workload that sets only its type and phases against a store that does not sync.
fn unsynced_by_default(scene: &Scene, data_type: &str, afterwards: &str) -> Run {
    let workload = format!(
        "type: {data_type}\nclients: 1\nrate: 30/s\n\
         phases: [{{ healthy: 2s }}, {{ power-cut: all, for: 1s }}, {afterwards}]"
    );
    let bug = ["--set", "bug=acknowledge-before-fsync"];
    let run = support::run(&scene.results(), &scene.file("w.yaml", &workload), "reference", &bug);
    assert_eq!((run.exit, &*run.finding("durable")), (1, "invalid"), "{}", run.story());
    assert!(run.violations("durable") > 10, "{}", run.story());
    run
}

#[test]
#[ignore = "long: make test-all"]
fn lost_registers_are_found_although_clients_write_again() {
    let scene = Scene::new();
    let run = unsynced_by_default(&scene, "register", "{ healthy: 5s }, { settle: 20s }");
    assert_eq!(run.violations("durable"), run.violations("convergent"));
}

#[test]
#[ignore = "long: make test-all"]
fn a_log_that_lost_everything_is_found_once_the_nodes_are_back() {
    let scene = Scene::new();
    let run = unsynced_by_default(&scene, "log", "{ settle: 15s }");
    assert_eq!(run.finding("log"), "invalid");
}

/// Runs a store that syncs every write to its working directory, after the shell commands in `prelude`.
fn run_durable_store(scene: &Scene, prelude: &str, fault: &str) -> Run {
    scene.file("store.py", include_str!("crash_points/store.py"));
    let target = crate::crash_points::TARGET
        .replace("start: ", &format!("private-tmp: true\nstart: |\n  {prelude}\n  "));
    let workload = format!(
        "type: register\noperations: {{ read: 1, write: 1 }}\nclients: 2\nrate: 40/s\n\
         check: [linearizable]\n\
         phases: [{{ healthy: 1s }}, {{ {fault}, for: 200ms }}, {{ healthy: 2s }}, {{ settle: 30s }}]"
    );
    let (workload, target) = (scene.file("w.yaml", &workload), scene.file("store.yaml", &target));
    support::run(&scene.results(), &workload, &target, &[])
}

#[test]
fn a_power_cut_that_misses_the_data_is_unverified() {
    let with_clock = "faults: [{ power-cut: all }, { clock: { node: all, jump: 1s } }]";
    for (directory, fault) in [("{target-dir}", "power-cut: all"), ("/tmp", with_clock)] {
        let scene = Scene::new();
        let prelude = format!("exec >>server.log; cd {directory}");
        let run = run_durable_store(&scene, &prelude, fault);
        assert_eq!(run.exit, 2, "{}", run.story());
        let summary = text(&run.folder.join("summary.json"));
        assert!(summary.contains("data outside") && summary.contains("/state"), "{summary}");
    }
}

#[test]
fn syncfs_makes_data_durable_only_on_its_own_file_system() {
    for (directory, exit) in [(".", 0), ("/tmp", 1)] {
        let scene = Scene::new();
        let replacement = format!(
            "import ctypes, os\nos.fsync = lambda _: ctypes.CDLL(None).syncfs(directory)\n\
             directory = os.open('{directory}', os.O_RDONLY)\n"
        );
        scene.file("sitecustomize.py", &replacement);
        let run = run_durable_store(&scene, "export PYTHONPATH={target-dir}", "power-cut: all");
        assert_eq!(run.exit, exit, "{}", run.story());
    }
}

#[test]
fn logs_pid_files_and_unsynced_bootstrap_files_do_not_prevent_a_pass() {
    let scene = Scene::new();
    let prelude = "sleep 0.5; [ -e id ] || echo 7 >id; grep -q 7 id || exit 1; \
                   cp id /tmp/config; echo $$ >/tmp/store.pid; exec >>{shared}/store.log";
    let run = run_durable_store(&scene, prelude, "power-cut: all");
    assert_eq!(run.exit, 0, "{}", run.story());
    let files = text(&run.folder.join("outside-files.json"));
    let listed = ["store.log", "store.pid", "config"].map(|name| files.contains(name));
    assert_eq!(listed, [true, true, false], "{files}");
}
