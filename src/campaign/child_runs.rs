//! Runs as child processes. The [`Pool`] starts and follows them.
//!
//! Every run enters a sandbox of its own, which a process can do only once.

use std::ffi::OsString;
use std::fmt;
use std::fs::File;
use std::io::{self, Seek, Write};
use std::os::unix::process::CommandExt;
use std::path::PathBuf;
use std::process::{Command, Stdio};

use nix::sys::memfd::{MFdFlags, memfd_create};
use serde::{Deserialize, Serialize};

use super::hunt::Symptom;
use super::interrupt::Interrupt;
use super::pool::{AtOnce, Event, Pool};
use crate::analysis::Summary;
use crate::plan::plan_file;
use crate::spec::RunSpec;
use crate::spec::command::UserCommand;

/// With more runs than this only those that are up have a bar.
const SCREENFUL: usize = 20;

/// A run that ended without a verdict is repeated so many times.
pub const REPEATS: usize = 2;

/// A run that is to be made.
#[derive(Debug, Clone)]
pub struct ChildRun {
    /// What its bar is called.
    pub name: String,
    pub plan: RunSpec,
    /// Where its results are kept.
    pub results: PathBuf,
}

pub type Outcome = Result<Summary, RunError>;

/// What a run of a suite would have printed. The child sends it, so that the parent need not judge again.
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct Digest {
    /// The lines above the outcome.
    pub body: Vec<String>,
    pub caveats: Vec<String>,
    /// Only for the replay of a finding, which can also fail through another bug.
    pub symptoms: Vec<Symptom>,
}

/// Why a run has no verdict.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct RunError {
    /// Its first line is a summary.
    pub reason: String,
    /// `None` if the run did not start.
    pub directory: Option<String>,
}

impl RunError {
    pub fn new(reason: impl fmt::Display) -> RunError {
        RunError { reason: reason.to_string(), directory: None }
    }
}

impl fmt::Display for RunError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.reason.trim_end())?;
        self.directory
            .iter()
            .try_for_each(|directory| write!(f, "\nthe recording is in {directory}"))
    }
}

/// Makes all runs, `at_once` at a time; the outcomes are in their order, `None` for a run that an
/// interrupt ended or kept from being made. `ended` is told of each of the others as soon as it has
/// ended, while bars are out of the way.
pub fn play(
    runs: &[ChildRun],
    at_once: usize,
    interrupt: &Interrupt,
    ended: &dyn Fn(&ChildRun, &Outcome),
) -> Vec<Option<Outcome>> {
    // The caller has chosen the number, so the runs start without waiting for room.
    let mut pool = Pool::new(AtOnce::ONE, interrupt);
    let bars: Vec<_> =
        runs.iter().filter(|_| runs.len() <= SCREENFUL).map(|it| pool.bar(it)).collect();
    let (mut waiting, mut outcomes) = (runs.iter().enumerate(), vec![None; runs.len()]);
    loop {
        for (number, run) in waiting.by_ref().take(at_once.max(1) - pool.running()) {
            let bar = bars.get(number).cloned().unwrap_or_else(|| pool.bar(run));
            pool.start_on(bar, number, run);
        }
        let Some(event) = pool.next(false) else { return outcomes };
        let Event::Ended(number, finished) = event else { continue };
        let outcome = (!finished.was_stopped).then_some(finished.outcome);
        if let Some(bar) = bars.get(number) {
            bar.finish_with_message(match &outcome {
                Some(Ok(summary)) => summary.behaviour().to_string(),
                Some(Err(_)) => "failed".into(),
                None => "interrupted".into(),
            });
        }
        if let Some(outcome) = &outcome {
            pool.bars().suspend(|| ended(&runs[number], outcome));
        }
        outcomes[number] = outcome;
    }
}

impl ChildRun {
    /// The child process, with the plan on its standard input and both outputs piped.
    pub fn command(&self, flags: &[OsString]) -> io::Result<Command> {
        // A large plan would block a pipe.
        let mut plan = File::from(memfd_create("plan", MFdFlags::MFD_CLOEXEC)?);
        plan.write_all(plan_file::to_yaml(&self.plan).map_err(io::Error::other)?.as_bytes())?;
        plan.rewind()?;
        let mut command = command(&["child-run".into(), "--results".into()]);
        command.arg(&self.results).args(flags);
        command.args(self.plan.command.iter().flat_map(UserCommand::words));
        command.stdin(plan).stderr(Stdio::piped());
        Ok(command)
    }
}

/// This program as a child process, with its standard output piped.
pub fn command(words: &[String]) -> Command {
    let mut command = Command::new("/proc/self/exe");
    command
        .args(words)
        // An interrupt from the terminal is for us, who pass it on once.
        .process_group(0)
        .stdin(Stdio::null())
        .stdout(Stdio::piped());
    crate::support::orphans::kill_with_parent(&mut command);
    command
}
