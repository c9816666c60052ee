//! The result of one schedule, read from its judged run.

use std::collections::BTreeMap;
use std::iter::Sum;
use std::ops::{Add, Not};
use std::path::Path;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use splitbrain_analysis::explain::story::Pattern;
use splitbrain_analysis::judge::checks::ModelKind;
use splitbrain_analysis::judge::checks::convergent::lost_updates;
use splitbrain_analysis::measure::downtime::Estimate;
use splitbrain_analysis::{
    CheckResult, ClientFailure, FailureCause, Held, Outcome, Reason, Role, RunData, ServerFailure,
    Source, Status, faults_of, notes, reasons_if, unknown,
};
use splitbrain_checkers::availability::Class;
use splitbrain_checkers::finding::Validity;
use splitbrain_faults::FaultRecord;
use splitbrain_spec::{Assumed, Note};
use splitbrain_store::command::CommandStatus;
use splitbrain_support::text;

use super::battery::{CLEAN_PARTITIONS, FaultClass, Schedule};

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct ScheduleResult {
    pub name: String,
    pub class: FaultClass,
    #[serde(flatten)]
    pub finding: Finding,
    /// The target supports the schedule, but this host cannot inject its faults.
    #[serde(default, skip_serializing_if = "Not::not")]
    pub unsupported_by_host: bool,
    /// `None` unless a run was judged.
    pub run: Option<Run>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(tag = "result", rename_all = "kebab-case")]
pub enum Finding {
    /// Every check holds, and every fault of the counted episodes was verified.
    Clean,
    /// The most severe anomaly comes first.
    Violated {
        anomalies: Vec<Anomaly>,
    },
    NotTested {
        cause: Cause,
        reason: String,
    },
}

/// Why a schedule was not tested.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Cause {
    /// The target or the host cannot run it. This is the only cause that allows a pass, and not if
    /// it is the host and `--only` selected the class.
    Unsupported,
    /// The outcome of its run is unknown.
    Undecided,
    /// The harness failed, or the cluster did not start.
    Error,
    /// The audit ended before it had run.
    Interrupted,
}

/// Why a schedule cannot run.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Unsupported {
    pub reason: String,
    /// Otherwise by the target.
    pub by_host: bool,
}

/// Ordered by severity, the worst first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Anomaly {
    LostWrites,
    CrashState,
    StaleReads,
    /// A violation of linearizability without a provably stale read.
    NotLinearizable,
    /// A violation of a Maelstrom workload's own model.
    InvariantViolated,
    CommandFailed,
    /// A cluster that does not serve does not converge either.
    NoRecovery,
    NotConvergent,
    Crash,
    LoggedError,
}

impl Anomaly {
    pub fn as_str(self) -> &'static str {
        match self {
            Anomaly::LostWrites => "lost writes",
            Anomaly::CrashState => "a failed crash state",
            Anomaly::StaleReads => "stale reads",
            Anomaly::NotLinearizable => "not linearizable",
            Anomaly::InvariantViolated => "a violated invariant",
            Anomaly::CommandFailed => "a failed command",
            Anomaly::NotConvergent => "not convergent",
            Anomaly::Crash => "a crash",
            Anomaly::NoRecovery => "no recovery",
            Anomaly::LoggedError => "a logged error",
        }
    }

    /// Whether it contradicts the C of CAP.
    pub fn is_inconsistency(self) -> bool {
        matches!(self, Anomaly::LostWrites | Anomaly::StaleReads | Anomaly::NotLinearizable)
    }
}

/// The run that a result comes from.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Run {
    pub outcome: Outcome,
    /// Why the run has its CAP verdict, or none.
    pub cap_reason: String,
    #[serde(flatten)]
    pub score: Score,
    /// Episodes in which the faults made the target unavailable, so that it refused the operation under
    /// test. They are not in the score.
    pub refused_episodes: usize,
    /// Power cuts of services that had written nothing. They are not in the score.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub stateless_episodes: usize,
    /// Resets and lost responses that affected no message of a service. They are not in the score.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub idle_episodes: usize,
    /// The command exited with 0 before the last episode.
    #[serde(default, skip_serializing_if = "Not::not")]
    pub command_exited_early: bool,
    /// The leader was unknown, so every node took its place in turn.
    #[serde(default)]
    pub leader_unknown: bool,
    /// No fault killed or stopped a node, so an expected verdict can excuse lost writes.
    #[serde(default, skip_serializing_if = "Not::not")]
    pub nodes_stayed_up: bool,
    /// Its main violation needed no fault.
    #[serde(default, skip_serializing_if = "Not::not")]
    pub failed_before_faults: bool,
    /// By weak verdict, the reasons of the clients' checks that it does not excuse.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) unexcused: BTreeMap<Assumed, Vec<Reason>>,
    /// The cause of its failure under the weak verdict that the audit expects.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) unexcused_cause: Option<FailureCause>,
    /// The proof of the worst violation, in words.
    pub counterexample: Option<String>,
    /// The run's page, relative to the audit's directory.
    pub report: String,
    /// The command that runs this schedule again.
    pub command: String,
    #[serde(default)]
    pub seconds: f64,
    #[serde(default)]
    pub(crate) notes: Vec<Note>,
}

