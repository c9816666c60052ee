//! The checkers that can be selected by name. To add one, write its module and list it here.

use crate::checker::Checker;
use crate::queue::{self, total};
use crate::{
    bank, counter, echo, invariants, ladder, lock, log, long_fork, monotonic, priority_queue,
    register, search, set, stack, staleness, stock, text, transactions, unique_ids, versioned,
    watch,
};

/// In the order in which they are listed. Not a constant: each crate that uses one compiles again
/// whatever it points to.
pub static CHECKERS: &[Checker] = &[
    register::REGISTER,
    register::CAS_REGISTER,
    queue::FIFO_QUEUE,
    total::TOTAL_QUEUE,
    total::AT_LEAST_ONCE,
    total::AT_MOST_ONCE,
    stack::STACK,
    priority_queue::PRIORITY_QUEUE,
    set::SET,
    set::EVENTUAL_SET,
    set::SET_FULL,
    set::LINEARIZABLE_SET,
    set::COMMENTS,
    counter::COUNTER,
    counter::EVENTUAL_COUNTER,
    lock::LOCK,
    lock::MUTEX,
    unique_ids::UNIQUE_IDS,
    echo::ECHO,
    stock::STOCK,
    bank::BANK,
    invariants::INVARIANTS,
    long_fork::LONG_FORK,
    monotonic::MONOTONIC,
    monotonic::MONOTONIC_PROCESS,
    log::LOG,
    watch::WATCH,
    text::TEXT,
    search::REENTRANT_MUTEX,
    search::SEMAPHORE,
    search::MULTI_REGISTER,
    versioned::VERSIONED_KV,
    search::APPEND_STRING,
    search::COUNTER,
    transactions::LIST_APPEND,
    transactions::RW_REGISTER,
    ladder::LADDER,
    ladder::SEQUENTIAL,
    ladder::CAUSAL_CONVERGENCE,
    ladder::CAUSAL,
    ladder::CAUSAL_MEMORY,
    ladder::PRAM,
    ladder::WRITES_FOLLOW_READS,
    ladder::MONOTONIC_WRITES,
    ladder::MONOTONIC_READS,
    ladder::READ_YOUR_WRITES,
    ladder::EVENTUAL,
    staleness::STALENESS,
    register::CACHE,
];

/// The checker of that name.
pub fn find(name: &str) -> Option<&'static Checker> {
    CHECKERS.iter().find(|checker| checker.name == name)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_are_unique_and_said_in_kebab_case() {
        for (position, checker) in CHECKERS.iter().enumerate() {
            let name = checker.name;
            assert!(name.chars().all(|c| c == '-' || c.is_ascii_lowercase()), "{name}");
            assert!(CHECKERS[..position].iter().all(|other| other.name != name), "{name}");
            assert!(!checker.functions.is_empty(), "{name}");
        }
    }

    #[test]
    fn an_empty_history_is_never_valid() {
        for checker in CHECKERS {
            let finding = checker.run(&Default::default(), &Default::default());
            assert_eq!(finding.validity.rank(), 1, "{}: {finding:?}", checker.name);
        }
    }
}
