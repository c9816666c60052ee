//! Reports the fields of a target file that cannot apply to the nodes of `--attach`, `--compose` or `--kube`.
//!
//! One file may serve both with and without the flag. A field that applies without it therefore gets a warning,
//! and one that could never apply is rejected.

use splitbrain_spec::TargetSource;
use splitbrain_support::document::{Entry, Node};

use super::is_recipe;
use crate::cluster::layer;
use crate::cluster::recipe::Recipe;
use crate::registry::Registry;
use crate::yaml::fields::Reader;

/// Fields of a recipe that also apply to an existing cluster, in addition to those of its own kind of file.
const OF_RECIPES: [&str; 5] = ["extends", "settings", "when", "hunt", "leader-reads"];

/// Call it when the flag has supplied the nodes.
pub fn report(
    reader: &Reader,
    root: &Node,
    source: &TargetSource,
    registry: &Registry,
    recipe: &mut Recipe,
) {
    let (Some((flag, _)), Some(attached)) = (source.flag(), &recipe.attached) else { return };
    let has_logs = attached.is_containerized();
    let own_section = match source {
        TargetSource::Attach { .. } => None,
        TargetSource::Compose { .. } => Some("docker"),
        TargetSource::Kube(_) => Some("kubernetes"),
        _ => return,
    };
    let access = root.entry("access").and_then(|entry| entry.value.as_text());
    let mut unused = Vec::new();
    for Entry { key, key_bytes, value } in root.as_map().unwrap_or_default() {
        let is_unused = match &**key {
            "ssh" | "docker" | "kubernetes" if own_section == Some(key) => false,
            "ssh" | "docker" | "kubernetes" if access == Some(key) => true,
            "ssh" | "docker" | "kubernetes" => {
                let message = format!("the section `{key}:` does not apply to `{flag}`");
                let accepted = format!("remove it, or replace the flag with `access: {key}`");
                reader.refuse(key_bytes, message, accepted);
                false
            }
            "supporting" if own_section.is_none() => false,
            "supporting" if access.is_some() => true,
            "supporting" => {
                let message = format!("`supporting` does not apply to `{flag}`");
                let accepted = "remove it. Every container of a Compose project is a node, and pods are \
                                selected in the section `kubernetes`";
                reader.refuse(key_bytes, message, accepted);
                false
            }
            "errors" if !has_logs && !is_recipe(root) && !has_containers(access) => {
                reject_errors(reader, key_bytes);
                false
            }
            "errors" => !has_logs,
            "config" => {
                let message =
                    format!("`config` cannot be applied to the existing cluster of `{flag}`");
                reader.refuse(key_bytes, message, "remove it, and configure the servers yourself");
                false
            }
            "settings" => {
                let names = value.as_map().unwrap_or_default().iter().map(|it| &it.key);
                let of_servers = names.filter(|name| recipe.decided_at_start.contains(name));
                unused.extend(of_servers.map(|name| format!("`settings.{name}`")));
                false
            }
            // Its command may need placeholders that only the sandbox has.
            key if key == layer::PRIMARY.0 => {
                value.entry("command").is_some() && recipe.base.leader.is_none()
            }
            "nodes" | "matrix" => is_recipe(root),
            key => {
                !registry.drivers.contains(&key)
                    && super::names().chain(OF_RECIPES).all(|it| it != key)
            }
        };
        unused.extend(is_unused.then(|| format!("`{key}`")));
    }
    if !unused.is_empty() {
        let (file, fields) = (&reader.source.name, unused.join(", "));
        recipe
            .warnings
            .push(format!("with `{flag}`, these fields of {file} do not apply: {fields}"));
    }
}

fn has_containers(access: Option<&str>) -> bool {
    matches!(access, Some("docker" | "kubernetes"))
}

pub(super) fn reject_errors(reader: &Reader, bytes: &std::ops::Range<usize>) {
    let message =
        "`errors` requires containers, because other logs of an existing cluster are not read";
    reader.refuse(bytes, message, "remove it, or use `access: docker` or `--compose`");
}
