//! The settings of a target, and the choices among them.

use std::collections::BTreeMap;
use std::ops::Range;

use splitbrain_support::document::{Entry, Kind, Node};
use splitbrain_support::names::instead_of;

use super::range;
use crate::cluster::template::is_reserved;
use crate::yaml::fields::{Field, Reader};
use crate::yaml::shape::Shape;

/// Settings with values, one of which each has to have.
pub type Condition = BTreeMap<String, Vec<String>>;

pub const BOOTSTRAP: Field = ("bootstrap-settings", "[mode]", Shape::List(&Shape::Text));

/// A name may repeat, because a file's list is appended to its parent's.
pub fn read_bootstrap(reader: &Reader, entry: &Entry, settings: &Condition) -> Vec<String> {
    let name = |item: &Node| {
        let name = reader.text(item, BOOTSTRAP.0, BOOTSTRAP.1)?;
        values_of(reader, &name, &item.bytes, settings).map(|_| name)
    };
    let items = reader.list(&entry.value, BOOTSTRAP.0, BOOTSTRAP.1).unwrap_or_default();
    items.iter().filter_map(name).collect()
}

/// Rejects an unknown name.
fn values_of<'s>(
    reader: &Reader,
    name: &str,
    bytes: &Range<usize>,
    settings: &'s Condition,
) -> Option<&'s Vec<String>> {
    let values = settings.get(name);
    if values.is_none() {
        let accepted = instead_of(name, settings.keys().map(String::as_str));
        reader.refuse(bytes, format!("unknown setting `{name}`"), accepted);
    }
    values
}

/// Name and values of each setting.
pub fn read(reader: &Reader, entry: &Entry) -> BTreeMap<String, Vec<String>> {
    let mut settings = BTreeMap::new();
    for setting in reader.entries(&entry.value, "settings", &["NAME: [VALUE, ...]"]).unwrap_or(&[])
    {
        if !may_name(reader, setting) {
            continue;
        }
        let what = format!("the value list of the setting `{}`", setting.key);
        let is_empty = |item: &&Node| item.as_text() == Some("");
        if let Some(item) = setting.value.one_or_many().iter().find(is_empty) {
            let message = format!("the setting `{}` has an empty value", setting.key);
            reader.refuse(
                &item.bytes,
                message,
                "use a word such as `none`, and test for it in `when`",
            );
            let words = setting.value.one_or_many().iter().filter_map(Node::as_text);
            settings.insert(setting.key.clone(), words.map(String::from).collect());
            continue;
        }
        let values = texts(reader, &setting.value, &what, "[linearizable, serializable]");
        for (position, (value, bytes)) in values.iter().enumerate() {
            if let Some([least, _]) = range::bounds(value) {
                if position == 0 {
                    let accepted = format!("add the default before it: `[{least}, {value}]`");
                    reader.refuse(bytes, "a range cannot be the default of a setting", accepted);
                }
            } else if value.contains(['{', '}', '=']) || value.contains(char::is_whitespace) {
                let accepted = "a word without spaces, braces or `=`, or a range such as `1 to 9`";
                reader.refuse(bytes, format!("invalid setting value `{value}`"), accepted);
            }
        }
        settings.insert(setting.key.clone(), values.into_iter().map(|(value, _)| value).collect());
    }
    settings
}

/// Whether a setting or a list can have that name; if not, that is a mistake.
pub fn may_name(reader: &Reader, entry: &Entry) -> bool {
    let name = &entry.key;
    let letters = name.chars().all(|c| c.is_ascii_alphanumeric() || "-_".contains(c));
    let problem = if is_reserved(name) {
        format!("`{name}` is a built-in placeholder")
    } else if name.is_empty() || !letters {
        format!("`{name}` is not a valid placeholder name")
    } else {
        return true;
    };
    reader.refuse(
        &entry.key_bytes,
        problem,
        "choose another name made of letters, digits, `-` and `_`",
    );
    false
}

/// A list of texts, none of them twice, with their places.
pub fn texts(
    reader: &Reader,
    node: &Node,
    what: &str,
    example: &str,
) -> Vec<(String, Range<usize>)> {
    let mut texts: Vec<(String, Range<usize>)> = Vec::new();
    for item in reader.list(node, what, example).unwrap_or(&[]) {
        let Some(text) = reader.text(item, what, example) else { continue };
        if texts.iter().any(|(earlier, _)| *earlier == text) {
            reader.refuse(
                &item.bytes,
                format!("duplicate `{text}` in {what}"),
                "remove one of the two",
            );
        } else {
            texts.push((text, item.bytes.clone()));
        }
    }
    texts
}

/// Settings, each with the values and ranges that match.
pub fn condition(reader: &Reader, entry: &Entry, settings: &Condition) -> Option<Condition> {
    selection(reader, entry, settings, range::covers)
}

/// Settings, each with the values to run with.
pub fn choices(reader: &Reader, entry: &Entry, settings: &Condition) -> Option<Condition> {
    selection(reader, entry, settings, range::allows)
}

fn selection(
    reader: &Reader,
    entry: &Entry,
    settings: &Condition,
    is_valid: fn(&[String], &str) -> bool,
) -> Option<Condition> {
    let mut condition = BTreeMap::new();
    let entries = reader.entries(&entry.value, &entry.key, &["NAME: VALUE"])?;
    if entries.is_empty() {
        reader.refuse(
            &entry.value.bytes,
            "no setting is given",
            "a map such as `{ mode: single }`",
        );
    }
    for entry in entries {
        let Some(known) = values_of(reader, &entry.key, &entry.key_bytes, settings) else {
            continue;
        };
        let what = format!("the value of `{}`", entry.key);
        let values = match &entry.value.kind {
            Kind::List(_) => texts(reader, &entry.value, &what, "[single, quorum]"),
            _ => reader
                .text(&entry.value, &what, "single")
                .map(|value| (value, entry.value.bytes.clone()))
                .into_iter()
                .collect(),
        };
        // An extended file may name a value that the extending one has ruled out.
        let mut valid = known.clone();
        if reader.is_inherited(&entry.key_bytes) {
            valid.extend(reader.inherited_values(&entry.key).concat());
        }
        for (value, bytes) in &values {
            if !is_valid(&valid, value) {
                let (message, accepted) = range::rejection(&entry.key, known, value);
                reader.refuse(bytes, message, accepted);
            }
        }
        condition.insert(entry.key.clone(), values.into_iter().map(|(value, _)| value).collect());
    }
    Some(condition)
}
