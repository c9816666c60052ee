//! The metrics `failover`, `reads-back` and `writes-back`: the time from the start or the end of a fault until a
//! node serves steadily.

use std::cell::LazyCell;
use std::cmp::Ordering::Greater;
use std::ops::Range;
use std::time::Duration;

use splitbrain_checkers::availability::{Class, FirstSuccess, Outages, Period, Recovery, Span};
use splitbrain_checkers::history::{Name, Time};
use splitbrain_checkers::partition::Partition;

use super::delays::Delays;
use super::leader;
use super::measure::{Answer, Measured, needs_fault, worst};
use super::scope::{Scope, has_partition, may_depose, touches};
use crate::cluster::succession::Succession;
use crate::cluster::windows::{faults_of, is_silenced};
use crate::input::periods::Periods;
use crate::measure::downtime::Estimate;
use crate::run_data::RunData;
use crate::unknown::{Cause, Doubt};

/// An outage is separate from what preceded it if the node had served for this long, or for ten times its length.
const STEADY: Duration = Duration::from_secs(5);

const SPARED: &str = "no fault was seen to stop or isolate a leader";

#[derive(Clone, Copy, PartialEq)]
enum Since {
    Start,
    /// A restart heals as soon as it is in effect, so its failover follows the heal.
    Restart,
    Heal,
}

/// The time until responses lasted, plus the `earlier` downtime. If they never did, it exceeds the period.
fn until_served(
    run: &RunData,
    recovery: &Recovery,
    since: Since,
    earlier: Duration,
    (outages, estimate, delays): (&Outages, Estimate, &Delays),
) -> Answer {
    let &Recovery { ref node, class, partition, after_cut, after_heal } = recovery;
    let (success, period, when) = match since {
        Since::Start => (after_cut, Period::Cut { partition }, "began"),
        Since::Restart | Since::Heal => (after_heal, Period::After { partition }, "healed"),
    };
    let place = format!("{class} at {node} after {} {} {when}", run.stretch(), partition + 1);
    let (from, to) = run.availability.window(period).map(|it| (it.from, it.to)).unwrap_or_default();
    let spans = outages.spans(node, class);
    let measured = |time: Duration, open: Option<Doubt>| {
        let whole = from - earlier..from + time;
        let counted = match since {
            Since::Heal => whole.clone(),
            Since::Start | Since::Restart => longest_series(&spans, whole.clone(), from),
        };
        let place = match counted.start == whole.start {
            true => place.clone(),
            false => format!(
                "{class} at {node} from {}, in {} {}",
                counted.start,
                run.stretch(),
                partition + 1
            ),
        };
        let amount = delays.discount(counted.start, counted.end.since(counted.start)).into();
        Measured { amount, place, open }
    };
    let cause = match since {
        Since::Start if run.plan.target.traits.failover == Some(false) => Cause::NoFailover,
        Since::Start => Cause::ShortFault,
        _ if partition + 1 < run.cluster.windows.len() => Cause::ShortRest,
        _ => Cause::ShortRecovery,
    };
    match success {
        FirstSuccess::After { time } => {
            let last = spans.iter().rfind(|it| it.from <= from + time && from < it.to);
            let time = match (estimate, last.map(|it| it.to.min(to).since(from))) {
                (Estimate::Longest, Some(end)) => time.max(end),
                (Estimate::Shortest, Some(end)) => time.min(end),
                (Estimate::Shortest, None) => time.saturating_sub(idle(run, recovery, from)),
                _ => time,
            };
            Ok(measured(time, None))
        }
        FirstSuccess::NotExercised => Err(cause.doubt(format!("there were no {place}"))),
        FirstSuccess::Never { .. } => {
            let end = if since == Since::Start { "the fault" } else { "that phase" };
            let open = cause.doubt(format!("{class} at {node} were still down when {end} ended"));
            Ok(measured(to.since(from), Some(open)))
        }
    }
}

/// The whole period, unless steady service after the `fault` divides it. A late outage then counts from its own
/// start, and the longest part is returned.
fn longest_series(spans: &[Span], period: Range<Time>, fault: Time) -> Range<Time> {
    let (mut earlier, mut current) = (Vec::new(), period.start..fault);
    for span in spans.iter().filter(|it| fault < it.to && it.from < period.end) {
        // An outage after ten times as much service is a relapse, and not the end of the failover.
        if span.from.since(current.end) >= STEADY.min(10 * span.length()) {
            earlier.push(current.clone());
            current.start = span.from;
        }
        current.end = span.to;
    }
    let all = earlier.into_iter().chain(std::iter::once(current.start..period.end));
    all.max_by_key(|it| it.end.since(it.start)).unwrap_or(period)
}

/// The time until the node's first request that was answered.
fn idle(run: &RunData, Recovery { node, class, .. }: &Recovery, from: Time) -> Duration {
    let all = &run.history.operations;
    let mut later = all[all.partition_point(|it| it.invoke < from)..].iter();
    let first = later
        .find(|it| (it.node.as_ref(), it.class()) == (Some(node), Some(*class)) && it.answered());
    first.map_or(Duration::ZERO, |it| it.due().since(from))
}

