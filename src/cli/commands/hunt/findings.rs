//! The distinct failures of a hunt: groups them, shrinks them, and stores each as a workload file.

use std::io;
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use splitbrain_checkers::history::Time;

use super::clusters::Clusters;
use crate::analysis::story::SymptomKind;
use crate::analysis::{Recorded, Status, Summary};
use crate::campaign::child_runs::{ChildRun, Outcome};
use crate::campaign::control::{Controls, Stop};
use crate::campaign::hunt::{
    Case, Ended, Failure, Grouped, HuntDirectory, Identity, Rate, Record, Shown, Stage, Trials,
    Trigger, around, found, minimise, phase_times,
};
use crate::campaign::pool::{Event, Pool};
use crate::spec::RunSpec;
use crate::store::RunFolder;
use crate::support::screen::say;
use crate::support::text;

/// The least time for shrinking one finding.
const LEAST_TIME: Duration = Duration::from_secs(60);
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
    /// With `--keep-going`.
    identity: Option<Identity>,
}

impl Finding {
    pub fn new(seed: u64, failure: Failure, case: Case, run: &Recorded) -> Finding {
        let marks = run.reading.history.nemesis.iter().filter(|it| it.f.as_str() == "healthy");
        let began: Vec<Duration> = marks.map(|mark| Duration::from_nanos(mark.time.0)).collect();
        let times = phase_times(&case.workload.phases, &began);
        let phases = &case.workload.phases;
        let identity = failure.detail.as_ref().map(|detail| {
            let trigger = match detail.cause {
                _ if detail.symptom.kind == SymptomKind::Limit => Trigger::of(phases),
                Some(time) => Trigger::of_episode(phases, &times, Duration::from_nanos(time.0)),
                None => Trigger::default(),
            };
            Identity { symptom: detail.symptom.clone(), trigger, is_isolated: false }
        });
        Finding { seed, failure, case, rate: Rate::ONCE, times, duplicates: Vec::new(), identity }
    }
}

impl Grouped for Finding {
    fn identity(&self) -> Option<&Identity> {
        self.identity.as_ref()
    }

    fn signature(&self) -> String {
        self.failure.signature()
    }

    fn seeds(&mut self) -> (u64, &mut Vec<u64>) {
        (self.seed, &mut self.duplicates)
    }
}

pub struct Findings<'a> {
    directory: &'a HuntDirectory,
    clusters: &'a Clusters<'a>,
    controls: &'a Controls<'a>,
    all: Vec<Finding>,
}

