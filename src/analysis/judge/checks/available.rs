//! `available`: which nodes responded to reads and writes during partitions.
//!
//! A mismatch or a write conflict counts as served, but a broken node might reject everything that way. If
//! a node has no success at all, or none in 73 operations in a row, a held lock, a granted item or a
//! concurrent write must explain each rejection. The user's SQL is exempt.

use std::collections::BTreeMap;
use std::time::Duration;

use splitbrain_checkers::availability::{self, Availability, Period, Settings, bound};
use splitbrain_checkers::finding::Finding;
use splitbrain_checkers::history::{History, Operation, Outcome};
use splitbrain_checkers::invariants::{INVARIANT, TRANSACTION};
use splitbrain_checkers::partition::Partition;
use splitbrain_spec::Check;

use super::{CheckDef, CheckResult, Context, Evidence, Label, Listing, Rank, Role};
use crate::cluster::windows::is_silenced;
use crate::input::recorded::Recorded;
use crate::unknown::partitions;

pub(crate) static AVAILABLE: CheckDef = CheckDef {
    name: "available",
    role: Role::Availability,
    // It is about responses, whatever values they have.
    evidence: &[
        Evidence::CompleteRun,
        Evidence::VerifiedFaults,
        Evidence::Responses,
        Evidence::AcknowledgedWrites,
    ],
    request: Some(Check::Available),
    listing: Listing::Always,
    label: Label::Violated,
    rank: |_, _| Rank::Unavailability,
    run,
};

/// Like the CAP verdict, it ends where the first fault other than a partition begins.
fn run(def: &'static CheckDef, context: &Context<'_>) -> Option<CheckResult> {
    let (measured, finding) =
        context.prefix.as_ref().map_or(&context.availability, |it| &it.availability);
    let cause =
        partitions::of_availability(&context.recorded.plan, &context.cluster.windows, measured);
    Some(CheckResult { cause: Some(cause), ..CheckResult::new(def, finding.clone()) })
}

/// Measures availability in every fault window of the run.
pub fn measure(recorded: &Recorded, windows: &[Partition]) -> (Availability, Finding) {
    let Recorded { plan, reading, faults, .. } = recorded;
    let slowest =
        plan.workload.shell.as_ref().and_then(|_| slowest_command(&reading.history, windows));
    let of_commands = bound::latency_bound(slowest, Some(plan.workload.timeout));
    let settings = Settings {
        latency_bound: Some(
            bound::of_run(&reading.history, windows, plan.workload.timeout).max(of_commands),
        ),
        failover_allowance: plan.failover_allowance(&recorded.settings),
    };
    let nodes = plan.target.nodes.serving();
    let (mut availability, finding) =
        availability::check(&reading.history, windows, &nodes, &settings);
    // A node that a fault has stopped is not expected to respond.
    availability.rows.retain(|row| match row.period {
        Period::Cut { partition } => !is_silenced(faults, &windows[partition], &row.node),
        _ => true,
    });
    (availability, finding)
}

/// The time that the slowest `shell` command needs at best, outside the faults. It may not have finished once
/// before the first fault, from when the latency bound is otherwise taken.
fn slowest_command(history: &History, windows: &[Partition]) -> Option<Duration> {
    let mut fastest = BTreeMap::new();
    for operation in history.operations.iter().filter(|it| it.outcome == Outcome::Ok) {
        let Operation { f, key, invoke, complete: Some(complete), .. } = operation else {
            continue;
        };
        let command = (f, key.as_ref().filter(|_| matches!(f.as_str(), TRANSACTION | INVARIANT)));
        let time = complete.since(*invoke);
        if fastest.get(&command).is_none_or(|known| time < *known)
            && windows.iter().all(|it| *complete < it.commanded || it.heal_commanded < *invoke)
        {
            fastest.insert(command, time);
        }
    }
    fastest.into_values().max()
}
