//! Renders the measurements as tables, each between its two markers in a Markdown page.

use std::borrow::Borrow;

use super::measurements::isolation::Isolation;
use super::measurements::latency::Latency;
use super::measurements::observations::NONE;
use super::measurements::partitions::Partitions;
use super::measurements::{Group, Measurements, escaped};
use crate::matrix::settings;

struct Table {
    /// What the user calls it.
    name: &'static str,
    /// What its markers call it.
    marker: &'static str,
    /// Those after the system and the settings.
    columns: &'static [&'static str],
    rows: fn(&Measurements) -> Vec<String>,
}

const PARTITION_COLUMNS: &[&str] = &[
    "lost writes",
    "stale reads",
    "sides that served",
    "the vendor's promise",
    "CAP verdict",
    "another verdict with",
    "audit",
    "runs",
    "splitbrain",
];

const TABLES: [Table; 4] = [
    Table {
        name: "the partition table",
        marker: "matrix",
        columns: PARTITION_COLUMNS,
        rows: |data| rows(&data.partitions, partition_cells),
    },
    Table {
        name: "the latency table",
        marker: "matrix, nothing cut",
        columns: &[
            "round trips per read",
            "round trips per write",
            "stale reads, maximum staleness",
            "trade-off",
            "splitbrain",
        ],
        rows: |data| rows(&data.latency, latency_cells),
    },
    Table {
        name: "the isolation table",
        marker: "matrix, isolation",
        columns: &["documented", "held", "violated", "transactions", "splitbrain"],
        rows: |data| rows(&data.isolation, isolation_cells),
    },
    Table {
        name: "an overview of the partition table",
        marker: "matrix, overview",
        columns: PARTITION_COLUMNS,
        rows: |data| rows(&vendor_defaults(&data.partitions), partition_cells),
    },
];

/// Stands before a table that was moved out of its markers.
const EARLIER_TABLE: &str = "This earlier table has rows that the data file lacks. `splitbrain matrix` no longer updates it.";

/// A page with its tables replaced.
#[derive(Debug)]
pub struct Rendered {
    pub text: String,
    /// The names of the tables whose previous text was kept below their end markers.
    pub moved: Vec<&'static str>,
}

/// Renders `new` into the page. A table with a row that is from neither `old` nor `new` may be the only
/// record of that row, so it is moved below its end marker.
///
/// # Errors
/// The page has no markers.
pub fn render(page: &str, old: &Measurements, new: &Measurements) -> anyhow::Result<Rendered> {
    let (mut text, mut moved, mut has_markers) = (page.to_string(), Vec::new(), false);
    for table in &TABLES {
        let [begin, end] = table.markers();
        let Some((before, rest)) = text.split_once(&begin) else { continue };
        let Some((previous, after)) = rest.split_once(&end) else { continue };
        let (current, mut kept) = (table.text(new), String::new());
        if !is_part_of(previous, &table.text(old)) && !is_part_of(previous, &current) {
            kept = format!("\n\n{EARLIER_TABLE}\n\n{}\n", previous.trim());
            moved.push(table.name);
        }
        text = format!("{before}{begin}\n{current}\n{end}{kept}{after}");
        has_markers = true;
    }
    let advice = TABLES.map(|it| format!("For {}:\n{}", it.name, it.markers().join("\n")));
    anyhow::ensure!(
        has_markers,
        "the file has no table markers. Add two lines for each table.\n{}",
        advice.join("\n")
    );
    Ok(Rendered { text, moved })
}

impl Table {
    fn markers(&self) -> [String; 2] {
        [
            format!("<!-- {}: written by `splitbrain matrix --readme FILE` -->", self.marker),
            format!("<!-- end of the {} -->", self.marker),
        ]
    }

    fn text(&self, data: &Measurements) -> String {
        let columns = [&["system", "settings"], self.columns].concat();
        line(&columns) + &line(&vec!["---"; columns.len()]) + &(self.rows)(data).concat()
    }
}

/// Whether `whole` has all table rows of `part`, in their order. A formatter may have aligned the columns.
fn is_part_of(part: &str, whole: &str) -> bool {
    let rows = |table: &str| {
        let lines = table.lines().map(|line| String::from_iter(line.split_whitespace()));
        let has_content = |line: &str| line.contains(|it| !matches!(it, '|' | '-' | ':'));
        Vec::from_iter(lines.filter(|line| line.contains('|') && has_content(line)))
    };
    let mut rest = rows(whole).into_iter();
    rows(part).iter().all(|row| rest.any(|other| other == *row))
}

fn line(cells: &[impl Borrow<str>]) -> String {
    format!("| {} |\n", cells.join(" | "))
}

/// Only the first row of a system names it.
fn rows<T>(groups: &[Group<T>], cells: fn(&T) -> Vec<String>) -> Vec<String> {
    let mut lines = Vec::new();
    for group in groups {
        let mut heading = format!("**{}**", escaped(&group.title()));
        if group.product.is_some() {
            heading += &format!(" (`{}`)", group.target);
        }
        for row in &group.rows {
            let label = settings::label(&row.settings, &row.settings, row.vendor_default);
            let all =
                [vec![std::mem::take(&mut heading), escaped(&label)], cells(&row.result)].concat();
            lines.push(line(&all));
        }
    }
    lines
}

/// The first row of each system that has the vendor's default.
fn vendor_defaults(groups: &[Group<Partitions>]) -> Vec<Group<Partitions>> {
    let mut groups = groups.to_vec();
    for group in &mut groups {
        group.rows.retain(|row| row.vendor_default);
        group.rows.truncate(1);
    }
    groups
}

fn partition_cells(result: &Partitions) -> Vec<String> {
    let Partitions { runs, audit, needs_audit, promise, verdict, alternatives } = result.clone();
    let unaudited = if needs_audit { "not audited" } else { NONE };
    let audit = audit.map_or(unaudited.into(), |audit| audit.text);
    let seen = runs.observations;
    vec![
        seen.lost_writes,
        seen.stale_reads,
        seen.sides,
        promise,
        verdict,
        alternatives,
        audit,
        runs.text,
        runs.origin,
    ]
}

fn latency_cells(result: &Latency) -> Vec<String> {
    let it = result.clone();
    let trade_off = it.trade_off.map_or("?".into(), |verdict| format!("**{verdict}**"));
    vec![it.round_trips_per_read, it.round_trips_per_write, it.stale_reads, trade_off, it.origin]
}

fn isolation_cells(result: &Isolation) -> Vec<String> {
    let Isolation { documented, held, violated, transactions, origin } = result.clone();
    vec![documented, held, violated, transactions, origin]
}
