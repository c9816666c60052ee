//! Redis with Sentinel: one primary, and beside every node a sentinel that says who it is.
//!
//! A client asks the sentinel beside it, connects to the server that it names, and stays there
//! until something goes wrong; then it asks again. That is what client libraries do, too, so a
//! primary that was deposed beyond a cut keeps the clients that are cut off with it.
//!
//! The clients of a node share one connection to their sentinel, as those of one program do: it is
//! beside them, so no cut can break it, and each new client would need another one.
//!
//! Plain replication works the same way, except that a client asks its own server with `ROLE`.

use std::collections::{BTreeMap, HashMap};
use std::net::SocketAddr;
use std::sync::{Arc, Mutex, PoisonError};

use async_trait::async_trait;
use redis::aio::MultiplexedConnection;
use redis::{Cmd, Value as RedisValue};
use splitbrain_checkers::history::{Function, Name, Value};
use tokio::task::JoinSet;

use super::outcome::{Trouble, classify};
use super::topology::{self, ask};
use super::{PORT, connect, open, read_settings, refuse_across_a_cut, register};
use crate::connecting::{Shared, TimeToConnect};
use crate::driver::{Client, Cluster, Driver, Node, Reply, Request};
use crate::login::Login;
use crate::primary::best_answer;
use crate::section::Mistake;

/// A sentinel listens so far above its node's server: at 26379 beside 6379.
const SENTINEL_ABOVE: u16 = 20000;
/// What the sentinels call the primary and its replicas.
const GROUP: &str = "main";

/// Redis with Sentinel.
pub struct SentinelDriver {
    /// At the servers and at the sentinels.
    login: Login,
    reads_replica: bool,
    /// Replicas that have to confirm each write.
    wait: u32,
    has_sentinels: bool,
    /// By runtime and node.
    sentinels: Mutex<HashMap<(tokio::runtime::Id, Name), Arc<Sentinel>>>,
}

impl SentinelDriver {
    /// `config` is the login, or null.
    ///
    /// # Errors
    /// The section or a setting is invalid.
    pub fn new(
        config: &serde_json::Value,
        settings: &BTreeMap<String, String>,
    ) -> Result<SentinelDriver, Vec<Mistake>> {
        let (login, reads_replica, wait) = read_settings("redis-sentinel", config, settings)?;
        let sentinels = Mutex::default();
        Ok(SentinelDriver { login, reads_replica, wait, has_sentinels: true, sentinels })
    }

    /// The driver `redis-replication`: a primary and its replicas, without failover.
    pub(crate) fn without_sentinels(
        config: &serde_json::Value,
        settings: &BTreeMap<String, String>,
    ) -> Result<SentinelDriver, Vec<Mistake>> {
        let (login, reads_replica, wait) = read_settings("redis-replication", config, settings)?;
        let sentinels = Mutex::default();
        Ok(SentinelDriver { login, reads_replica, wait, has_sentinels: false, sentinels })
    }

    fn sentinel(&self, node: &Node) -> Sentinel {
        let (server, is_server) = (node.address(PORT), !self.has_sentinels);
        let port = server.port().saturating_add(if is_server { 0 } else { SENTINEL_ABOVE });
        let (login, address) = (self.login.clone(), format!("{}:{port}", server.ip()));
        Sentinel { login, address, is_server, connection: Shared::default() }
    }
}

#[async_trait]
impl Driver for SentinelDriver {
    fn client_port(&self) -> Option<u16> {
        Some(PORT)
    }

    /// Connections are opened when a request needs them.
    async fn connect(&self, cluster: &Cluster, node: &Node) -> Result<Box<dyn Client>, String> {
        let place = (tokio::runtime::Handle::current().id(), node.name.clone());
        let mut sentinels = self.sentinels.lock().unwrap_or_else(PoisonError::into_inner);
        let sentinel = sentinels.entry(place).or_insert_with(|| Arc::new(self.sentinel(node)));
        Ok(Box::new(SentinelClient {
            sentinel: sentinel.clone(),
            node: node.clone(),
            cluster: cluster.clone(),
            reads_replica: self.reads_replica,
            wait: self.wait,
            primary: None,
            own: None,
        }))
    }

    async fn version(&self, _cluster: &Cluster, node: &Node) -> Option<String> {
        topology::version(&self.login, node).await
    }

