//! The summary of a run for a terminal: the [`Overview`] in at most 80 columns.
//!
//! The fault table and the counterexample are shortened where they are long; what is left out is
//! counted, and is on the page.

use super::labels::State;
use super::overview::{CheckRow, Counterexample, FaultRow, OperationRow, Overview};
use super::{command, fault_stats, logs, regions, requests};
use crate::analysis::story::Story;
use crate::analysis::{RunData, Status};
use crate::spec::Change;
use crate::support::screen::{Screen, wrap_beside};
use crate::support::text;

/// The height that the fault table is fitted to. The story, and a run with much to report, take more lines.
pub const LINES: usize = 24;

/// Faults that are shown however long the rest is.
const FAULTS: usize = 4;
/// The same for faults with a row for each side: one per node of a small cluster.
const FAULTS_WITH_SIDES: usize = 3;
/// Operations of a counterexample that are shown.
const OPERATIONS: usize = 6;
/// Statements of a transaction that are shown.
const STATEMENTS: usize = 6;
/// Lines of one step of the story.
const STEP: usize = 8;
/// Lines of one sentence.
const SENTENCE: usize = 4;

/// The summary. Every line ends with a line break.
pub fn terminal(data: &RunData, screen: Screen) -> String {
    with_end(data, where_and_again(data, screen), screen)
}

/// The summary with other lines in place of the paths and the command.
pub(crate) fn with_end(data: &RunData, end: Vec<String>, screen: Screen) -> String {
    of_overview(data, &Overview::of(data), end, screen)
}

pub(super) fn of_overview(
    data: &RunData,
    overview: &Overview,
    end: Vec<String>,
    screen: Screen,
) -> String {
    let counterexample = overview.counterexample.as_ref().map(|it| counterexample(it, screen));
    let above = top(overview, screen);
    let leads = logs::terminal_lines(data).into_iter().flat_map(|(label, line)| {
        paragraph(
            &text::left(label, 11),
            &line,
            if label == "crash" { SENTENCE } else { 2 },
            screen,
        )
    });
    let end = leads.chain(end).collect();
    let below = [counterexample.unwrap_or_default(), command::terminal_lines(data, screen), end];
    let parts = above.iter().chain(&below).filter(|part| !part.is_empty());
    let room = LINES.saturating_sub(parts.map(|part| part.len() + 1).sum());
    let height = overview.faults.iter().map(|row| fault_cells(row).len()).max().unwrap_or(1);
    let room = (room / height).max(1 + if height == 1 { FAULTS } else { FAULTS_WITH_SIDES });
    let stats = fault_stats::terminal(fault_stats::of_run(data), screen);
    // A run with regions is about their latencies.
    let table = match regions::table(data, LINES / 2, screen) {
        table if !table.is_empty() => table,
        _ if !stats.is_empty() && data.safety_violations().is_empty() => {
            [stats, caveat(&overview.faults, &[], screen)].concat()
        }
        _ => {
            let has_clients = data.plan.workload.clients > 0;
            faults(&overview.faults, overview.main_fault, has_clients, room, screen)
        }
    };
    let ([header, checks, notes], [example, output, end]) = (above, below);
    let story = story(&data.diagnosis.story, screen);
    let parts = [header, story, checks, notes, table, example, output, end];
    let parts = parts.into_iter().filter(|part| !part.is_empty());
    text::ended(&parts.collect::<Vec<_>>().join(&String::new()))
}

/// The outcome, the checks and the notes.
fn top(overview: &Overview, screen: Screen) -> [Vec<String>; 3] {
    let head = [header(overview, screen), changes(&overview.changes, screen)].concat();
    [head, checks(&overview.checks, screen), notes(&overview.notes, screen)]
}

pub(super) fn changes(all: &[Change], screen: Screen) -> Vec<String> {
    all.iter().flat_map(|it| paragraph("changed  ", &it.message, SENTENCE, screen)).collect()
}

