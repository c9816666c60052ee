//! Converts operations to calls. Every field must be understood.

use super::VERSIONED_KV;
use super::call::{Call, Condition, ReadEntry, Request, Response, RevisionError, Step, StepResult};
use crate::format::unknown_field;
use crate::history::{Name, Operation, Outcome, Value};
use crate::words::list;

/// A failed operation is read as a condition that did not hold.
pub(super) fn call(operation: &Operation) -> Result<Call, String> {
    let request = request(operation)?;
    let response = match operation.outcome {
        Outcome::Ok => Some(response(operation)?),
        Outcome::Fail => Some(Response { succeeded: Some(false), ..Response::default() }),
        Outcome::Info => None,
    };
    let call = Call { request, response };
    let is_unrecorded = |(step, result): (&Step, Option<&StepResult>)| {
        matches!(step, Step::Get(_) | Step::Range { .. })
            && result.is_none_or(|it| it.entries.is_none() && it.count.is_none())
    };
    if call.succeeded().is_some() && call.steps().any(is_unrecorded) {
        return Err("a range has neither `entries` nor `count`; record an empty one as []".into());
    }
    Ok(call)
}

pub(super) fn request(operation: &Operation) -> Result<Request, String> {
    if !super::is_request(operation) {
        let functions = list(VERSIONED_KV.functions);
        return Err(format!("`{}` is not supported; expected {functions}", operation.f));
    }
    map(&operation.input, |input| {
        let mut request = Request::default();
        match operation.f.as_str() {
            "kv-get" => {
                request.then = vec![Step::Get(key(operation))];
                request.snapshot = input.get("revision", number)?;
            }
            "kv-range" => {
                request.then = vec![range(input)?];
                request.snapshot = input.get("revision", number)?;
            }
            "kv-put" => {
                request.conditions = conditions(&key(operation), input)?;
                request.then = vec![Step::Put(key(operation), input.require("value", any)?)];
            }
            "kv-create" => {
                request.conditions = vec![(key(operation), Condition::Version(0))];
                request.then = vec![Step::Put(key(operation), input.require("value", any)?)];
            }
            "kv-delete" => {
                request.conditions = conditions(&key(operation), input)?;
                request.then = vec![Step::Delete(key(operation))];
            }
            "kv-compact" => request.compact = Some(input.require("revision", number)?),
            _ => {
                let condition = |it: &mut Fields<'_>| conditions(&it.require("key", name)?, it);
                request.conditions = input.maps("if", condition)?.unwrap_or_default().concat();
                request.then = input.maps("then", step)?.unwrap_or_default();
                request.otherwise = input.maps("else", step)?.unwrap_or_default();
                request.before_revision = input.get("before-revision", number)?;
            }
        }
        Ok(request)
    })
}

/// Operations without a key share one, as in the other models.
fn key(operation: &Operation) -> Name {
    operation.key.clone().unwrap_or_default()
}

fn conditions(key: &Name, fields: &mut Fields<'_>) -> Result<Vec<(Name, Condition)>, String> {
    let version = fields.get("if-version", number)?.map(Condition::Version);
    let revision = fields.get("if-mod-revision", number)?.map(Condition::ModRevision);
    Ok(version.into_iter().chain(revision).map(|it| (key.clone(), it)).collect())
}

fn step(fields: &mut Fields<'_>) -> Result<Step, String> {
    if let Some(key) = fields.get("put", name)? {
        return Ok(Step::Put(key, fields.require("value", any)?));
    }
    fields.get("delete", name)?.map_or_else(|| range(fields), |key| Ok(Step::Delete(key)))
}

fn range(fields: &mut Fields<'_>) -> Result<Step, String> {
    let start = fields.require("start", name)?;
    let limit = fields.get("limit", number)?.filter(|limit| *limit > 0);
    Ok(match fields.get("end", name)? {
        Some(end) => Step::Range { start, end: Some(end).filter(|end| !end.is_empty()), limit },
        None => Step::Get(start),
    })
}

fn response(operation: &Operation) -> Result<Response, String> {
    let f = operation.f.as_str();
    let mut response = Response { succeeded: Some(true), ..Response::default() };
    // Jepsen's completions repeat the input of a write. These outputs can equal their input by chance.
    if operation.output == operation.input && !matches!(f, "kv-get" | "kv-range" | "kv-compact") {
        return Ok(response);
    }
    map(&operation.output, |output| {
        if let Some(error) = output.get("error", error)? {
            return Ok(Response { error: Some(error), ..Response::default() });
        }
        response.revision = output.get("revision", number)?;
        response.succeeded = output.get("succeeded", success)?.unwrap_or(Some(true));
        match f {
            "kv-get" => {
                let mut entry = entry(key(operation), output)?;
                let is_set = |number: Option<u64>| number.is_some_and(|it| it > 0);
                let exists =
                    entry.value.is_some() || is_set(entry.version) || is_set(entry.mod_revision);
                if output.has("value") {
                    entry.value.get_or_insert_default();
                }
                let entries = Some(Vec::from_iter(exists.then_some(entry)));
                response.results = Some(vec![StepResult { entries, ..StepResult::default() }]);
            }
            "kv-range" => response.results = Some(vec![result(output)?]),
            "kv-txn" => response.results = output.maps("results", result)?,
            "kv-compact" => {}
            _ => {
                response.version = output.get("version", number)?.map(|it| (key(operation), it));
                // A delete whose condition failed has no result, and deleted nothing.
                let has_run = response.succeeded == Some(true);
                let deleted = output.get("deleted", number)?.filter(|it| has_run || *it > 0);
                let result = StepResult { deleted, ..StepResult::default() };
                response.results = deleted.map(|_| vec![result]);
            }
        }
        Ok(response)
    })
}

