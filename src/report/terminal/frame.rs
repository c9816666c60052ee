//! The layout of every result in the terminal: the command's own sections, the checks, the notes, the labelled
//! lines, and the outcome last. A pass keeps its notes, however long they are.

use std::fmt;

use splitbrain_analysis::{ExperimentRow, Outcome, Status};
use splitbrain_spec::{Note, NoteKind, PartKind, Severity};
use splitbrain_support::screen::{Detail, Screen, was_announced, wrap_command, wrap_with_command};
use splitbrain_support::text;

use super::{LINES, SENTENCE, STEP, checks, joined, paragraph, status_lines};
use crate::result::TestResult;
use crate::sections::labels::State;
use crate::sections::overview::CheckRow;
use crate::terminal::paint_status;

/// The height of a pass.
pub(crate) const PASS_LINES: usize = 13;
/// The most lines that caveats take in a failure that does not fit otherwise.
const CAVEATS: usize = 3;
/// The width of a label such as `report`.
const LABEL: usize = 11;

#[derive(Clone, Copy)]
pub struct Frame<'a> {
    pub result: &'a TestResult,
    pub detail: Detail,
    pub screen: Screen,
}

/// What a command adds to the frame.
#[derive(Clone, Default)]
pub struct Content {
    /// The sections before the checks.
    pub above: Vec<Vec<String>>,
    pub checks: Vec<CheckRow>,
    /// Results that are no checks.
    pub remarks: Vec<String>,
    /// The sections after the notes.
    pub below: Vec<Vec<String>>,
    /// The labelled lines.
    pub end: Vec<String>,
    /// Replaces that of the outcome.
    pub headline: Option<String>,
    /// Omits the empty lines between sections.
    pub is_compact: bool,
}

pub struct Printout {
    /// The lines above the outcome.
    pub body: Vec<String>,
    outcome: Vec<String>,
}

/// Every line ends with a line break.
impl fmt::Display for Printout {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}{}", text::ended(&self.body), text::ended(&self.outcome))
    }
}

/// How much a summary is condensed to fit.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Density {
    Loose,
    Medium,
    Dense,
}

impl Density {
    pub fn select(self, lines: [usize; 3]) -> usize {
        lines[self as usize]
    }

    /// The most lines of a check or a caveat. Only a failure truncates them.
    fn lines(self, status: Status) -> usize {
        if status == Status::Fail { self.select([4, 2, 1]) } else { usize::MAX }
    }
}