impl Run {
    /// Whether it has a violation that this verdict does not excuse.
    pub(super) fn fails_despite(&self, assumed: Assumed) -> bool {
        let of_servers = self.outcome.reasons.iter().filter(|it| !is_of_clients(it));
        let of_clients = self.unexcused.get(&assumed).into_iter().flatten();
        of_servers.chain(of_clients).any(|it| it.status == Status::Fail)
    }
}

fn is_zero(count: &usize) -> bool {
    *count == 0
}

pub(super) const EARLY_EXIT: &str = "the command exited before the last episode. Repeat it until the \
                                     file $SPLITBRAIN_DONE exists";

/// The cells of a row of the scorecard.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub struct Score {
    pub linearizable: Held,
    /// The worst result among the checks of a Maelstrom workload, or of a run without clients. Otherwise
    /// `None`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub checks: Option<Held>,
    /// `None` if unknown.
    pub lost_writes: Option<usize>,
    /// The most time in one episode in which no node served reads, or none served writes.
    pub longest_outage: Option<Outage>,
    #[serde(flatten)]
    pub effort: Effort,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Outage {
    pub milliseconds: u64,
    /// It had not ended when the clients stopped.
    pub is_lower_bound: bool,
}

/// How hard the system was tried.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Effort {
    /// Fault phases that ran.
    pub episodes: usize,
    /// `None` if no leader was ever seen.
    pub leader_changes: Option<usize>,
    /// Operations of the workload that got a response.
    pub operations: usize,
}

impl Effort {
    /// `41 episodes`, `27 leader changes`, `31,200 operations`.
    pub fn counts(self) -> [String; 3] {
        [
            text::count(self.episodes, "episode", "episodes"),
            match self.leader_changes {
                Some(changes) => text::count(changes, "leader change", "leader changes"),
                None => "an unknown number of leader changes".into(),
            },
            text::count(self.operations, "operation", "operations"),
        ]
    }
}

impl Sum for Effort {
    fn sum<I: Iterator<Item = Effort>>(all: I) -> Effort {
        all.fold(Effort::default(), |sum, one| Effort {
            episodes: sum.episodes + one.episodes,
            leader_changes: sum
                .leader_changes
                .into_iter()
                .chain(one.leader_changes)
                .reduce(Add::add),
            operations: sum.operations + one.operations,
        })
    }
}

impl Outage {
    pub fn length(self) -> Duration {
        Duration::from_millis(self.milliseconds)
    }
}

impl ScheduleResult {
    pub fn not_tested(schedule: &Schedule, cause: Cause, reason: &str) -> ScheduleResult {
        let finding = Finding::NotTested { cause, reason: reason.into() };
        let (name, class) = (schedule.name.into(), schedule.class);
        ScheduleResult { name, class, finding, unsupported_by_host: false, run: None }
    }

    pub fn unsupported(schedule: &Schedule, why: &Unsupported) -> ScheduleResult {
        let result = ScheduleResult::not_tested(schedule, Cause::Unsupported, &why.reason);
        ScheduleResult { unsupported_by_host: why.by_host, ..result }
    }

