//! Sets, counters, queues, priority queues, ids and names by Redis's own commands.
//!
//! A lock by `SET NX PX` has no fencing token, by which a lost one shows at once, so locks are built on
//! compare-and-set unless the target's settings want it otherwise.

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use redis::{Cmd, Value as RedisValue};
use splitbrain_checkers::history::{Function, Value};

use super::outcome::Trouble;
use crate::driver::{Reply, Request};
use crate::text::{text_value, unsendable, value_text};
use crate::types::told;

/// The data types that are driven so.
pub const TYPES: &[&str] = &["set", "counter", "queue", "priority-queue", "ids", "names"];

/// The data type that is driven so if it is wanted.
pub const LOCK: &str = "lock";
/// Whoever else has the lock by now keeps it.
const RELEASE: &str =
    "return redis.call('GET', KEYS[1]) == ARGV[1] and redis.call('DEL', KEYS[1]) or 0";

/// These always change the set, because `WAIT` does not cover a command that changed nothing.
const REPLICATED_ADD: &str =
    "redis.call('SREM', KEYS[1], ARGV[1]) return redis.call('SADD', KEYS[1], ARGV[1])";
const REPLICATED_REMOVE: &str =
    "redis.call('SADD', KEYS[1], ARGV[1]) return redis.call('SREM', KEYS[1], ARGV[1])";

/// What a client's objects are: one of [`TYPES`], or locks.
#[derive(Debug, Clone)]
pub struct Objects {
    data_type: String,
    /// No other client has it.
    client: u64,
    lease: Duration,
}

impl Objects {
    pub fn new(data_type: &str, lease: Duration) -> Objects {
        static CLIENTS: AtomicU64 = AtomicU64::new(0);
        let client = CLIENTS.fetch_add(1, Ordering::Relaxed);
        Objects { data_type: data_type.to_string(), client, lease }
    }

    /// The command of a request; an error is the reply to one that there is not.
    /// `waits`: `WAIT` follows a write.
    pub fn command(&self, request: &Request, waits: bool) -> Result<Cmd, Reply> {
        let (key, data_type) = (&*request.key, &*self.data_type);
        let value =
            || value_text(&request.value).ok_or_else(|| unsendable("redis", &request.value));
        let mut command = Cmd::new();
        match (data_type, request.f.as_str()) {
            ("set", f @ ("add" | "remove")) if waits => {
                let script = if f == "add" { REPLICATED_ADD } else { REPLICATED_REMOVE };
                command.arg("EVAL").arg(script).arg(1).arg(key).arg(value()?)
            }
            ("set", "add") => command.arg("SADD").arg(key).arg(value()?),
            ("set", "remove") => command.arg("SREM").arg(key).arg(value()?),
            ("set", "read" | "replica-read") => command.arg("SMEMBERS").arg(key),
            ("counter", "add") => command.arg("INCRBY").arg(key).arg(value()?),
            ("counter", "read" | "replica-read") => command.arg("GET").arg(key),
            ("queue", "enqueue") => command.arg("RPUSH").arg(key).arg(value()?),
            ("queue", "dequeue") => command.arg("LPOP").arg(key),
            ("priority-queue", "enqueue") => {
                let job = value()?;
                command.arg("ZADD").arg(key).arg(&job).arg(job)
            }
            ("priority-queue", "dequeue") => command.arg("ZPOPMIN").arg(key),
            ("names", "claim") => command.arg("SADD").arg(key).arg(value()?),
            (LOCK, "acquire") => {
                let lease_ms = self.lease.as_millis().to_string();
                command.arg("SET").arg(key).arg(self.client).arg("NX").arg("PX").arg(lease_ms)
            }
            (LOCK, "release") => command.arg("EVAL").arg(RELEASE).arg(1).arg(key).arg(self.client),
            ("ids", "generate") => command.arg("INCR").arg(key),
            (_, f) => {
                return Err(Reply::Fail(format!("a redis {data_type} does not support `{f}`")));
            }
        };
        Ok(command)
    }

