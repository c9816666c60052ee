//! `splitbrain explain` on a store whose setting makes it fail.

use std::fs;
use std::path::Path;

use nix::sys::signal::Signal;
use serde_json::Value;

use crate::scene::Scene;
use crate::support::{Run, splitbrain};

/// The reads of `gossip-lww` are stale without any fault.
const WORKLOAD: &str = "\
type: register
rate: 20/s
keys: 2
phases: [healthy: 1s, { partition: { isolate: n1 }, for: 1s }, healthy: 1s]
check: [linearizable]
";

fn command(scene: &Scene, line: &str) -> Run {
    let mut command = splitbrain();
    command.current_dir(scene.path()).args(line.split(' '));
    Run::of(&command.output().unwrap(), &scene.results())
}

fn failed_run(scene: &Scene) -> Run {
    scene.file("w.yaml", WORKLOAD);
    let failed = command(scene, "run w.yaml --target reference --set mode=gossip-lww --json");
    assert_eq!(failed.exit, 1, "{}", failed.stderr);
    failed
}

fn trials(run: &Path) -> usize {
    let text = fs::read_to_string(run.join("controls.json")).unwrap_or_default();
    let experiments: Value = serde_json::from_str(&text).unwrap_or_default();
    experiments["trials"].as_array().map_or(0, Vec::len)
}

#[test]
#[ignore = "long: make test-all"]
fn it_names_the_setting_and_every_report_keeps_the_experiments() {
    let scene = Scene::new();
    let failed = failed_run(&scene);
    assert_eq!(failed.verdict["outcome"]["cause"]["certain"], false);

    let explained = command(&scene, "explain --json");
    assert_eq!(explained.exit, 1, "{}", explained.stderr);
    let cause = &explained.verdict["outcome"]["cause"];
    assert_eq!((&cause["party"], &cause["certain"]), (&"setting".into(), &true.into()), "{cause}");
    assert!(cause["text"].as_str().unwrap().starts_with("A setting: `mode`."), "{cause}");

    assert_eq!(command(&scene, "report latest --json").verdict["outcome"]["cause"], *cause);
    for file in ["report.html", "junit.xml"] {
        let text = fs::read_to_string(failed.folder.join(file)).unwrap();
        assert!(text.contains("passes 3 of 3 times without it"), "{file}");
    }
    scene.assert_nothing_is_left();
}

#[test]
fn an_interrupt_keeps_the_experiments_so_far_and_names_no_party_for_certain() {
    let scene = Scene::new();
    let failed = failed_run(&scene);
    let mut started = scene.start(&["explain", "--json"]);
    started.until("the first experiment", |_| trials(&failed.folder) > 0);
    started.signal(Signal::SIGINT);
    assert_eq!(started.end(), 1, "{}", started.stderr());

    let summary: Value = serde_json::from_str(&started.stdout()).unwrap();
    let cause = &summary["outcome"]["cause"];
    assert_eq!(cause["certain"], false, "{cause}");
    assert!(!cause["experiments"].as_array().unwrap().is_empty(), "{cause}");
    scene.assert_nothing_is_left();
}

#[test]
#[ignore = "long: make test-all"]
fn the_control_of_a_workload_is_an_experiment() {
    let scene = Scene::new();
    // This recipe has no remedy for the failure.
    let target = "extends: reference\nsettings: { mode: [gossip-lww, majority] }\n\
        remedies: [{ symptom: lost-writes, behaviour: Writes can be lost, source: https://example.com }]\n";
    scene.file("t.yaml", target);
    scene.file(
        "w.yaml",
        &format!("{WORKLOAD}target: t.yaml\ncontrol: {{ set: {{ mode: majority }} }}\n"),
    );
    let explained = command(&scene, "run w.yaml --explain --json");
    let cause = &explained.verdict["outcome"]["cause"];
    assert_eq!((explained.exit, &cause["party"]), (1, &"setting".into()), "{cause}");
    assert!(cause["source"].is_null(), "{cause}");
    assert!(cause["next"].as_str().unwrap().ends_with("--set mode=majority"), "{cause}");
}