pub(super) fn notes(notes: &[String], screen: Screen) -> Vec<String> {
    notes.iter().flat_map(|note| paragraph("", note, SENTENCE, screen)).collect()
}

/// The summary without the story, the faults and the counterexample.
pub(super) fn checks_only(overview: &Overview, screen: Screen) -> String {
    text::ended(&top(overview, screen).concat())
}

impl Screen {
    pub fn state(self, state: State, text: &str) -> String {
        let code = match state {
            State::Refuted => "31",
            State::Excused => "36",
            State::Unknown => "33",
            State::Valid => "32",
            State::NotExercised => "2",
        };
        self.paint(code, text)
    }

    pub(crate) fn status(self, status: Status, text: &str) -> String {
        let code = match status {
            Status::Pass => "1;32",
            Status::Unknown => "1;33",
            Status::Fail => "1;31",
        };
        self.paint(code, text)
    }
}

/// Text beside a head, in at most `limit` lines.
pub(crate) fn paragraph(head: &str, words: &str, limit: usize, screen: Screen) -> Vec<String> {
    let indent = text::columns(head);
    let width = screen.columns.saturating_sub(indent).max(8);
    let lines = text::wrap_within(&text::plain(words), width, limit).into_iter().enumerate();
    let line = |(number, line): (usize, String)| match number {
        0 => format!("{head}{}", text::fit(&line, width)),
        _ => format!("{:indent$}{}", "", text::fit(&line, width)),
    };
    lines.map(line).collect()
}

/// The outcome and the CAP verdict.
pub(super) fn header(overview: &Overview, screen: Screen) -> Vec<String> {
    let (label, verdict) = overview.verdict.clone().unwrap_or_default();
    let width = overview.status.as_str().len().max(label.len()) + 2;
    let subject = text::fit(&overview.subject, 2 * screen.columns / 3 + 20);
    let headline = format!("{subject}: {}", overview.headline);
    let mut lines = status_lines(overview.status, width, &headline, screen);
    if overview.verdict.is_some() {
        lines.extend(paragraph(&text::left(label, width), &verdict, SENTENCE, screen));
    }
    lines
}

/// The headline beside the status, indented by at least `indent`.
pub(crate) fn status_lines(
    status: Status,
    indent: usize,
    headline: &str,
    screen: Screen,
) -> Vec<String> {
    let word = status.as_str().to_uppercase();
    let head = text::left(&word, indent.max(word.len() + 2));
    let mut lines = paragraph(&head, headline, SENTENCE + 1, screen);
    lines[0] = lines[0].replacen(&word, &screen.status(status, &word), 1);
    lines
}

/// The title, and each step beside its time.
pub(super) fn story(story: &Story, screen: Screen) -> Vec<String> {
    let times = story.times();
    let Some(width) = times.iter().map(String::len).max() else { return Vec::new() };
    let title = paragraph("", &story.title(), 2, screen).into_iter().map(|line| screen.bold(&line));
    let steps = story.steps.iter().zip(times).flat_map(|(step, time)| {
        paragraph(&format!("  {time:>width$}  "), &step.event.text, STEP, screen)
    });
    title.chain(steps).collect()
}

/// `  ✗ linearizable  127 of 212 keys`.
fn checks(rows: &[CheckRow], screen: Screen) -> Vec<String> {
    let widest = rows.iter().map(|row| text::columns(&row.name)).max().unwrap_or(0);
    let width = widest.min(screen.columns / 2);
    let lines = |row: &CheckRow| {
        let name = format!("{} {}", row.state.mark(), text::left(&text::plain(&row.name), width));
        let mut lines = paragraph(&format!("  {name}  "), &row.detail, 3, screen);
        lines[0] = lines[0].replacen(&name, &screen.state(row.state, &name), 1);
        lines
    };
    rows.iter().flat_map(lines).collect()
}

