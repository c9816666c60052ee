//! Long histories with blind writes, session order, and Plume's text format.

use std::collections::{BTreeMap, BTreeSet};

use rand::{Rng, SeedableRng};
use rand_chacha::ChaCha8Rng;
use splitbrain_checkers::checker::Options;
use splitbrain_checkers::finding::{Finding, Validity};
use splitbrain_checkers::format::{self, plume::Table};
use splitbrain_checkers::history::{History, Operation, Outcome, Time, Value};
use splitbrain_checkers::limits::Limits;
use splitbrain_checkers::notation;
use splitbrain_checkers::transactions::{Level, Workload, check, prove_plume};

use crate::tier;
use crate::transactions_support::generate::{self, Load};
use crate::transactions_support::stores::{self, Shape, Store};

const SEED: u64 = 0x5eed_0008;

fn checked(history: &History, level: Level) -> Finding {
    let limits = Limits { steps: 1_000_000, ..Limits::default() };
    check(history, Workload::RwRegister, level, &Options { limits, ..Options::default() })
}

fn simulated(store: Store, transactions: usize, keys: usize) -> History {
    let shape = Shape { transactions, keys, clients: 20 };
    stores::history(&mut ChaCha8Rng::seed_from_u64(SEED), store, shape)
}

/// Whether it is a write, the key and the value; 0 is nil.
fn steps(operation: &Operation) -> Vec<(bool, i64, i64)> {
    let is_ok = operation.outcome == Outcome::Ok;
    let Value::List(all) = (if is_ok { &operation.output } else { &operation.input }) else {
        panic!()
    };
    let number = |value: &Value| if let Value::Int(number) = value { *number } else { 0 };
    let step = |step: &Value| match step {
        Value::List(parts) => (parts[0] == "w".into(), number(&parts[1]), number(&parts[2])),
        _ => panic!(),
    };
    all.iter().map(step).collect()
}

/// Without the transactions of unknown outcome, which the format cannot express.
pub fn as_text(history: &History) -> String {
    let mut text = String::new();
    for (number, operation) in history.operations.iter().enumerate() {
        let id = match operation.outcome {
            Outcome::Ok => number as i64,
            Outcome::Fail => -1,
            Outcome::Info => continue,
        };
        for (is_write, key, value) in steps(operation) {
            let f = if is_write { 'w' } else { 'r' };
            text += &format!("{f}({key},{value},{},{id})\n", operation.process);
        }
    }
    text
}

#[test]
fn each_store_satisfies_its_level_and_violates_the_next() {
    use Level::*;
    for (store, holds, violated) in [
        (Store::Serial, StrictSerializable, None),
        (Store::Snapshot, StrongSnapshotIsolation, Some(Serializable)),
        (Store::LastWriteWins, Level::StrongSessionCausal, Some(ParallelSnapshotIsolation)),
        (Store::Atomic, ReadAtomic, Some(Causal)),
        (Store::Committed, ReadCommitted, Some(MonotonicAtomicView)),
    ] {
        let timed = simulated(store, 2_000, 10);
        let untimed = format::read(as_text(&timed).as_bytes()).unwrap().history;
        for level in Level::all().filter(|level| holds.implies(*level)) {
            assert_eq!(checked(&timed, level).validity, Validity::Valid, "{store:?} {level}");
            let finding = checked(&untimed, level);
            match level.implies(StrongSnapshotIsolation) {
                true => assert!(finding.summary.contains("no times"), "{finding:?}"),
                false => assert_eq!(finding.validity, Validity::Valid, "{store:?} {level}"),
            }
        }
        for (history, level) in [&timed, &untimed].into_iter().zip(violated.into_iter().cycle()) {
            let finding = checked(history, level);
            let witness = finding.validity.witness().unwrap_or_else(|| panic!("{finding:?}"));
            assert!(witness.operations.len() <= 12, "{store:?}: {}", witness.sentence);
        }
    }
    let retired_keys = generate::long(SEED, Load::BlindRegisters, 5_000);
    assert!(checked(&retired_keys, StrictSerializable).validity.is_valid());
}

