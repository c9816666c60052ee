//! The forced edges of monotonic atomic view and read atomic.

use rustc_hash::FxHashMap;

use super::Forced;
use crate::transactions::accesses::Accesses;
use crate::transactions::parse::{INITIAL, NONE};

/// Adds the edges from the transactions that a reader read from. Unless `is_atomic`, a writer is
/// visible only to later reads. Linear if transactions have bounded length.
pub(super) fn from_reads(accesses: &Accesses, is_atomic: bool, forced: &mut Vec<Forced>) {
    let mut seen_by = vec![NONE; accesses.transactions() as usize];
    // The current reader's reads, as key and index.
    let mut by_key: Vec<(u32, usize)> = Vec::new();
    for reader in 0..accesses.transactions() {
        let reads = accesses.reads_of(reader);
        if reads.len() < 2 {
            continue;
        }
        by_key.clear();
        by_key.extend(reads.iter().map(|version| accesses.key_of(*version)).zip(0..));
        by_key.sort_unstable();
        for (seen_at, seen) in reads.iter().enumerate() {
            let visible = accesses.writer_of(*seen);
            if visible == INITIAL
                || std::mem::replace(&mut seen_by[visible as usize], reader) == reader
            {
                continue;
            }
            let mut add = |(_, index): &(u32, usize)| {
                let version = reads[*index];
                if (is_atomic || *index > seen_at) && accesses.writer_of(version) != visible {
                    forced.push(Forced { visible, reader, version });
                }
            };
            // Iterating over the smaller side keeps one huge transaction from costing O(n^2).
            let writes = accesses.writes_of(visible);
            if writes.len() > by_key.len() {
                let is_written = |read: &&(u32, usize)| accesses.written(visible, read.0).is_some();
                by_key.iter().filter(is_written).for_each(add);
                continue;
            }
            for key in writes.map(|version| accesses.key_of(version)) {
                let first = by_key.partition_point(|read| read.0 < key);
                by_key[first..].iter().take_while(|read| read.0 == key).for_each(&mut add);
            }
        }
    }
}

/// Adds for each read the edge from the last writer of its key in the reader's session.
pub(super) fn from_sessions(accesses: &Accesses, forced: &mut Vec<Forced>) {
    // An unacknowledged transaction has no successor: it may commit after the rest of its session.
    let mut has_successor = vec![false; accesses.previous.len()];
    for previous in accesses.previous.iter().filter(|previous| **previous != NONE) {
        has_successor[*previous as usize] = true;
    }
    // A session is named by its first transaction.
    let mut sessions: Vec<u32> = Vec::with_capacity(accesses.previous.len());
    let mut last_writers: FxHashMap<(u32, u32), u32> = FxHashMap::default();
    for (reader, previous) in (0_u32..).zip(&accesses.previous) {
        let session = sessions.get(*previous as usize).copied().unwrap_or(reader);
        sessions.push(session);
        for &version in accesses.reads_of(reader) {
            if let Some(&visible) = last_writers.get(&(session, accesses.key_of(version)))
                && visible != accesses.writer_of(version)
            {
                forced.push(Forced { visible, reader, version });
            }
        }
        if has_successor[reader as usize] {
            for version in accesses.writes_of(reader) {
                last_writers.insert((session, accesses.key_of(version)), reader);
            }
        }
    }
}
