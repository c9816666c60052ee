//! A suite: several workload files, or one with several seeds, with one outcome.
//!
//! - `files`: finds the workloads
//! - `known_failure`: the outcome of a run that must fail
//! - `summary`: the result in the terminal
//! - `reports`: the JUnit file and the index page

pub mod files;
pub mod known_failure;
pub mod reports;
pub mod summary;
