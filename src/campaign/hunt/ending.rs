//! What a hunt prints when it ends, in the format of a run's summary.

use std::io;
use std::path::{Path, PathBuf};

use crate::analysis::Status;
use crate::campaign::hunt::report::{self, Finding};
use crate::campaign::hunt::{Asked, Coverage, Record, Shown};
use crate::report::terminal::paragraph;
use crate::support::exit::Exit;
use crate::support::screen::{Detail, Screen};
use crate::support::text;

/// The coverage of a hunt without findings, the `footer` and the outcome.
pub fn print_outcome(
    status: Status,
    asked: &Asked,
    headline: &str,
    coverage: &Coverage,
    footer: Vec<String>,
) {
    let headline = if status == Status::Pass { &coverage.qualify(headline) } else { headline };
    let screen = Screen::stdout();
    let mut body = Vec::from_iter(coverage.table(screen.columns).lines().map(String::from));
    body.extend((!body.is_empty()).then(String::new));
    print!(
        "{}",
        report::with_outcome(
            [body, footer].concat(),
            status,
            asked,
            headline,
            Detail::current(),
            screen
        )
    );
}

/// Findings from several directories, each with its workload file.
pub fn print_collected(asked: &Asked, findings: &[(Shown, PathBuf)], coverage: &Coverage) {
    let findings = findings.iter().map(|(shown, file)| Finding::new(asked, shown, file.clone()));
    print!(
        "{}",
        report::summary(
            asked,
            &Vec::from_iter(findings),
            coverage,
            Vec::new(),
            Detail::current(),
            Screen::stdout()
        )
    );
}

/// Prints the result of the hunt in this directory, and writes its page. `headline` replaces the stored
/// outcome's if there is no finding.
pub fn conclude(directory: &Path, headline: Option<&str>) -> io::Result<Exit> {
    let record = Record::read(directory)?.ok_or(io::ErrorKind::NotFound)?;
    let ((status, stored), findings) =
        (report::outcome(&record), report::findings(&record, directory));
    let (page, screen) = (report::write_page(&record, &findings, directory), Screen::stdout());
    let line = |page: &PathBuf| format!("hunt page  {}", text::plain(&page.to_string_lossy()));
    let mut footer = Vec::from_iter(page.iter().map(line));
    let Record { asked, coverage, stopped, .. } = &record;
    if findings.is_empty() {
        // The reason for a stop has its own advice.
        if status == Status::Unknown && stopped.is_none() {
            let fix = match coverage.unknown_runs() {
                0 => "hunt again, and let it finish",
                _ => {
                    "open the report of an unknown run, in the directory of the hunt page, and follow its fix"
                }
            };
            footer.extend(paragraph("fix        ", fix, 2, screen));
        }
        print_outcome(status, asked, headline.unwrap_or(&stored), coverage, footer);
    } else {
        if asked.keep_going && Detail::current() == Detail::Full {
            println!("{}", coverage.table(screen.columns));
        }
        let stopped = stopped.iter().map(|why| format!("The hunt stopped early: {why}"));
        footer.extend(stopped.flat_map(|it| paragraph("", &it, 8, screen)));
        print!(
            "{}",
            report::summary(asked, &findings, coverage, footer, Detail::current(), screen)
        );
    }
    page.map(|_| status.into())
}
