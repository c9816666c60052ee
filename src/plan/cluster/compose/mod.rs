//! Reads Compose files into the services of a target. The reference is the
//! [Compose specification](https://github.com/compose-spec/compose-spec/blob/main/spec.md), and
//! `keys` lists the supported keys.
//!
//! The `compose_spec` and `docker-compose-types` crates deserialise into typed values. They stop at the
//! first error, and cannot keep `${NAME}` unexpanded in every field.

mod container;
mod decoder;
mod files;
mod hooks;
mod keys;
mod loader;
mod merge;
mod mounts;
mod network;
mod normalise;
mod project;
mod resources;
mod scalar;
mod service;
mod subnets;
#[cfg(test)]
mod tests;
mod tree;
mod without;
mod yaml;

use std::path::Path;
use std::sync::Arc;

use decoder::Warnings;
pub use files::{DEFAULT_NAMES, FILE_VARIABLE, Selection, default_file, has_listed_files};
use project::Project;
pub use project::Request;
use service::Service;
use splitbrain_spec::NodeRole;
use splitbrain_support::document;
use splitbrain_support::document::mistakes::Mistake;
use splitbrain_support::document::source::Source;
use splitbrain_support::document::{Entry, Kind, Node};
use tree::{Field, Value};

use super::services::{ServiceRecipe, Services, separate_addresses};
use crate::yaml::fields::Reader;

/// Parses a target file or a Compose file. Of one with YAML that only Compose accepts, such as `!reset`, it
/// returns just the keys, which suffice for [`is_compose`].
pub fn parse_target(source: &Arc<Source>) -> Result<Node, Box<Mistake>> {
    fn outline<'v>(fields: impl Iterator<Item = &'v Field>) -> Node {
        let entry = |Field { key, place, value, .. }: &Field| Entry {
            key: key.clone(),
            key_bytes: place.bytes.clone(),
            value: outline(value.fields().iter()),
        };
        Node { bytes: 0..0, kind: Kind::Map(fields.map(entry).collect()) }
    }
    document::parse(source).or_else(|strict| {
        match yaml::parse(source, Path::new(""), &mut yaml::Budget::default()) {
            Ok(documents) => Some(outline(documents.iter().flat_map(Value::fields)))
                .filter(|root| is_compose(&source.name, root))
                .ok_or(strict),
            Err(lenient) => Err(if is_named_compose(&source.name) { lenient } else { strict }),
        }
    })
}

fn is_named_compose(path: &str) -> bool {
    Path::new(path).file_name().unwrap_or_default().to_string_lossy().contains("compose")
}

/// Whether a file is a Compose file and not a target file, which may have `services` too. The file's name
/// decides, then any key that only a target file has.
pub fn is_compose(name: &str, root: &Node) -> bool {
    let keys = |node: &Node| match &node.kind {
        Kind::Map(entries) => entries.iter().map(|entry| entry.key.clone()).collect(),
        _ => Vec::new(),
    };
    let is_own = |key: &String| {
        !["services", "version", "volumes"].contains(&key.as_str())
            && super::recipe::names().any(|own| own == key)
    };
    let has_services = root.entry("services").or(root.entry("include")).is_some();
    // Other files of the directory may have the services.
    let is_project = files::has_default_name(name.as_ref()) || Path::new(name).is_dir();
    if keys(root).iter().any(is_own) || !(has_services || is_project) {
        return false;
    }
    let services = match root.entry("services").map(|entry| &entry.value.kind) {
        Some(Kind::Map(services)) => &services[..],
        _ => &[],
    };
    let mut of_services = services.iter().flat_map(|service| keys(&service.value));
    let is_only_own =
        |key: String| super::services::has_field(&key) && !keys::is_of_a_service(&key);
    is_named_compose(name) || !of_services.any(is_only_own)
}

/// Reads the files. Mistakes in any of them go to `reader`.
pub fn read(reader: &Reader, request: Request) -> Option<Services> {
    let warnings = Warnings::default();
    let mut project = Project::load(reader, &warnings, &request)?;
    let Request { profiles, without, .. } = request;
    for (profile, place) in profiles.iter().flatten().filter(|(profile, _)| profile != "*") {
        if project
            .services()
            .all(|field| !Service { project: &project, field }.profiles().contains(profile))
        {
            project.decoder.refuse(
                place,
                format!("no service has the profile `{profile}`"),
                "remove it",
            );
        }
    }
    let profiles = profiles.map(|all| all.into_iter().map(|(profile, _)| profile).collect());
    let profiles: Vec<String> = profiles.unwrap_or_else(|| project.profiles());
    without::leave_out(&mut project, &without);
    let project = &project;
    let defined = project.services().map(|field| Service { project, field });
    let (enabled, disabled): (Vec<_>, Vec<_>) =
        defined.partition(|service| service.is_enabled(&profiles));

    let read = enabled.iter().map(|service| service.read(&enabled, &disabled));
    let (mut all, awaited): (Vec<ServiceRecipe>, Vec<_>) = read.unzip();
    for service in all.iter_mut().filter(|it| awaited.iter().flatten().any(|job| *job == it.name)) {
        service.role = NodeRole::Job;
    }
    let addressing = subnets::read(project, &enabled, &all);
    for service in separate_addresses(&mut all) {
        warnings.add(
            "a port that another service has on another host address is not published",
            &service,
        );
    }
    mounts::warn_about_nested_binds(&all, &warnings);
    for variable in project.decoder.values.unset() {
        warnings.add("variables that are not set expand to nothing", &variable);
    }
    let compose_files = project.all_files.clone();
    let name = Some(project.name.clone()).filter(|name| !name.is_empty());
    Some(Services {
        all,
        addressing,
        project: name,
        compose_files,
        warnings: warnings.into_lines(),
        ..Services::default()
    })
}
