//! Clients for container engines and Kubernetes, and the variables and health checks of Compose files.
//!
//! This crate is internal to splitbrain, and has no stable API.

pub mod engine;
pub mod healthcheck;
pub mod kube;
pub mod variables;
