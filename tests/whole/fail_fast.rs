//! `run --fail-fast`.

use serde_json::Value;

use crate::manual::commands;
use crate::scene::{Scene, cuts, events, text};
use crate::support::{run, splitbrain};

const STALE: [&str; 3] = ["--fail-fast", "--set", "mode=primary-async"];

fn has_mark(events: &[Value], f: &str) -> bool {
    events.iter().any(|event| event["f"] == f)
}

#[test]
fn the_first_stale_read_stops_the_run_and_the_final_check_fails_it() {
    let scene = Scene::new();
    // Replication is asynchronous, so without a first phase the stale read comes in the partition.
    let phases = ["healthy: 0s", "{ partition: { isolate: n3 }, for: 10m }", "settle: 5s"];
    let run = run(scene.path(), &scene.workload(&phases), "reference", &STALE);
    assert_eq!((run.exit, &*run.finding("linearizable")), (1, "invalid"), "{}", run.story());
    let events = events(&run.folder);
    assert!(has_mark(&events, "fail-fast") && has_mark(&events, "healed"));
    assert!(!has_mark(&events, "settle") && cuts(&run.folder).len() == 1);
    assert!(run.every_cut_is_proven(), "{}", run.story());
    scene.assert_nothing_is_left();

    // Even if the violation is excused afterwards, the rest of the schedule was not tested.
    let mut report = splitbrain();
    let report =
        report.arg("report").arg(&run.folder).args(["--expect", "mixed"]).output().unwrap();
    assert_eq!(report.status.code(), Some(2), "{report:?}");
    assert!(text(&run.folder.join("summary.json")).contains("--fail-fast stopped the run"));
}

#[test]
#[ignore = "long: make test-all"]
fn a_correct_store_and_an_excused_violation_run_to_the_end() {
    let phases = ["healthy: 1s", "{ partition: { isolate: n3 }, for: 1s }", "settle: 10s"];
    let correct = ["--fail-fast", "--set", "mode=primary-sync"];
    let excused = [&STALE[..], &["--expect", "mixed"]].concat();
    for (options, linearizable) in [(&correct[..], "valid"), (&excused, "invalid")] {
        let scene = Scene::new();
        let run = run(scene.path(), &scene.workload(&phases), "reference", options);
        let events = events(&run.folder);
        assert!(has_mark(&events, "settle") && !has_mark(&events, "fail-fast"), "{}", run.story());
        assert_eq!(run.finding("linearizable"), linearizable, "{}", run.story());
        assert_eq!(run.exit == 0, linearizable == "valid", "{}", run.story());
    }
}

#[test]
fn other_data_types_stop_at_their_first_violation_too() {
    let scene = Scene::new();
    let workload = "type: counter\nrate: 30/s\ncheck: [linearizable]\nphases: [healthy: 50s]";
    let options = ["--fail-fast", "--set", "mode=single", "--set", "bug=stale-cache"];
    let run = run(scene.path(), &scene.file("w.yaml", workload), "reference", &options);
    assert!(run.exit == 1 && has_mark(&events(&run.folder), "fail-fast"), "{}", run.story());
}

#[test]
fn it_is_rejected_before_the_start_without_a_consistency_check() {
    let scene = Scene::new();
    let workload = "type: register\ncheck: [convergent]\nphases: [healthy: 1s, settle: 1s]";
    let workload = scene.file("w.yaml", workload);
    let mut run = scene.start(&["run", &workload, "--target", "reference", "--fail-fast"]);
    assert_eq!(run.end(), 254);
    assert!(run.stderr().contains("requires a command or"), "{}", run.stderr());
    assert!(!scene.results().exists());
}

#[test]
#[ignore = "long: make test-all"]
fn the_command_of_the_manual_fails_early() {
    let mut commands = commands(include_str!("../../docs/ci.md")).into_iter();
    let (command, _) = commands.find(|(command, _)| command.contains("--fail-fast")).unwrap();
    let scene = Scene::new();
    let mut run = scene.start(&command.split(' ').skip(1).collect::<Vec<_>>());
    assert_eq!(run.end(), 1, "{}", run.stderr());
    assert!(has_mark(&events(&run.run()), "fail-fast"));
}
