//! The user's translation of a file's fields, operation names and error values.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use serde::{Deserialize, Serialize};
use serde_json::Value as Json;

use super::chunk::Chunk;
use super::fit::standard_name;
use super::jsonl::function;
use super::keyed::fields;
use crate::history::{Kind, List, MISMATCH, PRESUMED_MISMATCH, Process, Value};
use crate::verbatim;

/// How to read a file that uses names of its own. Names match in any letter case.
///
/// A field of an input or output may be qualified, as in `cas.Arg1`, `input.id` or `write.output.id`. An error
/// may be qualified by an operation. A qualified entry takes precedence. An error such as `applied:false` is the
/// value of a field beside an `ok` completion.
#[derive(Debug, Clone, Default, PartialEq, Eq, Deserialize)]
#[serde(default, deny_unknown_fields)]
#[non_exhaustive]
pub struct Mapping {
    /// From the file's field names to standard ones, such as `value`.
    pub fields: BTreeMap<String, String>,
    /// Fields that do not affect the verdict.
    pub ignore: BTreeSet<String>,
    /// From the file's operation names or numbers to those of the model.
    pub operations: BTreeMap<String, String>,
    /// What each error or status means. A leading or trailing `*` matches any text, and the longest
    /// matching entry applies.
    pub errors: BTreeMap<String, Status>,
    /// From the file's words for `type` to standard ones.
    pub types: BTreeMap<String, EventType>,
    /// The number of lines at the start of a file that are not events.
    #[serde(rename = "skip-lines")]
    pub skip_lines: usize,
    /// The authoritative order. Without it, a conflict is an [`Alternative`](super::Alternative).
    pub order: Option<Order>,
    #[serde(skip)]
    pub(super) is_verbatim: bool,
    #[serde(skip)]
    pub(super) forbids_late_effects: bool,
    /// Times that cannot be read are ordered by their digits. Only alternatives set this.
    #[serde(skip)]
    pub(super) approximates_times: bool,
}

/// The meaning of an error or status.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
#[non_exhaustive]
pub enum Status {
    /// The operation took effect.
    Ok,
    /// It did not take effect.
    Fail,
    /// It may have taken effect.
    Info,
    /// It did not take effect, because its condition was false.
    Mismatch,
    /// The key does not exist, or the queue is empty.
    Missing,
}

/// The meaning of a word in the field `type`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
#[non_exhaustive]
pub enum EventType {
    Invoke,
    Ok,
    Fail,
    Info,
    /// The line is not an event.
    Skip,
}

impl fmt::Display for EventType {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.serialize(f)
    }
}

impl EventType {
    pub(super) fn kind(self) -> Option<Kind> {
        match self {
            EventType::Invoke => Some(Kind::Invoke),
            EventType::Ok => Some(Kind::Ok),
            EventType::Fail => Some(Kind::Fail),
            EventType::Info => Some(Kind::Info),
            EventType::Skip => None,
        }
    }
}

/// What orders the events of a file.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
#[non_exhaustive]
pub enum Order {
    /// `index` or, without a unique one, the position in the file.
    Index,
    /// `time`. Events of different processes with equal times are concurrent.
    Time,
    /// As `Time`, but times are compared as text: by their length, and then by their bytes. They have no
    /// unit, so the history's clock counts events.
    Text,
}

impl fmt::Display for Status {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.serialize(f)
    }
}

impl Status {
    /// The type of the completion of `f`, and whether it is a mismatch.
    pub(super) fn completion(self, f: &str) -> (Kind, bool) {
        match self {
            Status::Ok => (Kind::Ok, false),
            Status::Info => (Kind::Info, false),
            Status::Missing if returns_value(f) || matches!(f, "delete" | "del") => {
                (Kind::Ok, false)
            }
            Status::Missing => (Kind::Fail, f == "cas"),
            Status::Mismatch => (Kind::Fail, true),
            Status::Fail => (Kind::Fail, false),
        }
    }
}

/// Whether the value of this function is in its completion instead of its invocation.
pub(super) fn returns_value(f: &str) -> bool {
    const NAMES: [&str; 12] = [
        "kv-get",
        "read",
        "get",
        "replica-read",
        "dequeue",
        "take",
        "consume",
        "receive",
        "drain",
        "pop",
        "poll",
        "generate",
    ];
    NAMES.iter().any(|name| name.eq_ignore_ascii_case(f))
}

/// Whether checkers use the output of this function.
pub(super) fn has_result(f: &str) -> bool {
    returns_value(f) || matches!(f, "txn" | "echo" | "contains" | "delete-min")
}

