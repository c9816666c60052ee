//! The violation that a story is about: that of the report's counterexample, or else a limit on lost writes.

use splitbrain_checkers::finding::{Finding, Witness};
use splitbrain_checkers::history::{Name, Operation, Time};

use super::patterns::violated_before_faults;
use super::record::Record;
use super::trail::Trail;
use super::values::writer;
use crate::explain::violations::{Proof, Violation, ViolationKind};
use crate::input::describe::{end, is_read, is_transaction, observer};
use crate::judge::checks::{Anomaly, CheckResult, Role};

pub(super) struct Subject<'a> {
    pub finding: &'a Finding,
    /// `None` for a model of the consistency hierarchy, and for a limit.
    pub result: Option<&'a CheckResult>,
    pub witness: &'a Witness,
    pub symptom: Symptom<'a>,
    pub trail: Trail<'a>,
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
        if run.fails_apart_from(&finding.check) {
            return None;
        }
        Subject::new(record, finding, symptom(record, result, witness))
    }

    /// The first counterexample of a check that fails the run, if it was complete before any fault.
    /// Transactions are left out, because the report numbers those of the finding's own counterexample.
    pub fn before_faults(record: &Record<'a>) -> Option<Subject<'a>> {
        let run = record.run;
        run.diagnosis.violations.iter().find_map(|violation| {
            let Proof::Witness { check, witness, .. } = &violation.proof else { return None };
            if witness.operations.iter().any(is_transaction) {
                return None;
            }
            let finding = run.safety_violations().into_iter().find(|it| it.check == *check)?;
            let result = run.result_named(check).filter(|_| run.outcome.excuse(check).is_none())?;
            violated_before_faults(record, check).filter(|it| *it == violation.time)?;
            Subject::with_witness(record, finding, witness, symptom(record, Some(result), witness))
        })
    }

    /// The first operation of the finding's counterexample is the lost write.
    pub fn of_loss(record: &Record<'a>, finding: &'a Finding) -> Option<Subject<'a>> {
        let write = finding.validity.witness()?.operations.first()?;
        Subject::new(record, finding, Symptom::Lost { write })
    }

    pub fn new(
        record: &Record<'a>,
        finding: &'a Finding,
        symptom: Symptom<'a>,
    ) -> Option<Subject<'a>> {
        Subject::with_witness(record, finding, finding.validity.witness()?, symptom)
    }

    fn with_witness(
        record: &Record<'a>,
        finding: &'a Finding,
        witness: &'a Witness,
        symptom: Symptom<'a>,
    ) -> Option<Subject<'a>> {
        let run = record.run;
        let result = run.result_named(&finding.check);
        let trail = Trail::of(record, witness, symptom);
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
        let time = trail.first_missing.map(end).or(time).unwrap_or(run.history.end);
        Some(Subject { finding, result, witness, symptom, trail, time })
    }

    /// The sources and the operations of the counterexample, in the order of their invocations.
    pub fn operations(&self) -> Vec<Operation> {
        let all = self.trail.sources.iter().copied().chain(&self.witness.operations);
        let mut operations: Vec<Operation> = all.cloned().collect();
        operations.sort_by_key(|it| it.index);
        operations.dedup_by_key(|it| it.index);
        operations
    }

    /// The invocation of its first source.
    pub fn start(&self) -> Time {
        self.trail.sources.iter().map(|it| it.invoke).min().unwrap_or(self.time)
    }

    /// The nodes whose crash or logged error it is.
    pub fn failed_nodes(&self, record: &Record<'_>) -> Vec<Name> {
        let violations = record.run.diagnosis.violations.iter();
        let own = violations
            .filter(|it| it.time == self.time && matches!(it.proof, Proof::Process { .. }));
        own.filter_map(|it| it.node.clone()).collect()
    }
}

pub(super) fn symptom<'a>(
    record: &Record<'a>,
    result: Option<&CheckResult>,
    witness: &'a Witness,
) -> Symptom<'a> {
    let (all, violations) = (&record.run.answered().operations, &record.run.diagnosis.violations);
    let Some(last) = observer(witness) else {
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
    // The counterexample may have a read of the newer value in place of its write.
    let stale = stale.or_else(|| {
        let is_last = |it: &Violation| {
            it.kind == ViolationKind::StaleRead
                && it.operation().is_some_and(|read| all[read].index == last.index)
        };
        let newer = witness.operations.iter().rfind(|it| is_read(it) && it.index != last.index)?;
        let missed = writer(record, newer, Time(0)).filter(|_| violations.iter().any(is_last))?;
        let is_newer = newer.key == last.key && writer(record, last, Time(0)) != Some(missed);
        is_newer.then_some(Symptom::Stale { read: last, missed })
    });
    let lost = violations.iter().rev().find_map(|it| match it.proof {
        Proof::Lost { write, .. } if is_shown(write) => Some(Symptom::Lost { write: &all[write] }),
        _ => None,
    });
    let specific = match result.map(|it| (it.role(), it.anomaly)) {
        Some((role, _)) if role.is_of_process() => Some(Symptom::Failure),
        Some((_, Some(Anomaly::Invention { .. }))) => None,
        Some((_, Some(_))) if witness.operations.iter().any(is_read) => Some(Symptom::Diverged),
        Some((Role::Durability | Role::Convergence, _)) => lost,
        _ => stale.or(lost),
    };
    specific.unwrap_or(Symptom::Contradiction { last })
}