pub(super) fn back(run: &RunData, scope: &Scope, class: Class, delays: &Delays) -> Answer {
    needs_fault(run)?;
    let (all, outages) = (run.availability.recoveries.iter(), scope.outages(run));
    let covered = all.filter(|it| it.class == class && scope.covers(it.partition, &it.node, class));
    worst(
        covered.map(|it| {
            until_served(run, it, Since::Heal, Duration::ZERO, (&outages, scope.estimate, delays))
        }),
        Greater,
    )
}

pub(super) fn failover(run: &RunData, scope: &Scope, delays: &Delays) -> Answer {
    needs_fault(run)?;
    let outages = scope.outages(run);
    let after_restarts =
        LazyCell::new(|| run.availability.failovers(&run.history, &run.cluster.windows));
    let succession = run.cluster.succession_of_all_shards(&run.history);
    let is_failover = |(position, window): (usize, &Partition)| {
        let leaders = Vec::from_iter(leader::all_before(run, window));
        leaders.is_empty()
            || leaders.iter().any(|it| may_depose(run, window, it) || touches(run, window, it))
            || succession.during(window).is_some()
            || stops_serving(run, scope, &outages, position)
    };
    let counts = Vec::from_iter(run.cluster.windows.iter().enumerate().map(is_failover));
    if !counts.contains(&true) {
        return Err(Cause::SparedLeader.doubt(SPARED));
    }
    let classes = run.service().classes();
    let covered = run.availability.recoveries.iter().filter(|it| {
        counts[it.partition]
            && classes.contains(&it.class)
            && scope.covers(it.partition, &it.node, it.class)
            && !is_silenced(&run.cluster.faults, &run.cluster.windows[it.partition], &it.node)
    });
    let times = covered.map(|recovery| {
        let window = &run.cluster.windows[recovery.partition];
        if has_partition(run, window) || !stops_a_node(run, window) {
            return until_served(
                run,
                recovery,
                Since::Start,
                Duration::ZERO,
                (&outages, scope.estimate, delays),
            );
        }
        let is_same = |it: &&Recovery| {
            (it.partition, &it.node, it.class)
                == (recovery.partition, &recovery.node, recovery.class)
        };
        let (recovery, since, start) =
            match faults_of(&run.cluster.faults, window).all(|fault| fault.is_brief()) {
                true => {
                    let own = after_restarts.iter().find(is_same).unwrap_or(recovery);
                    (own, Since::Restart, window.heal_commanded)
                }
                false => (recovery, Since::Start, window.began),
            };
        // The fault is in effect only when the server has exited, and service may stop during its shutdown.
        let own = outages.spans(&recovery.node, recovery.class).into_iter();
        let earlier = own.map(|it| it.to.min(start).since(it.from.max(window.commanded)));
        until_served(run, recovery, since, earlier.sum(), (&outages, scope.estimate, delays))
    });
    let measured = worst(times, Greater)?;
    Ok(Measured { open: measured.open.or_else(|| spared_leader(run, &succession)), ..measured })
}

/// Whether all running nodes of the scope had an outage at the same time during this fault.
fn stops_serving(run: &RunData, scope: &Scope, outages: &Outages, position: usize) -> bool {
    let window = &run.cluster.windows[position];
    // A restart is over when it begins, and its outage follows.
    let next = run.cluster.windows.get(position + 1).map_or(Time::MAX, |it| it.commanded);
    let is_brief =
        window.cut.is_empty() && faults_of(&run.cluster.faults, window).all(|it| it.is_brief());
    let period = window.commanded..if is_brief { next } else { window.heal_commanded };
    run.availability.classes.iter().any(|&class| {
        let nodes = run.availability.nodes.iter().filter(|node| {
            scope.covers(position, node, class) && !is_silenced(&run.cluster.faults, window, node)
        });
        let each = nodes.map(|node| {
            Periods::from_iter(outages.spans(node, class).iter().map(|it| it.from..it.to))
        });
        let together = each.reduce(|all, next| all.intersection(&next));
        together.is_some_and(|it| it.overlap(period.start, period.end))
    })
}

fn stops_a_node(run: &RunData, window: &Partition) -> bool {
    faults_of(&run.cluster.faults, window)
        .any(|fault| fault.nodes.iter().any(|node| fault.silences(node)))
}

/// Why the run may have had no failover. Faults that hit every replica have hit the leader too.
fn spared_leader(run: &RunData, succession: &Succession) -> Option<Doubt> {
    let hits_leader = |window| {
        leader::all_before(run, window).any(|it| may_depose(run, window, it))
            || succession.during(window).is_some()
    };
    let is_hit =
        |node: &Name| run.cluster.windows.iter().any(|window| may_depose(run, window, node));
    if run.cluster.windows.iter().any(hits_leader)
        || run.plan.target.nodes.replicas().iter().all(is_hit)
    {
        return None;
    }
    match !run.cluster.all_claims().is_empty() {
        true => Some(Cause::SparedLeader.doubt(SPARED)),
        false => run
            .plan
            .decisions
            .expects_leader
            .then(|| Cause::UnobservedLeader.doubt("the target reports no leader")),
    }
}
