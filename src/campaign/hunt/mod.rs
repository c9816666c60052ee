//! Searches for a fault schedule that fails, and shrinks it.
//!
//! - `search`: runs the seeds on the `clusters`, and keeps the `findings`. `assessment` decides whether a run counts
//! - `explore`: draws the case of each seed: `episodes` of the `faults` on the target's `menu`, and a `load`
//! - `goal`, `catalog`: what can be tested, by the `effects` of the faults, the `states` and the `audit`
//! - `scheduler`: which goal comes next
//! - `stress`: the settings of a run
//! - `observation`: whether its episodes reached their goals
//! - `measurements`, `scale`, `crash_points`: the overhead, rate, failover time and file operations that runs have seen
//! - `services`: the faults on and between supporting services
//! - `failure`: why a run failed, and whether another fails in the same way
//! - `identity`: which failures are one finding, by their symptom, `trigger` and `location`
//! - `minimise`: from a failing case to the smallest one, in the steps of `shrink` and `nodes`
//! - `coverage`, `reach`: what the runs exercised
//! - `record`: `hunt.json`, the result of one part
//! - `report`: the findings for the terminal, their `table`, and `hunt.html`. `ending` prints them
//! - `directory`: the files of a hunt, and the copies of the newest
//! - `collect`: combines the parts of a hunt
//!
//! A run ends at its first violation, except with `--keep-going` or a command on an existing cluster.
//! A register that is not linearizable
//! is first read at every replica, to distinguish a lost write from a stale read. A cluster that
//! has not recovered after half of the recovery deadline gets the other half under light load, and a recovery
//! in that half is reported as an overload. A hunt can overrun `--for` by one episode, its recovery and the
//! final reads.

mod assessment;
mod cause;
mod clusters;
mod collect;
mod coverage;
mod directory;
pub mod ending;
pub(crate) mod findings;
mod measurements;
mod observation;
mod reach;
mod record;
pub mod report;
pub(crate) mod schedules;
mod search;
mod table;
#[cfg(test)]
mod tests;

pub use clusters::Clusters;
pub use collect::{Collection, Together, collect};
pub use coverage::{Coverage, VerifiedFault, verified_faults};
pub use directory::HuntDirectory;
pub use findings::failure::{Failure, phase_times, stored_outcome};
pub use findings::identity::{Grouped, Identity, Symptom};
pub use findings::minimise::{Stage, Trials, minimise};
pub use findings::shrink::{Case, around, with_repeats};
pub use findings::trigger::Trigger;
pub use measurements::{Measurements, episode_time};
pub use observation::Observation;
pub use record::{
    Asked, Ended, MOST_PARTS, Part, RECORD, Record, Shown, Subject, found, has_result,
};
pub use schedules::explore::Explorer;
pub use schedules::faults::families;
pub use search::Search;

pub use super::rate::Rate;
