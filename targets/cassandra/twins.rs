//! Registers whose row has two columns, which every write sets to the same: does a reader ever see one column of one
//! write and one of another?
//!
//! Of two writes with the same time Cassandra keeps the greater value, column by column. So that each of them may
//! win one, the second column says in other words what the first does: the greater the one, the smaller the other.

use std::sync::Arc;

use async_trait::async_trait;
use scylla::statement::Consistency;
use splitbrain_checkers::history::{Function, Name, Value};

use super::outcome;
use super::session::{Levels, Session};
use crate::driver::{Client, Reply, Request};
use crate::text::{text_value, unsendable, value_text};

/// Their table, made when somebody first needs it.
pub const TABLE: (&str, &str) = ("twins", "key text PRIMARY KEY, value text, twin text");
const READ: &str = "SELECT value, twin FROM splitbrain.twins WHERE key = ?";
const WRITE: &str = "UPDATE splitbrain.twins SET twin = ?, value = ? WHERE key = ?";

/// A client of such registers.
pub struct Twins {
    pub session: Arc<Session>,
    pub levels: Levels,
}

#[async_trait]
impl Client for Twins {
    async fn request(&mut self, request: &Request) -> Reply {
        let (text, level) = match request.f {
            Function::Read => (READ, self.levels.read),
            Function::ReplicaRead => (READ, Consistency::One),
            Function::Write => (WRITE, self.levels.write),
            _ => return Reply::Fail(format!("`columns=2` does not support `{}`", request.f)),
        };
        let (open, statement) = match self.session.prepare(text, level).await {
            Ok(prepared) => prepared,
            Err(why) => return Reply::Fail(why),
        };
        let key = &*request.key;
        if request.f == Function::Write {
            let Some(value) = value_text(&request.value) else {
                return unsendable("cassandra", &request.value);
            };
            return match open.execute(&statement, (twin(&value), value, key)).await {
                Ok(_) => Reply::Ok(Value::Nil),
                Err(error) => outcome::of_a_write(&error),
            };
        }
        let rows = match open.execute(&statement, (key,)).await {
            Ok(result) => result.into_rows_result().map_err(|error| error.to_string()),
            Err(error) => return outcome::of_a_read(&error),
        };
        let row = rows.and_then(|rows| {
            rows.maybe_first_row::<(Option<String>, Option<String>)>()
                .map_err(|error| error.to_string())
        });
        match row {
            Ok(row) => Reply::Ok(said(row.unwrap_or_default())),
            Err(why) => Reply::Fail(why),
        }
    }

    async fn delete(&mut self, key: &Name) -> Result<(), String> {
        self.session.open().await?.delete_from(TABLE.0, key).await
    }
}

/// What the second column says beside `value`: each digit is what it lacks to nine.
fn twin(value: &str) -> String {
    let digit =
        |letter: char| letter.to_digit(10).and_then(|digit| char::from_digit(9 - digit, 10));
    value.chars().map(|letter| digit(letter).unwrap_or(letter)).collect()
}

/// The value, or both halves if they are of different writes.
fn said((value, its_twin): (Option<String>, Option<String>)) -> Value {
    let other = its_twin.as_deref().map(twin);
    match value {
        None if other.is_none() => Value::Nil,
        Some(value) if other.as_ref() == Some(&value) => text_value(&value),
        value => {
            let half = |half: Option<String>| half.unwrap_or_else(|| "nothing".into());
            Value::Text(format!("half {}, half {}", half(value), half(other)).into())
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_row_of_two_writes_is_told() {
        let row = |value: &str, other: &str| said((Some(value.into()), Some(twin(other))));
        assert_eq!(row("605", "605"), Value::Int(605));
        assert_eq!(row("605", "604"), Value::Text("half 605, half 604".into()));
        assert_eq!(said((None, None)), Value::Nil);
        assert!(twin("605") < twin("604"));
    }
}
