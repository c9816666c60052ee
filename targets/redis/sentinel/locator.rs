//! Asks a sentinel or a node's own server for the primary.

use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use redis::Value as RedisValue;
use redis::aio::MultiplexedConnection;
use splitbrain_checkers::history::Name;

use crate::connecting::{Shared, TimeToConnect};
use crate::driver::{Cluster, Node};
use crate::login::Login;
use crate::redis::sentinels::{Location, Sentinels, connect_to};
use crate::redis::{PORT, connect};

pub fn unpoisoned<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Names the primary to a node's clients.
pub struct Locator {
    pub login: Login,
    /// `None`: the only source is the node's server.
    pub sentinels: Option<Arc<Sentinels>>,
    sources: Vec<(Location, Shared<MultiplexedConnection>)>,
    /// The index of the source to ask. An error advances it.
    current: AtomicUsize,
    /// The last response.
    last: Mutex<Option<String>>,
}

impl Locator {
    pub fn new(
        login: Login,
        sentinels: Option<Arc<Sentinels>>,
        cluster: &Cluster,
        node: &Node,
    ) -> Locator {
        let locations = match &sentinels {
            Some(sentinels) => sentinels.of(cluster, node),
            None => vec![Location { address: node.endpoint(PORT).to_string(), node: None }],
        };
        let sources = locations.into_iter().map(|it| (it, Shared::default())).collect();
        Locator { login, sentinels, sources, current: AtomicUsize::new(0), last: Mutex::default() }
    }

    /// The address of the primary, as a source on the node's side of a partition advertises it. Without such a
    /// source it is the last one, as a co-located sentinel without a quorum would say.
    pub async fn primary(
        &self,
        cluster: &Cluster,
        node: &Name,
        time: TimeToConnect,
    ) -> Result<String, String> {
        let (current, count) = (self.current.load(Ordering::Relaxed), self.sources.len());
        let is_reachable = |index: &usize| {
            let other = self.sources[index % count].0.node.as_ref();
            !other.is_some_and(|other| cluster.barrier.is_between(node, other))
        };
        let Some(index) = (current..current + count).find(is_reachable) else {
            let last = unpoisoned(&self.last).clone();
            return last.ok_or_else(|| format!("all sentinels are partitioned from {node}"));
        };
        let (Location { address, .. }, shared) = &self.sources[index % count];
        let primary = self.ask(cluster, address, shared, time).await;
        match &primary {
            Ok(primary) => *unpoisoned(&self.last) = Some(primary.clone()),
            Err(_) => self.current.store((index + 1) % count, Ordering::Relaxed),
        }
        primary
    }

    async fn ask(
        &self,
        cluster: &Cluster,
        address: &str,
        shared: &Shared<MultiplexedConnection>,
        time: TimeToConnect,
    ) -> Result<String, String> {
        let (login, owned) = (self.login.clone(), address.to_string());
        let is_server = self.sentinels.is_none();
        let connecting = async move {
            if is_server { connect(login, owned).await } else { connect_to(login, owned).await }
        };
        let mut connection = shared.get(time, address, |_| true, connecting).await?;
        let response = async {
            let Some(sentinels) = &self.sentinels else {
                let role = redis::cmd("ROLE").query_async::<Vec<RedisValue>>(&mut connection).await;
                let primary = primary_by_role(&role.map_err(|error| error.to_string())?, address);
                return Ok(primary.ok_or(format!("{address} is neither a primary nor a replica")));
            };
            let group = sentinels.group(cluster, &mut connection).await?;
            let mut command = redis::cmd("SENTINEL");
            command.arg("GET-MASTER-ADDR-BY-NAME").arg(group);
            let named = command.query_async::<Option<(String, u16)>>(&mut connection).await;
            let named = named.map_err(|error| error.to_string())?;
            let unknown = || format!("the sentinel {address} does not monitor `{group}`");
            Ok::<_, String>(named.map(|(host, port)| format!("{host}:{port}")).ok_or_else(unknown))
        };
        let source = format!("the {} {address}", if is_server { "server" } else { "sentinel" });
        let response = time.connect(source, response).await;
        if response.is_err() {
            shared.forget().await;
        }
        response?
    }
}

/// The address of the primary, from the response of the server at `own` to `ROLE`.
pub fn primary_by_role(role: &[RedisValue], own: &str) -> Option<String> {
    use RedisValue::{BulkString, Int};
    match role {
        [BulkString(role), ..] if role == b"master" => Some(own.into()),
        [BulkString(role), BulkString(host), Int(port), ..] if role == b"slave" => {
            Some(format!("{}:{port}", String::from_utf8_lossy(host)))
        }
        _ => None,
    }
}
