//! The servers of a connection string.

use std::net::Ipv6Addr;

pub(super) const NO_SOCKETS: &str = "Unix sockets are not supported. Give the server's TCP address";
const INVALID: &str = "a host is not of the form HOST:PORT. If the password has special characters, percent-encode them";

#[derive(Debug, Clone)]
pub(super) struct Host {
    /// Empty for the default.
    pub name: String,
    pub port: Option<u16>,
}

impl Host {
    /// Reads `HOST[:PORT],...`.
    pub fn list(text: &str) -> Result<Vec<Host>, String> {
        // Go's MySQL driver.
        let text = text.strip_prefix("tcp(").and_then(|it| it.strip_suffix(')')).unwrap_or(text);
        text.split(',').map(|host| Host::parse(host.trim())).collect()
    }

    fn parse(text: &str) -> Result<Host, String> {
        if text.starts_with('/') || text.starts_with("unix(") {
            return Err(NO_SOCKETS.into());
        }
        if text.contains('$') {
            return Err(
                "a host has a variable that was not expanded. In a shell, use double quotes".into(),
            );
        }
        // libpq's keyword `host` has no brackets.
        if text.parse::<Ipv6Addr>().is_ok() {
            return Ok(Host { name: format!("[{text}]"), port: None });
        }
        let (name, port) = match text.rsplit_once(':').filter(|_| !text.ends_with(']')) {
            Some((name, port)) => (name, Some(port.parse::<u16>().map_err(|_| INVALID)?)),
            None => (text, None),
        };
        let is_valid = match name.strip_prefix('[').and_then(|it| it.strip_suffix(']')) {
            Some(ip) => ip.parse::<Ipv6Addr>().is_ok(),
            None => name.chars().all(|c| c.is_alphanumeric() || "-_.".contains(c)),
        };
        if is_valid { Ok(Host { name: name.into(), port }) } else { Err(INVALID.into()) }
    }

    /// As `HOST:PORT`.
    pub fn address(&self, default_port: u16) -> String {
        let name = if self.name.is_empty() { "localhost" } else { &self.name };
        format!("{name}:{}", self.port.unwrap_or(default_port))
    }
}

/// Reads libpq's `port`, a list in which an empty item stands for the default.
pub(super) fn ports(text: &str) -> Result<Vec<Option<u16>>, String> {
    let port = |text: &str| match text.trim() {
        "" => Ok(None),
        text => text
            .parse::<u16>()
            .map(Some)
            .map_err(|_| "a port is not a number up to 65535".to_string()),
    };
    text.split(',').map(port).collect()
}

/// Gives the hosts without a port the only one of `ports`, or that at their own position.
pub(super) fn add_ports(hosts: &mut [Host], ports: &[Option<u16>]) -> Result<(), String> {
    let is_needed = hosts.iter().any(|host| host.port.is_none());
    if is_needed && ports.len() > 1 && ports.len() != hosts.len() {
        return Err("it must have one port, or one for each host".into());
    }
    for (host, port) in hosts.iter_mut().zip(ports.iter().cycle()) {
        host.port = host.port.or(*port);
    }
    Ok(())
}
