//! The distinct failures of a hunt: groups them, shrinks them, and stores each as a workload file.

use std::ops::Range;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};
use std::{fs, io};

use super::clusters::Clusters;
use crate::analysis::{Recorded, Status, Summary};
use crate::campaign::child_runs::{self, ChildRun, Outcome};
use crate::campaign::control::{Controls, Stop};
use crate::campaign::hunt::{
    Case, Ended, Failure, HuntDirectory, Rate, Record, Shown, Stage, Trials, around, found,
    minimise, phase_times,
};
use crate::spec::RunRequest;
use crate::store::RunFolder;
use crate::support::text;

/// The least time for shrinking one finding.
const LEAST_TIME: Duration = Duration::from_secs(60);
/// Runs of a smaller case at the same time, if there is a CPU for each.
const AT_ONCE: usize = 3;
/// The command of a finding is run this often without faults, to detect a flaky test.
const CONTROL_RUNS: usize = 4;

pub struct Finding {
    seed: u64,
    failure: Failure,
    /// The smallest case so far, and how often it failed.
    case: Case,
    rate: Rate,
    /// Of the phases in the first failing run.
    times: Vec<Range<Duration>>,
    duplicates: Vec<u64>,
}

impl Finding {
    pub fn new(seed: u64, failure: Failure, case: Case, run: &Recorded) -> Finding {
        let marks = run.reading.history.nemesis.iter().filter(|it| it.f.as_str() == "healthy");
        let began: Vec<Duration> = marks.map(|mark| Duration::from_nanos(mark.time.0)).collect();
        let times = phase_times(&case.workload.phases, &began);
        Finding { seed, failure, case, rate: Rate::ONCE, times, duplicates: Vec::new() }
    }
}

pub struct Findings<'a> {
    directory: &'a HuntDirectory,
    clusters: &'a Clusters,
    controls: &'a Controls<'a>,
    /// `--at-once`.
    at_once: Option<u16>,
    all: Vec<Finding>,
}

impl<'a> Findings<'a> {
    pub fn new(
        directory: &'a HuntDirectory,
        clusters: &'a Clusters,
        controls: &'a Controls<'a>,
        at_once: Option<u16>,
    ) -> Findings<'a> {
        Findings { directory, clusters, controls, at_once, all: Vec::new() }
    }

    pub fn is_empty(&self) -> bool {
        self.all.is_empty()
    }

    pub fn has(&self, failure: &Failure) -> bool {
        self.all.iter().any(|known| known.failure.is_like(failure))
    }

    /// Whether it is new.
    pub fn add(&mut self, finding: Finding) -> bool {
        let known = self.all.iter().position(|known| known.failure.is_like(&finding.failure));
        match known {
            Some(position) => self.all[position].duplicates.push(finding.seed),
            None => self.all.push(finding),
        }
        known.is_none()
    }

    /// Each with its workload file.
    pub fn shown(&self) -> Vec<(Shown, PathBuf)> {
        let shown = |it: &Finding| Shown {
            duplicates: it.duplicates.clone(),
            ..Shown::new(&it.case, it.seed, &it.failure, it.rate)
        };
        let folder = self.directory.path();
        self.all.iter().enumerate().map(|(at, it)| (shown(it), found(folder, at))).collect()
    }

    /// Writes the record with the findings, and their workload files.
    pub fn store(&self, mut record: Record) -> io::Result<()> {
        let mut all = self.shown().into_iter().map(|(shown, _)| shown);
        if let Some(first) = all.next() {
            (record.ended, record.more) = (Ended::Found(first), all.collect());
        }
        let workload = |Finding { failure, case, rate, .. }: &Finding| {
            let mut about =
                format!("Found by `splitbrain hunt`. {rate}\n{}", text::plain(&failure.evidence));
            if let Some(command) = &self.controls.plan.command {
                about += &format!("\nRun it with: {}", text::plain(&command.as_options()));
            }
            self.clusters.written(case, &about)
        };
        self.directory.store(record, &self.all.iter().map(workload).collect::<Vec<_>>())
    }

    /// Shrinks all findings, which share the time. A finding whose command turns out to fail without
    /// faults is withdrawn. Returns why it stopped early, if it did.
    pub fn shrink(&mut self, time: Duration, record: &Record) -> io::Result<Option<Stop>> {
        let end = Instant::now() + time;
        for position in 0..self.all.len() {
            let (now, left) = (Instant::now(), (self.all.len() - position) as u32);
            let time = (end.saturating_duration_since(now) / left).max(LEAST_TIME);
            let Finding { case, times, failure, .. } = &self.all[position];
            let (whole, first) = (case.clone(), around(case, times, &failure.during));
            let sizes = self.clusters.sizes();
            let mut reruns = Reruns {
                findings: self,
                position,
                record,
                shrink_until: now + time * 3 / 4,
                measure_until: now + time,
                evidence: Vec::new(),
                control_runs: 0,
                end: Ok(None),
            };
            minimise(&whole, first, &sizes, &mut reruns);
            let Some(stop) = reruns.end? else { continue };
            if let Stop::CommandFails(_) = stop {
                self.all.remove(position);
                self.store(record.clone())?;
                fs::remove_file(found(self.directory.path(), self.all.len()))?;
            }
            return Ok(Some(stop));
        }
        Ok(None)
    }
}

