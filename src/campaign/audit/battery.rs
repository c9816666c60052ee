//! The schedules of an audit. Their files are in `workloads/audit`.
//!
//! Most episodes end shortly after a failover. Without one, they end after twice the target's
//! `failover-allowance` plus 5 s, or after 90 s. The next waits until every node serves again, for at most
//! twice the allowance plus 30 s. The network class requires sticky clients. `audit/NAME@every-node` is the
//! variant for an unknown leader, which `run` and `plan` accept too.

use clap::ValueEnum;
use serde::{Deserialize, Serialize};
use splitbrain_plan::AUDIT_PREFIX;
use splitbrain_spec::Topology;
use splitbrain_spec::built_in::is_for_services;
use splitbrain_spec::workload::expect::{Limit, Quantity};

/// A row of the scorecard.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, ValueEnum, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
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

const fn schedule(name: &'static str, class: FaultClass, when: &'static str) -> Schedule {
    Schedule { name, class, when }
}

/// The schedules for database nodes.
pub const BATTERY: &[Schedule] = {
    use FaultClass::{Clock, Disk, Network, Operations, Process};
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

/// The schedules for supporting services.
const SERVICES: &[Schedule] = {
    use FaultClass::{Clock, Disk, Network, Operations, Process};
    &[
        schedule("isolate-services", Network, "with an isolated service"),
        schedule("slow-services", Network, "with slow links to a service"),
        schedule("reset-services", Network, "with connection resets"),
        schedule("mute-services", Network, "with lost responses"),
        schedule("pause-services", Process, "after a pause of a service"),
        schedule("kill-services", Process, "after a kill of a service"),
        schedule("skew-services", Clock, "with clock skew in a service"),
        schedule("power-cut-services", Disk, "after a power cut of a service"),
        schedule("restart-services", Operations, "after a restart of a service"),
    ]
};

/// The schedules for Kubernetes pods.
const PODS: &[Schedule] = &[
    schedule("api-server-partition", FaultClass::Network, "without the API server"),
    schedule("delete-leader", FaultClass::Operations, "after a pod deletion"),
];

/// The schedules for a cluster, by class. Only a command can test its supporting services.
pub fn battery(topology: &Topology, has_command: bool) -> Vec<&'static Schedule> {
    let has_services = has_command && !topology.supporting_services().is_empty();
    let of_database = BATTERY.iter().filter(|_| !topology.database().is_empty());
    let mut all: Vec<_> = of_database.chain(SERVICES.iter().filter(|_| has_services)).collect();
    all.extend(PODS.iter().filter(|_| topology.has_pods()));
    all.sort_by_key(|schedule| schedule.class);
    all
}

impl Schedule {
    pub fn named(name: &str) -> Option<&'static Schedule> {
        BATTERY.iter().chain(SERVICES).chain(PODS).find(|schedule| schedule.name == name)
    }

    /// The name of its built-in workload.
    pub fn workload(&self) -> String {
        format!("{AUDIT_PREFIX}{}", self.name)
    }

    pub fn is_for_services(&self) -> bool {
        is_for_services(self.name)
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