    /// What the sentinel says that knows of the latest failover.
    async fn primary(&self, cluster: &Cluster) -> Result<Option<Name>, String> {
        let best = best_answer(cluster, |node| {
            let sentinel = self.sentinel(&node);
            async move {
                if sentinel.is_server {
                    let role: Vec<RedisValue> =
                        ask(&sentinel.login, &sentinel.address, &redis::cmd("ROLE")).await?;
                    let primary = primary_by_role(&role, &sentinel.address);
                    return Ok(primary.filter(|it| *it == sentinel.address).map(|it| (0, it)));
                }
                let mut command = redis::cmd("SENTINEL");
                command.arg("MASTER").arg(GROUP);
                let answer: HashMap<String, String> =
                    ask(&sentinel.login, &sentinel.address, &command).await?;
                Ok(primary_of(&answer))
            }
        });
        let Some((_, address)) = best.await? else { return Ok(None) };
        let there = |node: &&Node| node.address(PORT).to_string() == address;
        Ok(cluster.nodes.iter().find(there).map(|node| node.name.clone()))
    }
}

/// Names the primary to a node's clients.
struct Sentinel {
    login: Login,
    address: String,
    /// There are no sentinels, and this is the node's server.
    is_server: bool,
    connection: Shared<MultiplexedConnection>,
}

impl Sentinel {
    /// The address of the primary.
    async fn names(&self, time: TimeToConnect) -> Result<String, String> {
        let connecting = connect(self.login.clone(), self.address.clone());
        let connection = self.connection.get(time, &self.address, |_| true, connecting);
        let mut connection = connection.await?;
        if self.is_server {
            let command = redis::cmd("ROLE");
            let asked = command.query_async::<Vec<RedisValue>>(&mut connection);
            let role = time.connect(format!("the server {}", self.address), asked).await;
            if role.is_err() {
                self.connection.forget().await;
            }
            let unknown = || format!("{} is neither a primary nor a replica", self.address);
            return primary_by_role(&role?, &self.address).ok_or_else(unknown);
        }
        let mut command = redis::cmd("SENTINEL");
        command.arg("GET-MASTER-ADDR-BY-NAME").arg(GROUP);
        let asked = command.query_async::<Option<(String, u16)>>(&mut connection);
        match time.connect(format!("the sentinel {}", self.address), asked).await {
            Ok(Some((host, port))) => Ok(format!("{host}:{port}")),
            Ok(None) => Err(format!("the sentinel {} does not monitor `{GROUP}`", self.address)),
            Err(error) => {
                self.connection.forget().await;
                Err(error)
            }
        }
    }
}

/// The epoch of the last failover, and the address of who has been primary since.
fn primary_of(answer: &HashMap<String, String>) -> Option<(u64, String)> {
    let epoch = answer.get("config-epoch")?.parse().ok()?;
    Some((epoch, format!("{}:{}", answer.get("ip")?, answer.get("port")?)))
}

/// The address of the primary, from the response of the server at `own` to `ROLE`.
fn primary_by_role(role: &[RedisValue], own: &str) -> Option<String> {
    use RedisValue::{BulkString, Int};
    match role {
        [BulkString(role), ..] if role == b"master" => Some(own.into()),
        [BulkString(role), BulkString(host), Int(port), ..] if role == b"slave" => {
            Some(format!("{}:{port}", String::from_utf8_lossy(host)))
        }
        _ => None,
    }
}

/// A server with the connection to it.
struct Server {
    address: String,
    connection: MultiplexedConnection,
}

impl Server {
    async fn open(login: &Login, address: String, time: TimeToConnect) -> Result<Server, Trouble> {
        let connection = open(login, &address, time).await.map_err(Trouble::Refused)?;
        Ok(Server { address, connection })
    }

    async fn send(&mut self, command: &Cmd) -> Result<RedisValue, Trouble> {
        let answer = command.query_async(&mut self.connection).await;
        answer.map_err(|error| classify(&self.address, &error))
    }
}

/// A logical client with connections of its own.
struct SentinelClient {
    sentinel: Arc<Sentinel>,
    node: Node,
    cluster: Cluster,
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
        let command = match register::command(request) {
            Ok(command) => command,
            Err(unsendable) => return unsendable,
        };
        let answer = match request.f {
            Function::ReplicaRead => self.send_here(&command).await,
            Function::Read if self.reads_replica => self.send_here(&command).await,
            Function::Read => self.send_to_primary(&command).await,
            _ => return self.change(&request.f, &command).await,
        };
        register::reply(&request.f, answer)
    }

    async fn delete(&mut self, key: &Name) -> Result<(), String> {
        let deleted = self.send_to_primary(&register::deletion(key)).await;
        deleted.map(drop).map_err(Trouble::text)
    }
}

