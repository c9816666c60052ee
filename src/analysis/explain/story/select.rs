//! Chooses the events of a story. Each list of candidates is in the order of importance.

use std::cmp::Reverse;
use std::collections::HashSet;

use splitbrain_checkers::history::{Operation, Time};

use super::facts::Remark;
use super::order::with_concurrency;
use super::outage::{Downtimes, hang_before_faults};
use super::patterns::{Evidence, Pattern, violated_before_faults};
use super::record::Record;
use super::subject::Subject;
use super::suspects::Suspects;
use super::{Event, EventKind};
use crate::cluster::faults::{Fault, LAG};
use crate::input::describe::end;
use crate::judge::checks::{Role, ServerFailure};
use crate::judge::outcome::Status;

const FEWEST: usize = 3;
const MOST: usize = 6;
/// The most faults among them.
const FAULTS: usize = 3;

/// The events that led to a violation, in time order.
pub(super) fn of_violation<'r>(
    record: &Record<'r>,
    subject: &Subject<'r>,
    evidence: &Evidence<'r>,
) -> Vec<Event> {
    let suspects = Suspects::of(record, subject, evidence.fault());
    // A fault would distract from a violation that needs none, unless it shows a pattern of its own.
    let needs_no_fault = evidence.patterns() == [Pattern::NoFaultNeeded];
    let faults = if needs_no_fault { &[] } else { &suspects.faults[..] };
    let trail = &subject.trail;
    let mut injections = injections(record, faults).into_iter();
    let mut seen = HashSet::new();
    let mut operations = Vec::from_iter(trail.operations().filter(|it| seen.insert(it.index)));
    // The first step about the data is one that the first fault touched, and the second is the rival.
    let sources = trail.sources.len().min(operations.len());
    operations[..sources]
        .sort_by_key(|it| !faults.first().is_some_and(|fault| fault.interrupts(it)));
    if let Some(at) = operations.iter().position(|it| Some(*it) == trail.rival).filter(|at| *at > 1)
    {
        operations[1..=at].rotate_right(1);
    }
    // The step of a split brain says more.
    let remark = |operation: &Operation| {
        let is_source = trail.sources.last().is_some_and(|it| it.index == operation.index);
        record.in_minority(operation).filter(|_| is_source && evidence.split_brain.is_none())
    };
    let mut operations = operations.into_iter().map(|it| record.operation(subject, it, remark(it)));
    let elections = faults.iter().filter_map(|it| record.election_after(it));
    let election = evidence.fault().and_then(|it| record.election_after(&it)).or(elections
        .filter(|it| subject.start() <= it.to)
        .min_by_key(|it| it.from < subject.start()));
    // The second election may be the cause, so both outrank further operations.
    let both = faults.iter().take(FAULTS).find_map(|it| record.two_elections(it, subject.time));
    let both =
        both.filter(|[first, last]| election.map_or(subject.start() <= last.to, |it| it == *first));
    let exit = exit(record, subject, &suspects);
    let is_faultless = suspects.faults.is_empty()
        && exit.is_none()
        && record.has_only_recorded_faults(subject.time);
    let is_outage =
        subject.result.map(|it| it.role()) == Some(Role::Server(ServerFailure::NoRecovery));
    let outage = faults.first().filter(|_| is_outage);
    let violation = record.violation(subject, evidence);
    let last = violation.time;
    let candidates = [
        operations.next(),
        injections.next(),
        is_faultless.then(|| record.no_fault(&suspects.nodes, suspects.time.min(subject.time))),
        injections.next(),
        injections.next(),
        early_violation(record, subject, evidence),
        both.map(|[_, last]| record.second_election(last)),
        both.map(|[first, _]| record.election(first)),
        operations.next(),
        evidence.split_brain.as_ref().map(|it| record.split_brain(it)),
        suspects.stall.as_ref().map(|it| {
            record.operation(subject, it.first, Some(Remark::FirstMissedBy(it.to.clone())))
        }),
        election.filter(|_| both.is_none()).map(|it| record.election(it)),
        evidence.failover().and_then(|it| record.demotion(it)),
        exit,
        outage.and_then(|it| Downtimes::of(record).event(record, it)),
        operations.next(),
        operations.next(),
        faults
            .iter()
            .take(FAULTS)
            .filter_map(|it| record.heal(it))
            .find(|it| !it.overlaps(&violation)),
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
        events.push(record.end(last));
    }
    events
}

