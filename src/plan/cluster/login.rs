//! Moves `user`, `password` and `tls` from the top of a target file into the driver's section.

use std::path::Path;

use serde::Deserialize;
use splitbrain_drivers::kube_secret::{self, Reference};
use splitbrain_support::document::{Entry, Kind, Node};

use super::attached::at_home;
use super::recipe::Recipe;
use crate::registry::Registry;
use crate::yaml::fields::{Field, Fields, Reader};
use crate::yaml::shape::Shape;

pub const FIELDS: [Field; 3] = [
    ("user", "app", Shape::Any),
    ("password", "{ env: DB_PASSWORD }", Shape::Any),
    ("tls", "{ ca: ca.pem }", Shape::Any),
];

/// Moves what stands at the top into the driver's section, over what a built-in target has there.
pub fn join(reader: &Reader, fields: &Fields, registry: &Registry, recipe: &mut Recipe) {
    let written = || FIELDS.iter().filter_map(|(name, ..)| fields.get(name));
    if recipe.driver.is_empty() || written().next().is_none() {
        return;
    }
    let is_driver = registry.drivers.contains(&&*recipe.driver);
    let own_section = if is_driver { fields.get(&recipe.driver) } else { None };
    let bytes = recipe.driver_bytes.clone();
    let empty = Node { bytes: bytes.clone(), kind: Kind::Map(Vec::new()) };
    let section = Entry { key: recipe.driver.clone(), key_bytes: bytes, value: empty };
    let Kind::Map(entries) = &mut recipe.section.get_or_insert(section).value.kind else { return };
    for entry in written() {
        if let Some(section) = own_section
            && section.value.entry(&entry.key).is_some()
        {
            let message = format!("`{}` is also set in the section `{}`", entry.key, section.key);
            reader.refuse(&entry.key_bytes, message, "remove one of the two");
        }
        entries.retain(|other| other.key != entry.key);
        entries.push(entry.clone());
    }
}

/// Finishes the login in a target's section, once it is known where the file is: passwords are texts
/// as they were written, and paths begin in the file's folder. So do those of `proto`.
pub(crate) fn settle(recipe: &mut Recipe, reader: &Reader) {
    let Some(folder) = recipe.folder.clone() else { return };
    let Some(Entry { value: Node { kind: Kind::Map(entries), .. }, .. }) = &mut recipe.section
    else {
        return;
    };
    // A built-in recipe's password is no secret, and is not in the file.
    let is_inherited =
        entries.iter().any(|it| it.key == "password" && it.key_bytes == recipe.driver_bytes);
    for entry in entries.iter_mut().filter(|entry| FIELDS.iter().any(|f| f.0 == entry.key)) {
        match &mut entry.value.kind {
            Kind::Map(places) => {
                for place in places.iter_mut().filter(|place| is_path(&entry.key, &place.key)) {
                    resolve_paths(&mut place.value, &folder);
                }
            }
            Kind::Number(_) | Kind::Bool(_) if entry.key != "tls" => {
                let written = reader.source.text.get(entry.value.bytes.clone()).unwrap_or_default();
                entry.value.kind = Kind::Text(written.trim().to_string());
            }
            _ => {}
        }
    }
    for entry in entries.iter_mut().filter(|entry| entry.key == "proto") {
        resolve_paths(&mut entry.value, &folder);
    }
    // The password may be in a file that this one extends.
    let password = entries.iter().find(|it| it.key == "password");
    let source = reader.place(&password.map_or(0..0, |it| it.value.bytes.clone())).source;
    recipe.file = std::path::absolute(&source.name).ok().filter(|_| !is_inherited);
}

fn resolve_paths(node: &mut Node, directory: &Path) {
    match &mut node.kind {
        Kind::List(items) => items.iter_mut().for_each(|item| resolve_paths(item, directory)),
        Kind::Text(path) => {
            let relative = path.trim_start_matches("{target-dir}/");
            *path = directory.join(at_home(relative)).to_string_lossy().into_owned();
        }
        _ => {}
    }
}

/// Validates the references to Kubernetes Secrets.
pub fn check_secrets(reader: &Reader, recipe: &Recipe, has_pods: bool) {
    let Some(section) = &recipe.section else { return };
    for (path, value) in kube_secret::references(&mut recipe.written_section()) {
        let (field, bytes) = (path.join("."), section.value.find(&path));
        if Reference::deserialize(&*value).is_err() {
            let message = format!("`{field}`: invalid reference to a Secret");
            reader.refuse(&bytes, message, "`{ secret: NAME, key: KEY }`");
        } else if !has_pods {
            let message = format!("`{field}`: a Secret requires Kubernetes pods");
            reader.refuse(&bytes, message, "add `--kube`, or read the value from a file");
        }
    }
}

fn is_path(parent: &str, field: &str) -> bool {
    field == "file" || parent == "tls" && kube_secret::PEM_FILES.contains(&field)
}
