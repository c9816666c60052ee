//! The outcome, the table, and then the checks of each workload.

use std::mem;

use super::table::{Cell, Section, sections};
use crate::analysis::{Status, Workloads};
use crate::report::overview::Overview;
use crate::report::terminal::{self as single, paragraph};
use crate::spec::{Change, Member};
use crate::support::screen::Screen;
use crate::support::text;

/// Further faults are only on the page.
const FAULTS: usize = 4;
const GAP: usize = 2;

/// The summary of a run with any number of workloads.
pub(crate) fn terminal(workloads: &Workloads, screen: Screen) -> String {
    let worst = workloads.worst();
    if !workloads.are_several() {
        return single::terminal(worst, screen);
    }
    let outcome = workloads.outcome();
    let headline = format!("{}: {}", worst.scope.target_and_version(), outcome.headline);
    let header = single::status_lines(outcome.status, 0, &headline, screen);
    let header =
        [header, single::changes(&Change::condensed(workloads.changes()), screen)].concat();
    let mut overviews = Vec::from_iter(workloads.data().map(Overview::of));
    let mut notes = Vec::from_iter(overviews.iter_mut().map(|it| mem::take(&mut it.notes)));
    let common = single::notes(&Member::take_common(&mut notes), screen);
    let mut parts = vec![text::ended(&header)];
    parts.extend(tables(workloads, screen));
    parts.extend((!common.is_empty()).then(|| text::ended(&common)));
    for ((data, overview), notes) in workloads.data().zip(overviews).zip(notes) {
        let overview = Overview { notes, changes: Vec::new(), ..overview };
        parts.push(match data.outcome.status {
            Status::Pass => single::checks_only(&overview, screen),
            _ => single::of_overview(data, &overview, Vec::new(), screen),
        });
    }
    parts.push(text::ended(&single::where_and_again(worst, screen)));
    parts.join("\n")
}

/// The columns that do not fit continue in another table.
fn tables(workloads: &Workloads, screen: Screen) -> Vec<String> {
    let names: Vec<Cell> =
        Vec::from_iter(workloads.data().map(|it| it.workload_name().to_string().into()));
    let sections = sections(workloads);
    let rows = || sections.iter().flat_map(|it| &it.rows);
    let fitted = |widest: Option<usize>| widest.unwrap_or(0).min(screen.columns * 2 / 5);
    let label_width = fitted(rows().map(|it| text::columns(&it.label) + GAP).max());
    let width = |column: usize| {
        let cells = rows().map(|it| &it.cells[column]).chain([&names[column]]);
        fitted(cells.map(|it| text::columns(&it.text)).max())
    };
    let mut layouts: Vec<Layout> = Vec::new();
    for (first, width) in (0..names.len()).map(width).enumerate() {
        match layouts.last_mut().filter(|it| it.has_room_for(width)) {
            Some(layout) => layout.widths.push(width),
            None => layouts.push(Layout { label_width, first, widths: vec![width], screen }),
        }
    }
    layouts.iter().map(|it| text::ended(&it.table(&names, &sections))).collect()
}

struct Layout {
    label_width: usize,
    /// The position of the first workload in this table, and the width of each from there on.
    first: usize,
    widths: Vec<usize>,
    screen: Screen,
}

impl Layout {
    fn has_room_for(&self, width: usize) -> bool {
        let columns: usize = self.widths.iter().chain([&width]).map(|it| GAP + it).sum();
        self.label_width + columns <= self.screen.columns
    }

    fn table(&self, names: &[Cell], sections: &[Section]) -> Vec<String> {
        let mut lines = vec![self.screen.bold(self.line("", names).trim_end())];
        let (shown, omitted): (Vec<_>, Vec<_>) =
            sections.iter().partition(|it| it.fault.is_none_or(|fault| fault < FAULTS));
        for Section { title, rows, .. } in shown {
            let indent = if title.is_empty() { "" } else { "  " };
            if !title.is_empty() {
                lines.extend(paragraph("", title, 2, self.screen));
            }
            if rows.is_empty() {
                lines.push(self.screen.soft("  too short to measure"));
            }
            lines.extend(
                rows.iter().map(|it| self.line(&format!("{indent}{}", it.label), &it.cells)),
            );
        }
        if !omitted.is_empty() {
            let more = text::count(omitted.len(), "more fault", "more faults");
            lines.push(self.screen.soft(&format!("{more} in the report")));
        }
        lines
    }

    fn line(&self, label: &str, cells: &[Cell]) -> String {
        let mut line = text::left(&text::plain(label), self.label_width);
        for (cell, width) in cells[self.first..].iter().zip(&self.widths) {
            let text = text::left(&text::plain(&cell.text), *width);
            line += &" ".repeat(GAP);
            line += &if cell.is_marked { self.screen.bold(&text) } else { text };
        }
        line
    }
}
