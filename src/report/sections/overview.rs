//! The top of every report, as plain text: CAP verdict, checks, faults and the worst
//! counterexample. The terminal and the page render the same [`Overview`].

use std::ops::Range;

use splitbrain_analysis::explain::metrics::{Length, Metrics};
use splitbrain_analysis::explain::violations::Timing;
use splitbrain_analysis::input::describe;
use splitbrain_analysis::input::describe::Description;
use splitbrain_analysis::input::messages::without_thresholds;
use splitbrain_analysis::input::requests::Retries;
use splitbrain_analysis::{
    Aspect, CheckResult, KeyPrefix, Level, Role, RunData, Status, TriggerNote, faults_of,
    with_circumstances,
};
use splitbrain_checkers::availability::{Level as Served, Period, Row};
use splitbrain_checkers::clock::Clock;
use splitbrain_checkers::finding::{Finding, Witness};
use splitbrain_checkers::history::{Function, Operation, Outcome, Time};
use splitbrain_checkers::partition::Partition;
use splitbrain_checkers::verdict::Kind;
use splitbrain_faults::fault_names;
use splitbrain_spec::Check;
use splitbrain_spec::workload::expect::{self, Quantity};
use splitbrain_support::text;

use super::downtime::{self, Side};
use super::labels::{self, State};
use super::promises::at_least;
use super::requests::{self, RequestRow};
use super::{regions, replicas, service};
use crate::page::recording::Recording;

/// No text in it is escaped or fitted to a width.
pub struct Overview {
    pub status: Status,
    /// `("CAP", "AP: ...")`, or the same for PACELC. `None` if the run is about neither.
    pub verdict: Option<(&'static str, String)>,
    pub metrics: Metrics,
    /// The [line for the whole service](service::sentence).
    pub downtime: Option<String>,
    /// The checks, then the limits.
    pub checks: Vec<CheckRow>,
    /// Results that are no checks, and advice.
    pub remarks: Vec<String>,
    pub faults: Vec<FaultRow>,
    /// The position of the fault that the most severe violation belongs to.
    pub main_fault: Option<usize>,
    pub counterexample: Option<Counterexample>,
}

#[derive(Clone)]
pub struct CheckRow {
    /// `NotExercised` for `available` where it does not hold and does not affect the status.
    pub state: State,
    pub name: String,
    pub detail: String,
}

/// One fault window. Faults that overlap share a row.
pub struct FaultRow {
    /// `partition n1 (leader) | n2 n3`.
    pub name: String,
    pub from: String,
    pub length: String,
    pub(crate) sides: Vec<Side>,
    /// The latency and the errors, if only links were slow or lossy.
    pub requests: Option<String>,
    /// Such as the files that lost data.
    pub notes: Vec<String>,
    /// The own times of faults that share the row, and what became of their triggers, a line each.
    pub triggers: Vec<String>,
}

pub struct Counterexample {
    /// `Counterexample, key k17`.
    pub title: String,
    /// The workload's `promise`, if the check is about the data.
    pub promise: Option<String>,
    pub operations: Vec<OperationRow>,
    /// Whether a shortened list omits the earliest operations: they are context for the later ones.
    pub omits_earliest: bool,
    /// How many of the operations are circumstances that the proof does not need.
    pub added: usize,
    /// The name and the SQL of each kind of transaction or invariant in it.
    pub statements: Vec<(String, Vec<String>)>,
    /// With its circumstances, and under the system's own names.
    pub witness: Witness,
}

pub struct OperationRow {
    /// From invocation to response: `14.990–14.996 s`.
    pub time: String,
    pub node: String,
    /// `w(1)`, `r -> 1`.
    pub request: String,
    /// `ok`, `failed`, `replica read`.
    pub response: String,
    pub requests: Vec<RequestRow>,
}

impl Overview {
    pub fn of(data: &RunData) -> Overview {
        let recording = Recording::of_run(data);
        let metrics = Metrics::of(data);
        let overview = Overview {
            status: data.outcome.status,
            verdict: verdict(data, &data.verdict.reason),
            downtime: service::sentence(data, &metrics),
            checks: checks(data, &metrics),
            remarks: remarks(data),
            faults: faults(data, &metrics),
            main_fault: recording
                .main_violation()
                .and_then(|it| match it.timing {
                    Timing::FinalReads => data.cluster.windows.len().checked_sub(1),
                    timing => timing.window(),
                })
                .or_else(|| {
                    data.safety_violations().is_empty().then(|| downtime::worst_fault(data))?
                }),
            counterexample: counterexample(&recording),
            metrics,
        };
        overview.without(&KeyPrefix::of(data))
    }

