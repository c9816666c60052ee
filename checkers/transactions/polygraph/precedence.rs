//! The dependency graph of the search, with a topological order that is repaired as edges are added
//! (Marchetti-Spaccamela, Nanni and Rohnert, "Maintaining a topological order under edge
//! insertions", Information Processing Letters 59(1), 1996).

use std::collections::VecDeque;

use super::clauses::Literal;
use super::{Isolation, Readers};
use crate::history::Time;
use crate::transactions::accesses::Accesses;
use crate::transactions::cycle::{
    ANTI, Kinds, LINK, Link, OVERWRITES, PROCESS, READS, REAL_TIME, contract,
};
use crate::transactions::graph::compress;
use crate::transactions::level::Level;
use crate::transactions::parse::{INITIAL, NONE};
use crate::transactions::topological::{positions, shortest_path, sort};

/// Source, target and kind.
pub(super) type Edge = (u32, u32, Kinds);

/// The numbering of nodes. Under snapshot isolation a transaction has two: it reads at its begin
/// and writes at its commit. Auxiliary nodes follow those of the transactions.
#[derive(Debug, Clone, Copy)]
pub(super) struct Nodes {
    transactions: u32,
    /// 1 if a transaction has two nodes, else 0.
    shift: u32,
}

impl Nodes {
    pub fn begin(self, transaction: u32) -> u32 {
        transaction << self.shift
    }

    pub fn commit(self, transaction: u32) -> u32 {
        self.begin(transaction) + self.shift
    }

    pub fn transaction(self, node: u32) -> Option<u32> {
        Some(node >> self.shift).filter(|number| *number < self.transactions)
    }

    /// The cycle between transactions, from the source and kind of each edge between nodes.
    fn links(self, edges: impl Iterator<Item = (u32, Kinds)>) -> Vec<Link> {
        let edges: Vec<(u32, Kinds)> = edges
            .filter(|edge| edge.1 != LINK)
            .map(|edge| (edge.0 >> self.shift, edge.1))
            .collect();
        let pairs = edges.iter().zip(edges.iter().cycle().skip(1));
        contract(pairs.map(|(&(from, kind), &(to, _))| Link { from, to, kind }))
    }
}

/// An edge that holds while its literal is true.
struct Assumed {
    edge: Edge,
    literal: Literal,
    /// The previous assumed edge with the same target.
    next: u32,
}

/// How a backward search reached a node: by the edge from it to `onward`.
#[derive(Clone, Copy, Default)]
struct Visit {
    search: u64,
    onward: u32,
    kind: Kinds,
    literal: Option<Literal>,
}

pub(super) struct Precedence {
    pub nodes: Nodes,
    pub order: Vec<u32>,
    positions: Vec<u32>,
    initial_positions: Vec<u32>,
    /// The known edges by target.
    starts: Vec<u32>,
    sources: Vec<(u32, Kinds)>,
    assumed: Vec<Assumed>,
    /// By node: the last assumed edge that leads to it.
    heads: Vec<u32>,
    visits: Vec<Visit>,
    search: u64,
    /// Nodes and edges visited since the caller last reset this.
    pub work: u64,
}

impl Precedence {
    /// The graph of the known edges. An error is a cycle among them.
    pub fn new(
        accesses: &Accesses,
        readers: &Readers,
        isolation: Isolation,
        level: Level,
    ) -> Result<Precedence, Vec<Link>> {
        let transactions = accesses.transactions();
        let nodes = Nodes { transactions, shift: u32::from(isolation == Isolation::Snapshot) };
        let mut known = Known { accesses, nodes, count: nodes.begin(transactions), edges: vec![] };
        known.add_dependencies(level.has_sessions());
        if isolation != Isolation::ParallelSnapshot {
            known.add_anti_dependencies(readers);
        }
        if level.has_real_time() && !accesses.times.is_empty() {
            known.add_real_time();
        }
        let Known { count, edges, .. } = known;
        let (starts, sources) = compress(count as usize, &edges);
        drop(edges);
        let of = |node: u32| {
            &sources[starts[node as usize] as usize..starts[node as usize + 1] as usize]
        };
        let predecessor = |node, index| of(node).get(index).map(|edge: &(u32, Kinds)| edge.0);
        let roots = accesses.likely_order.iter().map(|transaction| nodes.commit(*transaction));
        let order = sort(count, roots, predecessor).map_err(|node| {
            let path = shortest_path(count, (node, node), predecessor);
            nodes.links(path.into_iter().map(|(target, index)| of(target)[index]))
        })?;
        let positions = positions(count, &order);
        Ok(Precedence {
            nodes,
            initial_positions: positions.clone(),
            positions,
            order,
            starts,
            sources,
            assumed: Vec::new(),
            heads: vec![NONE; count as usize],
            visits: vec![Visit::default(); count as usize],
            search: 0,
            work: 0,
        })
    }

