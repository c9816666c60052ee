//! The table of metrics that can have a limit. All are in `verdict.json`.

use std::cmp::Ordering::{self, Greater, Less};

use splitbrain_checkers::availability::Class;
use splitbrain_checkers::history::Function;

use super::amount::Unit;

/// A row of the table.
#[derive(Debug)]
pub struct Figure {
    pub quantity: Quantity,
    pub name: &'static str,
    pub unit: Unit,
    pub takes: Takes,
    pub needs: Needs,
    /// Whether more of it is worse, or less. Of all that it is about the worst counts.
    pub worse: Ordering,
    pub about: &'static str,
    /// A limit that people set.
    pub example: &'static str,
}

/// What is measured.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Quantity {
    Available,
    Failover,
    ReadsBack,
    WritesBack,
    Outage,
    Uptime,
    P50,
    P95,
    P99,
    Stale,
    StaleBy,
    VersionsBehind,
    Agreed,
    Lost,
    MadeUp,
    Elections,
    MessagesPerOp,
    PropagationP50,
    PropagationMax,
    Outages,
    Mttr,
    Errors,
    Conflicts,
    Leader,
    LossWindow,
    EventDelay,
    Memory,
    Downtime,
}

impl Quantity {
    /// Whether it measures lost writes, by number or by time.
    pub fn is_loss(self) -> bool {
        matches!(self, Quantity::Lost | Quantity::LossWindow)
    }
}

/// What may stand in brackets behind its name.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Takes {
    Nothing,
    /// Names of nodes, `majority`, `minority`. It is about these operations.
    Nodes(Class),
    /// These, and `reads` or `writes`; without a cut there are no sides.
    NodesAndClasses,
}

/// What a workload has to do so that the figure can be measured.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Needs {
    Nothing,
    Cut,
    /// A healthy phase behind a cut.
    Heal,
    /// The check `linearizable`.
    Linearizable,
    /// The final reads: with the check `convergent`, except for `lost` and `loss-window`.
    Convergent,
}

/// Whether a store can reject this operation because of a concurrent one.
pub fn may_conflict(function: &Function) -> bool {
    matches!(function.as_str(), "cas" | "txn" | "transfer" | "transaction")
}

