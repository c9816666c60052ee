//! The check of transactions against an oracle that tries everything, for every model, on random
//! histories; and its witnesses against the same oracle.

use std::collections::BTreeMap;

use crate::tier;
use crate::transactions_support::generate;
use crate::transactions_support::oracle::{MOST, Oracle};
use crate::transactions_support::stores::{self, Shape, Store};
use rand::{Rng, SeedableRng};
use rand_chacha::ChaCha8Rng;
use splitbrain_checkers::checker::Options;
use splitbrain_checkers::finding::Validity;
use splitbrain_checkers::history::{History, Operation};
use splitbrain_checkers::transactions::{Level, Standing, Workload, analyse, check, survey};

const SEED: u64 = 0x5eed_0005;

fn show(operations: &[Operation]) -> String {
    let mut lines: Vec<String> = operations
        .iter()
        .map(|o| {
            let end = o.complete.map_or("...".to_owned(), |end| end.0.to_string());
            format!("{} {:?} {o} [{}, {end}]", o.process, o.outcome, o.invoke.0)
        })
        .collect();
    lines.insert(0, String::new());
    lines.join("\n  ")
}

/// How often a level was violated, and how often it held.
type Counts = BTreeMap<Level, [usize; 2]>;

/// Compares the three entry points, which take different paths, with the oracle.
fn compare(history: &History, workload: Workload, levels: &[Level], counts: &mut Counts) {
    let options = Options::default();
    let all = survey(history, workload, &options).unwrap();
    let models = analyse(history, workload, &options).unwrap();
    let oracle = Oracle::new(&history.operations, workload);
    for verdict in all.levels.iter().filter(|verdict| levels.contains(&verdict.level)) {
        let level = verdict.level;
        let context = || format!("{workload:?} {level}: {all:#?}{}", show(&history.operations));
        let holds = oracle.allows(level);
        counts.entry(level).or_default()[usize::from(holds)] += 1;
        assert_eq!(verdict.holds, Some(holds), "{}", context());
        match check(history, workload, level, &options).validity {
            Validity::Unknown { reason } => assert_eq!(all.reads, 0, "{reason}: {}", context()),
            validity => assert_eq!(validity.is_valid(), holds, "{}", context()),
        }
        let standing = models.standing(level);
        if [Level::StrongSessionReadAtomic, Level::StrongSessionCausal].contains(&level) {
            assert!(matches!(standing, Standing::Unknown { .. }), "{}", context());
        } else {
            assert!(!matches!(standing, Standing::Unknown { .. }), "{}", context());
            assert_eq!(*standing == Standing::NotRefuted, holds, "{}", context());
        }
    }
}

/// Compares on so many histories. The levels whose oracle tries every permutation get every
/// `slow_every`th history that is short enough.
fn compare_many(
    workload: Workload,
    (cases, slow_every): (usize, usize),
    mut history: impl FnMut() -> History,
) {
    let all: Vec<Level> = Level::all().filter(|level| *level != Level::ReadUncommitted).collect();
    let mut quick = all.clone();
    quick
        .retain(|level| level.implies(Level::SnapshotIsolation) || *level == Level::RepeatableRead);
    let mut counts = Counts::new();
    for case in 0..cases {
        let history = history();
        let is_slow = case % slow_every == 0 && history.operations.len() <= MOST;
        compare(&history, workload, if is_slow { &all } else { &quick }, &mut counts);
    }
    println!("{workload:?}: {counts:?}");
    for (level, [violated, held]) in counts {
        // Some generators never violate the weakest levels.
        let is_rare = violated.min(held) * 50 < violated + held;
        assert!(!is_rare || !level.implies(Level::ReadAtomic), "{level}: {violated} {held}");
    }
}

#[test]
fn lists_agree_with_the_oracle() {
    let (workload, mut random) = (Workload::ListAppend, ChaCha8Rng::seed_from_u64(SEED));
    compare_many(workload, (tier::scaled(12_000), 3), || {
        generate::history(&mut random, workload, MOST)
    });
}

#[test]
fn registers_agree_with_the_oracle() {
    let (workload, mut random) = (Workload::RwRegister, ChaCha8Rng::seed_from_u64(SEED + 1));
    compare_many(workload, (tier::scaled(12_000), 3), || {
        generate::history(&mut random, workload, MOST)
    });
}

#[test]
fn blind_writes_agree_with_the_oracle() {
    let mut random = ChaCha8Rng::seed_from_u64(SEED + 2);
    compare_many(Workload::RwRegister, (tier::scaled(1_500), 1), || {
        let store = Store::ALL[random.random_range(0..Store::ALL.len())];
        let (transactions, keys) = (random.random_range(5..=8), random.random_range(3..=5));
        stores::history(&mut random, store, Shape { transactions, keys, clients: 4 })
    });
}
