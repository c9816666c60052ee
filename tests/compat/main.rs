//! What earlier releases promised: the library's API, the output of `plan` and `--help`, `plan.yaml`,
//! and stored runs. No test here starts a cluster.
//!
//! After an intended change of the output, rewrite `recordings/` and review the diff:
//!
//! ```text
//! SPLITBRAIN_RECORD=1 cargo test --all-features --test compat
//! ```

mod help;
mod plans;
mod recording;
#[path = "../shared/mod.rs"]
#[expect(dead_code, reason = "nothing here is retried")]
mod shared;
mod signatures;
mod stored_runs;
mod support;
mod types;
mod wrappers;
