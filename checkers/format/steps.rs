//! Transactions, whose steps suites record in several shapes.

use std::collections::BTreeSet;

use rustc_hash::FxHashSet;

use super::fit::Unchecked;
use super::keyed::{KEY, VALUE, entry_of};
use super::parsed::Side;
use crate::history::{Function, Operation, Value};
use crate::words::few;

const F: [&str; 3] = ["f", "op", "type"];

fn steps(value: &Value) -> &[Value] {
    if let Value::List(steps) = value { steps } else { &[] }
}

/// Renames to `txn` each function whose values are lists of micro-operations, as Elle ignores `f`.
pub(super) fn name_transactions(operations: &mut [Operation]) -> Option<String> {
    let is_step = |step: &Value| {
        matches!(steps(step), [Value::Text(_), _, _]) || entry_of(step, &F).is_some()
    };
    let has_steps = |value: &Value| !steps(value).is_empty() && steps(value).iter().all(is_step);
    let others =
        operations.iter().filter(|o| o.f.as_str() != "txn" && o.f != Function::ReplicaRead);
    let renamed: BTreeSet<Function> = others
        .filter(|o| has_steps(&o.input) || has_steps(&o.output))
        .map(|o| o.f.clone())
        .collect();
    let txn = Function::from_name("txn");
    operations.iter_mut().filter(|o| renamed.contains(&o.f)).for_each(|o| o.f = txn.clone());
    let names: Vec<String> = renamed.iter().map(|f| format!("`{f}`")).collect();
    (!names.is_empty())
        .then(|| format!("operations named {} are treated as `txn`", few(&names, "or")))
}

/// Says every step as `[f key value]`, also where it is a map with these names, and takes a key for
/// one that is the number 5 here and the text "5" there. Returns what a person should know of that.
pub(super) fn take_steps(
    operations: &mut [Operation],
    unchecked: &mut Unchecked,
) -> Option<String> {
    for operation in operations.iter().filter(|operation| operation.f.as_str() == "txn") {
        for side in [Side::Input, Side::Output] {
            for step in steps(side.of(operation)) {
                unchecked.fields_besides(operation, side, step, &[&F, &KEY, &VALUE]);
            }
        }
    }
    let mut numbers = FxHashSet::default();
    let mut texts = false;
    each_step(operations, |step| {
        if let Some(f) = entry_of(step, &F) {
            let part = |names| entry_of(step, names).cloned().unwrap_or_default();
            *step = Value::list([f.clone(), part(&KEY), part(&VALUE)]);
        }
        match key_of(step) {
            Some(Value::Int(number)) => drop(numbers.insert(*number)),
            Some(Value::Text(text)) => texts |= text.starts_with(|c: char| c.is_ascii_digit()),
            _ => {}
        }
    });
    if numbers.is_empty() || !texts {
        return None;
    }
    let mut same = None;
    each_step(operations, |step| {
        let Some(key) = key_of(step) else { return };
        let number = match key {
            Value::Text(text) => text.parse().ok().filter(|number| numbers.contains(number)),
            _ => None,
        };
        if let Some(number) = number {
            same.get_or_insert(number);
            *key = Value::Int(number);
        }
    });
    same.map(|key| format!("keys such as \"{key}\" and {key} are treated as the same key"))
}

fn each_step(operations: &mut [Operation], mut visit: impl FnMut(&mut Value)) {
    for operation in operations.iter_mut().filter(|operation| operation.f.as_str() == "txn") {
        for side in [&mut operation.input, &mut operation.output] {
            if let Value::List(steps) = side {
                steps.iter_mut().for_each(&mut visit);
            }
        }
    }
}

fn key_of(step: &mut Value) -> Option<&mut Value> {
    match step {
        Value::List(parts) if matches!(parts.first(), Some(Value::Text(_))) => parts.get_mut(1),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::notation;

    #[test]
    fn steps_of_every_shape_and_keys_of_both_kinds() {
        let mut history = notation::history(
            "0 txn [[[f append] [key 5] [value 1]]] 0..1 \n 1 txn [[r \"5\" nil]] -> [[r \"5\" []]] 2..3",
        );
        let note = take_steps(&mut history.operations, &mut Unchecked::default());
        let shown: Vec<String> = history.operations.iter().map(ToString::to_string).collect();
        assert_eq!(shown, ["T(append 5 1)", "T(r 5 -> [])"]);
        assert!(note.unwrap().starts_with("keys such as \"5\" and 5 are treated as the same"));
        let mut plain = notation::history("0 txn [[append 5 1] [r x nil]] 0..1");
        assert_eq!(take_steps(&mut plain.operations, &mut Unchecked::default()), None);
    }
}
