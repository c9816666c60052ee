//! The fields of an event, under the names that suites give them and as spreadsheets write them.
//!
//! Letter case, colons, dashes and underscores do not matter. `client` is the process where there
//! is no `process`, and so on: the first name of each field counts, another only in its absence.
//! Numbers may be texts or end in `.0`. A negative time or index is none: that is how suites say
//! that they did not take it.

use std::fmt::Display;

use super::chunk::Entry;
use super::jsonl::function;
use super::names::{NameId, Names};
use crate::history::{Function, Kind, Process, Time, Value};
use crate::log::SEEK;

/// A field that an event can have.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Field {
    Index,
    Time,
    Process,
    Node,
    Type,
    F,
    Key,
    Value,
    Intended,
    Error,
    /// Whether a read is one of the end: `final?`.
    Final,
    /// The fencing token of a lock.
    Token,
    /// Whether an `assign` of a log rewinds the consumer: `seek-to-beginning?`.
    Seek,
}

/// A field, and whether it was said under its first name.
pub(super) type Named = (Field, bool);

/// What suites call the fencing token of a lock.
pub(super) const TOKENS: [&str; 6] =
    ["fence", "token", "fencingtoken", "fencetoken", "fencenumber", "zxid"];

/// Every name in the plain form of [`plain`], the first name of each field first.
const NAMES: [(Field, &[&str]); 13] = [
    (Field::Index, &["index", "idx", "eventindex"]),
    (Field::Time, &["time", "timestamp", "ts", "timens", "nanos"]),
    (
        Field::Process,
        &[
            "process",
            "proc",
            "processid",
            "client",
            "clientid",
            "thread",
            "threadid",
            "worker",
            "workerid",
            "session",
            "sessionid",
        ],
    ),
    (Field::Node, &["node", "host", "server"]),
    (Field::Type, &["type", "eventtype", "action", "kind", "status"]),
    (Field::F, &["f", "function", "func", "fn", "op", "operation"]),
    (Field::Key, &["key", "k"]),
    (Field::Value, &["value", "val", "v", "data"]),
    (Field::Intended, &["intended"]),
    (Field::Error, &["error", "err"]),
    (Field::Final, &["final"]),
    (Field::Token, &TOKENS),
    (Field::Seek, &["seektobeginning"]),
];

/// The field of that name.
pub(super) fn field(name: &str) -> Option<Named> {
    let first = match name {
        "index" => Field::Index,
        "time" => Field::Time,
        "process" => Field::Process,
        "node" => Field::Node,
        "type" => Field::Type,
        "f" => Field::F,
        "key" => Field::Key,
        "value" => Field::Value,
        "intended" => Field::Intended,
        "error" => Field::Error,
        other => {
            let name = plain(other);
            return NAMES.iter().find_map(|(field, names)| {
                let place = names.iter().position(|known| *known == name)?;
                Some((*field, place == 0))
            });
        }
    };
    Some((first, true))
}

/// In small letters, and nothing but letters and digits.
pub(crate) fn plain(name: &str) -> String {
    name.chars().filter(|c| c.is_alphanumeric()).flat_map(char::to_lowercase).collect()
}

/// What is known of an event while its fields are read.
#[derive(Debug, Default)]
pub(super) struct Draft {
    index: Option<u64>,
    time: Option<u64>,
    process: Option<Process>,
    /// A process that has a name and no number.
    named: Option<NameId>,
    node: Option<NameId>,
    kind: Option<Kind>,
    f: Option<Function>,
    key: Option<NameId>,
    value: Value,
    intended: Option<u64>,
    error: Option<NameId>,
    is_final: bool,
    token: Value,
    seeks: bool,
    /// One bit for each field that was said under its first name.
    said: u16,
}

impl Draft {
    /// Takes a field.
    ///
    /// # Errors
    /// What is wrong with its value, and what would be accepted.
    pub fn put(&mut self, named: Named, value: Value, names: &mut Names) -> Result<(), String> {
        match self.counts(named) {
            false => Ok(()),
            // It may be something else that is called so.
            true if !named.1 => self.set(named.0, value, names).or(Ok(())),
            true => self.set(named.0, value, names),
        }
    }

