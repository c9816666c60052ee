//! The [`Load`] of format 1, with the fields that its phases lack.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use serde::Deserialize;
use splitbrain_spec::{KeyChoice, Load, PhaseSpec, RatePolicy, Routing};

use super::implied;

#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(super) struct StoredLoad {
    policy: StoredPolicy,
    phase_rates: BTreeMap<usize, f64>,
    random_phases: BTreeSet<usize>,
    routing: Routing,
    key_choice: KeyChoice,
    long_timeout: Option<Duration>,
    retries: u32,
}

#[derive(Default, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum StoredPolicy {
    /// The name of the workload decides, as in plans up to 37b4dee.
    #[default]
    IfBuiltIn,
    #[serde(untagged)]
    Decided(RatePolicy),
}

impl StoredLoad {
    /// Also completes the `phases`. `workload` is the name or path in the plan's request.
    pub fn migrate(self, workload: &str, phases: &mut [PhaseSpec]) -> Load {
        for (index, phase) in phases.iter_mut().enumerate() {
            phase.set_rate(self.phase_rates.get(&index).copied());
            phase.set_random(self.random_phases.contains(&index));
        }
        let StoredLoad { policy, routing, key_choice, long_timeout, retries, .. } = self;
        let policy = match policy {
            StoredPolicy::IfBuiltIn => implied::rate_policy(workload),
            StoredPolicy::Decided(policy) => policy,
        };
        Load { policy, routing, key_choice, long_timeout, retries }
    }
}
