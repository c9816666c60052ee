//! Sample outputs from the runs in tests/docs/runs. `scripts/store-sample` adds a run.
//!
//! Times in some histories are truncated to microseconds, so that they compress better.

use std::fs::File;

use super::fenced;
use super::program::Program;
use crate::PROJECT;

/// Selects the first paragraph of a summary, whatever the outcome.
pub const HEADLINE: &str = "";

/// Runs a command on copies of stored runs.
fn output(command: &str, runs: &[&str], flags: &[&str]) -> String {
    let program = Program::new();
    for run in runs {
        let file = File::open(PROJECT.root.join(format!("tests/docs/runs/{run}.tar.zst")));
        let archive = ruzstd::decoding::StreamingDecoder::new(file.expect(run)).unwrap();
        tar::Archive::new(archive).unpack(program.directory().join(run)).unwrap();
    }
    program.text(&[&[command], runs, flags].concat())
}

/// The paragraphs of a run's summary that begin with these words, where `checks` stands for the list of checks.
/// Naming the outcome, such as `PASS`, keeps an update from contradicting the page's prose. Flags go to `report`.
pub fn report(run: &str, words: &[&str]) -> String {
    let (flags, beginnings): (Vec<&str>, Vec<&str>) =
        words.iter().partition(|it| it.starts_with("--"));
    let summary = output("report", &[run], &flags);
    let paragraph = |beginning: &&str| {
        let prefix = if *beginning == "checks" { "  " } else { beginning };
        let found = summary.split("\n\n").find(|it| it.starts_with(prefix));
        found.unwrap_or_else(|| panic!("{run} has no paragraph `{beginning}`:\n{summary}"))
    };
    fenced("text", &Vec::from_iter(beginnings.iter().map(paragraph)).join("\n\n"))
}

pub fn compare(before: &str, after: &str) -> String {
    fenced("text", &output("compare", &[before, after], &[]))
}
