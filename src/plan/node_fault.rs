//! A fault of nodes in a workload: `kill: primary`, `run: { command: ..., undo: ..., node: n1 }`.
//!
//! What a fault is told may stand in it or beside it. Whether it makes sense is for the rules in
//! [`fit`](super::fit).

use std::ops::Range;
use std::sync::LazyLock;
use std::time::Duration;

use serde_json::Value;

use super::document::{Entry, Kind};
use super::fields::{Field, Fields, Reader, Schema};
use super::model::NodeFault;
use super::partition::{NODES, names};
use super::shape::Shape;
use super::workload::is_word;
use crate::faults::{Choice, FAULTS, Fault, Options};

/// Which nodes a fault hits, where its value says something else.
const NODE: Field = ("node", "one", NODES);
const FROM: Field = ("from", "2s", Shape::Text);
const ROLLING: Field = ("rolling", "5s", Shape::Text);

/// What may stand beside any fault of nodes.
pub const BESIDE: [Field; 3] = [NODE, FROM, ROLLING];

/// Every fault with what may stand in it.
pub static FIELDS: LazyLock<Vec<Field<'static>>> = LazyLock::new(|| {
    let inside = |fault: &Fault| -> &'static [Field<'static>] { options(fault).leak() };
    let schema =
        |fault: &Fault| &*Box::leak(Box::new(Schema { what: fault.name, fields: inside(fault) }));
    let value = |fault: &Fault| -> &'static [Shape<'static>] {
        vec![NODES, Shape::Fields(schema(fault))].leak()
    };
    let field = |fault: &'static Fault| (fault.name, fault.example, Shape::Either(value(fault)));
    FAULTS.into_iter().map(field).collect()
});

/// What may stand beside one fault or the other, each once.
pub fn options_of_all() -> Vec<Field<'static>> {
    let mut fields: Vec<Field> = Vec::new();
    for (name, example) in FAULTS.iter().flat_map(|fault| fault.options) {
        if fields.iter().all(|field| field.0 != *name) {
            fields.push((name, example, Shape::Any));
        }
    }
    fields
}

pub fn known(name: &str) -> Option<&'static Fault> {
    FAULTS.into_iter().find(|fault| fault.name == name)
}

fn options(fault: &Fault) -> Vec<Field<'static>> {
    let options = fault.options.iter().map(|(name, example)| (*name, *example, Shape::Any));
    options.chain([NODE]).collect()
}

/// A fault with the place of each of its options.
pub struct Read {
    pub fault: NodeFault,
    /// The key that names it.
    pub bytes: Range<usize>,
    pub options: Vec<(String, Range<usize>)>,
}

/// Reads the fault `known`, which `kind` names, with what stands beside it.
pub fn read(reader: &Reader, fields: &Fields, kind: &Entry) -> Option<Read> {
    let known = self::known(&kind.key)?;
    let own = options(known);
    let schema = Schema { what: known.name, fields: &own };
    let (mut inside, mut nodes) = (&[][..], None);
    let mut options = Options::default();
    let mut places = Vec::new();
    if let Kind::Map(_) = &kind.value.kind {
        inside = reader.fields(&kind.value, &kind.key_bytes, &schema)?.all();
    } else if let Some(subject) = known.subject {
        options.set(subject, told(reader, known, kind, &mut nodes)?);
        places.push((subject.into(), kind.value.bytes.clone()));
    } else {
        nodes = Some(choice(reader, kind)?);
    }
    let is_told = |entry: &&Entry| options_of_all().iter().chain([&NODE]).any(|f| f.0 == entry.key);
    let is_known = |entry: &&Entry| schema.names().any(|name| name == entry.key);
    // Unknown fields inside have been refused.
    for entry in inside.iter().filter(is_known).chain(fields.all().iter().filter(is_told)) {
        if !is_known(&entry) {
            let message = format!("`{}` does not support `{}`", known.name, entry.key);
            let names: Vec<String> = schema.names().map(|name| format!("`{name}`")).collect();
            reader.refuse(&entry.key_bytes, message, format!("one of: {}", names.join(", ")));
            return None;
        }
        if entry.key == NODE.0 {
            if nodes.replace(choice(reader, entry)?).is_some() {
                refuse_twice(reader, entry);
                return None;
            }
        } else {
            options.set(&entry.key, told(reader, known, entry, &mut nodes)?);
            places.push((entry.key.clone(), entry.value.bytes.clone()));
        }
    }
    let time = |(name, example, _): Field| match fields.get(name) {
        Some(entry) => reader.duration(&entry.value, name, example),
        None => Some(Duration::ZERO),
    };
    let (from, rolling) = (time(FROM), time(ROLLING));
    let fault = NodeFault {
        fault: known.name.into(),
        nodes: nodes.unwrap_or_else(|| known.default_nodes(&options)),
        options,
        drawn: Vec::new(),
        from: from?,
        lasts: Duration::ZERO,
        rolling: rolling?,
    };
    Some(Read { fault, bytes: kind.key_bytes.clone(), options: places })
}

/// The value of an option; `true` for one that names the nodes instead.
fn told(
    reader: &Reader,
    known: &Fault,
    entry: &Entry,
    nodes: &mut Option<Choice>,
) -> Option<Value> {
    let value = entry.value.to_json();
    if !known.is_aimed() || value == Value::Bool(true) {
        return Some(value);
    }
    if nodes.replace(choice(reader, entry)?).is_some() {
        refuse_twice(reader, entry);
        return None;
    }
    Some(Value::Bool(true))
}

fn refuse_twice(reader: &Reader, entry: &Entry) {
    reader.refuse(&entry.key_bytes, "the fault specifies its nodes twice", "remove one of the two");
}

/// Which nodes a fault hits: a word, a node, or several.
fn choice(reader: &Reader, entry: &Entry) -> Option<Choice> {
    let mut words = Choice::WORDS.into_iter();
    if let Some((_, choice)) = words.find(|(word, _)| is_word(&entry.value, word)) {
        return Some(choice);
    }
    Some(Choice::Nodes(names(reader, &entry.value, &entry.key, "[n1, n2]")?.0))
}
