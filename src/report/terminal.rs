//! The summary of a run for a terminal: the [`Overview`] in at most 80 columns, with the outcome last.
//!
//! By default, `brief` selects what fits one screen. `-v` shows every section. Even then the fault table and the
//! counterexample are shortened where they are long; what is left out is counted, and is on the page.

pub(super) mod brief;
pub mod frame;
pub(crate) mod rounds;

use frame::{Content, Frame, Printout, field, fixes, reproduce, verbatim};
use splitbrain_analysis::explain::story::{Event, Story};
use splitbrain_analysis::{Outcome, Party, RunData, Scope, Status};
use splitbrain_store::{COMMAND_LOG, REPORT};
use splitbrain_support::screen::{Detail, Screen};
use splitbrain_support::text;

use super::result::TestResult;
use super::sections::labels::State;
use super::sections::overview::{CheckRow, Counterexample, FaultRow, OperationRow, Overview};
use super::sections::{client, command, fault_stats, logs, regions, requests, service};

/// The height of a screen. The full summary fits only its fault table to it.
pub const LINES: usize = 24;

/// Faults that are shown however long the rest is.
const FAULTS: usize = 4;
/// The same for faults with a row for each side: one per node of a small cluster.
const FAULTS_WITH_SIDES: usize = 3;
/// Operations of a counterexample that are shown.
const OPERATIONS: usize = 6;
/// Statements of a transaction that are shown.
const STATEMENTS: usize = 6;
/// Lines of a headline, or of a check with `-v`.
pub(super) const STEP: usize = 8;
/// Lines of one sentence.
pub(super) const SENTENCE: usize = 4;

/// The summary of one workload. `end` has the paths and the command.
pub fn printout(data: &RunData, frame: Frame<'_>, end: Vec<String>) -> Printout {
    match frame.detail {
        Detail::Quiet => frame.print(Content::default()),
        Detail::Brief => frame.fit(brief::of_run(data, frame, &end)),
        Detail::Full => frame.print(details(data, &Overview::of(data), frame, end)),
    }
}

/// The summary with all details. Every line ends with a line break.
pub fn terminal(data: &RunData, screen: Screen) -> String {
    let frame = Frame { result: &TestResult::of_run(data), detail: Detail::Full, screen };
    printout(data, frame, end(data, &data.outcome, Detail::Full, screen)).to_string()
}

/// The same without the paths and commands, which work only on this host.
pub fn for_bundle(data: &RunData, screen: Screen) -> String {
    let mut result = TestResult::of_run(data);
    // Other causes advise the author of the bundle, not its reader.
    result.outcome.cause.take_if(|it| it.party != Party::Setting && it.experiments.is_empty());
    result.outcome.cause.iter_mut().for_each(|it| it.next = None);
    printout(data, Frame { result: &result, detail: Detail::Full, screen }, Vec::new()).to_string()
}

/// The parts that have lines, with an empty line between them.
pub(super) fn joined(parts: impl IntoIterator<Item = Vec<String>>) -> Vec<String> {
    Vec::from_iter(parts.into_iter().filter(|it| !it.is_empty())).join(&String::new())
}

/// Every section of `-v`.
pub(super) fn details(
    data: &RunData,
    overview: &Overview,
    frame: Frame<'_>,
    end: Vec<String>,
) -> Content {
    let screen = frame.screen;
    let counterexample = overview.counterexample.as_ref().map(|it| counterexample(it, screen));
    let downtime = service::lines(overview.downtime.as_deref(), screen);
    let mut content = Content {
        below: vec![
            counterexample.unwrap_or_default(),
            client::excerpt(data, usize::MAX, screen),
            command::terminal_lines(data, screen),
        ],
        end: [downtime, log_lines(data, Detail::Full, screen), end].concat(),
        ..top(overview, screen)
    };
    let room = LINES.saturating_sub(frame.print(content.clone()).body.len());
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
    content.above.push(story(&data.diagnosis.story, screen));
    content.below.insert(0, table);
    content
}

/// The CAP verdict, the checks and the remarks.
pub(super) fn top(overview: &Overview, screen: Screen) -> Content {
    let (checks, remarks) = (overview.checks.clone(), overview.remarks.clone());
    Content { above: vec![verdict(overview, screen)], checks, remarks, ..Content::default() }
}

fn log_lines(data: &RunData, detail: Detail, screen: Screen) -> Vec<String> {
    let all = logs::terminal_lines(data, detail).into_iter();
    all.flat_map(|(label, line)| field(label, &line, SENTENCE, screen)).collect()
}

/// The text in the colour of an outcome.
pub fn paint_status(status: Status, text: &str, screen: Screen) -> String {
    let code = match status {
        Status::Pass => "1;32",
        Status::Unknown => "1;33",
        Status::Fail => "1;31",
    };
    screen.paint(code, text)
}

