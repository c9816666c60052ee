//! A check that can be asked for by name, and what it takes for granted.

use crate::clock::Clock;
use crate::finding::Finding;
use crate::history::{History, Operation, Value};
use crate::keys::{self, KeyResult};
use crate::limits::Limits;
use crate::transactions::Level;
use crate::{convergence, ladder, register, ties, versioned};

/// What a check takes for granted. One for all checkers: each looks at what concerns it.
#[derive(Debug, Clone, Default)]
pub struct Options<'o> {
    /// What a register (or each account, lock, ...) held before the first operation; nil is the
    /// object's natural beginning: no value, empty, zero, free.
    pub initial: Value,
    /// Whether a compare-and-set that was refused proves that the value differed. Not every
    /// system means it that strictly.
    pub observe_failed_cas: bool,
    /// Whether a bank allows an account below zero.
    pub negative_balances: bool,
    /// The isolation level to check transactions against. The default is serializable.
    pub isolation: Option<Level>,
    /// What the times are; only for the sentences.
    pub clock: Clock,
    pub limits: Limits<'o>,
    /// Whether a search may report the operations near a violation, and save the time for a minimal counterexample.
    pub accepts_excerpt: bool,
}

/// How a check looks at a history.
#[derive(Debug, Clone, Copy)]
pub enum Scope {
    /// Each key alone, so the caller may check several in parallel (see [`keys`]).
    Key(fn(&[&Operation], &Options<'_>) -> KeyResult),
    /// All operations together.
    Whole(fn(&History, &Options<'_>) -> Finding),
}

/// One checker, as the [registry](crate::registry) has it.
#[derive(Debug, Clone, Copy)]
pub struct Checker {
    /// As `--model` has it: `cas-register`.
    pub name: &'static str,
    /// What the finding is called: `linearizable`.
    pub check: &'static str,
    /// One line: what is promised, and what the check costs.
    pub about: &'static str,
    /// The functions that it knows; a history with any other is refused. Reads of a node's own
    /// copy (`replica-read`) are always accepted, and only `eventual` and `ladder` check them.
    pub functions: &'static [&'static str],
    pub scope: Scope,
}

impl Checker {
    /// The variant for a history without its run. It includes what a run adds to this checker: the
    /// compare-and-set mismatches, and for the ladder the final reads of the replicas.
    pub fn standalone(&self) -> &Checker {
        let variants = [&register::CAS_REGISTER_WITH_MISMATCHES, &ladder::STANDALONE_LADDER];
        variants.into_iter().find(|variant| variant.name == self.name).unwrap_or(self)
    }

    /// The checker that decides this history: [`versioned`] for a register whose operations have
    /// versions, the comparison of the replicas for `eventual` if it has their final reads, and otherwise this one.
    pub fn for_history(&self, history: &History) -> &Checker {
        if self.name == ladder::EVENTUAL.name && convergence::eventual::has_final_reads(history) {
            return &convergence::eventual::EVENTUAL_REPLICAS;
        }
        let is_register =
            [register::REGISTER.name, register::CAS_REGISTER.name].contains(&self.name);
        let has_versions = history.operations.first().is_some_and(versioned::is_request);
        if is_register && has_versions { &versioned::VERSIONED_KV } else { self }
    }

    /// Checks the whole history on this thread.
    pub fn run(&self, history: &History, options: &Options<'_>) -> Finding {
        self.in_process_order(history, options, &|history, options| match self
            .for_history(history)
            .scope
        {
            Scope::Whole(check) => check(history, options),
            Scope::Key(check_key) => {
                keys::check_each(self.check, history, |operations| check_key(operations, options))
            }
        })
    }

    /// Calls `check`, which runs this checker's [`Scope`], so that each process keeps its order in the history's
    /// [ties](crate::ties). Without ties, that is one call. The result is unknown if the search for an order reaches
    /// its limit of steps or the time limit of `options`.
    pub fn in_process_order(
        &self,
        history: &History,
        options: &Options<'_>,
        check: &dyn Fn(&History, &Options<'_>) -> Finding,
    ) -> Finding {
        match ladder::has_checker(self) {
            true => check(history, options),
            false => ties::decide(history, options, check),
        }
    }
}