/// Runs the smaller cases of one finding.
struct Reruns<'a, 'b> {
    findings: &'a mut Findings<'b>,
    position: usize,
    record: &'a Record,
    shrink_until: Instant,
    measure_until: Instant,
    /// The counterexample of each case that failed.
    evidence: Vec<(Case, String)>,
    /// The runs of cases without faults.
    control_runs: usize,
    /// Anything but `Ok(None)` ends the shrinking.
    end: io::Result<Option<Stop>>,
}

impl Reruns<'_, '_> {
    /// The outcomes of one or more runs at the same time. `None` after an interrupt or an error.
    fn play(&mut self, case: &Case) -> Option<Vec<Outcome>> {
        let Findings { directory, clusters, controls, at_once, all } = &*self.findings;
        let (folder, plan) = (directory.path(), controls.plan);
        let path = folder.join("smaller.yaml");
        let text = clusters.written(case, "The case that `splitbrain hunt` is trying.");
        fs::write(&path, text).map_err(|error| self.end = Err(error)).ok()?;
        let (workload, seed) = (path.to_string_lossy().into_owned(), Some(all[self.position].seed));
        let request = RunRequest { workload, seed, ..RunRequest::default() };
        let faults = text::count(case.workload.faults().count(), "fault", "faults");
        let child = |number| ChildRun {
            name: format!("{faults}, run {number}"),
            request: request.clone(),
            command: plan.command.clone(),
            expect: Vec::new(),
            results: folder.to_path_buf(),
        };
        let cpus = std::thread::available_parallelism().map_or(1, usize::from);
        // Two instances of a command would share their files.
        let at_once = match plan.target.is_attached() || plan.command.is_some() {
            true => 1,
            false => at_once.map_or(cpus.min(AT_ONCE), usize::from),
        };
        let runs: Vec<ChildRun> = (1..=at_once).map(child).collect();
        child_runs::play(&runs, at_once, controls.interrupt, &|_, _| {}).into_iter().collect()
    }
}

impl Trials for Reruns<'_, '_> {
    fn run(&mut self, case: &Case, stage: Stage) -> Option<Rate> {
        let until = if stage == Stage::Shrink { self.shrink_until } else { self.measure_until };
        if Instant::now() >= until || !matches!(self.end, Ok(None)) {
            return None;
        }
        let failure = self.findings.all[self.position].failure.clone();
        if failure.command.is_some() && case.workload.faults().next().is_none() {
            if self.control_runs == CONTROL_RUNS {
                return Some(Rate { failed: 0, runs: CONTROL_RUNS });
            }
            self.control_runs += 1;
        }
        let outcomes = self.play(case)?;
        let status = |it: &Outcome| Some(it.as_ref().ok()?.outcome.as_ref()?.status);
        let has_passed = outcomes.iter().all(|outcome| status(outcome) == Some(Status::Pass));
        let same_failure = |outcome: &Outcome| {
            let summary = outcome.as_ref().ok()?;
            let run = RunFolder::open(Path::new(&summary.scope.folder)).ok()?;
            // The data of the first failure is enough. An error means that none was kept.
            let _ = run.remove_data();
            failures(summary, &run).ok()?.into_iter().find(|it| it.is_like(&failure))
        };
        let same: Vec<Failure> = outcomes.iter().filter_map(same_failure).collect();
        let mut exits = same.iter().filter_map(|failure| failure.command.as_ref());
        if let Some(exit) = exits.find(|exit| exit.precedes_faults) {
            self.end = Ok(Some(Stop::CommandFails(exit.clone())));
            return None;
        }
        // This run began on a working cluster, so it counts even if the next one cannot.
        if !has_passed {
            self.end = Ok(self.findings.controls.recovered().err());
        }
        let rate = Rate { failed: same.len(), runs: outcomes.len() };
        self.evidence.extend(same.into_iter().map(|failure| (case.clone(), failure.evidence)));
        Some(rate)
    }

    fn keep(&mut self, case: &Case, rate: Rate) {
        let finding = &mut self.findings.all[self.position];
        self.evidence.insert(0, (finding.case.clone(), finding.failure.evidence.clone()));
        if let Some((_, evidence)) = self.evidence.iter().rfind(|(failed, _)| failed == case) {
            finding.failure.evidence.clone_from(evidence);
        }
        (finding.case, finding.rate) = (case.clone(), rate);
        if let Err(error) = self.findings.store(self.record.clone()) {
            self.end = Err(error);
        }
    }
}

/// Empty unless the run failed.
pub fn failures(summary: &Summary, run: &RunFolder) -> io::Result<Vec<Failure>> {
    match summary.outcome.as_ref().filter(|outcome| outcome.status == Status::Fail) {
        Some(outcome) => Failure::of_run(outcome, run),
        None => Ok(Vec::new()),
    }
}
