//! What was there before the first operation, where nobody knows.

use std::collections::HashSet;

use splitbrain_checkers::beginning::told_by_reads;
use splitbrain_checkers::checker::Checker;
use splitbrain_checkers::history::{Function, Operation, Outcome, Value};

/// How to tell what was there.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Clue {
    /// What was read of a register before anybody began to write it.
    Reads,
    /// What the reads of a set have and nobody added.
    Elements,
    /// The model takes whatever comes first.
    None,
}

/// How to tell what an object of the model began with.
///
/// # Errors
/// Nothing in a history says it, and what to do.
pub fn clue(checker: &Checker) -> Result<Clue, String> {
    match checker.name {
        "register" | "cas-register" | "multi-register" | "rw-register" | "staleness" => {
            Ok(Clue::Reads)
        }
        // The ladder.
        _ if checker.functions.contains(&"cas") => Ok(Clue::Reads),
        "set" | "set-full" | "linearizable-set" | "eventual-set" | "comments" => Ok(Clue::Elements),
        "bank" | "monotonic" | "monotonic-process" | "versioned-kv" => Ok(Clue::None),
        name => Err(format!(
            "--initial unknown supports registers, sets, banks and versioned-kv, not {name}; pass --initial VALUE \
             or record the history from an empty state"
        )),
    }
}

/// What one object may have begun with, the likeliest first. A register of which nothing was read
/// too early may still have begun with what was read first, if that was written again.
pub fn beginnings(clue: Clue, operations: &[&Operation]) -> Vec<Value> {
    match clue {
        Clue::None => vec![Value::Nil],
        Clue::Elements => vec![Value::list(not_added(operations))],
        Clue::Reads => {
            let told = told_by_reads(operations.iter().copied()).unwrap_or_default();
            match told.into_iter().next() {
                Some((_, value)) => vec![value],
                None => {
                    // Only a value that no operation names may explain an early mismatch.
                    let has_cas = operations.iter().any(|it| it.f == Function::Cas);
                    let unnamed = has_cas.then(|| Value::from("<unknown>"));
                    [Some(Value::Nil), first_read(operations), unnamed]
                        .into_iter()
                        .flatten()
                        .collect()
                }
            }
        }
    }
}

fn first_read(operations: &[&Operation]) -> Option<Value> {
    let read = |o: &&&Operation| o.outcome == Outcome::Ok && o.f == Function::Read;
    operations.iter().find(read).map(|o| o.output.clone())
}

fn not_added(operations: &[&Operation]) -> Vec<Value> {
    let is_read = |o: &&&Operation| o.f == Function::Read;
    let mut known: HashSet<&Value> =
        operations.iter().filter(|o| !is_read(o)).map(|o| &o.input).collect();
    let mut found = Vec::new();
    for read in operations.iter().filter(is_read).filter(|o| o.outcome == Outcome::Ok) {
        if let Value::List(elements) = &read.output {
            found.extend(elements.iter().filter(|element| known.insert(element)).cloned());
        }
    }
    found
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use splitbrain_checkers::checker::Options;
    use splitbrain_checkers::clock::Clock;
    use splitbrain_checkers::format::{Format, Reading};
    use splitbrain_checkers::{notation, registry};

    use super::*;
    use crate::input::history::{Beginning, run_from};

    #[test]
    fn what_nobody_wrote_was_there_before() {
        let begins = |clue, text: &str| {
            let history = notation::history(text);
            let operations: Vec<&Operation> = history.operations.iter().collect();
            let all = beginnings(clue, &operations);
            all.iter().map(ToString::to_string).collect::<Vec<_>>().join(" or ")
        };
        assert_eq!(begins(Clue::Reads, "0 write 1 0..1 \n 1 read -> 1 2..3"), "nil or 1");
        assert_eq!(begins(Clue::Reads, "1 read -> 7 2..3 \n 0 write 1 4..5"), "7");
        assert_eq!(begins(Clue::Elements, "0 add 1 0..1 \n 1 read -> [1 7] 2..3"), "[7]");
    }
    #[test]
    fn models_of_many_registers_begin_with_what_was_read() {
        let read = |text: &str| Reading {
            history: notation::history(text),
            problems: Vec::new(),
            format: Format::JsonLines,
            clock: Clock::Events,
        };
        let transactions = read("0 txn [[r x nil] [w x 2]] -> [[r x 1] [w x 2]] 0..1");
        let plain = read("0 read@x -> 1 0..1 \n 0 write@x 2 2..3 \n 1 read@x -> 2 4..5");
        for (model, reading) in [
            ("rw-register", &transactions),
            ("multi-register", &transactions),
            ("sequential", &plain),
            ("staleness", &plain),
        ] {
            let checker = registry::find(model).unwrap();
            let rank = |beginning: &Beginning| {
                let (options, time) = (Options::default(), Duration::from_secs(60));
                run_from(checker, reading, beginning, &options, time).unwrap().validity.rank()
            };
            assert_eq!(rank(&Beginning::Unknown), 0, "{model}");
            assert_eq!(rank(&Beginning::Known(Value::Nil)), 2, "{model}");
        }
        let why = clue(registry::find("list-append").unwrap()).unwrap_err();
        assert!(why.contains("not list-append; pass --initial VALUE"), "{why}");
    }
}
