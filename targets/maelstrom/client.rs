//! A client: sends the RPCs of an operation through its node's bridge.

use std::collections::{BTreeMap, VecDeque};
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
/// A client's polls name from one to this many keys, in turn.
const MOST_KEYS: usize = 3;

/// An offset for each key.
type Offsets = BTreeMap<String, i64>;

/// Serial numbers are never reused, so a late response cannot reach another client. 0 is the bridge's.
static NEXT_CLIENT: AtomicU64 = AtomicU64::new(1);

/// The state that all clients of a run share.
pub struct Shared {
    pub workload: Workload,
    other_keys: Mutex<BTreeMap<Name, i64>>,
    /// The highest offset of each key that any client has tried to commit.
    committed: Mutex<Offsets>,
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
        key_number(key).unwrap_or_else(|| {
            let mut others = lock(&self.other_keys);
            let next = OTHER_KEYS + others.len() as i64;
            *others.entry(key.clone()).or_insert(next)
        })
    }
}

/// 17 for the key `k17`.
pub fn key_number(key: &str) -> Option<i64> {
    key.strip_prefix('k')?.parse().ok()
}

pub struct NodeClient {
    shared: Arc<Shared>,
    stream: BufReader<TcpStream>,
    serial: u64,
    commits: u64,
    polls: usize,
    /// The keys of the latest polls with their start offsets, the newest first.
    polled: VecDeque<(String, Json)>,
}

impl NodeClient {
    pub async fn connect(shared: Arc<Shared>, node: &Node) -> Result<NodeClient, String> {
        let address = node.address(CLIENT_PORT);
        let failed = |error| format!("cannot connect to {address}: {error}");
        let stream = TcpStream::connect(address).await.map_err(failed)?;
        stream.set_nodelay(true).map_err(failed)?;
        let serial = NEXT_CLIENT.fetch_add(1, Ordering::Relaxed);
        let (stream, polled) = (BufReader::new(stream), VecDeque::new());
        Ok(NodeClient { shared, stream, serial, commits: 0, polls: 0, polled })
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

    /// Polls the key of `body` together with keys that this client polled before, and commits the offsets
    /// of all. Only the requested key is recorded. Every key takes that role in turn, so a program that mixes
    /// up the keys of a poll violates `log`.
    async fn poll(&mut self, request: &Request, body: &Json) -> Reply {
        let key = self.shared.number(&request.key).to_string();
        self.polled.retain(|(other, _)| *other != key);
        self.polled.truncate(MOST_KEYS - 1);
        self.polled.push_front((key.clone(), body["offsets"][&key].clone()));
        self.polls += 1;
        let (mut reply, mut offsets) =
            self.poll_keys(request, body, 1 + self.polls % MOST_KEYS).await;
        // A program may limit the size of a response, but an empty result means the end of the log.
        if !offsets.is_empty() && !offsets.contains_key(&key) {
            (reply, offsets) = self.poll_keys(request, body, 1).await;
        }
        if offsets.is_empty() {
            return reply;
        }
        match self.commit(offsets).await {
            Reply::Ok(_) => reply,
            failure => failure,
        }
    }

    /// Polls the `count` latest keys. Also returns the last offset of each key that has messages.
    async fn poll_keys(
        &mut self,
        request: &Request,
        body: &Json,
        count: usize,
    ) -> (Reply, Offsets) {
        let from: BTreeMap<String, Json> = self.polled.iter().take(count).cloned().collect();
        let mut offsets = Offsets::new();
        let interpret = |response: &Json| {
            let reply = Workload::Kafka.reply(request, body, response)?;
            if matches!(reply, Reply::Ok(_)) {
                offsets = last_offsets(response, from.keys())?;
            }
            Ok(reply)
        };
        let reply = self.rpc(json!({ "type": "poll", "offsets": from }), interpret).await;
        (reply, offsets)
    }

    /// Commits polled offsets as a consumer does. A listed offset may lag, but a consumer that resumed
    /// from one beyond all commits would skip messages.
    async fn commit(&mut self, offsets: Offsets) -> Reply {
        let shared = Arc::clone(&self.shared);
        for (key, &offset) in &offsets {
            let raise = |highest: &mut i64| *highest = offset.max(*highest);
            lock(&shared.committed).entry(key.clone()).and_modify(raise).or_insert(offset);
        }
        let commit = json!({ "type": "commit_offsets", "offsets": offsets });
        let done = |rpc, response: &Json| {
            Ok(rpc::error(rpc, response)?.map_or(Reply::Ok(Value::Nil), |(_, reply)| reply))
        };
        let reply = self.rpc(commit, |response| done("commit_offsets", response)).await;
        let is_due = self.commits.is_multiple_of(COMMITS_PER_LIST);
        self.commits += 1;
        if !is_due || !matches!(reply, Reply::Ok(_)) {
            return reply;
        }
        let keys: Vec<&String> = offsets.keys().collect();
        self.rpc(json!({ "type": "list_committed_offsets", "keys": keys }), |response| {
            let reply = done("list_committed_offsets", response)?;
            if !matches!(reply, Reply::Ok(_)) {
                return Ok(reply);
            }
            for key in offsets.keys() {
                let highest = lock(&shared.committed)[key];
                // A program may store the next offset to read.
                if rpc::committed_offset(response, key)? > Some(highest.saturating_add(1)) {
                    return Err(format!(
                        "no client committed an offset above {highest} for key {key}"
                    ));
                }
            }
            Ok(reply)
        })
        .await
    }
}

/// The last offset of each of these keys that has messages in a `poll_ok`.
fn last_offsets<'k>(
    response: &Json,
    keys: impl Iterator<Item = &'k String>,
) -> Result<Offsets, String> {
    let mut offsets = Offsets::new();
    for key in keys {
        let messages = rpc::polled(response, key)?;
        if let Some((&Value::Int(offset), _)) =
            rpc::members(&messages).last().and_then(Value::as_pair)
        {
            offsets.insert(key.clone(), offset);
        }
    }
    Ok(offsets)
}

#[async_trait]
impl Client for NodeClient {
    async fn request(&mut self, request: &Request) -> Reply {
        let workload = self.shared.workload;
        let Some(body) = workload.body(request, |key| self.shared.number(key)) else {
            let name = workload.name();
            return Reply::Broken(format!("the workload `{name}` has no `{}`", request.f));
        };
        if request.f.as_str() == "poll" {
            return self.poll(request, &body).await;
        }
        self.rpc(body.clone(), |response| workload.reply(request, &body, response)).await
    }
}
