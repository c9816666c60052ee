//! Merges a target file over the one that it extends.

use std::collections::BTreeSet;

use splitbrain_support::document::{Entry, Kind, Node};

use super::{FIELD, mentions};
use crate::cluster::layer::{INHERITED, NodeCount};
use crate::registry::Registry;

/// The driver's section is also merged by key.
const BY_KEY: [&str; 10] = [
    "admin",
    "beside",
    "environment",
    "files",
    "lists",
    "options",
    "programs",
    "record",
    "settings",
    "sysctl",
];

/// Afterwards, `own` has the parent's `extends`, if that names a built-in target.
pub fn targets(own: &mut Node, mut inherited: Node, registry: &Registry) {
    let driver = |root: &Node| Some(root.entry("driver")?.value.as_text()?.to_string());
    let new_driver = driver(own).filter(|new| driver(&inherited).is_some_and(|old| old != *new));
    let is_of_driver = |key: &str| key == "operations" || registry.drivers.contains(&key);
    if let (Kind::Map(own), Kind::Map(inherited)) = (&mut own.kind, &mut inherited.kind) {
        if let Some(position) = own.iter().position(|it| it.key == FIELD.0) {
            own.remove(position);
        }
        // These describe the unchanged system.
        inherited.retain(|it| it.key != "claim" && it.key != "matrix");
        inherited.retain(|it| new_driver.is_none() || !is_of_driver(&it.key));
    }
    fix_node_count(own, &mut inherited);
    change_when_entries(own, &mut inherited, registry);
    fields(own, inherited, registry);
}

/// A number in place of `nodes: "{n}"` becomes the value of that setting, on which other fields may depend.
fn fix_node_count(own: &mut Node, inherited: &mut Node) -> Option<()> {
    let placeholder = inherited.entry("nodes")?.value.clone();
    let name = NodeCount::setting_in(&placeholder)?;
    let values = value_mut(value_mut(inherited, "settings")?, name)?;
    let count = value_mut(own, "nodes").filter(|it| matches!(it.kind, Kind::Number(_)))?;
    *values = count.clone();
    count.kind = placeholder.kind;
    Some(())
}

fn value_mut<'n>(map: &'n mut Node, key: &str) -> Option<&'n mut Node> {
    let Kind::Map(entries) = &mut map.kind else { return None };
    entries.iter_mut().find(|it| it.key == key).map(|it| &mut it.value)
}

/// An inherited entry of `when` overrides the top level, so it would hide the file's own value of a field.
fn change_when_entries(own: &Node, inherited: &mut Node, registry: &Registry) {
    let extends_built_in = inherited.entry(FIELD.0).is_some();
    let when = value_mut(inherited, "when").map(|it| &mut it.kind);
    let Some(Kind::List(entries)) = when else { return };
    for entry in entries {
        // Such an entry adds to the maps and lists of the top level.
        let is_additive = extends_built_in || entry.entry("node").is_some();
        let Kind::Map(fields) = &mut entry.kind else { continue };
        for Entry { key, value, .. } in fields {
            let hides_nothing = key == "needs"
                || mentions(value, INHERITED)
                || is_additive && (key == "flags" || key == "errors");
            let Some(new) = own.entry(key).filter(|_| !hides_nothing) else { continue };
            let old = std::mem::replace(value, new.value.clone());
            if let (Kind::Map(new), true) =
                (&mut value.kind, is_additive && BY_KEY.contains(&&**key))
            {
                new.retain(|it| old.entry(&it.key).is_some());
            }
            field(key, value, old, registry);
        }
    }
}

/// Of the top level, or of a service.
fn fields(own: &mut Node, inherited: Node, registry: &Registry) {
    by_key(own, inherited, &|key, own, inherited| field(key, own, inherited, registry));
}

fn field(key: &str, own: &mut Node, inherited: Node, registry: &Registry) {
    match key {
        "services" => by_key(own, inherited, &|_, own, old| fields(own, old, registry)),
        "bootstrap-settings" | "config" | "errors" | "when" => {
            own.kind = Kind::List([inherited.one_or_many(), own.one_or_many()].concat());
        }
        "flags" => own.kind = Kind::List([words(&inherited), words(own)].concat()),
        "needs" => {
            let program = |need: &Node| need.entry("program").map(|it| it.value.to_json());
            let (old, new) = (inherited.one_or_many(), own.one_or_many());
            let kept = old.iter().filter(|old| new.iter().all(|it| program(it) != program(old)));
            own.kind = Kind::List(kept.chain(new).cloned().collect());
        }
        _ if BY_KEY.contains(&key) || registry.drivers.contains(&key) => {
            by_key(own, inherited, &|_, own, old| splice(own, &old));
        }
        _ => splice(own, &inherited),
    }
}

/// Keeps the inherited order, and duplicate keys, which the reader reports.
fn by_key(own: &mut Node, inherited: Node, merge: &dyn Fn(&str, &mut Node, Node)) {
    if own.kind == Kind::Null {
        *own = inherited;
    } else if let (Kind::Map(entries), Kind::Map(old)) = (&mut own.kind, inherited.kind) {
        let mut seen = BTreeSet::new();
        for entry in std::mem::replace(entries, old) {
            let is_first = seen.insert(entry.key.clone());
            match entries.iter_mut().find(|it| is_first && it.key == entry.key) {
                Some(slot) => {
                    let old = std::mem::replace(slot, entry);
                    merge(&old.key, &mut slot.value, old.value);
                }
                None => entries.push(entry),
            }
        }
    }
}

fn splice(own: &mut Node, inherited: &Node) {
    if let (Kind::Text(text), Some(inherited)) = (&mut own.kind, inherited.as_text()) {
        *text = text.replace(&format!("{{{INHERITED}}}"), inherited.trim_end());
    }
}

fn words(node: &Node) -> Vec<Node> {
    let word = |text| Node { bytes: node.bytes.clone(), kind: Kind::Text(text) };
    match node.as_text().and_then(shlex::split) {
        Some(words) => words.into_iter().map(word).collect(),
        None => node.one_or_many().to_vec(),
    }
}