    /// `report` is the run's page, relative to the audit's directory.
    pub fn of(schedule: &Schedule, data: &RunData, report: &Path) -> ScheduleResult {
        let mut outcome = data.outcome.clone();
        outcome.reasons.retain(|reason| !is_moot(data, reason));
        let refused_episodes = refused_episodes(data);
        let moot = |why| if schedule.is_for_services() { moot_episodes(data, why) } else { 0 };
        let stateless_episodes = moot(FaultRecord::had_nothing_to_discard);
        let idle_episodes = moot(FaultRecord::affected_no_packet);
        let untested = refused_episodes + stateless_episodes + idle_episodes;
        outcome.reasons.retain(|reason| untested == 0 || reason.source != Source::Fault);
        let mut score = score(data, &outcome);
        score.effort.episodes = score.effort.episodes.saturating_sub(untested);
        let command_end = data.diagnosis.command.as_ref().and_then(|command| command.ended());
        let command_exited_early =
            command_end.zip(data.cluster.windows.last()).is_some_and(|(end, last)| {
                end.status == CommandStatus::Code(0) && end.time < last.began
            });
        // A limit is the user's expectation. It says nothing on whether the schedule was tested.
        let own = || outcome.reasons.iter().filter(|reason| reason.source != Source::Limit);
        let violations = own().filter(|reason| reason.status == Status::Fail);
        let mut anomalies: Vec<Anomaly> = violations.map(|it| anomaly(data, it)).collect();
        anomalies.sort();
        anomalies.dedup();
        let finding = match own().next() {
            _ if !anomalies.is_empty() => Finding::Violated { anomalies },
            Some(doubt) => Finding::NotTested { cause: Cause::Undecided, reason: describe(doubt) },
            None if command_exited_early && data.plan.workload.clients == 0 => {
                Finding::NotTested { cause: Cause::Undecided, reason: EARLY_EXIT.into() }
            }
            None if stateless_episodes > 0 && score.effort.episodes == 0 => {
                let reason = "no supporting service wrote to its disk".into();
                Finding::NotTested { cause: Cause::Unsupported, reason }
            }
            None if idle_episodes > 0 && score.effort.episodes == 0 => {
                let reason = "the services exchanged too few TCP messages".into();
                Finding::NotTested { cause: Cause::Unsupported, reason }
            }
            None => Finding::Clean,
        };
        let run = Run {
            cap_reason: data.verdict.reason.clone(),
            score,
            refused_episodes,
            stateless_episodes,
            idle_episodes,
            command_exited_early,
            leader_unknown: data.plan.decisions.rotates_leader,
            nodes_stayed_up: !data.plan.workload.ends_nodes(),
            failed_before_faults: data.diagnosis.story.patterns.contains(&Pattern::NoFaultNeeded),
            unexcused: unexcused(data),
            unexcused_cause: None,
            counterexample: counterexample(data),
            report: report.to_string_lossy().into_owned(),
            command: data.scope.command.clone(),
            seconds: data.history.end.as_secs_f64().round(),
            notes: Note::without_reasons(notes(data)),
            outcome,
        };
        ScheduleResult {
            name: schedule.name.into(),
            class: schedule.class,
            finding,
            unsupported_by_host: false,
            run: Some(run),
        }
    }

    /// The cause of the audit's first failure in this schedule. The run's own cause is about its first reason,
    /// which an expected verdict may excuse.
    pub(super) fn cause_of(&self, reason: &Reason) -> Option<FailureCause> {
        let is_its = (reason.status, &reason.name) == (Status::Fail, &self.name);
        let run = self.run.as_ref().filter(|_| is_its)?;
        let is_first = reason.message == describe(run.outcome.reasons.first()?);
        run.unexcused_cause.clone().or(run.outcome.cause.clone().filter(|_| is_first))
    }

    /// Makes the failure of the command an unknown result, for a reason other than the faults.
    pub fn withdraw_command_failure(&mut self, why: &str) {
        let Finding::Violated { anomalies } = &mut self.finding else { return };
        anomalies.retain(|anomaly| *anomaly != Anomaly::CommandFailed);
        let is_withdrawn = anomalies.is_empty();
        let reasons = self.run.iter_mut().flat_map(|run| &mut run.outcome.reasons);
        for reason in reasons.filter(|reason| reason.role() == Some(Role::Command)) {
            let doubt = unknown::Cause::UnfinishedCommand.doubt(why);
            *reason = Reason::unknown(reason.source, &reason.name, doubt, None);
            if is_withdrawn {
                self.finding =
                    Finding::NotTested { cause: Cause::Undecided, reason: describe(reason) };
            }
        }
    }

