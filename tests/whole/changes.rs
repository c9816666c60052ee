//! What a run did not test as written is shown beside its outcome.

use crate::scene::{Scene, Started, text};

fn passed(scene: &Scene, workload: &str, target: &str) -> Started {
    let mut run = scene.start(&["run", &scene.file("w.yaml", workload), "--target", target]);
    assert_eq!(run.end(), 0, "{}{}", run.stdout(), run.stderr());
    run
}

/// In the summary, in its JSON and on the page.
fn assert_shown(run: &Started, words: &str) {
    let summary = Vec::from_iter(run.stdout().split_whitespace()).join(" ");
    assert!(summary.contains(words), "{words}: {summary}");
    for file in ["summary.json", "report.html"] {
        assert!(text(&run.run().join(file)).contains(words), "{words}: {file}");
    }
}

#[test]
fn a_pass_without_a_verdict_says_what_it_did_not_test() {
    let workload = "target: etcd\nset: { mode: primary-sync, colour: red }\ntype: queue\nrate: 2/s\n\
                    phases: [healthy: 2s, { partition: { isolate: leader }, for: 1s }, healthy: 2s]";
    let scene = Scene::new();
    let run = passed(&scene, workload, "reference");
    for words in ["has no such setting", "is emulated", "no other leader was observed"] {
        assert_shown(&run, words);
    }
    assert!(run.stdout().contains("not measured: a partition of 1s"), "{}", run.stdout());
}

#[test]
#[ignore = "long: make test-all"]
fn a_stop_that_became_a_kill_is_listed() {
    let scene = Scene::new();
    let start = "exec {self} reference-node";
    let target = scene.target(&[(start, &format!("trap '' TERM; sleep 99 & {start}"))]);
    let workload = "type: register\nphases: [healthy: 2s, { stop: n2, for: 1s }, healthy: 3s]";
    assert_shown(&passed(&scene, workload, &target), "became a kill");
}