    fn without(mut self, prefix: &KeyPrefix<'_>) -> Overview {
        let details = self.checks.iter_mut().map(|it| &mut it.detail);
        let mut texts = Vec::from_iter(details.chain(&mut self.remarks));
        if let Some(Counterexample { title, operations, witness, .. }) = &mut self.counterexample {
            texts.extend([title, &mut witness.sentence].into_iter().chain(&mut witness.instead));
            texts.extend(operations.iter_mut().map(|it| &mut it.request));
        }
        for text in texts {
            *text = prefix.remove_from(text);
        }
        self
    }
}

/// `reason` follows a CAP verdict.
pub(crate) fn verdict(data: &RunData, reason: &str) -> Option<(&'static str, String)> {
    if let Some(choice) = data.cost.as_ref().and_then(|cost| cost.choice) {
        return Some(("PACELC", choice.meaning().into()));
    }
    let Some(cap) = data.outcome.cap else {
        return undetermined(data).map(|text| ("CAP", text));
    };
    let expected = match data.verdict.expected {
        None => String::new(),
        Some(expected) if expected == cap => " (as expected)".into(),
        Some(expected) => format!(" (expected {expected})"),
    };
    Some(("CAP", format!("{cap}{expected}: {reason}")))
}

/// Why a run with partitions has no CAP verdict.
fn undetermined(data: &RunData) -> Option<String> {
    let (workload, reason) = (&data.plan.workload, &data.verdict.reason);
    // Any run that checks linearizability shows a verdict if it gets one.
    let topology = data.plan.target.nodes.topology();
    let was_possible = workload.checks.contains(&Check::Linearizable)
        && !workload.load.routing.moves()
        && data.is_classified()
        && data.cluster.windows.iter().any(|it| topology.splits_database(&it.cut));
    let is_checked =
        was_possible || data.plan.asks_about_cap() || workload.checks.contains(&Check::Available);
    let is_of_interest =
        is_checked && data.is_cut() && !workload.is_of_promise() && workload.clients > 0;
    let text = match &data.plan.decisions.short_partition {
        // Those runs have advice of their own.
        Some(_) if data.outcome.status != Status::Pass => {
            "not measured: the partition was too short".into()
        }
        Some(advice) => format!("not measured: {advice}"),
        // The headline of a run that lacks the verdict already gives the reason.
        None if data.outcome.headline.contains(reason.as_str()) => "not measured".into(),
        None if data.plan.asks_about_cap() => format!("not measured: {reason}"),
        None => format!("not measured: {}", without_thresholds(reason)),
    };
    (is_of_interest && data.outcome.cap.is_none()).then_some(text)
}

fn checks(data: &RunData, metrics: &Metrics) -> Vec<CheckRow> {
    let explained = |summary: String, excuse: Option<&str>| match excuse {
        Some(why) => format!("{summary} ({why})"),
        None => summary,
    };
    let aspect = |Aspect { name, state, summary, excuse }| CheckRow {
        state,
        name: name.into(),
        detail: explained(summary, excuse.as_deref()),
    };
    let check = |finding: &CheckResult| {
        let excuse = data.outcome.excuse(&finding.check);
        let is_informational = excuse.is_some() && finding.role() == Role::Availability;
        let mut summary = finding.summary.clone();
        if is_informational && finding.validity.is_invalid() && failed_in_turn(data) {
            summary += ", each while in the minority";
        }
        CheckRow {
            state: if is_informational {
                State::NotExercised
            } else {
                labels::state_in_run(State::of(finding), data, &finding.check)
            },
            name: finding.check.clone(),
            detail: explained(summary, excuse),
        }
    };
    let limits = data.limits.iter().map(|limit| CheckRow {
        state: labels::state_of_limit(limit),
        name: limit.limit.clone(),
        detail: limit.measured.clone(),
    });
    let shown = data.findings.iter().flat_map(|result| match data.aspects(result) {
        aspects if aspects.is_empty() => vec![check(result)],
        aspects => aspects.into_iter().map(aspect).collect(),
    });
    let mut rows = Vec::from_iter(shown.chain(limits));
    if let Some(window) = loss_window(data, metrics) {
        let on_loss = limit_on(data, Quantity::Lost);
        let row = rows.iter_mut().find(|it| it.shows_loss() || Some(&it.name) == on_loss);
        row.into_iter().for_each(|it| it.detail += &format!("; loss window {window}"));
    }
    rows
}

impl CheckRow {
    pub(crate) fn shows_loss(&self) -> bool {
        self.name == Check::Durable.as_str() && self.state <= State::Excused
    }
}

/// `None` for a single write, or if a limit shows the window.
fn loss_window(data: &RunData, metrics: &Metrics) -> Option<Length> {
    let is_limited = limit_on(data, Quantity::LossWindow).is_some();
    metrics.loss.as_ref().filter(|it| it.writes > 1 && !is_limited)?.window
}

/// The name of the first limit on this metric.
fn limit_on(data: &RunData, quantity: Quantity) -> Option<&String> {
    let mut limits = expect::limits(&data.plan.workload.expect).zip(&data.limits);
    limits.find(|(it, _)| it.figure.quantity == quantity).map(|(_, view)| &view.limit)
}

/// Whether there were several partitions, and in each only nodes outside the majority were unavailable.
fn failed_in_turn(data: &RunData) -> bool {
    let is_explained = |row: &Row| match (row.period, row.level) {
        (Period::Cut { partition }, Served::Unavailable | Served::Partial) => {
            data.cluster.windows[partition].side(&row.node).is_some_and(|side| side > 0)
        }
        _ => true,
    };
    data.cluster.windows.len() > 1 && data.availability.rows.iter().all(is_explained)
}

/// Results that are no checks: isolation levels, messages and retries.
pub(crate) fn measurements(data: &RunData) -> Vec<String> {
    let messages = data.diagnosis.messages.map(|messages| messages.to_string());
    let retries = Retries::of(data).filter(|it| it.total > 0).map(|it| it.to_string());
    // Beside a remedy, Adya's name of a violated level reads as a bug in the server's level of that name.
    let levels = isolation(data).filter(|_| data.diagnosis.remedy.is_none());
    [levels, messages, retries].into_iter().flatten().collect()
}

fn remarks(data: &RunData) -> Vec<String> {
    let facts = replicas::discarded_note(data).into_iter().chain(measurements(data));
    facts.chain(audit(data)).chain(regions::placement(data)).collect()
}

/// Clean partitions miss most stale reads of systems that behave CP in them.
fn audit(data: &RunData) -> Option<String> {
    let is_due = data.outcome.cap == Some(Kind::CP) && !data.plan.decisions.audit;
    is_due.then(|| {
        "CP in this run only. `splitbrain audit` tests it with harder fault schedules.".into()
    })
}

fn isolation(data: &RunData) -> Option<String> {
    let isolation = data.isolation.as_ref()?;
    let list = |levels: Vec<&Level>| {
        let name = |level: &&Level| match level.because.as_str() {
            "" => level.level.name().to_string(),
            anomaly => format!("{} ({anomaly})", level.level.name()),
        };
        let names: Vec<String> = levels.iter().map(name).collect();
        (!names.is_empty()).then(|| names.join(", "))
    };
    let undecided: Vec<&str> =
        isolation.weakest_undecided().iter().map(|level| level.level.name()).collect();
    let held = list(isolation.strongest()).map(|held| {
        format!("Strongest isolation level that holds: {}.", at_least(&held, &undecided))
    });
    let violated =
        list(isolation.weakest_refuted()).map(|it| format!("Weakest level violated: {it}."));
    held.into_iter().chain(violated).reduce(|held, violated| format!("{held} {violated}"))
}

fn faults(data: &RunData, metrics: &Metrics) -> Vec<FaultRow> {
    // A `when` fires just before its window, and an `until` is armed in it.
    let window_at = |time| {
        data.cluster
            .windows
            .get(data.cluster.windows.partition_point(|it| it.heal_commanded < time))
    };
    let triggers = |window: &Partition| {
        let is_its = |note: &&TriggerNote| window_at(note.time).is_some_and(|it| it == window);
        let triggers = data.triggers.iter().filter(is_its).map(|note| note.text.clone());
        own_times(data, window).into_iter().chain(triggers).collect()
    };
    let clues = describe::clues(data);
    let row = |((window, sides), number): ((&Partition, Vec<Side>), usize)| {
        let link_fault = metrics.link_faults.iter().find(|it| it.fault == number);
        let Range { start, end } = period(data, window);
        FaultRow {
            triggers: triggers(window),
            name: fault_name(data, window),
            from: text::seconds::instant(start, 1),
            length: text::duration(end.since(start)),
            sides,
            requests: link_fault.and_then(downtime::requests_in_words),
            notes: faults_of(&data.cluster.faults, window)
                .flat_map(|it| it.notes_about(&clues))
                .collect(),
        }
    };
    data.cluster.windows.iter().zip(downtime::sides(data)).zip(1..).map(row).collect()
}

/// The window, widened to the periods of its faults.
fn period(data: &RunData, window: &Partition) -> Range<Time> {
    let periods = faults_of(&data.cluster.faults, window).map(|it| it.period());
    periods.fold(window.began..window.heal_commanded, |all, it| {
        all.start.min(it.start)..all.end.max(it.end)
    })
}

/// `power-cut n1: from 5.2 s for 200 ms`, for each fault that does not fill its window.
fn own_times(data: &RunData, window: &Partition) -> Vec<String> {
    let topology = data.plan.target.topology();
    let others = faults_of(&data.cluster.faults, window)
        .map(|it| (it.label(topology.selectable()), it.period()));
    let partitions = data
        .cluster
        .partitions
        .iter()
        .filter(|it| (window.began..window.heal_commanded).contains(&it.began))
        .map(|it| (it.name.clone(), it.began..it.heal_commanded));
    let ends = |it: &Range<Time>| [it.start, it.end].map(|it| text::seconds::instant(it, 1));
    let whole = ends(&period(data, window));
    let mut parts = Vec::from_iter(partitions.chain(others).filter(|(_, it)| ends(it) != whole));
    parts.sort_by_key(|(_, it)| it.start);
    let line = |(name, it): &(String, Range<Time>)| {
        let length = text::duration(it.end.since(it.start));
        format!("{}: from {} for {length}", topology.labelled(name), ends(it)[0])
    };
    parts.iter().map(line).collect()
}

/// A partition into sides is named by its sides, the smallest first.
pub(crate) fn fault_name(data: &RunData, window: &Partition) -> String {
    let others = || faults_of(&data.cluster.faults, window);
    let is_alone = others().next().is_none();
    let topology = data.plan.target.topology();
    let is_named_first = |fault| fault_names::opens(window, fault, topology.selectable());
    let name = match window.components.len() {
        _ if window.cut.is_empty() || others().any(is_named_first) => window.name.clone(),
        _ if !is_alone => format!("partition: {}", window.name),
        ..=1 => format!("partition {}", window.name),
        // The sides do not show the mode.
        _ if fault_names::rejects(window) => format!("partition {}", window.name),
        _ if window.cut.iter().any(|link| !is_blocked(window, &link.to, &link.from)) => {
            format!("partition {}", window.name)
        }
        _ => {
            let side = |nodes: &Vec<_>| match labels::side_nodes(nodes, &topology) {
                node if data.cluster.led_before(window, &node) => {
                    format!("{node} (leader)")
                }
                nodes => nodes,
            };
            let sides: Vec<String> = window.components.iter().rev().map(side).collect();
            format!("partition {}", sides.join(" | "))
        }
    };
    topology.labelled(&name)
}

fn is_blocked(window: &Partition, from: &str, to: &str) -> bool {
    window.cut.iter().any(|link| *link.from == *from && *link.to == *to)
}

/// That of the most severe violation. Unavailability has none: it is no safety violation.
pub(crate) fn counterexample(recording: &Recording<'_>) -> Option<Counterexample> {
    counterexample_of(recording, recording.main_finding()?)
}

pub(crate) fn counterexample_of(
    recording: &Recording<'_>,
    finding: &Finding,
) -> Option<Counterexample> {
    let proof = finding.validity.witness()?;
    let witness = shown_witness(recording, proof);
    let title = match describe::common_key(&witness) {
        _ if witness.operations.is_empty() => format!("Evidence for {}", finding.check),
        Some(key) => format!("Counterexample, key {}", text::fit(key, 40)),
        None => "Counterexample".into(),
    };
    let mut statements = Vec::new();
    for operation in &witness.operations {
        let sql = recording.run.map_or(Vec::new(), |run| describe::statements(run, operation));
        let named = (operation.key.as_deref().unwrap_or_default().to_string(), sql);
        if !named.1.is_empty() && !statements.contains(&named) {
            statements.push(named);
        }
    }
    let result = recording.run.and_then(|run| run.result_named(&finding.check));
    let promise = recording.run.and_then(|run| run.plan.workload.promise.clone());
    Some(Counterexample {
        title,
        promise: promise.filter(|_| result.is_none_or(|it| it.role().is_of_data())),
        operations: operation_rows(recording, &witness),
        omits_earliest: result.is_some_and(|it| it.starts_with_context),
        added: witness.operations.len() - proof.operations.len(),
        statements,
        witness,
    })
}

/// A checker's counterexample as the reports show it: with its circumstances, and under the system's own names.
fn shown_witness(recording: &Recording<'_>, proof: &Witness) -> Witness {
    match recording.run {
        Some(run) => describe::as_sent(run, &run.with_circumstances(proof)),
        None => with_circumstances(proof, recording.history, recording.clock),
    }
}

fn operation_rows(recording: &Recording<'_>, witness: &Witness) -> Vec<OperationRow> {
    let row = |(operation, description): (&Operation, Description)| {
        let (request, mut response) = match (operation.outcome, &operation.f) {
            (Outcome::Ok, Function::ReplicaRead) => {
                let has_replicas = !recording.run.is_some_and(RunData::is_application);
                (description.in_one_line(), if has_replicas { "replica read" } else { "ok" }.into())
            }
            (Outcome::Ok, _) => (description.in_one_line(), "ok".into()),
            _ => (description.request, description.response),
        };
        if let Some(retries @ 1..) = recording.run.map(|run| run.requests.retries(operation)) {
            response = format!("{response}, {}", text::count(retries, "retry", "retries"));
        }
        OperationRow {
            time: interval(operation, &witness.operations, recording.clock),
            node: recording.place(operation),
            request,
            response,
            requests: recording.run.map_or(Vec::new(), |run| requests::rows(run, operation)),
        }
    };
    witness.operations.iter().zip(Description::of_witness(witness)).map(row).collect()
}

/// From invocation to response: `14.990–14.996 s`, `events 4–7`. Operations that are shown together get
/// the same decimals.
pub(crate) fn interval(operation: &Operation, together: &[Operation], clock: Clock) -> String {
    let (start, end) = (operation.invoke, operation.complete);
    let decimals = text::seconds::decimals_of(together);
    let seconds = |time| text::seconds::format(time, decimals);
    match (clock, end.filter(|_| operation.outcome != Outcome::Info)) {
        (Clock::Nanoseconds, Some(end)) => format!("{}–{} s", seconds(start), seconds(end)),
        (Clock::Nanoseconds, None) => format!("{} s", seconds(start)),
        (Clock::Events, Some(end)) => format!("events {}–{}", start.0, end.0),
        (Clock::Events, None) => clock.instant(start),
    }
}
