//! Several workloads in one run. Each is a member, and its view is the run as if it were the only workload.
//!
//! The cluster and the schedule are stored once, so a change of the run reaches every view.

use std::collections::BTreeMap;
use std::time::Duration;

use serde::{Deserialize, Deserializer, Serialize, de};
use splitbrain_checkers::history::Function;
use splitbrain_faults::format::is_default;
use splitbrain_support::duration;

use crate::{Decisions, NativeTypes, Replication, RunSpec, TargetSpec, Traits, WorkloadSpec};

/// An entry of `workloads`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Member {
    #[serde(deserialize_with = "Member::deserialize_name")]
    pub name: String,
    /// `NAME=VALUE` of the settings that apply only to its clients.
    pub set: Vec<String>,
    /// Without the fields that all workloads share, such as the phases.
    pub workload: WorkloadSpec,
    pub client: ClientProfile,
    pub decisions: Decisions,
}

/// The fields of a [`TargetSpec`] that a setting can change without changing the servers.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ClientProfile {
    pub settings: BTreeMap<String, String>,
    pub operations: Vec<Function>,
    #[serde(default, skip_serializing_if = "is_default")]
    pub types: NativeTypes,
    #[serde(with = "duration")]
    pub failover_allowance: Duration,
    #[serde(with = "duration")]
    pub warm_up: Duration,
    #[serde(default, skip_serializing_if = "is_default")]
    pub replication: Replication,
    #[serde(default, skip_serializing_if = "is_default")]
    pub traits: Traits,
}

impl Member {
    /// The subdirectory of a run that has a directory for each member.
    pub const DIRECTORY: &str = "workloads";

    pub const LONGEST_NAME: usize = 32;

    /// A name is also that of a directory, and a prefix in `--set NAME.SETTING=VALUE`.
    pub fn is_valid_name(name: &str) -> bool {
        name.len() <= Member::LONGEST_NAME
            && name.starts_with(|it: char| it.is_ascii_lowercase())
            && name.chars().all(|it| matches!(it, 'a'..='z' | '0'..='9' | '-'))
    }

    /// A plan may come from anywhere, and the name becomes part of a path.
    pub fn deserialize_name<'de, D: Deserializer<'de>>(
        deserializer: D,
    ) -> Result<String, D::Error> {
        match String::deserialize(deserializer)? {
            name if Member::is_valid_name(&name) => Ok(name),
            name => Err(de::Error::custom(format!("invalid workload name `{name}`"))),
        }
    }

    /// The message, with the name of the workload that it is about.
    pub fn attribute(name: &str, message: &str) -> String {
        format!("{message} (workload `{name}`)")
    }

    /// Removes the messages that every workload has, and returns them once.
    pub fn take_common<T: Clone + PartialEq>(each: &mut [Vec<T>]) -> Vec<T> {
        let mut common = each.first().cloned().unwrap_or_default();
        common.retain(|it| each.iter().all(|own| own.contains(it)));
        each.iter_mut().for_each(|own| own.retain(|it| !common.contains(it)));
        common
    }

    /// The `SETTING=VALUE` of an assignment `NAME.SETTING=VALUE` for the workload with this name.
    pub fn setting_for<'a>(name: &str, assignment: &'a str) -> Option<&'a str> {
        assignment.strip_prefix(name)?.strip_prefix('.')
    }
}

impl TargetSpec {
    pub fn client_profile(&self) -> ClientProfile {
        ClientProfile {
            settings: self.settings.clone(),
            operations: self.operations.clone(),
            types: self.types.clone(),
            failover_allowance: self.failover_allowance,
            warm_up: self.warm_up,
            replication: self.replication.clone(),
            traits: self.traits,
        }
    }

    pub fn with_client_profile(&self, profile: ClientProfile) -> TargetSpec {
        let ClientProfile {
            settings,
            operations,
            types,
            failover_allowance,
            warm_up,
            replication,
            traits,
        } = profile;
        let traits = Traits { private_tmp: self.traits.private_tmp, ..traits };
        TargetSpec {
            settings,
            operations,
            types,
            failover_allowance,
            warm_up,
            replication,
            traits,
            ..self.clone()
        }
    }
}

impl WorkloadSpec {
    /// Each member with the shared fields. A workload without members yields itself.
    pub fn each(&self) -> Vec<WorkloadSpec> {
        match self.members.is_empty() {
            true => vec![self.clone()],
            false => self.members.iter().map(|it| self.with_clients_of(&it.workload)).collect(),
        }
    }

    /// Changes [each](Self::each) workload, in order. `change` must leave the shared fields alone.
    pub fn change_each(&mut self, mut change: impl FnMut(&mut WorkloadSpec)) {
        if self.members.is_empty() {
            return change(self);
        }
        let mut members = std::mem::take(&mut self.members);
        for member in &mut members {
            member.workload = self.with_clients_of(&member.workload);
            change(&mut member.workload);
        }
        self.set_members(members);
    }

    /// Discards the shared fields of the `members`, of which there must be one.
    pub fn set_members(&mut self, mut members: Vec<Member>) {
        for Member { workload: it, .. } in &mut members {
            (it.name, it.phases, it.network, it.await_recovery, it.config) = Default::default();
            it.crash_states = Default::default();
        }
        *self = self.with_clients_of(&members[0].workload);
        self.members = members;
    }

    fn with_clients_of(&self, member: &WorkloadSpec) -> WorkloadSpec {
        WorkloadSpec {
            name: self.name.clone(),
            phases: self.phases.clone(),
            network: self.network.clone(),
            await_recovery: self.await_recovery,
            crash_states: self.crash_states,
            config: self.config.clone(),
            ..member.clone()
        }
    }
}

impl RunSpec {
    pub fn has_members(&self) -> bool {
        !self.workload.members.is_empty()
    }

    /// The view of each workload, in the order of the file. A run without members is its own view.
    pub fn views(&self) -> Vec<RunSpec> {
        let view = |member: &Member| RunSpec {
            member: Some(member.name.clone()),
            workload: self.workload.with_clients_of(&member.workload),
            target: self.target.with_client_profile(member.client.clone()),
            decisions: member.decisions.clone(),
            ..self.clone()
        };
        match self.has_members() {
            true => self.workload.members.iter().map(view).collect(),
            false => vec![self.clone()],
        }
    }

    /// The requested settings, without those that name a workload.
    pub fn shared_settings(&self) -> Vec<String> {
        let members = &self.workload.members;
        let is_shared =
            |set: &&String| members.iter().all(|it| Member::setting_for(&it.name, set).is_none());
        self.request.set.iter().filter(is_shared).cloned().collect()
    }

    /// A message about a view, with the name of its workload if the run has several.
    pub fn attributed(&self, message: &str) -> String {
        self.member.as_ref().map_or(message.into(), |name| Member::attribute(name, message))
    }

    /// What merged notes call this view.
    pub fn part_name(&self) -> String {
        format!("workload `{}`", self.member.as_ref().unwrap_or(&self.workload.name))
    }
}
