//! A history in the words of a model: suites have other names and shapes for the same thing.

mod shapes;
mod synonyms;
#[cfg(test)]
mod tests;

use super::doubts::{Doubts, unknown_field};
use super::keyed::{fields, fields_besides};
use super::known_errors::check_deletes;
use super::mapping::Mapping;
use super::maps::{has_registers, report_unmatched, take_comparisons, take_values};
use super::parsed::Side;
use super::results::{report_errors, take_echoes, take_statuses};
use super::steps::{name_transactions, take_steps};
use crate::checker::Checker;
use crate::history::{Function, History, Operation, Outcome, Value};
use shapes::{
    end_drain, number_accounts, report_lock_fields, take_keys, take_tokens, take_versions,
};
use synonyms::rename;
pub(super) use synonyms::standard_name;

/// What the model would not check, located by the index of its operation.
pub(super) type Unchecked = Doubts<(u64, Side)>;

impl Unchecked {
    pub fn field(&mut self, operation: &Operation, side: Side, name: &str) {
        // Checkers ignore the output of an operation that was not acknowledged.
        if side == Side::Input || operation.outcome == Outcome::Ok {
            let place = format!("the {} of {}", side.name(), operation.f);
            self.add((operation.index, side), unknown_field(name, &place));
        }
    }

    /// Reports the fields of a map that have none of the roles.
    pub fn fields_besides(
        &mut self,
        operation: &Operation,
        side: Side,
        map: &Value,
        roles: &[&[&str]],
    ) {
        fields_besides(map, roles).for_each(|name| self.field(operation, side, name));
    }
}

/// Says the operations as the model knows them, and returns what a person should know of that.
///
/// - other names of its functions: `broadcast` is `add`, `put` is `write`
/// - maps that were returned: the fencing token of a lock, the `value` of a read
/// - registers whose values are maps `{k v}`, or have a version before them: `[nil 5]`, `[3 5]`
/// - a drain that says `exhausted`, whose values were dequeued one by one: it took nothing more
/// - steps of transactions as maps
/// - the balances of a bank as a list: those of the accounts 0, 1, ...
///
/// Fields that the model does not check only get a note. [`Parsed::fit`](super::Parsed::fit) makes them
/// problems.
pub fn fit(history: &mut History, checker: &Checker) -> Vec<String> {
    let (mut notes, unchecked) = adapt(&mut history.operations, checker, &Mapping::default());
    notes.extend(unchecked.into_problems(|_| 0).map(|problem| problem.message));
    notes
}

pub(super) fn adapt(
    operations: &mut [Operation],
    checker: &Checker,
    mapping: &Mapping,
) -> (Vec<String>, Unchecked) {
    let mut found = Unchecked::default();
    let (mut notes, unchecked) = (rename(operations, checker), &mut found);
    let knows = |name: &str| checker.functions.contains(&name);
    if !mapping.is_verbatim {
        report_errors(operations, mapping, unchecked);
    }
    if checker.functions == ["txn"] {
        notes.extend(name_transactions(operations));
    }
    if knows("txn") {
        notes.extend(take_steps(operations, unchecked));
    }
    if knows("drain") {
        operations.iter_mut().filter(|o| o.outcome == Outcome::Ok).for_each(end_drain);
    }
    if matches!(checker.name, "register" | "cas-register") {
        take_keys(operations, unchecked);
        take_versions(operations, mapping, unchecked);
    }
    let is_refusal = |o: &Operation| o.output == Value::Bool(false);
    let is_status = |o: &Operation| is_refusal(o) || fields(&o.output).is_some();
    match checker.name {
        "versioned-kv" => report_malformed_requests(operations, unchecked),
        "echo" => notes.extend(take_echoes(operations, unchecked)),
        "bank" => operations.iter_mut().for_each(|o| number_accounts(o, unchecked)),
        // Their reads may be maps from keys to values.
        "monotonic" | "monotonic-process" | "comments" => {
            notes.extend(take_values(operations, unchecked))
        }
        _ if knows("acquire") => {
            take_statuses(operations, is_refusal, mapping, unchecked);
            report_lock_fields(operations, unchecked);
            if checker.name == "lock" {
                take_tokens(operations);
            }
        }
        _ if has_registers(checker) => {
            check_deletes(operations, mapping);
            take_comparisons(operations, unchecked);
            notes.extend(take_values(operations, unchecked));
            let is_update = |o: &Operation| matches!(o.f, Function::Write | Function::Cas);
            take_statuses(operations, is_update, mapping, unchecked);
            report_unmatched(operations, false, unchecked);
        }
        name if ["add", "enqueue", "push", "append"].into_iter().any(knows) => {
            notes.extend(take_values(operations, unchecked));
            // An `add` returns false for an element that the set already has.
            let is_update = |o: &Operation| match o.f.as_str() {
                "add" => is_status(o) && !is_refusal(o),
                "enqueue" | "push" | "append" | "put" => is_status(o),
                _ => false,
            };
            take_statuses(operations, is_update, mapping, unchecked);
            report_unmatched(operations, name.contains("set"), unchecked);
        }
        _ => {}
    }
    (notes, found)
}

fn report_malformed_requests(operations: &[Operation], unchecked: &mut Unchecked) {
    for operation in operations {
        if let Some(error) = crate::versioned::input_error(operation) {
            unchecked.add((operation.index, Side::Input), error);
        } else if let Some(error) = crate::versioned::output_error(operation) {
            unchecked.add((operation.index, Side::Output), error);
        }
    }
}
