//! The field `nodes`: a number, or the setting that holds it.

use std::collections::BTreeMap;
use std::ops::Range;

use splitbrain_faults::kinds::restart::Settings;
use splitbrain_support::document::{Kind, Node};

use crate::cluster::recipe::range;
use crate::rules::MOST_NODES;
use crate::yaml::fields::{Fields, Reader};

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum NodeCount {
    Fixed(usize),
    /// `"{NAME}"`
    Setting(String),
}

impl NodeCount {
    pub const HINT: &str = "change `nodes` in the target, or the setting that it names";

    pub fn read(reader: &Reader, node: &Node) -> Option<NodeCount> {
        if let Some(name) = node.placeholder() {
            reader.refuse_unquoted(node, name);
            return None;
        }
        if let Some(name) = NodeCount::setting_in(node) {
            return Some(NodeCount::Setting(name.into()));
        }
        if let Kind::List(items) = &node.kind {
            let addresses = Vec::from_iter(items.iter().filter_map(Node::as_text));
            let accepted = format!(
                "use `--target DRIVER --attach {}` for an existing cluster, or `access` and \
                 `nodes: {{ n1: HOST:PORT }}` in this file",
                if addresses.is_empty() { "HOST:PORT".into() } else { addresses.join(",") }
            );
            reader.refuse(&node.bytes, "`nodes` must be a number or a map, not a list", accepted);
            return None;
        }
        let nodes = reader.count(node, "the number of nodes", MOST_NODES, "3")?;
        if nodes == 0 {
            reader.refuse(&node.bytes, "a cluster needs at least one node", "at least `1`");
            return None;
        }
        Some(NodeCount::Fixed(nodes as usize))
    }

    pub fn setting_in(node: &Node) -> Option<&str> {
        node.as_text()?.strip_prefix('{')?.strip_suffix('}')
    }

    pub fn with(&self, settings: &Settings) -> Option<usize> {
        match self {
            NodeCount::Fixed(count) => Some(*count),
            NodeCount::Setting(name) => parse(settings.get(name)?),
        }
    }

    /// Rejects a `nodes` among these fields that names an unsuitable setting.
    pub fn validate(reader: &Reader, fields: &Fields, settings: &BTreeMap<String, Vec<String>>) {
        let Some(node) = fields.get("nodes").map(|entry| &entry.value) else { return };
        let Some(name) = NodeCount::setting_in(node) else { return };
        match settings.get(name) {
            Some(values) => NodeCount::validate_values(reader, &node.bytes, name, values),
            None => reader.refuse(
                &node.bytes,
                format!("`nodes` refers to the unknown setting `{name}`"),
                format!("add `settings: {{ {name}: [3, 5] }}`, or use a number"),
            ),
        }
    }

    pub fn validate_values(reader: &Reader, bytes: &Range<usize>, name: &str, values: &[String]) {
        let is_valid = |item: &str| {
            range::bounds(item).unwrap_or([item; 2]).iter().all(|it| parse(it).is_some())
        };
        for value in values.iter().filter(|value| !is_valid(value)) {
            let message = format!("`{name}` is the number of nodes, but has the value `{value}`");
            reader.refuse(bytes, message, format!("whole numbers from 1 to {MOST_NODES}"));
        }
    }
}

fn parse(value: &str) -> Option<usize> {
    value.parse().ok().filter(|count| (1..=MOST_NODES as usize).contains(count))
}
