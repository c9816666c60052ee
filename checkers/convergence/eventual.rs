//! The model `eventual` for a history with final reads: the replicas agree, on values that were written.
//!
//! A run takes the data type, the replicas and the deadline from its plan. Here they follow from the history.

use std::collections::BTreeSet;

use super::{DataType, Settings, compare, last_nemesis};
use crate::checker::{Checker, Options, Scope};
use crate::finding::{Finding, Validity};
use crate::history::{Function, History, Name, Operation, Outcome, Time, Value};
use crate::ladder::EVENTUAL;

pub(crate) const EVENTUAL_REPLICAS: Checker = Checker {
    functions: &["read", "write", "cas", "delete", "add", "remove", "insert"],
    scope: Scope::Whole(check),
    ..EVENTUAL
};

/// Whether a replica was read in a `settle` phase.
pub(crate) fn has_final_reads(history: &History) -> bool {
    let Some(settle) = last_nemesis(history, "settle") else { return false };
    replica_reads(history).any(|read| read.invoke >= settle)
}

pub(crate) fn check(history: &History, options: &Options<'_>) -> Finding {
    let nodes = BTreeSet::from_iter(replica_reads(history).filter_map(|read| read.node.clone()));
    let nodes: Vec<Name> = nodes.into_iter().collect();
    let settings = Settings { data: data_type(history), ..Settings::default() };
    let evidence = evidence(history, settings.data);
    let (found, mut finding) = compare(&evidence, &nodes, &settings, has(history, "insert"));
    finding.check = EVENTUAL.check.into();

    let is_invented = !found.phantoms.is_empty() || !found.breaches.is_empty();
    let reason = if is_invented && options.initial != Value::Nil {
        "the final reads can only be checked against an empty initial state; omit --initial"
    } else if !is_invented && last_nemesis(history, "end").is_none() {
        "the history has no `end` event, so the final reads may be incomplete"
    } else {
        return finding;
    };
    let validity = Validity::Unknown { reason: reason.into() };
    Finding { validity, summary: reason.into(), violations: 0, keys: Vec::new(), ..finding }
}

/// The history without the reads after the deadline, and with every update indeterminate.
fn evidence(history: &History, data: DataType) -> History {
    let mut evidence = history.clone();
    // At the deadline a run reads the differing keys as a client, which may repair them.
    let deadline = last_nemesis(history, "read-repair").unwrap_or(Time::MAX);
    evidence.operations.retain(|it| it.f != Function::ReplicaRead || it.invoke < deadline);
    // The model allows lost writes, so no update has to take effect.
    for operation in &mut evidence.operations {
        if operation.outcome == Outcome::Ok && data.is_update(operation) {
            operation.outcome = Outcome::Info;
        }
    }
    evidence
}

fn data_type(history: &History) -> DataType {
    let returns_numbers = replica_reads(history).any(|read| matches!(read.output, Value::Int(_)));
    match has(history, "add") || has(history, "insert") {
        true if returns_numbers => DataType::Counter,
        true => DataType::Set,
        false => DataType::Register,
    }
}

fn has(history: &History, function: &str) -> bool {
    history.operations.iter().any(|operation| operation.f.as_str() == function)
}

fn replica_reads(history: &History) -> impl Iterator<Item = &Operation> {
    history.operations.iter().filter(|operation| operation.f == Function::ReplicaRead)
}
