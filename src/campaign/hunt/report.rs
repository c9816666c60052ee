//! The reports of a hunt: its result, its findings for the terminal, and its files.
//!
//! A finding is shown by the run of its smallest case, which is judged again for that.

use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};
use std::time::Duration;
use std::{fs, io};

use askama::Template;
use splitbrain_analysis::explain::cause::writers_without_majority;
use splitbrain_analysis::explain::violations::ViolationKind;
use splitbrain_analysis::{
    FailureCause, Outcome, Party, Reason, RunData, Source, Status, judge_run,
};
use splitbrain_checkers::finding::Validity;
use splitbrain_plan::command;
use splitbrain_report::conclude::files::write_campaign;
use splitbrain_report::page::frame::ResultFrame;
use splitbrain_report::result::{Case, TestResult};
use splitbrain_report::terminal::frame::{Content, Frame, field, verbatim};
use splitbrain_report::{page, terminal};
use splitbrain_store::REPORT;
use splitbrain_support::text::{self, direction};

use super::coverage::Coverage;
use super::record::{Asked, Part, Record, Shown, found};
use super::table;
use crate::rate::Rate;

pub const PAGE: &str = "hunt.html";
/// The name of the JUnit case and of the reason that stand for the whole hunt.
const SEARCH: &str = "search";
const UNFINISHED: &str = "it has not finished, or most of its runs had no result";

/// A finding with what its files add.
pub struct Finding<'a> {
    shown: &'a Shown,
    /// The workload of the smallest case.
    file: PathBuf,
    /// It has been seen to fail, unless the run has been removed.
    pub command: String,
    /// The run that failed with it, and its directory; `None` if it has been removed.
    pub(super) run: Option<(RunData, PathBuf)>,
}

#[derive(Template)]
#[template(path = "hunt.html", blocks = ["style", "nav", "header", "content"])]
struct Page<'a> {
    result: &'a TestResult,
    record: &'a Record,
    findings: &'a [Finding<'a>],
    directory: &'a Path,
    /// That of the whole hunt. The page shows it last, and not as the way to reproduce a finding.
    command: &'a str,
}

impl Page<'_> {
    fn html(&self) -> askama::Result<String> {
        let frame = ResultFrame {
            result: self.result,
            style: &self.as_style().render()?,
            nav: &self.as_nav().render()?,
            verdict: "",
            header: &self.as_header().render()?,
            content: &self.as_content().render()?,
            scope: "",
        };
        frame.render()
    }
}

/// `etcd (read=serializable)`.
pub fn subject(asked: &Asked) -> String {
    let target = asked.project.clone().unwrap_or_else(|| asked.target.to_string());
    target + &text::aside(&asked.set)
}

/// It has a JUnit case for each finding, and one for the search.
pub(crate) fn result(record: &Record, directory: &Path) -> TestResult {
    let Record { asked, coverage, origin, stopped, .. } = record;
    let millis = origin.as_ref().map(|it| it.updated_ms.abs_diff(it.started_ms));
    let duration = millis.map(Duration::from_millis);
    let finding = |(at, shown): (usize, &Shown)| {
        let name = format!("finding {}", at + 1);
        let reason = Reason::failure(Source::Check, &name, shown.witness.clone());
        let result = TestResult {
            duration,
            command: asked.again(&found(directory, at), shown),
            cases: vec![Case {
                evidence: vec![smallest_case(shown)],
                ..Case::new(&name, Some(&reason), "invalid", "")
            }],
            ..TestResult::default()
        };
        (name, result)
    };
    let outcome = outcome(record);
    let search = Case::new(SEARCH, outcome.reasons.first(), "invalid", &outcome.headline);
    TestResult {
        parts: record.findings().into_iter().enumerate().map(finding).collect(),
        duration,
        command: command(&asked.words(Part { number: record.part, of: asked.parts }, "results")),
        name: Some(format!("hunt of {}", subject(asked))),
        properties: vec![("seed".into(), asked.seed.to_string())],
        cases: vec![Case { evidence: Vec::from_iter(stopped.clone()), ..search }],
        ..of_search(asked, coverage, outcome)
    }
}

/// Enough for the terminal.
pub fn of_search(asked: &Asked, coverage: &Coverage, outcome: Outcome) -> TestResult {
    TestResult {
        subject: subject(asked),
        outcome,
        own_notes: coverage.notes(),
        ..TestResult::default()
    }
}

