//! Records a disk, and then gives it the files that a power cut at any recorded instant may leave.

use std::collections::BTreeMap;
use std::io;
use std::sync::{MutexGuard, PoisonError};
use std::time::Duration;

use fuser::INodeNo;
use serde::{Deserialize, Serialize};

use super::Disk;
use super::loss::Damage;
use super::record::{Crash, Image, Record, RecordedCall};

/// What a disk has recorded. Times are on `CLOCK_MONOTONIC`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Recording {
    pub calls: Vec<RecordedCall>,
    /// Set if it ended early, at [`RECORD_LIMIT`](super::RECORD_LIMIT) or at damage such as a bit flip.
    pub ended: Option<Duration>,
}

impl Disk {
    /// Makes everything durable, and records all further changes in memory. Meanwhile a few syncs are slow.
    ///
    /// # Errors
    /// If the disk has a [base](super::Base), or a backing file cannot be read.
    pub fn start_record(&self) -> io::Result<()> {
        if self.shared.has_base() {
            return Err(io::Error::other("a disk with a base cannot be recorded"));
        }
        self.shared.store.start_record()
    }

    /// Stops recording, and keeps the record under this number, in place of an earlier one.
    ///
    /// # Errors
    /// If the disk is not being recorded.
    pub fn end_record(&self, number: usize) -> io::Result<Recording> {
        let record = self.shared.store.take_record().ok_or_else(no_record)?;
        let recording = Recording { calls: record.calls(), ended: record.ended };
        self.records().insert(number, record);
        Ok(recording)
    }

    /// A digest of the state that each crash leaves. Their times must ascend.
    ///
    /// # Errors
    /// If no record has this number.
    pub fn crash_state_digests(&self, record: usize, crashes: &[Crash]) -> io::Result<Vec<u64>> {
        Ok(self.records().get(&record).ok_or_else(no_record)?.digests(crashes))
    }

    /// Replaces all files by those that the crash leaves. No program may use the disk.
    ///
    /// # Errors
    /// If no record has this number, or a backing file cannot be written.
    pub fn enter_crash_state(&self, record: usize, crash: Crash) -> io::Result<Damage> {
        let (image, damage) = self.records().get(&record).ok_or_else(no_record)?.state(crash);
        self.replace_files(Some(&image)).map(|()| damage)
    }

    /// Brings back the files from before the first [`Disk::enter_crash_state`]. No program may use the disk.
    ///
    /// # Errors
    /// If a backing file cannot be moved.
    pub fn leave_crash_states(&self) -> io::Result<()> {
        self.replace_files(None)
    }

    fn replace_files(&self, image: Option<&Image>) -> io::Result<()> {
        let names = self.shared.store.replace(image)?;
        for notifier in self.notifiers() {
            // An error means that the kernel has not cached it. A directory takes its entries along.
            names.iter().for_each(|name| drop(notifier.inval_entry(INodeNo::ROOT, name)));
            let _ = notifier.inval_inode(INodeNo::ROOT, 0, 0);
        }
        Ok(())
    }

    fn records(&self) -> MutexGuard<'_, BTreeMap<usize, Record>> {
        self.records.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

fn no_record() -> io::Error {
    io::Error::other("the disk has no record")
}
