//! JSON lines: one event a line, with Jepsen's field names.
//!
//! ```text
//! {"index":0,"time":1203344,"process":0,"node":"n1","type":"invoke","f":"write","key":"x","value":1}
//! ```
//!
//! `process`, `type` and `f` are needed. `process` is a number, a name or "nemesis". `key` may be a
//! number; it is kept as text. Other names of fields are in `fields.rs`; those that we do not know
//! are annotations (`annotations.rs`). An object as a value
//! becomes the list of its pairs `[key value]`, in the order of the file. What a value of ours
//! cannot hold (fractions, integers beyond 64 bits) is kept as its JSON text.

use std::fmt;

use serde::de::{DeserializeSeed, Deserializer, Error, IgnoredAny, MapAccess, SeqAccess, Visitor};

use super::chunk::{Chunk, Entry};
use super::fields::{Draft, Named};
use super::names::Names;
use super::{ProblemKind, fast_line, text};
use crate::history::{Function, List, Value};

/// Below this every whole number has a double of its own.
const EXACT: f64 = 9_007_199_254_740_992.0;

/// Cuts bytes into at most `parts` blocks of whole lines, of about the same size.
pub fn split_at_lines(bytes: &[u8], parts: usize) -> Vec<&[u8]> {
    let size = bytes.len().div_ceil(parts.max(1)).max(1);
    let mut blocks = Vec::with_capacity(parts);
    let mut rest = bytes;
    while !rest.is_empty() {
        let from = size.min(rest.len()) - 1;
        let end = rest[from..].iter().position(|byte| *byte == b'\n');
        let (block, after) = rest.split_at(end.map_or(rest.len(), |end| from + end + 1));
        blocks.push(block);
        rest = after;
    }
    blocks
}

/// Parses some whole lines; only the last block of a file may end within a line.
pub fn parse_chunk(bytes: &[u8]) -> Chunk {
    let mut chunk = Chunk::default();
    parse_into(bytes, &mut chunk);
    chunk
}

pub(super) fn parse_into(bytes: &[u8], chunk: &mut Chunk) {
    parse_lines(bytes, true, chunk);
}

/// As [`parse_chunk`], every line by the general reader. The result is the same; this is for
/// those who want to see that.
pub fn parse_chunk_generally(bytes: &[u8]) -> Chunk {
    let mut chunk = Chunk::default();
    parse_lines(bytes, false, &mut chunk);
    chunk
}

fn parse_lines(bytes: &[u8], fast: bool, chunk: &mut Chunk) {
    chunk.entries.reserve(bytes.len() / 64);
    let mut scratch = Vec::new();
    let mut rest = bytes;
    while !rest.is_empty() {
        let line = chunk.lines as u32 + 1;
        let taken = if fast { fast_line::json_line(rest, line, chunk, &mut scratch) } else { None };
        let length = taken.unwrap_or_else(|| {
            let end = rest.iter().position(|byte| *byte == b'\n');
            let length = end.map_or(rest.len(), |end| end + 1);
            general_line(&rest[..length], chunk);
            length
        });
        chunk.lines += usize::from(rest[length - 1] == b'\n');
        rest = &rest[length..];
    }
}

/// Parses one line, which may have any form.
fn general_line(line: &[u8], chunk: &mut Chunk) {
    let is_whole = line.ends_with(b"\n");
    let number = chunk.lines + 1;
    let line = line.trim_ascii();
    if line.is_empty() || text::is_comment(line) {
        return;
    }
    // As in an array whose brackets were cut away.
    let line = if line.ends_with(b"},") { &line[..line.len() - 1] } else { line };
    match parse_event(line, number as u32, chunk, Absent::Refused) {
        Ok(entry) => chunk.entries.push(entry),
        Err(error) if !is_whole && error.is_eof() => {
            let message = "the file is truncated in this line; all earlier lines were read";
            chunk.problem(number, ProblemKind::CutOff, message.to_owned());
        }
        Err(error) => chunk.problem(number, ProblemKind::Unreadable, explain(&error)),
    }
}

/// What becomes of an event that has no `f` or no `process`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Absent {
    Refused,
    /// Its `f` is `txn`, as in Elle's histories, and its process stays unsaid.
    Allowed,
}

/// Parses one event.
pub(super) fn parse_event(
    json: &[u8],
    line: u32,
    chunk: &mut Chunk,
    absent: Absent,
) -> Result<Entry, serde_json::Error> {
    let mut deserializer = serde_json::Deserializer::from_slice(json);
    let entry = deserializer.deserialize_map(EventVisitor { line, chunk, absent })?;
    deserializer.end()?;
    Ok(entry)
}

/// The error without serde's "at line 1", which is not the line of the file.
pub(super) fn explain(error: &serde_json::Error) -> String {
    let text = error.to_string();
    let text = text.split(" at line ").next().unwrap_or_default();
    format!("column {}: {text}; each event must be one JSON object", error.column())
}

struct EventVisitor<'n> {
    line: u32,
    chunk: &'n mut Chunk,
    absent: Absent,
}

impl<'de> Visitor<'de> for EventVisitor<'_> {
    type Value = Entry;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an event with `process`, `type` and `f`")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Entry, A::Error> {
        let chunk = self.chunk;
        let mut draft = Draft::default();
        while let Some(field) = map.next_key_seed(FieldSeed(chunk))? {
            if field.field().is_some() {
                map.next_value_seed(FieldValue {
                    field,
                    draft: &mut draft,
                    names: &mut chunk.names,
                })?;
            } else if let (Some(IgnoredAny), Named::Unknown(name)) = (map.next_value()?, field) {
                draft.annotate(name);
            }
        }
        draft.resolve(self.line, chunk).map_err(A::Error::custom)?;
        if self.absent == Absent::Refused {
            if !draft.has_process() {
                return Err(A::Error::missing_field("process"));
            }
            if !draft.has_function() {
                return Err(A::Error::missing_field("f"));
            }
        }
        draft.entry(self.line, chunk).map_err(A::Error::custom)
    }
}

