//! The containers of a cluster, for drivers that must interpret the addresses that servers advertise.

use std::collections::{BTreeMap, BTreeSet};
use std::net::{IpAddr, Ipv4Addr, UdpSocket};
use std::sync::{PoisonError, RwLock};

use serde::{Deserialize, Serialize};
use splitbrain_checkers::history::Name;

use crate::driver::{Cluster, Node};

const SETTING: &str = "splitbrain.containers";

/// See [`set_virtual_hosts`]. Each client has a copy of its [`Cluster`], which would miss a change.
static VIRTUAL_HOSTS: RwLock<BTreeMap<String, BTreeSet<Ipv4Addr>>> = RwLock::new(BTreeMap::new());

/// Replaces the host names and addresses whose destination can change during a run, as that of a Kubernetes
/// Service does. Each is mapped to the [`ip`](Container::ip) of the containers that it now leads to. This applies
/// to the [containers](Cluster::containers) of every cluster in this process.
pub fn set_virtual_hosts(hosts: BTreeMap<String, BTreeSet<Ipv4Addr>>) {
    *VIRTUAL_HOSTS.write().unwrap_or_else(PoisonError::into_inner) = hosts;
}

/// A node or a supporting service, as the other containers know it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Container {
    /// Its name in faults, and in [`Cluster::nodes`] if it is there.
    pub name: Name,
    pub ip: Ipv4Addr,
    /// Its host names, such as its service and aliases, and its other addresses.
    pub hosts: Vec<String>,
    /// The TCP ports that it is known to listen on.
    pub ports: Vec<u16>,
    /// Each port of this host that is forwarded to it, with its own port.
    pub published: Vec<(u16, u16)>,
    /// Whether its command line is that of a Redis sentinel.
    pub is_sentinel: bool,
}

impl Container {
    /// A container of which only the address is known.
    pub fn new(name: Name, ip: Ipv4Addr) -> Container {
        let (hosts, ports, published) = Default::default();
        Container { name, ip, hosts, ports, published, is_sentinel: false }
    }

    pub(crate) fn is_known_as(&self, host: &str) -> bool {
        // A Kubernetes cluster may have any domain.
        let relative = host.find(".svc.").map_or(host, |start| &host[..start + ".svc".len()]);
        let is_own =
            |it: &String| it.eq_ignore_ascii_case(host) || it.eq_ignore_ascii_case(relative);
        host.parse() == Ok(self.ip) || self.hosts.iter().any(is_own)
    }
}

impl Cluster {
    /// Replaces the [containers](Cluster::containers).
    pub fn set_containers(&mut self, containers: &[Container]) {
        let json = serde_json::to_string(containers).expect("plain data");
        self.settings.insert(SETTING.into(), json);
    }

    /// Empty unless the cluster consists of services. Each call parses them.
    pub fn containers(&self) -> Vec<Container> {
        let mut containers: Vec<Container> =
            serde_json::from_str(self.setting(SETTING)).unwrap_or_default();
        let virtual_hosts = VIRTUAL_HOSTS.read().unwrap_or_else(PoisonError::into_inner);
        for container in &mut containers {
            for (host, destinations) in virtual_hosts.iter() {
                if !destinations.contains(&container.ip) {
                    container.hosts.retain(|it| it != host);
                } else if !container.hosts.contains(host) {
                    container.hosts.push(host.clone());
                }
            }
        }
        containers
    }

    /// The node that has this name, or whose container alone has this host name or address.
    pub(crate) fn node_known_as(&self, host: &str) -> Option<&Node> {
        let named = |name: &str| self.nodes.iter().find(|node| *node.name == *name);
        named(host).or_else(|| {
            let mut matches = self.containers().into_iter().filter(|it| it.is_known_as(host));
            named(&matches.next().filter(|_| matches.next().is_none())?.name)
        })
    }

