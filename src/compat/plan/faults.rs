//! Queries and edits of the faults in phases, whatever their kind.

use std::time::Duration;

use super::Phase;
use crate::faults::{FaultSpec, Timing};
use crate::spec::Partition;

impl Phase {
    /// A fault phase that is not extended.
    pub(crate) fn of_faults(
        faults: impl IntoIterator<Item = FaultSpec>,
        length: Duration,
    ) -> Phase {
        let (partitions, drawn, nodes) = Default::default();
        let mut phase = Phase::Faults { partitions, drawn, nodes, length, most: length };
        phase.set_faults(faults);
        phase
    }

    pub(crate) fn change_faults(&mut self, change: impl FnMut(&mut FaultSpec)) {
        let mut faults = self.faults();
        faults.iter_mut().for_each(change);
        self.set_faults(faults);
    }

    /// The shapes of all its partitions.
    pub(crate) fn shapes(&self) -> Vec<Partition> {
        self.faults().iter().filter_map(FaultSpec::shape).cloned().collect()
    }

    pub(crate) fn has_partition(&self) -> bool {
        !self.shapes().is_empty()
    }

    /// Whether it has only partitions of whole nodes that last for the whole phase. Such a phase may be
    /// extended until availability can be judged.
    pub(crate) fn has_only_plain_partitions(&self) -> bool {
        self.is_fault() && self.faults().iter().all(|it| separates_nodes(it) && spans_phase(it))
    }

    pub(crate) fn has_fixed_roles(&self) -> bool {
        self.faults().iter().any(|fault| fault.timing.fixed_roles)
    }

    /// Sets how long a fault phase lasts at least and at most.
    pub(crate) fn set_lengths(&mut self, least: Duration, longest: Duration) {
        if let Phase::Faults { length, most, .. } = self {
            (*length, *most) = (least, longest);
        }
    }
}

/// The positions of the phases that can get a CAP result: those with only plain partitions, before any
/// fault that could itself cause a violation or an outage.
pub(crate) fn cap_phases(phases: &[Phase]) -> Vec<usize> {
    let unaffected = phases.iter().take_while(|phase| phase.faults().iter().all(separates_nodes));
    let judged = unaffected.enumerate().filter(|(_, phase)| phase.has_only_plain_partitions());
    judged.map(|(number, _)| number).collect()
}

/// Whether it is a partition of whole nodes, not of ports or clients. The cluster may not be known yet, so
/// `clients` always means the clients here.
fn separates_nodes(fault: &FaultSpec) -> bool {
    fault.is_cap_partition(&[])
}

/// Whether a fault starts and ends with its phase.
pub(crate) fn spans_phase(fault: &FaultSpec) -> bool {
    fault.timing == Timing { fixed_roles: fault.timing.fixed_roles, ..Timing::default() }
}
