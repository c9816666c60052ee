//! A suite: several workload files, or one with several seeds, with one outcome.
//!
//! - `files`: finds the workloads
//! - `summary`: the result in the terminal
//! - `reports`: the JUnit file and the index page

pub mod files;
pub mod reports;
pub mod summary;
