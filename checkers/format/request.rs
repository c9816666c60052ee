//! The `Input` and `Output` of a Porcupine operation on one key.
//!
//! Go writes every field of a struct, so a known field may be unused if it has its zero value. Any other
//! field that the operation does not use is an error.

use serde_json::Value as Json;

use super::calls::{Step, get, only, scalar};
use super::doubts::{shell_word, unknown_result};
use super::fields::{ambiguous, is_among, plain};
use super::fit::standard_name;
use super::mapping::{Mapping, Status, has_result, returns_value};
use crate::abbreviate;
use crate::history::{Kind, MISMATCH, Value};
use crate::response::FROM_READ;

pub(super) const OPERATION: &[&str] = &["op", "f", "type", "operation", "method", "action", "kind"];
pub(super) const KEY: &[&str] = &["key", "k"];
pub(super) const NEW: &[&str] = &["value", "val", "new", "newvalue", "to"];
const OLD: &[&str] = &["old", "oldvalue", "expected", "expect", "from"];
pub(super) const RESULT: &[&str] = &["value", "val", "result"];
pub(super) const ERROR: &[&str] = &["err", "error", "status"];
pub(super) const SUCCESS: &[&str] = &["ok", "success", "swapped"];
const FOUND: &[&str] = &["found", "exists"];
pub(super) const UNKNOWN: &[&str] = &["unknown"];

/// A string without its quotes, or other JSON.
pub(super) fn text(json: &Json) -> String {
    json.as_str().map_or_else(|| json.to_string(), str::to_owned)
}

pub(super) fn is_zero(json: &Json) -> bool {
    json.is_null() || *json == "" || *json == 0 || *json == false
}

/// The non-null fields with one of these names.
fn named<'j>(object: &'j Json, names: &[&str]) -> impl Iterator<Item = (&'j String, &'j Json)> {
    let fields = object.as_object().into_iter().flatten();
    fields.filter(|(name, value)| !value.is_null() && is_among(name, names))
}

/// The value of synonymous fields.
///
/// # Errors
/// Two of them have different non-zero values.
pub(super) fn one<'j>(object: &'j Json, names: &[&str]) -> Result<Option<&'j Json>, String> {
    let mut filled = named(object, names).filter(|(_, value)| !is_zero(value));
    let Some((first, value)) = filled.next() else { return Ok(get(object, names)) };
    match filled.find(|(_, other)| *other != value) {
        Some((second, _)) => Err(ambiguous(first, second, names[0])),
        None => Ok(Some(value)),
    }
}

/// Rejects these fields unless they are zero or repeat `echo`.
fn unused(object: &Json, names: &[&str], [f, side]: [&str; 2], echo: &Value) -> Result<(), String> {
    match named(object, names).find(|(_, value)| !is_zero(value) && scalar(value) != *echo) {
        Some((name, _)) => Err(format!(
            "`{}` is set in the {side}, but a {f} does not use it; pass --map-op if this is another operation, or \
             --ignore-field {}",
            abbreviate::name(name),
            shell_word(&format!("{f}.{side}.{}", abbreviate::name(name)))
        )),
        None => Ok(()),
    }
}

/// The function that an `Op` names.
pub(super) fn function(op: &Json) -> Option<&'static str> {
    match op {
        Json::String(name) => standard_name(name),
        // The numbers of Porcupine's own key-value model.
        _ => ["read", "write", "append"].get(usize::try_from(op.as_u64()?).ok()?).copied(),
    }
}

/// The meaning of well-known errors.
pub(super) fn known_status(error: &str) -> Option<Status> {
    const INDETERMINATE: [&str; 6] =
        ["timeout", "timedout", "deadline", "connection", "unavailable", "contextcancel"];
    match plain(error).as_str() {
        // Go writes most `error` values as `{}`.
        _ if error == "{}" => Some(Status::Info),
        _ if error.is_empty() || error == FROM_READ => Some(Status::Ok),
        "ok" | "nil" | "none" | "success" => Some(Status::Ok),
        "errnokey" | "nokey" | "notfound" | "keynotfound" => Some(Status::Missing),
        "errversion" | "mismatch" => Some(Status::Mismatch),
        "errmaybe" | "unknown" | "info" | "eof" => Some(Status::Info),
        other => INDETERMINATE.iter().any(|word| other.contains(word)).then_some(Status::Info),
    }
}

