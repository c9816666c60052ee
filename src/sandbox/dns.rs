//! A DNS server for the names of services, on 127.0.0.11 of each network namespace, where Docker has its
//! own. It serves resolvers that ignore /etc/hosts, and names with several addresses (RFC 1035, UDP only).

use std::collections::BTreeMap;
use std::net::{Ipv4Addr, UdpSocket};
use std::os::fd::{AsFd, AsRawFd};
use std::path::{Path, PathBuf};
use std::{fs, io, thread};

use nix::mount::{MsFlags, mount};
use nix::poll::{PollFd, PollFlags, PollTimeout, poll};
use nix::sys::socket::{
    AddressFamily, SockFlag, SockType, SockaddrIn, bind, setsockopt, socket, sockopt,
};

const RESOLV_CONF: &str = "/etc/resolv.conf";
const HEADER: usize = 12;
/// Type A and class IN, as they follow the name in a question or a record.
const ADDRESS_QUERY: [u8; 4] = [0, 1, 0, 1];
const NO_SUCH_NAME: u8 = 3;
/// The longest message over UDP, and the length of an address record.
const LONGEST: usize = 512;
const RECORD: usize = 16;

/// The addresses of each name, which is in lower case.
pub(crate) type Zone = BTreeMap<String, Vec<Ipv4Addr>>;

/// Listens in the calling thread's network namespace.
pub(crate) fn listen() -> io::Result<UdpSocket> {
    let flags = SockFlag::SOCK_CLOEXEC | SockFlag::SOCK_NONBLOCK;
    let socket = socket(AddressFamily::Inet, SockType::Datagram, flags, None)?;
    // A service may listen on port 53 of all addresses.
    setsockopt(&socket, sockopt::ReuseAddr, &true)?;
    bind(socket.as_raw_fd(), &SockaddrIn::new(127, 0, 0, 11, 53))?;
    Ok(socket.into())
}

/// Answers queries on a thread of its own, until the sandbox ends.
pub(crate) fn serve(servers: Vec<(UdpSocket, Zone)>) -> io::Result<()> {
    let serve = move || {
        let polled =
            servers.iter().map(|(socket, _)| PollFd::new(socket.as_fd(), PollFlags::POLLIN));
        let (mut polled, mut query): (Vec<PollFd>, _) = (polled.collect(), [0; LONGEST]);
        loop {
            // After an error the sockets are just tried.
            let _ = poll(&mut polled, PollTimeout::NONE);
            for (socket, zone) in &servers {
                if let Ok((length, client)) = socket.recv_from(&mut query)
                    && let Some(response) = respond(&query[..length], zone, rand::random())
                {
                    // The client retries.
                    let _ = socket.send_to(&response, client);
                }
            }
        }
    };
    thread::Builder::new().name("dns".into()).spawn(serve).map(drop)
}

/// Makes the server the resolver of the sandbox and of all nodes that start afterwards.
pub(crate) fn become_resolver() -> io::Result<()> {
    const OWN: &str = "/run/splitbrain-resolv.conf";
    const NONE: Option<&str> = None;
    let text = "nameserver 127.0.0.11\noptions ndots:0\n";
    if let Some(target) = link_into_run(Path::new(RESOLV_CONF)) {
        fs::create_dir_all(target.parent().unwrap_or(&target))?;
        return fs::write(target, text);
    }
    fs::write(OWN, text)?;
    Ok(mount(Some(OWN), RESOLV_CONF, NONE, MsFlags::MS_BIND, NONE)?)
}

/// Where a link leads that dangles because the sandbox has an empty /run, as with systemd-resolved.
fn link_into_run(link: &Path) -> Option<PathBuf> {
    let mut path = link.to_path_buf();
    for _ in 0..8 {
        let Ok(target) = fs::read_link(&path) else { break };
        path = path.parent()?.join(target);
    }
    let existing = path.ancestors().skip(1).find(|ancestor| ancestor.exists())?;
    let path = existing.canonicalize().ok()?.join(path.strip_prefix(existing).ok()?);
    (!link.exists() && path.starts_with("/run") && !path.iter().any(|part| part == ".."))
        .then_some(path)
}

/// `None` for anything but a query with one question. The addresses are rotated by `turn`, which spreads
/// clients over replicas.
fn respond(query: &[u8], zone: &Zone, turn: u8) -> Option<Vec<u8>> {
    if query.get(2)? & 0xf8 != 0 || query.get(4..6)? != [0, 1] {
        return None;
    }
    let (mut labels, mut at) = (Vec::new(), HEADER);
    while let length @ 1.. = usize::from(*query.get(at)?) {
        labels.push(String::from_utf8_lossy(query.get(at + 1..at + 1 + length)?).to_lowercase());
        at += 1 + length;
    }
    let (kind, end) = (query.get(at + 1..at + 5)?, at + 5);
    let known = zone.get(&labels.join("."));
    let addresses = known.filter(|_| kind == ADDRESS_QUERY).map_or(&[][..], Vec::as_slice);
    let count = addresses.len().min((LONGEST - end) / RECORD);

    // An authoritative response with recursion available, and the query's "recursion desired".
    let flags = [0x84 | query[2] & 1, 0x80 | if known.is_some() { 0 } else { NO_SUCH_NAME }];
    let counts = [0, 1, 0, count as u8, 0, 0, 0, 0];
    let mut response = [&query[..2], &flags, &counts, &query[HEADER..end]].concat();
    for address in addresses.iter().cycle().skip(turn.into()).take(count) {
        // A pointer to the question's name, and Docker's TTL.
        response.extend([0xc0, HEADER as u8]);
        response.extend(ADDRESS_QUERY);
        response.extend(600u32.to_be_bytes());
        response.extend([0, 4]);
        response.extend(address.octets());
    }
    Some(response)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn query(name: &[u8], kind: u8) -> Vec<u8> {
        [&[7, 9, 1, 0, 0, 1, 0, 0, 0, 0, 0, 0], name, &[0, 0, kind, 0, 1]].concat()
    }

    fn zone() -> Zone {
        [("web.local".into(), vec![[10, 77, 0, 1].into(), [10, 77, 0, 2].into()])].into()
    }

    #[test]
    fn a_name_has_the_addresses_of_all_replicas_in_turn() {
        let query = query(b"\x03WEB\x05local", 1);
        let response = respond(&query, &zone(), 1).unwrap();
        assert_eq!(response[..8], [7, 9, 0x85, 0x80, 0, 1, 0, 2]);
        assert_eq!(response[HEADER..query.len()], query[HEADER..]);
        let records = response[query.len()..].chunks(RECORD);
        assert_eq!(records.map(|record| record[RECORD - 1]).collect::<Vec<_>>(), [2, 1]);
    }

    #[test]
    fn only_an_unknown_name_does_not_exist() {
        let code_and_count = |name, kind| {
            let response = respond(&query(name, kind), &zone(), 0).unwrap();
            (response[3] & 0xf, response[7])
        };
        assert_eq!(code_and_count(b"\x03web\x05local", 28), (0, 0));
        assert_eq!(code_and_count(b"\x02db", 1), (NO_SUCH_NAME, 0));
    }

    #[test]
    fn a_truncated_query_gets_no_response() {
        let query = query(b"\x03web\x05local", 1);
        assert!((0..query.len()).all(|end| respond(&query[..end], &zone(), 0).is_none()));
    }
}
