//! What stays compatible: commands and flags, `plan.yaml`, and stored runs.
//! No test here starts a cluster or depends on the wording of a message.
//!
//! After an intended change, rewrite `snapshots/` and review the diff:
//!
//! ```text
//! SPLITBRAIN_FULL_TESTS=1 INSTA_UPDATE=always cargo test --test compat
//! ```

mod flags;
#[path = "../shared/hermetic.rs"]
mod hermetic;
mod plans;
#[path = "../shared/released.rs"]
mod released;
#[path = "../shared/mod.rs"]
#[expect(dead_code, reason = "nothing here is retried")]
mod shared;
mod stored_campaigns;
mod stored_plans;
mod stored_runs;
mod support;
