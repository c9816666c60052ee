//! A Compose file as a tree whose values know their file, so that several files can be merged.

use std::path::Path;
use std::sync::Arc;

use crate::document::source::{Place, Source};
use crate::document::{Entry, Kind, Node};
use crate::plan::yaml::fields::Reader;

const MERGE_KEY: &str = "<<";

#[derive(Debug, Clone)]
pub struct Value {
    pub place: Place,
    /// Where a relative path in it starts.
    pub directory: Arc<Path>,
    pub data: Data,
}

#[derive(Debug, Clone)]
pub enum Data {
    Null,
    /// As written, before interpolation.
    Scalar(String),
    List(Vec<Value>),
    Map(Vec<Field>),
}

#[derive(Debug, Clone)]
pub struct Field {
    pub key: String,
    /// Of the key.
    pub place: Place,
    pub tag: Option<Tag>,
    pub value: Value,
}

/// How a field treats the same field of an earlier file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Tag {
    /// `!reset` removes it.
    Reset,
    /// `!override` replaces it instead of merging.
    Override,
}

/// Converts the tree of one file, and resolves its merge keys.
pub struct Converter<'a> {
    pub reader: &'a Reader,
    pub directory: Arc<Path>,
}

impl Converter<'_> {
    fn source(&self) -> &Arc<Source> {
        &self.reader.source
    }

    pub fn value(&self, node: &Node) -> Value {
        let data = match &node.kind {
            Kind::Null => Data::Null,
            Kind::Text(text) => Data::Scalar(text.clone()),
            Kind::Bool(_) | Kind::Number(_) => {
                Data::Scalar(self.source().text[node.bytes.clone()].trim().into())
            }
            Kind::List(items) => Data::List(items.iter().map(|item| self.value(item)).collect()),
            Kind::Map(entries) => Data::Map(self.fields(entries)),
        };
        Value { place: self.reader.place(&node.bytes), directory: self.directory.clone(), data }
    }

    /// A map's own keys override merged ones, and earlier merged maps override later ones.
    fn fields(&self, entries: &[Entry]) -> Vec<Field> {
        let mut fields: Vec<Field> = Vec::new();
        for entry in entries.iter().filter(|entry| entry.key != MERGE_KEY) {
            if fields.iter().any(|field| field.key == entry.key) {
                let message = format!("duplicate key `{}`", entry.key);
                self.reader.refuse(&entry.key_bytes, message, "remove one of the two");
            }
            let (key, place) = (entry.key.clone(), self.reader.place(&entry.key_bytes));
            fields.push(Field {
                key,
                place,
                tag: self.tag(entry),
                value: self.value(&entry.value),
            });
        }
        for entry in entries.iter().filter(|entry| entry.key == MERGE_KEY) {
            let maps = match &entry.value.kind {
                Kind::List(maps) => &maps[..],
                _ => std::slice::from_ref(&entry.value),
            };
            for map in maps {
                let Data::Map(mut merged) = self.value(map).data else {
                    let accepted = "an alias such as `*defaults`, or a list of them";
                    self.reader.refuse(&entry.key_bytes, "`<<` can merge only maps", accepted);
                    continue;
                };
                merged.retain(|merged| fields.iter().all(|field| field.key != merged.key));
                fields.extend(merged);
            }
        }
        fields
    }

    /// The parser drops tags, so they are read from the text after the key.
    fn tag(&self, entry: &Entry) -> Option<Tag> {
        let after = self.source().text.get(entry.key_bytes.end..)?;
        let tag = after.strip_prefix(':')?.trim_start_matches(' ').strip_prefix('!')?;
        match tag.split(|c: char| !c.is_alphanumeric()).next()? {
            "reset" => Some(Tag::Reset),
            "override" => Some(Tag::Override),
            // `!!str` and the like.
            "" => None,
            other => {
                let message = format!("unknown tag `!{other}`");
                self.reader.refuse(&entry.key_bytes, message, "`!reset` or `!override`");
                None
            }
        }
    }
}

impl Value {
    /// Another value at the same place.
    pub fn with(&self, data: Data) -> Value {
        Value { place: self.place.clone(), directory: self.directory.clone(), data }
    }

    /// Empty unless it is a map.
    pub fn fields(&self) -> &[Field] {
        match &self.data {
            Data::Map(fields) => fields,
            _ => &[],
        }
    }

    pub fn field(&self, key: &str) -> Option<&Field> {
        self.fields().iter().find(|field| field.key == key)
    }

    /// The value of a key, unless that is null.
    pub fn get(&self, key: &str) -> Option<&Value> {
        self.field(key).map(|field| &field.value).filter(|value| !matches!(value.data, Data::Null))
    }

    pub fn is_map(&self) -> bool {
        matches!(self.data, Data::Map(_))
    }
}
