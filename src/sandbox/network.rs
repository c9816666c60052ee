//! A bridge, and one network namespace per node: `eth0` with 10.77.0.i and fd77::i.
//!
//! A host has only the addresses in [`Hosts`] (no link-local one), a fixed MAC address and a fixed
//! neighbour table. So rules for those source addresses isolate it completely, and a heal takes effect at
//! once instead of after the next neighbour solicitation. A second IPv4 address, where a recipe wants one,
//! differs from the first only in bits that the rules mask.

use std::collections::BTreeMap;
use std::ffi::CString;
use std::fs::{self, File};
use std::io::{self, Write};
use std::net::{IpAddr, Ipv4Addr};
use std::os::fd::{AsFd, OwnedFd};
use std::path::Path;
use std::process::{Command, Stdio};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;

use nix::sched::{CloneFlags, setns};
use splitbrain_checkers::history::Name;
use splitbrain_injectors::clock::Clock;
use splitbrain_injectors::system_program;
use splitbrain_injectors::writes::Tracer;

use super::clock::NodeClock;
use super::enter::Inside;
use super::hosts::{COMMAND_HOST, Hosts, client_host};
use super::ids::Ids;
use super::memory::MemoryGroup;
use super::node::NodeEntry;
use super::outside::OutsideFiles;
use super::private_tmp::PrivateTmp;
use super::probe::{Family, Station};
use super::sysctl;
use super::topology::{
    BRIDGE_IP, NO_TCP_BY_DEFAULT_ROUTE, command_hosts_file, hosts_file, ipv6_of, links_batch,
    node_batch, second_ip_of,
};

/// The /etc/hosts of a node.
pub(super) fn hosts_of(node: &str) -> String {
    format!("/run/splitbrain-hosts-{node}")
}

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
pub(crate) struct Stopped(Arc<AtomicBool>);

impl Stopped {
    pub fn get(&self) -> bool {
        self.0.load(Ordering::SeqCst)
    }

    pub fn set(&self, is_stopped: bool) {
        self.0.store(is_stopped, Ordering::SeqCst);
    }
}

impl Network {
    /// Makes bridge and nodes, and writes `sysctl` (`net.ipv4.tcp_retries2` to `4`) in each
    /// node's namespace. Blocks for some tens of milliseconds.
    ///
    /// # Errors
    /// A name or an address that does not fit, a setting that the kernel does not take, or what
    /// `ip` complained of.
    pub fn create(
        inside: &Inside,
        nodes: &[(Name, Ipv4Addr)],
        sysctl: &BTreeMap<String, String>,
    ) -> Result<Network, NetworkError> {
        Network::create_with(inside, sysctl, Hosts::new(nodes, false))
    }

    /// As [`Network::create`]. `all` has the nodes and then their client hosts, which get the same
    /// `sysctl`. The command's host keeps the defaults: short TCP timeouts would hide its hangs.
    pub(crate) fn create_with(
        inside: &Inside,
        sysctl: &BTreeMap<String, String>,
        all: Hosts,
    ) -> Result<Network, NetworkError> {
        let (nodes, hosts) = (all.nodes(), all.addresses());
        validate(nodes, sysctl)?;
        validate_addresses(hosts)?;
        let ipv6 = !all.is_ipv4_only && ipv6_works();
        run_ip(&links_batch(&all, ipv6))?;
        sysctl::let_bridge_pass();
        let servers = nodes.iter().map(|(name, ip)| open_node(inside, name, *ip));
        let clients = hosts[nodes.len()..].iter().map(|(name, ip)| open_host(name, *ip));
        let network = Network {
            nodes: servers.collect::<Result<_, _>>()?,
            clients: clients.collect::<Result<_, _>>()?,
            hosts: all.clone(),
            ipv6,
            second_addresses: AtomicBool::new(false),
            outside_files: Arc::default(),
            tracers: BTreeMap::new(),
        };
        if !Path::new("/etc/hosts").exists() {
            return Err(NetworkError::NoHosts);
        }
        for (name, _) in nodes {
            let path = hosts_of(name);
            fs::write(&path, hosts_file(nodes, ipv6))
                .map_err(|error| NetworkError::Io(path, error))?;
        }
        let defaults = BTreeMap::new();
        let set_up = |name: &Name| {
            set_up_node(name, &all, ipv6, if &**name == COMMAND_HOST { &defaults } else { sysctl })
        };
        for result in network.in_each_host(set_up) {
            result?;
        }
        Ok(network)
    }

