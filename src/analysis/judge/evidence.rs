//! The evidence that a pass requires. A run passes only if it shows that the system did the work that the
//! checks are about; finding no violation is not enough. No expected verdict excuses missing evidence.
//!
//! Each [check](super::checks) lists the [`Evidence`] that it needs, and a run needs that of all its checks.
//! A check can have further requirements of its own, and is unknown without them.

use std::fmt;
use std::time::Duration;

use splitbrain_checkers::availability::Class;
use splitbrain_checkers::finding::{Finding, Validity};
use splitbrain_checkers::history::{Function, History, Operation, Outcome, Value};
use splitbrain_checkers::response::Response;
use splitbrain_faults::FaultRecord;
use splitbrain_spec::{WorkloadSpec, fail_fast};
use splitbrain_store::Ending;
use splitbrain_support::{bytes, text};
use splitbrain_workload::final_reads::{SETTLED_MARK, settle_start};
use splitbrain_workload::types::shell::code::can_be_refused;
use splitbrain_workload::{first_reads, is_read_only_transaction};

use super::checks::durable::stored;
use super::checks::{CheckDef, CheckResult, Role};
use super::outcome::{Reason, Source};
use crate::input::recorded::Recorded;
use crate::measure::error_counts::ErrorCounts;
use crate::measure::exceptions::Exceptions;
use crate::measure::{baseline, exceptions};
use crate::run_data::RunData;
use crate::unknown::{Cause, Doubt};

/// Fewer responses are no evidence.
const LEAST: usize = 20;
/// At least one request in so many must get a response.
const REQUESTS: usize = 20;
const UNREADABLE: &str = "history.jsonl has events that could not be read";

/// Something that a run must show.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Evidence {
    /// Neither the run nor its history ended early.
    CompleteRun,
    /// No fault was skipped, and each was verified.
    VerifiedFaults,
    /// Enough requests got a response: before any fault, in the whole run, and after the last fault began.
    Responses,
    /// A write was acknowledged, and one of each kind, such as `cas`.
    AcknowledgedWrites,
    /// A read returned something other than the initial state.
    ObservedWrites,
}

impl Evidence {
    /// What a check of stored data needs.
    pub const ALL: &[Evidence] = &[
        Evidence::CompleteRun,
        Evidence::VerifiedFaults,
        Evidence::Responses,
        Evidence::AcknowledgedWrites,
        Evidence::ObservedWrites,
    ];

    pub fn is_required(self, checks: &[&CheckDef]) -> bool {
        checks.iter().any(|check| check.evidence.contains(&self))
    }

    /// Whether the operations of the workload's clients provide it.
    fn is_work(self) -> bool {
        match self {
            Evidence::CompleteRun | Evidence::VerifiedFaults => false,
            Evidence::Responses | Evidence::AcknowledgedWrites | Evidence::ObservedWrites => true,
        }
    }
}

/// The missing evidence that makes checks unknown. An unverified fault and errors before the first fault
/// make only the outcome unknown.
#[derive(Default)]
pub struct Gaps {
    /// Why the recording is not the whole run, if it is not.
    pub incomplete: Option<Doubt>,
    /// The summary of [`missing_work`].
    work: Option<Doubt>,
    /// Whether `--fail-fast`, an interrupt or a lack of memory left out the rest of the schedule.
    was_stopped: bool,
    /// Whether the final reads completed nevertheless, so that the checks hold for the shorter run.
    pub is_settled: bool,
}

impl Gaps {
    pub(crate) fn of(recorded: &Recorded, checks: &[&CheckDef]) -> Gaps {
        let Recorded { plan, reading, faults, .. } = recorded;
        let work = missing_work(checks, &plan.workload, &reading.history, faults);
        let was_stopped = recorded.memory_shortage.is_some()
            || matches!(recorded.record.ending, Some(Ending::Interrupted));
        let is_settled = !reading.has_gaps()
            && reading.history.nemesis.iter().any(|it| it.f.as_str() == SETTLED_MARK);
        Gaps {
            is_settled,
            incomplete: incomplete(recorded),
            work: work.map(|it| it.summary),
            was_stopped,
        }
    }

    /// A run that ends at an undecided outage or exit has no error of its own to fix. Its early end, and the
    /// results that this leaves unknown, get the cause of the server's check.
    pub(crate) fn attribute_early_end(&mut self, results: &mut [CheckResult]) {
        let undecided = results.iter().filter(|it| {
            matches!((it.role(), &it.validity), (Role::Server(_), Validity::Unknown { .. }))
        });
        let of_server = undecided.map(CheckResult::cause).find(|it| *it != Cause::HarnessError);
        let Some((of_server, end)) = of_server.zip(self.incomplete.as_mut()) else { return };
        let causes = results.iter_mut().flat_map(|it| &mut it.cause).chain([&mut end.cause]);
        causes.filter(|it| **it == Cause::HarnessError).for_each(|it| it.clone_from(&of_server));
    }