/// What the error fields of the output of `f` mean, and the error's text.
///
/// # Errors
/// Neither the mapping nor the reader knows the error, or two fields disagree.
pub(super) fn status(
    output: &Json,
    f: &str,
    mapping: &Mapping,
) -> Result<(Status, Option<String>), String> {
    let mut failure: Option<(&String, Status, String)> = None;
    for (name, value) in named(output, ERROR).filter(|(_, value)| **value != "") {
        let error = text(value);
        let is_unset = is_zero(value) && plain(name) != "status";
        let known = if is_unset { Some(Status::Ok) } else { known_status(&error) };
        let status = resolve(&error, f, mapping, known).ok_or_else(|| {
            unknown_result(&format!("`{}`", abbreviate::name(name)), &error, &error)
        })?;
        match &failure {
            _ if status == Status::Ok => {}
            Some((first, other, _)) if *other != status => {
                return Err(ambiguous(first, name, "error"));
            }
            _ => failure = Some((name, status, error)),
        }
    }
    Ok(failure.map_or((Status::Ok, None), |(_, status, error)| (status, Some(error))))
}

/// The mapping overrides a known meaning, except that a wildcard does not turn success into an error.
fn resolve(error: &str, f: &str, mapping: &Mapping, known: Option<Status>) -> Option<Status> {
    let is_listed = || mapping.errors.contains_key(error);
    known.filter(|it| *it == Status::Ok && !is_listed()).or(mapping.status(error, f)).or(known)
}

/// The value of a Boolean field.
fn flag(output: &Json, names: &[&str]) -> Result<Option<bool>, String> {
    let mut first: Option<(&String, bool)> = None;
    for (name, value) in named(output, names) {
        let value = value.as_bool().ok_or_else(|| {
            let (name, word) = (abbreviate::name(name), shell_word(&abbreviate::name(name)));
            format!("`{name}` is not true or false; pass --map-field {word}=status and --map-error")
        })?;
        let (other, expected) = *first.get_or_insert((name, value));
        if value != expected {
            return Err(ambiguous(other, name, names[0]));
        }
    }
    Ok(first.map(|(_, value)| value))
}

/// The status of an operation without an error. `new` is the value that it sent.
fn outcome(output: &Json, f: &str, new: &Value, mapping: &Mapping) -> Result<Status, String> {
    let meaning = |subject: &str, result: &str, known: Option<Status>| {
        resolve(result, f, mapping, known).ok_or_else(|| {
            unknown_result(&format!("{subject} of a {f}"), result, &format!("{f}.{result}"))
        })
    };
    let refusal = (f == "cas").then_some(Status::Mismatch);
    if !output.is_object() {
        let known = match output {
            _ if has_result(f) => return Ok(Status::Ok),
            Json::Bool(false) => refusal,
            Json::Bool(true) => Some(Status::Ok),
            _ if f != "cas" && (is_zero(output) || scalar(output) == *new) => Some(Status::Ok),
            _ => output.as_str().and_then(known_status),
        };
        return meaning("`Output`", &text(output), known);
    }
    if flag(output, UNKNOWN)? == Some(true) {
        return Ok(Status::Info);
    }
    let found = flag(output, FOUND)?.filter(|_| returns_value(f));
    match (flag(output, SUCCESS)?, found) {
        (_, Some(true)) if one(output, RESULT)?.is_none_or(|it| *it == "") => {
            let name = abbreviate::name(named(output, FOUND).next().map_or("", |(name, _)| name));
            Err(format!(
                "`{name}` is true, but an empty value counts as a missing key; pass --ignore-field {}",
                shell_word(&name)
            ))
        }
        (_, Some(true)) => Ok(Status::Ok),
        (Some(false), _) => {
            let name = named(output, SUCCESS).next().map_or("", |(name, _)| name);
            let name = abbreviate::name(name);
            let entry = shell_word(&format!("{f}.{name}"));
            meaning(&format!("`{name}`"), "false", refusal)
                .map_err(|message| format!("{message}, or --ignore-field {entry}"))
        }
        (_, Some(false)) => Ok(Status::Missing),
        // With `omitempty`, a mismatch looks like this too.
        (None, _) if f == "cas" && !has_error_field(output) => meaning("`Output`", "empty", None),
        _ => Ok(Status::Ok),
    }
}

