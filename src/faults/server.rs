//! The operations that a backend offers on one node.

use std::io;
use std::sync::Arc;

use async_trait::async_trait;
use splitbrain_checkers::history::Name;
use splitbrain_sandbox::{MemoryGroup, NodeClock, NodeDisk};
use tokio::time::Instant;

use super::{Membership, Reconfiguration, SERVER};

/// The supervisor of an attached server has not brought it back.
#[derive(Debug, thiserror::Error)]
#[error("{message}")]
pub struct StillDown {
    pub node: Name,
    pub message: String,
}

/// The nodes of a cluster, in order.
pub type Servers = Arc<[(Name, Arc<dyn Server>)]>;

/// What faults have done to a node's processes. Two readings show what happened between them.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Disruptions {
    /// Whether a fault has a process paused or down now.
    pub is_held: bool,
    /// The kills and stops so far.
    pub shutdowns: u64,
    pub pauses: u64,
}

/// Operations on one node: its server, its sidecars and all their child processes.
///
/// The methods with a default return an `Unsupported` error. The planner rejects the faults that need
/// them unless the backend declares the capability.
#[async_trait]
pub trait Server: Send + Sync {
    /// Pauses all processes, and returns once they are stopped.
    async fn freeze(&self) -> io::Result<()>;

    /// Pauses all processes for a [`kill`](Server::kill). No other fault resumes them meanwhile.
    async fn halt(&self) -> io::Result<()> {
        self.freeze().await
    }

    /// Cuts or restores the power of the node's network. Without power it neither closes nor refuses
    /// connections. Cut it between [`halt`](Server::halt) and [`kill`](Server::kill).
    async fn set_powered(&self, _is_powered: bool) -> io::Result<()> {
        Ok(())
    }

    /// Resumes all processes.
    async fn thaw(&self) -> io::Result<()>;

    /// Kills all processes at once. None is restarted before [`start`].
    ///
    /// [`start`]: Server::start
    async fn kill(&self) -> io::Result<()>;

    /// Sends SIGTERM to all processes and kills those that take too long. None is restarted before
    /// [`start`]. Returns whether all exited on SIGTERM.
    ///
    /// [`start`]: Server::start
    async fn stop(&self) -> io::Result<bool>;

    /// Deletes the node's Kubernetes pod, and returns once it is gone. [`start`](Server::start) then waits for
    /// its replacement.
    async fn delete_pod(&self) -> io::Result<()> {
        unsupported()
    }

    /// Runs the recipe's recovery command. Called on the first node when all are down, before any restart.
    async fn recover(&self) -> io::Result<()> {
        Ok(())
    }

    /// Restarts the processes that have exited, on their existing data. Returns the time of the restart if
    /// something else has done it.
    async fn start(&self) -> io::Result<Option<Instant>>;

    /// The processes that can be [selected](Server::select).
    fn process_names(&self) -> Vec<String> {
        vec![SERVER.into()]
    }

    /// Some of its processes, to be paused, killed, stopped and restarted without the others.
    fn select(&self, _names: &[String]) -> io::Result<Arc<dyn Server>> {
        unsupported()
    }

    fn disruptions(&self) -> Disruptions {
        Disruptions::default()
    }

    /// Resets the data directory to the recipe's files, and returns how many other files it deleted. The
    /// node must be down.
    async fn wipe(&self) -> io::Result<usize> {
        unsupported()
    }

    /// Changes the node's settings for its next start, and returns whether they differ from before. The
    /// node must be down.
    async fn reconfigure(&self, _change: &Reconfiguration) -> io::Result<bool> {
        unsupported()
    }

    /// The recipe's membership commands.
    ///
    /// # Errors
    /// If the recipe has none.
    fn membership(&self) -> io::Result<Membership> {
        unsupported()
    }

    /// Call before the node is removed from the cluster.
    ///
    /// # Errors
    /// If it was removed already and has not [rejoined](Server::join).
    fn leave(&self) -> io::Result<()> {
        Ok(())
    }

    /// Kills the remaining processes, starts the node as a new member, and waits until it is ready.
    async fn join(&self) -> io::Result<()> {
        unsupported()
    }

    /// Makes the name of one node resolve to the address of another, or to nothing, and verifies that
    /// with a lookup.
    async fn answer_name(&self, _of: &Name, _answer: Option<&Name>) -> io::Result<()> {
        unsupported()
    }

    /// Pins all threads to these CPUs.
    fn keep_on(&self, _processors: &[usize]) -> io::Result<()> {
        unsupported()
    }

    /// Reverts [`keep_on`](Server::keep_on). `processors` are all CPUs.
    fn unpin(&self, processors: &[usize]) -> io::Result<()> {
        self.keep_on(processors)
    }

    /// Runs a shell command in the node's namespaces. The error is [`NotFound`](io::ErrorKind::NotFound)
    /// if the shell could not run the program.
    async fn run(&self, _command: &str) -> io::Result<()> {
        unsupported()
    }

    /// The node's simulated disk.
    ///
    /// # Errors
    /// If no planned fault needs one.
    fn disk(&self) -> io::Result<&NodeDisk> {
        unsupported()
    }

    /// The node's memory cgroup.
    ///
    /// # Errors
    /// If no planned fault needs one.
    fn memory(&self) -> io::Result<Arc<MemoryGroup>> {
        unsupported()
    }

    /// The node's wall clock. Starts a probe process on the node.
    ///
    /// # Errors
    /// If no planned fault needs one.
    fn clock(&self) -> io::Result<NodeClock> {
        unsupported()
    }
}

fn unsupported<T>() -> io::Result<T> {
    let message = "this fault is not supported on an existing cluster";
    Err(io::Error::new(io::ErrorKind::Unsupported, message))
}
