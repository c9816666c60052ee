//! `admin` faults, `value-size` and `preload`.

use crate::scene::{Scene, faults, text, workload};
use crate::support;

/// One phase for each operation, with these further fields.
fn operations(scene: &Scene, names: &str, fields: &str) -> String {
    let phase = |name| format!("{{ admin: {name}, for: 1s }}");
    let faults: Vec<String> = names.split(' ').map(phase).collect();
    let faults = faults.iter().map(String::as_str);
    let phases: Vec<&str> =
        ["healthy: 1s"].into_iter().chain(faults).chain(["settle: 20s"]).collect();
    scene.file("admin.yaml", &(workload(&phases).replace("50/s", "10/s") + fields))
}

#[test]
fn the_reference_cluster_runs_every_operation_on_large_values() {
    let scene = Scene::new();
    let names = "transfer-leader snapshot compact defragment";
    let workload = operations(&scene, names, "value-size: 2KiB\npreload: 20\n");
    let run = support::run(&scene.results(), &workload, "reference", &["--set", "log=requests"]);
    assert_eq!(run.exit, 0, "{}", run.story());
    let faults = faults(&run.folder);
    assert_eq!(faults.len(), 4);
    assert!(faults[0]["seen"].as_str().unwrap().starts_with("leadership moved"), "{}", faults[0]);

    let logs = ["n1", "n2", "n3"].map(|node| run.log_of(node)).concat();
    for key in ["k1", "preload-20"] {
        let write = logs.lines().find(|line| line.contains(&format!("write {key} "))).expect(key);
        assert!(write.len() > 2048, "{write}");
    }
    assert!(text(&run.folder.join("history.jsonl")).lines().all(|line| line.len() < 1000));
    scene.assert_nothing_is_left();
}

#[test]
fn a_refused_command_makes_the_run_unknown() {
    let scene = Scene::new();
    let target =
        scene.target(&[("{self} reference-admin --at {ip}:8000 snapshot", "echo busy; exit 3")]);
    let workload = operations(&scene, "snapshot", "");
    let run = support::run(&scene.results(), &workload, &target, &[]);
    assert_eq!(run.exit, 2, "{}", run.story());
    let unverified = &faults(&run.folder)[0]["effect"]["unverified"];
    assert_eq!(unverified["reason"], "no-admin-effect");
    assert!(unverified["detail"].as_str().unwrap().ends_with("busy"), "{unverified}");
}

#[test]
#[ignore = "long: make test-all"]
fn the_operations_of_real_databases_are_verified() {
    for (target, names) in [
        ("etcd", "transfer-leader snapshot compact defragment"),
        ("rqlite", "transfer-leader snapshot compact defragment"),
        ("consul", "transfer-leader snapshot"),
        ("redis", "transfer-leader snapshot compact"),
        ("redis-sentinel", "transfer-leader snapshot compact"),
        ("postgres", "snapshot compact defragment"),
        ("mariadb", "defragment"),
    ] {
        if support::is_skipped(target) {
            continue;
        }
        let scene = Scene::new();
        let workload = operations(&scene, names, "value-size: 1KiB\n");
        let run = support::run(&scene.results(), &workload, target, &[]);
        let faults = faults(&run.folder);
        assert_eq!(faults.len(), names.split(' ').count(), "{target}: {}", run.story());
        assert!(faults.iter().all(|fault| fault["effect"].is_null()), "{target}: {faults:?}");
    }
}

#[test]
#[ignore = "long: make test-all"]
fn a_store_that_truncates_large_values_fails() {
    let scene = Scene::new();
    let store = include_str!("../../examples/tutorial/store.py");
    scene.file("store.py", &store.replace("data[key] = value", "data[key] = value[:500]"));
    let target = scene.file("store.yaml", include_str!("../../examples/tutorial/store.yaml"));
    for (size, exit) in [("500B", 0), ("501B", 1)] {
        let phases = workload(&["healthy: 3s", "settle: 10s"]).replace(", cas: 2", "");
        let workload = scene.file("w.yaml", &format!("{phases}value-size: {size}\n"));
        let run = support::run(&scene.results(), &workload, &target, &[]);
        assert_eq!(run.exit, exit, "{}", run.story());
    }
}
