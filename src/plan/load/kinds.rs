//! Distinguishes workloads from targets, so that one in the other's place gets a single error instead of
//! one per field.

use crate::document::{Kind as Value, Node};
use crate::plan::registry::Registry;
use crate::plan::target::{attached, recipe};
use crate::plan::workload;
use crate::spec::built_in::WORKLOADS;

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
        let of_workload = |name: &str| {
            !workload::LABELS.contains(&name)
                && workload::FIELDS.iter().any(|(field, ..)| *field == name)
        };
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
