//! Queries and edits of the faults in phases, whatever their kind.

use std::time::Duration;

use super::{Partition, Phase};
use crate::faults::FaultSpec;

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

    /// Sets how long a fault phase lasts at least and at most.
    pub(crate) fn set_lengths(&mut self, least: Duration, longest: Duration) {
        if let Phase::Faults { length, most, .. } = self {
            (*length, *most) = (least, longest);
        }
    }
}

/// The positions of the phases that can get a CAP result.
pub(crate) fn cap_phases(phases: &[Phase]) -> Vec<usize> {
    let faults = (0..phases.len()).filter(|&number| phases[number].is_fault());
    match faults.clone().all(|number| phases[number].has_only_plain_partitions()) {
        true => faults.collect(),
        false => Vec::new(),
    }
}
