//! The recorded events that can explain a loss: clock faults and leader changes.

use std::ops::Range;

use splitbrain_checkers::history::{Name, Operation, Time};
use splitbrain_checkers::partition::Partition;

use crate::analysis::LeaderSpan;
use crate::faults::FaultRecord;

#[derive(Default)]
pub struct Events<'r> {
    pub windows: &'r [Partition],
    clock_faults: Vec<Range<Time>>,
    /// Each leader that was replaced, and when it may have acknowledged writes.
    terms: Vec<(Name, Range<Time>)>,
}

impl<'r> Events<'r> {
    pub fn new(
        windows: &'r [Partition],
        faults: &[FaultRecord],
        leaders: &[LeaderSpan],
    ) -> Events<'r> {
        let starts = || windows.iter().map(|window| window.commanded);
        let first_fault = starts().next().unwrap_or_default();
        let mut terms = Vec::new();
        for span in leaders {
            // Nodes that lead together from the start lead different shards.
            let successors = leaders.iter().filter(|other| {
                other.node != span.node
                    && other.to > span.to
                    && other.from.max(span.from) > first_fault
            });
            let Some(replaced) = successors.map(|it| it.from.max(span.to)).min() else { continue };
            // Samples lag behind an election, and a deposed leader may not notice until after the heal.
            let from = starts().rfind(|start| *start <= span.from).unwrap_or_default();
            let to = starts().find(|start| *start > replaced).unwrap_or(Time::MAX);
            terms.push((span.node.clone(), from..to));
        }
        let clock_faults = faults.iter().filter(|fault| fault.fault == "clock");
        Events {
            windows,
            clock_faults: clock_faults.map(|fault| fault.commanded..fault.healed).collect(),
            terms,
        }
    }

    /// Whether a clock fault may have given an earlier write the later timestamp. A node that keeps its
    /// timestamps monotonic stays ahead of the others after the heal.
    pub(super) fn may_reorder(&self, winner: &Operation, loser: &Operation) -> bool {
        self.clock_faults.iter().any(|fault| {
            Some(fault.start) < loser.complete
                && (winner.node != loser.node || winner.invoke < fault.end)
        })
    }

    /// Whether a leader that was later replaced may have acknowledged the write.
    pub(super) fn may_roll_back(&self, write: &Operation) -> bool {
        let is_separated = |leader: &Name| {
            self.windows.iter().any(|window| {
                let own = write.node.as_ref().and_then(|node| window.side(node));
                !window.cut.is_empty()
                    && window.began <= write.invoke
                    && write.complete < Some(window.heal_commanded)
                    && own.zip(window.side(leader)).is_some_and(|(own, other)| own != other)
            })
        };
        self.terms
            .iter()
            .any(|(leader, term)| term.contains(&write.invoke) && !is_separated(leader))
    }
}
