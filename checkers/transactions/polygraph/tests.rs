//! Small histories never stall, so the oracle tests in `checkers/tests` reach neither the inference
//! nor keys that are set aside. These tests force both.

use rand::{Rng, SeedableRng};
use rand_chacha::ChaCha8Rng;

use super::{Answer, Effort, search};
use crate::limits::{Budget, Limits};
use crate::transactions::accesses::Accesses;
use crate::transactions::level::Level;
use crate::transactions::parse::NONE;

const KEYS: u32 = 4;
const TRANSACTIONS: u32 = 8;

/// Each read returns one of the last two versions before its transaction.
fn history(random: &mut ChaCha8Rng) -> Accesses {
    let mut accesses = Accesses::empty(KEYS as usize);
    for _ in 0..TRANSACTIONS {
        let mut keys: Vec<u32> = (0..KEYS).filter(|_| random.random_bool(0.4)).collect();
        accesses.push_writes(&mut keys);
    }
    for reader in 0..TRANSACTIONS {
        for key in 0..KEYS {
            let older = (0..reader).rev().filter_map(|writer| accesses.written(writer, key));
            let version = older.chain([key, key]).nth(usize::from(random.random_bool(0.3)));
            accesses.reads.extend(version.filter(|_| random.random_bool(0.3)));
        }
        accesses.end_reads();
    }
    accesses.previous = vec![NONE; TRANSACTIONS as usize];
    accesses.likely_order = (0..TRANSACTIONS).rev().collect();
    accesses
}

/// Tries every order of the transactions that are left.
fn is_serializable(accesses: &Accesses, left: u32, latest: [u32; KEYS as usize]) -> bool {
    let runs_next = |next: u32| {
        let is_latest = |version: &u32| latest[accesses.key_of(*version) as usize] == *version;
        let mut after = latest;
        accesses.writes_of(next).for_each(|it| after[accesses.key_of(it) as usize] = it);
        accesses.reads_of(next).iter().all(is_latest)
            && is_serializable(accesses, left & !(1 << next), after)
    };
    left == 0 || (0..TRANSACTIONS).filter(|next| left & (1 << *next) != 0).any(runs_next)
}

fn holds(accesses: &Accesses, model: Level, patience: u64, infers: bool) -> Option<bool> {
    let effort = Effort { patience, infers, seeks_violation: true };
    match search(accesses, model, effort, &Budget::new(Limits::default())).unwrap() {
        Answer::Holds => Some(true),
        Answer::Violated(_) => Some(false),
        Answer::Stalled => None,
    }
}

#[test]
fn inference_and_stalls_change_no_answer() {
    use Level::*;
    let mut random = ChaCha8Rng::seed_from_u64(9);
    let (mut serializable, mut stalls) = (0, 0);
    for _ in 0..2_000 {
        let accesses = history(&mut random);
        let expected = is_serializable(&accesses, (1 << TRANSACTIONS) - 1, [0, 1, 2, 3]);
        assert_eq!(holds(&accesses, Serializable, u64::MAX, false), Some(expected), "{accesses:?}");
        serializable += usize::from(expected);
        for model in [Serializable, SnapshotIsolation, ParallelSnapshotIsolation] {
            let plain = holds(&accesses, model, u64::MAX, false);
            assert_eq!(holds(&accesses, model, u64::MAX, true), plain, "{model}: {accesses:?}");
            match holds(&accesses, model, 0, false) {
                None => stalls += 1,
                impatient => assert_eq!(impatient, plain, "{model}: {accesses:?}"),
            }
        }
    }
    assert!((100..1_900).contains(&serializable) && stalls > 20, "{serializable} {stalls}");
}
