//! The outcome of a run with rounds, from the result of each round.

mod totals;
mod trend;

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, SystemTime};

use serde::{Deserialize, Serialize};
use splitbrain_checkers::availability::Period;
use splitbrain_checkers::history::{Function, Outcome as Response, Time};
use splitbrain_spec::workload::expect::{FIGURES, Part, Quantity};
use splitbrain_spec::{Note, NoteKind, RunSpec};
use splitbrain_store::Ending;
use splitbrain_store::rounds::{OldKeyCounts, RoundRecord};
use splitbrain_support::text::{self, seconds};
pub use totals::Tally;
pub use trend::Trend;

use super::workloads::Workloads;
use crate::judge::checks::Role;
use crate::judge::outcome::{Outcome, Reason, Source, Status};
use crate::judge::unverified::RandomFaults;
use crate::measure::fault_stats::FaultStats;
use crate::run_data::RunData;
use crate::unknown::Cause;

/// A line of `rounds.jsonl`.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct RoundResult {
    #[serde(flatten)]
    pub record: RoundRecord,
    /// Unverified random faults are left to the whole run.
    pub outcome: Outcome,
    pub operations: usize,
    /// The median and the p99 of the successful operations between the recovery from a fault and the next fault.
    pub latency: Option<[Duration; 2]>,
    /// The metric `errors` of the worst workload, from 0 to 1.
    pub errors: Option<f64>,
    /// On the clock of the whole run.
    pub faults: Vec<FaultStats>,
    pub old_keys: OldKeyCounts,
    /// The checks and expectations that it had.
    pub checks: Vec<RoundCheck>,
    pub warnings: Vec<String>,
    /// `None` in the lines that older versions stored.
    #[serde(default)]
    pub notes: Option<Vec<Note>>,
    /// The status of each, if the run has several.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub workloads: BTreeMap<String, Status>,
    /// Identifies the recording and the program that it was judged from. `None` if `report` had options.
    pub source: Option<(SystemTime, String)>,
}

#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct RoundCheck {
    pub name: String,
    pub status: Status,
    pub is_excused: bool,
    /// What was measured, if it is a violated limit.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub violating_value: Option<String>,
    /// The round's part of a limit that applies to the sum of all rounds.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tally: Option<Tally>,
}

impl RoundResult {
    /// `notes` are those of all workloads.
    pub fn of(record: RoundRecord, workloads: &Workloads, mut notes: Vec<Note>) -> RoundResult {
        let mut outcome = workloads.outcome();
        let status = |it: &RunData| {
            if it.lacks_only_random_faults() { Status::Pass } else { it.outcome.status }
        };
        if workloads.data().all(|it| status(it) == Status::Pass) {
            (outcome.status, outcome.reasons) = (Status::Pass, Vec::new());
            notes = Note::without_reasons(notes);
        }
        let mut faults = workloads.worst().fault_stats.clone();
        for data in workloads.data() {
            for (all, own) in faults.iter_mut().zip(&data.fault_stats) {
                (all.downtime, all.recovery) =
                    (all.downtime.max(own.downtime), all.recovery.max(own.recovery));
                all.unverified = all.unverified.take().or(own.unverified.clone());
            }
        }
        faults.iter_mut().for_each(|it| it.start = it.start + record.start.since(Time(0)));
        let mut latencies = Vec::from_iter(workloads.data().flat_map(healthy_latencies));
        latencies.sort_unstable();
        let operations = workloads.data().flat_map(|it| &it.history.operations);
        let members = workloads.data().filter_map(|it| Some((it.plan.member.clone()?, status(it))));
        let checks = workloads.data().flat_map(|it| checks(it, &record)).collect();
        RoundResult {
            record: RoundRecord { probed_keys: BTreeSet::new(), ..record },
            outcome,
            operations: operations.filter(|it| it.f != Function::ReplicaRead).count(),
            latency: (!latencies.is_empty())
                .then(|| [50, 99].map(|it| latencies[latencies.len() * it / 100])),
            errors: workloads.data().filter_map(error_share).reduce(f64::max),
            faults,
            checks,
            warnings: Note::warnings(&notes),
            notes: Some(notes),
            workloads: members.collect(),
            ..RoundResult::default()
        }
    }

    pub fn end(&self) -> Time {
        self.record.start + self.record.length
    }

    fn ended_early(&self) -> bool {
        self.outcome.reasons.iter().any(|it| it.source == Source::Incomplete)
    }