    /// The likeliest cause of the others.
    pub fn first(&self) -> Option<&Doubt> {
        self.incomplete.as_ref().or(self.work.as_ref())
    }

    /// The first gap that concerns this check. All checks that rely on the clients read the same history, so work
    /// that one of them misses concerns them all.
    pub(crate) fn concerning(&self, check: &CheckDef) -> Option<&Doubt> {
        let work = self.work.as_ref().filter(|_| check.evidence.iter().any(|it| it.is_work()));
        self.early_end(check).or(work)
    }

    fn early_end(&self, check: &CheckDef) -> Option<&Doubt> {
        self.incomplete.as_ref().filter(|_| {
            Evidence::CompleteRun.is_required(&[check])
                && (!self.is_settled || check.role == Role::Command)
        })
    }

    /// Makes a finding of this check unknown if a gap concerns it.
    pub(crate) fn weaken(&self, check: &CheckDef, mut finding: Finding) -> Finding {
        // A check's own reason would only describe the missing final reads.
        if let (Validity::Unknown { reason }, Some(ending), true) =
            (&mut finding.validity, self.early_end(check), self.was_stopped)
        {
            reason.clone_from(&ending.message);
        }
        weaken(finding, self.concerning(check).map(|it| &*it.message))
    }
}

/// Withdraws a finding about a history with missing events.
pub(crate) fn unreadable(finding: Finding) -> Finding {
    let validity = Validity::Unknown { reason: UNREADABLE.into() };
    Finding { validity, summary: UNREADABLE.into(), violations: 0, keys: Vec::new(), ..finding }
}

/// A check that found no violation in part of a run is unknown for the whole run; a violation stays.
/// The summary of an unknown check is its reason, as partial counts (`0 writes lost`) read like a result.
fn weaken(mut finding: Finding, incomplete: Option<&str>) -> Finding {
    let reason = match (&finding.validity, incomplete) {
        (Validity::Valid, None) | (Validity::Invalid { .. }, _) => return finding,
        (Validity::Valid, Some(ending)) => format!("{ending} (no violation until then)"),
        (Validity::Unknown { reason }, Some(ending)) if reason == ending => reason.clone(),
        (Validity::Unknown { reason }, Some(ending)) => format!("{ending} ({reason})"),
        (Validity::Unknown { reason }, None) => reason.clone(),
    };
    finding.summary.clone_from(&reason);
    finding.validity = Validity::Unknown { reason };
    finding
}

/// Why the clients' operations give the checks nothing to judge.
#[derive(Debug, PartialEq, Eq)]
pub struct MissingWork {
    pub summary: Doubt,
    details: Option<String>,
}

impl fmt::Display for MissingWork {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.summary.message)?;
        self.details.iter().try_for_each(|details| write!(f, ": {details}"))
    }
}

/// Everything that the run lacks, the likeliest cause first.
pub fn missing(data: &RunData) -> Vec<Reason> {
    let reason = |source, name: &str, doubt| Reason::unknown(source, name, doubt, Some(&data.plan));
    let requires = |evidence: Evidence| evidence.is_required(&data.checks);
    let incomplete = data.early_end().filter(|_| requires(Evidence::CompleteRun));
    let incomplete = incomplete.map(|why| reason(Source::Incomplete, "complete", why));
    let faults = data.unverified_faults().filter(|_| requires(Evidence::VerifiedFaults));
    let faults = faults.map(|why| reason(Source::Fault, "faults", why));
    // An early end already explains a lack of operations.
    let work =
        || missing_work(&data.checks, &data.plan.workload, &data.history, &data.cluster.faults);
    let (all, first) = (&data.history.operations, data.cluster.windows.first());
    let healthy =
        &all[..all.partition_point(|it| first.is_none_or(|fault| it.invoke < fault.commanded))];
    let is_busy = first.and_then(|fault| fault.pulse).is_some_and(|it| it.is_busy());
    let cause = || match is_busy && healthy.iter().any(Operation::answered) {
        true => Cause::BusyHost,
        false => why_failing(healthy),
    };
    let responses = baseline::of(data)
        .failure(&data.plan)
        .filter(|_| requires(Evidence::Responses))
        .map(|it| cause().doubt(it))
        .or_else(|| {
            work()
                .filter(|_| incomplete.is_none())
                .map(|it| Doubt { message: it.to_string(), ..it.summary })
        })
        .or_else(|| untested_function(data).filter(|_| requires(Evidence::AcknowledgedWrites)));
    let responses = responses.map(|why| reason(Source::Responses, "responses", why));
    incomplete.into_iter().chain(faults).chain(responses).collect()
}

