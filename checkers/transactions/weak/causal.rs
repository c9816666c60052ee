//! The forced edges of causal consistency that a candidate commit order contradicts.
//!
//! Computing all forced edges takes a vector clock per transaction, which is quadratic without
//! sessions. But an order can contradict an edge only at a stale read: one whose version is
//! overwritten between its writer and its reader. So only the ancestors in that window are
//! computed, as bit sets for one block of the order at a time. The caller adds the edges and sorts
//! again, until the order contradicts none or there is a cycle.
//!
//! A round takes O(n w / [`BLOCK`]) time and O(n) memory if stale reads span w transactions. If
//! that is long, sessions allow the [`clocks`](super::clocks) instead.

use super::{CommitGraph, Forced};
use crate::limits::{Limits, Spent};
use crate::transactions::parse::NONE;
use crate::transactions::topological::positions;

const WORDS: usize = 8;
const BLOCK: usize = 64 * WORDS;

/// A subset of one block of the order.
type Bits = [u64; WORDS];

/// Positions are indices into the order.
struct StaleRead {
    position: usize,
    version: u32,
    overwritten_at: u32,
}

/// The stale reads of one order.
pub(super) struct Round {
    positions: Vec<u32>,
    stale: Vec<StaleRead>,
    ends: Vec<usize>,
}

impl Round {
    pub fn new(graph: &CommitGraph<'_>, order: &[u32]) -> Round {
        let positions = positions(graph.accesses.transactions(), order);
        let (stale, ends) = stale_reads(graph, order, &positions);
        Round { positions, stale, ends }
    }

    /// How many transactions the round visits, in all.
    pub fn work(&self) -> usize {
        let windows =
            (0..).step_by(BLOCK).zip(&self.ends).map(|(start, end)| end.saturating_sub(start));
        self.positions.len() + windows.sum::<usize>()
    }

    /// Some of the forced edges that contradict the order; empty only if there is none.
    pub fn contradicted_edges(
        self,
        graph: &CommitGraph<'_>,
        order: &[u32],
        limits: &Limits<'_>,
    ) -> Result<Vec<Forced>, Spent> {
        let accesses = graph.accesses;
        let Round { positions, stale, ends } = self;
        let mut forced = Vec::new();
        // By key: its writers in the block.
        let mut writers: Vec<Bits> = Vec::new();
        let mut slots = vec![(NONE, 0); accesses.keys];
        // By position from the start of the block: the transaction and its ancestors in the block.
        let mut ancestors: Vec<Bits> = Vec::new();
        for (block, end) in (0..).zip(ends).filter(|(_, end)| *end > 0) {
            if limits.is_over() {
                return Err(Spent::Time);
            }
            let start = block as usize * BLOCK;
            writers.clear();
            for (bit, writer) in order[start..].iter().take(BLOCK).enumerate() {
                for version in accesses.writes_of(*writer) {
                    let slot = &mut slots[accesses.key_of(version) as usize];
                    if slot.0 != block {
                        *slot = (block, writers.len() as u32);
                        writers.push(Bits::default());
                    }
                    writers[slot.1 as usize][bit / 64] |= 1 << (bit % 64);
                }
            }
            ancestors.clear();
            let mut reads =
                stale[stale.partition_point(|read| read.position < start)..].iter().peekable();
            for (offset, &reader) in order[start..end].iter().enumerate() {
                let mut bits = Bits::default();
                let sources = (0..).map_while(|index| graph.visible(reader, index));
                for position in sources.filter_map(|source| positions.get(source as usize)) {
                    if let Some(more) = ancestors.get((*position as usize).wrapping_sub(start)) {
                        bits.iter_mut().zip(more).for_each(|(word, more)| *word |= more);
                    }
                }
                while let Some(read) = reads.next_if(|read| read.position == start + offset) {
                    let (of, slot) = slots[accesses.key_of(read.version) as usize];
                    if of != block || read.overwritten_at as usize >= start + BLOCK {
                        continue;
                    }
                    // An edge from a writer implies those from its ancestors.
                    let mut found: Bits =
                        std::array::from_fn(|at| bits[at] & writers[slot as usize][at]);
                    let is_later = |bit: &usize| start + bit >= read.overwritten_at as usize;
                    while let Some(bit) = highest(&found).filter(is_later) {
                        let visible = order[start + bit];
                        forced.push(Forced { visible, reader, version: read.version });
                        found
                            .iter_mut()
                            .zip(&ancestors[bit])
                            .for_each(|(word, less)| *word &= !less);
                    }
                }
                // A badly broken history has quadratically many edges, and a cycle among the first.
                if forced.len() > accesses.reads.len() {
                    return Ok(forced);
                }
                if offset < BLOCK {
                    bits[offset / 64] |= 1 << (offset % 64);
                }
                ancestors.push(bits);
            }
        }
        Ok(forced)
    }
}

/// The stale reads in order, and by block the end of the readers that may have missed it.
fn stale_reads(
    graph: &CommitGraph<'_>,
    order: &[u32],
    positions: &[u32],
) -> (Vec<StaleRead>, Vec<usize>) {
    let accesses = graph.accesses;
    let mut latest: Vec<u32> = (0..accesses.keys as u32).collect();
    let mut overwritten = vec![NONE; accesses.key.len()];
    let (mut stale, mut ends) = (Vec::new(), vec![0; order.len().div_ceil(BLOCK)]);
    for (position, &transaction) in order.iter().enumerate() {
        for &version in accesses.reads_of(transaction) {
            let overwritten_at = overwritten[version as usize];
            if overwritten_at != NONE {
                let last = accesses.writer_of(latest[accesses.key_of(version) as usize]);
                let last = positions[last as usize] as usize;
                ends[overwritten_at as usize / BLOCK..=last / BLOCK].fill(position + 1);
                stale.push(StaleRead { position, version, overwritten_at });
            }
        }
        for version in accesses.writes_of(transaction) {
            let older = std::mem::replace(&mut latest[accesses.key_of(version) as usize], version);
            overwritten[older as usize] = position as u32;
        }
    }
    (stale, ends)
}

fn highest(bits: &Bits) -> Option<usize> {
    let index = bits.iter().rposition(|word| *word != 0)?;
    Some(64 * index + bits[index].ilog2() as usize)
}
