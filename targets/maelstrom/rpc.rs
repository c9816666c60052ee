//! Translates operations into the RPCs of Maelstrom's workloads, and their responses into replies. Pure.

#[cfg(test)]
mod tests;

use serde_json::{Value as Json, json};
use splitbrain_checkers::history::{Name, Value};

use crate::driver::{Reply, Request};

#[derive(Debug, Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
pub enum Workload {
    LinKv,
    Broadcast,
    GSet,
    GCounter,
    PnCounter,
    UniqueIds,
    Kafka,
    TxnListAppend,
    TxnRwRegister,
    Echo,
}

use Workload::*;

pub const NOT_SUPPORTED: i64 = 10;
pub const MALFORMED_REQUEST: i64 = 12;
pub const KEY_DOES_NOT_EXIST: i64 = 20;
pub const PRECONDITION_FAILED: i64 = 22;
const TXN_CONFLICT: i64 = 30;

/// The code and name of each error, and whether it is definite. All other codes are indefinite.
const ERRORS: [(i64, &str, bool); 11] = [
    (0, "timeout", false),
    (1, "node-not-found", true),
    (NOT_SUPPORTED, "not-supported", true),
    (11, "temporarily-unavailable", true),
    (MALFORMED_REQUEST, "malformed-request", true),
    (13, "crash", false),
    (14, "abort", true),
    (KEY_DOES_NOT_EXIST, "key-does-not-exist", true),
    (21, "key-already-exists", true),
    (PRECONDITION_FAILED, "precondition-failed", true),
    (TXN_CONFLICT, "txn-conflict", true),
];

impl Workload {
    pub const ALL: [Workload; 10] = [
        LinKv,
        Broadcast,
        GSet,
        GCounter,
        PnCounter,
        UniqueIds,
        Kafka,
        TxnListAppend,
        TxnRwRegister,
        Echo,
    ];

