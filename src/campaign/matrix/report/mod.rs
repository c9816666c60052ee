//! The results of all systems: a table for the terminal, a page, tables in Markdown with their data file,
//! and everything as JSON.

mod audit;
mod isolation;
mod markdown;
pub(super) mod measurements;
mod page;
mod readme;

pub use page::page;
pub use readme::Readme;
use serde::Serialize;
use splitbrain_analysis::Cost;
use splitbrain_analysis::measure::cost::waits_in_words;
use splitbrain_plan::Claim;
use splitbrain_report::sections::cost::milliseconds;
use splitbrain_report::sections::labels::State;
use splitbrain_support::screen::{Screen, wrap};
use splitbrain_support::text;

use crate::matrix::{Row, Standing, System, UncutRun};

/// Columns of the table beside the name of the system and the settings, with the columns of a terminal from
/// which on they are shown.
const CLAIMED: (usize, usize) = (8, 72);
const BEHAVED: (usize, usize) = (16, 0);
const PACELC: (usize, usize) = (15, 72);
const REFUTED: (usize, usize) = (19, 100);
const LONGEST_NAME: usize = 16;

/// `matrix.json`. `date` is printed as it is.
pub fn json(systems: &[System], date: &str) -> Result<String, serde_json::Error> {
    #[derive(Serialize)]
    struct File<'a> {
        date: &'a str,
        systems: &'a [System],
    }
    serde_json::to_string_pretty(&File { date, systems })
}

/// The tables, and in words what is behind them.
pub fn table(systems: &[System], screen: Screen) -> String {
    let isolated = isolation::lines(systems, screen);
    let audited = audit::lines(systems, screen);
    let mut rows = systems.iter().flat_map(|system| &system.rows);
    let is_run = rows.any(|row| !row.runs.is_empty() || !row.uncut.runs.is_empty());
    let mut lines = Vec::new();
    if is_run || isolated.is_empty() && audited.is_empty() {
        lines.extend(rows_with_verdicts(systems, screen));
        lines.push(String::new());
        for paragraph in [summary(systems)].into_iter().chain(remarks(systems)) {
            lines.extend(wrap(&text::plain(&paragraph), screen.columns));
        }
    }
    for (title, section) in [("Audits", audited), ("Transaction isolation", isolated)] {
        if !section.is_empty() {
            lines.extend((!lines.is_empty()).then(String::new));
            lines.push(screen.bold(title));
            lines.extend(section);
        }
    }
    text::ended(&lines)
}

/// A line for each row of each system. Where there is not enough room, columns are left out.
fn rows_with_verdicts(systems: &[System], screen: Screen) -> Vec<String> {
    let names = systems.iter().map(|system| text::columns(&system.name)).max().unwrap_or(0);
    let name = names.clamp("system".len(), LONGEST_NAME);
    let others = [CLAIMED, BEHAVED, PACELC, REFUTED]
        .map(|(width, from)| if screen.columns >= from { width } else { 0 });
    let taken: usize = others.iter().filter(|width| **width > 0).map(|width| width + 1).sum();
    let settings = screen.columns.saturating_sub(name + 1 + taken);
    let [claim, behaves, both, refutes] = others;
    let widths = [name, settings, claim, behaves, both, refutes];
    let line = |cells: [&str; 6], state: Option<State>| -> String {
        let cells = cells.iter().zip(widths).enumerate().filter(|(_, (_, width))| *width > 0);
        let cells = cells.map(|(at, (cell, width))| {
            let cell = text::left(&text::plain(cell), width);
            // The fourth is the verdict.
            state.filter(|_| at == 3).map_or(cell.clone(), |state| screen.state(state, &cell))
        });
        cells.collect::<Vec<_>>().join(" ").trim_end().to_string()
    };
    let heads = ["system", "settings", "textbook", "measured", "PACELC", "weakest violated"];
    let mut lines = vec![screen.bold(&line(heads, None))];
    for system in systems {
        let claimed = claimed(system.claim.as_ref());
        for (position, row) in system.rows.iter().enumerate() {
            let (name, claimed) = if position == 0 { (&*system.name, &*claimed) } else { ("", "") };
            let refuted = row.shown().and_then(|run| run.weakest_refuted());
            let cells = [
                name,
                &row.settings_in_words(),
                claimed,
                &behaved(row),
                &row.pacelc.to_string(),
                refuted.map_or("-", |model| model.name()),
            ];
            lines.push(line(cells, Some(state(row.standing))));
        }
    }
    lines
}

/// What a system is said to be: `CP`, `CP, AP`; `-` if nothing is.
fn claimed(claim: Option<&Claim>) -> String {
    let verdicts = claim.iter().flat_map(|claim| &claim.verdicts);
    let words: Vec<&str> = verdicts.map(|verdict| verdict.as_str()).collect();
    if words.is_empty() { "-".to_string() } else { words.join(", ") }
}

/// The verdict, with a mark if it was not expected.
fn behaved(row: &Row) -> String {
    let verdict = row.verdict_in_words();
    match row.standing {
        Standing::Another => format!("✗ {verdict}"),
        Standing::NotRunHere => "not run here".to_string(),
        Standing::AsExpected | Standing::Unknown => verdict,
    }
}

