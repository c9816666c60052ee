//! The demo's outcome over all modes of the reference cluster: a table for the terminal and a
//! page that links the report of each mode.

mod observed;

use askama::Template;
pub use observed::Observed;
use serde::Serialize;
use splitbrain_analysis::Side;
use splitbrain_checkers::availability::FirstSuccess;
use splitbrain_checkers::verdict::Kind;
use splitbrain_support::screen::{Screen, wrap, wrap_beside};
use splitbrain_support::text;

use super::page::html::HtmlError;
use super::sections::labels::State;

/// What one mode did.
#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct DemoRow {
    pub mode: String,
    /// One or two sentences: the design, and why it behaves as it does.
    pub explanation: String,
    pub expected: Kind,
    pub verdict: Kind,
    /// The verdict's sentence.
    pub sentence: String,
    /// The model that was refuted, the strongest first; `None` if none was.
    pub violated: Option<String>,
    /// Sides of the cut, the larger one first. Empty if nothing was cut.
    pub sides: Vec<Side>,
    /// From a heal until every node answered every class again, the slowest of all.
    pub recovery: FirstSuccess,
    /// Address of the mode's report, relative to the page.
    pub report: String,
}

impl DemoRow {
    pub fn as_expected(&self) -> bool {
        self.expected == self.verdict
    }
}

/// A row with its measurements, as `demo --json` prints it.
#[derive(Serialize)]
pub struct Design {
    #[serde(flatten)]
    pub row: DemoRow,
    #[serde(flatten)]
    pub observed: Observed,
}

impl Design {
    /// The cells between the name and the verdict.
    fn measurements(&self) -> [String; 5] {
        let Observed { served_reads, served_writes, stale_reads, lost_writes, replicas_agree } =
            self.observed;
        let number = |count: usize| text::thousands(count as u64);
        let cells = [
            served_reads.map(|it| it.words().into()),
            served_writes.map(|it| it.words().into()),
            stale_reads.map(number),
            lost_writes.map(|lost| format!("{}{}", if lost > 0 { "≥" } else { "" }, number(lost))),
            replicas_agree.map(|agree| if agree { "agreed" } else { "diverged" }.into()),
        ];
        let missing = if self.row.verdict == Kind::SingleCopy { "-" } else { "unknown" };
        cells.map(|cell| cell.unwrap_or_else(|| missing.into()))
    }

    fn cells(&self) -> [String; 7] {
        let [reads, writes, stale, lost, replicas] = self.measurements();
        let mark = if self.row.as_expected() { "" } else { "✗" };
        let verdict = format!("{}{mark}", self.row.verdict.as_str());
        [text::plain(&self.row.mode), reads, writes, stale, lost, replicas, verdict]
    }

    fn recovery(&self) -> String {
        match self.row.recovery {
            FirstSuccess::After { time } => text::duration(time),
            FirstSuccess::Never { .. } => "failed".into(),
            FirstSuccess::NotExercised => "-".into(),
        }
    }
}

const HEADS: [[&str; 7]; 3] = [
    ["", "sides", "sides", "", "", "replicas", ""],
    ["replication", "serving", "serving", "stale", "lost", "after", "CAP"],
    ["design", "reads", "writes", "reads", "writes", "the heal", "verdict"],
];
const NUMBER_COLUMNS: [usize; 2] = [3, 4];
const VERDICT_COLUMN: usize = 6;
const SHORTEST_NAME: usize = 11;

pub struct Demo {
    pub designs: Vec<Design>,
    /// How the user started splitbrain, as a shell word.
    pub program: String,
}

