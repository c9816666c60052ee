//! Every node answers at once from its own copy; the last write wins.
//!
//! "Last" is by Lamport counter, then node name (Lamport, CACM 1978), not by wall clock: on one
//! machine all wall clocks agree, so timestamps would hide the loss that skewed clocks cause
//! between machines. With logical clocks it shows: the side of a partition that writes less has
//! the lower counters, so its acknowledged writes lose against older ones of the busier side.
//!
//! A set or a counter is the value of a register, written back as a whole with each operation.

use std::sync::Arc;

use async_trait::async_trait;
use splitbrain_checkers::history::Function;

use super::copies::{Copies, Register, rewritten, value_of, write_last};
use super::{Mode, Starting};
use crate::driver::{Reply, Request};
use crate::reference::bug::Bug;
use crate::reference::objects::Seen;
use crate::reference::operation::{Answer, Operation, Value};
use crate::reference::replica::{MessageError, Node, Replica, decode, encode};

pub const MODE: Mode = Mode {
    name: "gossip-lww",
    types: &["set", "counter"],
    bugs: &[Bug::DropHint, Bug::SkipReplicationToLast],
    start,
};

struct GossipLww(Arc<Copies<Register>>);

fn start(node: Node) -> Starting {
    Box::pin(async move { Ok(Arc::new(GossipLww(Copies::gossip(node)?)) as Arc<dyn Replica>) })
}

impl GossipLww {
    /// Writes what `value` makes of what this node has.
    fn write(&self, key: &str, value: impl FnOnce(Option<Value>) -> Value) {
        self.0.change(key, |values| {
            let value = value(values.get(key).cloned().and_then(value_of));
            write_last(values.values(), &self.0.node.name, value)
        });
    }
}

#[async_trait]
impl Replica for GossipLww {
    async fn execute(&self, operation: Operation) -> Answer {
        match operation {
            Operation::Read { key } => Answer::Value(self.replica_read(&key)),
            Operation::Write { key, value } => {
                self.write(&key, |_| value);
                Answer::Done
            }
            Operation::Cas { .. } => {
                Answer::Unsupported("gossip-lww does not support compare-and-set".into())
            }
        }
    }

    fn replica_read(&self, key: &str) -> Option<Value> {
        value_of(self.0.get(key))
    }

    async fn object(&self, data_type: &str, request: &Request, _: &mut Seen) -> Reply {
        let or_empty = |held: Option<Value>| held.unwrap_or_else(|| rewritten::empty(data_type));
        let held = or_empty(self.replica_read(&request.key));
        match request.f {
            Function::Read | Function::ReplicaRead => return Reply::Ok(held),
            _ if rewritten::is_for_nothing(&held, request) => return Reply::Mismatch,
            _ => self.write(&request.key, |held| rewritten::after(&or_empty(held), request)),
        }
        Reply::Ok(Value::Nil)
    }

    async fn peer_message(&self, message: &[u8]) -> Result<Vec<u8>, MessageError> {
        encode(&self.0.answer(&decode(message)?))
    }
}
