//! A client of Redis Cluster or another RESP store. It starts at its own node, and follows redirects and
//! rejections to the leader.

use std::collections::HashMap;

use async_trait::async_trait;
use rand::seq::SliceRandom;
use redis::aio::MultiplexedConnection;
use redis::{Cmd, RedisError, Value as RedisValue};
use splitbrain_checkers::history::{Function, NOT_HELD, Name, Value};
use tokio::task::JoinSet;

use super::objects::Objects;
use super::outcome::{Redirect, Trouble, classify, error_response};
use super::wire::query;
use super::{
    PORT, RedisDriver, command, node_address, node_name, open, refuse_across_a_cut, register, reply,
};
use crate::connecting::TimeToConnect;
use crate::driver::{Client, Cluster, Node, Reply, Request};
use crate::login::Login;

/// Redirections of one command before it counts as refused.
const REDIRECTIONS_MAX: usize = 5;

/// The most keys whose owner a client remembers. Keys keep retiring in a long run.
const OWNERS_MAX: usize = 4096;

/// It shares no connection, so a request that hangs delays no other client.
pub struct RedisClient {
    /// `None` for registers.
    objects: Option<Objects>,
    login: Login,
    /// The address of its own node.
    own: String,
    node: Name,
    cluster: Cluster,
    reads_replica: bool,
    wait: u32,
    not_leader: Option<String>,
    /// By address, each with the name of its node.
    connections: HashMap<String, (Name, MultiplexedConnection)>,
    replica: Option<Replica>,
    /// The address that last served each key, unless a follower rejected the command first.
    owners: HashMap<Name, String>,
    /// The address that last served a command after such a rejection.
    leader: Option<String>,
}

/// The connection for local reads at the client's own node.
struct Replica {
    connection: MultiplexedConnection,
    /// Whether the server accepted `READONLY`. `None` until a redirect calls for it.
    is_readonly: Option<bool>,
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
    pub fn new(
        driver: &RedisDriver,
        cluster: &Cluster,
        node: &Node,
        objects: Option<Objects>,
    ) -> RedisClient {
        RedisClient {
            objects,
            login: driver.login.clone(),
            own: node.endpoint(driver.port).to_string(),
            node: node.name.clone(),
            cluster: driver.with_ports(cluster),
            reads_replica: driver.settings.reads_replica,
            wait: driver.settings.wait,
            not_leader: driver.not_leader.clone(),
            connections: HashMap::new(),
            replica: None,
            owners: HashMap::new(),
            leader: None,
        }
    }

    fn reply(&self, request: &Request, answer: Result<RedisValue, Trouble>) -> Reply {
        reply(self.objects.as_ref(), request, answer)
    }

    fn classify(&self, address: &str, error: &RedisError) -> Trouble {
        match (&self.not_leader, error_response(error)) {
            (Some(sign), Some(response)) if format!("-{response}").contains(sign) => {
                Trouble::NotLeader(format!("{address}: {response}"))
            }
            _ => classify(address, error),
        }
    }

    async fn confirm(&mut self, address: &str, result: Value) -> Reply {
        match self.connections.get_mut(address) {
            Some((node, connection)) => {
                register::confirm(connection, node, self.wait, result).await
            }
            None => Reply::Info(format!("lost the connection to {address}")),
        }
    }

    /// Sends a command to the leader of `key`. Returns the response and the leader's address.
    async fn send(
        &mut self,
        key: &Name,
        command: &Cmd,
        time: TimeToConnect,
    ) -> Result<(RedisValue, String), Trouble> {
        let mut address = self.owners.remove(key).unwrap_or_else(|| self.own.clone());
        if self.owners.len() >= OWNERS_MAX {
            self.owners.clear();
        }
        let (mut asking, mut redirections, mut followers) = (false, 0, Vec::new());
        while redirections <= REDIRECTIONS_MAX {
            match self.send_to(&address, command, asking, time).await {
                Ok(reply) => {
                    if !followers.is_empty() {
                        self.leader = Some(address.clone());
                    } else if !asking {
                        self.owners.insert(key.clone(), address.clone());
                    }
                    return Ok((reply, address));
                }
                Err(Trouble::Redirected(Redirect { address: next, ask })) => {
                    (address, asking) = (node_address(&self.cluster, next), ask);
                    redirections += 1;
                }
                Err(rejection @ Trouble::NotLeader(_)) => {
                    followers.push(address);
                    address = self.next_candidate(&followers, time).await.ok_or(rejection)?;
                }
                Err(trouble) => {
                    // Otherwise each key of a dead leader would fail once.
                    if !self.connections.contains_key(&address) {
                        self.owners.retain(|_, owner| *owner != address);
                    }
                    return Err(trouble);
                }
            }
        }
        Err(Trouble::Refused(format!("redirected {REDIRECTIONS_MAX} times, last to {address}")))
    }

