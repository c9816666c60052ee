//! The `lists` of a recipe: placeholders with one item per node.

use splitbrain_support::document::Kind;

use super::Recipe;
use super::settings::may_name;
use crate::cluster::template::{Scope, Template};
use crate::yaml::fields::{Fields, Reader, Schema};
use crate::yaml::shape::{Shape, names};

pub const LIST: Schema = Schema {
    what: "a list",
    fields: &[
        ("each", "\"{node}=http://{ip}:2380\"", Shape::Text),
        ("join", "\",\"", Shape::Text),
        ("except", "self", Shape::Word(|| names(&OMITTED))),
    ],
};

const OMITTED: [(&str, Omitted); 2] = [("first", Omitted::First), ("self", Omitted::Own)];

#[derive(Debug, Clone)]
pub struct List {
    pub each: Template,
    pub join: String,
    pub except: Option<Omitted>,
}

/// The node that a list leaves out.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Omitted {
    First,
    /// The node whose command or file has the list.
    Own,
}

/// Adds the lists to the recipe. Returns the names of all its settings and lists, also of invalid lists.
pub fn read(reader: &Reader, fields: &Fields, recipe: &mut Recipe) -> Vec<String> {
    let settings: Vec<String> = recipe.settings.keys().cloned().collect();
    let mut all: Vec<String> = settings.iter().chain(recipe.lists.keys()).cloned().collect();
    let Some(entry) = fields.get("lists") else { return all };
    for list in reader.entries(&entry.value, "lists", &["NAME: { each, join }"]).unwrap_or(&[]) {
        if !may_name(reader, list) {
            continue;
        }
        if settings.contains(&list.key) {
            let message = format!("`{}` is already the name of a setting", list.key);
            reader.refuse(&list.key_bytes, message, "choose another name");
            continue;
        }
        all.push(list.key.clone());
        let Some(fields) = reader.fields(&list.value, &list.key_bytes, &LIST) else { continue };
        let each = fields
            .require("each")
            .and_then(|entry| Template::read(reader, &entry.value, "each", Scope::Item, &settings));
        let join = fields.require("join").and_then(|entry| match &entry.value.kind {
            Kind::Text(text) if text.is_empty() => Some(String::new()),
            _ => reader.text(&entry.value, "join", "\",\""),
        });
        let except = fields
            .get("except")
            .and_then(|entry| reader.word(&entry.value, "value of `except`", &OMITTED));
        if let (Some(each), Some(join)) = (each, join) {
            recipe.lists.insert(list.key.clone(), List { each, join, except });
        }
    }
    all
}