/// How a row is marked.
fn state(standing: Standing) -> State {
    match standing {
        Standing::AsExpected => State::Valid,
        Standing::Another => State::Refuted,
        Standing::Unknown => State::Unknown,
        Standing::NotRunHere => State::NotExercised,
    }
}

/// `a read waits for none, a write waits for 1.0 round trips; 8 of 721 reads stale, by at most 12 ms`; or why
/// nothing is known.
fn uncut_in_words(run: &UncutRun) -> String {
    let Some(cost) = run.cost.as_ref().filter(|_| run.choice().is_some()) else {
        return run.why_open().to_string();
    };
    format!("{}; stale reads: {}", waits_in_words(cost).join(", "), stale_in_words(cost))
}

/// The stale reads, all reads, and the maximum staleness in milliseconds.
fn staleness(cost: &Cost) -> (usize, usize, f64) {
    let reads = cost.steps.iter().map(|step| step.reads).sum();
    let stale = cost.steps.iter().map(|step| step.stale).sum();
    (stale, reads, cost.steps.iter().map(|step| step.stale_by_ms).fold(0.0, f64::max))
}

/// `none of 694`; `8 of 721, by 12 ms at most`.
fn stale_in_words(cost: &Cost) -> String {
    match staleness(cost) {
        (0, reads, _) => format!("none of {reads}"),
        (stale, reads, by_ms) => format!("{stale} of {reads}, by {} at most", milliseconds(by_ms)),
    }
}

/// `12 of 14 rows as expected, 1 unexpected, 1 not run here. Latency trade-off measured for 11 rows.`
fn summary(systems: &[System]) -> String {
    let rows = || systems.iter().flat_map(|system| &system.rows);
    let count = |standing| rows().filter(|row| row.standing == standing).count();
    let all = text::count(rows().count(), "row", "rows");
    let others = [
        (Standing::Another, "unexpected"),
        (Standing::Unknown, "without a verdict"),
        (Standing::NotRunHere, "not run here"),
    ];
    let mut summary = format!("{} of {all} as expected", count(Standing::AsExpected));
    for (standing, words) in others {
        if count(standing) > 0 {
            summary += &format!(", {} {words}", count(standing));
        }
    }
    let told = rows().filter(|row| row.uncut.told().next().is_some()).count();
    match rows().any(|row| !row.uncut.runs.is_empty()) {
        true => format!(
            "{summary}. Latency trade-off measured for {}.",
            text::count(told, "row", "rows")
        ),
        false => summary + ".",
    }
}

/// What the reader of the table would ask next: why something was not run, what failed, which runs
/// decided nothing, which verdict was expected instead.
fn remarks(systems: &[System]) -> Vec<String> {
    let mut remarks = Vec::new();
    for system in systems {
        if !system.missing.is_empty() {
            remarks.push(format!("{}: {}.", system.name, system.missing.join("; ")));
        }
        for row in &system.rows {
            let remark = remark(row);
            if !remark.is_empty() {
                remarks.push(format!("{} {}: {remark}.", system.name, row.settings_in_words()));
            }
            if let Some(known) = row.unseen_counterexample() {
                let name = format!("{} {}", system.name, row.settings_in_words());
                remarks.push(format!("{name}: known counterexample: {known}."));
            }
            if let Some(why) = row.uncut.why_open() {
                let name = format!("{} {}", system.name, row.settings_in_words());
                remarks.push(format!("{name}: latency trade-off unknown: {why}."));
            }
        }
    }
    remarks
}

fn has_unexpected_verdict(row: &Row) -> bool {
    row.verdicts.iter().any(|tally| !row.expected.contains(&tally.verdict))
}

/// `expected CP or AP`.
fn expectation(row: &Row) -> String {
    let expected: Vec<&str> = row.expected.iter().map(|kind| kind.as_str()).collect();
    format!("expected {}", expected.join(" or "))
}

/// What has to be said of a row beside its verdict; empty if nothing has.
fn remark(row: &Row) -> String {
    let mut remarks = Vec::new();
    remarks.extend(row.shown().and_then(|run| run.failure()).map(str::to_string));
    if let Some(cap) = row.audit().and_then(|audit| audit.cap())
        && row.verdicts.iter().any(|tally| tally.verdict != cap.into())
    {
        remarks.push(format!("{cap} in the audit"));
    }
    if has_unexpected_verdict(row) {
        remarks.push(expectation(row));
    }
    if let Some(last) = row.undecided().last() {
        let runs = text::count(row.undecided().count(), "run", "runs");
        remarks.push(format!("{runs} without a verdict, most recently: {}", last.why_undecided()));
    }
    if row.standing == Standing::Unknown
        && let Some(last) = row.failure.as_ref().and_then(|said| said.lines().next())
    {
        remarks.push(last.trim().trim_end_matches('.').to_string());
    }
    let rate = row.violation_rate();
    if rate.repeats().is_some() && (!rate.is_reliable() || row.standing == Standing::Another) {
        remarks.push(format!(
            "a violation in {} of {} runs. {}",
            rate.failed,
            rate.runs,
            rate.advice()
        ));
    }
    remarks.join("; ")
}

#[cfg(test)]
mod tests;