impl<'a> Findings<'a> {
    pub fn new(
        directory: &'a HuntDirectory,
        clusters: &'a Clusters<'a>,
        controls: &'a Controls<'a>,
    ) -> Findings<'a> {
        Findings { directory, clusters, controls, all: Vec::new() }
    }

    pub fn is_empty(&self) -> bool {
        self.all.is_empty()
    }

    pub fn has(&self, failure: &Failure) -> bool {
        self.all.iter().any(|known| known.failure.is_like(failure))
    }

    /// Announces it if it is new. Returns whether it is now the example of a finding.
    pub fn add(&mut self, finding: Finding, report: &str) -> bool {
        let (known, seed) = (self.all.len(), finding.seed);
        let evidence = text::plain(&finding.failure.evidence);
        let is_example = finding.add_to(&mut self.all);
        if self.all.len() > known {
            say(format!("splitbrain: seed {seed} failed: {evidence}"));
            say(format!("splitbrain: report: {report}"));
        }
        is_example
    }

    /// When the fault began that triggered a failure. `None` if its symptom is known to need no fault.
    pub fn cause(&self, failure: &Failure) -> Option<Time> {
        let detail = failure.detail.as_ref()?;
        let mut known = self.all.iter().filter_map(Finding::identity);
        let needs_none =
            known.any(|it| it.symptom.key == detail.symptom.key && it.trigger.faults.is_empty());
        detail.cause.filter(|_| !needs_none)
    }

    /// Takes the triggers from the final workloads, and merges the findings that turn out to be the same.
    pub fn regroup(&mut self) {
        for mut finding in std::mem::take(&mut self.all) {
            if let Some(identity) = &mut finding.identity {
                identity.narrow(Trigger::of(&finding.case.workload.phases));
            }
            finding.add_to(&mut self.all);
        }
    }

    /// A stop at another violation would hide a failure that only the end of the run shows.
    fn fails_fast(&self, finding: &Finding) -> bool {
        self.clusters.may_fail_fast && finding.failure.is_found_live()
    }

    /// Each with its workload file.
    pub fn shown(&self) -> Vec<(Shown, PathBuf)> {
        let shown = |it: &Finding| Shown {
            fail_fast: self.fails_fast(it),
            duplicates: it.duplicates.clone(),
            identity: it.identity.clone(),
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
    pub fn shrink(
        &mut self,
        time: Duration,
        record: &Record,
        pool: &mut Pool<'a>,
    ) -> io::Result<Option<Stop>> {
        let end = Instant::now() + time;
        for position in 0..self.all.len() {
            let (now, left) = (Instant::now(), (self.all.len() - position) as u32);
            let time = (end.saturating_duration_since(now) / left).max(LEAST_TIME);
            let Finding { case, times, failure, .. } = &self.all[position];
            let (whole, first) = (case.clone(), around(case, times, &failure.during));
            let sizes = self.clusters.sizes();
            let mut reruns = Reruns {
                findings: self,
                pool: &mut *pool,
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
            }
            return Ok(Some(stop));
        }
        Ok(None)
    }
}

/// Runs the smaller cases of one finding.
struct Reruns<'a, 'b> {
    findings: &'a mut Findings<'b>,
    pool: &'a mut Pool<'b>,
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
    /// `None` if the target rejects the case.
    fn child(&self, case: &Case) -> Option<ChildRun> {
        let finding = &self.findings.all[self.position];
        let plan = self.findings.clusters.plan(case, "smaller", finding.seed).ok()?;
        Some(ChildRun {
            name: text::count(case.workload.faults().count(), "fault", "faults"),
            plan: RunSpec { fail_fast: self.findings.fails_fast(finding), ..plan },
            results: self.findings.directory.path().to_path_buf(),
        })
    }

    /// Whether the run failed in the same way. `None` if it shows that the command needs no fault.
    fn has_failed(&mut self, case: &Case, failure: &Failure, outcome: &Outcome) -> Option<bool> {
        let same = outcome.as_ref().ok().and_then(|summary| {
            let run = RunFolder::open(Path::new(&summary.scope.folder)).ok()?;
            // The data of the first failure is enough. An error means that none was kept.
            let _ = run.remove_data();
            failures(summary, &run, self.record.asked.keep_going)
                .ok()?
                .into_iter()
                .find(|it| failure.is_repeated_by(it))
        });
        let exit = same.as_ref().and_then(|failure| failure.command.as_ref());
        if let Some(exit) = exit.filter(|exit| exit.precedes_faults) {
            self.end = Ok(Some(Stop::CommandFails(exit.clone())));
            return None;
        }
        // This run began on a working cluster, so it counts even if the next one cannot.
        let status = outcome.as_ref().ok().and_then(|it| Some(it.outcome.as_ref()?.status));
        if status != Some(Status::Pass) && self.goes_on() {
            self.end = Ok(self.pool.bars().suspend(|| self.findings.controls.recovered()).err());
        }
        let has_failed = same.is_some();
        self.evidence.extend(same.map(|failure| (case.clone(), failure.evidence)));
        Some(has_failed)
    }

    fn goes_on(&self) -> bool {
        matches!(self.end, Ok(None))
    }
}

impl Trials for Reruns<'_, '_> {
    /// As many runs as fit are active at a time. While shrinking, none starts after the first failure.
    fn run(&mut self, case: &Case, stage: Stage, mut most: usize) -> Option<Rate> {
        let until = if stage == Stage::Shrink { self.shrink_until } else { self.measure_until };
        if Instant::now() >= until || !self.goes_on() {
            return None;
        }
        let failure = self.findings.all[self.position].failure.clone();
        let is_control = failure.command.is_some() && case.workload.faults().next().is_none();
        if is_control {
            if self.control_runs == CONTROL_RUNS {
                return Some(Rate { failed: 0, runs: CONTROL_RUNS });
            }
            most = most.min(CONTROL_RUNS - self.control_runs);
        }
        let Some(run) = self.child(case) else {
            return (stage == Stage::Shrink).then_some(Rate { failed: 0, runs: most });
        };
        let (mut rate, mut started, mut is_open) = (Rate::default(), 0, true);
        while let Some(event) = self.pool.next(is_open && started < most) {
            match event {
                Event::Room => {
                    started += 1;
                    let name = format!("{}, run {started}", run.name);
                    self.pool.start(started, &ChildRun { name, ..run.clone() });
                }
                Event::Ended(_, finished) if !finished.was_stopped => {
                    let has_failed = self.has_failed(case, &failure, &finished.outcome);
                    has_failed
                        .iter()
                        .for_each(|it| rate.add(Rate { failed: (*it).into(), runs: 1 }));
                }
                Event::Ended(..) | Event::Suspects(..) => {}
            }
            let is_decided = stage == Stage::Shrink && rate.failed > 0;
            is_open = !is_decided && self.goes_on() && Instant::now() < until;
        }
        self.control_runs += if is_control { started } else { 0 };
        let is_withdrawn = matches!(self.end, Ok(Some(Stop::CommandFails(_))));
        (rate.runs > 0 && !is_withdrawn).then_some(rate)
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
pub fn failures(summary: &Summary, run: &RunFolder, by_symptom: bool) -> io::Result<Vec<Failure>> {
    let has_failed = summary.outcome.as_ref().is_some_and(|it| it.status == Status::Fail);
    match has_failed {
        true if by_symptom => Failure::by_symptom(run),
        true => Failure::of_run(run),
        false => Ok(Vec::new()),
    }
}
