//! A client beside a node: operations as requests, to that node and to whoever leads.

use std::sync::Arc;

use async_trait::async_trait;
use serde_json::Value as Json;
use splitbrain_checkers::history::{Function, Name, Value};

use super::Described;
use super::call::Link;
use super::candidates::{Candidates, Rank};
use super::condition::Answer;
use super::first::Unknown;
use super::leader::{Leader, NODES_MAX, PAUSE, Way, in_reach, named};
use super::operation::{Operation, is_sendable};
use super::session::Opened;
use super::template::{Arguments, address_of};
use super::typed::OfType;
use crate::driver::{Client, Cluster, INVALID_TARGET, NOT_LEADER, Node, Reply, Request};
use crate::exchange::Ids;
use crate::text::value_text;
use crate::types::told;
use tokio::time::{Instant, timeout};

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
    /// The node's `{address}`.
    address: Name,
    /// Whether the request in flight, if it is given up now, surely changed nothing.
    changed_nothing: bool,
}

/// What came of an operation at one node.
enum Came {
    Reply(Reply),
    /// Nothing was done: another node leads.
    Elsewhere(Answer),
    /// The request did not reach the node.
    Unsent(String),
}

#[async_trait]
impl Client for HttpClient {
    async fn request(&mut self, request: &Request) -> Reply {
        let of_type = self.of_type.clone();
        let Some(operation) = of_type.operations.get(&request.f) else {
            return Reply::Fail(self.described.lacks(request.f.as_str()));
        };
        let sent = match request.f {
            Function::Write => vec![&request.value],
            Function::Cas => request.value.as_pair().map_or(vec![&Value::Nil], |(a, b)| vec![a, b]),
            _ => Vec::new(),
        };
        if let Some(value) = sent.iter().find(|value| !is_sendable(value)) {
            let driver = self.described.protocol.name();
            return Reply::Fail(format!("the {driver} driver cannot send the value {value}"));
        }
        if let Err(why) = self.open_session().await {
            return Reply::Fail(format!("cannot open a session: {why}"));
        }
        let ids = Ids::take();
        let reply = match operation.patience {
            None => self.carry_out(operation, request, ids).await,
            Some(patience) => {
                match timeout(patience, self.carry_out(operation, request, ids)).await {
                    Ok(reply) => reply,
                    Err(_) => self.give_up().await,
                }
            }
        };
        told(request, reply)
    }

    async fn delete(&mut self, key: &Name) -> Result<(), String> {
        let described = self.described.clone();
        let Some(operation) = &described.cleanup else {
            return Err(described.lacks("delete"));
        };
        let request = Request { f: Function::DELETE, key: key.clone(), value: Value::Nil };
        // The deletion of one revision may uncover a conflicting one.
        for _ in 0..ATTEMPTS {
            self.carry_out(operation, &request, Ids::fresh()).await.of_a_deletion()?;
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
            changed_nothing: false,
            address: address_of(&node, described.port).into(),
            described,
            of_type,
            pool,
            cluster,
            node,
        }
    }

    /// Carries out an operation at the client's own node, and where that refuses it at the one that
    /// leads.
    async fn carry_out(&mut self, operation: &Operation, request: &Request, ids: Ids) -> Reply {
        let (described, started) = (self.described.clone(), Instant::now());
        let (leader, mut node) = (described.leader.as_ref(), self.node.clone());
        let mut rejection = match self.ask(operation, leader, &node, request, ids).await {
            Came::Reply(reply) => return reply,
            Came::Unsent(why) if why.starts_with(INVALID_TARGET) => return Reply::Broken(why),
            Came::Unsent(why) => return Reply::Fail(why),
            Came::Elsewhere(answer) => (node.name.clone(), answer),
        };
        let not_leader = |(node, answer): &(Name, Answer), why: &str| {
            Reply::Fail(format!("{NOT_LEADER}{node}: {}; {why}", answer.summary()))
        };
        let Some(leader) = leader.filter(|_| request.f != Function::ReplicaRead) else {
            return not_leader(&rejection, "a replica read is not forwarded");
        };
        let (candidates, mut tried) = (leader.candidates_of(&node.name), Vec::new());
        // After a connect timeout, another request would time out and be indeterminate.
        let retry_limit = self.cluster.surroundings.connect_limit() / 2;
        loop {
            self.changed_nothing = true;
            tried.push(node.name);
            node = match self.next(&leader.way, &candidates, &rejection.1, &tried).await {
                Ok(node) => node,
                Err(why) => return not_leader(&rejection, &why),
            };
            let attempt = candidates.attempt(&node.name);
            let came = self.ask(operation, Some(leader), &node, request, ids).await;
            attempt.finish(match came {
                Came::Reply(Reply::Ok(_) | Reply::Mismatch) => Some(Rank::Leader),
                Came::Elsewhere(_) => Some(Rank::Follower),
                Came::Reply(_) | Came::Unsent(_) => None,
            });
            let has_alternative =
                !matches!(leader.way, Way::Named(_)) && !tried.contains(&node.name);
            match came {
                Came::Reply(reply) => return reply,
                Came::Elsewhere(answer) => rejection = (node.name.clone(), answer),
                Came::Unsent(_) if has_alternative && started.elapsed() < retry_limit => {}
                Came::Unsent(why) => return Reply::Fail(why),
            }
        }
    }

