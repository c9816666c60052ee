//! The released phase. Partitions without options or timing are stored apart from all other faults.

use std::time::Duration;

use serde::{Deserialize, Serialize, Serializer};
use splitbrain_checkers::history::Name;
use splitbrain_faults::kinds::partition::shape::Partition;
use splitbrain_faults::{Choice, FaultSpec, FaultTarget, Options, Timing};
use splitbrain_support::duration;

use crate::{PhaseSpec, is_plain_partition};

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
    /// Its length if it is extended as far as allowed.
    pub fn longest(&self) -> Duration {
        PhaseSpec::from(self).longest()
    }

    /// Its length: the minimum of a fault phase, and the maximum of a settle phase.
    pub fn length(&self) -> Duration {
        PhaseSpec::from(self).length()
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
        let plain = partitions.iter().enumerate().map(|(position, shape)| {
            FaultSpec::partition(shape.clone())
                .with_drawn(drawn.get(position).cloned().unwrap_or_default())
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
}

impl From<&Phase> for PhaseSpec {
    fn from(phase: &Phase) -> PhaseSpec {
        match *phase {
            Phase::Healthy { length } => PhaseSpec::healthy(length),
            Phase::Faults { length, most, .. } => PhaseSpec::Faults {
                faults: phase.faults(),
                length,
                most,
                rate: None,
                is_random: false,
            },
            Phase::Settle { limit } => PhaseSpec::Settle { limit },
        }
    }
}

/// Without `rate` and `is_random`, which a plan stores among its extras.
impl From<&PhaseSpec> for Phase {
    fn from(spec: &PhaseSpec) -> Phase {
        match spec.clone() {
            PhaseSpec::Healthy { length, .. } => Phase::Healthy { length },
            PhaseSpec::Faults { faults, length, most, .. } => {
                let (partitions, drawn, nodes) = Default::default();
                let mut phase = Phase::Faults { partitions, drawn, nodes, length, most };
                phase.set_faults(faults);
                phase
            }
            PhaseSpec::Settle { limit } => Phase::Settle { limit },
        }
    }
}

/// In its stored form.
impl Serialize for PhaseSpec {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        Phase::from(self).serialize(serializer)
    }
}

pub fn to_specs(phases: &[Phase]) -> Vec<PhaseSpec> {
    phases.iter().map(PhaseSpec::from).collect()
}

pub fn to_phases(specs: &[PhaseSpec]) -> Vec<Phase> {
    specs.iter().map(Phase::from).collect()
}

/// The stored form of a [`FaultSpec`], except for partitions that last for the whole phase.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct NodeFault {
    /// Its name in [`KINDS`](splitbrain_faults::KINDS).
    pub fault: String,
    pub nodes: Choice,
    /// What it is told beside the nodes.
    #[serde(default, skip_serializing_if = "splitbrain_faults::format::is_default")]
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
const BOTH_WAYS: &str = "both-ways";

impl From<&NodeFault> for FaultSpec {
    fn from(stored: &NodeFault) -> FaultSpec {
        let NodeFault { fault, nodes, mut options, drawn, from, lasts, rolling } = stored.clone();
        let target = options.take(SHAPE).map_or(FaultTarget::Nodes(nodes), FaultTarget::Links);
        let (when, until) = (options.take(WHEN), options.take(UNTIL));
        let mut timing = Timing { from, lasts, rolling, when, until, ..Timing::default() };
        timing.fixed_roles = options.take(FIXED_ROLES).unwrap_or(false);
        let is_partition = matches!(target, FaultTarget::Links(_));
        let mut spec = FaultSpec::on_nodes(&fault, Choice::All).with_target(target);
        spec.both_ways = is_partition && options.take(BOTH_WAYS) == Some(true);
        spec.options = options;
        spec.with_drawn(drawn).with_timing(timing)
    }
}

impl From<FaultSpec> for NodeFault {
    fn from(spec: FaultSpec) -> NodeFault {
        let FaultSpec { fault, target, mut options, drawn, timing, both_ways, .. } = spec;
        let Timing { from, lasts, rolling, when, until, fixed_roles, .. } = timing;
        when.iter().for_each(|trigger| options.put(WHEN, trigger));
        until.iter().for_each(|trigger| options.put(UNTIL, trigger));
        if fixed_roles {
            options.put(FIXED_ROLES, &true);
        }
        if both_ways {
            options.put(BOTH_WAYS, &true);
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