fn outcome(record: &Record) -> Outcome {
    let findings = record.findings();
    let words = record.stopped.clone().or_else(|| record.searched.clone());
    let (status, headline) = match (findings.first(), record.passed_runs()) {
        (Some(first), _) => {
            (Status::Fail, format!("{}: {}", table::count(&findings), first.witness))
        }
        (None, Some(runs)) => {
            let older = format!("no failures in {}", text::count(runs, "run", "runs"));
            (Status::Pass, record.coverage.qualify(&words.unwrap_or(older)))
        }
        (None, None) => (Status::Unknown, words.unwrap_or_else(|| UNFINISHED.into())),
    };
    let fix = match record.coverage.unknown_runs() {
        0 => "hunt again, and let it finish",
        _ => {
            "open the report of an unknown run, in the directory of the hunt page, and follow its fix"
        }
    };
    // The reason for a stop has its own advice.
    let next_step = (status == Status::Unknown && record.stopped.is_none()).then(|| fix.into());
    let source = if status == Status::Fail { Source::Check } else { Source::Incomplete };
    let reason = Reason {
        source,
        name: SEARCH.into(),
        status,
        message: headline.clone(),
        next_step,
        is_of_loss: false,
    };
    let reasons = Vec::from_iter((status != Status::Pass).then_some(reason));
    Outcome { status, headline, reasons, ..Outcome::default() }
}

/// The text of `hunt.json`. Its cause is that of `first`, the first finding.
pub fn json(
    record: &Record,
    directory: &Path,
    first: Option<&Finding<'_>>,
) -> serde_json::Result<String> {
    let (mut result, mut file) = (result(record, directory), serde_json::to_value(record)?);
    result.outcome.cause = first.and_then(Finding::cause).cloned();
    file["outcome"] = serde_json::to_value(&result.outcome)?;
    serde_json::to_string_pretty(&result.json(file))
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
    frame: Frame<'_>,
) -> String {
    let ((label, outlook), screen) = (outlook(asked, findings, coverage), frame.screen);
    let footer = [field(label, &outlook, 20, screen), footer].concat();
    if let Some((worst, others)) = findings.split_first().filter(|_| !has_table(asked, findings)) {
        // The worst comes last, with the notes and the footer.
        let bare = Frame {
            result: &TestResult { own_notes: Vec::new(), ..frame.result.clone() },
            ..frame
        };
        let others = others.iter().rev().map(|it| it.terminal(Vec::new(), bare));
        return Vec::from_iter(others.chain([worst.terminal(footer, frame)])).join("\n");
    }
    let mut replays = vec![format!("The replays of #1 to #{}:", findings.len())];
    replays.extend(findings.iter().map(|it| verbatim("reproduce", &it.command)));
    let shown = shown(findings);
    let rows = table::lines(&shown, screen.columns);
    let caveats = Some(table::replay_caveats(&shown)).filter(|it| !it.is_empty());
    let end = caveats.iter().flat_map(|it| field("replays", it, 8, screen)).chain(footer).collect();
    let headline = Some(table::count(&shown));
    frame
        .print(Content { above: vec![replays, rows], end, headline, ..Content::default() })
        .to_string()
}

/// `1 fault, 3 nodes, 1 client per node, 4 keys. It failed in 5 of 6 runs.`
fn smallest_case(shown: &Shown) -> String {
    let rate = shown.rate;
    // The releases stored no rate.
    let rate = (rate.runs > 0).then(|| format!(" {rate}"));
    let others = shown.identity.iter().flat_map(|it| &it.also);
    let others = Vec::from_iter(others.map(|it| it.name.as_str()));
    let also =
        (!others.is_empty()).then(|| format!(" It also failed with: {}.", others.join("; ")));
    format!("{shown}.{}{}", rate.unwrap_or_default(), also.unwrap_or_default())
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
        !data.plan.workload.may_violate_linearizability()
            && data
                .outcome
                .cause
                .as_ref()
                .is_some_and(|it| matches!(it.party, Party::Store | Party::Undetermined))
            && writers_without_majority(data).is_empty()
            && data.findings.iter().all(|it| it.lost_writes == 0)
            && data.diagnosis.violations.iter().any(|it| it.kind == ViolationKind::StaleRead)
    });
    if has_stale_reads {
        text += " If the store allows stale reads, add `--expect neither`.";
    }
    (label, text)
}

