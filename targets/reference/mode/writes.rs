//! Writes, those of each node in the order in which it took them, and the registers that come of them:
//! what the modes share whose clients bring along what they have seen.
//!
//! Nobody has a write without those that its node took before, so how many of each node somebody has
//! seen says which (a version vector). Every node sends its own writes to the others, again and again
//! until they have them. Of two writes of a register the one with the higher Lamport counter wins.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use serde::{Deserialize, Serialize};

use crate::reference::StartError;
use crate::reference::journal::Journal;
use crate::reference::objects::Seen;
use crate::reference::operation::Value;
use crate::reference::peers::MESSAGE_LIMIT;
use crate::reference::replica::Node;

/// The pause between two messages to a node.
const INTERVAL: Duration = Duration::from_millis(50);
/// How long a request waits for the writes that its client has seen at other nodes.
const CATCH_UP: Duration = Duration::from_millis(400);

#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Written {
    pub key: String,
    pub value: Value,
    /// Lamport's counter, then the node that took it.
    stamp: (u64, String),
    /// Which write of that node it is, from 1.
    number: u64,
    /// What has to be there before it.
    after: Seen,
}

/// What one node has.
pub struct Writes {
    pub node: Node,
    state: Mutex<State>,
}

struct State {
    journal: Journal<Written>,
    /// By the node that took them.
    writes: BTreeMap<String, Vec<Written>>,
    /// The write that counts, by key.
    registers: BTreeMap<String, Written>,
}

/// Adds what was seen elsewhere.
pub fn see(seen: &mut Seen, more: &Seen) {
    for (node, count) in more {
        let own = seen.entry(node.clone()).or_default();
        *own = (*own).max(*count);
    }
}

impl Written {
    /// What whoever reads it has seen with it.
    pub fn seen_with(&self) -> Seen {
        let mut seen = self.after.clone();
        see(&mut seen, &[(self.stamp.1.clone(), self.number)].into());
        seen
    }
}

impl Writes {
    /// What the node had before a restart.
    pub fn open(node: Node) -> Result<Writes, StartError> {
        let (journal, records) = node.open_journal()?;
        let mut state = State { journal, writes: BTreeMap::new(), registers: BTreeMap::new() };
        records.into_iter().for_each(|written| state.keep(written));
        Ok(Writes { node, state: Mutex::new(state) })
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().expect("no holder of the lock panics")
    }

    pub fn get(&self, key: &str) -> Option<Written> {
        self.state().registers.get(key).cloned()
    }

    /// How many writes of each node are here.
    pub fn seen(&self) -> Seen {
        let counts = |(node, writes): (&String, &Vec<Written>)| (node.clone(), writes.len() as u64);
        self.state().writes.iter().map(counts).collect()
    }

    /// Whether all of that is here.
    pub fn has(&self, seen: &Seen) -> bool {
        self.state().has(seen)
    }

    /// Whether all of that is here, or arrives soon.
    pub async fn catches_up(&self, seen: &Seen) -> bool {
        let caught_up = async {
            while !self.has(seen) {
                tokio::time::sleep(INTERVAL / 10).await;
            }
        };
        self.has(seen) || tokio::time::timeout(CATCH_UP, caught_up).await.is_ok()
    }

    /// Takes a client's write, which nobody gets before what is `after`.
    pub fn write(&self, key: &str, value: Value, after: Seen) -> Written {
        let mut state = self.state();
        let latest = state.registers.values().map(|written| written.stamp.0).max();
        let stamp = (latest.unwrap_or(0) + 1, self.node.name.clone());
        let number = state.count(&self.node.name) + 1;
        let written = Written { key: key.to_owned(), value, stamp, number, after };
        state.take(written.clone());
        written
    }

    /// Takes those that can be taken by now. Who sent the others sends them again.
    pub fn take(&self, mut writes: Vec<Written>) {
        let mut state = self.state();
        let mut before = usize::MAX;
        while writes.len() < before {
            before = writes.len();
            writes.retain(|written| !state.take(written.clone()));
        }
    }

    /// What is here and not among what was seen.
    pub fn beyond(&self, seen: &Seen) -> Vec<Written> {
        let state = self.state();
        let news = |(node, writes): (&String, &Vec<Written>)| {
            let count = seen.get(node).copied().unwrap_or(0) as usize;
            writes.get(count..).unwrap_or_default().to_vec()
        };
        state.writes.iter().flat_map(news).collect()
    }

    /// Sends this node's own writes to all others. `message` wraps them for the mode; the answer is how
    /// many of each node are there.
    pub fn send<M: Serialize + Send + Sync + 'static>(
        self: &Arc<Self>,
        message: fn(Vec<Written>) -> M,
    ) {
        for peer in self.node.peers.others() {
            let (writes, peer) = (self.clone(), peer.clone());
            self.node.tasks.spawn(async move {
                let mut seen: Option<Seen> = None;
                loop {
                    tokio::time::sleep(INTERVAL).await;
                    let mut news = writes.beyond(seen.as_ref().unwrap_or(&Seen::new()));
                    news.retain(|written| written.stamp.1 == writes.node.name);
                    if seen.is_some() && news.is_empty() {
                        continue;
                    }
                    let sent = writes.node.peers.call(&peer, &message(news), MESSAGE_LIMIT).await;
                    seen = sent.ok().or(seen);
                }
            });
        }
    }
}

impl State {
    fn count(&self, node: &str) -> u64 {
        self.writes.get(node).map_or(0, |writes| writes.len() as u64)
    }

    fn has(&self, seen: &Seen) -> bool {
        seen.iter().all(|(node, count)| self.count(node) >= *count)
    }

    /// Whether the write is here now: that takes those of its node before it, and what it comes after.
    fn take(&mut self, written: Written) -> bool {
        let count = self.count(&written.stamp.1);
        if written.number <= count {
            return true;
        }
        let is_next = written.number == count + 1 && self.has(&written.after);
        if is_next {
            self.journal.append(&written);
            self.keep(written);
        }
        is_next
    }

    fn keep(&mut self, written: Written) {
        let held = self.registers.get(&written.key);
        if held.is_none_or(|held| held.stamp < written.stamp) {
            self.registers.insert(written.key.clone(), written.clone());
        }
        self.writes.entry(written.stamp.1.clone()).or_default().push(written);
    }
}
