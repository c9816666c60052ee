//! The JSON schemas of workload and target files, generated from the tables that read them.

use serde_json::{Value, json};

use crate::plan::load::kinds::Kind;
use crate::plan::target::layer::LAYER;
use crate::plan::target::{attached, recipe};
use crate::plan::workload;
use crate::plan::workload::phases::PARTS;
use crate::plan::yaml::descriptions;
use crate::plan::yaml::descriptions::describe;
use crate::plan::yaml::fields::Field;
use crate::plan::yaml::shape::{Shape, object};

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
    if let Some(service) = schema.pointer_mut("/else/properties/services/additionalProperties") {
        let is_shared = |(name, _): &&(&str, &str)| service["properties"].get(name).is_some();
        let shared: Vec<_> = descriptions::RECIPE.iter().filter(is_shared).copied().collect();
        *service = describe(service.take(), &[&shared, descriptions::SERVICE]);
    }
    schema["$schema"] = json!("http://json-schema.org/draft-07/schema#");
    schema["title"] = json!(format!("splitbrain {}", kind.as_str()));
    schema
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_schemas_of_the_repository_are_those_of_the_parser() {
        let drivers = splitbrain_targets::drivers();
        for (kind, text) in [
            (Kind::Workload, include_str!("../../../workloads/schema.json")),
            (Kind::Target, include_str!("../../../targets/schema.json")),
        ] {
            let written: Value = serde_json::from_str(text).expect("JSON");
            let name = kind.as_str();
            let advice = format!("splitbrain schema {name} > {name}s/schema.json");
            assert!(written == schema(kind, &drivers), "{advice}");
        }
    }
}
