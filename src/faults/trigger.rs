//! Events that start or end a fault, and the record of whether they occurred.
//!
//! `when` is armed at `from`, and `until` at the injection. A fault on `one` or `follower` hits the node of
//! the event, if that has the role. A fault is skipped if it needs a leader and there is none, or if its
//! end comes before its start. A replay waits for the triggers again.
//!
//! In `when`, and for a fault on all nodes, `write-elsewhere` fires at a write on any follower.

use std::fmt;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use splitbrain_checkers::history::{Name, Time};
use splitbrain_injectors::disk::Breakpoint;
use splitbrain_support::{duration, text};

use super::{At, Call};

/// The value of `when` or `until`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Trigger {
    pub event: TriggerEvent,
    /// How long after the event the fault starts or ends.
    #[serde(default, with = "duration", skip_serializing_if = "Duration::is_zero")]
    pub plus: Duration,
    /// Whether a run may pass although this `when` never fired.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub optional: bool,
}

impl Trigger {
    pub fn new(event: TriggerEvent, plus: Duration) -> Trigger {
        Trigger { event, plus, optional: false }
    }
}

/// What a trigger waits for.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub enum TriggerEvent {
    /// A new log line contains the pattern, on this node or on any.
    Log {
        pattern: String,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        node: Option<Name>,
    },
    /// A node claims to lead that did not lead when the trigger was armed.
    NewLeader,
    /// A write that began after the trigger was armed is acknowledged at a node that the fault does not
    /// affect. For `when`, and for a fault on all nodes: at a node other than the leader.
    WriteElsewhere,
    /// Every fault of the phase that has an end of its own has ended. Only for `until`.
    OthersEnd,
    /// A node makes its `nth` such call on a file that matches the pattern.
    File {
        pattern: String,
        call: Call,
        at: At,
        /// From 1, counted per node since the trigger was armed.
        nth: u64,
        /// `None`: for `when` the nodes that the fault can select, for `until` all.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        node: Option<Name>,
    },
}

impl TriggerEvent {
    /// The only node that it watches, if it names one.
    pub fn node(&self) -> Option<&Name> {
        match self {
            TriggerEvent::Log { node, .. } | TriggerEvent::File { node, .. } => node.as_ref(),
            _ => None,
        }
    }

    /// The breakpoint of a `file` trigger.
    pub fn breakpoint(&self) -> Option<Breakpoint> {
        let TriggerEvent::File { pattern, call, at, nth, .. } = self else { return None };
        Some(Breakpoint { pattern: pattern.clone(), call: *call, at: *at, nth: *nth })
    }
}

/// `a new leader is elected, plus 1s`.
impl fmt::Display for Trigger {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.event {
            TriggerEvent::Log { pattern, node } => {
                write!(
                    f,
                    "{} logs \"{}\"",
                    node.as_deref().unwrap_or("a node"),
                    text::plain(pattern)
                )
            }
            TriggerEvent::File { pattern, call, at, nth, node } => {
                let (node, pattern) = (node.as_deref().unwrap_or("a node"), text::plain(pattern));
                let number = if *nth == 1 { String::new() } else { format!(" #{nth}") };
                write!(f, "{node} is just {at} {call}{number} of \"{pattern}\"")
            }
            TriggerEvent::NewLeader => f.write_str("a new leader is elected"),
            TriggerEvent::WriteElsewhere => f.write_str("another node acknowledges a write"),
            TriggerEvent::OthersEnd => f.write_str("the other faults end"),
        }?;
        match self.plus.is_zero() {
            true => Ok(()),
            false => write!(f, ", plus {}", duration::format(self.plus)),
        }
    }
}

/// Which end of a fault a trigger controls.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Edge {
    When,
    Until,
}

/// One trigger of a run: a line of `triggers.jsonl`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct TriggerRecord {
    /// Indices into the plan's phases, and into that phase's faults.
    pub phase: usize,
    pub fault: usize,
    pub edge: Edge,
    pub trigger: Trigger,
    pub armed: Time,
    /// `None` if the limit came first.
    pub fired: Option<Firing>,
}

/// The event that fired a trigger.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Firing {
    pub time: Time,
    /// The node that logged the line, leads now, acknowledged the write or made the call.
    pub node: Name,
    /// The path that matched a `file` trigger.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub file: Option<String>,
}
