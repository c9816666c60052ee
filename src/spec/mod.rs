//! The internal model of a run: what planning produces, and what every later stage reads.
//!
//! These types are private to the crate, so they can gain fields and variants. `plan::format` converts them to
//! and from the released types, which are also the format of `plan.yaml`. Types that are `pub` here are
//! shared with the released API and cannot change.

pub(crate) mod admin;
mod behaviour;
mod blind_spots;
mod briefing;
pub(crate) mod built_in;
mod cap;
mod changes;
mod check;
pub(crate) mod command;
pub(crate) mod data;
mod decisions;
pub(crate) mod expect;
pub(crate) mod fail_fast;
pub(crate) mod format;
pub(crate) mod health;
pub(crate) mod hooks;
pub(crate) mod hunt;
mod isolation;
mod kube;
mod lifecycle;
mod load;
mod loss;
mod managers;
mod members;
mod native_types;
mod needs;
mod networks;
mod nodes;
mod notes;
mod overrides;
mod phase;
mod phase_lines;
pub(crate) mod phase_yaml;
mod program;
mod replay;
mod replica_reads;
mod replication;
pub(crate) mod request;
mod run;
mod site;
mod soak;
mod stack;
mod survey;
mod target;
mod traits;
pub(crate) mod url;
pub(crate) mod versions;
mod workload;

pub use crate::faults::partition::shape::Partition;
pub(crate) use crate::faults::recipe::{Configuration, ServerSpec};
pub use crate::faults::recipe::{Process, Ready, ReadyProbe};
pub(crate) use crate::faults::{
    NodeRole, ROLE_NAMES, Service, Topology, node_names, role_list, role_names,
};
pub(crate) use crate::image::spec::{
    ContainerSpec, Hook, ImageRef, ImageSource, Mount, MountOptions, MountSource, Tmpfs,
};
pub(crate) use crate::support::healthcheck::Healthcheck;
pub use behaviour::{Behaviour, word};
pub(crate) use cap::{FAILOVER_ADVICE, LONGEST_PARTITION, operations_to_rate};
pub(crate) use check::described_checks;
pub use check::{CHECKS, Check};
pub(crate) use decisions::{Adaptation, Decisions, ReportFlags};
pub(crate) use kube::{AGENT_IMAGE, API_SERVER, ApiServerSite, PodSelection, PodSite, Undeletable};
pub(crate) use lifecycle::{LISTENS_WITHIN, Labels, RestartPolicy, STABLE_UPTIME};
pub(crate) use load::{KeyChoice, Load, PACE_MARK, RATE_MARK, RatePolicy, Routing};
pub(crate) use managers::Daemon;
pub(crate) use members::{ClientProfile, Member};
pub(crate) use native_types::{NativeType, NativeTypes};
pub use needs::{CondaPackage, GoModule, MavenArtifacts, NpmPackage};
pub(crate) use needs::{Need, Origin, PypiPackage};
pub(crate) use networks::{DOCKER_HOST_NAME, NetworkSpec};
pub(crate) use nodes::{NodeSpec, Nodes};
pub(crate) use notes::{Note, NoteKind, NoteTally, PartKind, Severity};
pub(crate) use overrides::{FailoverFlags, Override, Overrides};
pub(crate) use phase::{PhaseSpec, cap_phases, is_plain_partition, spans_phase};
pub(crate) use phase_lines::{PhaseLine, PhaseRole};
pub(crate) use replay::repeat_recorded;
pub(crate) use replica_reads::{READ_REPLICA, REPLICA_READS};
pub(crate) use replication::{Assumed, Diverges, Replication, Tolerance, WEAK_VERDICTS};
pub(crate) use request::{RunRequest, TargetRef, TargetSource, quoted};
pub(crate) use run::RunSpec;
pub(crate) use site::Site;
pub use site::{Clients, SshHost};
pub(crate) use soak::Soak;
pub(crate) use stack::{Awaited, Deployment, Stack};
pub(crate) use survey::{MissingMember, Neighbour, OpenLink, Reach, Survey};
pub(crate) use target::{LogErrors, NO_DRIVER, TargetSpec};
pub(crate) use traits::Traits;
pub(crate) use workload::WorkloadSpec;
