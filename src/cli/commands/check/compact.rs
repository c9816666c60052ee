//! The compact path: long histories of registers and transactions are checked without building their
//! operations, which take several times the time and memory of the check itself.
//!
//! `--html`, `--shrink`, `--initial unknown`, values that are maps and names that need a note turn it off.
//! Porcupine's format, arrays inside an object, rows, times with fractions, UTF-16 and files with
//! `--skip-lines` or `--order text` are read whole instead of in parallel blocks.

use std::path::Path;
use std::time::{Duration, Instant};

use splitbrain_analysis::input::history::{
    Beginning, Input, Source, incomplete, run_packed, within,
};
use splitbrain_analysis::unpack_circumstances;
use splitbrain_checkers::checker::Checker;
use splitbrain_checkers::clock::Clock;
use splitbrain_checkers::finding::Finding;
use splitbrain_checkers::format::plume::{self, Table};
use splitbrain_checkers::format::{
    Alternative, FormatError, PackedReading, Parsed, Problem, ProblemKind,
};
use splitbrain_checkers::history::{History, Outcome, Value};
use splitbrain_checkers::transactions::prove_plume;

use super::{
    Answer, Completions, Examined, Refusal, Request, alternatives, beginning, examine,
    mismatch_note, plan, remarks, session_note,
};
use crate::cli::check::CheckArgs;

/// Precedes the flags that were guessed for an unreadable file.
pub(super) const PROPOSAL: &str =
    "the first lines can be read with these flags, if their meanings are right: ";

/// The result for a file.
pub(super) enum Checked {
    Compact(Summary),
    /// The file is short, irregular or for another model.
    General(Examined),
}

/// A result without its history.
pub(super) struct Summary {
    finding: Finding,
    /// The operations that lead up to the counterexample.
    excerpt: History,
    completions: Completions,
    problems: Vec<Problem>,
    clock: Clock,
    notes: Vec<String>,
    alternatives: Vec<Alternative>,
}

impl Checked {
    pub fn alternatives(&self) -> &[Alternative] {
        match self {
            Checked::General(it) => &it.alternatives,
            Checked::Compact(it) => &it.alternatives,
        }
    }

    pub fn with_note(mut self, note: String) -> Checked {
        match &mut self {
            Checked::General(it) => it.notes.push(note),
            Checked::Compact(it) => it.notes.push(note),
        }
        self
    }

    /// Replaces the verdict with unknown, and reports this problem first.
    pub fn withheld(mut self, problem: Problem) -> Checked {
        let (finding, problems) = match &mut self {
            Checked::General(it) => (&mut it.finding, &mut it.reading.problems),
            Checked::Compact(it) => (&mut it.finding, &mut it.problems),
        };
        problems.insert(0, problem);
        if let Some(unknown) = incomplete(&finding.check, finding.operations, problems) {
            *finding = unknown;
        }
        self
    }

    pub fn answer(&self) -> Answer<'_> {
        match self {
            Checked::General(examined) => examined.answer(),
            Checked::Compact(Summary {
                finding,
                excerpt,
                completions,
                problems,
                clock,
                notes,
                ..
            }) => Answer::new(finding, excerpt, *completions, problems, *clock, notes),
        }
    }
}