    /// As [`Draft::put`] of a text, which few fields keep.
    ///
    /// # Errors
    /// As [`Draft::put`].
    pub fn put_text(&mut self, named: Named, text: &str, names: &mut Names) -> Result<(), String> {
        match named {
            (Field::Type, true) => {
                self.counts(named);
                self.kind = Some(kind_of(text).ok_or_else(|| no_kind(text))?);
            }
            (Field::F, true) => {
                self.counts(named);
                self.f = Some(function(text.strip_prefix(':').unwrap_or(text), names));
            }
            (Field::Node | Field::Key | Field::Error, _) if self.counts(named) => {
                let name = Some(names.id(text));
                match named.0 {
                    Field::Node => self.node = name,
                    Field::Key => self.key = name,
                    _ => self.error = name,
                }
            }
            (Field::Node | Field::Key | Field::Error, _) => {}
            _ => return self.put(named, Value::Text(names.name(text)), names),
        }
        Ok(())
    }

    /// Whether a field of that name counts: not if it was said under its first name.
    fn counts(&mut self, (field, is_first): Named) -> bool {
        let bit = 1 << field as u16;
        self.said |= if is_first { bit } else { 0 };
        is_first || self.said & bit == 0
    }

    fn set(&mut self, field: Field, value: Value, names: &mut Names) -> Result<(), String> {
        match field {
            Field::Index => self.index = natural("index", &value)?,
            Field::Time => self.time = natural("time", &value)?,
            Field::Intended => self.intended = natural("intended", &value)?,
            Field::Process => (self.process, self.named) = process(&value, names)?,
            Field::Type => self.kind = Some(kind(&value)?),
            Field::F => match &value {
                Value::Text(name) => {
                    self.f = Some(function(name.strip_prefix(':').unwrap_or(name), names));
                }
                other => return Err(format!("`f` is `{other}`; expected a name such as read")),
            },
            Field::Node => self.node = name(value, names),
            Field::Key => self.key = name(value, names),
            Field::Error => self.error = name(value, names),
            Field::Value => self.value = value,
            Field::Final => self.is_final = value == Value::Bool(true),
            Field::Token => self.token = value,
            Field::Seek => self.seeks = value == Value::Bool(true),
        }
        Ok(())
    }

    pub fn has_process(&self) -> bool {
        self.process.is_some() || self.named.is_some()
    }

    pub fn has_function(&self) -> bool {
        self.f.is_some()
    }

    /// The event. Without a function it is a transaction, as in Elle's histories.
    ///
    /// # Errors
    /// It has no type.
    pub fn entry(self, line: u32, names: &mut Names) -> Result<Entry, String> {
        let mut entry = Entry {
            line,
            index: self.index,
            time: self.time.map(Time),
            process: self.process,
            named: self.named,
            node: self.node,
            kind: self.kind.ok_or("`type` is missing; expected invoke, ok, fail or info")?,
            f: self.f.unwrap_or_else(|| function("txn", names)),
            key: self.key,
            value: self.value,
            steps: 0..0,
            intended: self.intended.map(Time),
            error: self.error,
        };
        entry.mark(self.is_final, names);
        if self.token != Value::Nil
            && entry.kind == Kind::Ok
            && matches!(entry.f.as_str(), "acquire" | "lock")
        {
            entry.value = Value::list([Value::pair(TOKENS[0].into(), self.token)]);
        }
        if self.seeks
            && let Value::List(keys) = &mut entry.value
        {
            keys.push(Value::Text(names.name(SEEK)));
        }
        Ok(entry)
    }
}

