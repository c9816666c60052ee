//! What a hunt has exercised. Only verified faults of runs that passed or failed count.

mod describe;

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use splitbrain_analysis::{Excused, Recorded, Role};
use splitbrain_checkers::history::Time;
use splitbrain_checkers::partition::Proof;
use splitbrain_faults::{Edge, TriggerEvent};
use splitbrain_spec::{Check, Note, NoteTally};
use splitbrain_store::CrashPoint;
use splitbrain_store::crash_states::Point;
use splitbrain_store::node_logs::pattern;

use super::reach::{Reach, add_counts, missed};
use super::schedules::faults::kind_name;
use super::schedules::goal::{Goal, Pattern, Source};
use super::schedules::scheduler::Failures;

/// A fault that begins this soon after a heal hits the recovery.
const RECOVERY: Duration = Duration::from_secs(1);
/// The name of their search, among what was skipped or not covered.
pub(super) const CRASH_STATES: &str = "crash states";

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Coverage {
    operations: usize,
    checks: BTreeSet<String>,
    /// Injections by fault. A fault that could be drawn has an entry from the start.
    faults: BTreeMap<String, usize>,
    /// The verified episodes of each schedule of the audit.
    audit_episodes: BTreeMap<String, usize>,
    /// The estimated time on one cluster until every kind of fault, effect, state and schedule was tried.
    opening_left_ms: u64,
    pub(super) reach: Reach,
    /// By effect.
    failures: BTreeMap<String, Failures>,
    /// The runs whose rate was below the planned one.
    lowered_rate_runs: usize,
    /// The duration of all runs, and of their faults and recoveries.
    cluster_ms: u64,
    episodes_ms: u64,
    overlapping: usize,
    during_recovery: usize,
    /// Faults that had no verified effect.
    unverified: usize,
    /// The distinct file operations that were seen, and the triggers on them that fired.
    crash_points: BTreeSet<String>,
    crashed_at: BTreeSet<String>,
    /// As `crashed_at`, each after its side: `before rename state`.
    crashed_at_sides: BTreeSet<String>,
    /// The crash states that were tested, and all that were built.
    crash_states: (usize, usize),
    settings: BTreeMap<String, BTreeSet<String>>,
    /// The settings that the hunt draws.
    stress: BTreeSet<String>,
    /// Operations per second of all clients.
    rates: BTreeSet<u64>,
    keys: BTreeSet<usize>,
    /// In bytes.
    value_sizes: BTreeSet<usize>,
    preloaded_keys: BTreeSet<usize>,
    skipped: BTreeMap<String, String>,
    /// Runs without a result, by their reason with the numbers masked: an example, and their number.
    unknown: BTreeMap<String, (String, usize)>,
    /// The faults of the runs that ended in an error.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    faults_of_errors: BTreeSet<String>,
    /// Whether the hunt fell back to integer values.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    is_unpadded: bool,
    notes: NoteTally,
}

/// Its name, and the time in which it was in effect.
pub type VerifiedFault = (String, Range<Time>);

/// Those of a run that began before `end`.
pub fn verified_faults(run: &Recorded, end: Time) -> Vec<VerifiedFault> {
    let faults = run.faults.iter().filter(|fault| fault.unverified().is_none());
    let faults = faults.map(|fault| {
        (kind_name(&fault.fault, &fault.options), fault.commanded..fault.heal_commanded)
    });
    let partitions = run.partitions.iter().filter(|it| !matches!(it.proof, Proof::Missing { .. }));
    faults
        .chain(partitions.map(|it| ("partition".into(), it.commanded..it.heal_commanded)))
        .filter(|(_, time)| time.start < end)
        .collect()
}

impl Coverage {
    /// `faults` and the settings `stress` can be drawn.
    pub fn new(
        faults: impl Iterator<Item = String>,
        stress: BTreeSet<String>,
        skipped: BTreeMap<String, String>,
    ) -> Coverage {
        let faults = faults.map(|name| (name, 0)).collect();
        Coverage { faults, stress, skipped, ..Coverage::default() }
    }

