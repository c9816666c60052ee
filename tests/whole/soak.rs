//! `--soak` on the reference cluster.

use std::fs;
use std::path::Path;

use nix::sys::signal::Signal;
use serde_json::Value;

use crate::scene::{Scene, text};
use crate::support::splitbrain;

const PHASES: [&str; 4] =
    ["healthy: 1s", "{ partition: { isolate: n3 }, for: 1s }", "healthy: 1s", "settle: 10s"];

fn summary(run: &Path) -> Value {
    serde_json::from_str(&text(&run.join("summary.json"))).unwrap()
}

fn report(run: &Path, flags: &[&str]) -> Option<i32> {
    splitbrain().arg("report").arg(run).args(flags).output().unwrap().status.code()
}

#[test]
#[ignore = "long: make test-all"]
fn rounds_are_judged_during_the_run_and_an_interrupt_finishes_the_last() {
    let scene = Scene::new();
    let mut started =
        scene.start(&["run", &scene.workload(&PHASES), "--target", "reference", "--soak", "1h"]);
    started.until("the overview", |it| it.run().join("report.html").exists());
    let run = started.run();
    started
        .until("the third round", |_| text(&run.join("rounds/3/history.jsonl")).contains("healed"));
    started.signal(Signal::SIGINT);
    assert_eq!(started.end(), 2, "{}", started.stderr());
    scene.assert_nothing_is_left();
    let Value::Object(all) = summary(&run) else { panic!("not an object") };
    assert!(
        all["outcome"]["headline"].as_str().unwrap().starts_with("no violations in 0:"),
        "{all:#?}"
    );
    assert!(all["soak"]["old_keys"]["read"].as_u64() >= Some(8), "{all:#?}");
    assert!(text(&run.join("junit.xml")).contains("round 3"));

    assert!(all["soak"]["trend"]["memory"]["n1"][1].as_u64() > Some(100_000), "{all:#?}");
    for output in [started.stdout(), text(&run.join("report.html"))] {
        assert!(output.contains("Round 1 → 3: memory"), "{output}");
    }

    let second = run.join("rounds/2");
    assert!(second.join("history.jsonl.gz").exists());
    assert_eq!(report(&second, &[]), Some(0));
    assert_eq!(report(&run, &["--expect", "p50<0.001ms"]), Some(1));
    assert_eq!(report(&run, &[]), Some(2));
    fs::remove_file(second.join("old-keys.json")).unwrap();
    assert_eq!(report(&second, &[]), Some(2));
}

#[test]
fn a_limit_on_memory_sees_a_peak_that_is_gone_at_the_end() {
    let scene = Scene::new();
    let hog = format!("timeout 3 {} take-memory 300000000", crate::shared::binary().display());
    let target = format!("extends: reference\nbeside: {{ hog: 'sleep 1; {hog}; exec sleep 99' }}");
    let (workload, target) = (scene.workload(&["healthy: 6s"]), scene.file("t.yaml", &target));
    let workload = scene.file("w.yaml", &text(workload.as_ref()).replace(", convergent", ""));
    let limits = ["--expect", "memory<250MB", "--expect", "memory<2GB", "--set", "mode=single"];
    let run = crate::support::run(&scene.results(), &workload, &target, &limits);
    let reasons = run.verdict["outcome"]["reasons"].as_array().unwrap();
    assert_eq!((run.exit, reasons.len()), (1, 1), "{}", run.story());
    assert_eq!(reasons[0]["name"], "memory<250MB");
}

#[test]
#[ignore = "long: make test-all"]
fn a_failed_round_fails_the_run_and_can_be_bundled_and_pruned() {
    let scene = Scene::new();
    let flags = ["--target", "reference", "--set", "bug=stale-cache", "--soak", "10s"];
    let mut started = scene.start(&[&["run", &scene.workload(&PHASES)], &flags[..]].concat());
    assert_eq!(started.end(), 1, "{}", started.stderr());
    let (run, bundle) = (started.run().canonicalize().unwrap(), scene.path().join("bundle"));
    assert_eq!(summary(&run)["soak"]["decisive_round"], 1);
    let succeeds = |arguments: &[&str]| {
        let output =
            splitbrain().args(arguments).arg("--results").arg(scene.results()).output().unwrap();
        assert!(output.status.success(), "{output:?}");
    };
    succeeds(&["bundle", "--runs", "0", "--output", bundle.to_str().unwrap()]);
    assert!(bundle.join("history.jsonl").exists());
    // `prune` keeps what was written in the last minute.
    std::thread::sleep(std::time::Duration::from_secs(61));
    succeeds(&["prune", "--keep", "0", "--include-failures", "--yes"]);
    assert!(!run.exists());
}

#[test]
fn plan_states_the_rounds_and_where_the_data_grows() {
    let directory = tempfile::tempdir().unwrap();
    let plan = |more: &[&str]| {
        let flags = ["plan", "register", "--target", "reference", "--soak", "8h", "--round", "1h"];
        let output = splitbrain().args(flags).args(more).current_dir(&directory).output().unwrap();
        (output.status.code(), String::from_utf8([output.stdout, output.stderr].concat()).unwrap())
    };
    let (_, printed) = plan(&[]);
    for part in ["in rounds of about 35s", "`retained`", "`--data-dir`"] {
        assert!(printed.contains(part), "{printed}");
    }
    assert!(!plan(&["--data-dir", "."]).1.contains("--data-dir"));
    assert_eq!(plan(&["--data-dir", "missing"]).0, Some(254));
}
