//! Which nodes vote, hold data and serve clients, and what follows from that. Pure.

use std::collections::BTreeMap;

use splitbrain_checkers::history::Name;
use splitbrain_targets::members::Roles;

use super::{NodeRole, Topology};

/// The fields of [`Roles`], as target files spell them.
pub const ROLE_NAMES: [&str; 3] = ["votes", "data", "clients"];

pub fn role_names(roles: Roles) -> Vec<&'static str> {
    let names = ROLE_NAMES.into_iter().zip([roles.votes, roles.data, roles.clients]);
    names.filter_map(|(name, has)| has.then_some(name)).collect()
}

/// As a target file lists them: `[data, clients]`.
pub fn role_list(roles: Roles) -> String {
    format!("[{}]", role_names(roles).join(", "))
}

impl Topology {
    /// Replaces the roles of these nodes.
    pub fn with_roles(mut self, roles: BTreeMap<Name, Roles>) -> Topology {
        self.known_roles.extend(roles);
        self
    }

    /// The stated or reported roles of a node, or else its default: all for a database node, and none for a
    /// supporting node. `storage` moves the votes and the data to its services.
    pub fn roles(&self, node: &str) -> Roles {
        self.known_roles.get(node).copied().unwrap_or_else(|| self.default_roles(node))
    }

    fn default_roles(&self, node: &str) -> Roles {
        let is_database = self.role(node) == Some(NodeRole::Database);
        let stores = match self.services.iter().flatten().any(|it| it.storage_group.is_some()) {
            true => self.service(node).is_some_and(|it| it.storage_group.is_some()),
            false => is_database,
        };
        Roles::new(stores, stores, is_database)
    }

    /// The nodes whose roles are not the default, as in `n3: [votes]; n4, n5: [data, clients]`. That no node
    /// votes changes nothing, and is left out.
    pub fn describe_roles(&self) -> Option<String> {
        let mut groups: Vec<(Roles, Vec<&str>)> = Vec::new();
        let has_voters = self.all().iter().any(|node| self.roles(node).votes);
        let differs = |node: &&Name| {
            let usual = self.default_roles(node);
            self.roles(node) != Roles::new(usual.votes && has_voters, usual.data, usual.clients)
        };
        for node in self.all().iter().filter(differs) {
            match groups.iter_mut().find(|(roles, _)| *roles == self.roles(node)) {
                Some((_, nodes)) => nodes.push(node.as_str()),
                None => groups.push((self.roles(node), vec![node.as_str()])),
            }
        }
        let groups =
            groups.iter().map(|(it, nodes)| format!("{}: {}", nodes.join(", "), role_list(*it)));
        groups.reduce(|all, group| format!("{all}; {group}"))
    }

    fn among(&self, nodes: &[Name], has: impl Fn(Roles) -> bool) -> Vec<Name> {
        nodes.iter().filter(|node| has(self.roles(node))).cloned().collect()
    }

    /// The nodes that have the workload's clients.
    pub fn serving(&self) -> Vec<Name> {
        self.among(self.database(), |it| it.clients)
    }

    /// The nodes that final reads go to: the database nodes with data or, if there are none, the front ends.
    pub fn replicas(&self) -> Vec<Name> {
        or(self.among(self.database(), |it| it.data), &self.serving())
    }

    /// The nodes with data. If a front end hides them, the front ends.
    pub fn data_nodes(&self) -> Vec<Name> {
        or(self.among(self.all(), |it| it.data), &self.serving())
    }

    /// The nodes that decide which side of a partition is the majority.
    pub fn voters(&self) -> Vec<Name> {
        or(self.among(self.all(), |it| it.votes), self.selectable())
    }

    /// As [`voters`](Self::voters), but empty unless roles were stated or reported. Any supporting node may then
    /// be a voter, so a verdict counts all nodes.
    pub fn known_voters(&self) -> Vec<Name> {
        if self.known_roles.is_empty() { Vec::new() } else { self.voters() }
    }

    /// The nodes that `minority`, `majority` and `halves` count. Fewer than three voters, such as a single
    /// controller, have no minority, so then all count.
    pub fn selectable_voters(&self) -> Vec<Name> {
        let voters = self.among(self.selectable(), |it| it.votes);
        if voters.len() < 3 { self.selectable().to_vec() } else { voters }
    }

