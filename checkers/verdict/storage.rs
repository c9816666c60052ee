//! Partitions of the storage nodes behind front ends.
//!
//! Clients observe a side through the front ends on it. If all front ends are on one side, the partition is
//! *one-sided*, and the other side is rated in a second partition that splits the storage nodes alike.

use std::collections::BTreeSet;

use super::cells::Cells;
use super::exercise::{Exercise, Exercised, exercised};
use super::probes::Sides;
use crate::availability::{Class, Level, Standard};
use crate::history::Name;
use crate::partition::Partition;
use crate::words::list;

/// How a partition divides the storage nodes.
#[derive(Clone)]
pub(super) struct Split {
    pub sides: BTreeSet<BTreeSet<Name>>,
    /// Whether the sides are apart and each has a front end, or there are two and one has all front ends.
    pub qualifies: bool,
    /// In a one-sided partition, the storage nodes on the side of the front ends.
    pub observed: Option<BTreeSet<Name>>,
}

impl Split {
    /// `None` without storage nodes.
    pub fn of(partition: &Partition, standard: &Standard) -> Option<Split> {
        let Standard { nodes, storage, .. } = standard;
        let sides_of =
            |nodes: &[Name]| BTreeSet::from_iter(nodes.iter().filter_map(|it| partition.side(it)));
        let (fronts, stored) = (sides_of(nodes), sides_of(storage));
        let members = |side: &usize| {
            BTreeSet::from_iter(
                storage.iter().filter(|it| partition.side(it) == Some(*side)).cloned(),
            )
        };
        let is_apart = Sides::of(partition).apart(*stored.first()?, *stored.last()?);
        let is_one_sided =
            is_apart && fronts.len() == 1 && stored.len() == 2 && fronts.is_subset(&stored);
        Some(Split {
            sides: stored.iter().map(members).collect(),
            qualifies: is_one_sided || is_apart && fronts == stored,
            observed: fronts.first().filter(|_| is_one_sided).map(members),
        })
    }

    fn is_other_side_of(&self, other: &Split) -> bool {
        self.sides == other.sides && self.observed.is_some() && self.observed != other.observed
    }
}

/// Completes each one-sided partition with the cells of its other side, or excludes it if there are none.
pub(super) fn join_sides(partitions: &mut [Exercised]) {
    let rated: Vec<Cells> = exercised(partitions).map(|(_, cells)| cells.clone()).collect();
    let all: Vec<Split> = partitions.iter().filter_map(|(_, cells)| cells.split.clone()).collect();
    for (verdict, cells) in partitions {
        let is_rated = matches!(verdict.exercise, Exercise::Exercised { .. });
        let Some(split) = cells.split.clone().filter(|it| is_rated && it.observed.is_some()) else {
            continue;
        };
        let is_other = |other: &Split| other.is_other_side_of(&split);
        verdict.sides = split.sides.iter().map(|side| side.iter().cloned().collect()).collect();
        verdict.sides.sort_by_key(|side| std::cmp::Reverse(side.len()));
        if let Some(other) = rated.iter().find(|it| it.split.as_ref().is_some_and(is_other)) {
            cells.join(other.clone());
            verdict.exercise = Exercise::Exercised { served: cells.served() };
            continue;
        }
        let unseen = split.sides.iter().filter(|it| Some(*it) != split.observed.as_ref()).flatten();
        let unseen = list(&Vec::from_iter(unseen));
        let reason = match all.iter().any(is_other) {
            true => format!("the side of {unseen} could not be rated"),
            false => format!(
                "no front end was on the side of {unseen}; add a partition that puts one there"
            ),
        };
        verdict.exercise = Exercise::NotExercised { reason };
    }
}

/// Why a linearizable history does not show consistency: one side served reads and the other writes, but never
/// at the same time, so no read could be stale.
pub(super) fn untested_reads(partitions: &[Exercised]) -> Option<String> {
    let (partition, _) = exercised(partitions).find(|(_, cells)| {
        let serves = |side: &[Name], class| {
            cells.of_side(side).any(|it| it.class == class && it.last.level != Level::Unavailable)
        };
        let could_be_stale = |reader: &[Name], writer: &[Name]| {
            serves(reader, Class::Read) && serves(writer, Class::Write)
        };
        cells.is_one_sided()
            && matches!(cells.sides(), [a, b] if could_be_stale(a, b) || could_be_stale(b, a))
    })?;
    Some(format!(
        "in partition {}, one side served reads and the other writes, but finding stale reads requires a \
         front end on each; add a second one, or correct the target's `storage`",
        partition.name
    ))
}
