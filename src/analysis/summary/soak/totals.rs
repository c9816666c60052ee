//! Upper limits on counts, which apply to the sum of all rounds.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use splitbrain_spec::workload::expect::{self, Quantity};

use super::Rounds;
use crate::judge::limits;
use crate::judge::outcome::Status;
use crate::run_data::RunData;

/// The metrics that count events. The others are shares, times or maxima.
const SUMMED: [Quantity; 4] =
    [Quantity::Lost, Quantity::MadeUp, Quantity::Elections, Quantity::Outages];

/// What one round counted for a limit.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub struct Tally {
    pub count: u64,
    /// The highest sum that meets the limit.
    pub allowed: u64,
}

impl Tally {
    /// `None` unless the workload has a limit of this name that applies to the sum.
    pub(super) fn of(name: &str, data: &RunData) -> Option<Tally> {
        let limit = expect::limits(&data.plan.workload.expect).find(|it| it.text == name)?;
        if !limit.is_upper() || !SUMMED.contains(&limit.figure.quantity) {
            return None;
        }
        let count = limits::measure_limit(limit, data).ok()?.amount.as_f64() as u64;
        let allowed = limit.bound.as_f64() as u64 - u64::from(!limit.allows(limit.bound));
        Some(Tally { count, allowed })
    }
}

impl Rounds {
    /// The limits that no round violates alone but all do together, each with its sum.
    pub fn exceeded_limits(&self) -> BTreeMap<&str, u64> {
        let checks = || self.0.iter().flat_map(|round| &round.checks);
        let mut sums: BTreeMap<&str, Tally> = BTreeMap::new();
        for (check, tally) in checks().filter_map(|it| Some((it, it.tally?))) {
            sums.entry(&check.name).and_modify(|sum| sum.count += tally.count).or_insert(tally);
        }
        for check in checks().filter(|it| it.status == Status::Fail) {
            sums.remove(check.name.as_str());
        }
        let exceeded = sums.into_iter().filter(|(_, sum)| sum.count > sum.allowed);
        exceeded.map(|(name, sum)| (name, sum.count)).collect()
    }
}
