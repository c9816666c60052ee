//! `splitbrain check HISTORY --model M`: any recorded history, or every one in a folder.

mod folder;
mod likely;
mod page;
mod plume;
mod print;
mod remarks;
mod runs;
mod shrink;

use std::path::Path;

use splitbrain_checkers::checker::{Checker, Options};
use splitbrain_checkers::clock::Clock;
use splitbrain_checkers::finding::Finding;
use splitbrain_checkers::format::{self, FormatError, Problem, Reading, Recorded, SecondRun};
use splitbrain_checkers::history::{Function, Operation, Outcome, Value};
use splitbrain_checkers::limits::Limits;
use splitbrain_checkers::registry;
use splitbrain_checkers::transactions::Level;

use super::{fault, refuse};
use crate::analysis::check::{
    Beginning, ReadError, clue, isolation_notes, read_recorded, run_from,
};
use crate::cli::CheckArguments;
pub use crate::compat::cli::commands::check;
use crate::support::exit::Exit;
use crate::support::memory;

/// `html` is the file of `--html`.
pub(crate) fn execute(arguments: &CheckArguments, html: Option<&Path>) -> Exit {
    memory::exit_when_exhausted();
    let Some(checker) = arguments.model else { return refuse(which_model(&arguments.history)) };
    if arguments.initial == Beginning::Unknown
        && let Err(why) = clue(checker)
    {
        return refuse(why);
    }
    if let Some(why) = arguments.shrink.as_ref().and_then(|file| shrink::unfit(file, arguments)) {
        return refuse(why);
    }
    if let Some(why) = html.and_then(|file| page::rejection(file, arguments)) {
        return refuse(why);
    }
    let is_folder = arguments.history.is_dir();
    if is_folder && !arguments.together {
        return folder::check(checker, arguments);
    }
    // The page needs the operations, which this path does not keep.
    if html.is_none()
        && let Some((finding, completions)) = plume::prove(checker, arguments)
    {
        return print_valid(&finding, completions, checker, arguments);
    }
    let recorded = match is_folder {
        true => runs::read_together(&arguments.history),
        false => read_file(&arguments.history),
    };
    let examined = recorded.and_then(|recorded| examine(recorded, checker, arguments));
    let mut examined = match examined {
        Ok(examined) => examined,
        Err(refusal) => return refuse(format!("{}: {refusal}", arguments.history.display())),
    };
    if examined.finding.validity.is_invalid() {
        let options = options(arguments, examined.reading.clock);
        let (history, time) = (&examined.reading.history, arguments.time_limit);
        let beginning = beginning(arguments, &examined.notes);
        let notes = isolation_notes(checker, history, (beginning, &options), time);
        examined.notes.extend(notes);
    }
    let Examined { reading, finding, notes } = &examined;
    if !arguments.json {
        print::result(&examined, checker);
    }
    let shrink = |file| shrink::write(file, &examined, checker, arguments);
    let part = arguments.shrink.as_deref().map(shrink);
    if arguments.json {
        let part = part.as_ref().and_then(|part| part.as_ref().ok()?.as_ref());
        let answer = Answer { part, ..Answer::new(reading, finding, notes) };
        match serde_json::to_string_pretty(&answer) {
            Ok(text) => println!("{text}"),
            Err(error) => return fault(error),
        }
    }
    match part {
        Some(Err(error)) => return fault(format!("--shrink: {error}")),
        Some(Ok(Some(part))) if !arguments.json => println!("{part}"),
        Some(Ok(None)) if !arguments.json => println!("{}", shrink::why_none(&finding.validity)),
        _ => {}
    }
    let exit = Exit::from(&finding.validity);
    if let Some(file) = html {
        return match page::write(file, examined, checker, arguments) {
            Ok(()) => exit,
            Err(error) => fault(format!("--html {}: {error}", file.display())),
        };
    }
    // The process ends here, and to free millions of operations one by one takes its time.
    std::mem::forget(examined);
    exit
}

/// Prints the result of [`plume::prove`] as the general path would.
fn print_valid(
    finding: &Finding,
    completions: Completions,
    checker: &Checker,
    arguments: &CheckArguments,
) -> Exit {
    let mut notes = vec![format::plume::NOTE.to_owned()];
    notes.extend(session_note(finding, checker, arguments));
    if arguments.json {
        let (invocations, notes) = (finding.operations, &notes);
        let answer = Answer { finding, invocations, completions, problems: &[], notes, part: None };
        match serde_json::to_string_pretty(&answer) {
            Ok(text) => println!("{text}"),
            Err(error) => return fault(error),
        }
        return Exit::Valid;
    }
    print::head(finding, checker, &completions, &notes).iter().for_each(|line| println!("{line}"));
    if arguments.shrink.is_some() {
        println!("{}", shrink::why_none(&finding.validity));
    }
    Exit::Valid
}

/// What to say to one who gave no model: those that suit the history, and all.
fn which_model(history: &Path) -> String {
    let recorded = if history.is_file() { read_file(history).ok() } else { None };
    let likely = recorded
        .map(|recorded| likely::models(&recorded.reading.history.operations))
        .filter(|likely| !likely.is_empty())
        .map(|likely| format!(" (this history suggests {})", likely.join(" or ")))
        .unwrap_or_default();
    let width = registry::CHECKERS.iter().map(|checker| checker.name.len()).max().unwrap_or(0);
    let lines: String = registry::CHECKERS
        .iter()
        .map(|checker| format!("\n  {:width$}  {}", checker.name, checker.about))
        .collect();
    format!("--model is missing{likely}. Available models:{lines}")
}

