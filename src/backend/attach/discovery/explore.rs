//! `--discover`: finds the members of a cluster from some of its addresses. Only servers on this host, and
//! those that the user listed, are contacted.

use std::collections::VecDeque;
use std::net::{IpAddr, SocketAddrV4};

use futures::future::join_all;
use splitbrain_targets::driver::{Cluster, Node};
use splitbrain_targets::members::{Member, Roles};
use tokio::net::TcpStream;
use tokio::time::timeout;

use super::inquiry::{Inquiry, advertised, is_unlocated};
use super::matching::{Identity, Reported};
use super::survey::{identity, is_accessible, report};
use crate::backend::attach::examine::PATIENCE;
use crate::drivers;
use crate::spec::{NodeRole, NodeSpec, Site, TargetSpec};

/// A member of the cluster.
#[derive(Debug)]
pub(crate) struct Discovered {
    pub member: Member,
    pub place: Place,
}

#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Place {
    /// It is the target's node with this index.
    Listed(usize),
    /// On this host.
    At(SocketAddrV4),
    /// A coordinator on this host, which other clusters may share.
    Shared(SocketAddrV4),
    /// On another host, which was not contacted, at `HOST:PORT`. Without [a port](Member::port), that is a guess.
    Elsewhere(String),
    /// On this host, but its server was not found, for this reason.
    Unknown(String),
}

struct Explorer<'a> {
    inquiry: Inquiry<'a>,
    found: Vec<Discovered>,
    /// Of the members that were found at an address.
    identities: Vec<Identity>,
    /// The reports that were handled.
    seen: Vec<Reported>,
    queue: VecDeque<Reported>,
}

/// The listed database nodes in their order, followed by all other members.
///
/// # Errors
/// If the driver cannot ask, or a listed node does not report the members.
pub(crate) async fn discover(target: &TargetSpec) -> Result<Vec<Discovered>, String> {
    let (found, identities, seen, queue) = Default::default();
    let inquiry = Inquiry::new(target).await;
    let mut explorer = Explorer { inquiry, found, identities, seen, queue };
    for (index, node) in target.nodes.all().iter().enumerate() {
        if node.role != NodeRole::Database {
            explorer.identities.push(identity(&explorer.inquiry, (node, None)));
            continue;
        }
        let unsupported = || {
            format!(
                "the driver of `{}` cannot ask for the members. Remove `--discover`, and list every node",
                target.name
            )
        };
        let members = explorer.ask(node).await.ok_or_else(unsupported)?.map_err(|error| {
            format!(
                "{} did not report its members: {error}\nCheck the address, the target, the login and \
                 `tls`, or remove `--discover` and list every node",
                node.address()
            )
        })?;
        let fallback = Member::new("node", Roles::ALL, "", node.port);
        explorer.add(node, Place::Listed(index), fallback, members).await;
    }
    while let Some(reported) = explorer.queue.pop_front() {
        explorer.follow(reported).await;
    }
    let mut found = explorer.found;
    // Stable, so the listed database nodes keep their order.
    found.sort_by_key(|it| match &it.place {
        Place::Listed(index) if it.member.is_supporting => {
            let node = &target.nodes.all()[*index];
            (1, node.port.map(|port| SocketAddrV4::new(node.ip, port)))
        }
        Place::Listed(_) => (0, None),
        Place::At(address) | Place::Shared(address) => (1, Some(*address)),
        Place::Elsewhere(_) | Place::Unknown(_) => (2, None),
    });
    Ok(found)
}

impl Explorer<'_> {
    fn seed(&self) -> &NodeSpec {
        &self.inquiry.target.nodes.all()[0]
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
        let node = Node { name: node.name.clone(), index: 1, ip: node.ip, port: node.port };
        let cluster =
            Cluster { nodes: vec![node.clone()], ..drivers::cluster(self.inquiry.target) };
        self.inquiry.ask(&cluster, &node).await
    }

    /// Notes a server, and queues the `members` that it reported. `fallback` is what others reported of it.
    async fn add(
        &mut self,
        node: &NodeSpec,
        place: Place,
        fallback: Member,
        mut members: Vec<Member>,
    ) {
        let Inquiry { host, patroni, .. } = &self.inquiry;
        members.extend(node.port.into_iter().flat_map(|port| patroni.members(host, port)));
        let own = members.extract_if(.., |member| member.is_self).next().unwrap_or(fallback);
        self.identities.push(identity(&self.inquiry, (node, Some(own.clone()))));
        self.found.push(Discovered { member: own, place });
        let reports = members.into_iter().map(|member| report(host, member, node));
        self.queue.extend(join_all(reports).await);
    }

    async fn follow(&mut self, reported: Reported) {
        // A sentinel on the host of a database node is listed too, so that the driver knows its port.
        let is_database = |node: &Identity| node.own.as_ref().is_some_and(|own| !own.is_supporting);
        let is_separate = reported.member.is_supporting && !self.inquiry.target.is_local();
        let mut nodes = self.identities.iter().filter(|node| !(is_separate && is_database(node)));
        let is_known = nodes.any(|node| node.includes(&reported))
            || self.seen.iter().any(|earlier| earlier.is_same(&reported));
        // The survey of the run reports a member without an address.
        if is_known || is_unlocated(&reported.member) {
            return;
        }
        self.seen.push(reported.clone());
        let (candidates, member) = (self.candidates(&reported), reported.member);
        let candidates = match candidates {
            Ok(candidates) => candidates,
            Err(place) => return self.found.push(Discovered { member, place }),
        };
        let nodes = Vec::from_iter(candidates.iter().map(|address| self.node_at(*address)));
        // A program such as a Galera arbitrator does not speak the driver's protocol.
        let can_be_asked = !member.is_supporting || member.port.is_some();
        let asked = nodes.iter().filter(|_| can_be_asked).map(|node| self.ask(node));
        let mut responses = join_all(asked).await.into_iter().enumerate();
        let response = responses.find_map(|(index, it)| Some((index, it?.ok()?)));
        let is_certain = member.port.is_some() || member.is_supporting;
        let (index, members) = match response {
            Some(response) => response,
            None if is_certain && accepts_connections(candidates[0]).await => (0, Vec::new()),
            None => {
                let ports = Vec::from_iter(candidates.iter().map(ToString::to_string)).join(" or ");
                let place = Place::Unknown(format!("it does not respond at {ports}"));
                return self.found.push(Discovered { member, place });
            }
        };
        self.add(&nodes[index], Place::At(candidates[index]), member, members).await;
    }

    /// The addresses at which the member may be asked: at least one.
    fn candidates(&self, reported: &Reported) -> Result<Vec<SocketAddrV4>, Place> {
        let (Inquiry { target, host, .. }, member) = (&self.inquiry, &reported.member);
        let usual = member.port.or(self.seed().port).unwrap_or_default();
        let accessible = reported.addresses.iter().find_map(|ip| match ip {
            IpAddr::V4(ipv4) if is_accessible(target, *ip) => Some(*ipv4),
            _ => None,
        });
        let Some(ip) = accessible else {
            return Err(Place::Elsewhere(format!("{}:{usual}", member.host)));
        };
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
            true if host.sockets.is_empty() => Err(Place::Unknown(format!(
                "finding its port on {} requires root privileges",
                advertised(member)
            ))),
            true => Err(Place::Unknown("no process of this host has its ports".into())),
        }
    }
}

async fn accepts_connections(address: SocketAddrV4) -> bool {
    matches!(timeout(PATIENCE, TcpStream::connect(address)).await, Ok(Ok(_)))
}
