//! The JSON schemas of workload and target files, generated from the tables that read them.

mod descriptions;
mod sections;
mod spellings;
#[cfg(test)]
mod tests;
#[doc(hidden)]
pub mod validator;

use descriptions::Descriptions;
use serde_json::{Value, json};

use crate::cluster::layer::LAYER;
use crate::cluster::{attached, recipe};
use crate::load::kinds::Kind;
use crate::workload::phases::PARTS;
use crate::workload::{self, members};
use crate::yaml::shape::object;

/// The JSON schema (draft 7) of a file, as `splitbrain schema` prints it. `drivers` may each have a
/// section in a target.
pub fn schema(kind: Kind, drivers: &[&str]) -> Value {
    let mut schema = match kind {
        Kind::Workload => of_workload(),
        Kind::Target => of_target(drivers),
    };
    schema["$schema"] = json!("http://json-schema.org/draft-07/schema#");
    schema["title"] = json!(format!("splitbrain {}", kind.as_str()));
    schema
}

fn of_workload() -> Value {
    let descriptions = Descriptions::of_workload();
    let mut schema = descriptions.add(object(workload::FIELDS.iter()), "workload");
    for (name, part) in PARTS {
        schema["definitions"][name] = descriptions.add(object(part.fields.iter()), name);
    }
    let mut member = descriptions.add(object([members::SCENARIO].iter()), members::PART);
    for (name, ..) in workload::FIELDS.iter().filter(|field| members::allows(field.0)) {
        let description = &schema["properties"][name]["description"];
        member["properties"][name] =
            json!({ "$ref": format!("#/properties/{name}"), "description": description });
    }
    schema["definitions"][members::PART] = member;
    spellings::add(&mut schema);
    schema
}

fn of_target(drivers: &[&str]) -> Value {
    let descriptions = Descriptions::of_target();
    // As `attached::is_attached` tells them apart.
    let mut schema = json!({
        "if": { "anyOf": [
            { "required": ["access"], "properties": { "access": { "not": { "const": "sandbox" } } } },
            { "required": ["nodes"], "properties": { "nodes": { "type": "object" } } },
        ] },
        "then": descriptions.add(object(attached::FIELDS.iter()), "attached"),
        "else": descriptions.add(object(recipe::OTHERS.iter().chain(&LAYER)), "recipe"),
    });
    sections::add(&mut schema, drivers);
    for branch in ["then", "else"] {
        spellings::allow_extensions(&mut schema[branch]);
    }
    schema
}
