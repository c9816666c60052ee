//! Finds a rate that the store serves, at the start of a run.
//!
//! The planned rate is observed while the clients warm up, so a store that keeps up loses no time. One that
//! falls behind gets a light load until its queue has drained, and then a rate below its measured
//! throughput. If no rate is served without errors, load is not the cause, and the planned rate stays.

mod counts;
#[cfg(test)]
mod tests;

use std::time::Duration;

use async_trait::async_trait;
use futures::future::join_all;
use tokio::time::{Instant, sleep, sleep_until};

pub(super) use self::counts::NodeCounts;
use self::counts::Totals;
use super::clients::NodeClients;
use crate::plan::{partition_length, plan_file, with_served_rate};
use crate::spec::{PhaseSpec, RunSpec};
use crate::store::{PLAN, RunFolder};
use crate::support::duration;
use crate::support::error::HarnessFault;
use crate::support::screen::say;

/// The store is overloaded if it falls behind in two periods in a row, and does not improve by [`GAIN`].
const PERIOD: Duration = Duration::from_millis(500);
const GAIN: f64 = 0.2;
/// The lowest rate, in operations per second per node.
const LIGHT: f64 = 2.0;
/// The share of the measured throughput to use. The rest absorbs retries and the backlog after a fault.
const HEADROOM: f64 = 0.6;
/// A smaller share of served operations is no measurement of throughput.
const MEASURABLE: f64 = 0.02;
/// A rate after the first is tried with this many operations, of which one may fail.
const SAMPLE: f64 = 40.0;
const TRIALS: usize = 5;
/// The bounds of the wait for a queue to drain, in seconds.
const DRAIN: (f64, f64) = (3.0, 40.0);
/// The longest wait for the first response, whatever the timeout.
const SILENCE: Duration = Duration::from_secs(5);

/// The clients of all nodes.
#[async_trait(?Send)]
trait Load {
    /// Starts them at this rate per client.
    fn start(&self, rate: f64);

    /// Returns when no operation is in flight.
    async fn stop(&self);

    /// The counts since the last call.
    async fn take_counts(&self) -> Vec<NodeCounts>;
}

struct Clients<'a> {
    nodes: &'a [NodeClients],
    start: fn(&NodeClients),
}

#[async_trait(?Send)]
impl Load for Clients<'_> {
    fn start(&self, rate: f64) {
        for node in self.nodes {
            node.set_rate(Some(rate));
            (self.start)(node);
        }
    }

    async fn stop(&self) {
        self.nodes.iter().for_each(NodeClients::pause);
        join_all(self.nodes.iter().map(NodeClients::drained)).await;
    }

    async fn take_counts(&self) -> Vec<NodeCounts> {
        join_all(self.nodes.iter().map(NodeClients::take_counts)).await
    }
}

/// Runs the clients with `start` for at least `length`, and leaves them running at a rate that the store
/// serves. Returns the plan with that rate, which also replaces `plan.yaml`.
///
/// # Errors
/// If the plan cannot be written.
pub(super) async fn adapt(
    plan: &RunSpec,
    folder: &RunFolder,
    nodes: &[NodeClients],
    start: fn(&NodeClients),
    length: Duration,
) -> Result<RunSpec, HarnessFault> {
    let workload = &plan.workload;
    let search = Search {
        load: &Clients { nodes, start },
        light: LIGHT / workload.clients as f64,
        clients: plan.total_rate(1.0),
        timeout: workload.timeout,
    };
    let planned = workload.rate.unwrap_or_default();
    let served = search.run(planned, length).await;
    if served.is_none() {
        say(format!(
            "splitbrain: warning: the store fell behind, but no lower rate was found that it serves \
             without errors, so the rate stays at {:.0} operations per second. If the store is \
             overloaded, set a lower one with `--rate`",
            plan.total_rate(planned)
        ));
    }
    let adapted = with_served_rate(plan, served.filter(|rate| *rate < planned));
    if adapted != *plan {
        let yaml = plan_file::to_yaml(&adapted).map_err(std::io::Error::other);
        yaml.and_then(|it| folder.write(PLAN, it.as_bytes())).map_err(HarnessFault::unwritten)?;
    }
    announce(plan, &adapted);
    Ok(adapted)
}

fn announce(plan: &RunSpec, adapted: &RunSpec) {
    let Some(lowered) = adapted.lowered_rate_warning() else { return };
    let longest = |plan: &RunSpec| {
        let partitions = plan.workload.phases.iter().filter(|phase| phase.has_partition());
        partitions.map(PhaseSpec::longest).max()
    };
    let longer = longest(adapted).filter(|it| Some(*it) > longest(plan));
    let longer = longer.map(|it| format!(". A partition now lasts up to {}", duration::format(it)));
    say(format!("splitbrain: note: {lowered}{}", longer.unwrap_or_default()));
    if let Some(warning) = partition_length::warning(adapted) {
        say(format!("splitbrain: warning: {warning}"));
    }
}

/// All rates are per client.
struct Search<'a> {
    load: &'a dyn Load,
    light: f64,
    /// Of all nodes.
    clients: f64,
    timeout: Duration,
}