/// Reads and checks a file, on the compact path if possible. `wants_notes` is as for [`examine`].
pub(super) fn check(
    file: &Path,
    checker: &Checker,
    arguments: &Request<'_>,
    wants_notes: bool,
) -> Result<Checked, Refusal> {
    let source = Source::new(file).map_err(Refusal::File)?;
    let arguments = &plan::apply(file, arguments.clone());
    // The page, the shrinker, damaged values and the inference of initial values need the operations.
    let can_pack = arguments.html.is_none()
        && !arguments.run.as_ref().is_some_and(|it| it.may_have_damaged_values())
        && arguments.shrink.is_none()
        && arguments.initial != Beginning::Unknown;
    let checked = alternatives::settle(arguments, checker, &|request, needs_operations| {
        let packed_for = Some(checker).filter(|_| can_pack && !needs_operations);
        check_input(source.read_for(packed_for, &request.mapping)?, checker, request, wants_notes)
    });
    let proposal = |line: usize| {
        let message = format!("{PROPOSAL}{}", source.suggest_flags(&arguments.mapping)?);
        Some(Problem { line, kind: ProblemKind::Unreadable, message })
    };
    match checked {
        Ok(checked) => {
            let gap = checked.answer().problems.iter().find(|it| it.kind != ProblemKind::CutOff);
            Ok(match gap.map(|it| it.line).and_then(proposal) {
                Some(proposal) => checked.withheld(proposal),
                None => checked,
            })
        }
        Err(Refusal::NoHistory(error)) => {
            let line = if let FormatError::NoEvent { first } = &error { first.line } else { 1 };
            Err(Refusal::NoHistory(
                proposal(line).map_or(error, |first| FormatError::NoEvent { first }),
            ))
        }
        // Events without their process or function can look like this.
        Err(refusal @ (Refusal::TwoRuns(_) | Refusal::Misfit(_))) => Err(match proposal(1) {
            Some(proposal) => Refusal::Misfit(format!("{refusal}. Or {}", proposal.message)),
            None => refusal,
        }),
        Err(refusal) => Err(refusal),
    }
}

fn check_input(
    (input, more_notes): (Input, Vec<String>),
    checker: &Checker,
    arguments: &Request<'_>,
    wants_notes: bool,
) -> Result<Checked, Refusal> {
    let begun = Instant::now();
    let left = || arguments.time_limit.saturating_sub(begun.elapsed());
    let general = |mut parsed: Parsed| {
        parsed.recorded.notes.extend_from_slice(&more_notes);
        examine(parsed, checker, arguments, wants_notes).map(Checked::General)
    };
    let packed = |mut reading: PackedReading| {
        reading.notes.extend_from_slice(&more_notes);
        check_packed(reading, checker, arguments, left(), wants_notes)
    };
    let mut summary = match input {
        Input::Operations(parsed) => return general(parsed),
        Input::Packed(reading) => packed(reading),
        Input::Plume(table) => match prove(&table, checker, arguments, &more_notes) {
            Some(summary) => summary,
            None => match table.pack() {
                Some(reading) => {
                    drop(table);
                    packed(reading)
                }
                None => return general(table.into_recorded().map_err(Refusal::NoHistory)?.into()),
            },
        },
    };
    summary.notes.extend(session_note(&summary.finding, checker, arguments));
    Ok(Checked::Compact(summary))
}

/// A valid history in Plume's format needs no more than its table.
fn prove(
    table: &Table,
    checker: &Checker,
    arguments: &CheckArgs,
    more_notes: &[String],
) -> Option<Summary> {
    let (level, limits) = (checker.level(arguments.isolation)?, super::limits(arguments));
    let finding = within(arguments.time_limit, limits, |it| prove_plume(table, level, &it))?;
    let (ok, fail) = table.outcomes();
    Some(Summary {
        finding,
        excerpt: History::default(),
        completions: Completions { ok, fail, info: 0, open: 0 },
        problems: Vec::new(),
        clock: Clock::Events,
        notes: [&[plume::NOTE.to_owned()][..], more_notes].concat(),
        alternatives: Vec::new(),
    })
}

fn check_packed(
    reading: PackedReading,
    checker: &Checker,
    arguments: &CheckArgs,
    time: Duration,
    wants_notes: bool,
) -> Summary {
    let beginning = beginning(arguments, &reading.notes);
    let mut options = super::options(arguments, reading.clock);
    if *beginning == Beginning::Known(Value::Nil) {
        options.initial = Value::Nil;
    }
    let (mut finding, notes) = run_packed(checker, &reading, &options, time, wants_notes);
    let mismatches = Vec::from_iter(mismatch_note(reading.mismatches, checker, arguments));
    // A history with values that call for a remark is not packed.
    remarks::remark(&mut finding, &[], (checker, beginning, &options));
    let outcomes = [Some(Outcome::Ok), Some(Outcome::Fail), Some(Outcome::Info), None];
    let [ok, fail, info, open] = outcomes.map(|outcome| reading.history.count(outcome));
    let printed = finding.validity.witness().filter(|_| !arguments.json);
    let operations = printed.map_or(Vec::new(), |it| unpack_circumstances(it, &reading.history));
    Summary {
        finding,
        excerpt: History { operations, ..History::default() },
        completions: Completions { ok, fail, info, open },
        problems: reading.problems,
        clock: reading.clock,
        notes: [reading.interpretation.notes, reading.notes, mismatches, notes].concat(),
        alternatives: reading.interpretation.alternatives,
    }
}

