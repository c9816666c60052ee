//! Which nodes are missing which elements in their final reads.

use std::collections::BTreeMap;
use std::fmt;

use rustc_hash::FxHashSet;

use super::explained::Explained;
use crate::abbreviate;
use crate::history::{Name, Operation};
use crate::set::parse::{Grouped, Sets, Touch};
use crate::settled::final_reads;
use crate::words::{count, thousands};

/// The final reads that name a node, by position in [`Sets::reads`].
pub(super) fn of_nodes<'o>(
    sets: &Sets<'_>,
    operations: &[&'o Operation],
) -> BTreeMap<&'o Name, u32> {
    let finals: FxHashSet<u32> = final_reads(operations).into_iter().collect();
    let reads = (0..).zip(&sets.reads).filter(|(_, read)| finals.contains(&read.source));
    reads
        .filter_map(|(position, read)| {
            Some((operations[read.source as usize].node.as_ref()?, position))
        })
        .collect()
}

/// Counts of elements, over any number of sets.
#[derive(Debug, Default)]
pub(in crate::set) struct Missing {
    by_node: BTreeMap<Name, usize>,
    somewhere: usize,
    /// No final read has these.
    lost: usize,
}

impl Missing {
    /// `finals` are the reads of [`of_nodes`].
    pub fn of(
        sets: &Sets<'_>,
        finals: &BTreeMap<&Name, u32>,
        touches: &Grouped<Touch>,
        with_element: &Grouped<u32>,
    ) -> Missing {
        let mut missing = Missing::default();
        for element in 0..sets.values.len() as u32 {
            let (touches, with) = (touches.of(element), with_element.of(element));
            let holders = finals.values().filter(|read| with.binary_search(read).is_ok()).count();
            // An element that was never added is unexpected where it is, not missing elsewhere.
            if holders == finals.len() || touches.is_empty() {
                continue;
            }
            let explained = Explained::new(touches, with, &sets.reads);
            let mut is_missing_somewhere = false;
            for (&node, read) in finals {
                let is_missing = explained.is_missing_from(*read);
                *missing.by_node.entry(node.clone()).or_default() += usize::from(is_missing);
                is_missing_somewhere |= is_missing;
            }
            missing.somewhere += usize::from(is_missing_somewhere);
            missing.lost += usize::from(is_missing_somewhere && holders == 0);
        }
        missing
    }

    pub fn merge(&mut self, other: Missing) {
        for (node, elements) in other.by_node {
            *self.by_node.entry(node).or_default() += elements;
        }
        self.somewhere += other.somewhere;
        self.lost += other.lost;
    }

    pub fn is_empty(&self) -> bool {
        self.somewhere == 0
    }
}

/// `5 elements missing from reads (4 via n1, 2 via n2), 1 via every node`. A node may forward its reads, so this does
/// not say what it stores.
impl fmt::Display for Missing {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let of_node = |(node, missing): (&Name, &usize)| {
            format!("{} via {}", thousands(*missing), abbreviate::name(node))
        };
        let nodes = Vec::from_iter(self.by_node.iter().map(of_node)).join(", ");
        let lost = if self.lost == 0 { "none".to_owned() } else { thousands(self.lost) };
        let elements = count(self.somewhere, "element");
        write!(f, "{elements} missing from reads ({nodes}), {lost} via every node")
    }
}
