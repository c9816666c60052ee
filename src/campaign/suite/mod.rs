//! A suite: several workload files, or one with several seeds, with one outcome.
//!
//! - `files`: finds the workloads
//! - `known_failure`: the outcome of a run that must fail
//! - `result`: combines the results of the runs
//! - `summary`: the result in the terminal
//! - `reports`: its files

pub mod files;
pub mod known_failure;
pub mod reports;
pub mod result;
pub mod summary;
