//! `splitbrain check FOLDER`: every file in it, one row each. A run in a Jepsen store has one row for its
//! whole directory. The totals and the JSON output cover every file.

use std::collections::{HashMap, HashSet};
use std::io;
use std::path::{Path, PathBuf};

use serde::Serialize;
use splitbrain_checkers::checker::Checker;
use splitbrain_checkers::finding::Validity;
use splitbrain_checkers::format::{FormatError, ProblemKind};
use splitbrain_spec::Note;
use splitbrain_support::exit::Exit;
use splitbrain_support::progress;
use splitbrain_support::screen::wrap_beside;
use splitbrain_support::text::{columns, count, fit, left, plain, right, thousands};

use super::{Answer, Refusal, Request, compact, runs};
use crate::cli::commands::{harness_error, refuse};

/// Columns of a terminal.
const WIDTH: usize = 80;

/// Columns that the name of a file may take, and those to which the names of runs are aligned.
const NAME_MAX: usize = 34;
const RUN_NAME_MAX: usize = 48;

pub(super) fn check(checker: &Checker, arguments: &Request<'_>) -> Exit {
    let files = match runs::files(&arguments.history) {
        Ok(files) => files,
        Err(error) => return refuse(format!("{}: {error}", arguments.history.display())),
    };
    let table = Table::new(&arguments.history, &files);
    let bar = progress::files(files.len());
    if !arguments.json {
        bar.suspend(|| println!("{}", table.head()));
    }
    let (mut rows, mut counts) = (Vec::new(), Counts::default());
    // The result of each run whose history was checked.
    let mut told: HashMap<&Path, Word> = HashMap::new();
    for file in &files {
        let name = table.name(file);
        bar.set_message(name.clone());
        let run = file.parent().filter(|_| runs::form(file).is_some());
        let (row, json) = match run.is_some_and(|run| told.contains_key(run)) {
            true => same_run(&name),
            false => match row(file, &name, checker, arguments) {
                Ok(row) => row,
                Err(error) => {
                    bar.finish_and_clear();
                    return refuse(format!("{}: {error}", file.display()));
                }
            },
        };
        let is_shown = table.shows(file, row.answer, &told);
        if row.operations.is_some() {
            told.extend(run.map(|run| (run, row.answer)));
        }
        counts.add(row.answer);
        if arguments.json {
            rows.push(json);
        } else if is_shown {
            bar.suspend(|| println!("{}", table.row(&row)));
        }
        bar.inc(1);
    }
    bar.finish_and_clear();
    if arguments.json {
        match serde_json::to_string_pretty(&rows) {
            Ok(text) => println!("{text}"),
            Err(error) => return harness_error(error),
        }
    } else {
        let mut unread: Vec<&&Path> =
            table.runs.iter().filter(|run| !told.contains_key(*run)).collect();
        unread.sort();
        for run in unread {
            let note = format!("no history of {} could be checked", table.name(run));
            println!("{}", Note::info(note));
        }
        println!("{}", counts.line());
        if runs::are_of_clients(&files) {
            let note = "these look like per-client files; --together merges them into one history";
            println!("{}", Note::info(note));
        }
    }
    match counts.exit() {
        Exit::BadArguments => {
            refuse(format!("{}: the directory contains no history", arguments.history.display()))
        }
        exit => exit,
    }
}

/// What came of a file.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
enum Word {
    NoHistory,
    /// Another form of a history that was checked.
    SameRun,
    Valid,
    /// Also if it could not be read, or is a history of something else.
    Unknown,
    Invalid,
}

/// What is said of a file.
struct Row {
    name: String,
    operations: Option<usize>,
    answer: Word,
    why: String,
}

/// As `--json` has a file about which there is no finding.
#[derive(Serialize)]
struct Unchecked<'a> {
    file: &'a str,
    result: Word,
    reason: &'a str,
}

#[derive(Serialize)]
struct Checked<'a> {
    file: &'a str,
    #[serde(flatten)]
    answer: Answer<'a>,
}

