//! `report.html`: a single file that loads nothing. All results are in its HTML; scripts draw
//! the timeline and the history browser.

use askama::Template;
use splitbrain_analysis::input::history::Promises;
use splitbrain_analysis::{
    KeyPrefix, LimitView, RandomFaults, RunData, Scope, Status, distances, stale,
};
use splitbrain_checkers::availability::wilson::ENOUGH_FOR_AVAILABLE;
use splitbrain_checkers::convergence::Convergence;
use splitbrain_checkers::finding::Validity;
use splitbrain_checkers::history::Name;
use splitbrain_support::text;
use splitbrain_support::text::direction;

use super::available::{
    self, AvailabilityCell, CutColumn, NodeRow, OutageRow, PeriodColumn, RecoveryCell,
};
use super::finals::{self, FinalRow};
use super::recording::Recording;
use super::tables::{self, CountRow, ProofRow};
use super::visibility::SpreadRow;
use super::{FaultCounts, Sections, isolation, messages, story, visibility};
use crate::result::TestResult;
use crate::sections::cost::WaitRow;
use crate::sections::downtime::DowntimeRow;
use crate::sections::labels::State;
use crate::sections::overview::{CheckRow, Overview};
use crate::sections::promises::{FreshRow, StepView};
use crate::sections::regions::RegionRow;
use crate::sections::{
    command, cost, downtime, fault_stats, labels, logs, promises, regions, replicas,
};

/// The look of every page.
pub const STYLE: &str = concat!(include_str!("colours.css"), include_str!("report.css"));

/// Why a report could not be written.
#[derive(Debug, thiserror::Error)]
pub enum HtmlError {
    #[error("the timeline's data could not be serialised: {0}")]
    Json(#[from] serde_json::Error),
    #[error("the page could not be rendered: {0}")]
    Template(#[from] askama::Error),
}

#[derive(Template)]
#[template(path = "report.html")]
struct Page<'a> {
    data: &'a RunData,
    overview: Overview,
    result: &'a TestResult,
    /// `partition`, or `fault` if the run had other faults.
    stretch: &'a str,
    cuts_links: bool,
    hits_nodes: bool,
    sections: Sections,
    counts: FaultCounts,
    /// Rendered parts, each of which may be empty.
    story: String,
    fault_stats: String,
    messages: String,
    command: String,
    logs: String,
    scope: &'a Scope,
    scope_line: Vec<(&'static str, String)>,
    ladder: Vec<StepView>,
    /// Whether a partition was started but has no record, because the run ended first.
    cut_short: bool,
    /// What consistency costs; all three empty if that was not measured.
    distances: Vec<String>,
    waits: Vec<WaitRow>,
    stale_at: Vec<String>,
    /// What users of each region see; empty if nodes were not in regions.
    regions: Vec<RegionRow>,
    region_distances: String,
    stale: String,
    fresh: Vec<FreshRow>,
    /// How soon a write is seen at each node; empty if no read was stale.
    spread_svg: String,
    spread_heads: Vec<String>,
    spread: Vec<SpreadRow>,
    periods: Vec<PeriodColumn>,
    availability: Vec<NodeRow<AvailabilityCell>>,
    cuts: Vec<CutColumn>,
    recovery: Vec<NodeRow<RecoveryCell>>,
    outages: Vec<OutageRow>,
    other_outages: usize,
    downtimes: Vec<DowntimeRow>,
    a_year: String,
    latency_bound: String,
    failover_allowance: String,
    replicas: String,
    needed: String,
    convergence: Option<&'a Convergence>,
    final_nodes: Vec<Name>,
    finals: Vec<FinalRow>,
    final_keys: usize,
    proofs: Vec<ProofRow>,
    operation_counts: Vec<CountRow>,
    errors: Vec<(String, String, String)>,
    other_errors: usize,
    unknowns: Vec<String>,
    memory: String,
}

/// The page.
pub fn html(data: &RunData) -> Result<String, HtmlError> {
    let mut result = TestResult::of_run(data);
    // This page is read apart from the run's directory, which the command needs.
    result.outcome.cause.iter_mut().for_each(|it| it.next = None);
    page(data, &result)
}

pub(crate) fn page(data: &RunData, result: &TestResult) -> Result<String, HtmlError> {
    let recording = Recording::of_run(data);
    let (errors, other_errors) = tables::errors(data);
    let (outages, other_outages) = available::outages(data);
    let convergence = data.convergence.as_ref();
    let final_keys = convergence.map(finals::keys).unwrap_or_default();
    let measured = data.promises.as_ref().and_then(Promises::measured);
    let cost = data.cost.as_ref();
    let spread = visibility::of(data);
    let mut ladder =
        data.isolation.as_ref().map_or_else(|| promises::steps(data), isolation::steps);
    ladder
        .iter_mut()
        .for_each(|step| step.state = labels::state_in_run(step.state, data, step.model));
    let page = Page {
        distances: cost.map(cost::distances).unwrap_or_default(),
        waits: cost.map(cost::wait_rows).unwrap_or_default(),
        stale_at: cost.map(cost::stale_row).unwrap_or_default(),
        regions: regions::rows(data),
        region_distances: distances(data),
        sections: Sections::of(&recording)?,
        counts: FaultCounts::of(&recording),
        story: story::render(&recording, &data.diagnosis.story)?,
        fault_stats: fault_stats::html(fault_stats::of_run(data), |_| None)?,
        messages: messages::section(data)?,
        command: command::section(data),
        logs: logs::section(data),
        stretch: data.stretch(),
        cuts_links: data.is_cut(),
        hits_nodes: !data.cluster.faults.is_empty(),
        result,
        overview: Overview::of(data),
        data,
        scope: &data.scope,
        scope_line: scope_line(&data.scope)
            .into_iter()
            .chain(data.plan.target.nodes.topology().describe_roles().map(|it| ("roles", it)))
            .chain(data.diagnosis.cluster.iter().map(|it| ("cluster", it.summary.clone())))
            .chain(data.recorded_settings.rows())
            .chain(data.plan.target.config.rows())
            .collect(),
        ladder,
        cut_short: data.phases.iter().any(|phase| phase.name == "partition"),
        stale: measured.and_then(|measured| stale(measured, None)).unwrap_or_default(),
        fresh: promises::fresh(data),
        spread_svg: visibility::svg(&spread),
        spread_heads: visibility::heads(),
        spread: visibility::rows(&spread),
        periods: available::period_columns(data),
        availability: available::availability(data),
        cuts: available::cut_columns(data),
        recovery: available::recovery(data),
        outages,
        other_outages,
        downtimes: downtime::rows(data),
        a_year: downtime::a_year(data),
        latency_bound: text::duration(data.availability.latency_bound),
        failover_allowance: text::duration(data.availability.failover_allowance),
        replicas: replicas::section(data)?,
        needed: text::thousands(ENOUGH_FOR_AVAILABLE as u64),
        convergence,
        final_nodes: finals::nodes(&final_keys),
        finals: convergence.map(|view| finals::rows(view, &final_keys)).unwrap_or_default(),
        final_keys: final_keys.len(),
        proofs: tables::proofs(data),
        operation_counts: tables::counts(data),
        errors,
        other_errors,
        unknowns: unknowns(data),
        memory: text::gibibytes(data.scope.machine.memory_bytes),
    };
    Ok(direction::visible(&KeyPrefix::of(data).remove_from(&page.render()?)))
}

impl Page<'_> {
    /// The check in the headline, if the workload expects it to fail.
    fn known_failure(&self) -> Option<&str> {
        let reason = self.data.outcome.reasons.first().filter(|it| it.status == Status::Fail)?;
        self.data.plan.decisions.known_failure.contains(&reason.name).then_some(&reason.name)
    }

    /// The anchor and the title of each section.
    fn links(&self) -> Vec<(&'static str, &'static str)> {
        let others = [
            (!self.command.is_empty(), ("command", "Command")),
            (!self.logs.is_empty(), ("logs", "Logs")),
            (self.has_consistency(), ("consistency", "Consistency")),
            (true, ("available", "Availability")),
            (true, ("converged", "Convergence")),
            (true, ("trust", "Evidence")),
            (true, ("again", "Reproduce")),
        ];
        let others = others.into_iter().filter_map(|(exists, link)| exists.then_some(link));
        [("verdict", "Summary")].into_iter().chain(self.sections.links()).chain(others).collect()
    }

    /// The limit in this row of the checks, if it is one.
    fn limit(&self, row: &CheckRow) -> Option<&LimitView> {
        self.data.limits.iter().find(|it| it.limit == row.name)
    }

    /// An application's story already shows the violation, as the user's own requests.
    fn folds_counterexample(&self) -> bool {
        let violation = self.data.diagnosis.story.violation.as_ref();
        self.data.is_application()
            && !self.sections.counterexample.is_empty()
            && violation.is_some_and(|(operations, _)| !operations.is_empty())
    }

    fn has_consistency(&self) -> bool {
        !self.ladder.is_empty() || !self.fresh.is_empty() || !self.spread.is_empty()
    }

    fn style(state: &State) -> &'static str {
        state_style(*state)
    }
}

