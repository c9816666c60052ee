//! Consistency checkers for recorded histories of distributed systems, in the tradition of
//! Jepsen's Knossos and Elle.
//!
//! A checker takes a [`History`](history::History) of client operations and returns a
//! [`Finding`](finding::Finding) with one of three results:
//!
//! - **valid**: a complete check of the history found no violation.
//! - **invalid**: the finding has a counterexample ([`Witness`](finding::Witness)), a minimal set
//!   of operations that violates the model.
//! - **unknown**: the finding has a reason, such as a history that does not exercise the model or
//!   a search that reached its limit. Unknown is never a pass.
//!
//! Checkers are pure functions. The crate does no I/O, reads no clock and starts no threads.
//!
//! ```
//! use splitbrain_checkers::{notation, registry};
//!
//! // Process 1 reads 1 after the write of 2 was acknowledged.
//! let history = notation::history(
//!     "0 write 1     0..10
//!      0 write 2    20..30
//!      1 read -> 1  40..50",
//! );
//! let finding = registry::find("register").unwrap().run(&history, &Default::default());
//! assert!(finding.validity.witness().unwrap().sentence.starts_with("Stale read"));
//! ```
//!
//! # Histories and results
//!
//! - [`history`]: events and operations
//! - [`mod@format`]: parsers for JSON Lines, Jepsen's EDN and logs, CSV and Porcupine histories
//! - [`packed`]: long histories of registers and transactions in little memory
//! - [`notation`]: a compact syntax for histories in tests
//! - [`checker`], [`registry`]: checkers by name; [`limits`]: time, step and memory limits
//! - [`finding`]: results and counterexamples; [`abbreviate`]: long values in messages
//! - [`keys`]: checking each key independently; [`shrink`]: minimising an invalid history
//! - [`ties`]: operations of one process whose times are equal
//!
//! # Linearizability
//!
//! - [`register`]: registers with compare-and-set, O(n log n) if written values are unique
//! - [`queue`], [`stack`], [`priority_queue`], [`set`], [`lock`]: specialised O(n log n) checkers
//! - [`search`], [`model`]: a general search for any other sequential model
//! - [`versioned`]: a key-value store with versions, revisions, ranges and transactions
//! - [`program`]: a model that another program defines
//!
//! # Weaker models, isolation and invariants
//!
//! - [`ladder`]: the consistency hierarchy: sequential, causal, PRAM, session guarantees, eventual
//! - [`transactions`]: isolation levels from read uncommitted to strict serializable
//! - [`counter`], [`unique_ids`], [`stock`], [`bank`], [`long_fork`], [`monotonic`], [`log`],
//!   [`watch`], [`echo`]: invariants of specific workloads
//! - [`text`]: collaborative text, as CRDTs and operational transformation replicate it
//! - [`invariants`]: an application's own invariants, as queries that must return no rows
//!
//! # Behaviour under network partitions
//!
//! - [`staleness`]: the age of stale reads, in time and in versions
//! - [`convergence`]: replica agreement and lost writes after a partition heals
//! - [`partition`], [`availability`]: recorded partitions, and which nodes responded during them
//! - [`verdict`]: the CAP classification of a run (CP, AP, neither and others)

pub mod abbreviate;
pub mod availability;
pub mod bank;
pub mod beginning;
pub mod checker;
pub mod clock;
pub mod convergence;
pub mod counter;
pub mod echo;
mod evidence;
pub mod finding;
pub mod format;
pub mod history;
pub mod invariants;
pub mod keys;
pub mod ladder;
pub mod limits;
pub mod lock;
pub mod log;
pub mod long_fork;
mod minimise;
pub mod model;
pub mod monotonic;
pub mod notation;
mod numbering;
pub mod packed;
pub mod partition;
pub mod priority_queue;
pub mod program;
pub mod queue;
pub mod register;
pub mod registry;
pub mod response;
pub mod search;
pub mod set;
mod settled;
pub mod shrink;
pub mod stack;
pub mod staleness;
pub mod stock;
mod summary;
#[cfg(test)]
mod synthetic;
pub mod text;
#[cfg(test)]
#[path = "../tests/shared/tier.rs"]
mod tier;
pub mod ties;
pub mod transactions;
mod two_states;
pub mod unique_ids;
mod verbatim;
pub mod verdict;
pub mod versioned;
pub mod watch;
mod words;

/// Compiles the example of the README.
#[cfg(doctest)]
#[doc = include_str!("README.md")]
struct Readme;
