//! The public API of earlier releases, as re-exports and thin wrappers.

pub mod backend;
pub mod cli;
pub mod clients;
pub mod conclusion;
mod data_type;
pub(crate) mod demo;
pub(crate) mod driver_errors;
pub(crate) mod fault_names;
pub mod faults;
pub mod install;
pub mod junit;
mod links;
pub(crate) mod matrix_tables;
pub(crate) mod messages;
mod options;
pub mod plan;
pub mod root;
pub mod run;
mod store;
