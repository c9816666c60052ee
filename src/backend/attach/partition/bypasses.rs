//! Records the containers, hosts and processes through which nodes could communicate during a partition.
//!
//! A container is any network namespace of this host other than splitbrain's and the nodes'. That needs no
//! engine, which `--attach` and `access: namespace` may not have. The engine supplies names and published
//! ports. In a Compose project that leaves the containers of other projects, and those in the host's network.
//! For pods, the containers are the other workloads of their namespaces, and each address beyond those.
//! With ssh, they are the other hosts. The processes of this host are in [`outsiders`].

use std::collections::BTreeSet;
use std::io;
use std::net::{IpAddr, SocketAddr};

use futures::future::try_join_all;
use splitbrain_checkers::history::{Name, Time};
use splitbrain_checkers::verdict::Bypass;
use splitbrain_containers::engine::{self, Engine, Listed};
use splitbrain_faults::Network;
use splitbrain_spec::{NodeSpec, Nodes, Site, TargetSpec};
use splitbrain_store::RunFolder;
use splitbrain_support::clock::Clock;
use splitbrain_support::moves::Moves;
use splitbrain_support::netns::{self, is_own};

use super::addresses;
use super::firewall::Firewall;
use super::peers::{self, Peers};
use crate::attach::agent::node_agent::KeeperError;
use crate::attach::host::{Host, outsiders};
use crate::attach::pods::Pods;

/// The usual ports of the Kubernetes API server and of its Service, whose address belongs to no namespace.
const API_SERVER_PORTS: [u16; 2] = [443, 6443];

pub struct Recorder {
    nodes: Nodes,
    applications: Vec<String>,
    folder: RunFolder,
}

/// The connections of the nodes near the end of a partition.
pub struct Observed {
    time: Time,
    /// Of each database node, or with ssh of every node. Empty for local processes.
    peers: Vec<Peers>,
    /// `None` unless the nodes are processes or namespaces of this host.
    host: Option<Host>,
}

/// A container that is not a node.
#[derive(Default)]
struct Container {
    name: String,
    addresses: BTreeSet<IpAddr>,
    /// The other ends of its TCP connections.
    remotes: BTreeSet<IpAddr>,
    /// The ports of this host that are forwarded to it.
    published: BTreeSet<u16>,
}

impl Recorder {
    /// `None` unless there are several database nodes.
    pub fn new(target: &TargetSpec, folder: &RunFolder) -> Option<Recorder> {
        let (nodes, applications) = (target.nodes.clone(), target.applications.clone());
        (nodes.database().len() > 1).then(|| Recorder {
            nodes,
            applications,
            folder: folder.clone(),
        })
    }

    fn site(&self) -> &Site {
        &self.nodes.all()[0].site
    }

    /// Call while the partition is in effect.
    pub async fn observe(
        &self,
        firewall: &Firewall,
        clock: Clock,
    ) -> Result<Observed, KeeperError> {
        let (time, keepers) = (clock.now(), firewall.keepers());
        let peers = match self.site() {
            Site::Local { .. } => Vec::new(),
            Site::Ssh(_) => {
                let mut peers = try_join_all(keepers.iter().map(peers::of_host)).await?;
                let own = try_join_all(keepers.iter().map(addresses::of)).await?;
                for peers in &mut peers {
                    peers.addresses.retain(|ip| !own.iter().any(|node| node.contains(ip)));
                }
                peers
            }
            _ => firewall.peers(self.nodes.database().len()).await?,
        };
        let is_here = !self.site().is_remote() && self.site().pod().is_none();
        Ok(Observed { time, peers, host: if is_here { Some(Host::read().await?) } else { None } })
    }

    pub async fn record(&self, observed: Observed, moves: &Moves) -> io::Result<()> {
        let Observed { time, mut peers, host } = observed;
        let Some(host) = host else {
            let nodes = self.nodes.all().iter().map(|node| node.ip.into());
            let hosts = external(&peers, &nodes.collect());
            return self.append(time, peers, hosts);
        };
        let (nodes, own) = (outsiders::ends(&self.nodes, &host, moves), std::process::id());
        for bypass in outsiders::bypasses(time, &host, &nodes, own, &self.applications) {
            self.folder.append_bypass(&bypass)?;
        }
        let mut processes =
            self.nodes.database().iter().filter_map(|it| it.site.namespace_process());
        let api_server = processes.any(netns::is_pod).then(Container::api_server);
        for peers in &mut peers {
            // The clients run on this host.
            peers.addresses.retain(|ip| !is_own(*ip) && !self.is_node(ip, moves));
            peers.dialed.retain(|address| {
                let is_api_server =
                    api_server.is_some() && API_SERVER_PORTS.contains(&address.port());
                is_own(address.ip()) || is_api_server && !self.is_node(&address.ip(), moves)
            });
        }
        if peers.iter().filter(|peers| **peers != Peers::default()).count() < 2 {
            return Ok(());
        }
        let mut containers = self.containers(moves).await;
        containers.extend(api_server);
        self.append(time, peers, containers)
    }