impl Demo {
    /// The table, and the meaning of its verdicts.
    pub fn table(&self, screen: Screen) -> String {
        let heads = HEADS.map(|line| line.map(String::from));
        let rows: Vec<[String; 7]> = self.designs.iter().map(Design::cells).collect();
        let columns = layout(&[&heads[..], &rows].concat(), screen.columns);
        let measurements = |cells: &[String; 7]| -> String {
            let cell = |(at, Column { width, gap }): (usize, &Column)| {
                let align = if NUMBER_COLUMNS.contains(&at) { text::right } else { text::left };
                align(&cells[at], *width) + &" ".repeat(*gap)
            };
            columns.iter().enumerate().map(cell).collect()
        };
        let head =
            |it: &[String; 7]| screen.bold((measurements(it) + &it[VERDICT_COLUMN]).trim_end());
        let mut lines: Vec<String> = heads.iter().map(head).collect();
        for (design, cells) in self.designs.iter().zip(&rows) {
            let state = if design.row.as_expected() { State::Valid } else { State::Refuted };
            lines.push(measurements(cells) + &screen.state(state, &cells[VERDICT_COLUMN]));
        }
        lines.push(String::new());
        for (verdict, meaning) in self.meanings() {
            let head = format!("{verdict:13}");
            lines.extend(wrap_beside(&head, head.len(), meaning, screen.columns));
        }
        lines.push(String::new());
        lines.extend(wrap(&self.result(), screen.columns));
        text::ended(&lines)
    }

    /// The same table with an explanation per design and a link to its report.
    pub fn page(&self, date: &str) -> Result<String, HtmlError> {
        Ok(Page { date, demo: self }.render()?)
    }

    /// The commands that test a real database.
    pub fn next_commands(&self) -> [String; 2] {
        ["targets install etcd", "run register --target etcd"]
            .map(|it| format!("{} {it}", self.program))
    }

    fn result(&self) -> String {
        let rows = self.designs.iter().map(|design| &design.row);
        let wrong = rows.filter(|row| !row.as_expected());
        let wrong: Vec<String> = wrong
            .map(|row| {
                format!(" Expected for {}: {}.", text::plain(&row.mode), row.expected.as_str())
            })
            .collect();
        let all = self.designs.len();
        format!("{} of {all} came out as expected.{}", all - wrong.len(), wrong.concat())
    }

    /// The verdicts that occur, with their definitions.
    fn meanings(&self) -> Vec<(&'static str, &'static str)> {
        let meaning = |kind| match kind {
            Kind::CP => "linearizable; one side of a partition keeps serving",
            Kind::CHalts => "linearizable; no side serves both reads and writes",
            Kind::AP => "not linearizable; both sides keep serving",
            Kind::Mixed => "both sides serve reads, some stale; one side serves writes",
            Kind::Neither => "not linearizable, and a side stops serving too",
            Kind::SingleCopy => "linearizable without replicas, so CAP does not apply",
            Kind::Inconclusive => "too little evidence; the report says why",
        };
        let occurs = |kind: &Kind| self.designs.iter().any(|it| it.row.verdict == *kind);
        Kind::ALL.into_iter().filter(occurs).map(|kind| (kind.as_str(), meaning(kind))).collect()
    }
}

struct Column {
    width: usize,
    gap: usize,
}

/// The columns before the verdict. To fit, gaps shrink first, then the names, and then the last columns go.
fn layout(rows: &[[String; 7]], screen: usize) -> Vec<Column> {
    let width = |at: usize| rows.iter().map(|row| text::columns(&row[at])).max().unwrap_or(0);
    let excess = |columns: &[Column]| {
        let used: usize = columns.iter().map(|it| it.width + it.gap).sum();
        (used + width(VERDICT_COLUMN)).saturating_sub(screen)
    };
    let mut columns =
        Vec::from_iter((0..VERDICT_COLUMN).map(|at| Column { width: width(at), gap: 2 }));
    let narrowed = excess(&columns);
    columns.iter_mut().take(narrowed).for_each(|column| column.gap = 1);
    columns[0].width = width(0).saturating_sub(excess(&columns)).max(SHORTEST_NAME);
    while columns.len() > 1 && excess(&columns) > 0 {
        columns.pop();
    }
    columns
}

#[derive(Template)]
#[template(path = "demo.html")]
struct Page<'a> {
    date: &'a str,
    demo: &'a Demo,
}

