//! etcd requests whose error has no known meaning.
//!
//! etcd's validation lets such a request take effect at any later time, but its model only before the
//! `Return`. A pass has to hold in both readings.

use super::doubts::unknown_result;
use super::keyed::entry_of;
use super::parsed::{Lines, Side};
use super::request::known_status;
use super::{Alternative, Mapping, Problem, ProblemKind, Question};
use crate::history::{Operation, Outcome, Time, Value};

/// The error and the time of the return.
fn unexplained<'o>(operation: &'o Operation, mapping: &Mapping) -> Option<(&'o str, Time)> {
    let error = operation.error.as_deref().filter(|_| operation.outcome == Outcome::Info)?;
    let is_known = mapping.status(error, "txn").or(known_status(error)).is_some();
    (operation.f.as_str() == "kv-txn" && !is_known).then_some(error).zip(operation.complete)
}

/// The reading in which these requests have no effect after their return.
pub(super) fn alternative(
    operations: &[Operation],
    mapping: &Mapping,
    lines: &Lines,
) -> Option<Alternative> {
    let (index, (error, _)) =
        operations.iter().find_map(|it| Some((it.index, unexplained(it, mapping)?)))?;
    let message = format!(
        "the history passes only if a failed request took effect after its `Return`, which `info` allows. {}",
        unknown_result("`Error`", error, error)
    );
    Some(Alternative {
        question: Question::LateEffect,
        affects_valid: true,
        // Without late effects, fewer histories are valid.
        affects_invalid: false,
        mapping: Mapping { forbids_late_effects: true, ..mapping.clone() },
        problem: Problem {
            line: lines.get(index, Side::Output),
            kind: ProblemKind::Inconsistent,
            message,
        },
    })
}

/// Limits each such request to the revisions that later requests observed. The operations are in the order of
/// their invocations.
pub(super) fn forbid(operations: &mut [Operation], mapping: &Mapping) {
    let mut lowest_from = vec![i64::MAX; operations.len() + 1];
    for (position, operation) in operations.iter().enumerate().rev() {
        let later = lowest_from[position + 1];
        lowest_from[position] = match entry_of(&operation.output, &["revision"]) {
            Some(Value::Int(revision)) => later.min(*revision),
            _ => later,
        };
    }
    for position in 0..operations.len() {
        let Some((_, returned)) = unexplained(&operations[position], mapping) else { continue };
        let limit = lowest_from[operations.partition_point(|it| it.invoke <= returned)];
        if let Value::List(fields) = &mut operations[position].input {
            fields.push(Value::pair("before-revision".into(), limit.into()));
        }
    }
}
