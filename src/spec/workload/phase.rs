//! The phases of a run, and the faults in them.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use splitbrain_checkers::history::Name;
use splitbrain_faults::format::is_default;
use splitbrain_faults::{FaultSpec, Timing};
use splitbrain_support::duration;

use crate::Partition;

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub enum PhaseSpec {
    /// Clients run without faults.
    Healthy {
        #[serde(with = "duration")]
        length: Duration,
        #[serde(default, skip_serializing_if = "is_default")]
        rate: Option<f64>,
    },
    /// Clients run under these faults. All are healed when the phase ends.
    Faults {
        /// [Plain partitions](is_plain_partition) come first, as [`PhaseSpec::set_faults`] orders them.
        /// The order of random draws depends on this.
        faults: Vec<FaultSpec>,
        /// The minimum. The phase is extended until enough operations can be judged.
        #[serde(with = "duration")]
        length: Duration,
        /// The limit of that extension. There is none unless it exceeds `length`.
        #[serde(with = "duration")]
        most: Duration,
        #[serde(default, skip_serializing_if = "is_default")]
        rate: Option<f64>,
        /// Whether a `random` phase drew it.
        #[serde(default, skip_serializing_if = "is_default")]
        is_random: bool,
    },
    /// No writes: every key is read on every node until all agree or the limit is reached.
    Settle {
        #[serde(with = "duration")]
        limit: Duration,
    },
}

impl PhaseSpec {
    pub const fn healthy(length: Duration) -> PhaseSpec {
        PhaseSpec::Healthy { length, rate: None }
    }

    /// A healthy phase with its length and rate.
    pub fn without_faults(&self) -> PhaseSpec {
        PhaseSpec::Healthy { length: self.length(), rate: self.rate() }
    }

    /// Operations per second of each client. `None`: the workload's rate.
    pub fn rate(&self) -> Option<f64> {
        match self {
            PhaseSpec::Healthy { rate, .. } | PhaseSpec::Faults { rate, .. } => *rate,
            PhaseSpec::Settle { .. } => None,
        }
    }

    /// A settle phase has no rate, and stays as it is.
    pub fn set_rate(&mut self, new: Option<f64>) {
        if let PhaseSpec::Healthy { rate, .. } | PhaseSpec::Faults { rate, .. } = self {
            *rate = new;
        }
    }

    /// A fault phase that is not extended.
    pub fn of_faults(faults: impl IntoIterator<Item = FaultSpec>, length: Duration) -> PhaseSpec {
        let mut phase = PhaseSpec::Faults {
            faults: Vec::new(),
            length,
            most: length,
            rate: None,
            is_random: false,
        };
        phase.set_faults(faults);
        phase
    }

    /// Its length if it is extended as far as allowed.
    pub fn longest(&self) -> Duration {
        match self {
            PhaseSpec::Faults { length, most, .. } => *length.max(most),
            _ => self.length(),
        }
    }

    /// Its length: the minimum of a fault phase, and the maximum of a settle phase.
    pub fn length(&self) -> Duration {
        match self {
            PhaseSpec::Healthy { length, .. } | PhaseSpec::Faults { length, .. } => *length,
            PhaseSpec::Settle { limit } => *limit,
        }
    }

    /// Sets the minimum and maximum length of a fault phase.
    pub fn set_lengths(&mut self, least: Duration, longest: Duration) {
        if let PhaseSpec::Faults { length, most, .. } = self {
            (*length, *most) = (least, longest);
        }
    }

    pub fn is_fault(&self) -> bool {
        matches!(self, PhaseSpec::Faults { .. })
    }

    pub fn is_random(&self) -> bool {
        matches!(self, PhaseSpec::Faults { is_random: true, .. })
    }

    /// Only a fault phase changes.
    pub fn set_random(&mut self, new: bool) {
        if let PhaseSpec::Faults { is_random, .. } = self {
            *is_random = new;
        }
    }

    pub fn is_settle(&self) -> bool {
        matches!(self, PhaseSpec::Settle { .. })
    }

    pub fn faults(&self) -> &[FaultSpec] {
        match self {
            PhaseSpec::Faults { faults, .. } => faults,
            _ => &[],
        }
    }

    /// Replaces the faults of a fault phase. Other phases stay as they are.
    pub fn set_faults(&mut self, new: impl IntoIterator<Item = FaultSpec>) {
        if let PhaseSpec::Faults { faults, .. } = self {
            *faults = new.into_iter().collect();
            faults.sort_by_key(|fault| !is_plain_partition(fault));
        }
    }

    pub fn change_faults(&mut self, change: impl FnMut(&mut FaultSpec)) {
        let mut faults = self.faults().to_vec();
        faults.iter_mut().for_each(change);
        self.set_faults(faults);
    }

    /// `isolate n1 and isolate n2`.
    pub fn display_name(&self, cluster: &[Name]) -> String {
        Vec::from_iter(self.faults().iter().map(|it| it.display_name(cluster))).join(" and ")
    }

    /// The shapes of all its partitions.
    pub fn shapes(&self) -> Vec<Partition> {
        self.faults().iter().filter_map(FaultSpec::shape).cloned().collect()
    }

    pub fn has_partition(&self) -> bool {
        !self.shapes().is_empty()
    }

    /// Whether it has only partitions of whole nodes that last for the whole phase. Such a phase may be
    /// extended until availability can be judged.
    pub fn has_only_plain_partitions(&self) -> bool {
        self.is_fault() && self.faults().iter().all(|it| separates_nodes(it) && spans_phase(it))
    }

    pub fn has_fixed_roles(&self) -> bool {
        self.faults().iter().any(|fault| fault.timing.fixed_roles)
    }
}

/// Whether it is a partition without options or timing.
pub fn is_plain_partition(fault: &FaultSpec) -> bool {
    fault.shape().is_some()
        && fault.options.is_empty()
        && !fault.both_ways
        && fault.timing == Timing::default()
}

/// The positions of the phases that can get a CAP verdict: those with only plain partitions, before any
/// fault that could itself cause a violation or an outage.
pub fn cap_phases(phases: &[PhaseSpec]) -> Vec<usize> {
    let unaffected = phases.iter().take_while(|phase| phase.faults().iter().all(separates_nodes));
    let judged = unaffected.enumerate().filter(|(_, phase)| phase.has_only_plain_partitions());
    judged.map(|(number, _)| number).collect()
}

/// Whether it is a partition of whole nodes, not of ports or clients. The cluster may not be known yet, so
/// `clients` always means the clients here.
fn separates_nodes(fault: &FaultSpec) -> bool {
    fault.is_cap_partition(&[])
}

/// Whether a fault starts and ends with its phase.
pub fn spans_phase(fault: &FaultSpec) -> bool {
    fault.timing.spans_phase()
}
