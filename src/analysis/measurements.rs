//! What a run measured besides its history, and limits can refer to.

use splitbrain_checkers::history::History;

use super::Messages;
use crate::store::{LeaderSample, MESSAGES, RunFolder};

/// Empty where a run did not record the source, or the file cannot be read.
#[derive(Debug, Clone, Default, PartialEq)]
pub(crate) struct Measurements {
    pub leaders: Vec<LeaderSample>,
    pub messages: Option<Messages>,
}

impl Measurements {
    pub fn read(folder: &RunFolder, history: &History) -> Measurements {
        Measurements {
            leaders: folder.leaders().unwrap_or_default(),
            messages: folder.read_json(MESSAGES).ok().and_then(|it| Messages::of(it, history)),
        }
    }
}
