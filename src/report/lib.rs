//! The outputs of a run: pure functions from data to text, which `conclude` writes to files.
//!
//! Runs, suites, audits and hunts each convert to one `result`. The terminal's `frame`, the template `result.html`,
//! JSON and JUnit take the outcome and the notes from it.
//!
//! - [`terminal`]: the summary, in 80 columns
//! - [`page`]: `report.html`, one file that loads nothing
//! - [`sections`]: what those two share
//! - [`result`]: the result of any command, as JSON, JUnit and a badge
//! - [`conclude`]: judges a recorded run, and writes its files
//! - [`compare`], [`workloads`] and [`demo`]: several runs or workloads together
//!
//! The files in `templates/`, the style sheets and the scripts are built into the program.
//!
//! This crate is internal to splitbrain, and has no stable API.

pub mod compare;
pub mod conclude;
pub mod demo;
pub mod page;
pub mod result;
pub mod sections;
pub mod terminal;
#[cfg(test)]
#[path = "../../tests/shared/tier.rs"]
mod tier;
pub mod workloads;
