//! The fourth stage: does the run pass? Nothing here reads an explanation.

pub(crate) mod cap;
pub mod checks;
pub(crate) mod context;
pub(crate) mod counterexample;
pub(crate) mod evidence;
pub(crate) mod fail_fast;
pub(crate) mod failovers;
pub(crate) mod findings;
pub mod limits;
pub(crate) mod measurements;
pub(crate) mod outcome;
pub(crate) mod outside_files;
pub(crate) mod responders;
pub(crate) mod triggers;
pub(crate) mod unverified;