/// What is said of a history that another file told already.
fn same_run(name: &str) -> (Row, serde_json::Value) {
    let why = "another format of a history already checked".to_owned();
    let row = Row { name: name.to_owned(), operations: None, answer: Word::SameRun, why };
    let json = Unchecked { file: name, result: row.answer, reason: &row.why };
    let json = serde_json::to_value(json).unwrap_or_default();
    (row, json)
}

/// Checks a file; what is said of it in the table, and as JSON. Only a failed model program is an error.
fn row(
    file: &Path,
    name: &str,
    checker: &Checker,
    arguments: &Request<'_>,
) -> Result<(Row, serde_json::Value), Refusal> {
    let examined = match file.is_file() {
        true => compact::check(file, checker, arguments, false),
        // A link to a folder may lead back to this one; a pipe may never end.
        false => Err(Refusal::File(io::Error::other("not a regular file"))),
    };
    let mut row =
        Row { name: name.to_owned(), operations: None, answer: Word::Unknown, why: String::new() };
    let json = match examined {
        Ok(checked) => {
            let answer = checked.answer();
            let finding = answer.finding;
            row.operations = Some(answer.invocations);
            (row.answer, row.why) = match &finding.validity {
                Validity::Valid => (Word::Valid, finding.check.clone()),
                Validity::Unknown { reason } => {
                    let gap = answer.problems.iter().find(|it| it.kind != ProblemKind::CutOff);
                    (Word::Unknown, gap.map_or_else(|| reason.clone(), ToString::to_string))
                }
                Validity::Invalid { .. } => (Word::Invalid, finding.summary.clone()),
            };
            serde_json::to_value(Checked { file: name, answer })
        }
        Err(error @ Refusal::Model(_)) => return Err(error),
        Err(refusal) => {
            row.why = refusal.to_string();
            // A file that cannot be decoded may have a violation, so it stays unknown.
            if let Refusal::NoHistory(error) = &refusal
                && !matches!(error, FormatError::UnmarkedUtf16 { .. })
            {
                row.answer = Word::NoHistory;
            }
            serde_json::to_value(Unchecked { file: name, result: row.answer, reason: &row.why })
        }
    };
    Ok((row, json.unwrap_or_default()))
}

impl Word {
    fn text(self) -> &'static str {
        match self {
            Word::NoHistory => "no history",
            Word::SameRun => "same run",
            Word::Valid => "valid",
            Word::Unknown => "unknown",
            Word::Invalid => "invalid",
        }
    }
}

/// How the table is laid out.
struct Table<'a> {
    folder: &'a Path,
    name_width: usize,
    /// The directories of Jepsen runs.
    runs: HashSet<&'a Path>,
}

