//! Raft's state machine: the registers and watch events that come of applying the committed log.
//!
//! Snapshots are taken and the log is purged only on request.

use std::collections::{BTreeSet, VecDeque};
use std::io::Cursor;
use std::sync::{Arc, Mutex, MutexGuard, OnceLock};

use openraft::storage::RaftStateMachine;
use openraft::{
    EmptyNode, Entry, EntryPayload, LogId, OptionalSend, RaftSnapshotBuilder, Snapshot,
    SnapshotMeta, StorageError, StorageIOError, StoredMembership,
};

use super::storage::{LogStore, StoredSnapshot};
use super::{Command, Types};
use crate::driver::{Reply, Request};
use crate::reference::bug::Bug;
use crate::reference::events::EventLog;
use crate::reference::objects::Seen;
use crate::reference::operation::{Answer, Operation, Registers, Value};

/// How many entries the bugs lose-write-on-failover and snapshot-ahead-of-data drop.
const LOST: usize = 20;

/// A handle on the state machine; clones share it.
#[derive(Clone)]
pub struct Machine {
    state: Arc<Mutex<State>>,
    /// Stores the snapshots.
    log: LogStore,
    bug: Bug,
    /// For join-without-history: up to where a new member applies nothing.
    pub history: Arc<OnceLock<u64>>,
}

#[derive(Default)]
struct State {
    registers: Registers,
    events: EventLog,
    applied: Option<LogId<u64>>,
    membership: StoredMembership<u64, EmptyNode>,
    /// For the bugs that drop entries: the previous values of the last changed registers.
    before: VecDeque<(String, Option<Value>)>,
}

impl Machine {
    /// Starts from the log's snapshot, if it has one.
    pub fn new(log: LogStore, bug: Bug) -> Machine {
        let state = log.snapshot().map(State::from).unwrap_or_default();
        Machine { state: Arc::new(Mutex::new(state)), log, bug, history: Arc::default() }
    }

    pub fn get(&self, key: &str) -> Option<Value> {
        self.state().registers.get(key)
    }

    pub fn serve_watcher(&self, request: &Request, cursor: &mut Seen) -> Reply {
        self.state().events.serve(request, cursor, self.bug)
    }

    /// Compacts this replica's event history only.
    pub fn compact_events(&self) {
        self.state().events.compact();
    }

    /// Who has a vote: none until the first entry is applied.
    pub fn voters(&self) -> BTreeSet<u64> {
        self.state().membership.voter_ids().collect()
    }

    /// The bug lose-write-on-failover: undoes the last entries.
    pub fn lose_last_entries(&self) {
        let mut state = self.state();
        state.registers = state.without_last_entries();
        state.before.clear();
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().expect("no holder of the lock panics")
    }
}

impl State {
    fn apply(&mut self, operation: &Operation, bug: Bug) -> Answer {
        if matches!(bug, Bug::LoseWriteOnFailover | Bug::SnapshotAheadOfData)
            && let Operation::Write { key, .. } | Operation::Cas { key, .. } = operation
        {
            if self.before.len() == LOST {
                self.before.pop_front();
            }
            self.before.push_back((key.clone(), self.registers.get(key)));
        }
        self.registers.apply(operation, bug)
    }

    fn without_last_entries(&self) -> Registers {
        let mut registers = self.registers.clone();
        for (key, value) in self.before.iter().rev().cloned() {
            registers.restore(key, value);
        }
        registers
    }
}

impl RaftStateMachine<Types> for Machine {
    type SnapshotBuilder = Machine;

    async fn applied_state(
        &mut self,
    ) -> Result<(Option<LogId<u64>>, StoredMembership<u64, EmptyNode>), StorageError<u64>> {
        let state = self.state();
        Ok((state.applied, state.membership.clone()))
    }

    async fn apply<I>(&mut self, entries: I) -> Result<Vec<Answer>, StorageError<u64>>
    where
        I: IntoIterator<Item = Entry<Types>> + OptionalSend,
        I::IntoIter: OptionalSend,
    {
        let mut state = self.state();
        let history = self.history.get().copied().unwrap_or_default();
        let mut answers = Vec::new();
        for entry in entries {
            state.applied = Some(entry.log_id);
            answers.push(match entry.payload {
                EntryPayload::Blank => Answer::Done,
                EntryPayload::Normal(_) if entry.log_id.index <= history => Answer::Done,
                EntryPayload::Normal(Command::Register(operation)) => {
                    state.apply(&operation, self.bug)
                }
                EntryPayload::Normal(Command::Watch(changes)) => {
                    Answer::Value(Some(state.events.apply(changes)))
                }
                EntryPayload::Membership(membership) => {
                    state.membership = StoredMembership::new(Some(entry.log_id), membership);
                    Answer::Done
                }
            });
        }
        Ok(answers)
    }

    async fn get_snapshot_builder(&mut self) -> Machine {
        self.clone()
    }

    async fn begin_receiving_snapshot(
        &mut self,
    ) -> Result<Box<Cursor<Vec<u8>>>, StorageError<u64>> {
        Ok(Box::default())
    }

    async fn install_snapshot(
        &mut self,
        meta: &SnapshotMeta<u64, EmptyNode>,
        snapshot: Box<Cursor<Vec<u8>>>,
    ) -> Result<(), StorageError<u64>> {
        let (registers, events): (Registers, EventLog) = serde_json::from_slice(snapshot.get_ref())
            .map_err(|error| StorageIOError::read_snapshot(Some(meta.signature()), &error))?;
        let stored = StoredSnapshot { meta: meta.clone(), registers, events };
        self.log.save_snapshot(stored.clone());
        *self.state() = stored.into();
        Ok(())
    }

    async fn get_current_snapshot(&mut self) -> Result<Option<Snapshot<Types>>, StorageError<u64>> {
        Ok(self.log.snapshot().as_ref().map(encode))
    }
}

impl RaftSnapshotBuilder<Types> for Machine {
    async fn build_snapshot(&mut self) -> Result<Snapshot<Types>, StorageError<u64>> {
        let state = self.state();
        let meta = SnapshotMeta {
            last_log_id: state.applied,
            last_membership: state.membership.clone(),
            snapshot_id: state.applied.map(|id| id.to_string()).unwrap_or_default(),
        };
        let registers = match self.bug {
            Bug::SnapshotAheadOfData => state.without_last_entries(),
            _ => state.registers.clone(),
        };
        let stored = StoredSnapshot { meta, registers, events: state.events.snapshot(self.bug) };
        let snapshot = encode(&stored);
        self.log.save_snapshot(stored);
        Ok(snapshot)
    }
}

impl From<StoredSnapshot> for State {
    fn from(StoredSnapshot { meta, registers, events }: StoredSnapshot) -> State {
        let (applied, membership) = (meta.last_log_id, meta.last_membership);
        State { registers, events, applied, membership, before: VecDeque::new() }
    }
}

fn encode(stored: &StoredSnapshot) -> Snapshot<Types> {
    let bytes =
        serde_json::to_vec(&(&stored.registers, &stored.events)).expect("all keys are text");
    Snapshot { meta: stored.meta.clone(), snapshot: Box::new(Cursor::new(bytes)) }
}
