//! The calls of a record, and when their data was synced. Pure.

use std::collections::HashMap;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::replay::Replay;
use super::{Record, Step};
use crate::disk::breakpoint::FileCall;
use crate::disk::model::{Change, Inode};
use crate::disk::pattern::generalise;

/// A call that changed a recorded disk. Times are on `CLOCK_MONOTONIC`, and paths relative to the mount point.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RecordedCall {
    /// When it took effect, which is before it returned.
    pub time: Duration,
    pub call: FileCall,
    /// For a rename, the new one.
    pub path: String,
    /// The path as in [`CallCounts`](crate::disk::CallCounts).
    pub pattern: String,
    /// The old path of a rename.
    pub from: Option<String>,
    /// Whether it is a write that failed or was short, or a sync that failed.
    pub has_failed: bool,
    /// When the data was synced that it wrote or renamed, if ever. For other calls, their own time.
    pub synced: Option<Duration>,
}

impl RecordedCall {
    pub fn is_synced_at(&self, time: Duration) -> bool {
        self.synced.is_some_and(|synced| synced <= time)
    }
}

impl Record {
    /// In the order of their times.
    pub fn calls(&self) -> Vec<RecordedCall> {
        let (mut replay, mut calls) = (Replay::new(self), Vec::<RecordedCall>::new());
        let mut unsynced: HashMap<Inode, Vec<usize>> = HashMap::new();
        for (time, step) in &self.steps {
            let synced = match step {
                Step::Change(Change::Sync(inode, _)) => unsynced.remove(inode).unwrap_or_default(),
                Step::Change(Change::SyncAll) => unsynced.drain().flat_map(|it| it.1).collect(),
                Step::Change(Change::FailedSync(inode)) => {
                    unsynced.remove(inode);
                    Vec::new()
                }
                Step::PowerCut(_) => {
                    unsynced.clear();
                    Vec::new()
                }
                _ => Vec::new(),
            };
            synced.into_iter().for_each(|position| calls[position].synced = Some(*time));
            let Some(call) = replay.apply(*time, step) else { continue };
            let awaits_sync = call.kind == FileCall::Write && !call.has_failed
                || call.kind == FileCall::Rename && unsynced.contains_key(&call.inode);
            if awaits_sync {
                unsynced.entry(call.inode).or_default().push(calls.len());
            }
            let mut paths = call.paths.iter().map(|it| it.to_string_lossy().into_owned());
            calls.push(RecordedCall {
                time: *time,
                call: call.kind,
                pattern: generalise(&call.paths[0]),
                path: paths.next().unwrap_or_default(),
                from: paths.next(),
                has_failed: call.has_failed,
                synced: (!awaits_sync).then_some(*time),
            });
        }
        calls
    }
}
