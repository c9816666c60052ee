//! The addresses and TCP sockets of this host's network namespaces, from `/proc/PID/net`, which every user can read.

use std::collections::BTreeSet;
use std::fmt::Display;
use std::net::{IpAddr, Ipv6Addr, SocketAddr, SocketAddrV4, TcpStream, ToSocketAddrs, UdpSocket};
use std::os::unix::fs::MetadataExt;
use std::time::Duration;
use std::{fs, io};

use procfs::net::{TcpNetEntries, TcpState, UdpNetEntries};
use procfs::{FromReadSI, current_system_info};
use splitbrain_targets::loopback;

use crate::process;

const CONNECT_WITHIN: Duration = Duration::from_secs(3);

/// A row of `/proc/PID/net/tcp` or `tcp6`.
struct Row {
    local: SocketAddr,
    remote: SocketAddr,
    listens: bool,
    inode: u64,
}

/// Ports from here on are usually chosen by the kernel, and change with each start.
pub const EPHEMERAL: u16 = 32768;

/// The ports on which the namespace of a process accepts connections from outside.
pub fn listening_ports(process: u32) -> BTreeSet<u16> {
    let open = rows(process).into_iter().filter(|row| row.listens && !row.local.ip().is_loopback());
    open.map(|row| row.local.port()).collect()
}

/// The listening ports of the calling thread's namespace.
pub fn own_listening_ports() -> BTreeSet<u16> {
    rows("thread-self").into_iter().filter(|row| row.listens).map(|row| row.local.port()).collect()
}

/// The local ports of the TCP sockets that these processes have open. They share one namespace.
pub fn ports_of(processes: &[i32]) -> BTreeSet<u16> {
    let sockets = BTreeSet::from_iter(processes.iter().copied().flat_map(process::sockets));
    // A process that has exited has no table.
    let rows = processes.iter().map(rows).find(|rows| !rows.is_empty()).unwrap_or_default();
    rows.iter().filter(|row| sockets.contains(&row.inode)).map(|row| row.local.port()).collect()
}

/// The addresses with which the namespace of a process has TCP connections, open or recently closed.
pub fn remotes(process: u32) -> BTreeSet<IpAddr> {
    rows(process).into_iter().filter(|row| !row.listens).map(|row| row.remote.ip()).collect()
}

/// The local port and the peer of each TCP connection in the namespace of a process, open or recently closed.
pub fn connections(process: u32) -> BTreeSet<(u16, SocketAddr)> {
    let connected = rows(process).into_iter().filter(|row| !row.listens);
    connected.map(|row| (row.local.port(), row.remote)).collect()
}

/// The ports on which the namespace of a process receives datagrams from outside.
pub fn udp_ports(process: u32) -> BTreeSet<u16> {
    let tables = ["udp", "udp6"].into_iter().filter_map(|name| sockets(process, name));
    let bound = tables.flat_map(|UdpNetEntries(rows)| rows).map(|row| canonical(row.local_address));
    bound.filter(|local| !local.ip().is_loopback()).map(|local| local.port()).collect()
}

/// The addresses of the namespace of a process, except loopback and link-local ones.
pub fn addresses(process: u32) -> BTreeSet<IpAddr> {
    parse_addresses(&table(process, "fib_trie"), &table(process, "if_inet6"))
}

fn parse_addresses(fib_trie: &str, if_inet6: &str) -> BTreeSet<IpAddr> {
    let (mut found, mut leaf) = (BTreeSet::<IpAddr>::new(), None);
    // A leaf, `|-- 10.0.0.1`, is followed by its routes.
    for line in fib_trie.lines().map(str::trim) {
        match line.strip_prefix("|-- ") {
            Some(ip) => leaf = ip.parse::<IpAddr>().ok(),
            None if line == "/32 host LOCAL" => found.extend(leaf),
            None => {}
        }
    }
    // `ADDRESS INTERFACE PREFIX SCOPE FLAGS NAME`; scope 0 is global.
    let global = if_inet6.lines().filter(|line| line.split_whitespace().nth(3) == Some("00"));
    let ipv6 = global.filter_map(|line| u128::from_str_radix(line.get(..32)?, 16).ok());
    found.extend(ipv6.map(|bits| IpAddr::V6(bits.into())));
    found.retain(|ip| !ip.is_loopback());
    found
}

