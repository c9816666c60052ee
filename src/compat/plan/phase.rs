//! What happens in a run when, as the user asked for it: phases, and the faults in them.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use splitbrain_checkers::history::Name;

use crate::faults::partition::shape::Partition;
use crate::faults::{Choice, FaultSpec, FaultTarget, Options, Timing};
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

    /// Its faults: first the partitions without timing or options, then the others.
    pub fn faults(&self) -> Vec<FaultSpec> {
        let Phase::Faults { partitions, drawn, nodes, .. } = self else { return Vec::new() };
        let plain = partitions.iter().enumerate().map(|(position, shape)| FaultSpec {
            drawn: drawn.get(position).cloned().unwrap_or_default(),
            ..FaultSpec::partition(shape.clone())
        });
        plain.chain(nodes.iter().map(FaultSpec::from)).collect()
    }

    /// Replaces the faults of a fault phase. Other phases stay as they are.
    pub fn set_faults(&mut self, faults: impl IntoIterator<Item = FaultSpec>) {
        let Phase::Faults { partitions, drawn, nodes, .. } = self else { return };
        (*partitions, *drawn, *nodes) = Default::default();
        for fault in faults {
            match fault.shape().filter(|_| is_plain_partition(&fault)) {
                Some(shape) => {
                    partitions.push(shape.clone());
                    drawn.push(fault.drawn);
                }
                None => nodes.push(fault.into()),
            }
        }
        if drawn.iter().all(Vec::is_empty) {
            drawn.clear();
        }
    }

    /// Its faults in words: `isolate n1 and isolate n2`.
    pub fn faults_in_words(&self) -> String {
        self.faults().iter().map(FaultSpec::to_string).collect::<Vec<_>>().join(" and ")
    }
}

/// The stored form of a [`FaultSpec`], except for partitions that last for the whole phase.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct NodeFault {
    /// Its name in [`KINDS`](crate::faults::KINDS).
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

// What a `NodeFault` has no field for is kept among its options, under these names.
const SHAPE: &str = "shape";
const WHEN: &str = "when";
const UNTIL: &str = "until";
const FIXED_ROLES: &str = "fixed-roles";

/// Whether it is stored in `partitions`, where every release can read it.
fn is_plain_partition(fault: &FaultSpec) -> bool {
    fault.shape().is_some() && fault.options.is_empty() && fault.timing == Timing::default()
}

impl From<&NodeFault> for FaultSpec {
    fn from(stored: &NodeFault) -> FaultSpec {
        let NodeFault { fault, nodes, mut options, drawn, from, lasts, rolling } = stored.clone();
        let target = options.take(SHAPE).map_or(FaultTarget::Nodes(nodes), FaultTarget::Links);
        let (when, until) = (options.take(WHEN), options.take(UNTIL));
        let fixed_roles = options.take(FIXED_ROLES).unwrap_or(false);
        let timing = Timing { from, lasts, rolling, when, until, fixed_roles };
        FaultSpec { fault, target, options, drawn, timing }
    }
}

impl From<FaultSpec> for NodeFault {
    fn from(spec: FaultSpec) -> NodeFault {
        let FaultSpec { fault, target, mut options, drawn, timing } = spec;
        let Timing { from, lasts, rolling, when, until, fixed_roles } = timing;
        when.iter().for_each(|trigger| options.put(WHEN, trigger));
        until.iter().for_each(|trigger| options.put(UNTIL, trigger));
        if fixed_roles {
            options.put(FIXED_ROLES, &true);
        }
        let nodes = match target {
            FaultTarget::Nodes(nodes) => nodes,
            FaultTarget::Links(shape) => {
                options.put(SHAPE, &shape);
                Choice::All
            }
        };
        NodeFault { fault, nodes, options, drawn, from, lasts, rolling }
    }
}
