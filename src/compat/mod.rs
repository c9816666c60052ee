//! The public API of earlier releases, as re-exports and thin wrappers.

pub mod cli;
pub mod clients;
pub mod faults;
mod links;
pub mod plan;
pub mod root;
