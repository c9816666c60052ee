//! The recorded calls that explain a failed crash state. Pure.

use std::collections::BTreeMap;
use std::time::Duration;

use splitbrain_checkers::history::{Name, Operation, Time};
use splitbrain_faults::{Call, Dropped};
use splitbrain_injectors::disk::RecordedCall;
use splitbrain_store::crash_states::{DiskCall, LostWrite, PowerCut};
use splitbrain_store::exits::Exit;

use super::selection::State;

/// How many of a node's last calls a failure shows.
const SHOWN: usize = 3;

/// The calls of all nodes in one record.
pub struct Calls {
    /// The number of that record on each disk.
    pub record: usize,
    /// When the first of them reached its limit.
    pub ended: Option<Duration>,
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

    pub fn power_cut(&self, state: &State, dropped: Option<Dropped>) -> PowerCut {
        let (node, instant) = (state.node, state.crash.time);
        let (earlier, later) = self.split(node, instant);
        let shown = |call| self.shown(node, call, instant);
        PowerCut {
            time: self.time(instant),
            node: self.nodes[node].clone(),
            is_total: state.is_total && self.nodes.len() > 1,
            calls: last_calls(earlier, instant).into_iter().map(shown).collect(),
            next: later.first().map(shown),
            dropped,
        }
    }

    pub fn failed_call(&self, instant: Duration) -> Option<DiskCall> {
        self.until(instant).filter(|it| it.has_failed).max_by_key(|it| it.time)
    }

    pub fn lost_write(&self, operation: &Operation, instant: Duration) -> Option<LostWrite> {
        let acknowledged = operation.complete?;
        let during = operation.invoke..acknowledged;
        let calls =
            self.until(instant).filter(|it| it.call == Call::Write && during.contains(&it.time));
        let (synced, others): (Vec<_>, Vec<_>) =
            calls.partition(|it| it.is_synced && !it.has_failed);
        let last =
            |calls: Vec<DiskCall>| calls.into_iter().max_by_key(|it| (it.has_failed, it.time));
        let (synced, unsynced) = (last(synced), last(others));
        Some(LostWrite { operation: operation.index, acknowledged, synced, unsynced })
    }

    /// Whether a server synced a file again after its sync had failed, without an exit between the two.
    pub fn has_retried_sync(&self, instant: Duration, exits: &[Exit]) -> bool {
        let mut failed = BTreeMap::new();
        for sync in self.until(instant).filter(|it| it.call == Call::Fsync) {
            let file = (sync.node.clone(), sync.path);
            if sync.has_failed {
                failed.insert(file, sync.time);
            } else if let Some(since) = failed.remove(&file)
                && !exits
                    .iter()
                    .any(|it| it.node == sync.node && (since..sync.time).contains(&it.time))
            {
                return true;
            }
        }
        false
    }

    fn until(&self, instant: Duration) -> impl Iterator<Item = DiskCall> {
        (0..self.nodes.len()).flat_map(move |node| {
            self.split(node, instant).0.iter().map(move |it| self.shown(node, it, instant))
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

/// The last calls of different kinds, and before them the last unsynced one, which later calls may have relied on.
fn last_calls(calls: &[RecordedCall], instant: Duration) -> Vec<&RecordedCall> {
    let mut all = Vec::from_iter(calls.iter().rev());
    all.dedup_by_key(|it| (it.call, it.has_failed, it.pattern.clone()));
    let unsynced = all.iter().position(|it| !it.is_synced_at(instant));
    let is_shown = |position: usize| position < SHOWN || Some(position) == unsynced;
    all.into_iter().enumerate().rev().filter_map(|(at, it)| is_shown(at).then_some(it)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn many_removals_hide_neither_a_rename_nor_an_unsynced_write() {
        use Call::{Fsync, Rename, Unlink, Write};
        let calls = [
            (Write, "3.seg"),
            (Fsync, "manifest.tmp"),
            (Rename, "manifest"),
            (Fsync, "."),
            (Unlink, "1.seg"),
            (Unlink, "2.seg"),
        ];
        let calls = calls.map(|(call, path)| RecordedCall {
            time: Duration::ZERO,
            call,
            path: path.into(),
            pattern: path.replace(char::is_numeric, "*"),
            from: None,
            has_failed: false,
            synced: (call != Write).then_some(Duration::ZERO),
        });
        let shown =
            Vec::from_iter(last_calls(&calls, Duration::ZERO).into_iter().map(|it| &it.path));
        assert_eq!(shown, ["3.seg", "manifest", ".", "2.seg"]);
    }

    #[test]
    fn a_sync_after_a_restart_is_no_retry() {
        let sync = |(second, has_failed): (u64, bool)| {
            let (time, path) = (Duration::from_secs(second), String::from("log"));
            let (pattern, synced) = (path.clone(), Some(time));
            RecordedCall { time, call: Call::Fsync, path, pattern, from: None, has_failed, synced }
        };
        let calls = vec![[(1, false), (2, true), (4, false)].map(sync).to_vec()];
        let calls = Calls {
            record: 0,
            ended: None,
            nodes: vec!["n1".into()],
            calls,
            origin: Duration::ZERO,
        };
        let exit = |node: &str| Exit::crash(node.into(), Time(3_000_000_000), "exit code 1");
        let retried =
            |second, exits: &[Exit]| calls.has_retried_sync(Duration::from_secs(second), exits);
        assert!(retried(4, &[]) && retried(4, &[exit("n2")]));
        assert!(!retried(3, &[]) && !retried(4, &[exit("n1")]));
    }
}
