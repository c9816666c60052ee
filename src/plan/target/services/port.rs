//! The ports of a service, in the short syntax of Compose.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use super::ServiceRecipe;

/// Of a longer range, such as one for media streams, only the first ports count.
const LONGEST_RANGE: usize = 16;

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Port {
    /// Where the service listens.
    pub target: u16,
    /// Where the user's command reaches the replicas on localhost, in their order.
    pub published: Option<RangeInclusive<u16>>,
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
        if targets.len() == 1 {
            return Some(vec![Port { target: *targets.start(), published }]);
        }
        if published.as_ref().is_some_and(|published| published.len() != targets.len()) {
            return None;
        }
        let mut published = published.into_iter().flatten();
        let port = |target| Port { target, published: published.next().map(|port| port..=port) };
        Some(targets.take(LONGEST_RANGE).map(port).collect())
    }
}

impl ServiceRecipe {
    /// The published ports of a replica, with their targets. Replicas count from 1.
    pub fn published(&self, replica: u32) -> BTreeMap<u16, u16> {
        let own =
            |port: &Port| Some((port.published.clone()?.nth(replica as usize - 1)?, port.target));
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
