//! The default summary of every stored run fits one screen, and ends with the outcome.

use std::fs;
use std::path::Path;

use serde_json::Value;

use crate::PROJECT;
use crate::generated::program::Program;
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
    assert_eq!(summary.contains("\ncause  "), outcome.starts_with("FAIL"), "{summary}");
    assert_eq!(summary.contains("\nfix  "), !outcome.starts_with("PASS"), "{summary}");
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

/// The words of the summary, the details and the page, and the JSON.
fn outputs(run: &str, flags: &[&str]) -> ([String; 3], Value) {
    let program = with_runs(&[run]);
    let report = |more: &[&str]| program.text(&[&["report", run], flags, more].concat());
    let read = |name| fs::read_to_string(program.directory().join(run).join(name)).unwrap();
    let texts = [report(&[]), report(&["-v"]), read("report.html")];
    let words = texts.map(|it| Vec::from_iter(it.split_whitespace()).join(" "));
    (words, serde_json::from_str(&read("summary.json")).unwrap())
}

#[test]
fn convergent_is_marked_as_violated_only_if_the_replicas_differ() {
    for (run, agree) in [("sentinel", true), ("divergence", false)] {
        let (texts, json) = outputs(run, &[]);
        assert_eq!(json["replicas"]["agree"], agree);
        let reasons = json["outcome"]["reasons"].as_array().unwrap();
        assert!(reasons.iter().any(|it| it["name"] == "convergent"), "{reasons:?}");
        for text in &texts {
            assert_eq!(text.contains("✓ replicas agree"), agree, "{run}");
            assert_eq!(text.contains("✗ convergent"), !agree, "{run}");
            assert!(!agree || !text.contains("convergent violated"), "{run}");
        }
        let lost = json["metrics"]["loss"]["writes"].to_string();
        assert_eq!(texts[0].matches(&format!("at least {lost} of ")).count(), 1, "{}", texts[0]);
        assert!(texts[0].contains("; loss window ≥ "), "{}", texts[0]);
    }
}

#[test]
fn the_downtime_is_one_figure_in_every_output() {
    let (texts, json) = outputs("downtime", &["--expect", "downtime<1h"]);
    let seconds = json["metrics"]["downtime"]["seconds"].as_f64().unwrap();
    let limit = json["limits"].as_array().unwrap().iter().find(|it| it["limit"] == "downtime<1h");
    assert!(limit.unwrap()["measured"].as_str().unwrap().starts_with(&format!("{seconds:.2} s")));
    for text in texts {
        assert!(text.contains(&format!("no node served reads or writes for {seconds:.1} s")));
    }
    let program = with_runs(&["downtime"]);
    program.text(&["report", "downtime"]);
    let junit = fs::read_to_string(program.directory().join("downtime/junit.xml")).unwrap();
    let property = format!("name=\"metrics.downtime.seconds\" value=\"{seconds}\"");
    assert!(junit.contains(&property), "{junit}");
}

#[test]
fn the_workloads_of_the_readme_plan_without_a_note() {
    let blocks = &PROJECT.pages[Path::new("README.md")].blocks;
    let texts = |language: &'static str| {
        let own = blocks.iter().filter(move |it| it.language == language);
        own.map(|block| String::from_iter(block.lines.iter().map(|(_, it)| format!("{it}\n"))))
    };
    let program = Program::new();
    let files = texts("yaml").chain(texts("python"));
    for (name, text) in ["leader.yaml", "likes.yaml", "likes.py"].iter().zip(files) {
        fs::write(program.directory().join(name), text).unwrap();
    }
    for line in ["register --target redis-sentinel", "leader.yaml --target etcd", "likes.yaml"] {
        let plan = program.text(&Vec::from_iter(["plan"].into_iter().chain(line.split(' '))));
        assert!(!plan.contains("Changed from") && !plan.contains("warning"), "{line}: {plan}");
    }
}

#[test]
fn the_cause_is_the_same_in_every_output() {
    for (run, party) in
        [("sentinel", "setting"), ("questions/is-my-grpc-service-linearizable", "undetermined")]
    {
        let ([brief, full, page], json) = outputs(run, &[]);
        let cause = &json["outcome"]["cause"];
        assert_eq!(cause["party"], party, "{cause}");
        let program = with_runs(&[run]);
        program.text(&["report", run]);
        let junit = fs::read_to_string(program.directory().join(run).join("junit.xml")).unwrap();
        let text = cause["text"].as_str().unwrap();
        assert!([&brief, &full, &junit].iter().all(|it| it.contains(text)), "{text}: {brief}");
        assert!(junit.contains(&format!("fix: {}", cause["fix"].as_str().unwrap())), "{junit}");
        assert!(page.contains("<b>Cause</b>"));
    }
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
#[ignore = "long: make test-all"]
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
