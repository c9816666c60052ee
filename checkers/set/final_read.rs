//! The simplest promise of a set: what was acknowledged is there at the end.
//!
//! # What is decided
//!
//! *Final reads* began no earlier than any add (that did not fail) began, and no earlier than any
//! acknowledged add ended. The last of all is one, and the last of each node; where no node is
//! named, also the last of each client that did nothing before: it came to read a copy. If the
//! history marks final reads (`:final? true`), it is those. Without one, or without an
//! acknowledged add, the promise was not exercised.
//!
//! - Lost: an add was acknowledged before a final read began, and its element is not there. If
//!   another final read has it, the copies differ.
//! - Unexpected: an element is in some acknowledged read, and every add of it either failed or
//!   began only after the read had ended, or there is none.
//! - Recovered (no violation): the add was not acknowledged, but the element is there.
//!
//! A store may be stale on the way and pass: `set-full` says how stale, and `linearizable-set`
//! refuses it. One look at every element that was read, and at all that were added for each final
//! read: O(n).
//!
//! [`EVENTUAL_SET`] is the same promise with the names that stores have which spread elements by
//! themselves (Maelstrom's `g-set` and `broadcast`).

use rustc_hash::FxHashSet;
use serde::Serialize;

use super::Anomalies;
use super::parse::{Read, Sets, is_add};
use crate::checker::{Checker, Options, Scope};
use crate::clock::Clock;
use crate::evidence::{NEVER, Tally, answer, doer, sort_by_invocation, witness};
use crate::finding::{Relation, Validity, Witness};
use crate::history::{Operation, Outcome, Time};
use crate::keys::KeyResult;
use crate::settled::final_reads;
use crate::words::{error_text, who};

/// Every acknowledged add survives.
pub const SET: Checker = Checker {
    name: "set",
    check: "set",
    about: "the final read contains every acknowledged add and no unexpected element; O(n)",
    functions: FUNCTIONS,
    scope: Scope::Key(|operations, options| check_set(operations, options).0),
};

const FUNCTIONS: &[&str] = &["add", "read"];

/// Every acknowledged add arrives at every copy in the end.
pub const EVENTUAL_SET: Checker = Checker {
    name: "eventual-set",
    check: "eventual-set",
    about: "every replica ends with all added or broadcast elements and no others; O(n)",
    functions: EVENTUAL,
    scope: Scope::Key(|operations, options| check_eventual(operations, options).0),
};

const EVENTUAL: &[&str] = &["add", "broadcast", "read"];

/// What was found, in numbers of elements.
#[derive(Debug, Default, Clone, PartialEq, Eq, Serialize)]
pub struct Details {
    /// Added by an operation that did not fail.
    pub attempted: usize,
    pub acknowledged: usize,
    /// Not acknowledged, and in a final read.
    pub recovered: usize,
    pub lost: usize,
    pub unexpected: usize,
    /// Index of the last final read, if there is one.
    pub final_read: Option<u64>,
}

#[derive(Debug, Clone, Copy)]
enum Violation {
    /// Sources of the add, the final read, and another final read that has the element.
    Lost {
        element: u32,
        add: u32,
        read: u32,
        elsewhere: Option<u32>,
    },
    Unexpected {
        element: u32,
        read: u32,
    },
}

/// Looks at every element of one set.
///
/// # Errors
/// A sentence that names the first operation that such a set does not have.
pub fn inspect(operations: &[&Operation], options: &Options<'_>) -> Result<Details, String> {
    let sets = Sets::of(operations, &options.initial, FUNCTIONS)?;
    Ok(survey(&sets, operations).0)
}

pub(super) fn check_set(
    operations: &[&Operation],
    options: &Options<'_>,
) -> (KeyResult, Anomalies) {
    check_key(operations, options, FUNCTIONS)
}

pub(super) fn check_eventual(
    operations: &[&Operation],
    options: &Options<'_>,
) -> (KeyResult, Anomalies) {
    check_key(operations, options, EVENTUAL)
}

