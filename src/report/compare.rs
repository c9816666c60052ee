//! The comparison of two runs: a short summary of the differences, and a table.

mod digest;
mod inputs;
pub(crate) mod page;

use serde::Serialize;
use splitbrain_checkers::availability::Class;
use splitbrain_checkers::ladder::Standing;
use splitbrain_checkers::verdict::Kind;

use crate::analysis::limits::{Loss, Measured, measure};
use crate::analysis::{RunData, Status, Summary};
use crate::spec::expect::{FIGURES, Figure, Part, Quantity, Side};
use crate::support::screen::{Screen, wrap};
use crate::support::text;
pub(crate) use digest::Digest;
use inputs::{CUTS, Difference, PHASES};

/// More inputs than this are counted in the sentence.
const INPUTS_TOLD: usize = 3;

/// Of longer values the sentence says only that they differ.
const LONGEST_TOLD: usize = 24;

/// Further phases that differ are only counted in the table.
const PHASES_SHOWN: usize = 8;

/// Values of the JSON output. [`Row::shown`] words them for readers.
const NOT_KNOWN: &str = "not known";
const NOT_CHECKED: &str = "not asked for";

/// The price of a setting may be refused writes, although another node accepts some throughout.
const FAILED_WRITES: &str = "errors(writes)";

/// The sentence names the first metric of each line that differs.
const TOLD: [&[&str]; 7] = [
    &["lost", "loss-window"],
    &["downtime", FAILED_WRITES],
    &["failover"],
    &["stale", "stale-by", "versions-behind", "event-delay", "propagation-p50", "propagation-max"],
    &["made-up", "agreed"],
    &["p50", "p95", "p99"],
    &["conflicts", "messages-per-op", "memory"],
];

/// The other metrics, which it names only if none of those differs. They can improve while the service gets worse.
const OF_NODES: [&[&str]; 2] = [
    &["available(majority)", "available(minority)", "uptime", "errors"],
    &["writes-back", "reads-back", "outage", "mttr", "outages", "elections", "leader"],
];

/// What two runs have in common and what not.
#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct Comparison {
    /// One sentence on what differs.
    pub sentence: String,
    /// The verdicts of the first and the second run.
    pub verdicts: [Kind; 2],
    /// Inputs that differ, then all that was measured.
    pub rows: Vec<Row>,
}

impl Comparison {
    /// For JSON output: with the faults under the names that the runs stored.
    pub(crate) fn with_stored_names(&self, runs: [&RunData; 2]) -> Comparison {
        let mut stored = self.clone();
        if let Some(row) = stored.rows.iter_mut().find(|row| row.name == CUTS) {
            row.values = runs.map(inputs::stored_cuts);
        }
        stored
    }
}

/// One thing with its value in each run.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Row {
    pub group: Group,
    pub name: String,
    pub values: [String; 2],
    /// Whether that is more than two runs of the same would differ by.
    pub differs: bool,
}

impl Row {
    /// The name for readers. `name` itself is part of the JSON output.
    fn label(&self) -> &str {
        match (self.group, self.name.as_str()) {
            (Group::Input, CUTS) => "faults",
            (Group::Verdict, "verdict") => "CAP",
            (Group::Ladder, _) => "strongest model",
            (_, name) => name,
        }
    }

    /// Whether it is known in both runs, and differs.
    fn has_changed(&self) -> bool {
        self.differs && !self.values.iter().any(|value| value == NOT_KNOWN)
    }