    /// The node that a server means by an address, which may be valid only inside the containers or only on
    /// this host. `usual` is the database's default port.
    pub(crate) fn node_advertised_as(&self, host: &str, port: u16, usual: u16) -> Option<&Node> {
        let is_exact = |node: &&Node| {
            crate::loopback::parse(host) == Some(node.ip) && node.address(usual).port() == port
        };
        if let Some(node) = self.nodes.iter().find(is_exact) {
            return Some(node);
        }
        let containers = self.containers();
        let mut matches: Vec<_> = containers.iter().filter(|it| it.is_known_as(host)).collect();
        if matches.is_empty() {
            let publishes =
                |it: &&Container| it.published.iter().any(|(public, _)| *public == port);
            matches.extend(containers.iter().filter(publishes).filter(|_| may_be_this_host(host)));
        }
        // The name of a service with several replicas identifies none of them.
        let [container] = matches[..] else { return None };
        self.nodes.iter().find(|node| node.name == container.name)
    }
}

/// Names such as `host.docker.internal` resolve only inside a container. Only an own address can be bound.
fn may_be_this_host(host: &str) -> bool {
    host.parse::<IpAddr>().map_or(true, |ip| UdpSocket::bind((ip, 0)).is_ok())
}

#[cfg(test)]
pub(crate) mod tests {
    use super::*;

    /// Nodes n1 to n3 at 192.0.2.N, of the service `db` with the aliases `db-N` and the published ports 700N.
    pub fn cluster(supporting: &[Container]) -> Cluster {
        let container = |n: u8| Container {
            hosts: vec!["db".into(), format!("db-{n}"), format!("198.51.100.{n}")],
            ports: vec![6379],
            published: vec![(7000 + u16::from(n), 6379)],
            ..Container::new(format!("n{n}").into(), [192, 0, 2, n].into())
        };
        let databases = [1, 2, 3].map(container);
        let node = |(index, it): (usize, &Container)| Node {
            name: it.name.clone(),
            index,
            ip: it.ip,
            port: None,
        };
        let mut cluster = Cluster::new((1..).zip(&databases).map(node).collect(), [].into());
        cluster.set_containers(&[&databases, supporting].concat());
        cluster
    }

    #[test]
    fn a_host_means_a_node_only_if_it_is_unique() {
        let cluster = cluster(&[]);
        let found =
            ["n1", "db-2", "198.51.100.3", "db"].map(|it| Some(cluster.node_known_as(it)?.index));
        assert_eq!(found, [Some(1), Some(2), Some(3), None]);
    }

    #[test]
    fn a_virtual_host_follows_its_destination_in_any_cluster_domain() {
        // No other test has these addresses, because the hosts are those of the whole process.
        let ip = |host: u8| Ipv4Addr::new(203, 0, 113, 100 + host);
        let mut cluster = cluster(&[]);
        cluster.set_containers(&[1, 2].map(|it| Container::new(format!("n{it}").into(), ip(it))));
        for number in [1, 2] {
            set_virtual_hosts([("rw.test.svc".into(), [ip(number)].into())].into());
            let node = cluster.node_advertised_as("rw.test.svc.example.org.", 6379, 6379);
            assert_eq!(node.map(|it| it.index), Some(usize::from(number)));
        }
    }

    #[test]
    fn an_advertised_address_is_matched_by_name_address_or_published_port() {
        let proxy = Container::new("proxy".into(), [192, 0, 2, 9].into());
        let cluster = cluster(&[Container { hosts: vec!["proxy".into()], ..proxy }]);
        for (host, port, expected) in [
            ("192.0.2.1", 6379, Some("n1")),
            ("DB-2", 16379, Some("n2")),
            ("198.51.100.3", 6379, Some("n3")),
            ("host.docker.internal", 7002, Some("n2")),
            ("127.0.0.1", 7003, Some("n3")),
            ("db-1", 7003, Some("n1")),
            ("db", 6379, None),
            ("proxy", 7001, None),
            ("203.0.113.1", 7001, None),
            ("localhost", 6379, None),
        ] {
            let found = cluster.node_advertised_as(host, port, 6379).map(|node| &*node.name);
            assert_eq!(found, expected, "{host}:{port}");
        }
    }
}