impl<'a> Frame<'a> {
    pub fn stdout(result: &'a TestResult) -> Frame<'a> {
        Frame { result, detail: Detail::current(), screen: Screen::stdout() }
    }

    pub fn print(self, content: Content) -> Printout {
        self.layout(content, Density::Loose)
    }

    /// The loosest summary that fits one screen, or else the densest.
    pub fn fit(self, content: impl Fn(Density) -> Content) -> Printout {
        use Density::{Dense, Loose, Medium};
        let status = self.result.outcome.status;
        let [loose, medium, dense] = [Loose, Medium, Dense].map(content);
        let compact = |content: &Content| Content { is_compact: true, ..content.clone() };
        let mut all = vec![self.layout(loose, Loose), self.layout(medium.clone(), Medium)];
        // A dense failure truncates its lines, which costs more than the empty lines are worth.
        all.extend((status == Status::Fail).then(|| self.layout(compact(&medium), Medium)));
        let fallback = all.len();
        all.extend([dense.clone(), compact(&dense)].map(|it| self.layout(it, Dense)));
        // A terminal wraps long paths.
        let rows =
            |line: &str| textwrap::core::display_width(line).div_ceil(self.screen.columns).max(1);
        let height = |printout: &Printout| printout.to_string().lines().map(rows).sum::<usize>();
        let within = |most| all.iter().position(|it| height(it) <= most);
        let has_passed = status == Status::Pass;
        // The shell's prompt takes the last row.
        let best = within(PASS_LINES).filter(|_| has_passed).or_else(|| within(LINES - 1));
        if let Some(best) = best.or_else(|| within(LINES)) {
            return all.swap_remove(best);
        }
        // The page and `-v` have that command too.
        let end = without_reproduce(&medium.end);
        let shortened = self.layout(Content { end, ..compact(&medium) }, Medium);
        if height(&shortened) <= LINES { shortened } else { all.swap_remove(fallback) }
    }

    fn layout(self, content: Content, density: Density) -> Printout {
        let Frame { result, detail, screen } = self;
        let outcome = self.outcome(content.headline.as_ref().unwrap_or(&result.outcome.headline));
        let mut sections = content.above;
        let notes = match result.part_kind {
            PartKind::Files => {
                sections.push(files(result, screen));
                result.own_notes.clone()
            }
            _ => result.shown_notes(),
        };
        match detail {
            Detail::Quiet => return Printout { body: Vec::new(), outcome },
            Detail::Brief => {
                let checks = results(content.checks, density.lines(result.outcome.status), screen);
                sections.push([checks, self.brief_notes(content.remarks, notes, density)].concat());
            }
            Detail::Full => {
                let remarks =
                    content.remarks.iter().flat_map(|it| paragraph("", it, SENTENCE, screen));
                sections.push(checks(&content.checks, STEP, screen));
                sections.push(
                    notes.iter().flat_map(|it| full_note(it, screen)).chain(remarks).collect(),
                );
            }
        }
        let end = [content.end, cause(&result.outcome, detail, density, screen)].concat();
        sections.extend(content.below.into_iter().chain([end]));
        let mut body = if content.is_compact { sections.concat() } else { joined(sections) };
        if let Some(description) = &result.description {
            body.insert(0, screen.bold(&text::fit(&text::plain(description), screen.columns)));
        }
        body.extend((detail == Detail::Full).then(String::new));
        Printout { body, outcome }
    }

    /// A long outcome breaks after its subject, unless that takes another line.
    fn outcome(self, headline: &str) -> Vec<String> {
        let (status, screen) = (self.result.outcome.status, self.screen);
        if self.result.subject.is_empty() {
            return status_lines(status, 0, headline, screen);
        }
        let subject = format!("{}:", text::fit(&self.result.subject, 2 * screen.columns));
        let filled = status_lines(status, 0, &format!("{subject} {headline}"), screen);
        let mut lines = status_lines(status, 0, &subject, screen);
        lines.extend(paragraph(&" ".repeat(status.as_str().len() + 2), headline, STEP, screen));
        if lines.len() > filled.len() { filled } else { lines }
    }

    fn brief_notes(
        self,
        mut remarks: Vec<String>,
        mut notes: Vec<Note>,
        density: Density,
    ) -> Vec<String> {
        let (status, mut caveats) = (self.result.outcome.status, Vec::new());
        let is_cut = (status, density) == (Status::Fail, Density::Dense);
        notes.retain(|it| !was_announced(&it.message));
        if is_cut {
            use NoteKind::{DiscardedWrites, Excused, UncheckedLoss};
            // Only the first are shown.
            notes.sort_by_key(|it| !matches!(it.kind, UncheckedLoss | DiscardedWrites | Excused));
        }
        for note in notes {
            match note.kind.severity() {
                // A failure holds whatever was not covered.
                Severity::Info => remarks.extend((status != Status::Fail).then_some(note.message)),
                _ => caveats.push(note.message),
            }
        }
        if is_cut && caveats.len() > CAVEATS {
            let omitted = caveats.split_off(CAVEATS - 1).len();
            caveats.push(format!("{omitted} more caveats, which `splitbrain report -v` shows"));
        }
        let remarks = remarks.iter().flat_map(|it| paragraph("  – ", it, usize::MAX, self.screen));
        let lines = |it: &String| caveat("  ! ", it, density.lines(status), self.screen);
        remarks.chain(caveats.iter().flat_map(lines)).collect()
    }
}

/// The labelled lines without `reproduce` and its continuations.
fn without_reproduce(lines: &[String]) -> Vec<String> {
    let entries = lines.chunk_by(|_, next| next.starts_with(' '));
    entries.filter(|it| !it[0].starts_with("reproduce ")).flatten().cloned().collect()
}

fn caveat(head: &str, message: &str, limit: usize, screen: Screen) -> Vec<String> {
    let mut lines = paragraph(head, message.trim_end_matches('.'), limit, screen);
    lines[0] = lines[0].replacen('!', &paint_status(Status::Unknown, "!", screen), 1);
    lines
}

fn full_note(note: &Note, screen: Screen) -> Vec<String> {
    let text = note.long.as_ref().unwrap_or(&note.message);
    match note.kind.severity() {
        Severity::Change => paragraph("changed  ", text, usize::MAX, screen),
        Severity::Info => paragraph("", text, usize::MAX, screen),
        _ => paragraph("", &format!("{}: {text}", note.label()), usize::MAX, screen),
    }
}

/// A line for each file of a suite, with its notes below it. The failures are last, to stay on the screen.
fn files(suite: &TestResult, screen: Screen) -> Vec<String> {
    let mut files = Vec::from_iter(&suite.parts);
    files.sort_by_key(|(_, file)| file.outcome.status);
    let width = files.iter().map(|(name, _)| text::columns(name)).max().unwrap_or_default();
    let row = |(name, file): &(String, TestResult)| {
        let (status, headline) = (file.outcome.status, text::plain(&file.outcome.headline));
        let mark = paint_status(status, State::from(status).mark(), screen);
        let mut lines = vec![format!("  {mark} {}  ", text::left(&text::plain(name), width))];
        // The end of a headline may limit a pass, so it is never shortened.
        match width + 6 + text::columns(&headline) <= screen.columns {
            true => lines[0] += &headline,
            false => lines.extend(paragraph("      ", &headline, usize::MAX, screen)),
        }
        let notes = file.shown_notes().into_iter().filter(|it| !was_announced(&it.message));
        lines.extend(notes.flat_map(|it| match it.kind.severity() {
            Severity::Info => paragraph("    – ", &it.message, usize::MAX, screen),
            _ => caveat("    ! ", &it.message, usize::MAX, screen),
        }));
        lines
    };
    files.into_iter().flat_map(row).collect()
}

/// The rows without a detail share the first line.
fn results(rows: Vec<CheckRow>, limit: usize, screen: Screen) -> Vec<String> {
    let (bare, detailed): (Vec<_>, Vec<_>) = rows.into_iter().partition(|it| it.detail.is_empty());
    let mut lines: Vec<String> = Vec::new();
    for row in bare {
        let note = if row.state == State::Excused { " (excused)" } else { "" };
        let name = format!("  {} {}{note}", row.state.mark(), text::plain(&row.name));
        let name = screen.state(row.state, &text::fit(&name, screen.columns));
        let width = textwrap::core::display_width;
        match lines.last_mut().filter(|it| width(it) + width(&name) <= screen.columns) {
            Some(line) => *line += &name,
            None => lines.push(name),
        }
    }
    [lines, checks(&detailed, limit, screen)].concat()
}

/// Text beside a label, in at most `limit` lines.
pub fn field(label: &str, words: &str, limit: usize, screen: Screen) -> Vec<String> {
    paragraph(&text::left(label, LABEL), words, limit, screen)
}

/// A path or a command beside a label. It stays on one line, to be copied.
pub fn verbatim(label: &str, value: &str) -> String {
    format!("{label:LABEL$}{}", text::plain(value))
}

/// The next step for an unknown outcome, or all of them with `-v`.
pub fn fixes(outcome: &Outcome, detail: Detail, screen: Screen) -> Vec<String> {
    let shown = if detail == Detail::Full { usize::MAX } else { 1 };
    let lines = |it| wrap_with_command(&text::left("fix", LABEL), &text::plain(it), screen.columns);
    outcome.next_steps().into_iter().take(shown).flat_map(lines).collect()
}

/// The lines `cause`, `fix` and `next` of a failure. A dense summary omits the price of the fix.
pub fn cause(outcome: &Outcome, detail: Detail, density: Density, screen: Screen) -> Vec<String> {
    let Some(cause) = &outcome.cause else { return Vec::new() };
    let fix = if density == Density::Dense { cause.fix.clone() } else { cause.fix_with_price() };
    let mut lines = field("cause", &cause.text, usize::MAX, screen);
    lines.extend(experiments(&cause.experiments, screen));
    lines.extend(field("fix", &fix, usize::MAX, screen));
    let source = cause.source.as_ref().filter(|_| detail == Detail::Full);
    lines.extend(source.map(|it| verbatim("source", it)));
    lines.extend(cause.next.iter().flat_map(|it| command_lines("next", it, screen)));
    lines
}

/// The table of control runs.
fn experiments(rows: &[ExperimentRow], screen: Screen) -> Vec<String> {
    /// A longer name has its result on the same line, outside the column.
    const WIDEST: usize = 44;
    let widths = rows.iter().map(|it| text::columns(&it.change));
    let width = widths.filter(|it| *it <= WIDEST).max().unwrap_or_default();
    let labels = ["runs"].into_iter().chain(std::iter::repeat(""));
    let lines = |(row, label): (&ExperimentRow, &str)| {
        let head = format!("{label:LABEL$}{}  ", text::left(&row.change, width));
        match text::columns(&head) + text::columns(&row.result()) <= screen.columns {
            true => vec![text::plain(&(head + &row.result()))],
            false => field(label, &format!("{}: {}", row.change, row.result()), 3, screen),
        }
    };
    rows.iter().zip(labels).flat_map(lines).collect()
}

pub fn reproduce(command: &str, screen: Screen) -> Vec<String> {
    command_lines("reproduce", command, screen)
}

/// A command beside a label. A long one continues over several lines as in a shell.
fn command_lines(label: &str, command: &str, screen: Screen) -> Vec<String> {
    wrap_command(&text::left(label, LABEL), &text::plain(command), screen.columns)
}
