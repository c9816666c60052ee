//! `type: watch` on the reference cluster, an external driver and etcd.

use crate::scene::Scene;
use crate::support::{self, Run};

const EXTERNAL: &str = "
driver: external
nodes: 1
operations: [read]
primary: false
warm-up: 100ms
settings: { bug: [none, drops-deletions] }
start: exec sleep 600
external: { command: python3 driver.py, types: [watch] }
";

const HEALTHY: &str = "{ healthy: 2s }";
/// The partitioned node has to catch up on a history that the others have compacted.
const FAULTS: &str = "{ healthy: 2s }, \
    { faults: [{ partition: { isolate: replica } }, { admin: compact, from: 2s }], for: 4s }, \
    { healthy: 3s }, { kill: primary, for: 2s }, { healthy: 3s }";

fn run(scene: &Scene, phases: &str, target: &str, more: &[&str]) -> Run {
    let workload = format!(
        "type: watch\nclients: 2\nrate: 15/s\ncheck: [watch]\nphases: [{phases}, {{ settle: 30s }}]"
    );
    support::run(&scene.results(), &scene.file("watch.yaml", &workload), target, more)
}

#[track_caller]
fn assert_passes(run: &Run) {
    assert_eq!((run.exit, run.finding("watch").as_str()), (0, "valid"), "{}", run.story());
}

#[track_caller]
fn assert_shows(run: &Run, violation: &str) {
    assert_eq!(run.exit, 1, "{}", run.story());
    assert!(run.summary("watch").contains(violation), "{}", run.story());
}

#[test]
fn the_reference_cluster_passes_and_its_seeded_bug_fails() {
    let scene = Scene::new();
    assert_passes(&run(&scene, HEALTHY, "reference", &[]));
    let broken = run(&scene, HEALTHY, "reference", &["--set", "bug=sort-events-by-key"]);
    assert_shows(&broken, "event out of order");
}

#[test]
#[ignore = "long: make test-all"]
fn an_external_driver_passes_unless_it_drops_deletions() {
    let scene = Scene::new();
    scene.file("driver.py", include_str!("watches/driver.py"));
    let target = scene.file("external.yaml", EXTERNAL);
    assert_passes(&run(&scene, HEALTHY, &target, &[]));
    assert_shows(&run(&scene, HEALTHY, &target, &["--set", "bug=drops-deletions"]), "gap");
    for (bug, exit) in [("bug=none", 0), ("bug=drops-deletions", 1)] {
        let mut command = support::splitbrain();
        // The logs of a failed test go with the scene.
        command.args(["driver-test", &target, "--set", bug]).env("TMPDIR", scene.path());
        let output = command.output().unwrap();
        assert_eq!(output.status.code(), Some(exit), "{output:?}");
    }
}

#[test]
#[ignore = "long: make test-all"]
fn correct_stores_pass_under_a_partition_compaction_and_a_kill() {
    for target in ["reference", "etcd-3.6"] {
        let scene = Scene::new();
        let run = run(&scene, FAULTS, target, &[]);
        assert_passes(&run);
        assert!(!run.summary("watch").contains(" 0 "), "every kind of response: {}", run.story());
    }
}