/// Replicas that lag keep snapshot isolation only under a version order far from that of the completions.
#[test]
fn snapshot_isolation_of_a_lagging_store_takes_few_steps() {
    let options =
        Options { limits: Limits { steps: 0, ..Limits::default() }, ..Options::default() };
    for seed in 0..4 {
        let shape = Shape { transactions: 5_000, keys: 150, clients: 20 };
        let history =
            stores::history(&mut ChaCha8Rng::seed_from_u64(seed), Store::LastWriteWins, shape);
        let finding = check(&history, Workload::RwRegister, Level::SnapshotIsolation, &options);
        assert_ne!(finding.validity.rank(), 1, "{seed}: {finding:?}");
    }
}

/// Causal consistency from the definition, with the whole transitive closure.
fn is_causal(history: &History, has_sessions: bool) -> bool {
    let all: Vec<_> = history.operations.iter().map(steps).collect();
    let writes = |t: usize| all[t].iter().filter(|step| step.0).map(|step| (step.1, step.2));
    let reads = |t: usize| all[t].iter().filter(|step| !step.0).map(|step| (step.1, step.2));
    let writers: BTreeMap<_, _> =
        (0..all.len()).flat_map(|t| writes(t).map(move |w| (w, t))).collect();
    let process = |t: usize| history.operations[t].process;
    let mut before: Vec<BTreeSet<usize>> = (0..all.len())
        .map(|t| {
            let session = (0..t).rfind(|other| has_sessions && process(*other) == process(t));
            reads(t).filter_map(|read| writers.get(&read).copied()).chain(session).collect()
        })
        .collect();
    let ancestors = |before: &[BTreeSet<usize>], t: usize| {
        let (mut found, mut pending) = (vec![false; all.len()], vec![t]);
        while let Some(next) = pending.pop() {
            pending
                .extend(before[next].iter().filter(|t| !std::mem::replace(&mut found[**t], true)));
        }
        found
    };
    let visible: Vec<Vec<bool>> = (0..all.len()).map(|t| ancestors(&before, t)).collect();
    for (reader, visible) in visible.iter().enumerate() {
        for read in reads(reader) {
            let others = writers.range((read.0, 0)..(read.0 + 1, 0));
            for (_, &other) in others.filter(|(write, t)| **write != read && visible[**t]) {
                let Some(writer) = writers.get(&read) else { return false };
                before[*writer].insert(other);
            }
        }
    }
    (0..all.len()).all(|t| !ancestors(&before, t)[t])
}

/// The histories span several blocks of the causal check, and their times are no useful hint.
#[test]
fn long_causal_histories_agree_with_the_definition() {
    let mut random = ChaCha8Rng::seed_from_u64(SEED);
    let mut counts = [0; 2];
    for _ in 0..8 {
        let shape = Shape { transactions: 1_200, keys: 300, clients: 30 };
        let mut history = stores::history(&mut random, Store::LastWriteWins, shape);
        // One late read returns an old version.
        let mut writes = history.operations.iter().flat_map(steps).filter(|step| step.0);
        let (_, key, value) = writes.nth(random.random_range(0..1_500)).unwrap();
        let stale = Value::list([Value::list(["r".into(), key.into(), value.into()])]);
        let late = history.operations.iter_mut().rfind(|o| !steps(o).iter().any(|s| s.0)).unwrap();
        let Value::List(reads) = &mut late.output else { panic!() };
        let Value::List(stale) = stale else { panic!() };
        reads.retain(|read| !matches!(read, Value::List(parts) if parts[1] == key.into()));
        reads.extend(stale);
        late.input = Value::Nil;
        history.operations.sort_by_key(|operation| operation.process);
        for (number, operation) in (1..).zip(&mut history.operations) {
            (operation.invoke, operation.complete) = (Time(number), Some(Time(number)));
        }
        for (level, has_sessions) in [(Level::Causal, false), (Level::StrongSessionCausal, true)] {
            let (finding, holds) = (checked(&history, level), is_causal(&history, has_sessions));
            assert_eq!(finding.validity.rank(), if holds { 0 } else { 2 }, "{finding:?}");
            counts[usize::from(holds)] += 1;
        }
    }
    assert!(counts[0] >= 2 && counts[1] >= 2, "{counts:?}");
}

