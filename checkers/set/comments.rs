//! Comments: whoever reads a write also reads all that were acknowledged before it began.
//!
//! # What is decided
//!
//! `write` puts an element in, `read` returns all. A read may be stale; but if it has b, and the
//! write of a was acknowledged before that of b began, then it has a as well. A store that keeps
//! parts of one table at several nodes breaks that if their clocks disagree: a comment is there,
//! and the one that it answers is not. (The workload `comments` of Jepsen's tests of CockroachDB.)
//! An element that nobody wrote before the read ended is a violation, too.
//!
//! # Is that all?
//!
//! It is what an order of the writes that respects real time asks of each read by itself: to be a
//! beginning of such an order. If a read has, with each element, all that ended before it began,
//! then those elements first and the others behind them is such an order. Whether one order fits
//! all reads together is not asked: that is `linearizable-set`.
//!
//! # Cost
//!
//! Of a read only the element counts whose write began last: all that ended before that have to be
//! there. Those are counted in a sorted table, O(n log n) for n elements written and read.
//!
//! ```
//! # use splitbrain_checkers::{notation, set::COMMENTS};
//! let stale = notation::history("0 write 1 0..10 \n 1 write 2 20..30 \n 2 read -> #{1} 40..50");
//! assert!(COMMENTS.run(&stale, &Default::default()).validity.is_valid());
//!
//! let torn = notation::history("0 write 1 0..10 \n 1 write 2 20..30 \n 2 read -> #{2} 40..50");
//! assert!(COMMENTS.run(&torn, &Default::default()).validity.is_invalid());
//! ```

use super::final_read::unexpected;
use super::parse::Sets;
use crate::checker::{Checker, Options, Scope};
use crate::clock::Clock;
use crate::evidence::{NEVER, Tally, answer, doer, witness};
use crate::finding::{Relation, Validity, Witness};
use crate::history::{Operation, Outcome};
use crate::keys::KeyResult;
use crate::words::who;

/// No write is read without those before it.
pub const COMMENTS: Checker = Checker {
    name: "comments",
    check: "comments",
    about: "a read that sees a write also sees all writes that preceded it in real time; O(n log n)",
    functions: FUNCTIONS,
    scope: Scope::Key(check_key),
};

const FUNCTIONS: &[&str] = &["write", "read"];

#[derive(Debug, Clone, Copy)]
enum Violation {
    /// The read has `later` and lacks `earlier`, whose write (by source) had ended before.
    Torn {
        earlier: u32,
        write: u32,
        later: u32,
        read: u32,
    },
    Unexpected {
        element: u32,
        read: u32,
    },
}

fn survey(sets: &Sets<'_>) -> Tally<Violation> {
    let mut tally = Tally::default();
    let added_from = sets.added_from();
    let acknowledged = sets.acknowledged();
    let mut by_finish: Vec<(u64, u32, u32)> = (0..)
        .zip(&acknowledged)
        .filter_map(|(element, first)| first.map(|(finish, write)| (finish, write, element)))
        .collect();
    by_finish.sort_unstable();
    let mut seen_in = vec![u32::MAX; sets.values.len()];
    for read in &sets.reads {
        let members = sets.members(read);
        let from = |element: &u32| added_from[*element as usize];
        if let Some(element) = members.iter().copied().find(|e| from(e) > read.span.finish) {
            let rank = 1 + u8::from(from(&element) == NEVER);
            tally.add(rank, 0, Violation::Unexpected { element, read: read.source });
            continue;
        }
        let Some(later) = members.iter().copied().max_by_key(from) else { continue };
        let began = from(&later);
        let expected = by_finish.partition_point(|(finish, ..)| *finish < began);
        let ended = |element: &&u32| {
            acknowledged[**element as usize].is_some_and(|(finish, _)| finish < began)
        };
        if members.iter().filter(ended).count() == expected {
            continue;
        }
        for element in members {
            seen_in[*element as usize] = read.source;
        }
        let missing =
            by_finish.iter().find(|(.., element)| seen_in[*element as usize] != read.source);
        if let Some(&(finish, write, earlier)) = missing {
            let violation = Violation::Torn { earlier, write, later, read: read.source };
            tally.add(0, began - finish, violation);
        }
    }
    tally
}

fn check_key(operations: &[&Operation], options: &Options<'_>) -> KeyResult {
    let mut result = KeyResult::of(operations.len());
    match Sets::of(operations, &options.initial, FUNCTIONS) {
        Err(reason) => result.validity = Validity::Unknown { reason },
        Ok(sets) => {
            let tally = survey(&sets);
            result.violations = tally.violations;
            // What reads nothing cannot lack anything.
            result.observations =
                sets.reads.iter().filter(|read| !sets.members(read).is_empty()).count();
            if let Some(violation) = tally.worst() {
                let witness = explain(violation, &sets, operations, options.clock);
                result.validity = Validity::Invalid { witness: Box::new(witness) };
            }
        }
    }
    result
}

/// Both writes and the read: without any of them nothing is wrong.
fn explain(
    violation: &Violation,
    sets: &Sets<'_>,
    operations: &[&Operation],
    clock: Clock,
) -> Witness {
    let (earlier, write, later, read) = match *violation {
        Violation::Unexpected { element, read } => {
            return unexpected(element, operations[read as usize], sets, operations, clock);
        }
        Violation::Torn { earlier, write, later, read } => (earlier, write, later, read),
    };
    let [earlier_value, later_value] = [earlier, later].map(|e| sets.values[e as usize]);
    let read = operations[read as usize];
    let first = operations.get(write as usize).copied();
    let second = operations
        .iter()
        .copied()
        .filter(|o| o.f.as_str() == "write" && o.input == *later_value)
        .filter(|o| o.outcome != Outcome::Fail)
        .min_by_key(|o| o.invoke);
    let order = match (first, second) {
        (Some(first), Some(second)) => {
            format!("{} was acknowledged before {} began", who(first), who(second))
        }
        _ => format!("{earlier_value:#} was in the initial set"),
    };
    let sentence = format!(
        "The {}, {}, contains {later_value:#} but not {earlier_value:#}, although {order}.",
        doer(read),
        answer(read, clock),
    );
    let shown: Vec<&Operation> = [first, second, Some(read)].into_iter().flatten().collect();
    let arrows = [(0, 1, Relation::RealTime)];
    witness(sentence, &shown, if first.is_some() { &arrows } else { &[] })
}
