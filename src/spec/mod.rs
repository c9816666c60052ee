//! The internal model of a run: what planning produces, and what every later stage reads.

pub(crate) use crate::plan::{
    Behaviour, CHECKS, Check, Clients, CondaPackage, Configuration, GoModule, MavenArtifacts, Need,
    NodePlan as NodeSpec, NpmPackage, Origin, Partition, Phase as PhaseSpec, Plan as RunSpec,
    Process, Ready, ReadyProbe, Request as RunRequest, Server, Site, SshHost, Target as TargetSpec,
    Workload as WorkloadSpec, admin, cap_phases, command, data, drivers, expect, fail_fast, quoted,
};