fn result(fields: &mut Fields<'_>) -> Result<StepResult, String> {
    Ok(StepResult {
        entries: fields.maps("entries", |it| entry(it.require("key", name)?, it))?,
        count: fields.get("count", number)?,
        deleted: fields.get("deleted", number)?,
    })
}

fn entry(key: Name, fields: &mut Fields<'_>) -> Result<ReadEntry, String> {
    Ok(ReadEntry {
        key,
        value: fields.get("value", any)?,
        version: fields.get("version", number)?,
        mod_revision: fields.get("mod-revision", number)?,
    })
}

/// Converts a field's value. The error is the expected type.
type Convert<T> = fn(&Value) -> Result<T, &'static str>;

fn any(value: &Value) -> Result<Value, &'static str> {
    Ok(value.clone())
}

fn number(value: &Value) -> Result<u64, &'static str> {
    match value {
        Value::Int(number @ 0..) => Ok(number.unsigned_abs()),
        _ => Err("a non-negative integer"),
    }
}

fn name(value: &Value) -> Result<Name, &'static str> {
    match value {
        Value::Text(text) => Ok(text.clone()),
        _ => Err("a string"),
    }
}

fn success(value: &Value) -> Result<Option<bool>, &'static str> {
    match value {
        Value::Bool(succeeded) => Ok(Some(*succeeded)),
        Value::Text(text) if text == "unknown" => Ok(None),
        _ => Err("true, false or \"unknown\""),
    }
}

fn error(value: &Value) -> Result<RevisionError, &'static str> {
    match name(value).as_deref() {
        Ok("compacted") => Ok(RevisionError::Compacted),
        Ok("future") => Ok(RevisionError::Future),
        _ => Err("\"compacted\" or \"future\""),
    }
}

/// A map, and the names that were looked up in it.
struct Fields<'v> {
    fields: Vec<(&'v str, &'v Value)>,
    known: Vec<&'static str>,
}

/// Reads a map, and rejects the fields that `read` did not look up. Nil is the empty map.
fn map<T>(
    value: &Value,
    read: impl FnOnce(&mut Fields<'_>) -> Result<T, String>,
) -> Result<T, String> {
    fn field(item: &Value) -> Option<(&str, &Value)> {
        let (Value::Text(name), value) = item.as_pair()? else { return None };
        Some((name, value))
    }
    let fields = match value {
        Value::Nil => Some(Vec::new()),
        Value::List(items) => items.iter().map(field).collect(),
        _ => None,
    };
    let fields = fields.ok_or_else(|| format!("expected a map, found {value:#}"))?;
    let mut map = Fields { fields, known: Vec::new() };
    let result = read(&mut map)?;
    match map.fields.iter().find(|(name, _)| !map.known.contains(name)) {
        None => Ok(result),
        Some((name, _)) => Err(unknown_field(name, &format!("a map of {}", map.known.join(", ")))),
    }
}

impl<'v> Fields<'v> {
    fn has(&self, name: &str) -> bool {
        self.fields.iter().any(|(own, _)| *own == name)
    }

    fn find(&mut self, name: &'static str) -> Option<&'v Value> {
        self.known.push(name);
        self.fields.iter().find(|(own, _)| *own == name).map(|(_, value)| *value)
    }

    /// A field that is nil counts as absent.
    fn get<T>(&mut self, name: &'static str, convert: Convert<T>) -> Result<Option<T>, String> {
        let Some(value) = self.find(name).filter(|it| **it != Value::Nil) else { return Ok(None) };
        let error = |expected| format!("`{name}` is {value:#}; expected {expected}");
        convert(value).map(Some).map_err(error)
    }

    fn require<T>(&mut self, name: &'static str, convert: Convert<T>) -> Result<T, String> {
        self.get(name, convert)?.ok_or_else(|| format!("`{name}` is missing"))
    }

    /// A list of maps. Nil is the empty list, as Go writes it.
    fn maps<T>(
        &mut self,
        name: &'static str,
        read: impl Fn(&mut Fields<'_>) -> Result<T, String>,
    ) -> Result<Option<Vec<T>>, String> {
        let all = |value: &Value| match value {
            Value::Nil => Ok(Vec::new()),
            Value::List(items) => items.iter().map(|item| map(item, &read)).collect(),
            _ => Err(format!("`{name}` is {value:#}; expected a list")),
        };
        self.find(name).map(all).transpose()
    }
}