/// The row of a fault and, if its sides differ, a row for each.
fn fault_cells(row: &FaultRow) -> Vec<[String; 5]> {
    let cells = |name: String, from: &str, length: &str, [reads, writes]: [String; 2]| {
        [name, from.into(), length.into(), reads, writes]
    };
    let (down, sides) = match &row.sides[..] {
        [all] => (all.down.clone(), &[][..]),
        sides => (Default::default(), sides),
    };
    let sides = sides
        .iter()
        .map(|it| cells(format!("  {}", text::plain(&it.nodes)), "", "", it.down.clone()));
    [cells(text::plain(&row.name), &row.from, &row.length, down)].into_iter().chain(sides).collect()
}

/// The table of fewer than `room` faults, with the sides and notes of those that are shown. If not all
/// fit, those are the fault `main` and the ones just before it.
fn faults(
    all: &[FaultRow],
    main: Option<usize>,
    has_clients: bool,
    room: usize,
    screen: Screen,
) -> Vec<String> {
    if all.is_empty() {
        return Vec::new();
    }
    let shown = if all.len() < room { all.len() } else { room - 2 };
    let earlier = main.map_or(0, |main| (main + 1).saturating_sub(shown));
    let rows = &all[earlier..earlier + shown];
    let head = ["fault", "from", "for", "reads down", "writes down"].map(String::from);
    let cells: Vec<_> = rows.iter().map(fault_cells).collect();
    let mut table: Vec<[String; 5]> = [head].into_iter().chain(cells.concat()).collect();
    if !has_clients {
        table.iter_mut().flat_map(|row| &mut row[3..]).for_each(String::clear);
    }
    let mut aligned = align(&table, 0, screen.columns).into_iter();
    let mut lines: Vec<String> =
        aligned.next().into_iter().flatten().map(|head| screen.soft(&head)).collect();
    let mut noted: Vec<&String> = Vec::new();
    for (row, cells) in rows.iter().zip(cells) {
        lines.extend(aligned.by_ref().take(cells.len()).flatten());
        for note in row.triggers.iter().chain(&row.notes) {
            if !noted.contains(&note) {
                noted.push(note);
                lines.extend(paragraph("  ", note, 3, screen));
            }
        }
    }
    if shown < all.len() {
        let more = match (earlier, all.len() - earlier - shown) {
            (0, later) => text::count(later, "more fault", "more faults"),
            (_, 0) => text::count(earlier, "earlier fault", "earlier faults"),
            (_, later) => format!("{earlier} earlier and {later} later faults"),
        };
        lines.push(screen.soft(&format!("{more} in the report")));
        lines.extend(caveat(all, &noted, screen));
    }
    lines
}

/// A fault's last note is its caveat, which must be shown even if the fault is not.
fn caveat(all: &[FaultRow], noted: &[&String], screen: Screen) -> Vec<String> {
    let caveat = all.iter().filter_map(|row| row.notes.last()).find(|it| !noted.contains(it));
    caveat.map_or_else(Vec::new, |it| paragraph("  ", it, 3, screen))
}

/// The lines of each row, in left-aligned columns. Where the table is too wide, the column `flexible`
/// continues on further lines.
pub(super) fn align<const N: usize>(
    rows: &[[String; N]],
    flexible: usize,
    columns: usize,
) -> Vec<Vec<String>> {
    let widest = |at: usize| rows.iter().map(|row| text::columns(&row[at])).max().unwrap_or(0);
    let mut widths: [usize; N] = std::array::from_fn(|at| widest(at).min(columns / 3));
    let others = widths.iter().sum::<usize>() - widths[flexible] + 2 * (N - 1);
    widths[flexible] = widest(flexible).min(columns.saturating_sub(others).max(12));
    let line = |row: &[String; N]| {
        let cells: Vec<String> =
            row.iter().zip(widths).map(|(it, width)| text::left(it, width)).collect();
        text::fit(cells.join("  ").trim_end(), columns)
    };
    let lines = |row: &[String; N]| {
        let mut cells = row.clone();
        let indent = row[flexible].len() - row[flexible].trim_start().len();
        let continued = |part: String| {
            cells[flexible] = " ".repeat(indent) + &part;
            line(&std::mem::replace(&mut cells, std::array::from_fn(|_| String::new())))
        };
        text::wrap_within(
            row[flexible].trim_start(),
            widths[flexible].saturating_sub(indent).max(1),
            3,
        )
        .into_iter()
        .map(continued)
        .collect()
    };
    rows.iter().map(lines).collect()
}