    /// The outcome of a request with this answer.
    pub fn reply(&self, request: &Request, answer: Result<RedisValue, Trouble>) -> Reply {
        let is_read = matches!(request.f, Function::Read | Function::ReplicaRead);
        let answer = match answer {
            Ok(answer) => answer,
            Err(trouble) if is_read => return trouble.of_a_read(),
            Err(trouble) => return trouble.of_a_write(),
        };
        match (request.f.as_str(), answer) {
            ("read" | "replica-read", RedisValue::Array(members) | RedisValue::Set(members)) => {
                Reply::Ok(Value::list(members.iter().map(value_of)))
            }
            ("generate", number @ RedisValue::Int(_)) => {
                told(request, Reply::Ok(value_of(&number)))
            }
            // With its score; nothing where nothing is.
            ("dequeue", RedisValue::Array(popped)) => {
                Reply::Ok(popped.first().map_or(Value::Nil, value_of))
            }
            // It was there already; another has it; it had run out.
            ("claim" | "release", RedisValue::Int(0)) | ("acquire", RedisValue::Nil) => {
                Reply::Mismatch
            }
            ("read" | "replica-read" | "dequeue", answer) => Reply::Ok(value_of(&answer)),
            _ => Reply::Ok(Value::Nil),
        }
    }
}

fn value_of(answer: &RedisValue) -> Value {
    match answer {
        RedisValue::BulkString(bytes) => text_value(&String::from_utf8_lossy(bytes)),
        RedisValue::Int(number) => Value::Int(*number),
        _ => Value::Nil,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn reply(data_type: &str, f: &str, answer: RedisValue) -> Reply {
        let objects = Objects::new(data_type, Duration::from_secs(10));
        let request = Request { f: Function::from_name(f), key: "k".into(), value: 1.into() };
        assert!(objects.command(&request, false).is_ok(), "{data_type} {f}");
        objects.reply(&request, Ok(answer))
    }

    #[test]
    fn the_lease_of_a_lock_outlasts_its_holder() {
        let mut cluster = crate::driver::Cluster::new(Vec::new(), Default::default());
        for (hold, lease) in [(1, "10000"), (12, "19000")] {
            cluster.hold_locks_for(Duration::from_secs(hold));
            let request =
                Request { f: Function::from_name("acquire"), key: "k".into(), value: Value::Nil };
            let command =
                Objects::new(LOCK, cluster.lock_lease()).command(&request, false).unwrap();
            let sent = String::from_utf8(command.get_packed_command()).unwrap();
            assert!(sent.ends_with(&format!("PX\r\n$5\r\n{lease}\r\n")), "{sent}");
        }
    }

    #[test]
    fn what_is_answered_says_what_happened() {
        let text = |text: &str| RedisValue::BulkString(text.into());
        let ids = RedisValue::Int(5);
        let members = RedisValue::Array(vec![text("3"), text("1")]);
        let popped = RedisValue::Array(vec![text("2000007"), text("2000007")]);
        let listed = Value::list([3.into(), 1.into()]);
        for (data_type, f, answer, expected) in [
            ("set", "read", members, Reply::Ok(listed)),
            ("set", "add", RedisValue::Int(1), Reply::Ok(Value::Nil)),
            ("counter", "read", text("12"), Reply::Ok(12.into())),
            ("queue", "dequeue", text("4"), Reply::Ok(4.into())),
            ("queue", "dequeue", RedisValue::Nil, Reply::Ok(Value::Nil)),
            ("priority-queue", "enqueue", RedisValue::Int(1), Reply::Ok(Value::Nil)),
            ("priority-queue", "dequeue", popped, Reply::Ok(2_000_007.into())),
            ("priority-queue", "dequeue", RedisValue::Array(vec![]), Reply::Ok(Value::Nil)),
            ("ids", "generate", ids, Reply::Ok("k-5".into())),
            ("names", "claim", RedisValue::Int(1), Reply::Ok(Value::Nil)),
            ("names", "claim", RedisValue::Int(0), Reply::Mismatch),
            ("lock", "acquire", RedisValue::Okay, Reply::Ok(Value::Nil)),
            ("lock", "acquire", RedisValue::Nil, Reply::Mismatch),
            ("lock", "release", RedisValue::Int(1), Reply::Ok(Value::Nil)),
            ("lock", "release", RedisValue::Int(0), Reply::Mismatch),
        ] {
            assert_eq!(reply(data_type, f, answer), expected, "{data_type} {f}");
        }
    }
}
