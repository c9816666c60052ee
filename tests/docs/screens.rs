//! The default summary of every stored run fits one screen, and ends with the outcome.

use std::fs;

use crate::PROJECT;
use crate::generated::samples::{output, with_runs};

#[track_caller]
fn assert_fits(summary: &str) {
    let outcome = summary.lines().rfind(|it| !it.starts_with(' ')).unwrap_or_default();
    assert!(
        ["PASS  ", "FAIL  ", "UNKNOWN  "].iter().any(|it| outcome.starts_with(it)),
        "{summary}"
    );
    let is_caveat =
        |it: &str| it.starts_with("  ~") || it.starts_with("  !") && !it.contains("busy host");
    let is_plain = outcome.starts_with("PASS") && !summary.lines().any(is_caveat);
    let rows: usize = summary.lines().map(|it| it.chars().count().div_ceil(80).max(1)).sum();
    assert!(rows <= if is_plain { 13 } else { 24 }, "{summary}");
    let has_remedy = outcome.starts_with("FAIL") && summary.contains("\nnext  ");
    assert_eq!(
        summary.contains("\nfix  "),
        outcome.starts_with("UNKNOWN") || has_remedy,
        "{summary}"
    );
}

fn names(directory: &str) -> impl Iterator<Item = String> + use<> {
    let entries = fs::read_dir(PROJECT.root.join(directory)).unwrap();
    entries.map(|it| it.unwrap().file_name().into_string().unwrap())
}

#[test]
fn an_application_fails_in_its_own_requests_and_a_store_names_its_stale_node() {
    for (run, parts) in [
        (
            "questions/is-a-retried-order-charged-once",
            ["GET /orders -> 200", "201 after 2 retries"],
        ),
        ("questions/is-my-grpc-service-linearizable", ["acknowledged w(21)", "stale reads at n"]),
    ] {
        let summary = output("report", &[run], &[]);
        assert_fits(&summary);
        let words = Vec::from_iter(summary.split_whitespace()).join(" ");
        assert!(parts.iter().all(|it| words.contains(it)), "{summary}");
        assert!(output("report", &[run], &["--quiet"]).starts_with("FAIL  "));
    }
}

#[test]
fn an_unexpected_verdict_is_marked_as_the_violation() {
    let summary = output("report", &["etcd"], &["--expect", "AP"]);
    assert_fits(&summary);
    assert!(summary.contains("✗ CAP"), "{summary}");
}

#[test]
fn a_comparison_fits_and_has_a_page() {
    let runs = ["etcd", "etcd-serializable"];
    let program = with_runs(&runs);
    let shown = program.text(&["compare", runs[0], runs[1]]);
    assert!(
        shown.lines().count() < 22 && shown.lines().all(|it| it.chars().count() <= 80),
        "{shown}"
    );
    let heads = Vec::from_iter(shown.lines().next().unwrap().split_whitespace());
    assert_eq!(heads, ["read=linearizable", "read=serializable"], "{shown}");
    for row in ["\nlost writes ", "\nwrite downtime ", "\nread latency ", "\nCAP ", "\noutcome "] {
        assert!(shown.contains(row), "{row}: {shown}");
    }
    let page = fs::read_to_string(program.directory().join("results/compare.html")).unwrap();
    assert!(page.contains("read=serializable") && page.contains("uptime"), "{page}");
}

#[test]
fn the_bundle_of_an_existing_cluster_has_the_text_and_the_page() {
    let program = with_runs(&["sentinel-url"]);
    let rejected = program.output(&["bundle", "sentinel-url", "--control", "wait=1"]);
    assert_eq!(rejected.status.code(), Some(254), "{rejected:?}");
    let output = program.output(&["bundle", "sentinel-url"]);
    assert_eq!(output.status.code(), Some(0), "{output:?}");
    let bundle = program.directory().join("bug-report");
    let issue = fs::read_to_string(bundle.join("ISSUE.md")).unwrap();
    assert!(issue.contains("an existing cluster") && issue.contains("\ndowntime   "), "{issue}");
    assert!(!issue.contains("Reproduce") && !bundle.join("workload.yaml").exists(), "{issue}");
    assert!(bundle.join("report.html").is_file());
}

#[test]
#[ignore = "long: make test-all"]
fn every_sample_fits() {
    let questions = names("tests/docs/runs/questions").map(|it| format!("questions/{it}"));
    for file in names("tests/docs/runs").filter(|it| it != "questions").chain(questions) {
        assert_fits(&output("report", &[file.trim_end_matches(".tar.zst")], &[]));
    }
}

#[test]
fn every_run_of_an_earlier_release_fits() {
    let (stored, copies) = (PROJECT.root.join("tests/compat/runs"), tempfile::tempdir().unwrap());
    let has_history = |run: &String| {
        ["history.jsonl.gz", "workloads"].iter().any(|it| stored.join(run).join(it).exists())
    };
    let runs = Vec::from_iter(names("tests/compat/runs").filter(has_history));
    assert!(!runs.is_empty());
    for run in runs {
        let copied = std::process::Command::new("cp")
            .arg("-r")
            .arg(stored.join(&run))
            .arg(copies.path())
            .status();
        assert!(copied.unwrap().success());
        assert_fits(&String::from_utf8_lossy(
            &crate::hermetic::splitbrain(copies.path(), &["report", &run]).stdout,
        ));
    }
}
