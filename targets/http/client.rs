//! A client beside a node: operations as requests, to that node and to whoever leads.

use std::sync::Arc;

use async_trait::async_trait;
use serde_json::Value as Json;
use splitbrain_checkers::history::{Function, Name, Value};

use super::Described;
use super::call::Link;
use super::condition::Answer;
use super::first::Unknown;
use super::leader::{Leader, NODES_MAX, PAUSE, Way, in_reach, named};
use super::operation::{Operation, is_sendable};
use super::session::Opened;
use super::template::{Arguments, address_of};
use super::typed::OfType;
use crate::driver::{Client, Cluster, NOT_LEADER, Node, Reply, Request};
use crate::text::value_text;
use crate::types::told;
use tokio::time::timeout;

/// How often an operation begins again because another client was faster.
pub const ATTEMPTS: usize = 10;

/// A logical client: connections are the pool's, and a request that is dropped closes its own.
pub struct HttpClient {
    described: Arc<Described>,
    of_type: Arc<OfType>,
    /// What its session and its operations took for the next ones: see [`OfType::kept`].
    kept: Vec<Json>,
    session: Option<Opened>,
    pool: Link,
    cluster: Cluster,
    node: Node,
    /// Who took an operation last that the client's own node had refused.
    leader: Option<Name>,
    /// Whether the request in flight, if it is given up now, surely changed nothing.
    changed_nothing: bool,
}

/// What came of an operation at one node.
enum Came {
    Reply(Reply),
    /// Nothing was done: another node leads.
    Elsewhere(Answer),
}

#[async_trait]
impl Client for HttpClient {
    async fn request(&mut self, request: &Request) -> Reply {
        let of_type = self.of_type.clone();
        let Some(operation) = of_type.operations.get(&request.f) else {
            return Reply::Fail(format!("the `http` section has no `{}`", request.f));
        };
        let sent = match request.f {
            Function::Write => vec![&request.value],
            Function::Cas => request.value.as_pair().map_or(vec![&Value::Nil], |(a, b)| vec![a, b]),
            _ => Vec::new(),
        };
        if let Some(value) = sent.iter().find(|value| !is_sendable(value)) {
            return Reply::Fail(format!("the http driver cannot send the value {value}"));
        }
        if let Err(why) = self.open_session().await {
            return Reply::Fail(format!("cannot open a session: {why}"));
        }
        let reply = match operation.patience {
            None => self.carry_out(operation, request).await,
            Some(patience) => match timeout(patience, self.carry_out(operation, request)).await {
                Ok(reply) => reply,
                Err(_) => self.give_up().await,
            },
        };
        told(request, reply)
    }

    async fn delete(&mut self, key: &Name) -> Result<(), String> {
        let described = self.described.clone();
        let Some(operation) = &described.cleanup else {
            return Err("the `http` section has no `delete`".to_string());
        };
        let request = Request { f: Function::DELETE, key: key.clone(), value: Value::Nil };
        // The deletion of one revision may uncover a conflicting one.
        for _ in 0..ATTEMPTS {
            self.carry_out(operation, &request).await.of_a_deletion()?;
            if operation.first.is_none() || self.changed_nothing {
                return Ok(());
            }
        }
        Err(format!("the key still exists after {ATTEMPTS} deletions"))
    }

    fn changed_nothing(&self) -> bool {
        self.changed_nothing
    }
}

impl HttpClient {
    pub fn new(
        described: Arc<Described>,
        of_type: Arc<OfType>,
        pool: Link,
        (cluster, node): (Cluster, Node),
    ) -> HttpClient {
        HttpClient {
            kept: vec![Json::Null; of_type.kept],
            session: None,
            leader: None,
            changed_nothing: false,
            described,
            of_type,
            pool,
            cluster,
            node,
        }
    }

    /// Carries out an operation at the client's own node, and where that refuses it at the one that
    /// leads.
    async fn carry_out(&mut self, operation: &Operation, request: &Request) -> Reply {
        let described = self.described.clone();
        // A node's own copy is nowhere else.
        let leader = described.leader.as_ref().filter(|_| request.f != Function::ReplicaRead);
        let (mut node, mut refused) = (self.node.clone(), Vec::new());
        loop {
            let answer = match self.ask(operation, leader, &node, request).await {
                Came::Reply(reply) => {
                    self.leader = Some(node.name);
                    return reply;
                }
                Came::Elsewhere(answer) => answer,
            };
            self.changed_nothing = true;
            refused.push(node.name.clone());
            let next = match leader {
                Some(leader) => self.next(&leader.way, &answer, &refused).await,
                None => Err("no other node is tried".to_string()),
            };
            node = match next {
                Ok(node) => node,
                Err(why) => {
                    let summary = answer.summary();
                    return Reply::Fail(format!("{NOT_LEADER}{}: {summary}; {why}", node.name));
                }
            };
        }
    }

