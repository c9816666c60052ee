//! Searches for a fault schedule that fails, and shrinks it.
//!
//! - `explore`: draws the case of each seed: `episodes` of the `faults` on the target's `menu`, and a `load`
//! - `opening`: the episodes that come first
//! - `deck`: which episodes come next, derived from the `effects` of the faults
//! - `measurements`, `scale`, `crash_points`: the overhead, rate, failover time and file operations that runs have seen
//! - `services`: the faults on and between supporting services
//! - `failure`: why a run failed, and whether another fails in the same way
//! - `minimise`: from a failing case to the smallest one, in the steps of `shrink` and `nodes`
//! - `coverage`: what the runs exercised
//! - `record`: `hunt.json`, the result of one part
//! - `report`: the findings for the terminal, and `hunt.html`
//! - `directory`: the files of a hunt, and the copies of the newest
//! - `collect`: combines the parts of a hunt

mod collect;
mod coverage;
mod crash_points;
mod deck;
mod directory;
mod effects;
mod episodes;
mod explore;
mod failure;
mod faults;
mod load;
mod measurements;
mod menu;
mod minimise;
mod nodes;
mod novelty;
mod opening;
mod record;
pub mod report;
mod scale;
mod services;
mod shrink;
#[cfg(test)]
mod tests;

pub use collect::{Collection, Together, collect};
pub use coverage::{Coverage, verified_faults};
pub use directory::HuntDirectory;
pub use explore::Explorer;
pub use failure::{Failure, phase_times};
pub use faults::families;
pub use measurements::{Measurements, episode_time};
pub use minimise::{Rate, Stage, Trials, minimise};
pub use opening::Played;
pub use record::{Asked, Ended, MOST_PARTS, Part, Record, Shown, Subject, found, has_result};
pub use shrink::{Case, around};
