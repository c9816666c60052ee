//! The runs that shrink the findings and measure their rates.

use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use indicatif::ProgressBar;
use splitbrain_analysis::Status;
use splitbrain_spec::RunSpec;
use splitbrain_store::RunFolder;
use splitbrain_support::screen::say;
use splitbrain_support::text;

use super::super::search::clock;
use super::{Finding, Findings, failures};
use crate::child_runs::{ChildRun, Outcome};
use crate::control::Stop;
use crate::hunt::{Case, Failure, Rate, Record, Stage, Symptom, Trials, minimise};
use crate::pool::{Event, Pool};

/// The least time for shrinking one finding.
const LEAST_TIME: Duration = Duration::from_secs(60);
/// The first measurement has this many runs even if the time is up.
const LEAST_MEASURED: usize = 3;
/// A command that does not fail reliably is run this often without faults, to detect a flaky test.
const CONTROL_RUNS: usize = 4;

impl<'a> Findings<'a> {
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
            if self.controls.interrupt.came() {
                break;
            }
            let (now, left) = (Instant::now(), (self.all.len() - position) as u32);
            let time = (end.saturating_duration_since(now) / left).max(LEAST_TIME);
            let step = format!("shrinking finding {} of {}", position + 1, self.all.len());
            let minutes = (time * left).as_secs().div_ceil(60);
            let hint = if position == 0 { ". Ctrl-C keeps the smallest case so far" } else { "" };
            pool.bars()
                .suspend(|| say(format!("splitbrain: {step}, about {minutes} min to go{hint}")));
            let clock = clock(pool, &step, time);
            let finding = &self.all[position];
            let (whole, first) = (finding.case.clone(), self.candidates(finding));
            let sizes = self.clusters.sizes();
            let mut reruns = Reruns {
                findings: self,
                pool: &mut *pool,
                clock,
                position,
                record,
                shrink_until: now + time * 2 / 3,
                measure_until: now + time,
                evidence: Vec::new(),
                others: Vec::new(),
                least_measured: LEAST_MEASURED,
                runs: 0,
                end: Ok(None),
            };
            minimise(&whole, first, &sizes, &mut reruns);
            reruns.rule_out_flaky_command();
            reruns.remove_other_data();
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
    clock: ProgressBar,
    position: usize,
    record: &'a Record,
    shrink_until: Instant,
    measure_until: Instant,
    /// The counterexample of each case that failed, and the directory of its run if that is a rerun.
    evidence: Vec<(Case, Failure, Option<PathBuf>)>,
    /// The symptoms of other findings that a case has shown.
    others: Vec<(Case, Symptom)>,
    /// The least runs of the next measurement.
    least_measured: usize,
    /// Those that have started. Each has its own seed, as in `run --times`.
    runs: u64,
    /// Anything but `Ok(None)` ends the shrinking.
    end: io::Result<Option<Stop>>,
}

impl Reruns<'_, '_> {
    /// `None` if the target rejects the case.
    fn child(&self, case: &Case) -> Option<ChildRun> {
        let finding = &self.findings.all[self.position];
        let seed = finding.seed.wrapping_add(self.runs);
        let plan = self.findings.clusters.plan(case, "found", seed).ok()?;
        let faults = text::count(case.workload.faults().count(), "fault", "faults");
        Some(ChildRun {
            name: format!("{faults}, run {}", self.runs),
            plan: RunSpec { fail_fast: self.findings.fails_fast(finding), ..plan },
            results: self.findings.directory.path().to_path_buf(),
        })
    }