/// How a store fell behind.
struct Overload {
    /// The largest share of operations that it served in a period in which it did.
    served: f64,
    /// It had kept up before, or served next to nothing. An election or a pause looks the same.
    may_be_stall: bool,
    /// The estimated seconds of work in its queue.
    backlog: f64,
}

/// The seconds that a store needs for the requests of `length`, by the lowest share that it served. A share
/// of zero is no measurement: a follower that forwards to a full queue serves nothing.
fn backlog(length: Duration, shares: &[f64]) -> f64 {
    let lowest = shares.iter().copied().filter(|share| *share > 0.0).reduce(f64::min);
    lowest.map_or(0.0, |share| length.as_secs_f64() / share)
}

impl Search<'_> {
    /// Leaves the clients running. Returns their rate, or `None` if the store serves none and `planned` stays.
    async fn run(&self, planned: f64, length: Duration) -> Option<f64> {
        let Some(overload) = self.observe(planned, length, &mut Totals::default()).await else {
            return Some(planned);
        };
        let served = self.served_rate(planned, overload).await;
        self.load.start(served.unwrap_or(planned));
        served
    }

    async fn served_rate(&self, mut rate: f64, mut overload: Overload) -> Option<f64> {
        for trial in 0..TRIALS {
            if rate <= self.light || !self.drain(&overload).await {
                return None;
            }
            let factor = match overload {
                Overload { may_be_stall: true, .. } if trial == 0 => 1.0,
                Overload { served, .. } if served < MEASURABLE => 0.25,
                Overload { served, .. } => (HEADROOM * served).min(0.5),
            };
            if factor < 1.0 {
                rate = two_digits(rate * factor).max(self.light);
            }
            match self.verify(rate).await {
                Some(next) => overload = next,
                None => return Some(rate),
            }
        }
        None
    }

    /// Starts the clients, and returns after `length` or as soon after as the result is clear.
    async fn observe(&self, rate: f64, length: Duration, totals: &mut Totals) -> Option<Overload> {
        self.load.take_counts().await;
        self.load.start(rate);
        let began = Instant::now();
        // Whole periods that end with `length`.
        let periods = (length.div_duration_f64(PERIOD) as u32).max(1);
        let mut period = length - PERIOD * (periods - 1);
        let (mut elapsed, mut previous) = (Duration::ZERO, None);
        let (mut best, mut has_kept_up) = (0.0_f64, false);
        loop {
            elapsed += period;
            sleep_until(began + elapsed).await;
            let shortfall = totals.add(&self.load.take_counts().await, period);
            has_kept_up |= shortfall.is_none();
            best = best.max(shortfall.unwrap_or_default());
            let may_be_latency = elapsed < self.timeout.min(SILENCE);
            match (previous, shortfall) {
                _ if elapsed < length => {}
                (_, None) => return None,
                (_, Some(now)) if now == 0.0 && may_be_latency => {}
                (Some(before), Some(now)) if now <= before + GAIN => {
                    let may_be_stall = has_kept_up || best < MEASURABLE;
                    let backlog = backlog(elapsed, &[best, totals.served()]);
                    return Some(Overload { served: best, may_be_stall, backlog });
                }
                _ => {}
            }
            (previous, period) = (shortfall, PERIOD);
        }
    }

    /// As [`observe`](Self::observe), but also requires that almost no operation fails.
    async fn verify(&self, rate: f64) -> Option<Overload> {
        let length = Duration::from_secs_f64((SAMPLE / (rate * self.clients)).clamp(1.0, 5.0));
        let mut totals = Totals::default();
        if let Some(overload) = self.observe(rate, length, &mut totals).await {
            return Some(overload);
        }
        let failed = self.stop(&mut totals).await;
        (failed * SAMPLE > 1.0).then_some(Overload {
            served: 1.0 - failed,
            may_be_stall: false,
            backlog: backlog(length, &[1.0 - failed]),
        })
    }

    /// Whether the store serves a light load, once it has had the time to work off its queue.
    async fn drain(&self, overload: &Overload) -> bool {
        self.load.stop().await;
        let limit = Duration::from_secs_f64((2.0 * overload.backlog).clamp(DRAIN.0, DRAIN.1));
        let deadline = Instant::now() + limit;
        while Instant::now() < deadline {
            self.load.take_counts().await;
            self.load.start(self.light);
            sleep(2 * PERIOD).await;
            let mut totals = Totals::default();
            // At this rate a second can pass without any request.
            if self.stop(&mut totals).await == 0.0 && !totals.is_empty() {
                return true;
            }
        }
        false
    }

    /// Stops the clients, and returns the share of failed operations.
    async fn stop(&self, totals: &mut Totals) -> f64 {
        self.load.stop().await;
        totals.add(&self.load.take_counts().await, PERIOD);
        totals.failed()
    }
}

/// Rounds to two significant digits.
fn two_digits(rate: f64) -> f64 {
    format!("{rate:.1e}").parse().unwrap_or(rate)
}
