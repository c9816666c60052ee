//! Logs against their definition, with every pair of messages tried, on random histories.

use crate::objects_support::*;
use crate::tier;
use rand::{Rng, SeedableRng};
use rand_chacha::ChaCha8Rng;
use splitbrain_checkers::finding::Validity;
use splitbrain_checkers::history::{Operation, Outcome, Time, Value};
use splitbrain_checkers::log::LOG;

const SEED: u64 = 0x5eed_0080;

fn send(value: Value) -> Value {
    Value::list([Value::list([Value::from("send"), Value::from("x"), value])])
}

fn poll(found: Option<Value>) -> Value {
    Value::list([Value::list([Value::from("poll")].into_iter().chain(found))])
}

/// One log, three clients, and up to a few things gone wrong.
fn operations(random: &mut ChaCha8Rng) -> Vec<Operation> {
    let faults = random.random_range(0..3) * 5;
    let fails = |random: &mut ChaCha8Rng| random.random_range(0..100) < faults;
    let mut log: Vec<i64> = Vec::new();
    let mut positions = std::collections::BTreeMap::new();
    let mut operations = Vec::new();
    for (index, slot) in slots(random, 9, Some(3)).iter().enumerate() {
        if random.random_bool(0.5) {
            let value = index as i64;
            let offset = log.len() as i64;
            let is_kept = slot.takes_effect && !fails(random);
            log.extend(is_kept.then_some(value));
            if fails(random) {
                log.push(value);
            }
            let answer = send(Value::list([Value::Int(offset), Value::Int(value)]));
            operations.push(operation(slot, index, "send", send(Value::Int(value)), answer));
            continue;
        }
        let position: &mut usize = positions.entry(slot.process).or_default();
        if fails(random) {
            *position = random.random_range(0..=log.len());
        }
        let end = log.len().min(*position + random.random_range(1..=4));
        let messages =
            (*position..end).map(|at| Value::list([Value::Int(at as i64), Value::Int(log[at])]));
        let messages = Value::list(messages.collect::<Vec<_>>());
        *position = end.max(*position);
        let found = Value::list([Value::list([Value::from("x"), messages])]);
        operations.push(operation(slot, index, "poll", poll(None), poll(Some(found))));
    }
    operations.sort_by_key(|operation| (operation.invoke, operation.index));
    operations
}

/// Offset, value, and which operation said so.
type Place<'o> = (i64, i64, &'o Operation);

fn pair(value: &Value) -> (i64, i64) {
    match value.as_pair() {
        Some((Value::Int(offset), Value::Int(value))) => (*offset, *value),
        _ => panic!("{value}"),
    }
}

fn inside(value: &Value, path: &[usize]) -> Value {
    path.iter().fold(value.clone(), |value, at| match value {
        Value::List(items) => items[*at].clone(),
        other => panic!("{other}"),
    })
}

/// What acknowledged sends and polls said.
fn places(operations: &[Operation]) -> [Vec<Place<'_>>; 2] {
    let (mut sent, mut polled) = (Vec::new(), Vec::new());
    for operation in operations.iter().filter(|operation| operation.outcome == Outcome::Ok) {
        if operation.f.as_str() == "send" {
            let (offset, value) = pair(&inside(&operation.output, &[0, 2]));
            sent.push((offset, value, operation));
        } else if let Value::List(messages) = inside(&operation.output, &[0, 1, 0, 1]) {
            polled.extend(messages.iter().map(pair).map(|(at, value)| (at, value, operation)));
        }
    }
    [sent, polled]
}

/// When a successful operation completed, or any other began.
fn end(operation: &Operation) -> Time {
    operation.complete.filter(|_| operation.outcome == Outcome::Ok).unwrap_or(operation.invoke)
}

fn empty_polls(operations: &[Operation]) -> impl Iterator<Item = &Operation> {
    let polls = operations.iter().filter(|o| o.f.as_str() == "poll" && o.outcome == Outcome::Ok);
    polls.filter(|poll| inside(&poll.output, &[0, 1, 0, 1]) == Value::list([]))
}

