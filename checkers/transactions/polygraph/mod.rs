//! Searches for an order of blind writes under which serializability, snapshot isolation or
//! parallel snapshot isolation holds. The problem is NP-complete (Papadimitriou, "The
//! serializability of concurrent database updates", JACM 26(4), 1979).
//!
//! As in Cobra (Tan et al., OSDI 2020) and PolySI (Huang et al., VLDB 2023), each pair of
//! transactions that write a common key is a Boolean variable. Either value adds edges to the
//! dependency graph, which must stay acyclic. Unlike there, variables are created on demand,
//! because a key with 2,000 writers has two million pairs:
//!
//! 1. [`Precedence`] keeps a topological order of the graph, at first the order of completion.
//! 2. [`Execution`] runs the transactions in that order. If it reaches the end, the level holds.
//! 3. Otherwise it names two writers that conflict. The search decides their order, which moves
//!    some transactions, and the execution resumes at the first one that moved.
//! 4. A cycle becomes a clause, from which [`Clauses`] learns. A learned clause of one literal is a
//!    forced edge, and an empty one is a violation.
//!
//! If a first attempt stalls, the next begins with the orders that the graph forces ([`inference`]).
//! A conflict undoes only the decisions after its cause, and undoing a decision leaves the order
//! as it is. Independent parts of a history are therefore solved independently. Where the search
//! stalls it sets the key aside, so a hard part cannot hide a violation in another.

mod clauses;
mod execution;
mod inference;
mod precedence;

use rustc_hash::FxHashSet;

use super::accesses::Accesses;
use super::cycle::{ANTI, Kinds, Link, OVERWRITES};
use super::graph::compress;
use super::level::Level;
use crate::limits::{Budget, Spent};
use clauses::{Clauses, Literal};
use execution::{Execution, Obstacle};
use precedence::Precedence;

/// How many nodes and edges are visited for one step of the budget.
const WORK_PER_STEP: u64 = 256;

/// The same for the nodes of a pass of [`inference`].
const NODES_PER_STEP: u64 = 16;

/// Two writers are swapped only if that moves transactions this many times less than keeping their order.
const SWAP_PENALTY: usize = 2;

/// If the first transaction of each pair commits before the second, this cycle is forbidden.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Case {
    pub assumed: Vec<(u32, u32)>,
    pub cycle: Vec<Link>,
}

#[derive(Debug)]
pub(super) enum Answer {
    Holds,
    /// Every order of the writes matches one of the cases.
    Violated(Vec<Case>),
    /// More patience may decide the level.
    Stalled,
}

/// How long one search keeps trying.
#[derive(Debug, Clone, Copy)]
pub(super) struct Effort {
    /// The search stalls after this many conflicts without progress.
    pub patience: u64,
    /// Whether it begins by inferring the forced orders.
    pub infers: bool,
    /// Whether after a stall it looks for a violation in the rest of the history.
    pub seeks_violation: bool,
}

/// The levels apart from session order and real time.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Isolation {
    Serial,
    Snapshot,
    ParallelSnapshot,
}

/// Searches at a level that implies parallel snapshot isolation. Every transaction must be
/// internally consistent.
pub(super) fn search(
    accesses: &Accesses,
    level: Level,
    effort: Effort,
    budget: &Budget<'_>,
) -> Result<Answer, Spent> {
    let isolation = match level {
        _ if level.implies(Level::Serializable) => Isolation::Serial,
        _ if level.implies(Level::SnapshotIsolation) => Isolation::Snapshot,
        _ => Isolation::ParallelSnapshot,
    };
    let readers = Readers::new(accesses);
    let graph = match Precedence::new(accesses, &readers, isolation, level) {
        Ok(graph) => graph,
        Err(cycle) => return Ok(Answer::Violated(vec![Case { assumed: Vec::new(), cycle }])),
    };
    let execution = Execution::new(accesses, &readers, isolation);
    Search { accesses, readers, isolation, graph, execution, clauses: Clauses::default() }
        .run(effort, budget)
}

/// The readers of each version.
struct Readers {
    starts: Vec<u32>,
    readers: Vec<u32>,
}

impl Readers {
    fn new(accesses: &Accesses) -> Readers {
        let reads = |reader| accesses.reads_of(reader).iter().map(move |v| (*v, reader));
        let pairs: Vec<(u32, u32)> = (0..accesses.transactions()).flat_map(reads).collect();
        let (starts, readers) = compress(accesses.key.len(), &pairs);
        Readers { starts, readers }
    }

    fn of(&self, version: u32) -> &[u32] {
        let at = version as usize;
        &self.readers[self.starts[at] as usize..self.starts[at + 1] as usize]
    }
}

struct Search<'a> {
    accesses: &'a Accesses,
    readers: Readers,
    isolation: Isolation,
    graph: Precedence,
    execution: Execution<'a>,
    clauses: Clauses,
}

