//! Fault injection testing for distributed databases, in the style of Jepsen.
//!
//! This crate is the harness behind the `splitbrain` program. It starts a cluster or attaches to an
//! existing one, runs a workload, injects faults such as partitions, crashes and power cuts, and
//! reports what the checkers found. The modules follow the flow of a run:
//!
//! 1. [`cli`] parses the command line.
//! 2. [`plan`] validates the workload and the target, and produces a [`plan::Plan`].
//! 3. [`backend`] starts the cluster in a [`sandbox`], or attaches to an existing one.
//! 4. [`run`] drives the operations of the [`workload`] and injects the [`faults`], and [`store`]
//!    records what happened.
//! 5. [`report`] applies the pure checkers of [`splitbrain_checkers`] to the recording, and renders the result for
//!    the terminal and as HTML, JSON and JUnit XML.
//!
//! [`install`] installs databases, and [`support`] has the utilities that all modules share. Drivers and recipes are
//! in [`splitbrain_targets`], and the low-level fault injectors in `splitbrain_injectors`.
//!
//! Except for [`cli`], the modules re-export items of internal crates such as `splitbrain-plan`. Use the paths here,
//! because those crates have no stable API.

#[macro_use]
extern crate splitbrain_support;

mod api;
pub mod cli;
#[cfg(test)]
#[path = "../tests/shared/tier.rs"]
mod tier;

pub use api::backend::{access, attach, doctor};
pub use api::run::generator;
pub use api::support::{clock, duration, error as fault, exit, screen};
pub use api::{backend, faults, install, plan, report, run, sandbox, store, support, workload};
pub use api::{check, nemesis, workload as data};
pub use cli::commands;
