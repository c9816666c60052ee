//! A crash is a finding with a full report. An exit that a fault explains is not.

use std::fs;
use std::path::Path;

use serde_json::Value;

use crate::scene::{Scene, Started, text};
use crate::support::splitbrain;

const SERVE: &str = "exec {self} reference-node";
const LAST_ARGUMENT: &str = "--log {log}";
const PANIC: &str = "echo 'panic: <b>log</b> too short'; seq -f '    frame %g' 40; exit 2";

/// The reference cluster, with a shell command before each start of n2.
fn before_start(scene: &Scene, command: &str) -> String {
    let start = format!("if [ {{node}} = n2 ]; then {command}; fi; {SERVE}");
    scene.target(&[(SERVE, &start)])
}

fn on_second_start(command: &str) -> String {
    // The `sync FILE` of uutils does not call fsync.
    let sync = "$(command -v gnusync || echo sync)";
    format!("if [ -e started ]; then {command}; fi; touch started; {sync} started .")
}

/// The reference cluster, with a shell command beside each server that ends n2 when it returns.
fn until(scene: &Scene, command: &str) -> String {
    let rest = format!("{LAST_ARGUMENT} & [ {{node}} = n2 ] || wait; {command}");
    let target = scene.target(&[(SERVE, &SERVE[5..]), (LAST_ARGUMENT, &rest)]);
    let recipe = text(Path::new(&target));
    let lines: Vec<&str> = recipe.lines().filter(|line| !line.starts_with("errors:")).collect();
    scene.file("mine.yaml", &format!("errors: [\"panic:\"]\n{}\n", lines.join("\n")))
}

fn run(scene: &Scene, phases: &[&str], target: &str, exit: i32) -> Started {
    let mut run = scene.start(&["run", &scene.workload(phases), "--target", target]);
    assert_eq!(run.end(), exit, "{}{}", run.stdout(), run.stderr());
    scene.assert_nothing_is_left();
    run
}

fn finding(run: &Path, check: &str) -> Value {
    let findings: Vec<Value> = serde_json::from_str(&text(&run.join("findings.json"))).unwrap();
    findings.into_iter().find(|finding| finding["check"] == check).unwrap_or_default()
}

#[test]
fn a_server_that_cannot_restart_fails_the_run() {
    for (fault, words) in [("kill", "a kill"), ("power-cut", "a power cut")] {
        let scene = Scene::new();
        let target = before_start(&scene, &on_second_start(PANIC));
        let phases = ["healthy: 1s", &format!("{{ {fault}: n2, for: 1s }}"), "settle: 1s"];
        let run = run(&scene, &phases, &target, 1);
        let (folder, said) = (run.run(), run.stdout());
        let summary = format!("n2 did not come back after {words}");
        assert_eq!(finding(&folder, "crash-free")["summary"], *summary);
        assert!(said.contains(&summary) && said.contains("panic:"), "{said}");
        let page = text(&folder.join("report.html"));
        assert!(page.contains("frame 1<") && !page.contains("<b>log</b>"));
        assert!(
            folder.join("data/n2/started").is_file() && said.contains("kept in data/"),
            "{said}"
        );
        let again = splitbrain().arg("report").arg(&folder).output().unwrap();
        assert_eq!((again.status.code(), again.stdout), (Some(1), said.into_bytes()));
    }
}

fn report(run: &Path) -> i32 {
    splitbrain().arg("report").arg(run).output().unwrap().status.code().unwrap()
}

