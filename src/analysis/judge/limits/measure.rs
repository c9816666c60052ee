//! How each metric is computed from a run.

use std::cmp::Ordering::{self, Less};
use std::ops::Range;
use std::time::Duration;

use splitbrain_checkers::availability::{Class, Level, Period, Row, answered_within};
use splitbrain_checkers::convergence::{Agreement, Convergence, KeyStatus};
use splitbrain_checkers::finding::Validity;
use splitbrain_checkers::history::{Operation, Time};
use splitbrain_checkers::partition::Proof;
use splitbrain_spec::workload::expect::{
    Amount, Figure, LatencyWindow, Limit, Part, Quantity, StoppedNodes,
};
use splitbrain_support::text;

use super::delays::Delays;
use super::downtime::downtime;
use super::elections::elections;
use super::latency::latency;
use super::loss::{loss_window, lost, most_lost};
use super::outages::{mttr, outage, outages, uptime};
use super::propagation::propagation;
use super::recovery::{back, failover};
use super::scope::Scope;
use super::shares::{conflicts, errors};
use super::staleness::{event_delay, stale, stale_by, versions_behind};
use crate::judge::checks::Role;
use crate::measure::downtime::Estimate;
use crate::measure::replicas::why_undecided;
use crate::run_data::RunData;
use crate::unknown::partitions::of_unrated;
use crate::unknown::{Cause, Doubt};

/// The error says why the metric is unknown.
pub(super) type Answer = Result<Measured, Doubt>;

/// The value of a metric.
#[derive(Debug, Clone, PartialEq)]
pub struct Measured {
    pub amount: Amount,
    /// Where it was measured: `writes at n2 after partition 1 healed`.
    pub place: String,
    /// Why the true value may be worse.
    pub open: Option<Doubt>,
}

impl Measured {
    /// The amount, after `≥` or `≤` if the true value may be worse.
    pub fn show(&self, figure: &Figure) -> String {
        let amount = self.amount.show(figure.unit);
        match (&self.open, figure.worse) {
            (None, _) => amount,
            (Some(_), Less) => format!("≤ {amount}"),
            (Some(_), _) => format!("≥ {amount}"),
        }
    }
}

/// Computes a metric for a part of the run. A latency is that before the first fault.
pub fn measure(figure: &Figure, run: &RunData, part: &Part) -> Answer {
    measure_in(
        figure,
        run,
        &Scope::new(run, part, figure, StoppedNodes::default()),
        LatencyWindow::BeforeFaults,
        &Delays::default(),
    )
}

/// Computes the metric of a limit, with all its options.
pub fn measure_limit(limit: &Limit, run: &RunData) -> Answer {
    let scope = Scope::new(run, &limit.part, limit.figure, limit.stopped);
    measure_in(limit.figure, run, &scope, limit.window(), &Delays::default())
}

/// As [`measure`], with the window of a latency, and without what the `delays` may have caused.
pub(super) fn measure_in(
    figure: &Figure,
    run: &RunData,
    scope: &Scope,
    window: LatencyWindow,
    delays: &Delays,
) -> Answer {
    // A timeout between nodes causes any number of elections and retransmissions.
    let unless_disrupted = |measured: Measured| match delays.disrupt(whole(run)) {
        true => Measured { amount: Amount::ZERO, ..measured },
        false => measured,
    };
    let measured = match figure.quantity {
        Quantity::Available => available(run, scope, delays),
        Quantity::Failover => failover(run, scope, delays),
        Quantity::ReadsBack => back(run, scope, Class::Read, delays),
        Quantity::WritesBack => back(run, scope, Class::Write, delays),
        Quantity::Outage => outage(run, scope, delays),
        Quantity::Downtime => downtime(run, scope, delays),
        Quantity::Uptime => uptime(run, scope, delays),
        Quantity::P50 => latency(run, scope, window, 50, delays),
        Quantity::P95 => latency(run, scope, window, 95, delays),
        Quantity::P99 => latency(run, scope, window, 99, delays),
        Quantity::Stale => stale(run, scope, delays),
        Quantity::StaleBy => stale_by(run, scope, delays),
        Quantity::VersionsBehind => versions_behind(run, scope, delays),
        Quantity::Agreed => agreed(run, delays),
        Quantity::Lost => lost(run),
        Quantity::LossWindow => loss_window(run),
        Quantity::MadeUp => made_up(run),
        Quantity::Elections => elections(run).map(unless_disrupted),
        Quantity::MessagesPerOp => messages_per_op(run).map(unless_disrupted),
        Quantity::PropagationP50 => propagation(&run.history, 50, delays),
        Quantity::PropagationMax => propagation(&run.history, 100, delays),
        Quantity::Outages => outages(run, scope, delays),
        Quantity::Mttr => mttr(run, scope, delays),
        Quantity::Errors => errors(run, scope, delays),
        Quantity::Conflicts => conflicts(run, scope, delays),
        Quantity::EventDelay => event_delay(run, scope, delays),
        Quantity::Memory => run.measurements.memory.peak(),
        Quantity::Leader => Err(Cause::EmptyScope.doubt("the leader is no amount")),
    };
    let doubt = || scope.doubt.clone();
    let measured = measured.map_err(|reason| doubt().unwrap_or(reason))?;
    Ok(Measured { open: measured.open.or_else(doubt), ..measured })
}

