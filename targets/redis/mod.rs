//! Redis Cluster and Redis Sentinel, with one connection per client and server.
//!
//! Cluster client libraries retry internally, which can apply an operation twice. This driver resends a
//! command only after `MOVED` or `ASK`, which guarantee that it was not executed.

mod group;
mod hello;
mod members;
mod objects;
mod outcome;
mod register;
mod sentinel;
mod sentinels;
mod topology;

use std::collections::{BTreeMap, HashMap};

use async_trait::async_trait;
use redis::aio::MultiplexedConnection;
use redis::{AsyncConnectionConfig, Cmd, RedisConnectionInfo, RedisResult, Value as RedisValue};
use splitbrain_checkers::history::{Function, NOT_HELD, Name, Value};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpStream;

use self::objects::Objects;
use self::outcome::{Redirect, Trouble, classify};
pub use self::sentinel::SentinelDriver;
use crate::connecting::TimeToConnect;
use crate::driver::{ALL_OPERATIONS, Client, Cluster, Driver, Node, Reply, Request};
use crate::login::Login;
use crate::members::Member;
use crate::section::Mistake;

/// Where a node listens unless it says otherwise.
const PORT: u16 = 6379;
/// Redirections of one command before it counts as refused.
const REDIRECTIONS_MAX: usize = 5;

/// Redis Cluster.
#[derive(Debug)]
pub struct RedisDriver {
    login: Login,
    settings: Settings,
}

impl RedisDriver {
    /// `config` is the login, or null.
    ///
    /// # Errors
    /// The section or a setting is invalid.
    pub fn new(
        config: &serde_json::Value,
        settings: &BTreeMap<String, String>,
    ) -> Result<RedisDriver, Vec<Mistake>> {
        let mut mistakes = Vec::new();
        let login = Login::alone("redis", config, &mut mistakes);
        Ok(RedisDriver { settings: Settings::read("redis", &login, settings, mistakes)?, login })
    }
}

/// The settings `read`, `wait` and `lock`.
#[derive(Debug)]
struct Settings {
    /// Whether the client's own node serves reads.
    reads_replica: bool,
    /// How many replicas must acknowledge each write.
    wait: u32,
    /// The native types.
    types: Vec<&'static str>,
}

impl Settings {
    /// `mistakes` are those of the driver's section.
    fn read(
        driver: &str,
        login: &Login,
        settings: &BTreeMap<String, String>,
        mut mistakes: Vec<Mistake>,
    ) -> Result<Settings, Vec<Mistake>> {
        let replicas = ["0", "1", "2", "3", "4", "5", "6", "7", "8"];
        let accepted = [("read", ["primary", "replica"].as_slice()), ("wait", replicas.as_slice())];
        login.require_password(driver, &mut mistakes);
        let lock =
            crate::choose_if_set(settings, "lock", &["compare-and-set", "set-nx"], &mut mistakes);
        let [read, wait] = crate::choices(settings, accepted, mistakes)?;
        let types =
            objects::TYPES.iter().copied().chain((lock == Some(1)).then_some(objects::LOCK));
        Ok(Settings { reads_replica: read == 1, wait: wait as u32, types: types.collect() })
    }
}

/// The command for one of the `objects`, or else for a register. `waits`: `WAIT` follows a write.
fn command(objects: Option<&Objects>, request: &Request, waits: bool) -> Result<Cmd, Reply> {
    objects.map_or_else(|| register::command(request, waits), |it| it.command(request, waits))
}

fn reply(
    objects: Option<&Objects>,
    request: &Request,
    response: Result<RedisValue, Trouble>,
) -> Reply {
    match objects {
        Some(objects) => objects.reply(request, response),
        None => register::reply(&request.f, response),
    }
}

impl RedisDriver {
    fn client(&self, cluster: &Cluster, node: &Node, objects: Option<Objects>) -> RedisClient {
        RedisClient {
            objects,
            login: self.login.clone(),
            own: node.endpoint(PORT).to_string(),
            node: node.name.clone(),
            cluster: cluster.clone(),
            reads_replica: self.settings.reads_replica,
            wait: self.settings.wait,
            connections: HashMap::new(),
            replica: None,
            owners: HashMap::new(),
        }
    }
}

#[async_trait]
impl Driver for RedisDriver {
    fn operations(&self) -> Vec<Function> {
        ALL_OPERATIONS.to_vec()
    }

    fn client_port(&self) -> Option<u16> {
        Some(PORT)
    }

