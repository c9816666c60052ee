//! The lines that splitbrain and an external driver exchange. `protocol.schema.json` is made of
//! these types.

use std::collections::BTreeMap;
use std::path::PathBuf;

use serde::{Deserialize, Deserializer, Serialize};
use serde_json::Value as Json;
use splitbrain_checkers::history::{Function, Value};
use splitbrain_checkers::invariants::INVARIANT;

use super::watch;
use crate::driver::{Cluster, Node, RUN_SETTING, Reply, unreadable};
use crate::login;
use crate::text::{json_value, text_value};
use crate::types::{self, Operation};

/// The first line that a driver reads.
#[derive(Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Start {
    /// The node that this process is co-located with and has to send requests to. Null for the
    /// process that only handles `primary`.
    node: Option<Server>,
    /// All nodes.
    nodes: Vec<Server>,
    /// Every setting of the target with its chosen value.
    settings: BTreeMap<String, String>,
    /// The operation timeout in seconds. Every request needs a response within it.
    timeout: f64,
    /// Present only if the target has a login.
    #[serde(skip_serializing_if = "Option::is_none")]
    login: Option<Login>,
}

/// Credentials and TLS settings for the database.
#[derive(Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
struct Login {
    user: Option<String>,
    password: Option<String>,
    /// Null if TLS is off.
    tls: Option<Tls>,
}

/// Paths of PEM files, and the server name to verify instead of the node's address.
#[derive(Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
struct Tls {
    /// Null for the system's trusted CAs.
    ca: Option<PathBuf>,
    cert: Option<PathBuf>,
    key: Option<PathBuf>,
    name: Option<String>,
    /// False if every server certificate is to be accepted.
    verify: bool,
}

impl Login {
    /// `None` if there is nothing to tell.
    fn of(login: &login::Login) -> Option<Login> {
        let is_there = login.user.is_some() || login.password.is_some() || login.tls.is_some();
        is_there.then(|| Login {
            user: login.user.clone(),
            password: login.password.as_ref().map(|password| password.reveal().to_string()),
            tls: login.tls.as_ref().map(|tls| {
                let (cert, key) = tls.files.identity.clone().unzip();
                Tls {
                    ca: tls.files.ca.clone(),
                    cert,
                    key,
                    name: tls.files.name.clone(),
                    verify: !tls.files.skips_verification,
                }
            }),
        })
    }
}

/// A node's name and client address.
#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Server {
    name: String,
    ip: String,
    /// Null for the database's default port.
    port: Option<u16>,
}

/// Each further line that a driver reads.
#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Request {
    /// The response has to repeat this id.
    pub id: u64,
    pub f: Asked,
    /// The key's data type and the client. Present only for the types in the target's `types`.
    #[serde(flatten, skip_serializing_if = "Option::is_none")]
    pub of: Option<Of>,
    /// Null if the request has no key.
    pub key: Option<String>,
    /// write: the value to write. cas: `[expected, new]`. sleep: seconds. Other data types: the
    /// operation's argument. Otherwise null.
    pub value: Json,
    /// The nodes that are currently partitioned from this one. Present only with `cuts: true`.
    #[serde(rename = "cut-off", skip_serializing_if = "Option::is_none")]
    pub cut_off: Option<Vec<String>>,
    /// The `session` of the latest response to this client that had one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub session: Option<Json>,
    /// Present only with `request-ids: true`.
    #[serde(flatten, skip_serializing_if = "Option::is_none")]
    pub ids: Option<RequestIds>,
}

/// The IDs that a retry repeats, for a database that drops duplicate requests.
#[derive(Debug, Clone, Copy, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub struct RequestIds {
    /// The logical client. A retry has the same one.
    pub client_id: u64,
    /// Increases with every request, except that a retry has the same one.
    pub request_id: u64,
}

/// The data type and client of an operation.
#[derive(Debug, Clone, Copy, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub struct Of {
    pub data_type: &'static str,
    /// A client has one request in flight at a time. The client that acquires a lock releases it.
    pub client: u64,
}

/// The operation.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum Asked {
    Read,
    Write,
    /// Write the new value if the key holds the expected one.
    Cas,
    /// Delete the key, which may be missing. Sent only if the target's `operations` has `delete`.
    Delete,
    /// Read the node's local replica, even if it is stale.
    ReplicaRead,
    /// Return the leader's node name, or null if there is no leader.
    Primary,
    /// Respond ok after `value` seconds, and handle other requests in the meantime.
    Sleep,
    /// An operation of a data type.
    #[serde(untagged)]
    Typed(#[cfg_attr(test, schemars(with = "String"))] &'static Operation),
}

/// Each line that a driver writes: one response per request, in any order.
#[derive(Debug, Clone, PartialEq, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
pub struct Answer {
    /// The id of the request.
    pub id: u64,
    #[serde(rename = "type")]
    pub kind: Kind,
    /// The result: an integer, a string, a boolean, or null for no value. Some data types return a
    /// list. Required in an ok response to read, replica-read, primary and any other operation
    /// with a result.
    #[serde(default, deserialize_with = "present")]
    pub value: Option<Json>,
    /// The database's error message.
    pub error: Option<String>,
    /// A session token, which the client's later requests carry to any node.
    pub session: Option<Json>,
}

