//! Which servers may get writes.
//!
//! `read_only` is off by default, also on a replica. A write there never reaches the source, and stops replication
//! as soon as it conflicts with a replicated one. The same holds in a ring, so only one of its servers gets writes.

use std::collections::{BTreeMap, BTreeSet};

use mysql_async::prelude::Queryable;
use mysql_async::{Conn, Error};
use splitbrain_checkers::history::Name;

use super::fields::{self, Fields, is_denied, is_off, is_unsupported};
use crate::driver::Node;

const OVERRIDE: &str = "set `mysql: { write-to-replicas: true }` in a target file";

/// What a server last reported.
#[derive(Debug, Clone, Default)]
pub struct Server {
    id: u64,
    /// That of its node.
    index: usize,
    /// The ID of its Galera cluster or replication group, whose members resolve conflicts.
    group: Option<String>,
    is_read_only: bool,
    /// Now or in any earlier response.
    was_read_only: bool,
    channels: Vec<Channel>,
    /// The privileges that the account lacks to see the channels.
    denied: Option<&'static str>,
    /// MariaDB's counters, which need no privilege, show a source that the account may not see.
    has_hidden_source: bool,
}

#[derive(Debug, Clone)]
struct Channel {
    /// 0 until the source has been reached.
    source_id: u64,
    is_stopped: bool,
}

impl Server {
    /// With `ignores_sources`, only `read_only` counts.
    pub async fn ask(connection: &mut Conn, ignores_sources: bool) -> Result<Server, Error> {
        let read_only = connection.query_first::<String, _>("SELECT @@global.read_only").await?;
        let is_read_only = !read_only.as_deref().is_some_and(is_off);
        let mut server = Server { is_read_only, was_read_only: is_read_only, ..Server::default() };
        if !ignores_sources
            && let Err(error) = server.add_sources(connection).await
            && !is_unsupported(&error)
        {
            return Err(error);
        }
        Ok(server)
    }

    async fn add_sources(&mut self, connection: &mut Conn) -> Result<(), Error> {
        let state = fields::state(connection).await?;
        self.group = state.group().map(Into::into);
        self.id = state.number("server_id");
        let channel = |row: &Fields| Channel {
            source_id: row.number("source_server_id"),
            is_stopped: row.get("replica_io_running") == "No",
        };
        match fields::channels(connection).await {
            // A group needs no privilege.
            Err(Error::Server(_)) if self.group.is_some() => {}
            Err(error) if is_denied(&error) => {
                self.denied = Some(state.replication_privileges());
                self.has_hidden_source = state.number("replicas_running") > 0;
            }
            rows => self.channels = rows?.iter().map(channel).collect(),
        }
        Ok(())
    }

    /// Whether it takes the responses of the other servers to decide if it may get writes.
    pub fn depends_on_others(&self) -> bool {
        !self.is_read_only && !self.channels.is_empty() && self.group.is_none()
    }

    /// The lowest of a ring gets the writes. The first node is the one that the user named, and a server that was
    /// read-only does not displace its predecessor.
    fn rank(&self) -> (bool, usize) {
        (self.was_read_only, self.index)
    }

    fn sources(&self, links: Links) -> impl Iterator<Item = u64> {
        let is_promoted = self.was_read_only && !self.is_read_only;
        let may_resume = links == Links::Resumable && !is_promoted;
        let channels = self.channels.iter().filter(move |it| may_resume || !it.is_stopped);
        channels.map(|it| it.source_id).filter(|id| *id != 0)
    }
}

/// The channels that count as links between servers.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Links {
    Running,
    /// Also stopped ones, unless their server was promoted. A ring keeps its writer when a channel stops, because
    /// the writes that wait in that channel would conflict with those at another server.
    Resumable,
}

/// The servers that have responded, by node.
#[derive(Debug, Default)]
pub struct Topology(BTreeMap<Name, Server>);

