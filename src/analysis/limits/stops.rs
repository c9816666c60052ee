//! What `errors`, `uptime` and latency count of a node that a fault has stopped or paused.
//!
//! By default it counts only while no node serves, because a user would otherwise go to another one. A node does
//! not serve reads, or writes, while it is stopped and between two consecutive requests that it failed.

use std::collections::HashMap;
use std::ops::Range;

use splitbrain_checkers::availability::{Class, Period, ServiceRule, Window};
use splitbrain_checkers::history::{Name, Operation, Time};

use super::periods::Periods;
use super::scope::Scope;
use crate::analysis::RunData;
use crate::analysis::window::is_silenced;
use crate::spec::expect::StoppedNodes;

/// The periods in which a stopped node counts.
pub(super) struct Stops {
    reads: Periods,
    writes: Periods,
}

impl Stops {
    pub fn new(run: &RunData, stopped: StoppedNodes) -> Stops {
        let counted = |class| match stopped {
            StoppedNodes::UnlessOthersServe => without_service(run, class),
            StoppedNodes::Included => std::iter::once(Time(0)..Time::MAX).collect(),
            StoppedNodes::Excluded => Periods::default(),
        };
        Stops { reads: counted(Class::Read), writes: counted(Class::Write) }
    }

    pub fn counted(&self, class: Class) -> &Periods {
        if class == Class::Read { &self.reads } else { &self.writes }
    }

    /// The parts of a window that count for this node.
    pub fn parts(
        &self,
        run: &RunData,
        window: &Window,
        node: &Name,
        class: Class,
    ) -> Vec<Range<Time>> {
        let whole = window.from..window.to;
        if is_stopped(run, window, node) {
            self.counted(class).within(whole).collect()
        } else {
            vec![whole]
        }
    }
}

pub(super) fn is_stopped(run: &RunData, window: &Window, node: &Name) -> bool {
    matches!(window.period, Period::Cut { partition }
        if is_silenced(&run.faults, &run.partitions[partition], node))
}

/// How many of the scope's requests are outside the [parts](Stops::parts) of their windows.
pub(super) fn left_out(run: &RunData, scope: &Scope) -> usize {
    let mut by_cell = HashMap::new();
    let is_left_out = |operation: &&Operation| {
        let Some((node, class)) = operation.node.as_ref().zip(operation.class()) else {
            return false;
        };
        let stops = by_cell.entry((node.clone(), class)).or_insert_with(|| {
            let windows = run.availability.windows.iter();
            let stopped = windows
                .filter(|it| scope.covers_in(it.period, node, class) && is_stopped(run, it, node));
            Periods::from_iter(stopped.map(|it| it.from..it.to))
        });
        let due = operation.due();
        stops.overlap(due, due) && !scope.stops.counted(class).overlap(due, due)
    };
    run.history.operations.iter().filter(is_left_out).count()
}

fn without_service(run: &RunData, class: Class) -> Periods {
    let nodes = &run.availability.nodes;
    if !run.faults.iter().any(|fault| nodes.iter().any(|node| fault.silences(node))) {
        return Periods::default();
    }
    let rule = ServiceRule::new(&run.history.operations, &run.partitions);
    let down = |node: &Name| {
        let own = run.history.operations.iter();
        let own = own.filter(|it| it.node.as_ref() == Some(node) && it.class() == Some(class));
        let mut requests = Vec::from_iter(
            own.map(|it| (it.due(), rule.is_served_within(it, run.availability.latency_bound))),
        );
        requests.sort_unstable();
        let failing = requests.windows(2).filter(|pair| !pair[0].1 && !pair[1].1);
        let stops = run.faults.iter().filter(|fault| fault.silences(node));
        let stops = stops.map(|fault| fault.commanded..fault.heal_commanded);
        let periods = Periods::from_iter(failing.map(|pair| pair[0].0..pair[1].0).chain(stops));
        (!requests.is_empty()).then_some(periods)
    };
    nodes.iter().filter_map(down).reduce(|all, next| all.intersection(&next)).unwrap_or_default()
}
