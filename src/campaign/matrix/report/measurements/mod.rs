//! The data file of `matrix --readme`: the latest measurement of each row, which outlives its runs.
//!
//! The texts of a result are Markdown, and fit into a cell of a table.

pub mod isolation;
pub mod latency;
pub mod observations;
pub mod partitions;

use anyhow::ensure;
use serde::{Deserialize, Serialize};
use splitbrain_analysis::Scope;
use splitbrain_spec::RunSpec;
use splitbrain_support::text;

use crate::matrix::settings::{self, Settings};
use crate::matrix::{Isolated, Row, System, title};

const FORMAT: u32 = 1;

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Measurements {
    format: u32,
    pub partitions: Vec<Group<partitions::Partitions>>,
    pub latency: Vec<Group<latency::Latency>>,
    pub isolation: Vec<Group<isolation::Isolation>>,
}

/// The rows of one version of a system in one table.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Group<T> {
    /// The target's name, with `@VERSION` if one was selected.
    pub target: String,
    /// The product that ran, if the target has another name.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub product: Option<String>,
    pub version: Option<String>,
    pub rows: Vec<Entry<T>>,
}

/// One choice of settings, and its result.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Entry<T> {
    /// Those in which the system's rows differ, including defaults.
    pub settings: Settings,
    pub vendor_default: bool,
    pub result: T,
}

impl Default for Measurements {
    fn default() -> Measurements {
        Measurements {
            format: FORMAT,
            partitions: Vec::new(),
            latency: Vec::new(),
            isolation: Vec::new(),
        }
    }
}

impl Measurements {
    pub fn parse(json: &str) -> anyhow::Result<Measurements> {
        #[derive(Deserialize)]
        struct Header {
            format: u32,
        }
        let Header { format } = serde_json::from_str(json)?;
        ensure!(
            format == FORMAT,
            "it has format {format}, but this version reads {FORMAT}. Upgrade splitbrain"
        );
        Ok(serde_json::from_str(json)?)
    }

    /// Replaces the rows that were measured. If the systems were named, all others stay. Selected versions
    /// always stay, because they are only measured by name.
    pub fn update(&mut self, systems: &[System]) {
        update(&mut self.partitions, systems, System::newest_in_cuts, partitions::rows);
        update(&mut self.latency, systems, System::newest_uncut, latency::rows);
        update(&mut self.isolation, systems, System::newest_isolated, isolation::rows);
    }
}

/// Merges the results of a system with its stored rows.
type Merge<T> = fn(&System, &[Entry<T>]) -> Vec<Entry<T>>;

fn update<T: Clone>(
    groups: &mut Vec<Group<T>>,
    systems: &[System],
    newest_run: fn(&System) -> Option<&Scope>,
    merge: Merge<T>,
) {
    let stored = groups.clone();
    let is_partial = systems.iter().any(|system| system.named);
    groups.retain(|group| is_partial || group.is_selected_version());
    for system in systems {
        let (run, is_its) = (newest_run(system), |it: &Group<T>| it.target == system.name);
        let version = run.map_or(system.audited_version(), |run| run.version.as_deref());
        // The rows of another version are dropped as soon as this one has a run.
        let old = stored.iter().find(|it| is_its(it)).filter(|old| {
            run.is_none() || old.version.is_none() || old.title() == system.title(version)
        });
        let group = Group {
            target: system.name.clone(),
            product: system.product.clone(),
            version: old.and_then(|old| old.version.as_deref()).or(version).map(String::from),
            rows: merge(system, old.map_or(&[], |old| &old.rows)),
        };
        match groups.iter().position(is_its) {
            Some(position) => groups[position] = group,
            None => groups.push(group),
        }
    }
    groups.retain(|group| !group.rows.is_empty());
    groups.sort_by_key(|group| !group.is_selected_version());
}

impl<T> Group<T> {
    /// The product with its version.
    pub fn title(&self) -> String {
        title(self.product.as_deref().unwrap_or(&self.target), self.version.as_deref())
    }

    fn is_selected_version(&self) -> bool {
        self.target.contains('@')
    }
}

impl<T> Entry<T> {
    fn of_row(row: &Row, result: T) -> Entry<T> {
        let settings = row.shown_settings.clone().into_iter().chain(row.settings.clone()).collect();
        Entry { settings, vendor_default: row.labels.vendor_default, result }
    }

    fn of_isolated(row: &Isolated, result: T) -> Entry<T> {
        let settings = row.shown_settings.clone().into_iter().chain(row.settings.clone()).collect();
        Entry { settings, vendor_default: row.vendor_default, result }
    }
}

/// The stored result of the row that sets `set` and has this plan.
fn stored<'e, T>(entries: &'e [Entry<T>], set: &Settings, plan: &RunSpec) -> Option<&'e T> {
    let entry =
        entries.iter().find(|it| settings::are_of_row(&it.settings, set, &plan.target.settings));
    entry.map(|it| &it.result)
}

/// The version of splitbrain that made a run, and its day: `0.4.0, 2026-07-01`.
fn origin(scope: &Scope) -> String {
    let day = scope.date.split(' ').next().unwrap_or_default();
    escaped(&format!("{}, {day}", scope.machine.splitbrain))
}

/// A cell of a Markdown table is one line without bars or HTML tags.
pub fn escaped(text: &str) -> String {
    text::plain(text).replace('|', "\\|").replace('<', "&lt;")
}
