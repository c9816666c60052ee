//! Runs one seed after another, and records the findings and the coverage.

use std::path::Path;
use std::time::{Duration, Instant};
use std::{fs, io};

use splitbrain_checkers::history::Time;

use super::clusters::Clusters;
use super::ending::conclude;
use super::findings::{Finding, Findings, failures};
use crate::analysis::{self, Reason, Recorded, Role, SevereLines, Source, Status, Summary};
use crate::campaign::child_runs::{self, ChildRun, REPEATS};
use crate::campaign::control::{CommandExit, Controls, Stop, time_before_faults};
use crate::campaign::hunt::{
    Asked, Case, Coverage, Ended, Explorer, Failure, HuntDirectory, Part, Record, has_result,
    verified_faults,
};
use crate::campaign::interrupt::Interrupt;
use crate::cli::commands::fault;
use crate::compat::messages::run_errors;
use crate::plan::name_drawn_nodes;
use crate::spec::RunRequest;
use crate::store::{CrashPoint, RunFolder, SUMMARY, finished_runs};
use crate::support::exit::Exit;
use crate::support::screen::say;
use crate::support::text;

/// A drawn schedule can be fitted to a command that takes at least this long.
const SHORTEST_COMMAND: Duration = Duration::from_secs(1);

pub struct Search<'a> {
    pub asked: &'a Asked,
    pub part: Part,
    /// The workload and the target. A finding that is the workload has been replaced by its copy.
    pub request: RunRequest,
    pub directory: &'a HuntDirectory,
    pub interrupt: &'a Interrupt,
    pub clusters: &'a Clusters,
    pub controls: &'a Controls<'a>,
    /// `None` if the workload has its own schedule.
    pub explorer: Option<Explorer<'a>>,
    pub coverage: Coverage,
}

/// How the runs have ended so far.
#[derive(Default)]
struct Tally {
    runs: usize,
    clean: usize,
    /// Consecutive runs that could not be carried out.
    errors: usize,
    severe: SevereLines,
}

