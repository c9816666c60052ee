//! Which side of a partition has the majority. Only voters count.

use splitbrain_checkers::history::Name;
use splitbrain_checkers::partition::Partition;

use super::ClusterHistory;

/// Whether more than half of the voters are among the nodes.
pub fn has_majority(voters: &[Name], nodes: &[Name]) -> bool {
    2 * voters.iter().filter(|it| nodes.contains(it)).count() > voters.len()
}

/// `None` if no side has more than half of the voters.
pub fn majority_side<'p>(voters: &[Name], partition: &'p Partition) -> Option<&'p [Name]> {
    partition.components.iter().map(Vec::as_slice).find(|side| has_majority(voters, side))
}

impl ClusterHistory {
    pub(crate) fn has_majority(&self, nodes: &[Name]) -> bool {
        has_majority(&self.voters, nodes)
    }

    /// Whether so many nodes are fewer than half of the voters.
    pub(crate) fn is_minority(&self, nodes: usize) -> bool {
        2 * nodes < self.voters.len()
    }

    /// Whether the other voters are a majority without these nodes.
    pub(crate) fn is_outvoted(&self, nodes: &[Name]) -> bool {
        self.is_minority(self.voters.iter().filter(|it| nodes.contains(it)).count())
    }
}