    /// A clean run without a leader change tested no failover, if the target did fail over in the clean
    /// partitions. `others` are the results so far.
    pub fn requiring_failover(mut self, others: &[ScheduleResult]) -> ScheduleResult {
        let changes = |it: &ScheduleResult| it.score()?.effort.leader_changes;
        let fails_over =
            others.iter().any(|it| it.name == CLEAN_PARTITIONS && changes(it) > Some(0));
        let is_required = Schedule::named(&self.name).is_some_and(Schedule::is_about_failover);
        if fails_over && is_required && self.finding == Finding::Clean && changes(&self) == Some(0)
        {
            let reason =
                "the leader did not change, although it did in the clean partitions".into();
            self.finding = Finding::NotTested { cause: Cause::Undecided, reason };
        }
        self
    }

    pub fn anomalies(&self) -> &[Anomaly] {
        match &self.finding {
            Finding::Violated { anomalies } => anomalies,
            _ => &[],
        }
    }

    /// Why it was not tested, if it was not.
    pub fn gap(&self) -> Option<(Cause, &str)> {
        match &self.finding {
            Finding::NotTested { cause, reason } => Some((*cause, reason)),
            _ => None,
        }
    }

    pub fn is_for_services(&self) -> bool {
        Schedule::named(&self.name).is_some_and(Schedule::is_for_services)
    }

    /// Whether it ran without clients or with the checks of a Maelstrom workload, so without a CAP verdict.
    pub fn has_own_checks(&self) -> bool {
        self.run.as_ref().is_some_and(|run| run.score.checks.is_some())
    }

    /// Whether it could have been tested but was not.
    pub fn is_open(&self) -> bool {
        self.gap().is_some_and(|(cause, _)| cause != Cause::Unsupported)
    }

    /// `None` if it was not tested, whatever its run has measured.
    pub fn score(&self) -> Option<Score> {
        self.run.as_ref().filter(|_| self.gap().is_none()).map(|run| run.score)
    }
}

/// Whether it is about a check of the clients' operations, which a verdict may excuse.
pub fn is_of_clients(reason: &Reason) -> bool {
    reason.source == Source::Check && !reason.role().is_some_and(Role::is_of_process)
}

fn unexcused(data: &RunData) -> BTreeMap<Assumed, Vec<Reason>> {
    let reasons = |assumed: Assumed| {
        let reasons = reasons_if(data, assumed.kind(), Some(assumed));
        (assumed, Vec::from_iter(reasons.into_iter().filter(is_of_clients)))
    };
    Assumed::ALL.into_iter().map(reasons).filter(|(_, reasons)| !reasons.is_empty()).collect()
}

/// The message of a reason, with the name of the check or limit where the message lacks it.
pub fn describe(Reason { source, name, status, message, .. }: &Reason) -> String {
    match (source, status) {
        (Source::Check, Status::Unknown) => format!("{name} is unknown: {message}"),
        (Source::Limit, Status::Fail) => format!("limit {name} violated: {message}"),
        (Source::Limit, _) => format!("limit {name}: {message}"),
        _ => message.clone(),
    }
}

/// A sharded store has no replicas to compare, so `convergent` is unknown in every run.
fn is_moot(data: &RunData, reason: &Reason) -> bool {
    (reason.role(), reason.status) == (Some(Role::Convergence), Status::Unknown)
        && data.is_sharded()
}

/// A store with tight timeouts cannot operate with a slow leader at all, and no retry changes that. Zero
/// unless this explains every unverified fault and another episode was verified.
fn refused_episodes(data: &RunData) -> usize {
    let writes = data.outages().cluster(Class::Write);
    let episodes = data.cluster.windows.iter().zip(writes).map(|(window, downtime)| {
        let mut faults = faults_of(&data.cluster.faults, window);
        let is_refused = faults.any(|it| it.fault == "admin" && it.unverified().is_some());
        (is_refused, 2 * downtime.total >= window.heal_commanded.since(window.began))
    });
    explained_refusals(&episodes.collect::<Vec<_>>(), data.unverified.len())
}

/// Many services keep no data, or send little. Zero unless that explains every unverified fault.
fn moot_episodes(data: &RunData, is_moot: fn(&FaultRecord) -> bool) -> usize {
    let moot = data.cluster.faults.iter().filter(|fault| is_moot(fault)).count();
    if moot == data.unverified.len() { moot } else { 0 }
}

/// `episodes` says of each whether the operation was refused, and whether writes were mostly down.
pub(super) fn explained_refusals(episodes: &[(bool, bool)], unverified: usize) -> usize {
    let refused = episodes.iter().filter(|episode| **episode == (true, true)).count();
    if refused == unverified && refused < episodes.len() { refused } else { 0 }
}