    /// The nodes that `follower` and `isolate: one` select from. Clients must be able to observe the node that
    /// is isolated, and one of at least two is not the leader.
    pub fn ordinary_nodes(&self) -> Vec<Name> {
        let nodes = self.selectable();
        let choices =
            [self.among(nodes, |it| it.data && it.clients), self.among(nodes, |it| it.data)];
        choices.into_iter().find(|it| it.len() > 1).unwrap_or_else(|| nodes.to_vec())
    }

    /// The nodes with data if the clients' nodes cannot stand for them in a verdict, because one of those is a
    /// front end, or there is only one. Otherwise empty.
    pub fn storage(&self) -> Vec<Name> {
        let (serving, data) = (self.serving(), self.data_nodes());
        let has_front_end = serving.iter().any(|node| !data.contains(node));
        if has_front_end || serving.len() == 1 && data.len() > 1 { data } else { Vec::new() }
    }

    /// The replica groups behind the front ends: those of `storage`, or else one of all nodes with data. Empty
    /// if a node with clients holds data.
    pub fn storage_groups(&self) -> Vec<Vec<Name>> {
        if self.serving().iter().any(|node| self.roles(node).data) {
            return Vec::new();
        }
        let stated = (0..self.names.len())
            .map(|number| self.matching(|it| it.storage_group == Some(number)));
        let mut groups = Vec::from_iter(stated.filter(|nodes| !nodes.is_empty()));
        if groups.is_empty() {
            groups.extend(Some(self.storage()).filter(|nodes| nodes.len() > 1));
        }
        groups
    }
}

fn or(nodes: Vec<Name>, otherwise: &[Name]) -> Vec<Name> {
    if nodes.is_empty() { otherwise.to_vec() } else { nodes }
}

impl Topology {
    /// With roles such as `n3=v n4=dc`, by their initials.
    pub fn stating(self, roles: &str) -> Topology {
        let entry = |word: &str| {
            let (node, has) = word.split_once('=').unwrap();
            (node.into(), Roles::new(has.contains('v'), has.contains('d'), has.contains('c')))
        };
        self.with_roles(roles.split_whitespace().map(entry).collect())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_role_decides_its_own_question() {
        // The voters, the clients, the final reads and the storage nodes.
        for (roles, expected) in [
            ("", "n1 n2 n3 | n1 n2 n3 | n1 n2 n3 | "),
            ("n3=v", "n1 n2 n3 | n1 n2 | n1 n2 | "),
            ("n3=dc", "n1 n2 | n1 n2 n3 | n1 n2 n3 | "),
            ("n3=d", "n1 n2 | n1 n2 | n1 n2 n3 | "),
            ("n1=dc n2=dc n3=dc", "n1 n2 n3 | n1 n2 n3 | n1 n2 n3 | "),
            ("n1=dc n2=dc n3=dc a=v b=v", "a b | n1 n2 n3 | n1 n2 n3 | "),
            ("n1=c", "n2 n3 | n1 n2 n3 | n2 n3 | n2 n3"),
            ("n2=vd n3=vd", "n1 n2 n3 | n1 | n1 n2 n3 | n1 n2 n3"),
            ("n1=c n2=c n3=c", "n1 n2 n3 | n1 n2 n3 | n1 n2 n3 | "),
            ("n1=c n2=c n3=c a=vd b=vd", "a b | n1 n2 n3 | n1 n2 n3 | a b"),
        ] {
            let it = Topology::of_services("db* db* db* a b").stating(roles);
            let found = [it.voters(), it.serving(), it.replicas(), it.storage()];
            assert_eq!(found.map(|nodes| nodes.join(" ")).join(" | "), expected, "{roles}");
        }
    }

    #[test]
    fn only_roles_that_are_not_the_default_are_described() {
        let describe =
            |roles| Topology::of_services("db* db* db* a").stating(roles).describe_roles();
        assert_eq!([describe("n1=vdc a="), describe("n1=dc n2=dc n3=dc")], [None, None]);
        assert_eq!(describe("n1=v n2=dc a=v").unwrap(), "n1, a: [votes]; n2: [data, clients]");
    }
}