    /// As [`Recorder::record`], for pods. `local` has their [`Pods::local_addresses`].
    pub fn record_of_pods(
        &self,
        Observed { time, peers, .. }: Observed,
        pods: &Pods,
        mut local: BTreeSet<IpAddr>,
    ) -> io::Result<()> {
        for node in self.nodes.all() {
            if let Site::ApiServer(site) = &node.site {
                local.extend(site.endpoints.iter().map(SocketAddr::ip));
            }
        }
        let workload = |(name, addresses)| Container { name, addresses, ..Container::default() };
        let mut containers = external(&peers, &local);
        containers.extend(pods.others().into_iter().map(workload));
        self.append(time, peers, containers)
    }

    fn append(
        &self,
        time: Time,
        peers: Vec<Peers>,
        mut containers: Vec<Container>,
    ) -> io::Result<()> {
        containers.retain(|it| !self.applications.iter().any(|name| it.is_known_as(name)));
        let nodes: Vec<_> = self.nodes.all_names().into_iter().zip(peers).collect();
        bypasses(time, &nodes, &containers).iter().try_for_each(|it| self.folder.append_bypass(it))
    }

    fn is_node(&self, ip: &IpAddr, moves: &Moves) -> bool {
        self.nodes.all().iter().any(|node| *ip == moves.current_v4(node.ip))
    }

    async fn containers(&self, moves: &Moves) -> Vec<Container> {
        let mut listed = self.listed().await.unwrap_or_default();
        // Another engine may use the same addresses.
        if !listed.iter().flat_map(Listed::addresses).any(|ip| self.is_node(&ip, moves)) {
            listed.clear();
        }
        let container = |process: u32| {
            let addresses = netns::addresses(process);
            if addresses.iter().any(|ip| self.is_node(ip, moves)) {
                return None;
            }
            let first = addresses.first()?;
            let known = listed.iter().find(|it| it.addresses().any(|ip| addresses.contains(&ip)));
            let kind =
                || if netns::has_kubelet(process) { "the Kubernetes node" } else { "container" };
            Some(Container {
                name: known.map_or_else(|| format!("{} {first}", kind()), |it| it.name().into()),
                published: known.into_iter().flat_map(Listed::published_ports).collect(),
                remotes: netns::remotes(process),
                addresses,
            })
        };
        let others = netns::namespaces().filter(|process| !netns::is_ours(*process));
        others.filter_map(container).chain(self.in_host_network(&listed)).collect()
    }

    /// The supporting nodes in the host's network, as one container with the ports that no other publishes.
    fn in_host_network(&self, listed: &[Listed]) -> Option<Container> {
        let is_in_host = |it: &&NodeSpec| *it.network() == Network::Foreign && it.ip.is_loopback();
        let names: Vec<&str> =
            self.nodes.all().iter().filter(is_in_host).map(|node| &*node.name).collect();
        let mut published = netns::listening_ports(std::process::id());
        published
            .retain(|port| !listed.iter().flat_map(Listed::published_ports).any(|it| it == *port));
        let (addresses, remotes) = Default::default();
        (!names.is_empty()).then(|| Container {
            name: names.join(" or "),
            addresses,
            remotes,
            published,
        })
    }

    async fn listed(&self) -> Result<Vec<Listed>, String> {
        let named = self.nodes.all().iter().find_map(|node| node.site.engine_socket());
        Engine::new(&engine::socket(named)?)?.list(false).await
    }
}

impl Container {
    fn api_server() -> Container {
        let (addresses, remotes) = Default::default();
        let (name, published) = ("the Kubernetes API server".into(), API_SERVER_PORTS.into());
        Container { name, addresses, remotes, published }
    }

    /// A workload is also known without its kind.
    fn is_known_as(&self, name: &str) -> bool {
        self.name == name
            || self.name.rsplit('/').next() == Some(name)
            || name.parse().is_ok_and(|ip| self.addresses.contains(&ip))
    }

    fn is_peer_of(&self, node: &Peers) -> bool {
        let is_published = |address: &SocketAddr| self.published.contains(&address.port());
        !self.addresses.is_disjoint(&node.addresses) || node.dialed.iter().any(is_published)
    }
}

