//! The latency bound L: how long an answer may take and still count.

use std::time::Duration;

use super::Class;
use super::periods::quantile;
use crate::history::{History, Operation, Time};
use crate::partition::Partition;

/// An answer within this time always counts.
pub(super) const LEAST: Duration = Duration::from_secs(1);

/// L from the p99.9 of what was answered before the first cut: max(1 s, 5 x p99.9).
///
/// `patience` is how long clients wait before they give up, where that is known. No answer takes
/// longer, so neither does L, but for half of it again: a busy machine also holds up operations that
/// are due and answers that are there.
pub fn latency_bound(healthy_p999: Option<Duration>, patience: Option<Duration>) -> Duration {
    let most = patience.map_or(Duration::MAX, |patience| patience + patience / 2);
    LEAST.max(most.min(healthy_p999.unwrap_or_default() * 5))
}

/// The L of a run whose clients give up after `patience`, for [`super::Settings`].
pub fn of_run(history: &History, partitions: &[Partition], patience: Duration) -> Duration {
    latency_bound(healthy_p999(history, partitions), Some(patience))
}

pub(super) fn healthy_p999(history: &History, partitions: &[Partition]) -> Option<Duration> {
    quantile(&mut healthy_latencies(history, partitions), 0.999)
}

/// How long each answer took that came before the first cut.
pub(super) fn healthy_latencies(history: &History, partitions: &[Partition]) -> Vec<Duration> {
    let first_cut = partitions.iter().map(|p| p.commanded).min().unwrap_or(Time::MAX);
    let healthy = |operation: &&Operation| {
        Class::of(&operation.f).is_some()
            && operation.answered()
            && operation.complete.is_some_and(|complete| complete < first_cut)
    };
    let begun = history.operations.iter().take_while(|it| it.invoke < first_cut);
    begun.filter(healthy).filter_map(Operation::latency).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_bound_is_far_above_the_time_after_which_clients_give_up() {
        let bound = |milliseconds: u64, patience: Option<u64>| {
            let healthy_p999 = Some(Duration::from_millis(milliseconds));
            latency_bound(healthy_p999, patience.map(Duration::from_millis)).as_millis()
        };
        assert_eq!([bound(2, None), bound(2, Some(1000)), bound(2, Some(5000))], [1000; 3]);
        assert_eq!(bound(1469, None), 7345);
        assert_eq!(bound(1469, Some(1000)), 1500);
        assert_eq!(bound(400, Some(5000)), 2000);
        // Clients that give up soon are no reason to ask more of an answer.
        assert_eq!(bound(90, Some(100)), 1000);
    }
}
