//! A register in Redis's commands: what a request becomes, and what the answer to it means.

use redis::aio::MultiplexedConnection;
use redis::{Cmd, Value as RedisValue};
use splitbrain_checkers::history::{Function, Name, Value};

use super::outcome::{Trouble, classify};
use super::wire::query;
use crate::driver::{Reply, Request};
use crate::text::{text_value, unsendable, value_text};

/// How long `WAIT` waits for replicas, in milliseconds.
const WAIT_LIMIT_MS: u64 = 1000;

/// Compares and sets in one step; Redis runs a script alone.
const COMPARE_AND_SET: &str = "if redis.call('GET', KEYS[1]) == ARGV[1] then \
                               redis.call('SET', KEYS[1], ARGV[2]) return 1 end return 0";

/// `WAIT` covers only commands that changed something, which a `DEL` of an absent key does not.
const REPLICATED_DELETE: &str = "redis.call('SET', KEYS[1], 0) return redis.call('DEL', KEYS[1])";

/// The command of a request; an error is the reply to one that cannot be sent.
/// `waits`: `WAIT` follows a write.
pub fn command(request: &Request, waits: bool) -> Result<Cmd, Reply> {
    let key = &*request.key;
    let mut command = Cmd::new();
    match &request.f {
        Function::Read | Function::ReplicaRead => command.arg("GET").arg(key),
        Function::Write => command.arg("SET").arg(key).arg(sendable(&request.value)?),
        Function::Cas => {
            let (expected, new) = request.value.as_pair().unwrap_or((&Value::Nil, &Value::Nil));
            let (expected, new) = (sendable(expected)?, sendable(new)?);
            command.arg("EVAL").arg(COMPARE_AND_SET).arg(1).arg(key).arg(expected).arg(new)
        }
        f if *f == Function::DELETE && waits => {
            command.arg("EVAL").arg(REPLICATED_DELETE).arg(1).arg(key)
        }
        f if *f == Function::DELETE => return Ok(deletion(key)),
        Function::Other(name) => {
            return Err(Reply::Fail(format!("redis does not support `{name}`")));
        }
    };
    Ok(command)
}

/// The command that takes a key out again.
pub fn deletion(key: &str) -> Cmd {
    let mut command = Cmd::new();
    command.arg("DEL").arg(key);
    command
}

fn sendable(value: &Value) -> Result<String, Reply> {
    value_text(value).ok_or_else(|| unsendable("redis", value))
}

/// The outcome of a request with this answer.
pub fn reply(f: &Function, answer: Result<RedisValue, Trouble>) -> Reply {
    let is_read = matches!(f, Function::Read | Function::ReplicaRead);
    match answer {
        Ok(RedisValue::Nil) if is_read => Reply::Ok(Value::Nil),
        Ok(RedisValue::BulkString(bytes)) if is_read => match String::from_utf8(bytes) {
            Ok(text) => Reply::Ok(text_value(&text)),
            Err(error) => Reply::Fail(format!("the value is not UTF-8: {error}")),
        },
        Ok(RedisValue::SimpleString(text)) if is_read => Reply::Ok(text_value(&text)),
        Ok(RedisValue::Int(number)) if is_read => Reply::Ok(Value::Int(number)),
        Ok(response) if is_ok(&response) && (*f == Function::Write || *f == Function::DELETE) => {
            Reply::Ok(Value::Nil)
        }
        Ok(RedisValue::Int(0 | 1)) if *f == Function::DELETE => Reply::Ok(Value::Nil),
        Ok(RedisValue::Int(1)) if *f == Function::Cas => Reply::Ok(Value::Nil),
        Ok(RedisValue::Int(0)) if *f == Function::Cas => Reply::Mismatch,
        Ok(other) if is_read => Reply::Fail(format!("unexpected response to GET: {other:?}")),
        Ok(other) => Reply::Info(format!("unexpected response to {f}: {other:?}")),
        Err(trouble) if is_read => trouble.of_a_read(),
        Err(trouble) => trouble.of_a_write(),
    }
}

fn is_ok(response: &RedisValue) -> bool {
    match response {
        RedisValue::SimpleString(text) => text.eq_ignore_ascii_case("ok"),
        RedisValue::BulkString(bytes) => bytes.eq_ignore_ascii_case(b"ok"),
        other => *other == RedisValue::Okay,
    }
}

/// Waits until `replicas` have confirmed the last write of this connection. The primary has that
/// write by now, so too few of them leave it open whether it stays.
pub async fn confirm(
    connection: &mut MultiplexedConnection,
    node: &Name,
    replicas: u32,
    result: Value,
) -> Reply {
    if replicas == 0 {
        return Reply::Ok(result);
    }
    let mut command = redis::cmd("WAIT");
    command.arg(replicas).arg(WAIT_LIMIT_MS);
    let response = query(connection, node, &command).await;
    match response.and_then(|it| Ok(redis::from_redis_value::<u32>(it)?)) {
        Ok(confirmed) if confirmed >= replicas => Reply::Ok(result),
        Ok(confirmed) => Reply::Info(format!(
            "WAIT: only {confirmed} of {replicas} replicas acknowledged the write"
        )),
        Err(error) => match classify("WAIT", &error) {
            unsupported @ Trouble::Unsupported(_) => unsupported.of_a_write(),
            other => Reply::Info(other.text()),
        },
    }
}
