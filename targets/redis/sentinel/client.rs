//! A client of a primary and its replicas. It never writes to a server that it knows to be a replica.

use std::collections::HashMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use async_trait::async_trait;
use redis::aio::MultiplexedConnection;
use redis::{Cmd, RedisResult, Value as RedisValue};
use splitbrain_checkers::history::{Function, Name};
use tokio::task::JoinSet;
use tokio::time::Instant;

use super::SentinelDriver;
use super::locator::{Locator, primary_by_role};
use crate::connecting::TimeToConnect;
use crate::driver::{Client, Cluster, Node, Reply, Request};
use crate::redis::objects::Objects;
use crate::redis::outcome::{Trouble, classify};
use crate::redis::topology::{field, info};
use crate::redis::wire::query;
use crate::redis::{
    PORT, command, node_address, node_name, open, refuse_across_a_cut, register, reply,
};

/// How long a server of an existing cluster counts as a primary without being asked again. A demoted server
/// keeps its connections, and may accept writes.
const ROLE_LIFETIME: Duration = Duration::from_secs(1);

/// A server with the connection to it.
struct Server {
    address: String,
    node: Name,
    connection: MultiplexedConnection,
    /// When it was last asked for its role.
    asked: Instant,
}

enum Role {
    Primary,
    /// With the address of its primary, if the login may ask for that.
    Replica(Option<String>),
}

impl Server {
    async fn role(&mut self) -> RedisResult<Role> {
        self.asked = Instant::now();
        match redis::cmd("ROLE").query_async::<Vec<_>>(&mut self.connection).await {
            Ok(role) => Ok(match primary_by_role(&role, &self.address) {
                Some(primary) if primary == self.address => Role::Primary,
                primary => Role::Replica(primary),
            }),
            Err(error) if error.code().is_none() => Err(error),
            Err(_) => self.role_by_hello().await,
        }
    }

    /// No ACL applies to `HELLO`. Before Redis 6, a server without `ROLE` is what its sentinels say.
    async fn role_by_hello(&mut self) -> RedisResult<Role> {
        let fields: RedisResult<HashMap<String, RedisValue>> =
            redis::cmd("HELLO").arg(2).query_async(&mut self.connection).await;
        let replica = RedisValue::BulkString("replica".into());
        match fields {
            Ok(fields) if fields.get("role") == Some(&replica) => Ok(Role::Replica(None)),
            Err(error) if error.code() != Some("ERR") => Err(error),
            _ => Ok(Role::Primary),
        }
    }

    async fn send(&mut self, command: &Cmd) -> Result<RedisValue, Trouble> {
        let answer = query(&mut self.connection, &self.node, command).await;
        answer.map_err(|error| classify(&self.address, &error))
    }
}

/// A logical client with connections of its own.
pub struct SentinelClient {
    /// `None`: registers.
    objects: Option<Objects>,
    had_primary: Arc<AtomicBool>,
    locator: Arc<Locator>,
    node: Node,
    cluster: Cluster,
    database: u64,
    reads_replica: bool,
    wait: u32,
    /// Whom the sentinel named when it was last asked.
    primary: Option<Server>,
    /// The client's own node, whatever its part is.
    own: Option<Server>,
}

#[async_trait]
impl Client for SentinelClient {
    async fn request(&mut self, request: &Request) -> Reply {
        let command = match command(self.objects.as_ref(), request, self.wait > 0) {
            Ok(command) => command,
            Err(unsendable) => return unsendable,
        };
        let answer = match request.f {
            Function::ReplicaRead => self.send_here(&command).await,
            Function::Read if self.reads_replica => self.send_here(&command).await,
            Function::Read => self.send_to_primary(&command).await,
            _ => return self.change(request, &command).await,
        };
        reply(self.objects.as_ref(), request, answer)
    }

    async fn delete(&mut self, key: &Name) -> Result<(), String> {
        let deleted = self.send_to_primary(&register::deletion(key)).await;
        deleted.map(drop).map_err(Trouble::text)
    }
}

impl SentinelClient {
    pub fn new(
        driver: &SentinelDriver,
        cluster: &Cluster,
        node: &Node,
        objects: Option<Objects>,
    ) -> SentinelClient {
        SentinelClient {
            objects,
            had_primary: Arc::clone(&driver.had_primary),
            locator: driver.locator(cluster, node),
            node: node.clone(),
            cluster: cluster.clone(),
            database: driver.database,
            reads_replica: driver.settings.reads_replica,
            wait: driver.settings.wait,
            primary: None,
            own: None,
        }
    }

    /// A write, confirmed by as many replicas as the setting asks for.
    async fn change(&mut self, request: &Request, command: &Cmd) -> Reply {
        let answer = self.send_to_primary(command).await;
        match (reply(self.objects.as_ref(), request, answer), &mut self.primary) {
            (Reply::Ok(value), Some(primary)) => {
                register::confirm(&mut primary.connection, &primary.node, self.wait, value).await
            }
            (reply, _) => reply,
        }
    }