impl<'a> Table<'a> {
    fn new(folder: &'a Path, files: &'a [PathBuf]) -> Table<'a> {
        let histories = files.iter().filter(|file| runs::form(file).is_some());
        let all: HashSet<&Path> = histories.filter_map(|file| file.parent()).collect();
        // `independent/KEY` in a run has a history of its own.
        let is_outermost = |run: &&Path| run.ancestors().skip(1).all(|above| !all.contains(above));
        let runs = all.iter().copied().filter(is_outermost).filter(|run| *run != folder).collect();
        let mut table = Table { folder, name_width: 0, runs };
        let others = files.iter().filter(|file| table.run_of(file).is_none());
        let of_files = others.map(|file| columns(&table.name(file)).min(NAME_MAX));
        let of_runs = table.runs.iter().map(|run| columns(&table.name(run)).min(RUN_NAME_MAX));
        table.name_width = of_files.chain(of_runs).fold("file".len(), usize::max);
        table
    }

    fn run_of<'f>(&self, file: &'f Path) -> Option<&'f Path> {
        file.ancestors().find(|directory| self.runs.contains(directory))
    }

    /// Of the files of a run, only those have a row that make its result worse.
    fn shows(&self, file: &Path, answer: Word, results: &HashMap<&Path, Word>) -> bool {
        let so_far = |run| results.get(run).copied().unwrap_or(Word::SameRun);
        self.run_of(file).is_none_or(|run| answer > so_far(run))
    }

    /// The path within the folder.
    fn name(&self, file: &Path) -> String {
        plain(&file.strip_prefix(self.folder).unwrap_or(file).to_string_lossy())
    }

    fn head(&self) -> String {
        // Beside the long names of runs, the details have lines of their own.
        let head = self.line("file", "operations", "result", "details");
        match head.ends_with("details") {
            true => head,
            false => self.line("file", "operations", "result", "").trim_end().into(),
        }
    }

    fn row(&self, row: &Row) -> String {
        let operations = row.operations.map_or("-".into(), |count| thousands(count as u64));
        let (file, answer, why) = (self.folder.join(&row.name), row.answer.text(), plain(&row.why));
        let run = self
            .run_of(&file)
            .filter(|run| file.parent() == Some(run) && runs::form(&file).is_some());
        let Some(run) = run else { return self.line(&row.name, &operations, answer, &why) };
        // The test's name and the details stay whole.
        let name = self.name(run);
        let name = left(&name, self.name_width.max(columns(&name)));
        let head = format!("{name}  {}  {answer:10}  ", right(&operations, 10));
        match columns(&head) + columns(&why) <= WIDTH {
            true => head + &why,
            false if row.answer == Word::Valid => head.trim_end().into(),
            false => {
                format!("{}\n{}", head.trim_end(), wrap_beside("  ", 2, &why, WIDTH).join("\n"))
            }
        }
    }

    fn line(&self, name: &str, operations: &str, answer: &str, why: &str) -> String {
        let name = left(&fit_ends(name, self.name_width), self.name_width);
        let line = format!("{name}  {}  {answer:10}  ", right(operations, 10));
        let room = WIDTH - columns(&line);
        line + &fit(why, room)
    }
}

/// The text in at most `width` columns; of a longer one both ends.
fn fit_ends(text: &str, width: usize) -> String {
    if columns(text) <= width {
        return text.to_owned();
    }
    let room = width.saturating_sub(1);
    let end =
        text.char_indices().map(|(end, _)| end).rfind(|end| columns(&text[..*end]) <= room / 2);
    let start = text
        .char_indices()
        .map(|(start, _)| start)
        .find(|start| columns(&text[*start..]) <= room.div_ceil(2));
    format!("{}…{}", &text[..end.unwrap_or(0)], &text[start.unwrap_or(text.len())..])
}

/// How many files had each answer.
#[derive(Default)]
struct Counts {
    valid: usize,
    invalid: usize,
    unknown: usize,
    no_history: usize,
    same_run: usize,
}

impl Counts {
    fn add(&mut self, answer: Word) {
        *match answer {
            Word::Valid => &mut self.valid,
            Word::Invalid => &mut self.invalid,
            Word::Unknown => &mut self.unknown,
            Word::NoHistory => &mut self.no_history,
            Word::SameRun => &mut self.same_run,
        } += 1;
    }

    fn line(&self) -> String {
        let Counts { valid, invalid, unknown, no_history, same_run } = self;
        let files = count(valid + invalid + unknown + no_history + same_run, "file", "files");
        let same = match same_run {
            0 => String::new(),
            _ => format!(", {same_run} same run"),
        };
        format!(
            "{files}: {valid} valid, {invalid} invalid, {unknown} unknown, {no_history} no \
             history{same}"
        )
    }

    /// The worst answer. What is no history has none to give.
    fn exit(&self) -> Exit {
        match self {
            Counts { invalid: 1.., .. } => Exit::Invalid,
            Counts { unknown: 1.., .. } => Exit::Unknown,
            Counts { valid: 1.., .. } => Exit::Valid,
            _ => Exit::BadArguments,
        }
    }
}

#[cfg(test)]
mod tests {

    use super::*;
    use crate::cli::commands::check::tests::arguments_of;

