//! Reads Compose files into the services of a target. The reference is the
//! [Compose specification](https://github.com/compose-spec/compose-spec/blob/main/spec.md), and
//! `keys` lists the supported keys.
//!
//! The `compose_spec` and `docker-compose-types` crates deserialise into typed values. They stop at the
//! first error, and cannot keep `${NAME}` unexpanded in every field.

mod container;
mod decoder;
mod files;
mod keys;
mod merge;
mod mounts;
mod network;
mod project;
mod service;
#[cfg(test)]
mod tests;
mod tree;

use std::path::Path;

use super::services::{ServiceRecipe, Services};
use crate::document::source::Place;
use crate::document::{Kind, Node};
use crate::plan::yaml::fields::Reader;
use crate::spec::NodeRole;
use decoder::Warnings;
pub use files::{DEFAULT_NAMES, default_file, with_override};
use project::Project;
pub use project::Request;
use service::Service;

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
    if keys(root).iter().any(is_own) || root.entry("services").or(root.entry("include")).is_none() {
        return false;
    }
    let services = match root.entry("services").map(|entry| &entry.value.kind) {
        Some(Kind::Map(services)) => &services[..],
        _ => &[],
    };
    let mut of_services = services.iter().flat_map(|service| keys(&service.value));
    let is_only_own =
        |key: String| super::services::has_field(&key) && !keys::is_of_a_service(&key);
    let file_name = Path::new(name).file_name().unwrap_or_default().to_string_lossy();
    file_name.contains("compose") || !of_services.any(is_only_own)
}

/// Reads the files. Mistakes in any of them go to `reader`. `profiles` replace `COMPOSE_PROFILES`.
pub fn read(
    reader: &Reader,
    request: Request,
    profiles: Option<Vec<(String, Place)>>,
) -> Option<Services> {
    let warnings = Warnings::default();
    let projects = Project::load(reader, &warnings, request);
    let main = projects.first()?;
    let mut defined: Vec<Service> = Vec::new();
    for project in &projects {
        for field in project.services() {
            if defined.iter().any(|other| other.name() == field.key) {
                let message = format!("the service `{}` is defined again by `include`", field.key);
                project.decoder.refuse(&field.place, message, "rename one of the two");
            }
            defined.push(Service { project, field });
        }
    }
    for (profile, place) in profiles.iter().flatten().filter(|(profile, _)| profile != "*") {
        if defined.iter().all(|service| !service.profiles().contains(profile)) {
            main.decoder.refuse(
                place,
                format!("no service has the profile `{profile}`"),
                "remove it",
            );
        }
    }
    let profiles = profiles.map(|all| all.into_iter().map(|(profile, _)| profile).collect());
    let profiles: Vec<String> = profiles.unwrap_or_else(|| main.profiles());
    let (enabled, disabled): (Vec<_>, Vec<_>) =
        defined.into_iter().partition(|service| service.is_enabled(&profiles));

    let read = enabled.iter().map(|service| service.read(&enabled, &disabled));
    let (mut all, awaited): (Vec<ServiceRecipe>, Vec<_>) = read.unzip();
    for service in all.iter_mut().filter(|it| awaited.iter().flatten().any(|job| *job == it.name)) {
        service.role = NodeRole::Job;
    }
    mounts::warn_about_nested_binds(&all, &warnings);
    for variable in projects.iter().flat_map(|project| project.decoder.values.unset()) {
        warnings.add("variables that are not set expand to nothing", &variable);
    }
    let compose_files = projects.iter().flat_map(|project| project.files.clone()).collect();
    let name = Some(main.name.clone()).filter(|name| !name.is_empty());
    drop(projects);
    Some(Services { all, project: name, compose_files, warnings: warnings.into_lines() })
}
