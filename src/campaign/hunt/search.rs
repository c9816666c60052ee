//! Runs as many seeds at a time as the pool has room for, and records the findings and the coverage.

use std::collections::BTreeMap;
use std::io;
use std::path::Path;
use std::time::{Duration, Instant};

use indicatif::{FormattedDuration, ProgressBar, ProgressStyle};
use splitbrain_analysis as analysis;
use splitbrain_analysis::{Recorded, SevereLines, Source, Status, Summary};
use splitbrain_checkers::history::Time;
use splitbrain_plan::name_drawn_nodes;
use splitbrain_plan::stored_secrets::concealed_request;
use splitbrain_spec::RunRequest;
use splitbrain_store::RunFolder;
use splitbrain_support::exit::Exit;
use splitbrain_support::screen::say;
use splitbrain_support::text;

use super::assessment::{doubt, has_written, undecided_exit, was_overloaded};
use super::cause::explain_first_finding;
use super::clusters::Clusters;
use super::ending::finish;
use super::findings::{Finding, Findings, failures};
use super::schedules::faults::kind_name;
use crate::child_runs::{ChildRun, REPEATS, RunError};
use crate::control::{CommandExit, Controls, Stop, time_before_faults};
use crate::hunt::{
    Asked, Case, Coverage, Ended, Explorer, Failure, HuntDirectory, Measurements, Observation,
    Part, Record, VerifiedFault, episode_time, has_result, stored_outcome, verified_faults,
};
use crate::interrupt::Interrupt;
use crate::pool::{AtOnce, Event, Finished, Pool};

/// A drawn schedule can be fitted to a command that takes at least this long.
const SHORTEST_COMMAND: Duration = Duration::from_secs(1);
/// The first run gets at least this time, however short `--for` is.
const FIRST_RUN: Duration = Duration::from_secs(12);

pub struct Search<'a> {
    pub asked: &'a Asked,
    pub part: Part,
    pub directory: &'a HuntDirectory,
    pub interrupt: &'a Interrupt,
    pub at_once: AtOnce,
    pub clusters: &'a Clusters<'a>,
    pub controls: &'a Controls<'a>,
    /// `None` if the workload has its own schedule.
    pub explorer: Option<Explorer<'a>>,
    pub measured: Measurements,
    pub coverage: Coverage,
    pub restarts_after_crash: bool,
    /// Print the record in place of the summary.
    pub json: bool,
}

/// How the runs have ended so far.
#[derive(Default)]
struct Tally {
    started: usize,
    /// Those that have ended, unless they were stopped without a failure.
    runs: usize,
    clean: usize,
    /// Consecutive runs that could not be carried out.
    errors: usize,
    severe: SevereLines,
}

/// A run that is about to start or active.
struct Attempt {
    seed: u64,
    /// The stress settings that it drew.
    stress: Vec<String>,
    searches_rate: bool,
    /// The kinds of its faults.
    faults: Vec<String>,
}

/// A line of the live display with the elapsed time of a step. It disappears when it is dropped.
pub fn clock(pool: &Pool<'_>, step: &str, time: Duration) -> ProgressBar {
    let style = ProgressStyle::with_template("{prefix}: {elapsed_precise} of about {msg}")
        .unwrap_or_else(|_| ProgressStyle::default_spinner());
    let bar = ProgressBar::hidden().with_style(style).with_prefix(step.to_string());
    let bar = pool.bars().add(bar.with_message(FormattedDuration(time).to_string()));
    bar.enable_steady_tick(Duration::from_secs(1));
    bar
}

