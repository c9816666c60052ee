//! Chooses the episodes of a hunt.

pub(crate) mod audit;
pub(crate) mod catalog;
pub(crate) mod crash_points;
pub(crate) mod crash_states;
pub(crate) mod effects;
pub(crate) mod episodes;
pub(crate) mod explore;
pub(crate) mod faults;
pub(crate) mod goal;
pub(crate) mod load;
pub(crate) mod menu;
pub(crate) mod novelty;
mod padding;
pub(crate) mod scale;
pub(crate) mod scheduler;
pub(crate) mod services;
pub(crate) mod states;
pub(crate) mod stress;
