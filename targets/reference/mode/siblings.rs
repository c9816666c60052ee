//! Every node answers at once from its own copy, and what was written concurrently is kept.
//!
//! A write replaces what its node has, as if its client had read it just before; what it does not know
//! of stays beside it, and a read returns these siblings together, for the reader to merge (DeCandia and
//! others, "Dynamo", SOSP 2007, section 4.4).
//!
//! A set is kept as applications keep a shopping cart there: all of it is one value, whose siblings are
//! put together when it is read. Nothing that was added is lost, and what was removed may be back.

use std::sync::Arc;

use async_trait::async_trait;
use splitbrain_checkers::history::Function;

use super::copies::{Copies, Dots, Message, rewritten};
use super::{Mode, Starting};
use crate::driver::{Reply, Request};
use crate::reference::bug::Bug;
use crate::reference::objects::Seen;
use crate::reference::operation::{Answer, Operation, Value};
use crate::reference::replica::{MessageError, Node, Replica, decode, encode};

pub const MODE: Mode =
    Mode { name: "siblings", types: &["register", "set"], bugs: &[Bug::KeepOneSibling], start };

struct Siblings(Arc<Copies<Dots>>);

fn start(node: Node) -> Starting {
    Box::pin(async move { Ok(Arc::new(Siblings(Copies::gossip(node)?)) as Arc<dyn Replica>) })
}

impl Siblings {
    /// Writes what `value` makes of the siblings that this node has.
    fn write(&self, key: &str, value: impl FnOnce(&[Value]) -> Value) {
        self.0.change(key, |values| {
            let mut held = values.get(key).cloned().unwrap_or_default();
            let value = value(&held.values());
            held.remove(|_| true);
            held.add(&self.0.node.name, value);
            held
        });
    }
}

/// The cart that a reader makes of its siblings.
fn together(siblings: &[Value]) -> Value {
    let elements = siblings.iter().flat_map(|sibling| match sibling {
        Value::List(elements) => elements.to_vec(),
        _ => Vec::new(),
    });
    let mut elements: Vec<Value> = elements.collect();
    elements.sort();
    elements.dedup();
    Value::list(elements)
}

#[async_trait]
impl Replica for Siblings {
    async fn execute(&self, operation: Operation) -> Answer {
        match operation {
            Operation::Read { key } => Answer::Value(self.replica_read(&key)),
            Operation::Write { key, value } => {
                self.write(&key, |_| value);
                Answer::Done
            }
            Operation::Cas { .. } => {
                Answer::Unsupported("siblings does not support compare-and-set".into())
            }
        }
    }

    fn replica_read(&self, key: &str) -> Option<Value> {
        let mut siblings = self.0.get(key).values();
        match siblings.len() {
            0 | 1 => siblings.pop(),
            _ => Some(Value::list(siblings)),
        }
    }

    async fn object(&self, data_type: &str, request: &Request, _: &mut Seen) -> Reply {
        if data_type != "set" {
            return self.register(data_type, request).await;
        }
        let cart = together(&self.0.get(&request.key).values());
        match request.f {
            Function::Read | Function::ReplicaRead => return Reply::Ok(cart),
            _ if rewritten::is_for_nothing(&cart, request) => return Reply::Mismatch,
            _ => {
                self.write(&request.key, |siblings| rewritten::after(&together(siblings), request))
            }
        }
        Reply::Ok(Value::Nil)
    }

    async fn peer_message(&self, message: &[u8]) -> Result<Vec<u8>, MessageError> {
        let message: Message<Dots> = decode(message)?;
        let answer = self.0.answer(&message);
        if self.0.node.bug == Bug::KeepOneSibling {
            for key in message.values.keys().filter(|key| self.0.get(key).values().len() > 1) {
                self.write(key, |siblings| siblings[0].clone());
            }
        }
        encode(&answer)
    }
}
