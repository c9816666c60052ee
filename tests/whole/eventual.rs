//! Eventually consistent stores: agreement, invented values, discarded writes and the time to agreement.

use crate::scene::{Scene, text};
use crate::support::{Run, run, run_until_decided, splitbrain};

const STORE: &str = "tests/whole/eventual/store.yaml";

/// The last healthy phase overwrites both keys.
fn workload(scene: &Scene, fields: &str) -> String {
    let common = "type: register\noperations: { read: 1, write: 1 }\nkeys: 2\nclients: 2\nrate: 20/s\n\
                  phases: [healthy: 500ms, { partition: { isolate: n3 }, for: 1s }, healthy: 2s, settle: 1s]";
    scene.file("workload.yaml", &format!("{common}\n{fields}\n"))
}

fn store(scene: &Scene, behaviour: &str, fields: &str) -> Run {
    run(
        &scene.results(),
        &workload(scene, fields),
        STORE,
        &["--set", &format!("behaviour={behaviour}")],
    )
}

/// The exit code, and the summary in one line.
fn report(run: &Run, flags: &[&str]) -> (i32, String) {
    let output = splitbrain().arg("report").arg(&run.folder).args(flags).output().unwrap();
    let summary = String::from_utf8_lossy(&output.stdout);
    (output.status.code().unwrap(), summary.split_whitespace().collect::<Vec<_>>().join(" "))
}

#[test]
fn a_correct_store_agrees_before_the_last_healthy_phase_ends() {
    let scene = Scene::new();
    let run =
        store(&scene, "correct", "assume: AP\ncheck: [linearizable, eventual: { within: 1900ms }]");
    let (exit, summary) = report(&run, &[]);
    assert_eq!(exit, 0, "{summary}");
    for part in
        ["~ linearizable", "✓ agreed", "clients of all nodes read the same", "were not inspected"]
    {
        assert!(summary.contains(part), "{part}: {summary}");
    }
    let page = text(&run.folder.join("report.html"));
    assert!(!summary.contains('✗') && !page.contains('✗'), "{summary}");
    assert!(page.contains("keys written on both sides") && page.contains("id=\"replicas\""));
    assert_eq!(run.verdict["ladder"]["eventual"], "not-refuted");
}

#[test]
fn overwritten_divergence_fails_unless_it_is_declared() {
    let scene = Scene::new();
    let run = store(&scene, "gives-up", "assume: AP\ncheck: [linearizable, convergent, durable]");
    let (exit, summary) = report(&run, &[]);
    assert_eq!((run.exit, exit), (1, 1), "{summary}");
    let headline = run.verdict["outcome"]["headline"].as_str().unwrap();
    assert!(
        headline.starts_with("replicas diverged") && headline.contains("n3 differs"),
        "{headline}"
    );
    assert!(summary.contains("`--diverges`"), "{summary}");
    assert!(summary.contains("may have returned another node's data"), "{summary}");
    assert!(text(&run.folder.join("report.html")).contains("diverged keys"));
    for (flag, exit) in [("--diverges", 0), ("--diverges=partition", 0), ("--diverges=kill", 1)] {
        assert_eq!(report(&run, &[flag]).0, exit, "{flag}");
    }
    assert_eq!(report(&run, &["--diverges", "--expect", "agreed<1s"]).0, 1);
}

#[test]
#[ignore = "long: make test-all"]
fn check_finds_a_divergence_that_a_later_fault_repaired() {
    let scene = Scene::new();
    let workload = scene.file(
        "workload.yaml",
        "type: register\noperations: { read: 1, write: 1 }\nkeys: 2\nrate: 10/s\ncheck: [eventual]\n\
         phases: [healthy: 1s, { partition: { isolate: n3 }, for: 1s }, healthy: 5s, \
         { kill: n3, for: 500ms }, healthy: 1s, settle: 1s]",
    );
    let run = run(&scene.results(), &workload, STORE, &["--set", "behaviour=resyncs"]);
    assert_eq!(run.exit, 1, "{}", run.story());
    let history = run.folder.join("history.jsonl");
    let output = splitbrain().arg("check").arg(history).arg("--model=eventual").output().unwrap();
    let printed = String::from_utf8_lossy(&output.stdout);
    assert!(output.status.code() == Some(1) && printed.contains("after fault 1"), "{printed}");
}

