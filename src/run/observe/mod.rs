//! Records what happens during a run: the history, leaders, logs, settings and versions.

pub(crate) mod application;
mod background;
pub(crate) mod feed;
pub(crate) mod final_health;
pub mod leaders;
pub(crate) mod log_follower;
pub mod masking;
pub mod record;
pub(crate) mod reported_roles;
pub(crate) mod request_log;
pub(crate) mod settings;
pub mod show_requests;
pub(crate) mod usage;
pub mod versions;
