//! The table with a column for each workload, as plain text.

use std::collections::{BTreeMap, BTreeSet};

use splitbrain_analysis::judge::limits::measure;
use splitbrain_analysis::{RunData, Status, Workloads};
use splitbrain_checkers::availability::{self, Answered, Class, Level, Period};
use splitbrain_checkers::history::Name;
use splitbrain_spec::workload::expect::{FIGURES, Part, Quantity};
use splitbrain_support::text;

use crate::sections::labels;
use crate::sections::overview::fault_name;

const OUTCOME: &str = "outcome";
const NOT_MEASURED: &str = "-";
/// The values of a metric are alike if the largest is at most this multiple of the smallest.
const ALIKE: f64 = 1.1;

const METRICS: [(Quantity, &str); 5] = [
    (Quantity::Outage, "longest outage of a node"),
    (Quantity::Stale, "stale reads"),
    (Quantity::StaleBy, "stale by at most"),
    (Quantity::Lost, "lost writes"),
    (Quantity::Agreed, "time to agreement"),
];

pub(super) struct Section {
    /// Empty for the first section.
    pub title: String,
    /// The position of its fault window.
    pub fault: Option<usize>,
    pub rows: Vec<Row>,
}

pub(super) struct Row {
    pub label: String,
    pub cells: Vec<Cell>,
}

pub(super) struct Cell {
    pub text: String,
    /// Whether the workload did not pass, or a node was not fully available.
    pub is_marked: bool,
}

impl From<String> for Cell {
    fn from(text: String) -> Cell {
        Cell { text, is_marked: false }
    }
}

/// The verdicts, the service before the first fault and during each, and the metrics of the whole run.
pub(super) fn sections(workloads: &Workloads) -> Vec<Section> {
    let any = workloads.worst();
    let section = |title: &str, rows| Section { title: title.into(), fault: None, rows };
    let healthy = service(workloads, Period::Healthy, "", &any.availability.nodes);
    let first = [section("", verdicts(workloads)), section("before any fault", healthy)];
    let all = first
        .into_iter()
        .chain(faults(workloads))
        .chain([section("whole run", metrics(workloads, |_| true))]);
    all.filter(|it| it.fault.is_some() || !it.rows.is_empty()).collect()
}

fn faults(workloads: &Workloads) -> impl Iterator<Item = Section> {
    let any = workloads.worst();
    any.cluster.windows.iter().enumerate().map(move |(partition, window)| {
        let mut sides: BTreeMap<_, Vec<Name>> = BTreeMap::new();
        for node in &any.availability.nodes {
            sides.entry(window.side(node)).or_default().push(node.clone());
        }
        let rows = sides.values().rev().flat_map(|nodes| {
            let place = match sides.len() {
                1 => String::new(),
                _ => format!(" at {}", labels::component(nodes)),
            };
            service(workloads, Period::Cut { partition }, &place, nodes)
        });
        Section { title: fault_name(any, window), fault: Some(partition), rows: rows.collect() }
    })
}

/// The outcomes, and the rows in which the workloads differ. Latencies always do, so a fault's row counts only if
/// some were available and others were not.
pub(super) fn differences(workloads: &Workloads) -> Vec<Section> {
    let differs = |row: &Row| {
        let values = row.cells.iter().map(|it| &it.text).filter(|it| *it != NOT_MEASURED);
        BTreeSet::from_iter(values).len() > 1
    };
    let untitled = |rows| Section { title: String::new(), fault: None, rows };
    let mut verdicts = verdicts(workloads);
    verdicts.retain(|it| it.label == OUTCOME || differs(it));
    let mut metrics = metrics(workloads, differ_clearly);
    metrics.retain(differs);
    let faults = faults(workloads).map(|mut section| {
        section
            .rows
            .retain(|row| row.cells.iter().any(|it| it.is_marked != row.cells[0].is_marked));
        section
    });
    let first = [untitled(verdicts), untitled(metrics)];
    first.into_iter().chain(faults).filter(|it| !it.rows.is_empty()).collect()
}

