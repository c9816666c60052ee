//! Witnesses of anomalies among transactions: each proves what it says by itself, and nothing
//! with any transaction left out.

use std::collections::BTreeSet;

use crate::tier;
use crate::transactions_support::generate;
use crate::transactions_support::oracle::{MOST, Oracle};
use crate::transactions_support::stores::{self, Shape, Store};
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;
use splitbrain_checkers::checker::Options;
use splitbrain_checkers::finding::{Relation, Witness};
use splitbrain_checkers::history::{Operation, Outcome, Value};
use splitbrain_checkers::transactions::{Level, Workload, check};

const SEED: u64 = 0x5eed_0006;

fn micros(value: &Value) -> &[Value] {
    match value {
        Value::List(forms) => forms,
        _ => &[],
    }
}

fn parts(form: &Value) -> (&str, &Value, &Value) {
    match micros(form) {
        [Value::Text(f), key, value] => (f, key, value),
        _ => panic!("no micro-operation: {form}"),
    }
}

/// These transactions alone: what others wrote is struck from what they read.
fn alone(all: &[Operation], kept: &[Operation], workload: Workload) -> Vec<Operation> {
    let inside: BTreeSet<u64> = kept.iter().map(|operation| operation.index).collect();
    let removed: BTreeSet<(&Value, &Value)> = all
        .iter()
        .filter(|operation| !inside.contains(&operation.index))
        .flat_map(|operation| micros(&operation.input))
        .map(parts)
        .filter(|(f, ..)| *f != "r")
        .map(|(_, key, value)| (key, value))
        .collect();
    let strike = |operation: &Operation| {
        let mut output = Vec::new();
        for (f, key, value) in micros(&operation.output).iter().map(parts) {
            let value = match value {
                Value::List(list) if workload == Workload::ListAppend => {
                    let left = list.iter().filter(|element| !removed.contains(&(key, *element)));
                    Value::List(left.cloned().collect())
                }
                value if removed.contains(&(key, value)) => continue,
                value => value.clone(),
            };
            output.push(Value::list([f.into(), key.clone(), value]));
        }
        let output =
            if operation.outcome == Outcome::Ok { Value::List(output.into()) } else { Value::Nil };
        let input =
            if operation.outcome == Outcome::Ok { Value::Nil } else { operation.input.clone() };
        Operation { input, output, ..operation.clone() }
    };
    kept.iter().map(strike).collect()
}

/// Asserts that a counterexample violates the level, and that no part of it does.
fn assert_proves(all: &[Operation], witness: &Witness, workload: Workload, model: Level) {
    let context = || {
        let shown: Vec<String> = all.iter().map(ToString::to_string).collect();
        let kept: Vec<String> = witness.operations.iter().map(ToString::to_string).collect();
        format!("{model}: {}\n{}\nof\n{}", witness.sentence, kept.join("\n"), shown.join("\n"))
    };
    let operations = &witness.operations;
    let all_kept = alone(all, operations, workload);
    assert!(!Oracle::new(&all_kept, workload).allows(model), "{}", context());
    for left_out in 0..operations.len() {
        let mut rest = operations.clone();
        rest.remove(left_out);
        let rest = alone(all, &rest, workload);
        assert!(Oracle::new(&rest, workload).allows(model), "without {left_out}: {}", context());
    }
    assert!(operations.is_sorted_by_key(|operation| operation.invoke), "{}", context());
    for arrow in &witness.arrows {
        let (from, to) = (&operations[arrow.from], &operations[arrow.to]);
        match arrow.relation {
            Relation::RealTime => assert!(from.complete.unwrap() < to.invoke, "{}", context()),
            Relation::ProcessOrder => assert_eq!(from.process, to.process, "{}", context()),
            Relation::ReadsFrom | Relation::Overwrites => {
                assert!(writes(from), "{}", context());
            }
            Relation::ReadBefore => assert!(writes(to), "{}", context()),
        }
    }
    for name in 1..=operations.len() {
        assert!(witness.sentence.contains(&format!("T{name}")), "{}", context());
    }
}

fn writes(operation: &Operation) -> bool {
    micros(&operation.input).iter().map(parts).any(|(f, ..)| f != "r")
}

fn witnesses(workload: Workload, seed: u64) {
    let mut random = ChaCha8Rng::seed_from_u64(seed);
    let mut sizes = [0; MOST + 1];
    let models = [
        Level::ReadCommitted,
        Level::Causal,
        Level::ParallelSnapshotIsolation,
        Level::SnapshotIsolation,
        Level::Serializable,
        Level::StrictSerializable,
    ];
    let sessions = [Level::StrongSessionReadAtomic, Level::StrongSessionCausal];
    for case in 0..tier::scaled(6_000) {
        let history = if workload == Workload::RwRegister && case % 4 == 0 {
            let shape = Shape { transactions: MOST, keys: 4, clients: 4 };
            stores::history(&mut random, Store::ALL[case / 4 % Store::ALL.len()], shape)
        } else {
            generate::history(&mut random, workload, MOST)
        };
        for level in models.into_iter().chain(sessions) {
            let finding = check(&history, workload, level, &Options::default());
            if let Some(witness) = finding.validity.witness() {
                sizes[witness.operations.len()] += 1;
                assert_proves(&history.operations, witness, workload, level);
            }
        }
    }
    println!("witnesses by size: {sizes:?}");
    assert!(
        sizes[1] > tier::scaled(100)
            && sizes[2] > tier::scaled(1_000)
            && sizes[3] > tier::scaled(100),
        "{sizes:?}"
    );
}

#[test]
fn witnesses_of_lists_are_smallest_proofs() {
    witnesses(Workload::ListAppend, SEED);
}

#[test]
fn witnesses_of_registers_are_smallest_proofs() {
    witnesses(Workload::RwRegister, SEED + 1);
}