/// Whether the address belongs to our namespace. Only such an address can be bound.
pub fn is_own(ip: IpAddr) -> bool {
    ip.is_loopback() || UdpSocket::bind((ip, 0)).is_ok()
}

/// Whether the address belongs to another network namespace of this host. Sends nothing.
pub fn is_in_namespace(ip: IpAddr) -> bool {
    namespaces().any(|process| !is_ours(process) && addresses(process).contains(&ip))
}

/// The host of `HOST:PORT`, and its address. That is IPv4, or the [alias](loopback) of `::1` if the host has no
/// other or the server listens only there.
pub fn resolve(text: &str) -> Result<(&str, SocketAddrV4), String> {
    let parts = text.rsplit_once(':').map(|(host, port)| (host, port.parse::<u16>()));
    let Some((host, Ok(port))) = parts else {
        return Err(format!("`{text}` is not of the form HOST:PORT"));
    };
    let found = (host.trim_matches(['[', ']']), port).to_socket_addrs();
    let found = found.map_err(|error| format!("cannot resolve `{host}`: {error}"))?;
    let mut ips = Vec::from_iter(found.map(|it| it.ip()).filter(|ip| !ip.is_unspecified()));
    ips.sort_by_key(IpAddr::is_ipv6);
    if ips.contains(&Ipv6Addr::LOCALHOST.into()) {
        let listeners =
            rows("thread-self").into_iter().filter(|it| it.listens && it.local.port() == port);
        let bound = Vec::from_iter(listeners.map(|it| it.local.ip()));
        if bound == [Ipv6Addr::LOCALHOST] {
            ips = bound;
        }
    }
    match ips.into_iter().find_map(loopback::aliased) {
        Some(ip) => Ok((host, SocketAddrV4::new(ip, port))),
        None => Err(format!("`{host}` has no IPv4 address to connect to")),
    }
}

/// Whether a process is in our namespace.
pub fn is_ours(process: u32) -> bool {
    namespace(process) == namespace(std::process::id())
}

/// A number that is equal for the processes of one network namespace. Unlike `/proc/PID/ns/net`, it
/// needs no privileges.
fn namespace(process: u32) -> Option<u64> {
    fs::metadata(format!("/proc/{process}/net/tcp")).ok().map(|file| file.ino())
}

/// The oldest process of the network namespace that serves an address, or `None` if it is on another host.
///
/// Unrelated namespaces and hosts may have the same address. So this opens a connection and looks for its
/// other end.
pub fn namespace_of(address: SocketAddrV4) -> io::Result<Option<u32>> {
    let connection = TcpStream::connect_timeout(&address.into(), CONNECT_WITHIN)?;
    let ends = (SocketAddr::from(address), connection.local_addr()?);
    Ok(namespaces().find(|id| rows(*id).iter().any(|row| (row.local, row.remote) == ends)))
}

/// Whether the namespace of a process is that of a Kubernetes pod. The kubelet mounts a termination log into
/// each of its containers, but not into its oldest process.
pub fn is_pod(process: u32) -> bool {
    let mounts = |id| fs::read_to_string(format!("/proc/{id}/mountinfo")).unwrap_or_default();
    !is_ours(process) && members(process).any(|id| mounts(id).contains(" /dev/termination-log "))
}

/// Whether a kubelet runs in the namespace of a process.
pub fn has_kubelet(process: u32) -> bool {
    let mut names = members(process).filter_map(process::name);
    names.any(|name| name == "kubelet" || name.starts_with("k3s"))
}

fn members(process: u32) -> impl Iterator<Item = u32> {
    let own = namespace(process);
    processes().filter(move |id| own.is_some() && namespace(*id) == own)
}

