//! `splitbrain check HISTORY --shrink FILE`: the smallest part of a history that is refuted for the
//! same reason, to be sent to somebody.
//!
//! A read whose write was left out looks wrong, too, but for another reason. So a part counts only if
//! the same is said of the same operations once it is written down and read again, as whoever receives it
//! will.
//!
//! Shrinking gets a `--time-limit` of its own, after that of the check.

mod elements;
mod revisions;

use std::borrow::Cow;
use std::collections::HashMap;
use std::path::{Path, PathBuf};
use std::time::Instant;
use std::{fmt, fs, io};

use serde::Serialize;
use splitbrain_checkers::checker::{Checker, Scope};
use splitbrain_checkers::clock::Clock;
use splitbrain_checkers::finding::{Validity, Witness};
use splitbrain_checkers::format::{self, Mapping, Order, write_history};
use splitbrain_checkers::history::{History, Operation, Time};
use splitbrain_checkers::limits::Limits;
use splitbrain_checkers::shrink::{Shrunk, shrink_from};
use splitbrain_checkers::ties;
use splitbrain_support::text::{count, thousands};

use super::{Examined, Request, examine, plume};
use crate::cli::check::CheckArgs;
use crate::cli::messages::explanation_without_details;

/// What was written.
#[derive(Debug, Serialize)]
pub(super) struct Part {
    file: PathBuf,
    operations: usize,
    /// Operations of the whole history.
    #[serde(skip)]
    of: usize,
    /// Whether each of them is needed. If not, the time was over first.
    is_smallest: bool,
    /// Whether elements that do not matter are left out of what was read.
    is_abridged: bool,
}

/// Why nothing can be written there, whatever comes of the check.
pub(super) fn unfit(file: &Path, arguments: &CheckArgs) -> Option<String> {
    let (shown, history) = (file.display(), &arguments.history);
    let folder = file.parent().filter(|folder| !folder.as_os_str().is_empty());
    let is_history =
        || file.canonicalize().is_ok_and(|file| Some(file) == history.canonicalize().ok());
    if history.is_dir() && !arguments.together {
        let history = history.display();
        Some(format!("--shrink needs one history, but {history} is a directory; name a file in it"))
    } else if is_history() {
        Some(format!("--shrink {shown} would overwrite the history; choose another name"))
    } else if file.is_dir() {
        Some(format!("--shrink {shown} is a directory; expected a file name"))
    } else {
        let missing = folder.filter(|folder| !folder.is_dir())?;
        Some(format!("--shrink {shown}: the directory {} does not exist", missing.display()))
    }
}

/// Writes the smallest part of a history that was refuted; nothing if it was not.
///
/// # Errors
/// If the file cannot be written.
pub(super) fn write(
    file: &Path,
    examined: &Examined,
    checker: &Checker,
    arguments: &Request<'_>,
) -> io::Result<Option<Part>> {
    if let Some(witness) = examined.finding.validity.witness()
        && plume::is_source(&examined.notes)
    {
        let (kept, whole) = (&witness.operations, &examined.reading.history.operations);
        let text = plume::excerpt(kept, whole);
        fs::write(file, &text)?;
        return Ok(Some(Part {
            file: file.to_path_buf(),
            operations: kept.len(),
            of: whole.len(),
            is_smallest: witness.is_minimal(),
            is_abridged: text != plume::excerpt(kept, kept),
        }));
    }
    let Some(shrunk) = smallest(examined, checker, arguments) else { return Ok(None) };
    fs::write(file, write_history(&shrunk.history, examined.reading.clock))?;
    let (part, whole) = (&shrunk.history.operations, &examined.reading.history.operations);
    let part: HashMap<u64, &Operation> = part.iter().map(|own| (own.index, own)).collect();
    let is_abridged = |whole: &Operation| part.get(&whole.index).is_some_and(|own| *own != whole);
    Ok(Some(Part {
        file: file.to_path_buf(),
        operations: part.len(),
        of: whole.len(),
        is_smallest: shrunk.is_minimal,
        is_abridged: whole.iter().any(is_abridged),
    }))
}

fn smallest(examined: &Examined, checker: &Checker, arguments: &Request<'_>) -> Option<Shrunk> {
    let Examined { reading, finding, .. } = examined;
    let witness = finding.validity.witness()?;
    let named: Vec<u64> = witness.operations.iter().map(|operation| operation.index).collect();
    let mut history = reading.history.clone();
    if let (Scope::Key(_), Some(first)) =
        (checker.for_history(&history).scope, witness.operations.first())
    {
        // Each key is refuted by itself.
        history.operations.retain(|operation| operation.key == first.key);
    }
    let begun = Instant::now();
    let is_over = || begun.elapsed() >= arguments.time_limit;
    let limits = Limits { is_over: Some(&is_over), ..Limits::default() };
    let mut mapping =
        arguments.program.map_or_else(Mapping::default, |_| Mapping::default().verbatim());
    // Equal times must stay equal, or a tie would be decided by the positions of its events.
    let has_ties = !matches!(ties::in_only_order(&history), Some(Cow::Borrowed(_)));
    mapping.order = (has_ties && reading.clock == Clock::Nanoseconds).then_some(Order::Time);
    let is_refuted = |part: &History| {
        let written = write_history(part, reading.clock);
        let read = format::read_with(&written, &mapping).ok();
        let request = Request { elapsed: begun.elapsed(), ..arguments.clone() };
        let examined = read.and_then(|parsed| examine(parsed, checker, &request, false).ok());
        let refuted = examined.as_ref().and_then(|examined| examined.finding.validity.witness());
        refuted.is_some_and(|refuted| reason(refuted) == reason(witness))
    };
    let shorter = match revisions::are_checked_by(checker) {
        true => revisions::only_of(&history, witness),
        false => elements::only_of(&history, &witness.operations),
    };
    let mut shrunk = shrink_from(&shorter, &named, is_refuted, &limits)
        .or_else(|| shrink_from(&history, &named, is_refuted, &limits))?;
    // The last check may have been interrupted.
    shrunk.is_minimal &= !is_over();
    Some(shrunk)
}

