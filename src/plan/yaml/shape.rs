//! What a value may look like. Each table of fields has it beside the name and the example, so the
//! JSON schema that editors read comes from the tables with which files are read.

use serde_json::{Map, Value, json};

use super::fields::{Field, Schema};

/// The form of a value.
#[derive(Clone, Copy)]
pub enum Shape<'a> {
    /// A text; numbers and booleans are taken as they were written.
    Text,
    Count,
    Boolean,
    /// One of the words of a table.
    Word(fn() -> Vec<&'static str>),
    /// A list of such words, which may be empty.
    Words(fn() -> Vec<&'static str>),
    /// One or several.
    List(&'a Shape<'a>),
    /// Names that are free, each with such a value.
    Named(&'a Shape<'a>),
    Fields(&'a Schema<'a>),
    /// A definition of the workload schema, by its name in `PARTS`.
    Part(&'static str),
    /// The fields of several tables.
    Joined(&'a [&'a [Field<'a>]]),
    Either(&'a [Shape<'a>]),
    Any,
}

impl Shape<'_> {
    /// As a JSON schema.
    pub fn to_json(self) -> Value {
        match self {
            Shape::Text => json!({ "type": ["string", "number", "boolean"] }),
            Shape::Count => json!({ "type": "integer", "minimum": 0 }),
            Shape::Boolean => json!({ "type": "boolean" }),
            Shape::Word(words) => json!({ "enum": words() }),
            Shape::Words(words) => json!({ "type": "array", "items": { "enum": words() } }),
            Shape::List(item) => {
                let item = item.to_json();
                json!({ "anyOf": [{ "type": "array", "items": item, "minItems": 1 }, item] })
            }
            Shape::Named(value) => {
                json!({ "type": "object", "additionalProperties": value.to_json() })
            }
            Shape::Fields(schema) => object(schema.fields.iter()),
            Shape::Part(name) => json!({ "$ref": format!("#/definitions/{name}") }),
            Shape::Joined(tables) => object(tables.iter().copied().flatten()),
            Shape::Either(shapes) => {
                json!({ "anyOf": shapes.iter().map(|shape| shape.to_json()).collect::<Vec<_>>() })
            }
            Shape::Any => json!({}),
        }
    }
}

/// A map with these fields, each with its example.
pub fn object<'a>(fields: impl Iterator<Item = &'a Field<'a>>) -> Value {
    let property = |(name, example, shape): &Field| {
        let mut value = shape.to_json();
        // What is no YAML by itself says in words what belongs there.
        let example: Value = serde_yaml::from_str(example).unwrap_or_else(|_| json!(example));
        value["examples"] = json!([example]);
        (name.to_string(), value)
    };
    let properties: Map<String, Value> = fields.map(property).collect();
    json!({ "type": "object", "additionalProperties": false, "properties": properties })
}

/// The names of a table.
pub fn names<T>(table: &[(&'static str, T)]) -> Vec<&'static str> {
    table.iter().map(|(name, _)| *name).collect()
}
