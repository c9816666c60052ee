//! A simulated disk for fault injection: power cuts that discard unsynced data, slow I/O, a full disk,
//! I/O errors, bit flips, truncated files, and breakpoints that stop a program at an exact file system call.
//!
//! ```no_run
//! # use std::path::Path;
//! use splitbrain_injectors::disk::{Disk, Survivors};
//! # fn main() -> std::io::Result<()> {
//! let disk = Disk::mount(Path::new("data"), Path::new("behind"))?;
//! std::fs::write("data/new", "not synced")?;
//! disk.power_off();
//! let lost = disk.power_on(Survivors::default())?;
//! assert_eq!(lost.files, 1);
//! assert!(!std::fs::exists("data/new")?);
//! # Ok(()) }
//! ```
//!
//! The disk is a FUSE file system backed by tmpfs. It requires Linux, /dev/fuse, and user and mount
//! namespaces in which the caller may mount. The process that serves a disk should not use it: if it is
//! killed during a request, it waits for itself forever. It holds one file descriptor for every inode
//! that the kernel has cached, so raise `RLIMIT_NOFILE`.
//!
//! # Durability model
//!
//! A power cut leaves a state that ext4 or XFS can leave with default options. The section "Durability model" of
//! docs/faults.md defines them. Unsynced data is in memory twice, once in the backing files and once in the model.
//!
//! [`Disk::start_record`] keeps every change, so that [`Disk::enter_crash_state`] can later give the disk the state of a
//! power cut at any instant.
//!
//! # Limits
//!
//! - `sync` and `syncfs` never reach this file system. [Trace](crate::writes) them, and call [`Disk::flush`].
//! - There is no background writeback and no periodic commit.
//! - Permissions, owners and timestamps are not rolled back by a power cut.
//! - Extended attributes, `O_TMPFILE` and `RENAME_EXCHANGE` are not supported.
//! - After a truncation, the first close that follows a write flushes the file. On ext4 only the first close does.

mod base;
mod breakpoint;
mod contents;
mod crash_states;
mod entry;
mod flip;
mod gate;
mod inodes;
mod lapses;
mod loss;
mod memory;
mod model;
mod mounted;
mod pattern;
mod record;
mod reply;
mod store;
mod trouble;
mod truncate;
mod undo;
mod writers;

use std::collections::BTreeMap;
use std::fs::File;
use std::io;
use std::panic::resume_unwind;
use std::path::Path;
use std::sync::atomic::Ordering;
use std::sync::{Arc, Mutex, PoisonError};
use std::thread;
use std::time::Duration;

use fuser::{BackgroundSession, Config, MountOption, Notifier, SessionACL};
use nix::time::{ClockId, clock_gettime};

use crate::ask_for_short_slices;

use entry::path_of;
use inodes::Shared;
use memory::Memory;
use model::Change;
use mounted::Mounted;
use record::Record;
use store::Store;

pub use base::{Base, BaseFile};
pub use breakpoint::{ArmedBreakpoint, At, Breakpoint, FileCall};
pub use crash_states::Recording;
pub use flip::Flip;
pub use gate::CallCounts;
pub use lapses::{CallSet, FailedCall};
pub use loss::{
    Damage, FileSystem, Lost, LostFile, Renamed, Survival, Survivors, Undone, UndoneChange,
};
pub use record::{Crash, RECORD_LIMIT, RecordedCall};
pub use store::RESTART_COPY;
pub use trouble::{Call, Trouble};
pub use truncate::Truncation;

/// Threads that serve FUSE requests.
const THREADS: usize = 2;

/// A mounted disk. Dropping it unmounts it.
pub struct Disk {
    /// One for each mount.
    sessions: Mutex<Vec<BackgroundSession>>,
    config: Config,
    shared: Arc<Shared>,
    /// When the power was last cut.
    cut: Mutex<Duration>,
    /// Those that have ended, by number.
    records: Mutex<BTreeMap<usize, Record>>,
    // Dropped last: the files are in it.
    memory: Memory,
}

