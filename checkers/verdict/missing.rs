//! What a partition in progress still has to show. It rates the operations with the verdict's own code, so
//! a run can heal the partition as soon as nothing is missing.

use std::time::Duration;

use super::Served;
use super::cells::Cells;
use super::exercise::cap_silent;
use super::probes::Sides;
use super::shards::Division;
use crate::availability::{Class, Level, ServiceRule, Standard};
use crate::history::Operation;
use crate::partition::Partition;

/// How long a failover may take to begin.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum Failover {
    /// The system has none.
    Never,
    /// One that has not happened by this time is taken to be absent.
    Within(Duration),
}

/// A partition of any length counts.
impl Default for Failover {
    fn default() -> Failover {
        Failover::Within(Duration::ZERO)
    }
}

impl Failover {
    pub(super) fn may_follow(self, partition: &Partition) -> bool {
        matches!(self, Failover::Within(time) if partition.heal_commanded.since(partition.began) < time)
    }
}

/// Evidence that a longer partition may provide.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum Missing {
    /// A node has too few operations to be rated.
    Operations,
    /// An isolated leader serves alone, or the majority has halted.
    Failover,
    /// Nodes that serve only part of their operations decide the verdict.
    SteadyState,
}

/// What the run so far implies for its CAP verdict. The default is a run without earlier partitions or a
/// violation.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Outlook {
    /// No verdict is possible any more, as after an unverified partition.
    pub is_void: bool,
    /// The history so far is not linearizable. No later operation can change that.
    pub is_refuted: bool,
    /// The run may pass although it is not linearizable, so it still has to test what a failover does to the
    /// data.
    pub is_excused: bool,
    /// A node was unavailable for reads in an earlier partition.
    had_unavailable_reads: bool,
}

impl Outlook {
    /// Adds a partition that has healed and that the verdict must cover. The arguments are those of
    /// [`missing`].
    pub fn add(&mut self, operations: &[Operation], partition: &Partition, standard: &Standard) {
        let cells = cells(operations, partition, standard);
        if cap_silent(&Sides::of(partition), &cells).is_none() {
            self.is_void |= cells.iter().any(|cell| cell.whole.level == Level::TooFew);
            self.had_unavailable_reads |= has_unavailable_reads(&cells);
        }
    }

    /// As [`missing`], but a verdict that is impossible or final lacks nothing.
    pub fn missing(
        &self,
        operations: &[Operation],
        partition: &Partition,
        standard: &Standard,
        failover: Option<Failover>,
    ) -> Option<Missing> {
        if self.is_void && failover.is_some() {
            return None;
        }
        let cells = cells(operations, partition, standard);
        let levels = || cells.iter().flat_map(|cell| [cell.whole.level, cell.last.level]);
        let is_rated = levels().next().is_some() && levels().all(|level| level != Level::TooFew);
        let is_violated =
            cells.iter().any(|it| it.whole.is_settled && it.whole.level != Level::Available);
        if !is_rated || !is_violated && cells.iter().any(|cell| !cell.whole.is_settled) {
            return Some(Missing::Operations);
        }
        let failover =
            failover.filter(|_| Sides::of(partition).any_apart() && !standard.is_unhealthy)?;
        let (is_neither, may_fail_over) = (self.is_neither(&cells), failover.may_follow(partition));
        if may_fail_over && cells.awaits_failover() && (!is_neither || self.is_excused) {
            return Some(Missing::Failover);
        }
        if is_neither {
            return None;
        }
        if cells.division == Division::TooFew {
            return Some(Missing::Operations);
        }
        // Several sides may serve in part for as long as the partition lasts.
        let is_final =
            cells.writing_sides().len() > 1 && (cells.is_majority_served() || !may_fail_over);
        // Beside a node that serves, another may still be catching up after the previous partition.
        let is_catching_up = cells.served() == Served::Nobody
            && standard.nodes.chunks(1).any(|node| cells.is_served(node));
        if cells.served() == Served::Undecided && !is_final || is_catching_up {
            return Some(Missing::SteadyState);
        }
        // `mixed` depends on the reads of every node.
        let reads = || cells.of_class(Class::Read).map(|cell| cell.whole);
        let may_all_read = reads().all(|it| it.level == Level::Available || !it.is_settled);
        (may_all_read && reads().any(|it| !it.is_settled)).then_some(Missing::Operations)
    }

    /// Whether the verdict is `neither`, whatever follows: unavailable reads exclude AP and `mixed`. A
    /// partition in which nothing is served may not count, because a busy host can explain that.
    fn is_neither(&self, cells: &Cells) -> bool {
        self.is_refuted
            && (self.had_unavailable_reads || has_unavailable_reads(cells))
            && (cells.served() != Served::Nobody || cells.rule_out_overload())
    }
}

/// What would be missing if the partition were healed at its `heal_commanded`.
///
/// `operations` are in the order of their invocation, have unique indexes, and include those in flight.
/// Without `failover`, only availability is to be measured, and no CAP verdict.
pub fn missing(
    operations: &[Operation],
    partition: &Partition,
    standard: &Standard,
    failover: Option<Failover>,
) -> Option<Missing> {
    Outlook::default().missing(operations, partition, standard, failover)
}

fn cells(operations: &[Operation], partition: &Partition, standard: &Standard) -> Cells {
    let rule = ServiceRule::new(operations, std::slice::from_ref(partition));
    Cells::of(operations, partition, (standard, &rule), &Class::used_by(operations), &[])
}

fn has_unavailable_reads(cells: &Cells) -> bool {
    cells.at_level(Level::Unavailable).any(|cell| cell.class == Class::Read)
}