    /// The last leader, or else the first other node to accept a connection, which an unreachable one never is.
    async fn next_candidate(&mut self, tried: &[String], time: TimeToConnect) -> Option<String> {
        let addresses = self.cluster.nodes.iter().map(|node| node.endpoint(PORT).to_string());
        let mut candidates = Vec::from_iter(addresses.filter(|address| {
            !tried.contains(address)
                && refuse_across_a_cut(&self.cluster, &self.node, address).is_ok()
        }));
        if let Some(leader) = self.leader.take().filter(|it| candidates.contains(it)) {
            return Some(leader);
        }
        // A paused node accepts connections, so it must not always come first.
        candidates.shuffle(&mut rand::rng());
        let mut connecting = JoinSet::from_iter(candidates.into_iter().map(|address| {
            self.connections.remove(&address);
            let login = self.login.clone();
            async move { (open(&login, &address, time).await, address) }
        }));
        loop {
            if let Ok((Ok(connection), address)) = connecting.join_next().await? {
                self.keep(&address, connection);
                return Some(address);
            }
        }
    }

    fn keep(&mut self, address: &str, connection: MultiplexedConnection) {
        self.connections.insert(address.into(), (node_name(&self.cluster, address), connection));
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
            self.keep(address, connection);
        }
        let (node, connection) = self.connections.get_mut(address).expect("it was opened above");
        if asking {
            let allow = redis::cmd("ASKING");
            if let Err(why) = time.connect(address, allow.exec_async(connection)).await {
                self.connections.remove(address);
                return Err(Trouble::Refused(why));
            }
        }
        let response = query(connection, node, command).await;
        let response = response.map_err(|error| self.classify(address, &error));
        if matches!(response, Err(Trouble::Silent(_))) {
            self.connections.remove(address);
        }
        response
    }

    /// Reads at the client's own node. A redirect means that the node has no replica of the key.
    async fn send_here(&mut self, read: &Cmd, time: TimeToConnect) -> Result<RedisValue, Trouble> {
        let mut replica = match self.replica.take() {
            Some(replica) => replica,
            None => {
                let connection = open(&self.login, &self.own, time).await;
                Replica { connection: connection.map_err(Trouble::Refused)?, is_readonly: None }
            }
        };
        let response = loop {
            let response = query(&mut replica.connection, &self.node, read).await;
            match (response.map_err(|it| self.classify(&self.own, &it)), replica.is_readonly) {
                (Err(Trouble::Redirected(_)), None) => {
                    replica.is_readonly = Some(self.try_readonly(&mut replica.connection).await?);
                }
                (Err(redirect @ Trouble::Redirected(_)), Some(false)) => {
                    break Err(Trouble::NotLeader(format!("{}: {}", self.own, redirect.text())));
                }
                (response, _) => break response,
            }
        };
        self.replica = Some(replica).filter(|_| !matches!(response, Err(Trouble::Silent(_))));
        response
    }

    /// False if the server does not have `READONLY`.
    async fn try_readonly(&self, connection: &mut MultiplexedConnection) -> Result<bool, Trouble> {
        let Err(error) = redis::cmd("READONLY").exec_async(connection).await else {
            return Ok(true);
        };
        match classify(&self.own, &error) {
            trouble if error.code().is_none() || matches!(trouble, Trouble::Refused(_)) => {
                Err(trouble)
            }
            _ => Ok(false),
        }
    }
}