#[cfg(test)]
mod tests {
    use splitbrain_checkers::format::read_with;

    use super::*;
    use crate::cli::commands::check::tests::arguments_of;

    /// Several blocks of transactions or register operations, in which each read returns the last write.
    /// With a `stale` read, that one returns the initial value.
    fn history(format: &str, stale: Option<usize>) -> String {
        let operation = |number: usize| {
            let (key, is_read) = (number / 2 % 7, number % 2 == 1);
            let value = if stale == Some(number) { 0 } else { number / 2 + 1 };
            let (step, f) = if is_read { ("r", "read") } else { ("w", "write") };
            let event = |kind: &str, value: usize| match (format, value) {
                ("edn", 0) => format!("{{:process 0 :type :{kind} :f :{f} :value [{key} nil]}}\n"),
                ("edn", _) => {
                    format!("{{:process 0 :type :{kind} :f :{f} :value [{key} {value}]}}\n")
                }
                _ => format!(
                    r#"{{"process":0,"type":"{kind}","f":"txn","value":[["{step}",{key},{}]]}}{}"#,
                    if value == 0 { "null".to_owned() } else { value.to_string() },
                    "\n"
                ),
            };
            match format {
                "plume" => format!("{step}({key},{value},0,{number}){:40}\n", ""),
                _ => event("invoke", if is_read { 0 } else { value }) + &event("ok", value),
            }
        };
        (0..12_000).map(operation).collect()
    }

    #[test]
    fn the_compact_path_prints_what_the_general_path_does() {
        let transactions = ["--model", "rw-register", "--isolation", "strong-session-causal"];
        for (format, flags) in [
            ("jsonl", &transactions[..]),
            ("plume", &transactions[..]),
            ("edn", &["--model", "register"][..]),
        ] {
            let (valid, invalid) = (history(format, None), history(format, Some(11_001)));
            let truncated = invalid[..invalid.len() - 4].to_owned();
            let unreadable = valid.replacen('\n', "\n?\n", 1);
            let files = [(valid, 0), (invalid, 2), (truncated, 2), (unreadable, 1)];
            for (number, (text, rank)) in files.into_iter().enumerate() {
                let file = tempfile::NamedTempFile::new().unwrap();
                std::fs::write(file.path(), &text).unwrap();
                let line =
                    [&["splitbrain", "check", file.path().to_str().unwrap()][..], flags].concat();
                let arguments = arguments_of(line);
                let (checker, arguments) = (arguments.model.unwrap(), Request::from(&arguments));
                let checked = check(file.path(), checker, &arguments, true).unwrap();
                let general = examine(
                    read_with(text.as_bytes(), &arguments.mapping).unwrap(),
                    checker,
                    &arguments,
                    true,
                );
                let json = |answer: Answer<'_>| serde_json::to_value(answer).unwrap();
                assert_eq!(json(checked.answer()), json(general.unwrap().answer()), "{format}");
                assert_eq!(checked.answer().finding.validity.rank(), rank, "{format} {number}");
                if let ("edn", 2, Checked::Compact(summary)) = (format, rank, &checked) {
                    let read =
                        summary.finding.validity.witness().unwrap().operations.last().unwrap();
                    let excerpt = &summary.excerpt.operations;
                    assert!(excerpt.iter().all(|it| it.key == read.key));
                    // A write and a read in each round of the seven keys.
                    assert_eq!(
                        (excerpt.len(), excerpt.last()),
                        (2 * (11_001 / 14 + 1), Some(read))
                    );
                }
                let is_irregular = format == "edn" && rank == 1;
                assert_eq!(
                    matches!(checked, Checked::General(_)),
                    is_irregular,
                    "{format} {number}"
                );
            }
        }
    }
}
