//! The delays of links: those that were requested, and those that were measured.

use std::ops::Range;
use std::time::Duration;

use splitbrain_checkers::history::Time;
use splitbrain_faults::{FaultRecord, FaultSpec};
use splitbrain_support::duration;

use crate::run_data::RunData;

/// Options that delay packets by an amount that they do not state.
const OTHER_DELAYS: [&str; 4] = ["rate", "regions", "hold", "reorder"];

/// The longest delay of the baseline network.
pub(crate) fn baseline(data: &RunData) -> Duration {
    data.plan.workload.network.longest(&data.plan.target.nodes.topology())
}

/// When the p99 delay of a link exceeded the request, and by how much.
pub(crate) fn link_excesses(data: &RunData) -> impl Iterator<Item = (Range<Time>, Duration)> {
    let baseline = baseline(data);
    let of_fault = move |fault: &FaultRecord| {
        let requested = requested(fault, &data.cluster.faults)? + baseline;
        Some((fault.began..fault.healed, fault.one_way_at_most?.checked_sub(requested)?))
    };
    let network = network_delay(data).and_then(|measured| measured.checked_sub(baseline));
    let network = network.map(|excess| (Time(0)..data.history.end, excess));
    data.cluster.faults.iter().filter_map(of_fault).chain(network)
}

/// Link faults add to the measured delay, and have their own test.
pub(crate) fn network_delay(data: &RunData) -> Option<Duration> {
    let has_link_faults = data.plan.workload.faults().any(FaultSpec::is_link);
    data.measurements.network.as_ref()?.one_way_at_most.filter(|_| !has_link_faults)
}

/// The longest delay that the fault and those that overlap it ask for; `None` if that is not known.
pub(crate) fn requested(fault: &FaultRecord, all: &[FaultRecord]) -> Option<Duration> {
    let overlaps = |other: &&FaultRecord| {
        other.fault == fault.fault
            && other.commanded < fault.healed
            && fault.commanded < other.healed
    };
    let delay = |fault: &FaultRecord| {
        let option = |name| fault.options.text(name).and_then(|it| duration::parse(&it).ok());
        let is_stated = OTHER_DELAYS.iter().all(|name| fault.options.value(name).is_none());
        is_stated
            .then(|| option("delay").unwrap_or_default() + option("jitter").unwrap_or_default())
    };
    all.iter().filter(overlaps).map(delay).sum()
}
