//! Every node answers at once from its own copy, and nobody sees an answer without its question.
//!
//! A client brings along what it has seen. A write depends on that, and the other nodes take it when
//! they have what it depends on (Lloyd, Freedman, Kaminsky and Andersen, "Don't settle for eventual",
//! SOSP 2011). There dependencies are a list of versions, here a version vector; there are no
//! transactions that only read, and of concurrent writes the last one wins.

use std::sync::Arc;

use async_trait::async_trait;
use splitbrain_checkers::history::Function;

use super::writes::{Writes, see};
use super::{Mode, Starting};
use crate::driver::{Reply, Request};
use crate::reference::bug::Bug;
use crate::reference::objects::Seen;
use crate::reference::operation::{Answer, Operation, Value};
use crate::reference::replica::{MessageError, Node, Replica, decode, encode};

pub const MODE: Mode =
    Mode { name: "causal", types: &["register"], bugs: &[Bug::IgnoreDependencies], start };

struct Causal(Arc<Writes>);

fn start(node: Node) -> Starting {
    Box::pin(async move {
        let writes = Arc::new(Writes::open(node)?);
        writes.send(|writes| writes);
        Ok(Arc::new(Causal(writes)) as Arc<dyn Replica>)
    })
}

impl Causal {
    async fn carry_out(&self, operation: Operation, seen: &mut Seen) -> Answer {
        if !self.0.catches_up(seen).await {
            return operation.not_done("this node is behind the client's session");
        }
        match operation {
            Operation::Read { key } => {
                let found = self.0.get(&key);
                found.iter().for_each(|written| see(seen, &written.seen_with()));
                Answer::Value(found.map(|written| written.value))
            }
            Operation::Write { key, value } => {
                let is_ignored = self.0.node.bug == Bug::IgnoreDependencies;
                let after = if is_ignored { Seen::new() } else { seen.clone() };
                see(seen, &self.0.write(&key, value, after).seen_with());
                Answer::Done
            }
            Operation::Cas { .. } => {
                Answer::Unsupported("causal does not support compare-and-set".into())
            }
        }
    }
}

#[async_trait]
impl Replica for Causal {
    async fn execute(&self, operation: Operation) -> Answer {
        self.carry_out(operation, &mut Seen::new()).await
    }

    fn replica_read(&self, key: &str) -> Option<Value> {
        self.0.get(key).map(|written| written.value)
    }

    async fn object(&self, data_type: &str, request: &Request, seen: &mut Seen) -> Reply {
        match Operation::of(request) {
            Some(operation) if request.f != Function::Cas => {
                self.carry_out(operation, seen).await.into()
            }
            _ => self.register(data_type, request).await,
        }
    }

    async fn peer_message(&self, message: &[u8]) -> Result<Vec<u8>, MessageError> {
        self.0.take(decode(message)?);
        encode(&self.0.seen())
    }
}
