//! A Compose file as a tree whose values know their file, so that several files can be merged.

use std::path::Path;
use std::sync::Arc;

use splitbrain_support::document::source::Place;

#[derive(Debug, Clone)]
pub struct Value {
    pub place: Place,
    /// Where a relative path in it starts.
    pub directory: Arc<Path>,
    pub form: Form,
    pub data: Data,
}

#[derive(Debug, Clone)]
pub enum Data {
    Null,
    /// A template: its variables are not expanded yet.
    Scalar(String),
    List(Vec<Value>),
    Map(Vec<Field>),
}

/// How a value was written, where that changes its meaning.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Form {
    Ordinary,
    /// A scalar without quotes, which may be a number, a boolean or a timestamp.
    Plain,
    /// A scalar of `environment` that expands to `NAME=VALUE` instead of the value alone.
    Assignment,
    /// A map that Compose holds as a list of `NAME=VALUE`, so that tags cannot address its keys.
    /// Keys may repeat until its document is merged.
    Pairs,
    /// `!reset`: it removes the value of an earlier file.
    Reset,
}

#[derive(Debug, Clone)]
pub struct Field {
    pub key: String,
    /// Of the key.
    pub place: Place,
    /// It has `!reset` or `!override`, and so is not merged with an earlier value.
    pub replaces: bool,
    pub value: Value,
}

impl Field {
    /// A field at the place of its value.
    pub fn new(key: impl Into<String>, value: Value) -> Field {
        Field { key: key.into(), place: value.place.clone(), replaces: false, value }
    }
}

impl Value {
    /// Another value at the same place.
    pub fn with(&self, data: Data) -> Value {
        let (place, directory) = (self.place.clone(), self.directory.clone());
        Value { place, directory, form: Form::Ordinary, data }
    }

    /// A map of strings at the same place.
    pub fn with_map(&self, pairs: &[(&str, &str)]) -> Value {
        let field =
            |&(key, text): &(&str, &str)| Field::new(key, self.with(Data::Scalar(text.into())));
        self.with(Data::Map(pairs.iter().map(field).collect()))
    }

    pub fn scalar(&self) -> Option<&str> {
        match &self.data {
            Data::Scalar(template) => Some(template),
            _ => None,
        }
    }

    /// Empty unless it is a map.
    pub fn fields(&self) -> &[Field] {
        match &self.data {
            Data::Map(fields) => fields,
            _ => &[],
        }
    }

    pub fn fields_mut(&mut self) -> &mut [Field] {
        match &mut self.data {
            Data::Map(fields) => fields,
            _ => &mut [],
        }
    }

    pub fn field(&self, key: &str) -> Option<&Field> {
        self.fields().iter().find(|field| field.key == key)
    }

    /// The value of a key, unless that is null.
    pub fn get(&self, key: &str) -> Option<&Value> {
        self.field(key).map(|field| &field.value).filter(|value| !matches!(value.data, Data::Null))
    }

    pub fn get_mut(&mut self, key: &str) -> Option<&mut Value> {
        self.fields_mut().iter_mut().find(|field| field.key == key).map(|field| &mut field.value)
    }

    /// The values of the map at `key`, such as all services.
    pub fn values_mut(&mut self, key: &str) -> impl Iterator<Item = &mut Value> + use<'_> {
        self.get_mut(key).into_iter().flat_map(Value::fields_mut).map(|field| &mut field.value)
    }

    pub fn remove(&mut self, key: &str) -> Option<Value> {
        let Data::Map(fields) = &mut self.data else { return None };
        Some(fields.remove(fields.iter().position(|field| field.key == key)?).value)
    }

    /// Adds a field to a map that lacks its key, and returns the key's value. `None` unless it is a map.
    pub fn or_insert(&mut self, field: Field) -> Option<&mut Value> {
        let Data::Map(fields) = &mut self.data else { return None };
        let position = fields.iter().position(|it| it.key == field.key).unwrap_or_else(|| {
            fields.push(field);
            fields.len() - 1
        });
        Some(&mut fields[position].value)
    }

    pub fn is_map(&self) -> bool {
        matches!(self.data, Data::Map(_))
    }

    /// Roughly the bytes of memory that a copy takes.
    pub fn size(&self) -> usize {
        size_of::<Field>()
            + match &self.data {
                Data::Null => 0,
                Data::Scalar(text) => text.len(),
                Data::List(items) => items.iter().map(Value::size).sum(),
                Data::Map(fields) => fields.iter().map(|it| it.key.len() + it.value.size()).sum(),
            }
    }

    /// The levels of nested lists and maps.
    pub fn depth(&self) -> usize {
        let deepest = match &self.data {
            Data::List(items) => items.iter().map(Value::depth).max(),
            _ => self.fields().iter().map(|field| field.value.depth()).max(),
        };
        deepest.map_or(0, |depth| depth + 1)
    }
}