/// The steps of the first suspects. The latest of them counts the others.
fn injections(record: &Record<'_>, faults: &[Fault<'_>]) -> Vec<Event> {
    let (shown, others) = faults.split_at(faults.len().min(FAULTS));
    let latest = shown.iter().max_by_key(|it| it.commanded);
    let others = |fault| if Some(fault) == latest { others.len() } else { 0 };
    shown.iter().map(|it| record.fault(it, others(it))).collect()
}

/// The last exit of one of the violation's nodes or of a leader, unless it was over before the first source.
fn exit(record: &Record<'_>, subject: &Subject<'_>, suspects: &Suspects<'_>) -> Option<Event> {
    let since = subject.trail.sources.first().map_or(Time(0), |it| end(it));
    let exit = record.run.diagnosis.exits.iter().rfind(|exit| {
        let led = record.leaders_before(exit.time).contains(&&exit.node);
        exit.time < subject.time
            && (since <= exit.time + LAG || record.has_exited(&exit.node, since))
            && (led || suspects.nodes.contains(&exit.node))
    });
    exit.map(|it| record.exit(it))
}

/// A violation before the first fault warns against blaming a later one. Without a pattern, that of any check
/// that fails the run does.
fn early_violation(
    record: &Record<'_>,
    subject: &Subject<'_>,
    evidence: &Evidence<'_>,
) -> Option<Event> {
    record.disturbed.filter(|it| *it < subject.time)?;
    if let Some(last) = subject.result.and_then(|it| hang_before_faults(record, it)) {
        return Some(record.operation(subject, last, Some(Remark::LastSuccess)));
    }
    let mut checks = record.run.safety_violations();
    checks.retain(|it| {
        let fails = record.run.result_named(&it.check).is_some()
            && record.run.outcome.excuse(&it.check).is_none();
        it.check == subject.finding.check || fails && evidence.patterns().is_empty()
    });
    checks.iter().find_map(|it| {
        Some(record.first_violation(subject, &it.check, violated_before_faults(record, &it.check)?))
    })
}

/// The course of a run without a counterexample, around the fault with the longest outage if the run failed,
/// and otherwise that in which most operations failed.
pub(super) fn of_course(record: &Record<'_>) -> Vec<Event> {
    let failed = Vec::from_iter(record.run.history.operations.iter().filter(|it| !it.answered()));
    let downtimes = (record.run.outcome.status == Status::Fail).then(|| Downtimes::of(record));
    let worst = record.faults.iter().min_by_key(|fault| {
        let outage = downtimes.as_ref().and_then(|it| it.after(record, fault)).map(|it| it.1);
        let before = |time| failed.partition_point(|it| it.invoke < time);
        let failures = before(fault.ended).saturating_sub(before(fault.began));
        (Reverse(outage), fault.is_verified(), !fault.is_outage(), Reverse(failures))
    });
    let mut events = vec![record.start(Time::MAX)];
    match worst {
        Some(fault) => {
            let has_clients = record.run.plan.workload.clients > 0 && !fault.is_brief();
            let outage = downtimes.as_ref().and_then(|it| it.event(record, fault));
            let service = || has_clients.then(|| record.service(fault.began, fault.ended));
            events.push(record.fault(fault, 0));
            events.extend(record.election_after(fault).map(|it| record.election(it)));
            events.extend(outage.or_else(service));
            events.extend(record.heal(fault));
        }
        None => events.push(record.service(events[0].time, Time::MAX)),
    }
    events.sort_by_key(|it| (it.kind != EventKind::Start, it.time));
    let mut events = with_concurrency(events);
    events.push(record.end(events[events.len() - 1].time));
    events
}
