//! The tables of the page on who stayed available: by node and class, in each period, after each cut
//! and heal, and outages beside.

use std::time::Duration;

use splitbrain_checkers::availability::{
    Answered, Class, FirstSuccess, Level, Period, Recovery, Row,
};
use splitbrain_checkers::history::Name;

use super::labels;
use super::tables::TOP;
use crate::judge::RunData;
use crate::text;

/// With more cuts than this, equal ones share their columns.
const CUTS_APART: usize = 4;

/// A column of the availability table.
pub struct PeriodColumn {
    pub label: String,
    /// `isolate n1, 8.00 s`; empty without a fault.
    pub detail: String,
    /// `judged 7.0 to 12.0 s`; empty if that is not known.
    pub judged: String,
}

/// A row of a table with a row per node and class.
pub struct NodeRow<Cell> {
    pub node: Name,
    pub class: &'static str,
    /// Whether the row is the first of its node.
    pub first: bool,
    pub cells: Vec<Option<Cell>>,
}

/// One node and class in one period.
pub struct AvailabilityCell {
    pub percent: String,
    pub interval: String,
    pub latency: String,
    /// `available`, `partial`, `unavailable`, `too few to say`; of several cuts that differ, each.
    pub level: String,
    /// The level as a class of the style sheet.
    pub style: &'static str,
    pub mark: &'static str,
    /// `minority`, `side A`.
    pub side: Option<String>,
    pub of: String,
}

/// The cuts of three columns of the table of recovery.
pub struct CutColumn {
    /// `cut 2`, `cuts 1, 3, 5`.
    pub label: String,
    pub name: String,
}

/// A stretch without answers that no cut explains.
pub struct OutageRow {
    pub from: String,
    pub length: String,
    /// `no node answered writes`.
    pub who: String,
}

/// One node and class around one partition, or around equal ones: the slowest of them.
pub struct RecoveryCell {
    pub after_cut: String,
    pub after_heal: String,
    pub down: String,
}

/// The periods that the availability was counted over, in the order of time.
pub fn periods(data: &RunData) -> Vec<Period> {
    data.availability.windows.iter().map(|window| window.period).collect()
}

/// Positions of the partitions, those that share their columns together.
fn cuts(data: &RunData) -> Vec<Vec<usize>> {
    let mut groups: Vec<Vec<usize>> = Vec::new();
    for (position, partition) in data.partitions.iter().enumerate() {
        let is_equal = |group: &&mut Vec<usize>| {
            let first = &data.partitions[group[0]];
            (&first.name, &first.components) == (&partition.name, &partition.components)
        };
        match groups.iter_mut().find(is_equal) {
            Some(group) if data.partitions.len() > CUTS_APART => group.push(position),
            _ => groups.push(vec![position]),
        }
    }
    groups
}

/// The periods of each column.
fn columns(data: &RunData) -> Vec<Vec<Period>> {
    let cuts = cuts(data);
    let group = |partition: usize| cuts.iter().position(|group| group.contains(&partition));
    let kind = |period: Period| match period {
        Period::Healthy => (0, None),
        Period::Cut { partition } => (1, group(partition)),
        Period::After { partition } => (2, group(partition)),
    };
    let mut columns: Vec<Vec<Period>> = Vec::new();
    for period in periods(data) {
        match columns.iter_mut().find(|column| kind(column[0]) == kind(period)) {
            Some(column) => column.push(period),
            None => columns.push(vec![period]),
        }
    }
    columns
}

/// `cut 1`, `after 1, 3, 5`.
fn label(data: &RunData, column: &[Period]) -> String {
    let numbers: Vec<String> = column
        .iter()
        .filter_map(|period| match period {
            Period::Healthy => None,
            Period::Cut { partition } | Period::After { partition } => {
                Some((partition + 1).to_string())
            }
        })
        .collect();
    match column {
        [only] => labels::period(data, *only),
        [Period::Cut { .. }, ..] => format!("{}s {}", data.stretch(), numbers.join(", ")),
        _ => format!("after {}", numbers.join(", ")),
    }
}

pub fn period_columns(data: &RunData) -> Vec<PeriodColumn> {
    let detail = |column: &[Period]| match column[0] {
        Period::Cut { partition } => data.partitions.get(partition).map_or(String::new(), |p| {
            let length = text::duration(p.heal_commanded.since(p.began));
            if column.len() == 1 { format!("{}, {length}", p.name) } else { p.name.clone() }
        }),
        Period::Healthy | Period::After { .. } => String::new(),
    };
    let judged = |column: &[Period]| {
        let only = if column.len() == 1 { data.availability.window(column[0]) } else { None };
        only.map_or(String::new(), |window| {
            let (from, to) = (window.judged_from.as_secs_f64(), window.judged_to.as_secs_f64());
            format!("judged {from:.1} to {to:.1} s")
        })
    };
    let column = |column: &Vec<Period>| PeriodColumn {
        label: label(data, column),
        detail: detail(column),
        judged: judged(column),
    };
    columns(data).iter().map(column).collect()
}