/// The SIGKILL is as from the host's OOM killer.
#[test]
fn a_kill_from_outside_is_unknown_and_a_report_judges_the_recorded_status() {
    let scene = Scene::new();
    let healed = scene.results().join("short-mine/latest/faults.jsonl");
    let dies = format!("until [ -e {} ]; do sleep 0.1; done; kill -9 $! $$", healed.display());
    let phases = ["healthy: 1s", "{ pause: n1, for: 1s }", "healthy: 30s", "settle: 1s"];
    let folder = run(&scene, &phases, &until(&scene, &dies), 2).run();
    let crash = finding(&folder, "crash-free");
    assert!(crash.to_string().contains("n2 exited (signal SIGKILL)"), "{crash}");
    assert!(text(&folder.join("run.json")).contains("n2 was killed"));

    let facts = folder.join("processes.jsonl");
    fs::write(&facts, text(&facts).replace(r#"{"signal":9}"#, r#"{"code":2}"#)).unwrap();
    assert_eq!(report(&folder), 1);
    fs::remove_file(folder.join("exits.json")).unwrap();
    assert_eq!(report(&folder), 1);
}

#[test]
fn a_run_with_an_incomplete_record_of_its_processes_is_unknown() {
    let scene = Scene::new();
    let folder = run(&scene, &["healthy: 2s", "settle: 10s"], &scene.target(&[]), 0).run();
    let file = folder.join("processes.jsonl");
    let whole = text(&file);
    let (_, without_first) = whole.split_once('\n').unwrap();
    for (facts, exit) in [(without_first, 2), (&whole[..whole.len() - 5], 2), (&whole, 0)] {
        fs::write(&file, facts).unwrap();
        assert_eq!(report(&folder), exit, "{facts}");
    }
    fs::remove_file(file).unwrap();
    assert_eq!(report(&folder), 2);
    // The runs up to 0.5.0 do not count their lines.
    fs::remove_file(folder.join("line-counts.json")).unwrap();
    assert_eq!(report(&folder), 2);
    assert!(text(&folder.join("summary.json")).contains("processes.jsonl is missing"));
}

#[test]
fn a_crash_beside_the_server_during_the_warm_up_is_a_finding() {
    let scene = Scene::new();
    // The file exists once the ready checks have passed.
    let history = scene.results().join("short-mine/latest/history.jsonl");
    let wait = format!("until [ {{node}} = n2 -a -e {} ]; do sleep 0.1; done", history.display());
    let beside = format!("nodes: 3\nbeside:\n  agent: |\n    {wait}; {PANIC}\n");
    let target = scene.target(&[("nodes: 3\n", &beside)]);
    let run = run(&scene, &["healthy: 30s", "settle: 1s"], &target, 1);
    let crash = finding(&run.run(), "crash-free");
    assert_eq!(crash["summary"], "agent on n2 crashed (exit code 2)");
    assert!(
        crash["witness"]["sentence"].as_str().unwrap().contains("too short\" (nodes/n2/agent.log")
    );
}

#[test]
#[ignore = "long: make test-all"]
fn a_panic_on_a_disk_error_is_excused_but_a_later_one_is_not() {
    let mut phases = [
        "healthy: 1s",
        "{ disk: { node: n2, full: true }, for: 2s }",
        "healthy: 5s",
        "settle: 10s",
    ];
    let on_error =
        format!("while head -c 8192 /dev/zero >> probe; do sleep 0.1; done; kill -9 $!; {PANIC}");
    let scene = Scene::new();
    let passed = run(&scene, &phases, &until(&scene, &on_error), 0);
    assert!(passed.stdout().contains("n2 exited (exit code 2) after an injected disk error"));
    assert!(!passed.run().join("data").exists());

    // The server does not read its files, so it survives this fault and responds after the heal.
    phases[1] = "{ disk: { node: n2, errors: read }, for: 2s }";
    let scene = Scene::new();
    let healed = scene.results().join("short-mine/latest/faults.jsonl");
    let later =
        format!("until [ -e {} ]; do sleep 0.1; done; sleep 3.5; {PANIC}", healed.display());
    let failed = run(&scene, &phases, &until(&scene, &later), 1);
    assert_eq!(finding(&failed.run(), "crash-free")["summary"], "n2 crashed (exit code 2)");
}

#[test]
fn a_command_excuses_no_error_of_a_node_that_keeps_running() {
    let scene = Scene::new();
    let phases =
        ["healthy: 1s", "{ run: touch go, undo: rm go, node: n2, for: 2s }", "settle: 10s"];
    let on_file = "until [ -e go ]; do sleep 0.1; done; echo 'panic: recovered'; wait";
    let run = run(&scene, &phases, &until(&scene, on_file), 1);
    assert_eq!(finding(&run.run(), "error-free")["summary"], "n2 logged \"panic: recovered\"");
}

#[test]
fn an_exit_on_a_command_is_no_finding_and_no_pass() {
    let scene = Scene::new();
    let phases =
        ["healthy: 1s", "{ run: touch stop, undo: rm stop, node: n2, for: 9s }", "settle: 1s"];
    let on_file = format!("until [ -e stop ]; do sleep 0.1; done; {PANIC}");
    let run = run(&scene, &phases, &until(&scene, &on_file), 255);
    let said = run.stderr();
    assert!(said.contains("`run:` fault") && said.contains("  | panic: "), "{said}");
    let again = splitbrain().arg("report").arg(run.run()).output().unwrap();
    assert_eq!(again.status.code(), Some(2));
}

#[test]
#[ignore = "long: make test-all"]
fn a_server_that_hangs_after_a_restart_does_not_pass() {
    let scene = Scene::new();
    let target = before_start(&scene, &on_second_start("echo replaying; sleep 600"));
    let workload = scene.workload(&["healthy: 1s", "{ kill: n2, for: 1s }", "settle: 1s"]);
    let mut run = scene.start(&["run", &workload, "--target", &target]);
    let exit = run.end();
    let summary = finding(&run.run(), "crash-free")["summary"].to_string();
    assert!(summary.contains("n2 did not come back after a kill"), "{summary}");
    assert_eq!(exit, 1, "its peers serve, so the host is not the cause: {summary}");
}

#[test]
#[ignore = "long: make test-all"]
fn a_hunt_counts_a_crash_and_removes_the_faults_that_do_not_matter() {
    let scene = Scene::new();
    let target = before_start(&scene, &on_second_start(PANIC));
    let faults = ["{ pause: n1, for: 1s }", "healthy: 1s", "{ kill: n2, for: 1s }"];
    let workload = scene.workload(&[&["healthy: 1s"], &faults[..], &["settle: 1s"]].concat());
    let mut hunt = splitbrain();
    hunt.args(["hunt", &workload, "--target", &target, "--for", "1s", "--results"]);
    let hunt = hunt.arg(scene.results()).output().unwrap();
    let said = String::from_utf8_lossy(&hunt.stdout);
    assert_eq!(hunt.status.code(), Some(1), "{said}{}", String::from_utf8_lossy(&hunt.stderr));
    assert!(
        said.contains("did not come back after a kill") && said.contains("too short"),
        "{said}"
    );
    let found = text(&scene.results().join("hunt/found.yaml"));
    assert!(found.contains("kill:") && !found.contains("pause:"), "{found}");
}

#[test]
#[ignore = "long: make test-all"]
fn the_leader_lane_follows_a_failover() {
    let scene = Scene::new();
    let phases = ["healthy: 2s", "{ partition: { isolate: primary }, for: 6s }", "settle: 10s"];
    let mut run = scene.start(&["run", &scene.workload(&phases), "--target", "reference"]);
    run.end();
    let samples = text(&run.run().join("leaders.jsonl"));
    let has_led = |node: &&str| samples.contains(&format!("\"leader\":\"{node}\""));
    assert!(["n1", "n2", "n3"].into_iter().filter(has_led).count() >= 2, "{samples}");
    assert!(text(&run.run().join("report.html")).contains("<h3>Leaders</h3>"));
}
