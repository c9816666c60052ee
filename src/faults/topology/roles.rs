//! Which nodes vote, hold data and serve clients. Pure.

use std::collections::BTreeMap;

use splitbrain_checkers::history::Name;
use splitbrain_targets::members::Roles;

use super::{NodeRole, Topology};

/// The fields of [`Roles`], as target files spell them.
pub(crate) const ROLE_NAMES: [&str; 3] = ["votes", "data", "clients"];

impl Topology {
    /// Replaces the roles of these nodes.
    pub fn with_roles(mut self, roles: BTreeMap<Name, Roles>) -> Topology {
        self.known_roles.extend(roles);
        self
    }

    /// The stated or reported roles of a node, or else its default: all for a database node, and none for a
    /// supporting node. `storage` moves the votes and the data to its services.
    pub fn roles(&self, node: &str) -> Roles {
        if let Some((_, roles)) = self.known_roles.iter().find(|(name, _)| ***name == *node) {
            return *roles;
        }
        let is_database = self.role(node) == Some(NodeRole::Database);
        let stores = match self.services.iter().flatten().any(|it| it.storage_group.is_some()) {
            true => self.service(node).is_some_and(|it| it.storage_group.is_some()),
            false => is_database,
        };
        Roles::new(stores, stores, is_database)
    }

    /// The nodes that have the workload's clients.
    pub fn serving(&self) -> Vec<Name> {
        self.database().iter().filter(|node| self.roles(node).clients).cloned().collect()
    }
}
