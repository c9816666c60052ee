//! The forced edges of strong session causal consistency, from vector clocks, as in AWDIT
//! (<https://github.com/lassemoldrup/AWDIT>).
//!
//! The transactions are covered by chains, in which each is an ancestor of the next. A session is
//! within one chain, and a chain whose session has ended is continued by another. A read then needs at
//! most one edge per chain: from its last writer of the key that is visible to the reader, unless that
//! is an ancestor of the version's writer already. O(n k log n) for k chains, however stale the reads
//! are.

use super::{CommitGraph, Forced};
use crate::limits::{Limits, Spent};
use crate::transactions::parse::NONE;

/// With more chains, the bit sets of [`causal`](super::causal) are faster.
const CHAINS_MAX: usize = 1024;

/// By chain: one more than the position of the latest ancestor in it, or 0. Trailing zeros may be
/// missing.
type Clock = Vec<u32>;

/// Edges that imply all forced edges, given a topological order. `None` if there are too many chains.
pub(super) fn forced_edges(
    graph: &CommitGraph<'_>,
    order: &[u32],
    limits: &Limits<'_>,
) -> Result<Option<Vec<Forced>>, Spent> {
    let accesses = graph.accesses;
    let count = accesses.transactions();
    let sources = |node| {
        (0..).map_while(move |index| graph.visible(node, index)).filter(move |it| *it < count)
    };
    // A clock is kept only until the last transaction that needs it.
    let mut successors = vec![0_u32; count as usize];
    order.iter().flat_map(|node| sources(*node)).for_each(|it| successors[it as usize] += 1);
    let mut clocks: Vec<Clock> = vec![Vec::new(); count as usize];
    let mut chains = Chains::new(graph, &successors);
    // By key and chain: the clock values of its writers, ascending.
    let mut writers: Vec<Vec<(usize, Vec<u32>)>> = vec![Vec::new(); accesses.keys];
    let (mut forced, mut entries) = (Vec::new(), 0);
    for (now, &reader) in (1_u32..).zip(order) {
        if u64::from(now) % Limits::STEPS_BETWEEN_LOOKS == 1 && limits.is_over() {
            return Err(Spent::Time);
        }
        if 4 * entries + 2 * size_of_val(&forced[..]) > limits.memory_bytes {
            return Ok(None);
        }
        let mut clock = vec![0; chains.ends.len()];
        for source in sources(reader) {
            let more = &clocks[source as usize];
            clock.iter_mut().zip(more).for_each(|(own, more)| *own = (*own).max(*more));
        }
        for &version in accesses.reads_of(reader) {
            let writer = clocks.get(accesses.writer_of(version) as usize);
            for (chain, times) in &writers[accesses.key_of(version) as usize] {
                let implied = writer.and_then(|it| it.get(*chain)).copied().unwrap_or(0);
                let last = (clock[*chain] > implied).then(|| last_until(times, clock[*chain]));
                if let Some(time) = last.flatten().filter(|time| *time > implied) {
                    forced.push(Forced { visible: order[time as usize - 1], reader, version });
                }
            }
        }
        for source in sources(reader).map(|source| source as usize) {
            successors[source] -= 1;
            if successors[source] == 0 {
                entries -= std::mem::take(&mut clocks[source]).len();
            }
        }
        if successors[reader as usize] == 0 {
            continue;
        }
        let Some(chain) = chains.append(graph, reader, now, &mut clock) else { return Ok(None) };
        for version in accesses.writes_of(reader) {
            let of_key = &mut writers[accesses.key_of(version) as usize];
            match of_key.binary_search_by_key(&chain, |it| it.0) {
                Ok(at) => of_key[at].1.push(now),
                Err(at) => of_key.insert(at, (chain, vec![now])),
            }
        }
        entries += clock.len();
        clocks[reader as usize] = clock;
    }
    Ok(Some(forced))
}

/// The last of some ascending numbers that is at most `limit`. It is usually the very last.
fn last_until(numbers: &[u32], limit: u32) -> Option<u32> {
    let last = numbers.last().filter(|last| **last <= limit);
    last.or_else(|| numbers[..numbers.partition_point(|it| *it <= limit)].last()).copied()
}

struct Chains {
    /// By chain: the clock value of its last transaction, and whether that one's session goes on.
    ends: Vec<(u32, bool)>,
    /// By transaction: its chain.
    of: Vec<u32>,
    /// By transaction: whether its session has a later one that is visible to others.
    is_continued: Vec<bool>,
}

impl Chains {
    fn new(graph: &CommitGraph<'_>, successors: &[u32]) -> Chains {
        let mut is_continued = vec![false; successors.len()];
        for (previous, successors) in graph.accesses.previous.iter().zip(successors) {
            if let Some(is_continued) = is_continued.get_mut(*previous as usize) {
                *is_continued |= *successors > 0;
            }
        }
        Chains { ends: Vec::new(), of: vec![NONE; successors.len()], is_continued }
    }

    /// Appends a transaction to a chain that ends with one of its ancestors, or to a new one, and adds
    /// it to its own clock.
    fn append(
        &mut self,
        graph: &CommitGraph<'_>,
        transaction: u32,
        now: u32,
        clock: &mut Clock,
    ) -> Option<usize> {
        let is_ancestor = |chain: &usize| self.ends[*chain].0 == clock[*chain];
        let session = self.of.get(graph.accesses.previous[transaction as usize] as usize);
        let ended = || (0..self.ends.len()).find(|it| !self.ends[*it].1 && is_ancestor(it));
        let chain = session.map(|chain| *chain as usize).filter(is_ancestor).or_else(ended);
        let chain = chain.unwrap_or(self.ends.len());
        if chain == self.ends.len() {
            self.ends.push((0, false));
            clock.push(0);
        }
        self.ends[chain] = (now, self.is_continued[transaction as usize]);
        (self.of[transaction as usize], clock[chain]) = (chain as u32, now);
        (chain < CHAINS_MAX).then_some(chain)
    }
}
