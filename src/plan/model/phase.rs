//! What happens in a run when, as the user asked for it: phases, and the faults in them.

use std::fmt;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use splitbrain_checkers::history::Name;

use crate::faults::partition::shape::Partition;
use crate::faults::{Choice, Options};
use crate::support::duration;

/// A stretch of the run.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub enum Phase {
    /// Clients run, no fault.
    Healthy {
        #[serde(with = "duration")]
        length: Duration,
    },
    /// Clients run, every fault at once. Healed when it ends.
    Faults {
        #[serde(default)]
        partitions: Vec<Partition>,
        /// For each partition the nodes that the seed drew; see [`Partition::draws`].
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        drawn: Vec<Vec<Name>>,
        /// What is done to nodes.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        nodes: Vec<NodeFault>,
        /// At least; [`Phase::longest`] at most, until enough operations can be judged.
        #[serde(with = "duration")]
        length: Duration,
        /// Plans without it end the cut after `length`.
        #[serde(default, with = "duration")]
        most: Duration,
    },
    /// No writes: every key is read at every node until all agree, or the limit passes.
    Settle {
        #[serde(with = "duration")]
        limit: Duration,
    },
}

impl Phase {
    /// How long it may take: longer than [`Phase::length`] only for a cut.
    pub fn longest(&self) -> Duration {
        match self {
            Phase::Faults { length, most, .. } => *length.max(most),
            _ => self.length(),
        }
    }

    /// How long it takes; a cut at least, a settle phase at most.
    pub fn length(&self) -> Duration {
        match self {
            Phase::Healthy { length } | Phase::Faults { length, .. } => *length,
            Phase::Settle { limit } => *limit,
        }
    }

    pub fn is_fault(&self) -> bool {
        matches!(self, Phase::Faults { .. })
    }

    pub fn is_settle(&self) -> bool {
        matches!(self, Phase::Settle { .. })
    }

    /// Every partition of the phase with the nodes that are drawn for it.
    pub fn cuts(&self) -> impl Iterator<Item = (&Partition, &[Name])> {
        let drawn: &[Vec<Name>] = match self {
            Phase::Faults { drawn, .. } => drawn,
            _ => &[],
        };
        let of = |position: usize| drawn.get(position).map_or(&[][..], Vec::as_slice);
        self.partitions().iter().enumerate().map(move |(at, partition)| (partition, of(at)))
    }

    /// What the phase does to nodes.
    pub fn node_faults(&self) -> &[NodeFault] {
        match self {
            Phase::Faults { nodes, .. } => nodes,
            _ => &[],
        }
    }

    /// Its faults in words: `isolate n1 and isolate n2`.
    pub fn faults_in_words(&self) -> String {
        let cuts = self.partitions().iter().map(Partition::to_string);
        let words: Vec<String> =
            cuts.chain(self.node_faults().iter().map(NodeFault::to_string)).collect();
        words.join(" and ")
    }

    /// The partitions of the phase; empty when it has none.
    pub fn partitions(&self) -> &[Partition] {
        match self {
            Phase::Faults { partitions, .. } => partitions,
            _ => &[],
        }
    }
}

/// A fault of nodes as the user asked for it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct NodeFault {
    /// Its name in [`FAULTS`](crate::faults::FAULTS).
    pub fault: String,
    pub nodes: Choice,
    /// What it is told beside the nodes.
    #[serde(default, skip_serializing_if = "Options::is_empty")]
    pub options: Options,
    /// All nodes in the order in which the seed drew them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub drawn: Vec<Name>,
    /// When it begins, from the phase's beginning.
    #[serde(default, with = "duration", skip_serializing_if = "Duration::is_zero")]
    pub from: Duration,
    /// Zero: until the phase ends.
    #[serde(default, with = "duration", skip_serializing_if = "Duration::is_zero")]
    pub lasts: Duration,
    /// How long after one node the next one is hit; zero: all at once.
    #[serde(default, with = "duration", skip_serializing_if = "Duration::is_zero")]
    pub rolling: Duration,
}

impl NodeFault {
    /// Which of its nodes are hit from when to when: all at once, or one after the other. Times are from
    /// the beginning of the phase, which lasts so long; those of `None` end with it.
    pub fn turns(&self, phase: Duration) -> Vec<(Duration, Option<Duration>)> {
        let turn = |number: usize| {
            let from = self.from + self.rolling * number as u32;
            let lengths = [self.lasts, self.rolling].into_iter().filter(|time| !time.is_zero());
            (from, lengths.min().map(|length| from + length).filter(|end| *end < phase))
        };
        let turns = match self.rolling.is_zero() {
            true => 1,
            false => self.nodes.pick(&self.drawn, self.drawn.first()).len(),
        };
        (0..turns).map(turn).collect()
    }
}

/// `kill the primary of that moment`, with what else was asked for.
impl fmt::Display for NodeFault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&crate::faults::label(&self.fault, &self.nodes.to_string(), &self.options))?;
        if !self.rolling.is_zero() {
            write!(f, " in turn, every {}", duration::format(self.rolling))?;
        }
        if !self.from.is_zero() {
            write!(f, " after {}", duration::format(self.from))?;
        }
        if !self.lasts.is_zero() {
            write!(f, " for {}", duration::format(self.lasts))?;
        }
        Ok(())
    }
}
