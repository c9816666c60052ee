//! What one file system has not yet made durable of one file.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use super::blocks::{BLOCK, Block, Cached, blocks_of, zero};
use crate::disk::loss::FileSystem::{self, Ext4, Xfs};

/// Its methods get the file's contents from before the call.
#[derive(Debug, Clone)]
pub struct Pending {
    system: FileSystem,
    /// The durable length.
    pub length: u64,
    /// The durable length after the next commit: `i_disksize` of ext4, and `i_disk_size` of XFS.
    pub journalled_length: u64,
    /// The durable contents of the blocks that have changed.
    pub old: BTreeMap<u64, Block>,
    /// Those of them that a writeback could have brought to the disk.
    pub written: BTreeMap<u64, Written>,
    /// Blocks that the next sync writes.
    dirty: BTreeSet<u64>,
    /// Blocks of a failed sync. No sync writes them until they are dirty again.
    failed: BTreeSet<u64>,
    /// Dirty or failed blocks that are holes or unwritten extents on the disk.
    unmapped: BTreeSet<u64>,
    /// Blocks whose tail ext4 zeroed because the length changed. The next commit writes them (`data=ordered`).
    ordered: BTreeSet<u64>,
    /// Whether a dirty block awaits delayed allocation, which a preallocated one does not.
    has_delayed_blocks: bool,
    /// Whether the file was truncated, so that closing it starts writeback.
    flushes_on_close: bool,
}

/// The last write to a block.
#[derive(Debug, Clone, Copy)]
pub struct Written {
    /// How many records the journal had got by then.
    pub position: u64,
    /// The file's length by then.
    pub length: u64,
}

/// A change of a file that becomes durable with a commit of the journal.
#[derive(Debug, Clone)]
pub enum Update {
    Truncate(u64),
    Extend(u64),
    /// Turns these blocks into holes.
    Free(Range<u64>),
    /// Blocks that were written back without a sync, and the file's length at that time.
    Data(BTreeMap<u64, Block>, u64),
}

impl Update {
    /// Forgets what lies beyond this length.
    pub fn cut(&mut self, limit: u64) {
        match self {
            Update::Truncate(length) | Update::Extend(length) => *length = limit.min(*length),
            Update::Free(_) => {}
            Update::Data(data, length) => {
                zero(data, limit..u64::MAX);
                *length = limit.min(*length);
            }
        }
    }

    /// The offset of the first byte that it frees.
    pub fn frees_from(&self) -> Option<u64> {
        match self {
            Update::Truncate(length) => Some(*length),
            Update::Free(blocks) => Some(blocks.start * BLOCK),
            Update::Extend(_) | Update::Data(..) => None,
        }
    }
}

impl Pending {
    pub fn new(system: FileSystem, length: u64) -> Pending {
        Pending {
            system,
            length,
            journalled_length: length,
            old: BTreeMap::new(),
            written: BTreeMap::new(),
            dirty: BTreeSet::new(),
            failed: BTreeSet::new(),
            unmapped: BTreeSet::new(),
            ordered: BTreeSet::new(),
            has_delayed_blocks: false,
            flushes_on_close: false,
        }
    }

    /// Whether nothing is left to track. Only meaningful if the journal has no update of the file.
    pub fn is_clean(&self) -> bool {
        self.old.is_empty() && !self.flushes_on_close
    }

    /// `position` counts the records of the journal so far.
    pub fn write(
        &mut self,
        file: &Cached,
        bytes: Range<u64>,
        allocates: bool,
        position: u64,
    ) -> Option<Update> {
        if bytes.start > file.length {
            self.zero_tail(file, file.length, position);
        }
        self.has_delayed_blocks |= allocates;
        let mut mapped_end = 0;
        for block in blocks_of(bytes.clone()) {
            if file.block(block).is_none() {
                self.unmapped.insert(block);
            } else if !self.unmapped.contains(&block) {
                mapped_end = bytes.end.min((block + 1) * BLOCK);
            }
        }
        // For an append to a mapped block, ext4 journals the new length at once, without the data.
        let is_append = self.system == Ext4 && mapped_end > file.length;
        let update = is_append.then(|| self.extend(mapped_end)).flatten();
        let position = position + u64::from(update.is_some());
        let written = Written { position, length: file.length.max(bytes.end) };
        blocks_of(bytes).for_each(|block| self.mark_dirty(file, block, written));
        update
    }

