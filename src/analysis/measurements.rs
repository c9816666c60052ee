//! What a run measured besides its history, for limits and for the notes on its conditions.

use splitbrain_checkers::history::History;

use super::Messages;
use crate::faults::NetworkRecord;
use crate::store::{LeaderSample, MESSAGES, NETWORK, RunFolder};

/// Empty where a run did not record the source, or the file cannot be read.
#[derive(Debug, Clone, Default, PartialEq)]
pub(crate) struct Measurements {
    pub leaders: Vec<LeaderSample>,
    pub messages: Option<Messages>,
    pub network: Option<NetworkRecord>,
}

impl Measurements {
    pub fn read(folder: &RunFolder, history: &History) -> Measurements {
        Measurements {
            network: folder.read_json(NETWORK).ok(),
            leaders: folder.leaders().unwrap_or_default(),
            messages: folder.read_json(MESSAGES).ok().and_then(|it| Messages::of(it, history)),
        }
    }
}
