//! Runs as processes of their own, several at once, with a bar for each.
//!
//! Every `splitbrain run` enters a sandbox of its own, which a process can do only once.

use std::collections::VecDeque;
use std::io::{BufRead, BufReader};
use std::os::unix::process::CommandExt;
use std::path::PathBuf;
use std::process::{ChildStderr, Command, Stdio};
use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

use indicatif::{MultiProgress, ProgressBar, ProgressDrawTarget};
use nix::errno::Errno;
use nix::sys::prctl::set_pdeathsig;
use nix::sys::signal::Signal;
use nix::unistd::Pid;
use splitbrain_checkers::verdict::Kind;

use crate::analysis::Summary;
use crate::campaign::interrupt::Interrupt;
use crate::plan;
use crate::spec::RunRequest;
use crate::spec::command::UserCommand;
use crate::support::progress::{self, Update};
use crate::support::screen::shows_progress;

/// With more runs than this only those that are up have a bar.
const SCREENFUL: usize = 20;

/// A run that ended without a verdict is repeated so many times.
pub const REPEATS: usize = 2;

/// A run that is to be made.
#[derive(Debug, Clone)]
pub struct ChildRun {
    /// What its bar is called.
    pub name: String,
    pub request: RunRequest,
    pub command: Option<UserCommand>,
    /// Verdicts that would be right; if there are none its exit code says only what was refuted.
    pub expect: Vec<Kind>,
    /// Where its results are kept.
    pub results: PathBuf,
}

/// What a run came to, or all that it said instead.
pub type Outcome = Result<Summary, String>;

/// Makes all runs, `at_once` at a time; the outcomes are in their order, `None` for a run that an
/// interrupt ended or kept from being made. `ended` is told of each of the others as soon as it has
/// ended, while bars are out of the way.
pub fn play(
    runs: &[ChildRun],
    at_once: usize,
    interrupt: &Interrupt,
    ended: &(dyn Fn(&ChildRun, &Outcome) + Sync),
) -> Vec<Option<Outcome>> {
    play_timed(runs, at_once, interrupt, None, &|position, outcome, _| {
        ended(&runs[position], outcome)
    })
}

/// A line above the bars of the runs.
pub struct Status<'a> {
    pub bar: &'a ProgressBar,
    /// Its message, which is renewed whenever a run has ended.
    pub text: &'a (dyn Fn() -> String + Sync),
}

/// [`play`] with a status line. `ended` gets the position of the run and its duration.
pub fn play_timed(
    runs: &[ChildRun],
    at_once: usize,
    interrupt: &Interrupt,
    status: Option<Status<'_>>,
    ended: &(dyn Fn(usize, &Outcome, Duration) + Sync),
) -> Vec<Option<Outcome>> {
    let bars = MultiProgress::new();
    if !shows_progress() {
        bars.set_draw_target(ProgressDrawTarget::hidden());
    }
    let show_status = || status.iter().for_each(|status| status.bar.set_message((status.text)()));
    if let Some(status) = &status {
        bars.add(status.bar.clone()).enable_steady_tick(Duration::from_secs(1));
    }
    show_status();
    // With a status line, `ended` prints the results, so finished bars would repeat them.
    let all_fit = runs.len() <= SCREENFUL && status.is_none();
    let waiting = runs.iter().enumerate();
    let waiting: Mutex<VecDeque<(usize, &ChildRun, Option<ProgressBar>)>> =
        Mutex::new(waiting.map(|(at, run)| (at, run, all_fit.then(|| bar(&bars, run)))).collect());
    let next = || waiting.lock().unwrap_or_else(PoisonError::into_inner).pop_front();
    let worker = || {
        let mut outcomes = Vec::new();
        while let Some((position, run, its_bar)) = next() {
            let bar = its_bar.unwrap_or_else(|| bar(&bars, run));
            let started = Instant::now();
            let outcome = run.play(&bar, interrupt);
            match &outcome {
                _ if !all_fit => bar.finish_and_clear(),
                Some(Ok(summary)) => bar.finish_with_message(summary.behaviour().to_string()),
                Some(Err(_)) => bar.finish_with_message("failed"),
                None => bar.finish_with_message("interrupted"),
            }
            if let Some(outcome) = &outcome {
                bars.suspend(|| ended(position, outcome, started.elapsed()));
                show_status();
            }
            outcomes.push((position, outcome));
        }
        outcomes
    };
    let mut outcomes: Vec<(usize, Option<Outcome>)> = std::thread::scope(|scope| {
        let workers: Vec<_> =
            (0..at_once.clamp(1, runs.len().max(1))).map(|_| scope.spawn(worker)).collect();
        workers.into_iter().flat_map(|worker| worker.join().unwrap_or_default()).collect()
    });
    status.iter().for_each(|status| status.bar.finish_and_clear());
    if shows_progress() {
        // Nothing is lost if the bars stay.
        let _ = bars.clear();
    }
    outcomes.sort_by_key(|(position, _)| *position);
    outcomes.into_iter().map(|(_, outcome)| outcome).collect()
}

fn bar(bars: &MultiProgress, run: &ChildRun) -> ProgressBar {
    let bar = bars.add(progress::bar());
    bar.set_prefix(run.name.clone());
    bar.set_message("waiting");
    bar
}

impl ChildRun {
    /// Its arguments, without the user's command.
    pub fn words(&self) -> Vec<String> {
        let mut words = self.request.words();
        for kind in &self.expect {
            words.extend(["--expect".to_string(), plan::word(*kind)]);
        }
        words.extend(["--results".to_string(), self.results.to_string_lossy().into_owned()]);
        words
    }

    /// `None` if an interrupt came before it had ended.
    fn play(&self, bar: &ProgressBar, interrupt: &Interrupt) -> Option<Outcome> {
        let mut command = command(&self.words());
        command.args(["--json", "--progress-json"]).stderr(Stdio::piped());
        command.args(self.command.iter().flat_map(UserCommand::words));
        let outcome = interrupt.start(&mut command)?.and_then(|mut child| {
            let said = child.stderr.take().map(|stderr| follow(stderr, bar)).unwrap_or_default();
            let printed = interrupt.wait(child)?;
            Ok(serde_json::from_slice::<Summary>(&printed).map_err(|_| said))
        });
        let outcome = outcome.unwrap_or_else(|error| Err(error.to_string()));
        let is_whole = outcome.as_ref().is_ok_and(|summary| summary.incomplete.is_none());
        (is_whole || !interrupt.came()).then_some(outcome)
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
    let parent = Pid::this();
    let end_with_the_parent = move || {
        set_pdeathsig(Signal::SIGKILL)?;
        // If it ended before that line the signal never comes.
        if Pid::parent() == parent { Ok(()) } else { Err(Errno::ESRCH.into()) }
    };
    // SAFETY: two system calls. The run ends with this process, however that ends.
    unsafe { command.pre_exec(end_with_the_parent) };
    command
}

/// Shows the run's progress; returns whatever else it said.
fn follow(stderr: ChildStderr, bar: &ProgressBar) -> String {
    let mut said = String::new();
    for line in BufReader::new(stderr).lines().map_while(Result::ok) {
        match serde_json::from_str::<Update>(&line) {
            Ok(update) => progress::show(bar, &update),
            Err(_) => {
                said += &line;
                said.push('\n');
            }
        }
    }
    said
}
