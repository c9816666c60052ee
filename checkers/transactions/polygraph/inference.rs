//! Finds the orders of writers that the graph forces, like the pruning of Cobra and PolySI.
//!
//! A precedes B if it leads to B, or to a reader of B's version, because the other order closes a
//! cycle. Reachability is computed only within a window of the topological order, which keeps a
//! pass linear. The search finds whatever this misses.

use super::Search;
use super::precedence::{Edge, Precedence};
use crate::transactions::cycle::{ANTI, OVERWRITES};
use crate::transactions::parse::{INITIAL, NONE};

const WORDS: usize = 64;
const WINDOW: usize = 64 * WORDS;

/// How many of the latest writers of a key are considered for each access.
const WRITERS: usize = 16;

/// The first writer precedes the second. The edge follows from the other order and closes a cycle.
pub(super) type Inference = ((u32, u32), Edge);

/// The nearby ancestors of the last [`WINDOW`] nodes, each including itself. Word i of a node has
/// the positions in the i-th word before its own.
struct Ancestors<'g> {
    graph: &'g Precedence,
    sets: Vec<[u64; WORDS]>,
    visited: usize,
}

impl Ancestors<'_> {
    fn visit(&mut self, node: u32) {
        let position = self.visited;
        let mut set = [0; WORDS];
        set[0] = 1 << (position % 64);
        for (source, ..) in self.graph.sources(node) {
            let source = self.graph.position(source);
            let near = set.get_mut(position / 64 - source / 64..).unwrap_or_default();
            near.iter_mut().zip(&self.sets[source % WINDOW]).for_each(|(own, more)| *own |= more);
        }
        self.sets[position % WINDOW] = set;
        self.visited += 1;
    }

    /// Whether the source leads to the target; `None` if they are too far apart to tell.
    fn leads(&self, source: u32, target: u32) -> Option<bool> {
        let (source, target) = (self.graph.position(source), self.graph.position(target));
        if source > target {
            return Some(false);
        }
        (self.visited - target <= WINDOW).then_some(())?;
        let word = self.sets[target % WINDOW].get(target / 64 - source / 64)?;
        Some(word & 1 << (source % 64) != 0)
    }
}

impl Search<'_> {
    /// One pass over the order. Leaves out orders that add nothing to the graph.
    pub(super) fn inferences(&self) -> Vec<Inference> {
        let (accesses, graph, nodes) = (self.accesses, &self.graph, self.graph.nodes);
        let sets = vec![[0; WORDS]; WINDOW.min(graph.order.len())];
        let mut ancestors = Ancestors { graph, sets, visited: 0 };
        let mut latest: Vec<u32> = (0..accesses.keys as u32).collect();
        let mut replaced = vec![NONE; accesses.key.len()];
        let mut found = Vec::new();
        for &node in &graph.order {
            ancestors.visit(node);
            let Some(transaction) = nodes.transaction(node) else { continue };
            let mut infer = |version: u32, is_read: bool| {
                let second = accesses.writer_of(version);
                let last = latest[accesses.key_of(version) as usize];
                let older = std::iter::successors(Some(last), |v| Some(replaced[*v as usize]));
                let versions = older.take_while(|older| accesses.writer_of(*older) != INITIAL);
                for older in versions.take(WRITERS).filter(|older| *older != version) {
                    let first = accesses.writer_of(older);
                    let (target, kind) = match is_read {
                        true => (nodes.commit(first), ANTI),
                        false => (nodes.begin(first), OVERWRITES),
                    };
                    let is_new = |source, target| ancestors.leads(source, target) == Some(false);
                    let is_useful = || {
                        let mut readers = self.overwritten_readers(older);
                        is_new(nodes.commit(first), nodes.begin(second))
                            || readers.any(|it| is_new(nodes.begin(it), nodes.commit(second)))
                    };
                    if ancestors.leads(target, node) == Some(true) && is_useful() {
                        found.push(((first, second), (node, target, kind)));
                    }
                }
            };
            if node == nodes.begin(transaction) {
                let reads = accesses.reads_of(transaction).iter();
                reads.filter(|v| accesses.writer_of(**v) != INITIAL).for_each(|v| infer(*v, true));
            }
            if node == nodes.commit(transaction) {
                accesses.writes_of(transaction).for_each(|version| infer(version, false));
                for version in accesses.writes_of(transaction) {
                    let latest = &mut latest[accesses.key_of(version) as usize];
                    replaced[version as usize] = std::mem::replace(latest, version);
                }
            }
        }
        found
    }
}
