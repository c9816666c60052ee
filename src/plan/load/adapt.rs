//! The second stage: adapts the workload to the cluster, and applies the flags that change it.

use super::Context;
use crate::plan::rules::{Cluster, Subject, admin};
use crate::plan::workload::adapt::{self, audit, default_rate, partition_length, scale, services};
use crate::plan::workload::services::{fit_clients, name_nodes};
use crate::plan::workload::{Draft, fault_flag, load, network};
use crate::spec::built_in::{AUDIT_PREFIX, is_for_services};

/// Returns where on the command line the faults of `--fault` stand. `is_drawn`: a hunt draws the schedule.
pub fn adapt(
    context: &Context,
    draft: &mut Draft,
    cluster: &Cluster,
    is_drawn: bool,
) -> fault_flag::Places {
    let &Context { ref arguments, ref line, is_built_in, .. } = context;
    let leaderless = is_built_in && cluster.no_primary;
    let is_audit = is_built_in && context.request.workload.starts_with(AUDIT_PREFIX);
    if is_audit && leaderless && arguments.fault.is_empty() {
        audit::rotate_leader(&mut draft.workload, cluster.selectable().unwrap_or_default());
    }
    if is_audit && is_for_services(&context.request.workload) && arguments.fault.is_empty() {
        cluster
            .nodes
            .iter()
            .for_each(|nodes| services::repeat_for_each(&mut draft.workload, nodes));
    }
    fit_clients(draft, cluster, is_built_in);
    adapt::to_target(draft, cluster, is_built_in);
    load::apply_flags(line, arguments, draft, cluster);
    load::complete(draft, is_built_in, is_drawn);
    let places = fault_flag::put(line, &arguments.fault, draft, leaderless);
    network::adapt(line, arguments, draft, cluster);
    name_nodes(draft, cluster, is_built_in);
    if leaderless {
        // Validation rejects any other request for the leader in `--fault`.
        draft.workload.isolate_any();
    }
    adapt::durability(draft, is_built_in, !arguments.fault.is_empty());
    if draft.workload.clients == 0 && !draft.places.contains_key(&Subject::Checks) {
        draft.workload.checks.clear();
    }
    admin::fill_in_nodes(&mut draft.workload, cluster);
    if is_audit {
        audit::fit_phases(&mut draft.workload, cluster);
        draft.workload.await_recovery = true;
    }
    if let Some(maelstrom) = context.maelstrom() {
        maelstrom.select_episode(&mut draft.workload);
    }
    set_lengths(context, draft, cluster);
    places
}

fn set_lengths(context: &Context, draft: &mut Draft, cluster: &Cluster) {
    let written = draft.workload.phases.clone();
    let allowance = cluster.failover_allowance;
    if let Some(nodes) = cluster.database().filter(|it| cluster.attached && !it.is_empty()) {
        default_rate::set_for_attached(&mut draft.workload, nodes.len(), allowance);
    }
    if let Some((time, bytes)) = &context.arguments.time {
        scale::scale(&context.line, time, bytes, draft, written);
    }
    if let Some(allowance) = allowance {
        partition_length::lengthen(&mut draft.workload, allowance);
    }
}