fn processes() -> impl Iterator<Item = u32> {
    process::ids().into_iter().flatten()
}

/// The oldest process of each network namespace.
pub fn namespaces() -> impl Iterator<Item = u32> {
    let mut by_age: Vec<(u64, u32)> =
        processes().filter_map(|id| Some((process::stat(id)?.starttime, id))).collect();
    by_age.sort_unstable();
    let mut seen = BTreeSet::new();
    (by_age.into_iter().map(|(_, id)| id))
        .filter(move |id| namespace(*id).is_some_and(|namespace| seen.insert(namespace)))
}

fn table(process: u32, name: &str) -> String {
    fs::read_to_string(format!("/proc/{process}/net/{name}")).unwrap_or_default()
}

fn rows(process: impl Display + Copy) -> Vec<Row> {
    let tables = ["tcp", "tcp6"].into_iter().filter_map(|name| sockets(process, name));
    let rows = tables.flat_map(|TcpNetEntries(rows)| rows).map(|row| Row {
        local: canonical(row.local_address),
        remote: canonical(row.remote_address),
        listens: row.state == TcpState::Listen,
        inode: row.inode,
    });
    rows.collect()
}

/// This takes a path, because `procfs` cannot open `thread-self` as a process.
fn sockets<T: FromReadSI>(process: impl Display, name: &str) -> Option<T> {
    T::from_file(format!("/proc/{process}/net/{name}"), current_system_info()).ok()
}

/// An IPv6 socket shows its IPv4 connections with mapped addresses.
fn canonical(address: SocketAddr) -> SocketAddr {
    SocketAddr::new(address.ip().to_canonical(), address.port())
}

#[cfg(test)]
mod tests {
    use std::net::{Ipv4Addr, TcpListener};

    use super::*;

    #[test]
    fn the_sockets_of_a_process_are_listed() {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).unwrap();
        let server = listener.local_addr().unwrap();
        let client = TcpStream::connect(server).unwrap();
        let (id, port) = (std::process::id(), client.local_addr().unwrap().port());
        // A table omits rows if other tests change it while it is read.
        let soon = |is_listed: &dyn Fn() -> bool| (0..20).any(|_| is_listed());
        assert!(soon(&|| own_listening_ports().contains(&server.port())));
        assert!(soon(&|| connections(id).contains(&(port, server))));
        assert!(soon(&|| ports_of(&[0, id as i32]).is_superset(&[port, server.port()].into())));
        let udp = UdpSocket::bind((Ipv4Addr::UNSPECIFIED, 0)).unwrap();
        assert!(soon(&|| udp_ports(id).contains(&udp.local_addr().unwrap().port())));
        let mapped = "[::ffff:10.88.0.1]:2379".parse().unwrap();
        assert_eq!(canonical(mapped).to_string(), "10.88.0.1:2379");
    }

    #[test]
    fn a_namespace_has_its_global_addresses() {
        let fib_trie = "Local:\n  +-- 0.0.0.0/0 3 0 5\n     |-- 10.0.0.0\n        /24 link UNICAST\n\
                        |-- 10.0.0.4\n /32 host LOCAL\n |-- 10.0.0.255\n /32 link BROADCAST\n\
                        |-- 127.0.0.1\n /32 host LOCAL\n";
        let if_inet6 = "fd000000000000000000000000000004 02 40 00 80 eth0\n\
                        fe800000000000000000000000000004 02 40 20 80 eth0\n";
        let expected = ["10.0.0.4", "fd00::4"].map(|ip| ip.parse().unwrap());
        assert_eq!(parse_addresses(fib_trie, if_inet6), expected.into());
    }

    #[test]
    fn a_server_is_found_in_its_namespace() {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).unwrap();
        let port = listener.local_addr().unwrap().port();
        let found = namespace_of(SocketAddrV4::new(Ipv4Addr::LOCALHOST, port)).unwrap().unwrap();
        assert!(is_ours(found));
        assert!(!listening_ports(found).contains(&port), "it listens only on loopback");
    }
}
