//! The names of what a driver creates, and whether it may use a table that exists already.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Mutex, PoisonError};

use crate::driver::TableState;
use crate::section::{Mistake, Section};

/// A setting that makes a driver put `splitbrain` into the name of every table. Without it, the registers may be
/// in a table called `registers`, as the recipes create it in the sandbox.
pub const OWN_NAMES: &str = "splitbrain.own-names";

/// The start of every key that is written to an existing cluster.
pub const KEY_PREFIX: &str = "splitbrain-";

/// The table of the registers without [`OWN_NAMES`].
pub(crate) const PLAIN_NAME: &str = "registers";

/// What a driver may create, for the user's confirmation.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Footprint {
    /// What the database has for each key, in the plural: `keys`, `topics`.
    pub keys: &'static str,
    /// A phrase for each table, with names in backticks.
    pub tables: Vec<String>,
}

impl Footprint {
    pub(crate) fn of_keys(keys: &'static str) -> Footprint {
        Footprint { keys, tables: Vec::new() }
    }

    pub(crate) fn of_tables<T: AsRef<str>>(names: &[T]) -> Footprint {
        let tables = names.iter().map(|name| format!("`{}`", name.as_ref())).collect();
        Footprint { keys: "keys", tables }
    }
}

/// Whether a driver may use one of its tables as it exists in a cluster.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum TableFit {
    Missing,
    /// It has the driver's schema, and no data without the [`KEY_PREFIX`].
    Exclusive,
    /// The driver can use it without harm, but it may have other data or further columns.
    Shared,
    /// The driver must not use it. The text says why, as in "it has no column `value`".
    Foreign(String),
}

impl TableFit {
    /// For a table whose schema is right. Any row may be another application's.
    pub(crate) fn of_state(state: TableState) -> TableFit {
        match state {
            TableState::Missing => TableFit::Missing,
            TableState::Empty => TableFit::Exclusive,
            TableState::HasRows => TableFit::Shared,
        }
    }

    /// Judges a table by its columns alone, so it is never `Exclusive`.
    pub(crate) fn of_columns(found: &[String], required: &[&str]) -> TableFit {
        let is_absent = |column: &&&str| !found.iter().any(|it| it.eq_ignore_ascii_case(column));
        match required.iter().find(is_absent) {
            _ if found.is_empty() => TableFit::Missing,
            Some(column) => TableFit::Foreign(format!("it has no column `{column}`")),
            None => TableFit::Shared,
        }
    }
}

/// The name of the table of the registers if the user has configured none.
pub(crate) fn default_name(own: &'static str, settings: &BTreeMap<String, String>) -> &'static str {
    if settings.contains_key(OWN_NAMES) { own } else { PLAIN_NAME }
}

/// An optional field that names a table. The name needs no escaping in a URL, a subject or quoted SQL.
pub(crate) fn take_name(
    section: &mut Section,
    field: &'static str,
    mistakes: &mut Vec<Mistake>,
) -> Option<&'static str> {
    let json = section.take(field)?;
    let is_allowed = |letter: char| letter.is_ascii_alphanumeric() || "_-".contains(letter);
    let name = json.as_str().filter(|name| !name.is_empty() && name.chars().all(is_allowed));
    if name.is_none() {
        mistakes.push(section.not_accepted(field, json, "a name of letters, digits, `_` and `-`"));
    }
    name.map(intern)
}

/// [`Driver::tables`](crate::driver::Driver::tables) returns static names, so each distinct one is leaked once.
pub(crate) fn intern(name: &str) -> &'static str {
    static NAMES: Mutex<BTreeSet<&'static str>> = Mutex::new(BTreeSet::new());
    let mut names = NAMES.lock().unwrap_or_else(PoisonError::into_inner);
    let name = names.get(name).copied().unwrap_or_else(|| &*String::from(name).leak());
    names.insert(name);
    name
}
