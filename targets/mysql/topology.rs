//! Which servers may get writes.
//!
//! `read_only` is off by default, also on a replica. A write there never reaches the source, and stops replication
//! as soon as it conflicts with a replicated one.

use std::collections::{BTreeMap, BTreeSet};

use mysql_async::prelude::Queryable;
use mysql_async::{Conn, Error};
use splitbrain_checkers::history::Name;

use super::fields::{self, Fields, is_denied, is_off, is_unsupported};

const OVERRIDE: &str = "set `mysql: { write-to-replicas: true }` in a target file";

/// What a server last reported.
#[derive(Debug, Clone, Default)]
pub struct Server {
    id: u64,
    is_read_only: bool,
    /// Now or in any earlier response.
    was_read_only: bool,
    /// Empty for a member of a Galera cluster or a replication group.
    channels: Vec<Channel>,
    /// The privileges that the account lacks to see the channels.
    denied: Option<&'static str>,
    /// MariaDB's counters, which need no privilege, show a source and no replica.
    is_leaf: bool,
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
        let is_galera = state.get("wsrep_on") == "ON" || state.number("wsrep_cluster_size") > 0;
        if is_galera || !state.get("group_replication_group_name").is_empty() {
            return Ok(());
        }
        self.id = state.number("server_id");
        let channel = |row: &Fields| Channel {
            source_id: row.number("source_server_id"),
            is_stopped: row.get("replica_io_running") == "No",
        };
        match fields::channels(connection).await {
            Err(error) if is_denied(&error) => {
                self.denied = Some(state.replication_privileges());
                self.is_leaf =
                    state.number("replicas_running") > 0 && state.number("replicas_connected") == 0;
            }
            rows => self.channels = rows?.iter().map(channel).collect(),
        }
        Ok(())
    }

    /// Whether it takes the responses of the other servers to decide if it may get writes.
    pub fn depends_on_others(&self) -> bool {
        !self.is_read_only && !self.channels.is_empty()
    }

    fn running_sources(&self) -> impl Iterator<Item = u64> {
        self.channels.iter().filter(|it| !it.is_stopped && it.source_id != 0).map(|it| it.source_id)
    }
}

/// The servers that have responded, by node.
#[derive(Debug, Default)]
pub struct Topology(BTreeMap<Name, Server>);

impl Topology {
    pub fn update(&mut self, node: &Name, mut server: Server) {
        server.was_read_only |= self.0.get(node).is_some_and(|it| it.was_read_only);
        self.0.insert(node.clone(), server);
    }

    pub fn knows(&self, node: &Name) -> bool {
        self.0.contains_key(node)
    }

    pub fn is_writable(&self, node: &Name) -> bool {
        self.0.get(node).is_some_and(|it| !it.is_read_only) && !self.is_replica(node)
    }

    /// Whether it replicates one way from another server.
    pub fn is_replica(&self, node: &Name) -> bool {
        let Some(server) = self.0.get(node) else { return false };
        let downstream = self.downstream(server);
        // A promotion may leave the old channel stopped instead of removing it.
        let has_rival = self.0.values().any(|it| !it.is_read_only && it.channels.is_empty());
        let is_promoted = server.was_read_only || !downstream.is_empty() && !has_rival;
        let is_harmless =
            |it: &Channel| downstream.contains(&it.source_id) || it.is_stopped && is_promoted;
        !server.channels.iter().all(is_harmless)
    }

    /// The IDs of the servers that its writes reach.
    fn downstream(&self, server: &Server) -> BTreeSet<u64> {
        let (mut reached, mut sources) = (BTreeSet::new(), vec![server.id]);
        while let Some(source) = sources.pop() {
            let replicas = self.0.values().filter(|it| it.running_sources().any(|id| id == source));
            sources.extend(replicas.map(|it| it.id).filter(|id| reached.insert(*id)));
        }
        reached
    }

    /// Why a run must not start: a write could reach a replica, or only replicas accept writes.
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
        let are_replicas = accepting.iter().all(|(name, it)| it.is_leaf || self.is_replica(name));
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

    /// Servers such as `1 2<1 3!1r`: `<` is a running channel, `!` a stopped one, `r` read-only, and `?` an
    /// account without the privilege. A repeated ID is a later response.
    fn topology(servers: &str) -> Topology {
        let mut topology = Topology::default();
        for text in servers.split(' ') {
            let digit = |at: usize| text[at..=at].parse().unwrap();
            let channel =
                |(at, sign)| Channel { source_id: digit(at + 1), is_stopped: sign == "!" };
            let server = Server {
                id: digit(0),
                is_read_only: text.contains('r'),
                was_read_only: text.contains('r'),
                channels: text.match_indices(['<', '!']).map(channel).collect(),
                denied: text.contains('?').then_some("MONITOR"),
                is_leaf: false,
            };
            topology.update(&text[..1].into(), server);
        }
        topology
    }

    #[test]
    fn a_server_gets_writes_only_if_they_reach_its_sources() {
        for (servers, expected) in [
            ("1 2<1 3<2", "1"),
            ("1<2 2<1 3<1", "12"),
            ("1<3 2<1 3<2", "123"),
            ("1<2 2<1r", "1"),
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
        for servers in ["1?", "1? 2?r", "1 2<1", "1 2 3"] {
            assert_eq!(topology(servers).rejection(), None, "{servers}");
        }
    }
}
