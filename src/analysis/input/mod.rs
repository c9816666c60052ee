//! The first stage: what was recorded?

pub mod describe;
pub mod history;
pub(crate) mod invariants;
pub(crate) mod key_prefix;
pub(crate) mod long_lists;
pub(crate) mod message_counts;
pub mod messages;
pub mod nemesis;
pub(crate) mod periods;
pub(crate) mod recorded;
pub mod requests;
pub mod servers;
#[cfg(test)]
mod tests;
pub(crate) mod topology;
