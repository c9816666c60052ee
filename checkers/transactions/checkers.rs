//! The isolation checks as [`Checker`]s.

use super::level::Level::{self, StrongSessionCausal, StrongSessionReadAtomic};
use super::model::Model;
use super::verdict::Workload::{self, ListAppend, RwRegister};
use super::verdict::check;
use crate::checker::{Checker, Options, Scope};

/// Transactions of reads and appends to lists.
pub const LIST_APPEND: Checker = Checker {
    name: "list-append",
    check: "serializable",
    about: "isolation of list-append transactions, serializable by default; O(n)",
    functions: &["txn"],
    scope: Scope::Whole(|history, options| check(history, ListAppend, level(options), options)),
};

/// Transactions of reads and writes of registers.
pub const RW_REGISTER: Checker = Checker {
    name: "rw-register",
    about: "isolation of register transactions, serializable by default; a search for blind writes",
    scope: Scope::Whole(|history, options| check(history, RwRegister, level(options), options)),
    ..LIST_APPEND
};

fn level(options: &Options<'_>) -> Level {
    options.isolation.unwrap_or(Model::Serializable).into()
}

/// A checker for a level that `Options::isolation` cannot express.
macro_rules! fixed {
    ($checker:ident, $workload:ident, $level:ident) => {
        &const {
            Checker {
                check: $level.name(),
                scope: Scope::Whole(|history, options| check(history, $workload, $level, options)),
                ..$checker
            }
        }
    };
}

impl Level {
    /// The checker and the value of [`Options::isolation`] that check this level. A checker that
    /// does not check isolation is returned unchanged.
    pub fn select(self, checker: &'static Checker) -> (&'static Checker, Option<Model>) {
        let fixed: &'static Checker = match (self, Workload::of(checker.name)) {
            (Level::Model(model), _) => return (checker, Some(model)),
            (_, None) => checker,
            (StrongSessionCausal, Some(ListAppend)) => {
                fixed!(LIST_APPEND, ListAppend, StrongSessionCausal)
            }
            (StrongSessionCausal, Some(RwRegister)) => {
                fixed!(RW_REGISTER, RwRegister, StrongSessionCausal)
            }
            (StrongSessionReadAtomic, Some(ListAppend)) => {
                fixed!(LIST_APPEND, ListAppend, StrongSessionReadAtomic)
            }
            (StrongSessionReadAtomic, Some(RwRegister)) => {
                fixed!(RW_REGISTER, RwRegister, StrongSessionReadAtomic)
            }
        };
        (fixed, None)
    }

    /// The inverse of [`Level::select`]; `None` if the checker does not check isolation.
    pub fn selected(checker: &Checker, isolation: Option<Model>) -> Option<Level> {
        Workload::of(checker.name)?;
        isolation.map(Level::from).or_else(|| Level::find(checker.check))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::notation;

    #[test]
    fn every_level_can_be_selected() {
        let history = notation::history("0 txn [[r x nil]] 0..1");
        for level in Level::all() {
            for checker in [&LIST_APPEND, &RW_REGISTER] {
                let (checker, isolation) = level.select(checker);
                assert_eq!(Level::selected(checker, isolation), Some(level));
                let finding = checker.run(&history, &Options { isolation, ..Options::default() });
                assert_eq!(finding.check, level.name());
            }
        }
    }
}
