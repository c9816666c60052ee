//! The fields for which format 1 had no place. It has them in `target.driver_config`, under `$splitbrain`.

use std::collections::BTreeMap;

use serde::{Deserialize, Deserializer, de};
use serde_json::{Map, Value};
use splitbrain_checkers::history::Name;
use splitbrain_faults::BaselineNetwork;
use splitbrain_spec::cluster::admin::Commands;
use splitbrain_spec::cluster::hooks::Hooks;
use splitbrain_spec::cluster::versions::Versions;
use splitbrain_spec::command::UserCommand;
use splitbrain_spec::config::{Config, ServerInput};
use splitbrain_spec::workload::data::Data;
use splitbrain_spec::{
    ApiServerSite, ContainerSpec, Daemon, Decisions, LogErrors, NodeRole, Overrides, PodSite,
    Replication, Service, Stack, Survey, Tolerance, Traits,
};
use splitbrain_targets::members::Roles;
use splitbrain_workload::script::Script;
use splitbrain_workload::types::shell::Shell;

use super::load::StoredLoad;
use super::workload::StoredMember;

#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(super) struct Extras {
    pub about: Option<String>,
    pub admin: Commands,
    pub fail_fast: bool,
    pub for_hunt: bool,
    pub await_recovery: bool,
    pub command: Option<UserCommand>,
    pub data: Data,
    pub load: StoredLoad,
    /// `None`: the name of the workload [implies](super::implied) them, as in plans up to 37b4dee.
    #[serde(deserialize_with = "without_retired")]
    pub decisions: Option<Decisions>,
    pub load_flags: Overrides,
    pub network: BaselineNetwork,
    /// The request's `--latency`.
    pub latency: Option<String>,
    pub sql: Option<Script>,
    pub shell: Option<Shell>,
    pub no_primary: bool,
    /// By node name. A node without an entry is a database node without a service.
    pub services: BTreeMap<Name, NodeExtras>,
    /// By node name.
    pub containers: BTreeMap<Name, ContainerSpec>,
    pub survey: Survey,
    pub applications: Vec<String>,
    pub stack: Stack,
    pub errors: LogErrors,
    pub hooks: Hooks,
    pub config: Config,
    /// The workload's `config`.
    pub options: Vec<ServerInput>,
    pub versions: Versions,
    pub replication: Replication,
    pub traits: Traits,
    pub tolerance: Tolerance,
    pub tolerance_flags: Tolerance,
    pub workloads: Vec<StoredMember>,
}

/// The roles and service of a node, and its site if that is in Kubernetes.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct NodeExtras {
    pub role: NodeRole,
    pub roles: Option<Roles>,
    pub service: Option<Service>,
    #[serde(default)]
    pub beside: Vec<u16>,
    #[serde(default)]
    pub daemons: Vec<Daemon>,
    pub pod: Option<PodSite>,
    pub api_server: Option<ApiServerSite>,
}

/// Drops the decisions that no rule reads any more.
fn without_retired<'de, D: Deserializer<'de>>(stored: D) -> Result<Option<Decisions>, D::Error> {
    let mut fields = Map::deserialize(stored)?;
    for name in ["later_expectations", "omits_agreement", "tests_rate"] {
        fields.remove(name);
    }
    serde_json::from_value(Value::Object(fields)).map_err(de::Error::custom)
}
