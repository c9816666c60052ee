//! The order in which the clients of one node try other nodes as the leader.
//!
//! The clients share it, because a client is dropped after a timeout, which is how a dead leader shows.

use std::collections::HashMap;
use std::sync::Mutex;
use std::time::Instant;

use splitbrain_checkers::history::Name;

use super::pool::locked;

/// One error does not rank a leader below a dead node, and a node that was dead gets its turn again.
const FAILURES_MAX: u8 = 3;

/// The result of the latest operations that were forwarded to a node. The least is tried first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Rank {
    Leader,
    /// It rejected the operation, or has not been tried.
    Follower,
    Failing {
        failures: u8,
        latest: Instant,
    },
}

#[derive(Debug, Default)]
pub struct Candidates(Mutex<HashMap<Name, Rank>>);

impl Candidates {
    pub fn rank(&self, node: &Name) -> Rank {
        locked(&self.0).get(node).copied().unwrap_or(Rank::Follower)
    }

    pub fn attempt(&self, node: &Name) -> Attempt<'_> {
        Attempt { candidates: self, node: node.clone(), rank: None }
    }
}

/// An operation at one node. It counts as a failure if it is dropped unfinished, as by a timeout.
pub struct Attempt<'a> {
    candidates: &'a Candidates,
    node: Name,
    rank: Option<Rank>,
}

impl Attempt<'_> {
    /// `None` is a failure.
    pub fn finish(mut self, rank: Option<Rank>) {
        self.rank = rank;
    }
}

impl Drop for Attempt<'_> {
    fn drop(&mut self) {
        let mut ranks = locked(&self.candidates.0);
        let failures = match ranks.get(&self.node) {
            Some(Rank::Failing { failures, .. }) => FAILURES_MAX.min(failures + 1),
            _ => 1,
        };
        let rank = self.rank.unwrap_or(Rank::Failing { failures, latest: Instant::now() });
        if rank == Rank::Leader {
            ranks.retain(|_, other| *other != Rank::Leader);
        }
        ranks.insert(self.node.clone(), rank);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_dead_node_is_tried_again_only_when_the_leader_keeps_failing() {
        let (candidates, [dead, leader]) = (Candidates::default(), ["n1", "n2"].map(Name::from));
        (0..300).for_each(|_| drop(candidates.attempt(&dead)));
        candidates.attempt(&leader).finish(Some(Rank::Leader));
        for _ in 0..FAILURES_MAX {
            assert!(candidates.rank(&leader) < candidates.rank(&dead));
            candidates.attempt(&leader).finish(None);
        }
        assert!(candidates.rank(&dead) < candidates.rank(&leader));
    }
}
