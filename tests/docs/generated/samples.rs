//! Sample outputs from the runs in tests/docs/runs. `scripts/store-sample` adds a run.
//!
//! Times in some histories are truncated to microseconds, so that they compress better.

use std::fs::{self, File};

use super::fenced;
use super::program::Program;
use crate::PROJECT;

/// Runs a command on copies of stored runs.
pub fn output(command: &str, runs: &[&str], flags: &[&str]) -> String {
    with_runs(runs).text(&[&[command], runs, flags].concat())
}

/// The program in a directory with copies of stored runs.
pub fn with_runs(runs: &[&str]) -> Program {
    let program = Program::new();
    for run in runs {
        let file = File::open(PROJECT.root.join(format!("tests/docs/runs/{run}.tar.zst")));
        let archive = ruzstd::decoding::StreamingDecoder::new(file.expect(run)).unwrap();
        tar::Archive::new(archive).unpack(program.directory().join(run)).unwrap();
    }
    program
}

/// A run's summary. Naming the outcome, such as `PASS`, keeps an update from contradicting the page's prose.
pub fn summary(run: &str, outcome: &str, flags: &[&str]) -> String {
    let program = with_runs(&[run]);
    let report = |path: &str| program.text(&[&["report", path], flags].concat());
    let mut summary = report(run);
    if summary.lines().any(|line| line.starts_with("next ")) {
        // The path of the run decides where the command wraps.
        let path = directory(&summary);
        let moved = program.directory().join(&path);
        fs::create_dir_all(moved.parent().unwrap()).unwrap();
        fs::rename(program.directory().join(run), moved).unwrap();
        summary = report(&path);
    }
    let has_outcome = summary.lines().any(|line| line.starts_with(outcome));
    assert!(has_outcome, "the outcome of {run} is not {outcome}:\n{summary}");
    // These entries would have the path of the test's copy.
    let mut has_path = false;
    let lines = summary.lines().filter(|line| {
        if !line.starts_with(' ') {
            has_path = line.starts_with("report ") || line.starts_with("reproduce ");
        }
        !has_path
    });
    fenced("text", &Vec::from_iter(lines).join("\n"))
}

/// Where a reader would have the run, by its outcome line: `FAIL  register on etcd 3.4.23: ...`.
fn directory(summary: &str) -> String {
    let outcome = summary.lines().rfind(|line| !line.starts_with(' ')).unwrap_or_default();
    match Vec::from_iter(outcome.split_whitespace())[..] {
        [_, workload, "on", target, ..] => {
            format!("results/{workload}-{}/latest", target.trim_end_matches(':'))
        }
        _ => "DIRECTORY".into(),
    }
}
