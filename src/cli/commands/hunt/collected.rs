//! `splitbrain hunt --collect`.

use std::path::PathBuf;

use splitbrain_analysis::{Outcome, Status};
use splitbrain_campaign::hunt::ending::without_findings;
use splitbrain_campaign::hunt::report::{self, Finding};
use splitbrain_campaign::hunt::{Collection, Together, collect};
use splitbrain_plan::command;
use splitbrain_report::terminal::frame::Frame;
use splitbrain_report::terminal::paragraph;
use splitbrain_support::exit::Exit;
use splitbrain_support::screen::{Screen, say};
use splitbrain_support::text::{count, plain};

use crate::cli::commands::refuse;

/// Prints the combined results of the hunts in these directories.
pub fn print(folders: &[PathBuf]) -> Exit {
    let Collection { hunts, earlier } = match collect(folders) {
        Ok(collection) if collection.hunts.is_empty() => {
            let folders: Vec<_> = folders.iter().map(|folder| folder.to_string_lossy()).collect();
            return refuse(format!("--collect: no hunt results in {}", folders.join(", ")));
        }
        Ok(collection) => collection,
        Err(error) => return refuse(format!("--collect: {error}")),
    };
    if !earlier.is_empty() {
        println!("Earlier findings, which do not affect the exit code:");
    }
    for (asked, shown, file) in &earlier {
        let finding = format!("{}: {}", asked.title(), shown.witness);
        paragraph("- ", &finding, 3, Screen::stdout()).iter().for_each(|line| println!("{line}"));
        println!("  reproduce  {}", Finding::new(asked, shown, file.clone()).command);
        println!("  workload   {}", file.display());
    }
    for (position, hunt) in hunts.iter().enumerate() {
        if position > 0 || !earlier.is_empty() {
            println!();
        }
        if hunts.len() > 1 {
            println!("{}, seed {}:", plain(&hunt.asked.title()), hunt.asked.seed);
        }
        print_parts(hunt);
    }
    let is_whole = |hunt: &Together| hunt.unknown.is_empty() && hunt.missing.is_empty();
    if hunts.iter().any(|hunt| !hunt.found.is_empty()) {
        Exit::Invalid
    } else if hunts.iter().all(is_whole) {
        Exit::Valid
    } else {
        Exit::Unknown
    }
}

fn print_parts(hunt: &Together) {
    let Together { asked, runs, coverage, unknown, missing, .. } = hunt;
    let missing = missing.iter().map(|part| (part, "is missing"));
    let unknown =
        unknown.iter().map(|it| (it, "did not finish, or most of its runs had no result"));
    let open: Vec<_> = unknown.chain(missing).collect();
    for (part, what) in &open {
        let again = command(&asked.words(**part, "results"));
        say(format!("splitbrain: part {part} {what}. To run it: {again}"));
    }
    let (parts, runs) = (count(asked.parts as usize, "part", "parts"), count(*runs, "run", "runs"));
    let (status, headline) = match open.len() as u64 {
        // The findings have their own headlines.
        _ if !hunt.found.is_empty() => (Status::Fail, String::new()),
        0 => (Status::Pass, coverage.qualify(&format!("no failures in {runs} of {parts}"))),
        all if all == asked.parts => (Status::Unknown, format!("{all} of {parts} had no result")),
        some => (
            Status::Unknown,
            format!("{some} of {parts} had no result. No failures in the others' {runs}"),
        ),
    };
    let result =
        report::of_search(asked, coverage, Outcome { status, headline, ..Outcome::default() });
    let (frame, distinct) = (Frame::stdout(&result), hunt.distinct());
    let findings =
        Vec::from_iter(distinct.iter().map(|(it, file)| Finding::new(asked, it, file.clone())));
    match findings.is_empty() {
        true => print!("{}", without_findings(coverage, Vec::new(), frame)),
        false => print!("{}", report::summary(asked, &findings, coverage, Vec::new(), frame)),
    }
}