/// The peers of pods or hosts that are not `local`. Identifying them would require access to them, so
/// they all count as connected, like the members of one coordinator.
fn external(peers: &[Peers], local: &BTreeSet<IpAddr>) -> Vec<Container> {
    let is_external = |ip: &IpAddr| {
        let is_link_local = matches!(ip, IpAddr::V6(it) if it.is_unicast_link_local());
        !(local.contains(ip) || ip.is_loopback() || ip.is_unspecified() || is_link_local)
    };
    let all = peers.iter().flat_map(|it| &it.addresses).copied();
    let all = BTreeSet::from_iter(all.filter(is_external));
    let container = |ip: &IpAddr| Container {
        name: ip.to_string(),
        addresses: [*ip].into(),
        remotes: all.clone(),
        ..Container::default()
    };
    all.iter().map(container).collect()
}

/// The connected components. `is_connected` need only hold in one direction.
pub fn groups<T>(all: &[T], is_connected: impl Fn(&T, &T) -> bool) -> Vec<Vec<&T>> {
    let mut groups: Vec<Vec<&T>> = Vec::new();
    for one in all {
        let is_joined = |group: &mut Vec<&T>| {
            group.iter().any(|member| is_connected(member, one) || is_connected(one, member))
        };
        let merged = groups.extract_if(.., is_joined).flatten().chain([one]).collect();
        groups.push(merged);
    }
    groups
}

/// One bypass for each group of connected containers that at least two nodes reach. Each node may use a
/// different member of such a group, as Patroni does with etcd.
fn bypasses(time: Time, nodes: &[(Name, Peers)], containers: &[Container]) -> Vec<Bypass> {
    let groups = groups(containers, |one, other| !one.remotes.is_disjoint(&other.addresses));
    let bypass = |group: Vec<&Container>| {
        let mut bypass = Bypass::new(time, BTreeSet::new(), BTreeSet::new());
        for (node, peers) in nodes {
            for container in group.iter().filter(|container| container.is_peer_of(peers)) {
                bypass.nodes.insert(node.clone());
                bypass.containers.insert(container.name.clone());
            }
        }
        bypass
    };
    groups.into_iter().map(bypass).filter(|bypass| bypass.nodes.len() > 1).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn ips(hosts: &[u8]) -> BTreeSet<IpAddr> {
        hosts.iter().map(|host| IpAddr::from([10, 0, 0, *host])).collect()
    }

    fn container(host: u8, remotes: &[u8]) -> Container {
        let (name, published) = (format!("c{host}"), [7000 + u16::from(host)].into());
        Container { name, addresses: ips(&[host]), remotes: ips(remotes), published }
    }

    fn peers(hosts: &[u8]) -> Peers {
        Peers { addresses: ips(hosts), ..Peers::default() }
    }

    /// As `NODES: CONTAINERS`.
    fn found(peers: [Peers; 3], containers: &[Container]) -> Vec<String> {
        let nodes: Vec<_> = ["n1", "n2", "n3"].map(Name::from).into_iter().zip(peers).collect();
        let text = |it: Bypass| {
            let (nodes, containers) = (Vec::from_iter(it.nodes), Vec::from_iter(it.containers));
            format!("{}: {}", nodes.join(" "), containers.join(" "))
        };
        bypasses(Time(0), &nodes, containers).into_iter().map(text).collect()
    }

    #[test]
    fn a_container_of_two_nodes_is_a_bypass_and_a_sidecar_is_not() {
        let containers = [4, 5, 6, 7].map(|host| container(host, &[]));
        let nodes = [peers(&[4, 5, 99]), peers(&[4, 6, 99]), peers(&[7])];
        assert_eq!(found(nodes, &containers), ["n1 n2: c4"]);
    }

    #[test]
    fn connected_containers_are_one_bypass() {
        let containers =
            [container(4, &[7]), container(5, &[]), container(6, &[]), container(7, &[5])];
        let nodes = [peers(&[4]), peers(&[5]), peers(&[6])];
        assert_eq!(found(nodes, &containers), ["n1 n2: c4 c5"]);
    }

    #[test]
    fn the_external_peers_of_pods_are_one_bypass() {
        let nodes = [peers(&[1, 4]), peers(&[1, 5]), peers(&[1])];
        let containers = external(&nodes, &ips(&[1]));
        assert_eq!(found(nodes, &containers), ["n1 n2: 10.0.0.4 10.0.0.5"]);
    }

    #[test]
    fn pods_reach_the_api_server_at_its_service() {
        let dialing = |port| Peers { dialed: [([10, 96, 0, 1], port).into()].into(), ..peers(&[]) };
        let nodes = [dialing(443), dialing(53), dialing(443)];
        assert_eq!(found(nodes, &[Container::api_server()]), ["n1 n3: the Kubernetes API server"]);
    }

    #[test]
    fn a_published_port_leads_to_its_container() {
        let dialing =
            |port| Peers { dialed: [([10, 0, 0, 254], port).into()].into(), ..peers(&[]) };
        let nodes = [dialing(7004), dialing(53), dialing(7004)];
        assert_eq!(found(nodes, &[container(4, &[])]), ["n1 n3: c4"]);
    }
}
