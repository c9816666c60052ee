//! The commands that bootstrap a cluster and find its leader, filled in for each node.

use std::collections::BTreeMap;

use splitbrain_checkers::history::Name;
use splitbrain_faults::Membership;
use splitbrain_faults::kinds::restart::Settings;
use splitbrain_sandbox::data_paths::SHARED;
use splitbrain_spec::cluster::hooks::{Hooks, LeaderProbe};
use splitbrain_spec::{NodeRole, NodeSpec};

use super::placeholders::Member;
use crate::cluster::layer::{Layer, LeaderCommand, Members, START};
use crate::cluster::recipe::Recipe;
use crate::cluster::services::Launch;
use crate::cluster::template::{ADDED, Values};

/// The shell variable behind `{added}`.
const ADDED_VARIABLE: &str = "splitbrain_added";

impl Recipe {
    /// `shared` are the placeholders of the whole cluster.
    pub(super) fn hooks(
        &self,
        layer: &Layer,
        settings: &Settings,
        members: &[Member],
        shared: &Values,
    ) -> Hooks {
        let setup = layer.setup.as_ref().map(|command| command.fill(shared));
        let mut hooks = Hooks { setup, ..Hooks::default() };
        for (member, values) in members.iter().zip(self.node_values(settings, members)) {
            let own = match self.service_of(member).map(|service| &service.launch) {
                Some(Launch::Layer(own)) => &**own,
                _ => layer,
            };
            if let Some(command) = &own.after_start {
                hooks.after_start.insert(member.name.clone(), command.fill(&values));
            }
            if let Some(command) = &layer.leader
                && member.role == NodeRole::Database
            {
                hooks.leader.insert(member.name.clone(), command.fill(&values));
            }
        }
        hooks
    }
}

/// The probes of an existing cluster. `{ip}` and `{port}` remain, because containers can move.
pub(super) fn attached_probes(
    command: &LeaderCommand,
    settings: &Settings,
    nodes: &[NodeSpec],
) -> BTreeMap<Name, LeaderProbe> {
    let probe = |(index, node): (usize, &NodeSpec)| {
        let mut values = Values { named: settings.clone(), ..Values::default() };
        values.named.insert("node".into(), node.name.to_string());
        values.named.insert("index".into(), index.to_string());
        (node.name.clone(), command.fill(&values))
    };
    (1..).zip(nodes).map(probe).collect()
}

/// `start` is the node's usual command. `add` runs on another node, so its output reaches the new member
/// through the shared directory.
pub(super) fn membership(members: &Members, start: &str, values: &Values) -> Membership {
    // What may follow it belongs to the same line.
    let start = start.trim_end().to_string();
    let mut values = values.clone();
    values.named.insert(START.into(), start.clone());
    let mut add = members.add.as_ref().map(|add| add.fill(&values));
    let start = match &members.start {
        None => start,
        Some(start) if !start.derives(ADDED) => start.fill(&values),
        Some(start) => {
            let file = format!("{SHARED}/.added-{}", values.named["node"]);
            add = add.map(|add| {
                let print_error = format!("{{ status=$?; cat {file}; exit $status; }}");
                format!("(\n{}\n) > {file} || {print_error}", add.trim_end())
            });
            let start = start.with_variable(ADDED, ADDED_VARIABLE).fill(&values);
            format!("{ADDED_VARIABLE}=$(cat {file}) || exit\n{start}")
        }
    };
    Membership { remove: members.remove.fill(&values), add, start }
}
