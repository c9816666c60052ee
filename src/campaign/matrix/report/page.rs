//! `matrix.html`: every system with its settings. One file, no network.

use std::path::Path;

use askama::Template;
use splitbrain_analysis::{Course, Scope, Summary};
use splitbrain_checkers::verdict::Kind;
use splitbrain_report::page::frame::Frame;
use splitbrain_report::page::html::HtmlError;
use splitbrain_report::page::sparkline;
use splitbrain_report::sections::labels::State;
use splitbrain_spec::Behaviour;

use super::isolation::{Words, words};
use super::{audit, behaved, expectation, has_unexpected_verdict, remark, summary, uncut_in_words};
use crate::matrix::{Pacelc, Row, System};

const MATRIX_STYLE: &str = include_str!("matrix.css");

#[derive(Template)]
#[template(path = "matrix.html", blocks = ["body"])]
struct Page<'a> {
    date: &'a str,
    summary: String,
    systems: Vec<SystemView<'a>>,
    /// Of each system: the rows whose transactions were run.
    isolated: Vec<(String, Words)>,
}

struct SystemView<'a> {
    system: &'a System,
    name: String,
    cells: Vec<Cell<'a>>,
}

/// One choice of settings.
struct Cell<'a> {
    settings: String,
    verdict: String,
    /// Classes of the style sheet.
    style: &'static str,
    remark: String,
    /// Empty if the remark names the expected verdict, or the row has none.
    expected: String,
    /// The recipe's note and known counterexample.
    notes: Vec<String>,
    /// The audit's result and its page.
    audit: Option<(String, String)>,
    needs_audit: bool,
    run: Option<Shown<'a>>,
    /// Seed and report of every run.
    runs: Vec<(u64, String)>,
    /// Both halves in one word.
    pacelc: &'a Pacelc,
    uncut: Option<ShownUncut>,
}

/// The run without cuts that stands for a row.
struct ShownUncut {
    /// What it waited for, and how much was stale; or why nothing is known.
    sentence: String,
    report: String,
}

/// The run that stands for a row.
struct Shown<'a> {
    course: &'a Course,
    /// Mark and model: the weakest that was refuted, undecided ones, the strongest that holds.
    ladder: Vec<(State, &'static str)>,
    /// The witness, or what the verdict says.
    sentence: &'a str,
    scope: &'a Scope,
}

/// The page. It lies in `folder`, and links reports from there; `date` is printed as it is.
pub fn page(systems: &[System], folder: &Path, date: &str) -> Result<String, HtmlError> {
    let isolated = systems.iter().flat_map(|system| {
        let run = system.isolated.iter().filter(|row| !row.runs.is_empty());
        run.map(|row| (system.name_and_version(), words(row)))
    });
    let page = Page {
        date,
        summary: summary(systems),
        systems: systems.iter().map(|system| view(system, folder)).collect(),
        isolated: isolated.collect(),
    };
    let body = &page.as_body().render()?;
    Ok(Frame { title: "Database matrix", sources: "", style: MATRIX_STYLE, body }.render()?)
}

fn view<'a>(system: &'a System, folder: &Path) -> SystemView<'a> {
    let cell = |row: &'a Row| {
        let run = row.shown();
        let verdict = row.verdict();
        let known =
            row.unseen_counterexample().map(|known| format!("known counterexample: {known}"));
        // The audit or the counterexample decides the row if its runs do not have that verdict.
        let audited = verdict.filter(|it| row.verdicts.iter().all(|tally| tally.verdict != *it));
        let style = audited.or(run.map(Summary::behaviour));
        let shows_expected = !row.expected.is_empty() && !has_unexpected_verdict(row);
        Cell {
            settings: row.label(),
            verdict: audited.map_or_else(|| behaved(row), |verdict| verdict.to_string()),
            style: style.map_or("not-run", behaviour_style),
            notes: row.labels.note.iter().cloned().chain(known).collect(),
            audit: row.audit().map(|it| (audit::cell(it), address(&it.report, folder))),
            needs_audit: matches!(verdict.and_then(Behaviour::kind), Some(Kind::CP | Kind::CHalts)),
            remark: remark(row),
            expected: if shows_expected { expectation(row) } else { String::new() },
            run: run.map(shown),
            runs: row
                .runs
                .iter()
                .map(|run| (run.scope.seed, address(&run.report, folder)))
                .collect(),
            pacelc: &row.pacelc,
            uncut: row.uncut.shown().map(|run| ShownUncut {
                sentence: uncut_in_words(run),
                report: address(&run.report, folder),
            }),
        }
    };
    SystemView {
        name: system.name_and_version(),
        cells: system.rows.iter().map(cell).collect(),
        system,
    }
}

fn shown(run: &Summary) -> Shown<'_> {
    let refuted = run.weakest_refuted().map(|model| (State::Refuted, model.name()));
    let kept = run.strongest_kept().map(|model| (State::Valid, model.name()));
    let undecided = run.undecided_models().into_iter().map(|model| (State::Unknown, model.name()));
    Shown {
        course: &run.course,
        ladder: refuted.into_iter().chain(undecided).chain(kept).collect(),
        sentence: run.witness.as_deref().unwrap_or(run.reason()),
        scope: &run.scope,
    }
}

/// The class of the style sheet for what a run came to.
fn behaviour_style(behaviour: Behaviour) -> &'static str {
    kind_style(match behaviour {
        Behaviour::Kept => Kind::CP,
        Behaviour::Broken => Kind::Neither,
        Behaviour::Cap(kind) => kind,
    })
}

/// The class of the style sheet for a verdict.
pub fn kind_style(kind: Kind) -> &'static str {
    match kind {
        Kind::CP => "cp",
        Kind::CHalts => "halts",
        Kind::AP => "ap",
        Kind::Mixed => "mixed",
        Kind::Neither => "neither",
        Kind::SingleCopy => "single",
        Kind::Inconclusive => "open",
    }
}

/// A report as the page links it: relative where it lies below the page.
fn address(report: &str, folder: &Path) -> String {
    let path = Path::new(report);
    path.strip_prefix(folder).unwrap_or(path).to_string_lossy().into_owned()
}
