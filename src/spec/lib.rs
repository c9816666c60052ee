//! The internal model of a run: what planning produces, and what every later stage reads.
//!
//! A [`RunSpec`] is also what `plan.yaml` stores.
//!
//! This crate is internal to splitbrain, and has no stable API.

mod behaviour;
mod blind_spots;
pub mod built_in;
mod cap;
mod changes;
pub mod cluster;
pub mod command;
pub mod config;
pub mod control;
mod decisions;
pub mod fail_fast;
pub mod hunt;
mod notes;
mod overrides;
mod replay;
pub mod request;
mod run;
#[doc(hidden)]
pub mod sample;
pub mod waits;
pub mod workload;

pub use behaviour::{Behaviour, word};
pub use cap::{FAILOVER_ADVICE, LONGEST_PARTITION, operations_to_rate};
pub use cluster::kube::{
    AGENT_IMAGE, API_SERVER, ApiServerSite, PodSelection, PodSite, Undeletable,
};
pub use cluster::lifecycle::{LISTENS_WITHIN, Labels, RestartPolicy, STABLE_UPTIME};
pub use cluster::managers::Daemon;
pub use cluster::needs::{
    CondaPackage, GoModule, MavenArtifacts, Need, NpmPackage, Origin, PypiPackage,
};
pub use cluster::networks::{DOCKER_HOST_NAME, NetworkSpec};
pub use cluster::nodes::{NodeSpec, Nodes};
pub use cluster::replica_reads::{READ_REPLICA, REPLICA_READS};
pub use cluster::replication::{Assumed, Diverges, Replication, Tolerance, WEAK_VERDICTS};
pub use cluster::site::{Clients, Site, SshHost};
pub use cluster::stack::{Awaited, Deployment, Stack};
pub use cluster::survey::{MissingMember, Neighbour, OpenLink, Reach, Survey};
pub use cluster::traits::Traits;
pub use cluster::{LogErrors, NO_DRIVER, TargetSpec};
pub use control::Control;
pub use decisions::{Adaptation, Decisions, ReportFlags};
pub use notes::{Note, NoteKind, NoteTally, PartKind, Severity};
pub use overrides::{ConsentFlags, FailoverFlags, Override, Overrides, StartFlags};
pub use replay::repeat_recorded;
pub use request::{RunRequest, TargetRef, TargetSource, quoted};
pub use run::RunSpec;
pub use splitbrain_containers::healthcheck::Healthcheck;
pub use splitbrain_faults::kinds::partition::shape::Partition;
pub use splitbrain_faults::recipe::{Configuration, Process, Ready, ReadyProbe, ServerSpec};
pub use splitbrain_faults::{
    NodeRole, ROLE_NAMES, Service, Topology, node_names, role_list, role_names,
};
pub use splitbrain_sandbox::image::spec::{
    ContainerSpec, Hook, ImageRef, ImageSource, Mount, MountOptions, MountSource, Tmpfs,
};
pub use splitbrain_workload::native_types::{NativeType, NativeTypes};
pub use workload::WorkloadSpec;
pub use workload::check::{CHECKS, Check};
pub use workload::load::{KeyChoice, Load, PACE_MARK, RATE_MARK, RatePolicy, Routing};
pub use workload::members::{ClientProfile, Member};
pub use workload::phase::{PhaseSpec, cap_phases, is_plain_partition, spans_phase};
pub use workload::phase_lines::{PhaseLine, PhaseRole};
pub use workload::soak::Soak;
