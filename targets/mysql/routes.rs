//! Which server accepts writes, as seen from each node.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use mysql_async::Conn;
use splitbrain_checkers::history::Name;
use tokio::task::JoinSet;

use super::account::Account;
use crate::connecting::TimeToConnect;
use crate::driver::{Cluster, Node};
use crate::primary::no_leader;

/// How long an answer counts. Every client that gave up needs a new connection, and a login costs
/// a server more than a statement, so they do not all ask.
const FRESH: Duration = Duration::from_secs(1);

/// What the clients of all nodes share.
#[derive(Debug)]
pub struct Routes {
    pub account: Account,
    /// From a node to where its clients write, and when that was asked for.
    known: Mutex<BTreeMap<Name, (Name, Instant)>>,
}

impl Routes {
    pub fn new(account: Account) -> Routes {
        Routes { account, known: Mutex::default() }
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
            let (routes, cluster, own) = (self.clone(), cluster.clone(), own.clone());
            tokio::spawn(async move { routes.ask(&cluster, &own, time).await });
        }
        match cluster.nodes.iter().find(|node| node.name == name) {
            Some(node) if !cluster.barrier.is_between(&own.name, &name) => {
                Ok((name, self.account.open(node, time).await?))
            }
            _ => Err(format!("the primary {name} is partitioned from {}", own.name)),
        }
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

    /// Asks the node itself, and if it is read-only all others that are not beyond a cut.
    async fn ask(
        &self,
        cluster: &Cluster,
        own: &Node,
        time: TimeToConnect,
    ) -> Result<Name, String> {
        let in_reach = |other: &&Node| {
            other.name != own.name && !cluster.barrier.is_between(&own.name, &other.name)
        };
        let name = if self.account.is_writable(own, time).await? {
            own.name.clone()
        } else {
            let others = cluster.nodes.iter().filter(in_reach).cloned().collect();
            let found = find_writable(&self.account, others, time).await?;
            found.ok_or_else(|| format!("no writable server is reachable from {}", own.name))?
        };
        let mut known = self.known.lock().unwrap_or_else(PoisonError::into_inner);
        known.insert(own.name.clone(), (name.clone(), Instant::now()));
        Ok(name)
    }
}

/// Asks all of these nodes at once: the first that accepts writes, `None` if those that answer do
/// not.
///
/// # Errors
/// No node responded, or one that may be writable rejected the query.
pub async fn find_writable(
    account: &Account,
    nodes: Vec<Node>,
    time: TimeToConnect,
) -> Result<Option<Name>, String> {
    let mut questions = JoinSet::new();
    for node in nodes {
        let account = account.clone();
        questions.spawn(async move { (account.is_writable(&node, time).await, node.name) });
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
