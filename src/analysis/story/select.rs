//! Chooses the events of a story. Each list of candidates is in the order of importance.

use std::cmp::Reverse;

use splitbrain_checkers::history::Time;

use super::faults::Fault;
use super::onset::onset;
use super::order::with_concurrency;
use super::patterns::{Evidence, violated_before_faults};
use super::record::Record;
use super::subject::Subject;
use super::{Event, EventKind};
use crate::analysis::describe;

const FEWEST: usize = 3;
const MOST: usize = 6;

/// The events that led to a violation, in time order.
pub(super) fn of_violation(
    record: &Record<'_>,
    subject: &Subject<'_>,
    evidence: &Evidence<'_>,
) -> Vec<Event> {
    let (faults, clues) = (suspects(record, subject, evidence), describe::clues(record.run));
    let mut injections = faults.iter().map(|it| record.fault(it, &clues));
    let mut operations = subject.earlier.iter().rev().map(|it| record.operation(subject, it));
    let elections = faults.iter().filter_map(|it| record.election_after(it));
    let election = evidence.fault().and_then(|it| record.election_after(&it)).or(elections
        .filter(|it| subject.start() <= it.to)
        .min_by_key(|it| it.from < subject.start()));
    let exit = record.run.diagnosis.exits.iter().rfind(|it| it.time < subject.time);
    // Without a pattern, an early violation of another check warns against blaming the fault.
    let checks = if evidence.patterns().is_empty() {
        record.run.safety_violations()
    } else {
        vec![subject.finding]
    };
    let earlier =
        checks.iter().find_map(|it| Some((&it.check, violated_before_faults(record, &it.check)?)));
    let earlier =
        earlier.filter(|_| record.first_disturbance().is_some_and(|it| it < subject.time));
    let violation = record.violation(subject, evidence);
    let end = violation.time;
    let candidates = [
        operations.next(),
        injections.next(),
        evidence.split_brain.as_ref().map(|it| record.split_brain(it)),
        earlier.map(|(check, time)| record.first_violation(check, time)),
        election.map(|it| record.election(it)),
        operations.next(),
        injections.next(),
        exit.map(|it| record.exit(it)),
        injections.next(),
        operations.next(),
        faults.first().and_then(|it| record.heal(it)).filter(|it| !it.overlaps(&violation)),
    ];
    let before = candidates.into_iter().flatten().filter(|it| it.time <= subject.time);
    let mut events = Vec::from_iter(before.take(MOST - 1));
    events.push(violation);
    events.sort_by_key(|it| it.time);
    let mut events = with_concurrency(events);
    if events.len() < FEWEST {
        events.insert(0, record.start(events[0].time));
    }
    if events.len() < FEWEST {
        events.push(record.end(end));
    }
    events
}

/// The fault of a pattern, or else the one nearest to the violation's origin, and then the others of its
/// fault window. Where only the final reads show a violation, any fault between its origin and its
/// [`onset`] may be the cause.
fn suspects<'r>(
    record: &Record<'r>,
    subject: &Subject<'_>,
    evidence: &Evidence<'r>,
) -> Vec<Fault<'r>> {
    let origin = subject.origin(record);
    let is_meanwhile = |it: &Fault<'_>| it.overlaps(subject.start(), subject.time);
    let mut faults = record.faults.clone();
    if let Some(onset) = onset(record, subject) {
        faults.retain(|it| it.commanded <= onset || evidence.fault() == Some(*it));
    }
    faults.retain(|it| {
        it.began <= subject.time && (evidence.faultless.is_none() || is_meanwhile(it))
    });
    faults.sort_by_key(|it| {
        (evidence.fault() != Some(*it), !is_meanwhile(it), it.distance(origin), !it.is_outage())
    });
    let Some(&main) = faults.first() else { return faults };
    let phase = record.run.phases.iter().rfind(|it| it.is_healthy() && it.from <= main.commanded);
    let since = phase.map_or(main.commanded, |it| it.from);
    faults.retain(|it| {
        it.overlaps(since, main.ended) || evidence.fault().is_none() && is_meanwhile(it)
    });
    faults
}

/// The course of a run without a counterexample, around the fault in which most operations failed.
pub(super) fn of_course(record: &Record<'_>) -> Vec<Event> {
    let failed = Vec::from_iter(record.run.history.operations.iter().filter(|it| !it.answered()));
    let worst = record.faults.iter().min_by_key(|fault| {
        let failures = failed.iter().filter(|it| fault.is_active(it.invoke)).count();
        (fault.is_verified(), !fault.is_outage(), Reverse(failures))
    });
    let mut events = vec![record.start(Time::MAX)];
    match worst {
        Some(fault) => {
            let has_clients = record.run.plan.workload.clients > 0 && !fault.is_brief();
            events.push(record.fault(fault, ""));
            events.extend(record.election_after(fault).map(|it| record.election(it)));
            events.extend(has_clients.then(|| record.service(fault.began, fault.ended)));
            events.extend(record.heal(fault));
        }
        None => events.push(record.service(events[0].time, Time::MAX)),
    }
    events.sort_by_key(|it| (it.kind != EventKind::Start, it.time));
    let mut events = with_concurrency(events);
    events.push(record.end(events[events.len() - 1].time));
    events
}
