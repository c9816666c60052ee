//! Clients that move between nodes.
//!
//! What moves is the session: the process number and the driver's session token. Connections, and the
//! schedule of operations, stay with their node. Every node therefore keeps its load, and an operation is
//! recorded at the node that it was sent to. A node without a waiting session starts a new one.
//!
//! MongoDB with `session=causal`, the reference store and external drivers have tokens. A transaction, a
//! held lock and a watcher stay with one node. An indeterminate operation ends the session.

use std::collections::{BTreeMap, VecDeque};
use std::mem::replace;
use std::sync::{Mutex, MutexGuard, PoisonError};

use splitbrain_spec::Routing;
use splitbrain_targets::driver::{Node, SessionToken};

use super::beside::Beside;
use super::process::LogicalProcess;

/// The most sessions that wait at one node. The last in line ends.
const WAITING: usize = 16;

pub(super) struct ClientSession {
    number: u64,
    token: Option<SessionToken>,
    has_succeeded: bool,
}

/// The sessions without an operation in flight, by the index of their next node.
#[derive(Default)]
pub struct WaitingSessions(Mutex<BTreeMap<usize, VecDeque<ClientSession>>>);

impl WaitingSessions {
    /// The latest arrival, which is the most likely to be ahead of the node.
    fn take(&self, node: &Node) -> Option<ClientSession> {
        self.lock().get_mut(&node.index)?.pop_back()
    }

    /// A session that stays at its node goes last, or it would keep those that arrive from their turn.
    fn put(&self, node: &Node, session: ClientSession, stays: bool) {
        let mut nodes = self.lock();
        let waiting = nodes.entry(node.index).or_default();
        if waiting.len() == WAITING {
            waiting.pop_front();
        }
        match stays {
            true => waiting.push_front(session),
            false => waiting.push_back(session),
        }
    }

    fn lock(&self) -> MutexGuard<'_, BTreeMap<usize, VecDeque<ClientSession>>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl LogicalProcess {
    /// Continues another session on the same connection, and returns the current one.
    fn swap_session(&mut self, other: ClientSession) -> ClientSession {
        let of_client = self.client.as_mut().and_then(|client| client.take_session());
        ClientSession {
            number: replace(&mut self.number, other.number),
            token: replace(&mut self.token, other.token).or(of_client),
            has_succeeded: replace(&mut self.has_succeeded, other.has_succeeded),
        }
    }
}

impl Beside {
    /// Gives the process a session that waits at this node. Returns its own, which only final reads use.
    /// `None` if clients are sticky.
    pub(super) fn arrive(&self, process: &mut LogicalProcess) -> Option<ClientSession> {
        self.shared.workload.load.routing.moves().then(|| {
            let session = self.shared.sessions.take(&self.node).unwrap_or_else(|| ClientSession {
                number: self.shared.new_process_number(),
                token: None,
                has_succeeded: false,
            });
            process.swap_session(session)
        })
    }

    /// Sends the process's session to its next node, and restores its `own`.
    pub(super) fn depart(
        &self,
        process: &mut LogicalProcess,
        own: ClientSession,
        has_failed: bool,
    ) {
        let (session, shared) = (process.swap_session(own), &self.shared);
        let serves = |node: &&Node| shared.duties_of(node).runs_workload;
        let nodes = Vec::from_iter(shared.cluster.nodes.iter().filter(serves));
        let next = match self.shared.workload.load.routing {
            Routing::PerRequest => nodes[rand::random_range(0..nodes.len())],
            // A session without a success can show nothing, and would displace those that can.
            Routing::Failover if has_failed && session.has_succeeded => {
                nodes[nodes.partition_point(|it| it.index <= self.node.index) % nodes.len()]
            }
            Routing::Failover | Routing::Sticky => &self.node,
        };
        self.shared.sessions.put(next, session, next.index == self.node.index);
    }
}