fn survey(sets: &Sets<'_>, operations: &[&Operation]) -> (Details, Tally<Violation>) {
    let mut tally = Tally::default();
    let mut details = Details::default();
    let added_from = sets.added_from();
    let mut unexpected = vec![false; sets.values.len()];
    for read in &sets.reads {
        for &element in sets.members(read) {
            let from = added_from[element as usize];
            let is_known = std::mem::replace(&mut unexpected[element as usize], true);
            if from == NEVER || from > read.span.finish {
                if !is_known {
                    details.unexpected += 1;
                    let rank = 1 + u8::from(from == NEVER);
                    tally.add(rank, 0, Violation::Unexpected { element, read: read.source });
                }
            } else {
                unexpected[element as usize] = is_known;
            }
        }
    }
    details.attempted = added_from.iter().filter(|from| **from != NEVER).count();
    let acknowledged = sets.acknowledged();
    details.acknowledged = acknowledged.iter().flatten().count();
    let final_reads: FxHashSet<u32> = final_reads(operations).into_iter().collect();
    let is_final = |read: &&Read| final_reads.contains(&read.source);
    let final_reads: Vec<&Read> = sets.reads.iter().filter(is_final).collect();
    details.final_read = final_reads.last().map(|read| operations[read.source as usize].index);
    // By element: a final read that has it.
    let mut there: Vec<Option<u32>> = vec![None; sets.values.len()];
    for read in &final_reads {
        for &element in sets.members(read) {
            there[element as usize] = Some(read.source);
        }
    }
    let recovered = |element: &usize| {
        there[*element].is_some()
            && added_from[*element] != NEVER
            && acknowledged[*element].is_none()
    };
    details.recovered = (0..there.len()).filter(recovered).count();
    // Acknowledged, and not known to be lost.
    let mut kept: Vec<(u32, u64, u32)> = (0..)
        .zip(&acknowledged)
        .filter_map(|(element, first)| first.map(|(finish, add)| (element, finish, add)))
        .collect();
    let mut seen_in = vec![u32::MAX; sets.values.len()];
    for read in final_reads.iter().rev() {
        for &element in sets.members(read) {
            seen_in[element as usize] = read.source;
        }
        kept.retain(|&(element, finish, add)| {
            let is_there = seen_in[element as usize] == read.source || finish >= read.span.start;
            if !is_there {
                details.lost += 1;
                let margin = read.span.start - finish;
                let (read, elsewhere) = (read.source, there[element as usize]);
                let lost = Violation::Lost { element, add, read, elsewhere };
                tally.add(0, margin, lost);
            }
            is_there
        });
    }
    (details, tally)
}

fn check_key(
    operations: &[&Operation],
    options: &Options<'_>,
    functions: &[&str],
) -> (KeyResult, Anomalies) {
    let mut result = KeyResult::of(operations.len());
    let sets = match Sets::of(operations, &options.initial, functions) {
        Ok(sets) => sets,
        Err(reason) => {
            result.validity = Validity::Unknown { reason };
            return (result, Anomalies::default());
        }
    };
    let (details, tally) = survey(&sets, operations);
    result.violations = tally.violations;
    result.observations = sets.reads.len();
    let missing = match details.final_read {
        None => Some("no successful read after the last add"),
        Some(_) if details.acknowledged == 0 => Some("no add was acknowledged"),
        Some(_) => None,
    };
    if let Some(violation) = tally.worst() {
        let witness = Box::new(explain(violation, &sets, operations, options.clock));
        result.validity = Validity::Invalid { witness };
    } else if let Some(missing) = missing {
        result.validity = Validity::Unknown { reason: format!("not exercised: {missing}") };
    }
    let Details { lost, unexpected, .. } = details;
    (result, Anomalies { lost, unexpected, ..Anomalies::default() })
}

/// To forget an add means: it may have been done at any time, or never. To forget a read: it is
/// left out.
fn explain(
    violation: &Violation,
    sets: &Sets<'_>,
    operations: &[&Operation],
    clock: Clock,
) -> Witness {
    let operation = |source: u32| operations[source as usize];
    match *violation {
        Violation::Lost { element, add, read, elsewhere } => {
            let read = operation(read);
            let elsewhere = elsewhere.map_or(String::new(), |other| {
                let other = doer(operation(other));
                format!(" The final {other} contains it, so the replicas diverged.")
            });
            let value = sets.values[element as usize];
            let Some(add) = operations.get(add as usize).copied() else {
                let sentence = format!(
                    "Lost element: {value:#} was in the initial set, but is missing from the final \
                     {} that began at {}.{elsewhere}",
                    doer(read),
                    clock.instant(read.invoke)
                );
                return witness(sentence, &[read], &[]);
            };
            let sentence = format!(
                "Lost element: {} was {}, but {value:#} is missing from the final {} that began \
                 {} later.{elsewhere}",
                who(add),
                answer(add, clock),
                doer(read),
                clock.gap(read.invoke.since(add.complete.unwrap_or(Time::MAX))),
            );
            witness(sentence, &[add, read], &[(0, 1, Relation::RealTime)])
        }
        Violation::Unexpected { element, read } => {
            unexpected(element, operation(read), sets, operations, clock)
        }
    }
}

/// The read, and every add of the element that did not fail: all began after the read had ended.
pub(super) fn unexpected(
    element: u32,
    read: &Operation,
    sets: &Sets<'_>,
    operations: &[&Operation],
    clock: Clock,
) -> Witness {
    let value = sets.values[element as usize];
    let adds = operations
        .iter()
        .copied()
        .filter(|operation| is_add(operation.f.as_str()) && operation.input == *value);
    let (failed, mut late): (Vec<&Operation>, Vec<&Operation>) =
        adds.partition(|add| add.outcome == Outcome::Fail);
    sort_by_invocation(&mut late);
    let why = match (late.first(), failed.first()) {
        (Some(late), _) => {
            let began = clock.instant(late.invoke);
            format!("the earliest {} did not begin until {began}", who(late))
        }
        (None, Some(failed)) => format!("{} failed{}", who(failed), error_text(failed)),
        (None, None) => "no operation added it".to_owned(),
    };
    let sentence = format!(
        "Unexpected element: the {}, {}, contains {value:#}, but {why}.",
        doer(read),
        answer(read, clock)
    );
    let arrows: Vec<_> = (1..=late.len()).map(|add| (0, add, Relation::RealTime)).collect();
    late.insert(0, read);
    witness(sentence, &late, &arrows)
}
