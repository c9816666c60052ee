//! The fifth stage: what should a reader know about the outcome? Nothing here changes it.

pub mod cause;
pub(crate) mod circumstances;
pub(crate) mod clients;
pub(crate) mod diagnosis;
pub(crate) mod fault_effects;
pub(crate) mod headline;
pub mod metrics;
pub(crate) mod notes;
pub mod remedy;
pub mod story;
pub mod violations;
