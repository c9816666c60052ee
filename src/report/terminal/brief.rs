//! Selects the parts of an [`Overview`] that fit one screen.

use std::time::Duration;

use splitbrain_analysis::cluster::Succession;
use splitbrain_analysis::explain::story::EventKind;
use splitbrain_analysis::input::messages::without_linearizability;
use splitbrain_analysis::{Role, RunData, ServerFailure, Source, Status};
use splitbrain_checkers::partition::Partition;
use splitbrain_checkers::verdict::Kind;
use splitbrain_faults::fault_names::isolates;
use splitbrain_store::command::CommandStatus;
use splitbrain_support::screen::Screen;
use splitbrain_support::text;

use super::{paragraph, steps};
use crate::sections::labels::State;
use crate::sections::overview::{CheckRow, FaultRow, Overview};
use crate::sections::{client, command, downtime, overview, regions, service};
use crate::terminal::frame::{Content, Density, Frame, PASS_LINES};

/// Of more faults, only the worst is shown.
const FAULTS: usize = 3;

pub(super) fn of_run(
    data: &RunData,
    Frame { result, screen, .. }: Frame<'_>,
    end: &[String],
) -> impl Fn(Density) -> Content {
    let (overview, worst) = (Overview::of(data), downtime::worst_fault(data));
    let (caveats, facts) = (result.caveats().join(" "), overview::measurements(data));
    move |density| {
        // Merged checks no longer count the operations.
        let headline = data.short_headline(density != Density::Loose);
        let headline = with_length(headline.as_ref().unwrap_or(&result.outcome.headline), data);
        let course = story(data, screen)
            .or_else(|| Some(regions::table(data, PASS_LINES, screen)).filter(|it| !it.is_empty()))
            .unwrap_or_else(|| faults(data, &overview, worst, density, screen));
        Content {
            above: vec![course, output(data, density, screen)],
            checks: check_rows(data, &overview, &format!("{headline} {caveats}"), density),
            remarks: if density == Density::Dense { Vec::new() } else { facts.clone() },
            end: [service::lines(overview.downtime.as_deref(), screen), end.to_vec()].concat(),
            headline: Some(headline),
            ..Content::default()
        }
    }
}

/// A pass holds only for as long as the run lasted, so its headline ends with that time.
pub(crate) fn with_length(headline: &str, data: &RunData) -> String {
    let length = Duration::from_secs_f64(data.history.end.as_secs_f64().round());
    match data.outcome.status {
        Status::Pass => format!("{headline} ({})", text::duration(length)),
        _ => headline.into(),
    }
}

/// `None` unless a violation failed the run.
pub(crate) fn story(data: &RunData, screen: Screen) -> Option<Vec<String>> {
    let story = &data.diagnosis.story;
    let check = story.check.as_ref().filter(|_| data.outcome.status == Status::Fail)?;
    // The headline states a server's failure or a timeout, so its step gives the evidence.
    let exit = data.diagnosis.command.as_ref().and_then(|it| it.ended());
    let has_timed_out = exit.is_some_and(|it| matches!(it.status, CommandStatus::TimedOut));
    let result = data.result_named(check).filter(|it| it.crash_state.is_none()).filter(|it| {
        matches!(
            (it.role(), has_timed_out),
            (Role::Server(_) | Role::Client(_), _) | (Role::Command, true)
        )
    });
    let evidence = result.and_then(|it| it.validity.witness()).map(|it| &it.sentence);
    Some(steps(story, screen, |event| match event.kind {
        EventKind::Start | EventKind::End => None,
        EventKind::Violation => Some(evidence.unwrap_or(&event.text).clone()),
        _ => Some(event.text.clone()),
    }))
}

/// The output of a failed command, and the stack of a crashed client.
pub(crate) fn output(data: &RunData, density: Density, screen: Screen) -> Vec<String> {
    let count = density.select([10, 6, 3]);
    [command::excerpt(data, count, screen), client::excerpt(data, count, screen)].concat()
}

