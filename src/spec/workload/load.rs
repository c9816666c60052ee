//! How the load varies during a run, and which nodes and keys a client uses.

use std::collections::BTreeMap;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use splitbrain_faults::format::is_default;

use super::expect::{self, Quantity};
use crate::{PhaseSpec, RunSpec, WorkloadSpec};

/// The nemesis event for a change of the rate. Its value is the operations per second of all clients, or nil
/// for a closed loop.
pub const RATE_MARK: &str = "rate";
/// The nemesis event for a change by the rate controller. Its value is the percentage of the planned rate.
pub const PACE_MARK: &str = "pace";

/// The default is a fixed rate, and sticky clients.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Load {
    pub policy: RatePolicy,
    #[serde(default, skip_serializing_if = "is_default")]
    pub routing: Routing,
    #[serde(default, skip_serializing_if = "is_default")]
    pub key_choice: KeyChoice,
    /// Replaces the timeout of some requests, so that they see a response that comes after the heal.
    #[serde(default, skip_serializing_if = "is_default")]
    pub long_timeout: Option<Duration>,
    /// How often a client repeats an indeterminate write, with the same request ID.
    #[serde(default, skip_serializing_if = "is_default")]
    pub retries: u32,
}

/// How a client chooses the key of its next operation.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum KeyChoice {
    #[default]
    Uniform,
    /// Hot and cold keys, and reads of the latest acknowledged writes.
    Targeted,
}

impl KeyChoice {
    pub const ALL: [(&'static str, KeyChoice); 2] =
        [("uniform", KeyChoice::Uniform), ("targeted", KeyChoice::Targeted)];

    pub fn is_targeted(self) -> bool {
        self == KeyChoice::Targeted
    }
}

/// Whether a run may lower the workload's rate to what the store serves.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum RatePolicy {
    UpTo,
    #[default]
    Kept,
    /// The run has lowered it from this rate per client.
    LoweredFrom(f64),
}

/// Operations per second of all clients, rounded.
#[derive(Debug, Clone, Copy, PartialEq, Serialize)]
pub struct LoweredRate {
    pub planned: f64,
    pub used: f64,
}

/// Where a client sends its next operation.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Routing {
    /// Always to the same node.
    #[default]
    Sticky,
    /// To the next node after an error.
    Failover,
    /// To a random node.
    PerRequest,
}

impl Routing {
    pub const ALL: [(&'static str, Routing); 3] = [
        ("sticky", Routing::Sticky),
        ("failover", Routing::Failover),
        ("per-request", Routing::PerRequest),
    ];

    pub fn word(self) -> &'static str {
        Routing::ALL[self as usize].0
    }

    pub fn moves(self) -> bool {
        self != Routing::Sticky
    }
}

impl Load {
    /// The planned rate per client, if the run has lowered it.
    pub fn lowered_from(&self) -> Option<f64> {
        match self.policy {
            RatePolicy::LoweredFrom(rate) => Some(rate),
            _ => None,
        }
    }
}

impl WorkloadSpec {
    /// The rate per client in the phase with this index. `None`: a closed loop.
    pub fn rate_in(&self, phase: usize) -> Option<f64> {
        self.phases.get(phase).and_then(PhaseSpec::rate).or(self.rate)
    }

    /// The highest rate per client of any open loop.
    pub fn peak_rate(&self) -> Option<f64> {
        self.phases.iter().filter_map(PhaseSpec::rate).chain(self.rate).reduce(f64::max)
    }

    /// The rates of the phases that have their own, by index.
    pub fn phase_rates(&self) -> BTreeMap<usize, f64> {
        self.phases.iter().enumerate().filter_map(|(index, it)| Some((index, it.rate()?))).collect()
    }

    /// Keeps the phases whose index `keep` accepts.
    pub fn retain_phases(&mut self, keep: impl Fn(usize) -> bool) {
        let mut indices = 0..;
        self.phases.retain(|_| indices.next().is_some_and(&keep));
    }
}

impl Quantity {
    /// Whether a lighter load could make a limit on it hold.
    pub fn depends_on_load(self) -> bool {
        !self.is_loss() && self != Quantity::MadeUp
    }
}

impl RunSpec {
    /// The operations per second of all clients at this rate per client.
    pub fn total_rate(&self, rate: f64) -> f64 {
        rate * (self.workload.clients * self.target.nodes.serving().len()) as f64
    }

    /// Whether clients run unrecorded operations first. A store with a single object has no keys for them.
    pub fn has_warm_up(&self) -> bool {
        let RunSpec { workload, target, .. } = self;
        let is_keyless = target.types.is_keyless(workload.data_type);
        !target.warm_up.is_zero() && !is_keyless && workload.clients > 0
    }

    /// Whether the rate follows what the store serves.
    pub fn adapts_rate(&self) -> bool {
        let workload = &self.workload;
        workload.load.policy == RatePolicy::UpTo
            && workload.rate.is_some()
            && workload.clients > 0
            && workload.phase_rates().is_empty()
            && !expect::limits(&workload.expect).any(|it| it.figure.quantity.depends_on_load())
    }

    /// Fixes the rate of each workload whose view `applies` accepts.
    pub fn keep_rates(&mut self, applies: impl Fn(&RunSpec) -> bool) {
        let mut views = self.views().into_iter();
        self.workload.change_each(|workload| {
            if views.next().is_some_and(|view| applies(&view)) {
                workload.load.policy = RatePolicy::Kept;
            }
        });
    }

    /// The plan that replays this run. `lowered` is its rate per client, if that was below the planned one.
    pub fn with_served_rate(&self, lowered: Option<f64>) -> RunSpec {
        let mut plan = self.clone();
        let workload = &mut plan.workload;
        workload.load.policy =
            lowered.and(workload.rate).map_or(RatePolicy::Kept, RatePolicy::LoweredFrom);
        workload.rate = lowered.or(workload.rate);
        plan
    }

    /// `None` if the run kept its rate.
    pub fn lowered_totals(&self) -> Option<LoweredRate> {
        let (planned, used) = self.workload.load.lowered_from().zip(self.workload.rate)?;
        let [planned, used] = [planned, used].map(|rate| self.total_rate(rate).round());
        Some(LoweredRate { planned, used })
    }

    /// What may have been too slow for the rate.
    pub fn bottleneck(&self) -> &'static str {
        if self.workload.code().is_some() { "the client or the store" } else { "the store" }
    }

    /// Why the rate was lowered and how to keep it, if it was.
    pub fn lowered_rate_warning(&self) -> Option<String> {
        let (lowered, planned) = (self.lowered_rate()?, self.lowered_totals()?.planned);
        Some(format!(
            "{} fell behind, so {lowered}. Bugs that need overload are missed; \
             `--rate {planned}` keeps the planned rate",
            self.bottleneck()
        ))
    }

    /// `the rate was lowered from 750 to 90 operations per second`, if it was.
    pub fn lowered_rate(&self) -> Option<String> {
        let LoweredRate { planned, used } = self.lowered_totals()?;
        Some(format!("the rate was lowered from {planned:.0} to {used:.0} operations per second"))
    }
}
