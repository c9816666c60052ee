//! `--discover`: finds the members of a cluster from some of its addresses. Only servers on this host, and
//! those that the user listed, are contacted.

mod unprivileged;

use std::collections::{BTreeSet, VecDeque};
use std::net::{IpAddr, SocketAddrV4};

use futures::StreamExt;
use futures::future::{join_all, ready};
use futures::stream::FuturesOrdered;
use splitbrain_drivers as drivers;
use splitbrain_spec::cluster::url::Protocol;
use splitbrain_spec::{NodeRole, NodeSpec, Site, TargetSpec};
use splitbrain_targets::driver::{Cluster, Node};
use splitbrain_targets::loopback::endpoint;
use splitbrain_targets::members::{Member, Replication, Roles};
use tokio::net::TcpStream;
use tokio::time::timeout;

use super::inquiry::{Inquiry, is_unlocated};
use super::managers;
use super::matching::{Identity, Reported, unrelated};
use super::proxy::Proxy;
use super::survey::{identity, is_accessible, is_down, report};
use crate::attach::preflight::examine::PATIENCE;

/// A member of the cluster.
#[derive(Debug)]
pub struct Discovered {
    pub member: Member,
    pub place: Place,
}

#[derive(Debug, PartialEq, Eq)]
pub enum Place {
    /// It is the target's node with this index.
    Listed(usize),
    /// On this host.
    At(SocketAddrV4),
    /// A coordinator on this host, which other clusters may share.
    Shared(SocketAddrV4),
    /// On another host, which was not contacted, at `HOST:PORT`. Without [a port](Member::port), that is a guess.
    Elsewhere(String),
    /// On this host, where nothing listens at this address.
    Down(SocketAddrV4),
    /// On this host, but its server was not found, for this reason.
    Unknown(String),
}

/// Why a discovery stopped.
pub enum Obstacle {
    /// The driver cannot ask for the members.
    Unsupported,
    /// A listed node did not report them.
    Refused { address: SocketAddrV4, error: String },
    /// The listed node with this index only passes requests on. The error says which address to give.
    Proxy { index: usize, program: String, server: Result<SocketAddrV4, String> },
    /// The addresses of two servers in different clusters.
    TwoClusters(String, String),
    /// The address of a primary on another host, to which the clients would be redirected.
    RemotePrimary(String),
    /// A MongoDB member that the others do not list to this login.
    HiddenMember(SocketAddrV4),
}

/// A member that was found at an address.
struct Server {
    node: NodeSpec,
    identity: Identity,
    /// The other members that it knows of.
    reports: Vec<Reported>,
}

impl Server {
    fn is_database(&self) -> bool {
        self.identity.own.as_ref().is_some_and(|own| !own.is_supporting)
    }
}

struct Explorer<'a> {
    inquiry: Inquiry<'a>,
    found: Vec<Discovered>,
    servers: Vec<Server>,
    /// The reports that were handled.
    seen: Vec<Reported>,
    queue: VecDeque<Reported>,
    /// The first server at which the login may not list the members.
    denial: Option<Obstacle>,
}

/// The listed database nodes in their order, followed by all other members.
pub async fn discover(target: &TargetSpec) -> Result<Vec<Discovered>, Obstacle> {
    let (found, servers, seen, queue, denial) = Default::default();
    let inquiry = Inquiry::new(target).await;
    let mut explorer = Explorer { inquiry, found, servers, seen, queue, denial };
    for (index, node) in target.nodes.all().iter().enumerate() {
        explorer.add_listed(index, node).await?;
    }
    while let Some(reported) = explorer.queue.pop_front() {
        explorer.follow(reported).await;
    }
    explorer.require_no_hidden_member().await?;
    match explorer.denial.take() {
        Some(denial) => explorer.complete_without_privileges(denial).await?,
        None => explorer.require_one_cluster()?,
    }
    explorer.add_coordinators().await;
    let mut found = explorer.found;
    // Stable, so the listed database nodes keep their order.
    found.sort_by_key(|it| match &it.place {
        Place::Listed(index) if it.member.is_supporting => {
            let node = &target.nodes.all()[*index];
            (1, node.port.map(|port| SocketAddrV4::new(node.ip, port)))
        }
        Place::Listed(_) => (0, None),
        Place::At(address) | Place::Shared(address) => (1, Some(*address)),
        Place::Elsewhere(_) | Place::Down(_) | Place::Unknown(_) => (2, None),
    });
    Ok(found)
}