    /// Connections are opened when a request needs them.
    async fn connect(&self, cluster: &Cluster, node: &Node) -> Result<Box<dyn Client>, String> {
        Ok(Box::new(self.client(cluster, node, None)))
    }

    fn types(&self) -> Vec<&str> {
        self.settings.types.clone()
    }

    async fn connect_for(
        &self,
        data_type: &str,
        cluster: &Cluster,
        node: &Node,
    ) -> Result<Box<dyn Client>, String> {
        Ok(Box::new(self.client(
            cluster,
            node,
            Some(Objects::new(data_type, cluster.lock_lease())),
        )))
    }

    /// Every shard has a primary of its own: the one with the most slots stands for all.
    async fn primary(&self, cluster: &Cluster) -> Result<Option<Name>, String> {
        topology::primary(&self.login, cluster).await
    }

    async fn primaries(&self, cluster: &Cluster) -> Result<Vec<Name>, String> {
        topology::primaries(&self.login, cluster).await
    }

    async fn members(&self, cluster: &Cluster, node: &Node) -> Option<Result<Vec<Member>, String>> {
        Some(members::ask(&self.login, None, cluster, node).await)
    }

    async fn check(&self, cluster: &Cluster) -> Result<(), String> {
        topology::require_cluster_mode(&self.login, cluster).await
    }

    async fn version(&self, _cluster: &Cluster, node: &Node) -> Option<String> {
        topology::version(&self.login, node).await
    }
}

/// A logical client with connections of its own: a request that hangs holds up no other client,
/// and what it leaves behind goes with it.
struct RedisClient {
    /// `None`: registers.
    objects: Option<Objects>,
    login: Login,
    /// Address of the client's own node.
    own: String,
    node: Name,
    cluster: Cluster,
    reads_replica: bool,
    wait: u32,
    connections: HashMap<String, MultiplexedConnection>,
    /// To the client's own node, in the mode in which a replica answers.
    replica: Option<MultiplexedConnection>,
    /// Who answered for a key the last time.
    owners: HashMap<Name, String>,
}

#[async_trait]
impl Client for RedisClient {
    async fn request(&mut self, request: &Request) -> Reply {
        let command = match command(self.objects.as_ref(), request, self.wait > 0) {
            Ok(command) => command,
            Err(unsendable) => return unsendable,
        };
        let time = self.cluster.surroundings.time_to_connect();
        if request.f == Function::ReplicaRead || request.f == Function::Read && self.reads_replica {
            match self.send_here(&command, time).await {
                Err(Trouble::Redirected(_)) if request.f == Function::ReplicaRead => {
                    return Reply::Fail(NOT_HELD.to_string());
                }
                Err(Trouble::Redirected(redirect)) => {
                    let owner = node_address(&self.cluster, redirect.address);
                    self.owners.insert(request.key.clone(), owner);
                }
                answer => return self.reply(request, answer),
            }
        }
        match self.send(&request.key, &command, time).await {
            Ok((answer, address)) => match self.reply(request, Ok(answer)) {
                Reply::Ok(value) if request.f != Function::Read => {
                    self.confirm(&address, value).await
                }
                reply => reply,
            },
            Err(trouble) => self.reply(request, Err(trouble)),
        }
    }

    async fn delete(&mut self, key: &Name) -> Result<(), String> {
        let time = self.cluster.surroundings.time_to_connect();
        let deleted = self.send(key, &register::deletion(key), time).await;
        deleted.map(drop).map_err(Trouble::text)
    }
}

impl RedisClient {
    fn reply(&self, request: &Request, answer: Result<RedisValue, Trouble>) -> Reply {
        reply(self.objects.as_ref(), request, answer)
    }

    async fn confirm(&mut self, address: &str, result: Value) -> Reply {
        match self.connections.get_mut(address) {
            Some(connection) => register::confirm(connection, self.wait, result).await,
            None => Reply::Info(format!("lost the connection to {address}")),
        }
    }

    /// Sends a command to the primary of `key` and returns the answer with who gave it.
    async fn send(
        &mut self,
        key: &Name,
        command: &Cmd,
        time: TimeToConnect,
    ) -> Result<(RedisValue, String), Trouble> {
        let mut address = self.owners.remove(key).unwrap_or_else(|| self.own.clone());
        let mut asking = false;
        for _ in 0..=REDIRECTIONS_MAX {
            match self.send_to(&address, command, asking, time).await {
                Ok(reply) => {
                    if !asking {
                        self.owners.insert(key.clone(), address.clone());
                    }
                    return Ok((reply, address));
                }
                Err(Trouble::Redirected(Redirect { address: next, ask })) => {
                    address = node_address(&self.cluster, next);
                    asking = ask;
                }
                Err(trouble) => return Err(trouble),
            }
        }
        Err(Trouble::Refused(format!("redirected {REDIRECTIONS_MAX} times, last to {address}")))
    }