/// The latency without faults, and each fault with its effect.
fn faults(
    data: &RunData,
    overview: &Overview,
    worst: Option<usize>,
    density: Density,
    screen: Screen,
) -> Vec<String> {
    if data.plan.workload.clients == 0 {
        return fault_names(overview, screen);
    }
    let (all, succession) = (data.cluster.windows.iter().zip(&overview.faults), data.succession());
    let mut rows = Vec::from_iter(all.map(|(window, row)| fault(data, &succession, window, row)));
    let count = rows.len();
    if let Some(worst) = worst.filter(|_| count > density.select([FAULTS, FAULTS, 1])) {
        let (name, effect) = rows.swap_remove(worst);
        rows = vec![(name, format!("{effect} (worst of {count} faults)"))];
    }
    if let Some(latency) = overview.metrics.healthy.filter(|_| density != Density::Dense) {
        rows.insert(0, ("healthy".into(), latency.to_string()));
    }
    let widths = rows.iter().map(|(name, _)| text::columns(name));
    let width = widths.filter(|it| *it <= screen.columns / 2).max().unwrap_or(0);
    let lines = |(name, effect): &(String, String)| match text::columns(name) <= width {
        true => paragraph(&format!("  {}  ", text::left(name, width)), effect, 3, screen),
        false => {
            [paragraph("  ", name, 2, screen), paragraph(&" ".repeat(width + 4), effect, 2, screen)]
                .concat()
        }
    };
    rows.iter().flat_map(lines).collect()
}

/// `2 faults: kill n1, pause n2`.
pub(crate) fn fault_names(overview: &Overview, screen: Screen) -> Vec<String> {
    let names = Vec::from_iter(overview.faults.iter().map(|it| it.name.as_str()));
    if names.is_empty() {
        return Vec::new();
    }
    let head = format!("  {}: ", text::count(names.len(), "fault", "faults"));
    paragraph(&head, &names.join(", "), 2, screen)
}

/// `isolate n1 (leader), 20 s` and `n1 down 20 s, others 1.4 s; n2 took over`.
fn fault(
    data: &RunData,
    succession: &Succession,
    window: &Partition,
    row: &FaultRow,
) -> (String, String) {
    let topology = data.plan.target.topology();
    let name = match isolates(window) {
        true => topology.labelled(&window.name),
        false => row.name.clone(),
    };
    let mut effect = match (&row.requests, downtime::whole_outages(&row.sides)) {
        (Some(requests), Some(outages)) => format!("{requests}; {outages}"),
        (Some(requests), None) => requests.clone(),
        (None, _) => downtime::in_words(&row.sides),
    };
    effect.extend(succession.during(window).map(|it| format!("; {} took over", it.node)));
    (text::plain(&format!("{name}, {}", row.length)), topology.labelled(&effect))
}

/// The checks, the limits and the CAP verdict. A row has no detail if that is `stated` elsewhere, or does not
/// bear on the outcome.
pub(crate) fn check_rows(
    data: &RunData,
    overview: &Overview,
    stated: &str,
    density: Density,
) -> Vec<CheckRow> {
    let status = overview.status;
    let mut rows: Vec<CheckRow> = Vec::new();
    for row in &overview.checks {
        let result = data.result_named(&row.name);
        let is_relevant = match (row.state, result.map(|it| it.role())) {
            // Its row has the coverage.
            (State::Valid, Some(Role::Server(ServerFailure::CrashState))) => status == Status::Pass,
            (State::NotExercised, _) | (State::Valid, Some(Role::Server(_))) => continue,
            (State::Valid, Some(Role::Availability)) if data.outcome.cap.is_some() => continue,
            // No other line has the loss window.
            _ if row.shows_loss() => true,
            // The value of a limit is what the user asked for.
            (State::Refuted, None) => true,
            (State::Refuted, _) => {
                density == Density::Loose
                    || data.outcome.reasons.first().is_some_and(|it| it.name == row.name)
            }
            (State::Valid, Some(_)) => status == Status::Pass && density == Density::Loose,
            _ => status != Status::Fail,
        };
        let fact = result.map_or(&row.detail, |it| &it.summary).as_str();
        let is_repeated = stated.contains(fact) && !row.shows_loss()
            || result.is_some() && rows.iter().any(|it| it.detail.starts_with(fact))
            || row.state == State::Unknown
                && data.outcome.doubts().any(|it| fact.contains(&it.message));
        let detail = if is_relevant && !is_repeated { row.detail.clone() } else { String::new() };
        rows.push(CheckRow { state: row.state, name: row.name.clone(), detail });
    }
    rows.extend(verdict(data));
    rows
}

fn verdict(data: &RunData) -> Option<CheckRow> {
    let reason = match data.outcome.cap {
        // Their names say whether the run was linearizable.
        Some(Kind::CP | Kind::AP) => without_linearizability(&data.verdict.reason),
        _ => &data.verdict.reason,
    };
    let (name, detail) = overview::verdict(data, reason)?;
    let is_unexpected = data
        .outcome
        .reasons
        .iter()
        .any(|it| (it.source, it.status) == (Source::Verdict, Status::Fail));
    Some(CheckRow {
        state: if is_unexpected { State::Refuted } else { State::NotExercised },
        name: name.to_string(),
        detail,
    })
}
