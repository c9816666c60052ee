//! A client: sends the RPCs of an operation through its node's bridge.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};

use async_trait::async_trait;
use serde_json::{Value as Json, json};
use splitbrain_checkers::history::{Name, Value};
use tokio::io::BufReader;
use tokio::net::TcpStream;

use super::rpc::{self, Workload};
use super::wire::{self, Call, Response};
use super::{CLIENT_PORT, lock};
use crate::driver::{Client, MessageCounts, Node, Reply, Request};

/// Keys that are not of the form `k17` are numbered from here. The numbers fit into 32 bits.
const OTHER_KEYS: i64 = 1_000_000_000;
/// A client lists the committed offsets after one commit in this many.
const COMMITS_PER_LIST: u64 = 4;

/// Serial numbers are never reused, so a late response cannot reach another client. 0 is the bridge's.
static NEXT_CLIENT: AtomicU64 = AtomicU64::new(1);

/// The state that all clients of a run share.
pub struct Shared {
    pub workload: Workload,
    other_keys: Mutex<BTreeMap<Name, i64>>,
    /// The highest offset of each key that any client has tried to commit.
    committed: Mutex<BTreeMap<String, i64>>,
    /// The latest counts of each bridge process.
    messages: Mutex<BTreeMap<u64, MessageCounts>>,
}

impl Shared {
    pub fn new(workload: Workload) -> Shared {
        let (other_keys, committed, messages) = Default::default();
        Shared { workload, other_keys, committed, messages }
    }

    pub fn messages(&self) -> MessageCounts {
        let mut total = MessageCounts::default();
        for counts in lock(&self.messages).values() {
            total.between_nodes += counts.between_nodes;
            total.with_services += counts.with_services;
        }
        total
    }

    /// Programs expect integer keys.
    fn number(&self, key: &Name) -> i64 {
        key.strip_prefix('k').and_then(|digits| digits.parse().ok()).unwrap_or_else(|| {
            let mut others = lock(&self.other_keys);
            let next = OTHER_KEYS + others.len() as i64;
            *others.entry(key.clone()).or_insert(next)
        })
    }
}

pub struct NodeClient {
    shared: Arc<Shared>,
    stream: BufReader<TcpStream>,
    serial: u64,
    commits: u64,
}

impl NodeClient {
    pub async fn connect(shared: Arc<Shared>, node: &Node) -> Result<NodeClient, String> {
        let address = node.address(CLIENT_PORT);
        let failed = |error| format!("cannot connect to {address}: {error}");
        let stream = TcpStream::connect(address).await.map_err(failed)?;
        stream.set_nodelay(true).map_err(failed)?;
        let serial = NEXT_CLIENT.fetch_add(1, Ordering::Relaxed);
        Ok(NodeClient { shared, stream: BufReader::new(stream), serial, commits: 0 })
    }

    /// Returns the program's output.
    pub async fn call(&mut self, call: &Call) -> Result<String, String> {
        let exchange = async {
            wire::write(&mut self.stream, call).await?;
            wire::read::<Response>(&mut self.stream).await
        };
        let response = exchange.await.map_err(|error| error.to_string())?;
        let mut latest = lock(&self.shared.messages);
        let known = latest.entry(response.bridge).or_default();
        // Responses on different connections can overtake each other.
        known.between_nodes = known.between_nodes.max(response.messages.between_nodes);
        known.with_services = known.with_services.max(response.messages.with_services);
        Ok(response.output)
    }

    /// Sends an RPC. If `interpret` rejects the response, it is quoted in the node's log, which fails the run.
    async fn rpc(
        &mut self,
        body: Json,
        interpret: impl FnOnce(&Json) -> Result<Reply, String>,
    ) -> Reply {
        let output = match self.call(&Call::Rpc { client: self.serial, body }).await {
            Ok(output) => output,
            Err(error) => return Reply::Info(error),
        };
        let body = rpc::body_of(&output);
        match interpret(&body) {
            Ok(reply) => reply,
            Err(reason) => {
                let error = format!("invalid response: {reason}");
                let logged = self.call(&Call::Reject { output: body.to_string(), reason }).await;
                Reply::Info(
                    logged.map_or_else(|lost| format!("{error} ({lost})"), |_| error.clone()),
                )
            }
        }
    }

    /// Commits a polled offset as a consumer does. A listed offset may lag, but a consumer that resumed
    /// from one beyond all commits would skip messages.
    async fn commit(&mut self, key: String, offset: i64) -> Reply {
        let shared = Arc::clone(&self.shared);
        let raise = |highest: &mut i64| *highest = offset.max(*highest);
        lock(&shared.committed).entry(key.clone()).and_modify(raise).or_insert(offset);
        let commit = json!({ "type": "commit_offsets", "offsets": { key.as_str(): offset } });
        let done = |rpc, response: &Json| {
            Ok(rpc::error(rpc, response)?.map_or(Reply::Ok(Value::Nil), |(_, reply)| reply))
        };
        let reply = self.rpc(commit, |response| done("commit_offsets", response)).await;
        let is_due = self.commits.is_multiple_of(COMMITS_PER_LIST);
        self.commits += 1;
        if !is_due || !matches!(reply, Reply::Ok(_)) {
            return reply;
        }
        let list = json!({ "type": "list_committed_offsets", "keys": [key] });
        self.rpc(list, |response| {
            let reply = done("list_committed_offsets", response)?;
            if !matches!(reply, Reply::Ok(_)) {
                return Ok(reply);
            }
            let highest = lock(&shared.committed)[&key];
            match rpc::committed_offset(response, &key)? {
                // A program may store the next offset to read.
                Some(listed) if listed > highest.saturating_add(1) => {
                    Err(format!("no client committed an offset above {highest} for key {key}"))
                }
                _ => Ok(reply),
            }
        })
        .await
    }
}

#[async_trait]
impl Client for NodeClient {
    async fn request(&mut self, request: &Request) -> Reply {
        let workload = self.shared.workload;
        let Some(body) = workload.body(request, |key| self.shared.number(key)) else {
            let name = workload.name();
            return Reply::Broken(format!("the workload `{name}` has no `{}`", request.f));
        };
        let reply =
            self.rpc(body.clone(), |response| workload.reply(request, &body, response)).await;
        let last = match (&reply, request.f.as_str()) {
            (Reply::Ok(polled), "poll") => rpc::members(polled).last().and_then(Value::as_pair),
            _ => None,
        };
        let Some((&Value::Int(offset), _)) = last else { return reply };
        let key = self.shared.number(&request.key).to_string();
        match self.commit(key, offset).await {
            Reply::Ok(_) => reply,
            failure => failure,
        }
    }
}
