//! The key-value operations of MIT's 6.5840 labs (`models1/kv.go`), as operations of the
//! [versioned](crate::versioned) model.
//!
//! A put succeeds if its `Version` is the key's, which is 0 for a missing key. `ErrMaybe` is the
//! response to a retry, so the put was evaluated before it returned, with an unknown result.

use serde_json::Value as Json;

use super::calls::{Step, get, only, scalar};
use super::mapping::{Mapping, Status};
use super::request::{ERROR, KEY, NEW, OPERATION, RESULT, function, is_zero, one, status, text};
use crate::history::{Kind, Value};
use crate::versioned::record;

const VERSION: &[&str] = &["version"];

/// Whether an input has a version. All operations of its file are then read by [`steps`].
pub(super) fn is_request(input: &Json) -> bool {
    get(input, VERSION).is_some()
}

/// # Errors
/// A field, the operation or its result is not understood.
pub(super) fn steps(
    input: &Json,
    output: &Json,
    has_returned: bool,
    mapping: &Mapping,
) -> Result<Vec<Step>, String> {
    only(input, "Input", &[OPERATION, KEY, NEW, VERSION].concat())?;
    only(output, "Output", &[RESULT, ERROR, VERSION].concat())?;
    let op = one(input, OPERATION)?.and_then(function).unwrap_or_default();
    let expected = version(input)?;
    let condition = ("if-version", expected.map(Value::Int));
    let (f, request) = match (op, expected) {
        ("read", None | Some(0)) => ("kv-get", Value::Nil),
        ("read", _) => {
            return Err("a get has a `Version`; pass --ignore-field get.input.Version".into());
        }
        ("write", Some(_)) => {
            ("kv-put", record([("value", Some(value(one(input, NEW)?))), condition]))
        }
        ("delete", Some(1..)) => ("kv-delete", record([condition])),
        ("write" | "delete", _) => {
            return Err(format!(
                "a {op} has no `Version`, so it could be unconditional or expect a missing key; \
                 record it as an event of `versioned-kv`"
            ));
        }
        _ => return Err("with versions, `Op` must be get, put or delete; pass --map-op".into()),
    };
    if has_returned && !output.is_object() {
        return Err("with versions, `Output` must be an object with `Err`".into());
    }
    let (status, error) =
        if has_returned { status(output, op, mapping)? } else { (Status::Info, None) };
    let is_retry =
        error.as_deref().is_some_and(|it| it == "ErrMaybe" && mapping.status(it, op).is_none());
    let write = |succeeded: Value, version: Option<i64>| {
        (Kind::Ok, record([("succeeded", Some(succeeded)), ("version", version.map(Value::Int))]))
    };
    let (kind, output) = match (op, status) {
        ("read", Status::Ok | Status::Missing) => (Kind::Ok, read(output, status)?),
        ("read", Status::Mismatch) | (_, Status::Fail) => (Kind::Fail, Value::Nil),
        ("write" | "delete", Status::Info) if is_retry => write("unknown".into(), None),
        (_, Status::Info) => (Kind::Info, Value::Nil),
        _ if one(output, RESULT)?.is_some_and(|it| !is_zero(it) && Some(it) != get(input, NEW)) => {
            return Err(format!("a {op} returned a value; pass --ignore-field {op}.output.Value"));
        }
        (_, Status::Missing) => write(Value::Bool(false), Some(0)),
        _ => write(Value::Bool(status == Status::Ok), version(output)?.filter(|it| *it > 0)),
    };
    let (key, error) = (one(input, KEY)?.map(text), error.filter(|_| kind != Kind::Ok));
    Ok(vec![Step { f, key, input: request, kind, output, error }])
}

fn read(output: &Json, status: Status) -> Result<Value, String> {
    let result = one(output, RESULT)?.filter(|it| **it != "");
    match (status, result, version(output)?) {
        (_, None, None | Some(0)) => Ok(Value::Nil),
        (Status::Missing, result, None | Some(0)) if result.is_none_or(is_zero) => Ok(Value::Nil),
        (Status::Missing, ..) => Err("a get of a missing key returned a value or version".into()),
        (_, _, Some(0)) => Err("a get returned a value with version 0; if its version was not \
                                recorded, pass --ignore-field output.Version"
            .into()),
        (_, result, version) => {
            Ok(record([("value", Some(value(result))), ("version", version.map(Value::Int))]))
        }
    }
}

/// The empty string is a value here, because the version says whether the key exists.
fn value(json: Option<&Json>) -> Value {
    json.map(scalar).filter(|value| *value != Value::Nil).unwrap_or_else(|| "".into())
}

fn version(object: &Json) -> Result<Option<i64>, String> {
    let error = "`Version` is not a count of puts; check opaque versions with --model-program";
    let count = |json: &Json| json.as_i64().filter(|it| *it >= 0).ok_or_else(|| error.to_owned());
    one(object, VERSION)?.map(count).transpose()
}
