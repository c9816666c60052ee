//! The second stage: adapts the workload to the cluster, and applies the flags that change it.

use super::Context;
use super::extension::requires_availability;
use crate::rules::{Cluster, Subject, admin};
use crate::workload::adapt::mode::Mode;
use crate::workload::adapt::{self, audit, default_rate, rotation, scale, services, storage};
use crate::workload::services::{fit_clients, name_nodes};
use crate::workload::{Draft, fault_flag, load, network};

/// Returns where on the command line the faults of `--fault` stand.
pub fn adapt(context: &Context, draft: &mut Draft, cluster: &Cluster) -> fault_flag::Places {
    let Context { arguments, line, .. } = context;
    let leaderless = draft.adapts() && cluster.no_primary;
    let (is_audit, has_own_faults) = (draft.is_audit(), arguments.fault.is_empty());
    let rotated = cluster.selectable().filter(|_| cluster.no_primary).unwrap_or_default();
    fit_clients(draft, cluster);
    if has_own_faults {
        cluster.nodes.iter().for_each(|nodes| storage::rotate_zones(draft, nodes));
        rotation::rotate_leader(draft, rotated, draft.adapts());
    }
    let phases = draft.workload.phases.len();
    if draft.adapt == Mode::AuditServices && has_own_faults {
        cluster
            .nodes
            .iter()
            .for_each(|nodes| services::repeat_for_each(&mut draft.workload, nodes));
    }
    if draft.adapts() && has_own_faults {
        adapt::upgrade::unroll(&mut draft.workload, cluster);
    }
    adapt::to_target(draft, cluster);
    adapt::roles(draft, cluster);
    load::apply_flags(line, arguments, draft, cluster);
    load::fit_checks(draft);
    let places = fault_flag::put(line, &arguments.fault, draft, leaderless);
    if !has_own_faults {
        cluster.nodes.iter().for_each(|nodes| storage::rotate_zones(draft, nodes));
        rotation::rotate_leader(draft, rotated, false);
    }
    network::adapt(line, arguments, draft, cluster);
    name_nodes(draft, cluster);
    if leaderless {
        // Validation rejects any other request for the leader in `--fault`.
        draft.workload.isolate_any();
    }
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
    if draft.workload.phases.len() != phases {
        // The positions are by index, so an error would point at another phase.
        draft.places.retain(|it, _| it.fault().is_none() && !matches!(it, Subject::Phase(_)));
    }
    set_lengths(context, draft, cluster);
    places
}

fn set_lengths(context: &Context, draft: &mut Draft, cluster: &Cluster) {
    let written = draft.workload.phases.clone();
    let allowance = cluster.failover_allowance.filter(|_| requires_availability(context, draft));
    if let Some(nodes) = cluster.serving().filter(|it| cluster.attached && !it.is_empty()) {
        default_rate::set_for_attached(&mut draft.workload, nodes.len(), allowance);
    }
    default_rate::limit_to_target(&mut draft.workload, cluster);
    if let Some((time, bytes)) = &context.arguments.time {
        scale::scale(&context.line, time, bytes, draft, written);
    }
}