/// Why there is no finding about a file.
#[derive(Debug, thiserror::Error)]
enum Refusal {
    #[error(transparent)]
    File(std::io::Error),
    #[error(transparent)]
    NoHistory(FormatError),
    #[error(transparent)]
    TwoRuns(SecondRun),
    /// It is a history of something else.
    #[error("{0}")]
    Misfit(String),
}

fn read_file(path: &Path) -> Result<Recorded, Refusal> {
    read_recorded(path).map_err(|error| match error {
        ReadError::File(error) => Refusal::File(error),
        ReadError::Format(error) => Refusal::NoHistory(error),
    })
}

/// What came of a history.
struct Examined {
    reading: Reading,
    finding: Finding,
    /// How it was read.
    notes: Vec<String>,
}

/// Checks what was read, within its limits.
fn examine(
    recorded: Recorded,
    checker: &Checker,
    arguments: &CheckArguments,
) -> Result<Examined, Refusal> {
    let Recorded { mut reading, mut notes, second_run } = recorded;
    if let Some(run) = second_run {
        return Err(Refusal::TwoRuns(run));
    }
    notes.extend(format::fit(&mut reading.history, checker));
    let ambiguity = || format::ambiguous_reads(&reading.history, checker);
    if let Some(what) = misfit(checker, &reading.history.operations).or_else(ambiguity) {
        return Err(Refusal::Misfit(what));
    }
    let options = options(arguments, reading.clock);
    let beginning = beginning(arguments, &notes);
    let mut finding = run_from(checker, &reading, beginning, &options, arguments.time_limit)
        .map_err(Refusal::Misfit)?;
    remarks::remark(&mut finding, &reading.history.operations, (checker, beginning, &options));
    notes.extend(session_note(&finding, checker, arguments));
    Ok(Examined { reading, finding, notes })
}

/// Plume's format defines the initial value itself.
fn beginning<'a>(arguments: &'a CheckArguments, notes: &[String]) -> &'a Beginning {
    static NIL: Beginning = Beginning::Known(Value::Nil);
    if plume::is_source(notes) { &NIL } else { &arguments.initial }
}

/// Other tools include session order in read atomic and causal, so a pass here could mislead.
fn session_note(
    finding: &Finding,
    checker: &Checker,
    arguments: &CheckArguments,
) -> Option<String> {
    let stronger = Level::selected(checker, arguments.isolation)?.with_sessions()?.name();
    finding
        .validity
        .is_valid()
        .then(|| format!("to check session order, use --isolation {stronger}"))
}

fn options(arguments: &CheckArguments, clock: Clock) -> Options<'static> {
    let initial = match &arguments.initial {
        Beginning::Known(value) => value.clone(),
        Beginning::Unknown => Value::Nil,
    };
    Options {
        initial,
        observe_failed_cas: arguments.observe_failed_cas,
        negative_balances: arguments.negative_balances,
        isolation: arguments.isolation,
        clock,
        limits: limits(arguments),
    }
}

/// `--memory-limit`, capped by the available memory.
fn limits(arguments: &CheckArguments) -> Limits<'static> {
    // Half, because a table that grows is in memory twice.
    let available = usize::try_from(memory::headroom().bytes / 2).unwrap_or(usize::MAX);
    Limits { memory_bytes: arguments.memory_limit.min(available), ..Limits::default() }
}

/// An error that names the first function that the checker does not support.
fn misfit(checker: &Checker, operations: &[Operation]) -> Option<String> {
    let is_known = |operation: &&Operation| {
        operation.f == Function::ReplicaRead || checker.functions.contains(&operation.f.as_str())
    };
    let stranger = operations.iter().find(|operation| !is_known(operation))?;
    let hint = match likely::models(operations) {
        others if others.is_empty() => String::new(),
        others => format!("; try --model {}", others.join(" or ")),
    };
    Some(format!(
        "event {}: `{}` is not supported by {} (supported: {}){hint}",
        stranger.index,
        stranger.f,
        checker.name,
        checker.functions.join(", "),
    ))
}

/// What `--json` prints.
#[derive(serde::Serialize)]
struct Answer<'a> {
    #[serde(flatten)]
    finding: &'a Finding,
    invocations: usize,
    completions: Completions,
    problems: &'a [Problem],
    /// How the history was interpreted, and which isolation levels it still satisfies.
    #[serde(skip_serializing_if = "<[String]>::is_empty")]
    notes: &'a [String],
    /// The smallest part that is refuted, if it was asked for.
    #[serde(skip_serializing_if = "Option::is_none")]
    part: Option<&'a shrink::Part>,
}

#[derive(serde::Serialize)]
struct Completions {
    ok: usize,
    fail: usize,
    info: usize,
    /// Invocations without any completion.
    open: usize,
}

impl<'a> Answer<'a> {
    fn new(reading: &'a Reading, finding: &'a Finding, notes: &'a [String]) -> Answer<'a> {
        let operations = &reading.history.operations;
        Answer {
            finding,
            invocations: operations.len(),
            completions: Completions::of(operations),
            problems: &reading.problems,
            notes,
            part: None,
        }
    }
}

impl Completions {
    fn of(operations: &[Operation]) -> Completions {
        let mut all = Completions { ok: 0, fail: 0, info: 0, open: 0 };
        for operation in operations {
            *match (operation.complete, operation.outcome) {
                (None, _) => &mut all.open,
                (Some(_), Outcome::Ok) => &mut all.ok,
                (Some(_), Outcome::Fail) => &mut all.fail,
                (Some(_), Outcome::Info) => &mut all.info,
            } += 1;
        }
        all
    }
}
