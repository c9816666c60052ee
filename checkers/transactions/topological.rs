//! Topological order and shortest paths in a graph that is given by predecessors.
//!
//! `predecessor(node, i)` is the source of the node's i-th incoming edge, or `None` after the last.
//! A source that is not a node, such as `NONE`, is skipped.

use std::collections::VecDeque;
use std::collections::hash_map::Entry;

use rustc_hash::FxHashMap;

/// The roots in their order, each preceded by those of its ancestors that are not listed yet.
///
/// # Errors
/// A node on a cycle.
pub(super) fn sort(
    nodes: u32,
    roots: impl IntoIterator<Item = u32>,
    predecessor: impl Fn(u32, usize) -> Option<u32>,
) -> Result<Vec<u32>, u32> {
    #[derive(Clone, Copy, PartialEq)]
    enum State {
        New,
        OnPath,
        Listed,
    }
    let mut states = vec![State::New; nodes as usize];
    let mut order = Vec::with_capacity(nodes as usize);
    let mut path: Vec<(u32, u32)> = Vec::new();
    for root in roots {
        if states[root as usize] == State::New {
            states[root as usize] = State::OnPath;
            path.push((root, 0));
        }
        while let Some((node, next)) = path.last_mut() {
            let Some(source) = predecessor(*node, *next as usize) else {
                states[*node as usize] = State::Listed;
                order.push(*node);
                path.pop();
                continue;
            };
            *next += 1;
            match states.get(source as usize) {
                Some(State::New) => {
                    states[source as usize] = State::OnPath;
                    path.push((source, 0));
                }
                Some(State::OnPath) => return Err(source),
                _ => {}
            }
        }
    }
    Ok(order)
}

/// The edges of a shortest non-empty path, each as its target and its index there. Empty if there
/// is no path.
pub(super) fn shortest_path(
    nodes: u32,
    (from, to): (u32, u32),
    predecessor: impl Fn(u32, usize) -> Option<u32>,
) -> Vec<(u32, usize)> {
    let mut onward: FxHashMap<u32, (u32, usize)> = FxHashMap::default();
    let mut queue = VecDeque::from([to]);
    while !onward.contains_key(&from) {
        let Some(node) = queue.pop_front() else { return Vec::new() };
        for (index, source) in (0..).map_while(|index| predecessor(node, index)).enumerate() {
            if source < nodes
                && let Entry::Vacant(entry) = onward.entry(source)
            {
                entry.insert((node, index));
                queue.push_back(source);
            }
        }
    }
    let next = |(node, _): &(u32, usize)| (*node != to).then(|| onward[node]);
    std::iter::successors(Some(onward[&from]), next).collect()
}

/// By node: its index in the order, `NONE` if it is not listed.
pub(super) fn positions(nodes: u32, order: &[u32]) -> Vec<u32> {
    let mut positions = vec![super::parse::NONE; nodes as usize];
    for (position, node) in (0..).zip(order) {
        positions[*node as usize] = position;
    }
    positions
}
