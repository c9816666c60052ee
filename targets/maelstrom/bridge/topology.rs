//! The neighbours that the `topology` message of the broadcast workload suggests.

use std::collections::BTreeMap;

#[derive(Debug, Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
pub enum Topology {
    Grid,
    Line,
    Total,
    Tree2,
    Tree3,
    Tree4,
}

impl Topology {
    pub fn neighbours<'n>(self, nodes: &[&'n str]) -> BTreeMap<&'n str, Vec<&'n str>> {
        let of = |one: usize| {
            let is_linked = |other: &usize| {
                one != *other && self.links(one.min(*other), one.max(*other), nodes.len())
            };
            (nodes[one], (0..nodes.len()).filter(is_linked).map(|other| nodes[other]).collect())
        };
        (0..nodes.len()).map(of).collect()
    }

    /// `low` is less than `high`.
    fn links(self, low: usize, high: usize, count: usize) -> bool {
        let is_parent = |children: usize| (high - 1) / children == low;
        match self {
            Topology::Grid => {
                let width = (count - 1).isqrt() + 1;
                high == low + width || (high == low + 1 && !high.is_multiple_of(width))
            }
            Topology::Line => is_parent(1),
            Topology::Total => true,
            Topology::Tree2 => is_parent(2),
            Topology::Tree3 => is_parent(3),
            Topology::Tree4 => is_parent(4),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn five_nodes_in_each_shape() {
        for (topology, expected) in [
            (Topology::Grid, "bd ace b ae bd"),
            (Topology::Line, "b ac bd ce d"),
            (Topology::Total, "bcde acde abde abce abcd"),
            (Topology::Tree2, "bc ade a b b"),
            (Topology::Tree4, "bcde a a a a"),
        ] {
            let all = topology.neighbours(&["a", "b", "c", "d", "e"]);
            assert_eq!(all.values().map(|it| it.concat()).collect::<Vec<_>>().join(" "), expected);
        }
        assert!(Topology::Grid.neighbours(&["a"])["a"].is_empty());
    }
}
