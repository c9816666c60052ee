//! Where a node's server is: brought up in the sandbox, or running already, and then how its
//! machine is reached.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::time::Duration;

use serde::{Deserialize, Serialize};

use crate::faults::Membership;
use crate::support::duration;

/// Where a node's server is.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub enum Site {
    /// The run starts it, in a network namespace of its own.
    Sandbox(Server),
    /// A process on this host that shares its addresses with other nodes.
    Local {
        /// `None`: whoever listens at the node's address.
        process: Option<u32>,
    },
    /// In the network namespace of this process.
    Namespace { process: u32 },
    /// In a container, which is a namespace with a name; the process is its first one.
    Docker {
        container: String,
        process: u32,
        /// Of its engine; `None`: where it usually is.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        socket: Option<PathBuf>,
    },
    /// On a host of its own.
    Ssh(SshHost),
}

impl Site {
    /// Whether the cluster runs already, or has a check that says when it works.
    pub fn tells_when_ready(&self) -> bool {
        !matches!(self, Site::Sandbox(Server { ready: None, .. }))
    }

    /// Whether the node is reached by ssh.
    pub(crate) fn is_remote(&self) -> bool {
        matches!(self, Site::Ssh(_))
    }

    /// The socket of its container engine, if the target names one.
    pub(crate) fn engine_socket(&self) -> Option<&Path> {
        match self {
            Site::Docker { socket, .. } => socket.as_deref(),
            _ => None,
        }
    }

    /// The process whose network namespace the node has, if it is on this host with one of its own.
    pub fn namespace_process(&self) -> Option<u32> {
        match self {
            Site::Namespace { process } | Site::Docker { process, .. } => Some(*process),
            Site::Sandbox(_) | Site::Local { .. } | Site::Ssh(_) => None,
        }
    }
}

/// How a server is started. Three placeholders are left for the run to fill: `{data}` (the
/// node's data folder), `{self}` (the splitbrain binary) and `{tools}` (what splitbrain installed).
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Server {
    /// Shell command that runs it in the foreground.
    pub start: String,
    /// Shell command that is run here, if this is the first node, before any is started again when all
    /// have ended.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub recover: Option<String>,
    /// What else runs at the node, started before the server, in this order.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub beside: Vec<Process>,
    /// Whether processes that end by themselves are started again; else that ends the run.
    #[serde(default, skip_serializing_if = "is_false")]
    pub restart: bool,
    /// Texts that no line of its logs should have.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub errors: Vec<String>,
    pub environment: BTreeMap<String, String>,
    /// Files written into the node's data folder before it starts: relative path to content.
    pub files: BTreeMap<String, String>,
    /// `None`: when clients have been answered.
    pub ready: Option<Ready>,
    /// How it leaves the cluster and joins it again, where a planned fault needs that.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub members: Option<Membership>,
}

/// A process beside a server.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Process {
    /// That of its log in the results.
    pub name: String,
    /// Shell command that runs it in the foreground.
    pub start: String,
}

/// Whether a field that few plans have can be left out.
#[expect(clippy::trivially_copy_pass_by_ref, reason = "serde gives a reference")]
pub fn is_false(value: &bool) -> bool {
    !value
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

/// When a node counts as ready. A ready check asks for the cluster's state, not for a port.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Ready {
    pub probe: ReadyProbe,
    /// Text that the answer has to contain; empty accepts any.
    pub contains: String,
    /// How long all of it may take.
    #[serde(with = "duration")]
    pub within: Duration,
}

/// How readiness is asked for, from outside the node.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ReadyProbe {
    /// GET of this URL, answered with status 200.
    Http(String),
    /// Shell command that exits with 0; what it prints is the answer.
    Command(String),
}
