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
    let mut text = String::with_capacity(64);
    for argument in command.args_iter() {
        if let Arg::Simple(bytes) = argument {
            push_word(bytes, &mut text);
            text.push(' ');
        }
    }
    text.pop();
    text
}

fn push_word(bytes: &[u8], text: &mut String) {
    let word = String::from_utf8_lossy(bytes);
    match bytes.is_empty() || bytes.contains(&b' ') || bytes.contains(&b'\n') {
        true => text.push_str(&format!("{word:?}")),
        false => text.push_str(&word),
    }
}

fn response_text(value: &Value) -> String {
    let mut text = String::new();
    push_response(value, &mut text);
    text
}

fn push_response(value: &Value, text: &mut String) {
    match value {
        Value::Okay => text.push_str("+OK"),
        Value::SimpleString(status) => text.extend(["+", status]),
        Value::Nil => text.push_str("(nil)"),
        Value::Int(number) => text.push_str(&format!(":{number}")),
        Value::BulkString(bytes) => push_word(bytes, text),
        Value::Array(items) => {
            text.push('[');
            for (position, item) in items.iter().enumerate() {
                text.push_str(if position > 0 { ", " } else { "" });
                push_response(item, text);
            }
            text.push(']');
        }
        other => text.push_str(&format!("{other:?}")),
    }
}
