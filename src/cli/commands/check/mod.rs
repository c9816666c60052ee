//! `splitbrain check HISTORY --model M`: any recorded history, or every one in a folder.

mod alternatives;
mod compact;
mod folder;
mod likely;
mod page;
mod plan;
mod plume;
mod print;
mod program;
mod remarks;
mod runs;
mod shrink;
#[cfg(test)]
mod tests;

use std::ops::Deref;
use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, Instant};

use compact::Checked;
pub(crate) use program::ModelProgram;
use splitbrain_analysis::input::history::{
    Beginning, ReadError, clue, incomplete, isolation_notes, read_recorded, run_from,
};
use splitbrain_checkers::checker::{Checker, Options};
use splitbrain_checkers::clock::Clock;
use splitbrain_checkers::finding::Finding;
use splitbrain_checkers::format::{
    Alternative, FormatError, Mapping, Parsed, Problem, Reading, Recorded, SecondRun,
};
use splitbrain_checkers::history::{
    Function, History, Operation, Outcome, PRESUMED_MISMATCH, Value,
};
use splitbrain_checkers::limits::Limits;
use splitbrain_checkers::register::CAS_REGISTER;
use splitbrain_checkers::registry;
use splitbrain_checkers::transactions::Level;
use splitbrain_checkers::versioned::VERSIONED_KV;
use splitbrain_support::exit::Exit;
use splitbrain_support::heartbeat::analysing;
use splitbrain_support::memory;
use splitbrain_support::text::count;

use super::{harness_error, refuse};
use crate::cli::check::CheckArgs;

/// The arguments, with their mapping loaded.
#[derive(Clone)]
pub(crate) struct Request<'a> {
    arguments: &'a CheckArgs,
    mapping: Mapping,
    /// The file of `--html`.
    html: Option<&'a Path>,
    program: Option<&'a ModelProgram>,
    /// The part of the time limit that earlier checks have used.
    elapsed: Duration,
    /// The run whose history it is.
    run: Option<Arc<plan::Run>>,
}

impl<'a> From<&'a CheckArgs> for Request<'a> {
    fn from(arguments: &'a CheckArgs) -> Request<'a> {
        let (mapping, elapsed) = (Mapping::default(), Duration::ZERO);
        Request { arguments, mapping, html: None, program: None, elapsed, run: None }
    }
}

impl Deref for Request<'_> {
    type Target = CheckArgs;

    fn deref(&self) -> &CheckArgs {
        self.arguments
    }
}

pub(in crate::cli) fn command(flags: &CheckArgs) -> Exit {
    match flags.mapping.load() {
        Ok(mapping) => {
            let (html, program) = (flags.html.as_deref(), flags.model_program.as_ref());
            let mapping = if program.is_some() { mapping.verbatim() } else { mapping };
            execute(&Request { mapping, html, program, ..Request::from(flags) })
        }
        Err(error) => refuse(error),
    }
}

