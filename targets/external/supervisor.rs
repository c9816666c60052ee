//! Records what happens to the processes of a client under test, whose failures are findings.

use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Mutex, PoisonError};
use std::time::Instant;

use splitbrain_checkers::history::Name;

/// A supervised process has exited by itself.
#[derive(Debug, Clone)]
pub struct ProcessExit {
    /// The node whose calls it made.
    pub node: Name,
    /// When the exit was noticed.
    pub time: Instant,
    /// `exited (exit status: 1)`.
    pub status: String,
    /// Whether SIGKILL ended it.
    pub was_killed: bool,
    /// What it wrote to the file in `SPLITBRAIN_STACK_FILE`: its uncaught exception.
    pub exception: Option<String>,
    /// The last lines of its standard error.
    pub output: String,
}

/// Shared by all processes of one driver.
#[derive(Debug, Default)]
pub struct Supervisor {
    is_enabled: AtomicBool,
    exits: Mutex<Vec<ProcessExit>>,
    late_successes: AtomicUsize,
}

impl Supervisor {
    /// From now on, an exit is recorded and the next connection starts a new process. Until then, an exit breaks
    /// the driver.
    pub fn enable(&self) {
        self.is_enabled.store(true, Ordering::Relaxed);
    }

    /// In time order.
    pub fn exits(&self) -> Vec<ProcessExit> {
        self.exits.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// How many calls have succeeded after their timeout. The number grows while a process works off a backlog.
    pub fn late_successes(&self) -> usize {
        self.late_successes.load(Ordering::Relaxed)
    }

    pub(super) fn is_enabled(&self) -> bool {
        self.is_enabled.load(Ordering::Relaxed)
    }

    pub(super) fn add_exit(&self, exit: ProcessExit) {
        self.exits.lock().unwrap_or_else(PoisonError::into_inner).push(exit);
    }

    pub(super) fn add_late_success(&self) {
        self.late_successes.fetch_add(1, Ordering::Relaxed);
    }
}
