//! Runs one seed after another, and records the findings and the coverage.

use std::path::Path;
use std::time::Instant;
use std::{fs, io};

use super::clusters::Clusters;
use super::findings::{Finding, Findings, failures};
use super::{print_coverage, print_findings};
use crate::analysis::{self, Reason, Role, SevereLines, Source, Status, Summary};
use crate::campaign::child_runs::{self, ChildRun, REPEATS};
use crate::campaign::hunt::{
    Asked, Case, Coverage, Ended, Explorer, Failure, HuntDirectory, Part, Record, has_result,
    verified_faults,
};
use crate::campaign::interrupt::Interrupt;
use crate::compat::messages::run_errors;
use crate::plan::name_drawn_nodes;
use crate::spec::{RunRequest, WorkloadSpec};
use crate::store::{RunFolder, SUMMARY, finished_runs};
use crate::support::exit::Exit;
use crate::support::screen::say;
use crate::support::text;

pub struct Search<'a> {
    pub asked: &'a Asked,
    pub part: Part,
    /// The workload and the target. A finding that is the workload has been replaced by its copy.
    pub request: RunRequest,
    pub directory: &'a HuntDirectory,
    pub interrupt: &'a Interrupt,
    pub clusters: &'a Clusters,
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
        let mut findings = Findings::new(self.directory, self.clusters, self.interrupt);
        let (began, first) = (Instant::now(), self.part.seed(self.asked));
        let mut tally = Tally::default();
        let mut early_end = None;
        while tally.runs == 0 || began.elapsed() < self.asked.length {
            findings.store(self.record(Ended::CutShort))?;
            let seed = first.wrapping_add(tally.runs as u64);
            early_end = self.run_seed(seed, &mut tally, &mut findings)?;
            if early_end.is_some() || !findings.is_empty() && !self.asked.keep_going {
                break;
            }
        }
        if let Some(lines) = tally.severe.in_short() {
            say(format!("splitbrain: {}", text::fit(&lines, 200)));
        }
        let is_complete = early_end.is_none() && has_result(tally.clean, tally.runs - tally.clean);
        let ended =
            if is_complete { Ended::Nothing { runs: tally.clean } } else { Ended::CutShort };
        let record = self.record(ended);
        findings.store(record.clone())?;
        if !findings.is_empty() {
            if !self.asked.no_shrink {
                findings.shrink(self.asked.length, &record)?;
            }
            print_findings(&findings.shown());
            if self.asked.keep_going {
                let clean = text::count(tally.clean, "run", "runs");
                print_coverage(
                    &format!("\n{clean} of {} had no failure", tally.runs),
                    &self.coverage,
                );
            }
            return Ok(Exit::Invalid);
        }
        let runs = text::count(tally.runs, "run", "runs");
        let last = first.wrapping_add(tally.runs.saturating_sub(1) as u64);
        let seeds = format!("seeds {first} to {last}");
        let heading = match (early_end, tally.runs - tally.clean) {
            (Some(Exit::HarnessFault), _) => return Ok(Exit::HarnessFault),
            (Some(_), _) => format!("interrupted after {runs} without a failure"),
            (None, unknown) if !is_complete => {
                format!("UNKNOWN  {unknown} of {runs} had no result, {seeds}")
            }
            (None, unknown) => {
                let unknown =
                    (unknown > 0).then(|| format!(". The result of {unknown} is unknown"));
                format!("no failures in {runs}, {seeds}{}", unknown.unwrap_or_default())
            }
        };
        print_coverage(&heading, &self.coverage);
        Ok(if is_complete { Exit::Valid } else { Exit::Unknown })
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
    ) -> io::Result<Option<Exit>> {
        let (request, stress) = self.request(seed)?;
        let (name, results) = (format!("seed {seed}"), self.directory.path().to_path_buf());
        let run = ChildRun { name, request, expect: Vec::new(), results };
        let outcome = child_runs::play(&[run], 1, self.interrupt, &|_, _| {}).pop().flatten();
        let Some(outcome) = outcome.or_else(|| self.failed_before_interrupt(seed).map(Ok)) else {
            return Ok(Some(Exit::Unknown));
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
                return Ok((tally.errors > REPEATS).then_some(Exit::HarnessFault));
            }
        };
        tally.errors = 0;
        tally.severe.merge(&summary.severe_log_lines);
        let folder = RunFolder::open(Path::new(&summary.scope.folder))?;
        let points = folder.crash_points()?;
        let run = analysis::read(&folder, folder.spec()?).map_err(io::Error::other)?;
        let reasons = summary.outcome.as_ref().map_or(&[][..], |outcome| &outcome.reasons);
        let failures = Failure::distinct(failures(&summary, &folder)?);
        if failures.is_empty() {
            // A drawn fault that had no effect only fails to add to the coverage.
            let tolerates_unverified = self.explorer.is_some() && !verified_faults(&run).is_empty();
            match doubt(&summary, tolerates_unverified) {
                Some(reason) => self.coverage.add_unknown(reason),
                None => {
                    tally.clean += 1;
                    let unverified = reasons.iter().filter(|it| it.source == Source::Fault).count();
                    let excused = summary.outcome.as_ref().map_or(&[][..], |it| &it.excused);
                    self.coverage.add_run(&run, &points, unverified, excused);
                }
            }
        }
        if let Some(explorer) = &mut self.explorer {
            explorer.add_points(points);
            explorer.adjust_load(reasons.iter().any(|reason| reason.source == Source::Responses));
        }
        let nodes = run.plan.target.nodes.database_names();
        let phases = name_drawn_nodes(&run.plan.workload.phases, &nodes);
        let workload = WorkloadSpec { phases, ..run.plan.workload.clone() };
        let case = Case { stress, ..Case::new(workload, nodes) };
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
        Ok(None)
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

    fn record(&self, ended: Ended) -> Record {
        let (asked, coverage) = (self.asked.clone(), self.coverage.clone());
        Record { asked, part: self.part.number, ended, more: Vec::new(), coverage, origin: None }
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
