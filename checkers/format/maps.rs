//! Values that are maps.
//!
//! A map is one value, compared whole, unless it wraps a field named `value`. If a result equals no
//! stored value, a field that only some of the maps have may be the reason, so its meaning is unknown.

use std::collections::BTreeMap;

use rustc_hash::FxHashSet;

use super::fields::is_among;
use super::fit::Unchecked;
use super::keyed::{NEW, OLD, entry_of, fields};
use super::mapping::returns_value;
use super::parsed::Side;
use crate::checker::Checker;
use crate::history::{Function, History, List, Operation, Outcome, Value};

const VALUE: [&str; 2] = ["value", "val"];

/// Whether the model is about registers that are read and written one at a time.
pub(super) fn has_registers(checker: &Checker) -> bool {
    ["read", "write", "delete"].iter().all(|f| checker.functions.contains(f))
}

/// A map as a value: its `[key value]` pairs, sorted so that their order in the file does not matter.
pub(super) fn map(mut pairs: List) -> Value {
    pairs.sort();
    Value::List(pairs)
}

fn is_read(operation: &Operation) -> bool {
    operation.outcome == Outcome::Ok
        && operation.f != Function::ReplicaRead
        && returns_value(operation.f.as_str())
}

/// The value that an operation may have stored.
fn stored(operation: &Operation) -> Option<&Value> {
    match operation.f.as_str() {
        "add" | "insert" | "enqueue" | "push" | "append" | "put" => Some(&operation.input),
        _ => operation.written(),
    }
}

fn names(value: &Value) -> impl Iterator<Item = &str> {
    fields(value).into_iter().flatten().map(|(name, _)| name)
}

/// Reads a cas of `{old, new}` as a pair, unless the register itself holds pairs.
pub(super) fn take_comparisons(operations: &mut [Operation], unchecked: &mut Unchecked) {
    let writes_pair = |o: &Operation| {
        o.f == Function::Write && matches!(o.input.as_pair(), Some((Value::Text(_), _)))
    };
    if operations.iter().any(writes_pair) {
        return;
    }
    for cas in operations.iter_mut().filter(|o| o.f == Function::Cas && fields(&o.input).is_some())
    {
        unchecked.fields_besides(cas, Side::Input, &cas.input, &[&OLD, &NEW]);
        let Some((old, new)) = entry_of(&cas.input, &OLD).zip(entry_of(&cas.input, &NEW)) else {
            continue;
        };
        let pair = Value::pair(old.clone(), new.clone());
        if cas.output == cas.input {
            cas.output = pair.clone();
        }
        cas.input = pair;
    }
}

/// Unwraps the field `value`, unless it is one column of the rows that were written.
pub(super) fn take_values(
    operations: &mut [Operation],
    unchecked: &mut Unchecked,
) -> Option<String> {
    let is_row = |value: &Value| entry_of(value, &VALUE).is_some() && names(value).count() > 1;
    if operations.iter().filter_map(stored).any(is_row) {
        return None;
    }
    let mut is_wrapped = false;
    for operation in operations {
        for side in [Side::Input, Side::Output] {
            let Some(value) = entry_of(side.of(operation), &VALUE).cloned() else { continue };
            unchecked.fields_besides(operation, side, side.of(operation), &[&VALUE]);
            *side.of_mut(operation) = value;
            is_wrapped = true;
        }
        if let (Function::Cas, Value::List(pair)) = (&operation.f, &mut operation.input) {
            let is_echo = matches!(&operation.output, Value::List(output) if output == pair);
            for part in pair.iter_mut().filter(|it| names(it).all(|name| is_among(name, &VALUE))) {
                if let Some(value) = entry_of(part, &VALUE).cloned() {
                    *part = value;
                    if is_echo {
                        operation.output = Value::Nil;
                    }
                }
            }
        }
    }
    is_wrapped.then(|| "the field `value` of a map is its value".to_owned())
}

/// Reports the arguments of reads, and the fields that keep a result from equalling a stored value.
/// With `has_elements`, a `read` returns a list of stored values.
pub(super) fn report_unmatched(
    operations: &[Operation],
    has_elements: bool,
    unchecked: &mut Unchecked,
) {
    let results = || {
        operations.iter().flat_map(|o| {
            let values = match (&o.output, o.input.as_pair()) {
                (_, Some((old, _))) if o.f == Function::Cas && o.outcome == Outcome::Ok => {
                    std::slice::from_ref(old)
                }
                _ if !is_read(o) => &[],
                (Value::List(items), _) if has_elements || o.f.as_str() == "drain" => items,
                (output, _) => std::slice::from_ref(output),
            };
            values.iter().filter(|value| **value != Value::Nil).map(move |value| (o, value))
        })
    };
    let writes = || operations.iter().filter_map(|o| Some((o, stored(o)?)));
    let has_lists = writes().any(|(_, value)| matches!(value, Value::List(_)));
    let mut has_arguments = false;
    for read in operations.iter().filter(|o| is_read(o)) {
        if read.input != read.output {
            has_arguments |= fields(&read.input).is_some();
            unchecked.fields_besides(read, Side::Input, &read.input, &[]);
        }
        if !has_lists {
            unchecked.fields_besides(read, Side::Output, &read.output, &[]);
        }
    }
    let all = || {
        let inputs = writes().filter(|it| *it.1 != Value::Nil).map(|it| (Side::Input, it));
        inputs.chain(results().map(|it| (Side::Output, it)))
    };
    let mut counts: BTreeMap<&str, usize> = BTreeMap::new();
    all()
        .flat_map(|(_, (_, value))| names(value))
        .for_each(|it| *counts.entry(it).or_default() += 1);
    if counts.is_empty() {
        return;
    }
    let values: FxHashSet<&Value> = writes().map(|(_, value)| value).collect();
    if !has_arguments && results().all(|(_, result)| values.contains(result)) {
        return;
    }
    let total = all().count();
    for (side, (operation, value)) in
        all().filter(|(_, (o, value))| has_lists || **value != o.output)
    {
        // Such a map may stand for a missing key.
        let is_blank = fields(value).is_some_and(|mut all| all.all(|it| *it.1 == Value::Nil));
        let unknown = names(value).filter(|name| is_blank || counts[name] < total);
        unknown.for_each(|name| unchecked.field(operation, side, name));
    }
}

/// An error message if, after [`fit`](super::fit), the reads and the writes of a register are maps with
/// different fields. The checker would report such a read as a value that was never written.
pub fn ambiguous_reads(history: &History, checker: &Checker) -> Option<String> {
    let mut unchecked = Unchecked::default();
    has_registers(checker).then(|| report_unmatched(&history.operations, false, &mut unchecked))?;
    unchecked.into_problems(|_| 0).next().map(|problem| problem.message)
}
