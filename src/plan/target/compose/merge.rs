//! Merges a later file, or an extending service, into an earlier one: section "Merge and override" of the
//! Compose specification.

use super::tree::{Data, Field, Tag, Value};
use crate::variables::interpolate;

/// Service keys whose list form means a map. Those marked `true` have items such as `NAME=VALUE`.
const MAPS: [(&str, bool); 5] = [
    ("environment", true),
    ("labels", true),
    ("sysctls", true),
    ("depends_on", false),
    ("networks", false),
];

/// Service keys whose string form means a list of one item.
const LISTS: [&str; 2] = ["env_file", "tmpfs"];

/// Lists that are replaced instead of appended to.
const COMMANDS: [&str; 3] = ["command", "entrypoint", "test"];

/// Brings the services of a file into the forms that [`merge`] and the readers expect.
pub fn normalise(file: &mut Value) {
    let services = fields_mut(file).iter_mut().filter(|field| field.key == "services");
    for service in services.flat_map(|services| fields_mut(&mut services.value)) {
        for Field { key, value, .. } in fields_mut(&mut service.value) {
            if let Some((_, has_values)) = MAPS.iter().find(|(name, _)| name == key)
                && let Some(map) = as_map(value, *has_values)
            {
                value.data = map;
            } else if LISTS.contains(&key.as_str()) && matches!(value.data, Data::Scalar(_)) {
                value.data = Data::List(vec![value.clone()]);
            }
        }
    }
}

fn fields_mut(value: &mut Value) -> &mut [Field] {
    match &mut value.data {
        Data::Map(fields) => fields,
        _ => &mut [],
    }
}

/// `None` unless it is a list of strings. Of two items with one name, the last counts.
fn as_map(list: &Value, has_values: bool) -> Option<Data> {
    let Data::List(items) = &list.data else { return None };
    let mut fields: Vec<Field> = Vec::new();
    for item in items {
        let Data::Scalar(text) = &item.data else { return None };
        let key = if has_values { interpolate::split(text, '=')[0] } else { text };
        let data = text.get(key.len() + 1..).map_or(Data::Null, |value| Data::Scalar(value.into()));
        fields.retain(|field| field.key != key);
        let place = item.place.clone();
        fields.push(Field { key: key.into(), place, tag: None, value: item.with(data) });
    }
    Some(Data::Map(fields))
}

/// Maps are merged key by key, lists are appended, and anything else is replaced. The readers let the last
/// item for a mount point or a port win.
pub fn merge(earlier: &mut Value, later: Value) {
    match (&mut earlier.data, later.data) {
        (Data::Map(fields), Data::Map(others)) => {
            others.into_iter().for_each(|other| merge_field(fields, other));
        }
        (Data::List(items), Data::List(others)) => items.extend(others),
        (Data::Map(_) | Data::List(_), Data::Null) => {}
        (_, data) => *earlier = Value { data, ..later },
    }
}

fn merge_field(fields: &mut Vec<Field>, later: Field) {
    let is_command = COMMANDS.contains(&later.key.as_str()) && !later.value.is_map();
    let has_value = !matches!(later.value.data, Data::Null);
    match fields.iter_mut().find(|field| field.key == later.key) {
        Some(field) if later.tag.is_some() || is_command && has_value => *field = later,
        Some(field) => merge(&mut field.value, later.value),
        None => fields.push(later),
    }
}

/// Removes what `!reset` marks. Call it after the last merge.
pub fn remove_reset(value: &mut Value) {
    if let Data::Map(fields) = &mut value.data {
        fields.retain(|field| field.tag != Some(Tag::Reset));
        fields.iter_mut().for_each(|field| remove_reset(&mut field.value));
    }
}
