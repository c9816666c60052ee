//! The reports of a hunt: its findings for the terminal, and `hunt.html`.
//!
//! A finding is shown by the run of its smallest case, which is judged again for that.

use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};
use std::{fs, io};

use askama::Template;
use splitbrain_checkers::finding::Validity;

use super::coverage::Coverage;
use super::failure::Failure;
use super::record::{Asked, Ended, Part, Record, Shown, found};
use super::table;
use crate::analysis::violations::ViolationKind;
use crate::analysis::{RunData, Status, judge_run};
use crate::plan::command;
use crate::report::html::{STYLE, status_style};
use crate::report::{page, terminal};
use crate::store::{REPORT, RunFolder, finished_runs, write_atomically};
use crate::support::screen::{Detail, Screen};
use crate::support::text::{self, direction};

pub const PAGE: &str = "hunt.html";

/// A finding with what its files add.
pub struct Finding<'a> {
    shown: &'a Shown,
    /// The workload of the smallest case.
    file: PathBuf,
    command: String,
    /// The run that failed with it, and its directory; `None` if it has been removed.
    run: Option<(RunData, PathBuf)>,
}

#[derive(Template)]
#[template(path = "hunt.html", config = "src/report/askama.toml")]
struct Page<'a> {
    style: &'a str,
    status: Status,
    subject: String,
    headline: String,
    record: &'a Record,
    findings: &'a [Finding<'a>],
    directory: &'a Path,
    command: String,
}

/// `etcd (read=serializable)`.
pub fn subject(asked: &Asked) -> String {
    let settings = (!asked.set.is_empty()).then(|| format!(" ({})", asked.set.join(", ")));
    let target = asked.project.clone().unwrap_or_else(|| asked.target.to_string());
    format!("{target}{}", settings.unwrap_or_default())
}

/// The status of a stored hunt, and its headline.
pub fn outcome(record: &Record) -> (Status, String) {
    let findings = record.findings();
    match (findings.first(), record.passed_runs(), &record.stopped, &record.ended) {
        (Some(first), ..) => {
            let count = text::count(findings.len(), "finding", "findings");
            (Status::Fail, format!("{count}: {}", first.witness))
        }
        (_, Some(runs), ..) => {
            (Status::Pass, format!("no failures in {}", text::count(runs, "run", "runs")))
        }
        (_, _, Some(why), _) => (Status::Unknown, why.clone()),
        (.., Ended::CutShort) if record.coverage.unknown_runs() == 0 => {
            (Status::Unknown, "it was interrupted, or is still running".into())
        }
        _ => (Status::Unknown, "it did not finish, or most of its runs had no result".into()),
    }
}

/// The lines of `body`, and then `FAIL  etcd: headline`.
pub fn with_outcome(
    body: Vec<String>,
    status: Status,
    asked: &Asked,
    headline: &str,
    detail: Detail,
    screen: Screen,
) -> String {
    let headline = format!("{}: {headline}", subject(asked));
    terminal::Printout::new(body, status, headline, detail).render(screen)
}

/// The findings of the hunt in this directory.
pub fn findings<'a>(record: &'a Record, directory: &Path) -> Vec<Finding<'a>> {
    let findings = record.findings().into_iter().enumerate();
    findings.map(|(at, shown)| Finding::new(&record.asked, shown, found(directory, at))).collect()
}