/// What the comparison of replicas shows to be lost. Only registers and sets have such a count.
fn lost_by_replicas(data: &RunData) -> usize {
    data.convergence.as_ref().map_or(0, |replicas| lost_updates(&data.plan, replicas).count())
}

fn lost(data: &RunData) -> usize {
    let durable = data.result(Role::Durability).filter(|it| it.validity.is_invalid());
    durable.map_or_else(|| lost_by_replicas(data), |result| result.lost_writes)
}

fn anomaly(data: &RunData, reason: &Reason) -> Anomaly {
    let staleness = data.promises.as_ref().and_then(|promises| promises.measured());
    match reason.role() {
        Some(Role::Server(ServerFailure::Crash) | Role::Client(ClientFailure::Crash)) => {
            Anomaly::Crash
        }
        Some(Role::Server(ServerFailure::NoRecovery) | Role::Client(ClientFailure::Stuck)) => {
            Anomaly::NoRecovery
        }
        Some(Role::Server(ServerFailure::LoggedError)) => Anomaly::LoggedError,
        Some(Role::Server(ServerFailure::CrashState)) => Anomaly::CrashState,
        Some(Role::Model(ModelKind::Linearizability)) => match staleness {
            Some(reads) if reads.stale > 0 => Anomaly::StaleReads,
            _ => Anomaly::NotLinearizable,
        },
        Some(Role::Durability | Role::Retention) => Anomaly::LostWrites,
        Some(Role::Command) => Anomaly::CommandFailed,
        Some(Role::Convergence)
            if data.result_named(&reason.name).is_some_and(|it| it.anomaly.is_some()) =>
        {
            Anomaly::NotConvergent
        }
        _ if lost_by_replicas(data) > 0 => Anomaly::LostWrites,
        Some(Role::Convergence) => Anomaly::NotConvergent,
        Some(Role::Model(ModelKind::Other) | Role::Availability) | None => {
            Anomaly::InvariantViolated
        }
    }
}

fn counterexample(data: &RunData) -> Option<String> {
    // The headline quotes the assertion.
    if data
        .outcome
        .reasons
        .first()
        .is_some_and(|it| (it.role(), it.status) == (Some(Role::Command), Status::Fail))
    {
        return Some(data.outcome.headline.clone());
    }
    Some(data.safety_violations().first()?.validity.witness()?.sentence.clone())
}

fn score(data: &RunData, outcome: &Outcome) -> Score {
    let held = |result: &CheckResult| match result.validity {
        Validity::Invalid { .. } => Held::Invalid,
        Validity::Valid if outcome.doubts().next().is_none() => Held::Valid,
        _ => Held::Unknown,
    };
    let durable = data.result(Role::Durability);
    // Where the run requires `durable`, replicas that agree may all have lost the same writes.
    let agreement_suffices = durable.is_none_or(|it| outcome.excuse(&it.check).is_some());
    let nothing_is_lost = durable.map(held) == Some(Held::Valid)
        || agreement_suffices && data.result(Role::Convergence).map(held) == Some(Held::Valid);
    let downtimes = data.downtimes(Estimate::Measured);
    let outages = downtimes.iter().filter(|((fault, _), _)| fault.is_some()).map(|(_, it)| {
        Outage { milliseconds: it.total().as_millis() as u64, is_lower_bound: it.is_ongoing() }
    });
    let succession = data.succession();
    let planned = data.plan.workload.phases.iter().filter(|phase| phase.is_fault()).count();
    let operations = data.history.operations.iter();
    Score {
        linearizable: data.result(Role::LINEARIZABILITY).map_or(Held::Unknown, held),
        checks: (data.plan.target.is_maelstrom() || data.plan.workload.clients == 0)
            .then(|| data.findings.iter().map(held).max())
            .flatten(),
        lost_writes: Some(lost(data)).filter(|lost| *lost > 0 || nothing_is_lost),
        longest_outage: outages.max(),
        effort: Effort {
            // A rolling fault has a window for each node.
            episodes: planned.min(data.cluster.windows.len()),
            leader_changes: succession.first.is_some().then(|| succession.changes().count()),
            operations: operations.filter(|it| it.answered() && Class::of(&it.f).is_some()).count(),
        },
    }
}