/// A number from 0 on; nothing from a negative one.
fn natural(field: &str, value: &Value) -> Result<Option<u64>, String> {
    let number = match value {
        Value::Nil => return Ok(None),
        Value::Int(number) => return Ok(u64::try_from(*number).ok()),
        Value::Text(text) => whole_number(text),
        _ => None,
    };
    match number {
        Some(number) => Ok(u64::try_from(number).ok()),
        None if matches!(value, Value::Text(text) if text.trim().is_empty()) => Ok(None),
        None => {
            let unit = if field == "index" { "" } else { " in nanoseconds" };
            Err(format!("`{field}` is `{value}`; expected a non-negative integer{unit}"))
        }
    }
}

/// The number that a text says: `12`, `-1`, `12.0`, `1.2e3`.
pub(super) fn whole_number(text: &str) -> Option<i128> {
    let text = text.trim();
    text.parse().ok().or_else(|| {
        // Exact: what has no fraction and is not too long fits.
        let number: f64 = text.parse().ok()?;
        (number.fract() == 0.0 && number.abs() < 1e19).then_some(number as i128)
    })
}

/// A number, the nemesis, or a name.
fn process(value: &Value, names: &mut Names) -> Result<(Option<Process>, Option<NameId>), String> {
    let number = match value {
        Value::Nil => return Ok((None, None)),
        Value::Int(number) => Some(i128::from(*number)),
        Value::Text(text) if plain(text) == "nemesis" => return Ok((Some(Process::Nemesis), None)),
        Value::Text(text) => match whole_number(text) {
            None if !text.trim().is_empty() => return Ok((None, Some(names.id(text)))),
            number => number,
        },
        _ => None,
    };
    match number.and_then(|number| u64::try_from(number).ok()) {
        Some(number) => Ok((Some(Process::Client(number)), None)),
        None => Err(format!(
            "`process` is `{value}`; expected a non-negative integer, a name, or nemesis"
        )),
    }
}

/// What the event says of its operation.
fn kind(value: &Value) -> Result<Kind, String> {
    let kind = if let Value::Text(name) = value { kind_of(name) } else { None };
    kind.ok_or_else(|| no_kind(value))
}

fn no_kind(said: impl Display) -> String {
    format!("`type` is `{said}`; expected invoke, ok, fail or info")
}

fn kind_of(name: &str) -> Option<Kind> {
    let known = |name: &str| match name {
        "invoke" | "invocation" | "invoked" => Some(Kind::Invoke),
        "ok" => Some(Kind::Ok),
        "fail" | "failed" => Some(Kind::Fail),
        "info" => Some(Kind::Info),
        _ => None,
    };
    // Nearly all are written as we write them.
    known(name).or_else(|| known(&plain(name)))
}

/// A name from whatever was given for it; nothing from nil.
fn name(value: Value, names: &mut Names) -> Option<NameId> {
    match value {
        Value::Nil => None,
        Value::Text(name) => Some(names.id(&name)),
        other => Some(names.id(&other.to_string())),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_in_any_letter_case_and_the_first_name_counts() {
        assert_eq!(field(":Process"), Some((Field::Process, true)));
        assert_eq!(field("CLIENT_ID"), Some((Field::Process, false)));
        assert_eq!(field("clock-offsets"), None);
        let mut names = Names::default();
        for order in [["process", "client"], ["client", "process"]] {
            let mut draft = Draft::default();
            for name in order {
                let number = if name == "process" { 7 } else { 1 };
                draft.put(field(name).unwrap(), Value::Int(number), &mut names).unwrap();
            }
            assert_eq!(draft.process, Some(Process::Client(7)));
        }
        // Something else that is called client.
        let mut draft = Draft::default();
        draft.put(field("client").unwrap(), Value::Bool(true), &mut names).unwrap();
        assert!(!draft.has_process());
    }

    #[test]
    fn numbers_as_spreadsheets_write_them() {
        let number = |text: &str| natural("time", &text.into());
        assert_eq!(number("12"), Ok(Some(12)));
        assert_eq!(number(" 12.0 "), Ok(Some(12)));
        assert_eq!(number("1700000000000000001"), Ok(Some(1_700_000_000_000_000_001)));
        assert_eq!((number("-1"), number("")), (Ok(None), Ok(None)));
        assert!(number("1.5").unwrap_err().contains("`time` is `1.5`"));
    }
}
