//! Commands that make many runs, each in a child process, and what they share.
//!
//! This crate is internal to splitbrain, and has no stable API.

#[macro_use]
extern crate splitbrain_support;

pub mod audit;
pub mod batch;
pub mod bundle;
pub mod child_runs;
pub mod control;
pub mod explain;
pub mod hunt;
pub mod index;
pub mod interrupt;
pub mod job_files;
pub mod load;
pub mod matrix;
pub mod pool;
pub mod queue;
pub mod rate;
pub mod recorded;
pub mod suite;
#[cfg(test)]
#[path = "../../tests/shared/tier.rs"]
mod tier;