    #[test]
    fn a_line_fits_a_terminal() {
        let table = Table { folder: Path::new("f"), name_width: NAME_MAX, runs: HashSet::new() };
        let row = Row {
            name: format!("deep/{}/ä history.edn", "folder/".repeat(9)),
            operations: Some(12_345_678),
            answer: Word::Invalid,
            why: "a sentence ".repeat(9),
        };
        let line = table.row(&row);
        assert_eq!(columns(&line), WIDTH, "{line}");
        assert!(line.starts_with("deep/") && line.contains("ä history.edn  12,345,678  invalid"));
        assert!(line.ends_with('…'), "{line}");
        let short =
            Row { name: "a.edn".into(), operations: None, answer: Word::Valid, why: "w".into() };
        assert!(table.row(&short).ends_with("          -  valid       w"), "{}", table.row(&short));
    }

    #[test]
    fn a_run_has_one_row_with_its_whole_name() {
        let run = "append kill,partition,clock/20240106T150752.000Z";
        let files = ["history.edn", "history.txt", "independent/1/history.edn", "results.edn"];
        let files = files.map(|file| Path::new("store").join(run).join(file));
        let table = Table::new(Path::new("store"), &files);
        let (name, why) = (table.name(&files[0]), "4 anomalies (G1a, G2-item)".to_string());
        let row = table.row(&Row { name, operations: Some(4), answer: Word::Invalid, why });
        assert_eq!(row, format!("{run}           4  invalid\n  4 anomalies (G1a, G2-item)"));
        assert!(table.shows(&files[0], Word::Valid, &HashMap::new()));
        let checked = HashMap::from([(files[0].parent().unwrap(), Word::Valid)]);
        let shows = |(at, answer): (usize, Word)| table.shows(&files[at], answer, &checked);
        let rows = [(1, Word::SameRun), (2, Word::Valid), (2, Word::Invalid), (3, Word::NoHistory)];
        assert_eq!(rows.map(shows), [false, false, true, false]);
    }

    #[test]
    fn a_store_has_the_answer_of_its_histories() {
        let store = tempfile::tempdir().unwrap();
        let run = store.path().join("test/2025");
        std::fs::create_dir_all(&run).unwrap();
        std::fs::write(run.join("history.edn"), "").unwrap();
        let told = "0\t:invoke\t:read\tnil\n0\t:ok\t:read\tnil\n";
        std::fs::write(run.join("history.txt"), told).unwrap();
        std::fs::write(run.join("jepsen.log"), "started").unwrap();
        std::os::unix::fs::symlink("2025", store.path().join("test/latest")).unwrap();
        let files = runs::files(store.path()).unwrap();
        assert_eq!(files.len(), 3, "{files:?}");
        let arguments =
            ["splitbrain", "check", "--model", "register", store.path().to_str().unwrap()];
        let arguments = arguments_of(arguments);
        assert_eq!(check(arguments.model.unwrap(), &Request::from(&arguments)), Exit::Valid);
        let unmarked = Vec::from_iter(told.encode_utf16().flat_map(u16::to_le_bytes));
        std::fs::write(store.path().join("other.txt"), unmarked).unwrap();
        assert_eq!(check(arguments.model.unwrap(), &Request::from(&arguments)), Exit::Unknown);
    }

    #[test]
    fn the_worst_answer_counts_and_no_history_is_none() {
        let exit = |answers: &[Word]| {
            let mut counts = Counts::default();
            answers.iter().for_each(|answer| counts.add(*answer));
            counts.exit()
        };
        assert_eq!(exit(&[Word::Valid, Word::NoHistory]), Exit::Valid);
        assert_eq!(exit(&[Word::Valid, Word::Unknown]), Exit::Unknown);
        assert_eq!(exit(&[Word::Unknown, Word::Invalid, Word::Valid]), Exit::Invalid);
        assert_eq!(exit(&[Word::NoHistory]), Exit::BadArguments);
        assert_eq!(exit(&[]), Exit::BadArguments);
    }
}