fn has_error_field(output: &Json) -> bool {
    output.as_object().is_some_and(|it| it.keys().any(|name| is_among(name, ERROR)))
}

/// Translates an operation. `has_returned` is false if its output is only a placeholder.
///
/// # Errors
/// A field, the operation or its result is not understood. The message names the flag that resolves it.
pub(super) fn step(
    input: &Json,
    output: &Json,
    has_returned: bool,
    mapping: &Mapping,
) -> Result<Step, String> {
    let unknown = [
        only(input, "Input", &[OPERATION, KEY, NEW, OLD].concat()),
        only(output, "Output", &[RESULT, ERROR, SUCCESS, FOUND, UNKNOWN].concat()),
    ];
    let unknown: Vec<String> = unknown.into_iter().filter_map(Result::err).collect();
    if !unknown.is_empty() {
        return Err(unknown.join("\n"));
    }
    let op = one(input, OPERATION)?.ok_or("`Input` must be an object with an `Op`")?;
    let f = function(op).ok_or_else(|| {
        let name = abbreviate::name(&text(op)).into_owned();
        format!(
            "unknown operation `{name}`; pass --map-op {}=NAME (such as read, write, cas or delete)",
            shell_word(&name)
        )
    })?;
    let value = |object, names| one(object, names).map(|it| it.map_or(Value::Nil, scalar));
    let new = value(input, NEW)?;
    let result = if output.is_object() { value(output, RESULT)? } else { scalar(output) };
    let argument = match f {
        "cas" => Value::pair(value(input, OLD)?, new.clone()),
        _ if returns_value(f) || f == "delete" => {
            unused(input, NEW, [f, "input"], &result).map(|()| Value::Nil)?
        }
        _ => new.clone(),
    };
    if f != "cas" {
        unused(input, OLD, [f, "input"], &Value::Nil)?;
    }
    let (status, error) = match has_returned.then(|| status(output, f, mapping)).transpose()? {
        None => (Status::Info, None),
        Some((Status::Ok, _)) => (outcome(output, f, &new, mapping)?, None),
        Some(failure) => failure,
    };
    if status != Status::Info && (!has_result(f) || status == Status::Missing) && f != "delete" {
        unused(output, RESULT, [f, "output"], &new)?;
        unused(output, FOUND, [f, "output"], &Value::Nil)?;
    }
    let (kind, is_mismatch) = status.completion(f);
    let output = match status {
        Status::Ok if has_result(f) => result,
        Status::Info => Value::Nil,
        _ => argument.clone(),
    };
    let error = match kind {
        _ if is_mismatch => Some(MISMATCH.to_owned()),
        // A failed cas without an error would be presumed to be a mismatch.
        Kind::Fail => error.or_else(|| Some("failed".to_owned())),
        Kind::Info => error,
        // The mapping decides whether it is checked that the key was missing.
        Kind::Ok if f == "delete" && status == Status::Missing => {
            error.or_else(|| Some("not found".to_owned()))
        }
        Kind::Ok | Kind::Invoke => None,
    };
    Ok(Step { f, key: one(input, KEY)?.map(text), input: argument, kind, output, error })
}
