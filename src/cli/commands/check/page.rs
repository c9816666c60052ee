//! `splitbrain check --html`.

use std::fs;
use std::io::Read;
use std::path::Path;

use splitbrain_analysis::explain::violations::Model;
use splitbrain_analysis::input::history::Beginning;
use splitbrain_checkers::checker::Checker;
use splitbrain_report::page::check::{Checked, page};

use super::{Completions, Examined, beginning, options, print};
use crate::cli::check::CheckArgs;

/// Why the page cannot be written there. Only an earlier page is overwritten.
pub(super) fn rejection(file: &Path, arguments: &CheckArgs) -> Option<String> {
    let mut start = Vec::new();
    let has_other_content = file.is_file()
        && fs::File::open(file)
            .and_then(|it| it.take(9).read_to_end(&mut start))
            .is_ok_and(|it| it > 0)
        && !start.eq_ignore_ascii_case(b"<!doctype");
    let directory = file.parent().filter(|it| !it.as_os_str().is_empty());
    let why = match directory {
        _ if arguments.history.is_dir() && !arguments.together => {
            "a page shows one history. Name one file of the directory, or add `--together`"
        }
        _ if file.is_dir() => "it is a directory. Name a file",
        _ if has_other_content => "the file exists and is no HTML page. Name another file",
        Some(directory) if !directory.is_dir() => "its directory does not exist",
        _ => return None,
    };
    Some(format!("--html {}: {why}", file.display()))
}

pub(super) fn write(
    file: &Path,
    Examined { reading, finding, notes, .. }: Examined,
    checker: &Checker,
    arguments: &CheckArgs,
) -> anyhow::Result<()> {
    let checker = checker.for_history(&reading.history);
    // Other violations can be located only if the initial value is known.
    let is_known = *beginning(arguments, &notes) != Beginning::Unknown;
    let model = is_known.then(|| Model { checker, options: options(arguments, reading.clock) });
    let totals = print::totals(&Completions::of(&reading.history.operations));
    let problems = reading.problems.iter().take(print::PROBLEMS_SHOWN).map(ToString::to_string);
    let checked = Checked {
        path: &arguments.history.to_string_lossy(),
        headline: &print::claim(&finding, checker),
        notes: [totals].into_iter().chain(problems).chain(notes).collect(),
        history: reading.history,
        clock: reading.clock,
        finding,
        model,
    };
    fs::write(file, page(checked)?)?;
    if !arguments.json {
        println!("\nreport  {}", file.display());
    }
    Ok(())
}