/// The configuration of a run, as names and values.
pub fn scope_line(scope: &Scope) -> Vec<(&'static str, String)> {
    let or_none = |words: String| if words.is_empty() { "none".to_string() } else { words };
    vec![
        ("target", scope.target_and_version()),
        ("settings", or_none(scope.settings_in_words())),
        ("sysctls", or_none(scope.sysctl_in_words())),
        ("workload", scope.workload.clone()),
        ("clients", text::thousands(scope.clients as u64)),
        ("seed", scope.seed.to_string()),
        ("date", scope.date.clone()),
        ("faults", or_none(scope.faults.join("; "))),
    ]
}

/// The class of the style sheet for an outcome.
pub fn status_style(status: Status) -> &'static str {
    state_style(status.into())
}

/// The class of the style sheet for a state.
pub fn state_style(state: State) -> &'static str {
    match state {
        State::Refuted => "refuted",
        State::Excused => "excused",
        State::Unknown => "unknown",
        State::Valid => "valid",
        State::NotExercised => "not-exercised",
    }
}

/// A sentence on everything that the run could not determine.
fn unknowns(data: &RunData) -> Vec<String> {
    let mut unknowns = data.unverified.clone();
    unknowns.extend(RandomFaults::of(&data.fault_stats).tolerated.into_iter().map(|it| it.message));
    for finding in &data.findings {
        if let Validity::Unknown { reason } = &finding.validity {
            unknowns.push(format!("{} is unknown: {reason}", finding.check));
        }
    }
    let limits = data.limits.iter().filter(|limit| labels::state_of_limit(limit) == State::Unknown);
    unknowns.extend(limits.map(|limit| format!("{}: {}", limit.limit, limit.measured)));
    for (check, state) in labels::checks(data) {
        if state == State::NotExercised {
            unknowns.push(format!("{check} was not checked: the workload does not request it"));
        }
    }
    if let Some(Err(reason)) = data.promises.as_ref().map(|promises| &promises.staleness) {
        unknowns.push(format!("staleness is unknown: {reason}"));
    }
    unknowns.extend(data.verdict.not_exercised.iter().cloned());
    unknowns
}

#[cfg(test)]
mod tests;
