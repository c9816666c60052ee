//! The cluster as a driver sees it: its nodes, settings and partitions.

use std::collections::{BTreeMap, BTreeSet};
use std::net::{Ipv4Addr, SocketAddr, SocketAddrV4};
use std::path::PathBuf;
use std::sync::{Arc, PoisonError, RwLock};
use std::time::Duration;

use splitbrain_checkers::history::Name;

use crate::connecting::{ConnectionLimit, TimeToConnect};

/// Prefix of the entries of [`Cluster::settings`] that come from the run instead of the target file.
pub(crate) const RUN_SETTING: &str = "splitbrain.";
const CONNECTION_LIMIT: &str = "splitbrain.max-connections";
const LOCK_LEASE_MS: &str = "splitbrain.lock-lease-ms";
const PINNED: &str = "splitbrain.pinned";
const SHORTEST_LEASE: Duration = Duration::from_secs(10);

/// One server of the cluster under test.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Node {
    /// `n1`, `n2`, ...
    pub name: Name,
    /// Starts at 1.
    pub index: usize,
    /// May be the [alias](crate::loopback) of `::1`.
    pub ip: Ipv4Addr,
    /// The client port. `None` means the database's default port.
    pub port: Option<u16>,
}

impl Node {
    /// The client address. `usual` is the database's default port.
    pub fn address(&self, usual: u16) -> SocketAddrV4 {
        SocketAddrV4::new(self.ip, self.port.unwrap_or(usual))
    }

    /// The address to connect to: [`address`](Self::address), or the port on `::1` that it stands for.
    pub fn endpoint(&self, usual: u16) -> SocketAddr {
        crate::loopback::endpoint(self.address(usual))
    }
}

/// The cluster as a driver sees it.
#[derive(Debug, Clone)]
pub struct Cluster {
    pub nodes: Vec<Node>,
    /// Every setting of the target with its chosen value.
    pub settings: BTreeMap<String, String>,
    pub barrier: Barrier,
    pub surroundings: Surroundings,
}

/// The environment in which a driver runs.
#[derive(Debug, Clone)]
pub struct Surroundings {
    /// The directory of the target file. Relative paths start here.
    pub folder: PathBuf,
    /// The directory for the standard error of external drivers, created on demand. With `None` they
    /// inherit ours.
    pub logs: Option<PathBuf>,
    /// The operation timeout.
    pub timeout: Duration,
}

/// The connect timeout: 80% of the operation timeout, so that an operation that was never sent is
/// recorded as failed rather than indeterminate.
pub fn connect_limit(timeout: Duration) -> Duration {
    timeout * 4 / 5
}

impl Surroundings {
    pub fn connect_limit(&self) -> Duration {
        connect_limit(self.timeout)
    }

    /// The connect deadline of an operation that starts now.
    pub fn time_to_connect(&self) -> TimeToConnect {
        TimeToConnect::new(self.connect_limit())
    }
}

impl Default for Surroundings {
    fn default() -> Surroundings {
        Surroundings { folder: ".".into(), logs: None, timeout: Duration::from_secs(1) }
    }
}

/// The pairs of nodes that are currently partitioned from each other. Clients that can reach every node
/// consult it so that they do not carry data across a partition. Clones share their state.
#[derive(Debug, Clone, Default)]
pub struct Barrier(Arc<RwLock<BTreeSet<(Name, Name)>>>);

impl Barrier {
    /// Replaces the partitioned pairs. Each applies in both directions.
    pub fn set(&self, pairs: impl IntoIterator<Item = (Name, Name)>) {
        let pairs = pairs.into_iter().flat_map(|(a, b)| [(a.clone(), b.clone()), (b, a)]);
        *self.0.write().unwrap_or_else(PoisonError::into_inner) = pairs.collect();
    }

    /// Whether these two nodes are partitioned from each other.
    pub fn is_between(&self, a: &Name, b: &Name) -> bool {
        let pairs = self.0.read().unwrap_or_else(PoisonError::into_inner);
        pairs.iter().any(|(from, to)| from == a && to == b)
    }
}

impl Cluster {
    /// A cluster without a partition.
    pub fn new(nodes: Vec<Node>, settings: BTreeMap<String, String>) -> Cluster {
        let (barrier, surroundings) = Default::default();
        Cluster { nodes, settings, barrier, surroundings }
    }

    /// The nodes that are currently partitioned from this one.
    pub fn cut_off_from(&self, own: &Name) -> Vec<Name> {
        let names = self.nodes.iter().map(|node| &node.name);
        names.filter(|name| self.barrier.is_between(own, name)).cloned().collect()
    }

    /// Limits the connections that all clients together open to each server.
    pub fn limit_connections(&mut self, per_server: usize) {
        self.settings.insert(CONNECTION_LIMIT.to_string(), per_server.to_string());
    }

    /// The limit set by [`Cluster::limit_connections`].
    pub fn connection_limit(&self) -> Option<ConnectionLimit> {
        let per_server = self.setting(CONNECTION_LIMIT).parse().ok()?;
        Some(ConnectionLimit::new(per_server, self.nodes.len()))
    }

    /// Keeps clients from following a replica or a sentinel to the primary, as a plain connection does.
    pub fn pin_clients(&mut self) {
        self.settings.insert(PINNED.to_string(), String::new());
    }

    pub(crate) fn has_pinned_clients(&self) -> bool {
        self.settings.contains_key(PINNED)
    }

    /// How long a lock that the harness leases itself stays taken if its holder is silent. At least 10 s.
    pub fn lock_lease(&self) -> Duration {
        let lease = self.setting(LOCK_LEASE_MS).parse().map(Duration::from_millis);
        lease.unwrap_or_default().max(SHORTEST_LEASE)
    }

    /// Makes the [lease](Cluster::lock_lease) outlast a holder that keeps the lock for `hold`, with a timeout
    /// each for acquiring and releasing it. Call it after setting the timeout.
    pub fn hold_locks_for(&mut self, hold: Duration) {
        let lease = hold + 2 * self.surroundings.timeout + Duration::from_secs(5);
        self.settings.insert(LOCK_LEASE_MS.to_string(), lease.as_millis().to_string());
    }

    /// The value of a setting, or an empty string if the target does not have it.
    pub fn setting(&self, name: &str) -> &str {
        self.settings.get(name).map_or("", String::as_str)
    }
}
