//! The recorded calls that explain a failed crash state. Pure.

use std::time::Duration;

use splitbrain_checkers::history::{Name, Operation, Time};
use splitbrain_faults::Call;
use splitbrain_injectors::disk::RecordedCall;
use splitbrain_store::crash_states::{DiskCall, LostWrite};

/// How many of a node's last calls a failure shows.
const SHOWN: usize = 3;

/// The calls of all nodes.
pub struct Calls {
    pub nodes: Vec<Name>,
    /// For each node.
    pub calls: Vec<Vec<RecordedCall>>,
    /// The start of the run's clock, on that of the calls.
    pub origin: Duration,
}

impl Calls {
    pub fn time(&self, monotonic: Duration) -> Time {
        Time(0) + monotonic.saturating_sub(self.origin)
    }

    pub fn monotonic(&self, time: Time) -> Duration {
        self.origin + time.since(Time(0))
    }

    /// The last calls of a node up to the instant. A series of equal calls counts once.
    pub fn last(&self, node: usize, instant: Duration) -> Vec<DiskCall> {
        let mut calls = Vec::from_iter(self.split(node, instant).0.iter().rev());
        calls.dedup_by_key(|it| (it.call, it.has_failed, it.path.clone()));
        calls.into_iter().take(SHOWN).rev().map(|it| self.shown(node, it, instant)).collect()
    }

    pub fn next(&self, node: usize, instant: Duration) -> Option<DiskCall> {
        self.split(node, instant).1.first().map(|it| self.shown(node, it, instant))
    }

    pub fn failed_write(&self, instant: Duration) -> Option<DiskCall> {
        self.writes(instant).filter(|it| it.has_failed).max_by_key(|it| it.time)
    }

    pub fn lost_write(&self, operation: &Operation, instant: Duration) -> Option<LostWrite> {
        let acknowledged = operation.complete?;
        let during = operation.invoke..acknowledged;
        let calls = self.writes(instant).filter(|it| during.contains(&it.time));
        let call = calls.max_by_key(|it| (it.has_failed, !it.is_synced, it.time));
        Some(LostWrite { operation: operation.index, acknowledged, call })
    }

    fn writes(&self, instant: Duration) -> impl Iterator<Item = DiskCall> {
        (0..self.nodes.len()).flat_map(move |node| {
            let writes = self.split(node, instant).0.iter().filter(|it| it.call == Call::Write);
            writes.map(move |it| self.shown(node, it, instant))
        })
    }

    fn split(&self, node: usize, instant: Duration) -> (&[RecordedCall], &[RecordedCall]) {
        let calls = &self.calls[node];
        calls.split_at(calls.partition_point(|it| it.time <= instant))
    }

    fn shown(&self, node: usize, call: &RecordedCall, instant: Duration) -> DiskCall {
        DiskCall {
            node: self.nodes[node].clone(),
            time: self.time(call.time),
            call: call.call,
            path: call.path.clone(),
            from: call.from.clone(),
            has_failed: call.has_failed,
            is_synced: call.is_synced_at(instant),
        }
    }
}
