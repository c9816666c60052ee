//! The parts of a `RunSpec` for which a [`Plan`](super::Plan) has no field. `Target::driver_config` is
//! free-form and holds them under a reserved key.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::Value;
use splitbrain_checkers::history::Name;
use splitbrain_faults::BaselineNetwork;
use splitbrain_faults::format::is_default;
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

use super::Target;
use super::load::StoredLoad;
use super::members::StoredMember;

const KEY: &str = "$splitbrain";

/// Defaults are left out. The default of a field must describe the plans that were stored before it existed.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(super) struct Extras {
    #[serde(skip_serializing_if = "is_default")]
    pub about: Option<String>,
    #[serde(skip_serializing_if = "is_default")]
    pub admin: Commands,
    #[serde(skip_serializing_if = "is_default")]
    pub fail_fast: bool,
    #[serde(skip_serializing_if = "is_default")]
    pub for_hunt: bool,
    #[serde(skip_serializing_if = "is_default")]
    pub await_recovery: bool,
    #[serde(skip_serializing_if = "is_default")]
    pub command: Option<UserCommand>,
    #[serde(skip_serializing_if = "is_default")]
    pub data: Data,
    #[serde(skip_serializing_if = "is_default")]
    pub load: StoredLoad,
    /// `None`: the name of the workload [implies](super::implied) them, as in plans up to 37b4dee.
    #[serde(skip_serializing_if = "is_default")]
    pub decisions: Option<Decisions>,
    #[serde(skip_serializing_if = "is_default")]
    pub load_flags: Overrides,
    #[serde(skip_serializing_if = "is_default")]
    pub network: BaselineNetwork,
    /// The request's `--latency`.
    #[serde(skip_serializing_if = "is_default")]
    pub latency: Option<String>,
    #[serde(skip_serializing_if = "is_default")]
    pub sql: Option<Script>,
    #[serde(skip_serializing_if = "is_default")]
    pub shell: Option<Shell>,
    #[serde(skip_serializing_if = "is_default")]
    pub no_primary: bool,
    /// By node name. A node without an entry is a database node without a service.
    #[serde(skip_serializing_if = "is_default")]
    pub services: BTreeMap<Name, NodeExtras>,
    /// By node name.
    #[serde(skip_serializing_if = "is_default")]
    pub containers: BTreeMap<Name, ContainerSpec>,
    #[serde(skip_serializing_if = "is_default")]
    pub survey: Survey,
    #[serde(skip_serializing_if = "is_default")]
    pub applications: Vec<String>,
    #[serde(skip_serializing_if = "is_default")]
    pub stack: Stack,
    #[serde(skip_serializing_if = "is_default")]
    pub errors: LogErrors,
    #[serde(skip_serializing_if = "is_default")]
    pub hooks: Hooks,
    #[serde(skip_serializing_if = "is_default")]
    pub config: Config,
    /// The workload's `config`.
    #[serde(skip_serializing_if = "is_default")]
    pub options: Vec<ServerInput>,
    #[serde(skip_serializing_if = "is_default")]
    pub versions: Versions,
    #[serde(skip_serializing_if = "is_default")]
    pub replication: Replication,
    #[serde(skip_serializing_if = "is_default")]
    pub traits: Traits,
    #[serde(skip_serializing_if = "is_default")]
    pub tolerance: Tolerance,
    #[serde(skip_serializing_if = "is_default")]
    pub tolerance_flags: Tolerance,
    #[serde(skip_serializing_if = "is_default")]
    pub workloads: Vec<StoredMember>,
}

/// The roles and service of a node, and its site if that is in Kubernetes.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct NodeExtras {
    pub role: NodeRole,
    #[serde(default, skip_serializing_if = "is_default")]
    pub roles: Option<Roles>,
    #[serde(default, skip_serializing_if = "is_default")]
    pub service: Option<Service>,
    #[serde(default, skip_serializing_if = "is_default")]
    pub beside: Vec<u16>,
    #[serde(default, skip_serializing_if = "is_default")]
    pub daemons: Vec<Daemon>,
    #[serde(default, skip_serializing_if = "is_default")]
    pub pod: Option<PodSite>,
    #[serde(default, skip_serializing_if = "is_default")]
    pub api_server: Option<ApiServerSite>,
}

impl Extras {
    pub fn of(target: &Target) -> serde_json::Result<Extras> {
        target.driver_config.get(KEY).map_or_else(|| Ok(Extras::default()), Extras::deserialize)
    }

    /// The `driver_config` that holds them and the driver's `section`.
    pub fn stored_with(&self, mut section: Value) -> Value {
        if !is_default(self) {
            section[KEY] = serde_json::to_value(self).expect("all keys are strings");
        }
        section
    }
}

/// The driver's section of the target file: `driver_config` without the extras.
pub(super) fn driver_section(target: &Target) -> Value {
    let mut section = target.driver_config.clone();
    let is_left_empty = section
        .as_object_mut()
        .is_some_and(|fields| fields.remove(KEY).is_some() && fields.is_empty());
    if is_left_empty { Value::Null } else { section }
}
