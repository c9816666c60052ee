//! The target's settings at the top level of a workload.

use splitbrain_support::document::Entry;

use super::input::Read;
use super::node_count::{Assignment, assigns};
use crate::cluster::recipe::{Recipe, range};
use crate::workload::checks::{ISOLATION, LEVEL};
use crate::workload::{Draft, FIELDS};

/// Runs the database at the level that the workload checks, unless `set` or `--set` selects another.
pub fn choose_isolation(
    Read { value: draft, reader }: &Read<Draft>,
    recipe: &Recipe,
    shared: &[Assignment],
    own: &mut Vec<Assignment>,
) {
    let Some(entry) = draft.entry(ISOLATION) else { return };
    let Some(level) = reader.text(&entry.value, ISOLATION, LEVEL.1) else { return };
    let has_setting = recipe.settings.contains_key(ISOLATION);
    if has_setting && !assigns(shared, ISOLATION) && !assigns(own, ISOLATION) {
        own.push((format!("{ISOLATION}={level}"), entry.value.bytes.clone()));
    } else if !has_setting && !draft.has_transactions() {
        let name = draft.workload.data_type.name;
        let message =
            format!("`isolation` is no setting of the target and no check of `type: {name}`");
        reader.refuse_field(entry, message, "remove it");
    }
}

/// Replaces the hint of each unknown field that is a setting.
pub fn point_to_set(Read { value: draft, reader }: &Read<Draft>, recipe: &Recipe) {
    let unknown = draft.entries.iter().filter(|it| FIELDS.iter().all(|field| field.0 != it.key));
    for Entry { key, key_bytes, value } in unknown {
        let Some(values @ [default, ..]) = recipe.settings.get(key).map(Vec::as_slice) else {
            continue;
        };
        let written = value.as_text().unwrap_or(reader.source.text[value.bytes.clone()].trim());
        let (value, others) = match range::allows(values, written) {
            true => (written, String::new()),
            false => (default.as_str(), format!(". Its values: {}", values.join(", "))),
        };
        let hint =
            format!("use `set: {{ {key}: {value} }}` for this setting of the target{others}");
        reader.replace_hint(key_bytes, &hint);
    }
}
