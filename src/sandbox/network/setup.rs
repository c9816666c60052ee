//! Creates the bridge and the namespaces, and sets their addresses, routes and kernel settings.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::Write;
use std::net::Ipv4Addr;
use std::path::Path;
use std::process::{Command, Stdio};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use splitbrain_checkers::history::Name;
use splitbrain_injectors::system_program;

use super::{Network, NetworkError, NetworkNode, Stopped, hosts_of};
use crate::enter::Inside;
use crate::hosts::{COMMAND_HOST, Hosts};
use crate::ids::Ids;
use crate::sysctl;
use crate::topology::{
    BRIDGE_IP, hosts_file, links_batch, node_batch, second_ip_of, unreachable_batch,
};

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
    /// `sysctl` unless they [keep the defaults](Hosts::keeps_kernel_defaults).
    pub fn create_with(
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
            let sysctl = if all.keeps_kernel_defaults(name) { &defaults } else { sysctl };
            set_up_node(name, &all, ipv6, sysctl)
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

    /// Gives the calling thread's network namespace, which is that of `node`, Docker's defaults: ICMP
    /// sockets for every user, and a default route if it has a `gateway`.
    pub fn set_up_container(node: &Name, gateway: Option<Ipv4Addr>) -> Result<(), NetworkError> {
        let last = Ids::current().last_group().min(i32::MAX.unsigned_abs());
        sysctl::write(node, "net.ipv4.ping_group_range", &format!("0 {last}"))?;
        gateway.map_or(Ok(()), |gateway| Network::add_default_route(node, gateway))
    }

    /// Adds it to the calling thread's network namespace, which is that of `node`. It leads nowhere, but many
    /// servers find their own address through it.
    pub fn add_default_route(node: &Name, gateway: Ipv4Addr) -> Result<(), NetworkError> {
        let resolvers = fs::read_to_string("/etc/resolv.conf").unwrap_or_default();
        if let Err(error) = run_ip(&unreachable_batch(&resolvers)) {
            tracing::warn!("connections of {node} to other networks will time out: {error}");
        }
        run_ip(&format!("route add default via {gateway} dev eth0\n"))
    }

    /// Applies settings to the calling thread's network namespace, which is that of `node`.
    pub fn set_sysctl(
        node: &Name,
        settings: &BTreeMap<String, String>,
    ) -> Result<(), NetworkError> {
        sysctl::validate(settings)?;
        settings.iter().try_for_each(|(key, value)| sysctl::write(node, key, value))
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
    if &**name != COMMAND_HOST {
        sysctl::limit_time_wait();
    }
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
