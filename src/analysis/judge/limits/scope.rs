//! The nodes and operations that a limit covers.
//!
//! The run is divided at the start of each fault window. Sides and groups select their nodes anew for each of
//! these episodes, and the time before the first fault belongs to the first one.
//!
//! `majority` leaves out stopped nodes, except in `reads-back` and `writes-back` and with `with-stopped`.

use splitbrain_checkers::availability::{Class, Outages, Period};
use splitbrain_checkers::history::{Name, Operation, Time};
use splitbrain_checkers::partition::Partition;
use splitbrain_faults::FaultRecord;
use splitbrain_faults::kinds::partition::PARTITION;
use splitbrain_spec::workload::expect::{Figure, Group, Part, Quantity, Side, StoppedNodes};
use splitbrain_workload::final_reads::settle_start;

use super::leader;
use super::stops::Stops;
use crate::cluster::windows::{faults_of, is_silenced};
use crate::measure::downtime::Estimate;
use crate::run_data::RunData;
use crate::unknown::{Cause, Doubt};

pub(super) struct Scope {
    /// By episode.
    nodes: Vec<Vec<Name>>,
    /// Empty for all.
    classes: Vec<Class>,
    /// Whether the limit names nodes or a side.
    pub is_narrowed: bool,
    /// Why nodes may be missing.
    pub doubt: Option<Doubt>,
    pub estimate: Estimate,
    pub stopped: StoppedNodes,
    pub stops: Stops,
    /// When the final reads began.
    settle: Time,
    /// Whether the operations without a scheduled time are those of the write-once keys.
    has_extra_writes: bool,
}

impl Scope {
    pub fn new(run: &RunData, part: &Part, figure: &Figure, stopped: StoppedNodes) -> Scope {
        let quantity = figure.quantity;
        let stopped = if figure.may_count_stopped() { stopped } else { StoppedNodes::Excluded };
        let is_default = quantity == Quantity::Failover && part.nodes.is_empty();
        let side = part.side.or(is_default.then_some(Side::Majority));
        // These count from the heal, when a stopped node runs again.
        let counts_stopped = matches!(quantity, Quantity::ReadsBack | Quantity::WritesBack)
            || stopped == StoppedNodes::Included;
        let (all, mut doubt) = (run.plan.target.nodes.all_names(), None);
        let mut select = |window: Option<&Partition>| -> Vec<Name> {
            let leader = window.map_or_else(
                || run.cluster.sole_leader(run.history.end),
                |it| leader::before(run, it),
            );
            let mut is_named = |word: &Name, node: &Name| match (Group::of(word, &all), leader) {
                (None, _) => word == node,
                (Some(Group::Untouched), _) => window.is_none_or(|it| !touches(run, it, node)),
                (Some(group), Some(leader)) => (leader == node) == (group == Group::Leader),
                (Some(_), None) => {
                    let time = window.map_or(run.history.end, |it| it.commanded);
                    let message = format!("no single leader was observed at {time}");
                    doubt.get_or_insert(Cause::UnobservedLeader.doubt(message));
                    false
                }
            };
            let is_on_side = |node: &Name| {
                side.zip(window).is_none_or(|(side, window)| {
                    side_of(run, window, node) == Some(side)
                        && (counts_stopped || !is_silenced(&run.cluster.faults, window, node))
                })
            };
            let mut nodes = run.availability.nodes.clone();
            nodes.retain(|node| {
                is_on_side(node)
                    && (part.nodes.is_empty() || part.nodes.iter().any(|word| is_named(word, node)))
            });
            nodes
        };
        let nodes = match &run.cluster.windows[..] {
            [] => vec![select(None)],
            windows => windows.iter().map(|window| select(Some(window))).collect(),
        };
        let is_narrowed = !part.nodes.is_empty() || part.side.is_some();
        Scope {
            nodes,
            classes: part.classes.clone(),
            is_narrowed,
            doubt,
            estimate: Estimate::Measured,
            stopped,
            stops: Stops::new(run, stopped),
            settle: settle_start(&run.history),
            has_extra_writes: run.plan.write_once_share().is_some()
                && run.history.operations.iter().any(|it| it.intended.is_some()),
        }
    }