fn is_right(operations: &[Operation]) -> bool {
    let [sent, polled] = places(operations);
    let all: Vec<Place<'_>> = sent.iter().chain(&polled).copied().collect();
    let contradict = |one: &Place<'_>, other: &Place<'_>| (one.0 == other.0) != (one.1 == other.1);
    let was_sent = |value: i64| {
        operations
            .iter()
            .filter(|o| o.f.as_str() == "send" && o.outcome != Outcome::Fail)
            .any(|o| inside(&o.input, &[0, 2]) == Value::Int(value))
    };
    let is_open = |o: &&Operation| o.f.as_str() == "poll" && o.outcome != Outcome::Ok;
    let when = |operation: &Operation| (operation.invoke, operation.index);
    // What one client polled next.
    let follows = |one: &Place<'_>, other: &Place<'_>| {
        let moved = operations.iter().filter(is_open).any(|o| {
            o.process == one.2.process && when(one.2) <= when(o) && when(o) <= when(other.2)
        });
        one.2.process == other.2.process && !moved
    };
    let steps = polled.iter().enumerate().filter_map(|(at, one)| {
        let next = polled[at + 1..].iter().find(|other| other.2.process == one.2.process)?;
        follows(one, next).then_some((one.0, next.0))
    });
    let steps: Vec<(i64, i64)> = steps.collect();
    let skips = |offset: i64| steps.iter().any(|(one, next)| *one < offset && offset < *next);
    let has_open = operations.iter().any(|o| is_open(&o));
    let is_lost = |(offset, value, _): &Place<'_>| {
        let is_behind = polled.iter().any(|other| other.0 > *offset);
        !polled.iter().any(|other| other.1 == *value) && is_behind && !has_open
    };
    let is_early = |(_, value, poll): &Place<'_>| {
        let sends = |o: &&Operation| o.input == send(Value::Int(*value));
        operations.iter().filter(sends).any(|o| poll.complete.is_some_and(|end| end < o.invoke))
    };
    // The last offset that the client of a poll is known to have reached.
    let position = |poll: &Operation| {
        let own = |one: &&Place<'_>| one.2.process == poll.process && when(one.2) < when(poll);
        let last = polled.iter().rfind(own).filter(|last| follows(last, &(0, 0, poll)));
        last.map(|last| last.0)
    };
    let is_missing = |(offset, value, _): &Place<'_>| {
        let last_send = operations.iter().filter(|o| o.f.as_str() == "send").map(end).max();
        !polled.iter().any(|other| other.1 == *value)
            && empty_polls(operations).any(|poll| {
                Some(poll.invoke) > last_send
                    && position(poll).is_some_and(|position| position < *offset)
            })
    };
    !polled.iter().any(is_early)
        && !sent.iter().any(is_missing)
        && !all.iter().any(|one| all.iter().any(|other| contradict(one, other)))
        && polled.iter().all(|(_, value, _)| was_sent(*value))
        && !steps.iter().any(|(one, next)| next <= one)
        && !all.iter().any(|(offset, ..)| skips(*offset))
        && !sent.iter().any(|one| {
            sent.iter().any(|other| {
                let is_later = one.2.process == other.2.process && one.2.invoke < other.2.invoke;
                is_later && other.0 < one.0
            })
        })
        && !sent.iter().any(is_lost)
}

#[test]
fn logs_agree_with_every_pair_of_messages() {
    let mut random = ChaCha8Rng::seed_from_u64(SEED);
    let mut split = Split::default();
    for case in 0..tier::scaled(100_000) {
        let operations = operations(&mut random);
        let truth = is_right(&operations);
        let validity = check(&LOG, &operations);
        // Either no poll returned a message, or an empty poll followed a message that was never polled.
        if matches!(validity, Validity::Unknown { .. }) {
            let [sent, polled] = places(&operations);
            let is_doubtful = |(_, value, send): &Place<'_>| {
                !polled.iter().any(|other| other.1 == *value)
                    && empty_polls(&operations).any(|poll| poll.invoke > end(send))
            };
            assert!(
                truth && (polled.is_empty() || sent.iter().any(is_doubtful)),
                "case {case}{}",
                show(&operations)
            );
            continue;
        }
        assert_agrees(&validity, truth, &operations, case);
        split.count(truth);
    }
    split.assert_balanced("logs");
}