fn execute(arguments: &Request<'_>) -> Exit {
    let html = arguments.html;
    memory::exit_when_exhausted(Exit::BadArguments);
    let Some(checker) = arguments.model.or(arguments.program.map(|_| &program::LABEL)) else {
        return refuse(which_model(&arguments.history));
    };
    let checker = checker.standalone();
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
    let checked = analysing(|| match is_folder {
        true => alternatives::settle(arguments, checker, &|request, _| {
            let parsed = runs::read_together(&request.history, &request.mapping)?;
            examine(parsed, checker, request, true).map(Checked::General)
        }),
        false => compact::check(&arguments.history, checker, arguments, true),
    });
    let checked = match checked {
        Ok(checked) => checked,
        Err(refusal) => return refuse(format!("{}: {refusal}", arguments.history.display())),
    };
    let answer = checked.answer();
    let finding = answer.finding;
    if !arguments.json {
        print::result(&answer, checker);
    }
    let part = match (&arguments.shrink, &checked) {
        (Some(file), Checked::General(it)) => Some(shrink::write(file, it, checker, arguments)),
        _ => None,
    };
    if arguments.json {
        let part = part.as_ref().and_then(|part| part.as_ref().ok()?.as_ref());
        match serde_json::to_string_pretty(&Answer { part, ..answer }) {
            Ok(text) => println!("{text}"),
            Err(error) => return harness_error(error),
        }
    }
    match part {
        Some(Err(error)) => return harness_error(format!("--shrink: {error}")),
        Some(Ok(Some(part))) if !arguments.json => println!("{part}"),
        Some(Ok(None)) if !arguments.json => println!("{}", shrink::why_none(&finding.validity)),
        _ => {}
    }
    let exit = Exit::from(&finding.validity);
    match (html, checked) {
        (Some(file), Checked::General(examined)) => {
            if let Err(error) = page::write(file, examined, checker, arguments) {
                return harness_error(format!("--html {}: {error}", file.display()));
            }
        }
        // The process ends here, and to free millions of operations one by one takes its time.
        (_, checked) => std::mem::forget(checked),
    }
    exit
}

/// What to say to one who gave no model: those that suit the history, and all.
fn which_model(history: &Path) -> String {
    let recorded = match history.is_file().then(|| read_recorded(history)).transpose() {
        Ok(recorded) => recorded,
        Err(error) => {
            return format!(
                "{}: {error}\n--model is missing too. `splitbrain list checkers` has the models",
                history.display()
            );
        }
    };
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
    format!(
        "--model is missing{likely}. Available models:{lines}\nFor a model of your own, pass --model-program."
    )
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
    /// The model program crashed, hung or broke the protocol.
    #[error("{0}")]
    Model(String),
}

impl From<ReadError> for Refusal {
    fn from(error: ReadError) -> Refusal {
        match error {
            ReadError::File(error) => Refusal::File(error),
            ReadError::Format(error) => Refusal::NoHistory(error),
        }
    }
}

/// What came of a history.
struct Examined {
    reading: Reading,
    finding: Finding,
    /// How it was read.
    notes: Vec<String>,
    alternatives: Vec<Alternative>,
}

impl Examined {
    fn answer(&self) -> Answer<'_> {
        let Examined { reading, finding, notes, .. } = self;
        let completions = Completions::of(&reading.history.operations);
        Answer::new(finding, &reading.history, completions, &reading.problems, reading.clock, notes)
    }
}

/// Checks what was read, within its limits. With `wants_notes`, a violation of an isolation level gets
/// notes on the other levels, within the same time limit.
fn examine(
    mut parsed: Parsed,
    checker: &Checker,
    arguments: &Request<'_>,
    wants_notes: bool,
) -> Result<Examined, Refusal> {
    let (requested, checker) =
        (checker.name, checker.for_history(&parsed.recorded.reading.history));
    if checker.name != requested {
        let note = format!("the operations have versions, so the model is {}", checker.name);
        parsed.recorded.notes.push(note);
    }
    parsed.fit(checker, &arguments.mapping);
    let Recorded { reading, notes, second_run } = parsed.recorded;
    if let Some(run) = second_run {
        return Err(Refusal::TwoRuns(run));
    }
    if arguments.program.is_none()
        && let Some(what) = misfit(checker, &reading.history.operations)
    {
        return Err(Refusal::Misfit(what));
    }
    let mut notes = [parsed.interpretation.notes, notes].concat();
    let alternatives = parsed.interpretation.alternatives;
    let operations = &reading.history.operations;
    let is_presumed = |it: &&Operation| it.error.as_deref() == Some(PRESUMED_MISMATCH);
    notes.extend(mismatch_note(operations.iter().filter(is_presumed).count(), checker, arguments));
    let check = checker.level(arguments.isolation).map_or(checker.check, Level::name);
    if let Some(finding) = incomplete(check, operations.len(), &reading.problems) {
        return Ok(Examined { reading, finding, notes, alternatives });
    }
    let options = options(arguments, reading.clock);
    let time = arguments.time_limit.saturating_sub(arguments.elapsed);
    if let Some(program) = arguments.program {
        let finding = program.check(&reading.history, options, time)?;
        if operations.iter().any(|operation| operation.outcome == Outcome::Fail) {
            notes.push("failed operations were not sent to the model; to check a rejection, record it as ok".to_owned());
        }
        return Ok(Examined { reading, finding, notes, alternatives });
    }
    let beginning = beginning(arguments, &notes);
    let begun = Instant::now();
    let mut finding =
        run_from(checker, &reading, beginning, &options, time).map_err(Refusal::Misfit)?;
    remarks::remark(&mut finding, &reading.history.operations, (checker, beginning, &options));
    notes.extend(session_note(&finding, checker, arguments));
    if wants_notes && finding.validity.is_invalid() {
        let time = time.saturating_sub(begun.elapsed());
        notes.extend(isolation_notes(checker, &reading.history, (beginning, &options), time));
    }
    if let Some(run) = &arguments.run {
        run.complete(&mut finding, &reading.history).map_err(Refusal::File)?;
    }
    Ok(Examined { reading, finding, notes, alternatives })
}

