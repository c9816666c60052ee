//! The commands of a target that bootstrap its cluster and find its leader.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use splitbrain_checkers::history::Name;

/// Shell commands in which `{data}`, `{self}` and `{tools}` remain for the run.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, rename_all = "kebab-case", deny_unknown_fields)]
pub struct Hooks {
    /// Runs once, outside the nodes, before any of them starts.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub setup: Option<String>,
    /// By node. Runs on the node after its first start, until it succeeds.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub after_start: BTreeMap<Name, String>,
    /// By database node. If empty, the driver finds the leader.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub leader: BTreeMap<Name, LeaderProbe>,
}

/// Asks one node for the leader. On an existing cluster, `{ip}` and `{port}` remain for the run.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct LeaderProbe {
    pub command: String,
    /// The node leads if the output contains this. `None`: the output names the leader.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub contains: Option<String>,
}
