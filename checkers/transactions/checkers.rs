//! The isolation checks as [`Checker`]s.

use super::level::Level;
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

const DEFAULT_LEVEL: Level = Level::Serializable;

fn level(options: &Options<'_>) -> Level {
    options.isolation.unwrap_or(DEFAULT_LEVEL)
}

impl Checker {
    /// The level that it checks with this [`Options::isolation`]. `None` if it does not check isolation.
    pub fn level(&self, isolation: Option<Level>) -> Option<Level> {
        Workload::of(self.name).map(|_| isolation.unwrap_or(DEFAULT_LEVEL))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::notation;

    #[test]
    fn the_options_choose_any_level() {
        let history = notation::history("0 txn [[r x nil]] 0..1");
        for level in Level::all() {
            for checker in [&LIST_APPEND, &RW_REGISTER] {
                let isolation = Some(level);
                assert_eq!(checker.level(isolation), isolation);
                let finding = checker.run(&history, &Options { isolation, ..Options::default() });
                assert_eq!(finding.check, level.name());
            }
        }
    }
}
