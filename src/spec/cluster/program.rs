//! The names by which a Maelstrom program knows its nodes and operations.

use std::borrow::Cow;

use splitbrain_checkers::history::{Name, Operation};
use splitbrain_targets::maelstrom;

use crate::{TargetSpec, Topology};

impl TargetSpec {
    /// Each node with its ID in the program. Empty for other targets.
    pub fn program_ids(&self) -> Vec<(Name, Name)> {
        let nodes = if self.is_maelstrom() { self.nodes.database_names() } else { Vec::new() };
        let first = self.settings.get("first-id").map_or("", String::as_str);
        let ids = maelstrom::node_ids(nodes.len(), first);
        nodes.into_iter().zip(ids).collect()
    }

    /// The topology whose labels include the program's IDs: `n3 (n0)`.
    pub fn topology(&self) -> Topology {
        self.nodes.topology().with_aliases(self.program_ids())
    }

    /// The operation as the program received it, for display. Other targets' operations are unchanged.
    pub fn as_sent<'o>(&self, operation: &'o Operation) -> Cow<'o, Operation> {
        let workload = self.settings.get("workload").filter(|_| self.is_maelstrom());
        let sent = workload.and_then(|workload| maelstrom::as_sent(workload, operation));
        sent.map_or(Cow::Borrowed(operation), Cow::Owned)
    }
}