impl Page<'_> {
    /// The headings of [`Design::measurements`].
    fn heads(&self) -> Vec<String> {
        (1..VERDICT_COLUMN).map(|at| HEADS.map(|line| line[at]).join(" ").trim().into()).collect()
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    fn row(mode: &str, expected: Kind, verdict: Kind) -> DemoRow {
        let violated = verdict != Kind::CP;
        let side = |name: &str, writes| Side {
            name: name.to_string(),
            reads: Some(0.9999),
            writes: Some(writes),
        };
        DemoRow {
            mode: mode.to_string(),
            explanation: "Raft, reads from the node's own state: they may be stale.".to_string(),
            expected,
            verdict,
            sentence: "Reads were stale on the minority side.".to_string(),
            violated: violated.then(|| "linearizable".to_string()),
            sides: vec![side("majority", 1.0), side("minority", 0.0)],
            recovery: FirstSuccess::After { time: Duration::from_millis(1_240) },
            report: format!("{mode}/report.html"),
        }
    }

    fn rows() -> Vec<DemoRow> {
        let mut rows = vec![
            row("single", Kind::SingleCopy, Kind::SingleCopy),
            row("primary-sync", Kind::CHalts, Kind::CHalts),
            row("majority", Kind::CP, Kind::CP),
            row("majority-local-reads", Kind::Mixed, Kind::Inconclusive),
            row("gossip-lww", Kind::AP, Kind::AP),
        ];
        rows[0].sides.clear();
        rows[1].recovery = FirstSuccess::Never { attempted: 12 };
        rows
    }

    #[test]
    fn the_table_fits_the_terminal_and_marks_what_was_not_expected() {
        let observed = Observed {
            served_reads: Some(observed::Serving::Majority),
            served_writes: Some(observed::Serving::OneOrBoth),
            stale_reads: Some(12_345),
            lost_writes: Some(60),
            replicas_agree: Some(false),
        };
        let designs = rows().into_iter().map(|row| Design { row, observed: observed.clone() });
        let demo = Demo { designs: designs.collect(), program: "splitbrain".into() };
        let table = demo.table(Screen::PLAIN);
        assert!(table.lines().all(|line| text::columns(line) <= 80), "{table}");
        let words = Vec::from_iter(table.split_whitespace()).join(" ");
        for part in [
            "majority-local-reads majority one or both 12,345 ≥60 diverged inconclusive✗",
            "AP not linearizable",
            "4 of 5 came out as expected. Expected for majority-local-reads: mixed.",
        ] {
            assert!(words.contains(part), "{part}: {table}");
        }
        let narrow = demo.table(Screen { columns: 40, ..Screen::PLAIN });
        assert!(narrow.lines().all(|line| text::columns(line) <= 40), "{narrow}");
        assert!(narrow.contains("inconclusive✗"), "{narrow}");
    }

    fn demo(rows: &[DemoRow]) -> Demo {
        let design = |row: &DemoRow| Design { row: row.clone(), observed: Observed::default() };
        Demo { designs: rows.iter().map(design).collect(), program: "splitbrain".into() }
    }

    #[test]
    fn long_names_are_cut_to_fit() {
        let mut rows = rows();
        rows[2].mode = "a-mode-with-a-name-that-is-much-longer-than-any-column".to_string();
        let table = demo(&rows).table(Screen::PLAIN);
        assert!(table.lines().all(|line| text::columns(line) <= 80), "{table}");
        assert!(table.contains('…'));
    }

    #[test]
    fn the_page_links_every_report_and_loads_nothing() {
        let mut rows = rows();
        rows[0].explanation = "<script>alert(1)</script>".to_string();
        let page = demo(&rows).page("2026-07-01 14:03 UTC").unwrap();
        for row in &rows {
            assert!(page.contains(&format!("href=\"{}\"", row.report)), "{}", row.report);
        }
        assert!(!page.contains("<script") && !page.contains("src=") && !page.contains("://"));
        assert!(page.contains("4 of 5"));
    }
}
