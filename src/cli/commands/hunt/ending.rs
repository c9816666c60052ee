//! What a hunt prints when it ends, in the format of a run's summary.

use std::io;
use std::path::{Path, PathBuf};

use crate::analysis::Status;
use crate::campaign::hunt::report::{self, Finding};
use crate::campaign::hunt::{Asked, Coverage, Record, Shown};
use crate::cli::commands::{fault, refuse};
use crate::support::exit::Exit;
use crate::support::screen::{Screen, wrap};
use crate::support::text;

/// The outcome of a hunt without findings, and its coverage.
pub(super) fn print_outcome(status: Status, asked: &Asked, headline: &str, coverage: &Coverage) {
    let headline = if status == Status::Pass { &coverage.qualify(headline) } else { headline };
    print!("{}", text::ended(&report::header(status, asked, headline, Screen::stdout())));
    print_coverage(coverage);
}

fn print_coverage(coverage: &Coverage) {
    let table = coverage.table(Screen::stdout().columns);
    print!("{}{table}", if table.is_empty() { "" } else { "\n" });
}

/// Findings from several directories, each with its workload file.
pub(super) fn print_collected(asked: &Asked, findings: &[(Shown, PathBuf)], coverage: &Coverage) {
    let findings = findings.iter().map(|(shown, file)| Finding::new(asked, shown, file.clone()));
    print!("{}", report::summary(asked, &Vec::from_iter(findings), coverage, Screen::stdout()));
}

/// Prints the result of the hunt in this directory, and writes its page. `headline` replaces the stored
/// outcome's if there is no finding, and introduces the coverage otherwise.
pub(super) fn conclude(directory: &Path, headline: Option<&str>) -> io::Result<Exit> {
    let record = Record::read(directory)?.ok_or(io::ErrorKind::NotFound)?;
    let ((status, stored), findings) =
        (report::outcome(&record), report::findings(&record, directory));
    if findings.is_empty() {
        print_outcome(status, &record.asked, headline.unwrap_or(&stored), &record.coverage);
    } else {
        print!("{}", report::summary(&record.asked, &findings, &record.coverage, Screen::stdout()));
        let stopped = record.stopped.as_ref().map(|why| format!("The hunt stopped early: {why}"));
        for note in stopped.as_deref().into_iter().chain(headline) {
            print!("\n{}", text::ended(&wrap(note, Screen::stdout().columns)));
        }
        if record.asked.keep_going {
            print_coverage(&record.coverage);
        }
    }
    let page = report::write_page(&record, &findings, directory)?;
    println!("\nhunt page  {}", text::plain(&page.to_string_lossy()));
    Ok(status.into())
}

/// `splitbrain report` for the directory of a hunt.
pub(in crate::cli::commands) fn report(directory: &Path) -> Exit {
    conclude(directory, None).unwrap_or_else(|error| match error.kind() {
        io::ErrorKind::InvalidData => refuse(format!("{}: {error}", directory.display())),
        _ => fault(format!("{}: {error}", directory.display())),
    })
}
