//! The CRDT libraries keep every edit, and their control does not.

use crate::scene::Scene;
use crate::support::{Run, run};

/// A partition, and a crash of every node.
fn edit(scene: &Scene, data_type: &str, check: &str, setting: &str, settle: &str) -> Run {
    let workload = format!(
        "type: {data_type}\nkeys: 2\nclients: 2\nrate: 10/s\ntimeout: 5s\n\
         check: [{check}, convergent, durable]\n\
         phases: [{{ healthy: 1s }}, {{ partition: {{ isolate: n2 }}, for: 3s }},\n  \
         {{ kill: all, for: 1s }}, {{ healthy: 3s }}, {{ settle: {settle} }}]"
    );
    run(&scene.results(), &scene.file("edits.yaml", &workload), "crdt", &["--set", setting])
}

fn assert_passes(data_type: &str, check: &str, setting: &str) {
    let scene = Scene::new();
    let run = edit(&scene, data_type, check, setting, "30s");
    assert_eq!((run.exit, &*run.finding(check)), (0, "valid"), "{setting}: {}", run.story());
}

#[test]
#[ignore = "long: make test-all"]
fn yjs_merges_text_after_a_partition_and_a_crash() {
    assert_passes("text", "text", "library=yjs");
}

#[test]
#[ignore = "long: make test-all"]
fn keeping_the_last_written_document_loses_edits() {
    let scene = Scene::new();
    let run = edit(&scene, "text", "text", "merge=last-write", "3s");
    assert_eq!((run.exit, &*run.finding("text")), (1, "invalid"), "{}", run.story());
}

#[test]
#[ignore = "long: make test-all"]
fn both_libraries_merge_text_and_sets() {
    assert_passes("text", "text", "library=automerge");
    assert_passes("set", "set-full", "library=automerge");
    assert_passes("set", "set-full", "library=yjs");
}
