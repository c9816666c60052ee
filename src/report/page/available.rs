//! The availability tables of the page: success rate per period, recovery times and outages.

use std::time::Duration;

use splitbrain_analysis::RunData;
use splitbrain_analysis::measure::downtime::{Estimate, ServiceOutage};
use splitbrain_analysis::measure::unrecovered::Unrecovered;
use splitbrain_checkers::availability::{
    Answered, Class, FirstSuccess, Level, Outage, Period, Recovery, Row,
};
use splitbrain_checkers::history::Name;
use splitbrain_support::text;

use super::tables::TOP;
use crate::sections::{downtime, labels};

/// With more cuts than this, equal ones share their columns.
const CUTS_APART: usize = 4;
/// Further faults of a shared column are only counted.
const NUMBERED: usize = 5;

/// A column of the availability table.
pub struct PeriodColumn {
    pub label: String,
    /// `isolate n1`; empty without a fault.
    pub detail: String,
    /// `measured 7.0 to 12.0 s`; empty for a column of several periods.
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

/// The faults of a pair of columns in the recovery table.
pub struct CutColumn {
    /// `partition 2`, `partitions 1, 3, 5`.
    pub label: String,
    pub name: String,
}

/// An outage of the service, or one of some nodes that no partition explains.
pub struct OutageRow {
    pub from: String,
    /// `all`, `n2 n3`.
    pub nodes: String,
    /// Its length for reads and for writes, if they were affected.
    pub lengths: [Option<String>; 2],
}

/// One node and class around one partition, or around equal ones: the slowest of them.
pub struct RecoveryCell {
    pub after_cut: String,
    pub after_heal: String,
}

/// The periods that the availability was counted over, in the order of time.
fn periods(data: &RunData) -> Vec<Period> {
    data.availability.windows.iter().map(|window| window.period).collect()
}

/// Positions of the partitions, those that share their columns together.
fn cuts(data: &RunData) -> Vec<Vec<usize>> {
    let mut groups: Vec<Vec<usize>> = Vec::new();
    for (position, partition) in data.cluster.windows.iter().enumerate() {
        let is_equal = |group: &&mut Vec<usize>| {
            let first = &data.cluster.windows[group[0]];
            (&first.name, &first.components) == (&partition.name, &partition.components)
        };
        match groups.iter_mut().find(is_equal) {
            Some(group) if data.cluster.windows.len() > CUTS_APART => group.push(position),
            _ => groups.push(vec![position]),
        }
    }
    groups
}

/// The periods of each column.
fn columns(data: &RunData) -> Vec<Vec<Period>> {
    let cuts = cuts(data);
    let group =
        |partition: usize| cuts.iter().position(|group| group.binary_search(&partition).is_ok());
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

/// `partition 1`, `after 1, 3, 5`.
fn label(data: &RunData, column: &[Period]) -> String {
    let mut numbers: Vec<String> = column
        .iter()
        .filter_map(|period| match period {
            Period::Healthy => None,
            Period::Cut { partition } | Period::After { partition } => {
                Some((partition + 1).to_string())
            }
        })
        .collect();
    if numbers.len() > NUMBERED + 1 {
        numbers.splice(NUMBERED.., [format!("and {} more", column.len() - NUMBERED)]);
    }
    match column {
        [only] => labels::period(data, *only),
        [Period::Cut { .. }, ..] => format!("{}s {}", data.stretch(), numbers.join(", ")),
        _ => format!("after {}", numbers.join(", ")),
    }
}

pub fn period_columns(data: &RunData) -> Vec<PeriodColumn> {
    let detail = |column: &[Period]| match column[0] {
        Period::Cut { partition } => {
            data.cluster.windows.get(partition).map_or(String::new(), |p| p.name.clone())
        }
        Period::Healthy | Period::After { .. } => String::new(),
    };
    let judged = |column: &[Period]| {
        let only = if column.len() == 1 { data.availability.window(column[0]) } else { None };
        only.map_or(String::new(), |window| {
            let (from, to) = (window.judged_from.as_secs_f64(), window.judged_to.as_secs_f64());
            match from < to {
                true => format!("measured {from:.1} to {to:.1} s"),
                false => "too short to measure".to_string(),
            }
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
        CutColumn { label: label(data, &periods), name: data.cluster.windows[cuts[0]].name.clone() }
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
        Period::Cut { partition } => data.cluster.windows.get(partition).and_then(|it| {
            labels::short_side(it, &data.plan.target.nodes.topology().voters(), &rows[0].node)
        }),
        Period::Healthy | Period::After { .. } => None,
    };
    let slowest = |latency: fn(&Row) -> Option<Duration>| {
        rows.iter().filter_map(|row| latency(row)).max().map(text::duration)
    };
    let to = if rows.len() > 1 { "≤ " } else { "" };
    let latency = match (slowest(|row| row.p50), slowest(|row| row.p99)) {
        (Some(p50), Some(p99)) => format!("p50 {to}{p50} · p99 {to}{p99}"),
        _ => String::new(),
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
    let each = || {
        let label = |row: &Row| labels::period(data, row.period);
        rows.iter().map(move |row| format!("{}: {}", label(row), row.level.as_str()))
    };
    let answered = Answered {
        answered: rows.iter().map(|row| row.answered.answered).sum(),
        attempted: rows.iter().map(|row| row.answered.attempted).sum(),
    };
    let (low, high) = answered.interval();
    let count = |count: usize| text::thousands(count as u64);
    let (percent, interval) = match answered.share() {
        Some(share) => (
            format!("{} %", text::percent(share)),
            format!("{} to {}", text::percent(low), text::percent(high)),
        ),
        None => ("–".to_string(), "not measured".to_string()),
    };
    AvailabilityCell {
        percent,
        interval,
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
    let slowest = |success: fn(&Recovery) -> FirstSuccess, period: fn(usize) -> Period| match rows
        .iter()
        .map(|row| success(row))
        .reduce(FirstSuccess::worst)
    {
        Some(FirstSuccess::After { time }) => text::duration(time),
        Some(FirstSuccess::Never { .. }) => {
            let failed = rows.iter().filter(|it| matches!(success(it), FirstSuccess::Never { .. }));
            let state = |it: &&Recovery| {
                Unrecovered::of(&data.history, &data.availability, it, period(it.partition))
            };
            match failed.map(state).max() {
                Some(Unrecovered::Down(time)) => format!("not within {}", text::duration(time)),
                Some(Unrecovered::Intermittent) => "intermittent errors".to_string(),
                _ => "not observed".to_string(),
            }
        }
        Some(FirstSuccess::NotExercised) | None => "no requests".to_string(),
    };
    RecoveryCell {
        after_cut: slowest(|row| row.after_cut, |partition| Period::Cut { partition }),
        after_heal: slowest(|row| row.after_heal, |partition| Period::After { partition }),
    }
}

/// Those of some nodes that no partition explains, and those of the service, in time order.
fn all_outages(data: &RunData) -> Vec<Outage> {
    let nodes = &data.availability.nodes;
    let mut all = data.outages().list();
    all.retain(|it| it.nodes != *nodes);
    for (&(_, class), downtime) in data.downtimes(Estimate::Measured) {
        for ServiceOutage { during, .. } in downtime.outages.iter().filter(|it| !it.is_of_shard) {
            let (from, to) = (during.start, during.end);
            let outage = Outage { from, to, nodes: nodes.clone(), classes: vec![class] };
            // One that lasts through several faults is listed for each.
            if !all.contains(&outage) {
                all.push(outage);
            }
        }
    }
    all.sort_by_key(|it| it.from);
    all
}

/// The first outages, and the number of further ones. Overlapping read and
/// write outages of the same nodes share a row.
pub fn outages(data: &RunData) -> (Vec<OutageRow>, usize) {
    let availability = &data.availability;
    let outages = all_outages(data);
    let mut groups: Vec<Vec<&Outage>> = Vec::new();
    for outage in &outages {
        let is_other_class = |group: &&mut Vec<&Outage>| {
            matches!(group[..], [other] if other.nodes == outage.nodes
                && outage.from < other.to
                && other.classes.iter().all(|class| !outage.classes.contains(class)))
        };
        match groups.iter_mut().rfind(is_other_class) {
            Some(group) => group.push(outage),
            None => groups.push(vec![outage]),
        }
    }
    let row = |group: &Vec<&Outage>| OutageRow {
        from: group[0].from.to_string(),
        nodes: match group[0].nodes == availability.nodes {
            true => "all".to_string(),
            false => labels::component(&group[0].nodes),
        },
        lengths: [Class::Read, Class::Write].map(|class| {
            let outage = group.iter().find(|outage| outage.classes.contains(&class))?;
            Some(downtime::length(outage.length(), outage.is_ongoing(availability)))
        }),
    };
    (groups.iter().take(TOP).map(row).collect(), groups.len().saturating_sub(TOP))
}

#[cfg(test)]
mod tests {
    use splitbrain_analysis::synthetic;

    use super::*;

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
    fn a_recovery_that_was_not_observed_names_the_time_that_was() {
        let mut data = synthetic::stale_reads();
        data.availability.recoveries[0].after_heal = FirstSuccess::NotExercised;
        data.availability.recoveries[1].after_heal = FirstSuccess::Never { attempted: 12 };
        let cell =
            |data: &RunData, i: usize| recovery_cell(data, &[&data.availability.recoveries[i]]);
        assert_eq!(cell(&data, 0).after_heal, "no requests");
        assert_eq!(cell(&data, 1).after_heal, "intermittent errors");
        data.history.operations.clear();
        assert_eq!(cell(&data, 1).after_heal, "not within 2 s");
    }

    #[test]
    fn an_outage_is_one_row_with_the_figures_of_the_fault_table() {
        let data = downtime::tests::all_stopped();
        let (rows, more) = outages(&data);
        assert_eq!((rows.len(), more, &*rows[0].nodes), (1, 0, "all"));
        assert_eq!(rows[0].lengths, downtime::cluster(&data).remove(0).map(Some));
    }

    #[test]
    fn a_fault_shorter_than_the_failover_allowance_has_no_measured_interval() {
        let mut data = synthetic::stale_reads();
        let window = &mut data.availability.windows[1];
        window.judged_from = window.judged_to;
        assert_eq!(period_columns(&data)[1].judged, "too short to measure");
    }

    #[test]
    fn many_equal_cuts_share_their_columns_and_the_worst_of_them_shows() {
        let mut data = synthetic::wordy();
        let labels = |data: &RunData| -> Vec<String> {
            period_columns(data).into_iter().map(|column| column.label).collect()
        };
        let together = "partitions 1, 3, 4, 5".to_string();
        assert_eq!(labels(&data), ["healthy", &together, "after 1", "partition 2", "after 2"]);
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
        data.cluster.windows.truncate(2);
        data.availability.windows.truncate(5);
        assert_eq!(labels(&data), ["healthy", "partition 1", "after 1", "partition 2", "after 2"]);
    }
}