#[test]
fn nothing_excuses_an_invented_value() {
    let scene = Scene::new();
    let run = store(&scene, "garbles", "assume: AP\ndiverges: true\ncheck: [eventual]");
    assert_eq!(run.exit, 1, "{}", run.story());
    assert_eq!(run.verdict["outcome"]["label"], "invented values");
}

#[test]
fn late_data_gets_the_targets_repair_time() {
    let scene = Scene::new();
    let run = store(&scene, "delayed", "check: [convergent]");
    assert_eq!(run.exit, 0, "{}", run.story());
}

#[test]
fn agreement_that_only_reads_brought_is_a_warning() {
    let scene = Scene::new();
    let (exit, summary) = report(&store(&scene, "read-repair", "check: [eventual]"), &[]);
    assert!(exit == 0 && summary.contains("only reads brought agreement"), "{summary}");
}

#[test]
fn an_expected_verdict_excuses_discarded_writes_but_no_divergence() {
    let scene = Scene::new();
    let workload = scene.file(
        "ap.yaml",
        "type: register\noperations: { read: 1, write: 1 }\nrate: 50/s\nexpect: AP\n\
         phases: [healthy: 1s, { partition: { isolate: n3 }, for: 8s }, healthy: 1s, settle: 3s]",
    );
    for (bug, exit) in [("bug=none", 0), ("bug=drop-hint", 1)] {
        let settings = ["--set", "mode=gossip-lww", "--set", bug];
        let run = run_until_decided(&scene.results(), &workload, "reference", &settings);
        assert_eq!((run.kind(), run.exit), ("AP", exit), "{}", run.story());
        assert_eq!(run.verdict["replicas"]["agree"], exit == 0);
    }
}

#[test]
fn a_weaker_model_is_not_excused() {
    let scene = Scene::new();
    let run = store(&scene, "delayed", "assume: AP\ncheck: [linearizable, read-your-writes]");
    assert_eq!(run.exit, 1, "{}", run.story());
    assert_eq!(run.verdict["outcome"]["reasons"][0]["name"], "read-your-writes");
}

#[test]
#[ignore = "long: make test-all"]
fn hunts_and_audits_that_expect_ap_find_dropped_hints_and_pass_the_correct_store() {
    for command in [&["hunt", "--for", "3m", "--no-shrink"][..], &["audit"]] {
        for (bug, exit) in [("bug=none", 0), ("bug=drop-hint", 1)] {
            let scene = Scene::new();
            let mut campaign = splitbrain();
            campaign.args(command).args([
                "-t",
                "reference",
                "--set",
                "mode=gossip-lww",
                "--set",
                bug,
            ]);
            let output = campaign
                .args(["--expect", "AP", "--results"])
                .arg(scene.results())
                .output()
                .unwrap();
            let summary = String::from_utf8_lossy(&output.stdout);
            assert_eq!(
                (output.status.code(), summary.contains("disagree")),
                (Some(exit), exit == 1),
                "{summary}"
            );
        }
    }
}

#[test]
fn plan_shows_the_extended_settle_phase_and_rejects_wrong_fields() {
    let scene = Scene::new();
    for (fields, target, exit, expected) in [
        ("", &[STORE, "--set", "behaviour=delayed"][..], 0, "<= 11s settle"),
        ("", &["etcd", "--attach", "127.0.0.1:1,127.0.0.1:2,127.0.0.1:3"], 0, "<= 31s settle"),
        ("expect: neither", &["reference", "--set", "mode=quorum"], 0, "may diverge by design"),
        ("diverges: [kill, partition]", &[STORE], 0, "may diverge by design"),
        ("diverges: [partiton]", &[STORE], 254, "did you mean `partition`?"),
        ("assume: CP", &[STORE], 254, "use AP, mixed or neither"),
        ("assume: AP\npromise: no stale read", &[STORE], 254, "checks an invariant"),
        ("check: [convergent: { within: 5s }]", &[STORE], 0, "agreed<=5s"),
        ("check: [available: 99%]", &[STORE], 0, "available>=99%"),
        ("expect: converge<5s", &[STORE], 0, "agreed<5s"),
        ("expect: [convergent: { within: 5s }]", &[STORE], 0, "agreed<=5s"),
    ] {
        let output = splitbrain()
            .args(["plan", &workload(&scene, fields), "--target"])
            .args(target)
            .output()
            .unwrap();
        let words = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
        let words = words.split_whitespace().collect::<Vec<_>>().join(" ");
        assert!(
            output.status.code() == Some(exit) && words.contains(expected),
            "{fields}: {words}"
        );
    }
}