fn whole(run: &RunData) -> Range<Time> {
    Time(0)..run.history.end
}

/// The worst of several.
pub(super) fn worst(all: impl Iterator<Item = Answer>, worse: Ordering) -> Answer {
    let (mut worst, mut open): (Option<Measured>, Option<Doubt>) = (None, None);
    for one in all {
        match one {
            Ok(one) => {
                open = open.or(one.open.clone());
                if worst.as_ref().is_none_or(|worst| one.amount.cmp(&worst.amount) == worse) {
                    worst = Some(one);
                }
            }
            Err(reason) => open = open.or(Some(reason)),
        }
    }
    match worst {
        Some(worst) => Ok(Measured { open, ..worst }),
        None => Err(open.unwrap_or(Cause::EmptyScope.doubt("no operation matches this limit"))),
    }
}

pub(super) fn needs_fault(run: &RunData) -> Result<(), Doubt> {
    if run.cluster.windows.is_empty() {
        Err(Cause::NoFault.doubt("the run had no fault"))
    } else {
        Ok(())
    }
}

/// Why the figures may not be those of the run that was planned.
pub fn doubt(run: &RunData) -> Option<Doubt> {
    // The share of unverified random faults decides the outcome by itself.
    let is_random = |number: usize| run.fault_stats.get(number - 1).is_some_and(|it| it.is_random);
    let unproven = run.cluster.windows.iter().zip(1..).find_map(|(cut, number)| match &cut.proof {
        Proof::Missing { reason } if !is_random(number) => Some(
            Cause::UnverifiedFault(None)
                .doubt(format!("partition {number} is unverified: {reason}")),
        ),
        _ => None,
    });
    run.early_end().or(unproven)
}

fn available(run: &RunData, scope: &Scope, delays: &Delays) -> Answer {
    needs_fault(run)?;
    let lags = run.history.operations.iter().map(|it| it.invoke.0.abs_diff(it.due().0));
    let lag = Duration::from_nanos(lags.max().unwrap_or(0));
    let cell = |row: &Row| {
        let Period::Cut { partition } = row.period else { return None };
        if !scope.covers(partition, &row.node, row.class) {
            return None;
        }
        let Row { node, answered, class, .. } = row;
        let place =
            format!("{node} answered {answered} {class} in {} {}", run.stretch(), partition + 1);
        if answered.level() == Level::TooFew {
            let cause = of_unrated(&run.plan, &run.cluster.windows[partition], &run.availability);
            return Some(Err(cause.doubt(format!("{place}: too few operations"))));
        }
        let amount =
            Amount::share(answered.answered + disrupted(run, row, delays, lag), answered.attempted);
        Some(Ok(Measured { amount, place, open: None }))
    };
    worst(run.availability.rows.iter().filter_map(cell), Less)
}

/// How many of the row's failures the delays may have caused. No invocation is further than `lag` from its
/// scheduled time.
fn disrupted(run: &RunData, row: &Row, delays: &Delays, lag: Duration) -> usize {
    let window = run.availability.window(row.period).filter(|it| delays.disrupt(it.from..it.to));
    let Some(window) = window else { return 0 };
    let bound = run.availability.latency_bound;
    let is_disrupted = |it: &&Operation| {
        (window.judged_from..window.judged_to).contains(&it.due())
            && (it.node.as_ref(), it.class()) == (Some(&row.node), Some(row.class))
            && !answered_within(it, bound)
            && delays.disrupt(it.due()..it.due() + bound)
    };
    let at = |time| run.history.operations.partition_point(|it| it.invoke < time);
    run.history.operations[at(window.judged_from - lag)..at(window.judged_to + lag)]
        .iter()
        .filter(is_disrupted)
        .count()
}

