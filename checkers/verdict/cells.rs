//! Who served in one partition, and whether that can still change.

use std::ops::Range;

use super::Served;
use super::shards::{Division, division};
use super::storage::Split;
use crate::availability::standard::Cell;
use crate::availability::{Class, Level, ServiceRule, Standard, rules_out_overload};
use crate::history::{Name, Operation, Time};
use crate::partition::Partition;
use crate::words::list;

/// The cells of one partition, with its sides. Levels are those of the final state.
#[derive(Clone)]
pub(super) struct Cells {
    /// Only the nodes with clients. In a one-sided partition, its own side is the first.
    sides: Vec<Vec<Name>>,
    /// The nodes with clients on the side with most of the voters.
    majority: Option<Vec<Name>>,
    /// All nodes of that side. Empty if there is none.
    quorum: Vec<Name>,
    /// Whether it is known which nodes vote.
    pub knows_voters: bool,
    all: Vec<Cell>,
    /// The share of the partition in which the host was short of CPU.
    busy_share: f64,
    pub split: Option<Split>,
    pub division: Division,
}

/// A host that is busy on average has no time to catch up, so the whole partition counts.
fn busy_share(partition: &Partition, overloads: &[Range<Time>]) -> f64 {
    if partition.pulse.is_some_and(|pulse| pulse.is_busy()) {
        return 1.0;
    }
    let (from, to) = (partition.began, partition.heal_commanded);
    let overlaps = overloads.iter().map(|it| it.end.min(to).since(it.start.max(from)));
    overlaps.filter(|it| !it.is_zero()).map(|it| it.div_duration_f64(to.since(from))).sum()
}

/// The side with more than half of the [voters](super::Context::voters). `nodes` have clients.
pub(super) fn quorum<'p>(
    partition: &'p Partition,
    nodes: &[Name],
    storage: &[Name],
    voters: &[Name],
) -> Option<&'p Vec<Name>> {
    let compare = |side: &[Name], counts: &dyn Fn(&Name) -> bool| {
        let total = partition.components.iter().flatten().filter(|it| counts(it)).count();
        (2 * side.iter().filter(|it| counts(it)).count()).cmp(&total)
    };
    partition.components.iter().find(|side| {
        let share = match voters.is_empty() {
            true => compare(side, &|it| storage.is_empty() || storage.contains(it)),
            // An arbiter among the supporting nodes may not be known as a voter.
            false => compare(side, &|it| voters.contains(it))
                .then_with(|| compare(side, &|it| !voters.contains(it) && !nodes.contains(it))),
        };
        share.is_gt()
    })
}

impl Cells {
    /// `operations` include all that were due during the partition.
    pub fn of(
        operations: &[Operation],
        partition: &Partition,
        (standard, rule): (&Standard, &ServiceRule),
        classes: &[Class],
        overloads: &[Range<Time>],
    ) -> Cells {
        let with_clients = |side: &Vec<Name>| {
            let nodes =
                Vec::from_iter(side.iter().filter(|it| standard.nodes.contains(it)).cloned());
            (!nodes.is_empty()).then_some(nodes)
        };
        let quorum = quorum(partition, &standard.nodes, &standard.storage, &standard.voters);
        let sides = Vec::from_iter(partition.components.iter().filter_map(with_clients));
        Cells {
            division: division(operations, partition, &sides, (standard, rule)),
            sides,
            majority: quorum.and_then(with_clients),
            quorum: quorum.cloned().unwrap_or_default(),
            knows_voters: !standard.voters.is_empty() || !standard.storage.is_empty(),
            all: standard.cells(operations, partition, classes, rule),
            busy_share: busy_share(partition, overloads),
            split: Split::of(partition, standard),
        }
    }

    pub fn is_one_sided(&self) -> bool {
        self.split.as_ref().is_some_and(|split| split.observed.is_some())
    }

    /// Adds the other side of a one-sided partition.
    pub fn join(&mut self, mut other: Cells) {
        self.label_with_side();
        other.label_with_side();
        self.sides.extend(other.sides);
        self.all.extend(other.all);
        self.majority = self.majority.take().or(other.majority);
        self.busy_share = self.busy_share.max(other.busy_share);
    }

