//! A bridge, and one network namespace per node: `eth0` with 10.77.0.i and fd77::i.
//!
//! A host has only the addresses in [`Hosts`] (no link-local one), a fixed MAC address and a fixed
//! neighbour table. So rules for those source addresses isolate it completely, and a heal takes effect at
//! once instead of after the next neighbour solicitation. A second IPv4 address, where a recipe wants one,
//! differs from the first only in bits that the rules mask.

mod entry;
mod names;
mod setup;

use std::collections::BTreeMap;
use std::io;
use std::net::{IpAddr, Ipv4Addr};
use std::os::fd::OwnedFd;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

pub(super) use names::hosts_of;
use splitbrain_checkers::history::Name;
use splitbrain_injectors::clock::Clock;
use splitbrain_injectors::writes::Tracer;

use super::clock::NodeClock;
use super::hosts::Hosts;
use super::memory::MemoryGroup;
use super::outside::OutsideFiles;
use super::probe::{Family, Station};
use super::topology::{ipv6_of, second_ip_of};

/// Why the nodes' network could not be made.
#[derive(Debug, thiserror::Error)]
pub enum NetworkError {
    #[error(
        "node name {0:?}: expected 1 to 63 of a-z, 0-9, _ and -, starting with a letter or a digit"
    )]
    Name(Name),
    #[error("node {0}: address {1} is outside the range 10.77.0.1 to 10.77.0.253")]
    Address(Name, Ipv4Addr),
    #[error("duplicate node name {0} or address {1}")]
    Twice(Name, Ipv4Addr),
    #[error(
        "sysctl {0}: only net.* settings can be set per node. Set others on the host before the run"
    )]
    NotPerNode(String),
    #[error("sysctl {name} = {value} on node {node}: {error}{hint}")]
    Sysctl { name: String, value: String, node: Name, error: io::Error, hint: &'static str },
    #[error("cannot run `ip`: {0}. Install it: apt-get install iproute2")]
    NoIp(io::Error),
    #[error("`ip -batch` failed: {0}")]
    Ip(String),
    #[error("/etc/hosts does not exist. Create it so that each node's copy can be mounted over it")]
    NoHosts,
    #[error("{0}: {1}")]
    Io(String, io::Error),
}

/// The nodes' network. Vanishes with the sandbox.
#[derive(Debug)]
pub struct Network {
    nodes: Vec<NetworkNode>,
    /// The client hosts, if any.
    clients: Vec<NetworkNode>,
    hosts: Hosts,
    ipv6: bool,
    second_addresses: AtomicBool,
    outside_files: Arc<OutsideFiles>,
    tracers: BTreeMap<Name, Tracer>,
}

#[derive(Debug)]
struct NetworkNode {
    name: Name,
    host_name: Box<str>,
    /// Its base address.
    ip: Ipv4Addr,
    stopped: Stopped,
    namespace: Arc<OwnedFd>,
    /// Its own, where the sandbox has started clocks.
    clock: Option<Arc<Clock>>,
    /// Its own, where a planned fault takes some of it.
    memory: Option<Arc<MemoryGroup>>,
}

/// Whether a node's container has exited and has not been restarted. Clones share the state.
#[derive(Debug, Clone, Default)]
pub struct Stopped(Arc<AtomicBool>);

impl Stopped {
    pub fn get(&self) -> bool {
        self.0.load(Ordering::SeqCst)
    }

    pub fn set(&self, is_stopped: bool) {
        self.0.store(is_stopped, Ordering::SeqCst);
    }
}

impl Network {
    /// Whether the nodes have been given second addresses, which a cut has to know.
    pub fn has_second_addresses(&self) -> bool {
        self.second_addresses.load(Ordering::Relaxed)
    }

    /// The nodes' names in their order.
    pub fn names(&self) -> Vec<Name> {
        self.nodes.iter().map(|node| node.name.clone()).collect()
    }

    /// The nodes' names and IPv4 addresses in their order.
    pub fn addresses(&self) -> Vec<(Name, Ipv4Addr)> {
        self.nodes.iter().map(|node| (node.name.clone(), self.primary(node))).collect()
    }

    fn primary(&self, host: &NetworkNode) -> Ipv4Addr {
        self.hosts.ipv4(host.ip)[0]
    }

    /// Every address of a host in one family.
    pub fn ips(&self, host: &str, family: Family) -> Vec<IpAddr> {
        let base = self.node(host).ip;
        let mut all = self.hosts.ips(base, family);
        if family == Family::Ipv4 && self.has_second_addresses() {
            all.push(second_ip_of(base).into());
        }
        all
    }

    /// The address families of the hosts.
    pub fn families(&self) -> &'static [Family] {
        if self.ipv6 { &[Family::Ipv4, Family::Ipv6] } else { &[Family::Ipv4] }
    }

    pub fn stopped(&self, node: &str) -> Stopped {
        self.node(node).stopped.clone()
    }

    /// The nodes and their client hosts.
    pub fn hosts(&self) -> Hosts {
        self.hosts.clone()
    }

    /// Whether the nodes have IPv6 addresses. Where the kernel has no IPv6, or no `ip6tables`
    /// that could cut it, they have none and IPv6 is switched off in them.
    pub fn ipv6(&self) -> bool {
        self.ipv6
    }

    /// Where probes are sent from and received: the nodes, then their client hosts, if any.
    pub fn stations(&self) -> Vec<Station> {
        let station = |node: &NetworkNode| {
            let ipv6 = self.ipv6.then(|| (Family::Ipv6, IpAddr::V6(ipv6_of(node.ip))));
            let ipv4 = (Family::Ipv4, IpAddr::V4(self.primary(node)));
            Station {
                node: node.name.clone(),
                namespace: Arc::clone(&node.namespace),
                addresses: [Some(ipv4), ipv6].into_iter().flatten().collect(),
            }
        };
        self.all_hosts().map(station).collect()
    }

    /// The files that the traced nodes have written outside their data directories.
    pub fn outside_files(&self) -> Arc<OutsideFiles> {
        Arc::clone(&self.outside_files)
    }

    /// The memory of that node; `None` if all have the machine's.
    ///
    /// # Panics
    /// If there is no such node.
    pub fn memory(&self, node: &str) -> Option<Arc<MemoryGroup>> {
        self.node(node).memory.clone()
    }

    /// The wall clock of that node, from now on read by a program there; `None` if all have the
    /// machine's. Takes a runtime.
    ///
    /// # Errors
    /// If the program cannot be started.
    ///
    /// # Panics
    /// If there is no such node.
    pub fn clock(&self, node: &str) -> io::Result<Option<NodeClock>> {
        let clock = self.node(node).clock.as_ref();
        clock.map(|clock| NodeClock::read(Arc::clone(clock), self.entry(node))).transpose()
    }

    /// Reads the node's current clock skew in nanoseconds. `None` if no planned fault skews clocks.
    pub fn skew(&self, node: &str) -> Option<impl Fn() -> i64 + Send + Sync + use<>> {
        let clock = Arc::clone(self.node(node).clock.as_ref()?);
        Some(move || clock.ahead())
    }

    fn all_hosts(&self) -> impl Iterator<Item = &NetworkNode> {
        self.nodes.iter().chain(&self.clients)
    }

    fn node(&self, name: &str) -> &NetworkNode {
        self.all_hosts()
            .find(|node| &*node.name == name)
            .unwrap_or_else(|| panic!("no node {name} in the sandbox's network"))
    }
}
