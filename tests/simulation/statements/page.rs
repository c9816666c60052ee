//! Compares the sentences of the page and the data of its charts with the truth.

use regex_lite::Regex;
use serde_json::Value;
use splitbrain_analysis::{RunData, course};
use splitbrain_checkers::availability::Class;
use splitbrain_checkers::history::Time;

use super::truth::{Truth, position};
use super::{counts, places};
use crate::process::Condition;

pub fn false_statements(run: &RunData, truth: &Truth) -> Vec<String> {
    let page = splitbrain_report::page::html::html(run).unwrap();
    let text = text(&page);
    let mut wrong = counts::false_statements(&text, truth);
    wrong.extend(places::false_statements(run, &text, truth));
    wrong.extend(stopped_nodes(run, &text, truth));
    wrong.extend(timeline(&data(&page, "data"), truth));
    wrong.extend(availability_chart(run, truth));
    wrong.into_iter().map(|it| format!("on the page, {it}")).collect()
}

fn text(page: &str) -> String {
    let tags = Regex::new(r"(?s)<script.*?</script>|<style.*?</style>|<[^>]*>").unwrap();
    let ends = Regex::new(r"</(?:p|td|th|h\d|li|div|dd|summary)>").unwrap();
    tags.replace_all(&ends.replace_all(page, "\n"), "").into_owned()
}

fn data(page: &str, id: &str) -> Value {
    let (_, rest) = page.split_once(&format!("id=\"{id}\">")).unwrap();
    serde_json::from_str(rest.split_once("</script>").unwrap().0).unwrap()
}

fn time(seconds: f64) -> Time {
    Time((seconds * 1e9) as u64)
}

/// A node on which writes stopped must have served none in the last part of some fault.
fn stopped_nodes(run: &RunData, text: &str, truth: &Truth) -> Vec<String> {
    let claims = Regex::new(r"(reads|writes) stopped on (n\d)").unwrap();
    let is_false = |found: &regex_lite::Captures<'_>| {
        let class = if &found[1] == "reads" { Class::Read } else { Class::Write };
        run.cluster.windows.iter().all(|window| {
            let last =
                window.heal_commanded - run.availability.latency_bound..window.heal_commanded;
            truth.successes().any(|(it, _)| {
                (it.node.as_deref(), it.class()) == (Some(&found[2]), Some(class))
                    && last.contains(&it.invoke)
                    && it.complete.is_some_and(|time| last.contains(&time))
            })
        })
    };
    claims.captures_iter(text).filter(is_false).map(|it| format!("{}: it served", &it[0])).collect()
}

/// The timeline marks a node as stopped only while it is, and counts no more lost writes than there are.
fn timeline(timeline: &Value, truth: &Truth) -> Vec<String> {
    let rows =
        |name: &str| timeline[name].as_array().unwrap().iter().map(|it| it.as_array().unwrap());
    let mut wrong = Vec::new();
    for (node, stops) in timeline["nodes"].as_array().unwrap().iter().zip(rows("stops")) {
        for stop in stops {
            let middle = (stop["from"].as_f64().unwrap() + stop["to"].as_f64().unwrap()) / 2.0;
            let actual = truth.condition(position(node.as_str().unwrap()), time(middle));
            let is_true = actual != Condition::Running
                && (actual == Condition::Paused) == (stop["state"] == "paused");
            wrong.extend(
                (!is_true).then(|| format!("{node} is drawn as {stop}, but was {actual:?}")),
            );
        }
    }
    let lost: u64 = rows("lost").flatten().map(|it| it.as_u64().unwrap()).sum();
    wrong.extend(
        (lost > truth.lost_count() as u64).then(|| format!("{lost} writes are drawn as lost")),
    );
    wrong
}

/// While a node is paused or down, the chart must not show that every node served.
fn availability_chart(run: &RunData, truth: &Truth) -> Vec<String> {
    let course = course(run);
    let mut wrong = Vec::new();
    for (window, (from, to)) in run.cluster.windows.iter().zip(&course.cuts) {
        let middle = window.began + window.heal_commanded.since(window.began) / 2;
        let slice = ((from + to) / 2.0) as usize;
        for (node, lane) in run
            .availability
            .nodes
            .iter()
            .flat_map(|it| course.lanes.iter().map(move |lane| (it, lane)))
        {
            let is_stopped = [Condition::Paused, Condition::Down]
                .contains(&truth.condition(position(node), middle));
            let has_own_success = truth.successes().any(|(it, _)| {
                it.node.as_deref() == Some(&**node)
                    && (window.began..window.heal_commanded).contains(&it.invoke)
                    && it.complete < Some(window.heal_commanded)
            });
            let is_false =
                is_stopped && !has_own_success && lane.worst.0[slice].is_some_and(|it| it > 0);
            wrong.extend(
                is_false.then(|| {
                    format!("{node} is drawn as serving {} while it is stopped", lane.class)
                }),
            );
        }
    }
    wrong
}
