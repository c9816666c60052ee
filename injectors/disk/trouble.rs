//! Disk faults, and how many calls each one hit.

use std::io;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Condvar, Mutex, PoisonError, RwLock, RwLockReadGuard, RwLockWriteGuard};
use std::time::Duration;

use nix::errno::Errno;
use serde::{Deserialize, Serialize};

/// A disk fault that lasts from [`Disk::begin`](super::Disk::begin) to [`Disk::end`](super::Disk::end).
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Trouble {
    /// Calls that need more space fail with `ENOSPC`.
    Full,
    /// Syncs and reads that miss the page cache are delayed by this much, or until the fault ends.
    /// Buffered writes are not delayed.
    Slow(Duration),
    /// These calls fail with `EIO`.
    Errors(Call),
}

/// A class of file system calls.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Call {
    /// Reads that miss the page cache.
    Read,
    /// Writes, truncation and `fallocate`.
    Write,
    /// `fsync`, `fdatasync`, `msync`, and writes with `O_SYNC` or `O_DSYNC`.
    Fsync,
}

/// The faults that are in effect.
#[derive(Debug, Default)]
pub struct Troubles(RwLock<Vec<Arc<Active>>>);

#[derive(Debug)]
struct Active {
    trouble: Trouble,
    hits: AtomicU64,
    is_over: Mutex<bool>,
    ended: Condvar,
}

/// The slow-disk faults that one call has to wait for.
pub struct Delay(Vec<Arc<Active>>);

impl Delay {
    /// Waits for each fault's delay in turn, but not past the end of that fault.
    pub fn wait(self) {
        for active in self.0 {
            if let Trouble::Slow(delay) = active.trouble {
                let is_over = active.is_over.lock().unwrap_or_else(PoisonError::into_inner);
                drop(active.ended.wait_timeout_while(is_over, delay, |is_over| !*is_over));
            }
        }
    }
}

impl Troubles {
    pub fn add(&self, trouble: Trouble) {
        let (hits, is_over, ended) = Default::default();
        self.write().push(Arc::new(Active { trouble, hits, is_over, ended }));
    }

    /// Ends one such fault, releases the calls that wait for it, and returns how many calls it hit.
    pub fn remove(&self, trouble: Trouble) -> u64 {
        let mut troubles = self.write();
        let place = troubles.iter().position(|active| active.trouble == trouble);
        let Some(active) = place.map(|place| troubles.remove(place)) else { return 0 };
        *active.is_over.lock().unwrap_or_else(PoisonError::into_inner) = true;
        active.ended.notify_all();
        active.hits.load(Ordering::Relaxed)
    }

    pub fn is_full(&self) -> bool {
        self.read().iter().any(|active| active.trouble == Trouble::Full)
    }

    /// The delay of a read or sync that starts now, if the disk is slow.
    pub fn delay(&self) -> Option<Delay> {
        let slow = self.hit(|trouble| matches!(trouble, Trouble::Slow(_)));
        (!slow.is_empty()).then_some(Delay(slow))
    }

    /// # Errors
    /// `EIO` if such calls are to fail.
    pub fn check(&self, call: Call) -> io::Result<()> {
        let failures = self.hit(|trouble| trouble == Trouble::Errors(call));
        if failures.is_empty() { Ok(()) } else { Err(Errno::EIO.into()) }
    }

    /// Counts an `ENOSPC` that a program receives as a hit of a full disk.
    pub fn answered(&self, error: &io::Error) {
        if error.raw_os_error() == Some(Errno::ENOSPC as i32) {
            self.hit(|trouble| trouble == Trouble::Full);
        }
    }

    /// Counts a hit for each fault that applies, and returns those faults.
    fn hit(&self, applies: impl Fn(Trouble) -> bool) -> Vec<Arc<Active>> {
        let troubles = self.read();
        let hit: Vec<_> =
            troubles.iter().filter(|active| applies(active.trouble)).cloned().collect();
        for active in &hit {
            active.hits.fetch_add(1, Ordering::Relaxed);
        }
        hit
    }

    fn read(&self) -> RwLockReadGuard<'_, Vec<Arc<Active>>> {
        self.0.read().unwrap_or_else(PoisonError::into_inner)
    }

    fn write(&self) -> RwLockWriteGuard<'_, Vec<Arc<Active>>> {
        self.0.write().unwrap_or_else(PoisonError::into_inner)
    }
}
