//! The evidence that a pass requires. A run passes only if it shows that the system did the work that the
//! checks are about; finding no violation is not enough. No expected verdict excuses missing evidence.
//!
//! | evidence | missing if |
//! | --- | --- |
//! | the test ran | the run or its history ended early; with `clients: 0`, the command sent nothing to a node |
//! | the faults took effect | one was skipped or could not be verified |
//! | the cluster responded | most operations failed before any fault, or hardly any got a response |
//! | writes took effect | none was acknowledged, or none of one kind such as `cas`, or no read ever returned one |
//!
//! Each check adds requirements of its own, and is unknown without them.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::fmt;

use splitbrain_checkers::availability::Class;
use splitbrain_checkers::history::{Function, History, Operation, Outcome, Time, Value};

use super::{Reason, Recorded, RunData, Source, Status, baseline};
use crate::faults::FaultRecord;
use crate::spec::{Check, WorkloadSpec, fail_fast};
use crate::store::Ending;
use crate::support::text;
use crate::workload::{first_reads, is_read_only_transaction};

/// Fewer responses are no evidence.
const LEAST: usize = 20;
/// At least one request in so many must get a response.
const REQUESTS: usize = 20;

/// Why the clients' operations give the checks nothing to judge.
#[derive(Debug, PartialEq, Eq)]
pub struct MissingWork {
    pub summary: String,
    details: Option<String>,
}

impl fmt::Display for MissingWork {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.summary)?;
        self.details.iter().try_for_each(|details| write!(f, ": {details}"))
    }
}

/// Everything that the run lacks, the likeliest cause first.
pub fn missing(data: &RunData) -> Vec<Reason> {
    let reason = |source, name: &str, message| Reason {
        source,
        name: name.into(),
        status: Status::Unknown,
        message,
    };
    let incomplete = data.incomplete.clone().map(|why| reason(Source::Incomplete, "complete", why));
    let faults = data.unverified.iter().map(|why| reason(Source::Fault, "faults", why.clone()));
    // That a part of a run has few operations goes without saying.
    let work = || missing_work(&data.plan.workload, &data.history, &data.faults);
    let responses = baseline::of(data)
        .unusable()
        .or_else(|| work().filter(|_| incomplete.is_none()).map(|it| it.to_string()));
    let responses = responses.map(|why| reason(Source::Responses, "responses", why));
    incomplete.into_iter().chain(faults).chain(responses).collect()
}

/// Why the recording is not the whole run, if it is not.
pub fn incomplete(recorded: &Recorded) -> Option<String> {
    let history = &recorded.reading.history;
    let has_mark = |name: &str| history.nemesis.iter().any(|mark| mark.f.as_str() == name);
    Some(match &recorded.record.ending {
        Some(Ending::Complete) if !has_mark("end") => {
            format!("history.jsonl ends at {}, before the run did", history.end)
        }
        Some(Ending::Complete) if recorded.reading.has_gaps() => {
            "history.jsonl has events that could not be read".into()
        }
        Some(Ending::Complete) => return None,
        Some(Ending::Interrupted) if has_mark(fail_fast::MARK) => {
            "--fail-fast stopped the run".into()
        }
        Some(Ending::Interrupted) => "the run was interrupted".into(),
        Some(Ending::Fault { message, .. }) => {
            format!("the run ended early: {}", message.lines().next().unwrap_or_default())
        }
        None => "the run was killed".into(),
    })
}

/// `None` without clients: such a run is about its command.
pub fn missing_work(
    workload: &WorkloadSpec,
    history: &History,
    faults: &[FaultRecord],
) -> Option<MissingWork> {
    if workload.clients == 0 {
        return None;
    }
    let checks_data = workload.checks.iter().any(|check| *check != Check::Available);
    too_few_responses(&history.operations, faults)
        .map(|summary| MissingWork { summary, details: None })
        .or_else(|| workload.plainest(Class::Write).and_then(|_| no_acknowledged_write(history)))
        .or_else(|| no_acknowledged_kind(workload, history))
        .or_else(|| checks_data.then(|| no_observed_write(workload, history)).flatten())
}

fn too_few_responses(operations: &[Operation], faults: &[FaultRecord]) -> Option<String> {
    let answers = || operations.iter().filter(|operation| operation.answered());
    // What is read of the copies in the end says nothing of the time before.
    let is_asked = |operation: &&Operation| operation.f != Function::ReplicaRead;
    let (asked, answered) =
        (operations.iter().filter(is_asked).count(), answers().filter(is_asked).count());
    if answered < LEAST || answered * REQUESTS < asked {
        let answers = text::count(answered, "response", "responses");
        let requests = text::count(asked, "request", "requests");
        return Some(format!("only {answers} to {requests} in the whole run"));
    }
    let last = faults.iter().max_by_key(|fault| fault.began)?;
    let later = |operation: &Operation| operation.complete.is_some_and(|at| at >= last.began);
    (!answers().any(later)).then(|| format!("no operation succeeded after \"{}\"", last.name))
}

/// The operations before the `settle` phase. No fault can reach later ones.
fn of_clients(history: &History) -> impl Iterator<Item = &Operation> {
    let settle = history.nemesis.iter().rfind(|mark| mark.f.as_str() == "settle");
    let settle = settle.map_or(Time::MAX, |mark| mark.time);
    history.operations.iter().filter(move |operation| operation.invoke < settle)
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
    let mut errors: BTreeMap<&str, usize> = BTreeMap::new();
    for operation in operations {
        if operation.outcome == Outcome::Ok {
            return None;
        }
        *errors.entry(operation.error.as_deref().unwrap_or("no response")).or_default() += 1;
    }
    let failed = Some(errors.values().sum::<usize>()).filter(|failed| *failed >= least)?;
    let most_common = errors.iter().min_by_key(|(_, count)| Reverse(**count));
    let details = most_common.map(|(error, _)| {
        let failed = text::thousands(failed as u64);
        format!("all {failed} failed (most common error: {})", text::fit(error, 200))
    });
    Some(MissingWork { summary: format!("no {noun} was acknowledged"), details })
}

fn adds_data(Operation { f, input, .. }: &Operation) -> bool {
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
    Some(MissingWork { summary: "no write was ever seen".into(), details })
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