    /// Gives every node a second IPv4 address, 10.77.1.i, and the sandbox too, so that it can reach
    /// them.
    ///
    /// # Errors
    /// What `ip` complained of.
    pub fn add_second_addresses(&self) -> Result<(), NetworkError> {
        self.second_addresses.store(true, Ordering::Relaxed);
        let add = |ip, device| run_ip(&format!("addr add {}/24 dev {device}\n", second_ip_of(ip)));
        add(BRIDGE_IP, "sb0")?;
        self.in_each_host(|name| add(self.node(name).ip, "eth0")).into_iter().collect()
    }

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
    pub(crate) fn ips(&self, host: &str, family: Family) -> Vec<IpAddr> {
        let base = self.node(host).ip;
        let mut all = self.hosts.ips(base, family);
        if family == Family::Ipv4 && self.has_second_addresses() {
            all.push(second_ip_of(base).into());
        }
        all
    }

    /// The address families of the hosts.
    pub(crate) fn families(&self) -> &'static [Family] {
        if self.ipv6 { &[Family::Ipv4, Family::Ipv6] } else { &[Family::Ipv4] }
    }

    pub(crate) fn stopped(&self, node: &str) -> Stopped {
        self.node(node).stopped.clone()
    }

    /// Gives the calling thread's network namespace, which is that of `node`, Docker's defaults: ICMP
    /// sockets for every user, and a default route if it has a `gateway`.
    pub(crate) fn set_up_container(
        node: &Name,
        gateway: Option<Ipv4Addr>,
    ) -> Result<(), NetworkError> {
        let last = Ids::current().last_group().min(i32::MAX.unsigned_abs());
        sysctl::write(node, "net.ipv4.ping_group_range", &format!("0 {last}"))?;
        let Some(gateway) = gateway else { return Ok(()) };
        if let Err(error) = run_ip(NO_TCP_BY_DEFAULT_ROUTE) {
            tracing::warn!("connections of {node} to other networks will time out: {error}");
        }
        run_ip(&format!("route add default via {gateway} dev eth0\n"))
    }

    /// The nodes and their client hosts.
    pub(crate) fn hosts(&self) -> Hosts {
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

    /// Moves the calling thread, and only it, into a node's network namespace. Sockets that it
    /// opens and processes that it starts from then on are the node's.
    ///
    /// # Errors
    /// The system call's.
    ///
    /// # Panics
    /// If there is no such node.
    pub fn enter(&self, node: &str) -> io::Result<()> {
        Ok(setns(self.node(node).namespace.as_fd(), CloneFlags::CLONE_NEWNET)?)
    }

    /// Like [`Network::enter`], for the thread of a node's clients: enters their host if they have one.
    pub(crate) fn enter_as_client(&self, node: &str) -> io::Result<()> {
        let host = client_host(node);
        self.enter(if self.hosts.has(&host) { &host } else { node })
    }

    /// What the user's command needs to enter its host, if there is one. It keeps the machine's name.
    pub(crate) fn command_entry(&self) -> io::Result<Option<NodeEntry>> {
        if !self.hosts.has(&COMMAND_HOST.into()) {
            return Ok(None);
        }
        let name = nix::unistd::gethostname()?.to_string_lossy().into_owned();
        let own = String::from_utf8_lossy(&fs::read("/etc/hosts")?).into_owned();
        let hosts = command_hosts_file(&self.addresses(), self.ipv6, &name, &own);
        fs::write(hosts_of(COMMAND_HOST), hosts)?;
        Ok(Some(NodeEntry { host_name: name.into(), ..self.entry(COMMAND_HOST) }))
    }

    /// What a child process needs to become a process of that node.
    ///
    /// # Panics
    /// If there is no such node.
    pub fn entry(&self, node: &str) -> NodeEntry {
        let mut entry = self.untraced_entry(node);
        if let Some(tracer) = self.tracers.get(&self.node(node).name) {
            entry.clock = entry.clock.map(|clock| clock.traced_by(tracer));
            entry.tracer = entry.clock.is_none().then(|| tracer.clone());
        }
        entry
    }

    /// As [`Network::entry`], for a command whose writes are not the server's.
    pub(crate) fn untraced_entry(&self, node: &str) -> NodeEntry {
        let node = self.node(node);
        NodeEntry {
            network: Arc::clone(&node.namespace),
            hosts: CString::new(hosts_of(&node.name)).expect("a name without a zero byte"),
            host_name: node.host_name.clone(),
            clock: node.clock.as_ref().map(|clock| clock.entry()),
            memory: node.memory.clone(),
            tmp: PrivateTmp::of(&node.name),
            tracer: None,
        }
    }

    /// Call it before the node starts.
    pub(crate) fn set_tracer(&mut self, node: &Name, tracer: Tracer) {
        self.tracers.insert(node.clone(), tracer);
    }

    /// The files that the traced nodes have written outside their data directories.
    pub(crate) fn outside_files(&self) -> Arc<OutsideFiles> {
        Arc::clone(&self.outside_files)
    }

    /// Gives a node another host name and /etc/hosts. Call it before the node starts.
    pub(crate) fn set_names(
        &mut self,
        node: &Name,
        host_name: &str,
        hosts: &str,
    ) -> io::Result<()> {
        for node in self.nodes.iter_mut().filter(|it| it.name == *node) {
            node.host_name = host_name.into();
        }
        fs::write(hosts_of(node), hosts)
    }

    /// Applies settings to the calling thread's network namespace, which is that of `node`.
    pub(crate) fn set_sysctl(
        node: &Name,
        settings: &BTreeMap<String, String>,
    ) -> Result<(), NetworkError> {
        sysctl::validate(settings)?;
        settings.iter().try_for_each(|(key, value)| sysctl::write(node, key, value))
    }

    /// Lets look-ups of the name `of` at a node find the address of another one, or nothing. Returns
    /// that address.
    ///
    /// # Errors
    /// If the node's /etc/hosts cannot be written.
    pub fn answer_name(
        &self,
        node: &str,
        of: &Name,
        answer: Option<&Name>,
    ) -> io::Result<Option<Ipv4Addr>> {
        self.answer_names(node, &BTreeMap::from([(of.clone(), answer.cloned())]))?;
        Ok(answer.map(|answer| self.node(answer).ip))
    }

    /// Like [`answer_name`](Self::answer_name), for several names. All others resolve correctly.
    pub(crate) fn answer_names(
        &self,
        node: &str,
        answers: &BTreeMap<Name, Option<Name>>,
    ) -> io::Result<()> {
        let resolve = |(name, _): (Name, Ipv4Addr)| {
            let ip = self.node(answers.get(&name).map_or(Some(&name), Option::as_ref)?).ip;
            Some((name, ip))
        };
        let nodes: Vec<_> = self.addresses().into_iter().filter_map(resolve).collect();
        // In place: the file is mounted where the node's programs have it.
        fs::write(hosts_of(node), hosts_file(&nodes, self.ipv6))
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
    pub(crate) fn skew(&self, node: &str) -> Option<impl Fn() -> i64 + Send + Sync + use<>> {
        let clock = Arc::clone(self.node(node).clock.as_ref()?);
        Some(move || clock.ahead())
    }

    /// Runs `work` for every node at once, each in a thread in that node's network namespace.
    /// The results are in the order of the nodes.
    ///
    /// # Panics
    /// If `work` does, or if a namespace cannot be entered, which it can while the sandbox is up.
    pub fn in_each_node<T: Send>(&self, work: impl Fn(&Name) -> T + Sync) -> Vec<T> {
        self.in_each(self.nodes.iter(), work)
    }

    /// As [`Network::in_each_node`], for the client hosts too.
    pub(crate) fn in_each_host<T: Send>(&self, work: impl Fn(&Name) -> T + Sync) -> Vec<T> {
        self.in_each(self.all_hosts(), work)
    }

    fn all_hosts(&self) -> impl Iterator<Item = &NetworkNode> {
        self.nodes.iter().chain(&self.clients)
    }

    fn in_each<'a, T: Send>(
        &self,
        hosts: impl Iterator<Item = &'a NetworkNode>,
        work: impl Fn(&Name) -> T + Sync,
    ) -> Vec<T> {
        thread::scope(|scope| {
            let start = |node: &NetworkNode| {
                let (name, work) = (node.name.clone(), &work);
                scope.spawn(move || {
                    self.enter(&name).expect("a node's namespace lives as long as the sandbox");
                    work(&name)
                })
            };
            let threads: Vec<_> = hosts.map(start).collect();
            threads
                .into_iter()
                .map(|thread| {
                    thread.join().unwrap_or_else(|cause| std::panic::resume_unwind(cause))
                })
                .collect()
        })
    }

    fn node(&self, name: &str) -> &NetworkNode {
        self.all_hosts()
            .find(|node| &*node.name == name)
            .unwrap_or_else(|| panic!("no node {name} in the sandbox's network"))
    }
}

