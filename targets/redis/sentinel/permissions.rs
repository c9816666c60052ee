//! Whether a login may run the commands of a native type. Nothing is written to find that out.

use redis::aio::MultiplexedConnection;
use redis::{Arg, Cmd, RedisError};
use splitbrain_checkers::history::{Function, Value};

use crate::connecting::TimeToConnect;
use crate::driver::{Node, Request};
use crate::login::Login;
use crate::redis::objects::Objects;
use crate::redis::topology::LIMIT;
use crate::redis::{PORT, open};
use crate::types::{TYPES, find};

/// It has the prefix of a run's keys, to which an ACL may be limited.
const KEY: &str = "splitbrain-permissions";

/// The name of the first command that the server denies.
pub async fn denied_command(login: &Login, data_type: &str, node: &Node) -> Option<String> {
    let operations = find(TYPES, data_type)?.operations;
    let address = node.endpoint(PORT).to_string();
    let mut connection = open(login, &address, TimeToConnect::new(LIMIT)).await.ok()?;
    // Redis checks a command when it queues it. Closing the connection discards the queue.
    let is_queued = redis::cmd("MULTI").exec_async(&mut connection).await.is_ok();
    for operation in operations {
        let request = Request {
            f: Function::from_name(operation.name),
            key: KEY.into(),
            value: Value::Int(1),
        };
        let command = Objects::new(data_type, LIMIT).command(&request, false).ok()?;
        let is_denied = match is_queued {
            true => command.exec_async(&mut connection).await.is_err_and(|it| is_denial(&it)),
            false => is_denied_to_script(&command, &mut connection).await,
        };
        if is_denied {
            return words(&command).into_iter().next();
        }
    }
    None
}

/// `rename-command` makes a command unknown.
fn is_denial(error: &RedisError) -> bool {
    error.code() == Some("NOPERM")
        || error.detail().is_some_and(|it| it.starts_with("unknown command"))
}

/// Before Redis 7 the script fails, and only the emulation is known to work. Without `EVAL`, that cannot work.
async fn is_denied_to_script(command: &Cmd, connection: &mut MultiplexedConnection) -> bool {
    let mut script = redis::cmd("EVAL");
    script.arg("return redis.acl_check_cmd(unpack(ARGV))").arg(0).arg(words(command));
    match script.query_async::<bool>(connection).await {
        Ok(is_allowed) => !is_allowed,
        Err(error) => error.code().is_some() && !is_denial(&error),
    }
}

fn words(command: &Cmd) -> Vec<String> {
    let word = |argument| match argument {
        Arg::Simple(bytes) => Some(String::from_utf8_lossy(bytes).into_owned()),
        _ => None,
    };
    command.args_iter().filter_map(word).collect()
}
