//! Runs the transactions in the current order of the graph until one cannot run.

use std::collections::VecDeque;

use super::precedence::Precedence;
use super::{Case, Isolation, Readers};
use crate::transactions::accesses::Accesses;
use crate::transactions::cycle::{ANTI, Link, OVERWRITES};
use crate::transactions::parse::{INITIAL, NONE};

/// For how many further positions a key is set aside.
const SET_ASIDE: usize = 1024;

/// Why the current order does not explain the history.
pub(super) enum Obstacle {
    /// Two writers of a key overlap, or the second overwrites a version that is still to be read.
    Writers(u32, u32),
    /// Under parallel snapshot isolation: a cycle with one anti-dependency.
    Cycle(Case),
}

/// The last version of each key, with an undo log.
struct Latest {
    of_key: Vec<u32>,
    /// By version: the one that it replaced.
    replaced: Vec<u32>,
}

impl Latest {
    fn new(accesses: &Accesses) -> Latest {
        let of_key = (0..accesses.keys as u32).collect();
        Latest { of_key, replaced: vec![NONE; accesses.key.len()] }
    }

    fn apply(&mut self, accesses: &Accesses, transaction: u32) {
        for version in accesses.writes_of(transaction) {
            let latest = &mut self.of_key[accesses.key_of(version) as usize];
            self.replaced[version as usize] = std::mem::replace(latest, version);
        }
    }

    fn undo(&mut self, accesses: &Accesses, transaction: u32) {
        for version in accesses.writes_of(transaction) {
            self.of_key[accesses.key_of(version) as usize] = self.replaced[version as usize];
        }
    }
}

pub(super) struct Execution<'a> {
    accesses: &'a Accesses,
    isolation: Isolation,
    /// The nodes before this position have run.
    pub cursor: usize,
    begun: Latest,
    committed: Latest,
    /// By version: how many of its reads have not run.
    unread: Vec<u32>,
    /// By key: its obstacles are ignored before this position.
    ignored_before: Vec<usize>,
    /// For [`Self::missed`], by transaction: the last search that reached it, its edge towards the
    /// reader, and whether that edge is only assumed.
    onward: Vec<(u64, Link, bool)>,
    search: u64,
    work: u64,
}

impl<'a> Execution<'a> {
    pub fn new(accesses: &'a Accesses, readers: &Readers, isolation: Isolation) -> Self {
        let versions = 0..accesses.key.len() as u32;
        Execution {
            accesses,
            isolation,
            cursor: 0,
            begun: Latest::new(accesses),
            committed: Latest::new(accesses),
            unread: versions.map(|version| readers.of(version).len() as u32).collect(),
            ignored_before: vec![0; accesses.keys],
            onward: Vec::new(),
            search: 0,
            work: 0,
        }
    }

    /// How many nodes were visited since the last call.
    pub fn take_work(&mut self) -> u64 {
        std::mem::take(&mut self.work)
    }

    /// Ignores the obstacles on a key until well after this position.
    pub fn set_aside(&mut self, key: u32, position: usize) {
        self.ignored_before[key as usize] = position + SET_ASIDE;
    }

    /// Runs up to the next obstacle and returns it with its key; `None` at the end.
    pub fn advance(&mut self, graph: &Precedence) -> Option<(u32, Obstacle)> {
        while let Some(&node) = graph.order.get(self.cursor) {
            let obstacle = graph.nodes.transaction(node).and_then(|number| {
                self.run(graph, node, number);
                self.obstacle(graph, node, number)
            });
            self.cursor += 1;
            self.work += 1;
            if obstacle.is_some() {
                self.rewind(graph, self.cursor - 1);
                return obstacle;
            }
        }
        None
    }

    fn run(&mut self, graph: &Precedence, node: u32, transaction: u32) {
        let accesses = self.accesses;
        if node == graph.nodes.begin(transaction) {
            accesses.reads_of(transaction).iter().for_each(|v| self.unread[*v as usize] -= 1);
            self.begun.apply(accesses, transaction);
        }
        if node == graph.nodes.commit(transaction) {
            self.committed.apply(accesses, transaction);
        }
    }

