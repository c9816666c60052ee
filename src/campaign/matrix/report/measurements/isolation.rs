//! The rows of the isolation table.

use serde::{Deserialize, Serialize};

use super::{Entry, escaped, origin, stored};
use crate::matrix::report::isolation::{Words, words};
use crate::matrix::{Isolated, System};

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Isolation {
    pub documented: String,
    /// The strongest levels that held, after a mark that says whether the documented one did.
    pub held: String,
    /// The weakest levels that were violated, with their anomalies.
    pub violated: String,
    pub transactions: String,
    /// The version of splitbrain and the day.
    pub origin: String,
}

/// A row for every choice of settings that was ever measured.
pub fn rows(system: &System, old: &[Entry<Isolation>]) -> Vec<Entry<Isolation>> {
    let entry = |row: &Isolated| {
        let result = measured(row).or_else(|| stored(old, &row.settings, &row.plan).cloned())?;
        Some(Entry::of_isolated(row, result))
    };
    system.isolated.iter().filter_map(entry).collect()
}

fn measured(row: &Isolated) -> Option<Isolation> {
    let Words { promised, held, refuted, transactions, state, .. } = words(row);
    let run = row.runs.last().filter(|_| !transactions.is_empty())?;
    Some(Isolation {
        documented: escaped(&promised),
        held: escaped(&format!("{} {held}", state.mark())),
        violated: escaped(&refuted),
        transactions,
        origin: origin(&run.scope),
    })
}
