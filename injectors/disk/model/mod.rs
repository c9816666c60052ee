//! What a power cut may leave of the changes to a disk, on ext4 and on XFS with their default options. Pure.
//!
//! The [`Model`] is a fold over the [`Change`]s. It keeps only what is not durable on both file systems.
//! docs/faults.md defines the model in one table.

mod blocks;
mod crash;
mod journal;
mod pending;

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;

pub use blocks::{BLOCK, Block, Cached, blocks_of};
pub use crash::CrashState;

use super::loss::{FileSystem, Survival};
use journal::Journal;

pub type Inode = u64;

/// A call that has taken effect, or something that the model must know before one.
#[derive(Debug, Clone)]
pub enum Change {
    /// The contents of blocks that are about to change. A block that was never found is a hole.
    Found {
        inode: Inode,
        length: u64,
        blocks: BTreeMap<u64, Block>,
    },
    /// A creation, link, removal or rename.
    Entries(Entries),
    /// `allocates` is set if it needed blocks that were neither written nor preallocated.
    Write {
        inode: Inode,
        offset: u64,
        data: Arc<[u8]>,
        allocates: bool,
        writer: u64,
    },
    SetLength {
        inode: Inode,
        length: u64,
    },
    /// `fallocate`.
    Allocate {
        inode: Inode,
        bytes: Range<u64>,
        zeroes: bool,
        extends: bool,
    },
    /// New permissions, owners or timestamps.
    Touch(Inode),
    Close(Inode),
    Sync(Inode, SyncCall),
    FailedSync(Inode),
    SyncDirectory(Inode),
    /// Writes the journal, but no data.
    Commit,
    SyncAll,
    /// Damage shortened the file. No power cut undoes that.
    Cut {
        inode: Inode,
        length: u64,
    },
    /// Nothing of the file can be lost any more, because it has no name or was restored.
    Forget(Inode),
}

/// One change of directory entries.
#[derive(Debug, Clone, Default)]
pub struct Entries {
    /// The directories, and the files whose names or link counts change.
    pub touched: Vec<Inode>,
    pub created: Option<Inode>,
    /// A file that is renamed over another.
    pub replacing: Option<Inode>,
}

/// A sync of a file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SyncCall {
    Fsync,
    Fdatasync,
}

#[derive(Debug)]
pub struct Model {
    /// The newest contents of the files that either journal tracks.
    cache: BTreeMap<Inode, Cached>,
    ext4: Journal,
    xfs: Journal,
}

impl Default for Model {
    fn default() -> Model {
        let (ext4, xfs) = (Journal::new(FileSystem::Ext4), Journal::new(FileSystem::Xfs));
        Model { cache: BTreeMap::new(), ext4, xfs }
    }
}

impl Model {
    /// Returns the files that it no longer tracks.
    pub fn apply(&mut self, change: Change) -> Vec<Inode> {
        // The journals see the contents from before the change.
        let mut cleaned = self.ext4.apply(&change, &self.cache);
        cleaned.extend(self.xfs.apply(&change, &self.cache));
        match change {
            Change::Found { inode, length, blocks } => {
                self.cache
                    .entry(inode)
                    .or_insert_with(|| Cached::new(length))
                    .blocks
                    .extend(blocks);
            }
            Change::Write { inode, offset, data, writer, .. } => {
                self.cached(inode).write(offset, &data, writer);
            }
            Change::SetLength { inode, length } => self.cached(inode).set_length(length),
            Change::Allocate { inode, bytes, zeroes, extends } => {
                self.cached(inode).allocate(bytes, zeroes, extends);
            }
            Change::Cut { inode, length } => {
                self.cache.get_mut(&inode).into_iter().for_each(|it| it.set_length(length));
            }
            Change::SyncAll => cleaned.extend(self.cache.keys()),
            _ => {}
        }
        cleaned.retain(|inode| self.evict(*inode));
        cleaned
    }

    fn cached(&mut self, inode: Inode) -> &mut Cached {
        self.cache.get_mut(&inode).expect("a file is found before it changes")
    }

    /// Drops the blocks that are durable on both file systems. Returns whether it dropped the file.
    fn evict(&mut self, inode: Inode) -> bool {
        let pending = [&self.ext4, &self.xfs].map(|it| it.files.get(&inode));
        let pending = Vec::from_iter(pending.into_iter().flatten());
        if pending.is_empty() {
            return self.cache.remove(&inode).is_some();
        }
        let Some(cached) = self.cache.get_mut(&inode) else { return false };
        // A large file that is never synced would otherwise be scanned at every commit.
        if pending.iter().all(|it| it.old.len() < cached.blocks.len()) {
            cached.blocks.retain(|block, _| pending.iter().any(|it| it.old.contains_key(block)));
        }
        false
    }

    /// Whether the block need not be [found](Change::Found).
    pub fn knows(&self, inode: Inode, block: u64) -> bool {
        self.cache.get(&inode).is_some_and(|it| it.blocks.contains_key(&block))
    }

    /// How many changes of entries, since the first, no power cut undoes.
    pub fn durable_entries(&self) -> u64 {
        self.ext4.durable_entries.min(self.xfs.durable_entries)
    }

    /// The files with unsynced changes on this file system, each with the writers of its data.
    pub fn unsynced(&self, system: FileSystem) -> impl Iterator<Item = (Inode, Vec<u64>)> {
        let writers = |inode| Vec::from_iter(self.cache[inode].writers.iter().copied());
        self.journals(system).0.files.keys().map(move |inode| (*inode, writers(inode)))
    }

    /// That of the file system, and the other.
    fn journals(&self, system: FileSystem) -> (&Journal, &Journal) {
        match system {
            FileSystem::Ext4 => (&self.ext4, &self.xfs),
            FileSystem::Xfs => (&self.xfs, &self.ext4),
        }
    }

    /// Unless `survival` names a file system, it is that of XFS if ext4 cannot lose as much, and otherwise that of
    /// ext4.
    pub fn after_power_cut(&self, survival: impl Into<Survival>) -> CrashState {
        let survival = survival.into();
        let on = |system| {
            let (own, other) = self.journals(system);
            CrashState::of(own, other, &self.cache, survival)
        };
        match survival.file_system {
            Some(system) => on(system),
            None => Some(on(FileSystem::Xfs))
                .filter(CrashState::loses_more)
                .unwrap_or_else(|| on(FileSystem::Ext4)),
        }
    }
}

#[cfg(test)]
mod tests;