fn validate(
    nodes: &[(Name, Ipv4Addr)],
    sysctl: &BTreeMap<String, String>,
) -> Result<(), NetworkError> {
    for (name, _) in nodes {
        let fits = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || "-_".contains(c);
        let begins = name.starts_with(|c: char| c.is_ascii_alphanumeric());
        if !begins || name.len() > 63 || !name.chars().all(fits) {
            return Err(NetworkError::Name(name.clone()));
        }
    }
    validate_addresses(nodes)?;
    sysctl::validate(sysctl)
}

fn validate_addresses(nodes: &[(Name, Ipv4Addr)]) -> Result<(), NetworkError> {
    for (position, (name, ip)) in nodes.iter().enumerate() {
        let [a, b, c, last] = ip.octets();
        if [a, b, c] != [10, 77, 0] || !(1..=253).contains(&last) {
            return Err(NetworkError::Address(name.clone(), *ip));
        }
        if nodes[..position].iter().any(|(other, other_ip)| other == name || other_ip == ip) {
            return Err(NetworkError::Twice(name.clone(), *ip));
        }
    }
    Ok(())
}

/// Whether IPv6 exists and can be cut.
fn ipv6_works() -> bool {
    let cuts = || {
        let mut command = Command::new(system_program("ip6tables"));
        let command = command.args(["-w", "-S", "INPUT"]);
        command.stdout(Stdio::null()).stderr(Stdio::null()).status()
    };
    Path::new("/proc/sys/net/ipv6").exists() && cuts().is_ok_and(|status| status.success())
}