    /// As `ftruncate`.
    pub fn set_length(&mut self, file: &Cached, length: u64, position: u64) -> Vec<Update> {
        self.save(file, blocks_of(length..file.length));
        self.flushes_on_close |= match self.system {
            Ext4 => length == 0,
            Xfs => length < file.length,
        };
        let mut updates = Vec::from_iter(self.before_new_length(file, length, position));
        if length >= file.length {
            updates.extend(self.extend(length));
        } else {
            self.discard_from(length);
            self.journalled_length = length;
            updates.push(Update::Truncate(length));
        }
        updates
    }

    /// The file was shortened to this length, and so is its durable state.
    pub fn cut(&mut self, limit: u64) {
        zero(&mut self.old, limit..u64::MAX);
        self.discard_from(limit);
        self.length = self.length.min(limit);
        self.journalled_length = self.journalled_length.min(limit);
    }

    /// As `fallocate`.
    pub fn allocate(
        &mut self,
        file: &Cached,
        bytes: &Range<u64>,
        (zeroes, extends): (bool, bool),
        position: u64,
    ) -> Vec<Update> {
        let grows = extends && bytes.end > file.length;
        let mut updates = Vec::new();
        if grows {
            updates.extend(self.before_new_length(file, bytes.end, position));
        }
        if zeroes {
            self.save(file, blocks_of(bytes.clone()));
            // Only whole blocks are freed. Zeroing a part of one is an ordinary write.
            let whole = bytes.start.div_ceil(BLOCK)..bytes.end / BLOCK;
            for block in [bytes.start / BLOCK, (bytes.end - 1) / BLOCK] {
                if !whole.contains(&block) && file.block(block).is_some() {
                    self.mark_dirty(file, block, Written { position, length: file.length });
                }
            }
            if !whole.is_empty() {
                self.discard(&whole);
                updates.push(Update::Free(whole));
            }
        }
        if grows || extends && self.system == Ext4 {
            updates.extend(self.extend(bytes.end));
        }
        updates
    }

    /// The file is being closed.
    pub fn close(&mut self, file: &Cached) -> Option<Update> {
        // FUSE also reports the close of a duplicate descriptor, as in a shell's `>`, before any write.
        let flushed = self.flushes_on_close.then(|| self.flush_delayed_blocks(file))??;
        self.flushes_on_close = false;
        Some(flushed)
    }

    /// Writes the dirty blocks back if one awaits delayed allocation (`ext4_alloc_da_blocks`, `xfs_release`).
    pub fn flush_delayed_blocks(&mut self, file: &Cached) -> Option<Update> {
        self.has_delayed_blocks.then(|| self.write_back(file, 0..u64::MAX, file.length))
    }

    /// Whether writing the dirty blocks changes the file's extents or length, which takes a commit.
    pub fn sync_changes_metadata(&self, file: &Cached) -> bool {
        !self.dirty.is_disjoint(&self.unmapped) || file.length != self.journalled_length
    }

    /// Makes the oldest uncommitted update durable.
    pub fn apply(&mut self, update: Update) {
        match update {
            Update::Truncate(length) => {
                zero(&mut self.old, length..u64::MAX);
                self.length = length;
            }
            Update::Extend(length) => self.length = length,
            Update::Free(blocks) => zero(&mut self.old, blocks.start * BLOCK..blocks.end * BLOCK),
            Update::Data(data, length) => {
                self.old.extend(data);
                self.length = length;
            }
        }
    }

    /// Call this when all updates have been applied.
    pub fn committed(&mut self) {
        for block in std::mem::take(&mut self.ordered) {
            self.dirty.remove(&block);
        }
        self.forget_durable();
    }

