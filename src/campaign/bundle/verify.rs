//! Runs the command line of a bundle in a copy of it, as its reader will.
//!
//! A test command reproduces its failure if it has the same exit code and the same first word in its message,
//! such as `AssertionError`. The copy runs with this user's prerequisites.

use std::fs;
use std::os::unix::fs::symlink;
use std::path::Path;

use anyhow::{Context, Result, ensure};

use super::Bundle;
use super::redact::PLACEHOLDER;
use crate::analysis::{Outcome, Status, Summary};
use crate::campaign::child_runs;
use crate::campaign::hunt::Failure;
use crate::campaign::interrupt::Interrupt;
use crate::store::RunFolder;
use crate::support::screen::say;
use crate::support::text;

#[derive(Debug, Clone, Copy)]
pub struct Verification {
    /// Of the workload, and of its control.
    runs: usize,
    reproduced: usize,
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
        let mut result =
            Verification { runs, reproduced: 0, control_passes: bundle.has_control.then_some(0) };
        let variables = &bundle.prerequisites.redacted_variables;
        let run = |name: String, flags: &[&str]| -> Result<(Outcome, RunFolder)> {
            let mut command = child_runs::command(&bundle.arguments(flags));
            command.envs(variables.iter().map(|name| (name, PLACEHOLDER)));
            let child =
                interrupt.start(command.current_dir(directory)).context("interrupted")??;
            let summary = serde_json::from_slice::<Summary>(&interrupt.wait(child)?).ok();
            ensure!(!interrupt.came(), "interrupted");
            let (outcome, folder) = summary.and_then(|it| Some((it.outcome?, it.scope.folder))).context(
                "the bundle does not run. Add missing files with `--include`. If a server needs the \
                 original password, use `--keep-secrets`",
            )?;
            say(format!(
                "splitbrain: {name} of {runs}: {}: {}",
                outcome.status.as_str(),
                text::plain(&outcome.headline)
            ));
            Ok((outcome, RunFolder::open(&directory.join(folder))?))
        };
        for number in 1..=runs {
            if let Some(passes) = &mut result.control_passes {
                let (outcome, _) = run(format!("control {number}"), &["--json", "--control"])?;
                *passes += usize::from(outcome.status == Status::Pass);
            }
            let (_, folder) = run(format!("run {number}"), &["--json"])?;
            let failures = Failure::of_run(&folder)?;
            if failures.iter().any(|it| is_repeated(failure, it)) {
                result.reproduced += 1;
            } else if let Some(other) = failures.first() {
                say(format!(
                    "splitbrain: that is another failure: {}\nIf a file is missing, add it with `--include`",
                    text::plain(&other.evidence)
                ));
            }
        }
        Ok(result)
    }

    /// Whether the failure never recurred, or a control run did not pass.
    pub fn is_doubtful(self) -> bool {
        self.runs > 0
            && (self.reproduced == 0 || self.control_passes.is_some_and(|it| it < self.runs))
    }

    pub fn sentences(self) -> String {
        if self.runs == 0 {
            return "The bundle has not been run.".into();
        }
        let runs = text::count(self.runs, "run", "runs");
        let control = match self.control_passes {
            Some(passes) => format!("The control passed in {passes} of {runs}."),
            None => "There is no control.".into(),
        };
        format!("The failure reproduced in {} of {runs}. {control}", self.reproduced)
    }
}

/// A command that lacks a file may exit with the same code as for its failed assertion.
fn is_repeated<'f>(original: &'f Failure, other: &'f Failure) -> bool {
    let kind = |failure: &'f Failure| failure.command.as_ref()?.error_kind();
    original.is_repeated_by(other) && kind(original) == kind(other)
}
