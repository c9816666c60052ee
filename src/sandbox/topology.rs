//! The text of the nodes' network: what `ip -batch` is told, and /etc/hosts. Pure.

use std::fmt::Write;
use std::net::{Ipv4Addr, Ipv6Addr};

use splitbrain_checkers::history::Name;

use super::hosts::{COMMAND_IP, Hosts};
use super::subnet::DEFAULT;

/// The sandbox's own address on the bridge, from which every node can be reached.
pub const BRIDGE_IP: Ipv4Addr = Ipv4Addr::new(10, 77, 0, 254);

/// The IPv6 address of a node or the bridge: fd77::7 for 10.77.0.7.
pub fn ipv6_of(ip: Ipv4Addr) -> Ipv6Addr {
    let digits = ip.octets()[3].to_string();
    // The same digits for the eye, so 12 is 0x12.
    let last = u16::from_str_radix(&digits, 16).expect("decimal digits are hexadecimal ones");
    Ipv6Addr::new(0xfd77, 0, 0, 0, 0, 0, 0, last)
}

/// The second address that a node, or the bridge, may have: 10.77.1.7 for 10.77.0.7.
pub fn second_ip_of(ip: Ipv4Addr) -> Ipv4Addr {
    Ipv4Addr::new(10, 77, 1, ip.octets()[3])
}

/// The hardware address that belongs to an address: locally administered, the last byte its
/// last octet.
fn hardware_address(ip: Ipv4Addr) -> String {
    format!("02:53:42:00:00:{:02x}", ip.octets()[3])
}

/// Makes TCP connections, and queries to the name servers in `resolv_conf`, fail at once instead of timing out, if
/// only the default route leads to their destination.
pub(super) fn unreachable_batch(resolv_conf: &str) -> String {
    let mut batch = String::from(
        "rule add pref 100 lookup main suppress_prefixlength 0\n\
         rule add pref 101 ipproto 6 unreachable\n",
    );
    let servers = resolv_conf.lines().filter_map(|line| {
        line.strip_prefix("nameserver")?.split_whitespace().next()?.parse::<Ipv4Addr>().ok()
    });
    for (priority, ip) in (102..).zip(servers) {
        let _ = writeln!(batch, "rule add pref {priority} to {ip} dport 53 unreachable");
    }
    batch
}

/// Bridge, namespaces and both ends of the veth pairs.
pub(super) fn links_batch(hosts: &Hosts, ipv6: bool) -> String {
    let mut batch = format!(
        "link set lo up\n\
         link add sb0 address {} type bridge forward_delay 0 mcast_snooping 0\n",
        hardware_address(BRIDGE_IP)
    );
    batch += &interface("sb0", BRIDGE_IP, hosts, ipv6);
    for (name, ip) in hosts.addresses() {
        let (last, address) = (ip.octets()[3], hardware_address(*ip));
        let _ = write!(
            batch,
            "netns add {name}\n\
             link add sb{last} type veth peer name eth0 address {address} netns {name}\n\
             link set sb{last} master sb0 up\n"
        );
    }
    batch + &neighbours("sb0", BRIDGE_IP, hosts, ipv6)
}

/// The addresses, routes and neighbours of the host with this base address.
pub(super) fn node_batch(own: Ipv4Addr, hosts: &Hosts, ipv6: bool) -> String {
    String::from("link set lo up\nlink set eth0 addrgenmode none\n")
        + &interface("eth0", own, hosts, ipv6)
        + &neighbours("eth0", own, hosts, ipv6)
}

/// Every subnet is on-link, because probes cross all links. Firewall rules separate the networks.
fn interface(device: &str, own: Ipv4Addr, hosts: &Hosts, ipv6: bool) -> String {
    let (mut batch, mut foreign) = (String::new(), hosts.subnets());
    for ip in hosts.ipv4(own) {
        let subnet = hosts.subnet_of(ip);
        let _ = writeln!(batch, "addr add {ip}/{} dev {device}", subnet.range.prefix_len());
        foreign.retain(|other| *other != subnet);
    }
    if ipv6 {
        let _ = writeln!(batch, "addr add {}/64 dev {device} nodad", ipv6_of(own));
    }
    let _ = writeln!(batch, "link set {device} up");
    for subnet in foreign {
        let _ = writeln!(batch, "route add {} dev {device}", subnet.range);
    }
    batch
}

