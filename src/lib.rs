//! Fault injection testing for distributed databases, in the style of Jepsen.
//!
//! This crate is the harness behind the `splitbrain` program. It starts a cluster or attaches to an
//! existing one, runs a workload, injects faults such as partitions, crashes and power cuts, and
//! reports what the checkers found. A run has five stages:
//!
//! 1. [`plan`] validates the workload and the target and produces a [`plan::Plan`].
//! 2. [`sandbox`] creates a network namespace per node, or [`attach`] connects to an existing
//!    cluster.
//! 3. [`run`] drives the clients, the partitions ([`nemesis`]) and the other [`faults`] on one
//!    timeline, and [`store`] records the history.
//! 4. The pure checkers of [`splitbrain_checkers`] check the history.
//! 5. [`report`] renders the result for the terminal and as HTML, JSON and JUnit XML.
//!
//! Database drivers and cluster recipes are in [`splitbrain_targets`], and the low-level fault
//! injectors in [`splitbrain_injectors`].

pub mod access;
pub mod attach;
mod bytes;
pub mod check;
mod child_runs;
pub mod cli;
pub mod clock;
mod cluster;
pub mod commands;
mod conclude;
pub mod data;
pub mod doctor;
mod driver_test;
mod drivers;
pub mod duration;
pub mod exit;
mod exits;
pub mod fault;
pub mod faults;
pub mod generator;
mod hunt;
pub mod install;
mod interrupt;
mod judge;
mod link_log;
mod logging;
mod matrix;
pub mod nemesis;
mod node_data;
mod node_logs;
#[cfg(test)]
mod one_way;
pub mod plan;
mod progress;
mod pulse;
mod recording;
pub mod report;
pub mod run;
pub mod sandbox;
mod schedulers;
pub mod screen;
pub mod store;
mod sweeper;
mod text;