    /// Adds what the workloads of a run share. `faults` are those of its faults that count, and `unverified` is
    /// the number that had no effect.
    pub fn add_run(
        &mut self,
        workloads: &[Recorded],
        faults: &[VerifiedFault],
        points: &[CrashPoint],
        unverified: usize,
    ) {
        let run = &workloads[0];
        self.checks.extend(run.plan.command.as_ref().map(|_| "command".into()));
        self.add_faults(faults);
        self.unverified += unverified;
        self.lowered_rate_runs += usize::from(workloads.iter().any(Recorded::has_lowered_rate));
        self.crash_points.extend(points.iter().map(|it| format!("{} {}", it.call, it.file)));
        let fired = run.triggers.iter().filter(|it| it.edge == Edge::When && it.fired.is_some());
        for record in fired {
            if let TriggerEvent::File { pattern, call, at, .. } = &record.trigger.event {
                self.add_crash(&Point { file: pattern.clone(), call: *call, at: *at });
            }
        }
        if let Some(search) = &run.crash_search {
            self.crash_points
                .extend(search.points.iter().map(|it| format!("{} {}", it.call, it.file)));
            search.tested_points.iter().for_each(|it| self.add_crash(it));
            self.add_states((search.tested_states, search.states));
        }
    }

    fn add_crash(&mut self, Point { file, call, at }: &Point) {
        self.crashed_at_sides.insert(format!("{at} {call} {file}"));
        self.crashed_at.insert(format!("{call} {file}"));
    }

    fn add_states(&mut self, (tested, built): (usize, usize)) {
        self.crash_states.0 += tested;
        self.crash_states.1 += built;
    }

    /// Adds the load and the checks of one workload.
    pub fn add_workload(&mut self, run: &Recorded, excused: &[Excused]) {
        let (workload, target) = (&run.plan.workload, &run.plan.target);
        self.operations += run.reading.history.operations.len();
        // A run without a failure can have an undecided `durable`, which is then excused.
        let is_decided = |check: &&Check| {
            !excused
                .iter()
                .any(|it| it.check == check.as_str() && it.role() == Some(Role::Durability))
        };
        self.checks.extend(workload.checks.iter().filter(is_decided).map(|it| it.as_str().into()));
        for (name, value) in &target.settings {
            self.settings.entry(name.clone()).or_default().insert(value.clone());
        }
        if workload.clients == 0 {
            return;
        }
        let clients = (workload.clients * target.nodes.serving().len()) as f64;
        self.rates.extend(workload.rate.map(|rate| (rate * clients).round() as u64));
        self.keys.insert(workload.keys);
        let data = workload.data;
        self.value_sizes.extend(data.value_size);
        self.preloaded_keys.extend(data.preload.map(|preload| preload.keys));
    }

    fn add_faults(&mut self, faults: &[VerifiedFault]) {
        for (position, (name, time)) in faults.iter().enumerate() {
            *self.faults.entry(name.clone()).or_default() += 1;
            let others = faults.iter().enumerate().filter(|(other, _)| *other != position);
            let others: Vec<&Range<Time>> = others.map(|(_, (_, time))| time).collect();
            let is_recovering =
                |it: &&Range<Time>| (it.end..it.end + RECOVERY).contains(&time.start);
            self.overlapping += usize::from(others.iter().any(|it| it.contains(&time.start)));
            self.during_recovery += usize::from(others.iter().any(is_recovering));
        }
    }

    pub fn add_time(&mut self, run: Duration, episodes: Duration) {
        self.cluster_ms += run.as_millis() as u64;
        self.episodes_ms += episodes.as_millis() as u64;
    }

    /// As [`Reach::add`].
    pub(super) fn add_goal(&mut self, goal: &Goal, has_effects: bool, has_state: bool) {
        self.reach.add(goal, has_effects, has_state);
        if let Source::Audit { schedule, .. } = goal.source {
            *self.audit_episodes.entry(schedule.into()).or_default() += usize::from(has_effects);
        }
    }