fn mismatch_note(mismatches: usize, checker: &Checker, arguments: &CheckArgs) -> Option<String> {
    (mismatches > 0 && [CAS_REGISTER.name, VERSIONED_KV.name].contains(&checker.name) && !arguments.observe_failed_cas).then(|| {
        let mismatches = count(mismatches, "presumed cas mismatch", "presumed cas mismatches");
        format!("ignored {mismatches}; pass --observe-failed-cas if such a failure proves that the value differed")
    })
}

/// Plume's format defines the initial value itself.
fn beginning<'a>(arguments: &'a CheckArgs, notes: &[String]) -> &'a Beginning {
    static NIL: Beginning = Beginning::Known(Value::Nil);
    if plume::is_source(notes) { &NIL } else { &arguments.initial }
}

/// Other tools include session order in read atomic and causal, so a pass here could mislead.
fn session_note(finding: &Finding, checker: &Checker, arguments: &CheckArgs) -> Option<String> {
    let stronger = checker.level(arguments.isolation)?.with_sessions()?.name();
    finding
        .validity
        .is_valid()
        .then(|| format!("to check session order, use --isolation {stronger}"))
}

fn options(arguments: &CheckArgs, clock: Clock) -> Options<'static> {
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
        ..Options::default()
    }
}

/// `--memory-limit`, capped by the available memory.
fn limits(arguments: &CheckArgs) -> Limits<'static> {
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
        others if others.is_empty() => "; rename it with --map-op".to_owned(),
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
    #[serde(skip)]
    clock: Clock,
    /// At least the operations that lead up to the counterexample.
    #[serde(skip)]
    history: &'a History,
    /// How the history was interpreted, and which isolation levels it still satisfies.
    #[serde(skip_serializing_if = "<[String]>::is_empty")]
    notes: &'a [String],
    /// The smallest part that is refuted, if it was asked for.
    #[serde(skip_serializing_if = "Option::is_none")]
    part: Option<&'a shrink::Part>,
}

#[derive(Clone, Copy, serde::Serialize)]
struct Completions {
    ok: usize,
    fail: usize,
    info: usize,
    /// Invocations without any completion.
    open: usize,
}

impl<'a> Answer<'a> {
    fn new(
        finding: &'a Finding,
        history: &'a History,
        completions: Completions,
        problems: &'a [Problem],
        clock: Clock,
        notes: &'a [String],
    ) -> Answer<'a> {
        let Completions { ok, fail, info, open } = completions;
        let invocations = ok + fail + info + open;
        Answer { finding, invocations, completions, problems, clock, history, notes, part: None }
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
