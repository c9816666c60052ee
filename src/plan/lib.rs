//! Planning: from the command line, a workload file and a target file to a validated run.
//!
//! The three are parsed into trees that keep the position of every value, and are validated together. All
//! errors are reported at once, before anything starts.
//!
//! - [`load_spec`]: turns a `RunRequest` into a `RunSpec`, or returns all [`Mistakes`]
//! - [`plan_file`]: writes and reads `plan.yaml`
//! - [`summary`]: the output of `splitbrain plan`
//!
//! Each folder imports only those before it:
//!
//! | Folder | Job |
//! | --- | --- |
//! | `yaml` | reads fields and values |
//! | `rules` | validates a workload against a cluster |
//! | `cluster` | reads a recipe and resolves it with its settings |
//! | `workload` | reads a workload and adapts it to the cluster |
//! | `migrate` | reads the `plan.yaml` of earlier releases |
//! | `load` | runs the stages: read, adapt, validate, resolve |
//! | `output` | writes `plan.yaml`, workload files, schemas, the summary and the notes before a run |
//!
//! This crate is internal to splitbrain, and has no stable API.

mod arguments;
mod cluster;
mod load;
mod migrate;
mod output;
mod registry;
mod rules;
#[cfg(test)]
mod tests;
#[cfg(test)]
#[path = "../../tests/shared/tier.rs"]
mod tier;
pub(crate) mod workload;
mod yaml;

#[cfg(test)]
pub(crate) use cluster::attached::kube::tests::plan_on_pods;
pub use cluster::attached::{project_containers, stopped_containers};
pub use cluster::compose::default_file as default_compose_file;
pub use cluster::matrix::{Claim, Guarantee, Promise, Row, RowLabels};
pub use cluster::program;
pub use cluster::recipe::parent_file::extended_files;
pub use load::kinds::{Kind, has_phases, kind_of_file};
pub use load::planner::Planner;
pub use load::settings::{Setting, load_settings};
pub use load::vary::Unvaried;
pub use load::{
    Measured, load_admin_operations, load_faults, load_for_session, load_labelled_matrix,
    load_matrix, load_minimum_version, load_proposal, load_recipe_needs, load_spec,
    load_target_spec, load_with_command, search_space,
};
pub use output::partitions::partitions;
pub use output::schema::schema;
pub use output::schema::validator::violations;
pub use output::workload_file::{in_yaml, name_drawn_nodes, target_fields, workload_yaml};
pub use output::{outlook, plan_file, stored_secrets, summary};
pub use registry::{Able, CheckSection, FindContainer, Registry, SectionMistake};
pub use splitbrain_spec::built_in::{
    AUDIT_PREFIX, EVERY_NODE, OWN_TARGETS, WORKLOADS, for_any_target, is_listed,
};
pub use splitbrain_spec::request::command;
pub use splitbrain_spec::{Partition, word};
pub use splitbrain_support::document::mistakes::{Mistake, Mistakes};
pub use splitbrain_support::names::nearest;
pub use workload::adapt::partition_length;
pub use workload::expectations::add_expectations;
pub use workload::maelstrom::set_node_count;
pub use workload::own_target::name as setting_name;
pub use workload::partition::CUTS;
pub use workload::{maelstrom, rounds};
