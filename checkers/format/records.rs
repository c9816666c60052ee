//! The first lines of a file as plain fields, from which their roles are guessed.

use serde_json::Value as Json;

use super::calls::scalar;
use super::chunk::Chunk;
use super::edn::{Edn, Reader};
use super::fields::{Field, field};
use super::json_array::{each_object, object_length};
use super::timestamp::Timestamp;
use super::{Mapping, jepsen, table, text};
use crate::history::Value;

const SAMPLE_BYTES: usize = 64 << 10;
/// The most fields that are considered.
pub(super) const FIELDS_MAX: usize = 16;

/// A line, and the fields of its event that are not nil.
pub(super) struct Record {
    pub line: usize,
    pub fields: Vec<(String, Value)>,
}

impl Record {
    pub fn get(&self, name: &str) -> Option<&Value> {
        self.fields.iter().find(|it| it.0 == name).map(|it| &it.1)
    }

    pub fn word(&self, name: &str) -> Option<&str> {
        if let Value::Text(word) = self.get(name)? { Some(word) } else { None }
    }

    pub fn time(&self, name: &str) -> Option<Timestamp> {
        Timestamp::parse(self.get(name)?).ok()?
    }
}

/// The whole lines in the first 64 KiB of a file, without comments. Empty if it cannot be decoded.
pub(super) fn head(start: &[u8]) -> Vec<u8> {
    let text = text::decode(&start[..start.len().min(SAMPLE_BYTES)]).unwrap_or_default();
    let mut text = text::without_comments(text).into_owned();
    if start.len() > SAMPLE_BYTES {
        let end = text.iter().rposition(|byte| *byte == b'\n');
        text.truncate(end.map_or(text.len(), |end| end + 1));
    }
    text
}

/// The field of an event that a name is read as.
pub(super) fn role(name: &str, mapping: &Mapping) -> Option<Field> {
    field(mapping.field(name, &[])?).map(|(field, _)| field)
}

/// The records of JSON, EDN or CSV, and the first line that would be read as one.
pub(super) fn records(text: &[u8]) -> (Vec<Record>, Option<usize>) {
    let mut records = Vec::new();
    let mut add = |line, mut fields: Vec<(String, Value)>| {
        fields.retain(|(_, value)| *value != Value::Nil);
        records.push(Record { line, fields });
    };
    let lines = || text.split(|byte| *byte == b'\n').map(<[u8]>::trim_ascii);
    if !lines().take(table::HEAD).any(|line| line.starts_with(b"{") || line.starts_with(b"[{")) {
        table::sample(text).into_iter().for_each(|(line, fields)| add(line, fields));
        return (records, None);
    }
    each_object(text, None, &mut Chunk::default(), |rest, line, _| {
        let object = &rest[..object_length(rest)?];
        if let Ok(Json::Object(fields)) = serde_json::from_slice(object) {
            add(line, fields.iter().map(|(name, value)| (name.clone(), scalar(value))).collect());
        } else if let Ok(Edn::Map(fields)) = Reader::new(object).form() {
            let field = |(name, form): (Edn, Edn)| (jepsen::plain(&name), super::value(form));
            add(line, fields.into_iter().map(field).collect());
        }
        Some(object.len())
    });
    // The bracket of an array cannot be skipped.
    let first =
        lines().position(|line| !line.is_empty()).filter(|_| !text.trim_ascii().starts_with(b"["));
    (records, first.map(|line| line + 1))
}