/// The outcome of a request.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "lowercase")]
pub enum Kind {
    /// The operation took effect.
    Ok,
    /// A precondition failed and nothing changed: a cas found another value, the lock is held, the
    /// name is taken, the item is out of stock, or a transaction was aborted by a conflict.
    Mismatch,
    /// The operation definitely did not take effect, and never will.
    Fail,
    /// Indeterminate: the operation may have taken effect, or may do so later.
    Info,
}

/// Tells a null from a field that is left out.
fn present<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<Json>, D::Error> {
    Json::deserialize(deserializer).map(Some)
}

impl Start {
    /// What the program beside `node` is told.
    pub fn new(login: &login::Login, cluster: &Cluster, node: Option<&Node>) -> Start {
        let server = |node: &Node| Server {
            name: node.name.to_string(),
            ip: crate::loopback::actual(node.ip).to_string(),
            port: node.port,
        };
        let mut settings = cluster.settings.clone();
        settings.retain(|name, _| !name.starts_with(RUN_SETTING));
        Start {
            node: node.map(server),
            nodes: cluster.nodes.iter().map(server).collect(),
            settings,
            timeout: cluster.surroundings.timeout.as_secs_f64(),
            login: Login::of(login),
        }
    }
}

impl Asked {
    /// What a client's operation is here; `None` for one that no register has.
    pub fn of(f: &Function) -> Option<Asked> {
        match f {
            Function::Read => Some(Asked::Read),
            Function::Write => Some(Asked::Write),
            Function::Cas => Some(Asked::Cas),
            Function::ReplicaRead => Some(Asked::ReplicaRead),
            Function::Other(_) => (*f == Function::DELETE).then_some(Asked::Delete),
        }
    }

    /// What an ok has to say.
    fn answer(self) -> types::Answer {
        match self {
            Asked::Read | Asked::ReplicaRead | Asked::Primary => types::Answer::Held,
            Asked::Write | Asked::Cas | Asked::Delete | Asked::Sleep => types::Answer::Nothing,
            Asked::Typed(operation) => operation.answer,
        }
    }

    /// Whether it can be refused by an answer that is no failure.
    fn can_mismatch(self) -> bool {
        match self {
            Asked::Typed(operation) => operation.refusal.is_some(),
            asked => asked == Asked::Cas,
        }
    }
}

impl Answer {
    /// As [`Answer::reply`], for a client under test. A result that it got from its library is no fault of the
    /// driver.
    pub fn reply_of_client(&self, asked: Asked) -> Reply {
        match self.reply(asked) {
            Reply::Broken(_) if self.kind == Kind::Mismatch => Reply::Fail("returned false".into()),
            Reply::Broken(_) => {
                let value = self.value.as_ref().unwrap_or(&Json::Null).to_string();
                let expected = match asked {
                    Asked::Typed(it) if it.name == INVARIANT => "a list of the violations",
                    _ => accepted(asked.answer()),
                };
                let value = if value.len() > 100 { "…" } else { &value };
                Reply::Info(unreadable(value, expected))
            }
            reply => reply,
        }
    }

    /// What it means for a request of that kind: the one place where it is decided.
    pub fn reply(&self, asked: Asked) -> Reply {
        let error = |kind: &str| {
            self.error.clone().unwrap_or_else(|| format!("the driver responded with {kind}"))
        };
        let answer = asked.answer();
        let shape =
            if let Asked::Typed(operation) = asked { watch::shape(operation) } else { None };
        let accepted = shape.map_or(accepted(answer), |shape| shape.accepted);
        let value =
            |json| value(json, answer).filter(|it| shape.is_none_or(|shape| (shape.fits)(it)));
        match self.kind {
            Kind::Ok if answer == types::Answer::Nothing => Reply::Ok(Value::Nil),
            Kind::Ok => match self.value.as_ref().map(value) {
                Some(Some(value)) => Reply::Ok(value),
                Some(None) => Reply::Broken(format!(
                    "the driver returned the invalid value {}; accepted: {accepted}",
                    self.value.clone().unwrap_or_default()
                )),
                None if answer == types::Answer::PerhapsValue => Reply::Ok(Value::Nil),
                None => Reply::Broken(format!(
                    "the driver responded ok without a `value`; accepted: {accepted}"
                )),
            },
            Kind::Mismatch if asked.can_mismatch() => Reply::Mismatch,
            Kind::Mismatch => Reply::Broken(
                "the driver responded with mismatch to an operation without a precondition; accepted: ok, fail, info"
                    .to_string(),
            ),
            Kind::Fail => Reply::Fail(error("fail")),
            Kind::Info => Reply::Info(error("info")),
        }
    }
}

/// What a value can be.
fn accepted(answer: types::Answer) -> &'static str {
    match answer {
        types::Answer::Elements => "a list of the elements: [3, 4]",
        types::Answer::Messages => "a list of [offset, message] pairs: [[0, 7], [1, 8]]",
        types::Answer::Accounts => "a list of [account, balance] pairs: [[0, 20], [1, 20]]",
        types::Answer::Steps => {
            "the steps with the values read: [[\"r\", \"k1\", [1, 2]], [\"append\", \"k1\", 3]]"
        }
        _ => "an integer, a string, a boolean, or null for no value",
    }
}