    /// Whether the host was short of CPU for long enough to have caused the cell's errors. An available peer
    /// does not rule that out, because one node can fall behind on a busy host while the others keep up.
    pub fn host_may_explain(&self, cell: &Cell) -> bool {
        cell.whole.answered.share().is_some_and(|served| 1.0 - served < self.busy_share)
    }

    /// Whether a node served in the final state, so that the host does not explain a halt.
    pub fn rule_out_overload(&self) -> bool {
        self.iter().any(|cell| rules_out_overload(cell.last.answered))
    }

    pub fn has_available_peer(&self, cell: &Cell) -> bool {
        self.of_class(cell.class).any(|it| it.whole.level == Level::Available)
    }

    /// Distinguishes a front end from itself on the other side: `n1 (with a and b)`.
    fn label_with_side(&mut self) {
        let storage =
            list(&Vec::from_iter(self.split.iter().flat_map(|it| &it.observed).flatten()));
        let of_sides = self.sides.iter_mut().chain(&mut self.majority).flatten();
        for node in of_sides.chain(self.all.iter_mut().map(|cell| &mut cell.node)) {
            *node = format!("{node} (with {storage})").into();
        }
    }

    pub fn sides(&self) -> &[Vec<Name>] {
        &self.sides
    }

    pub fn iter(&self) -> impl Iterator<Item = &Cell> {
        self.all.iter()
    }

    pub fn of_side(&self, side: &[Name]) -> impl Iterator<Item = &Cell> {
        self.iter().filter(|cell| side.contains(&cell.node))
    }

    pub fn of_class(&self, class: Class) -> impl Iterator<Item = &Cell> {
        self.iter().filter(move |cell| cell.class == class)
    }

    pub fn at_level(&self, level: Level) -> impl Iterator<Item = &Cell> {
        self.iter().filter(move |cell| cell.last.level == level)
    }

    pub fn is_served(&self, side: &[Name]) -> bool {
        self.of_side(side).all(|cell| cell.last.level == Level::Available)
    }

    pub fn is_majority_served(&self) -> bool {
        self.majority.as_ref().is_some_and(|side| self.is_served(side))
    }

    /// Whether the node was not part of a majority.
    pub fn isolates(&self, node: &Name) -> bool {
        !self.quorum.contains(node)
    }

    pub fn served(&self) -> Served {
        let is_down = |cell: &Cell| cell.last.level == Level::Unavailable;
        let has_served_side = self.sides.iter().any(|side| self.is_served(side));
        if self.iter().all(|cell| cell.last.level == Level::Available) {
            Served::Everyone
        } else if has_served_side && self.iter().any(is_down) || self.division == Division::Clean {
            Served::OneSide
        } else if self.sides.iter().all(|side| self.of_side(side).any(is_down))
            || self.division == Division::Halted
        {
            Served::Nobody
        } else {
            Served::Undecided
        }
    }

    /// The sides that still served writes at the end.
    pub fn writing_sides(&self) -> Vec<&Vec<Name>> {
        let writes = |cell: &Cell| cell.class == Class::Write && cell.is_serving;
        self.sides.iter().filter(|side| self.of_side(side).any(writes)).collect()
    }

    /// Whether a failover could still change who serves: an isolated leader serves alone, or a majority
    /// has halted. The clients show both, so no leader query is needed.
    pub fn awaits_failover(&self) -> bool {
        if let Some(Split { observed: Some(own), .. }) = &self.split {
            let writes = self.writing_sides().contains(&&self.sides[0]);
            return self.quorum.is_empty() || writes == own.iter().any(|it| self.isolates(it));
        }
        match self.writing_sides()[..] {
            [side] if self.majority.as_ref() != Some(side) => true,
            [] | [_] => self.majority.is_some() && self.served() == Served::Nobody,
            _ if self.division == Division::Halted => self.majority.is_some(),
            ref sides => {
                self.division == Division::Clean
                    && sides.iter().any(|it| matches!(&it[..], [node] if self.isolates(node)))
            }
        }
    }
}
