//! The members of a cluster and their roles, as a server [reports](crate::driver::Driver::members) them.

use serde::{Deserialize, Serialize};

/// Three independent facts about a node.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct Roles {
    /// It counts towards majorities, or decides failovers.
    pub votes: bool,
    /// It holds a replica, so final reads go to it.
    pub data: bool,
    /// It serves clients.
    pub clients: bool,
}

impl Roles {
    /// An ordinary database node.
    pub const ALL: Roles = Roles::new(true, true, true);
    /// An arbiter, a sentinel, a controller or a coordinator.
    pub const VOTER: Roles = Roles::new(true, false, false);

    pub const fn new(votes: bool, data: bool, clients: bool) -> Roles {
        Roles { votes, data, clients }
    }
}

/// One server of a cluster. Most protocols report only some of these fields.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Member {
    /// The vendor's term for it, such as `replica`, `arbiter` or `sentinel`.
    pub kind: String,
    pub roles: Roles,
    /// Its identity in the cluster. Every server that reports one for this member reports the same.
    pub id: Option<String>,
    /// The host name or IP address by which the cluster knows it.
    pub host: String,
    /// The port on which the driver can connect to it.
    pub port: Option<u16>,
    /// Other TCP ports of the member on `host`: listening ports, or the source ports of its connections. They
    /// identify its process if `port` is unknown.
    pub other_ports: Vec<u16>,
    /// It is the server that was asked.
    pub is_self: bool,
    /// It is a separate program that the driver's clients do not work on, such as a sentinel.
    pub is_supporting: bool,
    /// The shard of which it is the primary or a replica, in a sharded cluster.
    pub shard: Option<String>,
}

impl Member {
    /// A database node that is not the server that was asked.
    pub fn new(kind: &str, roles: Roles, host: &str, port: Option<u16>) -> Member {
        Member {
            kind: kind.into(),
            roles,
            id: None,
            host: host.into(),
            port,
            other_ports: Vec::new(),
            is_self: false,
            is_supporting: false,
            shard: None,
        }
    }
}
