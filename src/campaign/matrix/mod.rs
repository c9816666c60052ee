//! Every row of every target, measured: what `splitbrain matrix` plans and collects.
//!
//! A *row* of a target is a choice of settings with the verdict that its design has to get
//! (`matrix:` in `cluster.yaml`). It is measured by one or more runs, each a `splitbrain run` of its
//! own, and so is what the same settings cost while nothing is cut. Which runs belong to a row is read
//! from their plans, not from where they lie: so what was measured elsewhere is put together with what
//! was measured here, and a row whose recipe has changed since is measured again.
//!
//! - `rows`: from targets to rows with their plans
//! - `collect`: from folders to the runs in them
//! - `audits`: the audits of a row
//! - `settings`: the settings of a row in words
//! - `standing`: what the runs of a row say together
//! - `uncut`: the runs of a row in which nothing was cut
//! - `pacelc`: both halves in one word
//! - `isolation`: what the settings promise of transactions, and what runs show

mod audits;
mod collect;
mod isolation;
mod pacelc;
pub mod report;
mod rows;
#[doc(hidden)]
pub mod sample;
mod settings;
mod standing;
#[cfg(test)]
mod tests;
mod uncut;

use std::collections::BTreeMap;

pub use audits::Audited;
use clap::ValueEnum;
pub use collect::collect;
pub use isolation::Isolated;
pub use pacelc::Pacelc;
pub use rows::systems;
use serde::Serialize;
use splitbrain_analysis::{Scope, Summary};
use splitbrain_plan::{Claim, RowLabels};
use splitbrain_report::demo::Observed;
use splitbrain_spec::{Behaviour, RunRequest, RunSpec};
pub use standing::{Standing, Tally};
pub(crate) use standing::{is_consistent, settle};
pub use uncut::{Uncut, UncutRun};

/// What is measured of a choice of settings.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum Part {
    /// Behaviour during partitions
    #[value(name = "partitions")]
    Cuts,
    /// Latency cost of consistency, without partitions
    Cost,
    /// Transaction isolation, without partitions
    Isolation,
    /// A full `splitbrain audit` of the rows that claim consistency
    Audit,
}

/// The runs that a row lacks.
#[derive(Debug)]
pub struct DueRow {
    pub settings: String,
    /// What would be right.
    pub expected: Vec<Behaviour>,
    pub alone: bool,
    pub requests: Vec<RunRequest>,
}

/// A target with its rows.
#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct System {
    /// The target's name, with `@VERSION` if one was selected.
    pub name: String,
    /// What textbooks say of it.
    pub claim: Option<Claim>,
    /// What its vendor promises.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub vendor: Option<String>,
    /// The product that runs, if the target is named after another one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub product: Option<String>,
    /// Why none of it can be run on this machine; empty if it can.
    pub missing: Vec<String>,
    /// Whether it was asked for by name.
    #[serde(skip)]
    pub named: bool,
    pub rows: Vec<Row>,
    /// Of databases with transactions: what their documentation promises.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub isolated: Vec<Isolated>,
}

/// Settings of a target with what was measured of them.
#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct Row {
    /// Settings that are not the default.
    pub settings: BTreeMap<String, String>,
    /// The settings in which the system's rows differ, including defaults.
    #[serde(skip)]
    pub shown_settings: BTreeMap<String, String>,
    #[serde(flatten)]
    pub labels: RowLabels,
    pub workload: String,
    /// Whether nothing else may run beside it.
    #[serde(skip)]
    pub alone: bool,
    /// What the design has to get; several where a race decides between them.
    pub expected: Vec<Behaviour>,
    pub standing: Standing,
    /// Each verdict with the number of runs that got it, the most frequent first.
    pub verdicts: Vec<Tally>,
    /// Finished runs, oldest first.
    pub runs: Vec<Summary>,
    /// What the runs measured, by the path of their report.
    #[serde(skip)]
    pub observed: BTreeMap<String, Observed>,
    /// What the last run said that ended without a verdict, if no later one had more luck.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub failure: Option<String>,
    /// Oldest first.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub audits: Vec<Audited>,
    /// The same settings while nothing was cut.
    pub uncut: Uncut,
    /// What was seen in cuts, and what was seen while nothing was cut.
    pub pacelc: Pacelc,
    #[serde(skip)]
    pub plan: RunSpec,
}

impl System {
    /// Whether nothing is to be measured of it.
    pub fn is_empty(&self) -> bool {
        self.plan().is_none()
    }

