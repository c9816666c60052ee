//! The roles by which a fault selects nodes, and their two spellings. Pure.
//!
//! In a partition that also names `follower`, `followers` means the remaining ones. In a sharded cluster
//! without replicas, `follower` is another primary. Faults with the same `from` share one leader lookup.

use splitbrain_checkers::history::Name;

use super::{Choice, FaultSpec};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Role {
    Leader,
    /// One follower.
    Follower,
    /// All followers.
    Followers,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Spelling {
    /// That of plans, records and JSON output.
    Stored,
    /// That of the manual and of all text for people.
    Display,
}

impl Role {
    pub const ALL: [Role; 3] = [Role::Leader, Role::Follower, Role::Followers];

    pub fn word(self, spelling: Spelling) -> &'static str {
        let (stored, display) = match self {
            Role::Leader => ("primary", "leader"),
            Role::Follower => ("replica", "follower"),
            Role::Followers => ("replicas", "followers"),
        };
        if spelling == Spelling::Stored { stored } else { display }
    }

    pub fn parse(word: &str, spelling: Spelling) -> Option<Role> {
        Role::ALL.into_iter().find(|role| role.word(spelling) == word)
    }

    /// The role that a word in a plan's list of nodes stands for. A node of that name takes precedence.
    pub fn in_plan(word: &str, cluster: &[Name]) -> Option<Role> {
        Role::parse(word, Spelling::Stored).filter(|_| !cluster.iter().any(|node| **node == *word))
    }

    /// What follows a node in the name of a fault: ` (leader)`.
    pub fn suffix(self, spelling: Spelling) -> String {
        format!(" ({})", self.word(spelling))
    }
}

/// See [`Role::in_plan`].
pub fn is_role(word: &str, cluster: &[Name]) -> bool {
    Role::in_plan(word, cluster).is_some()
}

impl Choice {
    pub(crate) fn role(&self) -> Option<Role> {
        Role::parse(self.word(), Spelling::Stored)
    }

    /// Its [word](Self::word) in either spelling.
    pub fn keyword(&self, spelling: Spelling) -> &'static str {
        self.role().map_or(self.word(), |role| role.word(spelling))
    }
}

impl Spelling {
    /// A word of a plan's list of nodes in this spelling.
    pub fn node(self, word: &str, cluster: &[Name]) -> Name {
        Role::in_plan(word, cluster).map_or(word, |role| role.word(self)).into()
    }
}

impl FaultSpec {
    /// Its name for people: `pause followers for 3s`.
    pub fn display_name(&self, cluster: &[Name]) -> String {
        self.map_names(|word| vec![Spelling::Display.node(word, cluster)]).to_string()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_node_that_is_named_like_a_role_keeps_its_name() {
        let nodes = Choice::Nodes(vec!["primary".into(), "replica".into()]);
        let kill = FaultSpec::on_nodes("kill", nodes);
        assert_eq!(kill.display_name(&["n1".into()]), "kill leader follower");
        assert_eq!(kill.display_name(&["primary".into()]), "kill primary follower");
    }
}
