//! What only has to be right in the end, or in one order, against its definition on random
//! histories: comments, eventual sets and counters, many growing keys, logs.

use std::collections::BTreeSet;

use crate::objects_support::*;
use crate::tier;
use rand::{Rng, SeedableRng};
use rand_chacha::ChaCha8Rng;
use splitbrain_checkers::counter::EVENTUAL_COUNTER;
use splitbrain_checkers::finding::Validity;
use splitbrain_checkers::history::{Operation, Outcome, Value};
use splitbrain_checkers::monotonic::MONOTONIC;
use splitbrain_checkers::set::{COMMENTS, EVENTUAL_SET};

const SEED: u64 = 0x5eed_0070;

fn integer(value: &Value) -> i64 {
    match value {
        Value::Int(value) => *value,
        _ => panic!("{value}"),
    }
}

fn members(read: &Operation) -> BTreeSet<i64> {
    match &read.output {
        Value::List(items) => items.iter().map(integer).collect(),
        _ => panic!("{read}"),
    }
}

/// A set that grows by `f`; reads may lack something.
fn growing_set(random: &mut ChaCha8Rng, f: &str) -> Vec<Operation> {
    let mut written: Vec<i64> = Vec::new();
    let lies = random.random_bool(0.95);
    let mut operations = Vec::new();
    for (index, slot) in slots(random, 9, None).iter().enumerate() {
        if random.random_bool(0.6) {
            let element = index as i64;
            operations.push(operation(slot, index, f, Value::Int(element), Value::Int(element)));
            written.extend(slot.takes_effect.then_some(element));
            continue;
        }
        let mut found = written.clone();
        if lies && !found.is_empty() {
            found.remove(random.random_range(0..found.len().min(2)));
        }
        if lies && random.random_bool(0.05) {
            found.push(random.random_range(0..9));
        }
        operations.push(operation(slot, index, "read", Value::Nil, list(found)));
    }
    operations
}

/// By operation that did not fail, with its interval: those that read, and the others.
fn split(operations: &[Operation]) -> [Vec<(&Operation, Job)>; 2] {
    let all = operations.iter().filter(|o| o.outcome != Outcome::Fail).map(|o| (o, job(o)));
    let (reads, writes): (Vec<_>, Vec<_>) = all.partition(|(o, _)| o.f.as_str() == "read");
    [reads.into_iter().filter(|(_, read)| read.must).collect(), writes]
}

fn has_unexpected(operations: &[Operation]) -> bool {
    let [reads, writes] = split(operations);
    reads.iter().any(|(o, read)| {
        members(o).iter().any(|element| {
            !writes.iter().any(|(w, job)| integer(&w.input) == *element && job.start <= read.finish)
        })
    })
}

fn is_torn(operations: &[Operation]) -> bool {
    let [reads, writes] = split(operations);
    has_unexpected(operations)
        || reads.iter().any(|(read, _)| {
            let has = |write: &Operation| members(read).contains(&integer(&write.input));
            writes.iter().any(|(later, second)| {
                writes.iter().any(|(earlier, first)| {
                    first.finish < second.start && has(later) && !has(earlier)
                })
            })
        })
}

#[test]
fn comments_agree_with_every_pair_of_writes() {
    let mut random = ChaCha8Rng::seed_from_u64(SEED);
    let mut found = Split::default();
    for case in 0..tier::scaled(100_000) {
        let operations = growing_set(&mut random, "write");
        let truth = !is_torn(&operations);
        let validity = check(&COMMENTS, &operations);
        assert_agrees(&validity, truth, &operations, case);
        found.count(truth);
        if let Validity::Invalid { witness } = validity {
            assert!(is_torn(&only(&operations, &kept(&witness.operations))), "{witness:#?}");
            assert!(witness.operations.len() <= 3, "{witness:#?}");
        }
    }
    found.assert_balanced("comments");
}

fn kept(operations: &[Operation]) -> Vec<u64> {
    operations.iter().map(|operation| operation.index).collect()
}

/// The acknowledged reads that began after all else; each has a client of its own.
fn final_reads(operations: &[Operation]) -> Vec<(&Operation, Job)> {
    let [mut reads, writes] = split(operations);
    reads.retain(|(_, read)| {
        writes.iter().all(|(_, write)| {
            write.start <= read.start && (!write.must || write.finish <= read.start)
        })
    });
    reads
}

