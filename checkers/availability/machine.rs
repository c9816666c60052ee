//! Describes host overload. A longer partition does not help there, so it is reported first.

use std::time::Duration;

use super::bound::healthy_latencies;
use super::wilson::ENOUGH_FOR_AVAILABLE;
use super::{Answered, Availability, Period, Row, baseline};
use crate::history::History;
use crate::partition::Partition;

/// A higher latency without faults is reported.
const SLOW: Duration = Duration::from_millis(200);

/// Whether a node served its reads or its writes as a healthy one does. Its peers ran on the same CPUs.
pub(crate) fn rules_out_overload(served: Answered) -> bool {
    served.attempted >= ENOUGH_FOR_AVAILABLE && !baseline::is_shaky(served)
}

/// The signs of overload during the partition with this index, unless they are ruled out, and what to do.
pub(crate) fn was_busy(
    index: usize,
    history: &History,
    partitions: &[Partition],
    availability: &Availability,
) -> Option<String> {
    let has_served = |row: &Row| {
        row.period == Period::Cut { partition: index } && rules_out_overload(row.answered)
    };
    if availability.rows.iter().any(has_served) {
        return None;
    }
    let pulse = partitions[index].pulse.filter(|pulse| pulse.is_busy())?;
    let slowest = healthy_latencies(history, partitions).into_iter().max();
    let slow = slowest.filter(|&slowest| slowest > SLOW).map_or(String::new(), |slowest| {
        format!(", and latency before the first partition reached {:.1} s", slowest.as_secs_f64())
    });
    Some(format!("{pulse}{slow}; rerun on an idle host"))
}
