//! The third stage: what do the records show, whatever was expected?

pub mod baseline;
pub(crate) mod cluster_health;
pub mod cost;
pub mod downtime;
pub(crate) mod error_counts;
pub mod exceptions;
pub mod fault_stats;
pub(crate) mod invented;
pub mod isolation;
pub(crate) mod link_delays;
pub mod link_faults;
pub(crate) mod overlaps;
pub mod recovery;
pub(crate) mod regions;
pub mod rejected_writes;
pub mod replicas;
pub(crate) mod seconds;
pub(crate) mod side_downtime;
pub(crate) mod sparkline;
pub(crate) mod stale;
pub mod unrecovered;
pub(crate) mod visibility;
