//! The supervisors and failover managers of an existing cluster, and the consent that they require.

use std::ops::Not;

use serde::{Deserialize, Serialize};

use crate::{RunSpec, TargetSpec};

/// A local process that is tied to one node's server, and is partitioned with it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Daemon {
    pub program: String,
    pub process: u32,
    /// In clock ticks since boot. It distinguishes the daemon from a later process with the same ID.
    pub started: u64,
    /// Its descendants, without the server's.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub workers: Vec<u32>,
    /// The TCP ports on which it listens, by which it is found after a restart.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub ports: Vec<u16>,
    /// It takes part in failovers. Otherwise it only supervises the server.
    #[serde(default, skip_serializing_if = "Not::not")]
    pub is_manager: bool,
}

impl Daemon {
    /// `pg_autoctl (processes 99 102 103)`.
    pub fn describe(&self) -> String {
        let noun = if self.workers.is_empty() { "process" } else { "processes" };
        let workers = String::from_iter(self.workers.iter().map(|id| format!(" {id}")));
        format!("{} ({noun} {}{workers})", self.program, self.process)
    }
}

impl TargetSpec {
    /// What should replace an isolated leader. Empty if nothing is known to, or the user states that nothing does.
    pub fn managers(&self) -> &[String] {
        if self.traits.failover == Some(false) { &[] } else { &self.survey.managers }
    }

    /// Whether it is an existing cluster that has each key on one of several nodes.
    pub fn has_shards_without_replicas(&self) -> bool {
        let (nodes, survey) = (self.nodes.database().len(), &self.survey);
        let has_only_primaries = survey.health.primaries().len() == nodes
            && survey.missing.is_empty()
            && survey.doubt().is_none();
        self.is_attached()
            && nodes > 1
            && (self.has_driver("memcached") || self.has_driver("redis") && has_only_primaries)
    }
}

impl RunSpec {
    /// The manager with which its faults can leave two primaries.
    pub fn two_primaries_risk(&self) -> Option<&str> {
        self.workload.faults().next().and(self.target.survey.unfenced_manager.as_deref())
    }
}
