//! The settings with which a fault would do lasting damage to an existing cluster.

use std::path::PathBuf;

use serde::{Deserialize, Serialize};
use splitbrain_checkers::history::Name;

/// The fix for Redis and Valkey without an append-only file.
pub const ENABLE_AOF: &str = "set `appendonly yes`. A restart with that option can empty a server, so follow \
    https://redis.io/docs/latest/operate/oss_and_stack/management/persistence/";

/// What a fault does to a server.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Disruption {
    /// SIGKILL.
    Crash,
    /// SIGTERM.
    Shutdown,
    Pause,
    /// A partition or a link fault.
    Network,
}

impl Disruption {
    pub const ALL: &[Disruption] =
        &[Disruption::Crash, Disruption::Shutdown, Disruption::Pause, Disruption::Network];
    /// Those that end the process.
    pub const EXITS: &[Disruption] = &[Disruption::Crash, Disruption::Shutdown];
}

/// Which nodes a fault must hit to do the damage.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Scope {
    /// The hazard's node.
    Node,
    /// The hazard's node, while it is a primary.
    Primary,
    /// So many database nodes at once, whichever they are.
    AtLeast(usize),
}

/// A way in which a fault destroys earlier data, leaves a member to be rebuilt, or resets a host.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Hazard {
    pub node: Name,
    pub disruptions: Vec<Disruption>,
    pub scope: Scope,
    /// A clause with the setting and its effect. It does not name the node.
    pub problem: String,
    /// An instruction that makes the fault safe.
    pub fix: String,
    /// It is only assumed, because the driver could not connect or log in.
    pub is_unreachable: bool,
    /// There is no hazard if the server would restart like this. Only its machine can tell.
    #[serde(skip)]
    pub unless: Option<AofAtStart>,
}

/// The `appendonly` with which Redis starts from this configuration file.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct AofAtStart {
    pub file: PathBuf,
    pub is_on: bool,
}

impl Hazard {
    pub fn new(
        node: &Name,
        disruptions: &[Disruption],
        scope: Scope,
        problem: impl Into<String>,
        fix: impl Into<String>,
    ) -> Hazard {
        let (disruptions, problem, fix) = (disruptions.to_vec(), problem.into(), fix.into());
        Hazard {
            node: node.clone(),
            disruptions,
            scope,
            problem,
            fix,
            is_unreachable: false,
            unless: None,
        }
    }
}
