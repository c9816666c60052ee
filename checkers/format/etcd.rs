//! Requests of etcd's robustness tests (`client-N/operations.json`), as operations of the
//! [versioned](crate::versioned) model.
//!
//! The shapes are those of `tests/robustness/model/types.go` in etcd. A revision or version of 0 in
//! a response was not recorded. As in etcd's own validation, a request with an `Error` may take
//! effect at any later time.

use serde_json::Value as Json;

use super::calls::{Step, get, only};
use super::fields::plain;
use super::{Mapping, Status};
use crate::abbreviate;
use crate::history::{Kind, Value};
use crate::versioned::record;

const TYPES: [&str; 6] = ["range", "txn", "compact", "defragment", "leasegrant", "leaserevoke"];
const STATUS: [&str; 7] = [
    "revision",
    "error",
    "clienterror",
    "persisted",
    "persistedrevision",
    "partialresponse",
    "memberid",
];
const RANGE: [&str; 4] = ["start", "end", "limit", "keysonly"];
const LEASES: &str = "leases are not modelled; record without them, or pass --model-program";

/// Whether an input is such a request.
pub(super) fn is_request(input: &Json) -> bool {
    let kind = get(input, &["type"]).and_then(Json::as_str);
    let others = ["leaseGrant", "leaseRevoke", "defragment", "compact"];
    kind.is_some_and(|kind| {
        (matches!(kind, "txn" | "range") && get(input, &[kind]).is_some()) || others.contains(&kind)
    })
}

/// The request as one operation, or as none if it is a defragmentation.
///
/// # Errors
/// It uses a lease, or a field is unknown or has the wrong type.
pub(super) fn steps(
    input: &Json,
    output: &Json,
    has_returned: bool,
    mapping: &Mapping,
) -> Result<Vec<Step>, String> {
    let input = Object::new(input, "Input".into(), &[&TYPES[..], &["type"]].concat())?;
    let output = Object::new(output, "Output".into(), &[&TYPES[..], &STATUS].concat())?;
    let (f, (request, response)) = match input.text("Type")? {
        "range" => ("kv-range", read(&input, &output)?),
        "txn" => ("kv-txn", transaction(&input, &output)?),
        "compact" => {
            let revision = input.object("Compact", &["revision"])?.number("Revision")?;
            output.object("Compact", &[])?;
            ("kv-compact", (vec![("revision", Some(revision.unwrap_or(0).into()))], Vec::new()))
        }
        "defragment" => return Ok(Vec::new()),
        _ => return Err(LEASES.to_owned()),
    };
    let error = Some(output.text("Error")?).filter(|error| !error.is_empty()).map(str::to_owned);
    let name = input.text("Type")?;
    let status = error.as_ref().map(|it| mapping.status(it, name).unwrap_or(Status::Info));
    let (kind, output) = match status {
        None if has_returned => (Kind::Ok, record(completion(&output, name, response)?)),
        None | Some(Status::Info) => (Kind::Info, Value::Nil),
        Some(Status::Fail) => (Kind::Fail, Value::Nil),
        Some(other) => {
            return Err(format!("an `Error` of etcd cannot be {other}; map it to fail or info"));
        }
    };
    Ok(vec![Step { f, key: None, input: record(request), kind, output, error }])
}

