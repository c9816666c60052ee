//! File contents that are not durable yet.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::io;
use std::ops::Range;
use std::os::unix::fs::{FileExt, MetadataExt};
use std::sync::Arc;

use nix::errno::Errno;
use nix::fcntl::{FallocateFlags, fallocate};
use nix::unistd::{Whence, lseek};

/// A page: the unit of writeback, and the unit in which a file grows.
const BLOCK: usize = 4096;
/// The unit that a disk writes atomically.
const SECTOR: usize = 512;

const KEEP_SIZE: FallocateFlags = FallocateFlags::FALLOC_FL_KEEP_SIZE;
const PUNCH_HOLE: FallocateFlags = FallocateFlags::FALLOC_FL_PUNCH_HOLE.union(KEEP_SIZE);

/// A file with unsynced changes, and its durable contents where they differ. The file itself always
/// has the newest state.
#[derive(Debug)]
pub struct Changed {
    /// See [`writers`](super::writers).
    pub writers: BTreeSet<u64>,
    file: Arc<File>,
    /// The durable length.
    length: u64,
    /// The durable length after the next commit (ext4's `i_disksize`).
    journalled_length: u64,
    /// Durable contents by block number, padded with zeros when read. Empty for a hole.
    old: BTreeMap<u64, Vec<u8>>,
    /// Blocks that the next sync writes.
    dirty: BTreeSet<u64>,
    /// Blocks of a failed sync. No sync writes them until they are dirty again.
    failed: BTreeSet<u64>,
    /// Dirty or failed blocks that are holes or unwritten extents on the disk.
    unmapped: BTreeSet<u64>,
    /// Blocks whose tail was zeroed because the length changed. The next commit writes them (`data=ordered`).
    ordered: BTreeSet<u64>,
    /// Whether a dirty block awaits delayed allocation, which a preallocated one does not.
    has_delayed_blocks: bool,
    /// Whether the file was truncated to zero, so that closing it starts writeback.
    flushes_on_close: bool,
}

/// A change of a file that becomes durable with a commit of the journal.
#[derive(Debug)]
pub enum Update {
    Truncate(u64),
    Extend(u64),
    /// Turns these blocks into holes.
    Free(Range<u64>),
    /// Blocks that were written back without a sync, and the file's length at that time.
    Data(BTreeMap<u64, Vec<u8>>, u64),
}

impl Update {
    /// Forgets what lies beyond this length.
    pub fn cut(&mut self, limit: u64) {
        match self {
            Update::Truncate(length) | Update::Extend(length) => *length = limit.min(*length),
            Update::Free(_) => {}
            Update::Data(data, length) => {
                cut_blocks(data, limit);
                *length = limit.min(*length);
            }
        }
    }

    /// The offset of the first byte that it frees.
    pub fn frees_from(&self) -> Option<u64> {
        match self {
            Update::Truncate(length) => Some(*length),
            Update::Free(blocks) => Some(blocks.start * BLOCK as u64),
            Update::Extend(_) | Update::Data(..) => None,
        }
    }
}

/// What a power cut did to the unsynced sectors of one file.
#[derive(Debug, Default, Clone, Copy, PartialEq, Eq)]
pub struct Sectors {
    pub lost: u64,
    pub survived: u64,
    /// From the first to the last changed byte of each lost sector.
    pub lost_bytes: u64,
}

impl Changed {
    pub fn new(file: &Arc<File>) -> io::Result<Changed> {
        let length = file.metadata()?.len();
        Ok(Changed {
            writers: BTreeSet::new(),
            file: Arc::clone(file),
            length,
            journalled_length: length,
            old: BTreeMap::new(),
            dirty: BTreeSet::new(),
            failed: BTreeSet::new(),
            unmapped: BTreeSet::new(),
            ordered: BTreeSet::new(),
            has_delayed_blocks: false,
            flushes_on_close: false,
        })
    }

    /// Whether the file has no directory entry left.
    pub fn is_removed(&self) -> bool {
        self.file.metadata().is_ok_and(|metadata| metadata.nlink() == 0)
    }

    /// Whether nothing is left to track. Only meaningful if the journal has no update of the file.
    pub fn is_clean(&self) -> bool {
        self.old.is_empty() && !self.flushes_on_close
    }

