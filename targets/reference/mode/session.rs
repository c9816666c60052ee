//! Reads at any replica that is new enough for the client.
//!
//! A node takes its clients' writes at once. Reads go to a replica that is chosen at random, as behind a
//! load balancer, and the client brings along which writes it has seen: a replica that lacks one is
//! passed over. So everybody reads what he wrote, and nothing older than what he read (Terry and others,
//! "Session guarantees for weakly consistent replicated data", PDIS 1994: read your writes and monotonic
//! reads; that writes are ordered, too, is [`super::causal`]).
//!
//! With the answer comes what the client's own node lacks, so that it can always answer alone.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use async_trait::async_trait;
use rand::SeedableRng;
use rand::seq::IndexedRandom;
use rand_chacha::ChaCha8Rng;
use serde::{Deserialize, Serialize};

use super::writes::{Writes, Written, see};
use super::{Mode, Starting};
use crate::driver::{Reply, Request};
use crate::reference::bug::Bug;
use crate::reference::objects::Seen;
use crate::reference::operation::{Answer, Operation, Value};
use crate::reference::replica::{MessageError, Node, Replica, decode, encode};
use crate::reference::suspicion::Suspicions;

pub const MODE: Mode =
    Mode { name: "session", types: &["register"], bugs: &[Bug::ForgetSession], start };

/// How long another replica may take to answer a read.
const PATIENCE: Duration = Duration::from_millis(200);
/// One that did not is left alone for so long.
const PAUSE: Duration = Duration::from_secs(1);

#[derive(Debug, Serialize, Deserialize)]
enum Message {
    Take(Vec<Written>),
    Read {
        key: String,
        /// By the client.
        seen: Seen,
        /// What its own node has.
        has: Seen,
    },
}

/// What a replica answers a read with.
#[derive(Debug, Serialize, Deserialize)]
struct Found {
    held: Option<Written>,
    /// What the asking node lacks.
    news: Vec<Written>,
}

struct Session {
    writes: Arc<Writes>,
    suspicions: Suspicions,
    random: Mutex<ChaCha8Rng>,
}

fn start(node: Node) -> Starting {
    Box::pin(async move {
        let random = Mutex::new(ChaCha8Rng::seed_from_u64(node.seed));
        let writes = Arc::new(Writes::open(node)?);
        writes.send(Message::Take);
        let suspicions = Suspicions::new(PAUSE);
        Ok(Arc::new(Session { writes, suspicions, random }) as Arc<dyn Replica>)
    })
}

impl Session {
    async fn carry_out(&self, operation: Operation, seen: &mut Seen) -> Answer {
        if !self.writes.catches_up(seen).await {
            return operation.not_done("this node is behind the client's session");
        }
        match operation {
            Operation::Read { key } => {
                let found = match self.read_elsewhere(&key, seen).await {
                    Some(found) => found,
                    None => self.writes.get(&key),
                };
                found.iter().for_each(|written| see(seen, &written.seen_with()));
                Answer::Value(found.map(|written| written.value))
            }
            Operation::Write { key, value } => {
                see(seen, &self.writes.write(&key, value, Seen::new()).seen_with());
                Answer::Done
            }
            Operation::Cas { .. } => {
                Answer::Unsupported("session does not support compare-and-set".into())
            }
        }
    }

    /// What a replica has that was chosen at random; `None`: this node's turn, or the other one lacks
    /// something or does not answer.
    async fn read_elsewhere(&self, key: &str, seen: &Seen) -> Option<Option<Written>> {
        let node = &self.writes.node;
        let chosen = {
            let mut random = self.random.lock().expect("no holder of the lock panics");
            node.peers.all().choose(&mut *random)?.clone()
        };
        if chosen == node.name {
            return None;
        }
        let seen = if node.bug == Bug::ForgetSession { Seen::new() } else { seen.clone() };
        let message = Message::Read { key: key.to_owned(), seen, has: self.writes.seen() };
        let asked = node.peers.call_unless_suspected(&self.suspicions, &chosen, &message, PATIENCE);
        let Found { held, news } = asked.await.ok().flatten()?;
        self.writes.take(news);
        Some(held)
    }
}

#[async_trait]
impl Replica for Session {
    async fn execute(&self, operation: Operation) -> Answer {
        self.carry_out(operation, &mut Seen::new()).await
    }

    fn replica_read(&self, key: &str) -> Option<Value> {
        self.writes.get(key).map(|written| written.value)
    }

    async fn object(&self, data_type: &str, request: &Request, seen: &mut Seen) -> Reply {
        match Operation::of(request) {
            Some(operation) => self.carry_out(operation, seen).await.into(),
            None => self.register(data_type, request).await,
        }
    }

    async fn peer_message(&self, message: &[u8]) -> Result<Vec<u8>, MessageError> {
        match decode(message)? {
            Message::Take(writes) => {
                self.writes.take(writes);
                encode(&self.writes.seen())
            }
            Message::Read { key, seen, has } => encode(
                &self
                    .writes
                    .has(&seen)
                    .then(|| Found { held: self.writes.get(&key), news: self.writes.beyond(&has) }),
            ),
        }
    }
}