/// Writes the page and the JUnit file into the hunt's directory. Returns the path of the page.
pub(crate) fn write(
    record: &Record,
    result: &TestResult,
    findings: &[Finding<'_>],
    directory: &Path,
) -> io::Result<PathBuf> {
    let mut titled = TestResult { command: String::new(), ..result.clone() };
    titled.subject = format!("Hunt of {}", result.subject);
    if !findings.is_empty() {
        titled.outcome.headline = table::count(&shown(findings));
    }
    let (command, real_path) = (&result.command, &directory.canonicalize()?);
    let page = Page { result: &titled, record, findings, directory: real_path, command };
    let page = direction::visible(&page.html().map_err(io::Error::other)?);
    let mut explained = result.clone();
    for ((_, part), finding) in explained.parts.iter_mut().zip(findings) {
        part.outcome.cause = finding.cause().cloned();
        part.command.clone_from(&finding.command);
    }
    write_campaign(directory, &explained, &[(PAGE, page)]).map(|()| directory.join(PAGE))
}

impl<'a> Finding<'a> {
    pub fn new(asked: &Asked, shown: &'a Shown, file: PathBuf) -> Finding<'a> {
        let run = file.parent().and_then(|directory| smallest_run(directory, shown));
        let mut finding = Finding { shown, command: asked.again(&file, shown), file, run };
        if let Some((data, directory)) = finding.run.as_ref().filter(|_| finding.replays_run()) {
            finding.command = data.plan.again(directory);
        }
        finding
    }

    /// The file is a shortened copy of the run that found it. Only a second failure shows that it fails too.
    fn replays_run(&self) -> bool {
        let Rate { failed, runs } = self.shown.rate;
        // A case that failed every run of the shrinking has no rate yet.
        self.run.is_some() && runs > 0 && failed <= 1
    }

    /// The directory of the run with its smallest case.
    pub fn run_directory(&self) -> Option<&Path> {
        self.run.as_ref().map(|(_, directory)| directory.as_path())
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

    /// A run's cause is that of its main failure. A limit has no counterexample, so its message is the witness.
    fn cause(&self) -> Option<&FailureCause> {
        let outcome = &self.run.as_ref()?.0.outcome;
        let is_its_limit = outcome.reasons.first()?.message == self.shown.witness;
        outcome.cause.as_ref().filter(|_| self.is_main() || is_its_limit)
    }

    /// The summary of the run, with the size of the case and the command that reproduces it.
    fn terminal(&self, footer: Vec<String>, hunt: Frame<'_>) -> String {
        let mut end = field("smallest", &smallest_case(self.shown), 4, hunt.screen);
        end.extend(self.duplicates().map(|it| verbatim("", &it)));
        let folder = self.run.as_ref().map(|(data, _)| &data.scope.folder);
        end.extend(folder.map(|it| verbatim("report", &format!("{it}/{REPORT}"))));
        let file = self.replays_run().then(|| self.file.to_string_lossy());
        end.extend(file.map(|it| verbatim("workload", &it)));
        end.push(verbatim("reproduce", &self.command));
        end.extend(footer);
        let Some((data, _)) = self.run.as_ref().filter(|_| self.is_main()) else {
            let (headline, mut result) = (Some(self.shown.witness.clone()), hunt.result.clone());
            result.outcome.cause = self.cause().cloned();
            let frame = Frame { result: &result, ..hunt };
            return frame.print(Content { end, headline, ..Content::default() }).to_string();
        };
        let (mut result, mut others) = (TestResult::of_run(data), hunt.result.notes());
        others.retain(|it| !result.own_notes.iter().any(|own| own.is_like(it)));
        result.own_notes.extend(others);
        terminal::printout(data, Frame { result: &result, ..hunt }, end).to_string()
    }

    fn workload(&self) -> String {
        let text = fs::read_to_string(&self.file).unwrap_or_default();
        text.lines()
            .skip_while(|line| line.starts_with('#') || line.is_empty())
            .collect::<Vec<_>>()
            .join("\n")
    }
}

/// Judges the run of the finding's smallest case again.
fn smallest_run(directory: &Path, shown: &Shown) -> Option<(RunData, PathBuf)> {
    let (folder, workload) = shown.find_run(directory)?;
    let plan = folder.spec().ok()?;
    let view = plan.views().into_iter().find(|view| view.member == workload);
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
    fn groups(&self) -> Vec<table::Group> {
        match has_table(&self.record.asked, self.findings) {
            true => table::groups(&shown(self.findings)),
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
}
