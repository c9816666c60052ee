//! Distinguishes workloads from targets, so that one in the other's place gets a single error instead of
//! one per field.

use std::collections::BTreeSet;
use std::path::Path;

use splitbrain_spec::built_in::WORKLOADS;
use splitbrain_support::document::encoding::decode;
use splitbrain_support::document::source::Source;
use splitbrain_support::document::{Kind as Value, Node};
use splitbrain_support::names::misspelt;

use crate::cluster::{attached, compose, recipe};
use crate::registry::Registry;
use crate::workload;

/// A valid workload has the first of these fields and usually another, so a single typo cannot hide it.
const MARKERS: [&str; 9] =
    ["phases", "type", "target", "workloads", "shell", "command", "check", "expect", "extends"];

/// Whether a field suggests a workload. CI workflows and deployment files have `env` and `functions` too.
fn is_workload_field(name: &str) -> bool {
    !["env", "functions"].contains(&name) && workload::FIELDS.iter().any(|field| field.0 == name)
}

/// The kind of a file in a suite, or `None` for a map that resembles neither, such as a server's configuration.
/// A file that cannot be parsed counts as a workload, so that its errors are reported.
pub fn kind_of_file(file: &Path, registry: &Registry) -> Option<Kind> {
    let Some(root) = parse(file) else { return Some(Kind::Workload) };
    let canonical = workload::canonical(&root);
    let Some(entries) = canonical.as_map() else { return Some(Kind::Workload) };
    let is_target = Kind::of(&root, registry) == Some(Kind::Target)
        || compose::is_compose(&file.to_string_lossy(), &root);
    let markers = if is_target { &MARKERS[..1] } else { &MARKERS[..] };
    let known = entries.iter().filter(|it| is_workload_field(&it.key));
    let is_workload = extends_workload(file, registry)
        || !is_target && 2 * known.count() > entries.len()
        || entries.iter().any(|entry| {
            markers.contains(&entry.key.as_str())
                || misspelt(&entry.key, markers.iter().copied()).is_some()
        });
    if is_workload { Some(Kind::Workload) } else { is_target.then_some(Kind::Target) }
}

/// Whether a file is a map with `phases`, whatever its name.
pub fn has_phases(file: &Path) -> bool {
    parse(file).is_some_and(|root| workload::canonical(&root).entry(MARKERS[0]).is_some())
}

fn parse(file: &Path) -> Option<Node> {
    let bytes = std::fs::read(file).ok()?;
    compose::parse_target(&Source::new(file.to_string_lossy(), decode(&bytes).ok()?)).ok()
}

/// Only targets have `extends`, but a file whose parents lead to a workload was meant as a test.
fn extends_workload(file: &Path, registry: &Registry) -> bool {
    let has = |all: &[(&str, &str)], name: &str| all.iter().any(|it| it.0 == name);
    let (mut file, mut seen) = (file.to_path_buf(), BTreeSet::new());
    while file.canonicalize().is_ok_and(|it| it.is_file() && seen.insert(it))
        && let Some(root) = parse(&file)
        && let Some(parent) = root.entry("extends").and_then(|it| it.value.as_text())
        && !has(registry.targets, parent)
    {
        file.set_file_name(parent);
        let is_workload = if file.is_file() { has_phases(&file) } else { has(&WORKLOADS, parent) };
        if is_workload {
            return true;
        }
    }
    false
}

/// What can be named on the command line.
#[derive(Debug, Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
pub enum Kind {
    Workload,
    Target,
}

impl Kind {
    pub fn as_str(self) -> &'static str {
        match self {
            Kind::Workload => "workload",
            Kind::Target => "target",
        }
    }

    pub fn other(self) -> Kind {
        match self {
            Kind::Workload => Kind::Target,
            Kind::Target => Kind::Workload,
        }
    }

    /// Those that come with the program: name and YAML text.
    pub fn built_in<'a>(self, registry: &Registry<'a>) -> &'a [(&'a str, &'a str)] {
        match self {
            Kind::Workload => &WORKLOADS,
            Kind::Target => registry.targets,
        }
    }

    /// What a file is by its fields: by those that only one of the two has, if it has none of the
    /// other's.
    pub fn of(root: &Node, registry: &Registry) -> Option<Kind> {
        let Value::Map(entries) = &root.kind else { return None };
        // A Compose file has a `name` too.
        let of_workload = |name: &str| !workload::LABELS.contains(&name) && is_workload_field(name);
        let of_target = |name: &str| {
            recipe::names().chain(attached::names()).any(|field| field == name)
                || registry.drivers.contains(&name)
        };
        let has = |own: &dyn Fn(&str) -> bool, others: &dyn Fn(&str) -> bool| {
            entries.iter().any(|entry| own(&entry.key) && !others(&entry.key))
        };
        match (has(&of_workload, &of_target), has(&of_target, &of_workload)) {
            (true, false) => Some(Kind::Workload),
            (false, true) => Some(Kind::Target),
            _ => None,
        }
    }
}
