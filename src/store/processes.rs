//! `processes.jsonl`: the starts and exits of servers, and the faults around them.

use std::collections::BTreeMap;
use std::ops::Range;

use nix::sys::signal::Signal;
use serde::{Deserialize, Serialize};
use splitbrain_checkers::history::{Name, Time};
use splitbrain_checkers::partition::Pulse;
use splitbrain_faults::Options;
use splitbrain_spec::{NodeRole, RestartPolicy};

use super::exits::Reason;

/// The time of each node's last successful response to a client.
pub type Responses = BTreeMap<Name, Time>;

/// One line of the file.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Fact {
    pub time: Time,
    pub event: Event,
    pub responses: Responses,
}

/// Faults are numbered from 0 in the order of their injection. `End` counts the lines before it.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Event {
    Policy {
        node: Name,
        policy: Policy,
    },
    Running {
        node: Name,
        is_running: bool,
    },
    ClusterReady,
    /// The state in which earlier rounds have left the node. `excuses` are those that never end.
    Inherited {
        node: Name,
        has_finished: bool,
        damage: Option<Reason>,
        excuses: Vec<Reason>,
    },
    Injecting {
        fault: Fault,
        cluster: Vec<Name>,
    },
    Healing(usize),
    Healed(usize),
    Joining {
        node: Name,
        is_joining: bool,
    },
    Exited(Observed),
    RestartedByUser(Name),
    HarnessFailed,
    End(usize),
}

/// The fields of a service's [`Deployment`](splitbrain_spec::Deployment) that concern its exits.
#[derive(Debug, Clone, Copy, Default, Serialize, Deserialize)]
pub struct Policy {
    /// `None` for a node that is neither a service nor a container.
    pub role: Option<NodeRole>,
    pub restart: Option<RestartPolicy>,
    pub may_be_job: bool,
    pub restarts_only_at_start: bool,
}

#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Fault {
    pub kind: String,
    pub options: Options,
    pub nodes: Vec<Name>,
}

/// An exit that splitbrain did not command, or a restart that failed.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Observed {
    pub node: Name,
    /// The name under `beside`; `None` for the server.
    pub process: Option<String>,
    pub status: ExitStatus,
    pub oom: Option<Oom>,
    pub requester: Option<Requester>,
    /// It has `restart: true` or a restart policy.
    pub restarts: bool,
    /// Other processes of its group still run.
    pub left_children: bool,
    /// It has a liveness probe, and a fault had just paused it.
    pub missed_probes: bool,
    /// The bytes of its log that this process wrote.
    pub log: Range<u64>,
}

/// An exit status, or what was seen instead of one.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ExitStatus {
    Code(i32),
    Signal(i32),
    Unknown,
    PodDeleted,
    NoListener,
    Replaced { old: u32, new: u32 },
    // The same between two faults, which therefore do not explain it.
    Restarted { old: u32, new: u32 },
    NotReady { detail: String, pulse: Option<Pulse> },
}

/// Whose memory had run out when the OOM killer was active.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Oom {
    OwnLimit,
    Host,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Requester {
    /// A user or an operator, through the engine or the API server.
    User,
    LivenessProbe,
    /// Patroni, which restarts its server to demote it.
    Manager,
}

impl Observed {
    pub fn new(node: Name, status: ExitStatus) -> Self {
        let (process, oom, requester, log) = Default::default();
        let (restarts, left_children, missed_probes) = Default::default();
        Self { node, process, status, oom, requester, restarts, left_children, missed_probes, log }
    }
}

impl ExitStatus {
    /// `exit code 2`, `signal SIGABRT`.
    pub fn describe(&self) -> String {
        match self {
            Self::Code(code) => format!("exit code {code}"),
            Self::Signal(number) => match Signal::try_from(*number) {
                Ok(name) => format!("signal {name}"),
                Err(_) => format!("signal {number}"),
            },
            Self::Unknown => "no exit code".into(),
            Self::PodDeleted => "its pod was deleted".into(),
            Self::NoListener => "no process listens at its address".into(),
            Self::Replaced { old, new } | Self::Restarted { old, new } => {
                format!("process {old} was replaced by {new}")
            }
            Self::NotReady { detail, .. } => detail.clone(),
        }
    }
}
