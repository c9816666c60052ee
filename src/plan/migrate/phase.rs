//! The phases of format 1. Partitions without options or timing are stored apart from all other faults.

use std::time::Duration;

use serde::Deserialize;
use splitbrain_checkers::history::Name;
use splitbrain_faults::{Choice, FaultSpec, FaultTarget, Options, Timing};
use splitbrain_spec::{Partition, PhaseSpec, is_plain_partition};
use splitbrain_support::duration;

#[derive(Deserialize)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub(super) enum Phase {
    Healthy {
        #[serde(with = "duration")]
        length: Duration,
    },
    Faults {
        #[serde(default)]
        partitions: Vec<Partition>,
        /// The nodes that the seed drew for each partition.
        #[serde(default)]
        drawn: Vec<Vec<Name>>,
        #[serde(default)]
        nodes: Vec<NodeFault>,
        #[serde(with = "duration")]
        length: Duration,
        /// Plans without it heal after `length`.
        #[serde(default, with = "duration")]
        most: Duration,
    },
    Settle {
        #[serde(with = "duration")]
        limit: Duration,
    },
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct NodeFault {
    fault: String,
    nodes: Choice,
    /// Also holds the shape of a partition, the triggers and two flags.
    #[serde(default)]
    options: Options,
    #[serde(default)]
    drawn: Vec<Name>,
    #[serde(default, with = "duration")]
    from: Duration,
    #[serde(default, with = "duration")]
    lasts: Duration,
    #[serde(default, with = "duration")]
    rolling: Duration,
}

impl Phase {
    pub fn migrate(self) -> PhaseSpec {
        match self {
            Phase::Healthy { length } => PhaseSpec::healthy(length),
            Phase::Faults { partitions, drawn, nodes, length, most } => {
                let mut drawn = drawn.into_iter();
                let plain = partitions.into_iter().map(|shape| {
                    FaultSpec::partition(shape).with_drawn(drawn.next().unwrap_or_default())
                });
                let faults = plain.chain(nodes.into_iter().map(NodeFault::migrate)).collect();
                PhaseSpec::Faults { faults, length, most, rate: None, is_random: false }
            }
            Phase::Settle { limit } => PhaseSpec::Settle { limit },
        }
    }
}

impl NodeFault {
    fn migrate(self) -> FaultSpec {
        let NodeFault { fault, nodes, mut options, drawn, from, lasts, rolling } = self;
        let target = options.take("shape").map_or(FaultTarget::Nodes(nodes), FaultTarget::Links);
        let (when, until) = (options.take("when"), options.take("until"));
        let fixed_roles = options.take("fixed-roles").unwrap_or(false);
        let timing = Timing { from, lasts, rolling, when, until, fixed_roles };
        let is_partition = matches!(target, FaultTarget::Links(_));
        let both_ways = is_partition && options.take("both-ways") == Some(true);
        FaultSpec { fault, target, options, drawn, timing, both_ways }
    }
}

/// The list of a stored phase that holds the fault at `position`, and the fault's position in it.
pub(crate) fn fault_path(phase: &PhaseSpec, position: usize) -> (&'static str, usize) {
    let partitions = phase.faults().iter().take_while(|it| is_plain_partition(it)).count();
    match position.checked_sub(partitions) {
        Some(position) => ("nodes", position),
        None => ("partitions", position),
    }
}
