//! How the services of a sandboxed target fit together.

use std::collections::BTreeMap;
use std::net::{IpAddr, Ipv4Addr, SocketAddrV4};
use std::ops;
use std::path::PathBuf;

use serde::{Deserialize, Serialize};
use splitbrain_checkers::history::Name;

use crate::{NetworkSpec, RestartPolicy};

/// Empty for a target without `services`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, rename_all = "kebab-case", deny_unknown_fields)]
pub struct Stack {
    /// By node.
    pub deployments: BTreeMap<Name, Deployment>,
    /// Those of a Compose project, by their key in a deployment.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub networks: BTreeMap<String, NetworkSpec>,
    /// The `flags` of the first node, for `plan`. Its start command or its files contain them.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub flags: Vec<String>,
    /// The `stop-signal` of each node with a `start` command.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub stop_signals: BTreeMap<Name, String>,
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
pub struct Deployment {
    pub host_name: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub domain_name: Option<String>,
    /// Its name in Docker, which a reverse lookup returns.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub container_name: Option<String>,
    /// Its networks, with the names that it has on each. Nodes without a common network cannot reach
    /// each other.
    pub networks: BTreeMap<String, Vec<String>>,
    /// Its address on each network that declares a subnet. One of them is the node's `ip`.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub addresses: BTreeMap<String, Ipv4Addr>,
    /// With `addresses`: its address on all other networks.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub base_address: Option<Ipv4Addr>,
    /// Names that only this node resolves, with the service that each stands for.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub links: BTreeMap<String, Name>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub extra_hosts: Vec<(String, IpAddr)>,
    /// The names that `extra_hosts` maps to `host-gateway`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub gateway_names: Vec<String>,
    /// By service.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub depends_on: BTreeMap<Name, Awaited>,
    /// It starts when the previous replica is ready.
    #[serde(skip_serializing_if = "ops::Not::not")]
    pub in_turn: bool,
    /// Nothing declares it a setup job, but exiting with 0 before the first fault makes it one.
    #[serde(skip_serializing_if = "ops::Not::not")]
    pub may_be_job: bool,
    /// Its file says `restart: "no"`, which by convention marks a job.
    #[serde(skip_serializing_if = "ops::Not::not")]
    pub runs_once: bool,
    /// Of a Compose service. Plans of earlier releases lack it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub restart: Option<RestartPolicy>,
    /// Its restart policy covers a failing exit only while the cluster starts. A later one is a crash.
    #[serde(skip_serializing_if = "ops::Not::not")]
    pub restarts_only_at_start: bool,
    /// TCP ports on the loopback interface of the user's command, and the node's ports that they lead to.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub published: BTreeMap<u16, u16>,
    /// The same for loopback addresses other than `localhost`.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub published_at: BTreeMap<SocketAddrV4, u16>,
    /// In addition to the target's.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub sysctl: BTreeMap<String, String>,
}

/// The state that every replica of a dependency must reach.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Awaited {
    Started,
    /// For a setup job: it has exited with 0.
    Ready,
    /// As `Ready`, but a setup job only has to pass its health check.
    Healthy,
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
