//! The addresses of restarted containers. A run knows each container by the addresses that it had at the
//! start, and translates them where it uses them.

use std::collections::BTreeMap;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, PoisonError, RwLock};

/// Stands for a container without an address. A connection to it fails at once, and no packet comes from it.
pub const NOWHERE: Ipv4Addr = Ipv4Addr::BROADCAST;
/// In the discard prefix of RFC 6666.
const NOWHERE_V6: Ipv6Addr = Ipv6Addr::new(0x100, 0, 0, 0, 0, 0, 0, 0);

/// From an original address to the current one, or to `None` while its container is down.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Moves(BTreeMap<IpAddr, Option<IpAddr>>);

impl Moves {
    /// `None` while the container is down.
    pub fn get(&self, original: IpAddr) -> Option<IpAddr> {
        self.0.get(&original).copied().unwrap_or(Some(original))
    }

    /// The current address, or one that reaches nothing while the container is down.
    pub fn current(&self, original: IpAddr) -> IpAddr {
        let nowhere = if original.is_ipv4() { NOWHERE.into() } else { NOWHERE_V6.into() };
        self.get(original).unwrap_or(nowhere)
    }

    pub fn current_v4(&self, original: Ipv4Addr) -> Ipv4Addr {
        match self.current(original.into()) {
            IpAddr::V4(ip) => ip,
            IpAddr::V6(_) => NOWHERE,
        }
    }

    /// The addresses that have changed.
    pub fn iter(&self) -> impl Iterator<Item = (IpAddr, Option<IpAddr>)> {
        self.0.iter().map(|(original, current)| (*original, *current))
    }
}

impl FromIterator<(IpAddr, Option<IpAddr>)> for Moves {
    fn from_iter<I: IntoIterator<Item = (IpAddr, Option<IpAddr>)>>(pairs: I) -> Moves {
        Moves(pairs.into_iter().filter(|(original, current)| *current != Some(*original)).collect())
    }
}

/// The [`Moves`] that a backend publishes for the clients. Clones share their state.
#[derive(Debug, Clone, Default)]
pub struct AddressBook(Arc<Shared>);

#[derive(Debug, Default)]
struct Shared {
    version: AtomicU64,
    moves: RwLock<Moves>,
}

impl AddressBook {
    /// How often it has changed. Cheap enough to call for every operation.
    pub fn version(&self) -> u64 {
        self.0.version.load(Ordering::Acquire)
    }

    /// At least as new as the last [version](AddressBook::version) that the caller has read.
    pub fn moves(&self) -> Moves {
        self.0.moves.read().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// Returns whether that is a change.
    pub fn publish(&self, next: Moves) -> bool {
        let mut moves = self.0.moves.write().unwrap_or_else(PoisonError::into_inner);
        let is_change = *moves != next;
        *moves = next;
        self.0.version.fetch_add(is_change.into(), Ordering::Release);
        is_change
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn swapped_addresses_are_translated_once_and_only_changes_count() {
        let ip = |host: u8| IpAddr::from([10, 0, 0, host]);
        let pairs = [(1, Some(2)), (2, Some(1)), (3, None), (4, Some(4))];
        let moves: Moves = pairs.into_iter().map(|(old, new)| (ip(old), new.map(ip))).collect();
        let current = [1, 2, 3, 4, 5].map(|host| moves.current(ip(host)));
        assert_eq!(current, [ip(2), ip(1), NOWHERE.into(), ip(4), ip(5)]);
        let book = AddressBook::default();
        assert!(!book.publish([(ip(4), Some(ip(4)))].into_iter().collect()));
        assert!(book.publish(moves.clone()) && !book.publish(moves));
        assert_eq!(book.version(), 1);
    }
}
