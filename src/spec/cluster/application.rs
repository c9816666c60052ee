//! The address at which the application reaches an existing cluster.

use std::net::SocketAddrV4;

use serde::{Deserialize, Serialize};
use splitbrain_checkers::history::Name;

use crate::RunSpec;
use crate::workload::expect::{self, Quantity};

/// The node in the history of the client at that address, and the end of its key.
pub const APPLICATION: &str = "application";

/// Where the hosts of the user's URL lead.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ApplicationAddress {
    /// As the URL has them.
    pub hosts: String,
    /// In the order of the URL. Not empty.
    pub entries: Vec<Entry>,
    /// Whether a write there is known to be safe, and to be deleted after the run.
    pub allows_writes: bool,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Entry {
    Member(Name),
    Sentinel,
    /// Anything else, such as a proxy or a pooler.
    Proxy(SocketAddrV4),
}

impl ApplicationAddress {
    /// Whether the application depends on it. A single member may be only a seed.
    pub fn is_binding(&self) -> bool {
        !matches!(self.entries[..], [Entry::Member(_) | Entry::Sentinel])
    }

    pub fn proxies(&self) -> impl Iterator<Item = SocketAddrV4> {
        self.entries.iter().filter_map(|entry| match entry {
            Entry::Proxy(address) => Some(*address),
            Entry::Member(_) | Entry::Sentinel => None,
        })
    }
}

impl RunSpec {
    /// Whether a limit on `downtime` applies to the application's address.
    pub fn limits_application_downtime(&self) -> bool {
        let workloads = self.workload.each();
        let mut limits = workloads.iter().flat_map(|it| expect::limits(&it.expect));
        self.target.survey.application.as_ref().is_some_and(ApplicationAddress::is_binding)
            && limits.any(|it| it.figure.quantity == Quantity::Downtime)
    }
}
