//! Compare-and-set mismatches as observations, against the oracle that tries every order.

use rand::{Rng, SeedableRng};
use rand_chacha::ChaCha8Rng;
use splitbrain_checkers::checker::Options;
use splitbrain_checkers::finding::Finding;
use splitbrain_checkers::history::{Function, History, MISMATCH, Operation, Outcome, Value};
use splitbrain_checkers::limits::Limits;
use splitbrain_checkers::{notation, register};

use crate::support::brute_force::is_linearizable_with;
use crate::support::generate;
use crate::tier;

/// Every failure is a mismatch. The check gets no budget for a search.
fn check(mut operations: Vec<Operation>) -> Finding {
    for failed in operations.iter_mut().filter(|it| it.outcome == Outcome::Fail) {
        failed.error = Some(MISMATCH.into());
    }
    let options =
        Options { limits: Limits { steps: 0, ..Limits::default() }, ..Options::default() };
    register::CAS_REGISTER_WITH_MISMATCHES
        .run(&History { operations, ..History::default() }, &options)
}

struct Store {
    /// The share of cas that return a mismatch whatever the value is.
    wrong: f64,
    /// How far an operation extends on each side of its effect, in operations.
    reach: u64,
    /// Whether it writes some values again, nil among them.
    repeats: bool,
}

impl Store {
    fn history(&self, random: &mut ChaCha8Rng, length: u64) -> Vec<Operation> {
        let mut states = vec![Value::Int(-1), Value::Nil];
        let operation = |index: u64| {
            let state = states[states.len() - 1].clone();
            let new = match self.repeats && random.random_bool(0.4) {
                true => states[random.random_range(0..states.len())].clone(),
                false => Value::Int(index as i64),
            };
            let expected = states[states.len() - 1 - usize::from(random.random_bool(0.3))].clone();
            let is_match = expected == state && !random.random_bool(self.wrong);
            let (f, input, applies) = match random.random_range(0..10) {
                0..3 => (Function::Read, Value::Nil, false),
                3..6 => (Function::Write, new.clone(), true),
                _ => (Function::Cas, Value::pair(expected, new.clone()), is_match),
            };
            let outcome = match f {
                _ if random.random_bool(0.15) => Outcome::Info,
                Function::Cas if !applies => Outcome::Fail,
                _ => Outcome::Ok,
            };
            if applies && (outcome == Outcome::Ok || random.random_bool(0.5)) {
                states.push(new);
            }
            let mut slack = || random.random_range(0..=self.reach) * random.random_range(0..2u64);
            let interval = (index + self.reach - slack(), Some(index + self.reach + slack()));
            generate::operation(index, f, (input, state), interval, outcome)
        };
        (0..length).map(operation).collect()
    }
}

#[test]
fn each_mismatch_is_decided_as_by_every_order() {
    let random = &mut ChaCha8Rng::seed_from_u64(1);
    let mut invalid = 0;
    for case in 0..tier::scaled(100_000) {
        let store = Store { wrong: 0.6, reach: random.random_range(1..8), repeats: case % 4 == 0 };
        let operations = store.history(random, 11);
        let is_wrong = |it: &&Operation| {
            it.outcome == Outcome::Fail && !is_linearizable_with(&operations, &[it], &Value::Nil)
        };
        let expected = operations.iter().filter(is_wrong).count();
        let found = check(operations.clone()).violations;
        let is_right = found == expected || (store.repeats && found < expected);
        assert!(is_right, "case {case}: {found} instead of {expected} in {operations:#?}");
        invalid += usize::from(found > 0);
    }
    assert!(
        (tier::scaled(20_000)..tier::scaled(80_000)).contains(&invalid),
        "{invalid} are invalid"
    );
}

#[test]
fn the_option_decides_all_mismatches_together_as_by_every_order() {
    let random = &mut ChaCha8Rng::seed_from_u64(2);
    let options = Options { observe_failed_cas: true, ..Options::default() };
    for case in 0..tier::scaled(30_000) {
        let store = Store { wrong: 0.6, reach: 4, repeats: case % 4 == 0 };
        let mut operations = store.history(random, 10);
        operations.iter_mut().for_each(|it| it.error = Some(MISMATCH.into()));
        let mismatches = Vec::from_iter(operations.iter().filter(|it| it.outcome == Outcome::Fail));
        let expected = is_linearizable_with(&operations, &mismatches, &Value::Nil);
        let found = register::check_key(&operations, &options).validity;
        assert_eq!(found.is_valid(), expected, "case {case}: {operations:#?}");
    }
}

#[test]
fn a_hot_key_with_thousands_of_indeterminate_writes_needs_no_search() {
    let random = &mut ChaCha8Rng::seed_from_u64(3);
    for reach in [2, 200] {
        let correct = Store { wrong: 0.0, reach, repeats: false };
        assert!(check(correct.history(random, 100_000)).validity.is_valid());
        let broken = Store { wrong: 0.1, ..correct };
        assert!(check(broken.history(random, 100_000)).validity.is_invalid());
    }
}

#[test]
fn the_counterexample_says_why_the_value_was_there() {
    let with = |last: &str| {
        let text = format!("0 write 1 0..1 \n 1 cas [1 2] 4..5 fail \n {last}");
        check(notation::history(&text).operations).validity.witness().cloned()
    };
    assert_eq!(with("2 write 3 2.."), None);
    assert_eq!(with("2 delete 2..3"), None);
    for (last, length, reason) in [
        ("2 write 3 6..7", 2, "no other write"),
        ("2 write 3 2.. \n 0 read -> 1 6..7", 3, "r -> 1 by process 0 observed the same value"),
        ("2 cas [1 3] 6.. \n 0 read -> 3 8..9", 4, "by process 2 observed the same value"),
    ] {
        let witness = with(last).unwrap();
        assert!(witness.sentence.contains(reason), "{}", witness.sentence);
        assert_eq!(witness.operations.len(), length);
        assert!(check(witness.operations).validity.is_invalid());
    }
}