/// A function of `code` that mostly raises an exception, such as a `release` that leaves its lock held.
fn untested_function(data: &RunData) -> Option<Doubt> {
    data.plan.workload.code()?;
    let all = exceptions::all(&data.history.operations, &data.cluster.windows);
    // A few exceptions of a short run may be refusals.
    let counts = |it: &&Exceptions| {
        it.are_many() || !can_be_refused(data.plan.workload.data_type, &it.first.f)
    };
    let worst = all.iter().filter(counts).find(|it| it.leave_it_untested())?;
    Some(Cause::FailingRequests.doubt(worst.describe()))
}

/// Why the recording is not the whole run, if it is not.
fn incomplete(recorded: &Recorded) -> Option<Doubt> {
    let history = &recorded.reading.history;
    let has_mark = |name: &str| history.nemesis.iter().any(|mark| mark.f.as_str() == name);
    let facts = &recorded.process_facts;
    if let Some(memory) = recorded.memory_shortage {
        return Some(Cause::LowMemory.doubt(format!(
            "the {} {} sufficed only for the history up to {}",
            bytes::rounded(memory.bytes),
            memory.source,
            text::seconds::instant(history.end, 1)
        )));
    }
    Some(match &recorded.record.ending {
        Some(Ending::Complete) if !has_mark("end") => Cause::DamagedRecording
            .doubt(format!("history.jsonl ends at {}, before the run did", history.end)),
        Some(Ending::Complete) if recorded.reading.has_gaps() => {
            Cause::DamagedRecording.doubt(UNREADABLE)
        }
        Some(Ending::Complete)
            if recorded.has_facts() && !splitbrain_store::exit_rules::is_complete(facts) =>
        {
            Cause::DamagedRecording.doubt("processes.jsonl is missing or incomplete")
        }
        Some(Ending::Interrupted) if has_mark(fail_fast::MARK) && recorded.plan.for_hunt => {
            Cause::Interrupted.doubt("the run stopped at its first failure")
        }
        Some(Ending::Interrupted) if has_mark(fail_fast::MARK) => {
            Cause::FailFast.doubt("--fail-fast stopped the run")
        }
        Some(ending @ Ending::Fault { message, .. }) if ending.precedes_faults() => {
            match recorded.plan.missing_voters() {
                Some(_) => Cause::MissingVoters.doubt(message),
                None => why_failing(&history.operations).doubt(message),
            }
        }
        Some(ending) => return of_ending(ending),
        None => Cause::Unfinished.doubt("the run was killed, or is still running"),
    })
}

/// `None` for a complete run.
pub(crate) fn of_ending(ending: &Ending) -> Option<Doubt> {
    match ending {
        Ending::Complete => None,
        Ending::Interrupted => Some(Cause::Interrupted.doubt("the run was interrupted")),
        Ending::Fault { message, .. } => {
            let error = message.lines().next().unwrap_or_default();
            Some(Cause::of_early_end(error).doubt(format!("the run ended early: {error}")))
        }
    }
}

/// The first evidence that the checks require and the clients' operations lack. `None` without clients: such
/// a run is about its command.
pub(crate) fn missing_work(
    checks: &[&CheckDef],
    workload: &WorkloadSpec,
    history: &History,
    faults: &[FaultRecord],
) -> Option<MissingWork> {
    if workload.clients == 0 {
        return None;
    }
    let mut required = Evidence::ALL.iter().filter(|evidence| evidence.is_required(checks));
    required.find_map(|evidence| match evidence {
        Evidence::CompleteRun | Evidence::VerifiedFaults => None,
        Evidence::Responses => stored::missing_key(workload, history)
            .or_else(|| too_few_responses(&history.operations, faults))
            .map(|summary| MissingWork { summary, details: None }),
        Evidence::AcknowledgedWrites => (workload.plainest(Class::Write))
            .and_then(|_| no_acknowledged_write(history))
            .or_else(|| no_acknowledged_kind(workload, history)),
        Evidence::ObservedWrites => no_observed_write(workload, history),
    })
}

/// A store that serves some requests and lets most others time out is taken to be overloaded.
fn why_failing(operations: &[Operation]) -> Cause {
    let failed = operations.iter().filter(|it| !it.answered()).count();
    let timeouts = operations.iter().filter(|it| it.response() == Response::Timeout).count();
    match failed < operations.len() && timeouts * 2 > failed {
        true => Cause::HighLoad,
        false => Cause::FailingRequests,
    }
}

/// If requests still fail so long after a heal, a longer schedule is not the remedy.
const LONG_WAIT: Duration = Duration::from_secs(30);