/// Checks that this user may mount a disk.
///
/// # Errors
/// If /dev/fuse cannot be opened.
pub fn is_allowed() -> io::Result<()> {
    File::options().read(true).write(true).open("/dev/fuse").map(drop)
}

impl Disk {
    /// Mounts an empty disk at `folder`. `behind` is an otherwise unused directory for its backing files.
    ///
    /// # Errors
    /// If /dev/fuse cannot be opened, or mounts are not allowed here.
    pub fn mount(folder: &Path, behind: &Path) -> io::Result<Disk> {
        Disk::mount_monitored(folder, behind, |_| {})
    }

    /// Like [`Disk::mount`], but calls `on_failure` when the disk itself runs out of file descriptors.
    /// That happens before the program receives the error, which is not the program's fault.
    ///
    /// # Errors
    /// As for [`Disk::mount`].
    pub fn mount_monitored(
        folder: &Path,
        behind: &Path,
        on_failure: impl Fn(&io::Error) + Send + Sync + 'static,
    ) -> io::Result<Disk> {
        Disk::mount_over(None, folder, behind, on_failure)
    }

    /// Like [`Disk::mount_monitored`], but the disk starts with the files of `base`, if there is one. It
    /// copies a file only when that is changed. Until then, no fault delays, fails or corrupts its reads.
    ///
    /// # Errors
    /// As for [`Disk::mount`], or if the root of the base cannot be read.
    pub fn mount_over(
        base: Option<Box<dyn Base>>,
        folder: &Path,
        behind: &Path,
        on_failure: impl Fn(&io::Error) + Send + Sync + 'static,
    ) -> io::Result<Disk> {
        is_allowed()?;
        let set_id = if base.is_some() { MountOption::Suid } else { MountOption::NoSuid };
        let memory = Memory::mount(behind)?;
        let shared = Arc::new(Shared::new(Store::new(behind)?, base, Box::new(on_failure))?);
        let mut config = Config::default();
        config.acl = SessionACL::All;
        config.n_threads = Some(THREADS);
        config.clone_fd = true;
        config.mount_options = vec![
            MountOption::FSName("splitbrain".into()),
            MountOption::DefaultPermissions,
            MountOption::NoAtime,
            set_id,
        ];
        let (sessions, cut, records) = Default::default();
        let disk = Disk { sessions, config, shared, cut, records, memory };
        disk.add_mount(folder)?;
        Ok(disk)
    }

    /// Also mounts it at `folder`, with another device number. All mounts share the journal, the faults
    /// and the breakpoints, but the kernel caches each separately: use every file through only one of them.
    ///
    /// # Errors
    /// As for [`Disk::mount`].
    pub fn add_mount(&self, folder: &Path) -> io::Result<()> {
        // Every call of the program waits for a FUSE thread to wake up, which takes milliseconds on a busy host.
        // Those threads inherit the short slices of the thread that mounts.
        let mount = || {
            ask_for_short_slices();
            fuser::spawn_mount(Mounted::new(&self.shared), folder, &self.config)
        };
        let session = thread::scope(|scope| scope.spawn(mount).join());
        let session = session.unwrap_or_else(|panic| resume_unwind(panic))?;
        self.sessions.lock().unwrap_or_else(PoisonError::into_inner).push(session);
        Ok(())
    }

    fn notifiers(&self) -> Vec<Notifier> {
        let sessions = self.sessions.lock().unwrap_or_else(PoisonError::into_inner);
        sessions.iter().map(BackgroundSession::notifier).collect()
    }

    /// Makes everything on the disk durable.
    pub fn sync(&self) {
        self.shared.store.record(Change::SyncAll);
        self.shared.lapses().restart();
        self.shared.was_written.store(false, Ordering::Relaxed);
    }

    /// What a program's `sync` or `syncfs` does. Returns false if the power is off.
    pub fn flush(&self) -> bool {
        let is_on = !self.shared.is_off.load(Ordering::SeqCst);
        if is_on {
            self.shared.store.record(Change::SyncAll);
            self.shared.lapses().sync_all();
        }
        is_on
    }