fn counterexample(example: &Counterexample, screen: Screen) -> Vec<String> {
    let cells = |row: &OperationRow| {
        [&row.time, &row.node, &row.request, &row.response].map(|cell| text::plain(cell))
    };
    let mut rows = Vec::from_iter(&example.operations);
    // The last operation is usually the one that contradicts the others.
    let shown = OPERATIONS + example.added;
    let omitted = rows.len().saturating_sub(shown);
    let gap = if example.omits_earliest { 0 } else { shown - 1 };
    if omitted > 0 {
        rows.drain(gap..gap + omitted);
    }
    let inner = Screen { columns: screen.columns - 2, ..screen };
    let mut table = align(&Vec::from_iter(rows.iter().copied().map(cells)), 2, inner.columns);
    for (lines, row) in table.iter_mut().zip(rows) {
        lines.extend(requests::terminal_lines(&row.requests, inner));
    }
    if omitted > 0 {
        table.insert(gap, vec![screen.soft(&format!("({omitted} more in the report)"))]);
    }
    let title = screen.bold(&text::fit(&text::plain(&example.title), screen.columns));
    let table = table.iter().flatten().map(|line| format!("  {line}"));
    let explanation = paragraph("  ", &example.witness.sentence, SENTENCE + 3, screen);
    let promise =
        example.promise.iter().flat_map(|it| paragraph("  Promise: ", it, SENTENCE, screen));
    let mut lines =
        Vec::from_iter([title].into_iter().chain(promise).chain(table).chain(explanation));
    for (name, statements) in example.statements.iter().take(OPERATIONS) {
        lines.extend(paragraph("  ", &format!("{name}:"), 1, screen));
        lines.extend(
            statements.iter().take(STATEMENTS).flat_map(|it| paragraph("  - ", it, 3, screen)),
        );
        if let more @ 1.. = statements.len().saturating_sub(STATEMENTS) {
            lines.push(screen.soft(&format!("    ({more} more in the report)")));
        }
    }
    lines
}

/// The state of an existing cluster, the roles of the nodes, the path of the page, and the command that reproduces
/// the run. The last two stay whole, to be copied.
pub(super) fn where_and_again(data: &RunData, screen: Screen) -> Vec<String> {
    let report = format!("report     {}/report.html", text::plain(&data.scope.folder));
    let output = data.diagnosis.command.as_ref().map(|_| {
        format!("output     {}/{}", text::plain(&data.scope.folder), crate::store::COMMAND_LOG)
    });
    let roles = data.plan.target.nodes.topology().describe_roles();
    let roles = roles.map(|roles| format!("roles      {}", text::plain(&roles)));
    let cluster = data.diagnosis.cluster.iter();
    cluster
        .flat_map(|it| paragraph("cluster    ", &it.summary, STEP, screen))
        .chain(roles)
        .chain(output)
        .chain([report])
        .chain(reproduce(&data.scope.command, screen))
        .collect()
}

/// A long command continues over several lines as in a shell.
pub(crate) fn reproduce(command: &str, screen: Screen) -> Vec<String> {
    let command = text::plain(command);
    let mut lines = wrap_beside("reproduce  ", 11, &command, screen.columns - 2);
    // A line break inside quotes would change the command.
    if lines.iter().any(|line| line.matches('\'').count() % 2 == 1) {
        lines = vec![format!("reproduce  {command}")];
    }
    let last = lines.pop();
    lines.into_iter().map(|line| line + " \\").chain(last).collect()
}

#[cfg(test)]
mod tests;