    /// Sends a command once.
    async fn send_to(
        &mut self,
        address: &str,
        command: &Cmd,
        asking: bool,
        time: TimeToConnect,
    ) -> Result<RedisValue, Trouble> {
        refuse_across_a_cut(&self.cluster, &self.node, address).map_err(Trouble::Refused)?;
        if !self.connections.contains_key(address) {
            let connection = open(&self.login, address, time).await.map_err(Trouble::Refused)?;
            self.connections.insert(address.to_string(), connection);
        }
        let connection = self.connections.get_mut(address).expect("it was opened above");
        if asking {
            let allow = redis::cmd("ASKING");
            if let Err(why) = time.connect(address, allow.exec_async(connection)).await {
                self.connections.remove(address);
                return Err(Trouble::Refused(why));
            }
        }
        command.query_async(connection).await.map_err(|error| {
            let trouble = classify(address, &error);
            if matches!(trouble, Trouble::Silent(_)) {
                self.connections.remove(address);
            }
            trouble
        })
    }

    /// Asks the client's own node, be it primary or replica of the key.
    async fn send_here(
        &mut self,
        command: &Cmd,
        time: TimeToConnect,
    ) -> Result<RedisValue, Trouble> {
        if self.replica.is_none() {
            let mut connection =
                open(&self.login, &self.own, time).await.map_err(Trouble::Refused)?;
            if let Err(error) =
                redis::cmd("READONLY").query_async::<RedisValue>(&mut connection).await
                && !error.to_string().contains(topology::STANDALONE)
            {
                return Err(classify(&self.own, &error));
            }
            self.replica = Some(connection);
        }
        let connection = self.replica.as_mut().expect("it was opened above");
        command.query_async(connection).await.map_err(|error| {
            let trouble = classify(&self.own, &error);
            if matches!(trouble, Trouble::Silent(_)) {
                self.replica = None;
            }
            trouble
        })
    }
}

/// The client address of the node that a server means by `HOST:PORT`. Unchanged if it means none.
fn node_address(cluster: &Cluster, advertised: String) -> String {
    let node = advertised
        .rsplit_once(':')
        .and_then(|(host, port)| cluster.node_advertised_as(host, port.parse().ok()?, PORT));
    node.map_or(advertised, |node| node.endpoint(PORT).to_string())
}

/// A client that reaches every node must not follow a redirection across a cut.
fn refuse_across_a_cut(cluster: &Cluster, from: &Name, address: &str) -> Result<(), String> {
    let there = |node: &&Node| node.endpoint(PORT).to_string() == address;
    match cluster.nodes.iter().find(there) {
        Some(other) if cluster.barrier.is_between(from, &other.name) => {
            Err(format!("redirected to {address}, which is partitioned from {from}"))
        }
        _ => Ok(()),
    }
}

/// One connection, without a limit on how long an answer may take: that is the caller's.
pub(crate) async fn open(
    login: &Login,
    address: &str,
    time: TimeToConnect,
) -> Result<MultiplexedConnection, String> {
    time.connect(address, connect(login.clone(), address.to_string())).await
}

async fn connect(login: Login, address: String) -> RedisResult<MultiplexedConnection> {
    let config =
        AsyncConnectionConfig::new().set_connection_timeout(None).set_response_timeout(None);
    let mut account = RedisConnectionInfo::default();
    if let Some(user) = &login.user {
        account = account.set_username(user);
    }
    if let Some(password) = &login.password {
        account = account.set_password(password.reveal());
    }
    let stream = TcpStream::connect(address).await?;
    match &login.tls {
        Some(tls) => {
            let ip = stream.peer_addr()?.ip();
            converse(&account, tls.protect(stream, ip).await?, config).await
        }
        None => converse(&account, stream, config).await,
    }
}

/// Logs in, and lets a task of its own carry what is sent and answered.
async fn converse(
    account: &RedisConnectionInfo,
    stream: impl AsyncRead + AsyncWrite + Unpin + Send + 'static,
    config: AsyncConnectionConfig,
) -> RedisResult<MultiplexedConnection> {
    let connecting = MultiplexedConnection::new_with_config(account, stream, config);
    let (connection, conversation) = connecting.await?;
    tokio::spawn(conversation);
    Ok(connection)
}