    /// Whether it passed, or lacks only the rest of its schedule.
    fn held(&self) -> bool {
        !self.checks.is_empty()
            && self.outcome.reasons.iter().all(|it| it.source == Source::Incomplete)
            || self.outcome.status == Status::Pass
    }
}

fn error_share(data: &RunData) -> Option<f64> {
    let errors = FIGURES.iter().find(|it| it.quantity == Quantity::Errors)?;
    Some(crate::judge::limits::measure(errors, data, &Part::default()).ok()?.amount.as_f64())
}

/// Leaves out the recovery from each fault, which would make a trend depend on the faults of each round.
fn healthy_latencies(data: &RunData) -> impl Iterator<Item = Duration> {
    let healthy = data.availability.windows.iter().filter_map(|window| {
        let recovery = match window.period {
            Period::Healthy => None,
            Period::Cut { .. } => return None,
            Period::After { partition } => data.fault_stats.get(partition)?.recovery,
        };
        Some(window.from + recovery.map_or(Duration::ZERO, |it| it.time)..window.to)
    });
    let operations = &data.history.operations;
    healthy.flat_map(move |period| {
        let later = &operations[operations.partition_point(|it| it.invoke < period.start)..];
        let invoked = &later[..later.partition_point(|it| it.invoke < period.end)];
        let served = invoked.iter().filter(|it| it.outcome == Response::Ok && it.class().is_some());
        served.filter_map(move |it| {
            Some(it.complete.filter(|end| *end <= period.end)?.since(it.invoke))
        })
    })
}

fn checks(data: &RunData, record: &RoundRecord) -> Vec<RoundCheck> {
    let row = |name: &str, status, is_excused| RoundCheck {
        name: data.plan.attributed(name),
        status,
        is_excused,
        violating_value: None,
        tally: None,
    };
    let findings = data.findings.iter().filter(|it| it.role() != Role::Availability).map(|it| {
        let status = match &it.validity {
            valid if valid.is_valid() => Status::Pass,
            invalid if invalid.is_invalid() => Status::Fail,
            _ => Status::Unknown,
        };
        row(&it.check, status, data.outcome.excuse(&it.check).is_some())
    });
    let expected = expectations(&data.plan).into_iter().map(|(source, name)| {
        let status = data.outcome.reason(source, &name).map_or(Status::Pass, |it| it.status);
        let limit = data.limits.iter().find(|it| it.limit == name);
        let violating_value = limit.and_then(|it| it.violating_value()).map(String::from);
        let is_summed = status != Status::Unknown && !record.is_legacy();
        let tally = is_summed.then(|| Tally::of(&name, data)).flatten();
        RoundCheck { violating_value, tally, ..row(&name, status, false) }
    });
    findings.chain(expected).collect()
}

/// The source and the name that their reasons would have.
fn expectations(view: &RunSpec) -> Vec<(Source, String)> {
    let limits = splitbrain_spec::workload::expect::limits(&view.workload.expect)
        .map(|it| (Source::Limit, it.to_string()));
    let expects_verdict =
        splitbrain_spec::workload::expect::verdicts(&view.workload.expect).next().is_some();
    limits.chain(expects_verdict.then(|| (Source::Verdict, "verdict".into()))).collect()
}

/// The rounds that have been judged, in order. Never empty.
pub struct Rounds(pub Vec<RoundResult>);

impl Rounds {
    pub fn faults(&self) -> Vec<FaultStats> {
        self.0.iter().flat_map(|it| &it.faults).cloned().collect()
    }

    pub fn count(&self, status: Status) -> usize {
        self.0.iter().filter(|it| it.outcome.status == status).count()
    }

    pub fn length(&self) -> Time {
        self.0.iter().map(RoundResult::end).max().unwrap_or_default()
    }

    /// The first round with the worst status, or the last if all passed. `None` if none had a history.
    pub fn decisive(&self) -> Option<&RoundResult> {
        let mut judged =
            self.0.iter().filter(|it| !it.checks.is_empty() || it.outcome.status == Status::Pass);
        let worst = judged.clone().min_by_key(|it| Reverse(it.outcome.status));
        worst.filter(|it| it.outcome.status != Status::Pass).or(judged.next_back())
    }