    /// A sync failed. Linux marks the pages clean although they were not written (Rebello et al.,
    /// "Can Applications Recover from fsync Failures?", USENIX ATC 2020).
    pub fn fail_sync(&mut self) {
        self.written.retain(|block, _| !self.dirty.contains(block));
        self.failed.append(&mut self.dirty);
        self.has_delayed_blocks = false;
    }

    /// A sync succeeded, and all updates have been applied. The blocks of earlier failed syncs are still
    /// not durable.
    pub fn synced(&mut self, file: &Cached) {
        self.mark_clean(&(0..u64::MAX));
        (self.length, self.journalled_length) = (file.length, file.length);
        self.forget_durable();
    }

    fn forget_durable(&mut self) {
        // A large file that is never synced would otherwise be scanned at every commit.
        if self.old.len() > self.dirty.len() + self.failed.len() {
            self.old.retain(|block, _| self.dirty.contains(block) || self.failed.contains(block));
            self.written.retain(|block, _| self.dirty.contains(block));
        }
    }

    fn extend(&mut self, length: u64) -> Option<Update> {
        (length > self.journalled_length).then(|| {
            self.journalled_length = length;
            Update::Extend(length)
        })
    }

    /// XFS writes the data between the length on the disk and a greater new one (`xfs_setattr_size`).
    fn before_new_length(&mut self, file: &Cached, length: u64, position: u64) -> Option<Update> {
        if length != file.length {
            self.zero_tail(file, length.min(file.length), position);
        }
        let blocks = blocks_of(self.journalled_length..length);
        let flushes = self.system == Xfs && self.dirty.range(blocks.clone()).next().is_some();
        flushes.then(|| self.write_back(file, blocks, length.min(file.length)))
    }

    /// ext4 zeroes the rest of the last block when it truncates a file, and since Linux 6.13 also when
    /// it extends one past a gap.
    fn zero_tail(&mut self, file: &Cached, end: u64, position: u64) {
        let block = end / BLOCK;
        let is_mapped = file.block(block).is_some() && !self.unmapped.contains(&block);
        if self.system == Ext4 && !end.is_multiple_of(BLOCK) && is_mapped {
            self.mark_dirty(file, block, Written { position, length: end });
            self.ordered.insert(block);
        }
    }

    fn mark_dirty(&mut self, file: &Cached, block: u64, written: Written) {
        self.old.entry(block).or_insert_with(|| file.block(block));
        self.written.insert(block, written);
        self.failed.remove(&block);
        self.dirty.insert(block);
    }

    fn write_back(&mut self, file: &Cached, blocks: Range<u64>, length: u64) -> Update {
        let data = self.dirty.range(blocks.clone()).map(|&it| (it, file.block(it))).collect();
        self.mark_clean(&blocks);
        self.journalled_length = length;
        Update::Data(data, length)
    }

    fn mark_clean(&mut self, blocks: &Range<u64>) {
        self.dirty.retain(|block| !blocks.contains(block));
        self.unmapped.retain(|block| self.failed.contains(block) || self.dirty.contains(block));
        self.has_delayed_blocks &= !self.dirty.is_disjoint(&self.unmapped);
    }

    fn discard_from(&mut self, length: u64) {
        self.discard(&(length.div_ceil(BLOCK)..u64::MAX));
        if let Some(tail) = self.written.get_mut(&(length / BLOCK)) {
            tail.length = tail.length.min(length);
        }
    }

    /// Drops the unwritten data of blocks that were freed.
    fn discard(&mut self, blocks: &Range<u64>) {
        for set in [&mut self.dirty, &mut self.failed, &mut self.unmapped, &mut self.ordered] {
            set.retain(|block| !blocks.contains(block));
        }
        self.written.retain(|block, _| !blocks.contains(block));
        self.has_delayed_blocks &= !self.dirty.is_disjoint(&self.unmapped);
    }

    /// Keeps the durable contents of blocks that are about to be zeroed.
    fn save(&mut self, file: &Cached, blocks: Range<u64>) {
        for (number, block) in file.blocks.range(blocks).filter(|(_, block)| block.is_some()) {
            self.old.entry(*number).or_insert_with(|| block.clone());
        }
    }
}
