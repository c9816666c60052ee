//! The values of the placeholders that are known before the run.

use std::collections::BTreeMap;
use std::net::Ipv4Addr;

use splitbrain_checkers::history::Name;

use crate::faults::restart::Settings;
use crate::plan::target::recipe::Recipe;
use crate::plan::target::template::{SECOND_IP, TARGET_DIR, Template};
use crate::sandbox::{HostPath, second_ip_of};
use crate::spec::admin::Commands;
use crate::spec::{NodeRole, NodeSpec, Service, TargetSpec};

/// By name.
pub type Values = BTreeMap<String, String>;

/// A node before its server is rendered.
#[derive(Clone)]
pub struct Member {
    pub name: Name,
    pub ip: Ipv4Addr,
    pub role: NodeRole,
    pub service: Option<Service>,
}

impl Member {
    fn of(node: &NodeSpec) -> Member {
        let NodeSpec { name, ip, role, service, .. } = node.clone();
        Member { name, ip, role, service }
    }

    pub fn service_name(&self) -> Option<&Name> {
        self.service.as_ref().map(|service| &service.name)
    }

    /// Its own placeholders on top of `shared`.
    fn values(&self, shared: &Values) -> Values {
        let index = self.service.as_ref().map_or(self.ip.octets()[3].into(), |it| it.replica);
        let mut values = shared.clone();
        values.insert("node".to_string(), self.name.to_string());
        values.insert("index".to_string(), index.to_string());
        values.insert("ip".to_string(), self.ip.to_string());
        values.insert(SECOND_IP.to_string(), second_ip_of(self.ip).to_string());
        values
    }
}

impl Recipe {
    /// The placeholders that are the same on all nodes. A list has a piece for each of `listed`.
    pub(super) fn shared_values<'m>(
        &self,
        settings: &Settings,
        listed: impl Iterator<Item = &'m Member> + Clone,
    ) -> Values {
        let mut common = settings.clone();
        if let Some(folder) = &self.folder {
            common.entry(TARGET_DIR.into()).or_insert_with(|| HostPath::target_dir(folder).plain());
        }
        let mut values = common.clone();
        for (name, list) in &self.lists {
            let pieces = listed.clone().map(|member| list.each.fill(&member.values(&common)));
            values.insert(name.clone(), pieces.collect::<Vec<_>>().join(&list.join));
        }
        values
    }

    /// The placeholders of each member. Its lists cover the replicas of its service.
    pub(super) fn node_values(&self, settings: &Settings, members: &[Member]) -> Vec<Values> {
        let of_service = |replicas: &[Member]| {
            let shared = self.shared_values(settings, replicas.iter());
            replicas.iter().map(|member| member.values(&shared)).collect::<Vec<_>>()
        };
        members.chunk_by(|a, b| a.service_name() == b.service_name()).flat_map(of_service).collect()
    }

    /// The placeholders of each node of a target that was resolved from this recipe.
    pub(crate) fn placeholders(&self, target: &TargetSpec) -> Vec<Values> {
        let members: Vec<Member> = target.nodes.all().iter().map(Member::of).collect();
        self.node_values(&target.settings, &members)
    }

    /// The commands of these admin operations for a target that was resolved from this recipe.
    pub(crate) fn admin_commands(&self, target: &TargetSpec, operations: &[String]) -> Commands {
        let placeholders = self.placeholders(target);
        let per_node = |command: &Template| {
            let nodes = target.nodes.all_names().into_iter().zip(&placeholders);
            nodes.map(|(node, values)| (node, command.fill(values))).collect()
        };
        let all = self.effective(&target.settings).admin.into_iter().flatten();
        all.filter(|(name, _)| operations.contains(name))
            .map(|(name, operation)| (name, per_node(&operation.command)))
            .collect()
    }
}

pub fn fill_all(templates: &Option<BTreeMap<String, Template>>, values: &Values) -> Values {
    let filled = |(name, template): (&String, &Template)| (name.clone(), template.fill(values));
    templates.iter().flatten().map(filled).collect()
}