    pub fn name(self) -> &'static str {
        match self {
            LinKv => "lin-kv",
            Broadcast => "broadcast",
            GSet => "g-set",
            GCounter => "g-counter",
            PnCounter => "pn-counter",
            UniqueIds => "unique-ids",
            Kafka => "kafka",
            TxnListAppend => "txn-list-append",
            TxnRwRegister => "txn-rw-register",
            Echo => "echo",
        }
    }

    pub fn types(self) -> &'static [&'static str] {
        match self {
            LinKv => &["register"],
            Broadcast | GSet => &["set"],
            GCounter => &["g-counter", "counter"],
            PnCounter => &["pn-counter"],
            UniqueIds => &["ids"],
            Kafka => &["log"],
            TxnListAppend => &["list-append"],
            TxnRwRegister => &["rw-register"],
            Echo => &["echo"],
        }
    }

    pub fn has_keys(self) -> bool {
        matches!(self, LinKv | Kafka | TxnListAppend | TxnRwRegister)
    }

    /// The body of the RPC for a request, without `msg_id`. `number` gives the integer of a key.
    pub fn body(self, request: &Request, number: impl Fn(&Name) -> i64) -> Option<Json> {
        let (value, key) = (&request.value, || number(&request.key));
        Some(match (self, request.f.as_str()) {
            (LinKv, "read" | "replica-read") => json!({ "type": "read", "key": key() }),
            (LinKv, "write") => json!({ "type": "write", "key": key(), "value": value }),
            (LinKv, "cas") => {
                let (from, to) = value.as_pair()?;
                json!({ "type": "cas", "key": key(), "from": from, "to": to })
            }
            (Broadcast | GSet | GCounter | PnCounter, "read" | "replica-read") => {
                json!({ "type": "read" })
            }
            (Broadcast, "add") => json!({ "type": "broadcast", "message": value }),
            (GSet, "add") => json!({ "type": "add", "element": value }),
            (GCounter | PnCounter, "add") => json!({ "type": "add", "delta": value }),
            (Echo, "echo") => json!({ "type": "echo", "echo": value }),
            (UniqueIds, "generate") => json!({ "type": "generate" }),
            (Kafka, "send") => json!({ "type": "send", "key": key().to_string(), "msg": value }),
            (Kafka, "poll") => json!({ "type": "poll", "offsets": { key().to_string(): value } }),
            (TxnListAppend | TxnRwRegister, "txn") => {
                let step = |step: &Value| match members(step) {
                    [f, Value::Text(key), value] => Some(json!([f, number(key), value])),
                    _ => None,
                };
                let steps: Option<Vec<Json>> = members(value).iter().map(step).collect();
                json!({ "type": "txn", "txn": steps? })
            }
            _ => return None,
        })
    }

    /// The reply that a response to the RPC `sent` stands for. The error says why it is invalid.
    pub fn reply(self, request: &Request, sent: &Json, response: &Json) -> Result<Reply, String> {
        let rpc = sent["type"].as_str().unwrap_or_default();
        if let Some((code, reply)) = error(rpc, response)? {
            return Ok(match (self, rpc, code) {
                (LinKv, "read", KEY_DOES_NOT_EXIST) => Reply::Ok(Value::Nil),
                (_, "cas", KEY_DOES_NOT_EXIST | PRECONDITION_FAILED) => Reply::Mismatch,
                // Programs often pass on the error of a service's `cas` as their conflict.
                (_, "txn", TXN_CONFLICT | PRECONDITION_FAILED) => Reply::Mismatch,
                _ => reply,
            });
        }
        let field = |name| field(response, name);
        Ok(Reply::Ok(match (self, rpc) {
            (LinKv, "read") => value(field("value")?),
            (Broadcast, "read") => elements(response, "messages")?,
            (GSet, "read") => elements(response, "value")?,
            (_, "read") => integer(response, "value")?.into(),
            (_, "echo") => value(field("echo")?),
            (_, "generate") => id(field("id")?),
            (_, "send") => Value::pair(integer(response, "offset")?.into(), request.value.clone()),
            (_, "poll") => {
                let mut keys = sent["offsets"].as_object().into_iter().flat_map(|it| it.keys());
                polled(response, keys.next().map_or("", String::as_str))?
            }
            (_, "txn") => self.steps(request, &sent["txn"], field("txn")?)?,
            _ => Value::Nil,
        }))
    }

    /// The requested steps, with the values that the reads returned.
    fn steps(self, request: &Request, sent: &Json, returned: &Json) -> Result<Value, String> {
        let differs = || format!("`txn` must repeat the request {sent} with its reads filled in");
        let (sent, steps) = (array(sent).unwrap_or_default(), members(&request.value));
        let returned = array(returned).filter(|it| it.len() == sent.len()).ok_or_else(differs)?;
        let step = |((step, sent), returned): ((&Value, &Json), &Json)| match (
            members(step),
            array(returned),
        ) {
            _ if sent[0] != "r" && sent == returned => Ok(step.clone()),
            ([f, key, _], Some([r, number, read]))
                if sent[0] == "r" && *r == "r" && *number == sent[1] =>
            {
                if self == TxnListAppend && array(read).is_none() {
                    return Err("a read must return a list or null".to_string());
                }
                Ok(Value::list([f.clone(), key.clone(), value(read)]))
            }
            _ => Err(differs()),
        };
        let steps: Result<Vec<Value>, _> = steps.iter().zip(sent).zip(returned).map(step).collect();
        steps.map(Value::list)
    }
}

/// The code and the reply of an error response, or `None` for the successful response to `rpc`. Any other
/// response is invalid.
pub fn error(rpc: &str, response: &Json) -> Result<Option<(i64, Reply)>, String> {
    if response["type"].as_str().and_then(|kind| kind.strip_suffix("_ok")) == Some(rpc) {
        return Ok(None);
    }
    if response["type"] != "error" {
        return Err(format!("the response to `{rpc}` must have the type `{rpc}_ok` or `error`"));
    }
    // Libraries that omit zero values send a timeout without its code.
    let code = if response["code"].is_null() { 0 } else { integer(response, "code")? };
    let known = ERRORS.iter().find(|(known, ..)| *known == code);
    let (name, is_definite) = known.map_or(("custom", false), |(_, name, is)| (*name, *is));
    let text = response["text"].as_str().map(|text| format!(": {text}")).unwrap_or_default();
    let text = format!("error {code} ({name}){text}");
    Ok(Some((code, if is_definite { Reply::Fail(text) } else { Reply::Info(text) })))
}

/// The committed offset of a key in a `list_committed_offsets_ok`.
pub fn committed_offset(response: &Json, key: &str) -> Result<Option<i64>, String> {
    let invalid = || "`offsets` must map keys to integers".to_string();
    match entry(field(response, "offsets")?, key).ok_or_else(invalid)? {
        Json::Null => Ok(None),
        offset => offset.as_i64().map(Some).ok_or_else(invalid),
    }
}

