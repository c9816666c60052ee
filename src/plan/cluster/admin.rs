//! Reads the `admin` section of a recipe.

use std::collections::BTreeMap;

use splitbrain_faults::kinds::admin::TRANSFER_LEADER;
use splitbrain_faults::{Choice, Spelling};
use splitbrain_spec::cluster::admin::SUCCESSOR;
use splitbrain_support::document::{Entry, Kind};

use super::template::{Scope, Template};
use crate::rules::admin::Declared;
use crate::yaml::fields::{Field, Reader, Schema};
use crate::yaml::shape::{Shape, names};

pub const FIELD: Field = (
    "admin",
    "{ snapshot: \"storectl --at {ip} snapshot\" }",
    Shape::Named(&Shape::Either(&[Shape::Text, Shape::Fields(&LONG_FORM)])),
);

/// The words for `node`, each with its position in [`Choice::WORDS`].
fn node_words() -> Vec<(&'static str, usize)> {
    let keywords = Choice::WORDS.into_iter().enumerate();
    let mut words: Vec<_> = keywords
        .flat_map(|(at, (word, choice))| [(choice.keyword(Spelling::Display), at), (word, at)])
        .collect();
    words.dedup();
    words
}

const LONG_FORM: Schema = Schema {
    what: "an admin operation",
    fields: &[
        ("command", "storectl --at {ip} compact", Shape::Text),
        ("node", "all", Shape::Word(|| names(&node_words()))),
    ],
};

/// An entry of the `admin` section.
#[derive(Debug, Clone)]
pub struct Operation {
    pub command: Template,
    /// Where it runs unless the workload specifies a node.
    node: Option<Choice>,
}

impl Operation {
    pub fn declared(&self) -> Declared {
        let takes_successor = SUCCESSOR.iter().any(|name| self.command.uses(name));
        Declared { node: self.node.clone(), takes_successor }
    }
}

/// Reads the section. `names` are the recipe's settings and lists.
pub fn read(
    reader: &Reader,
    section: &Entry,
    names: &[String],
) -> Option<BTreeMap<String, Operation>> {
    let entries = reader.entries(&section.value, "admin", &["NAME: COMMAND"])?;
    let named = |entry: &Entry| Some((entry.key.clone(), operation(reader, entry, names)?));
    Some(entries.iter().filter_map(named).collect())
}

fn operation(reader: &Reader, entry: &Entry, names: &[String]) -> Option<Operation> {
    let is_letter = |letter: char| letter.is_ascii_alphanumeric() || "-_".contains(letter);
    if entry.key.is_empty() || !entry.key.chars().all(is_letter) {
        let message = format!("invalid operation name `{}`", entry.key);
        reader.refuse(&entry.key_bytes, message, "letters, digits, `-` and `_`");
    }
    let (mut command, mut node) = (&entry.value, None);
    if let Kind::Map(_) = &entry.value.kind {
        let fields = reader.fields(&entry.value, &entry.key_bytes, &LONG_FORM)?;
        node = fields
            .get("node")
            .and_then(|node| reader.word(&node.value, "default node", &node_words()))
            .map(|position| Choice::WORDS[position].1.clone());
        command = &fields.require("command")?.value;
    }
    let mut names = names.to_vec();
    if entry.key == TRANSFER_LEADER {
        names.extend(SUCCESSOR.map(String::from));
    }
    let what = format!("the command of `{}`", entry.key);
    Some(Operation { command: Template::read(reader, command, &what, Scope::Node, &names)?, node })
}
