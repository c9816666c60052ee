//! Limits with another name for their metric, or written as maps: `p99: 100ms`, `available: { majority: 99% }`.

use std::cmp::Ordering;
use std::ops::Range;

use splitbrain_checkers::availability::Class;

use super::{Draft, expectations};
use crate::document::Entry;
use crate::plan::yaml::fields::Reader;
use crate::spec::expect::{FIGURES, Figure, SIGNS, Unit};
use crate::spec::{PhaseSpec, WorkloadSpec};
use crate::support::names::canonical;

/// The heading of the percentiles.
pub const LATENCY: &str = "latency";

/// Each is a key, or the prefix of a metric as in `max-outage`.
const COMPARISONS: [(&str, &str); 8] = [
    ("within", "<="),
    ("max", "<="),
    ("at-most", "<="),
    ("under", "<"),
    ("below", "<"),
    ("min", ">="),
    ("at-least", ">="),
    ("above", ">"),
];

/// What the keys above a value say about it.
#[derive(Clone)]
struct Limit<'a> {
    metric: &'a str,
    /// Nodes, sides, classes of operations and windows.
    parts: Vec<&'a str>,
    sign: Option<&'static str>,
}

fn figure(word: &str) -> Option<&'static Figure> {
    let name = canonical(word, &FIGURES.map(|figure| figure.name))?;
    FIGURES.iter().find(|figure| figure.name == name)
}

pub fn is_metric(word: &str) -> bool {
    figure(word).is_some()
}

/// The metric that a bound on availability limits.
pub fn availability(workload: &WorkloadSpec) -> &'static str {
    if workload.phases.iter().any(PhaseSpec::has_partition) { "available" } else { "uptime" }
}

/// Adds a verdict, or a limit for each metric that its name stands for.
pub fn push(reader: &Reader, bytes: &Range<usize>, text: &str, draft: &mut Draft) -> Option<()> {
    let (name, rest) = text.split_at(text.find(|it| it == '(' || SIGNS.contains(&it)).unwrap_or(0));
    let mut metrics = metrics(name.trim(), rest.trim(), &draft.workload);
    if metrics.is_empty() {
        metrics.push(name);
    }
    metrics
        .iter()
        .try_for_each(|it| expectations::push(reader, bytes, &format!("{it}{rest}"), draft))
}

fn metrics(name: &str, bound: &str, workload: &WorkloadSpec) -> Vec<&'static str> {
    let has = |class| {
        workload.operations.iter().any(|(it, weight)| *weight > 0 && Class::of(it) == Some(class))
    };
    match &*name.replace('_', "-") {
        "availability" => vec![availability(workload)],
        "staleness" if bound.ends_with('%') => vec!["stale"],
        "staleness" => vec!["stale-by"],
        "recovery" | "recovery-time" => {
            [(Class::Read, "reads-back"), (Class::Write, "writes-back")]
                .into_iter()
                .filter_map(|(class, metric)| has(class).then_some(metric))
                .collect()
        }
        name => Vec::from_iter(figure(name).map(|figure| figure.name)),
    }
}

/// Adds the limits that the value of `entry` puts on a metric.
pub fn read(reader: &Reader, metric: &str, entry: &Entry, draft: &mut Draft) -> Option<()> {
    let prefixed = COMPARISONS.iter().find_map(|(word, sign)| {
        Some((metric.strip_prefix(word)?.strip_prefix(['-', '_'])?, Some(*sign)))
    });
    let (metric, sign) = prefixed.unwrap_or((metric, None));
    Limit { metric, sign, parts: Vec::new() }.read(reader, entry, draft)
}

impl<'a> Limit<'a> {
    fn read(&self, reader: &Reader, entry: &'a Entry, draft: &mut Draft) -> Option<()> {
        let Some(entries) = entry.value.as_map().filter(|it| !it.is_empty()) else {
            let example = match figure(self.metric).map(|figure| &figure.unit) {
                Some(Unit::Share) => "99%",
                Some(Unit::Count | Unit::Ratio) => "0",
                _ => "5s",
            };
            let bound = reader.text(&entry.value, &format!("`{}`", entry.key), example)?;
            return push(reader, &entry.value.bytes, &self.text(bound.trim()), draft);
        };
        let read = entries.iter().map(|entry| self.with(&entry.key).read(reader, entry, draft));
        Vec::from_iter(read).into_iter().collect()
    }

    fn with(&self, key: &'a str) -> Limit<'a> {
        let mut limit = self.clone();
        match COMPARISONS.iter().find(|(word, _)| *word == key.replace('_', "-")) {
            Some((_, sign)) => limit.sign = Some(sign),
            None if is_metric(key) && [LATENCY, key].contains(&self.metric) => limit.metric = key,
            None => limit.parts.push(key),
        }
        limit
    }

    /// Without a comparison, the bound is the worst value that passes.
    fn text(&self, bound: &str) -> String {
        let figure = figure(self.metric);
        let sign = match self.sign {
            Some(sign) => sign,
            None if bound.starts_with(SIGNS) => "",
            None if figure.is_some_and(|figure| figure.worse == Ordering::Less) => ">=",
            None if bound == "0" => "=",
            None => "<=",
        };
        let name = figure.map_or(self.metric, |figure| figure.name);
        match &self.parts[..] {
            [] => format!("{name}{sign}{bound}"),
            parts => format!("{name}({}){sign}{bound}", parts.join(",")),
        }
    }
}
