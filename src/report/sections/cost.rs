//! The latency cost of consistency: the terminal summary and the rows of the page.

use splitbrain_analysis::{Cost, RunData, Step, Wait};
use splitbrain_checkers::history::Function;
use splitbrain_support::screen::{Detail, Screen, wrap};
use splitbrain_support::text;

use super::overview::Overview;
use crate::result::TestResult;
use crate::terminal::{end, status_lines, verdict};

/// Columns of a row's name, and of each round trip.
const NAME: usize = 26;
const STEP: usize = 12;

/// A kind of operation at a node.
pub struct WaitRow {
    pub node: String,
    pub operation: String,
    /// `1.02`, or nothing if no fit holds.
    pub round_trips: String,
    /// `0.98 to 1.05`, or why there is none.
    pub interval: String,
    /// At each distance.
    pub medians: Vec<String>,
}

/// The distances, as `10.9 ms`.
pub fn distances(cost: &Cost) -> Vec<String> {
    cost.steps.iter().map(|step| milliseconds(step.round_trip_ms)).collect()
}

pub fn wait_rows(cost: &Cost) -> Vec<WaitRow> {
    let row = |wait: &Wait| WaitRow {
        node: wait.node.to_string(),
        operation: wait.operation.to_string(),
        round_trips: wait.fit.map_or("?".into(), |fit| hundredths(fit.round_trips)),
        interval: match wait.fit {
            Some(fit) => format!("{} to {}", hundredths(fit.low), hundredths(fit.high)),
            None => wait.open.clone().unwrap_or_default(),
        },
        medians: wait.median_ms.iter().map(|median| milliseconds(*median)).collect(),
    };
    cost.waits.iter().map(row).collect()
}

/// Two decimals, and never `-0.00`.
fn hundredths(number: f64) -> String {
    format!("{:.2}", if number.abs() < 0.005 { 0.0 } else { number })
}

/// At each distance `0 of 61`, or `7 of 111 (≤ 25 ms)`.
pub fn stale_row(cost: &Cost) -> Vec<String> {
    let cell = |Step { reads, stale, stale_by_ms, .. }: &Step| match stale {
        0 => format!("0 of {reads}"),
        _ => format!("{stale} of {reads} (≤ {})", milliseconds(*stale_by_ms)),
    };
    cost.steps.iter().map(cell).collect()
}

/// `0 ms`, `3.4 ms`, `29 ms`.
pub fn milliseconds(time: f64) -> String {
    match time {
        time if time < 0.05 => "0 ms".into(),
        time if time < 9.95 => format!("{time:.1} ms"),
        time => format!("{time:.0} ms"),
    }
}

/// The answer in words, with what the slowest clients saw at each distance. Every line ends with a line
/// break.
pub fn terminal(data: &RunData, cost: &Cost, screen: Screen) -> String {
    let line = |name: &str, cells: &[String]| text::row((name, NAME), cells, STEP, screen.columns);
    let mut lines = vec![screen.soft(&line("round-trip time", &distances(cost)))];
    let mut kinds: Vec<&Function> = cost.waits.iter().map(|wait| &wait.operation).collect();
    kinds.dedup();
    for kind in kinds {
        let of_kind = || cost.waits.iter().filter(|wait| wait.operation == *kind);
        let slowest = |step| of_kind().map(|wait| wait.median_ms[step]).fold(0.0, f64::max);
        let cells: Vec<String> =
            (0..cost.steps.len()).map(|step| milliseconds(slowest(step))).collect();
        lines.push(line(&format!("{kind} p50, slowest node"), &cells));
    }
    let stale = |step: &Step| match step.reads {
        0 => "-".into(),
        reads => format!("{} %", text::percent(step.stale as f64 / reads as f64)),
    };
    lines.push(line("stale reads", &cost.steps.iter().map(stale).collect::<Vec<_>>()));
    let by = cost.steps.iter().map(|step| milliseconds(step.stale_by_ms));
    lines.push(line("maximum staleness", &by.collect::<Vec<_>>()));
    lines.push(String::new());
    lines.extend(wrap(&text::plain(&data.verdict.details_in_words()), screen.columns));
    lines.push(String::new());
    lines.extend(end(data, &data.outcome, Detail::Full, screen));
    let overview = Overview::of(data);
    lines.push(String::new());
    lines.extend(verdict(&overview, screen));
    let title = TestResult::of_run(data).title();
    lines.extend(status_lines(overview.status, "PACELC  ".len(), &title, screen));
    text::ended(&lines)
}

#[cfg(test)]
mod tests {
    use splitbrain_analysis::synthetic;

    use super::*;
    use crate::page::html::html;

    #[test]
    fn the_answer_says_it_in_words_and_fits() {
        let data = synthetic::distant();
        let screen = Screen { colours: false, columns: 80 };
        let told = terminal(&data, data.cost.as_ref().unwrap(), screen);
        assert!(
            told.contains("\nPACELC  ")
                && told.ends_with(" on etcd 3.4.23: EC for writes, EL for reads\n"),
            "{told}"
        );
        assert!(told.lines().all(|line| text::columns(line) <= 80), "{told}");
        assert!(told.lines().count() <= 16, "{told}");
        let row = |name: &str| -> String {
            let line = told.lines().find(|line| line.starts_with(name)).expect(name);
            line[NAME..].split_whitespace().collect::<Vec<_>>().join(" ")
        };
        assert_eq!(row("round-trip time"), "0 ms 10 ms 40 ms");
        assert_eq!(row("write p50, slowest node"), "1.0 ms 11 ms 41 ms");
        assert_eq!(row("stale reads"), "0 % 100 % 100 %");
    }

    #[test]
    fn the_page_leads_with_the_cost_table_where_it_was_measured() {
        let page = html(&synthetic::distant()).unwrap();
        let place = |part: &str| page.find(part).expect(part);
        assert!(place("<table class=\"cost\"") < place("<table class=\"checks\""));
        assert!(!html(&synthetic::consistent()).unwrap().contains("<table class=\"cost\""));
    }
}
