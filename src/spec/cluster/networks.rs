//! The networks of a Compose project, and the addresses of its nodes.

use std::net::Ipv4Addr;
use std::ops::Not;

use serde::{Deserialize, Serialize};
use splitbrain_sandbox::hosts::Hosts;
use splitbrain_sandbox::subnet::Subnet;

use crate::{Deployment, NodeSpec, TargetSpec};

/// The name under which containers reach the user's command.
pub const DOCKER_HOST_NAME: &str = "host.docker.internal";

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, rename_all = "kebab-case", deny_unknown_fields)]
pub struct NetworkSpec {
    /// Its name in Docker, such as `shop_default`, which is also its DNS domain.
    pub name: String,
    /// Empty: it uses the sandbox's default subnet.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub subnets: Vec<Subnet>,
    /// It provides no default route.
    #[serde(skip_serializing_if = "Not::not")]
    pub internal: bool,
    #[serde(skip_serializing_if = "Not::not")]
    pub ipv6: bool,
}

impl Deployment {
    /// The address of its node on one of its networks.
    pub fn address_on(&self, network: &str, node: &NodeSpec) -> Ipv4Addr {
        self.addresses.get(network).copied().or(self.base_address).unwrap_or(node.ip)
    }

    /// The addresses of its node, the primary one first.
    pub fn all_addresses(&self, node: &NodeSpec) -> Vec<Ipv4Addr> {
        let mut all = vec![node.ip];
        for ip in self.networks.keys().map(|network| self.address_on(network, node)) {
            if !all.contains(&ip) {
                all.push(ip);
            }
        }
        all
    }
}

impl TargetSpec {
    /// The hosts of its sandbox.
    pub fn hosts(&self, with_clients: bool, with_command: bool) -> Hosts {
        let declared = |node: &NodeSpec| {
            let deployment = self.stack.deployments.get(&node.name)?;
            Some((deployment.base_address?, deployment.all_addresses(node)))
        };
        let base = |node: &NodeSpec| declared(node).map_or(node.ip, |(base, _)| base);
        let (nodes, networks) = (self.nodes.all(), &self.stack.networks);
        let bases: Vec<_> = nodes.iter().map(|node| (node.name.clone(), base(node))).collect();
        let mut hosts = Hosts::new(&bases, with_clients);
        if with_command {
            hosts = hosts.with_command_host();
        }
        hosts.is_ipv4_only = !networks.is_empty() && networks.values().all(|it| !it.ipv6);
        let subnets = networks.values().flat_map(|network| network.subnets.clone());
        hosts.with_subnets(subnets.collect(), nodes.iter().filter_map(declared).collect())
    }
}
