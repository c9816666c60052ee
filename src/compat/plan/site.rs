//! The released types that say where a node is and how its server starts.

use std::collections::BTreeMap;
use std::path::PathBuf;

use serde::{Deserialize, Serialize, Serializer};
use splitbrain_checkers::history::Name;

use super::model::is_default;
use crate::faults::Membership;
use crate::faults::restart::Settings;
use crate::spec::{self, ContainerSpec, Process, Ready, ServerSpec, SshHost};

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
    /// Whether it belongs to an existing cluster, or has a readiness probe.
    pub fn tells_when_ready(&self) -> bool {
        spec::Site::from(self).tells_when_ready()
    }

    /// The process whose network namespace the node has, if it is on this host with one of its own.
    pub fn namespace_process(&self) -> Option<u32> {
        spec::Site::from(self).namespace_process()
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
    #[serde(default, skip_serializing_if = "is_default")]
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

/// The recipe as rendered for one node and one choice of all settings.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct Configuration {
    pub node: Name,
    pub settings: Settings,
    pub server: Server,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    container: Option<ContainerSpec>,
}

impl From<&Site> for spec::Site {
    fn from(site: &Site) -> spec::Site {
        match site.clone() {
            Site::Sandbox(server) => spec::Site::Sandbox((&server).into()),
            Site::Local { process } => spec::Site::Local { process },
            Site::Namespace { process } => spec::Site::Namespace { process },
            Site::Docker { container, process, socket } => {
                spec::Site::Docker { container, process, socket }
            }
            Site::Ssh(host) => spec::Site::Ssh(host),
        }
    }
}

impl From<&spec::Site> for Site {
    fn from(site: &spec::Site) -> Site {
        match site.clone() {
            spec::Site::Sandbox(server) => Site::Sandbox((&server).into()),
            spec::Site::Local { process } => Site::Local { process },
            spec::Site::Namespace { process } => Site::Namespace { process },
            spec::Site::Docker { container, process, socket } => {
                Site::Docker { container, process, socket }
            }
            spec::Site::Ssh(host) => Site::Ssh(host),
            // The plan's extras have the site. No process has this ID, so nothing can be reached through it.
            spec::Site::Pod(_) | spec::Site::ApiServer(_) => Site::Namespace { process: 0 },
        }
    }
}

impl From<&Server> for ServerSpec {
    fn from(server: &Server) -> ServerSpec {
        let Server { start, recover, beside, restart, errors, environment, files, ready, members } =
            server.clone();
        ServerSpec {
            start,
            recover,
            beside,
            restart,
            errors,
            environment,
            files,
            ready,
            members,
            container: None,
        }
    }
}

/// Without its container, which the caller stores.
impl From<&ServerSpec> for Server {
    fn from(server: &ServerSpec) -> Server {
        let ServerSpec {
            start,
            recover,
            beside,
            restart,
            errors,
            environment,
            files,
            ready,
            members,
            container: _,
        } = server.clone();
        Server { start, recover, beside, restart, errors, environment, files, ready, members }
    }
}

impl From<&Configuration> for spec::Configuration {
    fn from(configuration: &Configuration) -> spec::Configuration {
        let Configuration { node, settings, server, container } = configuration.clone();
        spec::Configuration { node, settings, server: ServerSpec { container, ..(&server).into() } }
    }
}

impl From<&spec::Configuration> for Configuration {
    fn from(configuration: &spec::Configuration) -> Configuration {
        let spec::Configuration { node, settings, server } = configuration.clone();
        Configuration { node, settings, server: (&server).into(), container: server.container }
    }
}

/// In its stored form, without its container.
impl Serialize for ServerSpec {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        Server::from(self).serialize(serializer)
    }
}
