//! `splitbrain run ... -- COMMAND`.

use std::fs;
use std::path::Path;
use std::time::{Duration, Instant};

use nix::sys::signal::Signal;

use crate::manual::{block, commands, section};
use crate::ordinary::Ordinary;
use crate::scene::{Scene, Started, faults as faults_of, text};
use crate::support::{shows, splitbrain};

const MANUAL: &str = include_str!("../../docs/your-application.md");

/// Connects to every node every 50 ms until the schedule is over, and prints those that it reaches.
const CONNECTS: &str = r#"
import os, socket, time
print("uid", os.getuid(), "in", os.getcwd(), "with", os.environ["SPLITBRAIN_TEST"])
def reaches(node):
    port = os.environ[f"SPLITBRAIN_{node.upper()}_PORT"]
    try:
        socket.create_connection((node, port), 0.3).close()
        return True
    except OSError:
        return False
while not os.path.exists(os.environ["SPLITBRAIN_DONE"]):
    print("reached", *filter(reaches, os.environ["SPLITBRAIN_NODES"].split(",")), ".")
    time.sleep(0.05)
"#;

/// Ignores SIGTERM and leaves a daemon.
const HANGS: &str = "trap '' TERM; (setsid sleep 300 &); echo started; sleep 300";

/// Outlasts the fault, and connects only to its own host.
const UNSENT: &str =
    "sleep 2; python3 -c 'import socket; socket.socket().connect_ex((\"localhost\", 9))'";

fn faults_only(scene: &Scene, fault: &str) -> String {
    let phases = format!("[{{ healthy: 1s }}, {fault}, {{ healthy: 500ms }}, {{ settle: 1s }}]");
    scene.file("faults.yaml", &format!("type: register\nclients: 0\nphases: {phases}\n"))
}

/// `splitbrain run` against the reference cluster.
fn start(scene: &Scene, arguments: &[&str]) -> Started {
    let mut command = splitbrain();
    command.args(["run", "-t", "reference", "--results"]).arg(scene.results()).args(arguments);
    scene.start_as(command)
}

fn output(run: &Path) -> String {
    text(&run.join("command.log"))
}

/// Runs the manual's command at this position, with the files that the manual shows.
fn run_the_manual(position: usize) -> String {
    let scene = Scene::new();
    let user = Ordinary::in_scene(&scene);
    let guide = section(MANUAL, "## Your own command");
    fs::create_dir(user.home.join("tests")).unwrap();
    fs::write(user.home.join("tests/test_orders.py"), block(guide, "python")).unwrap();
    fs::write(user.home.join("outage.yaml"), block(guide, "yaml")).unwrap();
    let (command, shown) = commands(guide)[position];
    let output = user.shell(command).output().unwrap();
    assert!(shows(&output.stdout, shown.unwrap()), "{command}: {output:?}");
    scene.assert_nothing_is_left();
    String::from_utf8(output.stdout).unwrap()
}

#[test]
#[ignore = "long: make test-all"]
fn the_test_of_the_manual_passes_under_failover() {
    let summary = run_the_manual(1);
    assert!(summary.contains("reaches both sides"), "{summary}");
    assert!(summary.contains("✓ command") && summary.contains("✓ linearizable"), "{summary}");
}

#[test]
fn the_test_of_the_manual_fails_without_its_leader() {
    let summary = run_the_manual(0);
    assert!(summary.contains("✗ command") && summary.contains("1 failed"), "{summary}");
    assert!(
        !summary.contains("linearizable") && !summary.contains("before any fault"),
        "{summary}"
    );
}

#[test]
fn it_runs_as_the_user_meets_client_faults_and_is_not_replayed_unasked() {
    let scene = Scene::new();
    let user = Ordinary::in_scene(&scene);
    let faults = faults_only(&scene, "{ partition: { between: [[clients], [n2]] }, for: 2s }");
    let line = ["run", &faults, "-t", "reference", "--", "python3", "-c", CONNECTS];
    let mut started = scene.start_as(user.command(&line));
    assert_eq!(started.end(), 0, "{}{}", started.stdout(), started.stderr());
    let run = user.home.join("results/faults-reference/latest");
    let identity = format!("uid {} in {} with {}", user.uid, user.home.display(), scene.marker());
    let page = text(&run.join("report.html"));
    for line in [&identity, "reached n1 n2 n3 .", "reached n1 n3 ."] {
        assert!(output(&run).contains(line) && page.contains(line), "{line}: {}", output(&run));
    }
    let run = run.to_str().unwrap();
    assert_eq!(user.say(&["report", run]).status.code(), Some(0));
    let replay = user.say(&["run", run]);
    let error = String::from_utf8_lossy(&replay.stderr);
    assert!(replay.status.code() == Some(254) && error.contains("-- python3 -c"), "{replay:?}");
    scene.assert_nothing_is_left();
}

