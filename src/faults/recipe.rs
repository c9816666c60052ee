//! The parts of a recipe that faults carry, so that a replay needs no recipe. `spec` re-exports them.

use std::collections::BTreeMap;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use splitbrain_checkers::history::Name;
use splitbrain_sandbox::image::spec::ContainerSpec;
use splitbrain_support::duration;

use super::Membership;
use super::format::is_default;
use super::kinds::restart::Settings;
use super::kinds::run::Commands;

/// What the planner rendered from the recipe for one fault.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Rendered {
    /// Of `run`.
    Commands(Commands),
    /// Of `upgrade`, and `restart` with `set`: every configuration that it can lead to. Earlier faults determine which
    /// one it does.
    Configurations(Vec<Configuration>),
}

/// The recipe as rendered for one node and one choice of all settings.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Configuration {
    pub node: Name,
    pub settings: Settings,
    pub server: ServerSpec,
}

/// How a server is started. Three placeholders are left for the run to fill: `{data}` (the
/// node's data directory), `{self}` (the splitbrain binary) and `{tools}` (what splitbrain installed).
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ServerSpec {
    /// Shell command that runs it in the foreground. Empty for the entry point of its image.
    pub start: String,
    /// The image in which all its commands run. `None`: they run on the host's files.
    #[serde(default, skip_serializing_if = "is_default")]
    pub container: Option<ContainerSpec>,
    /// A shell command that runs on the first node before any node restarts, if all were down.
    #[serde(default, skip_serializing_if = "is_default")]
    pub recover: Option<String>,
    /// Other processes of the node. They start before the server, in this order.
    #[serde(default, skip_serializing_if = "is_default")]
    pub beside: Vec<Process>,
    /// Whether processes that exit by themselves are restarted. Otherwise an exit ends the run.
    #[serde(default, skip_serializing_if = "is_default")]
    pub restart: bool,
    /// Patterns that no line of its logs may match.
    #[serde(default, skip_serializing_if = "is_default")]
    pub errors: Vec<String>,
    pub environment: BTreeMap<String, String>,
    /// Files written into the node's data directory before it starts: relative path to content.
    pub files: BTreeMap<String, String>,
    /// `None`: it is ready when clients get a response.
    pub ready: Option<Ready>,
    /// How it leaves the cluster and joins it again, where a planned fault needs that.
    #[serde(default, skip_serializing_if = "is_default")]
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