impl Topology {
    pub fn update(&mut self, node: &Node, mut server: Server) {
        server.index = node.index;
        server.was_read_only |= self.0.get(&node.name).is_some_and(|it| it.was_read_only);
        self.0.insert(node.name.clone(), server);
    }

    pub fn knows(&self, node: &Name) -> bool {
        self.0.contains_key(node)
    }

    pub fn is_writable(&self, node: &Name) -> bool {
        self.0.get(node).is_some_and(|it| !it.is_read_only) && !self.is_replica(node)
    }

    /// Whether it replicates from another server, and is not the one of a ring that gets the writes.
    pub fn is_replica(&self, node: &Name) -> bool {
        let Some(server) = self.0.get(node).filter(|it| it.group.is_none()) else { return false };
        let is_preferred = |other: &Server| {
            other.rank() < server.rank()
                && other.depends_on_others()
                && self.downstream(other, Links::Resumable).contains(&server.id)
                && self.downstream(server, Links::Resumable).contains(&other.id)
                && !self.has_foreign_source(other, Links::Resumable)
        };
        self.has_foreign_source(server, Links::Resumable) || self.0.values().any(is_preferred)
    }

    /// Whether it replicates from a server that its own writes do not reach.
    fn has_foreign_source(&self, server: &Server, links: Links) -> bool {
        let reached = self.downstream(server, links);
        // A promotion may leave the old channel stopped instead of removing it.
        let has_rival = self.0.values().any(|it| !it.is_read_only && it.channels.is_empty());
        let has_replicas = !self.downstream(server, Links::Running).is_empty();
        let is_promoted = server.was_read_only || has_replicas && !has_rival;
        let is_harmless =
            |it: &Channel| reached.contains(&it.source_id) || it.is_stopped && is_promoted;
        !server.channels.iter().all(is_harmless)
    }

    /// The IDs of the servers that its writes reach.
    fn downstream(&self, server: &Server, links: Links) -> BTreeSet<u64> {
        let (mut reached, mut sources) = (BTreeSet::new(), vec![server.id]);
        while let Some(source) = sources.pop() {
            let replicas = self.0.values().filter(|it| it.sources(links).any(|id| id == source));
            sources.extend(replicas.map(|it| it.id).filter(|id| reached.insert(*id)));
        }
        reached
    }

    /// Two nodes that would both get writes, although those meet at a server that does not resolve conflicts.
    fn conflict(&self) -> Option<(&Name, &Name)> {
        let writable = Vec::from_iter(self.0.iter().filter(|(name, _)| self.is_writable(name)));
        let meet = |one: &Server, other: &Server| {
            let reached = self.downstream(one, Links::Running);
            (one.group.is_none() || one.group != other.group)
                && (reached.contains(&other.id)
                    || !reached.is_disjoint(&self.downstream(other, Links::Running)))
        };
        writable.iter().find_map(|&(name, server)| {
            let other = writable.iter().find(|it| it.0 != name && meet(server, it.1))?;
            Some((name, other.0))
        })
    }

