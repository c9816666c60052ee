//! Queues as applications have them in a table: whoever takes an item out skips those that others are about to
//! take. Items are in the order of their numbers, which Galera's nodes give independently of each other.

use async_trait::async_trait;
use mysql_async::prelude::Queryable;
use mysql_async::{Conn, Error};
use splitbrain_checkers::history::{Name, Value};

use super::MysqlClient;
use super::outcome::{is_conflict, of_a_write};
use super::transactions::prepare;
use crate::driver::{Client, Reply, Request};
use crate::text::{text_value, unsendable, value_text};

pub const TABLE: &str = "splitbrain_queue";
/// Its index keeps who looks for an item of one queue from locking those of others.
pub const CREATE: &str = "CREATE TABLE IF NOT EXISTS splitbrain_queue (number BIGINT AUTO_INCREMENT PRIMARY KEY, \
                          name VARBINARY(255) NOT NULL, item VARBINARY(16000) NOT NULL, KEY (name, number))";
const ENQUEUE: &str = "INSERT INTO splitbrain_queue (name, item) VALUES (?, ?)";
const FIRST: &str = "SELECT number, item FROM splitbrain_queue WHERE name = ? ORDER BY number LIMIT 1 \
                     FOR UPDATE SKIP LOCKED";
const REMOVE: &str = "DELETE FROM splitbrain_queue WHERE number = ?";
const DELETE: &str = "DELETE FROM splitbrain_queue WHERE name = ?";

/// A client whose operations are those of queues.
pub struct QueueClient(pub MysqlClient);

#[async_trait]
impl Client for QueueClient {
    async fn request(&mut self, request: &Request) -> Reply {
        let name = &*request.key;
        let connection = match self.0.writable().await {
            Ok(connection) => connection,
            Err(why) => return Reply::Fail(why),
        };
        let answer = match (request.f.as_str(), value_text(&request.value)) {
            ("enqueue", Some(item)) => {
                connection.exec_drop(ENQUEUE, (name, item)).await.map(|()| Value::Nil)
            }
            ("enqueue", None) => return unsendable("mysql", &request.value),
            ("dequeue", _) => dequeue(connection, name).await,
            (f, _) => return Reply::Fail(format!("a mysql queue does not support `{f}`")),
        };
        let error = match answer {
            Ok(value) => return Reply::Ok(value),
            Err(error) => error,
        };
        // Not every error ends the transaction. The next enqueue would join it and never be committed.
        if !is_conflict(&error) || connection.query_drop("ROLLBACK").await.is_err() {
            (self.0.own, self.0.writable) = (None, None);
        }
        if is_conflict(&error) { Reply::Mismatch } else { of_a_write(&error) }
    }

    async fn delete(&mut self, key: &Name) -> Result<(), String> {
        self.0
            .writable()
            .await?
            .exec_drop(DELETE, (&**key,))
            .await
            .map_err(|error| error.to_string())
    }
}

async fn dequeue(connection: &mut Conn, name: &str) -> Result<Value, Error> {
    prepare(connection, &[FIRST, REMOVE]).await?;
    connection.query_drop("BEGIN").await?;
    let first: Option<(u64, Vec<u8>)> = connection.exec_first(FIRST, (name,)).await?;
    if let Some((number, _)) = &first {
        connection.exec_drop(REMOVE, (number,)).await?;
    }
    connection.query_drop("COMMIT").await?;
    let item = first.map(|(_, item)| text_value(&String::from_utf8_lossy(&item)));
    Ok(item.unwrap_or(Value::Nil))
}