    /// `ending` is that of the whole run.
    pub fn outcome(&self, views: &[RunSpec], ending: Option<&Ending>) -> Outcome {
        let unknown = |source, name: &str, doubt| Reason::unknown(source, name, doubt, None);
        let incomplete = match ending {
            Some(ending) => crate::judge::evidence::of_ending(ending),
            None => Some(Cause::Unfinished.doubt("the run is in progress, or was killed")),
        };
        let mut reasons = Vec::from_iter(
            incomplete.clone().map(|why| unknown(Source::Incomplete, "complete", why)),
        );
        for RoundResult { record, outcome, .. } in &self.0 {
            let round = format!("round {} at {}", record.number, seconds::clock(record.start, 0));
            for (position, own) in outcome.reasons.iter().enumerate() {
                if incomplete.as_ref().is_none_or(|end| end.message != own.message) {
                    let message = if position == 0 { &outcome.headline } else { &own.message };
                    reasons.push(Reason { message: format!("{round}: {message}"), ..own.clone() });
                }
            }
        }
        for (limit, total) in self.exceeded_limits() {
            let message =
                format!("limit {limit} violated: {} in all rounds", text::thousands(total));
            reasons.push(Reason::failure(Source::Limit, limit, message));
        }
        let excessive = RandomFaults::of(&self.faults()).excessive;
        reasons.extend(excessive.into_iter().map(|why| unknown(Source::Fault, "faults", why)));
        let decided =
            BTreeSet::from_iter(self.0.iter().flat_map(|it| &it.checks).map(|it| &it.name));
        for view in views {
            let open = expectations(view)
                .into_iter()
                .filter(|it| !decided.contains(&view.attributed(&it.1)));
            reasons.extend(open.map(|(source, name)| {
                let message = format!("no round had the faults that `{name}` requires");
                unknown(source, &name, Cause::NoMatchingRound.doubt(view.attributed(&message)))
            }));
        }
        reasons.sort_by_key(|it| Reverse(it.status));

        let mut verdicts = self.0.iter().filter_map(|it| it.outcome.cap);
        let cap = verdicts.next().filter(|first| verdicts.all(|it| it == *first));
        let status = reasons.first().map_or(Status::Pass, |it| it.status);
        let (label, headline) = match (reasons.first(), self.decisive()) {
            (Some(first), _) if status == Status::Fail && self.count(status) == 0 => {
                ("limit violated".into(), first.message.clone())
            }
            (Some(first), Some(round)) if status == Status::Fail => {
                let rounds = text::count(self.0.len(), "round", "rounds");
                (
                    round.outcome.label.clone(),
                    format!("{}; {} of {rounds} failed", first.message, self.count(status)),
                )
            }
            (Some(first), _) => (String::new(), format!("{}; {}", self.held(), first.message)),
            (None, _) => {
                let common = cap
                    .filter(|_| self.0.iter().all(|it| it.outcome.cap == cap))
                    .map(|it| it.to_string());
                (
                    common.clone().unwrap_or_default(),
                    common.map_or(self.held(), |it| format!("{it}, {}", self.held())),
                )
            }
        };
        let mut excused = Vec::from_iter(self.0.iter().flat_map(|it| &it.outcome.excused).cloned());
        let mut seen = BTreeSet::new();
        excused.retain(|it| seen.insert(it.check.clone()));
        let cause = self.0.iter().find_map(|it| it.outcome.cause.clone());
        Outcome { status, label, headline, cap, reasons, excused, cause }
    }

    /// `no violations in 7:59:10, with 143,000,000 operations and 2,871 faults`.
    fn held(&self) -> String {
        let held = || self.0.iter().filter(|it| it.held());
        if held().next().is_none() {
            return "no round was decided".into();
        }
        let is_excused = held().flat_map(|it| &it.checks).any(|it| it.status == Status::Fail);
        let verified = held().flat_map(|it| &it.faults).filter(|it| it.unverified.is_none());
        let mut notes = held().flat_map(|it| it.notes.iter().flatten());
        let (claim, loss) = match notes.any(|it| it.kind == NoteKind::UncheckedLoss) {
            true => ("the checks hold", "; not checked: acknowledged writes were lost"),
            false if is_excused => ("no unexpected violations", ""),
            false => ("no violations", ""),
        };
        format!(
            "{claim} in {}, with {} and {}{loss}",
            seconds::clock(Time(0) + held().map(|it| it.record.length).sum(), 0),
            text::count(held().map(|it| it.operations).sum(), "operation", "operations"),
            text::count(verified.count(), "fault", "faults")
        )
    }
}

#[cfg(test)]
mod tests {
    use splitbrain_checkers::availability;

    use super::*;
    use crate::measure::fault_stats::Elapsed;
    use crate::synthetic;

