//! The TCP sockets of other network namespaces, from `/proc/PID/net`, which every user can read.

use std::collections::BTreeSet;
use std::net::{IpAddr, Ipv6Addr, SocketAddr, SocketAddrV4, TcpStream};
use std::os::unix::fs::MetadataExt;
use std::time::Duration;
use std::{fs, io};

const CONNECT_WITHIN: Duration = Duration::from_secs(3);
/// `TCP_LISTEN` in the kernel's `tcp_states.h`.
const LISTEN: &str = "0A";

/// A row of `/proc/PID/net/tcp` or `tcp6`.
#[derive(Debug, PartialEq, Eq)]
struct Row {
    local: SocketAddr,
    remote: SocketAddr,
    listens: bool,
}

/// The ports on which the namespace of a process accepts connections from outside.
pub fn listening_ports(process: u32) -> BTreeSet<u16> {
    let open = rows(process).into_iter().filter(|row| row.listens && !row.local.ip().is_loopback());
    open.map(|row| row.local.port()).collect()
}

/// A number that is equal for the processes of one network namespace. Unlike `/proc/PID/ns/net`, it
/// needs no privileges.
fn namespace(process: u32) -> Option<u64> {
    fs::metadata(format!("/proc/{process}/net/tcp")).ok().map(|file| file.ino())
}

/// When a process started, in clock ticks since boot.
fn start_time(process: u32) -> Option<u64> {
    let stat = fs::read_to_string(format!("/proc/{process}/stat")).ok()?;
    // Field 22. The name in parentheses is field 2, and may contain anything.
    stat.rsplit_once(')')?.1.split_whitespace().nth(19)?.parse().ok()
}

/// The oldest process of the network namespace that serves an address, or `None` if it is on another host.
///
/// Unrelated namespaces and hosts may have the same address. So this opens a connection and looks for its
/// other end.
pub fn namespace_of(address: SocketAddrV4) -> io::Result<Option<u32>> {
    let connection = TcpStream::connect_timeout(&address.into(), CONNECT_WITHIN)?;
    let ends = (SocketAddr::from(address), connection.local_addr()?);
    let names = fs::read_dir("/proc")?.flatten().map(|entry| entry.file_name());
    let processes = names.filter_map(|name| name.to_str()?.parse::<u32>().ok());
    let mut by_age: Vec<(u64, u32)> =
        processes.filter_map(|id| Some((start_time(id)?, id))).collect();
    by_age.sort_unstable();
    let mut seen = BTreeSet::new();
    let mut oldest = (by_age.into_iter().map(|(_, id)| id))
        .filter(|id| namespace(*id).is_some_and(|namespace| seen.insert(namespace)));
    Ok(oldest.find(|id| rows(*id).iter().any(|row| (row.local, row.remote) == ends)))
}

fn rows(process: u32) -> Vec<Row> {
    let table =
        |name| fs::read_to_string(format!("/proc/{process}/net/{name}")).unwrap_or_default();
    ["tcp", "tcp6"].map(table).iter().flat_map(|table| table.lines().filter_map(row)).collect()
}

fn row(line: &str) -> Option<Row> {
    let mut fields = line.split_whitespace().skip(1);
    let (local, remote) = (address(fields.next()?)?, address(fields.next()?)?);
    Some(Row { local, remote, listens: fields.next()? == LISTEN })
}

/// `0100007F:094B`: the address as 32-bit words in host byte order, then the port.
fn address(text: &str) -> Option<SocketAddr> {
    let (ip, port) = text.split_once(':')?;
    let mut bytes = Vec::new();
    for start in (0..ip.len()).step_by(8) {
        bytes.extend(u32::from_str_radix(ip.get(start..start + 8)?, 16).ok()?.to_ne_bytes());
    }
    let ip = match <[u8; 4]>::try_from(&*bytes) {
        Ok(octets) => IpAddr::from(octets),
        Err(_) => Ipv6Addr::from(<[u8; 16]>::try_from(&*bytes).ok()?).to_canonical(),
    };
    Some(SocketAddr::new(ip, u16::from_str_radix(port, 16).ok()?))
}

#[cfg(test)]
mod tests {
    use std::net::{Ipv4Addr, TcpListener};

    use super::*;

    #[cfg(target_endian = "little")]
    #[test]
    fn rows_of_both_families_are_parsed() {
        let parsed = |local: &str, remote: &str, listens| {
            Some(Row { local: local.parse().unwrap(), remote: remote.parse().unwrap(), listens })
        };
        assert_eq!(row("  sl  local_address rem_address   st tx_queue"), None);
        assert_eq!(
            row("   0: 0100007F:094B 00000000:0000 0A 00000000:00000000"),
            parsed("127.0.0.1:2379", "0.0.0.0:0", true)
        );
        assert_eq!(
            row(
                "1: 0000000000000000FFFF00000100580A:094B 0000000000000000FFFF0000FE00580A:9C40 01"
            ),
            parsed("10.88.0.1:2379", "10.88.0.254:40000", false)
        );
    }

    #[test]
    fn a_server_is_found_in_its_namespace() {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).unwrap();
        let port = listener.local_addr().unwrap().port();
        let found = namespace_of(SocketAddrV4::new(Ipv4Addr::LOCALHOST, port)).unwrap().unwrap();
        assert_eq!(namespace(found), namespace(std::process::id()));
        assert!(!listening_ports(found).contains(&port), "it listens only on loopback");
    }
}
