//! The operations that a backend offers on one node.

use std::io;
use std::sync::Arc;

use async_trait::async_trait;
use splitbrain_checkers::history::Name;
use tokio::time::Instant;

use super::Membership;
use crate::sandbox::{MemoryGroup, NodeClock, NodeDisk};

/// The nodes of a cluster, in order.
pub type Servers = Arc<[(Name, Arc<dyn Server>)]>;

/// Operations on one node: its server, its sidecars and all their child processes.
///
/// The methods with a default return an `Unsupported` error. The planner rejects the faults that need
/// them unless the backend declares the capability.
#[async_trait]
pub trait Server: Send + Sync {
    /// Pauses all processes, and returns once they are stopped.
    async fn freeze(&self) -> io::Result<()>;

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

    /// Never called. Kept for implementations that were written against earlier releases.
    #[doc(hidden)]
    async fn hurt(&self) -> io::Result<()> {
        Ok(())
    }

    /// Runs the recipe's recovery command. Called on the first node when all are down, before any restart.
    async fn recover(&self) -> io::Result<()> {
        Ok(())
    }

    /// Restarts the processes that have exited, on their existing data. If a supervisor does that, waits
    /// for the restart and returns its time.
    async fn start(&self) -> io::Result<Option<Instant>>;

    /// The recipe's membership commands.
    ///
    /// # Errors
    /// If the recipe has none.
    fn membership(&self) -> io::Result<Membership> {
        unsupported()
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

    /// Runs a shell command in the node's namespaces.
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
