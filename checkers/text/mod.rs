//! Collaborative text: a replicated sequence of characters, each of which is a unique value.
//!
//! | operation | input | output |
//! | --- | --- | --- |
//! | `insert` | `[position character]`; positions count from 0, and any past the end appends | the replica's text directly after the insert |
//! | `remove` | a character; it must fail if the replica does not have that | ignored |
//! | `read` | | the replica's text, as a list; nil is the empty text |
//!
//! A text starts empty. A *view* is the output of an acknowledged `read` or `insert`. Views may be
//! stale, but no character may be
//!
//! - **invented**: it is in a view, and its insert failed, began after the view or does not exist;
//! - **duplicated** in a view;
//! - **misplaced**: the view of its insert does not have it at the requested position;
//! - **reordered**: one view has it before another character, and one after.
//!
//! The *final reads* are the last read of each replica after all updates, as for
//! [sets](crate::set::final_read). In them no character may be
//!
//! - **missing**: its insert was acknowledged, and every remove of it failed;
//! - **resurrected**: a remove of it was acknowledged.
//!
//! The final reads of a valid history are equal. The result is unknown if they differ only by an
//! indeterminate update, which may have taken effect between them, or if a replica that responded has
//! none. It is also unknown if an acknowledged `remove` names a character that was not inserted.
//!
//! The rules for order and position follow the weak list specification of Attiya, Burckhardt,
//! Gotsman, Morrison, Yang and Zawirski ("Specification and Complexity of Collaborative Text
//! Editing", PODC 2016). The strong one also orders characters that no view has together. That is
//! not checked, nor are causal delivery and the interleaving of concurrent inserts.
//!
//! With n characters in all views together and c distinct ones, the check takes O(n ⌈c / 128⌉) time
//! and O(n) memory.
//!
//! ```
//! # use splitbrain_checkers::{notation, text::TEXT};
//! let history = notation::history(
//!     "0 insert [0 a] -> [a]    0..10
//!      1 insert [0 b] -> [b]    0..10
//!      0 read -> [a b]         20..30
//!      1 read -> [b a]         20..30",
//! );
//! let finding = TEXT.run(&history, &Default::default());
//! assert!(finding.validity.witness().unwrap().sentence.starts_with("Reordered"));
//! ```

mod explain;
mod order;
mod parse;
#[cfg(test)]
mod tests;

use crate::checker::{Checker, Options, Scope};
use crate::finding::Validity;
use crate::history::{Operation, Outcome};
use crate::keys::KeyResult;
use parse::{Character, Text};

/// The checker of collaborative text.
pub const TEXT: Checker = Checker {
    name: "text",
    check: "text",
    about: "replicas of a text keep every edit, agree on the order of characters and end equal",
    functions: &["insert", "remove", "read"],
    scope: Scope::Key(check_key),
};

/// What is wrong with one character.
struct Violation<'a> {
    character: usize,
    /// The operation whose output shows it.
    view: &'a Operation,
    anomaly: Anomaly<'a>,
}

enum Anomaly<'a> {
    Invented,
    Duplicated,
    Misplaced {
        expected: usize,
        found: Option<usize>,
    },
    /// The view has the character before `other`, and `opposite` has it after.
    Reordered {
        other: usize,
        opposite: &'a Operation,
    },
    /// `correct` is a final read that has the character.
    Missing {
        insert: &'a Operation,
        correct: Option<&'a Operation>,
    },
    /// `correct` is a final read that lacks the character.
    Resurrected {
        remove: &'a Operation,
        correct: Option<&'a Operation>,
    },
}

/// Whether the operations of one text have a violation that later reads cannot retract: a character
/// that is invented, duplicated, misplaced or reordered. False if they are malformed.
pub fn has_lasting_violation(operations: &[&Operation], options: &Options<'_>) -> bool {
    Text::parse(operations, &options.initial)
        .and_then(|text| in_views(&text, options))
        .is_ok_and(|violations| !violations.is_empty())
}

fn check_key(operations: &[&Operation], options: &Options<'_>) -> KeyResult {
    judge(operations, options).unwrap_or_else(|reason| KeyResult {
        validity: Validity::Unknown { reason },
        ..KeyResult::of(operations.len())
    })
}