    fn round(status: Status, is_verified: bool) -> RoundResult {
        let reason = Reason { status, ..Reason::failure(Source::Check, "durable", String::new()) };
        let reasons = Vec::from_iter((status != Status::Pass).then_some(reason));
        let unverified = (!is_verified).then(|| "no packet was dropped".into());
        RoundResult {
            record: RoundRecord { length: Duration::from_secs(60), ..RoundRecord::default() },
            outcome: Outcome { status, reasons, ..Outcome::default() },
            faults: vec![FaultStats { is_random: true, unverified, ..FaultStats::default() }],
            checks: vec![RoundCheck {
                name: "durable".into(),
                status,
                is_excused: false,
                violating_value: None,
                tally: None,
            }],
            ..RoundResult::default()
        }
    }

    fn outcome(passed: usize, other: RoundResult, views: &[RunSpec]) -> Outcome {
        let rounds = Rounds([vec![other], vec![round(Status::Pass, true); passed]].concat());
        rounds.outcome(views, Some(&Ending::Complete))
    }

    #[test]
    fn one_round_decides_and_only_the_others_count_as_held() {
        for status in [Status::Pass, Status::Unknown, Status::Fail] {
            assert_eq!(outcome(99, round(status, true), &[]).status, status);
        }
        assert!(
            outcome(60, round(Status::Unknown, true), &[])
                .headline
                .starts_with("no violations in 1:00:00")
        );
    }

    #[test]
    fn the_latency_of_a_round_leaves_out_the_recovery_from_a_fault() {
        let (mut data, second) = (synthetic::consistent(), Duration::from_secs(1));
        let healed = data.cluster.windows[0].heal_commanded;
        for operation in &mut data.history.operations {
            let is_slow = (healed..healed + second).contains(&operation.invoke);
            let latency = Duration::from_millis(if is_slow { 500 } else { 1 });
            operation.complete = Some(operation.invoke + latency);
        }
        let (nodes, settings) = (&data.availability.nodes, &availability::Settings::default());
        data.availability =
            availability::check(&data.history, &data.cluster.windows, nodes, settings).0;
        for (time, slowest) in [(Duration::ZERO, 500), (second, 1)] {
            let recovery = Some(Elapsed { time, is_lower_bound: false });
            data.fault_stats =
                vec![FaultStats { recovery, ..FaultStats::default() }; data.cluster.windows.len()];
            assert_eq!(healthy_latencies(&data).max(), Some(Duration::from_millis(slowest)));
        }
    }

    #[test]
    fn no_failure_of_a_round_hides_another() {
        let mut failed = round(Status::Fail, true);
        failed.outcome.reasons.push(Reason::failure(Source::Check, "crash-free", String::new()));
        let names = outcome(1, failed, &[]).reasons.into_iter().map(|it| it.name);
        assert_eq!(Vec::from_iter(names), ["durable", "crash-free"]);
    }

    #[test]
    fn unverified_random_faults_are_counted_over_all_rounds() {
        let status = |passed| outcome(passed, round(Status::Pass, false), &[]).status;
        assert_eq!([18, 19].map(status), [Status::Unknown, Status::Pass]);
    }

    #[test]
    fn a_limit_on_a_count_applies_to_the_sum_of_the_rounds() {
        let mut counted = round(Status::Pass, true);
        counted.checks[0].name = "lost<=10".into();
        counted.checks[0].tally = Some(Tally { count: 5, allowed: 10 });
        let outcome =
            |rounds| Rounds(vec![counted.clone(); rounds]).outcome(&[], Some(&Ending::Complete));
        assert_eq!([2, 3].map(|it| outcome(it).status), [Status::Pass, Status::Fail]);
        assert_eq!(outcome(3).headline, "limit lost<=10 violated: 15 in all rounds");
    }

    #[test]
    fn only_upper_limits_on_sums_are_tallied() {
        let mut data = synthetic::consistent();
        for (limit, allowed) in [
            ("lost<=10", Some(10)),
            ("lost<10", Some(9)),
            ("lost>=1", None),
            ("versions-behind<=1", None),
        ] {
            data.plan.workload.expect = vec![limit.parse().unwrap()];
            assert_eq!(Tally::of(limit, &data).map(|it| it.allowed), allowed, "{limit}");
        }
    }

    #[test]
    fn a_limit_that_no_round_measured_is_unknown() {
        let mut plan = synthetic::consistent().plan;
        plan.workload.expect = vec!["failover<5s".parse().unwrap()];
        assert_eq!(outcome(3, round(Status::Pass, true), &[plan]).status, Status::Unknown);
    }
}