pub fn cut_columns(data: &RunData) -> Vec<CutColumn> {
    let column = |cuts: &Vec<usize>| {
        let periods: Vec<Period> =
            cuts.iter().map(|&partition| Period::Cut { partition }).collect();
        CutColumn { label: label(data, &periods), name: data.partitions[cuts[0]].name.clone() }
    };
    cuts(data).iter().map(column).collect()
}

/// A row for every node and class, in the order of the nodes.
fn node_rows<Cell>(
    data: &RunData,
    cells: impl Fn(&Name, Class) -> Vec<Option<Cell>>,
) -> Vec<NodeRow<Cell>> {
    let classes = &data.availability.classes;
    let row = |node: &Name, position: usize, class: Class| NodeRow {
        node: node.clone(),
        class: labels::class_name(class),
        first: position == 0,
        cells: cells(node, class),
    };
    let of_node = |node| classes.iter().enumerate().map(move |(i, &class)| (node, i, class));
    let all = data.availability.nodes.iter().flat_map(of_node);
    all.map(|(node, i, class)| row(node, i, class)).collect()
}

pub fn availability(data: &RunData) -> Vec<NodeRow<AvailabilityCell>> {
    let columns = columns(data);
    node_rows(data, |node, class| {
        let cell = |periods: &Vec<Period>| {
            let row = |&period: &Period| data.availability.row(period, node, class);
            let rows: Vec<&Row> = periods.iter().filter_map(row).collect();
            (!rows.is_empty()).then(|| availability_cell(data, &rows))
        };
        columns.iter().map(cell).collect()
    })
}

/// One row, or those of equal cuts.
fn availability_cell(data: &RunData, rows: &[&Row]) -> AvailabilityCell {
    let side = match rows[0].period {
        Period::Cut { partition } => {
            let side = data.partitions.get(partition).and_then(|p| labels::side(p, &rows[0].node));
            side.map(|side| side.trim_end_matches(" side").to_string())
        }
        Period::Healthy | Period::After { .. } => None,
    };
    let slowest = |latency: fn(&Row) -> Option<Duration>| {
        rows.iter().filter_map(|row| latency(row)).max().map(text::duration)
    };
    let to = if rows.len() > 1 { "≤ " } else { "" };
    let latency = match (slowest(|row| row.p50), slowest(|row| row.p99)) {
        (Some(p50), Some(p99)) => format!("p50 {to}{p50} · p99 {to}{p99}"),
        _ => "no latency: nothing answered".to_string(),
    };
    let is_same = rows.iter().all(|row| row.level == rows[0].level);
    let level = if is_same { rows[0].level } else { Level::Partial };
    let (style, mark) = match level {
        Level::Available => ("available", "●"),
        Level::Partial => ("partial", "◐"),
        Level::Unavailable => ("unavailable", "○"),
        Level::TooFew if labels::is_doubtful(rows[0]) => ("too-few", "?"),
        Level::TooFew => ("not-judged", "·"),
    };
    let each = || rows.iter().map(|row| format!("{}: {}", row.period, row.level.as_str()));
    let answered = Answered {
        answered: rows.iter().map(|row| row.answered.answered).sum(),
        attempted: rows.iter().map(|row| row.answered.attempted).sum(),
    };
    let (low, high) = answered.interval();
    let count = |count: usize| text::thousands(count as u64);
    AvailabilityCell {
        percent: answered.share().map_or("–".to_string(), |s| format!("{} %", text::percent(s))),
        interval: format!("{} to {}", text::percent(low), text::percent(high)),
        latency,
        level: match is_same {
            true => level.as_str().to_string(),
            false => each().collect::<Vec<_>>().join(", "),
        },
        style,
        mark,
        side,
        of: format!("{} of {}", count(answered.answered), count(answered.attempted)),
    }
}

pub fn recovery(data: &RunData) -> Vec<NodeRow<RecoveryCell>> {
    let cuts = cuts(data);
    node_rows(data, |node, class| {
        let of_cell = |recovery: &&Recovery| recovery.node == *node && recovery.class == class;
        let cell = |cuts: &Vec<usize>| {
            let recoveries = data.availability.recoveries.iter().filter(of_cell);
            let of_cuts = |recovery: &&Recovery| cuts.contains(&recovery.partition);
            let rows: Vec<&Recovery> = recoveries.filter(of_cuts).collect();
            (!rows.is_empty()).then(|| recovery_cell(data, &rows))
        };
        cuts.iter().map(cell).collect()
    })
}

