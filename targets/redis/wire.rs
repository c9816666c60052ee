//! Sends a command, and reports it and its response as an [exchange](crate::exchange).

use redis::aio::MultiplexedConnection;
use redis::{Arg, Cmd, RedisResult, Value};
use splitbrain_checkers::history::Name;

use super::outcome::error_response;
use crate::exchange;

/// `node` is the one that `connection` leads to.
pub async fn query(
    connection: &mut MultiplexedConnection,
    node: &Name,
    command: &Cmd,
) -> RedisResult<Value> {
    exchange::sending(node, || command_text(command));
    let result = command.query_async(connection).await;
    match result.as_ref().map_err(error_response) {
        Ok(value) => exchange::received(|| response_text(value)),
        Err(Some(error)) => exchange::received(|| format!("-{error}")),
        Err(None) => {}
    }
    result
}

fn command_text(command: &Cmd) -> String {
    let words = command.args_iter().filter_map(|argument| match argument {
        Arg::Simple(bytes) => Some(word(bytes)),
        _ => None,
    });
    Vec::from_iter(words).join(" ")
}

fn word(bytes: &[u8]) -> String {
    let text = String::from_utf8_lossy(bytes);
    let needs_quotes = text.is_empty() || text.contains(char::is_whitespace);
    if needs_quotes { format!("{text:?}") } else { text.into() }
}

fn response_text(value: &Value) -> String {
    match value {
        Value::Okay => "+OK".into(),
        Value::SimpleString(text) => format!("+{text}"),
        Value::Nil => "(nil)".into(),
        Value::Int(number) => format!(":{number}"),
        Value::BulkString(bytes) => word(bytes),
        Value::Array(items) => {
            format!("[{}]", Vec::from_iter(items.iter().map(response_text)).join(", "))
        }
        other => format!("{other:?}"),
    }
}