/// The findings for the terminal. Several of `--keep-going` are one table. `footer` precedes the outcome.
pub fn summary(
    asked: &Asked,
    findings: &[Finding<'_>],
    coverage: &Coverage,
    footer: Vec<String>,
    detail: Detail,
    screen: Screen,
) -> String {
    let (label, outlook) = outlook(asked, findings, coverage);
    let mut footer =
        [terminal::paragraph(&text::left(label, 11), &outlook, 20, screen), footer].concat();
    if !has_table(asked, findings) {
        // The worst comes last, with the footer.
        let mut summaries = Vec::from_iter(
            findings
                .iter()
                .map(|it| it.terminal(asked, std::mem::take(&mut footer), detail, screen)),
        );
        summaries.reverse();
        return summaries.join("\n");
    }
    let mut lines = vec![format!("The replays of #1 to #{}:", findings.len())];
    // Each on one line, for scripts.
    lines.extend(findings.iter().map(|it| format!("reproduce  {}", text::plain(&it.command))));
    lines.push(String::new());
    lines.extend(table::lines(&table::HEADINGS, screen.columns));
    for row in table::rows(&shown(findings)) {
        lines.extend(table::lines(&row, screen.columns));
    }
    lines.push(String::new());
    let caveats = table::replay_caveats(&shown(findings));
    if !caveats.is_empty() {
        lines.extend(terminal::paragraph("replays    ", &caveats, 8, screen));
    }
    let count = text::count(findings.len(), "finding", "findings");
    with_outcome([lines, footer].concat(), Status::Fail, asked, &count, detail, screen)
}

fn shown<'a>(findings: &[Finding<'a>]) -> Vec<&'a Shown> {
    findings.iter().map(|it| it.shown).collect()
}

