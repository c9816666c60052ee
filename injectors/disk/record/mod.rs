//! The record of a disk: its files at the start, and every later change with its time.
//!
//! A replay feeds the [model](super::model) the same changes as the live disk did, so both give the same state for a
//! power cut at any instant.

mod calls;
mod image;
mod replay;
mod slow_syncs;
#[cfg(test)]
mod tests;

use std::time::Duration;

pub use calls::RecordedCall;
pub use image::{Attributes, Image, Name, Relink};
use serde::{Deserialize, Serialize};
use slow_syncs::SlowSyncs;

use super::loss::Survival;
use super::model::{BLOCK, Change, Entries, Inode};

/// The most bytes of one disk's record, including its files at the start. The record ends there.
pub const RECORD_LIMIT: u64 = 256 << 20;
/// What a step takes apart from its data.
const STEP_BYTES: u64 = 256;

#[derive(Debug)]
pub struct Record {
    start: Image,
    /// Each with its time on `CLOCK_MONOTONIC`, ascending.
    steps: Vec<(Duration, Step)>,
    bytes: u64,
    /// The time of the first step that it lacks.
    pub ended: Option<Duration>,
    slow_syncs: SlowSyncs,
}

/// The end of a program at an instant of a record.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub struct Crash {
    /// On `CLOCK_MONOTONIC`.
    pub time: Duration,
    /// `None` for a kill, which loses nothing.
    pub power_cut: Option<Survival>,
}

#[derive(Debug)]
pub enum Step {
    /// Any change but one of entries.
    Change(Change),
    /// A write stored nothing more. If it was short, its first part is the previous step.
    FailedWrite(Inode),
    Entries(Entries, Relink),
    Attributes(Inode, Attributes),
    PowerCut(Survival),
}

impl Record {
    /// `start` must be durable.
    pub fn new(start: Image) -> Record {
        Record {
            bytes: start.bytes(),
            start,
            steps: Vec::new(),
            ended: None,
            slow_syncs: SlowSyncs::default(),
        }
    }

    pub fn add(&mut self, time: Duration, step: Step) {
        self.bytes += STEP_BYTES + step.data_bytes();
        if self.bytes > RECORD_LIMIT {
            self.end(time);
        }
        if self.ended.is_none() {
            self.steps.push((time, step));
        }
    }

    /// How long a sync that begins at `time` has to wait.
    pub fn sync_delay(&mut self, time: Duration) -> Duration {
        if self.ended.is_some() { Duration::ZERO } else { self.slow_syncs.delay(time) }
    }

    /// Call also at a change that no step describes.
    pub fn end(&mut self, time: Duration) {
        self.ended.get_or_insert(time);
    }
}

impl Step {
    fn data_bytes(&self) -> u64 {
        match self {
            Step::Change(Change::Write { data, .. }) => data.len() as u64,
            Step::Change(Change::Found { blocks, .. }) => blocks.len() as u64 * BLOCK,
            _ => 0,
        }
    }
}