    /// See [`Damage::was_written`].
    pub fn was_written(&self) -> bool {
        self.shared.was_written.load(Ordering::Relaxed)
    }

    /// Ignores all further writes and fails all syncs, including those in progress. A real power cut
    /// stops every program at once, so pause the programs first and kill them while the power is off.
    pub fn power_off(&self) {
        self.shared.is_off.store(true, Ordering::SeqCst);
        *self.cut.lock().unwrap_or_else(PoisonError::into_inner) = now();
    }

    /// Discards what was unsynced at the power cut, except for `survivors`. No file may be open for
    /// writing.
    ///
    /// # Errors
    /// If a backing file cannot be written.
    pub fn power_on(&self, survivors: Survivors) -> io::Result<Lost> {
        Ok(self.power_on_with_damage(survivors)?.lost)
    }

    /// Like [`Disk::power_on`], but also names the files that lost data. Both leave a [`RESTART_COPY`].
    ///
    /// # Errors
    /// If a backing file cannot be written.
    pub fn power_on_with_damage(&self, survivors: Survivors) -> io::Result<Damage> {
        if self.shared.troubles.is_full() {
            self.memory.empty()?;
        }
        // The kernel still holds dirty mapped pages, which this flushes.
        self.forget_contents();
        let (mut damage, entries) = self.shared.store.take_back(survivors.into())?;
        // A disk with a base has only the changed files, on which no server can start.
        if !self.shared.has_base() {
            self.shared.store.copy_for_restart();
        }
        let cut = *self.cut.lock().unwrap_or_else(PoisonError::into_inner);
        self.shared.lapses().power_cut(&mut damage, cut);
        self.shared.is_off.store(false, Ordering::SeqCst);
        self.forget_contents();
        for notifier in self.notifiers() {
            for entry in &entries {
                // An error means that the kernel has not heard of it.
                let _ = notifier.inval_entry(self.shared.number(&entry.folder)?, &entry.name);
            }
        }
        self.apply_room()?;
        Ok(Damage { was_written: self.was_written(), ..damage })
    }

    /// A power cut of some of the programs that share the disk, while the others keep using it. `writers` are
    /// the inode numbers of their network namespaces, as of `/proc/PID/ns/net`. Kill the programs first.
    ///
    /// Commits the journal, and discards the unsynced data of the files that they wrote, except for
    /// `survivors`. Returns `None` and discards nothing if another program also has unsynced data in one of
    /// those files, or has it open for writing.
    ///
    /// # Errors
    /// If a backing file cannot be written.
    pub fn discard_writes_of(
        &self,
        writers: &[u64],
        survivors: Survivors,
    ) -> io::Result<Option<Damage>> {
        // Flushes dirty mapped pages.
        self.forget_contents();
        let discarded =
            self.shared.store.take_back_from(writers, &self.shared.writers, survivors)?;
        self.forget_contents();
        Ok(discarded.map(|it| Damage { was_written: self.was_written(), ..it }))
    }

    /// Starts a fault that lasts until [`Disk::end`].
    ///
    /// # Errors
    /// If the disk cannot be made full.
    pub fn begin(&self, trouble: Trouble) -> io::Result<()> {
        self.shared.troubles.add(trouble);
        // Otherwise reads would be served from the page cache.
        self.forget_contents();
        self.apply_room()
    }

    /// Ends a fault, releases the calls that it delays, and returns how many calls it hit.
    ///
    /// # Errors
    /// If the disk cannot be resized.
    pub fn end(&self, trouble: Trouble) -> io::Result<u64> {
        let met = self.shared.troubles.remove(trouble);
        self.apply_room()?;
        Ok(met)
    }

    /// Permanently flips `bits` bits in the files that match `pattern`. A pattern matches file names
    /// (`*.wal`), or paths relative to the mount point if it contains a slash. Holes are skipped.
    ///
    /// # Errors
    /// If no matching file contains data.
    pub fn flip(&self, pattern: &str, bits: u32, seed: u64) -> io::Result<Vec<Flip>> {
        self.shared.store.end_record_early();
        let flips = flip::flip(&path_of(&self.shared.store.root), pattern, bits, seed)?;
        self.forget_contents();
        Ok(flips)
    }