impl SentinelClient {
    /// A write or a compare-and-set, confirmed by as many replicas as the setting asks for.
    async fn change(&mut self, f: &Function, command: &Cmd) -> Reply {
        let answer = self.send_to_primary(command).await;
        match (register::reply(f, answer), &mut self.primary) {
            (Reply::Ok(Value::Nil), Some(primary)) => {
                register::confirm(&mut primary.connection, self.wait).await
            }
            (reply, _) => reply,
        }
    }

    /// After an error the sentinel is asked again: there may be another primary by now.
    async fn send_to_primary(&mut self, command: &Cmd) -> Result<RedisValue, Trouble> {
        let mut primary = match self.primary.take() {
            Some(primary) => {
                // A client outside the nodes keeps its connection through a partition.
                refuse_across_a_cut(&self.cluster, &self.node.name, &primary.address)
                    .map_err(Trouble::Refused)?;
                primary
            }
            None => {
                let time = self.cluster.surroundings.time_to_connect();
                Server::open(&self.sentinel.login, self.ask_sentinel(time).await?, time).await?
            }
        };
        let answer = primary.send(command).await?;
        self.primary = Some(primary);
        Ok(answer)
    }

    async fn ask_sentinel(&self, time: TimeToConnect) -> Result<String, Trouble> {
        let address = self.sentinel.names(time).await.map_err(Trouble::Refused)?;
        let address = self.node_address(address).await;
        refuse_across_a_cut(&self.cluster, &self.node.name, &address).map_err(Trouble::Refused)?;
        Ok(address)
    }

    /// A replica reports its primary as configured, often by a name that only the nodes can resolve. That
    /// is the node with this port that reports to be a primary.
    async fn node_address(&self, named: String) -> String {
        if !self.sentinel.is_server || named.parse::<SocketAddr>().is_ok() {
            return named;
        }
        let addresses = self.cluster.nodes.iter().map(|node| node.address(PORT));
        let mut roles: JoinSet<_> = addresses
            .filter(|address| named.ends_with(&format!(":{}", address.port())))
            .map(|address| {
                let (login, address) = (self.sentinel.login.clone(), address.to_string());
                async move {
                    let role: Vec<RedisValue> =
                        ask(&login, &address, &redis::cmd("ROLE")).await.ok()?;
                    primary_by_role(&role, &address).filter(|primary| *primary == address)
                }
            })
            .collect();
        while let Some(role) = roles.join_next().await {
            if let Ok(Some(primary)) = role {
                return primary;
            }
        }
        named
    }

    async fn send_here(&mut self, command: &Cmd) -> Result<RedisValue, Trouble> {
        let mut own = match self.own.take() {
            Some(own) => own,
            None => {
                let time = self.cluster.surroundings.time_to_connect();
                Server::open(&self.sentinel.login, self.node.address(PORT).to_string(), time)
                    .await?
            }
        };
        let answer = own.send(command).await?;
        self.own = Some(own);
        Ok(answer)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_replica_names_its_primary() {
        let text = |text: &str| RedisValue::BulkString(text.into());
        let primary = |role: &[RedisValue]| primary_by_role(role, "10.0.0.2:6379");
        assert_eq!(primary(&[text("master"), RedisValue::Int(7)]).unwrap(), "10.0.0.2:6379");
        let replica = [text("slave"), text("10.0.0.1"), RedisValue::Int(7000), text("connected")];
        assert_eq!(primary(&replica).unwrap(), "10.0.0.1:7000");
        assert_eq!(primary(&[text("sentinel")]), None);
    }

    #[test]
    fn the_latest_failover_counts() {
        let answer = |epoch: &str, ip: &str| {
            let fields = [("config-epoch", epoch), ("ip", ip), ("port", "6379")];
            primary_of(&fields.map(|(name, value)| (name.into(), value.into())).into())
        };
        assert_eq!(answer("9", "10.0.0.3"), Some((9, "10.0.0.3:6379".to_string())));
        assert!(answer("10", "10.0.0.1") > answer("9", "10.0.0.3"));
        assert_eq!(answer("?", "10.0.0.1"), None);
    }
}