#[test]
#[ignore = "long: make test-all"]
fn an_early_exit_is_unknown_and_an_error_or_a_hang_fails() {
    let scene = Scene::new();
    let faults = faults_only(&scene, "{ pause: n1, for: 500ms }");
    for (options, script, exit, summary) in [
        (&[][..], "(setsid sleep 300 &)", 2, "tested nothing"),
        (&[], UNSENT, 2, "sent no packet to any node"),
        (&[], "exit 3", 1, "exited with code 3 before any fault"),
        (&["--fail-fast"], "exit 3", 1, "exited with code 3 before any fault"),
        (&["--command-timeout", "1500ms"], HANGS, 1, "exceeded its time limit"),
    ] {
        let mut started = start(&scene, &[options, &[&faults, "--", "sh", "-c", script]].concat());
        assert_eq!(started.end(), exit, "{}{}", started.stdout(), started.stderr());
        assert!(text(&started.run().join("findings.json")).contains(summary));
        assert_eq!(faults_of(&started.run()).is_empty(), script == "exit 3");
        scene.assert_nothing_is_left();
    }
}

#[test]
#[ignore = "long: make test-all"]
fn a_command_that_misses_a_fault_or_leaves_the_nodes_to_the_clients_is_unknown() {
    let scene = Scene::new();
    let phases = "[healthy: 1s, { pause: n1, for: 2s }, healthy: 3s, { pause: n2, for: 500ms }, healthy: 1s]";
    let faults = scene.file("faults.yaml", &format!("type: register\nphases: {phases}\n"));
    let early = "curl -s --noproxy '*' $SPLITBRAIN_N3; \
        until splitbrain status | grep -q pause; do sleep 0.1; done; sleep 0.5";
    let idle = "until [ -e $SPLITBRAIN_DONE ]; do sleep 0.1; done";
    for (script, summary) in [(early, "saw only 1 of 2 faults"), (idle, "sent no packet")] {
        let script = script.replace("splitbrain", "$SPLITBRAIN_EXECUTABLE");
        let mut started = start(&scene, &[&faults, "--", "sh", "-c", &script]);
        assert_eq!(started.end(), 2, "{}{}", started.stdout(), started.stderr());
        assert!(text(&started.run().join("findings.json")).contains(summary));
    }
}

#[test]
fn a_failed_command_does_not_wait_for_the_end_of_the_first_phase() {
    let scene = Scene::new();
    let phases = "[{ healthy: 10m }, { pause: n1, for: 1s }]";
    let faults = scene.file("faults.yaml", &format!("type: register\nphases: {phases}\n"));
    let began = Instant::now();
    let mut started = start(&scene, &[&faults, "--", "sh", "-c", "exit 3"]);
    assert_eq!(started.end(), 1, "{}{}", started.stdout(), started.stderr());
    assert!(began.elapsed() < Duration::from_secs(300) && faults_of(&started.run()).is_empty());
}

#[test]
fn a_udp_datagram_to_a_node_is_enough_to_pass() {
    let scene = Scene::new();
    let faults = faults_only(&scene, "{ pause: n1, for: 500ms }");
    let script = "import socket, time; time.sleep(2); socket.socket(type=2).sendto(b'', ('n2', 9))";
    let mut started = start(&scene, &[&faults, "--", "python3", "-c", script]);
    assert_eq!(started.end(), 0, "{}{}", started.stdout(), started.stderr());
}

#[test]
fn an_interrupt_or_a_kill_leaves_none_of_its_processes() {
    for (signal, exit) in [(Signal::SIGINT, 2), (Signal::SIGKILL, 137)] {
        let scene = Scene::new();
        let faults = faults_only(&scene, "{ pause: n1, for: 60s }");
        let mut started = start(&scene, &[&faults, "--", "sh", "-c", HANGS]);
        started.until("the command runs", |started| output(&started.run()).contains("started"));
        started.signal(signal);
        assert_eq!(started.end(), exit, "{}{}", started.stdout(), started.stderr());
        scene.assert_nothing_is_left();
    }
}

#[test]
fn a_missing_program_is_rejected_before_anything_starts() {
    let scene = Scene::new();
    let mut started = start(&scene, &["register", "--", "no-such-program"]);
    assert_eq!(started.end(), 254);
    assert!(started.stderr().contains("not found in PATH"), "{}", started.stderr());
    assert!(!scene.results().exists());
}
