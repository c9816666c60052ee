//! The internal model of a run: what planning produces, and what every later stage reads.

pub(crate) mod admin;
mod behaviour;
pub(crate) mod built_in;
mod check;
pub(crate) mod command;
mod configuration;
pub(crate) mod data;
pub(crate) mod drivers;
pub(crate) mod expect;
pub(crate) mod fail_fast;
mod needs;
pub(crate) mod pypi;
pub(crate) mod site;

pub(crate) use crate::compat::plan::{
    NodePlan as NodeSpec, Phase as PhaseSpec, Plan as RunSpec, Request as RunRequest, SourceFlag,
    Target as TargetSpec, TargetRef, Workload as WorkloadSpec, cap_phases, quoted, spans_phase,
};
pub use crate::faults::partition::shape::Partition;
pub use behaviour::{Behaviour, word};
pub use check::{CHECKS, Check};
pub use configuration::Configuration;
pub use needs::{CondaPackage, GoModule, MavenArtifacts, Need, NpmPackage, Origin};
pub use site::{Clients, Process, Ready, ReadyProbe, Server, Site, SshHost};