    pub fn position(&self, node: u32) -> usize {
        self.positions[node as usize] as usize
    }

    /// The position before any edge was assumed.
    pub fn initial_position(&self, node: u32) -> usize {
        self.initial_positions[node as usize] as usize
    }

    /// The memory of the assumed edges.
    pub fn bytes(&self) -> usize {
        self.assumed.capacity() * size_of::<Assumed>()
    }

    /// The edges that lead to a node: source, kind and, if it is assumed, the literal.
    pub fn sources(&self, node: u32) -> impl Iterator<Item = (u32, Kinds, Option<Literal>)> {
        let at = node as usize;
        let known = &self.sources[self.starts[at] as usize..self.starts[at + 1] as usize];
        let assumed = self.assumed.get(self.heads[at] as usize);
        let assumed = std::iter::successors(assumed, |it| self.assumed.get(it.next as usize));
        let known = known.iter().map(|&(source, kind)| (source, kind, None));
        known.chain(assumed.map(|it| (it.edge.0, it.edge.2, Some(it.literal))))
    }

    /// Finds the nodes that must move before a new edge's target, for [`Self::reorder`]. Returns
    /// the first position that will change, if any.
    ///
    /// # Errors
    /// The literals and links of a cycle that the edge closes. It has few literals that are not
    /// fixed, so that the clause is short.
    pub fn ancestors(
        &mut self,
        (source, target, kind): Edge,
        literal: Literal,
        is_fixed: impl Fn(Literal) -> bool,
    ) -> Result<Option<usize>, (Vec<Literal>, Vec<Link>)> {
        let first = self.position(target);
        if self.position(source) < first {
            return Ok(None);
        }
        self.search += 1;
        let search = self.search;
        let start = Visit { search, onward: target, kind, literal: Some(literal) };
        let (mut free, mut costly) = (VecDeque::from([(source, start)]), VecDeque::new());
        while let Some((node, visit)) = free.pop_front().or_else(|| costly.pop_front()) {
            if self.visits[node as usize].search == search {
                continue;
            }
            self.visits[node as usize] = visit;
            if node == target {
                return Err(self.cycle(target));
            }
            let mut work = 1;
            for (from, kind, literal) in self.sources(node) {
                work += 1;
                if self.position(from) >= first && self.visits[from as usize].search != search {
                    let queue = if literal.is_none_or(&is_fixed) { &mut free } else { &mut costly };
                    queue.push_back((from, Visit { search, onward: node, kind, literal }));
                }
            }
            self.work += work;
        }
        Ok(Some(first))
    }

    fn cycle(&self, start: u32) -> (Vec<Literal>, Vec<Link>) {
        let visit = |node: u32| self.visits[node as usize];
        let next = |node: &u32| Some(visit(*node).onward).filter(|next| *next != start);
        let nodes = std::iter::successors(Some(start), next);
        let literals = nodes.clone().filter_map(|node| visit(node).literal).collect();
        (literals, self.nodes.links(nodes.map(|node| (node, visit(node).kind))))
    }

    /// Moves the nodes that [`Self::ancestors`] found before the target of the edge.
    pub fn reorder(&mut self, (source, target, _): Edge) {
        let (first, last) = (self.position(target), self.position(source));
        let window = &mut self.order[first..=last];
        let is_moved = |node: &u32| self.visits[*node as usize].search == self.search;
        let (moved, others): (Vec<u32>, Vec<u32>) = window.iter().copied().partition(is_moved);
        for (offset, node) in moved.into_iter().chain(others).enumerate() {
            window[offset] = node;
            self.positions[node as usize] = (first + offset) as u32;
        }
        self.work += window.len() as u64;
    }

    /// Adds an edge that agrees with the order.
    pub fn add(&mut self, edge: Edge, literal: Literal) {
        let next = std::mem::replace(&mut self.heads[edge.1 as usize], self.assumed.len() as u32);
        self.assumed.push(Assumed { edge, literal, next });
    }

