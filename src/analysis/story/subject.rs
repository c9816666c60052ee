//! The violation that a story is about: that of the report's counterexample.

use splitbrain_checkers::finding::{Finding, Witness};
use splitbrain_checkers::history::{Function, Operation, Time, Value};

use super::record::Record;
use crate::analysis::checks::Anomaly;
use crate::analysis::describe::{is_read, is_write};
use crate::analysis::replicas::written;
use crate::analysis::violations::{Proof, Violation, end};
use crate::analysis::{CheckResult, Role, Status};

pub(super) struct Subject<'a> {
    pub finding: &'a Finding,
    /// `None` for a model of the consistency hierarchy.
    pub result: Option<&'a CheckResult>,
    pub witness: &'a Witness,
    pub symptom: Symptom<'a>,
    /// The operations that led up to it, in the order of their responses.
    pub earlier: Vec<&'a Operation>,
    /// When it showed.
    pub time: Time,
}

#[derive(Clone, Copy)]
pub(super) enum Symptom<'a> {
    Stale {
        read: &'a Operation,
        missed: &'a Operation,
    },
    Lost {
        write: &'a Operation,
    },
    Diverged,
    /// This operation contradicts the earlier ones.
    Contradiction {
        last: &'a Operation,
    },
    /// A crash, a logged error, a failure to recover or a failed command.
    Failure,
}

impl<'a> Subject<'a> {
    /// `None` without a counterexample, or if something else kept the run from passing.
    pub fn of(record: &Record<'a>) -> Option<Subject<'a>> {
        let run = record.run;
        let finding = *run.safety_violations().first()?;
        let (witness, result) = (finding.validity.witness()?, run.result_named(&finding.check));
        let is_excused = result.is_none() || run.outcome.excuse(&finding.check).is_some();
        if is_excused && run.outcome.status == Status::Fail {
            return None;
        }
        let symptom = symptom(record, result, witness);
        let operations = witness.operations.iter();
        let mut earlier = match symptom {
            Symptom::Stale { missed: write, .. } | Symptom::Lost { write } => vec![write],
            Symptom::Diverged => disputed_writes(record, witness),
            Symptom::Contradiction { last } => operations
                .filter(|it| it.index != last.index && !is_poll_beside(it, last))
                .collect(),
            Symptom::Failure => operations.collect(),
        };
        earlier.sort_by_key(|it| end(it));
        let is_its = |it: &&Violation| matches!(&it.proof, Proof::Process { check } if *check == finding.check);
        let time = match symptom {
            Symptom::Stale { read: last, .. } | Symptom::Contradiction { last } => Some(end(last)),
            Symptom::Failure => run.diagnosis.violations.iter().find(is_its).map(|it| it.time),
            Symptom::Lost { write } => {
                witness.operations.iter().map(end).max().filter(|it| *it > end(write))
            }
            Symptom::Diverged
                if run.replicas.as_ref().is_some_and(|it| it.answers.diverged_after.is_some()) =>
            {
                witness.operations.iter().map(end).max()
            }
            // The last round of reads includes the nodes that the counterexample leaves out.
            Symptom::Diverged => {
                record.reads_like(witness.operations.first()?).into_iter().map(end).max()
            }
        };
        let time = time.unwrap_or(run.history.end);
        Some(Subject { finding, result, witness, symptom, earlier, time })
    }

    /// The earlier operations and those of the counterexample, in the order of their invocations.
    pub fn operations(&self) -> Vec<Operation> {
        let all = self.earlier.iter().copied().chain(&self.witness.operations);
        let mut operations: Vec<Operation> = all.cloned().collect();
        operations.sort_by_key(|it| it.index);
        operations.dedup_by_key(|it| it.index);
        operations
    }

    /// The invocation of its first operation.
    pub fn start(&self) -> Time {
        self.earlier.iter().map(|it| it.invoke).min().unwrap_or(self.time)
    }

    /// The best known time of its cause.
    pub fn origin(&self, record: &Record<'_>) -> Time {
        match self.symptom {
            Symptom::Lost { write } => last_seen(record, write),
            Symptom::Stale { read, .. } => read.invoke,
            Symptom::Failure => self.time,
            _ => self.earlier.last().map_or(self.time, |it| end(it)),
        }
    }
}

fn symptom<'a>(
    record: &Record<'a>,
    result: Option<&CheckResult>,
    witness: &'a Witness,
) -> Symptom<'a> {
    let (all, violations) = (&record.run.history.operations, &record.run.diagnosis.violations);
    let Some(last) = witness.operations.iter().max_by_key(|it| end(it)) else {
        return Symptom::Failure;
    };
    let is_shown =
        |position: usize| witness.operations.iter().any(|it| it.index == all[position].index);
    let stale = violations.iter().rev().find_map(|it| match it.proof {
        Proof::Stale { read, missed, .. } if is_shown(read) && is_shown(missed) => {
            Some(Symptom::Stale { read: &all[read], missed: &all[missed] })
        }
        _ => None,
    });
    let lost = violations.iter().rev().find_map(|it| match it.proof {
        Proof::Lost { write, .. } if is_shown(write) => Some(Symptom::Lost { write: &all[write] }),
        _ => None,
    });
    let specific = match result.map(|it| (it.role(), it.anomaly)) {
        Some((Role::Server(_) | Role::Command, _)) => Some(Symptom::Failure),
        Some((_, Some(Anomaly::Invention { .. }))) => None,
        Some((_, Some(_))) => Some(Symptom::Diverged),
        Some((Role::Durability | Role::Convergence, _)) => lost,
        _ => stale.or(lost),
    };
    specific.unwrap_or(Symptom::Contradiction { last })
}

/// Whether both are reads of replicas that agree.
fn is_poll_beside(one: &Operation, other: &Operation) -> bool {
    one.f == Function::ReplicaRead && (&one.f, &one.output) == (&other.f, &other.output)
}

/// For each read of the counterexample, the first write that it shows and another does not.
fn disputed_writes<'a>(record: &Record<'a>, witness: &Witness) -> Vec<&'a Operation> {
    let reads = Vec::from_iter(witness.operations.iter().filter(|it| is_read(it)));
    let writer = |read: &Operation| {
        let mut writes = record.successes().filter(|it| it.key == read.key && is_write(it));
        writes.find(|write| shows(read, write) && is_disputed(write, &reads))
    };
    reads.iter().copied().filter_map(writer).collect()
}

/// Whether some of these reads of its key show the write, and others do not.
pub(super) fn is_disputed(write: &Operation, reads: &[&Operation]) -> bool {
    reads.iter().any(|it| shows(it, write)) && !reads.iter().all(|it| shows(it, write))
}

/// Whether a read of the write's key returned its value or element.
pub(super) fn shows(read: &Operation, write: &Operation) -> bool {
    match (write.written(), &read.output) {
        (Some(value), output) => value == output,
        (None, Value::List(elements)) => elements.contains(written(write)),
        (None, _) => false,
    }
}

/// The invocation of the last read that returned the write, or else of the write.
pub(super) fn last_seen(record: &Record<'_>, write: &Operation) -> Time {
    let reads = record.reads_like(write).into_iter().filter(|it| shows(it, write));
    reads.map(|it| it.invoke).fold(write.invoke, Time::max)
}
