//! The nodes of a cluster, and their roles.

use std::collections::BTreeMap;
use std::net::Ipv4Addr;

use serde::{Deserialize, Serialize};
use splitbrain_checkers::history::Name;
use splitbrain_faults::Network;
use splitbrain_faults::format::is_default;
use splitbrain_targets::loopback;
use splitbrain_targets::members::Roles;

use crate::{Daemon, NodeRole, Service, Site, Topology};

/// One node, with everything that can differ between the nodes of a cluster.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct NodeSpec {
    pub name: Name,
    #[serde(default, skip_serializing_if = "is_default")]
    pub role: NodeRole,
    /// As the target file states them, or else as the cluster reported them. `None`: the
    /// [default](Topology::roles).
    #[serde(default, skip_serializing_if = "is_default")]
    pub roles: Option<Roles>,
    #[serde(default, skip_serializing_if = "is_default")]
    pub service: Option<Service>,
    /// May be the [alias](loopback) of `::1`.
    pub ip: Ipv4Addr,
    /// Where clients connect. `None`: the driver's default for a database node, otherwise unknown.
    pub port: Option<u16>,
    pub site: Site,
    /// The ports of further local processes that belong to it, as the target file states them.
    #[serde(default, skip_serializing_if = "is_default")]
    pub beside: Vec<u16>,
    /// The supervisors and managers that the survey found for its server.
    #[serde(default, skip_serializing_if = "is_default")]
    pub daemons: Vec<Daemon>,
}

impl NodeSpec {
    /// A database node that belongs to no service.
    pub fn database(name: Name, ip: Ipv4Addr, port: Option<u16>, site: Site) -> NodeSpec {
        let (role, beside, daemons) = (NodeRole::Database, Vec::new(), Vec::new());
        NodeSpec { name, role, roles: None, service: None, ip, port, site, beside, daemons }
    }

    pub fn network(&self) -> &Network {
        self.service.as_ref().map_or(&Network::Own, |service| &service.network)
    }

    pub fn has_own_network(&self) -> bool {
        self.network().is_own()
    }

    /// Whether it is a further container in the pod of another node.
    pub fn is_sidecar(&self) -> bool {
        self.site.pod().is_some() && !self.has_own_network()
    }

    /// The port to connect to, if it is known. `usual` is the driver's default.
    pub fn main_port(&self, usual: Option<u16>) -> Option<u16> {
        match self.role {
            NodeRole::Database => self.port.or(usual),
            _ => self.port.or_else(|| self.service.as_ref()?.ports.first().copied()),
        }
    }

    /// `IP` or `IP:PORT`.
    pub fn address(&self) -> String {
        match self.port {
            Some(port) => format!("{}:{port}", loopback::url_host(self.ip)),
            None => loopback::actual(self.ip).to_string(),
        }
    }
}

/// The nodes of a cluster in the order of their [roles](NodeRole). It is not a slice, so that each caller
/// chooses between [`all`](Nodes::all) and [`database`](Nodes::database).
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(from = "Vec<NodeSpec>")]
pub struct Nodes(Vec<NodeSpec>);

impl From<Vec<NodeSpec>> for Nodes {
    fn from(nodes: Vec<NodeSpec>) -> Nodes {
        Nodes::new(nodes)
    }
}

impl Nodes {
    pub fn new(mut nodes: Vec<NodeSpec>) -> Nodes {
        nodes.sort_by_key(|node| node.role);
        Nodes(nodes)
    }

    /// The nodes that run, log, crash and take part in faults.
    pub fn all(&self) -> &[NodeSpec] {
        &self.0
    }

    /// Roles must not be changed through it.
    pub fn all_mut(&mut self) -> &mut [NodeSpec] {
        &mut self.0
    }

    /// The nodes that the driver connects to: a prefix of [`all`](Nodes::all).
    pub fn database(&self) -> &[NodeSpec] {
        &self.0[..self.0.partition_point(|node| node.role == NodeRole::Database)]
    }

    /// Without the sidecars and the API server that come with pods: a prefix of [`all`](Nodes::all).
    pub fn selected(&self) -> &[NodeSpec] {
        &self.0[..self.0.partition_point(|it| it.role != NodeRole::ApiServer && !it.is_sidecar())]
    }

    /// Whether all nodes with clients are front ends of [storage](Topology::storage_groups) nodes.
    pub fn has_storage(&self) -> bool {
        !self.topology().storage_groups().is_empty()
    }

    /// See [`Topology::serving`].
    pub fn serving(&self) -> Vec<Name> {
        self.topology().serving()
    }

    /// See [`Topology::replicas`].
    pub fn replicas(&self) -> Vec<Name> {
        self.topology().replicas()
    }

    pub fn all_names(&self) -> Vec<Name> {
        self.all().iter().map(|node| node.name.clone()).collect()
    }

    pub fn database_names(&self) -> Vec<Name> {
        self.database().iter().map(|node| node.name.clone()).collect()
    }

