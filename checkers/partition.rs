//! What was cut, when, and the proof that the cut was real.
//!
//! The nemesis fills this in from its commands, the rule counters and the probes; checkers only
//! read it. A partition without proof makes a run unknown, never a verdict.

use std::collections::BTreeSet;
use std::fmt;

use serde::{Deserialize, Serialize};

use crate::history::{Name, Time};

/// See [`Pulse::is_weak`].
const WEAK_BELOW_PERCENT: u64 = 90;
/// See [`Pulse::is_weak`].
const TAKEN_BELOW_PERCENT: u8 = 2;
/// See [`Pulse::is_busy`].
const BUSY_BELOW_PERCENT: u8 = 10;

/// A directed link between two nodes.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Link {
    pub from: Name,
    pub to: Name,
}

/// `n1 -> n2`.
impl std::fmt::Display for Link {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{} -> {}", self.from, self.to)
    }
}

/// One partition of a run, as it was measured.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Partition {
    /// As the workload has it, resolved: `isolate n1 (primary)`.
    pub name: String,
    /// Every link that was cut.
    pub cut: BTreeSet<Link>,
    /// Groups of nodes that could still reach each other in both directions (strongly connected
    /// components of the links that were left), largest first.
    pub components: Vec<Vec<Name>>,
    /// When the command to cut was given.
    pub commanded: Time,
    /// From when on nothing got through on any cut link: every rule was in place, and no probe
    /// arrived after that.
    pub began: Time,
    /// When the command to heal was given.
    pub heal_commanded: Time,
    /// When every cut link carried probes again; `None` if that was not seen.
    pub healed: Option<Time>,
    /// Packets that our rules dropped, per node that dropped them.
    pub dropped_packets: Vec<(Name, u64)>,
    /// Why the cut counts as real or does not.
    pub proof: Proof,
    /// How the machine let the harness run while the cut lasted; `None` if that was not measured.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pulse: Option<Pulse>,
}

/// How promptly a machine let the harness itself run: how often it wanted to be woken, every some
/// milliseconds, and how often it was before the next time was due.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Pulse {
    pub wanted: u64,
    pub kept: u64,
    /// Share of the processors' time that nobody wanted; `None` if the system does not say.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub idle_percent: Option<u8>,
}

impl Pulse {
    /// Whether servers and clients may have failed to answer for want of time alone: the harness,
    /// which has to wait for its turn like them, was woken late too often, or all processors were
    /// taken. A cluster that halts leaves them idle; one that is starved by others does not.
    pub fn is_weak(self) -> bool {
        self.kept * 100 < self.wanted * WEAK_BELOW_PERCENT || self.idle_below(TAKEN_BELOW_PERCENT)
    }

    /// Whether servers that answered in part may have lacked nothing but time: requests that pile up
    /// while a leader is elected are not made up for where little time is left.
    pub fn is_busy(self) -> bool {
        self.is_weak() || self.idle_below(BUSY_BELOW_PERCENT)
    }

    fn idle_below(self, percent: u8) -> bool {
        self.idle_percent.is_some_and(|idle| idle < percent)
    }
}

/// `81 of 800 timer wakeups were late and the CPUs were 3 % idle`.
impl fmt::Display for Pulse {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let late = self.wanted.saturating_sub(self.kept);
        let wakeups = format!("{late} of {} timer wakeups were late", self.wanted);
        match self.idle_percent {
            Some(idle) if late == 0 => write!(f, "the CPUs were {idle} % idle"),
            Some(idle) => write!(f, "{wakeups} and the CPUs were {idle} % idle"),
            None => f.write_str(&wakeups),
        }
    }
}

/// Whether a cut was real.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "proof", rename_all = "lowercase")]
pub enum Proof {
    /// Rule counters moved and no probe crossed a cut link while all others went on.
    Confirmed,
    /// Not so; the sentence says which link, and what was seen.
    Missing { reason: String },
}

impl Partition {
    /// The component that holds the node: its side of the cut.
    pub fn side(&self, node: &str) -> Option<usize> {
        self.components.iter().position(|component| component.iter().any(|name| &**name == node))
    }
}