impl Explorer<'_> {
    fn seed(&self) -> &NodeSpec {
        &self.inquiry.target.nodes.all()[0]
    }

    async fn add_listed(&mut self, index: usize, node: &NodeSpec) -> Result<(), Obstacle> {
        if node.role != NodeRole::Database {
            let identity = identity(&self.inquiry, (node, None));
            self.servers.push(Server { node: node.clone(), identity, reports: Vec::new() });
            return Ok(());
        }
        let address = SocketAddrV4::new(node.ip, node.port.unwrap_or_default());
        let members = self.ask(node).await.ok_or(Obstacle::Unsupported)?;
        let members = members.or_else(|error| self.tolerate_denial(address, error))?;
        if let Some(proxy) = self.proxy(node, &members) {
            let server = proxy.server().await;
            return Err(Obstacle::Proxy { index, program: proxy.program, server });
        }
        let fallback = Member::new("node", Roles::ALL, "", node.port);
        self.add(node, Place::Listed(index), fallback, members).await;
        Ok(())
    }

    fn proxy(&self, node: &NodeSpec, members: &[Member]) -> Option<Proxy> {
        Proxy::at(self.inquiry.host(), node, &members.iter().find(|it| it.is_self)?.status)
    }

    fn require_one_cluster(&self) -> Result<(), Obstacle> {
        // Other hosts were not asked, and may know each other by other addresses.
        if self.inquiry.target.is_remote() {
            return Ok(());
        }
        let servers = Vec::from_iter(self.servers.iter().filter(|it| it.is_database()));
        let views = Vec::from_iter(servers.iter().map(|it| (&it.identity, &it.reports[..])));
        if let Some((one, other)) = unrelated(&views) {
            return Err(Obstacle::TwoClusters(
                servers[one].node.address(),
                servers[other].node.address(),
            ));
        }
        self.found.iter().try_for_each(|it| match (&it.place, &it.member.status.replication) {
            (Place::Elsewhere(address), Some(Replication::Primary)) => {
                Err(Obstacle::RemotePrimary(address.clone()))
            }
            _ => Ok(()),
        })
    }

    /// A node that is reached as the first listed one is.
    fn node_at(&self, address: SocketAddrV4) -> NodeSpec {
        let (name, site) = (self.seed().name.clone(), self.seed().site.clone());
        let site = match site {
            Site::Local { .. } => Site::Local { process: None },
            // No process has this ID, so the node is known by its address alone.
            _ => Site::Namespace { process: 0 },
        };
        NodeSpec::database(name, *address.ip(), Some(address.port()), site)
    }

    async fn ask(&self, node: &NodeSpec) -> Option<Result<Vec<Member>, String>> {
        let for_driver =
            |it: &NodeSpec| Node { name: it.name.clone(), index: 1, ip: it.ip, port: it.port };
        // A sentinel that monitors several groups reports that of the servers so far.
        let is_redis =
            Protocol::of_driver(self.inquiry.target.driver_name()) == Some(Protocol::Redis);
        let known =
            self.servers.iter().filter(|it| is_redis && it.is_database()).map(|it| &it.node);
        let nodes = [node].into_iter().chain(known).map(for_driver).collect();
        let cluster = Cluster { nodes, ..drivers::cluster(self.inquiry.target) };
        self.inquiry.ask(&cluster, &cluster.nodes[0]).await
    }

    /// Notes a server, and queues the `members` that it reported. `fallback` is what others reported of it.
    async fn add(
        &mut self,
        node: &NodeSpec,
        place: Place,
        fallback: Member,
        mut members: Vec<Member>,
    ) {
        let host = self.inquiry.host();
        members.extend(self.inquiry.managed_members(node).await);
        let own = members.extract_if(.., |member| member.is_self).next().unwrap_or(fallback);
        let identity = identity(&self.inquiry, (node, Some(own.clone())));
        self.found.push(Discovered { member: own, place });
        let reports = members.into_iter().map(|member| report(host, member, node));
        let reports = join_all(reports).await;
        self.queue.extend(reports.iter().cloned());
        self.servers.push(Server { node: node.clone(), identity, reports });
    }

    /// MongoDB lists its hidden members only to a login with `clusterMonitor`. They are connected to the others,
    /// so data would cross a partition through them. Only such a member itself demands the role.
    async fn require_no_hidden_member(&self) -> Result<(), Obstacle> {
        if Protocol::of_driver(self.inquiry.target.driver_name()) != Some(Protocol::Mongodb) {
            return Ok(());
        }
        let (host, known) = (self.inquiry.host(), self.known_processes());
        let links = host.connections();
        let peers = links.iter().filter(|it| known.contains(&it.process)).filter_map(|it| it.peer);
        let peers = BTreeSet::from_iter(peers.filter(|it| self.is_new_server(*it)));
        for address in peers.into_iter().flat_map(|it| host.listening(it)) {
            if let Some(Err(error)) = self.ask(&self.node_at(address)).await
                && error.contains("`clusterMonitor`")
            {
                return Err(Obstacle::HiddenMember(address));
            }
        }
        Ok(())
    }

    /// Call when all servers are known, because a manager also connects to some of those.
    async fn add_coordinators(&mut self) {
        let servers = self.servers.iter().filter(|it| it.is_database());
        let nodes = Vec::from_iter(servers.map(|it| it.node.clone()));
        for peer in self.inquiry.coordinators(&nodes) {
            let member = managers::coordinator(peer.address);
            let reported = report(self.inquiry.host(), member, self.seed()).await;
            self.follow(reported).await;
        }
    }

    /// Whether a local process runs the same program as a server that was found, and is none of them.
    fn is_new_server(&self, process: u32) -> bool {
        let host = self.inquiry.host();
        let known = || self.servers.iter().flat_map(|it| &it.identity.processes);
        known().all(|it| *it != process)
            && known().any(|it| host.program(*it) == host.program(process))
    }

    fn is_known(&self, reported: &Reported) -> bool {
        // A sentinel on the host of a database node is listed too, so that the driver knows its port.
        let is_separate = reported.member.is_supporting && !self.inquiry.target.is_local();
        let mut servers = self.servers.iter().filter(|it| !(is_separate && it.is_database()));
        // An ID such as MySQL's `server_id` may also be that of a listed node of another cluster.
        let is_other = |ip: &IpAddr| {
            let (IpAddr::V4(ip), Some(port)) = (ip, reported.member.port) else { return false };
            let listener = self.inquiry.host().listener(SocketAddrV4::new(*ip, port));
            reported.is_here && listener.is_some_and(|it| self.is_new_server(it))
        };
        servers.any(|it| it.identity.includes(reported)) && !reported.addresses.iter().any(is_other)
            || self.seen.iter().any(|earlier| earlier.is_same(reported))
    }

    /// Looks for a member without an address among the processes that the servers are connected to. If it is not
    /// found, the survey of the run reports it.
    async fn find_by_connection(&mut self, member: Member) {
        let host = self.inquiry.host();
        let mut links = host.connections();
        links.retain(|it| {
            self.servers.iter().any(|server| server.identity.processes.contains(&it.process))
        });
        let peers = BTreeSet::from_iter(links.iter().filter_map(|it| it.peer));
        if let Some(address) = self.new_arbitrator(&peers).filter(|_| member.is_supporting) {
            return self.add(&self.node_at(address), Place::At(address), member, Vec::new()).await;
        }
        let peers = peers.into_iter().filter(|it| self.is_new_server(*it));
        let is_for_clients = |address: &SocketAddrV4| {
            links.iter().all(|it| it.socket.peer.port != Some(address.port()))
        };
        let candidates =
            Vec::from_iter(peers.flat_map(|it| host.listening(it)).filter(is_for_clients));
        let is_meant = |own: &Member| own.id.is_some() && own.id == member.id;
        if let Some((address, members)) = self.first_response(&candidates, is_meant).await {
            self.add(&self.node_at(address), Place::At(address), member, members).await;
        }
    }

    /// The address of a Galera arbitrator among these processes that is no node yet. It cannot be asked, but it
    /// belongs to the one cluster that it is connected to.
    fn new_arbitrator(&self, peers: &BTreeSet<u32>) -> Option<SocketAddrV4> {
        let (host, known) = (self.inquiry.host(), self.known_processes());
        let is_new = |it: &u32| host.program(*it) == "garbd" && !known.contains(it);
        peers.iter().copied().filter(is_new).find_map(|it| host.listening(it).first().copied())
    }

    /// The first of the addresses at which the wanted server itself responds, and its members.
    async fn first_response(
        &self,
        addresses: &[SocketAddrV4],
        is_wanted: impl Fn(&Member) -> bool,
    ) -> Option<(SocketAddrV4, Vec<Member>)> {
        let ask = async |address: &SocketAddrV4| {
            let node = self.node_at(*address);
            let members = self.ask(&node).await?.ok()?;
            let is_wanted = members.iter().any(|it| it.is_self && is_wanted(it));
            (is_wanted && self.proxy(&node, &members).is_none()).then_some((*address, members))
        };
        let responses = FuturesOrdered::from_iter(addresses.iter().map(ask));
        responses.filter_map(ready).next().await
    }

    async fn follow(&mut self, reported: Reported) {
        if self.is_known(&reported) {
            return;
        }
        if is_unlocated(&reported.member) {
            return self.find_by_connection(reported.member).await;
        }
        self.seen.push(reported.clone());
        let (candidates, member) = (self.candidates(&reported), reported.member);
        let candidates = match candidates {
            Ok(candidates) => candidates,
            Err(place) => return self.found.push(Discovered { member, place }),
        };
        // A program such as a Galera arbitrator does not speak the driver's protocol.
        let can_be_asked = !member.is_supporting || member.port.is_some();
        let mut response = None;
        if can_be_asked {
            response = self.first_response(&candidates, |_| true).await;
        }
        if response.is_none() && member.port.is_some() && self.inquiry.target.is_local() {
            // With `tls-replication`, Redis reports TLS ports although its clients may use the plain ones.
            let host = self.inquiry.host();
            let server = host.listener(candidates[0]).filter(|it| self.is_new_server(*it));
            let mut others = server.map(|it| host.listening(it)).unwrap_or_default();
            others
                .retain(|it| !candidates.contains(it) && !member.other_ports.contains(&it.port()));
            response = self.first_response(&others, |_| true).await;
        }
        let is_certain = member.port.is_some() || member.is_supporting;
        let (address, members) = match response {
            Some(response) => response,
            None if is_certain && accepts_connections(candidates[0]).await => {
                (candidates[0], Vec::new())
            }
            None => {
                let ports = Vec::from_iter(candidates.iter().map(|it| endpoint(*it).to_string()))
                    .join(" or ");
                let place = Place::Unknown(format!("it does not respond at {ports}"));
                return self.found.push(Discovered { member, place });
            }
        };
        self.add(&self.node_at(address), Place::At(address), member, members).await;
    }

    /// The addresses at which the member may be asked: at least one.
    fn candidates(&self, reported: &Reported) -> Result<Vec<SocketAddrV4>, Place> {
        let (target, host, member) = (self.inquiry.target, self.inquiry.host(), &reported.member);
        let usual = member.port.or(self.seed().port).unwrap_or_default();
        let accessible = reported.addresses.iter().find_map(|ip| match ip {
            IpAddr::V4(ipv4) if is_accessible(target, *ip) => Some(*ipv4),
            _ => None,
        });
        let Some(ip) = accessible else {
            return Err(Place::Elsewhere(format!("{}:{usual}", member.host)));
        };
        if is_down(target, reported) {
            return Err(Place::Down(SocketAddrV4::new(ip, usual)));
        }
        if member.is_shared {
            return Err(Place::Shared(SocketAddrV4::new(ip, usual)));
        }
        if member.port.is_some() || !target.is_local() {
            // Redis reports a replica by its source address, which need not be the one that it listens on.
            let bound = host.server_with(usual).into_iter().flat_map(|it| host.listening(it));
            let bound = bound.filter(|address| address.port() == usual && *address.ip() != ip);
            return Ok([SocketAddrV4::new(ip, usual)].into_iter().chain(bound).collect());
        }
        let server = member.other_ports.iter().find_map(|port| host.server_with(*port));
        let mut addresses = server.map(|process| host.listening(process)).unwrap_or_default();
        if !member.is_supporting {
            addresses.retain(|address| !member.other_ports.contains(&address.port()));
        }
        match addresses.is_empty() {
            false => Ok(addresses),
            true if member.uses_unix_socket => Err(Place::Unknown(
                "it replicates over a Unix socket, which no partition can block (set `host=127.0.0.1` in its \
                 `primary_conninfo`)".into(),
            )),
            true if host.sockets.is_empty() => Err(Place::Unknown("finding its port requires root privileges (use sudo)".into())),
            true => Err(Place::Unknown("no process of this host has its ports".into())),
        }
    }
}

async fn accepts_connections(address: SocketAddrV4) -> bool {
    matches!(timeout(PATIENCE, TcpStream::connect(endpoint(address))).await, Ok(Ok(_)))
}
