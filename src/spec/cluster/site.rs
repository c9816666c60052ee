//! Where a node's server runs: in the sandbox, or on a machine of an existing cluster.

use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};
use splitbrain_faults::format::is_default;

use crate::{ApiServerSite, ContainerSpec, PodSite, ServerSpec};

/// Where a node's server is.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
#[allow(clippy::large_enum_variant, reason = "a run has few nodes")]
pub enum Site {
    /// The run starts it, in a network namespace of its own.
    Sandbox(ServerSpec),
    /// A process on this host that shares its addresses with other nodes.
    Local {
        /// `None`: the process that listens on the node's address.
        process: Option<u32>,
    },
    /// In the network namespace of this process.
    Namespace { process: u32 },
    /// In a container, which is a namespace with a name; the process is its first one.
    Docker {
        container: String,
        process: u32,
        /// The socket of its engine. `None`: the default.
        #[serde(default, skip_serializing_if = "is_default")]
        socket: Option<PathBuf>,
    },
    /// On a host of its own.
    Ssh(SshHost),
    /// In a Kubernetes pod.
    Pod(PodSite),
    /// The API server of the pods. It has no agent, so its partitions are enforced in the pods.
    ApiServer(ApiServerSite),
}

impl Site {
    /// Whether it belongs to an existing cluster, or has a readiness probe.
    pub fn tells_when_ready(&self) -> bool {
        !matches!(self, Site::Sandbox(ServerSpec { ready: None, .. }))
    }

    /// Its container, if it runs an image in the sandbox.
    pub fn container(&self) -> Option<&ContainerSpec> {
        match self {
            Site::Sandbox(server) => server.container.as_ref(),
            _ => None,
        }
    }

    /// Whether it is the container of an engine that has this name.
    pub fn is_container(&self, name: &str) -> bool {
        matches!(self, Site::Docker { container, .. } if container == name)
    }

    /// Whether it is a container of an engine or a pod. Both have logs, restart without systemd, and may change
    /// their address.
    pub fn is_containerized(&self) -> bool {
        matches!(self, Site::Docker { .. } | Site::Pod(_))
    }

    pub fn pod(&self) -> Option<&PodSite> {
        match self {
            Site::Pod(pod) => Some(pod),
            _ => None,
        }
    }

    /// Whether the node is reached by ssh.
    pub fn is_remote(&self) -> bool {
        matches!(self, Site::Ssh(_))
    }

    /// The socket of its container engine, if the target names one.
    pub fn engine_socket(&self) -> Option<&Path> {
        match self {
            Site::Docker { socket, .. } => socket.as_deref(),
            _ => None,
        }
    }

    /// The process whose network namespace the node has, if it is on this host with one of its own.
    pub fn namespace_process(&self) -> Option<u32> {
        match self {
            Site::Namespace { process } | Site::Docker { process, .. } => Some(*process),
            Site::Sandbox(_)
            | Site::Local { .. }
            | Site::Ssh(_)
            | Site::Pod(_)
            | Site::ApiServer(_) => None,
        }
    }
}

/// A host and how to log in there. What is absent is up to the user's ssh configuration.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub struct SshHost {
    /// A name of the ssh configuration, a host name or an address.
    pub host: String,
    pub user: Option<String>,
    pub port: Option<u16>,
    /// File with the private key.
    pub key: Option<PathBuf>,
    /// Hosts to go through, as `ssh -J` takes them: `[USER@]HOST[:PORT],...`.
    pub jump: Option<String>,
    /// File with the keys of known hosts, instead of the user's.
    pub known_hosts: Option<PathBuf>,
    /// Whether root's rights are got by `sudo -n`; else the user has them.
    pub sudo: bool,
}

/// Where the clients of a node run.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Clients {
    /// In the node's network namespace: cut off exactly when the node is.
    Beside,
    /// Where the controller runs: they reach every node throughout.
    Outside,
}
