//! `recovery.json`: the outages that outlasted the deadline after the last heal.

use std::fmt;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use splitbrain_checkers::availability::{Answered, Class};
use splitbrain_checkers::history::{Name, Time};
use splitbrain_checkers::partition::Pulse;

/// The content of the file. A run in which every node recovered has none.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Recovery {
    /// The last heal; 0 in a run without faults.
    pub healed: Time,
    /// When the probes stopped.
    pub ended: Time,
    /// For how long a failure had to last. Runs that older versions stored lack it.
    #[serde(default)]
    pub deadline: Option<Duration>,
    /// The load on the machine from the first failure after the heal until `ended`.
    pub pulse: Pulse,
    /// Whether a node kept serving requests meanwhile. Runs that older versions stored lack it.
    pub peers_served: Option<bool>,
    /// Whether all the outages ended after the deadline, once a new client sent requests.
    pub new_client_was_served: bool,
    /// Of the nodes with an outage.
    #[serde(default)]
    pub crash_loops: Vec<CrashLoop>,
    pub outages: Vec<Outage>,
    /// Looked for only if there is no outage.
    #[serde(default)]
    pub stalls: Vec<Stall>,
    #[serde(default)]
    pub degraded: Vec<Degraded>,
}

/// A node that kept exiting with a failure after the last heal.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CrashLoop {
    pub node: Name,
    pub exits: usize,
    /// Of the last exit: `exit code 1`.
    pub status: String,
}

/// The reads or writes of a node that stayed below their healthy success rate under the workload's load.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Degraded {
    pub node: Name,
    pub class: Class,
    /// Before the first fault.
    pub healthy: Answered,
    /// The latest operations.
    pub served: Answered,
    /// The last error.
    pub error: String,
}

/// A part of the service that failed from `since` until the deadline, while every node served.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Stall {
    pub subject: Stalled,
    pub since: Time,
    pub failures: usize,
    /// The last error.
    pub error: String,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Stalled {
    /// No node accepts a write to this key. In SQL, the transaction of this name.
    Key(Name),
    /// No node serves a read of this key.
    Read(Name),
    /// No node accepts this kind of write, such as `cas`.
    Operation(Name),
    /// A subscription at this node delivers nothing.
    Subscription(Name),
}

/// A service that a node provided before the faults, and not since `last_served`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Outage {
    pub node: Name,
    pub service: Service,
    pub last_served: Time,
    /// The first failure after both `last_served` and the last heal.
    pub since: Time,
    /// For how long requests were sent since then. A pause of the clients does not count.
    pub asked: Duration,
    pub failures: usize,
    /// The most common error.
    pub error: String,
    pub extent: Extent,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Service {
    Reads,
    Writes,
    ReplicaReads,
    /// The recipe's `ready` probe.
    Ready,
    /// The first response after a restart, to a read or to that probe.
    Restart,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Extent {
    /// No node provides the service.
    Cluster,
    /// Another node provides it.
    Node,
    /// Another node provides it, and this one refuses as a follower. No node did so before the faults.
    Refusal,
}

impl Recovery {
    /// The host's load, if that can explain the failures. It explains neither a crash loop, nor an outage
    /// while other requests were served on the same CPUs.
    pub fn overload(&self) -> Option<Pulse> {
        let has_peer = |it: &Outage| it.service.is_request() && it.extent != Extent::Cluster;
        let peers_served = self.peers_served.unwrap_or_else(|| self.outages.iter().any(has_peer));
        (self.pulse.is_weak() && !peers_served && self.crash_loops.is_empty()).then_some(self.pulse)
    }
}

impl Service {
    /// Whether its probe is a request through the driver.
    pub fn is_request(self) -> bool {
        !matches!(self, Service::Ready | Service::Restart)
    }

    /// Whether the workload's clients use it.
    pub fn is_of_clients(self) -> bool {
        matches!(self, Service::Reads | Service::Writes)
    }
}

/// In the plural: `reads`, `ready probes`.
impl fmt::Display for Service {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Service::Reads => "reads",
            Service::Writes => "writes",
            Service::ReplicaReads => "replica reads",
            Service::Ready | Service::Restart => "ready probes",
        })
    }
}