#[test]
fn causal_says_that_it_ignores_session_order() {
    let history = notation::history(
        "0 txn [[w a 1]] 0..1
         0 txn [[w b 1]] 2..3
         1 txn [[r b nil] [r a nil]] -> [[r b 1] [r a nil]] 4..5",
    );
    assert_eq!(
        checked(&history, Level::Causal).summary,
        "3 transactions on 2 keys, ignoring session order"
    );
    assert!(checked(&history, Level::StrongSessionReadAtomic).validity.is_valid());
    assert_eq!(
        checked(&history, Level::StrongSessionCausal).validity.witness().unwrap().sentence,
        "Causality violation: T1 precedes T2, because process 0 ran them in that order. T2 precedes \
         T3, because T2 wrote 1 to key b and T3 read it. So T3 must see that T1 wrote 1 to key a, but \
         it read key a in its initial state."
    );
}

/// Causal, but each of the four orders of the writes to x and y has a cycle.
const NO_ORDER: &str = "900 txn [[w x 1] [w p 1]] 9000..9009
     901 txn [[w x 2] [w q 1]] 9000..9009
     902 txn [[w y 1] [w s 1]] 9000..9009
     903 txn [[w y 2] [w t 1]] 9000..9009
     904 txn [[r x 1] [r s 1] [r t 1]] 9000..9009
     905 txn [[r x 2] [r s 1] [r t 1]] 9000..9009
     906 txn [[r y 1] [r p 1] [r q 1]] 9000..9009
     907 txn [[r y 2] [r p 1] [r q 1]] 9000..9009";

#[test]
fn unrelated_keys_do_not_hide_a_violation() {
    let violation = notation::history(NO_ORDER);
    assert!(checked(&violation, Level::Causal).validity.is_valid());
    let mut random = ChaCha8Rng::seed_from_u64(SEED);
    // Without real time, sessions or a useful order, the rest is beyond the search.
    let mut history = simulated(Store::Serial, 1_000, 10);
    for (number, operation) in (1_000..).zip(&mut history.operations) {
        let time = Time(random.random_range(0..8_000));
        (operation.process, operation.invoke, operation.complete) = (number, time, Some(time));
    }
    history.operations.extend(violation.operations);
    history
        .operations
        .extend(notation::history("1 txn [[w z 1]] 0..1 \n 2 txn [[w z 1]] 0..1").operations);
    let finding = checked(&history, Level::Serializable);
    assert_eq!(finding.validity.witness().map(|it| it.operations.len()), Some(8), "{finding:?}");
}

#[test]
fn a_limit_makes_the_result_unknown() {
    let is_over = || true;
    for (limits, store, level, reason) in [
        (
            Limits { is_over: Some(&is_over), ..Limits::default() },
            Store::LastWriteWins,
            Level::Causal,
            "time",
        ),
        (
            Limits { memory_bytes: 0, ..Limits::default() },
            Store::Snapshot,
            Level::SnapshotIsolation,
            "memory",
        ),
    ] {
        let options = Options { limits, ..Options::default() };
        let finding = check(&simulated(store, 500, 10), Workload::RwRegister, level, &options);
        assert!(finding.validity.rank() == 1 && finding.summary.contains(reason), "{finding:?}");
    }
}

#[test]
fn a_table_is_proved_only_if_its_history_is_valid() {
    let mut random = ChaCha8Rng::seed_from_u64(SEED);
    let (mut proved, mut valid) = (0, 0);
    for _ in 0..tier::scaled(3_000) {
        let text = as_text(&generate::history(&mut random, Workload::RwRegister, 6));
        let Ok(reading) = format::read(text.as_bytes()) else { continue };
        let table = Table::parse(text.as_bytes());
        for level in Level::all() {
            let finding = checked(&reading.history, level);
            valid += usize::from(finding.validity.is_valid());
            if let Some(quick) = prove_plume(&table, level, &Limits::default()) {
                assert_eq!(quick, finding, "{text}");
                proved += 1;
            }
        }
    }
    assert!(proved > tier::scaled(5_000) && proved * 10 > valid * 8, "{proved} of {valid}");
}