fn has_table(asked: &Asked, findings: &[Finding<'_>]) -> bool {
    asked.keep_going && findings.len() > 1
}

/// A label, and what the findings may hide or how to look behind them.
fn outlook(asked: &Asked, findings: &[Finding<'_>], coverage: &Coverage) -> (&'static str, String) {
    let (label, mut text) = match asked.keep_going {
        true => ("hidden", table::blind_spots(&shown(findings), coverage)),
        false => {
            ("next", "To search for the bugs that this one may hide, add `--keep-going`.".into())
        }
    };
    let mut runs = findings.iter().filter_map(|it| it.run.as_ref());
    let has_stale_reads = runs.any(|(data, _)| {
        data.plan.workload.weak_verdict().is_none()
            && data.findings.iter().all(|it| it.lost_writes == 0)
            && data.diagnosis.violations.iter().any(|it| it.kind == ViolationKind::StaleRead)
    });
    if has_stale_reads {
        text += " If the store allows stale reads, add `--expect neither`.";
    }
    (label, text)
}

/// Writes the page into the hunt's directory.
pub fn write_page(
    record: &Record,
    findings: &[Finding<'_>],
    directory: &Path,
) -> io::Result<PathBuf> {
    let (status, mut headline) = outcome(record);
    if status == Status::Pass {
        headline = record.coverage.qualify(&headline);
    }
    if !findings.is_empty() {
        headline = text::count(findings.len(), "finding", "findings");
    }
    let part = Part { number: record.part, of: record.asked.parts };
    let page = Page {
        style: STYLE,
        status,
        subject: subject(&record.asked),
        headline,
        record,
        findings,
        directory: &directory.canonicalize()?,
        command: command(&record.asked.words(part, "results")),
    };
    let page = direction::visible(&page.render().map_err(io::Error::other)?);
    write_atomically(directory, PAGE, page.as_bytes())?;
    Ok(directory.join(PAGE))
}

impl<'a> Finding<'a> {
    pub fn new(asked: &Asked, shown: &'a Shown, file: PathBuf) -> Finding<'a> {
        let run = file.parent().and_then(|directory| smallest_run(directory, shown));
        Finding { shown, command: asked.again(&file, shown), file, run }
    }

    /// The directory of the run with its smallest case.
    pub fn run_directory(&self) -> Option<&Path> {
        self.run.as_ref().map(|(_, directory)| directory.as_path())
    }

    /// `1 fault, 3 nodes, 1 client per node, 4 keys. It failed in 5 of 6 runs.`
    fn case(&self) -> String {
        let rate = self.shown.rate;
        // The releases stored no rate.
        let rate = (rate.runs > 0).then(|| format!(" {rate}"));
        let others = self.shown.identity.iter().flat_map(|it| &it.also);
        let others = Vec::from_iter(others.map(|it| it.name.as_str()));
        let also =
            (!others.is_empty()).then(|| format!(" It also failed with: {}.", others.join("; ")));
        format!("{}.{}{}", self.shown, rate.unwrap_or_default(), also.unwrap_or_default())
    }

    fn duplicates(&self) -> Option<String> {
        let count = Some(self.shown.duplicates.len()).filter(|count| *count > 0)?;
        Some(format!("{} failed in the same way.", text::count(count, "other seed", "other seeds")))
    }

    /// Whether the run's own summary leads with this finding, and not with another failure.
    fn is_main(&self) -> bool {
        let witness = self.run.as_ref().and_then(|(data, _)| data.worst_witness());
        witness.is_some_and(|witness| self.shown.witness.starts_with(&witness.sentence))
    }

    /// The summary of the run, with the size of the case and the command that reproduces it.
    fn terminal(
        &self,
        asked: &Asked,
        footer: Vec<String>,
        detail: Detail,
        screen: Screen,
    ) -> String {
        let mut end = terminal::paragraph("smallest   ", &self.case(), 4, screen);
        end.extend(self.duplicates().map(|it| format!("           {it}")));
        let report = self.run.as_ref().map(|(data, _)| text::plain(&data.scope.folder));
        end.extend(report.map(|directory| format!("report     {directory}/report.html")));
        // On one line, for scripts.
        end.push(format!("reproduce  {}", text::plain(&self.command)));
        end.extend(footer);
        match self.run.as_ref().filter(|_| self.is_main()) {
            Some((data, _)) => terminal::Printout::of_run(data, end, detail, screen).render(screen),
            None => with_outcome(end, Status::Fail, asked, &self.shown.witness, detail, screen),
        }
    }

    fn workload(&self) -> String {
        let text = fs::read_to_string(&self.file).unwrap_or_default();
        text.lines()
            .skip_while(|line| line.starts_with('#') || line.is_empty())
            .collect::<Vec<_>>()
            .join("\n")
    }
}

/// The last run that failed with the finding's evidence.
fn smallest_run(directory: &Path, shown: &Shown) -> Option<(RunData, PathBuf)> {
    let mut runs = finished_runs(directory).ok()?;
    runs.retain(|run| shown.run.as_ref().is_none_or(|its| run.ends_with(its)));
    let failures = if shown.run.is_some() { Failure::by_symptom } else { Failure::of_run };
    runs.sort_by(|a, b| b.file_name().cmp(&a.file_name()));
    let (failure, folder) = runs.iter().find_map(|run| {
        let folder = RunFolder::open(run).ok()?;
        let mut failures = failures(&folder).ok()?.into_iter();
        Some((failures.find(|failure| failure.has_evidence(&shown.witness))?, folder))
    })?;
    let plan = folder.spec().ok()?;
    let view = plan.views().into_iter().find(|view| view.member == failure.workload);
    let (data, _) = judge_run(&folder, view.unwrap_or(plan)).ok()?;
    Some((without_unfinished_checks(data), folder.path().into()))
}

/// Omits the checks that are unknown because the run ended at its failure.
pub fn without_unfinished_checks(mut data: RunData) -> RunData {
    if data.incomplete.is_some() {
        data.findings.retain(|it| !matches!(it.validity, Validity::Unknown { .. }));
        data.outcome.reasons.retain(|it| it.status == Status::Fail);
    }
    data
}

impl Page<'_> {
    /// The relative address of a run's page.
    fn link(&self, run: &Path) -> String {
        let page = run.strip_prefix(self.directory).unwrap_or(run).join(REPORT);
        text::url_path(page.as_os_str().as_bytes())
    }

    fn digest(&self, data: &RunData, run: &Path) -> askama::Result<(String, String)> {
        page::digest(data, &self.link(&run.join(data.own_directory())))
    }

    /// Empty unless the terminal has the table too.
    fn rows(&self) -> Vec<[String; 5]> {
        match has_table(&self.record.asked, self.findings) {
            true => table::rows(&shown(self.findings)),
            false => Vec::new(),
        }
    }

    fn outlook(&self) -> String {
        let Record { asked, coverage, .. } = self.record;
        let label = if asked.keep_going { "These findings may hide: " } else { "" };
        format!("{label}{}", outlook(asked, self.findings, coverage).1)
    }

    /// That of a search which ended at its first finding says nothing about the target.
    fn shows_coverage(&self) -> bool {
        self.findings.is_empty() || self.record.asked.keep_going
    }

    fn status_style(&self) -> &'static str {
        status_style(self.status)
    }
}
