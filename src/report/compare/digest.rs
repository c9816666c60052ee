//! The part of a comparison that fits one screen: what was changed, and what that gained and cost.

use splitbrain_analysis::explain::metrics::{Latency, Metrics};
use splitbrain_analysis::{Role, RunData};
use splitbrain_checkers::availability::Class;
use splitbrain_checkers::verdict::Kind;
use splitbrain_spec::workload::expect::{Amount, Unit};
use splitbrain_support::screen::{Screen, wrap};
use splitbrain_support::text;

use super::inputs::{self, CUTS, Difference, PHASES, Source};
use super::{Comparison, FAILED_WRITES, Group, NOT_KNOWN, Row, input_row};

/// The most inputs that get a row.
const INPUTS: usize = 3;
/// The most columns of a run's name.
const NAME: usize = 26;
/// The metrics that get a row only if they differ. Those per node are left out, because they can improve while the
/// service gets worse.
const OTHER_METRICS: [&str; 8] = [
    "stale",
    "stale-by",
    "made-up",
    "event-delay",
    "propagation-max",
    "agreed",
    "conflicts",
    "memory",
];
/// The most of those that are shown.
const OTHERS: usize = 2;

pub struct Digest {
    /// By what differs, such as `min-replicas-to-write=0`, or else by their directories.
    pub names: [String; 2],
    pub(super) rows: Vec<Row>,
    /// The inputs that differ too, but have no row.
    pub(super) other_inputs: Vec<String>,
}

impl Digest {
    pub fn of(runs: [&RunData; 2], comparison: &Comparison) -> Digest {
        let all = inputs::differences(runs);
        let chosen = all.iter().filter(|it| !inputs::is_derived(it, &all));
        let (mut shown, mut others): (Vec<&Difference>, Vec<&Difference>) =
            chosen.partition(|it| !is_circumstance(it) && it.name != PHASES);
        others.splice(..0, shown.split_off(INPUTS.min(shown.len())));
        let mut rows = Vec::from_iter(shown.into_iter().map(input_row));
        let names = rows.first().and_then(names).unwrap_or_else(|| runs.map(directory_name));
        rows.extend(results(runs, comparison));
        let other_inputs = others.into_iter().map(|it| input_row(it).label().to_string()).collect();
        Digest { names, rows, other_inputs }
    }

    /// The table without the sentence, which a terminal shows last.
    pub fn lines(&self, screen: Screen) -> Vec<String> {
        let mut lines =
            super::table::lines(&self.rows, self.names.each_ref().map(String::as_str), screen);
        let others = match self.other_inputs.is_empty() {
            true => String::new(),
            false => format!("Also different: {}.", self.other_inputs.join(", ")),
        };
        let note = text::fit(&text::plain(&others), screen.columns) + " `-v` shows all rows.";
        lines.extend(wrap(note.trim_start(), screen.columns).iter().map(|it| screen.soft(it)));
        lines
    }
}

/// Whether the user did not choose it to differ.
fn is_circumstance(input: &Difference) -> bool {
    input.source == Source::Run
        && [CUTS, "seed", "cores", "kernel", "splitbrain"].contains(&input.name.as_str())
}

/// `NAME=VALUE` if that fits, or else the value.
fn names(row: &Row) -> Option<[String; 2]> {
    let name = row.name.strip_prefix("config ").unwrap_or(&row.name);
    let values = row.values.clone().map(|it| if it == "-" { "default".into() } else { it });
    let assigned = values.each_ref().map(|value| format!("{name}={value}"));
    [assigned, values].into_iter().find(|both| both.iter().all(|it| text::columns(it) <= NAME))
}

/// The time of the run, and the name of the workload if it has several.
fn directory_name(data: &RunData) -> String {
    let time = data.scope.folder.rsplit('/').next();
    Vec::from_iter(time.into_iter().chain(data.plan.member.as_deref())).join(" ")
}

