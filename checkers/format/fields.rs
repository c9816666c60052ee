//! The fields of an event, under the names that suites give them and as spreadsheets write them.
//!
//! Letter case, colons, dashes and underscores do not matter. `client` is the process where there
//! is no `process`, and so on: the first name of each field counts, another only in its absence.
//! Numbers may be texts or end in `.0`. A negative time or index is none: that is how suites say
//! that they did not take it.

use super::Mapping;
use super::chunk::{Chunk, Entry};
use super::doubts::shell_word;
use super::jsonl::function;
use super::names::{NameId, Names};
use super::rows::{self, Row};
use super::timestamp::Timestamp;
use crate::abbreviate;
use crate::history::{Function, Kind, Name, Process, Time, Value};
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

/// What a field of an event is read as.
#[derive(Debug, Clone, PartialEq)]
pub(super) enum Named {
    Standard(Field),
    /// Counts only in the absence of the standard name.
    Synonym(Field, Name),
    /// Named by the user's mapping. Overrides the standard name unless it is nil.
    Mapped(Field),
    Unknown(Name),
    Ignored,
}

impl Named {
    pub fn new(name: &str, mapping: &Mapping, names: &mut Names) -> Named {
        let Some(mapped) = mapping.field(name, &[]) else { return Named::Ignored };
        match field(mapped) {
            Some((field, _)) if mapped != name => Named::Mapped(field),
            Some((field, true)) => Named::Standard(field),
            Some((field, false)) => Named::Synonym(field, names.name(name)),
            None => Named::Unknown(names.name(name)),
        }
    }

    pub fn field(&self) -> Option<Field> {
        match self {
            Named::Standard(field) | Named::Synonym(field, _) | Named::Mapped(field) => {
                Some(*field)
            }
            Named::Unknown(_) | Named::Ignored => None,
        }
    }
}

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

