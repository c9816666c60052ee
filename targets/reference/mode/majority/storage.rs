//! Raft's log, vote, commit index and snapshot: in memory, and in the journal for a restart.

use std::collections::BTreeMap;
use std::fmt::Debug;
use std::ops::RangeBounds;
use std::sync::{Arc, Mutex, MutexGuard};

use openraft::storage::{LogFlushed, LogState, RaftLogStorage};
use openraft::{
    EmptyNode, Entry, LogId, OptionalSend, RaftLogReader, SnapshotMeta, StorageError, Vote,
};
use serde::{Deserialize, Serialize};

use super::Types;
use crate::reference::events::EventLog;
use crate::reference::journal::Journal;
use crate::reference::operation::Registers;

/// What is on disk.
#[derive(Debug, Serialize, Deserialize)]
pub enum Record {
    Vote(Vote<u64>),
    Entry(Entry<Types>),
    Committed(Option<LogId<u64>>),
    /// Everything from this index on is gone.
    Truncated(u64),
    /// Everything up to this entry is gone.
    Purged(LogId<u64>),
    Snapshot(StoredSnapshot),
}

#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct StoredSnapshot {
    pub meta: SnapshotMeta<u64, EmptyNode>,
    pub registers: Registers,
    #[serde(default)]
    pub events: EventLog,
}

/// A handle on the log; clones share it.
#[derive(Clone)]
pub struct LogStore(Arc<Mutex<Log>>);

struct Log {
    journal: Journal<Record>,
    vote: Option<Vote<u64>>,
    committed: Option<LogId<u64>>,
    purged: Option<LogId<u64>>,
    entries: BTreeMap<u64, Entry<Types>>,
    snapshot: Option<StoredSnapshot>,
}

impl LogStore {
    pub fn new(journal: Journal<Record>, records: Vec<Record>) -> LogStore {
        let mut log = Log {
            journal,
            vote: None,
            committed: None,
            purged: None,
            entries: BTreeMap::new(),
            snapshot: None,
        };
        for record in records {
            log.take(record);
        }
        LogStore(Arc::new(Mutex::new(log)))
    }

    /// The last snapshot that was taken or received.
    pub fn snapshot(&self) -> Option<StoredSnapshot> {
        self.log().snapshot.clone()
    }

    /// Stores a snapshot unless there is a newer one.
    pub fn save_snapshot(&self, snapshot: StoredSnapshot) {
        let mut log = self.log();
        if snapshot.meta.last_log_id < log.covered() {
            return;
        }
        let purged = log.purged.filter(|purged| Some(*purged) <= snapshot.meta.last_log_id);
        let records = [Record::Snapshot(snapshot)].into_iter().chain(purged.map(Record::Purged));
        log.record_all(records.collect());
    }

    /// Rewrites the journal with only the records that a restart needs.
    pub fn defragment(&self) -> Result<(), String> {
        let mut log = self.log();
        if log.purged > log.covered() {
            return Err("a snapshot is being installed".to_owned());
        }
        let mut records = vec![Record::Committed(log.committed)];
        records.extend(log.vote.map(Record::Vote));
        records.extend(log.snapshot.clone().map(Record::Snapshot));
        records.extend(log.purged.map(Record::Purged));
        records.extend(log.entries.values().cloned().map(Record::Entry));
        log.journal
            .rewrite(&records)
            .map_err(|error| format!("cannot rewrite the journal: {error}"))
    }

    fn log(&self) -> MutexGuard<'_, Log> {
        self.0.lock().expect("no holder of the lock panics")
    }
}

impl Log {
    fn take(&mut self, record: Record) {
        match record {
            Record::Vote(vote) => self.vote = Some(vote),
            Record::Entry(entry) => {
                self.entries.insert(entry.log_id.index, entry);
            }
            Record::Committed(committed) => self.committed = committed,
            Record::Truncated(from) => {
                self.entries.split_off(&from);
            }
            Record::Purged(last) => {
                self.entries = self.entries.split_off(&(last.index + 1));
                self.purged = Some(last);
            }
            Record::Snapshot(snapshot) => self.snapshot = Some(snapshot),
        }
    }

    /// The last entry in the snapshot.
    fn covered(&self) -> Option<LogId<u64>> {
        self.snapshot.as_ref()?.meta.last_log_id
    }

    fn record_all(&mut self, records: Vec<Record>) {
        self.journal.append_all(&records);
        records.into_iter().for_each(|record| self.take(record));
    }

    fn record(&mut self, record: Record) {
        self.journal.append(&record);
        self.take(record);
    }
}

impl RaftLogReader<Types> for LogStore {
    async fn try_get_log_entries<RB: RangeBounds<u64> + Clone + Debug + OptionalSend>(
        &mut self,
        range: RB,
    ) -> Result<Vec<Entry<Types>>, StorageError<u64>> {
        Ok(self.log().entries.range(range).map(|(_, entry)| entry.clone()).collect())
    }
}

impl RaftLogStorage<Types> for LogStore {
    type LogReader = LogStore;

    async fn get_log_state(&mut self) -> Result<LogState<Types>, StorageError<u64>> {
        let log = self.log();
        let last = log.entries.last_key_value().map(|(_, entry)| entry.log_id);
        Ok(LogState { last_purged_log_id: log.purged, last_log_id: last.or(log.purged) })
    }

    async fn get_log_reader(&mut self) -> LogStore {
        self.clone()
    }

    async fn save_vote(&mut self, vote: &Vote<u64>) -> Result<(), StorageError<u64>> {
        self.log().record(Record::Vote(*vote));
        Ok(())
    }

    async fn read_vote(&mut self) -> Result<Option<Vote<u64>>, StorageError<u64>> {
        Ok(self.log().vote)
    }

    async fn save_committed(
        &mut self,
        committed: Option<LogId<u64>>,
    ) -> Result<(), StorageError<u64>> {
        self.log().record(Record::Committed(committed));
        Ok(())
    }

    async fn read_committed(&mut self) -> Result<Option<LogId<u64>>, StorageError<u64>> {
        Ok(self.log().committed)
    }

    async fn append<I>(
        &mut self,
        entries: I,
        callback: LogFlushed<Types>,
    ) -> Result<(), StorageError<u64>>
    where
        I: IntoIterator<Item = Entry<Types>> + OptionalSend,
        I::IntoIter: OptionalSend,
    {
        self.log().record_all(entries.into_iter().map(Record::Entry).collect());
        callback.log_io_completed(Ok(()));
        Ok(())
    }

    async fn truncate(&mut self, log_id: LogId<u64>) -> Result<(), StorageError<u64>> {
        self.log().record(Record::Truncated(log_id.index));
        Ok(())
    }

    async fn purge(&mut self, log_id: LogId<u64>) -> Result<(), StorageError<u64>> {
        let mut log = self.log();
        // Raft purges while a received snapshot is still being installed. A crash in between must not
        // lose the entries, so `save_snapshot` makes such a purge durable.
        match Some(log_id) <= log.covered() {
            true => log.record(Record::Purged(log_id)),
            false => log.take(Record::Purged(log_id)),
        }
        Ok(())
    }
}
