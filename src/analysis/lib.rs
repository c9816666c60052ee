//! From what was recorded to findings, verdict and summary.
//!
//! Reads a run's folder, whether the run has just ended or long ago, and nothing else; so
//! `report` gives what `run` gave, and a history that was cut off by a hard kill is checked as
//! far as it reaches.
//!
//! The stages are [`input`], [`cluster`], [`measure`], [`judge`], [`explain`] and [`summary`]. Each uses only those before it.
//! `run_data` and `unknown` serve all of them.
//!
//! This crate is internal to splitbrain, and has no stable API.

pub mod cluster;
pub mod explain;
pub mod input;
pub mod judge;
pub mod measure;
mod run_data;
pub mod summary;
#[doc(hidden)]
pub mod synthetic;
#[cfg(test)]
#[path = "../../tests/shared/tier.rs"]
mod tier;
pub mod unknown;

pub use cluster::windows::{faults_of, serving};
pub use cluster::{ClusterHistory, LeaderSpan};
pub use explain::circumstances::{unpack_circumstances, with_circumstances};
pub use explain::diagnosis::{Delivery, Exchange, RowKind, SevereLines, find_word, fold};
pub use explain::headline::reasons_if;
pub use explain::notes::{notes, warnings};
pub use input::key_prefix::KeyPrefix;
pub use input::recorded::{BASE_MEMORY, MEMORY_PER_HISTORY_BYTE, Recorded, read};
pub use judge::checks::{CheckResult, ClientFailure, Role, ServerFailure};
pub use judge::fail_fast::{violated_model, violates_linearizability};
pub use judge::limits::{Held, LimitView};
pub use judge::outcome::agreement::Aspect;
pub use judge::outcome::{
    Excused, ExperimentRow, FailureCause, Outcome, Party, Reason, Source, Status, asks_for_cap,
    of_verdict,
};
pub use judge::triggers::{TriggerNote, has_fired, never_fired};
pub use judge::unverified::RandomFaults;
pub use measure::cluster_health::ClusterOutcome;
pub use measure::cost::{Choice, Cost, Step, Wait};
pub use measure::isolation::{Isolation, Level};
pub use measure::overlaps::Overlaps;
pub use measure::regions::{Region, distances, regions};
pub use measure::sparkline::{Course, Shares, course};
pub use measure::stale::stale;
pub use measure::visibility::{AFTER, Spread, spread};
pub use run_data::*;
use splitbrain_spec::RunSpec;
use splitbrain_store::RunFolder;
pub use summary::assemble::from_here;
pub use summary::pipeline::judge_run_with;
pub use summary::workloads::Workloads;
pub use summary::{Side, Summary};

/// Checks what the folder holds. The plan is that of the run; more may be expected of it by now. Of
/// several workloads, it returns the data of the worst and the summary of all.
///
/// # Errors
/// If a file of the run cannot be read.
pub fn judge_run(folder: &RunFolder, plan: RunSpec) -> anyhow::Result<(RunData, Summary)> {
    let workloads = Workloads::judge(folder, plan.views())?;
    let summary = workloads.summary(folder);
    Ok((workloads.into_worst(), summary))
}
