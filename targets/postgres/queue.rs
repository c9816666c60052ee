//! Queues as applications have them in a table: whoever takes an item out skips those that others are about to
//! take. So the order is kept only as long as everybody goes on: an item whose transaction is undone comes back.

use async_trait::async_trait;
use splitbrain_checkers::history::{Name, Value};

use super::{Pools, Trouble};
use crate::driver::{Client, Reply, Request};
use crate::text::{text_value, unsendable, value_text};

pub const TABLE: &str = "splitbrain_queue";
pub const CREATE: &str = "CREATE TABLE IF NOT EXISTS splitbrain_queue \
                          (number bigserial PRIMARY KEY, key text NOT NULL, item text NOT NULL)";
const ENQUEUE: &str = "INSERT INTO splitbrain_queue (key, item) VALUES ($1, $2)";
const DEQUEUE: &str = "DELETE FROM splitbrain_queue WHERE number = \
                       (SELECT number FROM splitbrain_queue WHERE key = $1 \
                       ORDER BY number FOR UPDATE SKIP LOCKED LIMIT 1) RETURNING item";

const DELETE: &str = "DELETE FROM splitbrain_queue WHERE key = $1";

/// A client whose operations are those of queues.
pub struct QueueClient(pub Pools);

#[async_trait]
impl Client for QueueClient {
    async fn request(&mut self, request: &Request) -> Reply {
        let (key, writes) = (&*request.key, &self.0.writes);
        let answer = match (request.f.as_str(), value_text(&request.value)) {
            ("enqueue", Some(item)) => writes.ask(ENQUEUE, &[key, &item]).await,
            ("enqueue", None) => return unsendable("postgres", &request.value),
            ("dequeue", _) => writes.ask(DEQUEUE, &[key]).await,
            (f, _) => return Reply::Fail(format!("a postgres queue does not support `{f}`")),
        };
        match answer {
            Ok(items) => Reply::Ok(items.first().map_or(Value::Nil, |item| text_value(item))),
            // Others took what it had in view: it may ask again.
            Err(Trouble::Conflict(_)) => Reply::Mismatch,
            Err(trouble) => trouble.of_a_write(),
        }
    }

    async fn delete(&mut self, key: &Name) -> Result<(), String> {
        self.0.delete(DELETE, key).await
    }
}
