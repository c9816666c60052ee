//! The rows of the latency table, from the runs without partitions.

use serde::{Deserialize, Serialize};
use splitbrain_analysis::measure::cost::waits_in_short;
use splitbrain_checkers::history::Function;
use splitbrain_report::sections::cost::milliseconds;

use super::{Entry, escaped, origin, stored};
use crate::matrix::report::staleness;
use crate::matrix::{Row, System};

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Latency {
    pub round_trips_per_read: String,
    pub round_trips_per_write: String,
    /// `0/694`, or with the maximum staleness `8/721, 12 ms`.
    pub stale_reads: String,
    /// `None` if the run has no PACELC verdict.
    pub trade_off: Option<String>,
    /// The version of splitbrain and the day.
    pub origin: String,
}

/// A row for every choice of settings that was ever measured.
pub fn rows(system: &System, old: &[Entry<Latency>]) -> Vec<Entry<Latency>> {
    let entry = |row: &Row| {
        let result = measured(row).or_else(|| stored(old, &row.settings, &row.plan).cloned())?;
        Some(Entry::of_row(row, result))
    };
    system.rows.iter().filter_map(entry).collect()
}

fn measured(row: &Row) -> Option<Latency> {
    let run = row.uncut.shown()?;
    let cost = run.cost.as_ref()?;
    Some(Latency {
        round_trips_per_read: escaped(&waits_in_short(cost, &Function::Read)),
        round_trips_per_write: escaped(&waits_in_short(cost, &Function::Write)),
        stale_reads: match staleness(cost) {
            (0, reads, _) => format!("0/{reads}"),
            (stale, reads, by_ms) => escaped(&format!("{stale}/{reads}, {}", milliseconds(by_ms))),
        },
        trade_off: run.choice().map(|choice| choice.as_str().into()),
        origin: origin(&run.scope),
    })
}
