//! The ports of a service, in the short syntax of Compose.

use std::collections::BTreeMap;
use std::net::{Ipv4Addr, SocketAddrV4};
use std::ops::RangeInclusive;

use splitbrain_checkers::history::Name;

use super::ServiceRecipe;

/// Of a longer range, such as one for media streams, only the first ports count.
const LONGEST_RANGE: usize = 16;

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Port {
    /// Where the service listens.
    pub target: u16,
    /// Where the user's command reaches the replicas on localhost, in their order.
    pub published: Option<RangeInclusive<u16>>,
    /// The host's address that it is published on, unless that includes `localhost`.
    address: Option<Ipv4Addr>,
    /// It is not published on `localhost` as well, because another service has the same port.
    is_only_at_address: bool,
}

impl Port {
    /// `[[IP:]PUBLISHED:]TARGET`. Both ports may be ranges.
    pub fn parse(text: &str) -> Option<Vec<Port>> {
        let range = |text: &str| {
            let (first, last) = text.split_once('-').unwrap_or((text, text));
            let range = first.parse::<u16>().ok()?..=last.parse().ok()?;
            (*range.start() > 0 && !range.is_empty()).then_some(range)
        };
        let mut parts = text.trim().rsplit(':');
        let targets = range(parts.next()?)?;
        let published = match parts.next() {
            None | Some("" | "0") => None,
            Some(published) => Some(range(published)?),
        };
        let address = parts.next().and_then(|address| address.parse::<Ipv4Addr>().ok());
        let address = address.filter(|it| !it.is_unspecified() && *it != Ipv4Addr::LOCALHOST);
        let new =
            |target, published| Port { target, published, address, is_only_at_address: false };
        if targets.len() == 1 {
            return Some(vec![new(*targets.start(), published)]);
        }
        if published.as_ref().is_some_and(|published| published.len() != targets.len()) {
            return None;
        }
        let mut published = published.into_iter().flatten();
        let port = |target| new(target, published.next().map(|port| port..=port));
        Some(targets.take(LONGEST_RANGE).map(port).collect())
    }

    fn of_replica(&self, replica: u32) -> Option<u16> {
        self.published.clone()?.nth(replica as usize - 1)
    }

    fn overlaps(&self, other: &Port) -> bool {
        let both = self.published.as_ref().zip(other.published.as_ref());
        both.is_some_and(|(own, other)| own.start() <= other.end() && other.start() <= own.end())
    }
}

/// Lets services publish the same port on different addresses. Returns those that lose a port, because its
/// address is not on the loopback interface.
pub fn separate_addresses(services: &mut [ServiceRecipe]) -> Vec<Name> {
    let all: Vec<_> = services.iter().map(|it| (it.name.clone(), it.ports.clone())).collect();
    let mut unpublished = Vec::new();
    for ServiceRecipe { name, ports, .. } in services {
        for port in ports {
            let Some(address) = port.address else { continue };
            let others = all.iter().filter(|(other, _)| other != name).flat_map(|(_, ports)| ports);
            let rivals: Vec<_> =
                others.filter(|it| it.overlaps(port)).map(|it| it.address).collect();
            port.is_only_at_address = !rivals.is_empty() && !rivals.contains(&port.address);
            if port.is_only_at_address && !address.is_loopback() {
                unpublished.push(name.clone());
            }
        }
    }
    unpublished
}

impl ServiceRecipe {
    /// The published ports of a replica, with their targets. Replicas count from 1.
    pub fn published(&self, replica: u32) -> BTreeMap<u16, u16> {
        let own = |port: &Port| Some((port.of_replica(replica)?, port.target));
        self.ports.iter().filter(|port| !port.is_only_at_address).filter_map(own).collect()
    }

    /// The same for loopback addresses other than `localhost`.
    pub fn published_at(&self, replica: u32) -> BTreeMap<SocketAddrV4, u16> {
        let own = |port: &Port| {
            let address = port.address.filter(Ipv4Addr::is_loopback)?;
            Some((SocketAddrV4::new(address, port.of_replica(replica)?), port.target))
        };
        self.ports.iter().filter_map(own).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_form_of_the_short_syntax() {
        let parsed = |text| {
            let ports = Port::parse(text)?.into_iter();
            Some(ports.map(|port| (port.published, port.target)).collect::<Vec<_>>())
        };
        for text in ["80", "127.0.0.1::80", "0:80"] {
            assert_eq!(parsed(text), Some(vec![(None, 80)]), "{text}");
        }
        for text in ["8080:80", "127.0.0.1:8080:80", "[::1]:8080:80"] {
            assert_eq!(parsed(text), Some(vec![(Some(8080..=8080), 80)]), "{text}");
        }
        assert_eq!(parsed("8080-8082:80"), Some(vec![(Some(8080..=8082), 80)]));
        assert_eq!(parsed("90-91:80-81"), Some(vec![(Some(90..=90), 80), (Some(91..=91), 81)]));
        for text in ["", "0", "http", "70000", "90:80-81", "81-80", "80:"] {
            assert_eq!(parsed(text), None, "{text}");
        }
    }
}
