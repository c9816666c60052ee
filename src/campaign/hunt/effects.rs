//! What faults do to a system, and the properties by which the `deck` pairs them.

use Effect::{
    ClockSkew, Crash, Delay, Handover, Isolation, LateMessages, LostResponses, Maintenance,
    Membership, PacketLoss, Pause, PowerLoss, Pressure, SlowSync, Stall, Truncation, WriteError,
};

/// Every variant of a fault has one.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Effect {
    /// A node keeps running, but others cannot reach it.
    Isolation,
    Pause,
    /// Interruptions that are long enough for timeouts, but too short for a failover.
    Stall,
    Crash,
    PowerLoss,
    /// Short enough that operations still succeed.
    Delay,
    /// Delayed for so long that they arrive after a change of leader.
    LateMessages,
    SlowSync,
    PacketLoss,
    /// Requests are executed, but their clients do not learn that.
    LostResponses,
    ClockSkew,
    WriteError,
    Truncation,
    Membership,
    /// A planned change of leader.
    Handover,
    /// Every other admin operation.
    Maintenance,
    /// A shortage of CPU time or memory, or failing name resolution.
    Pressure,
}

/// The effects that have a property.
pub type Property = &'static [Effect];

/// Discards a node's volatile state.
pub const ENDS_PROCESS: Property = &[Crash, PowerLoss];
/// Takes a node out of service until the heal.
pub const OUTAGE: Property = &[Isolation, Pause, Crash, PowerLoss];
/// Degrades a node that stays in service.
pub const DEGRADES: Property = &[
    Stall,
    Delay,
    LateMessages,
    SlowSync,
    PacketLoss,
    LostResponses,
    ClockSkew,
    WriteError,
    Pressure,
];
/// Replaces a leader that keeps running.
pub const DEPOSES: Property = &[Isolation, Handover];
/// Makes a node misjudge how much time has passed.
pub const DISTORTS_TIME: Property = &[ClockSkew, Pause];
/// Makes requests time out although they may take effect.
pub const CAUSES_RETRIES: Property = &[Stall, PacketLoss, LostResponses];
/// Lets a node miss updates, and drops those that are sent to it.
pub const LEAVES_BEHIND: Property = &[Isolation, Crash];
/// Changes stored state other than by appending to it. Only a restart reads that state.
pub const REWRITES_STATE: Property = &[Isolation, Membership, Maintenance];
/// Changes the cluster through its own interface.
pub const ADMINISTERS: Property = &[Membership, Handover, Maintenance];
/// May leave files on which a correct node refuses to start.
pub const DAMAGES_FILES: Property = &[WriteError, Truncation];

impl Effect {
    pub fn is(self, property: Property) -> bool {
        property.contains(&self)
    }
}