    /// After an error the sentinel is asked again: there may be another primary by now.
    async fn send_to_primary(&mut self, command: &Cmd) -> Result<RedisValue, Trouble> {
        let mut primary = self.take_primary().await.map_err(Trouble::Refused)?;
        let answer = primary.send(command).await?;
        self.primary = Some(primary);
        Ok(answer)
    }

    async fn take_primary(&mut self) -> Result<Server, String> {
        let Some(mut primary) = self.primary.take() else {
            return Box::pin(self.open_primary()).await;
        };
        // A client outside the nodes keeps its connection through a partition.
        refuse_across_a_cut(&self.cluster, &self.node.name, &primary.address)?;
        if primary.asked.elapsed() < ROLE_LIFETIME || self.cluster.connection_limit().is_none() {
            return Ok(primary);
        }
        match primary.role().await.map_err(|error| format!("{}: {error}", primary.address))? {
            Role::Primary => Ok(primary),
            Role::Replica(_) => Box::pin(self.open_primary()).await,
        }
    }

    async fn open(&self, address: String, time: TimeToConnect) -> Result<Server, String> {
        let mut connection = open(&self.locator.login, &address, time).await?;
        if self.database != 0 {
            let mut select = redis::cmd("SELECT");
            time.connect(&address, select.arg(self.database).exec_async(&mut connection)).await?;
        }
        Ok(Server {
            node: node_name(&self.cluster, &address),
            address,
            connection,
            asked: Instant::now(),
        })
    }

    /// The named server may be a replica that accepts writes: a link in a chain, or a deposed primary.
    async fn open_primary(&self) -> Result<Server, String> {
        let time = self.cluster.surroundings.time_to_connect();
        let is_pinned = self.cluster.has_pinned_clients();
        let mut named = match is_pinned {
            true => self.node.endpoint(PORT).to_string(),
            false => self.locator.primary(&self.cluster, &self.node.name, time).await?,
        };
        let follows_replicas = !is_pinned && self.locator.sentinels.is_none();
        let mut hops = if follows_replicas { self.cluster.nodes.len() } else { 0 };
        loop {
            let address = self.resolve(node_address(&self.cluster, named)).await?;
            refuse_across_a_cut(&self.cluster, &self.node.name, &address)?;
            let mut server = self.open(address.clone(), time).await?;
            match time.connect(&address, server.role()).await? {
                Role::Primary => {
                    self.had_primary.fetch_or(self.is_node(&address), Ordering::Relaxed);
                    return Ok(server);
                }
                Role::Replica(Some(upstream)) if hops > 0 => (named, hops) = (upstream, hops - 1),
                Role::Replica(_) => return Err(format!("{address} is a replica")),
            }
        }
    }

    fn is_node(&self, address: &str) -> bool {
        self.cluster.nodes.iter().any(|node| node.endpoint(PORT).to_string() == address)
    }

    /// A replica reports its primary as configured: often by a name that only the nodes can resolve, or with a
    /// TLS port. That is the node which is a primary, and has the port of that name or the replica's history.
    ///
    /// Once a node has been a primary, any other server may belong to another cluster, and gets no request.
    async fn resolve(&self, named: String) -> Result<String, String> {
        let (nodes, login) = (&self.cluster.nodes, &self.locator.login);
        if self.is_node(&named) || self.locator.sentinels.is_some() {
            return Ok(named);
        }
        let own = info(login, &self.node).await.unwrap_or_default();
        let others = nodes.iter().filter(|node| node.name != self.node.name);
        let mut infos = JoinSet::from_iter(others.cloned().map(|node| {
            let login = login.clone();
            async move { (node.endpoint(PORT), info(&login, &node).await.unwrap_or_default()) }
        }));
        let is_name = named.parse::<std::net::SocketAddr>().is_err();
        let mut is_foreign = self.had_primary.load(Ordering::Relaxed);
        while let Some(Ok((address, info))) = infos.join_next().await {
            if field(&info, "role") != Some("master") {
                continue;
            }
            let is_meant = is_name && named.ends_with(&format!(":{}", address.port()))
                || field(&info, "master_replid") == field(&own, "master_replid");
            if is_meant {
                return Ok(address.to_string());
            }
            is_foreign = true;
        }
        match is_foreign {
            true => Err(format!(
                "{} replicates from {named}, which is not in the cluster",
                self.node.name
            )),
            false => Ok(named),
        }
    }

    async fn send_here(&mut self, command: &Cmd) -> Result<RedisValue, Trouble> {
        let mut own = match self.own.take() {
            Some(own) => own,
            None => {
                let time = self.cluster.surroundings.time_to_connect();
                self.open(self.node.endpoint(PORT).to_string(), time)
                    .await
                    .map_err(Trouble::Refused)?
            }
        };
        let answer = own.send(command).await?;
        self.own = Some(own);
        Ok(answer)
    }
}