    /// Permanently removes the last `bytes` bytes of data from the newest file that matches `pattern`, as
    /// for [`Disk::flip`], and contains data. Without `bytes`, `seed` draws up to half of its data. Holes
    /// and zeros at the end of the file are removed too, but do not count. `None` if there is no such file.
    ///
    /// # Errors
    /// If a backing file cannot be read or changed.
    pub fn truncate(
        &self,
        pattern: &str,
        bytes: Option<u64>,
        seed: u64,
    ) -> io::Result<Option<Truncation>> {
        let truncation = truncate::truncate(&self.shared.store, pattern, bytes, seed)?;
        self.forget_contents();
        // A full disk does not gain the space.
        self.apply_room()?;
        Ok(truncation)
    }

    /// Arms a breakpoint. When it is hit, `on_hit` gets the matching path, relative to the mount point,
    /// and must not use the disk. That call and all later changes are then held until the breakpoint is
    /// dropped or [fails them](ArmedBreakpoint::fail_calls). Reads, timestamps and the writeback of mapped
    /// memory are not held.
    ///
    /// A held write can lock a page, so [`Disk::power_on`], [`Disk::begin`] and [`Disk::flip`] may block
    /// until its release.
    pub fn arm(
        &self,
        breakpoint: Breakpoint,
        on_hit: impl FnOnce(&Path) + Send + 'static,
    ) -> ArmedBreakpoint {
        let shared = Arc::clone(&self.shared);
        let on_hit = move |path: &Path| {
            shared.was_written.store(true, Ordering::Relaxed);
            on_hit(path);
        };
        let id = self.shared.gate.arm(breakpoint, Box::new(on_hit));
        ArmedBreakpoint { shared: Arc::clone(&self.shared), id }
    }

    /// The calls since the mount or the last use of this method. Numbers, hex IDs and random suffixes in
    /// their paths are replaced by `*`, and a rename counts under its new path. Only the first 100
    /// patterns of each kind of call are counted.
    pub fn take_call_counts(&self) -> CallCounts {
        self.shared.gate.take_counts()
    }

    /// The first writes and syncs that failed or were short since the last use of this method.
    pub fn take_failed_calls(&self) -> Vec<FailedCall> {
        self.shared.lapses().take_failed()
    }

    /// The writes to files that never had a sync, lost data in a power cut and were opened afterwards, and the
    /// renames that no sync of their directory ever followed. Renames before the last [`Disk::sync`] do not count.
    pub fn never_synced(&self) -> CallSet {
        self.shared.lapses().never_synced()
    }

    /// While set, calls are not counted and hit no breakpoint.
    pub fn ignore_calls(&self, is_ignoring: bool) {
        self.shared.gate.ignore(is_ignoring);
    }

    fn apply_room(&self) -> io::Result<()> {
        if self.shared.troubles.is_full() { self.memory.fill() } else { self.memory.empty() }
    }

    /// Lets the kernel ask for every file and folder again.
    fn forget_contents(&self) {
        for notifier in self.notifiers() {
            for inode in self.shared.known() {
                // An error means that the kernel has forgotten it.
                let _ = notifier.inval_inode(inode, 0, 0);
            }
        }
    }
}

/// `CLOCK_MONOTONIC`, which all disks of a host share.
fn now() -> Duration {
    clock_gettime(ClockId::CLOCK_MONOTONIC).expect("Linux has this clock").into()
}

/// A number that looks random and is the same for the same words.
fn draw(words: &[u64]) -> u64 {
    words.iter().fold(0, |drawn, word| {
        // SplitMix64, https://prng.di.unimi.it/splitmix64.c
        let number = (drawn ^ word).wrapping_add(0x9e37_79b9_7f4a_7c15);
        let number = (number ^ (number >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        let number = (number ^ (number >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        number ^ (number >> 31)
    })
}