impl Search<'_> {
    fn run(mut self, effort: Effort, budget: &Budget<'_>) -> Result<Answer, Spent> {
        if effort.infers
            && let Some(conflict) = self.infer(budget)?
        {
            return Ok(Answer::Violated(self.clauses.core(conflict)));
        }
        let (mut furthest, mut conflicts, mut is_complete) = (0, 0, true);
        loop {
            self.spend(budget)?;
            let conflict = match self.propagate() {
                Err(conflict) => conflict,
                Ok(()) => {
                    let Some((key, obstacle)) = self.execution.advance(&self.graph) else {
                        return Ok(if is_complete { Answer::Holds } else { Answer::Stalled });
                    };
                    if self.execution.cursor > furthest {
                        (furthest, conflicts) = (self.execution.cursor, 0);
                    }
                    if conflicts > effort.patience {
                        if !effort.seeks_violation {
                            return Ok(Answer::Stalled);
                        }
                        self.execution.set_aside(key, furthest);
                        (conflicts, is_complete) = (0, false);
                        continue;
                    }
                    match self.decide(obstacle) {
                        Ok(()) => continue,
                        Err(conflict) => conflict,
                    }
                }
            };
            conflicts += 1;
            if !self.clauses.learn(conflict) {
                return Ok(Answer::Violated(self.clauses.core(conflict)));
            }
            self.graph.retract(|literal| !self.clauses.is_true(literal));
        }
    }

    fn spend(&mut self, budget: &Budget<'_>) -> Result<(), Spent> {
        let work = std::mem::take(&mut self.graph.work) + self.execution.take_work();
        budget.spend(1 + work / WORK_PER_STEP)?;
        budget.hold(self.clauses.bytes() + self.graph.bytes())
    }

    /// Assigns forced orders until none is left, or returns a clause that they falsify.
    fn infer(&mut self, budget: &Budget<'_>) -> Result<Option<u32>, Spent> {
        loop {
            budget.spend(self.graph.order.len() as u64 / NODES_PER_STEP)?;
            let mut has_changed = false;
            for (pair, edge) in self.inferences() {
                let literal = self.clauses.literal(pair);
                if self.clauses.is_true(literal) {
                    continue;
                }
                let Err((literals, cycle)) = self.graph.ancestors(edge, !literal, |_| true) else {
                    continue;
                };
                let reason = self.clauses.forbid(literals, cycle);
                if self.clauses.is_true(!literal) {
                    return Ok(Some(reason));
                }
                self.clauses.assign(literal, reason);
                if let Err(conflict) = self.propagate() {
                    return Ok(Some(conflict));
                }
                self.spend(budget)?;
                has_changed = true;
            }
            if !has_changed {
                return Ok(None);
            }
        }
    }

    /// The readers that precede the transaction that overwrites a version.
    fn overwritten_readers(&self, version: u32) -> impl Iterator<Item = u32> {
        let counts = self.isolation != Isolation::ParallelSnapshot;
        self.readers.of(version).iter().copied().filter(move |_| counts)
    }

    /// Adds the edges of every new literal. An error is a clause whose literals are all false.
    fn propagate(&mut self) -> Result<(), u32> {
        while let Some(literal) = self.clauses.propagate_next()? {
            for edge in self.edges(self.clauses.pair(literal)) {
                let is_fixed = |literal| self.clauses.is_fixed(literal);
                match self.graph.ancestors(edge, literal, is_fixed) {
                    Ok(None) => {}
                    Ok(Some(position)) => {
                        self.execution.rewind(&self.graph, position);
                        self.graph.reorder(edge);
                    }
                    Err((literals, cycle)) => return Err(self.clauses.forbid(literals, cycle)),
                }
                self.graph.add(edge, literal);
            }
        }
        Ok(())
    }

    /// Assigns a variable so that the obstacle disappears. An error is as in [`Self::propagate`].
    fn decide(&mut self, obstacle: Obstacle) -> Result<(), u32> {
        let literal = match obstacle {
            Obstacle::Writers(one, other) => {
                let position = |it: u32| self.graph.initial_position(self.graph.nodes.commit(it));
                let kept =
                    if position(one) < position(other) { (one, other) } else { (other, one) };
                let swapped = (kept.1, kept.0);
                let is_kept = self.displacement(kept) <= SWAP_PENALTY * self.displacement(swapped);
                self.clauses.literal(if is_kept { kept } else { swapped })
            }
            Obstacle::Cycle(Case { assumed, cycle }) => {
                let literals: Vec<Literal> =
                    assumed.into_iter().map(|pair| self.clauses.literal(pair)).collect();
                match literals.iter().find(|literal| !self.clauses.is_true(**literal)) {
                    Some(literal) => !*literal,
                    None => return Err(self.clauses.forbid(literals, cycle)),
                }
            }
        };
        self.clauses.decide(literal);
        Ok(())
    }

    /// How far an order of two writers moves a transaction from the initial order at most. That order
    /// is mostly right, so the smaller change is tried first. Distances in the current order would let
    /// each bad decision justify the next, and the order would drift without bound.
    fn displacement(&self, pair: (u32, u32)) -> usize {
        let distance = |(source, target, _)| {
            self.graph.initial_position(source).saturating_sub(self.graph.initial_position(target))
        };
        self.edges(pair).into_iter().map(distance).max().unwrap_or(0)
    }

    /// The edges that follow if the first writer commits before the second.
    fn edges(&self, (first, second): (u32, u32)) -> Vec<(u32, u32, Kinds)> {
        let (accesses, nodes) = (self.accesses, self.graph.nodes);
        let mut edges = vec![(nodes.commit(first), nodes.begin(second), OVERWRITES)];
        let is_overwritten = |v: &u32| accesses.written(second, accesses.key_of(*v)).is_some();
        let versions = accesses.writes_of(first).filter(is_overwritten);
        let mut added = FxHashSet::default();
        for reader in versions.flat_map(|version| self.overwritten_readers(version)) {
            if reader != second && added.insert(reader) {
                edges.push((nodes.begin(reader), nodes.commit(second), ANTI));
            }
        }
        edges
    }
}

#[cfg(test)]
mod tests;
