//! The distinct failures of a hunt: groups them, shrinks them, and stores each as a workload file.

use std::ops::Range;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};
use std::{fs, io};

use super::clusters::Clusters;
use crate::analysis::{Recorded, Status, Summary};
use crate::campaign::child_runs::{self, ChildRun, Outcome};
use crate::campaign::hunt::{
    Case, Ended, Failure, HuntDirectory, Rate, Record, Shown, Stage, Trials, around, found,
    minimise, phase_times,
};
use crate::campaign::interrupt::Interrupt;
use crate::spec::RunRequest;
use crate::store::RunFolder;
use crate::support::text;

/// The least time for shrinking one finding.
const LEAST_TIME: Duration = Duration::from_secs(60);
/// Runs of a smaller case at the same time, if there is a CPU for each.
const AT_ONCE: usize = 3;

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
    interrupt: &'a Interrupt,
    all: Vec<Finding>,
}

impl<'a> Findings<'a> {
    pub fn new(
        directory: &'a HuntDirectory,
        clusters: &'a Clusters,
        interrupt: &'a Interrupt,
    ) -> Findings<'a> {
        Findings { directory, clusters, interrupt, all: Vec::new() }
    }

    pub fn is_empty(&self) -> bool {
        self.all.is_empty()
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
            let about =
                format!("Found by `splitbrain hunt`. {rate}\n{}", text::plain(&failure.evidence));
            self.clusters.written(case, &about)
        };
        self.directory.store(record, &self.all.iter().map(workload).collect::<Vec<_>>())
    }

    /// Shrinks all findings, which share the time.
    pub fn shrink(&mut self, time: Duration, record: &Record) -> io::Result<()> {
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
                error: None,
            };
            minimise(&whole, first, &sizes, &mut reruns);
            reruns.error.map_or(Ok(()), Err)?;
        }
        Ok(())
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
    /// It ends the shrinking.
    error: Option<io::Error>,
}

impl Trials for Reruns<'_, '_> {
    fn run(&mut self, case: &Case, stage: Stage) -> Option<Rate> {
        let until = if stage == Stage::Shrink { self.shrink_until } else { self.measure_until };
        if Instant::now() >= until || self.error.is_some() {
            return None;
        }
        let Findings { directory, clusters, interrupt, all } = &*self.findings;
        let folder = directory.path();
        let Finding { seed, failure, .. } = &all[self.position];
        let path = folder.join("smaller.yaml");
        let text = clusters.written(case, "The case that `splitbrain hunt` is trying.");
        fs::write(&path, text).map_err(|error| self.error = Some(error)).ok()?;
        let workload = path.to_string_lossy().into_owned();
        let request = RunRequest { workload, seed: Some(*seed), ..RunRequest::default() };
        let faults = text::count(case.workload.faults().count(), "fault", "faults");
        let child = |number| ChildRun {
            name: format!("{faults}, run {number}"),
            request: request.clone(),
            expect: Vec::new(),
            results: folder.to_path_buf(),
        };
        let at_once = std::thread::available_parallelism().map_or(1, usize::from).min(AT_ONCE);
        let runs: Vec<ChildRun> = (1..=at_once).map(child).collect();
        let outcomes = child_runs::play(&runs, at_once, interrupt, &|_, _| {});
        let outcomes: Vec<Outcome> = outcomes.into_iter().collect::<Option<_>>()?;
        let evidence = |outcome: Outcome| {
            let summary = outcome.ok()?;
            let run = RunFolder::open(Path::new(&summary.scope.folder)).ok()?;
            // The data of the first failure is enough. An error means that none was kept.
            let _ = run.remove_data();
            let same = failures(&summary, &run).ok()?.into_iter().find(|it| it.is_like(failure));
            same.map(|failure| (case.clone(), failure.evidence))
        };
        let before = self.evidence.len();
        self.evidence.extend(outcomes.into_iter().filter_map(evidence));
        Some(Rate { failed: self.evidence.len() - before, runs: at_once })
    }

    fn keep(&mut self, case: &Case, rate: Rate) {
        let finding = &mut self.findings.all[self.position];
        self.evidence.insert(0, (finding.case.clone(), finding.failure.evidence.clone()));
        if let Some((_, evidence)) = self.evidence.iter().rfind(|(failed, _)| failed == case) {
            finding.failure.evidence.clone_from(evidence);
        }
        (finding.case, finding.rate) = (case.clone(), rate);
        if let Err(error) = self.findings.store(self.record.clone()) {
            self.error = Some(error);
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
