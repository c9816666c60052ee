//! Decides the levels from read committed to strong session causal in polynomial time.
//!
//! If T reads a key from W, every other writer of that key that is visible to T commits before W.
//! A level holds if and only if these forced edges, the known dependencies and, where it counts,
//! session order have no cycle (Biswas and Enea, "On the complexity of checking transactional
//! consistency", OOPSLA 2019). The levels differ in which writers are visible:
//!
//! | level | visible to a read of T |
//! | --- | --- |
//! | read committed | none |
//! | monotonic atomic view | those that T read from earlier |
//! | read atomic | those that T reads from; with sessions also its predecessors |
//! | causal | the transitive closure of that |

mod atomic;
mod causal;
mod clocks;
mod proof;

use super::accesses::Accesses;
use super::graph::compress;
use super::level::Level;
use super::parse::{INITIAL, NONE};
use super::topological;
use crate::limits::{Limits, Spent};
pub(super) use proof::Dependency;

/// About the cost of [`clocks`], in the visits of [`causal`] per transaction.
const WORK_PER_TRANSACTION: usize = 8;

/// Whether [`violation`] decides the level.
pub(super) fn decides(level: Level) -> bool {
    Level::StrongSessionCausal.implies(level) && level.implies(Level::ReadCommitted)
}

/// A cycle that violates the level, or one read of an overwritten initial value. From read atomic
/// up, every transaction must be internally consistent.
pub(super) fn violation(
    accesses: &Accesses,
    level: Level,
    limits: &Limits<'_>,
) -> Result<Option<Vec<Dependency>>, Spent> {
    violation_within(accesses, level, limits, WORK_PER_TRANSACTION)
}

/// The bit sets of [`causal`] may visit each transaction `visits` times on average before [`clocks`]
/// are tried.
fn violation_within(
    accesses: &Accesses,
    level: Level,
    limits: &Limits<'_>,
    visits: usize,
) -> Result<Option<Vec<Dependency>>, Spent> {
    let mut graph = CommitGraph::new(accesses, level);
    if level.implies(Level::MonotonicAtomicView) && !graph.is_transitive {
        atomic::from_reads(accesses, level.implies(Level::ReadAtomic), &mut graph.forced);
        if graph.has_sessions {
            atomic::from_sessions(accesses, &mut graph.forced);
        }
    }
    let mut order = accesses.likely_order.clone();
    let (mut work, mut has_all_edges) = (Some(visits * order.len()), !graph.is_transitive);
    loop {
        order = match graph.sort(order) {
            Ok(order) => order,
            Err(Conflict::Initial(edge)) => return Ok(Some(vec![graph.explain(edge)])),
            Err(Conflict::Cycle(node)) => return Ok(Some(graph.cycle(node))),
        };
        if has_all_edges {
            return Ok(None);
        }
        let round = causal::Round::new(&graph, &order);
        if let Some(left) = work {
            work = left.checked_sub(round.work());
            if work.is_none() && graph.has_sessions {
                if let Some(all) = clocks::forced_edges(&graph, &order, limits)? {
                    (graph.forced, has_all_edges) = (all, true);
                    continue;
                }
            } else if work.is_none() && holds_with_sessions(accesses, limits)? {
                return Ok(None);
            }
        }
        let contradicted = round.contradicted_edges(&graph, &order, limits)?;
        if contradicted.is_empty() {
            return Ok(None);
        }
        graph.forced.extend(contradicted);
        if graph.forced.len() * 2 * size_of::<Forced>() > limits.memory_bytes {
            return Err(Spent::Memory);
        }
    }
}

/// Whether [`clocks`] show that strong session causal holds, which implies causal.
fn holds_with_sessions(accesses: &Accesses, limits: &Limits<'_>) -> Result<bool, Spent> {
    let mut graph = CommitGraph::new(accesses, Level::StrongSessionCausal);
    let Ok(order) = graph.sort(accesses.likely_order.clone()) else { return Ok(false) };
    let Some(forced) = clocks::forced_edges(&graph, &order, limits)? else { return Ok(false) };
    graph.forced = forced;
    Ok(graph.sort(order).is_ok())
}

/// `visible` commits before the writer of `version`: it wrote the same key, and it is visible to
/// `reader`, which read `version`.
#[derive(Debug, Clone, Copy)]
struct Forced {
    visible: u32,
    reader: u32,
    version: u32,
}

/// The constraints on the commit order.
struct CommitGraph<'a> {
    accesses: &'a Accesses,
    has_sessions: bool,
    is_transitive: bool,
    forced: Vec<Forced>,
    /// Known and forced edges by target, as indices into both lists one after the other.
    starts: Vec<u32>,
    edges: Vec<u32>,
}

/// Why a [`CommitGraph`] has no order.
enum Conflict {
    /// An edge to the initial state.
    Initial(Forced),
    /// A node on a cycle.
    Cycle(u32),
}

impl<'a> CommitGraph<'a> {
    fn new(accesses: &'a Accesses, level: Level) -> CommitGraph<'a> {
        CommitGraph {
            accesses,
            has_sessions: level.has_sessions(),
            is_transitive: level.implies(Level::Causal),
            forced: Vec::new(),
            starts: Vec::new(),
            edges: Vec::new(),
        }
    }

    /// A topological order near the given one.
    fn sort(&mut self, order: Vec<u32>) -> Result<Vec<u32>, Conflict> {
        let is_initial = |edge: &&Forced| self.accesses.writer_of(edge.version) == INITIAL;
        if let Some(edge) = self.forced.iter().find(is_initial) {
            return Err(Conflict::Initial(*edge));
        }
        self.index();
        let predecessor = |node, index| self.predecessor(node, index);
        topological::sort(self.accesses.transactions(), order, predecessor).map_err(Conflict::Cycle)
    }

    fn index(&mut self) {
        let known = self.accesses.known.iter().map(|link| link.to);
        let forced = self.forced.iter().map(|edge| self.accesses.writer_of(edge.version));
        let pairs: Vec<(u32, u32)> = known.chain(forced).zip(0..).collect();
        (self.starts, self.edges) = compress(self.accesses.transactions() as usize, &pairs);
    }

    /// The directly visible transactions: the session predecessor, then the writer of each read.
    fn visible(&self, node: u32, index: usize) -> Option<u32> {
        match index {
            0 if self.has_sessions => Some(self.accesses.previous[node as usize]),
            0 => Some(NONE),
            _ => Some(self.accesses.writer_of(*self.accesses.reads_of(node).get(index - 1)?)),
        }
    }

    /// The known or forced edge at an index after those of [`Self::visible`].
    fn edge(&self, node: u32, index: usize) -> Option<usize> {
        let offset = index.checked_sub(self.accesses.reads_of(node).len() + 1)?;
        let at = self.starts[node as usize] as usize + offset;
        (at < self.starts[node as usize + 1] as usize).then(|| self.edges[at] as usize)
    }

    fn predecessor(&self, node: u32, index: usize) -> Option<u32> {
        self.visible(node, index).or_else(|| {
            let (edge, known) = (self.edge(node, index)?, &self.accesses.known);
            Some(
                known.get(edge).map_or_else(|| self.forced[edge - known.len()].visible, |l| l.from),
            )
        })
    }
}

#[cfg(test)]
mod tests;
