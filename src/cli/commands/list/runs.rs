//! `splitbrain list runs`: earlier runs, audits and hunts with their outcomes, and `index.html`.

use std::io;
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};

use askama::Template;
use serde::Serialize;
use serde_json::Value;

use crate::analysis::Status;
use crate::campaign::audit::Scorecard;
use crate::campaign::hunt::{Record, report as hunt_report};
use crate::cli::commands::recorded::{self, Entry, Kind};
use crate::cli::commands::{fault, refuse};
use crate::report::html::{STYLE, status_style};
use crate::report::terminal::paragraph;
use crate::store::{RunFolder, SUMMARY, VERDICT, write_atomically};
use crate::support::exit::Exit;
use crate::support::screen::{Screen, say};
use crate::support::text::{self, direction};

const INDEX: &str = "index.html";
/// The entries that the terminal shows.
const NEWEST: usize = 20;

/// An element of the JSON output.
#[derive(Serialize)]
pub(in crate::cli::commands) struct Row {
    pub kind: Kind,
    /// In local time: `2026-07-01 14:03:11`.
    started: String,
    /// `None` if it is still running, was killed, or was stored without an outcome.
    pub status: Option<Status>,
    /// `register on etcd 3.4.23 (read=serializable)`.
    subject: String,
    headline: String,
    pub directory: PathBuf,
    /// `None` if it has no page.
    report: Option<PathBuf>,
}

#[derive(Template)]
#[template(path = "index.html", config = "src/report/askama.toml")]
struct Index<'a> {
    style: &'a str,
    results: &'a Path,
    rows: &'a [Row],
}

pub(super) fn list(results: &Path, json: bool) -> Exit {
    let rows: Vec<Row> = match recorded::find(results) {
        Ok(entries) => entries.into_iter().map(Row::of).collect(),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Vec::new(),
        Err(error) => return refuse(format!("{}: {error}", results.display())),
    };
    let index = (!rows.is_empty()).then(|| write_index(results, &rows));
    if let Some(Err(error)) = &index {
        say(format!("splitbrain: cannot write {}: {error}", results.join(INDEX).display()));
    }
    if json {
        return serde_json::to_string_pretty(&rows).map_or_else(fault, |text| {
            println!("{text}");
            Exit::Valid
        });
    }
    let screen = Screen::stdout();
    // The newest is last, next to the prompt.
    let mut lines: Vec<String> =
        rows.iter().take(NEWEST).rev().flat_map(|row| row.lines(screen)).collect();
    if rows.is_empty() {
        lines.push(format!(
            "no runs in {}. `--results DIR` selects another directory",
            results.display()
        ));
    } else if rows.len() > NEWEST {
        lines.insert(
            0,
            screen.soft(&format!("{} older ones are in the index", rows.len() - NEWEST)),
        );
    }
    if let Some(Ok(())) = index {
        lines.extend([String::new(), format!("index    {}", results.join(INDEX).display())]);
    }
    print!("{}", text::ended(&lines));
    Exit::Valid
}

fn write_index(results: &Path, rows: &[Row]) -> io::Result<()> {
    let page = Index { style: STYLE, results, rows }.render().map_err(io::Error::other)?;
    write_atomically(results, INDEX, direction::visible(&page).as_bytes())
}

impl Row {
    pub fn of(Entry { kind, directory, started, .. }: Entry) -> Row {
        let read = match kind {
            Kind::Run => of_run(&directory),
            Kind::Audit => Scorecard::read(&directory).map(|card| {
                card.map(|it| {
                    (
                        Some(it.outcome.status),
                        format!("audit of {}", it.subject.name()),
                        it.outcome.headline,
                    )
                })
            }),
            Kind::Hunt => Record::read(&directory).map(|record| {
                let record = record?;
                let (status, headline) = hunt_report::outcome(&record);
                Some((
                    Some(status),
                    format!("hunt of {}", hunt_report::subject(&record.asked)),
                    headline,
                ))
            }),
        };
        let name =
            directory.parent().and_then(Path::file_name).unwrap_or_default().to_string_lossy();
        let (status, subject, headline) = match read {
            Ok(Some(read)) => read,
            Ok(None) => (None, name.into(), "no result: it is still running, or was killed".into()),
            Err(error) => (None, name.into(), format!("cannot read the result: {error}")),
        };
        let report = Some(directory.join(kind.page())).filter(|page| page.is_file());
        Row {
            kind,
            started: started.format("%Y-%m-%d %H:%M:%S").to_string(),
            status,
            subject,
            headline,
            directory,
            report,
        }
    }

    fn label(&self) -> String {
        self.status.map_or("-".into(), |status| status.as_str().to_uppercase())
    }

    pub fn lines(&self, screen: Screen) -> Vec<String> {
        let (label, text) = (self.label(), format!("{}: {}", self.subject, self.headline));
        let mut lines = paragraph(&text::left(&label, 9), &text, 2, screen);
        if let Some(status) = self.status {
            lines[0] = lines[0].replacen(&label, &screen.status(status, &label), 1);
        }
        lines.push(screen.soft(&format!(
            "{:9}{}",
            "",
            text::plain(&self.directory.to_string_lossy())
        )));
        lines
    }
}

/// Reads only what every release stored. A run without a summary may have ended in an error.
fn of_run(directory: &Path) -> io::Result<Option<(Option<Status>, String, String)>> {
    let folder = RunFolder::open(directory)?;
    let Some(file) = [SUMMARY, VERDICT].into_iter().find(|file| directory.join(file).is_file())
    else {
        return Ok(None);
    };
    let stored: Value = folder.read_json(file)?;
    let status = serde_json::from_value(stored["outcome"]["status"].clone()).ok();
    let headlines =
        [&stored["outcome"]["headline"], &stored["sentence"], &stored["verdict"]["reason"]];
    let headline = headlines.into_iter().find_map(Value::as_str).unwrap_or_default();
    let plan = folder.spec()?;
    let version = stored["scope"]["version"].as_str().map(|version| format!(" {version}"));
    let settings =
        Some(plan.request.set.join(", ")).filter(|it| !it.is_empty()).map(|it| format!(" ({it})"));
    let (version, settings) = (version.unwrap_or_default(), settings.unwrap_or_default());
    let subject = format!("{} on {}{version}{settings}", plan.workload.name, plan.target.name);
    Ok(Some((status, subject, headline.into())))
}

impl Index<'_> {
    /// The relative address of a row's page, or else of its directory.
    fn link(&self, row: &Row) -> String {
        let path = row.report.as_ref().unwrap_or(&row.directory);
        let bytes = path.strip_prefix(self.results).unwrap_or(path).as_os_str().as_bytes();
        text::url_path(bytes)
    }

    fn style_of(row: &Row) -> &'static str {
        row.status.map_or("not-exercised", status_style)
    }
}
