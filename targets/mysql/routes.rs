//! Which server accepts writes, as seen from each node.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use mysql_async::Conn;
use mysql_async::prelude::Queryable;
use splitbrain_checkers::history::Name;
use tokio::task::JoinSet;

use super::account::Account;
use super::fields::{self, Fields};
use super::filters;
use super::outcome::is_missing;
use super::schema::quoted;
use super::topology::{Server, Topology};
use crate::connecting::TimeToConnect;
use crate::driver::{Cluster, Node};
use crate::members::CONNECT_LIMIT;
use crate::primary::no_leader;

/// How long an answer counts. Every client that gave up needs a new connection, and a login costs
/// a server more than a statement, so they do not all ask.
const FRESH: Duration = Duration::from_secs(1);

/// A node's part in the replication of the account's database.
#[derive(Clone, Copy, PartialEq, Eq)]
enum DatabaseCopy {
    /// It has the database, and gets writes.
    Original,
    /// It lacks the database, but would apply the writes to it.
    Missing,
}

/// Whether a node with a source is the one that gets the writes of its replication ring.
pub async fn leads_ring(account: &Account, cluster: &Cluster, node: &Node) -> bool {
    // The topology of the clients may be older, and discovery uses one name for every server.
    let (routes, time) =
        (Arc::new(Routes::new(account.clone())), TimeToConnect::new(CONNECT_LIMIT));
    !account.writes_to_replicas && routes.is_writable(&cluster.nodes, node, time).await == Ok(true)
}

/// What the clients of all nodes share.
#[derive(Debug)]
pub struct Routes {
    pub account: Account,
    /// From a node to where its clients write, and when that was asked for.
    known: Mutex<BTreeMap<Name, (Name, Instant)>>,
    topology: Mutex<Topology>,
}

impl Routes {
    pub fn new(account: Account) -> Routes {
        Routes { account, known: Mutex::default(), topology: Mutex::default() }
    }

    /// A connection to the node itself if that accepts writes, else to another that does. Where it
    /// is known it is asked for again beside the connecting, so that a failover is noticed though
    /// the old primary does not answer. Returns it with the name of its node.
    pub async fn open(
        self: &Arc<Self>,
        cluster: &Cluster,
        own: &Node,
    ) -> Result<(Name, Conn), String> {
        let time = cluster.surroundings.time_to_connect();
        let (name, fresh) = match self.known_from(own) {
            Some(known) => known,
            None => (self.ask(cluster, own, time).await?, true),
        };
        if !fresh {
            self.refresh(cluster, own);
        }
        match cluster.nodes.iter().find(|node| node.name == name) {
            _ if self.topology().is_replica(&name) => Err(format!("{name} has become a replica")),
            Some(node) if !cluster.barrier.is_between(&own.name, &name) => {
                Ok((name, self.account.open(node, time).await?))
            }
            _ => Err(format!("the primary {name} is partitioned from {}", own.name)),
        }
    }

    /// Whether a server on which the clients of `own` write has become a replica. No error would tell them,
    /// because `read_only` may be off, or not apply to the account.
    pub fn is_demoted(self: &Arc<Self>, cluster: &Cluster, own: &Node, server: &Name) -> bool {
        if self.known_from(own).is_some_and(|(_, is_fresh)| !is_fresh) {
            self.refresh(cluster, own);
        }
        self.topology().is_replica(server)
    }

    fn refresh(self: &Arc<Self>, cluster: &Cluster, own: &Node) {
        let time = cluster.surroundings.time_to_connect();
        let (routes, cluster, own) = (self.clone(), cluster.clone(), own.clone());
        tokio::spawn(async move { routes.ask(&cluster, &own, time).await });
    }

    /// Where the clients of a node write, and whether that was asked for lately. Whoever hears
    /// that it was not is the one to ask.
    fn known_from(&self, own: &Node) -> Option<(Name, bool)> {
        let mut known = self.known.lock().unwrap_or_else(PoisonError::into_inner);
        let (name, asked) = known.get_mut(&own.name)?;
        let fresh = asked.elapsed() < FRESH;
        if !fresh {
            *asked = Instant::now();
        }
        Some((name.clone(), fresh))
    }

    /// Asks the node itself, and if it is not writable, the others on its side of a partition.
    async fn ask(
        self: &Arc<Self>,
        cluster: &Cluster,
        own: &Node,
        time: TimeToConnect,
    ) -> Result<Name, String> {
        let in_reach = |other: &&Node| {
            other.name != own.name && !cluster.barrier.is_between(&own.name, &other.name)
        };
        let name = if self.is_writable(&cluster.nodes, own, time).await? {
            own.name.clone()
        } else {
            let others = cluster.nodes.iter().filter(in_reach).cloned().collect();
            let found = self.find_writable(cluster, others, time).await?;
            found.ok_or_else(|| format!("no writable server is reachable from {}", own.name))?
        };
        let mut known = self.known.lock().unwrap_or_else(PoisonError::into_inner);
        known.insert(own.name.clone(), (name.clone(), Instant::now()));
        Ok(name)
    }

