//! Adds the definitions of `sections.yaml` to the schema of a target: drivers' sections, logins and
//! the nodes of an existing cluster.

use serde_json::{Value, json};

use crate::cluster::login;
use crate::yaml::sections::{DEFINITIONS, LOGIN};

pub fn add(schema: &mut Value, drivers: &[&str]) {
    let mut definitions: Value =
        serde_yaml::from_str(DEFINITIONS).expect("the definitions are valid");
    expand(&mut definitions);
    for branch in ["then", "else"] {
        let fields = &mut schema[branch]["properties"];
        for (name, ..) in login::FIELDS {
            fields[name]["$ref"] = definitions[LOGIN]["properties"][name]["$ref"].clone();
        }
        for driver in drivers {
            let definition = if definitions.get(driver).is_some() { *driver } else { LOGIN };
            let description = format!("The options of `driver: {driver}`.");
            fields[driver] = json!({ "$ref": reference(definition), "description": description });
        }
    }
    schema["then"]["properties"]["nodes"]["additionalProperties"]["$ref"] =
        reference("attached-node");
    schema["definitions"] = definitions;
}

fn reference(definition: &str) -> Value {
    format!("#/definitions/{definition}").into()
}

/// Replaces the two abbreviations of `sections.yaml` with JSON schema.
fn expand(value: &mut Value) {
    match value {
        Value::Array(items) => items.iter_mut().for_each(expand),
        Value::Object(object) => {
            object.values_mut().for_each(expand);
            if let Some(Value::String(definition)) = object.remove("is") {
                object.insert("$ref".into(), reference(&definition));
            }
            if object.contains_key("properties") {
                object.insert("type".into(), "object".into());
                object.insert("additionalProperties".into(), false.into());
            }
        }
        _ => {}
    }
}