impl Search<'_> {
    /// # Errors
    /// If the results cannot be written or read.
    pub fn run(mut self) -> io::Result<Exit> {
        let mut findings =
            Findings::new(self.directory, self.clusters, self.controls, self.asked.at_once);
        findings.store(self.record(Ended::CutShort, None))?;
        let mut stop = self.baseline().err();
        let (began, first) = (Instant::now(), self.part.seed(self.asked));
        let mut tally = Tally::default();
        while stop.is_none() && (tally.runs == 0 || began.elapsed() < self.asked.length) {
            let seed = first.wrapping_add(tally.runs as u64);
            stop = self.run_seed(seed, &mut tally, &mut findings)?;
            findings.store(self.record(Ended::CutShort, None))?;
            if !findings.is_empty() && !self.asked.keep_going {
                break;
            }
        }
        if let Some(lines) = tally.severe.in_short() {
            say(format!("splitbrain: {}", text::fit(&lines, 200)));
        }
        // Every smaller case would fail on a cluster that has not recovered.
        if !self.asked.no_shrink && !matches!(stop, Some(Stop::NoRecovery(_))) {
            let record = self.record(Ended::CutShort, stop.as_ref());
            stop = findings.shrink(self.asked.length, &record)?.or(stop);
        }
        let is_complete = stop.is_none() && has_result(tally.clean, tally.runs - tally.clean);
        let ended =
            if is_complete { Ended::Nothing { runs: tally.clean } } else { Ended::CutShort };
        let record = self.record(ended, stop.as_ref());
        findings.store(record)?;
        if !findings.is_empty() {
            let clean = text::count(tally.clean, "run", "runs");
            let others = format!("{clean} of {} had no failure", tally.runs);
            return conclude(self.directory.path(), self.asked.keep_going.then_some(&others));
        }
        let runs = text::count(tally.runs, "run", "runs");
        let last = first.wrapping_add(tally.runs.saturating_sub(1) as u64);
        let seeds = if first == last {
            format!("seed {first}")
        } else {
            format!("seeds {first} to {last}")
        };
        let heading = match (stop, tally.runs - tally.clean) {
            (Some(Stop::Error(error)), _) => return Ok(fault(error)),
            (Some(Stop::Interrupted), _) => format!("interrupted after {runs} without a failure"),
            (Some(stop), _) => text::plain(&stop.to_string()),
            (None, unknown) if !is_complete => {
                format!("{unknown} of {runs} had no result, {seeds}")
            }
            (None, unknown) => {
                let unknown =
                    (unknown > 0).then(|| format!(". The result of {unknown} is unknown"));
                format!("no failures in {runs}, {seeds}{}", unknown.unwrap_or_default())
            }
        };
        conclude(self.directory.path(), Some(&heading))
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

    /// The summary of the interrupted run with this seed, if it had already recorded a violation.
    fn failed_before_interrupt(&self, seed: u64) -> Option<Summary> {
        let runs = finished_runs(self.directory.path()).ok()?;
        let mut summaries = runs
            .iter()
            .filter_map(|run| RunFolder::open(run).ok()?.read_json::<Summary>(SUMMARY).ok());
        let summary = summaries.find(|summary| summary.scope.seed == seed)?;
        summary.outcome.as_ref().is_some_and(|it| it.status == Status::Fail).then_some(summary)
    }

    /// `Some` if the search cannot continue.
    fn run_seed(
        &mut self,
        seed: u64,
        tally: &mut Tally,
        findings: &mut Findings<'_>,
    ) -> io::Result<Option<Stop>> {
        let (request, stress) = self.request(seed)?;
        let (name, results) = (format!("seed {seed}"), self.directory.path().to_path_buf());
        let command = self.asked.command.clone();
        let run = ChildRun { name, request, command, expect: Vec::new(), results };
        let outcome = child_runs::play(&[run], 1, self.interrupt, &|_, _| {}).pop().flatten();
        let Some(outcome) = outcome.or_else(|| self.failed_before_interrupt(seed).map(Ok)) else {
            return Ok(Some(Stop::Interrupted));
        };
        tally.runs += 1;
        let summary = match outcome {
            Ok(summary) => summary,
            Err(said) => {
                eprint!("{said}");
                let errors = run_errors(&said).unwrap_or_default();
                let first = errors.lines().find(|line| !line.is_empty());
                self.coverage.add_unknown(first.unwrap_or("the run printed no result"));
                // One error says nothing about the next seed, but several in a row do.
                tally.errors += 1;
                let error =
                    || Stop::Error(format!("{} runs in a row ended in an error", tally.errors));
                let stop = self.controls.recovered().err();
                return Ok(stop.or_else(|| (tally.errors > REPEATS).then(error)));
            }
        };
        tally.errors = 0;
        tally.severe.merge(&summary.severe_log_lines);
        let folder = RunFolder::open(Path::new(&summary.scope.folder))?;
        let points = folder.crash_points()?;
        let run = analysis::read(&folder, folder.spec()?).map_err(io::Error::other)?;
        let reasons = summary.outcome.as_ref().map_or(&[][..], |outcome| &outcome.reasons);
        let mut case = Case { stress, ..Case::of(&run.plan) };
        case.workload.phases = name_drawn_nodes(&case.workload.phases, &case.nodes);
        let mut failures = Failure::distinct(failures(&summary, &folder)?);
        let is_clean = failures.is_empty() && self.count(&summary, &run, &folder, &points)?;
        tally.clean += usize::from(is_clean);
        let stop = if is_clean { None } else { self.control(&case, &failures, findings).err() };
        if let Some(Stop::CommandFails(_)) = stop {
            failures.retain(|failure| failure.command.is_none());
        }
        if let Some(explorer) = &mut self.explorer {
            let was_overloaded = reasons.iter().any(|reason| reason.source == Source::Responses);
            explorer.observe(&run, &folder, was_overloaded);
        }
        let has_failed = !failures.is_empty();
        let mut is_new = false;
        for failure in failures {
            let evidence = text::plain(&failure.evidence);
            if findings.add(Finding::new(seed, failure, case.clone(), &run)) {
                is_new = true;
                say(format!("splitbrain: seed {seed} failed: {evidence}"));
                say(format!("splitbrain: report: {}", summary.report));
            }
        }
        if has_failed && !is_new {
            // An error means that the run kept no data.
            let _ = folder.remove_data();
        }
        Ok(stop)
    }

    /// Adds a run without a failure to the coverage. Returns whether it has a result.
    fn count(
        &mut self,
        summary: &Summary,
        run: &Recorded,
        folder: &RunFolder,
        points: &[CrashPoint],
    ) -> io::Result<bool> {
        // Without clients, nothing is tested once the command has exited.
        let exit = CommandExit::read(folder)?.filter(|_| run.plan.workload.clients == 0);
        let faults = verified_faults(run, exit.map_or(Time::MAX, |exit| exit.time));
        let missed = verified_faults(run, Time::MAX).len() - faults.len();
        if missed > 0 {
            let missed = text::count(missed, "fault", "faults");
            say(format!(
                "splitbrain: warning: the command exited early and missed {missed}. Repeat it \
                 until the file $SPLITBRAIN_DONE exists"
            ));
        }
        // A drawn fault that had no effect only fails to add to the coverage.
        let tolerates_unverified = self.explorer.is_some() && !faults.is_empty();
        if let Some(reason) = doubt(summary, tolerates_unverified) {
            self.coverage.add_unknown(reason);
            return Ok(false);
        }
        let reasons = summary.outcome.iter().flat_map(|outcome| &outcome.reasons);
        let unverified = reasons.filter(|it| it.source == Source::Fault).count();
        let excused = summary.outcome.as_ref().map_or(&[][..], |it| &it.excused);
        self.coverage.add_run(run, &faults, points, unverified, excused);
        Ok(true)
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

    /// The run of a seed, and the stress settings that it drew.
    fn request(&mut self, seed: u64) -> io::Result<(RunRequest, Vec<String>)> {
        let Some(explorer) = &mut self.explorer else {
            return Ok((RunRequest { seed: Some(seed), ..self.request.clone() }, Vec::new()));
        };
        let case = explorer.draw(seed).map_err(io::Error::other)?;
        let path = self.directory.path().join("drawn.yaml");
        fs::write(&path, self.clusters.written(&case, &format!("Drawn for seed {seed}.")))?;
        let workload = path.to_string_lossy().into_owned();
        Ok((RunRequest { workload, seed: Some(seed), ..RunRequest::default() }, case.stress))
    }

    fn record(&self, ended: Ended, stop: Option<&Stop>) -> Record {
        let (asked, coverage) = (self.asked.clone(), self.coverage.clone());
        let stop = stop.filter(|stop| **stop != Stop::Interrupted);
        let stopped = stop.map(|stop| text::plain(&stop.to_string()));
        Record {
            asked,
            part: self.part.number,
            ended,
            stopped,
            more: Vec::new(),
            coverage,
            origin: None,
        }
    }
}

/// Why a run without a failure does not count as clean. A hunt needs neither a CAP verdict nor a result
/// for `available`.
fn doubt(summary: &Summary, tolerates_unverified: bool) -> Option<&str> {
    let Some(outcome) = &summary.outcome else { return Some("the run has no outcome") };
    let matters = |it: &&Reason| match it.source {
        _ if it.status == Status::Fail => true,
        Source::Verdict => false,
        Source::Fault => !tolerates_unverified,
        _ => it.role() != Some(Role::Availability),
    };
    outcome.reasons.iter().find(matters).map(|reason| reason.message.as_str())
}

#[cfg(test)]
mod tests {
    use splitbrain_checkers::verdict::Kind;

    use super::*;
    use crate::campaign::matrix::sample;

    #[test]
    fn a_run_without_a_result_is_not_clean() {
        let is_clean = |unknown: &[(Source, &str)], tolerates_unverified| {
            let reason = |&(source, name): &(Source, &str)| Reason {
                source,
                name: name.into(),
                status: Status::Unknown,
                message: String::new(),
            };
            let reasons = unknown.iter().map(reason).collect();
            let outcome = Some(analysis::Outcome { reasons, ..Default::default() });
            let summary = Summary { outcome, ..sample::run(Kind::Inconclusive) };
            doubt(&summary, tolerates_unverified).is_none()
        };
        assert!(is_clean(&[], false));
        assert!(is_clean(&[(Source::Verdict, "verdict"), (Source::Check, "available")], false));
        let unverified = [(Source::Fault, "faults")];
        assert!(is_clean(&unverified, true) && !is_clean(&unverified, false));
        for unknown in [
            (Source::Check, "linearizable"),
            (Source::Check, "crash-free"),
            (Source::Check, "recovers"),
            (Source::Incomplete, "complete"),
            (Source::Responses, "responses"),
        ] {
            assert!(!is_clean(&[unknown], true), "{unknown:?}");
        }
    }
}