    /// Removes the last edges while their literals are undone. The order stays topological.
    pub fn retract(&mut self, is_undone: impl Fn(Literal) -> bool) {
        while let Some(last) = self.assumed.pop_if(|last| is_undone(last.literal)) {
            self.heads[last.edge.1 as usize] = last.next;
        }
    }
}

/// Collects the edges that hold under every order of the writes.
struct Known<'a> {
    accesses: &'a Accesses,
    nodes: Nodes,
    count: u32,
    /// Target, then source and kind.
    edges: Vec<(u32, (u32, Kinds))>,
}

impl Known<'_> {
    fn add(&mut self, (source, target, kind): Edge) {
        self.edges.push((target, (source, kind)));
    }

    fn add_node(&mut self) -> u32 {
        self.count += 1;
        self.count - 1
    }

    /// The first transaction commits before the second begins.
    fn add_visible(&mut self, from: u32, to: u32, kind: Kinds) {
        self.add((self.nodes.commit(from), self.nodes.begin(to), kind));
    }

    fn add_dependencies(&mut self, has_sessions: bool) {
        let (accesses, nodes) = (self.accesses, self.nodes);
        for (transaction, &previous) in (0..).zip(&accesses.previous) {
            if nodes.shift > 0 {
                self.add((nodes.begin(transaction), nodes.commit(transaction), LINK));
            }
            if has_sessions && previous != NONE {
                self.add_visible(previous, transaction, PROCESS);
            }
            let writers = accesses.reads_of(transaction).iter().map(|v| accesses.writer_of(*v));
            for writer in writers.filter(|writer| *writer != INITIAL) {
                self.add_visible(writer, transaction, READS);
            }
        }
        accesses.known.iter().for_each(|link| self.add_visible(link.from, link.to, link.kind));
    }

    /// A reader that also writes the key installs the next version, so the other readers precede
    /// it. Readers of an initial version precede every writer, through one auxiliary node per key.
    fn add_anti_dependencies(&mut self, readers: &Readers) {
        let (accesses, nodes) = (self.accesses, self.nodes);
        // By key: the source of the edges to its writers.
        let mut first: Vec<Option<(u32, Kinds)>> = vec![None; accesses.keys];
        for (version, &key) in (0..).zip(&accesses.key) {
            let (writer, readers) = (accesses.writer_of(version), readers.of(version));
            let updater = readers.iter().copied().find(|r| accesses.written(*r, key).is_some());
            let target = match updater {
                Some(updater) => Some(nodes.commit(updater)),
                None => (writer == INITIAL && !readers.is_empty()).then(|| self.add_node()),
            };
            if let Some(target) = target {
                for reader in readers.iter().filter(|reader| Some(**reader) != updater) {
                    self.add((nodes.begin(*reader), target, ANTI));
                }
            }
            if writer == INITIAL {
                let kind = if updater.is_some() { OVERWRITES } else { LINK };
                first[key as usize] = target.map(|target| (target, kind));
                continue;
            }
            match first[key as usize] {
                Some((source, LINK)) => self.add((source, nodes.commit(writer), LINK)),
                Some((source, kind)) if source != nodes.commit(writer) => {
                    self.add((source, nodes.begin(writer), kind));
                }
                _ => {}
            }
        }
    }

    /// A chain with one auxiliary node per completion keeps the number of edges linear.
    fn add_real_time(&mut self) {
        let (accesses, nodes) = (self.accesses, self.nodes);
        let times = |transaction: &u32| accesses.times[*transaction as usize];
        let mut completed = accesses.likely_order.clone();
        completed.retain(|transaction| times(transaction).1 != Time::MAX);
        let end = |transaction: &u32| times(transaction).1.max(times(transaction).0);
        completed.sort_by_key(end);
        let first = self.count;
        for transaction in &completed {
            let moment = self.add_node();
            if moment > first {
                self.add((moment - 1, moment, LINK));
            }
            self.add((nodes.commit(*transaction), moment, REAL_TIME));
        }
        for transaction in &accesses.likely_order {
            let earlier = completed.partition_point(|other| end(other) < times(transaction).0);
            if earlier > 0 {
                self.add((first + earlier as u32 - 1, nodes.begin(*transaction), LINK));
            }
        }
    }
}