    /// Writes as many bytes as fit, and returns their number.
    pub fn write(&mut self, from: u64, bytes: &[u8]) -> io::Result<(usize, Option<Update>)> {
        let before = self.file.metadata()?;
        if from > before.len() {
            self.zero_tail(before.len())?;
        }
        let mut holes = BTreeSet::new();
        for block in blocks(from..from + bytes.len() as u64) {
            if self.dirty.contains(&block) {
                continue;
            }
            if block * (BLOCK as u64) < before.len() && self.has_data(block)? {
                self.save(block)?;
            } else {
                self.old.entry(block).or_default();
                holes.insert(block);
            }
        }
        let count = self.file.write_at(bytes, from)?;
        let end = from + count as u64;
        if !holes.is_empty() {
            self.has_delayed_blocks |= self.file.metadata()?.blocks() > before.blocks();
        }
        let mut mapped_end = 0;
        for block in blocks(from..end) {
            self.mark_dirty(block);
            if holes.contains(&block) {
                self.unmapped.insert(block);
            } else if !self.unmapped.contains(&block) {
                mapped_end = end.min((block + 1) * BLOCK as u64);
            }
        }
        // An append to a mapped block journals the new length at once, without the data.
        Ok((count, if mapped_end > before.len() { self.extend(mapped_end) } else { None }))
    }

    /// As `ftruncate`.
    pub fn set_length(&mut self, length: u64) -> io::Result<Option<Update>> {
        let before = self.file.metadata()?.len();
        self.data_blocks(blocks(length..before))?
            .into_iter()
            .try_for_each(|block| self.save(block))?;
        self.file.set_len(length)?;
        self.flushes_on_close |= length == 0;
        if length != before {
            self.zero_tail(length.min(before))?;
        }
        if length >= before {
            return Ok(self.extend(length));
        }
        self.discard(&(length.div_ceil(BLOCK as u64)..u64::MAX));
        self.journalled_length = length;
        Ok(Some(Update::Truncate(length)))
    }

    /// The file was shortened to this length, and so is its durable state.
    pub fn cut(&mut self, limit: u64) {
        cut_blocks(&mut self.old, limit);
        self.discard(&(limit.div_ceil(BLOCK as u64)..u64::MAX));
        self.length = self.length.min(limit);
        self.journalled_length = self.journalled_length.min(limit);
    }

    /// As `fallocate`.
    pub fn allocate(&mut self, mode: FallocateFlags, bytes: Range<u64>) -> io::Result<Vec<Update>> {
        let before = self.file.metadata()?.len();
        let zeroes = !(mode - KEEP_SIZE).is_empty();
        let data = self.data_blocks(blocks(bytes.clone()))?;
        if zeroes {
            data.iter().try_for_each(|block| self.save(*block))?;
        }
        let (from, length) = (bytes.start as i64, (bytes.end - bytes.start) as i64);
        let allocate = |mode| fallocate(&self.file, mode, from, length);
        if mode - KEEP_SIZE == FallocateFlags::FALLOC_FL_ZERO_RANGE {
            // tmpfs has no zero-range. Allocating first makes a full disk fail before data is zeroed.
            allocate(KEEP_SIZE)?;
            allocate(PUNCH_HOLE)?;
            allocate(mode & KEEP_SIZE)?;
        } else {
            allocate(mode)?;
        }
        // tmpfs turns a block that is preallocated twice into data.
        for block in self.data_blocks(blocks(bytes.clone()))?.difference(&data) {
            for mode in [PUNCH_HOLE, KEEP_SIZE] {
                fallocate(&self.file, mode, (block * BLOCK as u64) as i64, BLOCK as i64)?;
            }
        }
        let mut updates = Vec::new();
        if zeroes {
            // Only whole blocks are freed. Zeroing a part of one is an ordinary write.
            let whole = bytes.start.div_ceil(BLOCK as u64)..bytes.end / BLOCK as u64;
            for block in [bytes.start / BLOCK as u64, (bytes.end - 1) / BLOCK as u64] {
                if !whole.contains(&block) && self.has_data(block)? {
                    self.mark_dirty(block);
                }
            }
            if !whole.is_empty() {
                self.discard(&whole);
                updates.push(Update::Free(whole));
            }
        }
        if !mode.contains(KEEP_SIZE) {
            if bytes.end > before {
                self.zero_tail(before)?;
            }
            updates.extend(self.extend(bytes.end));
        }
        Ok(updates)
    }

