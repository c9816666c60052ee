//! The members of a cluster and their roles, as a server [reports](crate::driver::Driver::members) them.

use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

use serde::{Deserialize, Serialize};

/// The connect timeout of the query. That of an operation is too short for a busy host.
pub(crate) const CONNECT_LIMIT: Duration = Duration::from_secs(3);

/// Three independent facts about a node.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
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
    /// A database node that does not vote, or one of a cluster in which no node votes.
    pub const NON_VOTER: Roles = Roles::new(false, true, true);

    pub const fn new(votes: bool, data: bool, clients: bool) -> Roles {
        Roles { votes, data, clients }
    }
}

/// A server's part in replication.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Replication {
    /// It is a primary or the leader.
    Primary,
    /// It receives the changes of others.
    Running,
    /// It should receive changes, but does not. The text has the server's state, and where to look.
    Stopped(String),
}

impl Replication {
    pub(crate) fn running_if(is_running: bool, state: impl Into<String>) -> Replication {
        if is_running { Replication::Running } else { Replication::Stopped(state.into()) }
    }
}

/// How much of a replication log a server has. Offsets in different logs are not comparable.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Position {
    /// Empty if the cluster has only one log.
    pub log: String,
    /// In the vendor's unit, such as bytes or transactions.
    pub offset: u64,
}

impl Position {
    pub fn new(log: &str, offset: u64) -> Position {
        Position { log: log.into(), offset }
    }
}

/// What a server reports about itself, as far as its protocol allows.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Status {
    /// The built-in target or the driver that fits the server, such as `galera`.
    pub variant: Option<&'static str>,
    /// The same for all members of one cluster.
    pub cluster_id: Option<String>,
    /// The port on which it listens for clients. Through a proxy, it is reached at another.
    pub listening_port: Option<u16>,
    /// Of a router such as mongos: the addresses of each shard, separated by commas. Empty without the privilege.
    pub shards: Option<Vec<String>>,
    pub replication: Option<Replication>,
    /// How much it has applied of a log that it shares with its primary.
    pub position: Option<Position>,
    /// The end of a log that it writes even if it is no primary, such as its binlog.
    pub own_log: Option<Position>,
    /// How much it has applied of the [own log](Self::own_log) of each server that it replicates from.
    pub streams: Vec<Position>,
    /// How long it is configured to wait before it applies a change.
    pub delay: Duration,
    /// Its replication filters exclude the driver's data.
    pub is_filtered: bool,
    /// Its replication slots that no member uses: those of logical subscribers and of disconnected standbys.
    pub other_slots: Vec<String>,
    /// Of a sentinel: the replicas and sentinels that it remembers but cannot reach, as `replica HOST:PORT`.
    pub unreachable: Vec<String>,
}

/// One server of a cluster. Most protocols report only some of these fields.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Member {
    /// The vendor's term for it, such as `replica`, `arbiter` or `sentinel`.
    pub kind: String,
    pub roles: Roles,
    /// Its identity in the cluster. Every server that reports one for this member reports the same.
    pub id: Option<String>,
    /// The host name or IP address by which the cluster knows it. Empty if the server does not report one.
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
    /// Other clusters may depend on it, as on Patroni's etcd.
    pub is_shared: bool,
    /// The cluster may promote it, although it does not vote.
    pub is_electable: bool,
    /// The asked server is connected to it by a Unix socket, which no firewall rule affects.
    pub uses_unix_socket: bool,
    /// Of the server that was asked. Of another member, at most that it is a primary.
    pub status: Status,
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
            is_shared: false,
            is_electable: false,
            uses_unix_socket: false,
            status: Status::default(),
        }
    }

    /// The server that was asked, at the address by which the driver reached it.
    pub(crate) fn asked(kind: &str, roles: Roles, address: SocketAddr) -> Member {
        let member = Member::new(kind, roles, &address.ip().to_string(), Some(address.port()));
        Member { is_self: true, ..member }
    }
}

/// Sets the port of the asked server to `reached`. If it advertises another one, that is a listener for another
/// protocol or the far end of a port forward, so the driver cannot use the advertised port of any member.
pub(crate) fn correct_ports(members: &mut [Member], reached: u16) {
    let is_other = |member: &Member| member.is_self && member.port.is_some_and(|it| it != reached);
    let is_unusable = members.iter().any(is_other);
    for member in members {
        if is_unusable {
            member.other_ports.extend(member.port.take());
        }
        if member.is_self {
            member.port = Some(reached);
            member.other_ports.retain(|port| *port != reached);
        }
    }
}

/// Splits `HOST:PORT`. An IPv6 address loses its brackets.
pub(crate) fn split_address(address: &str) -> Option<(&str, u16)> {
    let (host, port) = address.rsplit_once(':')?;
    Some((host.trim_matches(['[', ']']), port.parse().ok()?))
}

/// Whether a listener's host stands for every interface.
pub(crate) fn is_wildcard(host: &str) -> bool {
    host.is_empty() || host.parse::<IpAddr>().is_ok_and(|ip| ip.is_unspecified())
}

#[cfg(test)]
pub(crate) mod tests {
    use super::*;

    /// One line for each member, such as `self sentinel v-- 10.0.0.1:26379 id=a supporting`. The letters stand
    /// for votes, data and clients.
    pub fn lines(members: &[Member]) -> Vec<String> {
        let line = |member: &Member| {
            let Roles { votes, data, clients } = member.roles;
            let roles = [(votes, 'v'), (data, 'd'), (clients, 'c')];
            let port = member.port.map_or("?".into(), |port| port.to_string());
            let words = [
                member.is_self.then(|| "self".into()),
                Some(member.kind.clone()),
                Some(roles.iter().map(|(has, letter)| if *has { *letter } else { '-' }).collect()),
                Some(format!("{}:{port}", member.host)),
                (!member.other_ports.is_empty()).then(|| format!("{:?}", member.other_ports)),
                member.id.as_ref().map(|id| format!("id={id}")),
                member.is_supporting.then(|| "supporting".into()),
            ];
            Vec::from_iter(words.into_iter().flatten()).join(" ")
        };
        members.iter().map(line).collect()
    }

    #[test]
    fn advertised_ports_are_kept_only_if_the_asked_server_was_reached_at_its_own() {
        let corrected = |reached| {
            let own = Member::asked("a", Roles::ALL, "10.0.0.1:2381".parse().unwrap());
            let mut members = [own, Member::new("b", Roles::ALL, "10.0.0.2", Some(2381))];
            correct_ports(&mut members, reached);
            lines(&members)
        };
        assert_eq!(corrected(2381), ["self a vdc 10.0.0.1:2381", "b vdc 10.0.0.2:2381"]);
        assert_eq!(corrected(80), ["self a vdc 10.0.0.1:80 [2381]", "b vdc 10.0.0.2:? [2381]"]);
    }

    #[test]
    fn an_address_has_a_host_and_a_port() {
        assert_eq!(split_address("db-1:80"), Some(("db-1", 80)));
        assert_eq!(split_address("[::1]:80"), Some(("::1", 80)));
        assert_eq!([split_address("db-1"), split_address("db-1:65536")], [None, None]);
        assert!(["", "0.0.0.0", "0:0:0:0:0:0:0:0"].into_iter().all(is_wildcard));
        assert!(!is_wildcard("localhost"));
    }
}
