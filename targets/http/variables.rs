//! The `variables` section, which maps settings to the database's own values.

use std::collections::BTreeMap;

use serde_json::Value as Json;

use super::template::ALL_SLOTS;
use crate::section::{Mistake, Section};

/// `variables: { NAME: { from: SETTING, map: { VALUE: JSON } } }`: what a setting means to this
/// database. The map has to have an entry for the chosen value.
pub fn read(
    section: &mut Section,
    settings: &BTreeMap<String, String>,
    mistakes: &mut Vec<Mistake>,
) -> BTreeMap<String, Json> {
    let mut variables = BTreeMap::new();
    let Some(json) = section.take("variables") else { return variables };
    let Some(map) = json.as_object() else {
        let accepted = "a map of names to `{ from: SETTING, map: { VALUE: TEXT } }`";
        mistakes.push(section.not_accepted("variables", json, accepted));
        return variables;
    };
    for (name, json) in map {
        let mut path = section.path("variables");
        path.push(name.clone());
        let taken = settings.contains_key(name) || ALL_SLOTS.iter().any(|s| s.name() == Some(name));
        if taken {
            mistakes.push(Mistake {
                path: path.clone(),
                message: format!("`{name}` is already a setting or placeholder"),
                accepted: "an unused name".to_string(),
            });
        }
        if let Some(inside) = Section::new(json, path, mistakes)
            && let Some(value) = read_variable(inside, settings, mistakes)
        {
            variables.insert(name.clone(), value);
        }
    }
    variables
}

fn read_variable(
    mut section: Section,
    settings: &BTreeMap<String, String>,
    mistakes: &mut Vec<Mistake>,
) -> Option<Json> {
    let names = settings.keys().cloned().collect::<Vec<_>>().join(", ");
    let from = section.require("from", "the name of a setting", mistakes);
    let map = section.require("map", "{ SETTING-VALUE: VARIABLE-VALUE }", mistakes);
    let (from, map) = (from?, map?);
    let chosen = from.as_str().and_then(|name| settings.get(name));
    if chosen.is_none() {
        mistakes.push(section.not_accepted("from", from, &format!("a setting: {names}")));
    }
    let found = chosen.and_then(|chosen| map.get(chosen));
    if let (Some(chosen), None) = (chosen, found) {
        mistakes.push(Mistake {
            path: section.path("map"),
            message: format!("`map` has no entry for `{chosen}`"),
            accepted: format!("an entry `{chosen}: ...`"),
        });
    }
    if let Some(json) = found.filter(|json| json.is_object() || json.is_array()) {
        mistakes.push(section.not_accepted("map", json, "strings, numbers and booleans"));
    }
    section.finish(mistakes);
    found.cloned()
}
