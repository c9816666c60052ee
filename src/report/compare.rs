//! The comparison of two runs: their inputs, verdicts and metrics as rows.

mod digest;
mod inputs;
pub mod page;
mod sentence;
mod table;

pub use digest::Digest;
use inputs::{CUTS, Difference};
use sentence::sentence;
use serde::Serialize;
use splitbrain_analysis::judge::limits::{Loss, Measured, measure};
use splitbrain_analysis::{RunData, Summary};
use splitbrain_checkers::availability::Class;
use splitbrain_checkers::ladder::Standing;
use splitbrain_checkers::verdict::Kind;
use splitbrain_spec::workload::expect::{FIGURES, Figure, Part, Quantity, Side};
pub use table::table;

/// Values of the JSON output. [`Row::shown`] words them for readers.
const NOT_KNOWN: &str = "not known";
const NOT_CHECKED: &str = "not asked for";

/// The price of a setting may be refused writes, although another node accepts some throughout.
const FAILED_WRITES: &str = "errors(writes)";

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
    pub fn with_stored_names(&self, runs: [&RunData; 2]) -> Comparison {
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

fn input_row(input: &Difference) -> Row {
    Row { group: Group::Input, name: input.name.clone(), values: input.values(), differs: true }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use splitbrain_analysis::judge::checks::Anomaly;
    use splitbrain_analysis::synthetic;
    use splitbrain_spec::PhaseSpec;
    use splitbrain_spec::config::recorded::ServerSetting;
    use splitbrain_support::screen::Screen;
    use splitbrain_support::text;
    use splitbrain_workload::AUTO_WRITES_PER_KEY;

    use super::*;
    use crate::sections::downtime::tests::{all_stopped, rated};

    fn compared(first: &RunData, second: &RunData) -> Comparison {
        let summaries = [first, second].map(|data| synthetic::summary(data.verdict.kind));
        compare([(first, &summaries[0]), (second, &summaries[1])])
    }

    fn page_of(runs: [&RunData; 2], comparison: Comparison, digest: Digest) -> String {
        let summary = synthetic::summary(Kind::CP);
        let courses = [&summary.course; 2];
        page::html(&[page::Compared { runs, courses, comparison, digest }], "results".as_ref())
            .unwrap()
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
            let mut summary = synthetic::summary(Kind::CP);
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
    fn the_replicas_have_a_row_only_if_a_run_diverged() {
        let row = |first: &RunData, second: &RunData| {
            let digest = Digest::of([first, second], &compared(first, second));
            digest.rows.into_iter().find(|it| it.name == "replicas").map(|it| it.values)
        };
        let (mut diverged, other) = (synthetic::lost_writes(), synthetic::consistent());
        diverged.findings[0].anomaly = Some(Anomaly::Divergence);
        assert_eq!(row(&diverged, &other).unwrap(), ["diverged", NOT_KNOWN]);
        assert_eq!(row(&other, &other), None);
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