    /// The plan of any of its rows: they share the target.
    pub fn plan(&self) -> Option<&RunSpec> {
        let isolated = self.isolated.iter().map(|row| &row.plan);
        self.rows.iter().map(|row| &row.plan).chain(isolated).next()
    }

    /// Name and version, as the newest run found it.
    pub fn name_and_version(&self) -> String {
        let each = [self.newest_in_cuts(), self.newest_uncut(), self.newest_isolated()];
        let newest = newest(each.into_iter().flatten());
        self.title(newest.and_then(|scope| scope.version.as_deref()).or(self.audited_version()))
    }

    /// The product's name, with this version.
    pub fn title(&self, version: Option<&str>) -> String {
        title(self.product.as_deref().unwrap_or(&self.name), version)
    }

    pub fn audited_version(&self) -> Option<&str> {
        self.rows.iter().find_map(|row| row.audit()?.scorecard.subject.version.as_deref())
    }

    /// What is to be run of a part: every row of it, with the runs that it lacks.
    pub fn due(&self, part: Part, times: usize, seed: u64) -> Vec<DueRow> {
        let of_row = |row: &Row| DueRow {
            settings: row.settings_in_words(),
            // CAP says nothing of a run without cuts.
            expected: if part == Part::Cuts { row.expected.clone() } else { Vec::new() },
            alone: row.alone,
            requests: match part {
                Part::Cuts => row.runs_in_cuts(times, seed),
                _ => row.runs_uncut(times, seed),
            },
        };
        let of_isolated = |row: &Isolated| DueRow {
            settings: row.settings_in_words(),
            expected: Vec::new(),
            alone: row.alone,
            requests: row.runs_to_make(times, seed),
        };
        match part {
            Part::Cuts | Part::Cost => self.rows.iter().map(of_row).collect(),
            Part::Isolation => self.isolated.iter().map(of_isolated).collect(),
            // An audit is not a single run: see `due_audits`.
            Part::Audit => Vec::new(),
        }
    }

    /// What the newest run was about in which links were cut.
    pub fn newest_in_cuts(&self) -> Option<&Scope> {
        newest(self.rows.iter().filter_map(|row| Some(&row.runs.last()?.scope)))
    }

    /// What the newest run was about in which nothing was cut.
    pub fn newest_uncut(&self) -> Option<&Scope> {
        newest(self.rows.iter().filter_map(|row| Some(&row.uncut.runs.last()?.scope)))
    }

    /// What the newest run was about that was made of transactions.
    pub fn newest_isolated(&self) -> Option<&Scope> {
        newest(self.isolated.iter().filter_map(|row| Some(&row.runs.last()?.scope)))
    }
}

/// `etcd 3.4.23`. A version may begin with the name already.
fn title(name: &str, version: Option<&str>) -> String {
    match version {
        Some(version) if version.starts_with(name) => version.to_string(),
        Some(version) => format!("{name} {version}"),
        None => name.to_string(),
    }
}

fn newest<'a>(scopes: impl Iterator<Item = &'a Scope>) -> Option<&'a Scope> {
    scopes.max_by_key(|scope| &scope.date)
}

impl Row {
    pub fn settings_in_words(&self) -> String {
        settings::in_words(&self.settings, &self.shown_settings)
    }

    pub fn label(&self) -> String {
        settings::label(&self.settings, &self.shown_settings, self.labels.vendor_default)
    }

    /// What has to be run so that it has `times` answers in cuts, each run with a seed of its own.
    pub fn runs_in_cuts(&self, times: usize, seed: u64) -> Vec<RunRequest> {
        requests(&self.plan, self.decided().count(), self.runs.len(), times, seed)
    }

    /// The same for what it costs while nothing is cut.
    pub fn runs_uncut(&self, times: usize, seed: u64) -> Vec<RunRequest> {
        let Ok(plan) = &self.uncut.plan else { return Vec::new() };
        requests(plan, self.uncut.told().count(), self.uncut.runs.len(), times, seed)
    }
}

/// The runs of a plan that are missing to `times` answers. Seeds are counted on from `seed` by the `runs` that
/// there are.
fn requests(
    plan: &RunSpec,
    answers: usize,
    runs: usize,
    times: usize,
    seed: u64,
) -> Vec<RunRequest> {
    let missing = times.saturating_sub(answers) as u64;
    let seeds = (0..missing).map(|number| seed.wrapping_add(runs as u64).wrapping_add(number));
    seeds.map(|seed| RunRequest { seed: Some(seed), ..plan.request.clone() }).collect()
}
