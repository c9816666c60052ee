//! What the clients of each database node do: run the workload, read the node's replica, both or neither.

use std::collections::BTreeMap;
use std::sync::{PoisonError, RwLock};

use splitbrain_checkers::history::Name;
use splitbrain_targets::driver::Node;

use super::ClientContext;
use crate::spec::Topology;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Duties {
    pub runs_workload: bool,
    pub reads_replica: bool,
}

/// By node. One without an entry has both.
#[derive(Default)]
pub(crate) struct NodeDuties(RwLock<BTreeMap<Name, Duties>>);

impl ClientContext {
    /// Takes effect for the clients that are spawned afterwards.
    pub(in crate::run) fn assign_duties(&self, topology: &Topology) {
        let (serving, replicas) = (topology.serving(), topology.replicas());
        let compares_replicas =
            self.workload.data_type.copies.is_some() && self.workload.clients > 0;
        let duties = topology.database().iter().map(|node| {
            let runs_workload = serving.contains(node);
            let reads_replica = replicas.contains(node) && (runs_workload || compares_replicas);
            (node.clone(), Duties { runs_workload, reads_replica })
        });
        *self.duties.0.write().unwrap_or_else(PoisonError::into_inner) = duties.collect();
        if let Some(mut canaries) = self.objects.canaries() {
            canaries.set_replicas(replicas.len());
        }
    }

    pub(super) fn duties_of(&self, node: &Node) -> Duties {
        let duties = self.duties.0.read().unwrap_or_else(PoisonError::into_inner);
        duties
            .get(&node.name)
            .copied()
            .unwrap_or(Duties { runs_workload: true, reads_replica: true })
    }

    /// The nodes that need [clients](super::NodeClients).
    pub(in crate::run) fn nodes_with_duties(&self) -> impl Iterator<Item = &Node> {
        self.cluster.nodes.iter().filter(|node| {
            let Duties { runs_workload, reads_replica } = self.duties_of(node);
            runs_workload || reads_replica
        })
    }
}