    pub fn get(&self, name: &str) -> Option<&NodeSpec> {
        self.0.iter().find(|node| *node.name == *name)
    }

    /// The index of the node whose network namespace is claimed for this one: itself, the one that it shares
    /// it with, or any if it is foreign.
    pub fn claimant(&self, node: &NodeSpec) -> usize {
        let is_claimant = |other: &NodeSpec| match node.network() {
            Network::Own => other.name == node.name,
            Network::Of(name) => other.name == *name,
            Network::Foreign => other.has_own_network(),
        };
        self.0.iter().position(is_claimant).unwrap_or_default()
    }

    /// Gives each new pod the node name of a pod of its workload that is gone since `before`, as a run does.
    pub fn name_replacements(&mut self, before: &Nodes) {
        let workload = |node: &NodeSpec| {
            Some((node.site.pod()?.selector.clone()?, node.service.clone()?.name))
        };
        for old in before.all().iter().filter(|old| workload(old).is_some()) {
            let replaces = |new: &&mut NodeSpec| {
                before.get(&new.name).is_none() && workload(new) == workload(old)
            };
            if self.get(&old.name).is_none()
                && let Some(new) = self.0.iter_mut().find(replaces)
            {
                let network = Network::Of(std::mem::replace(&mut new.name, old.name.clone()));
                let services = self.0.iter_mut().flat_map(|it| &mut it.service);
                for sidecar in services.filter(|it| it.network == network) {
                    sidecar.network = Network::Of(old.name.clone());
                }
            }
        }
    }

    /// Replaces generated pod names, such as `web-5c9f-x7k2p`, with names that outlast the pods: `web-1`.
    pub fn with_stable_names(&self, workload_yaml: &str) -> String {
        let is_separator = |letter: char| !letter.is_alphanumeric() && !"-./=".contains(letter);
        let stable = |part: &str| {
            let node = self.get(part.trim_end_matches(is_separator))?;
            let service = node.site.pod()?.selector.as_ref().and(node.service.as_ref())?;
            let name = service.replica_name();
            (self.topology().lookup(&name) == [node.name.clone()])
                .then(|| part.replace(&*node.name, &name))
        };
        let parts = workload_yaml.split_inclusive(is_separator);
        parts.map(|part| stable(part).unwrap_or_else(|| part.into())).collect()
    }

    pub fn topology(&self) -> Topology {
        let known = self.0.iter().filter_map(|node| Some((node.name.clone(), node.roles?)));
        Topology::new(
            self.0.iter().map(|node| (node.name.clone(), node.role, node.service.clone())),
        )
        .with_roles(known.collect())
    }

    /// Gives the nodes without stated roles those that the cluster reported. It changes nothing behind front
    /// ends, which may pose as a single server, or if no node would have clients.
    pub fn add_reported_roles(&mut self, reported: &BTreeMap<Name, Roles>) {
        if self.has_storage() {
            return;
        }
        // Where no database node votes, one that did not respond must not become a voter.
        let votes =
            self.database().iter().filter_map(|it| Some(reported.get(&it.name)?.votes)).max();
        let silent = (votes == Some(false)).then_some(Roles::new(false, true, true));
        let mut updated = self.clone();
        for node in &mut updated.0 {
            let assumed = silent.filter(|_| node.role == NodeRole::Database);
            node.roles = node.roles.or(reported.get(&node.name).copied()).or(assumed);
        }
        if !updated.serving().is_empty() {
            *self = updated;
        }
    }

    /// Replaces the roles of these nodes.
    pub fn set_roles(&mut self, roles: &BTreeMap<Name, Roles>) {
        for node in &mut self.0 {
            node.roles = roles.get(&node.name).copied().or(node.roles);
        }
    }
}

impl FromIterator<NodeSpec> for Nodes {
    fn from_iter<I: IntoIterator<Item = NodeSpec>>(nodes: I) -> Nodes {
        Nodes::new(nodes.into_iter().collect())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sample;

    #[test]
    fn reported_roles_yield_to_stated_ones_and_must_be_usable() {
        let (standby, voter) = (Roles::new(false, true, true), Roles::VOTER);
        let by_node = |roles: &[Roles]| {
            BTreeMap::from_iter((1..).map(|it| Name::from(format!("n{it}"))).zip(roles.to_vec()))
        };
        let cases: [(&[Roles], &[Roles], Option<&str>); 4] = [
            (&[Roles::ALL], &[voter, voter, Roles::ALL], Some("n2: [votes]")),
            (&[], &[Roles::ALL, standby], Some("n2: [data, clients]")),
            (&[], &[standby], None),
            (&[], &[voter; 3], None),
        ];
        for (stated, reported, expected) in cases {
            let mut nodes = sample::of_three_nodes().target.nodes;
            nodes.set_roles(&by_node(stated));
            nodes.add_reported_roles(&by_node(reported));
            assert_eq!(nodes.topology().describe_roles().as_deref(), expected);
        }
    }
}
