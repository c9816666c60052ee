//! IPv6 loopback as a client address.
//!
//! A [`Node`](crate::driver::Node) and a stored plan have IPv4 addresses, so `::1` is represented by an alias. Use
//! [`actual`] before connecting to such an address or printing it.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, SocketAddrV4};

/// A loopback address itself, so that a connection to it never leaves this host.
const ALIAS: Ipv4Addr = Ipv4Addr::new(127, 255, 255, 6);

/// `::1` for its alias, and any other address unchanged.
pub fn actual(ip: Ipv4Addr) -> IpAddr {
    if ip == ALIAS { Ipv6Addr::LOCALHOST.into() } else { ip.into() }
}

/// As [`actual`], with a port.
pub fn endpoint(address: SocketAddrV4) -> SocketAddr {
    SocketAddr::new(actual(*address.ip()), address.port())
}

/// The inverse of [`actual`]. `None` for an IPv6 address other than `::1`.
pub fn aliased(ip: IpAddr) -> Option<Ipv4Addr> {
    match ip {
        IpAddr::V4(ip) => Some(ip),
        IpAddr::V6(ip) => ip.is_loopback().then_some(ALIAS),
    }
}

/// The [`aliased`] form of an IP address, which may be in brackets.
pub(crate) fn parse(host: &str) -> Option<Ipv4Addr> {
    aliased(host.trim_matches(['[', ']']).parse().ok()?)
}

/// The [`actual`] address as a URL has it: IPv6 is in brackets.
pub fn url_host(ip: Ipv4Addr) -> String {
    match actual(ip) {
        IpAddr::V6(ip) => format!("[{ip}]"),
        IpAddr::V4(ip) => ip.to_string(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_loopback_has_an_alias() {
        for host in ["[::1]", "127.0.0.1", "192.0.2.1"] {
            assert_eq!(parse(host).map(url_host).as_deref(), Some(host));
        }
        assert_eq!(parse("2001:db8::1"), None);
    }
}