    /// Carries out an operation at one node.
    async fn ask(
        &mut self,
        operation: &Operation,
        leader: Option<&Leader>,
        node: &Node,
        request: &Request,
        ids: Ids,
    ) -> Came {
        let nil = Value::Nil;
        let (expected, new) = request.value.as_pair().unwrap_or((&nil, &nil));
        let address = match *node == self.node {
            true => self.address.clone(),
            false => Name::from(address_of(node, self.described.port)),
        };
        let arguments = Arguments {
            node,
            address: address.as_str(),
            key: &request.key,
            value: &request.value,
            expected,
            new,
            taken: &[],
            ids,
        };
        let failed = |before: &str, unknown| match unknown {
            Unknown::Elsewhere(answer) => Came::Elsewhere(answer),
            Unknown::Failed(text) if text.starts_with(INVALID_TARGET) => Came::Unsent(text),
            Unknown::Failed(text) => Came::Reply(Reply::Fail(format!("{before}: {text}"))),
        };
        let has_registers = Arc::ptr_eq(&self.of_type, &self.described.registers);
        if let Some(first_use) = self.described.first_use.as_ref().filter(|_| has_registers) {
            self.changed_nothing = true;
            // Its rejection does not mean that the node rejects replica reads.
            let leader = leader.filter(|_| request.f != Function::ReplicaRead);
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
            match operation
                .call
                .exchange(&self.pool, &Arguments { taken: &taken, ..arguments })
                .await
            {
                Ok(answer)
                    if leader.is_some_and(|leader| leader.is_refusal(&answer))
                        && !operation.is_from_replica(&answer) =>
                {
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
                Err(silence) if silence.unsent => return Came::Unsent(silence.text),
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
        let opened = session.open(&self.pool, &self.node, &self.address).await?;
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

    /// The node to try after those that `refused` or were unreachable. `answer` is the latest rejection.
    ///
    /// # Errors
    /// No node is left.
    async fn next(
        &self,
        way: &Way,
        candidates: &Candidates,
        answer: &Answer,
        refused: &[Name],
    ) -> Result<Node, String> {
        let own = &self.node.name;
        let untried = in_reach(&self.cluster, own).filter(|node| !refused.contains(&node.name));
        let best = untried.min_by_key(|node| candidates.rank(&node.name));
        if refused.len() >= NODES_MAX.max(self.cluster.nodes.len()) {
            return Err(format!("{} other nodes responded likewise", refused.len() - 1));
        }
        let next = match way {
            Way::Named(place) => {
                let leader = place.find(answer)?;
                let mut nodes = self.cluster.nodes.iter();
                match (nodes.find(|node| leader == node.index), leader.as_str()) {
                    (Some(node), _) => node.clone(),
                    (None, Some(text)) => named(text, &self.cluster, self.described.port).await?,
                    (None, None) => {
                        return Err(format!("{leader} is neither an address nor a node's index"));
                    }
                }
            }
            Way::All => best.ok_or("no other reachable node accepts it")?.clone(),
            Way::Primary => match best.filter(|it| candidates.rank(&it.name) == Rank::Leader) {
                Some(known) => known.clone(),
                None => self.find_primary(candidates, refused).await?,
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
    async fn find_primary(
        &self,
        candidates: &Candidates,
        refused: &[Name],
    ) -> Result<Node, String> {
        let mut reached = self.cluster.clone();
        reached.nodes = in_reach(&self.cluster, &self.node.name).cloned().collect();
        reached.nodes.push(self.node.clone());
        let primary =
            self.described.primary.as_ref().ok_or_else(|| self.described.lacks("primary"))?;
        let doubt = |name: &Name| {
            Some(candidates.rank(name))
                .filter(|rank| *rank > Rank::Follower || refused.contains(name))
        };
        let name = primary.first_reported(&self.pool, &reached, self.described.port, doubt).await?;
        let found = self.cluster.nodes.iter().find(|node| node.name == name);
        found.cloned().ok_or_else(|| "there is no leader".to_string())
    }
}

/// Whether two values are the same to a database, which may store all of them as text.
fn is_same(found: &Value, expected: &Value) -> bool {
    value_text(found).is_some_and(|found| Some(found) == value_text(expected))
}
