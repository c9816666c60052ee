//! Requests of etcd's robustness suite (`client-N/operations.json`), each as reads and writes of
//! single keys.
//!
//! A transaction becomes its operations, all in the time that it took; what they depended on
//! (revisions, conditions) is not looked at, so nothing is refuted that etcd was free to do. A range
//! says something of the keys that it returned. A put with a lease is refused: its value may vanish.

use serde_json::Value as Json;

use super::calls::{Step, get, scalar};
use crate::history::{Kind, Value};

/// Whether an input is such a request.
pub(super) fn is_request(input: &Json) -> bool {
    let kind = get(input, &["type"]).and_then(Json::as_str);
    let others = ["leaseGrant", "leaseRevoke", "defragment", "compact"];
    kind.is_some_and(|kind| {
        (matches!(kind, "txn" | "range") && get(input, &[kind]).is_some()) || others.contains(&kind)
    })
}

/// What the request did; nothing if it is none to keys.
///
/// # Errors
/// What cannot be told of it.
pub(super) fn steps(input: &Json, output: &Json) -> Result<Vec<Step>, String> {
    let error = get(output, &["error", "clienterror"]).and_then(Json::as_str);
    let is_persisted = get(output, &["persisted", "partialresponse"]).and_then(Json::as_bool);
    let error = error.filter(|error| !error.is_empty()).map(str::to_owned);
    let error =
        error.or_else(|| Some("no response".to_owned()).filter(|_| is_persisted == Some(true)));
    if let Some(range) = get(input, &["range"]) {
        // An old revision says nothing of the present one.
        let is_old = get(range, &["revision"]).and_then(Json::as_i64).unwrap_or_default() != 0;
        let answer = get(output, &["range"]).filter(|_| error.is_none() && !is_old);
        return Ok(answer.map(|answer| reads(range, answer)).unwrap_or_default());
    }
    let Some(txn) = get(input, &["txn"]) else { return Ok(Vec::new()) };
    let answer = get(output, &["txn"]);
    let has_failed = answer.and_then(|answer| get(answer, &["failure"])).and_then(Json::as_bool);
    let branches: &[&str] = match (&error, has_failed) {
        (Some(_), _) => &["operationsonsuccess", "operationsonfailure"],
        (None, Some(true)) => &["operationsonfailure"],
        (None, _) => &["operationsonsuccess"],
    };
    let all = |json: Option<&Json>| json.and_then(Json::as_array).cloned().unwrap_or_default();
    let results = all(answer.and_then(|answer| get(answer, &["results"])));
    let mut steps = Vec::new();
    for operation in
        branches.iter().flat_map(|branch| all(get(txn, &[branch])).into_iter().enumerate())
    {
        steps.extend(step(&operation.1, results.get(operation.0), error.as_ref())?);
    }
    Ok(steps)
}

/// One operation of a transaction.
fn step(
    operation: &Json,
    result: Option<&Json>,
    error: Option<&String>,
) -> Result<Vec<Step>, String> {
    let kind = get(operation, &["type"]).and_then(Json::as_str).unwrap_or_default();
    let part = |name: &str| get(operation, &[name]).unwrap_or(&Json::Null);
    let (change, value) = match kind {
        "range-operation" => {
            let result = result.filter(|_| error.is_none());
            return Ok(result.map(|result| reads(part("range"), result)).unwrap_or_default());
        }
        "put-operation" => {
            let put = part("put");
            if get(put, &["leaseid"]).and_then(Json::as_i64).unwrap_or_default() != 0 {
                return Err(
                    "a put with a lease is not supported, because its value may expire".to_owned()
                );
            }
            (put, get(put, &["value"]).map_or(Value::Nil, value_or_hash))
        }
        "delete-operation" => (part("delete"), Value::Nil),
        other => return Err(format!("unknown etcd operation `{other}`")),
    };
    let kind = if error.is_some() { Kind::Info } else { Kind::Ok };
    let key = get(change, &["key"]).and_then(Json::as_str).map(str::to_owned);
    Ok(vec![Step {
        f: "write",
        key,
        input: value.clone(),
        kind,
        output: value,
        error: error.cloned(),
    }])
}

/// What a range says of each key: of a single one also that it is not there.
fn reads(range: &Json, answer: &Json) -> Vec<Step> {
    let read = |key: &Json, output: Value| Step {
        f: "read",
        key: key.as_str().map(str::to_owned),
        input: Value::Nil,
        kind: Kind::Ok,
        output,
        error: None,
    };
    let found = get(answer, &["kvs"]).and_then(Json::as_array).map_or(&[][..], Vec::as_slice);
    let start = get(range, &["start"]).unwrap_or(&Json::Null);
    let is_single = get(range, &["end"]).and_then(Json::as_str).unwrap_or_default().is_empty();
    if is_single && found.is_empty() {
        return vec![read(start, Value::Nil)];
    }
    let pairs =
        found.iter().filter_map(|pair| Some((get(pair, &["key"])?, get(pair, &["value"])?)));
    pairs.map(|(key, value)| read(key, value_or_hash(value))).collect()
}

/// Long values were recorded by their hash.
fn value_or_hash(value: &Json) -> Value {
    match (get(value, &["value"]), get(value, &["hash"]).and_then(Json::as_u64)) {
        (_, Some(hash @ 1..)) => Value::Text(format!("hash {hash}").into()),
        (Some(text), _) => scalar(text),
        (None, _) if value.is_object() => Value::Nil,
        (None, _) => scalar(value),
    }
}
