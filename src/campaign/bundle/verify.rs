//! Runs the command line of a bundle in a copy of it, as its reader will.
//!
//! A test command reproduces its failure if it has the same exit code and the same first word in its message,
//! such as `AssertionError`. The copy runs with this user's prerequisites.

use std::fs;
use std::os::unix::fs::symlink;
use std::path::Path;

use anyhow::{Context, Result, ensure};
use splitbrain_analysis::Status;
use splitbrain_store::RunFolder;
use splitbrain_support::screen::say;
use splitbrain_support::text;

use super::Bundle;
use super::redact::PLACEHOLDER;
use crate::batch::{Batch, BatchRun};
use crate::child_runs;
use crate::hunt::Failure;
use crate::interrupt::Interrupt;
use crate::rate::Rate;

#[derive(Debug, Clone, Copy)]
pub struct Verification {
    /// The control has as many runs.
    pub(super) rate: Rate,
    /// `None` without a control.
    control_passes: Option<usize>,
}

impl Verification {
    /// Keeps the copy and its runs in `directory`, which is absolute.
    ///
    /// # Errors
    /// If a run has no outcome, or is interrupted.
    pub fn measure(
        bundle: &Bundle,
        failure: &Failure,
        runs: usize,
        directory: &Path,
    ) -> Result<Verification> {
        let interrupt = Interrupt::listen()?;
        let redacted = &bundle.prerequisites.redacted_files;
        bundle.files.write(directory)?;
        for link in bundle.prerequisites.links().filter(|it| !redacted.by_path.contains_key(&it.to))
        {
            let path = directory.join(&link.to);
            fs::create_dir_all(path.parent().unwrap_or(directory))?;
            symlink(&link.from, path)?;
        }
        let result = redacted
            .write(directory)
            .and_then(|()| Verification::repeat(bundle, failure, runs, directory, &interrupt));
        // Their other secrets must not stay in the results. A failed write leaves some files missing.
        for path in redacted.by_path.keys() {
            let _ = fs::remove_file(directory.join(path));
        }
        result
    }

    /// Runs the copy in `directory`.
    fn repeat(
        bundle: &Bundle,
        failure: &Failure,
        runs: usize,
        directory: &Path,
        interrupt: &Interrupt,
    ) -> Result<Verification> {
        let mut result = Verification { rate: Rate::default(), control_passes: None };
        if runs == 0 {
            return Ok(result);
        }
        let variables = &bundle.prerequisites.redacted_variables;
        let play = |name: &str, flags: &[&str]| -> Result<Vec<BatchRun>> {
            say(format!("splitbrain: running the {name}"));
            let arguments =
                bundle.arguments(&[&["--json", "--times", &runs.to_string()], flags].concat());
            let mut command = child_runs::command(&arguments);
            command.envs(variables.iter().map(|name| (name, PLACEHOLDER)));
            let child =
                interrupt.start(command.current_dir(directory)).context("interrupted")??;
            let batch = serde_json::from_slice::<Batch>(&interrupt.wait(child)?).ok();
            ensure!(!interrupt.came(), "interrupted");
            batch.filter(|it| !it.has_error()).map(|it| it.runs).context(
                "the bundle does not run. Add missing files with `--include`. If a server needs a \
                 value that was replaced, use `--keep-secrets`",
            )
        };
        if bundle.has_control {
            let controls = play("control", &["--control"])?;
            result.control_passes =
                Some(controls.iter().filter(|it| it.outcome.status == Status::Pass).count());
        }
        for run in play("bundle", &[])?.into_iter().filter_map(|run| run.directory) {
            let failures = Failure::of_run(&RunFolder::open(&directory.join(run))?)?;
            let has_recurred = failures.iter().any(|it| failure.recurs_as(it));
            result.rate.record(has_recurred);
            if let Some(other) = failures.first().filter(|_| !has_recurred) {
                say(format!(
                    "splitbrain: a run had another failure: {}\nIf a file is missing, add it with `--include`",
                    text::plain(&other.evidence)
                ));
            }
        }
        Ok(result)
    }

    /// Whether the failure never recurred, or a control run did not pass.
    pub fn is_doubtful(self) -> bool {
        let Rate { failed, runs } = self.rate;
        runs > 0 && (failed == 0 || self.control_passes.is_some_and(|it| it < runs))
    }

    pub fn sentences(self) -> String {
        if self.rate.runs == 0 {
            return "The bundle has not been run.".into();
        }
        let runs = text::count(self.rate.runs, "run", "runs");
        let control = match self.control_passes {
            Some(passes) => format!("The control passed in {passes} of {runs}."),
            None => "There is no control.".into(),
        };
        format!(
            "The failure reproduced in {} of {runs}. {control} {}.",
            self.rate.failed,
            self.rate.advice()
        )
    }
}