    pub fn outages<'a>(&self, run: &'a RunData) -> Outages<'a> {
        self.estimate.apply(run.outages())
    }

    pub fn covers_class(&self, class: Class) -> bool {
        self.classes.is_empty() || self.classes.contains(&class)
    }

    /// Whether the workload asked for this operation. The run sends its own only to nodes that serve, so they would
    /// improve a share or a percentile.
    pub fn is_load(&self, operation: &Operation) -> bool {
        operation.invoke < self.settle && (operation.intended.is_some() || !self.has_extra_writes)
    }

    pub fn covers(&self, episode: usize, node: &Name, class: Class) -> bool {
        self.covers_class(class)
            && self.nodes.get(episode).is_some_and(|nodes| nodes.contains(node))
    }

    pub fn covers_in(&self, period: Period, node: &Name, class: Class) -> bool {
        match period {
            Period::Healthy => self.covers(0, node, class),
            Period::Cut { partition } | Period::After { partition } => {
                self.covers(partition, node, class)
            }
        }
    }

    pub fn ever_covers(&self, node: &Name, class: Class) -> bool {
        (0..self.nodes.len()).any(|episode| self.covers(episode, node, class))
    }

    pub fn covers_at_the_end(&self, node: &Name, class: Class) -> bool {
        self.covers(self.nodes.len() - 1, node, class)
    }
}

pub(super) fn episode_at(run: &RunData, time: Time) -> usize {
    run.cluster.windows.partition_point(|window| window.commanded <= time).saturating_sub(1)
}

/// `None` if no side has more than half of the voters.
fn side_of(run: &RunData, window: &Partition, node: &Name) -> Option<Side> {
    // Without sides, such a partition lists both ends of its links, which are no minority.
    let is_minority = |fault: &&FaultRecord| run.cluster.is_minority(fault.nodes.len());
    if partial_partitions(run, window).filter(is_minority).any(|it| it.nodes.contains(node)) {
        return Some(Side::Minority);
    }
    let larger = crate::cluster::sides::majority_side(&run.cluster.voters, window)?;
    Some(if larger.contains(node) { Side::Majority } else { Side::Minority })
}

/// Whether a partition separates the node from the majority. One without sides isolates the nodes with a blocked
/// link, unless all have one, as in a ring: an outage of the whole cluster would then be excused.
pub(super) fn isolates(run: &RunData, window: &Partition, node: &Name) -> bool {
    let is_blocked = |it: &Name| window.cut.iter().any(|link| link.from == *it || link.to == *it);
    let is_cut_off = match window.components.len() {
        2.. => side_of(run, window, node) != Some(Side::Majority),
        _ => is_blocked(node) && !window.components.iter().flatten().all(is_blocked),
    };
    let spares_some =
        |fault: &&FaultRecord| run.availability.nodes.iter().any(|it| !fault.nodes.contains(it));
    is_cut_off
        || partial_partitions(run, window).filter(spares_some).any(|it| it.nodes.contains(node))
}

pub(super) fn has_partition(run: &RunData, window: &Partition) -> bool {
    !window.cut.is_empty() || partial_partitions(run, window).next().is_some()
}

/// Those of ports or clients, which are recorded as other faults are.
fn partial_partitions<'a>(
    run: &'a RunData,
    window: &'a Partition,
) -> impl Iterator<Item = &'a FaultRecord> {
    faults_of(&run.cluster.faults, window).filter(|fault| fault.fault == PARTITION.name)
}

/// Whether the window gave the cluster a reason to replace this node as a leader.
pub(super) fn may_depose(run: &RunData, window: &Partition, node: &Name) -> bool {
    is_silenced(&run.cluster.faults, window, node)
        || isolates(run, window, node)
        || window.components.len() < 2
            && window.cut.iter().any(|link| link.from == *node || link.to == *node)
        || partial_partitions(run, window).any(|it| it.nodes.contains(node))
}

pub(super) fn touches(run: &RunData, window: &Partition, node: &Name) -> bool {
    isolates(run, window, node)
        || faults_of(&run.cluster.faults, window).any(|it| it.nodes.contains(node))
}