#[test]
fn an_eventual_set_agrees_with_its_definition() {
    let mut random = ChaCha8Rng::seed_from_u64(SEED + 1);
    let mut found = Split::default();
    for case in 0..tier::scaled(100_000) {
        let operations = growing_set(&mut random, "broadcast");
        let [_, writes] = split(&operations);
        let is_lost = final_reads(&operations).iter().any(|(o, read)| {
            writes.iter().any(|(write, job)| {
                job.must && job.finish < read.start && !members(o).contains(&integer(&write.input))
            })
        });
        let truth = !is_lost && !has_unexpected(&operations);
        assert_agrees(&check(&EVENTUAL_SET, &operations), truth, &operations, case);
        found.count(truth);
    }
    found.assert_balanced("an eventual set");
}

#[test]
fn an_eventual_counter_agrees_with_every_sum() {
    let mut random = ChaCha8Rng::seed_from_u64(SEED + 2);
    let mut found = Split::default();
    for case in 0..tier::scaled(100_000) {
        let mut state = 0;
        let mut operations = Vec::new();
        for (index, slot) in slots(&mut random, 8, None).iter().enumerate() {
            if random.random_bool(0.5) {
                let value = state + if random.random_bool(0.7) { 1 } else { 0 };
                operations.push(operation(slot, index, "read", Value::Nil, Value::Int(value)));
            } else {
                let delta = [3, -2, 5][random.random_range(0..3)];
                state += if slot.takes_effect { delta } else { 0 };
                operations.push(operation(slot, index, "add", Value::Int(delta), Value::Nil));
            }
        }
        let [_, adds] = split(&operations);
        let is_sum = |(read, job): &(&Operation, Job)| {
            (0..1_u32 << adds.len()).any(|set| {
                let chosen = |i: usize| set & 1 << i != 0;
                let fits = (0..adds.len()).all(|i| chosen(i) || adds[i].1.finish >= job.start);
                let sum = (0..adds.len()).filter(|i| chosen(*i)).map(|i| integer(&adds[i].0.input));
                fits && sum.sum::<i64>() == integer(&read.output)
            })
        };
        let truth = final_reads(&operations).iter().all(is_sum);
        assert_agrees(&check(&EVENTUAL_COUNTER, &operations), truth, &operations, case);
        found.count(truth);
    }
    found.assert_balanced("an eventual counter");
}

#[test]
fn many_growing_keys_agree_with_every_order() {
    let mut random = ChaCha8Rng::seed_from_u64(SEED + 3);
    let mut found = Split::default();
    for case in 0..tier::scaled(100_000) {
        let mut state = [0_i64; 3];
        let lies = random.random_bool(0.6);
        let mut operations = Vec::new();
        for (index, slot) in slots(&mut random, 7, None).iter().enumerate() {
            state[random.random_range(0..3)] += 1;
            let pairs = (0..3).filter(|_| random.random_bool(0.7)).collect::<Vec<usize>>();
            let value = pairs.into_iter().map(|key| {
                let back = if lies { random.random_range(0..=1) } else { 0 };
                Value::list([Value::Int(key as i64), Value::Int(state[key] - back)])
            });
            let value = Value::list(value.collect::<Vec<_>>());
            operations.push(operation(slot, index, "read", Value::Nil, value));
        }
        let can_grow = |operations: &[Operation]| {
            let sure: Vec<&Operation> =
                operations.iter().filter(|o| o.outcome == Outcome::Ok).collect();
            let jobs: Vec<Job> = sure.iter().map(|operation| job(operation)).collect();
            has_order(&jobs, &[i64::MIN; 3], &|job, state: &[i64; 3]| {
                let Value::List(pairs) = &sure[job].output else { return None };
                let mut next = *state;
                for pair in pairs {
                    let (key, value) = pair.as_pair()?;
                    let known = &mut next[integer(key) as usize];
                    if integer(value) < *known {
                        return None;
                    }
                    *known = integer(value);
                }
                Some(next)
            })
        };
        let truth = can_grow(&operations);
        let validity = check(&MONOTONIC, &operations);
        assert_agrees(&validity, truth, &operations, case);
        found.count(truth);
        if let Validity::Invalid { witness } = validity {
            assert_smallest(&operations, &witness, &|kept| !can_grow(&only(&operations, kept)));
        }
    }
    found.assert_balanced("many growing keys");
}
