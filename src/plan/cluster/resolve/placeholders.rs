//! The values of the placeholders that are known before the run.

use std::collections::BTreeMap;
use std::net::Ipv4Addr;

use splitbrain_checkers::history::Name;
use splitbrain_faults::kinds::restart::Settings;
use splitbrain_sandbox::{HostPath, data_paths, second_ip_of};
use splitbrain_spec::cluster::admin::Commands;
use splitbrain_spec::{NodeRole, NodeSpec, Service, TargetSpec};

use crate::cluster::recipe::{Omitted, Recipe};
use crate::cluster::services::Launch;
use crate::cluster::template::{self, SECOND_IP, TARGET_DIR, Template, Values};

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
    fn values(&self, shared: &Values, port: Option<u16>) -> Values {
        let index = self.service.as_ref().map_or(self.ip.octets()[3].into(), |it| it.replica);
        let mut values = shared.clone();
        values.named.insert("node".to_string(), self.name.to_string());
        values.named.insert("index".to_string(), index.to_string());
        values.named.insert("ip".to_string(), self.ip.to_string());
        values.named.insert(SECOND_IP.to_string(), second_ip_of(self.ip).to_string());
        values.derived.extend(port.map(|port| (template::ADDRESS, format!("{}:{port}", self.ip))));
        values
    }
}

impl Recipe {
    /// The placeholders that describe the `listed` nodes as a whole, as `own` sees them.
    pub(super) fn shared_values<'m>(
        &self,
        settings: &Settings,
        listed: impl Iterator<Item = &'m Member> + Clone,
        own: Option<&Member>,
    ) -> Values {
        let mut common = Values { named: settings.clone(), derived: derived(listed.clone()) };
        if let Some(folder) = &self.folder {
            common
                .named
                .entry(TARGET_DIR.into())
                .or_insert_with(|| HostPath::target_dir(folder).plain());
        }
        let mut values = common.clone();
        for (name, list) in &self.lists {
            let omitted = list.except.and_then(|omitted| match omitted {
                Omitted::First => listed.clone().next().map(|first| first.ip),
                Omitted::Own => own.map(|own| own.ip),
            });
            let first = listed.clone().next().filter(|_| list.each.derives(template::ADDRESS));
            let port = first.and_then(|member| self.port_of(member));
            let members = listed.clone().filter(|member| Some(member.ip) != omitted);
            let pieces = members.map(|member| {
                let mut values = member.values(&common, port);
                if list.each.uses(template::DATA) {
                    // The run would fill in the directory of the node that uses the list.
                    values.named.insert(template::DATA.into(), self.data_of(member, settings));
                }
                list.each.fill(&values)
            });
            values.named.insert(name.clone(), pieces.collect::<Vec<_>>().join(&list.join));
        }
        values
    }

    /// The port in a member's `{address}`.
    pub(super) fn port_of(&self, member: &Member) -> Option<u16> {
        let service = self.service_of(member);
        if member.role != NodeRole::Database {
            return Some(service?.ports.first()?.target);
        }
        // Spares most recipes the compilation of their driver.
        let written = || u16::try_from(self.written_section()["port"].as_u64()?).ok();
        service.and_then(|it| it.client_port).or_else(written).or_else(|| self.driver_port())
    }

    /// The path of a member's data directory, as its own processes see it.
    fn data_of(&self, member: &Member, settings: &Settings) -> String {
        let has_image = match self.service_of(member).map(|service| &service.launch) {
            None => self.effective(settings).container.has_image(),
            Some(Launch::Layer(layer)) => layer.container.has_image(),
            Some(Launch::Compose(_)) => true,
        };
        match has_image {
            true => format!("/{}", data_paths::CONTAINER_DATA),
            false => data_paths::data_of(&member.name).display().to_string(),
        }
    }

    /// The placeholders of each member. Its lists cover the replicas of its service.
    pub(super) fn node_values(&self, settings: &Settings, members: &[Member]) -> Vec<Values> {
        let of_service = |replicas: &[Member]| {
            let port = self.port_of(&replicas[0]);
            let values = |member: &Member| {
                member.values(&self.shared_values(settings, replicas.iter(), Some(member)), port)
            };
            replicas.iter().map(values).collect::<Vec<_>>()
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

fn derived<'m>(
    mut members: impl Iterator<Item = &'m Member> + Clone,
) -> BTreeMap<&'static str, String> {
    let count = members.clone().count();
    let mut values = BTreeMap::from([(template::SHARED, data_paths::SHARED.to_string())]);
    let ips = Vec::from_iter(members.clone().map(|member| member.ip.to_string()));
    if let Some(first) = members.next() {
        values.extend([
            (template::NODES, count.to_string()),
            (template::MAJORITY, (count / 2 + 1).to_string()),
            (template::MINORITY, ((count - 1) / 2).to_string()),
            (template::FOLLOWERS, (count - 1).to_string()),
            (template::FIRST_IP, first.ip.to_string()),
            (template::FIRST_NODE, first.name.to_string()),
            (template::IPS, ips.join(" ")),
        ]);
    }
    values
}

pub fn fill_all(
    templates: &Option<BTreeMap<String, Template>>,
    values: &Values,
) -> BTreeMap<String, String> {
    let filled = |(name, template): (&String, &Template)| (name.clone(), template.fill(values));
    templates.iter().flatten().map(filled).collect()
}