    /// Whether the run failed in the same way. `None` if it shows that the command needs no fault.
    fn has_failed(&mut self, case: &Case, failure: &Failure, outcome: &Outcome) -> Option<bool> {
        let same = outcome.as_ref().ok().and_then(|summary| {
            let run = RunFolder::open(Path::new(&summary.scope.folder)).ok()?;
            let all = failures(summary, &run, self.record.asked.keep_going).ok()?;
            let same = all.iter().find(|it| failure.is_repeated_by(it)).cloned();
            match &same {
                Some(same) => {
                    self.evidence.push((case.clone(), same.clone(), Some(run.path().into())));
                }
                None => remove_data(run.path()),
            }
            let others =
                Failure::distinct(all).into_iter().filter(|it| !failure.is_repeated_by(it));
            self.others.extend(others.filter_map(|it| Some((case.clone(), it.detail?.symptom))));
            same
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
        Some(same.is_some())
    }

    /// Only the run that the report shows needs the nodes' data.
    fn remove_other_data(&self) {
        let (shown, _) = &self.findings.shown()[self.position];
        let Some((kept, _)) = shown.find_run(self.findings.directory.path()) else { return };
        let runs = self.evidence.iter().filter_map(|(.., run)| run.as_deref());
        runs.filter(|run| *run != kept.path()).for_each(remove_data);
    }

    fn goes_on(&self) -> bool {
        matches!(self.end, Ok(None))
    }

    /// Runs a case while `has_more` accepts the number of runs that have started, as many at a time as fit.
    fn play(&mut self, case: &Case, stage: Stage, has_more: impl Fn(usize) -> bool) -> Rate {
        let failure = self.findings.all[self.position].failure.clone();
        let (mut rate, mut started, mut is_open) = (Rate::default(), 0, true);
        while let Some(event) = self.pool.next(is_open && self.goes_on() && has_more(started)) {
            match event {
                Event::Room => {
                    (started, self.runs) = (started + 1, self.runs + 1);
                    match self.child(case) {
                        Some(run) => self.pool.start(started, &run),
                        None => rate.record(false),
                    }
                }
                Event::Ended(_, finished) if !finished.was_stopped => {
                    let has_failed = self.has_failed(case, &failure, &finished.outcome);
                    has_failed.into_iter().for_each(|it| rate.record(it));
                }
                Event::Ended(..) | Event::Suspects(..) => {}
            }
            if stage == Stage::Shrink && rate.failed < rate.runs {
                is_open = false;
                self.pool.cancel();
            }
        }
        rate
    }

    fn rule_out_flaky_command(&mut self) {
        let Finding { failure, case, rate, .. } = &self.findings.all[self.position];
        if failure.command.is_some() && !rate.is_reliable() {
            self.play(&case.without_faults(), Stage::Measure, |started| started < CONTROL_RUNS);
        }
    }
}

fn remove_data(run: &Path) {
    // An error means that none was kept.
    let _ = RunFolder::open(run).map(|it| it.remove_data());
}

impl Trials for Reruns<'_, '_> {
    fn run(&mut self, case: &Case, stage: Stage) -> Option<Rate> {
        let (until, least) = match stage {
            Stage::Shrink => (self.shrink_until, 0),
            Stage::Measure => (self.measure_until, std::mem::take(&mut self.least_measured)),
        };
        if stage == Stage::Measure {
            let (number, all) = (self.position + 1, self.findings.all.len());
            self.clock.set_prefix(format!("measuring the replay of finding {number} of {all}"));
        }
        let has_more =
            |started| started < least || started < stage.runs() && Instant::now() < until;
        let rate = self.play(case, stage, has_more);
        let is_withdrawn = matches!(self.end, Ok(Some(Stop::CommandFails(_))));
        (rate.runs > 0 && !is_withdrawn).then_some(rate)
    }

    fn keep(&mut self, case: &Case, rate: Rate) {
        let finding = &mut self.findings.all[self.position];
        self.evidence.insert(0, (finding.case.clone(), finding.failure.clone(), None));
        if let Some((_, evidence, _)) = self.evidence.iter().rfind(|(failed, ..)| failed == case) {
            finding.failure.clone_from(evidence);
        }
        if let Some(identity) = &mut finding.identity {
            let others = self.others.iter().filter(|(failed, _)| failed == case);
            let by_key = BTreeMap::from_iter(others.map(|(_, it)| (&it.key, it.clone())));
            identity.also = by_key.into_values().collect();
        }
        (finding.case, finding.rate) = (case.clone(), rate);
        self.remove_other_data();
        if let Err(error) = self.findings.store(self.record.clone()) {
            self.end = Err(error);
        }
    }
}
