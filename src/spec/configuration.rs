//! The configuration of one node, which a `restart` with `set` replaces.

use serde::{Deserialize, Serialize};
use splitbrain_checkers::history::Name;

use super::Server;
use crate::faults::restart::Settings;

/// The recipe as rendered for one node and one choice of all settings.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct Configuration {
    pub node: Name,
    pub settings: Settings,
    pub server: Server,
}
