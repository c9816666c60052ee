//! Dynamo style: every replica takes reads and writes; N is the number of nodes, R and W are
//! settable.
//!
//! The node that gets the request coordinates it. A write is stamped with the coordinator's clock
//! (microseconds, then the node's name), stored at the coordinator, sent once to all others, and
//! acknowledged when W replicas have it, the coordinator included. A read asks R replicas in a
//! random order, the coordinator not preferred, and takes the newest stamp; one that is slow or
//! fails is made up for by the next; one that failed is left alone for a moment. There is no
//! read repair and no anti-entropy, so a write that reached one replica only (reported as
//! indeterminate) is seen by some reads and not by others for good, whatever R + W is (DeCandia
//! et al., SOSP 2007, sections 4.5 to 4.7, have both and hinted hand-off on top).

use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use async_trait::async_trait;
use rand::SeedableRng;
use rand::seq::SliceRandom;
use rand_chacha::ChaCha8Rng;
use tokio::task::JoinSet;
use tokio::time::{Instant, timeout};

use super::copies::{Copies, Message, Register, Stamped, Values, latest, value_of};
use super::{Mode, Starting};
use crate::reference::StartError;
use crate::reference::operation::{Answer, Operation, Value};
use crate::reference::peers::{CallError, OPERATION_LIMIT};
use crate::reference::replica::{MessageError, Node, Replica, decode, encode};
use crate::reference::suspicion::Suspicions;

pub const MODE: Mode = Mode { name: "quorum", types: &[], bugs: &[], start };

/// A replica that did not answer is left alone for so long. Failure detectors of real stores take
/// seconds too, and not all nodes take another back at once: meanwhile writes reach some replicas
/// only.
const PAUSE: Duration = Duration::from_secs(2);
/// A read that has waited so long for a replica asks one more.
const PATIENCE: Duration = Duration::from_millis(60);

struct Quorum {
    node: Node,
    suspicions: Arc<Suspicions>,
    copies: Copies<Register>,
    /// The last stamp that this coordinator has given, in microseconds.
    clock: AtomicU64,
    random: Mutex<ChaCha8Rng>,
}

fn start(node: Node) -> Starting {
    Box::pin(async move {
        let count = node.peers.all().len();
        for (name, quorum) in [("read", node.read_quorum), ("write", node.write_quorum)] {
            if !(1..=count).contains(&quorum) {
                return Err(StartError::Quorum { name, quorum, count });
            }
        }
        let copies = Copies::open(node.clone())?;
        let random = Mutex::new(ChaCha8Rng::seed_from_u64(node.seed));
        let suspicions = Arc::new(Suspicions::new(PAUSE));
        let clock = AtomicU64::new(copies.look(|values| latest(values.values())));
        Ok(Arc::new(Quorum { node, suspicions, copies, clock, random }) as Arc<dyn Replica>)
    })
}

impl Quorum {
    /// Later than every stamp that this coordinator has given.
    fn stamp(&self) -> (u64, String) {
        let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
        let now = now.as_micros() as u64;
        let later = |last: u64| Some(now.max(last + 1));
        let last = self.clock.fetch_update(Ordering::Relaxed, Ordering::Relaxed, later);
        (now.max(last.unwrap_or_default() + 1), self.node.name.clone())
    }

    async fn write(&self, key: &str, value: Value) -> Answer {
        let deadline = Instant::now() + OPERATION_LIMIT;
        let written = self.copies.change(key, |_| Some(Stamped { stamp: self.stamp(), value }));
        let wanted = self.node.write_quorum;
        let message = Message::store(key, written);
        let stored: Vec<Values<Register>> =
            self.node.gather(&self.suspicions, message, wanted - 1, deadline).await;
        let have = stored.len() + 1;
        if have >= wanted {
            return Answer::Done;
        }
        Answer::Indeterminate(format!("{have} of {wanted} replicas acknowledged"))
    }

    async fn read(&self, key: &str) -> Answer {
        let wanted = self.node.read_quorum;
        let mut order = self.node.peers.all().to_vec();
        order.shuffle(&mut self.random.lock().expect("no holder of the lock panics"));
        let mut order = order.into_iter();
        let mut read = QuorumRead { quorum: self, key, answers: Vec::new(), asked: JoinSet::new() };
        order.by_ref().take(wanted).for_each(|name| read.ask(name));
        let enough = async {
            while read.answers.len() < wanted {
                if read.one_more_needed().await {
                    match order.next() {
                        Some(name) => read.ask(name),
                        None if read.asked.is_empty() => break,
                        None => {}
                    }
                }
            }
        };
        // What has come by then is counted below.
        let _ = timeout(OPERATION_LIMIT, enough).await;
        if read.answers.len() < wanted {
            let have = read.answers.len();
            return Answer::Unavailable(format!("{have} of {wanted} replicas responded"));
        }
        Answer::Value(value_of(read.answers.into_iter().max().flatten()))
    }
}

/// A read that is going on.
struct QuorumRead<'a> {
    quorum: &'a Quorum,
    key: &'a str,
    answers: Vec<Register>,
    asked: JoinSet<Result<Values<Register>, CallError>>,
}

impl QuorumRead<'_> {
    fn ask(&mut self, name: String) {
        if name == self.quorum.node.name {
            self.answers.push(self.quorum.copies.get(self.key));
            return;
        }
        let peers = self.quorum.node.peers.clone();
        let suspicions = self.quorum.suspicions.clone();
        let message = Message::<Register>::load(self.key);
        self.asked.spawn(async move {
            peers.call_unless_suspected(&suspicions, &name, &message, OPERATION_LIMIT).await
        });
    }

    /// Waits for the next answer; true if it failed or takes long, so that another replica
    /// should be asked.
    async fn one_more_needed(&mut self) -> bool {
        match timeout(PATIENCE, self.asked.join_next()).await {
            Ok(Some(Ok(Ok(held)))) => {
                self.answers.extend(held.into_values());
                false
            }
            _ => true,
        }
    }
}

#[async_trait]
impl Replica for Quorum {
    async fn execute(&self, operation: Operation) -> Answer {
        match operation {
            Operation::Read { key } => self.read(&key).await,
            Operation::Write { key, value } => self.write(&key, value).await,
            Operation::Cas { .. } => {
                Answer::Unsupported("quorum does not support compare-and-set".into())
            }
        }
    }

    fn replica_read(&self, key: &str) -> Option<Value> {
        value_of(self.copies.get(key))
    }

    async fn peer_message(&self, message: &[u8]) -> Result<Vec<u8>, MessageError> {
        encode(&self.copies.answer(&decode(message)?))
    }
}