/// The entry without its qualifiers, if they are among the scopes.
fn unqualified<'e>(entry: &'e str, scopes: &[&str]) -> Option<&'e str> {
    let (scope, rest) = entry.split_once('.')?;
    // `put` is read as `write`, and either name selects it.
    let is_it = |it: &&str| {
        it.eq_ignore_ascii_case(scope)
            || standard_name(it).is_some_and(|it| Some(it) == standard_name(scope))
    };
    scopes.iter().any(is_it).then(|| unqualified(rest, scopes).unwrap_or(rest))
}

fn is_match(pattern: &str, text: &str) -> bool {
    let (core, text) = (pattern.trim_matches('*').to_lowercase(), text.to_lowercase());
    match (pattern.starts_with('*'), pattern.ends_with('*')) {
        (true, true) => text.contains(&core),
        (true, false) => text.ends_with(&core),
        (false, true) => text.starts_with(&core),
        (false, false) => text == core,
    }
}

fn lookup<'m, T>(entries: &'m BTreeMap<String, T>, name: &str) -> Option<&'m T> {
    entries.iter().find(|(from, _)| from.eq_ignore_ascii_case(name)).map(|(_, to)| to)
}

/// Whether the entry is `FIELD:VALUE` or `OPERATION.FIELD:VALUE`.
fn is_about(entry: &str, field: &str) -> bool {
    entry.split_once(':').is_some_and(|(name, _)| {
        let unqualified = name.split_once('.').map(|it| it.1);
        [Some(name), unqualified].into_iter().flatten().any(|it| it.eq_ignore_ascii_case(field))
    })
}

impl Mapping {
    /// Leaves inputs and outputs whole, for a model that interprets them itself. No keys are taken from
    /// values, and a Porcupine operation keeps its `Input` and `Output`.
    #[must_use]
    pub fn verbatim(self) -> Mapping {
        Mapping { is_verbatim: true, ..self }
    }

    /// The name that a field is read as; `None` if it is ignored.
    pub(super) fn field<'n>(&'n self, name: &'n str, scopes: &[&str]) -> Option<&'n str> {
        let entries = || {
            let renamed = self.fields.iter().map(|(from, to)| (from, Some(to.as_str())));
            self.ignore.iter().map(|from| (from, None)).chain(renamed)
        };
        let is_it = |entry: &str| entry.eq_ignore_ascii_case(name);
        let qualified = entries().find(|(from, _)| unqualified(from, scopes).is_some_and(is_it));
        qualified.or_else(|| entries().find(|(from, _)| is_it(from))).map_or(Some(name), |it| it.1)
    }

    /// The name that an unqualified entry gives the field.
    pub(super) fn target(&self, name: &str) -> Option<&str> {
        lookup(&self.fields, name).map(String::as_str)
    }

    pub(super) fn operation(&self, name: &str) -> Option<&str> {
        lookup(&self.operations, name).map(String::as_str)
    }

    /// The function that an `f` of the file stands for.
    pub(super) fn function<'f>(&'f self, f: &'f str) -> &'f str {
        let f = self.operation(f).unwrap_or(f);
        standard_name(f).unwrap_or(f)
    }

    pub(super) fn event_type(&self, word: &str) -> Option<EventType> {
        lookup(&self.types, word).copied()
    }

    /// What the user says that this error of `f` means.
    pub(super) fn status(&self, error: &str, f: &str) -> Option<Status> {
        self.error_entry(error, f).map(|(_, status)| status)
    }

    /// The most specific entry for an error.
    fn error_entry(&self, error: &str, f: &str) -> Option<(&str, Status)> {
        let matches = self.errors.iter().filter_map(|(entry, status)| {
            let qualified = unqualified(entry, &[f]);
            let pattern = qualified.unwrap_or(entry);
            let length = pattern.trim_matches('*').len();
            let rank = (qualified.is_some(), length, length == pattern.len());
            is_match(pattern, error).then_some((rank, (entry.as_str(), *status)))
        });
        matches.max_by_key(|(rank, _)| *rank).map(|(_, entry)| entry)
    }

    /// Whether an entry for deletes alone says that this result means a missing key. A general entry does
    /// not, because a retried delete also finds none.
    pub(super) fn is_checked_delete(&self, result: &str) -> bool {
        self.error_entry(result, "delete").is_some_and(|(entry, status)| {
            status == Status::Missing && unqualified(entry, &["delete"]).is_some()
        })
    }

    /// Whether some entry is about a value of this field.
    pub(super) fn has_results(&self, name: &str) -> bool {
        self.errors.keys().any(|entry| is_about(entry, name))
    }

    /// The error that a field beside a completion of `f` stands for, if an entry is about its value.
    pub(super) fn result(&self, name: &str, value: &Value, f: &str) -> Option<String> {
        let error = self.has_results(name).then(|| format!("{name}:{value}"))?;
        let (entry, _) = self.error_entry(&error, f)?;
        is_about(entry, name).then_some(error)
    }