    fn topology(&self) -> MutexGuard<'_, Topology> {
        self.topology.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Asks a node, and updates the topology.
    async fn inspect(self: Arc<Self>, node: Node, time: TimeToConnect) -> Result<Server, String> {
        let mut connection = self.account.without_database().open(&node, time).await?;
        let asked = Server::ask(&mut connection, self.account.writes_to_replicas);
        let server = time.connect(&node.name, asked).await?;
        self.topology().update(&node, server.clone());
        Ok(server)
    }

    /// Asks the nodes that have never responded. A partition would delay any later query.
    async fn complete_topology(self: &Arc<Self>, nodes: &[Node], time: TimeToConnect) {
        let unknown = nodes.iter().filter(|node| !self.topology().knows(&node.name));
        let queries = JoinSet::from_iter(unknown.map(|it| self.clone().inspect(it.clone(), time)));
        queries.join_all().await;
    }

    async fn is_writable(
        self: &Arc<Self>,
        all: &[Node],
        node: &Node,
        time: TimeToConnect,
    ) -> Result<bool, String> {
        if self.clone().inspect(node.clone(), time).await?.depends_on_others() {
            self.complete_topology(all, time).await;
        }
        Ok(self.topology().is_writable(&node.name))
    }

    /// Fails if a write to `table` of an existing cluster could stop replication.
    pub async fn check(
        self: &Arc<Self>,
        cluster: &Cluster,
        table: &'static str,
    ) -> Result<(), String> {
        self.complete_topology(&cluster.nodes, TimeToConnect::new(CONNECT_LIMIT)).await;
        if let Some(rejection) = self.topology().rejection() {
            return Err(rejection);
        }
        let nodes = cluster.nodes.iter().filter(|it| self.topology().knows(&it.name));
        let queries =
            JoinSet::from_iter(nodes.map(|it| self.clone().copy_of_database(it.clone(), table)));
        let copies = queries.join_all().await;
        let with = |wanted| copies.iter().flatten().find(|(_, copy)| *copy == wanted);
        match (with(DatabaseCopy::Original), with(DatabaseCopy::Missing)) {
            (Some((primary, _)), Some((replica, _))) => Err(format!(
                "the database `{}` exists on {primary} but not on {replica}, so a write to it would stop \
                 that replica. Use a database that is replicated",
                self.account.database
            )),
            _ => Ok(()),
        }
    }

    /// `None` for a node that is neither of the two, or does not respond.
    async fn copy_of_database(
        self: Arc<Self>,
        node: Node,
        table: &str,
    ) -> Option<(Name, DatabaseCopy)> {
        let (time, database) = (TimeToConnect::new(CONNECT_LIMIT), &self.account.database);
        let connection = &mut self.account.without_database().open(&node, time).await.ok()?;
        let selected = connection.query_drop(format!("USE {}", quoted(database))).await;
        let is_writable = self.topology().is_writable(&node.name);
        let copy = match selected {
            Ok(()) if is_writable => DatabaseCopy::Original,
            Err(error) if is_missing(&error) => {
                // A delayed replica may yet create it.
                let applies = |it: &Fields| {
                    it.number("sql_delay") == 0 && !filters::excludes(it, database, table)
                };
                let channels = fields::channels(connection).await.ok()?;
                channels.iter().any(applies).then_some(DatabaseCopy::Missing)?
            }
            _ => return None,
        };
        Some((node.name, copy))
    }

    /// Asks all of these nodes at once: the first that accepts writes, `None` if those that answer do
    /// not.
    ///
    /// # Errors
    /// No node responded, or one that may be writable rejected the query.
    pub async fn find_writable(
        self: &Arc<Self>,
        cluster: &Cluster,
        nodes: Vec<Node>,
        time: TimeToConnect,
    ) -> Result<Option<Name>, String> {
        let mut questions = JoinSet::new();
        for node in nodes {
            let (routes, all) = (self.clone(), cluster.nodes.clone());
            questions
                .spawn(async move { (routes.is_writable(&all, &node, time).await, node.name) });
        }
        let (mut answered, mut errors) = (false, Vec::new());
        while let Some(joined) = questions.join_next().await {
            match joined.map_err(|error| format!("leader discovery failed: {error}"))? {
                (Ok(true), name) => return Ok(Some(name)),
                (Ok(false), _) => answered = true,
                (Err(error), _) => errors.push(error),
            }
        }
        if answered {
            no_leader(&errors)
        } else {
            Err(format!("no node responded: {}", errors.join("; ")))
        }
    }
}