/// Text beside a head, in at most `limit` lines.
pub fn paragraph(head: &str, words: &str, limit: usize, screen: Screen) -> Vec<String> {
    let indent = text::columns(head);
    let width = screen.columns.saturating_sub(indent).max(8);
    let lines = text::wrap_within(&text::plain(words), width, limit).into_iter().enumerate();
    // A link that is cut leads nowhere.
    let fit =
        |line: String| if line.starts_with("https://") { line } else { text::fit(&line, width) };
    let line = |(number, line): (usize, String)| match number {
        0 => format!("{head}{}", fit(line)),
        _ => format!("{:indent$}{}", "", fit(line)),
    };
    lines.map(line).collect()
}

/// The CAP or PACELC verdict.
pub(super) fn verdict(overview: &Overview, screen: Screen) -> Vec<String> {
    let all = overview.verdict.iter();
    all.flat_map(|(label, text)| paragraph(&format!("{label:4}  "), text, SENTENCE, screen))
        .collect()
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
    let mut lines = paragraph(&head, headline, STEP, screen);
    lines[0] = lines[0].replacen(&word, &paint_status(status, &word, screen), 1);
    lines
}

/// The title, and each step beside its time.
pub(super) fn story(story: &Story, screen: Screen) -> Vec<String> {
    steps(story, screen, |event| Some(event.text.clone()))
}

/// `shown` gives the text of a step, or `None` to omit it. No step is truncated, because it may be a proof.
fn steps(story: &Story, screen: Screen, shown: impl Fn(&Event) -> Option<String>) -> Vec<String> {
    let times = story.times();
    let Some(width) = times.iter().map(String::len).max() else { return Vec::new() };
    let title = paragraph("", &story.title(), 2, screen).into_iter().map(|line| screen.bold(&line));
    let steps = story.steps.iter().zip(times).filter_map(|(step, time)| {
        let text = shown(&step.event)?;
        Some(paragraph(&format!("  {time:>width$}  "), &text, usize::MAX, screen))
    });
    title.chain(steps.flatten()).collect()
}

/// `  ✗ linearizable  127 of 212 keys`.
pub(super) fn checks(rows: &[CheckRow], limit: usize, screen: Screen) -> Vec<String> {
    let widest = rows.iter().map(|row| text::columns(&row.name)).max().unwrap_or(0);
    let width = widest.min(screen.columns / 2);
    let lines = |row: &CheckRow| {
        let name = format!("{} {}", row.state.mark(), text::left(&text::plain(&row.name), width));
        // A verdict says little without its reason.
        let limit = if row.state == State::NotExercised { limit.max(2) } else { limit };
        let mut lines = paragraph(&format!("  {name}  "), &row.detail, limit, screen);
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
        lines.extend(row.requests.iter().flat_map(|it| paragraph("  ", it, 3, screen)));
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

/// A fault's last note may be a caveat, which must be shown even if the fault is not.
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
    let explanation = paragraph("  ", &example.witness.sentence, usize::MAX, screen);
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

/// The lines above the outcome: the state of an existing cluster, paths, and what to do next. `outcome` is that
/// of the whole run.
pub(super) fn end(
    data: &RunData,
    outcome: &Outcome,
    detail: Detail,
    screen: Screen,
) -> Vec<String> {
    let is_full = detail == Detail::Full;
    let mut lines = if is_full { Vec::new() } else { log_lines(data, detail, screen) };
    let cluster = data.diagnosis.cluster.iter();
    lines.extend(cluster.flat_map(|it| field("cluster", &it.summary, STEP, screen)));
    let roles = data.plan.target.nodes.topology().describe_roles().filter(|_| is_full);
    lines.extend(roles.map(|roles| verbatim("roles", &roles)));
    if data.diagnosis.command.is_some() && (is_full || outcome.status != Status::Pass) {
        lines.push(verbatim("output", &format!("{}/{COMMAND_LOG}", data.scope.folder)));
    }
    lines.extend(next_steps(&data.scope, outcome, detail, screen));
    lines
}

/// The path of the page, the command that reproduces the run, and the fix for an unknown outcome. The first two
/// stay whole, to be copied.
pub(super) fn next_steps(
    scope: &Scope,
    outcome: &Outcome,
    detail: Detail,
    screen: Screen,
) -> Vec<String> {
    let mut lines = vec![report_path(scope)];
    let has_next =
        outcome.cause.as_ref().is_some_and(|it| it.party == Party::Setting && it.next.is_some());
    if detail == Detail::Full {
        lines.extend(reproduce(&scope.command, screen));
    } else if outcome.status == Status::Fail && !has_next {
        lines.extend(reproduce(&relative_command(scope), screen));
    }
    lines.extend(fixes(outcome, detail, screen));
    lines
}

fn report_path(scope: &Scope) -> String {
    verbatim("report", &format!("{}/{REPORT}", scope.folder))
}

/// The command with the run's directory as seen from here. `./` keeps it from naming a built-in workload.
fn relative_command(Scope { command, folder, .. }: &Scope) -> String {
    match std::path::absolute(folder).ok().filter(|_| !folder.starts_with('/')) {
        Some(path) => command.replacen(&*path.to_string_lossy(), &format!("./{folder}"), 1),
        None => command.clone(),
    }
}

#[cfg(test)]
mod tests;
