//! Compares the lengths of time in a summary with the truth: the downtime, the failover, the loss window and
//! the age of stale reads.

use std::time::Duration;

use regex_lite::Regex;
use splitbrain_analysis::RunData;
use splitbrain_analysis::explain::metrics::{ClassDowntime, Metrics};
use splitbrain_checkers::availability::Class;
use splitbrain_checkers::history::Time;

use super::truth::Truth;
use crate::replicated::NODES;

/// The rounding of a figure, and the time from a request to its execution.
const ROUNDING: Duration = Duration::from_millis(150);
/// A summary need not mention a time without requests that is shorter.
const UNNOTICED: Duration = Duration::from_secs(2);

pub fn false_statements(run: &RunData, summary: &str, truth: &Truth) -> Vec<String> {
    let metrics = Metrics::of(run);
    let load_end = run.phases.iter().find(|it| it.name == "settle").map_or(truth.end, |it| it.from);
    let gaps = |class, client| gaps(truth, class, client, load_end);
    let mut wrong = Vec::new();
    for downtime in metrics.downtime.iter().flat_map(|it| it.reads.iter().chain(&it.writes)) {
        wrong.extend(false_downtime(downtime, &gaps(downtime.class, None)));
    }
    let lost = Vec::from_iter(truth.lost().iter().map(|it| it.handled.time));
    // The window lasts until the fault that followed the lost writes, if there is one.
    let until_fault = |last: &Time| {
        run.cluster.windows.iter().map(|it| it.began).find(|it| it > last).unwrap_or(*last)
    };
    let end = lost.iter().max().map(until_fault);
    let window = end.zip(lost.iter().min()).map(|(end, first)| end.since(*first));
    let failover = (0..NODES).map(|it| gaps(Class::Write, Some(it)).iter().sum::<Duration>()).max();
    let age = truth.stale_reads().iter().map(|it| it.1).max();
    let down = metrics.downtime.as_ref().map(|it| it.worst.time);
    for (pattern, most, least) in [
        ("loss window (?:≥ )?", window, None),
        ("the failover took ", failover, None),
        ("stale reads?[^\n]*, (?:up to )?", age, None),
        ("downtime +no node [a-z ]+ for (?:≥ )?", down, down),
    ] {
        let Some(stated) = stated(summary, pattern) else { continue };
        let (least, most) = (least.unwrap_or_default(), most.unwrap_or_default());
        if most + ROUNDING < stated || stated + ROUNDING < least {
            wrong.push(format!("{pattern}{stated:?}: the truth is at most {most:?}"));
        }
    }
    let says_none = summary.lines().any(|it| it.starts_with("downtime   none"));
    wrong.extend(down.filter(|it| says_none && !it.is_zero()).map(|it| format!("down for {it:?}")));
    wrong
}

/// The length that follows the pattern.
fn stated(summary: &str, pattern: &str) -> Option<Duration> {
    let found = Regex::new(&format!(r"{pattern}([\d.]+) (m?s)\b")).unwrap().captures(summary)?;
    let unit = if &found[2] == "ms" { 1e-3 } else { 1.0 };
    Some(Duration::from_secs_f64(found[1].parse::<f64>().unwrap() * unit))
}

/// The times in which no operation of the class succeeded, for one client or for all.
fn gaps(truth: &Truth, class: Class, client: Option<usize>, end: Time) -> Vec<Duration> {
    let successes = truth.successes().filter(|(operation, handled)| {
        operation.class() == Some(class) && client.is_none_or(|it| it == handled.client)
    });
    let mut times = Vec::from_iter(successes.map(|it| it.1.time).filter(|it| *it < end));
    times.sort();
    times.push(end);
    let gaps = times.windows(2).map(|it| it[1].since(it[0]));
    gaps.filter(|it| *it >= Duration::from_millis(100)).collect()
}

fn false_downtime(downtime: &ClassDowntime, gaps: &[Duration]) -> Option<String> {
    let longest = gaps.iter().max().copied().unwrap_or_default();
    let is_overstated = !downtime.is_of_some_keys && longest + ROUNDING < downtime.longest_outage;
    let is_understated = downtime.at_most.unwrap_or(downtime.total.time) + UNNOTICED < longest;
    (is_overstated || is_understated)
        .then(|| format!("{downtime:?}: the longest gap was {longest:?}"))
}