/// The field of that name, and whether the name is its standard one.
pub(super) fn field(name: &str) -> Option<(Field, bool)> {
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
            // Runs for every annotation, so it does not allocate.
            let (mut letters, mut length) = ([0; 16], 0);
            for letter in other.bytes().filter(|it| it.is_ascii_alphanumeric() || !it.is_ascii()) {
                *letters.get_mut(length)? = letter.to_ascii_lowercase();
                length += 1;
            }
            return NAMES.iter().find_map(|(field, names)| {
                let place =
                    names.iter().position(|known| known.as_bytes() == &letters[..length])?;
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

/// Whether the [`plain`] form of the name is one of these, which are ASCII.
pub(super) fn is_among(name: &str, names: &[&str]) -> bool {
    let letters = || name.chars().filter(|c| c.is_alphanumeric()).map(|c| c.to_ascii_lowercase());
    names.iter().any(|known| letters().eq(known.chars()))
}

/// The message for two fields that compete for one role.
pub(super) fn ambiguous(first: &str, second: &str, role: &str) -> String {
    let [first, second] = [first, second].map(abbreviate::name);
    format!("`{first}` and `{second}` could both be `{role}`; pass --ignore-field with one of them")
}

/// The unknown fields of an event that are not nil.
pub(super) type Unknown = Vec<(Name, Value)>;

/// What is known of an event while its fields are read.
#[derive(Debug, Default)]
pub(super) struct Draft {
    index: Option<u64>,
    time: Option<Timestamp>,
    process: Option<Process>,
    /// A process that has a name and no number.
    named: Option<NameId>,
    node: Option<NameId>,
    kind: Option<Kind>,
    /// The mapping says that this type is no event.
    is_skipped: bool,
    f: Option<Function>,
    key: Option<NameId>,
    value: Value,
    intended: Option<u64>,
    error: Option<NameId>,
    is_final: bool,
    token: Value,
    seeks: bool,
    /// One bit for each field that has a value.
    given: u16,
    /// Synonyms and mapped fields, which are resolved when all fields are known.
    deferred: Vec<(Named, Value)>,
    unknown: Unknown,
}

impl Draft {
    /// Takes a field.
    ///
    /// # Errors
    /// What is wrong with its value, and what would be accepted.
    pub fn put(&mut self, named: Named, value: Value, chunk: &mut Chunk) -> Result<(), String> {
        match named {
            Named::Standard(field) => return self.set(field, value, chunk),
            Named::Unknown(name) if value != Value::Nil => self.unknown.push((name, value)),
            Named::Unknown(_) | Named::Ignored => {}
            Named::Mapped(_) => self.deferred.insert(0, (named, value)),
            Named::Synonym(..) => self.deferred.push((named, value)),
        }
        Ok(())
    }

    /// As [`Draft::put`] of a text, which few fields keep.
    ///
    /// # Errors
    /// As [`Draft::put`].
    pub fn put_text(&mut self, named: Named, text: &str, chunk: &mut Chunk) -> Result<(), String> {
        let names = &mut chunk.names;
        match named {
            Named::Standard(Field::Type) => self.set_type(text, &chunk.mapping)?,
            Named::Standard(Field::F) => {
                self.f = Some(function(text.strip_prefix(':').unwrap_or(text), names));
            }
            Named::Standard(Field::Node) => self.node = Some(names.id(text)),
            Named::Standard(Field::Key) => self.key = Some(names.id(text)),
            Named::Standard(Field::Error) => self.error = Some(names.id(text)),
            // Times do not repeat, so they are not shared.
            _ if named.field() == Some(Field::Time) => return self.put(named, text.into(), chunk),
            _ => return self.put(named, Value::Text(names.name(text)), chunk),
        }
        self.given |= named.field().map_or(0, |field| 1 << field as u16);
        Ok(())
    }

    fn set_type(&mut self, word: &str, mapping: &Mapping) -> Result<(), String> {
        self.kind = match mapping.event_type(word.strip_prefix(':').unwrap_or(word)) {
            Some(mapped) => mapped.kind(),
            None => Some(kind_of(word).ok_or_else(|| {
                let word = abbreviate::name(word);
                format!(
                    "`type` is `{word}`; pass --map-type {}=TYPE (invoke, ok, fail, info or skip)",
                    shell_word(&word)
                )
            })?),
        };
        self.is_skipped = self.kind.is_none();
        Ok(())
    }

    fn has(&self, field: Field) -> bool {
        self.given & 1 << field as u16 != 0
    }

    /// Applies the mapped fields, and then the synonyms of fields that are still absent.
    ///
    /// # Errors
    /// A mapped field has an invalid value.
    fn resolve(&mut self, line: u32, chunk: &mut Chunk) -> Result<(), String> {
        let mut used: Vec<(Field, Name, Value)> = Vec::new();
        let mut mapped_time: Option<Timestamp> = None;
        for (named, value) in std::mem::take(&mut self.deferred) {
            match named {
                Named::Mapped(field) if value != Value::Nil => {
                    self.set(field, value, chunk)?;
                    // A completion may have the time of its invocation too.
                    if field == Field::Time {
                        mapped_time = mapped_time.max(self.time);
                        self.time = mapped_time;
                    }
                }
                Named::Synonym(field, name) if value != Value::Nil => {
                    let role = NAMES[field as usize].1[0];
                    // With a value of another type, the name means something else.
                    let is_typical = field != Field::Time || natural(role, &value).is_ok();
                    if is_typical
                        && !self.has(field)
                        && self.set(field, value.clone(), chunk).is_ok()
                    {
                        chunk.annotations.synonyms.insert((name.clone(), role));
                        used.push((field, name, value));
                        continue;
                    }
                    if let Some((_, first, _)) =
                        used.iter().find(|it| it.0 == field && it.2 != value)
                        && !matches!(field, Field::Node | Field::Process)
                        && is_typical
                        && Draft::default().set(field, value.clone(), chunk).is_ok()
                    {
                        let message = ambiguous(first, &name, role);
                        chunk.problem(line as usize, super::ProblemKind::Unreadable, message);
                    }
                    self.unknown.push((name, value));
                }
                _ => {}
            }
        }
        Ok(())
    }

    fn set(&mut self, field: Field, value: Value, chunk: &mut Chunk) -> Result<(), String> {
        let names = &mut chunk.names;
        match field {
            Field::Index => self.index = natural("index", &value)?,
            Field::Time => self.time = Timestamp::read("time", &value)?,
            Field::Intended => self.intended = natural("intended", &value)?,
            Field::Process => (self.process, self.named) = process(&value, names)?,
            Field::Type => self.set_type(&value.to_string(), &chunk.mapping)?,
            Field::F => match &value {
                Value::Text(name) => {
                    self.f = Some(function(name.strip_prefix(':').unwrap_or(name), names));
                }
                // For `--map-op`.
                Value::Int(number) => self.f = Some(function(&number.to_string(), names)),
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
        self.given |= 1 << field as u16;
        Ok(())
    }

    fn has_process(&self) -> bool {
        self.process.is_some() || self.named.is_some()
    }

    /// Adds the event or the row to the chunk. Without a function it is a transaction, as in Elle's
    /// histories.
    ///
    /// # Errors
    /// A required field is missing, or a value is invalid.
    pub fn add_to(mut self, line: u32, chunk: &mut Chunk, absent: Absent) -> Result<(), String> {
        self.resolve(line, chunk)?;
        if self.is_skipped {
            chunk.passed_over += 1;
            return Ok(());
        }
        let is_row = rows::is_row(self.kind, &self.unknown, &chunk.mapping);
        let required = [
            ("process", self.has_process() || is_row || absent == Absent::Allowed),
            ("f", self.f.is_some() || absent == Absent::Allowed),
            ("type", self.kind.is_some() || is_row),
        ];
        if let Some((name, _)) = required.iter().find(|(_, is_there)| !is_there) {
            return Err(format!("`{name}` is missing; pass --map-field NAME={name}"));
        }
        let (has_value, has_type) = (self.has(Field::Value), self.kind.is_some());
        let (time, is_final, unknown) =
            (self.time, self.is_final, std::mem::take(&mut self.unknown));
        let (token, seeks) = (std::mem::take(&mut self.token), self.seeks);
        let mut entry = self.entry(line, &mut chunk.names);
        if is_row {
            entry.attach(token, seeks, chunk)?;
            return Row { completion: entry, unknown, has_value, has_type, is_final }.add_to(chunk);
        }
        chunk.annotate(&mut entry, unknown, has_value);
        entry.mark(is_final && !chunk.mapping.is_verbatim, &mut chunk.names);
        entry.attach(token, seeks, chunk)?;
        chunk.push_at(entry, time);
        Ok(())
    }

    fn entry(self, line: u32, names: &mut Names) -> Entry {
        Entry {
            line,
            index: self.index,
            time: self.time.map(|it| Time(it.whole)),
            process: self.process,
            named: self.named,
            node: self.node,
            kind: self.kind.unwrap_or(Kind::Ok),
            f: self.f.unwrap_or_else(|| function("txn", names)),
            key: self.key,
            value: self.value,
            steps: 0..0,
            intended: self.intended.map(Time),
            error: self.error,
        }
    }
}

/// Whether an event may lack `f` and `process`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Absent {
    Refused,
    /// Its `f` is `txn`, as in Elle's histories, and it has no process.
    Allowed,
}

impl Entry {
    /// Moves a lock's fencing token and a consumer's rewind into the value.
    fn attach(&mut self, token: Value, seeks: bool, chunk: &mut Chunk) -> Result<(), String> {
        if chunk.mapping.is_verbatim {
            return match token {
                Value::Nil => Ok(()),
                _ => Err("a model program gets no token beside `value`; move it into the value, or pass --map-field or --ignore-field".to_owned()),
            };
        }
        if token != Value::Nil
            && self.kind == Kind::Ok
            && matches!(self.f.as_str(), "acquire" | "lock")
        {
            self.value = Value::list([Value::pair(TOKENS[0].into(), token)]);
        }
        if seeks && let Value::List(keys) = &mut self.value {
            keys.push(Value::Text(chunk.names.name(SEEK)));
        }
        Ok(())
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

pub(super) fn kind_of(name: &str) -> Option<Kind> {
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
        let mut chunk = Chunk::default();
        let named = |name| Named::new(name, &Mapping::default(), &mut Names::default());
        for order in [["process", "client"], ["client", "process"]] {
            let mut draft = Draft::default();
            for name in order {
                let number = if name == "process" { 7 } else { 1 };
                draft.put(named(name), Value::Int(number), &mut chunk).unwrap();
            }
            draft.resolve(1, &mut chunk).unwrap();
            assert_eq!(draft.process, Some(Process::Client(7)));
        }
        // Something else that is called client.
        let mut draft = Draft::default();
        draft.put(named("client"), Value::Bool(true), &mut chunk).unwrap();
        draft.resolve(1, &mut chunk).unwrap();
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
