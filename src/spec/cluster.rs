//! The cluster under test and its nodes.

pub mod admin;
pub mod application;
pub(crate) mod briefing;
pub mod harm;
pub mod health;
pub mod hooks;
pub(crate) mod kube;
pub(crate) mod lifecycle;
pub(crate) mod managers;
pub(crate) mod needs;
pub(crate) mod networks;
pub(crate) mod nodes;
pub(crate) mod program;
pub(crate) mod replica_reads;
pub(crate) mod replication;
pub(crate) mod site;
pub(crate) mod stack;
pub(crate) mod survey;
pub(crate) mod traits;
pub mod url;
pub mod versions;

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::Duration;

use hooks::Hooks;
use serde::{Deserialize, Serialize};
use splitbrain_checkers::history::Function;
use splitbrain_faults::format::is_default;
use splitbrain_support::duration;
use splitbrain_targets::maelstrom;
use versions::Versions;

use super::{
    ApiServerSite, Clients, ContainerSpec, NativeTypes, Need, NodeRole, NodeSpec, Nodes, Site,
    Stack, Survey,
};

/// Stands for a missing driver in output, and in plans of format 1.
pub const NO_DRIVER: &str = "none";

/// A recipe with its settings applied, and every placeholder filled in that is known before the run.
/// `{self}` and `{tools}` remain, also in `version` and `prepare`.
///
/// A run starts and configures nothing on an existing cluster, so `version`, `prepare`, `sysctl` and
/// `needs` are empty there.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct TargetSpec {
    pub name: String,
    /// The recipe's description. `None` for an existing cluster, which may have another topology.
    #[serde(default, skip_serializing_if = "is_default")]
    pub about: Option<String>,
    /// The directory of its file, where relative paths in the driver's section start. `None`: built in.
    #[serde(default, skip_serializing_if = "is_default")]
    pub folder: Option<PathBuf>,
    /// `None` exactly if there is no database node.
    pub driver: Option<String>,
    /// The driver's section of the target file (`http:` for `driver: http`), or null.
    pub driver_config: serde_json::Value,
    /// `primary: false` with an external driver, which then need not implement `primary`.
    #[serde(default, skip_serializing_if = "is_default")]
    pub no_primary: bool,
    /// Whether the driver uses the table `registers` of an existing cluster. A run decides that when it starts,
    /// and does not store it.
    #[serde(skip)]
    pub adopts_table: bool,
    pub nodes: Nodes,
    #[serde(default, skip_serializing_if = "is_default")]
    pub survey: Survey,
    /// The programs, containers and hosts that use an existing cluster, and take no part in its failovers.
    #[serde(default, skip_serializing_if = "is_default")]
    pub applications: Vec<String>,
    /// The commands that start plain processes again, by the name or the address of their node.
    #[serde(default, skip_serializing_if = "is_default")]
    pub start_commands: BTreeMap<String, String>,
    #[serde(default, skip_serializing_if = "is_default")]
    pub stack: Stack,
    #[serde(default, skip_serializing_if = "is_default")]
    pub errors: LogErrors,
    /// Whether each node of the sandbox has a second address.
    #[serde(default, skip_serializing_if = "is_default")]
    pub second_ip: bool,
    /// Where the clients of each node run.
    pub clients: Clients,
    /// Every setting with its chosen value.
    pub settings: BTreeMap<String, String>,
    /// The register operations that it supports with these settings.
    pub operations: Vec<Function>,
    /// The data types that it supports natively, besides registers.
    #[serde(default, skip_serializing_if = "is_default")]
    pub types: NativeTypes,
    /// The admin operations that the workload uses.
    #[serde(default, skip_serializing_if = "is_default")]
    pub admin: admin::Commands,
    #[serde(default, skip_serializing_if = "is_default")]
    pub hooks: Hooks,
    #[serde(default, skip_serializing_if = "is_default")]
    pub config: crate::config::Config,
    /// A shell command that prints the version, run once.
    #[serde(default, skip_serializing_if = "is_default")]
    pub version: Option<String>,
    #[serde(default, skip_serializing_if = "is_default")]
    pub versions: Versions,
    /// Whether each node starts only when the previous one is ready.
    #[serde(default, skip_serializing_if = "is_default")]
    pub in_turn: bool,
    /// A shell command that runs once, outside the nodes, when all of them are up and before the
    /// readiness probe (`redis-cli --cluster create ...`).
    #[serde(default, skip_serializing_if = "is_default")]
    pub prepare: Option<String>,
    /// The port on which every node must listen before `prepare` runs.
    #[serde(default, skip_serializing_if = "is_default")]
    pub listens: Option<u16>,
    /// How long a failover may take before the system counts as unavailable.
    #[serde(with = "duration")]
    pub failover_allowance: Duration,
    #[serde(default, skip_serializing_if = "is_default")]
    pub replication: super::Replication,
    #[serde(default, skip_serializing_if = "is_default")]
    pub traits: super::Traits,
    /// How long clients work, unrecorded and on separate keys, before the timeline starts.
    #[serde(with = "duration")]
    pub warm_up: Duration,
    /// Kernel settings of each node: `net.ipv4.tcp_retries2` to `4`.
    pub sysctl: BTreeMap<String, String>,
    /// What must be installed on this host.
    pub needs: Vec<Need>,
}

