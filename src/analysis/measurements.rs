//! What a run measured besides its history, for limits and for the notes on its conditions.

use splitbrain_checkers::history::History;

use super::Messages;
use super::cap::Topology;
use crate::faults::NetworkRecord;
use crate::store::{LeaderSample, MESSAGES, RunFolder};
use crate::support::pulse::Overload;

/// Empty where a run did not record the source.
#[derive(Debug, Clone, Default, PartialEq)]
pub(crate) struct Measurements {
    pub leaders: Vec<LeaderSample>,
    /// Whether each node of a sharded cluster led its shard.
    pub shard_leaders: Vec<LeaderSample>,
    pub messages: Option<Messages>,
    pub network: Option<NetworkRecord>,
    pub overloads: Vec<Overload>,
}

impl Measurements {
    pub fn read(folder: &RunFolder, history: &History, topology: Topology) -> Measurements {
        Measurements {
            network: topology.network,
            leaders: topology.leaders,
            shard_leaders: topology.shard_leaders,
            overloads: topology.overloads,
            messages: folder.read_json(MESSAGES).ok().and_then(|it| Messages::of(it, history)),
        }
    }
}