impl Search<'_> {
    /// # Errors
    /// If the results cannot be written or read.
    pub fn run(mut self) -> io::Result<Exit> {
        let mut findings = Findings::new(self.directory, self.clusters, self.controls);
        findings.store(self.record(Ended::CutShort, None))?;
        let mut stop = self.baseline().err();
        let (mut pool, mut tally) = (Pool::new(self.at_once, self.interrupt), Tally::default());
        if stop.is_none() {
            stop = self.search(&mut pool, &mut tally, &mut findings)?;
        }
        if let Some(lines) = tally.severe.in_short() {
            say(format!("splitbrain: {}", text::fit(&lines, 200)));
        }
        // Every smaller case would fail on a cluster that has not recovered.
        if !self.asked.no_shrink && !matches!(stop, Some(Stop::NoRecovery(_))) {
            let record = self.record(Ended::CutShort, stop.as_ref());
            stop = findings.shrink(self.asked.length, &record, &mut pool)?.or(stop);
        }
        drop(pool);
        findings.regroup();
        let is_complete = stop.is_none()
            && has_result(tally.clean, tally.runs - tally.clean)
            && self.coverage.prevented_faults().is_empty();
        let ended =
            if is_complete { Ended::Nothing { runs: tally.clean } } else { Ended::CutShort };
        let mut record = self.record(ended, stop.as_ref());
        if findings.is_empty() && record.stopped.is_none() {
            record.searched = Some(self.searched(&tally, stop.is_some()));
        }
        findings.store(record)?;
        if let Err(error) = explain_first_finding(self.controls, self.asked) {
            say(format!("splitbrain: cannot explain the finding: {error}"));
        }
        match stop {
            Some(Stop::Error(error)) if findings.is_empty() => {
                say(format!("splitbrain: {error}"));
                finish(self.directory, self.json).map(|_| Exit::HarnessFault)
            }
            _ => finish(self.directory, self.json),
        }
    }

    /// `no failures in 8 runs, seeds 1 to 8`.
    fn searched(&self, tally: &Tally, was_interrupted: bool) -> String {
        let runs = text::count(tally.runs, "run", "runs");
        let (first, last) = (self.seed(0), self.seed(tally.started.saturating_sub(1)));
        let seeds = if first == last {
            format!("seed {first}")
        } else {
            format!("seeds {first} to {last}")
        };
        let prevented = self.coverage.prevented_faults();
        match tally.runs - tally.clean {
            _ if was_interrupted => format!("interrupted after {runs} without a failure"),
            unknown if !has_result(tally.clean, unknown) => {
                format!("{unknown} of {runs} had no result, {seeds}")
            }
            _ if !prevented.is_empty() => {
                format!("errors prevented every test of {}, {seeds}", prevented.join(", "))
            }
            0 => format!("no failures in {runs}, {seeds}"),
            unknown => {
                format!("no failures in {runs}, {seeds}. The result of {unknown} is unknown")
            }
        }
    }

    /// Checks that the command passes without faults, and fits the drawn schedules to it.
    fn baseline(&mut self) -> Result<(), Stop> {
        let Some(explorer) = &mut self.explorer else {
            return self
                .controls
                .baseline(time_before_faults(&self.controls.plan.workload))
                .map(drop);
        };
        if let Some(length) = self.controls.baseline(SHORTEST_COMMAND)? {
            explorer.fit_to_command(length);
        }
        Ok(())
    }

    /// Starts runs until the time is up or the search is over, and waits for all of them. Returns why it
    /// could not continue, if so.
    fn search(
        &mut self,
        pool: &mut Pool<'_>,
        tally: &mut Tally,
        findings: &mut Findings<'_>,
    ) -> io::Result<Option<Stop>> {
        let (began, _clock) = (Instant::now(), clock(pool, "searching", self.asked.length));
        let (mut active, mut has_time, mut stop) = (BTreeMap::new(), true, None);
        while let Some(event) = pool.next(has_time && stop.is_none() && !self.is_done(findings)) {
            match event {
                Event::Room => {
                    let number = tally.started;
                    match self.draw(number, self.asked.length.saturating_sub(began.elapsed())) {
                        Ok(Some((attempt, run))) => {
                            pool.start(number, &run);
                            active.insert(number, attempt);
                        }
                        Ok(None) => has_time = false,
                        Err(error) => {
                            stop = pool
                                .bars()
                                .suspend(|| self.failed(self.seed(number), &error, tally))
                        }
                    }
                    tally.started += usize::from(has_time);
                }
                Event::Suspects(number, suspicion) => {
                    let seed = self.seed(number);
                    pool.bars().suspend(|| say(format!("splitbrain: seed {seed}: {suspicion}")));
                }
                Event::Ended(number, finished) => {
                    let Some(attempt) = active.remove(&number) else { continue };
                    let ended = || self.ended(attempt, *finished, tally, findings);
                    stop = stop.or(pool.bars().suspend(ended)?);
                    findings.store(self.record(Ended::CutShort, None))?;
                    if stop.is_some() || self.is_done(findings) {
                        pool.cancel();
                    }
                }
            }
        }
        Ok(stop.or(self.interrupt.came().then_some(Stop::Interrupted)))
    }

    fn is_done(&self, findings: &Findings<'_>) -> bool {
        !findings.is_empty() && !self.asked.keep_going
    }

    fn seed(&self, number: usize) -> u64 {
        self.part.seed(self.asked, number as u64)
    }

    /// Takes the result of a run. `Some` if the search cannot continue.
    fn ended(
        &mut self,
        Attempt { seed, stress, searches_rate, faults }: Attempt,
        Finished { outcome, result, was_stopped, took }: Finished,
        tally: &mut Tally,
        findings: &mut Findings<'_>,
    ) -> io::Result<Option<Stop>> {
        let status = outcome.as_ref().ok().and_then(|it| Some(it.outcome.as_ref()?.status));
        if was_stopped && status != Some(Status::Fail) {
            return Ok(None);
        }
        let summary = match outcome {
            Ok(summary) => summary,
            Err(_) if self.withdraw_if_rejected(seed, false) => return Ok(None),
            Err(error) => {
                self.coverage.add_error(faults);
                return Ok(self.failed(seed, &error, tally));
            }
        };
        let folder = RunFolder::open(Path::new(&summary.scope.folder))?;
        let plan = folder.spec()?;
        let read = |view| analysis::read(&folder.view(&view), view).map_err(io::Error::other);
        let workloads = plan.views().into_iter().map(read).collect::<io::Result<Vec<_>>>()?;
        let has_written = status == Some(Status::Fail) || workloads.iter().all(has_written);
        if self.withdraw_if_rejected(seed, has_written) {
            return Ok(None);
        }
        tally.runs += 1;
        tally.errors = 0;
        let mut notes = result.notes_as_part();
        notes.extend(undecided_exit(&summary));
        self.coverage.add_notes(seed, notes);
        tally.severe.merge(&summary.severe_log_lines);
        // The recording of any workload has all faults.
        let run = &workloads[0];
        let mut case = Case { stress, ..Case::of(&plan) };
        case.workload.phases = name_drawn_nodes(&case.workload.phases, &case.nodes);
        case.keep_fired(|phase, fault| analysis::has_fired(run, phase, fault));
        if summary.incomplete.is_some() {
            case.keep_played(&run.reading.history.nemesis);
        }
        let mut failures = Failure::distinct(failures(&summary, &folder, self.asked.keep_going)?);
        let has_failed = !failures.is_empty();
        let counted = self.count(&summary, &workloads, &folder, has_failed)?;
        let is_clean = counted.is_some() && !has_failed;
        tally.clean += usize::from(is_clean);
        if self.is_done(findings) {
            // Runs that were active at the first finding often show its cause through another check.
            failures.retain(|failure| findings.has(failure));
        }
        let stop = if is_clean { None } else { self.control(&case, &failures, findings).err() };
        if let Some(Stop::CommandFails(_)) = stop {
            failures.retain(|failure| failure.command.is_none());
        }
        let (is_complete, was_overloaded) =
            (summary.incomplete.is_none(), was_overloaded(&summary, run));
        self.coverage.add_time(took, episode_time(run));
        // The search of crash states is no overhead of other runs.
        if run.crash_search.is_none() {
            self.measured.add_times(run, took, is_complete);
        }
        if was_overloaded {
            self.measured.forget_rate();
        } else if searches_rate {
            self.measured.add_rate(run);
        }
        let found = failures.iter().map(|it| Finding::new(seed, it.clone(), case.clone(), run));
        let is_example = findings.add(found, &summary.report);
        if let Some(explorer) = &mut self.explorer {
            explorer.observe(&workloads, &run.crash_points, &case.stress, was_overloaded);
            let mut seen = Observation::of(run, &folder, &run.crash_points, counted.as_deref());
            seen.causes.extend(failures.iter().filter_map(|it| findings.cause(it)));
            explorer.finish(seed, &seen, &mut self.measured, &mut self.coverage);
        }
        if status == Some(Status::Fail) && !is_example {
            // An error means that the run kept no data.
            let _ = folder.remove_data();
        }
        Ok(stop)
    }

    /// See [`Explorer::withdraw_if_rejected`].
    fn withdraw_if_rejected(&mut self, seed: u64, has_written: bool) -> bool {
        self.explorer.as_mut().is_some_and(|it| it.withdraw_if_rejected(seed, has_written))
    }

    /// Takes a run that ended in an error. `Some` if the search cannot continue.
    fn failed(&mut self, seed: u64, error: &RunError, tally: &mut Tally) -> Option<Stop> {
        say(format!("splitbrain: seed {seed}: {error}"));
        self.coverage.add_unknown(error.reason.lines().next().unwrap_or_default());
        self.explorer.iter_mut().for_each(|explorer| explorer.abandon(seed));
        tally.runs += 1;
        // One error says nothing about the next seed, but several in a row do.
        tally.errors += 1;
        let error = || Stop::Error(format!("{} runs in a row ended in an error", tally.errors));
        self.controls.recovered().err().or_else(|| (tally.errors > REPEATS).then(error))
    }

    /// Adds a run to the coverage. Returns the faults that count if it has a result, which a failure always is.
    fn count(
        &mut self,
        summary: &Summary,
        workloads: &[Recorded],
        folder: &RunFolder,
        has_failed: bool,
    ) -> io::Result<Option<Vec<VerifiedFault>>> {
        let run = &workloads[0];
        // Without clients, nothing is tested once the command has exited.
        let exit = CommandExit::read(folder)?.filter(|_| run.plan.workload.clients == 0);
        let faults = verified_faults(run, exit.map_or(Time::MAX, |exit| exit.time));
        // A drawn fault that had no effect only fails to add to the coverage.
        let tolerates_unverified = self.explorer.is_some() && !faults.is_empty();
        let is_idle = self.explorer.is_some() && run.faults.is_empty() && run.partitions.is_empty();
        let idle = (is_idle && !run.triggers.is_empty()).then_some("no crash point was reached");
        if let Some(reason) = doubt(summary, tolerates_unverified).or(idle).filter(|_| !has_failed)
        {
            self.coverage.add_unknown(reason);
            return Ok(None);
        }
        let reasons = summary.outcome.iter().flat_map(|outcome| &outcome.reasons);
        let unverified = reasons.filter(|it| it.source == Source::Fault).count();
        // The coverage has a row for the crash points that never occurred.
        let unverified = unverified.saturating_sub(analysis::never_fired(run).len());
        self.coverage.add_run(workloads, &faults, &run.crash_points, unverified);
        for workload in workloads {
            self.coverage.add_workload(workload, &stored_outcome(folder, &workload.plan)?.excused);
        }
        Ok(Some(faults))
    }

    /// Makes the control runs after a run that failed or had no result.
    fn control(
        &self,
        case: &Case,
        failures: &[Failure],
        findings: &Findings<'_>,
    ) -> Result<(), Stop> {
        let mut exits = failures.iter().filter_map(|it| Some((it, it.command.as_ref()?)));
        match exits.find(|(failure, exit)| exit.precedes_faults || !findings.has(failure)) {
            Some((_, exit)) => {
                self.controls.attribute(exit, &case.workload, &self.clusters.settings(case))
            }
            None => self.controls.recovered(),
        }
    }

    /// The run with this number. `None` if it would not end in the time that is `left`, unless it is the first.
    fn draw(
        &mut self,
        number: usize,
        left: Duration,
    ) -> Result<Option<(Attempt, ChildRun)>, RunError> {
        let seed = self.seed(number);
        let needed = match self.explorer {
            Some(_) => self.measured.shortest_run(),
            None => self.measured.expected(&self.controls.plan.workload),
        };
        if number > 0 && needed > left {
            return Ok(None);
        }
        let (plan, stress) = match &mut self.explorer {
            Some(explorer) => {
                let case = explorer.next(seed, &self.measured, left).map_err(RunError::new)?;
                let mut plan = self.clusters.plan(&case, "drawn", seed).map_err(RunError::new)?;
                let left = if number == 0 { left.max(FIRST_RUN) } else { left };
                plan.decisions.time_limit = Some(self.measured.time_limit(left));
                (plan, case.stress)
            }
            None => {
                let request = RunRequest { seed: Some(seed), ..self.controls.plan.request.clone() };
                (self.clusters.plan_scheduled(&request).map_err(RunError::new)?, Vec::new())
            }
        };
        let mut plan = self.measured.reuse_rate(plan);
        plan.decisions.restarts_after_crash = self.restarts_after_crash;
        let faults = plan.workload.faults().map(|it| kind_name(&it.fault, &it.options)).collect();
        let attempt = Attempt { seed, stress, searches_rate: plan.adapts_rate(), faults };
        let results = self.directory.path().to_path_buf();
        Ok(Some((attempt, ChildRun { name: format!("seed {seed}"), plan, results })))
    }

    fn record(&self, ended: Ended, stop: Option<&Stop>) -> Record {
        let (asked, mut coverage) = (concealed_request(self.asked.clone()), self.coverage.clone());
        if let Some(explorer) = &self.explorer {
            coverage.set_time_left(explorer.time_left(&self.measured));
            coverage.set_unpadded(!explorer.may_pad());
        }
        let stop = stop.filter(|stop| **stop != Stop::Interrupted);
        let stopped = stop.map(|stop| text::plain(&stop.to_string()));
        Record {
            asked,
            part: self.part.number,
            ended,
            stopped,
            searched: None,
            more: Vec::new(),
            coverage,
            origin: None,
        }
    }
}
