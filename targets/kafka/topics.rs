//! Rate-limits the creation of topics.
//!
//! A broker forwards CreateTopics requests to the controller one at a time, also after the client has given up.
//! If every waiting operation sent one, the backlog would starve the run and recreate topics after the sweep.

use std::collections::HashMap;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use splitbrain_checkers::history::Name;

/// The pause before the clients of another node try to create a topic, as the first may be partitioned.
const OTHER_NODE_AFTER: Duration = Duration::from_secs(1);
/// The pause before the clients of the same node try again.
const SAME_NODE_AFTER: Duration = Duration::from_secs(3);
/// The extra pause once the controller has confirmed a topic. Brokers learn about it with a delay.
const CONFIRMED_FOR: Duration = Duration::from_secs(10);

/// By topic and node, when a client last tried to create it.
type Attempts = HashMap<Name, HashMap<Name, Instant>>;

#[derive(Debug, Default)]
pub struct Topics(Mutex<Attempts>);

impl Topics {
    /// Whether any client has tried to create the topic.
    pub fn was_requested(&self, topic: &Name) -> bool {
        self.lock().contains_key(topic)
    }

    /// Whether a client of this node may try to create the topic now. If so, the attempt is recorded.
    pub fn claim(&self, topic: &Name, node: &Name, now: Instant) -> bool {
        let mut topics = self.lock();
        let attempts = topics.entry(topic.clone()).or_default();
        let is_due = attempts.iter().all(|(by, at)| {
            now >= *at + if by == node { SAME_NODE_AFTER } else { OTHER_NODE_AFTER }
        });
        if is_due {
            attempts.insert(node.clone(), now);
        }
        is_due
    }

    /// Records that the controller has the topic.
    pub fn confirm(&self, topic: &Name, node: &Name, now: Instant) {
        self.lock().entry(topic.clone()).or_default().insert(node.clone(), now + CONFIRMED_FOR);
    }

    fn lock(&self) -> MutexGuard<'_, Attempts> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nodes_take_turns_to_create_a_topic() {
        let (topics, start) = (Topics::default(), Instant::now());
        let claim = |topic: &str, node: &str, ms: u64| {
            topics.claim(&topic.into(), &node.into(), start + Duration::from_millis(ms))
        };
        assert!(!topics.was_requested(&"a".into()));
        assert!(claim("a", "n1", 0) && claim("b", "n1", 0));
        assert!(topics.was_requested(&"a".into()));
        assert!(!claim("a", "n1", 10) && !claim("a", "n2", 10));
        assert!(!claim("a", "n1", 1000) && claim("a", "n2", 1000));
        assert!(claim("a", "n1", 3000));
        topics.confirm(&"b".into(), &"n1".into(), start);
        assert!(!claim("b", "n2", 5000) && claim("b", "n2", 11_000));
    }
}