    /// Why a run must not start: writes could conflict or go to a replica, or only replicas accept them.
    pub fn rejection(&self) -> Option<String> {
        let accepting = Vec::from_iter(self.0.iter().filter(|(_, it)| !it.is_read_only));
        let names = Vec::from_iter(accepting.iter().map(|(name, _)| name.as_str())).join(", ");
        let denied = accepting.iter().find_map(|(_, it)| it.denied);
        if let Some(privileges) = denied.filter(|_| accepting.len() > 1) {
            return Some(format!(
                "several servers accept writes ({names}), and the account may not ask which are replicas. \
                 A write to a replica can stop its replication. Run `GRANT {privileges} TO USER` on the \
                 primary or, if all of them may get writes, {OVERRIDE}"
            ));
        }
        if let Some((one, other)) = self.conflict() {
            return Some(format!(
                "{one} and {other} both accept writes, and a conflict between those would stop a server that \
                 replicates them. Leave one of the two out of the nodes, or {OVERRIDE}"
            ));
        }
        // It may be a replica of a promoted server that has kept its old channel.
        let is_in_broken_ring = |(name, server): &&(&Name, &Server)| {
            server.depends_on_others()
                && self.is_writable(name)
                && self.has_foreign_source(server, Links::Running)
        };
        if let Some((name, _)) = accepting.iter().find(is_in_broken_ring) {
            return Some(format!(
                "{name} is in a replication ring with a stopped channel, so the primary is not known. Run \
                 `START REPLICA` where it has stopped, or `RESET REPLICA ALL` on a server that was promoted"
            ));
        }
        let are_replicas =
            accepting.iter().all(|(name, it)| it.has_hidden_source || self.is_replica(name));
        (are_replicas && !accepting.is_empty()).then(|| {
            format!(
                "only replicas accept writes ({names}), and a write can stop their replication. Add the \
                 primary (see `SHOW REPLICA STATUS`) to the nodes, run `RESET REPLICA ALL` on a server that was promoted, or {OVERRIDE}"
            )
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Servers such as `1 2<1 3!1r`: `<` is a running channel, `!` a stopped one, `r` read-only, `g` a member
    /// of a group, and `?` an account without the privilege. A repeated ID is a later response.
    fn topology(servers: &str) -> Topology {
        let mut topology = Topology::default();
        for text in servers.split(' ') {
            let digit = |at: usize| text[at..=at].parse().unwrap();
            let channel =
                |(at, sign)| Channel { source_id: digit(at + 1), is_stopped: sign == "!" };
            let server = Server {
                id: digit(0),
                group: text.contains('g').then(String::new),
                is_read_only: text.contains('r'),
                was_read_only: text.contains('r'),
                channels: text.match_indices(['<', '!']).map(channel).collect(),
                denied: text.contains('?').then_some("MONITOR"),
                ..Server::default()
            };
            let (name, index) = (text[..1].into(), text[..1].parse().unwrap());
            topology.update(&Node { name, index, ip: [127, 0, 0, 1].into(), port: None }, server);
        }
        topology
    }

    #[test]
    fn one_server_gets_writes_unless_a_group_or_a_promotion_adds_more() {
        for (servers, expected) in [
            ("1 2<1 3<2", "1"),
            ("1<2 2<1 3<1", "1"),
            ("1<3 2<1 3<2", "1"),
            ("1<2 2<3 3<2", "2"),
            ("1<2 2<1r", "1"),
            ("1<2r 2<1", "2"),
            ("1<2r 2<1 1<2", "2"),
            ("1<2 2<1 1<2r", "2"),
            ("1<2 2<1 2!1", "1"),
            ("1<2 2<1r 2!1", "2"),
            ("1!2 2<1", "1"),
            ("1g 2g 3g<9", "123"),
            ("1 2<0", "1"),
            ("1 2!1 3<2", "1"),
            ("2!1", ""),
            // Promotions.
            ("2!1 3<2", "2"),
            ("1 2<1r 2!1", "12"),
            ("1 2<1 2", "12"),
        ] {
            let topology = topology(servers);
            let writable = topology.0.keys().filter(|it| topology.is_writable(it));
            assert_eq!(String::from_iter(writable.map(|it| it.as_str())), expected, "{servers}");
        }
    }

    #[test]
    fn a_run_is_rejected_if_a_write_may_reach_a_replica() {
        assert!(topology("1? 2?").rejection().unwrap().contains("GRANT MONITOR"));
        assert!(topology("2<1 3<1").rejection().unwrap().contains("only replicas"));
        assert!(topology("1<2 2!1").rejection().unwrap().contains("a stopped channel"));
        for servers in ["1 2 3<1<2", "1 2g<1 3g"] {
            assert!(
                topology(servers).rejection().unwrap().starts_with("1 and 2 both"),
                "{servers}"
            );
        }
        for servers in ["1?", "1? 2?r", "1 2<1", "1 2 3", "1<2 2<1", "1!2 2<1", "1g 2g 3<1<2"] {
            assert_eq!(topology(servers).rejection(), None, "{servers}");
        }
    }
}
