//! What was added to sets, queues and lists and has no part in a violation. A final read of a thousand
//! elements would otherwise need a thousand operations that explain it.

use std::collections::HashSet;

use splitbrain_checkers::history::{History, Operation, Value};

/// An element, of transactions with the list that it was appended to.
type Element = (Option<Value>, Value);

/// The history as if nobody had added anything but what these operations added.
pub(super) fn only_of(history: &History, kept: &[Operation]) -> History {
    let kept: HashSet<Element> = kept.iter().flat_map(added).collect();
    let all = history.operations.iter().flat_map(added);
    let others: HashSet<Element> = all.filter(|element| !kept.contains(element)).collect();
    let operations = history.operations.iter().filter_map(|operation| without(operation, &others));
    History { operations: operations.collect(), ..history.clone() }
}

fn added(operation: &Operation) -> Vec<Element> {
    match &operation.input {
        Value::List(steps) if operation.f.as_str() == "txn" => {
            steps.iter().filter_map(appended).collect()
        }
        Value::List(_) | Value::Nil => Vec::new(),
        value => vec![(None, value.clone())],
    }
}

/// Of a step `[append list element]`.
fn appended(step: &Value) -> Option<Element> {
    let Value::List(parts) = step else { return None };
    match &parts[..] {
        [f, list, element] if *f == "append".into() => Some((Some(list.clone()), element.clone())),
        _ => None,
    }
}

/// `None` if the operation is about nothing else.
fn without(operation: &Operation, others: &HashSet<Element>) -> Option<Operation> {
    let mut operation = operation.clone();
    if operation.f.as_str() == "txn" {
        for steps in [&mut operation.input, &mut operation.output] {
            let Value::List(steps) = steps else { continue };
            steps.retain(|step| appended(step).is_none_or(|element| !others.contains(&element)));
            for step in steps.iter_mut() {
                let Value::List(parts) = step else { continue };
                if let [_, list, Value::List(read)] = &mut parts[..] {
                    read.retain(|element| !others.contains(&(Some(list.clone()), element.clone())));
                }
            }
        }
        return (operation.input != Value::list([])).then_some(operation);
    }
    let is_other = |value: &Value| others.contains(&(None, value.clone()));
    if let Value::List(read) = &mut operation.output {
        read.retain(|element| !is_other(element));
    }
    (!is_other(&operation.input) && !is_other(&operation.output)).then_some(operation)
}

#[cfg(test)]
mod tests {
    use splitbrain_checkers::format;

    use super::*;

    fn shown(text: &str, kept: usize) -> Vec<String> {
        let history = format::read(text.as_bytes()).unwrap().history;
        let only = only_of(&history, &history.operations[kept..=kept]);
        only.operations
            .iter()
            .map(|operation| format!("{operation} {}", operation.output))
            .collect()
    }

    #[test]
    fn other_elements_were_never_there() {
        let set = "0 :invoke :add 1\n0 :ok :add 1\n0 :invoke :add 2\n0 :ok :add 2\n\
                   0 :invoke :read nil\n0 :ok :read [1 2 9]\n";
        // Nobody added 9: that may be what is wrong.
        assert_eq!(shown(set, 1), ["add(2) 2", "r -> [2 9] [2 9]"]);
        let lists = "0 :invoke :txn [[:append 5 1] [:r 6 nil]]\n\
                     0 :ok :txn [[:append 5 1] [:r 6 [1]]]\n\
                     0 :invoke :txn [[:append 6 1]]\n0 :ok :txn [[:append 6 1]]\n";
        assert_eq!(shown(lists, 0), ["T(append 5 1, r 6 -> []) [[append 5 1] [r 6 []]]"]);
    }
}
