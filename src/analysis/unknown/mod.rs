//! The causes of unknown results. Each has a [next step](Cause::next_step), so a message states only what was
//! observed.

mod advice;
mod changes;
pub(super) mod partitions;

use std::fmt;
use std::time::Duration;

use splitbrain_faults::Unverified;
use splitbrain_spec::RunSpec;
use splitbrain_store::Ending;
use splitbrain_support::error::UNWRITTEN_HISTORY;

/// Why a result is unknown, as far as that decides what to do next.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Cause {
    // The recording.
    Interrupted,
    /// The run has no recorded end.
    Unfinished,
    FailFast,
    HarnessError,
    FullDisk,
    LowMemory,
    DamagedRecording,

    // Faults.
    /// `None` if nothing specific was recorded.
    UnverifiedFault(Option<Unverified>),
    SkippedFault,
    SilentTrigger,
    SilentFileTrigger,
    OutsideData,
    NoCanaries,
    MissingVoters,
    MissingOperator,
    IdleManager,
    /// The same for Patroni in synchronous mode.
    NoSynchronousStandby,
    UnknownManager,
    Bypass,

    // The schedule.
    /// With the length that suffices.
    ShortPartition(Duration),
    /// With the time that a failover may take.
    PendingFailover(Duration),
    NoFailover,
    /// No partition isolated the leader, or none a follower.
    SparedRole,
    ShortBaseline,
    ShortFault,
    /// A healthy phase between two faults was too short.
    ShortRest,
    /// The healthy phase after the last fault was too short.
    ShortRecovery,
    StoredPlan,
    ShortSettle,
    FewOperations {
        found: usize,
        needed: usize,
    },
    /// The same before the first fault.
    FewBaselineOperations {
        found: usize,
        needed: usize,
    },
    NoFault,
    NoCapPartition,
    SparedLeader,
    NoMatchingRound,
    UntestedSchedule,

    // The clients.
    FailingRequests,
    UnservedAddress,
    RejectedWrites,
    UnseenWrites,
    NoContention,
    LargeObjects,
    MissingOperations,
    MovingClients,
    Timeouts,
    HighLoad,
    LoweredRate,
    SparseRequests,
    BusyHost,

    // The checks and limits.
    /// The workload lacks the check with this name.
    MissingCheck(&'static str),
    UndecidedModel,
    FailedInvariant,
    UnansweredDequeues,
    HiddenLoss,
    HiddenDivergence,
    /// The data has an anomaly that another check is about.
    Anomaly,
    NoReplicas,
    FailedFinalReads,
    UnobservedSide,
    UnobservedLeader,
    UnclearElection,
    EmptyScope,
    CoarsePolls,
    /// A refused transfer may be a conflict or an overdraft.
    Overdrafts,
    UnsteadyLatency,
    UnsampledMemory,

    // The nodes and the user's command.
    UnhealthyNode,
    DamagedNode,
    EarlyCommand,
    IdleCommand,
    UnfinishedCommand,
    SingleProcess,
}

impl Cause {
    /// For the message of an [`Ending::Fault`].
    pub fn of_early_end(message: &str) -> Cause {
        match message {
            Ending::UNRECOVERED | Ending::TWO_PRIMARIES | Ending::UNSTEADY => Cause::UnhealthyNode,
            Ending::FAILED_ROUND => Cause::FailFast,
            Ending::LOW_DISK => Cause::FullDisk,
            _ if message.starts_with(UNWRITTEN_HISTORY) => Cause::FullDisk,
            _ => Cause::HarnessError,
        }
    }

    pub fn doubt(self, message: impl Into<String>) -> Doubt {
        Doubt { cause: self, message: message.into() }
    }

    /// One line without a final period: an exact flag or edit if the plan allows one, and advice otherwise.
    pub fn next_step(&self, plan: Option<&RunSpec>) -> String {
        plan.and_then(|plan| changes::of(self, plan)).unwrap_or_else(|| advice::of(self).into())
    }
}

/// What leaves a result unknown.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Doubt {
    pub cause: Cause,
    pub message: String,
}

impl fmt::Display for Doubt {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.message)
    }
}

/// The causes for the fields of [`RunData`](crate::run_data::RunData) with these names, which are text.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Causes {
    pub incomplete: Option<Cause>,
    pub unverified: Vec<Cause>,
    pub verdict: Option<Cause>,
}

impl crate::run_data::RunData {
    pub(super) fn early_end(&self) -> Option<Doubt> {
        let cause = self.causes.incomplete.clone().unwrap_or(Cause::Unfinished);
        Some(cause.doubt(self.incomplete.as_ref()?))
    }

    pub(super) fn unverified_faults(&self) -> impl Iterator<Item = Doubt> {
        let causes = self.causes.unverified.iter().cloned();
        let causes = causes.chain(std::iter::repeat(Cause::UnverifiedFault(None)));
        causes.zip(&self.unverified).map(|(cause, message)| cause.doubt(message))
    }
}
