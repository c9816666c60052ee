//! What a hunt prints when it ends, in the format of a run's summary.

use std::io;
use std::path::Path;

use splitbrain_report::terminal::frame::{Content, Frame, fixes, verbatim};
use splitbrain_report::terminal::paragraph;
use splitbrain_support::exit::Exit;
use splitbrain_support::screen::Detail;

use crate::hunt::{Coverage, HuntDirectory, Record, report};

/// The summary of a hunt without findings.
pub fn without_findings(coverage: &Coverage, footer: Vec<String>, frame: Frame<'_>) -> String {
    let Frame { result, detail, screen } = frame;
    let content = Content {
        above: vec![coverage.table(screen.columns).lines().map(String::from).collect()],
        end: [footer, fixes(&result.outcome, detail, screen)].concat(),
        ..Content::default()
    };
    frame.print(content).to_string()
}

/// Prints the result of the hunt in this directory, and writes its reports.
pub fn conclude(directory: &Path, json: bool) -> io::Result<Exit> {
    conclude_with(directory, json, |_| Ok(()))
}

/// As [`conclude`], for a hunt that has just ended. Its `hunt.json` gets the cause, which takes judging a run again.
pub(super) fn finish(directory: &HuntDirectory, json: bool) -> io::Result<Exit> {
    conclude_with(directory.path(), json, |text| directory.replace_record(text))
}

/// `store` gets the text of `hunt.json`.
fn conclude_with(
    directory: &Path,
    json: bool,
    store: impl FnOnce(&str) -> io::Result<()>,
) -> io::Result<Exit> {
    let record = Record::read(directory)?.ok_or(io::ErrorKind::NotFound)?;
    let (result, findings) =
        (report::result(&record, directory), report::findings(&record, directory));
    let text = report::json(&record, directory, findings.first())?;
    let stored = store(&text);
    let (page, frame) =
        (report::write(&record, &result, &findings, directory), Frame::stdout(&result));
    let mut footer =
        Vec::from_iter(page.iter().map(|it| verbatim("hunt page", &it.to_string_lossy())));
    let Record { asked, coverage, stopped, .. } = &record;
    if json {
        println!("{text}");
    } else if findings.is_empty() {
        print!("{}", without_findings(coverage, footer, frame));
    } else {
        if asked.keep_going && frame.detail == Detail::Full {
            println!("{}", coverage.table(frame.screen.columns));
        }
        let stopped = stopped.iter().map(|why| format!("The hunt stopped early: {why}"));
        footer.extend(stopped.flat_map(|it| paragraph("", &it, 8, frame.screen)));
        print!("{}", report::summary(asked, &findings, coverage, footer, frame));
    }
    stored.and(page).map(|_| result.exit())
}