fn recovery_cell(data: &RunData, rows: &[&Recovery]) -> RecoveryCell {
    let slowest = |success: fn(&Recovery) -> FirstSuccess, never: &str| match rows
        .iter()
        .map(|row| success(row))
        .reduce(FirstSuccess::worst)
    {
        Some(FirstSuccess::After { time }) => text::duration(time),
        Some(FirstSuccess::Never { .. }) => never.to_string(),
        Some(FirstSuccess::NotExercised) | None => "nothing asked".to_string(),
    };
    let during = rows.iter().filter_map(|row| {
        let period = Period::Cut { partition: row.partition };
        data.availability.row(period, &row.node, row.class)
    });
    let down = during.map(|row| (row.outages, row.downtime));
    let down = down.reduce(|one, other| (one.0 + other.0, one.1 + other.1));
    RecoveryCell {
        after_cut: slowest(|row| row.after_cut, "not before the heal"),
        after_heal: slowest(|row| row.after_heal, "never"),
        down: match down.map(|(outages, down)| (outages, text::duration(down))) {
            None => "–".to_string(),
            Some((0, _)) => "none".to_string(),
            Some((1, down)) => down,
            Some((outages, down)) => format!("{down} in {outages} outages"),
        },
    }
}

/// Stretches in which nodes did not answer although no cut explains it, the first ones; and how
/// many others there are.
pub fn outages(data: &RunData) -> (Vec<OutageRow>, usize) {
    let outages = data.availability.outages(&data.history);
    let rows = outages.iter().take(TOP).map(|outage| OutageRow {
        from: outage.from.to_string(),
        length: text::duration(outage.length()),
        who: outage.who(&data.availability),
    });
    (rows.collect(), outages.len().saturating_sub(TOP))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::judge::synthetic;

    #[test]
    fn the_availability_table_has_every_row_of_the_data() {
        let data = synthetic::stale_reads();
        let table = availability(&data);
        let cells: usize = table.iter().map(|row| row.cells.iter().flatten().count()).sum();
        assert_eq!(cells, data.availability.rows.len());
        assert_eq!(table.iter().filter(|row| row.first).count(), 3);
        assert!(table.iter().all(|row| row.cells.len() == periods(&data).len()));
    }

    #[test]
    fn what_was_not_asked_has_not_failed_to_recover() {
        let mut data = synthetic::stale_reads();
        data.availability.recoveries[0].after_heal = FirstSuccess::NotExercised;
        data.availability.recoveries[1].after_heal = FirstSuccess::Never { attempted: 12 };
        let cell = |i: usize| recovery_cell(&data, &[&data.availability.recoveries[i]]);
        assert_eq!(cell(0).after_heal, "nothing asked");
        assert_eq!(cell(1).after_heal, "never");
    }

    #[test]
    fn many_equal_cuts_share_their_columns_and_the_worst_of_them_shows() {
        let mut data = synthetic::wordy();
        let labels = |data: &RunData| -> Vec<String> {
            period_columns(data).into_iter().map(|column| column.label).collect()
        };
        let together = "cuts 1, 3, 4, 5".to_string();
        assert_eq!(labels(&data), ["healthy", &together, "after 1", "cut 2", "after 2"]);
        assert_eq!(cut_columns(&data)[0].label, together);
        let of = |data: &RunData| availability(data)[0].cells[1].as_ref().unwrap().of.clone();
        let before: usize = of(&data).split(' ').next().unwrap().replace(',', "").parse().unwrap();
        let period = Period::Cut { partition: 3 };
        let mut rows = data.availability.rows.iter_mut();
        let third = rows.find(|row| row.period == period).unwrap();
        let were = std::mem::take(&mut third.answered.answered);
        third.level = Level::Unavailable;
        let table = availability(&data);
        let cell = table[0].cells[1].as_ref().unwrap();
        assert!(cell.of.starts_with(&text::thousands((before - were) as u64)), "{}", cell.of);
        assert_eq!(cell.style, "partial");
        assert!(cell.level.contains("partition 4: unavailable"), "{}", cell.level);
        data.partitions.truncate(2);
        data.availability.windows.truncate(5);
        assert_eq!(labels(&data), ["healthy", "cut 1", "after 1", "cut 2", "after 2"]);
    }
}
