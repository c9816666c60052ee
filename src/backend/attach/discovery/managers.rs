//! What the failover managers add to the members that the servers report.

use std::collections::BTreeSet;
use std::net::{SocketAddr, SocketAddrV4};

use splitbrain_spec::cluster::health::Health;
use splitbrain_spec::{Daemon, NodeRole, NodeSpec, TargetSpec};
use splitbrain_targets::loopback;
use splitbrain_targets::members::{Member, Roles};

use super::inquiry::Inquiry;
use super::patroni;
use crate::attach::agent::node_agent;
use crate::attach::host::daemons::{Peer, Tie};
use crate::attach::host::{Host, processes};
use crate::attach::open_machines;

/// It promotes a standby, but does not demote the old primary.
const UNFENCED_MANAGER: &str = "repmgrd";
const POSTGRES_PORT: u16 = 5432;

/// The process that listens at the address of a local node.
pub fn listener(host: &Host, node: &NodeSpec) -> Option<u32> {
    host.listener(SocketAddrV4::new(node.ip, node.port?))
}

impl Inquiry<'_> {
    fn ties_of(&self, node: &NodeSpec) -> impl Iterator<Item = &Tie> {
        let server = listener(self.host(), node);
        self.ties.iter().filter(move |tie| Some(tie.server) == server)
    }

    /// Those of the node's server, unless the user has made them part of another node.
    pub fn daemons(&self, node: &NodeSpec) -> Vec<Daemon> {
        let host = self.host();
        let others = self.target.nodes.all().iter().filter(|it| it.name != node.name);
        let others = others.filter_map(|it| {
            processes::find(std::slice::from_ref(it), &host.sockets, &host.parents).ok()?.pop()
        });
        let taken = BTreeSet::from_iter(others.flat_map(|it| it.processes));
        let is_free = |daemon: &&Daemon| {
            daemon.workers.iter().chain([&daemon.process]).all(|it| !taken.contains(it))
        };
        self.ties_of(node).map(|tie| &tie.daemon).filter(is_free).cloned().collect()
    }

    /// The Patroni process that manages the node's server.
    pub fn patroni(&self, node: &NodeSpec) -> Option<u32> {
        let mut daemons = self.ties_of(node).map(|tie| tie.daemon.process);
        daemons.find(|it| patroni::is_patroni(self.host(), *it))
    }

    /// The servers that the node's manager knows of.
    pub async fn managed_members(&self, node: &NodeSpec) -> Vec<Member> {
        match self.patroni(node).zip(node.port) {
            Some((process, port)) => patroni::members(self.host(), process, port).await,
            None => Vec::new(),
        }
    }

    /// What the managers of these database nodes connect to, other than the nodes.
    pub fn coordinators(&self, nodes: &[NodeSpec]) -> BTreeSet<Peer> {
        let servers = Vec::from_iter(nodes.iter().filter_map(|it| listener(self.host(), it)));
        let ties = nodes.iter().flat_map(|node| self.ties_of(node));
        let mut peers = BTreeSet::from_iter(ties.flat_map(|tie| &tie.coordinators).copied());
        peers.retain(|peer| peer.process.is_none_or(|it| !servers.contains(&it)));
        // A monitor that runs the nodes' program also connects to the servers of other clusters.
        let is_like_node = |process: &u32| {
            servers.iter().any(|it| self.host().identity(*it) == self.host().identity(*process))
        };
        let dialed = BTreeSet::from_iter(peers.iter().filter_map(|it| it.process));
        let others = dialed.iter().filter(|it| !is_like_node(it)).flat_map(|it| self.peers_of(*it));
        let others = others.filter(|it| !dialed.contains(it)).filter_map(|process| {
            let address = loopback::endpoint(*self.host().listening(process).first()?);
            Some(Peer { address, process: Some(process) })
        });
        peers.extend(Vec::from_iter(others));
        let mut seen = BTreeSet::new();
        peers.retain(|peer| peer.process.is_none_or(|it| seen.insert(it)));
        peers
    }

    /// The other local members of a coordinator's own cluster.
    fn peers_of(&self, coordinator: u32) -> impl Iterator<Item = u32> {
        let host = self.host();
        let ends = self.observation.local_connections().flat_map(|(a, b)| [(a, b), (b, a)]);
        let peers = ends.filter(move |(own, _)| *own == coordinator).map(|(_, peer)| peer);
        peers.filter(move |it| host.identity(*it) == host.identity(coordinator))
    }
}

pub fn coordinator(address: SocketAddr) -> Member {
    let host = match address {
        SocketAddr::V4(address) => address.ip().to_string(),
        SocketAddr::V6(address) => format!("[{}]", address.ip()),
    };
    let member = Member::new("coordinator", Roles::VOTER, &host, Some(address.port()));
    Member { is_supporting: true, is_shared: true, ..member }
}

/// The programs or supporting nodes that should replace an isolated leader.
pub fn names(target: &TargetSpec, health: &Health) -> Vec<String> {
    let daemons = target.nodes.database().iter().flat_map(|node| &node.daemons);
    let programs = daemons.filter(|it| it.is_manager).map(|it| it.program.clone());
    let programs = BTreeSet::from_iter(programs);
    // Containers also come with the services of an application.
    let needs_manager = health.primaries().len() == 1
        && health.reports().all(|(_, it)| !it.roles.votes)
        && !target.is_containerized();
    if !programs.is_empty() || !needs_manager {
        return Vec::from_iter(programs);
    }
    let supporting = target.nodes.all().iter().filter(|node| node.role != NodeRole::Database);
    supporting.map(|node| node.name.to_string()).collect()
}

/// A manager that is known to leave two primaries, if one is connected to the nodes from their machines.
pub async fn unfenced(target: &TargetSpec) -> Option<String> {
    if !target.has_driver("postgres") || target.has_pods() {
        return None;
    }
    let nodes = target.nodes.database().iter();
    let ports = Vec::from_iter(nodes.map(|it| Some(it.port.unwrap_or(POSTGRES_PORT))));
    for machine in open_machines(target).await.into_iter().flatten() {
        let sockets = node_agent::sockets(&*machine).await.unwrap_or_default();
        let clients = sockets.iter().filter(|it| ports.contains(&it.peer.port));
        if clients.flat_map(|it| &it.processes).any(|(program, _)| program == UNFENCED_MANAGER) {
            return Some(UNFENCED_MANAGER.into());
        }
    }
    None
}
