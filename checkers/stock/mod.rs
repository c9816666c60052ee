//! Stock: of a thing that there is so much of, no more is taken. Seats, goods, the money of an account.
//!
//! `take` takes one of the thing that its value names, or of the only one of its key. How many of each there
//! were at first is said with the history. Only what was acknowledged counts: a take that was not answered may
//! have taken nothing. The result is unknown unless the demand for some sold item exceeds its stock. O(n log n).
//!
//! ```
//! # use splitbrain_checkers::{checker::Options, notation, stock::STOCK};
//! let taken = notation::history("0 take@row 7 0..10 \n 1 take@row 7 5..20 \n 2 take@row 7 5..20 fail");
//! let of = |held: i64| Options { initial: held.into(), ..Options::default() };
//! assert!(STOCK.run(&taken, &of(2)).validity.is_valid());
//!
//! let finding = STOCK.run(&taken, &of(1));
//! assert_eq!(finding.validity.witness().unwrap().sentence, "Oversold row-7: 2 taken from a stock of 1.");
//! ```

use std::collections::BTreeMap;

use crate::checker::{Checker, Options, Scope};
use crate::evidence::{refusal, witness};
use crate::finding::{Validity, Witness};
use crate::history::{Operation, Outcome, Value};
use crate::keys::KeyResult;

/// No more is taken than there is.
pub const STOCK: Checker = Checker {
    name: "stock",
    check: "stock",
    about: "no item is taken more often than its initial stock allows; O(n log n)",
    functions: &["take"],
    scope: Scope::Key(check_key),
};

fn check_key(operations: &[&Operation], options: &Options<'_>) -> KeyResult {
    let mut result = KeyResult::of(operations.len());
    let (held, things) = match survey(operations, &options.initial) {
        Err(reason) => {
            result.validity = Validity::Unknown { reason };
            return result;
        }
        Ok(survey) => survey,
    };
    // A store can oversell only if the demand exceeds the stock.
    let wanted = things.values().filter(|thing| thing.asked > held);
    result.observations = wanted.map(|thing| thing.taken.len()).sum();
    result.violations = things.values().map(|thing| thing.taken.len().saturating_sub(held)).sum();
    let worst = things.iter().max_by_key(|(_, thing)| thing.taken.len());
    if let Some((name, thing)) = worst.filter(|(_, thing)| thing.taken.len() > held) {
        let witness = explain(name, &thing.taken, held);
        result.validity = Validity::Invalid { witness: Box::new(witness) };
    }
    result
}

#[derive(Default)]
struct Thing<'h> {
    /// How often, whatever came of it.
    asked: usize,
    taken: Vec<&'h Operation>,
}

/// How many there were of each thing, and what became of it.
///
/// # Errors
/// A sentence that says what is missing, or which operation is none.
fn survey<'h>(
    operations: &[&'h Operation],
    initial: &Value,
) -> Result<(usize, BTreeMap<&'h Value, Thing<'h>>), String> {
    let held = match initial {
        Value::Int(held) => usize::try_from(*held).ok(),
        _ => None,
    };
    let held = held.ok_or("the initial value must be the stock of each item, such as 5")?;
    let mut things: BTreeMap<&Value, Thing<'_>> = BTreeMap::new();
    for operation in operations.iter().copied() {
        if operation.f.as_str() != "take" {
            return Err(refusal(operation, "a stock supports take"));
        }
        let thing = things.entry(&operation.input).or_default();
        thing.asked += 1;
        if operation.outcome == Outcome::Ok {
            thing.taken.push(operation);
        }
    }
    Ok((held, things))
}

/// One take more than there was.
fn explain(name: &Value, taken: &[&Operation], held: usize) -> Witness {
    let key = taken.first().and_then(|take| take.key.as_deref()).map(crate::abbreviate::name);
    let item = match (key, name) {
        (None, Value::Nil) => String::new(),
        (None, name) => format!(" {name:#}"),
        (Some(key), Value::Nil) => format!(" {key}"),
        (Some(key), name) => format!(" {key}-{name:#}"),
    };
    let sentence = format!("Oversold{item}: {} taken from a stock of {held}.", taken.len());
    let mut shown = taken.to_vec();
    shown.sort_by_key(|take| (take.complete, take.index));
    shown.truncate(held + 1);
    witness(sentence, &shown, &[])
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::finding::Finding;
    use crate::notation;

    fn run(lines: &str, initial: Value) -> Finding {
        STOCK.run(&notation::history(lines), &Options { initial, ..Options::default() })
    }

    #[test]
    fn only_what_was_acknowledged_counts_for_each_thing_alone() {
        let lines = "0 take@k 5 0..10
                     1 take@k 5 0..10
                     2 take@k 5 0..10 fail
                     3 take@k 5 0..10 info
                     4 take@k 6 20..30
                     5 take@l 5 20..30";
        assert!(run(lines, 2.into()).validity.is_valid());
        let finding = run(&format!("{lines} \n 6 take@k 5 40..50"), 2.into());
        let witness = finding.validity.witness().unwrap();
        assert_eq!(witness.sentence, "Oversold k-5: 3 taken from a stock of 2.");
        assert_eq!(finding.summary, "1 unit oversold");
        assert_eq!((witness.operations.len(), finding.violations), (3, 1));
    }

    #[test]
    fn what_was_not_tried_or_said_is_unknown() {
        for (lines, initial, reason) in [
            ("0 take 5 0..10", 6.into(), "not exercised"),
            ("0 take 5 0..10 \n 1 take 5 0..10", 2.into(), "more often than its stock"),
            ("0 take 5 0..10", Value::Nil, "the initial value must be"),
            ("0 take 5 0..10", Value::Int(-1), "the initial value must be"),
            ("0 pop 0..10", 5.into(), "a stock supports take"),
        ] {
            let finding = run(lines, initial);
            assert_eq!(finding.validity.rank(), 1, "{finding:?}");
            assert!(finding.summary.contains(reason), "{}", finding.summary);
        }
    }
}
