//! Reads and writes the blocks of a backing file, which is on tmpfs.

use std::collections::BTreeSet;
use std::fs::File;
use std::io;
use std::ops::Range;
use std::os::unix::fs::FileExt;
use std::sync::Arc;

use nix::errno::Errno;
use nix::fcntl::{FallocateFlags, fallocate};
use nix::unistd::{Whence, lseek};

use super::model::{BLOCK, Block, blocks_of};

pub const KEEP_SIZE: FallocateFlags = FallocateFlags::FALLOC_FL_KEEP_SIZE;
const PUNCH_HOLE: FallocateFlags = FallocateFlags::FALLOC_FL_PUNCH_HOLE.union(KEEP_SIZE);

/// Those of the blocks that were written. tmpfs reports preallocated blocks as holes.
pub fn data_blocks(file: &File, mut blocks: Range<u64>) -> io::Result<BTreeSet<u64>> {
    let mut data = BTreeSet::new();
    while !blocks.is_empty() {
        let block = match lseek(file, (blocks.start * BLOCK) as i64, Whence::SeekData) {
            Err(Errno::ENXIO) => break,
            found => found? as u64 / BLOCK,
        };
        data.extend(blocks.contains(&block).then_some(block));
        blocks.start = block + 1;
    }
    Ok(data)
}

/// A block that was written. The last one of a file is padded with zeros.
pub fn read(file: &File, block: u64) -> io::Result<Block> {
    let mut page = [0; BLOCK as usize];
    // A read of tmpfs is short only at the end of the file.
    file.read_at(&mut page, block * BLOCK)?;
    Ok(Some(Arc::new(page)))
}

/// As `fallocate` on a disk.
pub fn allocate(file: &File, mode: FallocateFlags, bytes: Range<u64>) -> io::Result<()> {
    let data = data_blocks(file, blocks_of(bytes.clone()))?;
    let allocate =
        |mode| fallocate(file, mode, bytes.start as i64, (bytes.end - bytes.start) as i64);
    if mode - KEEP_SIZE == FallocateFlags::FALLOC_FL_ZERO_RANGE {
        // tmpfs has no zero-range. Allocating first makes a full disk fail before data is zeroed.
        allocate(KEEP_SIZE)?;
        allocate(PUNCH_HOLE)?;
        allocate(mode & KEEP_SIZE)?;
    } else {
        allocate(mode)?;
    }
    // tmpfs turns a block that is preallocated twice into data.
    for block in data_blocks(file, blocks_of(bytes))?.difference(&data) {
        for mode in [PUNCH_HOLE, KEEP_SIZE] {
            fallocate(file, mode, (block * BLOCK) as i64, BLOCK as i64)?;
        }
    }
    Ok(())
}

/// Gives a file this length and these blocks.
pub fn restore<'b>(
    file: &File,
    length: u64,
    blocks: impl Iterator<Item = (&'b u64, &'b Block)>,
) -> io::Result<()> {
    for (number, block) in blocks.filter(|(number, _)| **number * BLOCK < length) {
        match block {
            Some(page) => file.write_all_at(&**page, number * BLOCK)?,
            None => fallocate(file, PUNCH_HOLE, (number * BLOCK) as i64, BLOCK as i64)?,
        }
    }
    file.set_len(length)
}