    /// Whether some field is read under another name or with another value, or is not read.
    pub(super) fn changes_fields(&self) -> bool {
        !self.fields.is_empty() || !self.ignore.is_empty() || self.order == Some(Order::Text)
    }

    /// Renames and removes fields at any depth. Fields that get the same name are both kept.
    pub(super) fn rewrite_json(&self, json: &mut Json, scopes: &[&str]) {
        match json {
            _ if !self.changes_fields() => {}
            Json::Array(items) => items.iter_mut().for_each(|it| self.rewrite_json(it, scopes)),
            Json::Object(object) => {
                self.rename(object, scopes);
                object.values_mut().for_each(|it| self.rewrite_json(it, scopes));
            }
            _ => {}
        }
    }

    /// As [`Mapping::rewrite_json`], for the outermost fields.
    pub(super) fn rename(&self, object: &mut serde_json::Map<String, Json>, scopes: &[&str]) {
        if !self.changes_fields() {
            return;
        }
        for (name, value) in std::mem::take(object) {
            let Some(mut name) = self.field(&name, scopes).map(str::to_owned) else { continue };
            while object.contains_key(&name) {
                name.push('_');
            }
            object.insert(name, value);
        }
    }

    fn rewrite(&self, value: &mut Value, scopes: &[&str]) {
        if let Some(Ok(mut json)) = verbatim::text(value).map(serde_json::from_str::<Json>) {
            self.rewrite_json(&mut json, scopes);
            *value = verbatim::wrap(json.to_string());
            return;
        }
        let is_affected = |(name, _): (&str, &Value)| self.field(name, scopes) != Some(name);
        if fields(value).is_some_and(|mut all| all.any(is_affected)) {
            let pair = |(name, value): (&str, &Value)| {
                Some(Value::pair(self.field(name, scopes)?.into(), value.clone()))
            };
            let pairs: List = fields(value).into_iter().flatten().filter_map(pair).collect();
            *value = if pairs.is_empty() { Value::Nil } else { super::maps::map(pairs) };
        }
        if let Value::List(items) = value {
            items.iter_mut().for_each(|item| self.rewrite(item, scopes));
        }
    }

    /// Lists the entries, if there are any.
    pub(super) fn note(&self) -> Option<String> {
        let entries: Vec<String> = std::iter::empty()
            .chain(self.fields.iter().map(|(from, to)| format!("field `{from}` is `{to}`")))
            .chain(self.ignore.iter().map(|name| format!("field `{name}` is ignored")))
            .chain(self.operations.iter().map(|(from, to)| format!("operation `{from}` is `{to}`")))
            .chain(self.errors.iter().map(|(from, to)| format!("error `{from}` is {to}")))
            .chain(self.types.iter().map(|(from, to)| format!("type `{from}` is {to}")))
            .chain(
                (self.skip_lines > 0)
                    .then(|| format!("events begin after line {}", self.skip_lines)),
            )
            .collect();
        (!entries.is_empty()).then(|| format!("mapping: {}", entries.join(", ")))
    }
}

impl Chunk {
    /// Maps the operation names, values and errors of events. The parsers map the events' own fields.
    pub(super) fn apply_mapping(&mut self) {
        let Chunk { mapping, entries, names, .. } = self;
        if mapping.is_verbatim {
            for entry in entries.iter_mut().filter(|it| it.process != Some(Process::Nemesis)) {
                entry.value = verbatim::wrap(verbatim::to_json(&entry.value));
            }
        }
        if !mapping.changes_fields() && mapping.operations.is_empty() && mapping.errors.is_empty() {
            return;
        }
        for entry in entries.iter_mut().filter(|it| it.process != Some(Process::Nemesis)) {
            if let Some(name) = mapping.operation(entry.f.as_str()) {
                entry.f = function(name, names);
            }
            let f = entry.f.as_str();
            let is_call = entry.kind == Kind::Invoke;
            mapping.rewrite(&mut entry.value, &[f, if is_call { "input" } else { "output" }]);
            if !is_call && mapping.field("key", &[f, "output"]).is_none() {
                entry.key = None;
            }
            let error = entry.error.filter(|_| !is_call);
            let Some(status) = error.and_then(|it| mapping.status(names.get(it), f)) else {
                continue;
            };
            let (kind, is_mismatch) = status.completion(f);
            entry.kind = kind;
            if is_mismatch {
                entry.error = Some(names.id(MISMATCH));
            } else if kind == Kind::Fail && error.is_some_and(|it| &**names.get(it) == MISMATCH) {
                // `mismatch=fail` says that this store's mismatches prove nothing.
                entry.error = Some(names.id(PRESUMED_MISMATCH));
            }
            if status == Status::Missing {
                entry.value = Value::Nil;
            }
        }
    }
}