/// `None` if no workload has a value.
fn row<T: Into<Cell>>(
    workloads: &Workloads,
    label: &str,
    value: impl Fn(&RunData) -> Option<T>,
) -> Option<Row> {
    row_of(label, workloads.data().map(value).collect())
}

/// As [`row`], from the value of each workload.
fn row_of<T: Into<Cell>>(label: &str, values: Vec<Option<T>>) -> Option<Row> {
    let cell = |value: Option<T>| value.map_or_else(|| NOT_MEASURED.to_string().into(), T::into);
    let has_value = values.iter().any(Option::is_some);
    has_value.then(|| Row { label: label.into(), cells: values.into_iter().map(cell).collect() })
}

fn verdicts(workloads: &Workloads) -> Vec<Row> {
    let first = [
        row(workloads, OUTCOME, |it| {
            let status = it.outcome.status;
            Some(Cell { text: status.as_str().into(), is_marked: status != Status::Pass })
        }),
        row(workloads, "CAP", |it| it.outcome.cap.map(|cap| cap.to_string())),
        row(workloads, "type", |it| Some(it.plan.workload.data_type.name.to_string())),
    ];
    let names = BTreeSet::from_iter(workloads.data().flat_map(|it| it.scope.settings.keys()));
    let settings = names
        .into_iter()
        .filter(|name| !workloads.share_setting(name))
        .map(|name| row(workloads, name, |it| it.scope.settings.get(name).cloned()));
    first.into_iter().chain(settings).flatten().collect()
}

/// The share of reads and of writes that these nodes served, with the p99 latency of the slowest.
fn service(workloads: &Workloads, period: Period, place: &str, nodes: &[Name]) -> Vec<Row> {
    let cell = |data: &RunData, class: Class| {
        let rows: Vec<&availability::Row> =
            nodes.iter().filter_map(|node| data.availability.row(period, node, class)).collect();
        let answered = Answered {
            answered: rows.iter().map(|it| it.answered.answered).sum(),
            attempted: rows.iter().map(|it| it.answered.attempted).sum(),
        };
        let mut text = format!("{} %", text::whole_percent(answered.share()?));
        if let Some(p99) = rows.iter().filter_map(|it| it.p99).max() {
            text += &format!(", p99 {}", text::duration(p99));
        }
        let is_marked =
            rows.iter().any(|it| matches!(it.level, Level::Partial | Level::Unavailable));
        Some(Cell { text, is_marked })
    };
    let of_class = |class| row(workloads, &format!("{class} served{place}"), |it| cell(it, class));
    [Class::Read, Class::Write].into_iter().filter_map(of_class).collect()
}

/// `is_shown` gets the values of the workloads that have the metric.
fn metrics(workloads: &Workloads, is_shown: fn(&[f64]) -> bool) -> Vec<Row> {
    let of_metric = |(quantity, label)| {
        let figure = FIGURES.iter().find(|it| it.quantity == quantity)?;
        let measured =
            Vec::from_iter(workloads.data().map(|it| measure(figure, it, &Part::default()).ok()));
        let values = Vec::from_iter(measured.iter().flatten().map(|it| it.amount.as_f64()));
        let texts = measured.iter().map(|it| Some(it.as_ref()?.show(figure))).collect();
        row_of(label, texts).filter(|_| is_shown(&values))
    };
    METRICS.into_iter().filter_map(of_metric).collect()
}

fn differ_clearly(values: &[f64]) -> bool {
    values.iter().any(|large| values.iter().any(|small| *large > ALIKE * small))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_small_difference_is_no_difference() {
        let cases: [&[f64]; 4] = [&[1.32, 1.29], &[0.0, 0.0], &[0.0, 0.1], &[1.0, 1.05, 2.0]];
        assert_eq!(cases.map(differ_clearly), [false, false, true, true]);
    }
}