    /// The file is being closed.
    pub fn close(&mut self) -> io::Result<Option<Update>> {
        // FUSE also reports the close of a duplicate descriptor, as in a shell's `>`, before any write.
        if self.flushes_on_close && self.has_delayed_blocks {
            self.flushes_on_close = false;
            return self.flush_delayed_blocks();
        }
        Ok(None)
    }

    /// Writes the dirty blocks back if one awaits delayed allocation (`ext4_alloc_da_blocks`).
    pub fn flush_delayed_blocks(&mut self) -> io::Result<Option<Update>> {
        if !self.has_delayed_blocks {
            return Ok(None);
        }
        let contents = |&block: &u64| Ok((block, read(&self.file, block * BLOCK as u64, BLOCK)?));
        let data = self.dirty.iter().map(contents).collect::<io::Result<_>>()?;
        self.mark_written()?;
        Ok(Some(Update::Data(data, self.journalled_length)))
    }

    /// Whether writing the dirty blocks changes the file's extents or length, which takes a commit.
    pub fn sync_changes_metadata(&self) -> io::Result<bool> {
        Ok(!self.dirty.is_disjoint(&self.unmapped)
            || self.file.metadata()?.len() != self.journalled_length)
    }

    /// Makes the oldest uncommitted update durable.
    pub fn apply(&mut self, update: Update) {
        match update {
            Update::Truncate(length) => {
                for (block, old) in self.old.range_mut(length / BLOCK as u64..) {
                    old.truncate(length.saturating_sub(block * BLOCK as u64) as usize);
                }
                self.length = length;
            }
            Update::Extend(length) => self.length = length,
            Update::Free(blocks) => self.old.range_mut(blocks).for_each(|(_, old)| old.clear()),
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
        self.old.retain(|block, _| self.dirty.contains(block) || self.failed.contains(block));
    }

    /// A sync failed. Linux marks the pages clean although they were not written (Rebello et al.,
    /// "Can Applications Recover from fsync Failures?", USENIX ATC 2020).
    pub fn fail_sync(&mut self) {
        self.failed.append(&mut self.dirty);
        self.has_delayed_blocks = false;
    }

    /// A sync succeeded, and all updates have been applied. The blocks of earlier failed syncs are still
    /// not durable.
    pub fn synced(&mut self) -> io::Result<()> {
        self.mark_written()?;
        self.length = self.journalled_length;
        self.old.retain(|block, _| self.failed.contains(block));
        Ok(())
    }

    /// Restores the durable contents, except in the sectors that `survive`. No sector survives past
    /// `freed_from`: blocks are not reused before their release is committed, so they come back whole.
    pub fn restore(&self, freed_from: u64, survive: impl Fn(u64) -> bool) -> io::Result<Sectors> {
        let mut sectors = Sectors::default();
        let length = self.file.metadata()?.len();
        let mut end = self.length;
        for (block, old) in &self.old {
            let start = block * BLOCK as u64;
            let mut is_hole = old.is_empty();
            let (mut new, mut old) = (read(&self.file, start, BLOCK)?, old.clone());
            new.resize(BLOCK, 0);
            old.resize(BLOCK, 0);
            let may_survive = !self.failed.contains(block);
            for (number, (new, old)) in new.chunks_mut(SECTOR).zip(old.chunks(SECTOR)).enumerate() {
                let differs = |at: &usize| new[*at] != old[*at];
                let (Some(first), Some(last)) =
                    ((0..SECTOR).find(differs), (0..SECTOR).rfind(differs))
                else {
                    continue;
                };
                let from = start + (number * SECTOR) as u64;
                let to = from + SECTOR as u64;
                if may_survive && to <= freed_from && survive(from / SECTOR as u64) {
                    sectors.survived += 1;
                    is_hole = false;
                    if to > self.length {
                        end = end.max(length.min(start + BLOCK as u64));
                    }
                } else {
                    sectors.lost += 1;
                    sectors.lost_bytes += (last - first + 1) as u64;
                    new.copy_from_slice(old);
                }
            }
            if !is_hole {
                self.file.write_all_at(&new, start)?;
            } else if self.has_data(*block)? {
                fallocate(&self.file, PUNCH_HOLE, start as i64, BLOCK as i64)?;
            }
        }
        self.file.set_len(end)?;
        Ok(sectors)
    }

    fn extend(&mut self, length: u64) -> Option<Update> {
        (length > self.journalled_length).then(|| {
            self.journalled_length = length;
            Update::Extend(length)
        })
    }

    /// ext4 zeroes the rest of the last block when it truncates a file, and since Linux 6.13 also when
    /// it extends one past a gap.
    fn zero_tail(&mut self, end: u64) -> io::Result<()> {
        let block = end / BLOCK as u64;
        if !end.is_multiple_of(BLOCK as u64)
            && self.has_data(block)?
            && !self.unmapped.contains(&block)
        {
            self.save(block)?;
            self.mark_dirty(block);
            self.ordered.insert(block);
        }
        Ok(())
    }

    fn mark_dirty(&mut self, block: u64) {
        self.failed.remove(&block);
        self.dirty.insert(block);
    }

    fn mark_written(&mut self) -> io::Result<()> {
        self.dirty.clear();
        self.unmapped.retain(|block| self.failed.contains(block));
        self.has_delayed_blocks = false;
        self.journalled_length = self.file.metadata()?.len();
        Ok(())
    }

    /// Drops the unwritten data of blocks that were freed.
    fn discard(&mut self, blocks: &Range<u64>) {
        for set in [&mut self.dirty, &mut self.failed, &mut self.unmapped, &mut self.ordered] {
            set.retain(|block| !blocks.contains(block));
        }
        self.has_delayed_blocks &= !self.dirty.is_disjoint(&self.unmapped);
    }

    /// Keeps the durable contents of a block that is about to change.
    fn save(&mut self, block: u64) -> io::Result<()> {
        if !self.old.contains_key(&block) {
            let durable = read(&self.file, block * BLOCK as u64, BLOCK)?;
            self.old.insert(block, durable);
        }
        Ok(())
    }

    /// Those of the blocks that are not holes.
    fn data_blocks(&self, mut blocks: Range<u64>) -> io::Result<BTreeSet<u64>> {
        let mut data = BTreeSet::new();
        while let Some(block) = self.next_data(blocks.start)?.filter(|block| *block < blocks.end) {
            data.insert(block);
            blocks.start = block + 1;
        }
        Ok(data)
    }

    fn has_data(&self, block: u64) -> io::Result<bool> {
        Ok(self.next_data(block)? == Some(block))
    }

    /// The first block from this one on that was written. tmpfs reports preallocated blocks as holes.
    fn next_data(&self, block: u64) -> io::Result<Option<u64>> {
        match lseek(&self.file, (block * BLOCK as u64) as i64, Whence::SeekData) {
            Err(Errno::ENXIO) => Ok(None),
            found => Ok(Some(found? as u64 / BLOCK as u64)),
        }
    }
}

/// Removes the bytes from `limit` on from the contents of blocks.
fn cut_blocks(contents: &mut BTreeMap<u64, Vec<u8>>, limit: u64) {
    contents.retain(|block, bytes| {
        let kept = limit.saturating_sub(block * BLOCK as u64);
        bytes.truncate(kept.min(BLOCK as u64) as usize);
        kept > 0
    });
}

/// The numbers of the blocks with these bytes.
fn blocks(bytes: Range<u64>) -> Range<u64> {
    match bytes.is_empty() {
        true => 0..0,
        false => bytes.start / BLOCK as u64..bytes.end.div_ceil(BLOCK as u64),
    }
}

/// As many bytes as there are, up to `length`.
fn read(file: &File, from: u64, length: usize) -> io::Result<Vec<u8>> {
    let mut bytes = vec![0; length];
    let mut filled = 0;
    while filled < length {
        match file.read_at(&mut bytes[filled..], from + filled as u64)? {
            0 => break,
            count => filled += count,
        }
    }
    bytes.truncate(filled);
    Ok(bytes)
}
