//! The schedules of an audit. Their files are in `workloads/audit`.

use clap::ValueEnum;
use serde::{Deserialize, Serialize};

use crate::plan::AUDIT_PREFIX;
use crate::spec::expect::{Limit, Quantity};

/// A row of the scorecard.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, ValueEnum, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
#[non_exhaustive]
pub enum FaultClass {
    /// Partitions and slow links. The CAP verdict comes from this class
    Network,
    /// Pauses and kills
    Process,
    /// Clock skew
    Clock,
    /// Power cuts
    Disk,
    /// Leadership transfers, membership changes and rolling restarts
    Operations,
}

impl FaultClass {
    pub fn as_str(self) -> &'static str {
        match self {
            FaultClass::Network => "network",
            FaultClass::Process => "process",
            FaultClass::Clock => "clock",
            FaultClass::Disk => "disk",
            FaultClass::Operations => "operations",
        }
    }
}

#[derive(Debug, PartialEq, Eq)]
pub struct Schedule {
    pub name: &'static str,
    pub class: FaultClass,
    /// Continues the phrase "stale reads".
    pub when: &'static str,
}

/// The schedule that measures availability.
pub const CLEAN_PARTITIONS: &str = "clean-partitions";

pub const BATTERY: &[Schedule] = {
    use FaultClass::{Clock, Disk, Network, Operations, Process};
    const fn schedule(name: &'static str, class: FaultClass, when: &'static str) -> Schedule {
        Schedule { name, class, when }
    }
    &[
        schedule(CLEAN_PARTITIONS, Network, "with clean partitions"),
        schedule("partial-partition", Network, "with a partial partition"),
        schedule("one-way-partitions", Network, "with one-way partitions"),
        schedule("slow-election", Network, "after a slow election"),
        schedule("late-packets", Network, "with late packets"),
        schedule("pause-leader", Process, "after a pause"),
        schedule("kill-leader", Process, "after a kill"),
        schedule("kill-all", Process, "after all nodes were killed"),
        schedule("clock-skew", Clock, "with clock skew"),
        schedule("clock-jump", Clock, "after a clock jump"),
        schedule("power-cut", Disk, "after a power cut"),
        schedule("leadership-transfer", Operations, "after a leadership transfer"),
        schedule("membership-change", Operations, "after a membership change"),
        schedule("rolling-restart", Operations, "after a rolling restart"),
    ]
};

impl Schedule {
    pub fn named(name: &str) -> Option<&'static Schedule> {
        BATTERY.iter().find(|schedule| schedule.name == name)
    }

    /// The name of its built-in workload.
    pub fn workload(&self) -> String {
        format!("{AUDIT_PREFIX}{}", self.name)
    }

    pub fn measures_availability(&self) -> bool {
        self.name == CLEAN_PARTITIONS
    }

    /// Whether it tests little unless a new leader takes over.
    pub fn is_about_failover(&self) -> bool {
        ["slow-election", "pause-leader", "kill-leader"].contains(&self.name)
    }

    /// Whether the limit applies to it. Only the clean partitions have enough operations for
    /// availability and latency percentiles, and sides between which to fail over.
    pub fn measures(&self, limit: &Limit) -> bool {
        use Quantity::{Available, Failover, P50, P95, P99};
        let needs_sides = limit.part.side.is_some();
        let needs_load = matches!(limit.figure.quantity, Available | Failover | P50 | P95 | P99);
        self.measures_availability() || !(needs_sides || needs_load)
    }
}
