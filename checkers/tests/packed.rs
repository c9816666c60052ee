//! A packed history gets the findings of its operations, counterexamples included.

use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;
use splitbrain_checkers::checker::{Checker, Options};
use splitbrain_checkers::clock::Clock;
use splitbrain_checkers::format::{self, Stream, plume::Table};
use splitbrain_checkers::history::History;
use splitbrain_checkers::packed::PackedHistory;
use splitbrain_checkers::register::{self, CAS_REGISTER};
use splitbrain_checkers::transactions::{self, Analyser, LIST_APPEND, Level, Workload};
use splitbrain_checkers::{keys, notation};

use crate::tier;
use crate::transactions_blind::as_text;
use crate::transactions_support::generate;
use crate::transactions_support::stores::{self, Shape, Store};

const SEED: u64 = 0x5eed_0056;

/// The history as it is read from JSON Lines, and packed. `None` if it cannot be packed.
fn both(history: &History, checker: &Checker) -> Option<(History, PackedHistory)> {
    let bytes = format::write_history(history, Clock::Nanoseconds);
    let stream = Stream::detect(&bytes)?.packed_for(checker);
    let mut assembler = stream.assembler();
    assembler.push(stream.parse(&bytes, true, true)).ok()?;
    Some((format::read(&bytes).unwrap().history, assembler.finish_packed()?.history))
}

/// Asks one analyser for every level, and returns how many are violated.
fn compare(history: &History, packed: &PackedHistory, workload: Workload) -> usize {
    let options = Options::default();
    let mut analyser = Analyser::of_packed(packed, workload, &options.initial);
    let mut violated = 0;
    for level in Level::all() {
        let finding = analyser.check(level, &options);
        assert_eq!(finding, transactions::check(history, workload, level, &options), "{history:?}");
        violated += usize::from(finding.validity.is_invalid());
    }
    assert_eq!(analyser.survey(&options), transactions::survey(history, workload, &options));
    violated
}

#[test]
fn transactions_have_the_same_findings() {
    let mut random = ChaCha8Rng::seed_from_u64(SEED);
    for workload in [Workload::ListAppend, Workload::RwRegister] {
        let mut counts = [0; 2];
        for _ in 0..tier::scaled(1_500) {
            let history = generate::history(&mut random, workload, 6);
            if let Some((history, packed)) = both(&history, &LIST_APPEND) {
                counts[usize::from(compare(&history, &packed, workload) > 0)] += 1;
            }
        }
        assert!(counts.iter().all(|count| *count > tier::scaled(150)), "{workload:?}: {counts:?}");
    }
}

#[test]
fn long_histories_and_plume_tables_have_the_same_findings() {
    let mut random = ChaCha8Rng::seed_from_u64(SEED);
    for store in Store::ALL {
        let shape = Shape { transactions: 400, keys: 10, clients: 10 };
        let history = stores::history(&mut random, store, shape);
        let text = as_text(&history);
        let (history, packed) = both(&history, &LIST_APPEND).unwrap();
        assert_eq!(compare(&history, &packed, Workload::RwRegister) == 0, store == Store::Serial);
        let packed = Table::parse(text.as_bytes()).pack().unwrap().history;
        compare(&format::read(text.as_bytes()).unwrap().history, &packed, Workload::RwRegister);
    }
}

#[test]
fn malformed_transactions_have_the_same_reasons() {
    for text in [
        "0 txn [[w x 1]] 0..1",
        "0 txn [[append x 1]] -> [[append x 1] [r x nil]] 0..1",
        "0 txn [[r x nil]] -> [[r x 5]] 0..1",
        "0 txn 7 0..1 info",
    ] {
        let (history, packed) = both(&notation::history(text), &LIST_APPEND).unwrap();
        compare(&history, &packed, Workload::ListAppend);
        assert!(transactions::survey(&history, Workload::ListAppend, &Options::default()).is_err());
    }
}

#[test]
fn registers_have_the_same_findings() {
    let mut random = ChaCha8Rng::seed_from_u64(SEED);
    let mut counts = [0; 3];
    for round in 0..tier::scaled(10_000) {
        let mut operations = crate::support::generate::chaos(&mut random, 12, round % 2 == 0);
        for (process, operation) in (0..).zip(&mut operations) {
            operation.process = process;
            operation.key = (round % 3 == 0 && process % 2 == 0).then(|| "x".into());
        }
        let history = History { operations, ..History::default() };
        let Some((history, packed)) = both(&history, &CAS_REGISTER) else { continue };
        let options = Options { observe_failed_cas: round % 5 == 0, ..Options::default() };
        let results = packed.split_by_key().into_iter();
        let results = results.map(|(name, key)| (name, register::check_packed(&key, &options)));
        let finding = keys::finding(CAS_REGISTER.check, results);
        assert_eq!(finding, CAS_REGISTER.standalone().run(&history, &options));
        counts[usize::from(finding.validity.rank())] += 1;
    }
    assert!(counts[0] > tier::scaled(500) && counts[2] > tier::scaled(500), "{counts:?}");
}