/// The metrics, in the order of `splitbrain list metrics`.
pub const FIGURES: [Figure; 28] = [
    Figure {
        quantity: Quantity::Available,
        name: "available",
        unit: Unit::Share,
        takes: Takes::NodesAndClasses,
        needs: Needs::Cut,
        worse: Less,
        about: "share of operations that were served during faults; requires a partition",
        example: "available(n2,reads)>=99.9%",
    },
    Figure {
        quantity: Quantity::Failover,
        name: "failover",
        unit: Unit::Duration,
        takes: Takes::NodesAndClasses,
        needs: Needs::Cut,
        worse: Greater,
        about: "time from a partition, or a stop of the leader, until the majority responds steadily",
        example: "failover(writes)<5s",
    },
    Figure {
        quantity: Quantity::ReadsBack,
        name: "reads-back",
        unit: Unit::Duration,
        takes: Takes::Nodes(Class::Read),
        needs: Needs::Heal,
        worse: Greater,
        about: "time from the end of a fault until every node serves reads steadily",
        example: "reads-back<1s",
    },
    Figure {
        quantity: Quantity::WritesBack,
        name: "writes-back",
        unit: Unit::Duration,
        takes: Takes::Nodes(Class::Write),
        needs: Needs::Heal,
        worse: Greater,
        about: "time from the end of a fault until every node serves writes steadily",
        example: "writes-back<2s",
    },
    Figure {
        quantity: Quantity::Outage,
        name: "outage",
        unit: Unit::Duration,
        takes: Takes::NodesAndClasses,
        needs: Needs::Nothing,
        worse: Greater,
        about: "longest outage of a node that no partition isolates",
        example: "outage<500ms",
    },
    Figure {
        quantity: Quantity::Uptime,
        name: "uptime",
        unit: Unit::Share,
        takes: Takes::NodesAndClasses,
        needs: Needs::Nothing,
        worse: Less,
        about: "share of the run in which operations were served",
        example: "uptime(writes)>=99.5%",
    },
    Figure {
        quantity: Quantity::P50,
        name: "p50",
        unit: Unit::Duration,
        takes: Takes::NodesAndClasses,
        needs: Needs::Nothing,
        worse: Greater,
        about: "median latency, by default in the whole run",
        example: "p50(reads,after-recovery)<5ms",
    },
    Figure {
        quantity: Quantity::P95,
        name: "p95",
        unit: Unit::Duration,
        takes: Takes::NodesAndClasses,
        needs: Needs::Nothing,
        worse: Greater,
        about: "95th percentile latency, by default in the whole run",
        example: "p95(reads)<100ms",
    },
    Figure {
        quantity: Quantity::P99,
        name: "p99",
        unit: Unit::Duration,
        takes: Takes::NodesAndClasses,
        needs: Needs::Nothing,
        worse: Greater,
        about: "99th percentile latency, by default in the whole run",
        example: "p99(writes,before-faults)<50ms",
    },
    Figure {
        quantity: Quantity::Stale,
        name: "stale",
        unit: Unit::Share,
        takes: Takes::Nodes(Class::Read),
        needs: Needs::Linearizable,
        worse: Greater,
        about: "share of reads that returned an already overwritten value",
        example: "stale<1%",
    },
    Figure {
        quantity: Quantity::StaleBy,
        name: "stale-by",
        unit: Unit::Duration,
        takes: Takes::Nodes(Class::Read),
        needs: Needs::Linearizable,
        worse: Greater,
        about: "longest time by which a read was stale",
        example: "stale-by<500ms",
    },
    Figure {
        quantity: Quantity::VersionsBehind,
        name: "versions-behind",
        unit: Unit::Count,
        takes: Takes::Nodes(Class::Read),
        needs: Needs::Linearizable,
        worse: Greater,
        about: "writes that the stalest read missed",
        example: "versions-behind<=1",
    },
    Figure {
        quantity: Quantity::Agreed,
        name: "agreed",
        unit: Unit::Duration,
        takes: Takes::Nothing,
        needs: Needs::Convergent,
        worse: Greater,
        about: "longest time from a heal until the replicas agreed",
        example: "agreed<5s",
    },
    Figure {
        quantity: Quantity::Lost,
        name: "lost",
        unit: Unit::Count,
        takes: Takes::Nothing,
        needs: Needs::Convergent,
        worse: Greater,
        about: "acknowledged writes missing from the final reads",
        example: "lost=0",
    },
    Figure {
        quantity: Quantity::MadeUp,
        name: "made-up",
        unit: Unit::Count,
        takes: Takes::Nothing,
        needs: Needs::Convergent,
        worse: Greater,
        about: "values in the final reads that no client wrote",
        example: "made-up=0",
    },
    Figure {
        quantity: Quantity::Elections,
        name: "elections",
        unit: Unit::Count,
        takes: Takes::Nothing,
        needs: Needs::Nothing,
        worse: Greater,
        about: "times that a node became the leader, not counting the first leader",
        example: "elections<=1",
    },
    Figure {
        quantity: Quantity::MessagesPerOp,
        name: "messages-per-op",
        unit: Unit::Ratio,
        takes: Takes::Nothing,
        needs: Needs::Nothing,
        worse: Greater,
        about: "messages of a Maelstrom program per operation",
        example: "messages-per-op<30",
    },
    Figure {
        quantity: Quantity::PropagationP50,
        name: "propagation-p50",
        unit: Unit::Duration,
        takes: Takes::Nothing,
        needs: Needs::Convergent,
        worse: Greater,
        about: "median time until a broadcast or set element is visible on every node",
        example: "propagation-p50<400ms",
    },
    Figure {
        quantity: Quantity::PropagationMax,
        name: "propagation-max",
        unit: Unit::Duration,
        takes: Takes::Nothing,
        needs: Needs::Convergent,
        worse: Greater,
        about: "longest time until a broadcast or set element is visible on every node",
        example: "propagation-max<600ms",
    },
    Figure {
        quantity: Quantity::Outages,
        name: "outages",
        unit: Unit::Count,
        takes: Takes::NodesAndClasses,
        needs: Needs::Nothing,
        worse: Greater,
        about: "outages that did not overlap",
        example: "outages(untouched)<=3",
    },
    Figure {
        quantity: Quantity::Mttr,
        name: "mttr",
        unit: Unit::Duration,
        takes: Takes::NodesAndClasses,
        needs: Needs::Heal,
        worse: Greater,
        about: "mean time to recovery of the faults that caused an outage",
        example: "mttr<3s",
    },
    Figure {
        quantity: Quantity::Errors,
        name: "errors",
        unit: Unit::Share,
        takes: Takes::NodesAndClasses,
        needs: Needs::Nothing,
        worse: Greater,
        about: "share of operations that failed or timed out",
        example: "errors(untouched)<1%",
    },
    Figure {
        quantity: Quantity::Conflicts,
        name: "conflicts",
        unit: Unit::Share,
        takes: Takes::Nodes(Class::Write),
        needs: Needs::Nothing,
        worse: Greater,
        about: "share of writes that were aborted by a conflict or failed to compare-and-set",
        example: "conflicts<10%",
    },
    Figure {
        quantity: Quantity::Leader,
        name: "leader",
        unit: Unit::Count,
        takes: Takes::Nothing,
        needs: Needs::Nothing,
        worse: Greater,
        about: "who leads at the end: `leader=n1|n2`, `leader!=n1` or `leader=initial`",
        example: "leader=n1",
    },
    Figure {
        quantity: Quantity::LossWindow,
        name: "loss-window",
        unit: Unit::Duration,
        takes: Takes::Nothing,
        needs: Needs::Convergent,
        worse: Greater,
        about: "longest time from the oldest write that a fault lost to that fault or its last lost write",
        example: "loss-window<1s",
    },
    Figure {
        quantity: Quantity::EventDelay,
        name: "event-delay",
        unit: Unit::Duration,
        takes: Takes::Nodes(Class::Write),
        needs: Needs::Nothing,
        worse: Greater,
        about: "longest time from a write's acknowledgement until a watcher gets its event or an error",
        example: "event-delay<5s",
    },
    Figure {
        quantity: Quantity::Memory,
        name: "memory",
        unit: Unit::Bytes,
        takes: Takes::Nothing,
        needs: Needs::Nothing,
        worse: Greater,
        about: "peak memory of any node",
        example: "memory<200MB",
    },
    Figure {
        quantity: Quantity::Downtime,
        name: "downtime",
        unit: Unit::Duration,
        takes: Takes::NodesAndClasses,
        needs: Needs::Nothing,
        worse: Greater,
        about: "time in which no node served in the worst fault",
        example: "downtime(writes)<20s",
    },
];
