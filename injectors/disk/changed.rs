//! File contents that are not durable yet.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::io;
use std::ops::Range;
use std::os::unix::fs::{FileExt, MetadataExt};
use std::sync::Arc;

/// A page: the unit of writeback, and the unit in which a file grows.
const BLOCK: usize = 4096;
/// The unit that a disk writes atomically.
const SECTOR: usize = 512;

/// A file with unsynced changes, and its durable contents where they differ. The file itself always
/// has the newest state.
#[derive(Debug)]
pub struct Changed {
    file: Arc<File>,
    /// The durable length.
    length: u64,
    /// Byte ranges that were truncated or punched out. Their blocks are not overwritten in place, so
    /// they come back whole.
    freed: Vec<Range<u64>>,
    /// Durable contents by block number. The last block may be short.
    old: BTreeMap<u64, Vec<u8>>,
    /// Blocks that the next sync writes.
    dirty: BTreeSet<u64>,
    /// Blocks of a failed sync. No sync writes them until they are dirty again.
    failed: BTreeSet<u64>,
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
        Ok(Changed {
            file: Arc::clone(file),
            length: file.metadata()?.len(),
            freed: Vec::new(),
            old: BTreeMap::new(),
            dirty: BTreeSet::new(),
            failed: BTreeSet::new(),
        })
    }

    /// Whether the file has no directory entry left.
    pub fn is_removed(&self) -> bool {
        self.file.metadata().is_ok_and(|metadata| metadata.nlink() == 0)
    }

    /// Writes as many bytes as fit, and returns their number.
    pub fn write(&mut self, from: u64, bytes: &[u8]) -> io::Result<usize> {
        self.save(from..from + bytes.len() as u64)?;
        let count = self.file.write_at(bytes, from)?;
        for block in blocks(from..from + count as u64) {
            self.failed.remove(&block);
            self.dirty.insert(block);
        }
        Ok(count)
    }

    /// Call this before these bytes are truncated, zeroed or moved.
    pub fn free(&mut self, bytes: Range<u64>) -> io::Result<()> {
        if self.freed.last() != Some(&bytes) {
            self.freed.push(bytes.clone());
        }
        self.save(bytes)
    }

    /// Keeps the durable contents of the blocks with these bytes.
    fn save(&mut self, bytes: Range<u64>) -> io::Result<()> {
        for block in blocks(bytes.start..bytes.end.min(self.length)) {
            if !self.old.contains_key(&block) {
                let durable = self.durable(block)?;
                self.old.insert(block, durable);
            }
        }
        Ok(())
    }

    /// The durable contents of a block, up to the durable length.
    fn durable(&self, block: u64) -> io::Result<Vec<u8>> {
        let start = block * BLOCK as u64;
        match self.old.get(&block) {
            Some(old) => Ok(old.clone()),
            None => {
                let length = self.length.saturating_sub(start).min(BLOCK as u64);
                read(&self.file, start, length as usize)
            }
        }
    }

    /// A sync failed. Linux marks the pages clean although they were not written (Rebello et al.,
    /// "Can Applications Recover from fsync Failures?", USENIX ATC 2020).
    pub fn fail_sync(&mut self) {
        self.failed.append(&mut self.dirty);
    }

    /// A sync succeeded. Returns what is still not durable: the blocks of earlier failed syncs.
    pub fn synced(&self) -> io::Result<Option<Changed>> {
        if self.failed.is_empty() {
            return Ok(None);
        }
        let mut rest = Changed::new(&self.file)?;
        for &block in self.failed.range(..rest.length.div_ceil(BLOCK as u64)) {
            let mut durable = self.durable(block)?;
            for (at, byte) in (block * BLOCK as u64..).zip(&mut durable) {
                if self.freed.iter().any(|freed| freed.contains(&at)) {
                    *byte = 0;
                }
            }
            rest.old.insert(block, durable);
            rest.failed.insert(block);
        }
        Ok(Some(rest).filter(|rest| !rest.failed.is_empty()))
    }

    /// Restores the durable contents, except in the sectors that `survive`.
    pub fn restore(&self, survive: impl Fn(u64) -> bool) -> io::Result<Sectors> {
        let mut sectors = Sectors::default();
        let length = self.file.metadata()?.len();
        let whole_from = self.freed.iter().map(|freed| freed.start).min().unwrap_or(u64::MAX);
        let appended = self.dirty.iter().chain(&self.failed);
        let changed: BTreeSet<u64> = self.old.keys().chain(appended).copied().collect();
        let mut end = self.length;
        for block in changed {
            let start = block * BLOCK as u64;
            let (mut new, mut old) = (read(&self.file, start, BLOCK)?, self.durable(block)?);
            new.resize(BLOCK, 0);
            old.resize(BLOCK, 0);
            let may_survive = !self.failed.contains(&block);
            for (number, (new, old)) in new.chunks_mut(SECTOR).zip(old.chunks(SECTOR)).enumerate() {
                let differs = |at: &usize| new[*at] != old[*at];
                let (Some(first), Some(last)) =
                    ((0..SECTOR).find(differs), (0..SECTOR).rfind(differs))
                else {
                    continue;
                };
                let from = start + (number * SECTOR) as u64;
                let to = from + SECTOR as u64;
                if may_survive && to <= whole_from && survive(from / SECTOR as u64) {
                    sectors.survived += 1;
                    if to > self.length {
                        end = end.max(length.min(start + BLOCK as u64));
                    }
                } else {
                    sectors.lost += 1;
                    sectors.lost_bytes += (last - first + 1) as u64;
                    new.copy_from_slice(old);
                }
            }
            self.file.write_all_at(&new, start)?;
        }
        self.file.set_len(end)?;
        Ok(sectors)
    }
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
