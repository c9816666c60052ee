//! What a value may look like. Each table of fields has it beside the name and the example, so the
//! JSON schema that editors read comes from the tables with which files are read.

use serde_json::{Map, Value, json};

use super::descriptions::{self, describe};
use super::fields::{Field, Schema};
use super::kinds::Kind;
use super::layer::LAYER;
use super::phases::PARTS;
use super::{attached, recipe, workload};

/// The form of a value.
#[derive(Clone, Copy)]
pub enum Shape<'a> {
    /// A text; numbers and booleans are taken as they were written.
    Text,
    Count,
    Boolean,
    /// One of the words of a table.
    Word(fn() -> Vec<&'static str>),
    /// One or several.
    List(&'a Shape<'a>),
    /// Names that are free, each with such a value.
    Named(&'a Shape<'a>),
    Fields(&'a Schema<'a>),
    /// One of [`PARTS`](super::phases::PARTS).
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
fn object<'a>(fields: impl Iterator<Item = &'a Field<'a>>) -> Value {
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

/// The JSON schema of a file, as `splitbrain schema` prints it. `drivers` may each have a section in a
/// target, which they check themselves.
pub fn schema(kind: Kind, drivers: &[&str]) -> Value {
    let sections: Vec<Field> =
        drivers.iter().map(|driver| (*driver, "{ ... }", Shape::Any)).collect();
    let mut schema = match kind {
        Kind::Workload => {
            let mut schema = describe(object(workload::FIELDS.iter()), &[descriptions::WORKLOAD]);
            for (name, part, descriptions) in PARTS {
                schema["definitions"][name] = describe(object(part.fields.iter()), &[descriptions]);
            }
            schema
        }
        // As `attached::is_attached` tells them apart.
        Kind::Target => json!({
            "if": { "anyOf": [
                { "required": ["access"], "properties": { "access": { "not": { "const": "sandbox" } } } },
                { "required": ["nodes"], "properties": { "nodes": { "type": "object" } } },
            ] },
            "then": describe(
                object(attached::FIELDS.iter().chain(&sections)),
                &[descriptions::TARGET, descriptions::ATTACHED],
            ),
            "else": describe(
                object(recipe::OTHERS.iter().chain(&LAYER).chain(&sections)),
                &[descriptions::TARGET, descriptions::RECIPE],
            ),
        }),
    };
    schema["$schema"] = json!("http://json-schema.org/draft-07/schema#");
    schema["title"] = json!(format!("splitbrain {}", kind.as_str()));
    schema
}

/// The names of a table.
pub fn names<T>(table: &[(&'static str, T)]) -> Vec<&'static str> {
    table.iter().map(|(name, _)| *name).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_schemas_of_the_repository_are_those_of_the_parser() {
        let drivers = splitbrain_targets::drivers();
        for (kind, text) in [
            (Kind::Workload, include_str!("../../workloads/schema.json")),
            (Kind::Target, include_str!("../../targets/schema.json")),
        ] {
            let written: Value = serde_json::from_str(text).expect("JSON");
            let name = kind.as_str();
            let advice = format!("splitbrain schema {name} > {name}s/schema.json");
            assert!(written == schema(kind, &drivers), "{advice}");
        }
    }
}
