//! The `hunt` section of a recipe: stress settings, and the files that may lose their tail.

use std::collections::BTreeMap;

use splitbrain_spec::config::remedy::Remedy;
use splitbrain_support::document::{Entry, Node};

use super::settings::{Condition, choices, condition, texts};
use crate::cluster::config::fault_names;
use crate::yaml::fields::{Field, Reader, Schema};
use crate::yaml::shape::Shape;

pub const FIELD: Field = ("hunt", "{ stress: { snapshot-count: [100] } }", Shape::Fields(&SECTION));

const SETTINGS: Shape = Shape::Named(&Shape::List(&Shape::Text));

const SECTION: Schema = Schema {
    what: "`hunt`",
    fields: &[
        ("stress", "{ snapshot-count: [100, 1000] }", SETTINGS),
        (
            "exclude",
            "[{ faults: [power-cut], because: it does not sync }]",
            Shape::List(&Shape::Fields(&EXCLUSION)),
        ),
        ("truncate", "[\"*.wal\"]", Shape::List(&Shape::Text)),
    ],
};

const EXCLUSION: Schema = Schema {
    what: "an entry of `exclude`",
    fields: &[
        ("faults", "[power-cut]", Shape::List(&Shape::Text)),
        ("setting", "{ appendfsync: everysec }", SETTINGS),
        ("because", "the log is synced once per second", Shape::Text),
    ],
};

#[derive(Debug, Clone, Default)]
pub struct HuntSection {
    /// Values that keep the target's guarantees and exercise rare code paths.
    pub stress: Condition,
    /// The patterns of files whose tail one node may lose.
    pub truncate: Vec<String>,
}

type Settings = BTreeMap<String, Vec<String>>;

impl HuntSection {
    /// Removes the stress values that an extending file has ruled out.
    pub fn restrict_to(&mut self, settings: &Settings) {
        self.stress.retain(|name, values| {
            values.retain(|value| super::range::allows(&settings[name], value));
            !values.is_empty()
        });
    }
}

/// Also returns `exclude`, which is the earlier spelling of the entries of `remedies` that have no symptom.
pub fn read(reader: &Reader, entry: &Entry, settings: &Settings) -> (HuntSection, Vec<Remedy>) {
    let Some(fields) = reader.fields(&entry.value, &entry.key_bytes, &SECTION) else {
        return Default::default();
    };
    let stress = fields.get("stress").and_then(|entry| choices(reader, entry, settings));
    let items = fields
        .get("exclude")
        .and_then(|entry| reader.list(&entry.value, "exclude", fields.example("exclude")));
    let exclude = items.into_iter().flatten().filter_map(|item| exclusion(reader, item, settings));
    let patterns = fields
        .get("truncate")
        .map(|entry| texts(reader, &entry.value, "truncate", fields.example("truncate")));
    let truncate = patterns.into_iter().flatten().map(|(pattern, _)| pattern).collect();
    let mut section = HuntSection { stress: stress.unwrap_or_default(), truncate };
    section.restrict_to(settings);
    (section, exclude.collect())
}

fn exclusion(reader: &Reader, item: &Node, settings: &Settings) -> Option<Remedy> {
    let fields = reader.fields(item, &item.bytes, &EXCLUSION)?;
    let setting = fields.get("setting").and_then(|entry| condition(reader, entry, settings));
    let because = fields
        .require("because")
        .and_then(|entry| reader.text(&entry.value, "because", fields.example("because")));
    let faults = fault_names(reader, fields.require("faults")?);
    Some(Remedy {
        faults,
        when: setting.unwrap_or_default(),
        behaviour: because?,
        ..Remedy::default()
    })
}
