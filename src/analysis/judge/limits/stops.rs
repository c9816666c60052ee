//! What `errors`, `uptime` and latency count of a node that a fault has stopped or paused.
//!
//! By default it counts only during the [downtime](crate::measure::downtime) of the service, because a user would
//! otherwise go to another node.

use std::collections::HashMap;
use std::ops::Range;

use splitbrain_checkers::availability::{Class, Period, Window};
use splitbrain_checkers::history::{Name, Operation, Time};
use splitbrain_spec::workload::expect::StoppedNodes;

use super::scope::Scope;
use crate::cluster::windows::is_silenced;
use crate::input::periods::Periods;
use crate::measure::downtime::Estimate;
use crate::run_data::RunData;

/// The periods in which a stopped node counts.
pub(super) struct Stops {
    reads: Periods,
    writes: Periods,
}

impl Stops {
    pub fn new(run: &RunData, stopped: StoppedNodes) -> Stops {
        let [reads, writes]: [Periods; 2] = match stopped {
            StoppedNodes::UnlessOthersServe => without_service(run),
            StoppedNodes::Included => {
                [(); 2].map(|()| std::iter::once(Time(0)..Time::MAX).collect())
            }
            StoppedNodes::Excluded => Default::default(),
        };
        Stops { reads, writes }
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
        if is_silenced(&run.cluster.faults, &run.cluster.windows[partition], node))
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

/// The outages of the service, except those of one shard. They matter only if a node was stopped.
fn without_service(run: &RunData) -> [Periods; 2] {
    let nodes = &run.availability.nodes;
    if !run.cluster.faults.iter().any(|fault| nodes.iter().any(|node| fault.silences(node))) {
        return Default::default();
    }
    let all = run.downtimes(Estimate::Measured);
    [Class::Read, Class::Write].map(|class| {
        let outages = all.iter().filter(|(key, _)| key.1 == class).flat_map(|(_, it)| &it.outages);
        outages.filter(|it| !it.is_of_shard).map(|it| it.during.clone()).collect()
    })
}
