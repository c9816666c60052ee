//! The public API of earlier releases, as re-exports and thin wrappers.

pub mod cli;
pub mod clients;
mod data_type;
pub(crate) mod driver_errors;
pub(crate) mod fault_names;
pub mod faults;
mod links;
pub(crate) mod matrix_tables;
pub(crate) mod messages;
pub mod plan;
pub mod root;