fn too_few_responses(operations: &[Operation], faults: &[FaultRecord]) -> Option<Doubt> {
    let answers = || operations.iter().filter(|operation| operation.answered());
    // Replica reads come after the faults, so they do not show that the cluster responded earlier.
    let is_asked = |operation: &&Operation| operation.f != Function::ReplicaRead;
    let (asked, answered) =
        (operations.iter().filter(is_asked).count(), answers().filter(is_asked).count());
    if answered < LEAST || answered * REQUESTS < asked {
        let answers = text::count(answered, "response", "responses");
        let requests = text::count(asked, "request", "requests");
        let cause = match answered * 2 < asked {
            true => why_failing(operations),
            false => Cause::FewOperations { found: answered, needed: LEAST },
        };
        return Some(cause.doubt(format!("only {answers} to {requests} in the whole run")));
    }
    let last = faults.iter().max_by_key(|fault| fault.began)?;
    let later = |operation: &Operation| operation.complete.is_some_and(|at| at >= last.began);
    let has_waited = operations.iter().any(|it| it.invoke > last.healed + LONG_WAIT);
    let cause = if has_waited { Cause::UnhealthyNode } else { Cause::ShortRecovery };
    (!answers().any(later))
        .then(|| cause.doubt(format!("no operation succeeded after \"{}\"", last.name)))
}

/// The operations before the `settle` phase. No fault can reach later ones.
fn of_clients(history: &History) -> impl Iterator<Item = &Operation> {
    let settle = settle_start(history);
    history.operations.iter().filter(move |it| it.invoke < settle && it.class().is_some())
}

fn no_acknowledged_write(history: &History) -> Option<MissingWork> {
    all_failed("write", of_clients(history).filter(|it| adds_data(it)), 0)
}

/// A failed operation has no effect, so a store whose `cas` never matches is linearizable.
fn no_acknowledged_kind(workload: &WorkloadSpec, history: &History) -> Option<MissingWork> {
    let mut kinds = workload.operations.keys().filter(|f| Class::of(f) == Some(Class::Write));
    kinds.find_map(|f| {
        all_failed(&format!("`{f}`"), of_clients(history).filter(|it| it.f == *f), LEAST)
    })
}

/// `None` if one of the operations succeeded, or if there are fewer than `least`.
fn all_failed<'h>(
    noun: &str,
    operations: impl Iterator<Item = &'h Operation>,
    least: usize,
) -> Option<MissingWork> {
    let mut errors = ErrorCounts::default();
    for operation in operations {
        if operation.outcome == Outcome::Ok {
            return None;
        }
        errors.add(operation.error.as_deref().unwrap_or("no response"));
    }
    let failed = Some(errors.total()).filter(|failed| *failed >= least)?;
    let details = errors.most_common().map(|error| {
        format!("all {} failed (most common error: {error})", text::thousands(failed as u64))
    });
    let cause = if failed == 0 { Cause::MissingOperations } else { Cause::RejectedWrites };
    Some(MissingWork { summary: cause.doubt(format!("no {noun} was acknowledged")), details })
}

pub(crate) fn adds_data(Operation { f, input, .. }: &Operation) -> bool {
    Class::of(f) == Some(Class::Write)
        && !is_read_only_transaction(f, input)
        && !matches!(f.as_str(), "dequeue" | "remove" | "delete")
}

/// A store that acknowledges writes and discards them satisfies every model that allows stale reads.
fn no_observed_write(workload: &WorkloadSpec, history: &History) -> Option<MissingWork> {
    let initial = [Value::Nil, Value::Int(0), Value::list([]), (workload.data_type.beginning)()];
    let successes = history.operations.iter().filter(|it| it.outcome == Outcome::Ok);
    let mut reads = 0;
    for value in successes.flat_map(values_read) {
        if !initial.contains(value) {
            return None;
        }
        reads += 1;
    }
    let reads = Some(reads).filter(|reads| *reads > 0)?;
    let details = Some(format!("{} found no change", text::count(reads, "read", "reads")));
    Some(MissingWork { summary: Cause::UnseenWrites.doubt("no write was ever seen"), details })
}

/// The stored values that a successful operation has returned or matched.
fn values_read(operation: &Operation) -> impl Iterator<Item = &Value> {
    let Operation { f, input, output, .. } = operation;
    let value = match f {
        Function::Cas => input.as_pair().map(|(expected, _)| expected),
        Function::ReplicaRead => Some(output),
        _ if Class::of(f) == Some(Class::Read) || f.as_str() == "dequeue" => Some(output),
        _ => None,
    };
    let of_steps = (f.as_str() == "txn").then(|| first_reads(output));
    value.into_iter().chain(of_steps.into_iter().flatten())
}

#[cfg(test)]
mod tests;