struct FieldSeed<'c>(&'c mut Chunk);

impl<'de> DeserializeSeed<'de> for FieldSeed<'_> {
    type Value = Named;
    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<Self::Value, D::Error> {
        deserializer.deserialize_str(self)
    }
}

impl Visitor<'_> for FieldSeed<'_> {
    type Value = Named;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a field name")
    }

    fn visit_str<E: Error>(self, name: &str) -> Result<Self::Value, E> {
        Ok(Named::new(name, &self.0.mapping, &mut self.0.names))
    }
}

/// The function of that name; the name of an unknown one is shared.
pub(super) fn function(name: &str, names: &mut Names) -> Function {
    match name {
        "read" | "write" | "cas" | "replica-read" => Function::from_name(name),
        other => Function::Other(names.name(other)),
    }
}

/// What a field says, on its way into the draft.
struct FieldValue<'d, 'n> {
    field: Named,
    draft: &'d mut Draft,
    names: &'n mut Names,
}

impl FieldValue<'_, '_> {
    fn put<E: Error>(self, read: impl FnOnce(ValueSeed<'_>) -> Result<Value, E>) -> Result<(), E> {
        let value = read(ValueSeed { names: &mut *self.names })?;
        self.draft.put(self.field, value, self.names).map_err(E::custom)
    }
}

impl<'de> DeserializeSeed<'de> for FieldValue<'_, '_> {
    type Value = ();
    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<(), D::Error> {
        deserializer.deserialize_any(self)
    }
}

impl<'de> Visitor<'de> for FieldValue<'_, '_> {
    type Value = ();

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a JSON value")
    }

    fn visit_str<E: Error>(self, text: &str) -> Result<(), E> {
        self.draft.put_text(self.field, text, self.names).map_err(E::custom)
    }

    fn visit_unit<E: Error>(self) -> Result<(), E> {
        self.put(|value| value.visit_unit())
    }

    fn visit_bool<E: Error>(self, said: bool) -> Result<(), E> {
        self.put(|value| value.visit_bool(said))
    }

    fn visit_i64<E: Error>(self, said: i64) -> Result<(), E> {
        self.put(|value| value.visit_i64(said))
    }

    fn visit_u64<E: Error>(self, said: u64) -> Result<(), E> {
        self.put(|value| value.visit_u64(said))
    }

    fn visit_f64<E: Error>(self, said: f64) -> Result<(), E> {
        self.put(|value| value.visit_f64(said))
    }

    fn visit_seq<A: SeqAccess<'de>>(self, items: A) -> Result<(), A::Error> {
        self.put(|value| value.visit_seq(items))
    }

    fn visit_map<A: MapAccess<'de>>(self, map: A) -> Result<(), A::Error> {
        self.put(|value| value.visit_map(map))
    }
}

struct ValueSeed<'n> {
    names: &'n mut Names,
}

impl<'de> DeserializeSeed<'de> for ValueSeed<'_> {
    type Value = Value;
    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<Value, D::Error> {
        deserializer.deserialize_any(self)
    }
}

impl<'de> Visitor<'de> for ValueSeed<'_> {
    type Value = Value;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a JSON value")
    }

    fn visit_unit<E: Error>(self) -> Result<Value, E> {
        Ok(Value::Nil)
    }

    fn visit_bool<E: Error>(self, value: bool) -> Result<Value, E> {
        Ok(Value::Bool(value))
    }

    fn visit_i64<E: Error>(self, value: i64) -> Result<Value, E> {
        Ok(Value::Int(value))
    }

    fn visit_u64<E: Error>(self, value: u64) -> Result<Value, E> {
        Ok(match i64::try_from(value) {
            Ok(value) => Value::Int(value),
            Err(_) => self.names.literal(&value.to_string()),
        })
    }

    /// Whole numbers may end in `.0`, as pandas writes them.
    fn visit_f64<E: Error>(self, value: f64) -> Result<Value, E> {
        if value.fract() == 0.0
            && value.abs() < EXACT
            && !(value == 0.0 && value.is_sign_negative())
        {
            return Ok(Value::Int(value as i64));
        }
        Ok(self.names.literal(&value.to_string()))
    }

    fn visit_str<E: Error>(self, value: &str) -> Result<Value, E> {
        Ok(Value::Text(self.names.name(value)))
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut items: A) -> Result<Value, A::Error> {
        let names = self.names;
        let mut list = List::with_capacity(items.size_hint().unwrap_or(2));
        while let Some(item) = items.next_element_seed(ValueSeed { names })? {
            list.push(item);
        }
        list.shrink_to_fit();
        Ok(Value::List(list))
    }

    /// The pairs of an object, in the order of the file.
    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Value, A::Error> {
        let names = self.names;
        let mut pairs = List::with_capacity(map.size_hint().unwrap_or(2));
        while let Some(key) = map.next_key_seed(ValueSeed { names })? {
            pairs.push(Value::pair(key, map.next_value_seed(ValueSeed { names })?));
        }
        pairs.shrink_to_fit();
        Ok(names.map(pairs))
    }
}