    /// Carries out an operation at one node.
    async fn ask(
        &mut self,
        operation: &Operation,
        leader: Option<&Leader>,
        node: &Node,
        request: &Request,
    ) -> Came {
        let nil = Value::Nil;
        let (expected, new) = request.value.as_pair().unwrap_or((&nil, &nil));
        let arguments = Arguments {
            node,
            address: &address_of(node, self.described.port),
            key: &request.key,
            value: &request.value,
            expected,
            new,
            taken: &[],
        };
        let failed = |before: &str, unknown| match unknown {
            Unknown::Elsewhere(answer) => Came::Elsewhere(answer),
            Unknown::Failed(text) => Came::Reply(Reply::Fail(format!("{before}: {text}"))),
        };
        let has_registers = Arc::ptr_eq(&self.of_type, &self.described.registers);
        if let Some(first_use) = self.described.first_use.as_ref().filter(|_| has_registers) {
            self.changed_nothing = true;
            if let Err(unknown) = first_use.prepare(&self.pool, &arguments, leader).await {
                return failed("the `first-use` request failed", unknown);
            }
        }
        for _ in 0..ATTEMPTS {
            let mut taken = self.kept.clone();
            if let Some(first) = &operation.first {
                self.changed_nothing = true;
                let found = match first.ask(&self.pool, &arguments, leader).await {
                    Ok(found) => found,
                    Err(unknown) => return failed("the `first` request failed", unknown),
                };
                if request.f == Function::Cas && !is_same(&found.value, expected) {
                    return Came::Reply(Reply::Mismatch);
                }
                if request.f == Function::DELETE && found.value == Value::Nil {
                    return Came::Reply(Reply::Ok(Value::Nil));
                }
                taken = found.taken;
            }
            self.changed_nothing = false;
            match operation.call.send(&self.pool, &Arguments { taken: &taken, ..arguments }).await {
                Ok(answer) if leader.is_some_and(|leader| leader.is_refusal(&answer)) => {
                    return Came::Elsewhere(answer);
                }
                Ok(answer) if operation.is_outdated(&answer) => {}
                Ok(answer) if self.has_ended(&answer) => {
                    return Came::Reply(Reply::Fail(answer.summary()));
                }
                Ok(answer) => {
                    let reply = operation.judge(&answer);
                    return Came::Reply(self.keep(operation, &answer, reply));
                }
                Err(silence) => return Came::Reply(operation.judge_silence(silence)),
            }
        }
        Came::Reply(Reply::contended(ATTEMPTS))
    }

    /// Sees to it that there is a session, if the operations need one.
    async fn open_session(&mut self) -> Result<(), String> {
        let Some(session) = self.of_type.session.as_ref().filter(|_| self.session.is_none()) else {
            return Ok(());
        };
        self.changed_nothing = true;
        let address = address_of(&self.node, self.described.port);
        let opened = session.open(&self.pool, &self.node, &address).await?;
        self.kept[..opened.taken.len()].clone_from_slice(&opened.taken);
        self.session = Some(opened);
        Ok(())
    }

    /// Ends the session, and with it what an operation still waits for: it surely does not get it.
    async fn give_up(&mut self) -> Reply {
        let Some(session) = self.session.take() else {
            return Reply::Info("the request was abandoned".into());
        };
        match session.close().await {
            Ok(()) => Reply::Mismatch,
            Err(why) => Reply::Info(format!(
                "the request was abandoned, but its session could not be closed: {why}"
            )),
        }
    }

    /// Whether this answer says that the client's session is there no longer; the next operation opens
    /// another.
    fn has_ended(&mut self, answer: &Answer) -> bool {
        let has_ended = self.of_type.session.as_ref().is_some_and(|it| it.has_ended(answer));
        if has_ended {
            self.session = None;
        }
        has_ended
    }

    /// Keeps what an operation took for the next ones. Without that they could not be asked for, so nobody
    /// may rely on this one.
    fn keep(&mut self, operation: &Operation, answer: &Answer, reply: Reply) -> Reply {
        if !matches!(reply, Reply::Ok(_)) {
            return reply;
        }
        for (position, place) in &operation.keep {
            match place.find(answer) {
                Ok(found) => self.kept[*position] = found,
                Err(why) => return Reply::Info(why),
            }
        }
        reply
    }

    /// Whom to ask after the last of those that `refused`, which gave this answer.
    ///
    /// # Errors
    /// Why nobody is left.
    async fn next(&mut self, way: &Way, answer: &Answer, refused: &[Name]) -> Result<Node, String> {
        let own = &self.node.name;
        let known = self.leader.take().filter(|name| !refused.contains(name));
        let known = in_reach(&self.cluster, own).find(|node| known.as_ref() == Some(&node.name));
        if refused.len() >= NODES_MAX.max(self.cluster.nodes.len()) {
            return Err(format!("{} other nodes responded likewise", refused.len() - 1));
        }
        let next = match way {
            Way::Named(place) => {
                let text = place.find(answer)?;
                let text = text.as_str().ok_or_else(|| format!("{text} is not an address"))?;
                named(text, &self.cluster, self.described.port).await?
            }
            Way::All => {
                let mut others =
                    in_reach(&self.cluster, own).filter(|node| !refused.contains(&node.name));
                let next = known.or_else(|| others.next()).cloned();
                return next.ok_or_else(|| "no other reachable node accepts it".to_string());
            }
            Way::Primary => match known {
                Some(known) => return Ok(known.clone()),
                None => self.find_primary().await?,
            },
        };
        if self.cluster.barrier.is_between(own, &next.name) {
            return Err(format!("the leader {} is partitioned from {own}", next.name));
        }
        if refused.contains(&next.name) {
            // Leadership moves.
            tokio::time::sleep(PAUSE).await;
        }
        Ok(next)
    }

    /// Asks the nodes that the client's own node reaches.
    async fn find_primary(&self) -> Result<Node, String> {
        let mut reached = self.cluster.clone();
        reached.nodes = in_reach(&self.cluster, &self.node.name).cloned().collect();
        reached.nodes.push(self.node.clone());
        let Some(primary) = &self.described.primary else {
            return Err("the `http` section has no `primary`".into());
        };
        let found = primary.find(&self.pool, &reached, self.described.port).await?;
        let found = found.and_then(|name| self.cluster.nodes.iter().find(|node| node.name == name));
        found.cloned().ok_or_else(|| "there is no leader".to_string())
    }
}

/// Whether two values are the same to a database, which may store all of them as text.
fn is_same(found: &Value, expected: &Value) -> bool {
    value_text(found).is_some_and(|found| Some(found) == value_text(expected))
}