/// The value of an answer, if it is one of these.
fn value(json: &Json, answer: types::Answer) -> Option<Value> {
    // Databases without types return numbers as text, so `"7"` is 7, as for every driver.
    let value = json_value(json, text_value)?;
    let is_list = matches!(value, Value::List(_));
    let has = |length| match &value {
        Value::List(items) => {
            items.iter().all(|item| matches!(item, Value::List(parts) if parts.len() == length))
        }
        _ => false,
    };
    let fits = match answer {
        types::Answer::Elements => is_list,
        types::Answer::Messages | types::Answer::Accounts => has(2),
        types::Answer::Steps => has(3),
        _ => !is_list,
    };
    fits.then_some(value)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn reply(line: &str, asked: Asked) -> Reply {
        serde_json::from_str::<Answer>(line).unwrap().reply(asked)
    }

    #[test]
    fn what_answers_mean() {
        let read =
            |value: &str| reply(&format!(r#"{{"id":1,"type":"ok","value":{value}}}"#), Asked::Read);
        assert_eq!(read("7"), Reply::Ok(Value::Int(7)));
        assert_eq!(read(r#""7""#), Reply::Ok(Value::Int(7)));
        assert_eq!(read("null"), Reply::Ok(Value::Nil));
        for no_value in ["7.5", "[7]", "{}", "18446744073709551615"] {
            assert!(matches!(read(no_value), Reply::Broken(_)), "{no_value}");
        }
        let ok = r#"{"id":1,"type":"ok"}"#;
        assert_eq!(reply(ok, Asked::Write), Reply::Ok(Value::Nil));
        assert!(matches!(reply(ok, Asked::Read), Reply::Broken(_)));
        let mismatch = r#"{"id":1,"type":"mismatch"}"#;
        assert_eq!(reply(mismatch, Asked::Cas), Reply::Mismatch);
        assert!(matches!(reply(mismatch, Asked::Write), Reply::Broken(_)));
        let known = types::find(types::TYPES, "queue").unwrap();
        let dequeue = Asked::Typed(&known.operations[1]);
        assert_eq!(reply(r#"{"id":1,"type":"ok","value":null}"#, dequeue), Reply::Ok(Value::Nil));
        assert!(matches!(reply(ok, dequeue), Reply::Broken(_)));
        assert!(matches!(reply(mismatch, dequeue), Reply::Broken(_)));
        let acquire = Asked::Typed(&types::find(types::TYPES, "lock").unwrap().operations[0]);
        assert_eq!(reply(ok, acquire), Reply::Ok(Value::Nil));
        assert_eq!(reply(mismatch, acquire), Reply::Mismatch);
        let poll = Asked::Typed(&types::find(types::TYPES, "log").unwrap().operations[1]);
        let messages = Value::list([Value::pair(0.into(), 7.into())]);
        assert_eq!(reply(r#"{"id":1,"type":"ok","value":[[0,"7"]]}"#, poll), Reply::Ok(messages));
        assert!(matches!(reply(r#"{"id":1,"type":"ok","value":[7]}"#, poll), Reply::Broken(_)));
        let not_held = r#"{"id":1,"type":"fail","error":"not held here"}"#;
        let expected = Reply::Fail(splitbrain_checkers::history::NOT_HELD.into());
        assert_eq!(reply(not_held, Asked::ReplicaRead), expected);
        let refused = r#"{"id":1,"type":"fail","error":"read only"}"#;
        assert_eq!(reply(refused, Asked::Write), Reply::Fail("read only".to_string()));
    }

    /// Written anew by `SPLITBRAIN_WRITE=1 cargo test -p splitbrain-targets schema`.
    #[test]
    fn the_schema_is_that_of_the_types() {
        let path = concat!(env!("CARGO_MANIFEST_DIR"), "/external/protocol.schema.json");
        let settings = schemars::generate::SchemaSettings::draft2020_12();
        let mut written = settings.clone().for_serialize().into_generator();
        let mut read = settings.for_deserialize().into_generator();
        let lines = [
            written.subschema_for::<Start>(),
            written.subschema_for::<Request>(),
            read.subschema_for::<Answer>(),
        ];
        let mut types = written.take_definitions(true);
        types.extend(read.take_definitions(true));
        let schema = serde_json::json!({
            "$schema": "https://json-schema.org/draft/2020-12/schema",
            "title": "A line of the splitbrain external driver protocol",
            "description": "A driver reads one Start, then Requests, and writes one Answer per Request",
            "anyOf": lines,
            "$defs": types,
        });
        if std::env::var_os("SPLITBRAIN_WRITE").is_some() {
            let text = serde_json::to_string_pretty(&schema).unwrap() + "\n";
            std::fs::write(path, text).unwrap();
        }
        let written = std::fs::read_to_string(path).unwrap_or_default();
        assert_eq!(serde_json::from_str::<Json>(&written).unwrap_or_default(), schema);
    }
}
