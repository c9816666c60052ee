//! Every node answers at once from its own copy, and copies are merged so that nothing is lost: data
//! types that are free of conflicts (Shapiro, Preguica, Baquero and Zawirski, SSS 2011).
//!
//! A counter is what each node has added and taken away (PN-counter). A set takes away what a remove had
//! seen, so that an element which is added meanwhile stays (OR-set). A register has no such merge: the
//! last write wins, as in [`super::gossip_lww`]. Values are sent as a whole, not what changed alone.

use std::collections::BTreeMap;
use std::sync::Arc;

use async_trait::async_trait;
use serde::{Deserialize, Serialize};
use splitbrain_checkers::history::Function;

use super::copies::{Copies, Dots, Merge, Message, Register, Wanted, value_of, write_last};
use super::{Mode, Starting};
use crate::driver::{Reply, Request};
use crate::reference::bug::Bug;
use crate::reference::objects::Seen;
use crate::reference::operation::{Answer, Operation, Value};
use crate::reference::replica::{MessageError, Node, Replica, decode, encode};

pub const MODE: Mode = Mode {
    name: "crdt",
    types: &["set", "counter"],
    bugs: &[Bug::GreaterCountWins, Bug::ResurrectOnRejoin],
    start,
};

/// What a key holds: of the three, clients use one.
#[derive(Debug, Default, Clone, Serialize, Deserialize)]
struct Object {
    register: Register,
    set: Dots,
    /// What each node has added and taken away.
    counter: BTreeMap<String, (i64, i64)>,
}

impl Merge for Object {
    fn merge(&mut self, other: &Object) -> bool {
        let mut is_news = self.register.merge(&other.register) | self.set.merge(&other.set);
        for (node, theirs) in &other.counter {
            let own = self.counter.entry(node.clone()).or_default();
            let merged = (own.0.max(theirs.0), own.1.max(theirs.1));
            is_news |= merged != *own;
            *own = merged;
        }
        is_news
    }
}

impl Object {
    fn read(&self, data_type: &str) -> Value {
        match data_type {
            "set" => Value::list(self.set.values()),
            _ => Value::Int(self.counter.values().map(|(added, taken)| added - taken).sum()),
        }
    }
}

struct Crdt(Arc<Copies<Object>>);

fn start(node: Node) -> Starting {
    Box::pin(async move { Ok(Arc::new(Crdt(Copies::gossip(node)?)) as Arc<dyn Replica>) })
}

impl Crdt {
    /// Changes what this node has of a key.
    fn change(&self, key: &str, change: impl FnOnce(&mut Object)) {
        self.0.change(key, |values| {
            let mut object = values.get(key).cloned().unwrap_or_default();
            change(&mut object);
            object
        });
    }

    /// Whoever does not see an element cannot remove it.
    fn update(&self, request: &Request) -> Reply {
        let node = &self.0.node;
        let is_remove = request.f.as_str() == "remove";
        if is_remove && !self.0.get(&request.key).set.values().contains(&request.value) {
            return Reply::Mismatch;
        }
        self.change(&request.key, |object| match is_remove {
            true => object.set.remove(|held| *held == request.value),
            false => object.set.add(&node.name, request.value.clone()),
        });
        Reply::Ok(Value::Nil)
    }

    fn count(&self, request: &Request) -> Reply {
        let node = &self.0.node;
        let Value::Int(amount) = request.value else {
            return Reply::Broken(format!("{} is not a number", request.value));
        };
        let place = if node.bug == Bug::GreaterCountWins { "all" } else { &node.name };
        self.change(&request.key, |object| {
            let (added, taken) = object.counter.entry(place.to_owned()).or_default();
            *added += amount.max(0);
            *taken -= amount.min(0);
        });
        Reply::Ok(Value::Nil)
    }

    /// The bug resurrect-on-rejoin: what another node has when it is reached again, and this one has
    /// not, counts as new.
    fn take_for_new(&self, message: &Message<Object>) {
        for (key, theirs) in &message.values {
            let own = self.0.get(key).set.values();
            for element in theirs.set.values().into_iter().filter(|held| !own.contains(held)) {
                self.change(key, |object| object.set.add(&self.0.node.name, element));
            }
        }
    }
}

#[async_trait]
impl Replica for Crdt {
    async fn execute(&self, operation: Operation) -> Answer {
        match operation {
            Operation::Read { key } => Answer::Value(self.replica_read(&key)),
            Operation::Write { key, value } => {
                self.0.change(&key, |values| {
                    let registers = values.values().map(|object| &object.register);
                    let register = write_last(registers, &self.0.node.name, value);
                    Object { register, ..Object::default() }
                });
                Answer::Done
            }
            Operation::Cas { .. } => {
                Answer::Unsupported("crdt does not support compare-and-set".into())
            }
        }
    }

    fn replica_read(&self, key: &str) -> Option<Value> {
        value_of(self.0.get(key).register)
    }

    async fn object(&self, data_type: &str, request: &Request, _: &mut Seen) -> Reply {
        match (data_type, &request.f) {
            (_, Function::Read | Function::ReplicaRead) => {
                Reply::Ok(self.0.get(&request.key).read(data_type))
            }
            ("set", _) => self.update(request),
            _ => self.count(request),
        }
    }

    async fn peer_message(&self, message: &[u8]) -> Result<Vec<u8>, MessageError> {
        let message: Message<Object> = decode(message)?;
        if self.0.node.bug == Bug::ResurrectOnRejoin && matches!(message.wanted, Wanted::All(_)) {
            self.take_for_new(&message);
        }
        encode(&self.0.answer(&message))
    }
}
