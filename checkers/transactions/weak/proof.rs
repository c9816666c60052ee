//! Turns a cycle of the commit graph into dependencies that can be explained.

use super::{CommitGraph, Forced};
use crate::transactions::cycle::{Link, PROCESS, READS, contract};
use crate::transactions::topological::shortest_path;

/// How many nodes of a cycle are tried as the start of a shorter one.
const STARTS: usize = 4;

/// Why one transaction commits before another.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(in crate::transactions) enum Dependency {
    Known(Link),
    /// `reader` read `key` from `writer` (or `INITIAL`). `visible` also wrote the key and leads to
    /// the reader by `path`, so it precedes `writer`.
    Forced {
        visible: u32,
        writer: u32,
        reader: u32,
        key: u32,
        path: Vec<Link>,
    },
}

impl CommitGraph<'_> {
    /// A short cycle near a node that is on one.
    pub(super) fn cycle(&self, node: u32) -> Vec<Dependency> {
        let through = |node: u32| {
            let predecessor = |node, index| self.predecessor(node, index);
            shortest_path(self.accesses.transactions(), (node, node), predecessor)
        };
        let first = through(node);
        let others = first.iter().take(STARTS).map(|(node, _)| through(*node));
        let mut cycle = Vec::new();
        for (to, index) in others.min_by_key(Vec::len).unwrap_or_default() {
            let known = &self.accesses.known;
            let next = match self.edge(to, index) {
                None => Dependency::Known(self.link(to, index)),
                Some(edge) if edge < known.len() => Dependency::Known(known[edge]),
                Some(edge) => self.explain(self.forced[edge - known.len()]),
            };
            match (cycle.last_mut(), &next) {
                (Some(Dependency::Known(last)), Dependency::Known(link))
                    if last.kind == PROCESS && link.kind == PROCESS =>
                {
                    last.to = link.to;
                }
                _ => cycle.push(next),
            }
        }
        cycle
    }

    pub(super) fn explain(&self, Forced { visible, reader, version }: Forced) -> Dependency {
        let accesses = self.accesses;
        let path = if self.is_transitive {
            let predecessor = |node, index| self.visible(node, index);
            let edges = shortest_path(accesses.transactions(), (visible, reader), predecessor);
            contract(edges.into_iter().map(|(to, index)| self.link(to, index)))
        } else {
            let mut writers = accesses.reads_of(reader).iter().map(|v| accesses.writer_of(*v));
            let kind = if writers.any(|writer| writer == visible) { READS } else { PROCESS };
            vec![Link { from: visible, to: reader, kind }]
        };
        let (writer, key) = (accesses.writer_of(version), accesses.key_of(version));
        Dependency::Forced { visible, writer, reader, key, path }
    }

    /// An edge of [`Self::visible`].
    fn link(&self, to: u32, index: usize) -> Link {
        let from = self.visible(to, index).expect("the edge is on a path");
        Link { from, to, kind: if index == 0 { PROCESS } else { READS } }
    }
}