/// Identifies a violation. Details are left out, because lists may be shorter in a shrunk history.
fn reason(witness: &Witness) -> (Vec<(u64, Time)>, String) {
    let who = witness.operations.iter().map(|operation| (operation.process, operation.invoke));
    let mut who = Vec::from_iter(who);
    who.sort_unstable();
    (who, explanation_without_details(witness))
}

/// Why nothing was written.
pub(super) fn why_none(validity: &Validity) -> &'static str {
    match validity {
        Validity::Invalid { .. } => {
            "--shrink wrote nothing: converted to JSON Lines, the history fails differently or \
             reaches the time limit"
        }
        _ => "--shrink wrote nothing: no violation was found",
    }
}

/// `wrote bug.jsonl: 3 of 17,884 operations reproduce the violation`.
impl fmt::Display for Part {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (file, part) = (self.file.display(), thousands(self.operations as u64));
        let all = count(self.of, "operation", "operations");
        write!(f, "wrote {file}: {part} of {all} reproduce the violation")?;
        if self.is_abridged {
            f.write_str("\nnote: unrelated elements were removed from its reads")?;
        }
        if self.is_smallest {
            Ok(())
        } else {
            f.write_str("\nnote: the time limit was reached, so it may not be minimal")
        }
    }
}

#[cfg(test)]
mod tests {
    use splitbrain_support::exit::Exit;

    use super::*;
    use crate::cli::commands::check::command;
    use crate::cli::commands::check::tests::arguments_of;

    /// Checks a history in a folder of its own, with these arguments. The part that was written.
    fn shrunk(history: &str, more: &[&str]) -> (Exit, Option<String>) {
        let folder = tempfile::tempdir().unwrap();
        let [whole, part] = ["whole", "part"].map(|name| folder.path().join(name));
        fs::write(&whole, history).unwrap();
        let paths = [whole.to_str().unwrap(), "--shrink", part.to_str().unwrap()];
        let arguments = ["splitbrain", "check"].iter().chain(&paths).chain(more);
        let arguments = arguments_of(arguments);
        (command(&arguments), fs::read_to_string(part).ok())
    }

    fn event(process: u64, kind: &str, f: &str, value: &str) -> String {
        format!("{{:process {process} :type :{kind} :f :{f} :value {value}}}\n")
    }

    #[test]
    fn the_write_that_was_overwritten_stays_with_its_read() {
        let write = |value: u64| {
            let value = value.to_string();
            event(0, "invoke", "write", &value) + &event(0, "ok", "write", &value)
        };
        let read = |value: u64| {
            event(1, "invoke", "read", "nil") + &event(1, "ok", "read", &value.to_string())
        };
        let all: String = (1..50).map(|turn| write(turn) + &read(turn)).collect();
        let model = ["--model", "register"];
        assert_eq!(shrunk(&all, &model), (Exit::Valid, None));
        let (exit, part) = shrunk(&(all + &read(20)), &model);
        let part = part.unwrap();
        assert_eq!((exit, part.lines().count()), (Exit::Invalid, 6), "{part}");
        // Alone, the read would return what nobody had written.
        assert!(part.contains(r#""type":"ok","f":"write","value":20}"#), "{part}");
        assert_eq!(shrunk(&part, &model), (Exit::Invalid, Some(part)));
    }

    #[test]
    fn a_final_read_needs_no_operation_for_each_of_its_elements() {
        let add = |value: u64| {
            let value = value.to_string();
            event(0, "invoke", "add", &value) + &event(0, "ok", "add", &value)
        };
        let all: String = (1..50).map(add).collect();
        let read = event(0, "invoke", "read", "nil") + &event(0, "ok", "read", "[1 2 3 4]");
        let (exit, part) = shrunk(&(all + &read), &["--model", "set"]);
        let part = part.unwrap();
        assert_eq!((exit, part.lines().count()), (Exit::Invalid, 4), "{part}");
        assert!(part.ends_with("\"f\":\"read\",\"value\":[]}\n"), "{part}");
    }

    #[test]
    fn what_cannot_be_written_is_refused_before_anything_is_read() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().to_str().unwrap();
        let (history, missing) = (format!("{path}/history"), format!("{path}/missing/part"));
        fs::write(&history, "no history").unwrap();
        for (whole, part, why) in [
            (&*history, &*history, "overwrite the history"),
            (&history, path, "expected a file name"),
            (&history, &missing, "does not exist"),
            (path, &missing, "needs one history"),
        ] {
            let arguments = ["splitbrain", "check", whole, "--shrink", part];
            let arguments = arguments_of(arguments);
            let refusal = unfit(Path::new(part), &arguments).expect(why);
            assert!(refusal.contains(why), "{refusal}");
        }
        assert_eq!(fs::read_to_string(history).unwrap(), "no history");
    }
}
