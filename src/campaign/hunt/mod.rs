//! Searches for a fault schedule that fails, and shrinks it.
//!
//! - `failure`: why a run failed, and whether another fails in the same way
//! - `shrink`: from a failing case to the smallest one
//! - `nodes`: the same schedule for a smaller cluster
//! - `record`: `hunt.json`, the result of one part
//! - `collect`: combines the parts of a hunt

mod collect;
mod failure;
mod nodes;
mod record;
mod shrink;

pub use collect::{Together, collect};
pub use failure::Failure;
pub use record::{Asked, Ended, MOST_PARTS, Part, Record, Shown, again, found};
pub use shrink::{Case, around, shrink};