fn open_host(name: &Name, ip: Ipv4Addr) -> Result<NetworkNode, NetworkError> {
    let path = format!("/run/netns/{name}");
    let file = File::open(&path).map_err(|error| NetworkError::Io(path, error))?;
    let namespace = Arc::new(file.into());
    let host_name = name.as_str().into();
    let (name, stopped) = (name.clone(), Stopped::default());
    Ok(NetworkNode { name, host_name, ip, stopped, namespace, clock: None, memory: None })
}

fn open_node(inside: &Inside, name: &Name, ip: Ipv4Addr) -> Result<NetworkNode, NetworkError> {
    let path = format!("/run/splitbrain-clock-{name}");
    let clock = inside.clocks().map(|clocks| clocks.create(path.as_ref())).transpose();
    let clock = clock.map_err(|error| NetworkError::Io(path, error))?.map(Arc::new);
    let memory = inside.memory().and_then(|groups| groups.of(name));
    Ok(NetworkNode { clock, memory, ..open_host(name, ip)? })
}

/// Runs in the node's namespace.
fn set_up_node(
    name: &Name,
    hosts: &Hosts,
    ipv6: bool,
    sysctl: &BTreeMap<String, String>,
) -> Result<(), NetworkError> {
    let has_ipv6 = Path::new("/proc/sys/net/ipv6").exists();
    if has_ipv6 {
        // Without IPv6 on its networks, a Docker container still has ::1.
        let value = if ipv6 || hosts.is_ipv4_only { "0" } else { "1" };
        for scope in ["all", "default"] {
            sysctl::write(name, &format!("net.ipv6.conf.{scope}.disable_ipv6"), value)?;
        }
    }
    let own =
        hosts.addresses().iter().find(|(other, _)| other == name).expect("one of the nodes").1;
    run_ip(&node_batch(own, hosts, ipv6))?;
    Network::set_sysctl(name, sysctl)
}

