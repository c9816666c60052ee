//! Sets, counters and names by Cassandra's own means: a collection, a counter column, and rows that are inserted
//! if they are not there.

use std::sync::Arc;

use async_trait::async_trait;
use scylla::statement::Consistency;
use scylla::value::{Counter, CqlValue, Row};
use splitbrain_checkers::history::{Function, Name, Value};

use super::session::{Levels, Open, Session};
use super::{outcome, transact};
use crate::driver::{Client, Reply, Request};
use crate::text::{text_value, unsendable, value_text};

/// The data types that are driven so.
pub const TYPES: &[&str] = &["set", "counter", "names"];

/// Their tables, in the order of [`TYPES`]. Made when somebody first needs them.
pub const TABLES: [(&str, &str); 3] = [
    ("sets", "key text PRIMARY KEY, elements set<text>"),
    ("counters", "key text PRIMARY KEY, sum counter"),
    ("names", "key text, name text, PRIMARY KEY (key, name)"),
];

/// A client whose objects are of one of [`TYPES`].
pub struct Collections {
    pub session: Arc<Session>,
    pub levels: Levels,
    pub data_type: String,
    pub has_sent: bool,
}

/// What is sent, with the key behind or before the value.
fn statement(data_type: &str, f: &str) -> Option<&'static str> {
    Some(match (data_type, f) {
        ("set", "add") => "UPDATE splitbrain.sets SET elements = elements + ? WHERE key = ?",
        ("set", "remove") => "UPDATE splitbrain.sets SET elements = elements - ? WHERE key = ?",
        ("set", "read" | "replica-read") => "SELECT elements FROM splitbrain.sets WHERE key = ?",
        ("counter", "add") => "UPDATE splitbrain.counters SET sum = sum + ? WHERE key = ?",
        ("counter", "read" | "replica-read") => "SELECT sum FROM splitbrain.counters WHERE key = ?",
        ("names", "claim") => {
            "INSERT INTO splitbrain.names (name, key) VALUES (?, ?) IF NOT EXISTS"
        }
        _ => return None,
    })
}

#[async_trait]
impl Client for Collections {
    async fn request(&mut self, request: &Request) -> Reply {
        self.has_sent = false;
        let Some(text) = statement(&self.data_type, request.f.as_str()) else {
            return Reply::Fail(format!(
                "a cassandra {} does not support `{}`",
                self.data_type, request.f
            ));
        };
        // Neither collections nor counters take part in lightweight transactions.
        let plain = |level| if level == Consistency::Serial { Consistency::Quorum } else { level };
        let level = match request.f {
            Function::Read => plain(self.levels.read),
            Function::ReplicaRead => Consistency::One,
            _ => plain(self.levels.write),
        };
        let (open, statement) = match self.session.prepare(text, level).await {
            Ok(prepared) => prepared,
            Err(why) => return Reply::Fail(why),
        };
        self.has_sent = true;
        let (open, key): (&Open, _) = (&open, &*request.key);
        let written = match (request.f.as_str(), &request.value, value_text(&request.value)) {
            ("read" | "replica-read", ..) => {
                return match open.execute(&statement, (key,)).await {
                    Ok(result) => match result.into_rows_result().map(|it| it.maybe_first_row()) {
                        Ok(Ok(row)) => Reply::Ok(self.held(row)),
                        Ok(Err(error)) => Reply::Fail(error.to_string()),
                        Err(error) => Reply::Fail(error.to_string()),
                    },
                    Err(error) => outcome::of_a_read(&error),
                };
            }
            ("claim", _, Some(name)) => return transact(open, &statement, (name, key)).await,
            ("add", Value::Int(amount), _) if self.data_type == "counter" => {
                open.execute(&statement, (Counter(*amount), key)).await
            }
            (_, _, Some(element)) => open.execute(&statement, (vec![element], key)).await,
            (_, value, None) => return unsendable("cassandra", value),
        };
        match written {
            Ok(_) => Reply::Ok(Value::Nil),
            Err(error) => outcome::of_a_write(&error),
        }
    }

    async fn delete(&mut self, key: &Name) -> Result<(), String> {
        let table = TYPES.iter().zip(TABLES).find(|(name, _)| **name == self.data_type);
        let Some((_, (table, _))) = table else { return Ok(()) };
        self.session.open().await?.delete_from(table, key).await
    }

    fn changed_nothing(&self) -> bool {
        !self.has_sent
    }
}

impl Collections {
    /// What a row holds; an empty set is no row.
    fn held(&self, row: Option<Row>) -> Value {
        let column = row.and_then(|row| row.columns.into_iter().next().flatten());
        match column {
            Some(CqlValue::Set(elements)) => {
                let texts = elements.iter().filter_map(CqlValue::as_text);
                Value::list(texts.map(|text| text_value(text)))
            }
            Some(CqlValue::Counter(Counter(sum))) => Value::Int(sum),
            _ if self.data_type == "set" => Value::list([]),
            _ => Value::Nil,
        }
    }
}
