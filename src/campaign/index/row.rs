//! The subject and the outcome of a stored run, audit or hunt.

use std::path::{Path, PathBuf};
use std::{fs, io};

use quick_junit::{Report, TestSuite};
use serde::Serialize;
use serde_json::Value;

use crate::analysis::Status;
use crate::campaign::audit::Scorecard;
use crate::campaign::batch::{BatchRun, Job};
use crate::campaign::hunt::{Record, report as hunt_report};
use crate::campaign::recorded::{self, Entry, Kind};
use crate::report::conclude::{ABORTED, INTERRUPTED};
use crate::report::terminal::paragraph;
use crate::store::{JUNIT, RunFolder, SUMMARY, VERDICT};
use crate::support::screen::Screen;
use crate::support::text;

const TIME_FORMAT: &str = "%Y-%m-%d %H:%M:%S";

/// An element of the output of `list runs --json`.
#[derive(Serialize)]
pub struct Row {
    pub kind: Kind,
    /// In local time: `2026-07-01 14:03:11`.
    pub started: String,
    /// `None` if no duration is stored.
    pub seconds: Option<f64>,
    /// `None` if it is still running, was killed, or was stored without an outcome.
    pub status: Option<Status>,
    /// Whether the harness failed or the cluster did not start. The status is then unknown.
    pub error: bool,
    /// `register on etcd 3.4.23 (read=serializable)`.
    pub subject: String,
    pub headline: String,
    pub directory: PathBuf,
    /// `None` if it has no page.
    pub report: Option<PathBuf>,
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
            started: started.format(TIME_FORMAT).to_string(),
            seconds: seconds(kind, &directory),
            status,
            error: has_error(&directory),
            subject,
            headline,
            directory,
            report,
        }
    }

    /// A run of a suite. `run` is `None` if it was not completed.
    pub fn of_job(job: &Job, run: Option<&BatchRun>) -> Row {
        let directory = run.and_then(|it| it.directory.as_ref()?.canonicalize().ok());
        let started = directory.as_deref().and_then(recorded::split_name);
        let plan = &job.run.plan;
        let set = &plan.request.set;
        let title = plan.decisions.title.as_ref().map(|it| format!("{it}: ")).unwrap_or_default();
        let settings =
            if set.is_empty() { String::new() } else { format!(" ({})", set.join(", ")) };
        let mut headline = run.map_or("not completed".into(), |it| it.outcome.headline.clone());
        let pass = run.filter(|it| it.outcome.status == Status::Pass && !it.caveats.is_empty());
        headline.extend(pass.map(|it| format!(". Caveats: {}", it.caveats.join("; "))));
        Row {
            kind: Kind::Run,
            started: started.map(|(it, _)| it.format(TIME_FORMAT).to_string()).unwrap_or_default(),
            seconds: run.map(|it| it.seconds),
            status: run.map(|it| it.outcome.status),
            error: run.is_some_and(|it| it.error.is_some()),
            subject: format!("{title}{} on {}{settings}", job.run.name, plan.target.name),
            headline,
            report: directory
                .as_ref()
                .map(|it| it.join(Kind::Run.page()))
                .filter(|it| it.is_file()),
            directory: directory.unwrap_or_default(),
        }
    }

    pub fn label(&self) -> String {
        if self.error {
            return "ERROR".into();
        }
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

/// The suites of the `junit.xml` in a directory.
pub fn stored_junit(directory: &Path) -> Option<Vec<TestSuite>> {
    let xml = fs::read_to_string(directory.join(JUNIT)).ok()?;
    Some(Report::deserialize_from_str(&xml).ok()?.test_suites)
}

fn seconds(kind: Kind, directory: &Path) -> Option<f64> {
    if kind == Kind::Hunt {
        let origin = Record::read(directory).ok()??.origin?;
        return Some(origin.updated_ms.saturating_sub(origin.started_ms) as f64 / 1e3);
    }
    Some(stored_junit(directory)?.iter().filter_map(|it| it.time).max()?.as_secs_f64())
}

/// Whether the run has a reason for no verdict, other than an interrupt.
fn has_error(directory: &Path) -> bool {
    let read = || -> io::Result<bool> {
        let folder = RunFolder::open(directory)?;
        let verdict =
            folder.read_json::<Value>(VERDICT)?.get("verdict").cloned().unwrap_or_default();
        let reason = verdict["reason"].as_str().unwrap_or_default();
        Ok(verdict["kind"] == "none"
            && ![ABORTED, INTERRUPTED].iter().any(|it| reason.starts_with(it)))
    };
    !directory.join(SUMMARY).exists() && read().unwrap_or(false)
}