/// The `errors:` patterns for the logs of an existing cluster's containers.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct LogErrors {
    pub patterns: Vec<String>,
    /// They come from a database's recipe, and apply only to the database nodes.
    pub is_inherited: bool,
}

impl LogErrors {
    pub fn of(&self, node: &NodeSpec) -> &[String] {
        if self.is_inherited && node.role != NodeRole::Database { &[] } else { &self.patterns }
    }
}

impl TargetSpec {
    /// Whether the driver's section describes each request.
    pub fn has_request_templates(&self) -> bool {
        self.has_driver("http") || self.has_driver("grpc")
    }

    /// Whether clients send HTTP/1 without TLS. The libraries of etcd use gRPC, unlike its driver.
    pub fn speaks_plain_http(&self) -> bool {
        let has_tls = self.driver_config.get("tls").is_some_and(|it| *it != false);
        (self.has_driver("http") || self.has_driver("dynamodb")) && !has_tls
    }

    /// Whether its driver repeats a write that the server aborted, which the history does not show.
    pub fn retries_conflicts(&self) -> bool {
        let mut requests = self.driver_config.as_object().into_iter().flat_map(|it| it.values());
        self.has_request_templates() && requests.any(|it| it.get("outdated").is_some())
    }

    pub fn start_command(&self, node: &NodeSpec) -> Option<&String> {
        self.start_commands.get(&*node.name).or(self.start_commands.get(&node.address()))
    }

    /// Whether the nodes are containers of an engine.
    pub fn has_containers(&self) -> bool {
        self.nodes.all().iter().any(|node| matches!(node.site, Site::Docker { .. }))
    }

    pub fn has_pods(&self) -> bool {
        self.kubernetes().is_some()
    }

    /// Whether the nodes are [containerized](Site::is_containerized).
    pub fn is_containerized(&self) -> bool {
        self.nodes.all().iter().any(|node| node.site.is_containerized())
    }

    /// The API server, if the nodes are pods.
    pub fn kubernetes(&self) -> Option<&ApiServerSite> {
        match &self.nodes.all().last()?.site {
            Site::ApiServer(site) => Some(site),
            _ => None,
        }
    }

    /// The driver's name, or [`NO_DRIVER`].
    pub fn driver_name(&self) -> &str {
        self.driver.as_deref().unwrap_or(NO_DRIVER)
    }

    pub fn has_driver(&self, name: &str) -> bool {
        self.driver.as_deref() == Some(name)
    }

    /// Removes the membership commands, and the programs that only they and admin operations need.
    pub fn forget_members(&mut self) {
        let has_admin = !self.admin.is_empty();
        self.needs.retain(|need| has_admin || !need.only_for_members);
        for node in self.nodes.all_mut() {
            if let Site::Sandbox(server) = &mut node.site {
                server.members = None;
            }
        }
    }

    /// The containers of the nodes that run an image.
    pub fn containers_mut(&mut self) -> impl Iterator<Item = &mut ContainerSpec> {
        self.nodes.all_mut().iter_mut().filter_map(|node| match &mut node.site {
            Site::Sandbox(server) => server.container.as_mut(),
            _ => None,
        })
    }

    /// Whether it is an existing cluster, which the run neither starts nor stops.
    pub fn is_attached(&self) -> bool {
        self.nodes.all().iter().any(|node| !matches!(node.site, Site::Sandbox(_)))
    }

    /// Whether the nodes are reached by ssh.
    pub fn is_remote(&self) -> bool {
        self.nodes.all().iter().any(|node| node.site.is_remote())
    }

    /// Whether the nodes are processes of this host that share its addresses.
    pub fn is_local(&self) -> bool {
        self.nodes.all().iter().any(|node| matches!(node.site, Site::Local { .. }))
    }

    /// Whether its nodes are a Maelstrom program.
    pub fn is_maelstrom(&self) -> bool {
        self.has_driver(maelstrom::NAME)
    }

    /// Advice for a crash of this node alone. A Maelstrom program that uses the number in its ID as an
    /// index fails only on the last node if it expects the IDs to start at n0.
    pub fn first_id_hint(&self, node: &str) -> Option<&'static str> {
        let is_last = self.nodes.database().last().is_some_and(|last| &*last.name == node);
        let starts_at_one = self.settings.get("first-id").is_some_and(|id| id == "n1");
        (self.is_maelstrom() && is_last && starts_at_one)
            .then_some("Use `--set first-id=n0` if the program expects node IDs to start at n0")
    }
}
