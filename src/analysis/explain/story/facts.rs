//! What a step states. Only `words` turns it into text.

use std::ops::Range;
use std::time::Duration;

use splitbrain_checkers::availability::Class;
use splitbrain_checkers::history::{Name, Operation, Time};
use splitbrain_store::exits::Exit;

use super::{Event, EventKind};
use crate::input::servers::Actor;

#[derive(Debug, Clone, PartialEq)]
pub enum Fact {
    Start {
        leaders: Vec<Name>,
    },
    Fault {
        /// Among the run's faults, in the order of their start.
        position: usize,
        /// Those just before it was commanded.
        leaders: Vec<Name>,
        /// The suspects that have no step.
        others: usize,
    },
    /// No fault affected the nodes of the event.
    NoFault,
    Heal {
        position: usize,
    },
    Exit(Exit),
    Election {
        node: Name,
        is_again: bool,
        /// The operations between the two samples that show it, the latest first.
        concurrent: Vec<Event>,
    },
    Demotion {
        node: Name,
    },
    /// What was completed between `since` and the event.
    Service {
        since: Time,
        groups: Vec<Completed>,
        /// Whether every client's requests are known to have gone to its own node.
        is_direct: bool,
    },
    Outage(Downtime),
    Operation {
        act: Act,
        remark: Option<Remark>,
    },
    /// The old and the new leader, each with a write that it acknowledged.
    SplitBrain {
        leaders: [Name; 2],
        writes: Box<[Operation; 2]>,
    },
    /// Another violation of a check, which preceded all faults.
    EarlyViolation {
        check: String,
        act: Option<Act>,
    },
    Stale {
        read: Act,
        missed: Box<Operation>,
        /// From the acknowledgement of the write to the invocation of the read.
        age: Option<Duration>,
        is_deposed: bool,
        fate: Option<Fate>,
    },
    Loss {
        write: Box<Operation>,
        /// A read that lacks it.
        read: Option<Box<Operation>>,
        /// The run's other lost writes.
        others: usize,
        /// The servers that acknowledged the lost writes. Empty unless all are known.
        servers: Vec<Name>,
    },
    Divergence {
        reads: Vec<Act>,
        sequel: Option<Sequel>,
    },
    /// The operation contradicts the earlier ones of the counterexample.
    Contradiction(Act),
    /// A crash, a logged error, a failure to recover or a failed command.
    Failure,
    /// A step of a crash state, which has the words of its check.
    CrashState(EventKind),
    End,
}

/// An operation, and who performed it.
#[derive(Debug, Clone, PartialEq)]
pub struct Act {
    pub operation: Box<Operation>,
    pub actor: Actor,
    /// Whether its response came after the violation. The step is then its invocation.
    pub is_pending: bool,
}

/// Why an operation has a step.
#[derive(Debug, Clone, PartialEq)]
pub enum Remark {
    /// It is the first of a series of writes that this node missed.
    FirstMissedBy(Name),
    /// Its node never served this class again.
    LastSuccess,
    /// Its server acknowledged this many writes while a partition kept it in a minority.
    InMinority { writes: usize },
}

/// What became of a write that a read missed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Fate {
    /// The last read of every replica returned the stale value.
    AtNoReplica,
    NeverRead,
}

/// What later reads show of replicas that differed.
#[derive(Debug, Clone, PartialEq)]
pub enum Sequel {
    Agreed {
        by: Time,
        is_after_write: bool,
    },
    /// The period up to their last reads in which each kept returning its value.
    Unchanged(Range<Time>),
}

/// The operations of the clients of these nodes.
#[derive(Debug, Clone, PartialEq)]
pub struct Completed {
    pub nodes: Vec<Name>,
    pub reads: usize,
    pub writes: usize,
}

/// An outage of the event's nodes.
#[derive(Debug, Clone, PartialEq)]
pub struct Downtime {
    /// Of each class, with whether it lasted until the end of the run.
    pub lengths: Vec<(Class, Duration, bool)>,
    pub extent: Extent,
    /// Its start, if that was well before the fault.
    pub since: Option<Time>,
    /// Whether the fault was on the leader, and no other node was seen to take over during it.
    pub lacks_failover: bool,
    /// As in [`Fact::Service`].
    pub is_direct: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Extent {
    AllNodes,
    SomeNodes,
    SomeRequests,
}

impl Fact {
    pub(super) fn kind(&self) -> EventKind {
        match self {
            Fact::Start { .. } => EventKind::Start,
            Fact::Fault { .. } | Fact::Exit(_) => EventKind::Fault,
            Fact::NoFault => EventKind::NoFault,
            Fact::Heal { .. } => EventKind::Heal,
            Fact::Election { .. } | Fact::Demotion { .. } => EventKind::Leader,
            Fact::Service { .. }
            | Fact::Outage(_)
            | Fact::Operation { .. }
            | Fact::SplitBrain { .. }
            | Fact::EarlyViolation { .. } => EventKind::Operations,
            Fact::Stale { .. }
            | Fact::Loss { .. }
            | Fact::Divergence { .. }
            | Fact::Contradiction(_)
            | Fact::Failure => EventKind::Violation,
            Fact::CrashState(kind) => *kind,
            Fact::End => EventKind::End,
        }
    }
}