    /// Undoes the nodes from this position on.
    pub fn rewind(&mut self, graph: &Precedence, position: usize) {
        let accesses = self.accesses;
        while self.cursor > position {
            self.cursor -= 1;
            let node = graph.order[self.cursor];
            let Some(transaction) = graph.nodes.transaction(node) else { continue };
            if node == graph.nodes.begin(transaction) {
                accesses.reads_of(transaction).iter().for_each(|v| self.unread[*v as usize] += 1);
                self.begun.undo(accesses, transaction);
            }
            if node == graph.nodes.commit(transaction) {
                self.committed.undo(accesses, transaction);
            }
        }
    }

    /// What is wrong with the node that has just run.
    fn obstacle(
        &mut self,
        graph: &Precedence,
        node: u32,
        transaction: u32,
    ) -> Option<(u32, Obstacle)> {
        let accesses = self.accesses;
        if self.isolation == Isolation::ParallelSnapshot {
            return accesses.reads_of(transaction).iter().find_map(|&version| {
                let key = accesses.key_of(version);
                let case = self.counts(key).then(|| self.missed(graph, transaction, version))??;
                Some((key, Obstacle::Cycle(case)))
            });
        }
        accesses.writes_of(transaction).find_map(|version| {
            let key = accesses.key_of(version);
            let (other, conflicts) = if node == graph.nodes.commit(transaction) {
                let older = self.committed.replaced[version as usize];
                (accesses.writer_of(older), self.unread[older as usize] > 0)
            } else {
                let other = accesses.writer_of(self.begun.replaced[version as usize]);
                (other, other != INITIAL && graph.position(graph.nodes.commit(other)) > self.cursor)
            };
            (conflicts && self.counts(key)).then_some((key, Obstacle::Writers(other, transaction)))
        })
    }

    fn counts(&self, key: u32) -> bool {
        self.cursor >= self.ignored_before[key as usize]
    }

    /// A path of reads and overwrites to the reader from the transaction that overwrote the version
    /// it read. Later versions need no search of their own, because they follow that one.
    fn missed(&mut self, graph: &Precedence, reader: u32, version: u32) -> Option<Case> {
        let (accesses, Latest { of_key, replaced }) = (self.accesses, &self.committed);
        let mut next = of_key[accesses.key_of(version) as usize];
        while next != version && replaced[next as usize] != version {
            next = replaced[next as usize];
            self.work += 1;
        }
        let missed = accesses.writer_of(next);
        if next == version || missed == reader {
            return None;
        }
        let unreached = (0, Link { from: NONE, to: NONE, kind: ANTI }, false);
        self.onward.resize(accesses.transactions() as usize, unreached);
        self.search += 1;
        let (onward, search, first) = (&mut self.onward, self.search, graph.position(missed));
        let mut queue = VecDeque::from([reader]);
        while onward[missed as usize].0 != search {
            let to = queue.pop_front()?;
            let known =
                graph.sources(to).map(|(from, kind, literal)| (from, kind, literal.is_some()));
            let older =
                accesses.writes_of(to).map(|own| accesses.writer_of(replaced[own as usize]));
            for (from, kind, is_assumed) in known.chain(older.map(|from| (from, OVERWRITES, true)))
            {
                self.work += 1;
                if from != INITIAL
                    && graph.position(from) >= first
                    && onward[from as usize].0 != search
                {
                    onward[from as usize] = (search, Link { from, to, kind }, is_assumed);
                    queue.push_back(from);
                }
            }
        }
        let writer = accesses.writer_of(version);
        let mut assumed = Vec::from_iter((writer != INITIAL).then_some((writer, missed)));
        let mut cycle = vec![Link { from: reader, to: missed, kind: ANTI }];
        let mut at = missed;
        while at != reader {
            let (_, link, is_assumed) = onward[at as usize];
            at = link.to;
            assumed.extend(is_assumed.then_some((link.from, link.to)));
            cycle.push(link);
        }
        Some(Case { assumed, cycle })
    }
}
