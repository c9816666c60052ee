//! What a run measured besides its history, for limits and for the notes on its conditions.

use splitbrain_checkers::history::History;
use splitbrain_faults::NetworkRecord;
use splitbrain_store::{MESSAGES, RunFolder};
use splitbrain_support::pulse::Overload;

use super::limits::NodeMemory;
use crate::input::message_counts::Messages;
use crate::input::topology::Topology;

/// Empty where a run did not record the source.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Measurements {
    /// The history of the client at the application's address.
    pub application: History,
    pub messages: Option<Messages>,
    pub network: Option<NetworkRecord>,
    pub overloads: Vec<Overload>,
    pub memory: NodeMemory,
}

impl Measurements {
    pub fn read(folder: &RunFolder, history: &History, topology: Topology) -> Measurements {
        Measurements {
            application: topology.application,
            network: topology.network,
            overloads: topology.overloads,
            memory: NodeMemory::read(folder),
            messages: folder.read_json(MESSAGES).ok().and_then(|it| Messages::of(it, history)),
        }
    }
}