    /// The values for readers.
    fn shown(&self) -> [&str; 2] {
        self.values.each_ref().map(|value| match value.as_str() {
            NOT_KNOWN => "unknown",
            NOT_CHECKED => "not checked",
            value => value,
        })
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Group {
    Input,
    Verdict,
    Ladder,
    Figure,
}

/// Compares what was judged.
pub fn compare(runs: [(&RunData, &Summary); 2]) -> Comparison {
    let verdicts = runs.map(|(data, _)| data.verdict.kind);
    let row = |group, name: &str, values: [String; 2]| {
        let differs = values[0] != values[1];
        Row { group, name: name.to_string(), values, differs }
    };
    let inputs = inputs::differences(runs.map(|(data, _)| data));
    let mut rows: Vec<Row> = inputs.iter().map(input_row).collect();
    let outcomes = runs.map(|(data, _)| data.outcome.status.as_str().to_string());
    rows.push(row(Group::Verdict, "outcome", outcomes));
    rows.push(row(Group::Verdict, "verdict", verdicts.map(|kind| kind.to_string())));
    rows.push(ladder(runs.map(|(_, summary)| summary)));
    rows.extend(figures(runs.map(|(data, _)| data)));
    Comparison { sentence: sentence(runs.map(|(data, _)| data), &inputs, &rows), verdicts, rows }
}

/// The strongest model of each run. They differ only if one run violates a model that holds in the other.
fn ladder(runs @ [first, second]: [&Summary; 2]) -> Row {
    let is_weaker = |run: &Summary, other: &Summary| {
        let mut above = run.ladder.iter().take_while(|(_, it)| **it != Standing::NotRefuted);
        above.any(|(model, standing)| {
            *standing == Standing::Refuted && other.ladder.get(model) == Some(&Standing::NotRefuted)
        })
    };
    let differs = first.ladder.is_empty() != second.ladder.is_empty()
        || is_weaker(first, second)
        || is_weaker(second, first);
    Row { group: Group::Ladder, name: "ladder".into(), values: runs.map(strongest_model), differs }
}

fn strongest_model(summary: &Summary) -> String {
    match (summary.strongest_kept(), summary.undecided_models().is_empty()) {
        (Some(model), true) => model.name().to_string(),
        (Some(model), false) => format!("at least {}", model.name()),
        (None, _) if summary.ladder.is_empty() => NOT_CHECKED.to_string(),
        (None, true) => "none".to_string(),
        (None, false) => NOT_KNOWN.to_string(),
    }
}

/// Every figure that one of them has; availability for each side of the cuts.
fn figures(runs: [&RunData; 2]) -> Vec<Row> {
    let whole = Part::default;
    let side = |side| Part { side: Some(side), ..whole() };
    let each = FIGURES.iter().flat_map(|figure| match figure.quantity {
        Quantity::Available => vec![
            (figure, "available(majority)", side(Side::Majority)),
            (figure, "available(minority)", side(Side::Minority)),
        ],
        Quantity::Errors => vec![
            (figure, figure.name, whole()),
            (figure, FAILED_WRITES, Part { classes: vec![Class::Write], ..whole() }),
        ],
        _ => vec![(figure, figure.name, whole())],
    });
    let row = |(figure, name, part): (&Figure, &str, Part)| {
        let measured = runs.map(|run| measure(figure, run, &part).ok());
        let differs = match &measured {
            [None, None] => return None,
            [Some(one), Some(other)] => one.amount.stands_out(other.amount, figure.unit),
            _ => true,
        };
        let values = [0, 1].map(|it: usize| value(figure, runs[it], measured[it].as_ref()));
        Some(Row { group: Group::Figure, name: name.to_string(), values, differs })
    };
    each.filter_map(row).collect()
}

fn value(figure: &Figure, run: &RunData, measured: Option<&Measured>) -> String {
    let Some(measured) = measured else { return NOT_KNOWN.into() };
    let hides_loss = figure.quantity == Quantity::Lost
        && measured.open.is_none()
        && Loss::of(run).is_some_and(|it| it.is_lower_bound);
    format!("{}{}", if hides_loss { "≥ " } else { "" }, measured.show(figure))
}

/// `Outcome: pass → fail. CAP: CP → mixed. Changed inputs: read linearizable → serializable.
/// Changed metrics: stale 0 % → 18 %.`
fn sentence(runs: [&RunData; 2], inputs: &[Difference], rows: &[Row]) -> String {
    let both = |[first, second]: [&str; 2]| match first == second {
        true => format!("{first} in both runs"),
        false => format!("{first} → {second}"),
    };
    let mut parts = vec![format!("Outcome: {}", both(runs.map(|it| it.outcome.status.as_str())))];
    if runs.iter().any(|run| run.verdict.kind != Kind::Inconclusive) {
        parts.push(format!("CAP: {}", both(runs.map(|run| run.verdict.kind.as_str()))));
    }
    parts.push(match changed_inputs(inputs).as_slice() {
        [] => "Same inputs".to_string(),
        inputs => format!("Changed inputs: {}", inputs.join(", ")),
    });
    let changed = |names: &&[&str]| {
        let mut rows = names.iter().filter_map(|name| {
            rows.iter().find(|row| row.group != Group::Input && row.name == *name)
        });
        rows.find(|row| row.has_changed()).map(change)
    };
    let mut metrics = Vec::from_iter(TOLD.iter().filter_map(changed));
    let is_alike = metrics.is_empty();
    // Between two failures, the weaker model is mostly chance.
    if is_alike || runs[0].outcome.status != runs[1].outcome.status {
        metrics.extend(changed(&["ladder"].as_slice()));
    }
    if is_alike {
        metrics.extend(OF_NODES.iter().filter_map(changed));
    }
    parts.push(match metrics.as_slice() {
        [] => "No significant difference in the metrics".to_string(),
        metrics => format!("Changed metrics: {}", metrics.join(", ")),
    });
    for (run, which) in runs.iter().zip(["first", "second"]) {
        if run.outcome.status == Status::Unknown {
            parts.push(format!(
                "The result of the {which} run is unknown: {}",
                run.outcome.headline
            ));
        }
    }
    parts.join(". ") + "."
}

fn change(row: &Row) -> String {
    let [first, second] = row.shown();
    format!("{} {first} → {second}", row.label())
}

fn input_row(input: &Difference) -> Row {
    Row { group: Group::Input, name: input.name.clone(), values: input.values(), differs: true }
}

/// Leaves out the inputs that follow from another one. The table has them all.
fn changed_inputs(inputs: &[Difference]) -> Vec<String> {
    let is_long = |row: &Row| row.values.iter().any(|value| value.len() > LONGEST_TOLD);
    let rows = inputs.iter().filter(|it| !inputs::is_derived(it, inputs)).map(input_row);
    let changes =
        rows.map(|row| match ["seed", PHASES].contains(&row.name.as_str()) || is_long(&row) {
            true => row.label().to_string(),
            false => change(&row),
        });
    let mut changes: Vec<String> = changes.collect();
    if changes.len() > INPUTS_TOLD {
        let more = changes.split_off(INPUTS_TOLD - 1).len();
        changes.push(format!("{more} more"));
    }
    changes
}

/// The sentence and the table for a terminal; `names` are what the runs are called.
pub fn table(comparison: &Comparison, names: [&str; 2], screen: Screen) -> String {
    let sentence = wrap(&text::plain(&comparison.sentence), screen.columns);
    text::ended(&[sentence, vec![String::new()], lines(&comparison.rows, names, screen)].concat())
}

fn lines(rows: &[Row], names: [&str; 2], screen: Screen) -> Vec<String> {
    let name = rows.iter().map(|row| text::columns(row.label())).max().unwrap_or(0);
    let name = name.min(screen.columns / 3) + 2;
    let value = (screen.columns - name) / 2;
    let line = |cells: [&str; 3]| {
        let [head, one, other] = cells.map(text::plain);
        text::left(&text::fit(&head, name - 2), name)
            + &text::left(&text::fit(&one, value - 2), value)
            + &text::fit(&other, value)
    };
    let mut lines = vec![screen.soft(&line(["", names[0], names[1]]))];
    for row in rows {
        if row.name == PHASES {
            let rows = changed_phases(row.shown(), value - 2);
            lines.extend(
                rows.iter().map(|it| screen.bold(&line(it.each_ref().map(String::as_str)))),
            );
            continue;
        }
        let [first, second] = from_difference(row.shown(), value - 2);
        let line = line([row.label(), &first, &second]);
        lines.push(if row.differs { screen.bold(&line) } else { line });
    }
    lines
}

/// The cells for the phases that differ, wrapped to `width`.
fn changed_phases(values: [&str; 2], width: usize) -> Vec<[String; 3]> {
    let phases = values.map(|value| Vec::from_iter(value.lines()));
    let all = 0..phases[0].len().max(phases[1].len());
    let mut changed = all.filter(|at| phases[0].get(*at) != phases[1].get(*at));
    let mut rows = Vec::new();
    for at in changed.by_ref().take(PHASES_SHOWN) {
        let [first, second] = phases.each_ref().map(|it| wrap(it.get(at).unwrap_or(&"-"), width));
        let height = first.len().max(second.len());
        let cells = [vec![format!("phase {}", at + 1)], first, second];
        let row =
            |line: usize| cells.each_ref().map(|it| it.get(line).cloned().unwrap_or_default());
        rows.extend((0..height).map(row));
    }
    if let more @ 1.. = changed.count() {
        rows.push([text::count(more, "more phase", "more phases"), "…".into(), "…".into()]);
    }
    rows
}

/// Drops the start of two values if they would otherwise be cut off before they differ.
fn from_difference(values: [&str; 2], width: usize) -> [String; 2] {
    let equal = values[0].chars().zip(values[1].chars()).take_while(|(a, b)| a == b).count();
    let is_hidden = values[0] != values[1] && equal + 1 >= width;
    values.map(|value| match is_hidden {
        true => format!("…{}", value.chars().skip(equal - width / 3).collect::<String>()),
        false => value.to_string(),
    })
}

#[cfg(test)]
mod tests {
    #[test]
    fn the_sentence_can_name_every_metric() {
        for figure in &FIGURES[1..] {
            assert!(
                [&TOLD[..], &OF_NODES[..]].concat().concat().contains(&figure.name),
                "{}",
                figure.name
            );
        }
    }

    use std::time::Duration;

    use super::*;
    use crate::analysis::synthetic;
    use crate::campaign::matrix::sample;
    use crate::config::recorded::ServerSetting;
    use crate::report::downtime::tests::{all_stopped, rated};
    use crate::spec::PhaseSpec;
    use crate::workload::AUTO_WRITES_PER_KEY;

    fn compared(first: &RunData, second: &RunData) -> Comparison {
        let summaries = [first, second].map(|data| sample::run(data.verdict.kind));
        compare([(first, &summaries[0]), (second, &summaries[1])])
    }

    fn page_of(runs: [&RunData; 2], comparison: Comparison, digest: Digest) -> String {
        let summary = sample::run(Kind::CP);
        let courses = [&summary.course; 2];
        page::html(&[page::Compared { runs, courses, comparison, digest }]).unwrap()
    }

    #[test]
    fn the_same_run_differs_in_nothing() {
        let run = synthetic::consistent();
        let comparison = compared(&run, &run);
        assert!(comparison.rows.iter().all(|row| !row.differs), "{comparison:#?}");
        let kind = run.verdict.kind;
        let expected = format!(
            "Outcome: pass in both runs. CAP: {kind} in both runs. Same inputs. \
             No significant difference in the metrics."
        );
        assert_eq!(comparison.sentence, expected);
    }

    #[test]
    fn an_undecided_model_is_no_change() {
        use Standing::{NotRefuted as Holds, Refuted, Unknown};
        let summary = |top: [Standing; 3]| {
            let mut summary = sample::run(Kind::CP);
            summary.ladder.values_mut().zip(top).for_each(|(standing, new)| *standing = new);
            summary
        };
        let undecided = summary([Refuted, Unknown, Unknown]);
        for (top, value, differs) in [
            ([Refuted, Holds, Holds], "sequential", false),
            ([Refuted, Refuted, Refuted], "pram", false),
            ([Holds, Holds, Holds], "linearizable", true),
        ] {
            let other = summary(top);
            let row = ladder([&undecided, &other]);
            assert_eq!(row.values, ["at least pram", value]);
            assert_eq!(
                [row.differs, ladder([&other, &undecided]).differs],
                [differs; 2],
                "{value}"
            );
        }
    }

    #[test]
    fn phases_and_automatic_keys_are_shown_as_written() {
        let healthy = |seconds| PhaseSpec::healthy(Duration::from_secs(seconds));
        let [mut first, mut second] = [synthetic::consistent(), synthetic::consistent()];
        first.plan.workload.phases = vec![healthy(1), healthy(2)];
        second.plan.workload.phases = vec![healthy(1); 11];
        first.plan.workload.writes_per_key = Some(AUTO_WRITES_PER_KEY);
        second.plan.workload.writes_per_key = Some(50);
        let table = table(&compared(&first, &second), ["a", "b"], Screen::PLAIN);
        let words = Vec::from_iter(table.split_whitespace()).join(" ");
        for part in [
            "phase 2 healthy: 2s healthy: 1s phase 3 - healthy: 1s",
            "2 more phases",
            "writes-per-key auto 50",
        ] {
            assert!(words.contains(part) && !words.contains("phase 1 "), "{part}: {table}");
        }
    }

    #[test]
    fn the_digest_names_its_columns_by_the_setting_and_has_its_gain_and_price() {
        let with = |mut data: RunData, value: &str| {
            let values = [("n1".into(), value.to_string())].into();
            data.recorded_settings.servers =
                vec![ServerSetting { name: "min-replicas-to-write".into(), values }];
            data
        };
        let first = with(rated(synthetic::lost_writes()), "0");
        let mut second = with(all_stopped(), "1");
        second.scope.seed = 7;
        second.plan.target.driver_config["user"] = "admin".into();
        let (runs, comparison) = ([&first, &second], compared(&first, &second));
        let digest = Digest::of(runs, &comparison);
        assert_eq!(digest.names, ["min-replicas-to-write=0", "min-replicas-to-write=1"]);
        let lines = digest.lines(Screen::PLAIN);
        assert!(lines.len() <= 16 && lines.iter().all(|it| text::columns(it) <= 80), "{lines:#?}");
        let has = |start: &str| lines.iter().any(|it| it.starts_with(start));
        for row in [
            "min-replicas-to-write  0",
            "lost writes",
            "write downtime",
            "failed writes",
            "write latency",
            "outcome",
        ] {
            assert!(has(row), "{row}: {lines:#?}");
        }
        assert!(!has("uptime") && !has("seed") && has("Also different: "), "{lines:#?}");
        let sentence = &comparison.sentence;
        assert!(sentence.contains("inputs: min-replicas-to-write 0 → 1, "), "{sentence}");
        assert!(sentence.contains("downtime 1.") && !sentence.contains("uptime"), "{sentence}");
        let html = page_of(runs, comparison, digest);
        assert!(
            html.contains("min-replicas-to-write=1") && html.contains("no node served"),
            "{html}"
        );
    }

    #[test]
    fn text_from_a_run_is_no_markup_on_the_page() {
        let (first, second) = (synthetic::hostile(), synthetic::consistent());
        let (runs, comparison) = ([&first, &second], compared(&first, &second));
        let digest = Digest::of(runs, &comparison);
        assert!(!digest.lines(Screen::PLAIN).concat().contains('\x1b'));
        let html = page_of(runs, comparison, digest);
        assert!(!html.contains("<script"), "{html}");
    }

    #[test]
    fn long_values_are_shown_where_they_differ() {
        let values = ["UPDATE t SET n = n - 1", "UPDATE t SET n = n - 1 WHERE n > 0"];
        assert_eq!(from_difference(values, 15), ["…n - 1", "…n - 1 WHERE n > 0"]);
        assert_eq!(from_difference(values, 30), values);
    }

    #[test]
    fn one_sentence_says_what_differs_and_the_table_has_all() {
        let first = synthetic::consistent();
        let mut second = synthetic::lost_writes();
        (second.scope.seed, second.plan.workload.clients) = (7, 9);
        second.scope.settings.insert("read".into(), "serializable".into());
        second.availability.recoveries[2].after_heal =
            splitbrain_checkers::availability::FirstSuccess::NotExercised;
        let comparison = compared(&first, &second);
        for part in [
            format!("CAP: {} → {}. Changed inputs: ", first.verdict.kind, second.verdict.kind),
            "clients 3 → 9".into(),
            "seed".into(),
            "strongest model ".into(),
            "stale ".into(),
            "made-up 0 → ≥ 1".into(),
        ] {
            assert!(comparison.sentence.contains(&part), "{part}: {}", comparison.sentence);
        }
        let table = table(&comparison, ["20260701T140311", "20260701T150311"], Screen::PLAIN);
        assert!(table.lines().all(|line| text::columns(line) <= 80), "{table}");
        assert!(table.contains("\nlost "), "{table}");
    }
}
