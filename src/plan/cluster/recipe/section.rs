//! Applies a file's section to its driver. Every kind of target file goes through [`apply`].

use splitbrain_support::document::{Entry, Kind};

use super::Recipe;
use crate::registry::Registry;
use crate::yaml::fields::{Fields, Reader};

/// Merges the section that is named after the recipe's driver over the inherited one, field by field, and
/// rejects the sections of other drivers.
pub fn apply(reader: &Reader, fields: &Fields, registry: &Registry, recipe: &mut Recipe) {
    let driver = &*recipe.driver;
    let value = |name: &str| fields.all().iter().find(|it| it.key == name)?.value.as_text();
    let named = value("driver").unwrap_or(driver);
    let rename = format!("rename it to `{driver}:`, the section of this target's driver");
    for entry in fields.all() {
        let key = &*entry.key;
        if key == driver {
            recipe.section = merged(entry, recipe.section.take());
        } else if registry.drivers.contains(&key) {
            let message = format!("the section `{key}:` does not match `driver: {named}`");
            let accepted = format!("remove the section, use `driver: {key}`, or {rename}");
            reader.refuse(&entry.key_bytes, message, accepted);
        } else if (key == named || value("extends") == Some(key)) && !fields.accepts(key) {
            reader.replace_hint(&entry.key_bytes, &rename);
        }
    }
}

fn merged(own: &Entry, inherited: Option<Entry>) -> Option<Entry> {
    let mut section = own.clone();
    match (&mut section.value.kind, inherited.as_ref().map(|it| &it.value.kind)) {
        (Kind::Null, _) => return inherited,
        (Kind::Map(entries), Some(Kind::Map(inherited))) => {
            entries
                .extend(inherited.iter().filter(|it| own.value.entry(&it.key).is_none()).cloned());
        }
        _ => {}
    }
    Some(section)
}
