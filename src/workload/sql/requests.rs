//! Generates the operations of a program: which transaction or invariant, with which parameters.

use std::sync::Arc;
use std::sync::atomic::{AtomicI64, Ordering};

use rand::seq::IndexedRandom;
use rand::{Rng, RngCore};
use splitbrain_checkers::availability::Class;
use splitbrain_checkers::history::{Function, Value};
use splitbrain_checkers::invariants::{FINAL, INVARIANT, TRANSACTION};
use splitbrain_targets::driver::Request;

use super::program::{Program, Transaction};
use super::script::{Generator, Parameter};
use crate::workload::RequestSource;

/// The first `unique` value, above the identifiers that `setup` is likely to insert.
const FIRST_UNIQUE: i64 = 1_000_000;
const CHECKED: &str = "the plan has an invariant and a transaction with a positive weight";

pub struct Requests {
    program: Arc<Program>,
    next_unique: AtomicI64,
    is_read_only: bool,
}

impl Requests {
    pub fn new(program: Arc<Program>) -> Requests {
        Requests { program, next_unique: FIRST_UNIQUE.into(), is_read_only: false }
    }

    /// Only invariants. The warm-up shares the tables and is not recorded, so it must not change them.
    pub fn read_only(self) -> Requests {
        Requests { is_read_only: true, ..self }
    }

    /// `[[name value] ...]`.
    pub(super) fn parameters(&self, transaction: &Transaction, random: &mut dyn RngCore) -> Value {
        Value::list(transaction.parameters.iter().map(|it| self.draw(it, random)))
    }

    fn draw(
        &self,
        Parameter { name, generator, .. }: &Parameter,
        random: &mut dyn RngCore,
    ) -> Value {
        let value = match generator {
            Generator::Range(least, most) => Value::Int(random.random_range(*least..=*most)),
            Generator::OneOf(values) => values.choose(random).cloned().unwrap_or_default(),
            Generator::Unique => Value::Int(self.next_unique.fetch_add(1, Ordering::Relaxed)),
            Generator::Uuid => uuid(random.random()).as_str().into(),
        };
        Value::pair(name.as_str().into(), value)
    }

    fn choose(&self, random: &mut dyn RngCore) -> &Transaction {
        self.program.transactions.choose_weighted(random, |it| u64::from(it.weight)).expect(CHECKED)
    }
}

impl RequestSource for Requests {
    /// A transaction or an invariant, as `f` says.
    fn next(&self, f: &Function, random: &mut dyn RngCore) -> Request {
        let invariants = &self.program.invariants;
        if f.as_str() == INVARIANT || self.is_read_only {
            // A final check goes to a writable server, so it opens the connections of transactions.
            let input = if f.as_str() == INVARIANT { Value::Nil } else { FINAL.into() };
            return request(INVARIANT, &invariants.choose(random).expect(CHECKED).0, input);
        }
        let transaction = self.choose(random);
        request(TRANSACTION, &transaction.name, self.parameters(transaction, random))
    }

    /// The transaction of this name.
    fn write_to(&self, name: &str, random: &mut dyn RngCore) -> Option<Request> {
        let transaction = self.program.transactions.iter().find(|it| it.name == name)?;
        Some(request(TRANSACTION, name, self.parameters(transaction, random)))
    }

    /// Mostly the same transaction. It gets the values of the parameters that both declare alike, except
    /// for unique ones.
    fn partner(&self, of: &Request, random: &mut dyn RngCore) -> Option<Request> {
        let (TRANSACTION, Value::List(values)) = (of.f.as_str(), &of.value) else { return None };
        let first = self.program.transactions.iter().find(|it| it.name == *of.key)?;
        let second = if random.random() { first } else { self.choose(random) };
        let mut shared = Vec::from_iter(first.parameters.iter().zip(values.iter()));
        shared.retain(|(it, _)| {
            second.parameters.contains(it)
                && matches!(it.generator, Generator::Range(..) | Generator::OneOf(_))
        });
        // Write skew needs transactions that read the same rows and change different ones.
        if !shared.is_empty() && random.random_ratio(1, if shared.len() > 1 { 2 } else { 4 }) {
            shared.swap_remove(random.random_range(0..shared.len()));
        }
        let values = second.parameters.iter().map(|parameter| {
            let equal = shared.iter().find(|(it, _)| *it == parameter);
            equal.map_or_else(|| self.draw(parameter, random), |(_, value)| (*value).clone())
        });
        Some(request(TRANSACTION, &second.name, Value::list(values)))
    }

    /// The final check of each invariant.
    fn final_reads(&self) -> Vec<Request> {
        let invariants = self.program.invariants.iter();
        invariants.map(|(name, _)| request(INVARIANT, name, FINAL.into())).collect()
    }

    fn probe(&self, class: Class, random: &mut dyn RngCore) -> Request {
        super::probe::request(class, random)
    }
}

fn request(f: &str, name: &str, value: Value) -> Request {
    Request { f: Function::from_name(f), key: name.into(), value }
}

/// A version 4 UUID.
fn uuid(bits: u128) -> String {
    let hex = format!("{bits:032x}");
    format!("{}-{}-4{}-8{}-{}", &hex[..8], &hex[8..12], &hex[13..16], &hex[17..20], &hex[20..])
}
