//! Histories in Plume's text format.

use std::collections::HashSet;

use splitbrain_checkers::format::plume;
use splitbrain_checkers::history::{Operation, Outcome, Value};

/// Whether the notes are those of a history in this format.
pub(super) fn is_source(notes: &[String]) -> bool {
    notes.iter().any(|note| note == plume::NOTE)
}

/// A counterexample as text, without its reads of other transactions' writes. JSON Lines cannot
/// express session order without real-time order.
pub(super) fn excerpt(kept: &[Operation], all: &[Operation]) -> String {
    let indices: HashSet<u64> = kept.iter().map(|operation| operation.index).collect();
    let others = all.iter().filter(|operation| !indices.contains(&operation.index));
    let removed: HashSet<_> =
        others.flat_map(steps).filter(|step| step.0 == "w").map(|step| (step.1, step.2)).collect();
    let mut text = String::new();
    for (number, operation) in (0_i64..).zip(kept) {
        let id = if operation.outcome == Outcome::Ok { number } else { -1 };
        for (f, key, value) in steps(operation).filter(|it| !removed.contains(&(it.1, it.2))) {
            let value = if *value == Value::Nil { &Value::Int(0) } else { value };
            text += &format!("{f}({key},{value},{},{id})\n", operation.process);
        }
    }
    text
}

/// The function, key and value of each step.
fn steps(operation: &Operation) -> impl Iterator<Item = (&str, &Value, &Value)> {
    fn items(value: &Value) -> &[Value] {
        if let Value::List(items) = value { items } else { &[] }
    }
    let all = if operation.outcome == Outcome::Ok { &operation.output } else { &operation.input };
    items(all).iter().filter_map(|step| match items(step) {
        [Value::Text(f), key, value] => Some((f.as_str(), key, value)),
        _ => None,
    })
}

#[cfg(test)]
mod tests {
    use splitbrain_checkers::format;

    use super::*;

    #[test]
    fn an_excerpt_omits_reads_of_removed_writes() {
        let text = "w(1,5,0,7)\nw(2,6,1,-1)\nr(1,5,0,8)\nr(2,6,0,8)\nr(3,0,0,8)\nr(3,9,0,8)\n";
        let recorded = format::read_recorded(text.as_bytes()).unwrap();
        assert!(is_source(&recorded.notes));
        let all = &recorded.reading.history.operations;
        let kept: Vec<Operation> = all.iter().filter(|it| it.index != 1).cloned().collect();
        assert_eq!(excerpt(&kept, all), "w(2,6,1,-1)\nr(2,6,0,1)\nr(3,0,0,1)\nr(3,9,0,1)\n");
    }
}
