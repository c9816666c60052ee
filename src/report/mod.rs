//! The outputs of a run: pure functions from data to text, which `conclude` writes to files.
//!
//! Runs, suites, audits and hunts each convert to one `result`. The terminal's `frame`, the template `result.html`,
//! JSON and JUnit take the outcome and the notes from it.
//!
//! - [`html`]: the page `report.html`, one file without network
//! - [`terminal`]: the summary, in 80 columns
//! - [`junit`]: the file `junit.xml`
//! - [`badge`]: the picture `badge.svg`
//! - [`compare`]: two runs beside each other
//! - [`cost`]: what consistency costs, for a terminal and the page
//! - [`downtime`]: outages, and what they come to in a year
//! - [`json`]: the files `findings.json` and `verdict.json`
//! - [`isolation`]: which levels of isolation transactions kept
//! - [`regions`]: what users of each region see
//! - [`demo`]: the demo's table and its page over all modes
//!
//! The files in `templates/`, the style sheets and the scripts are built into the program.

mod available;
pub mod badge;
mod chart;
mod client;
mod command;
pub mod compare;
mod compat;
pub(crate) mod conclude;
pub mod cost;
mod counterexamples;
pub mod demo;
pub mod downtime;
pub(crate) mod fault_stats;
pub(crate) mod files;
mod finals;
pub(crate) mod frame;
pub mod html;
mod isolation;
pub mod json;
pub mod junit;
pub(crate) mod labels;
mod leaders;
mod links;
pub(crate) mod logs;
mod messages;
mod overview;
pub(crate) mod page;
mod promises;
mod recording;
pub mod regions;
mod remedy;
pub(crate) mod replicas;
mod requests;
pub(crate) mod result;
mod sample;
mod service;
pub(crate) mod soak;
pub(crate) mod sparkline;
mod spread;
mod tables;
pub mod terminal;
pub(crate) mod trend;
mod witness;
pub(crate) mod workloads;
