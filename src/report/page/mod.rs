//! The sections that the page of a run shares with that of a history file, and their scripts.

pub mod assets;
pub(crate) mod available;
mod browser;
mod cards;
pub(crate) mod chart;
pub mod check;
mod counterexample;
pub(crate) mod counterexamples;
pub(crate) mod finals;
pub mod frame;
pub mod html;
pub(crate) mod isolation;
pub(crate) mod leaders;
pub(crate) mod links;
pub(crate) mod messages;
pub(crate) mod recording;
pub(crate) mod rounds;
pub(crate) mod sample;
pub mod sparkline;
pub(super) mod story;
pub(crate) mod tables;
mod transactions;
pub(crate) mod trend;
pub(crate) mod visibility;
pub(crate) mod witness;

use askama::Template;
pub use assets::STYLE;
pub(super) use cards::FaultCounts;
use chart::Facts;
use html::HtmlError;
use recording::Recording;
use serde::Serialize;
use splitbrain_analysis::{FailureCause, PhaseSpan, RunData};
use splitbrain_checkers::clock::Clock;
use splitbrain_checkers::finding::Witness;
use splitbrain_support::text::{self, direction};

use super::sections::{client, command, labels, overview};

/// Rendered HTML. A section is empty if it has nothing to show.
pub(super) struct Sections {
    /// What was violated, at which node and under which fault.
    pub cards: String,
    /// The counterexample of the most severe check, for the top of the page.
    pub counterexample: String,
    pub timeline: String,
    pub browser: String,
    pub other_counterexamples: String,
    /// The data and the code of the timeline and the history browser.
    pub scripts: String,
}

#[derive(Template)]
#[template(path = "page/timeline.html")]
struct TimelineSection<'a> {
    recording: &'a Recording<'a>,
    facts: &'a Facts,
    phases: &'a [PhaseSpan],
    /// The CSS class and the name of each kind of violation.
    kinds: Vec<(&'static str, &'static str)>,
}

#[derive(Template)]
#[template(path = "page/summary.html")]
struct MainCounterexample {
    example: overview::Counterexample,
    /// Replaces the list of operations.
    diagram: Option<String>,
    link: Option<String>,
}

impl Sections {
    pub fn of(recording: &Recording<'_>) -> Result<Sections, HtmlError> {
        let browser = browser::Browser::of(recording)?;
        let mut scripts = data_script("history-data", &browser)?;
        let mut timeline = String::new();
        // Without times there is only an order, which the history browser shows.
        if recording.clock == Clock::Nanoseconds {
            let chart = chart::chart(recording);
            let phases = recording.run.map_or(&[][..], |run| &run.phases);
            let kinds = cards::kinds(recording).into_iter();
            let kinds =
                kinds.map(|kind| (cards::class(kind), cards::nouns(recording, kind).0)).collect();
            timeline =
                TimelineSection { recording, facts: &chart.facts, phases, kinds }.render()?;
            scripts = scripts + &data_script("data", &chart)? + &assets::timeline_scripts();
        }
        let counterexamples = counterexamples::of(recording);
        let mut articles = counterexamples.iter().map(|it| counterexample::render(recording, it));
        let main = recording.main_finding().and_then(|_| articles.next()).transpose()?;
        Ok(Sections {
            cards: cards::render(recording)?,
            counterexample: main
                .map_or(String::new(), |it| format!("<section id=\"why\">{it}</section>")),
            timeline,
            browser: browser.render()?,
            other_counterexamples: articles.collect::<askama::Result<_>>()?,
            scripts: scripts + &assets::modules(),
        })
    }

    /// The anchor and the title of each section that is not empty.
    pub fn links(&self) -> Vec<(&'static str, &'static str)> {
        let all = [
            (&self.counterexample, ("why", "Counterexample")),
            (&self.timeline, ("timeline", "Timeline")),
            (&self.browser, ("history", "History")),
        ];
        all.into_iter().filter(|(html, _)| !html.trim().is_empty()).map(|(_, link)| link).collect()
    }
}

/// The cards and the main counterexample of a run, for another page. `address` is that of the run's own.
pub fn digest(data: &RunData, address: &str) -> askama::Result<(String, String)> {
    let recording = Recording::of_run(data);
    let counterexample =
        main_counterexample(&recording)? + &client::failure(data) + &command::failure(data);
    // A quotation mark in any text of the run has been escaped.
    let linked = |html: String| html.replace("href=\"#", &format!("href=\"{address}#"));
    Ok((linked(cards::render(&recording)?), linked(counterexample)))
}

fn main_counterexample(recording: &Recording<'_>) -> askama::Result<String> {
    let Some(example) = overview::counterexample(recording) else { return Ok(String::new()) };
    let witness = recording.findings.first().and_then(|finding| finding.validity.witness());
    MainCounterexample {
        example,
        diagram: witness.and_then(|it| transactions::svg(recording, it, "main")),
        link: witness.and_then(|it| history_link(recording, it)),
    }
    .render()
}

/// The address of a counterexample in the history browser.
fn history_link(recording: &Recording<'_>, witness: &Witness) -> Option<String> {
    let violation = recording.shown_by(witness)?;
    let index = recording.history.operations[violation.operation()?].index;
    Some(format!("#history?kind={}&operation={index}", cards::class(violation.kind)))
}

/// JSON without any `<`, so that no text in it can end its script element.
fn embedded(value: &impl Serialize) -> serde_json::Result<String> {
    Ok(serde_json::to_string(value)?.replace('<', "\\u003c"))
}

fn data_script(id: &str, value: &impl Serialize) -> serde_json::Result<String> {
    Ok(format!("<script type=\"application/json\" id=\"{id}\">{}</script>\n", embedded(value)?))
}

/// The cause of a failure with its experiments and its fix, as HTML.
pub fn cause(cause: &FailureCause) -> askama::Result<String> {
    #[derive(Template)]
    #[template(path = "page/cause.html")]
    struct Lines<'a> {
        cause: &'a FailureCause,
    }
    Lines { cause }.render()
}

/// Text that may quote data as HTML, bounded in length.
pub fn prose(text: &str) -> String {
    direction::isolated(&text::fit(text, labels::LONGEST_SENTENCE))
}

/// The same for a message that names settings in backticks.
pub fn message(text: &str) -> String {
    with_code(prose(text))
}

/// The sentence of a counterexample as HTML.
pub fn proof(witness: &Witness) -> String {
    with_code(direction::isolated(labels::proof(witness)))
}

fn with_code(html: String) -> String {
    if !html.matches('`').count().is_multiple_of(2) || html.contains("<bdi>") {
        return html;
    }
    let part = |(position, part): (usize, &str)| match position % 2 {
        0 => part.to_string(),
        _ => format!("<code>{part}</code>"),
    };
    html.split('`').enumerate().map(part).collect()
}

#[cfg(test)]
mod tests;
