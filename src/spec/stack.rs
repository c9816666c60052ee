//! How the services of a sandboxed target fit together.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::ops;
use std::path::PathBuf;

use serde::{Deserialize, Serialize};
use splitbrain_checkers::history::Name;

/// Empty for a target without `services`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, rename_all = "kebab-case", deny_unknown_fields)]
pub(crate) struct Stack {
    /// By node.
    pub deployments: BTreeMap<Name, Deployment>,
    /// The Compose files that were read.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub compose_files: Vec<PathBuf>,
    /// Likely mistakes in the target file, and where the run differs from `docker compose up`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<String>,
}

/// A node's place among the others.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, rename_all = "kebab-case", deny_unknown_fields)]
pub(crate) struct Deployment {
    pub host_name: String,
    /// Its networks, with the names that it has on each. Nodes without a common network cannot reach
    /// each other.
    pub networks: BTreeMap<String, Vec<String>>,
    /// Names that only this node resolves, with the service that each stands for.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub links: BTreeMap<String, Name>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub extra_hosts: Vec<(String, IpAddr)>,
    /// By service.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub depends_on: BTreeMap<Name, Awaited>,
    /// It starts when the previous replica is ready.
    #[serde(skip_serializing_if = "ops::Not::not")]
    pub in_turn: bool,
    /// Nothing declares it a setup job, but exiting with 0 before the first fault makes it one.
    #[serde(skip_serializing_if = "ops::Not::not")]
    pub may_be_job: bool,
    /// Its restart policy applies while the cluster starts. A later exit is a crash.
    #[serde(skip_serializing_if = "ops::Not::not")]
    pub restarts_only_at_start: bool,
    /// TCP ports on the loopback interface of the user's command, and the node's ports that they lead to.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub published: BTreeMap<u16, u16>,
    /// In addition to the target's.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub sysctl: BTreeMap<String, String>,
}

/// The Compose label of a service whose exits are no crashes.
pub(crate) const MAY_EXIT_LABEL: &str = "splitbrain.may-exit";

/// The state that every replica of a dependency must reach.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Awaited {
    Started,
    /// For a setup job: it has exited with 0.
    Ready,
}

impl Stack {
    pub fn is_empty(&self) -> bool {
        self.deployments.is_empty()
    }
}

impl Deployment {
    pub fn shares_network_with(&self, other: &Deployment) -> bool {
        self.networks.keys().any(|network| other.networks.contains_key(network))
    }
}