fn neighbours(device: &str, own: Ipv4Addr, hosts: &Hosts, ipv6: bool) -> String {
    let mut batch = String::new();
    let all = hosts.addresses().iter().map(|(_, base)| *base).chain([BRIDGE_IP]);
    for base in all.filter(|base| *base != own) {
        let rest = format!("lladdr {} dev {device} nud permanent", hardware_address(base));
        for ip in hosts.ipv4(base) {
            let _ = writeln!(batch, "neigh replace {ip} {rest}");
        }
        if ipv6 {
            let _ = writeln!(batch, "neigh replace {} {rest}", ipv6_of(base));
        }
    }
    batch
}

/// Every node's name is its IPv4 address, so that all programs agree what a name means;
/// `NAME-ipv6` is the other one.
pub(super) fn hosts_file(nodes: &[(Name, Ipv4Addr)], ipv6: bool) -> String {
    let mut text = String::from("127.0.0.1 localhost\n::1 localhost ip6-localhost\n");
    for (name, ip) in nodes {
        let _ = writeln!(text, "{ip} {name}");
        if ipv6 && DEFAULT.contains(ip) {
            let _ = writeln!(text, "{} {name}-ipv6", ipv6_of(*ip));
        }
    }
    text
}

/// The nodes and the machine's name, then the other names of the machine's `own` file.
pub(super) fn command_hosts_file(
    nodes: &[(Name, Ipv4Addr)],
    ipv6: bool,
    machine: &str,
    own: &str,
) -> String {
    let mut text = hosts_file(nodes, ipv6);
    let is_node = |word: &str| nodes.iter().any(|(name, _)| **name == *word);
    if !is_node(machine) && machine != "localhost" {
        let _ = writeln!(text, "{COMMAND_IP} {machine}");
    }
    for line in own.lines() {
        let names = line.split('#').next().unwrap_or_default().split_whitespace();
        let kept: Vec<&str> = names
            .filter(|&word| !is_node(word) && ![machine, "localhost"].contains(&word))
            .collect();
        if kept.len() > 1 {
            let _ = writeln!(text, "{}", kept.join(" "));
        }
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    fn nodes() -> Vec<(Name, Ipv4Addr)> {
        (1..=3).map(|i| (Name::from(format!("n{i}")), Ipv4Addr::new(10, 77, 0, i))).collect()
    }

    #[test]
    fn an_ipv6_address_shows_the_same_digits() {
        assert_eq!(ipv6_of(Ipv4Addr::new(10, 77, 0, 3)).to_string(), "fd77::3");
        assert_eq!(ipv6_of(Ipv4Addr::new(10, 77, 0, 12)).to_string(), "fd77::12");
        assert_eq!(ipv6_of(BRIDGE_IP).to_string(), "fd77::254");
    }

    #[test]
    fn a_node_knows_where_all_others_are() {
        let hosts = Hosts::new(&nodes(), false);
        let batch = node_batch(Ipv4Addr::new(10, 77, 0, 2), &hosts, true);
        assert!(batch.contains("addr add 10.77.0.2/24 dev eth0\n"), "{batch}");
        assert!(batch.contains("addr add fd77::2/64 dev eth0 nodad\n"), "{batch}");
        for other in ["10.77.0.1", "fd77::1", "10.77.0.3", "10.77.0.254", "fd77::254"] {
            assert!(batch.contains(&format!("neigh replace {other} lladdr 02:53:42")), "{batch}");
        }
        assert!(!batch.contains("neigh replace 10.77.0.2 "), "{batch}");
        assert!(!node_batch(Ipv4Addr::new(10, 77, 0, 2), &hosts, false).contains("fd77"));
    }

    #[test]
    fn the_command_keeps_the_machines_other_names() {
        let own = "127.0.0.1 localhost app.test # n3\n192.168.0.7 n1\n127.0.1.1 laptop\n";
        let text = command_hosts_file(&nodes(), false, "laptop", own);
        assert!(text.ends_with("10.77.0.3 n3\n10.77.0.128 laptop\n127.0.0.1 app.test\n"), "{text}");
    }

    #[test]
    fn a_name_means_one_address() {
        let text = hosts_file(&nodes(), true);
        assert_eq!(text.lines().filter(|line| line.ends_with(" n2")).count(), 1);
        assert!(text.contains("10.77.0.2 n2\nfd77::2 n2-ipv6\n"), "{text}");
    }
}