type Fields = Vec<(&'static str, Option<Value>)>;

fn completion(output: &Object<'_>, kind: &str, mut response: Fields) -> Result<Fields, String> {
    let error = |name: &str| Ok(vec![("error", Some(name.into()))]);
    match output.text("ClientError")? {
        "" => {}
        text if text.ends_with("has been compacted") => return error("compacted"),
        text if text.ends_with("is a future revision") => return error("future"),
        text => return Err(format!("unknown `ClientError` `{}`", abbreviate::message(text))),
    }
    let mut revision = output.positive("Revision")?;
    if output.flag("Persisted")? || output.flag("PartialResponse")? {
        if kind != "txn" {
            return Err(format!("a partial response to a {kind} request is not modelled"));
        }
        response = vec![("succeeded", Some("unknown".into()))];
        revision = output.positive("PersistedRevision")?.or(revision);
    } else if kind != "compact" && output.field(kind).is_none() {
        return Err(format!("`Output` has neither a {kind} response nor an `Error`"));
    }
    // The revision in the response to a compaction is not linearizable.
    response.push(("revision", revision.filter(|_| kind != "compact")));
    Ok(response)
}

fn read(input: &Object<'_>, output: &Object<'_>) -> Result<(Fields, Fields), String> {
    let options = input.object("Range", &[&RANGE[..], &["revision"]].concat())?;
    let mut request = range(&options)?;
    request.push(("revision", options.positive("Revision")?));
    Ok((request, result(&output.object("Range", &["kvs", "count"])?, options.flag("KeysOnly")?)?))
}

fn transaction(input: &Object<'_>, output: &Object<'_>) -> Result<(Fields, Fields), String> {
    let txn = input.object("Txn", &["conditions", "operationsonsuccess", "operationsonfailure"])?;
    let conditions = txn.objects("Conditions", &["key", "expectedrevision", "expectedversion"])?;
    let branch = |name| txn.objects(name, &["type", "range", "put", "delete"]);
    let (then, otherwise) = (branch("OperationsOnSuccess")?, branch("OperationsOnFailure")?);
    let request = vec![
        ("if", Some(records(conditions.iter().map(condition))?)),
        ("then", Some(records(then.iter().map(step))?)),
        ("else", Some(records(otherwise.iter().map(step))?)),
    ];
    let response = output.object("Txn", &["failure", "results"])?;
    let succeeded = !response.flag("Failure")?;
    let steps = if succeeded { then } else { otherwise };
    let results = response.objects("Results", &["kvs", "count", "deleted"])?;
    let results = records(results.iter().enumerate().map(|(position, it)| {
        let keys_only = |step: &Object<'_>| step.object("Range", &RANGE)?.flag("KeysOnly");
        result(it, steps.get(position).map_or(Ok(false), keys_only)?)
    }))?;
    let results = response.field("Results").map(|_| results);
    Ok((request, vec![("succeeded", Some(Value::Bool(succeeded))), ("results", results)]))
}

fn condition(it: &Object<'_>) -> Result<Fields, String> {
    let expected = match it.positive("ExpectedVersion")? {
        None => ("if-mod-revision", Some(it.number("ExpectedRevision")?.unwrap_or(0).into())),
        version => ("if-version", version),
    };
    Ok(vec![("key", Some(it.text("Key")?.into())), expected])
}

fn step(it: &Object<'_>) -> Result<Fields, String> {
    let (options, delete) = (it.object("Range", &RANGE)?, it.object("Delete", &["key"])?);
    let put = it.object("Put", &["key", "value", "leaseid"])?;
    match it.text("Type")? {
        "range-operation" => range(&options),
        "delete-operation" => Ok(vec![("delete", Some(delete.text("Key")?.into()))]),
        "put-operation" if put.number("LeaseID")?.unwrap_or(0) != 0 => Err(LEASES.to_owned()),
        "put-operation" => {
            Ok(vec![("put", Some(put.text("Key")?.into())), ("value", Some(value(&put)?))])
        }
        other => Err(format!("unknown etcd operation `{}`", abbreviate::name(other))),
    }
}

fn range(options: &Object<'_>) -> Result<Fields, String> {
    let end = match options.text("End")? {
        "" => None,
        // All keys from the start.
        "\0" => Some("".into()),
        end => Some(end.into()),
    };
    let start = Some(options.text("Start")?.into());
    Ok(vec![("start", start), ("end", end), ("limit", options.positive("Limit")?)])
}

fn result(it: &Object<'_>, keys_only: bool) -> Result<Fields, String> {
    let entry = |it: &Object<'_>| {
        Ok(vec![
            ("key", Some(it.text("Key")?.into())),
            ("value", Some(value(it)?).filter(|_| !keys_only)),
            ("version", it.positive("Version")?),
            ("mod-revision", it.positive("ModRevision")?),
        ])
    };
    let entries = it.objects("KVs", &["key", "value", "modrevision", "version"])?;
    Ok(vec![
        ("entries", Some(records(entries.iter().map(entry))?)),
        ("count", it.number("Count")?.map(Value::Int)),
        ("deleted", it.number("Deleted")?.map(Value::Int)),
    ])
}

/// Long values are recorded by their hash.
fn value(parent: &Object<'_>) -> Result<Value, String> {
    if let Some(Json::String(text)) = parent.field("Value") {
        return Ok(text.as_str().into());
    }
    let value = parent.object("Value", &["value", "hash"])?;
    let text = value.text("Value")?;
    Ok(value.positive("Hash")?.map_or_else(|| text.into(), |hash| Value::pair("hash".into(), hash)))
}

fn records(all: impl Iterator<Item = Result<Fields, String>>) -> Result<Value, String> {
    all.map(|fields| fields.map(record)).collect::<Result<_, _>>().map(Value::List)
}

/// A Go struct without unknown fields. An absent field has its zero value.
struct Object<'j> {
    json: &'j Json,
    path: String,
}

impl<'j> Object<'j> {
    fn new(json: &'j Json, path: String, known: &[&str]) -> Result<Self, String> {
        if !json.is_object() && !json.is_null() {
            return Err(format!("`{path}` is not an object"));
        }
        only(json, &path, known)?;
        Ok(Object { json, path })
    }

    fn field(&self, name: &str) -> Option<&'j Json> {
        get(self.json, &[&plain(name)])
    }

    fn typed<T>(
        &self,
        name: &str,
        expected: &str,
        convert: fn(&'j Json) -> Option<T>,
    ) -> Result<Option<T>, String> {
        let error = || format!("`{}.{name}` is not {expected}", self.path);
        self.field(name).map(|json| convert(json).ok_or_else(error)).transpose()
    }

    fn text(&self, name: &str) -> Result<&'j str, String> {
        self.typed(name, "a string", Json::as_str).map(Option::unwrap_or_default)
    }

    fn flag(&self, name: &str) -> Result<bool, String> {
        self.typed(name, "true or false", Json::as_bool).map(Option::unwrap_or_default)
    }

    fn number(&self, name: &str) -> Result<Option<i64>, String> {
        self.typed(name, "an integer", Json::as_i64)
    }

    fn positive(&self, name: &str) -> Result<Option<Value>, String> {
        Ok(self.number(name)?.filter(|number| *number > 0).map(Value::Int))
    }

    fn object(&self, name: &str, known: &[&str]) -> Result<Object<'j>, String> {
        Object::new(self.field(name).unwrap_or(&Json::Null), format!("{}.{name}", self.path), known)
    }

    fn objects(&self, name: &str, known: &[&str]) -> Result<Vec<Object<'j>>, String> {
        let items = self.typed(name, "a list", Json::as_array)?.into_iter().flatten();
        items.map(|item| Object::new(item, format!("{}.{name}", self.path), known)).collect()
    }
}