fn judge(operations: &[&Operation], options: &Options<'_>) -> Result<KeyResult, String> {
    let text = Text::parse(operations, &options.initial)?;
    let mut violations = in_views(&text, options)?;
    let undecided = in_final_reads(&text, &mut violations);
    let validity = match (violations.first(), undecided) {
        (Some(first), _) => {
            Validity::Invalid { witness: Box::new(explain::explain(first, &text, options.clock)) }
        }
        (None, Some(reason)) => Validity::Unknown { reason },
        (None, None) => Validity::Valid,
    };
    violations.sort_unstable_by_key(|violation| violation.character);
    violations.dedup_by_key(|violation| violation.character);
    Ok(KeyResult {
        validity,
        violations: violations.len(),
        operations: operations.len(),
        observations: text.views.iter().filter(|view| !view.characters.is_empty()).count(),
    })
}

/// The violations that do not depend on the final reads. Fails if the time is over.
fn in_views<'a>(text: &Text<'a>, options: &Options<'_>) -> Result<Vec<Violation<'a>>, String> {
    let mut violations = Vec::new();
    let mut is_reported = vec![false; text.characters.len()];
    let mut last_view = vec![usize::MAX; text.characters.len()];
    for (number, view) in text.views.iter().enumerate() {
        let mut report = |character: usize, anomaly| {
            if !std::mem::replace(&mut is_reported[character], true) {
                violations.push(Violation { character, view: view.operation, anomaly });
            }
        };
        let is_possible = |insert: &Operation| {
            insert.outcome != Outcome::Fail
                && view.operation.complete.is_none_or(|end| insert.invoke <= end)
        };
        for &character in &view.characters {
            if !text.characters[character].insert.is_some_and(is_possible) {
                report(character, Anomaly::Invented);
            }
            if std::mem::replace(&mut last_view[character], number) == number {
                report(character, Anomaly::Duplicated);
            }
        }
        if let Some((position, character)) = view.inserted {
            let expected = position.min(view.characters.len().saturating_sub(1));
            let found = view.position(character);
            if found != Some(expected) {
                report(character, Anomaly::Misplaced { expected, found });
            }
        }
    }
    // A duplicate has no single place in the order.
    if violations.is_empty() {
        return order::reordered(text, &options.limits).map_err(|spent| spent.to_string());
    }
    Ok(violations)
}

/// Adds the missing and resurrected characters. Returns a reason if the final reads are not enough for a pass.
fn in_final_reads<'a>(text: &Text<'a>, violations: &mut Vec<Violation<'a>>) -> Option<String> {
    let mut undecided = text.unread.clone();
    // By character: a final read without it, and one with it.
    let mut reads = vec![[None, None]; text.characters.len()];
    for view in text.views.iter().filter(|view| view.is_final) {
        let mut has = vec![false; reads.len()];
        view.characters.iter().for_each(|character| has[*character] = true);
        for (reads, has) in reads.iter_mut().zip(has) {
            reads[usize::from(has)] = Some(view.operation);
        }
    }
    let is_acknowledged = |update: &&Operation| update.outcome == Outcome::Ok;
    for (character, [without, with]) in reads.into_iter().enumerate() {
        let Character { value, insert, remove } = text.characters[character];
        if let (Some(view), Some(insert), None) = (without, insert.filter(is_acknowledged), remove)
        {
            let anomaly = Anomaly::Missing { insert, correct: with };
            violations.push(Violation { character, view, anomaly });
        } else if let (Some(view), Some(remove)) = (with, remove.filter(is_acknowledged)) {
            let anomaly = Anomaly::Resurrected { remove, correct: without };
            violations.push(Violation { character, view, anomaly });
        } else if with.is_some() && without.is_some() {
            undecided = Some(format!(
                "the final reads differ in the character {value:#}, whose indeterminate update may \
                 have taken effect between them"
            ));
        } else if let Some(remove) = remove.filter(is_acknowledged)
            && insert.is_none_or(|insert| insert.outcome == Outcome::Fail)
        {
            undecided = Some(format!(
                "operation {} removed {value:#}, which no operation inserted; a remove must name a \
                 character, not a position, and fail if the replica lacks it",
                remove.index
            ));
        }
    }
    undecided
}
