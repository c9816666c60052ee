//! A counter that only has to get there in the end (Maelstrom's `g-counter` and `pn-counter`).
//!
//! # What is decided
//!
//! Operations are those of the [counter](super). What is read on the way does not matter. Each
//! *final read* (which those are: [`set::final_read`](crate::set::final_read)) has to be the sum of
//! all acknowledged adds and of some of those without an answer. These may have arrived at one copy
//! and not yet at another, so two final reads may differ by them. Without a final read the promise
//! was not exercised. A key without an add counts neither for nor against a pass.
//!
//! # Cost
//!
//! As for one read of the counter, for each final read: linear but for subset sums with gaps.
//!
//! ```
//! # use splitbrain_checkers::{counter::EVENTUAL_COUNTER, notation};
//! let check = |lines| EVENTUAL_COUNTER.run(&notation::history(lines), &Default::default()).validity;
//! let late = "0 add 3 0..10 \n 1 read -> 0 20..30 \n 1 read -> 3 40..50";
//! assert!(check(late).is_valid());
//! let lost = "0 add 3 0..10 \n 1 add -1 0..10 \n 1 read -> 3 40..50";
//! assert!(check(lost).is_invalid());
//! ```

use rustc_hash::FxHashSet;

use super::adds::Adds;
use super::sums::{self, Sum};
use super::{COUNTER, judge, no_sum};
use crate::checker::{Checker, Options, Scope};
use crate::evidence::Tally;
use crate::finding::Validity;
use crate::history::Operation;
use crate::keys::KeyResult;
use crate::settled::final_reads;

/// In the end every copy has the sum of all adds.
pub const EVENTUAL_COUNTER: Checker = Checker {
    name: "eventual-counter",
    check: "eventual-counter",
    about: "every final read returns the sum of all adds, earlier reads are ignored; O(n log n)",
    scope: Scope::Key(check_key),
    ..COUNTER
};

fn check_key(operations: &[&Operation], options: &Options<'_>) -> KeyResult {
    let mut result = KeyResult::of(operations.len());
    let mut adds = match Adds::of(operations, &options.initial) {
        Ok(adds) => adds,
        Err(reason) => {
            result.validity = Validity::Unknown { reason };
            return result;
        }
    };
    let final_reads: FxHashSet<u32> = final_reads(operations).into_iter().collect();
    adds.reads.retain(|read| final_reads.contains(&read.source));
    let bounds = sums::check_each(&adds, &options.limits);
    let mut tally = Tally::default();
    for (read, bounds) in bounds.iter().enumerate().filter(|(_, b)| b.sum == Sum::Impossible) {
        no_sum(read, bounds, &mut tally);
    }
    judge(&mut result, &bounds, &tally, &adds, operations, options);
    if result.validity.is_valid() && adds.adds.is_empty() {
        result.observations = 0;
    } else if result.validity.is_valid() && adds.reads.is_empty() {
        let reason = "not exercised: no successful read after the last add".to_owned();
        result.validity = Validity::Unknown { reason };
    }
    result
}
