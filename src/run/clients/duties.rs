//! What the clients of each database node do: run the workload, read the node's replica, both or neither.

mod reads;

use std::collections::BTreeMap;
use std::sync::{PoisonError, RwLock};

use splitbrain_checkers::history::{Function, Name};
use splitbrain_spec::{RunSpec, Topology};
use splitbrain_targets::driver::Node;

use self::reads::Reads;
use super::ClientContext;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Duties {
    pub runs_workload: bool,
    pub reads_replica: bool,
}

#[derive(Default)]
pub struct NodeDuties {
    /// A node without an entry has both.
    by_node: RwLock<BTreeMap<Name, Duties>>,
    pub(crate) reads: Reads,
    /// The target's `operations`, if the driver cannot tell which ones its program implements.
    listed: Option<Vec<Function>>,
    /// Whether that list may be only the default, and the warm-up has objects to probe instead.
    pub(super) may_lack_registers: bool,
}

impl NodeDuties {
    pub fn of(plan: &RunSpec) -> NodeDuties {
        let target = &plan.target;
        let is_external = target.has_driver("external");
        NodeDuties {
            by_node: RwLock::default(),
            reads: Reads::of(plan),
            listed: is_external.then(|| target.operations.clone()),
            may_lack_registers: is_external && !target.warm_up.is_zero(),
        }
    }

    /// Whether the target lists this register operation.
    pub(super) fn lists(&self, f: &Function) -> bool {
        self.listed.as_ref().is_none_or(|all| all.contains(f))
    }
}

impl ClientContext {
    /// Takes effect for the clients that are spawned afterwards.
    pub(crate) fn assign_duties(&self, topology: &Topology) {
        let (serving, replicas) = (topology.serving(), topology.replicas());
        let compares_replicas =
            self.workload.data_type.copies.is_some() && self.workload.clients > 0;
        let duties = topology.database().iter().map(|node| {
            let runs_workload = serving.contains(node);
            let reads_replica = replicas.contains(node) && (runs_workload || compares_replicas);
            (node.clone(), Duties { runs_workload, reads_replica })
        });
        *self.duties.by_node.write().unwrap_or_else(PoisonError::into_inner) = duties.collect();
        if let Some(mut canaries) = self.objects.canaries() {
            canaries.set_replicas(replicas.len());
        }
    }

    pub(super) fn duties_of(&self, node: &Node) -> Duties {
        let duties = self.duties.by_node.read().unwrap_or_else(PoisonError::into_inner);
        duties
            .get(&node.name)
            .copied()
            .unwrap_or(Duties { runs_workload: true, reads_replica: true })
    }

    /// The nodes that need [clients](super::NodeClients).
    pub(crate) fn nodes_with_duties(&self) -> impl Iterator<Item = &Node> {
        self.cluster.nodes.iter().filter(|node| {
            let Duties { runs_workload, reads_replica } = self.duties_of(node);
            runs_workload || reads_replica
        })
    }
}
