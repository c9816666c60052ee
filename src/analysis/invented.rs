//! Reads of values that were never written, for `type: causal`.
//!
//! Session guarantees only constrain the order of values, so their checkers accept such a read. The type's
//! invariant does not: a client that reads garbage has not seen the question.

use std::collections::BTreeSet;

use splitbrain_checkers::finding::{Finding, Validity, Witness};
use splitbrain_checkers::history::{Function, History, Operation, Outcome, Value};

use crate::support::text;

/// Makes the finding a violation if a read returned such a value and it is not a violation already.
pub fn reject(finding: Finding, history: &History) -> Finding {
    let of = |f: Function| history.operations.iter().filter(move |operation| operation.f == f);
    let written: BTreeSet<_> =
        of(Function::Write).map(|write| (&write.key, &write.input)).collect();
    let is_invented = |read: &&Operation| {
        let values: &[Value] = match &read.output {
            Value::Nil => &[],
            Value::List(siblings) => &siblings[..],
            value => std::slice::from_ref(value),
        };
        read.outcome == Outcome::Ok && values.iter().any(|it| !written.contains(&(&read.key, it)))
    };
    let reads: Vec<&Operation> = of(Function::Read).filter(is_invented).collect();
    let Some(&read) = reads.first().filter(|_| !finding.validity.is_invalid()) else {
        return finding;
    };
    let key = read.key.as_deref().unwrap_or_default();
    let witness = Witness {
        sentence: format!(
            "a read of key {key} returned {:#}, which was never written",
            read.output
        ),
        operations: vec![read.clone()],
        arrows: Vec::new(),
        instead: None,
    };
    Finding {
        validity: Validity::Invalid { witness: Box::new(witness) },
        summary: format!("{} of unwritten values", text::count(reads.len(), "read", "reads")),
        violations: reads.len(),
        ..finding
    }
}