/// The body of a message. Integers beyond 64 bits become strings: rounded to floating point, distinct
/// IDs would be equal.
pub fn body_of(line: &str) -> Json {
    let (mut exact, mut rest) = (String::with_capacity(line.len()), line);
    let is_numeric = |letter: char| letter.is_ascii_digit() || "+-.eE".contains(letter);
    while let Some(first) = rest.chars().next() {
        let length = match first {
            '"' => string_length(rest),
            '-' | '0'..='9' => rest.find(|letter| !is_numeric(letter)).unwrap_or(rest.len()),
            _ => first.len_utf8(),
        };
        let token;
        (token, rest) = rest.split_at(length);
        let digits = token.strip_prefix('-').unwrap_or(token);
        let is_huge = digits.len() > 18
            && digits.bytes().all(|byte| byte.is_ascii_digit())
            && token.parse::<i64>().is_err();
        exact.extend(if is_huge { ["\"#", token, "\""] } else { ["", token, ""] });
    }
    let message = serde_json::from_str::<Json>(&exact).ok();
    message.and_then(|mut it| it.get_mut("body").map(Json::take)).unwrap_or_default()
}

/// The length of the JSON string at the start of `text`, with its quotes.
fn string_length(text: &str) -> usize {
    let mut is_escaped = true;
    let end = text.bytes().position(|byte| {
        let is_end = byte == b'"' && !is_escaped;
        is_escaped = byte == b'\\' && !is_escaped;
        is_end
    });
    end.map_or(text.len(), |end| end + 1)
}

/// A text that is equal for equal values, whatever the order of their fields.
pub fn canonical(json: &Json) -> String {
    let mut json = json.clone();
    json.sort_all_objects();
    json.to_string()
}

fn field<'j>(response: &'j Json, name: &str) -> Result<&'j Json, String> {
    response.get(name).ok_or_else(|| format!("`{name}` is missing"))
}

fn integer(response: &Json, name: &str) -> Result<i64, String> {
    field(response, name)?.as_i64().ok_or_else(|| format!("`{name}` must be an integer"))
}

/// Go encodes an empty slice or map as null.
fn array(json: &Json) -> Option<&[Json]> {
    json.as_array().map(Vec::as_slice).or(json.is_null().then_some(&[]))
}

/// Null if the map lacks the key. `None` if it is no map.
fn entry<'j>(map: &'j Json, key: &str) -> Option<&'j Json> {
    (map.is_object() || map.is_null()).then(|| &map[key])
}

/// Sorted, so that equal sets are equal values.
fn elements(response: &Json, name: &str) -> Result<Value, String> {
    let all = array(field(response, name)?).ok_or_else(|| format!("`{name}` must be a list"))?;
    let mut all: Vec<Value> = all.iter().map(value).collect();
    all.sort();
    Ok(Value::list(all))
}

/// Strings keep their quotes, so that `"1"` and `1` stay different.
fn id(id: &Json) -> Value {
    id.as_i64().map_or_else(|| canonical(id).as_str().into(), Value::Int)
}

/// The `[offset message]` pairs of a key in a `poll_ok`.
pub fn polled(response: &Json, key: &str) -> Result<Value, String> {
    let invalid = || "`msgs` must map keys to lists of `[offset, message]`".to_string();
    let messages = entry(field(response, "msgs")?, key).and_then(array).ok_or_else(invalid)?;
    let pair = |pair: &Json| match array(pair)? {
        [offset, message] => Some(Value::pair(offset.as_i64()?.into(), value(message))),
        _ => None,
    };
    messages.iter().map(pair).collect::<Option<Vec<_>>>().map(Value::list).ok_or_else(invalid)
}

/// Clients write no objects or fractions. As text, the checkers report them as never written.
fn value(json: &Json) -> Value {
    match json {
        Json::Null => Value::Nil,
        Json::Bool(truth) => Value::Bool(*truth),
        Json::String(text) => text.as_str().into(),
        Json::Array(items) => Value::list(items.iter().map(value)),
        Json::Number(_) | Json::Object(_) => id(json),
    }
}

pub fn members(list: &Value) -> &[Value] {
    if let Value::List(members) = list { members } else { &[] }
}
