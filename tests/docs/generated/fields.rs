//! Tables of fields from a JSON schema: one for the top level, and one for each definition with fields.

use std::collections::BTreeMap;

use serde_json::Value;

use super::{header, row};

const LONGEST_EXAMPLE: usize = 80;

type Fields<'a> = Vec<(String, &'a Value)>;

pub fn tables(schema: &Value) -> String {
    // The schema of targets has a branch for each kind of target file.
    let top = [
        ("Top level", schema),
        ("Sandbox", &schema["else"]),
        ("Existing cluster", &schema["then"]),
    ];
    let mut writer = Writer { schema, section: "", text: String::new(), written: Vec::new() };
    for (title, node) in top.into_iter().chain(entries(&schema["definitions"])) {
        if !fields(node).is_empty() {
            writer.section = title;
            writer.text += &format!("\n## {title}\n\n{}", header(&["field", "meaning"]));
            writer.rows("", fields(node));
        }
    }
    writer.text
}

/// Sorted by name, whatever the features of serde_json.
fn entries(object: &Value) -> Vec<(&str, &Value)> {
    let all = object.as_object().into_iter().flatten();
    let mut all = Vec::from_iter(all.map(|(name, value)| (name.as_str(), value)));
    all.sort_by_key(|it| it.0);
    all
}

/// The node with its alternatives, list items and map values. Each has the path that leads to it.
fn forms(node: &Value) -> Vec<(String, &Value)> {
    if !node.is_object() {
        return Vec::new();
    }
    let alternatives = node["anyOf"].as_array().into_iter().flatten().chain([&node["items"]]);
    let values = forms(&node["additionalProperties"]);
    let values = values.into_iter().map(|(path, it)| (format!("NAME.{path}"), it));
    [(String::new(), node)].into_iter().chain(alternatives.flat_map(forms)).chain(values).collect()
}

fn fields(node: &Value) -> Fields<'_> {
    let mut all = Vec::new();
    for (path, form) in forms(node) {
        for (name, field) in entries(&form["properties"]) {
            let field = (format!("{path}{name}"), field);
            if !all.contains(&field) {
                all.push(field);
            }
        }
    }
    all
}

fn link(section: &str) -> String {
    format!("[{section}](#{})", section.to_lowercase().replace(' ', "-"))
}

struct Writer<'a> {
    schema: &'a Value,
    section: &'a str,
    text: String,
    /// Each field that has a row, and where that is.
    written: Vec<((String, &'a Value), String)>,
}

impl<'a> Writer<'a> {
    fn referent(&self, node: &Value) -> Option<&'a Value> {
        self.schema.pointer(node["$ref"].as_str()?.strip_prefix('#')?)
    }

    /// The section of the definition that a node refers to.
    fn definition(&self, node: &'a Value) -> Option<&'a str> {
        let name = node["$ref"].as_str()?.strip_prefix("#/definitions/")?;
        (!fields(&self.schema["definitions"][name]).is_empty()).then_some(name)
    }

    /// A field that has a row already is only named, at the end.
    fn rows(&mut self, prefix: &str, group: Fields<'a>) {
        let mut repeated: BTreeMap<String, Vec<String>> = BTreeMap::new();
        let mut new = Vec::new();
        for field in group {
            match self.written.iter().find(|(it, _)| *it == field) {
                Some((_, place)) => {
                    repeated.entry(place.clone()).or_default().push(format!("`{}`", field.0));
                }
                None => new.push(field),
            }
        }
        let place = match prefix.strip_suffix('.') {
            Some(parent) => format!("`{parent}` under {}", link(self.section)),
            None => link(self.section),
        };
        self.written.extend(new.iter().map(|it| (it.clone(), place.clone())));
        for (name, field) in new {
            let get = |key: &str| field.get(key).or_else(|| self.referent(field)?.get(key));
            let mut meaning = get("description").and_then(Value::as_str).unwrap_or("").to_string();
            // Nested fields have their own examples.
            let examples = get("examples").filter(|_| fields(field).is_empty());
            let example = examples.map(|it| format!(" Example: `{}`", it[0]));
            let example = example.filter(|it| it.len() <= LONGEST_EXAMPLE).unwrap_or_default();
            if let Some(values) = get("enum").and_then(Value::as_array) {
                let values =
                    values.iter().map(|it| format!("`{}`", it.to_string().trim_matches('"')));
                meaning += &format!(" Values: {}.", Vec::from_iter(values).join(", "));
            }
            if let Some(section) = forms(field).iter().find_map(|(_, it)| self.definition(it)) {
                meaning += &format!(" See {}.", link(section));
            }
            let path = format!("{prefix}{name}");
            self.text += &row(&[format!("`{path}`").as_str(), (meaning + &example).trim()]);
            self.rows(&format!("{path}."), fields(field));
        }
        for (place, names) in repeated {
            let fields = if prefix.is_empty() { "others".into() } else { format!("`{prefix}*`") };
            self.text += &row(&[fields, format!("As in {place}: {}.", names.join(", "))]);
        }
    }
}

#[test]
fn nested_fields_are_listed_once_and_definitions_are_linked() {
    let map =
        serde_json::json!({ "properties": { "x": { "description": "X.", "examples": [1] } } });
    let text = tables(&serde_json::json!({
        "properties": { "a": { "anyOf": [{ "items": map }, map] }, "b": map, "c": { "$ref": "#/definitions/d" } },
        "definitions": { "d": { "additionalProperties": map } },
    }));
    for part in [
        "| `a.x` | X. Example: `1` |",
        "| `b.*` | As in `a` under [Top level](#top-level): `x`. |",
        "See [d](#d).",
        "| `NAME.x` | X.",
    ] {
        assert_eq!(text.matches(part).count(), 1, "{part}\n{text}");
    }
}