/// Runs `ip -batch` in the calling thread's network namespace.
fn run_ip(batch: &str) -> Result<(), NetworkError> {
    let mut child = Command::new(system_program("ip"))
        .args(["-batch", "-"])
        .stdin(Stdio::piped())
        .stdout(Stdio::null())
        .stderr(Stdio::piped())
        .spawn()
        .map_err(NetworkError::NoIp)?;
    let fed = child.stdin.take().expect("piped").write_all(batch.as_bytes());
    let output =
        child.wait_with_output().map_err(|error| NetworkError::Io("ip".to_string(), error))?;
    if fed.is_ok() && output.status.success() {
        return Ok(());
    }
    let complaint = String::from_utf8_lossy(&output.stderr).trim().to_string();
    // `Command failed -:3` counts lines of the batch.
    let line = complaint.rsplit(':').next().and_then(|number| number.trim().parse::<usize>().ok());
    let line = line.and_then(|number| batch.lines().nth(number.checked_sub(1)?));
    Err(NetworkError::Ip(match line {
        Some(line) => format!("{complaint} (ip {line})"),
        None => complaint,
    }))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn nodes() -> Vec<(Name, Ipv4Addr)> {
        (1..=3).map(|i| (Name::from(format!("n{i}")), Ipv4Addr::new(10, 77, 0, i))).collect()
    }

    #[test]
    fn what_does_not_fit_is_refused() {
        let none = BTreeMap::new();
        let refused = |name: &str, ip: &str| {
            let nodes =
                [("n9".into(), Ipv4Addr::new(10, 77, 0, 9)), (name.into(), ip.parse().unwrap())];
            validate(&nodes, &none).map_err(|error| error.to_string())
        };
        assert!(refused("n1", "10.77.0.1").is_ok());
        assert!(refused("n1; rm", "10.77.0.1").unwrap_err().contains("expected 1 to 63"));
        assert!(refused("", "10.77.0.1").is_err());
        assert!(refused("n1", "10.77.0.254").unwrap_err().contains("10.77.0.253"));
        assert!(refused("n1", "192.168.0.1").is_err());
        assert!(refused("n9", "10.77.0.1").unwrap_err().contains("duplicate node"));
        assert!(refused("n1", "10.77.0.9").is_err());
        for key in ["vm.swappiness", "net./../kernel.panic"] {
            let sysctl = BTreeMap::from([(key.to_string(), "1".to_string())]);
            assert!(validate(&nodes(), &sysctl).unwrap_err().to_string().contains("per node"));
        }
    }
}
