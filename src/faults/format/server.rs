//! The released types that say how a server starts.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize, Serializer};
use splitbrain_checkers::history::Name;
use splitbrain_sandbox::image::spec::ContainerSpec;

use super::is_default;
use crate::Membership;
use crate::kinds::restart::Settings;
use crate::recipe::{self, Process, Ready, ServerSpec};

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
pub struct Configuration {
    pub node: Name,
    pub settings: Settings,
    pub server: Server,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    container: Option<ContainerSpec>,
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

impl From<&Configuration> for recipe::Configuration {
    fn from(configuration: &Configuration) -> recipe::Configuration {
        let Configuration { node, settings, server, container } = configuration.clone();
        recipe::Configuration {
            node,
            settings,
            server: ServerSpec { container, ..(&server).into() },
        }
    }
}

impl From<&recipe::Configuration> for Configuration {
    fn from(configuration: &recipe::Configuration) -> Configuration {
        let recipe::Configuration { node, settings, server } = configuration.clone();
        Configuration { node, settings, server: (&server).into(), container: server.container }
    }
}

/// In its stored form, without its container.
impl Serialize for ServerSpec {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        Server::from(self).serialize(serializer)
    }
}
