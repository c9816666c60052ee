//! Utilities that all other modules share: time, text, terminal output, errors and exit codes.
//!
//! This crate is internal to splitbrain, and has no stable API.

// First, because its macros must be defined before their use.
#[macro_use]
pub mod output;

pub mod bytes;
pub mod check_state;
pub mod clock;
pub mod compression;
pub mod cpu;
pub mod deferred_signals;
pub mod document;
pub mod duration;
pub mod error;
pub mod exit;
pub mod heartbeat;
pub mod logging;
pub mod memory;
pub mod moves;
pub mod names;
pub mod netns;
pub mod orphans;
pub mod process;
pub mod progress;
pub mod proxies;
pub mod pulse;
pub mod screen;
pub mod secrets;
pub mod text;
#[cfg(test)]
#[path = "../../tests/shared/tier.rs"]
mod tier;
