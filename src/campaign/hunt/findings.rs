//! The distinct failures of a hunt: groups them, shrinks them, and stores each as a workload file.

pub(crate) mod failure;
pub(crate) mod identity;
pub(crate) mod location;
pub(crate) mod minimise;
pub(crate) mod nodes;
mod reruns;
pub(crate) mod shrink;
pub(crate) mod trigger;

use std::io;
use std::ops::Range;
use std::path::PathBuf;
use std::time::Duration;

use splitbrain_analysis::explain::story::SymptomKind;
use splitbrain_analysis::{Recorded, Status, Summary};
use splitbrain_checkers::history::Time;
use splitbrain_store::RunFolder;
use splitbrain_support::screen::say;
use splitbrain_support::text;

use super::clusters::Clusters;
use crate::control::Controls;
use crate::hunt::{
    Case, Ended, Failure, Grouped, HuntDirectory, Identity, Rate, Record, Shown, Trigger, around,
    found, phase_times, with_repeats,
};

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
    pub fn new(seed: u64, failure: Failure, mut case: Case, run: &Recorded) -> Finding {
        let marks = run.reading.history.nemesis.iter().filter(|it| it.f.as_str() == "healthy");
        let began: Vec<Duration> = marks.map(|mark| Duration::from_nanos(mark.time.0)).collect();
        let times = phase_times(&case.workload.phases, &began);
        // It keeps the positions of the phases, but their times need the original ones.
        case.keep_effective(&run.faults);
        let phases = &case.workload.phases;
        let identity = failure.detail.as_ref().map(|detail| {
            let trigger = match detail.cause {
                _ if detail.symptom.kind == SymptomKind::Limit => Trigger::of(phases),
                Some(time) => Trigger::of_episode(phases, &times, Duration::from_nanos(time.0)),
                None => Trigger::default(),
            };
            Identity {
                symptom: detail.symptom.clone(),
                trigger,
                is_isolated: false,
                also: Vec::new(),
            }
        });
        Finding { seed, failure, case, rate: Rate::ONCE, times, duplicates: Vec::new(), identity }
    }

    /// The parts of its run that most likely caused it.
    fn suspects(&self) -> Vec<Case> {
        around(&self.case, &self.times, &self.failure.during)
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
    /// With `--keep-going`, the suspected episode of each failure, including the repeats.
    episodes: Vec<(Identity, Case)>,
}

impl<'a> Findings<'a> {
    pub fn new(
        directory: &'a HuntDirectory,
        clusters: &'a Clusters<'a>,
        controls: &'a Controls<'a>,
    ) -> Findings<'a> {
        Findings { directory, clusters, controls, all: Vec::new(), episodes: Vec::new() }
    }

    pub fn is_empty(&self) -> bool {
        self.all.is_empty()
    }

    pub fn has(&self, failure: &Failure) -> bool {
        self.all.iter().any(|known| known.failure.is_like(failure))
    }

    /// Adds those of one run, and announces the new ones. Returns whether the run is now an example.
    pub fn add(&mut self, found: impl Iterator<Item = Finding>, report: &str) -> bool {
        let (mut is_example, mut has_news) = (false, false);
        for finding in found {
            let (known, seed) = (self.all.len(), finding.seed);
            let evidence = text::plain(&finding.failure.evidence);
            let episode =
                finding.suspects().into_iter().next().unwrap_or_else(|| finding.case.clone());
            self.episodes.extend(finding.identity.clone().map(|it| (it, episode)));
            is_example |= finding.add_to(&mut self.all);
            if self.all.len() > known {
                say(format!("splitbrain: seed {seed} failed: {evidence}"));
                has_news = true;
            }
        }
        if has_news {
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

    /// The cases from which its shrinking may start.
    fn candidates(&self, finding: &Finding) -> Vec<Case> {
        // A stronger trigger may be that of another bug.
        let is_same = |it: &Identity| {
            finding.identity.as_ref().is_some_and(|own| {
                own.symptom.kind == it.symptom.kind && own.covers(it) && it.covers(own)
            })
        };
        let repeats =
            self.episodes.iter().filter(|(it, case)| is_same(it) && *case != finding.case);
        with_repeats(finding.suspects(), repeats.map(|(_, case)| case))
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
            (record.ended, record.more) = (Ended::Found(Box::new(first)), all.collect());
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
