//! How long the application's side of a partition could not write to an existing cluster.
//!
//! An isolated leader that accepts writes counts as service in the [downtime](super::downtime), but an application on
//! the other side cannot reach it. This is the same measurement, of the nodes of one side alone.

use std::collections::BTreeMap;

use splitbrain_checkers::availability::{Availability, Class};
use splitbrain_checkers::history::Name;
use splitbrain_checkers::partition::{Partition, Proof};
use splitbrain_spec::{NodeRole, NodeSpec, Site, TargetSpec};

use super::downtime::{Downtime, Downtimes, Estimate, Service, ServiceOutage};
use crate::run_data::RunData;

pub struct SideDowntime<'a> {
    /// The application's containers on that side. Empty if it was chosen as the majority.
    pub applications: Vec<&'a NodeSpec>,
    /// The position of the partition.
    pub fault: usize,
    pub writes: Downtime,
}

/// In the worst partition. `None` if that side could always write, the cluster is in the sandbox, or the application's
/// address is known.
pub fn worst(run: &RunData) -> Option<SideDowntime<'_>> {
    let target = &run.plan.target;
    let has_address = target.survey.application.is_some();
    if !target.is_attached() || has_address || run.plan.workload.clients == 0 {
        return None;
    }
    let applications = applications(target);
    let mut measurements = Measurements { run, by_nodes: BTreeMap::new() };
    let mut down = Vec::new();
    let partitions = run.cluster.windows.iter().enumerate().filter(|(_, it)| !it.cut.is_empty());
    for (fault, partition) in partitions {
        for side in &partition.components {
            let mut own = applications.clone();
            own.retain(|it| side.contains(&it.name));
            let is_measured = if applications.is_empty() {
                run.cluster.has_majority(side)
            } else {
                !own.is_empty()
            };
            if is_measured && let Some(writes) = measurements.writes(fault, side) {
                down.push(SideDowntime { applications: own, fault, writes });
            }
        }
    }
    down.into_iter().max_by_key(|it| it.writes.total())
}

/// Each set of nodes is measured once, because that reads the whole history.
struct Measurements<'a> {
    run: &'a RunData,
    by_nodes: BTreeMap<Vec<Name>, Downtimes>,
}

impl Measurements<'_> {
    /// The downtime of one side of the partition at this position, if it had any.
    fn writes(&mut self, fault: usize, side: &[Name]) -> Option<Downtime> {
        let run = self.run;
        if !run.plan.target.nodes.serving().iter().any(|it| side.contains(it)) {
            return without_a_server(&run.cluster.windows[fault]);
        }
        let mut nodes = run.availability.nodes.clone();
        nodes.retain(|it| side.contains(it));
        let downtimes = self.by_nodes.entry(nodes.clone()).or_insert_with(|| {
            let availability = &Availability { nodes, ..run.availability.clone() };
            Service { availability, ..run.service() }.downtimes(Estimate::Measured)
        });
        downtimes.get(&(Some(fault), Class::Write)).filter(|it| !it.outages.is_empty()).cloned()
    }
}

/// Such a side has no clients, but a verified partition proves that it reached no server.
fn without_a_server(partition: &Partition) -> Option<Downtime> {
    let during = partition.began..partition.heal_commanded;
    let outage = ServiceOutage { during, is_of_shard: false, is_ongoing: false };
    let is_verified = partition.proof == Proof::Confirmed;
    is_verified.then(|| Downtime { outages: vec![outage], is_measured: true })
}

/// The supporting containers, except sentinels, those that vote or hold data, and those to which a database node connects.
fn applications(target: &TargetSpec) -> Vec<&NodeSpec> {
    let topology = target.topology();
    let is_of_database = |node: &NodeSpec| {
        let roles = topology.roles(&node.name);
        let is_sentinel = node.service.as_ref().is_some_and(|it| it.is_sentinel);
        roles.votes || roles.data || is_sentinel || target.survey.dependencies.contains(&node.name)
    };
    let is_application = |node: &&NodeSpec| {
        node.role == NodeRole::Supporting
            && matches!(node.site, Site::Docker { .. })
            && node.has_own_network()
            && !is_of_database(node)
    };
    target.nodes.all().iter().filter(is_application).collect()
}