/// What the nodes held in the end, and why not all of that is known, if so.
fn held(run: &RunData) -> Result<(&Convergence, Option<Doubt>), Doubt> {
    let checked = run.convergence.as_ref().zip(run.result(Role::Convergence));
    let (held, finding) = checked.ok_or(
        Cause::MissingCheck("eventual")
            .doubt("the workload checks neither `convergent` nor `eventual`"),
    )?;
    let open = match run.replicas.as_ref().map_or(&finding.validity, |it| &it.eventual.validity) {
        Validity::Unknown { reason } => Some(finding.cause().doubt(reason)),
        _ => held.keys.iter().find_map(|key| match &key.status {
            KeyStatus::Unsettled { reason } => {
                Some(finding.cause().doubt(format!("{}: {reason}", key.key)))
            }
            KeyStatus::Agreed | KeyStatus::Disagrees { .. } => None,
        }),
    };
    Ok((held, open))
}

/// The other values that the history allows for a metric, and why they differ.
pub(super) fn bounds(
    limit: &Limit,
    run: &RunData,
    delays: &Delays,
) -> Option<(Vec<Amount>, Cause)> {
    use Quantity::{
        Agreed, Downtime, Failover, Lost, Mttr, Outage, Outages, ReadsBack, Uptime, WritesBack,
    };
    let figure = limit.figure;
    let estimated = |estimate| {
        let mut scope = Scope::new(run, &limit.part, figure, limit.stopped);
        scope.estimate = estimate;
        Some(measure_in(figure, run, &scope, LatencyWindow::default(), delays).ok()?.amount)
    };
    Some(match figure.quantity {
        Lost => (vec![most_lost(run)], Cause::HiddenLoss),
        Quantity::Conflicts => (Vec::from_iter(estimated(Estimate::Longest)), Cause::Overdrafts),
        Downtime | Failover | Mttr | Outage | Outages | ReadsBack | Uptime | WritesBack => (
            [Estimate::Shortest, Estimate::Longest].into_iter().filter_map(estimated).collect(),
            Cause::SparseRequests,
        ),
        Agreed => {
            let times = run.replicas.iter().filter_map(|it| it.answers.time());
            let least = times.map(|(least, _)| delays.discount_within(whole(run), least).into());
            (least.collect(), Cause::CoarsePolls)
        }
        _ => return None,
    })
}

fn agreed(run: &RunData, delays: &Delays) -> Answer {
    let amount = |time| delays.discount_within(whole(run), time).into();
    let (held, open) = held(run)?;
    match &held.agreement {
        Agreement::Agreed { .. } if run.replicas.iter().any(|it| it.answers.leader_only) => {
            Err(Cause::NoReplicas
                .doubt("the followers refuse reads, so the replicas were not compared"))
        }
        Agreement::Agreed { after } => {
            let least = run.replicas.as_ref().and_then(|it| it.answers.time()).map(|it| it.0);
            let resolution =
                least.map(|it| format!(", resolution {}", text::duration(*after - it)));
            let sample = run.replicas.as_ref().and_then(|it| it.answers.sample());
            let keys = sample.unwrap_or_else(|| text::count(held.keys.len(), "key", "keys"));
            let place = format!("on {keys}{}", resolution.unwrap_or_default());
            Ok(Measured { amount: amount(*after), place, open })
        }
        Agreement::Refuted { keys } => {
            let keys = text::count(keys.len(), "key", "keys");
            let open = Some(
                Cause::ShortSettle.doubt(format!("the nodes still disagreed on {keys} at the end")),
            );
            let waited = run.history.end.since(held.healed.unwrap_or(run.history.end));
            Ok(Measured { amount: amount(waited), place: "until the end of the run".into(), open })
        }
        Agreement::Unknown { reason } => Err(why_undecided(held).doubt(reason)),
    }
}

fn made_up(run: &RunData) -> Answer {
    let (held, open) = held(run)?;
    let cells: usize = held.keys.iter().map(|key| key.cells.len()).sum();
    final_count(held.phantoms.len(), &text::count(cells, "value", "values"), open)
}

fn messages_per_op(run: &RunData) -> Answer {
    let messages = run
        .measurements
        .messages
        .ok_or(Cause::DamagedRecording.doubt("the run counted no messages"))?;
    let all = (messages.counts.between_nodes + messages.counts.with_services) as usize;
    let operations = text::count(messages.operations, "operation", "operations");
    let place = format!("{} for {operations}", text::count(all, "message", "messages"));
    Ok(Measured { amount: Amount::share(all, messages.operations), place, open: None })
}

/// A count from the final reads. Zero says nothing if they are incomplete.
pub(super) fn final_count(number: usize, of: &str, open: Option<Doubt>) -> Answer {
    match open {
        Some(open) if number == 0 => Err(open),
        open => Ok(Measured { amount: Amount::count(number), place: format!("of {of}"), open }),
    }
}
