//! The metrics `errors` and `conflicts`: shares of the operations of all covered nodes together.
//!
//! `conflicts` leaves out writes that timed out or failed for another reason.

use std::collections::HashMap;

use splitbrain_checkers::availability::{Class, ServiceRule};
use splitbrain_checkers::history::Operation;
use splitbrain_checkers::response::Response;
use splitbrain_spec::workload::expect::{Amount, may_conflict};
use splitbrain_support::text;

use super::delays::Delays;
use super::measure::{Answer, Measured};
use super::scope::{Scope, episode_at};
use crate::input::periods::Periods;
use crate::measure::downtime::Estimate;
use crate::run_data::RunData;
use crate::unknown::Cause;

/// As many as a run needs to pass.
const FEWEST: usize = 20;

/// The scope's operations that were sent and decided, each with whether it counts. One that was in flight when a
/// fault began belongs to that fault.
fn candidates<'a>(
    run: &'a RunData,
    scope: &'a Scope,
) -> impl Iterator<Item = (&'a Operation, bool)> {
    let mut stops = HashMap::new();
    run.history.operations.iter().filter_map(move |operation| {
        let (node, class) = operation.node.as_ref().zip(operation.class())?;
        let (due, overdue) = (operation.due(), operation.due() + run.availability.latency_bound);
        let decided = operation.complete.map_or(overdue, |complete| complete.min(overdue));
        let stops = stops.entry(node).or_insert_with(|| {
            let faults = run.cluster.faults.iter().filter(|it| it.silences(node) && !it.is_brief());
            Periods::from_iter(faults.map(|it| it.commanded..it.heal_commanded))
        });
        let is_covered = decided <= run.history.end
            && scope.is_load(operation)
            && operation.response() != Response::FromRead
            && scope.covers(episode_at(run, decided), node, class);
        let met_stop = if stops.overlap(due, due) { due } else { decided };
        let counts =
            !stops.overlap(due, decided) || scope.stops.counted(class).overlap(due, met_stop);
        is_covered.then_some((operation, counts))
    })
}

fn covered<'a>(run: &'a RunData, scope: &'a Scope) -> impl Iterator<Item = &'a Operation> {
    candidates(run, scope).filter(|it| it.1).map(|it| it.0)
}

/// How many operations do not count because their node was stopped.
pub(super) fn left_out(run: &RunData, scope: &Scope) -> usize {
    candidates(run, scope).filter(|it| !it.1).count()
}

/// The share of `all` that `counts`, without those that the delays may have caused.
fn share(
    run: &RunData,
    all: &[&Operation],
    noun: &str,
    counts: impl Fn(&Operation) -> bool,
    delays: &Delays,
) -> Answer {
    let bound = run.availability.latency_bound;
    let count = all.iter().filter(|it| counts(it) && !delays.disrupt(it.due()..it.due() + bound));
    let count = count.count();
    let [part, whole] = [count, all.len()].map(|number| text::thousands(number as u64));
    let place = format!("{part} of {whole} {noun}");
    match all.len() {
        found @ ..FEWEST => Err(Cause::FewOperations { found, needed: FEWEST }
            .doubt(format!("{place}: too few operations"))),
        all => Ok(Measured { amount: Amount::share(count, all), place, open: None }),
    }
}

pub(super) fn errors(run: &RunData, scope: &Scope, delays: &Delays) -> Answer {
    let rule = ServiceRule::new(&run.history.operations, &run.cluster.windows);
    let failed = |it: &Operation| !rule.is_served_within(it, run.availability.latency_bound);
    let mut measured =
        share(run, &Vec::from_iter(covered(run, scope)), "operations", failed, delays)?;
    if run.plan.workload.load.retries > 0 {
        measured.place += "; a retried write counts once, with its final result";
    }
    Ok(measured)
}

/// Writes that failed otherwise are left out, so that an outage does not lower the share.
pub(super) fn conflicts(run: &RunData, scope: &Scope, delays: &Delays) -> Answer {
    let is_decided = |it: Response| it == Response::Success || it.is_refusal();
    let writes = covered(run, scope).filter(|it| it.class() == Some(Class::Write));
    let writes = Vec::from_iter(writes.filter(|it| is_decided(it.response())));
    if !writes.iter().any(|it| may_conflict(&it.f)) {
        return Err(
            Cause::MissingOperations.doubt("no compare-and-set or transaction got a response")
        );
    }
    let conflicted = |it: &Operation| match (it.response(), it.f.as_str()) {
        (Response::Conflict, _) | (Response::Mismatch, "cas" | "txn") => true,
        // Drivers report an overdraft in the same way as an aborted transfer.
        (Response::Mismatch, "transfer") => scope.estimate == Estimate::Longest,
        _ => false,
    };
    let mut measured = share(run, &writes, "writes", conflicted, delays)?;
    if run.plan.target.retries_conflicts() {
        measured.place += "; attempts that the driver retried as `outdated` are not counted";
    }
    Ok(measured)
}
