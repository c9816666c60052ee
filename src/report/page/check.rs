//! The page of `splitbrain check --html`: a history file with the result of one model.

use askama::Template;
use splitbrain_analysis::explain::violations;
use splitbrain_analysis::explain::violations::{Model, Violated};
use splitbrain_analysis::input::nemesis::fault_windows;
use splitbrain_analysis::{Outcome, Status};
use splitbrain_checkers::clock::Clock;
use splitbrain_checkers::finding::{Finding, Validity, Witness};
use splitbrain_checkers::history::{History, Time};
use splitbrain_spec::Note;
use splitbrain_support::text::{self, direction};

use super::{FaultCounts, Sections};
use crate::page::html::HtmlError;
use crate::page::recording::Recording;
use crate::result::TestResult;

/// The timeline begins at zero unless the history begins after so many times its own length.
const MOST_LEAD: u64 = 10;

/// A history file and its result.
pub struct Checked<'a> {
    /// As the user gave it.
    pub path: &'a str,
    /// `not linearizable: 3 of 10 keys`.
    pub headline: &'a str,
    /// Lines on how the file was read.
    pub notes: Vec<String>,
    pub history: History,
    pub clock: Clock,
    pub finding: Finding,
    pub model: Option<Model<'a>>,
}

#[derive(Template)]
#[template(path = "check.html")]
struct Page<'a> {
    result: &'a TestResult,
    /// The name, the start and the end of each fault window.
    faults: Vec<(String, String, String)>,
    counts: FaultCounts,
    sections: Sections,
}

pub fn page(checked: Checked<'_>) -> Result<String, HtmlError> {
    let Checked { path, headline, mut notes, mut history, clock, mut finding, model } = checked;
    let starts = history.operations.iter().map(|it| it.invoke);
    let start = starts.chain(history.nemesis.iter().map(|it| it.time)).min();
    // Wall-clock times would leave most of the timeline empty.
    let is_late = |start: &Time| start.0 / MOST_LEAD > history.end.0.saturating_sub(start.0);
    if let Some(start) = start.filter(is_late) {
        shift(&mut history, &mut finding, start, clock);
        notes.push(format!("0 s on this page is {start} in the file"));
    }
    let windows = fault_windows(&history);
    let checks = finding.validity.is_invalid().then_some(Violated { finding: &finding, model });
    let violations = violations::of_history(&history, &windows, checks.as_slice());
    let recording = Recording::of_file((&history, clock), &windows, &finding, &violations);
    let status = match finding.validity {
        Validity::Valid => Status::Pass,
        Validity::Unknown { .. } => Status::Unknown,
        Validity::Invalid { .. } => Status::Fail,
    };
    let faults = windows.iter().map(|it| {
        (text::plain(&it.name), clock.instant(it.began), clock.instant(it.heal_commanded))
    });
    let page = Page {
        result: &TestResult {
            subject: path.into(),
            outcome: Outcome { status, headline: headline.into(), ..Outcome::default() },
            own_notes: notes.iter().map(Note::info).collect(),
            ..TestResult::default()
        },
        faults: faults.collect(),
        counts: FaultCounts::of(&recording),
        sections: Sections::of(&recording)?,
    };
    Ok(direction::visible(&page.render()?))
}

/// Moves `start` to zero, also where the counterexample quotes the times of its operations.
fn shift(history: &mut History, finding: &mut Finding, start: Time, clock: Clock) {
    let back = |time: Time| Time(time.0.saturating_sub(start.0));
    let mut of_witness = &mut [][..];
    if let Validity::Invalid { witness } = &mut finding.validity {
        let Witness { sentence, instead, operations, .. } = &mut **witness;
        for time in operations.iter().flat_map(|it| [Some(it.invoke), it.complete]).flatten() {
            for text in instead.iter_mut().chain([&mut *sentence]) {
                *text = text.replace(&clock.instant(time), &back(time).to_string());
            }
        }
        of_witness = operations;
    }
    for operation in history.operations.iter_mut().chain(of_witness) {
        operation.invoke = back(operation.invoke);
        operation.complete = operation.complete.map(back);
        operation.intended = operation.intended.map(back);
    }
    history.nemesis.iter_mut().for_each(|event| event.time = back(event.time));
    history.end = back(history.end);
}
