//! The contents of files, in blocks that copies of a file share.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::Arc;

/// A page: the unit of writeback, and the unit in which a file grows.
pub const BLOCK: u64 = 4096;
pub const ZEROS: [u8; BLOCK as usize] = [0; _];

/// `None` is a hole, or preallocated space.
pub type Block = Option<Arc<[u8; BLOCK as usize]>>;

/// The newest contents of a file, as far as they are needed.
#[derive(Debug, Clone)]
pub struct Cached {
    pub length: u64,
    /// By number.
    pub blocks: BTreeMap<u64, Block>,
    /// See [`writers`](crate::disk::writers).
    pub writers: BTreeSet<u64>,
}

impl Cached {
    pub fn new(length: u64) -> Cached {
        Cached { length, blocks: BTreeMap::new(), writers: BTreeSet::new() }
    }

    pub fn block(&self, number: u64) -> Block {
        self.blocks.get(&number).cloned().flatten()
    }

    pub fn write(&mut self, offset: u64, data: &[u8], writer: u64) {
        let bytes = offset..offset + data.len() as u64;
        let mut rest = data;
        for number in blocks_of(bytes.clone()) {
            let part = part_of(number, &bytes);
            let (own, later) = rest.split_at(part.len());
            let page =
                self.blocks.entry(number).or_default().get_or_insert_with(|| Arc::new(ZEROS));
            Arc::make_mut(page)[part].copy_from_slice(own);
            rest = later;
        }
        self.length = self.length.max(bytes.end);
        self.writers.insert(writer);
    }

    pub fn set_length(&mut self, length: u64) {
        zero(&mut self.blocks, length..u64::MAX);
        self.length = length;
    }

    pub fn allocate(&mut self, bytes: Range<u64>, zeroes: bool, extends: bool) {
        if extends {
            self.length = self.length.max(bytes.end);
        }
        if zeroes {
            zero(&mut self.blocks, bytes);
        }
    }
}

/// Turns whole blocks into holes, and fills parts of blocks with zeros.
pub fn zero(blocks: &mut BTreeMap<u64, Block>, bytes: Range<u64>) {
    for (number, block) in blocks.range_mut(blocks_of(bytes.clone())) {
        let part = part_of(*number, &bytes);
        match block {
            Some(page) if part.len() < ZEROS.len() => Arc::make_mut(page)[part].fill(0),
            _ => *block = None,
        }
    }
}

/// The numbers of the blocks with these bytes.
pub fn blocks_of(bytes: Range<u64>) -> Range<u64> {
    match bytes.is_empty() {
        true => 0..0,
        false => bytes.start / BLOCK..bytes.end.div_ceil(BLOCK),
    }
}

/// Where the bytes are within one of their blocks.
fn part_of(block: u64, bytes: &Range<u64>) -> Range<usize> {
    let within = |offset: u64| offset.saturating_sub(block * BLOCK).min(BLOCK) as usize;
    within(bytes.start)..within(bytes.end)
}
