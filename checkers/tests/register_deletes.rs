//! Registers with deletes, against the oracle that tries every order and against the general search.

use rand::{Rng, SeedableRng};
use rand_chacha::ChaCha8Rng;
use splitbrain_checkers::checker::Options;
use splitbrain_checkers::history::{Function, History, Operation, Outcome, Value};
use splitbrain_checkers::limits::Limits;
use splitbrain_checkers::{notation, register, registry};

use crate::support::brute_force::is_linearizable;
use crate::support::generate;
use crate::tier;

/// A correct history, except that some reads return nil. No cas expects nil.
fn history(random: &mut ChaCha8Rng, count: u64, initial: &Value, wrong: f64) -> Vec<Operation> {
    let (mut state, reach) = (initial.clone(), random.random_range(1..8));
    let operation = |index: u64| {
        let fresh = Value::Int(index as i64);
        let (f, input, next) = match random.random_range(0..10) {
            0..2 => (Function::DELETE, Value::Nil, Value::Nil),
            2 if state != Value::Nil => {
                (Function::Cas, Value::pair(state.clone(), fresh.clone()), fresh)
            }
            2..5 => (Function::Write, fresh.clone(), fresh),
            _ => (Function::Read, Value::Nil, state.clone()),
        };
        let outcome = if random.random_bool(0.1) { Outcome::Info } else { Outcome::Ok };
        if outcome == Outcome::Ok || random.random_bool(0.5) {
            state = next;
        }
        let output = if random.random_bool(wrong) { Value::Nil } else { state.clone() };
        let [before, after] = [(); 2]
            .map(|()| if random.random_bool(0.5) { random.random_range(0..=reach) } else { 0 });
        let interval = (index + reach - before, Some(index + reach + after));
        generate::operation(index, f, (input, output), interval, outcome)
    };
    (0..count).map(operation).collect()
}

/// Compares `truth` with the check, which gets no budget for a search.
fn compare(cases: usize, length: u64, wrong: f64, truth: fn(&[Operation], Value) -> bool) {
    let random = &mut ChaCha8Rng::seed_from_u64(length);
    let mut valid = 0;
    for case in 0..cases {
        let initial = if case % 4 == 0 { Value::Int(-1) } else { Value::Nil };
        let operations = history(random, length, &initial, wrong);
        let expected = truth(&operations, initial.clone());
        let limits = Limits { steps: 0, ..Limits::default() };
        let options = Options { initial, limits, ..Options::default() };
        let found = register::check_key(&operations, &options).validity;
        let found = (found.is_valid(), found.is_invalid());
        assert_eq!(found, (expected, !expected), "case {case}: {operations:#?}");
        valid += usize::from(expected);
    }
    assert!((cases / 10..cases * 9 / 10).contains(&valid), "{valid} of {cases} are valid");
}

#[test]
fn short_histories_are_decided_without_a_search_as_by_every_order() {
    compare(tier::scaled(100_000), 9, 0.6, |operations, initial| {
        is_linearizable(operations, &initial)
    });
}

#[test]
fn long_histories_are_decided_without_a_search_as_by_the_search() {
    compare(tier::scaled(10_000), 60, 0.2, |operations, initial| {
        let options = Options { initial, ..Options::default() };
        register::repeated::check(operations, &options).is_valid()
    });
}

#[test]
fn every_model_takes_a_delete_as_a_write_of_nil() {
    let random = &mut ChaCha8Rng::seed_from_u64(1);
    for case in 0..tier::scaled(1_000) {
        let mut writes = generate::chaos(random, 8, true);
        writes.sort_by_key(|operation| operation.invoke);
        let mut deletes = writes.clone();
        for (write, delete) in writes.iter_mut().zip(&mut deletes) {
            if write.f == Function::Write && random.random_bool(0.5) {
                write.input = Value::Nil;
                *delete = Operation { f: Function::DELETE, ..write.clone() };
            }
        }
        assert_eq!(register::check(&deletes).is_valid(), is_linearizable(&deletes, &Value::Nil));
        let both = [writes, deletes].map(|operations| History { operations, ..History::default() });
        for checker in registry::CHECKERS.iter().filter(|it| it.functions.contains(&"cas")) {
            assert!(checker.functions.contains(&"delete"), "{}", checker.name);
            let [expected, found] = both.each_ref().map(|history| {
                std::mem::discriminant(&checker.run(history, &Options::default()).validity)
            });
            assert_eq!(found, expected, "case {case}: {}", checker.name);
        }
    }
}

#[test]
fn a_delete_with_a_value_is_unknown() {
    let history = notation::history("0 write 1 0..1 \n 0 delete 2 2..3 \n 0 read -> 1 4..5");
    let validity = register::check(&history.operations);
    assert!(!validity.is_valid() && !validity.is_invalid(), "{validity:?}");
}

/// Without its misses, a cache is a register.
#[test]
fn a_cache_may_miss_but_returns_no_old_value() {
    let (random, mut violations) = (&mut ChaCha8Rng::seed_from_u64(1), 0);
    for case in 0..tier::scaled(20_000) {
        let mut operations = history(random, 8, &Value::Nil, 0.3);
        let is_hit = |it: &Operation| it.f == Function::Read && it.output != Value::Nil;
        if let Some(read) = operations.iter_mut().rfind(|it| is_hit(it) && case % 2 == 1) {
            read.output = Value::Int(random.random_range(0..8));
        }
        let others = operations.iter().filter(|it| it.f != Function::Read || is_hit(it));
        let holds = is_linearizable(&Vec::from_iter(others.cloned()), &Value::Nil);
        let finding =
            register::CACHE.run(&History { operations, ..History::default() }, &Options::default());
        assert!(finding.validity.is_invalid() != holds && (holds || case % 2 == 1), "case {case}");
        violations += usize::from(!holds);
    }
    assert!(violations > tier::scaled(1_000));
    let only_misses = notation::history("0 write@x 1 0..10\n0 read@x -> nil 20..30");
    assert_eq!(register::CACHE.run(&only_misses, &Options::default()).validity.rank(), 1);
}
