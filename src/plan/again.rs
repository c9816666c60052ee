//! A recorded run as a plan: the same cuts, for as long as they lasted.

use std::time::Duration;

use splitbrain_checkers::history::Name;
use splitbrain_checkers::partition;

use super::model::{Partition, Plan};

/// What a cut lasts longer than it has to if nothing keeps it, because its rules take time.
const SLACK: Duration = Duration::from_millis(500);

/// Lets every phase cut what it cut when it was recorded, for as long. Where that depends on who
/// leads, the node that was cut is preferred if it has the same role again. Phases that were not
/// reached stay as they were planned.
pub fn as_recorded(plan: &mut Plan, cuts: &[partition::Partition]) {
    let nodes = plan.target.node_names();
    let phases = plan.workload.phases.iter_mut();
    for (phase, cut) in phases.filter(|phase| phase.has_partition()).zip(cuts) {
        let lasted = cut.heal_commanded.since(cut.began);
        if lasted > phase.length() + SLACK {
            let length = Duration::from_millis(lasted.as_millis() as u64 / 100 * 100);
            phase.set_lengths(length, length.max(phase.longest()));
        }
        let mut names = cut.name.split(" and ");
        phase.change_faults(|fault| {
            if let Some(shape) = fault.shape()
                && let Some(name) = names.next()
                && let Some(recorded) = draw_of(shape, name, &fault.drawn, &nodes)
            {
                fault.drawn = recorded;
            }
        });
    }
}

/// The draw that leads to a cut of this name, `isolate n1 (replica)` or `halves n1 n3 | n2`.
fn draw_of(partition: &Partition, name: &str, drawn: &[Name], nodes: &[Name]) -> Option<Vec<Name>> {
    let (_, cut) = name.split_once(' ')?;
    let named = cut.split([' ', '|']).filter_map(|word| nodes.iter().find(|node| **node == *word));
    let count = partition.draws(nodes.len());
    let mut recorded: Vec<Name> = named.take(count).cloned().collect();
    if *partition == Partition::IsolateReplica {
        let others = drawn.iter().chain(nodes);
        let other = others.into_iter().find(|node| !recorded.contains(node)).cloned();
        recorded.extend(other);
    }
    (count > 0 && recorded.len() == count).then_some(recorded)
}
