//! Small histories never need the clocks, so the oracle tests in `checkers/tests` do not reach them.

use rand::{Rng, SeedableRng};
use rand_chacha::ChaCha8Rng;

use super::*;

const KEYS: u32 = 3;

/// Transactions in sessions that end now and then. Most reads return one of the latest versions.
fn history(random: &mut ChaCha8Rng) -> Accesses {
    let count = random.random_range(2..24);
    let mut accesses = Accesses::empty(KEYS as usize);
    for _ in 0..count {
        accesses.push_writes(&mut (0..KEYS).filter(|_| random.random_bool(0.4)).collect());
    }
    let mut sessions = vec![NONE; random.random_range(1..6)];
    for reader in 0..count {
        for key in 0..KEYS {
            let older = (0..reader).rev().filter_map(|writer| accesses.written(writer, key));
            let age = if random.random_bool(0.3) { random.random_range(0..3) } else { 0 };
            let version = older.chain([key]).nth(age);
            accesses.reads.extend(version.filter(|_| random.random_bool(0.4)));
        }
        accesses.end_reads();
        let session = random.random_range(0..sessions.len());
        accesses.previous.push(sessions[session]);
        // An unacknowledged transaction follows its session, and precedes nothing in it.
        match random.random_range(0..10) {
            0 => sessions[session] = NONE,
            1 => {}
            _ => sessions[session] = reader,
        }
    }
    accesses.likely_order = (0..count).rev().collect();
    accesses
}

/// The definition, with sets of ancestors as bits.
fn is_causal(accesses: &Accesses, has_sessions: bool) -> bool {
    let all = 0..accesses.transactions();
    let close = |mut sets: Vec<u32>| {
        for (via, to) in all.clone().flat_map(|via| all.clone().map(move |to| (via, to as usize))) {
            if sets[to] & 1 << via != 0 {
                sets[to] |= sets[via as usize];
            }
        }
        sets
    };
    let direct = |reader: u32| {
        let session = has_sessions.then(|| accesses.previous[reader as usize]);
        let writers = accesses.reads_of(reader).iter().map(|it| accesses.writer_of(*it));
        writers.chain(session).filter(|it| all.contains(it)).fold(0, |set, it| set | 1 << it)
    };
    let visible = close(all.clone().map(direct).collect());
    let mut before = visible.clone();
    for reader in all.clone() {
        for &version in accesses.reads_of(reader) {
            let (key, writer) = (accesses.key_of(version), accesses.writer_of(version));
            for other in all.clone().filter(|it| visible[reader as usize] & 1 << it != 0) {
                if other != writer && accesses.written(other, key).is_some() {
                    let Some(before) = before.get_mut(writer as usize) else { return false };
                    *before |= 1 << other;
                }
            }
        }
    }
    all.clone().zip(close(before)).all(|(transaction, set)| set & 1 << transaction == 0)
}

#[test]
fn clocks_and_bit_sets_agree_with_the_definition() {
    let mut random = ChaCha8Rng::seed_from_u64(56);
    let mut counts = [[0; 2]; 2];
    for _ in 0..4_000 {
        let accesses = history(&mut random);
        for level in [Level::Causal, Level::StrongSessionCausal] {
            let expected = is_causal(&accesses, level.has_sessions());
            counts[usize::from(level.has_sessions())][usize::from(expected)] += 1;
            // The clocks at once, after a round of bit sets, and never.
            for visits in [0, 2, 1_000] {
                let found = violation_within(&accesses, level, &Limits::default(), visits).unwrap();
                assert_eq!(found.is_none(), expected, "{level}, {visits}: {accesses:?}");
                let has_path = |it: &Dependency| !matches!(it, Dependency::Forced { path, .. } if path.is_empty());
                assert!(found.is_none_or(|cycle| !cycle.is_empty() && cycle.iter().all(has_path)));
            }
        }
    }
    assert!(counts.as_flattened().iter().all(|count| *count > 400), "{counts:?}");
}