    pub(super) fn add_episode(&mut self, pattern: Pattern, has_finding: bool) {
        for effect in BTreeSet::from_iter(pattern.effects()) {
            self.failures
                .entry(effect.name().into())
                .or_default()
                .add(Failures::of_episode(has_finding));
        }
    }

    /// `power loss (5 of 6)` for each effect whose episodes usually had a finding.
    pub(super) fn failing_effects(&self) -> Vec<String> {
        let failing = self.failures.iter().filter(|(_, it)| it.are_usual());
        failing.map(|(name, _)| name.to_string()).collect()
    }

    pub fn set_time_left(&mut self, left: Duration) {
        self.opening_left_ms = left.as_millis() as u64;
    }

    pub(crate) fn add_notes(&mut self, seed: u64, notes: Vec<Note>) {
        self.notes.add(&format!("seed {seed}"), Note::without_reasons(notes));
    }

    pub fn add_unknown(&mut self, reason: &str) {
        self.unknown.entry(pattern(reason)).or_insert_with(|| (reason.into(), 0)).1 += 1;
    }

    pub(super) fn set_unpadded(&mut self, is_unpadded: bool) {
        self.is_unpadded = is_unpadded;
    }

    /// Takes the faults of a run that ended in an error.
    pub(super) fn add_error(&mut self, faults: Vec<String>) {
        self.faults_of_errors.extend(faults);
    }

    /// The faults that were drawn, but never tested, because of errors. They prevent a pass.
    pub(super) fn prevented_faults(&self) -> Vec<String> {
        let mut untested = missed(&self.faults);
        untested.retain(|it| self.faults_of_errors.contains(it));
        untested
    }

    pub fn unknown_runs(&self) -> usize {
        self.unknown.values().map(|(_, runs)| runs).sum()
    }

    pub fn merge(&mut self, other: &Coverage) {
        let other = other.clone();
        self.operations += other.operations;
        self.cluster_ms += other.cluster_ms;
        self.episodes_ms += other.episodes_ms;
        self.opening_left_ms = self.opening_left_ms.max(other.opening_left_ms);
        self.overlapping += other.overlapping;
        self.during_recovery += other.during_recovery;
        self.unverified += other.unverified;
        self.checks.extend(other.checks);
        self.crash_points.extend(other.crash_points);
        self.crashed_at.extend(other.crashed_at);
        self.crashed_at_sides.extend(other.crashed_at_sides);
        self.add_states(other.crash_states);
        self.stress.extend(other.stress);
        self.rates.extend(other.rates);
        self.keys.extend(other.keys);
        self.value_sizes.extend(other.value_sizes);
        self.preloaded_keys.extend(other.preloaded_keys);
        self.skipped.extend(other.skipped);
        self.faults_of_errors.extend(other.faults_of_errors);
        self.is_unpadded |= other.is_unpadded;
        self.lowered_rate_runs += other.lowered_rate_runs;
        self.reach.merge(other.reach);
        self.notes.merge(other.notes);
        add_counts(&mut self.faults, other.faults);
        add_counts(&mut self.audit_episodes, other.audit_episodes);
        for (effect, failures) in other.failures {
            self.failures.entry(effect).or_default().add(failures);
        }
        for (name, values) in other.settings {
            self.settings.entry(name).or_default().extend(values);
        }
        for (pattern, (reason, count)) in other.unknown {
            self.unknown.entry(pattern).or_insert((reason, 0)).1 += count;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_error_prevents_only_the_faults_that_no_other_run_tested() {
        let faults = [("kill".into(), 0), ("pause".into(), 2), ("skew".into(), 0)].into();
        let mut coverage = Coverage { faults, ..Coverage::default() };
        assert!(coverage.prevented_faults().is_empty());
        coverage.add_error(vec!["kill".into(), "pause".into()]);
        assert_eq!(coverage.prevented_faults(), ["kill"]);
    }
}
