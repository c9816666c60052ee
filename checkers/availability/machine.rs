//! Describes host overload. A longer partition does not help there, so it is reported first.

use std::time::Duration;

use super::bound::healthy_latencies;
use crate::history::History;
use crate::partition::Partition;

/// A higher latency without faults is reported.
const SLOW: Duration = Duration::from_millis(200);

/// The signs of overload during this partition, if there were any, and what to do about it.
pub(crate) fn was_busy(
    partition: &Partition,
    history: &History,
    partitions: &[Partition],
) -> Option<String> {
    let pulse = partition.pulse.filter(|pulse| pulse.is_busy())?;
    let slowest = healthy_latencies(history, partitions).into_iter().max();
    let slow = slowest.filter(|&slowest| slowest > SLOW).map_or(String::new(), |slowest| {
        format!(", and latency before the first partition reached {:.1} s", slowest.as_secs_f64())
    });
    Some(format!("{pulse}{slow}; rerun on an idle host"))
}
