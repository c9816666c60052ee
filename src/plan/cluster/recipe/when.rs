//! The field `when`: changes to a recipe for some settings or some nodes.

use std::collections::BTreeMap;

use splitbrain_spec::Need;
use splitbrain_support::document::Kind;
use splitbrain_support::document::source::Place;

use super::{Condition, NEEDS, condition, texts};
use crate::cluster::layer::{self, LAYER, Layer, NodeCount};
use crate::cluster::{container, needs, services};
use crate::yaml::fields::{Field, Fields, Reader, Schema};
use crate::yaml::shape::Shape;

/// The fields of an entry of `when`, beside those that it changes.
pub(super) const CONDITIONS: [Field; 4] = [
    ("setting", "{ mode: single }", Shape::Named(&Shape::List(&Shape::Text))),
    ("node", "[n4, n5]", Shape::List(&Shape::Text)),
    ("requires", "{ n: [5] }", Shape::Named(&Shape::List(&Shape::Text))),
    NEEDS,
];

/// The fields that may differ between the nodes.
const OF_A_NODE: [&str; 5] = ["start", "flags", "files", "environment", "ready"];

/// An entry of `when`.
#[derive(Debug, Clone, Default)]
pub struct When {
    /// The values of each setting with which the entry counts.
    pub settings: Condition,
    /// The nodes for which it counts. Empty: the whole cluster.
    pub nodes: Vec<(String, Place)>,
    /// With these settings, the values that others have to have.
    pub requires: Condition,
    /// Programs that these settings need in addition to the recipe's.
    pub(crate) needs: Vec<Need>,
    pub layer: Layer,
    /// Whether it is from a file with `extends`, and so [extends](Layer::extend) what is below it. The top
    /// level of that file is an entry without settings.
    pub is_extension: bool,
}

pub(super) fn read(
    reader: &Reader,
    fields: &Fields,
    settings: &BTreeMap<String, Vec<String>>,
    names: &[String],
    has_image: bool,
    has_services: bool,
) -> Vec<When> {
    let Some(entry) = fields.get("when") else { return Vec::new() };
    let known: Vec<Field> = CONDITIONS.into_iter().chain(LAYER).collect();
    let schema = Schema { what: "an entry of `when`", fields: &known };
    let example = "[{ setting: { mode: single }, nodes: 1 }]";
    let mut entries = Vec::new();
    for item in reader.list(&entry.value, "when", example).unwrap_or(&[]) {
        let Some(fields) = reader.fields(item, &item.bytes, &schema) else { continue };
        if let Some(entry) =
            fields.get("node").filter(|it| matches!(it.value.kind, Kind::Number(_)))
        {
            reader.refuse_field(
                entry,
                "`node` takes names such as `n3`".into(),
                "did you mean `nodes`?",
            );
            continue;
        }
        let setting = match (fields.get("node"), fields.get("setting")) {
            (Some(_), None) => Some(Condition::new()),
            _ => fields.require("setting").and_then(|entry| condition(reader, entry, settings)),
        };
        let requires = fields.get("requires").and_then(|entry| condition(reader, entry, settings));
        let is_condition = |name: &str| ["setting", "node"].contains(&name);
        if fields.all().iter().all(|entry| is_condition(&entry.key)) && !fields.all().is_empty() {
            let names: Vec<&str> = schema.names().filter(|name| !is_condition(name)).collect();
            let accepted = format!("add one of: {}", names.join(", "));
            reader.refuse(&item.bytes, "this entry of `when` changes nothing", accepted);
        }
        let layer = layer::read(reader, &fields, names);
        NodeCount::validate(reader, &fields, settings);
        match has_services {
            true => services::refuse_fields_of_nodes(reader, &fields, false),
            false => {
                container::reject_unused(reader, &fields, has_image || layer.container.has_image())
            }
        }
        let requires = requires.unwrap_or_default();
        let needs = fields.get("needs").map(|entry| needs::read(reader, entry)).unwrap_or_default();
        let nodes = nodes(reader, &fields);
        entries.extend(setting.map(|settings| When {
            settings,
            nodes,
            requires,
            needs,
            layer,
            is_extension: false,
        }));
    }
    entries
}

fn nodes(reader: &Reader, fields: &Fields) -> Vec<(String, Place)> {
    let Some(entry) = fields.get("node") else { return Vec::new() };
    let is_allowed = |name: &str| OF_A_NODE.contains(&name) || ["setting", "node"].contains(&name);
    for other in fields.all().iter().filter(|it| fields.accepts(&it.key) && !is_allowed(&it.key)) {
        let message = format!("`{}` cannot differ between nodes", other.key);
        let accepted = format!("move it out of this entry. `node` takes {}", OF_A_NODE.join(", "));
        reader.refuse_field(other, message, accepted);
    }
    let names = texts(reader, &entry.value, "node", "[n4, n5]").into_iter();
    names.map(|(name, bytes)| (name, reader.place(&bytes))).collect()
}