/// The loss, the downtime, the latency and the verdict.
fn results(runs: [&RunData; 2], comparison: &Comparison) -> Vec<Row> {
    let find = |group: Group, name: &str| {
        comparison.rows.iter().find(|it| it.group == group && it.name == name).cloned()
    };
    let metric = |name: &str| find(Group::Figure, name);
    let renamed = |name: &str, label: &str| Some(Row { name: label.into(), ..metric(name)? });
    let unknown = |name: &str| {
        let values = [NOT_KNOWN; 2].map(String::from);
        Row { group: Group::Figure, name: name.into(), values, differs: false }
    };
    let checks_loss = runs.iter().any(|it| it.result(Role::Durability).is_some());
    let lost =
        renamed("lost", "lost writes").or_else(|| checks_loss.then(|| unknown("lost writes")));
    let has_loss = lost.iter().flat_map(|it| &it.values).any(|it| it != "0" && it != NOT_KNOWN);
    let has_verdict = comparison.verdicts.iter().any(|it| *it != Kind::Inconclusive);
    let metrics = runs.map(Metrics::of);
    let failover = |of: &Metrics| of.failover.map(|it| (it.time.into(), it.to_string()));
    let main = [
        divergence(runs),
        lost,
        renamed("loss-window", "loss window").filter(|_| has_loss),
        downtime(&metrics, Class::Write, "write downtime"),
        downtime(&metrics, Class::Read, "read downtime"),
        renamed(FAILED_WRITES, "failed writes"),
        duration_row("write failover", metrics.each_ref().map(failover)),
        latency(runs, Class::Write, "write latency"),
        latency(runs, Class::Read, "read latency"),
    ];
    let others = OTHER_METRICS.into_iter().filter_map(metric).filter(Row::has_changed).take(OTHERS);
    let verdicts =
        [find(Group::Verdict, "verdict").filter(|_| has_verdict), find(Group::Verdict, "outcome")];
    main.into_iter().flatten().chain(others).chain(verdicts.into_iter().flatten()).collect()
}

/// Only if a run diverged. Its loss is then unknown, so no other row shows what the other run gained.
fn divergence(runs: [&RunData; 2]) -> Option<Row> {
    let state = |run: &RunData| match run.replicas.as_ref().and_then(|it| it.answers.agree) {
        _ if run.has_diverged() => "diverged",
        Some(true) => "converged",
        _ => NOT_KNOWN,
    };
    let values = runs.map(|it| state(it).to_string());
    let differs = values[0] != values[1];
    let row = Row { group: Group::Figure, name: "replicas".into(), values, differs };
    runs.into_iter().any(RunData::has_diverged).then_some(row)
}

fn downtime(runs: &[Metrics; 2], class: Class, name: &str) -> Option<Row> {
    let of_run = |metrics: &Metrics| {
        let downtime = metrics.downtime.as_ref()?.class(class)?;
        Some((downtime.total.time.into(), downtime.to_string()))
    };
    duration_row(name, runs.each_ref().map(of_run))
}

/// Before the first fault, at the slowest node.
fn latency(runs: [&RunData; 2], class: Class, name: &str) -> Option<Row> {
    let of_run =
        |run| Latency::before_faults(run, &[class]).map(|it| (it.p50.into(), it.to_string()));
    duration_row(name, runs.map(of_run))
}

/// Each run has a duration and its text, if it is known. `None` if neither is.
fn duration_row(name: &str, runs: [Option<(Amount, String)>; 2]) -> Option<Row> {
    let differs = match &runs {
        [None, None] => return None,
        [Some(one), Some(other)] => one.0.stands_out(other.0, Unit::Duration),
        _ => true,
    };
    let values = runs.map(|it| it.map_or_else(|| NOT_KNOWN.to_string(), |it| it.1));
    Some(Row { group: Group::Figure, name: name.into(), values, differs })
}
