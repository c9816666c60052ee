//! `crash-states.json`: the search of the states that a power cut could have left.

use std::collections::BTreeSet;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use splitbrain_checkers::history::{Name, Time, Value};
use splitbrain_checkers::partition::Pulse;
use splitbrain_faults::{At, Call, Dropped};

use crate::exits::Excuse;
use crate::processes::Observed;

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct CrashSearch {
    /// All that were recorded.
    pub points: BTreeSet<Point>,
    /// Those with a tested state.
    pub tested_points: BTreeSet<Point>,
    /// The distinct states that were built.
    pub states: usize,
    /// Includes one that failed.
    pub tested_states: usize,
    /// Set if a disk's record reached its limit, so that later instants have no states.
    pub record_ended: Option<Time>,
    /// Why writes outside the data directories could not be traced.
    pub untraced: Option<String>,
    /// Set if the cluster failed the probes before any crash, so that no state was tested.
    pub unserved: Option<Symptom>,
    /// When the servers refused a state that followed a disk error, as they may. Such a state does not count as tested.
    pub refusals: Vec<Excuse>,
    /// The search ends at the first.
    pub failure: Option<FailedState>,
}

/// One side of a kind of call, as in a `file` trigger.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Point {
    pub file: String,
    pub call: Call,
    pub at: At,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct FailedState {
    pub cut: PowerCut,
    /// Set if the symptom needs a second one, in the recovery from the first. Its times follow the history.
    pub cut_in_recovery: Option<PowerCut>,
    /// The latest write or sync that had failed on any node.
    pub failed_call: Option<DiskCall>,
    /// Whether the symptom showed only after a further write and a second restart.
    pub is_second_restart: bool,
    pub symptom: Symptom,
    /// For a lost write of the history. `None` for the loss of a write after the restart.
    pub write: Option<LostWrite>,
    /// The host's load during the test.
    pub pulse: Pulse,
}

impl FailedState {
    pub fn last_cut(&self) -> &PowerCut {
        self.cut_in_recovery.as_ref().unwrap_or(&self.cut)
    }
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct PowerCut {
    pub time: Time,
    /// The node at whose crash point it is.
    pub node: Name,
    /// Whether other nodes lose power too. Otherwise they keep all that they had written.
    pub is_total: bool,
    /// The node's last calls, oldest first, without repetitions.
    pub calls: Vec<DiskCall>,
    /// The call that it would have made next.
    pub next: Option<DiskCall>,
    /// `None` if every recorded change survived.
    pub dropped: Option<Dropped>,
}

impl PowerCut {
    pub fn hits(&self, node: &Name) -> bool {
        self.is_total || *node == self.node
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DiskCall {
    pub node: Name,
    pub time: Time,
    pub call: Call,
    /// Relative to the data directory. For a rename, the new one.
    pub path: String,
    pub from: Option<String>,
    pub has_failed: bool,
    /// False for a write or a rename whose data had no sync before the power cut.
    pub is_synced: bool,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct LostWrite {
    /// Its index in the history.
    pub operation: u64,
    pub acknowledged: Time,
    /// Of the write calls between its invocation and its acknowledgement, the last that was synced before the power cut.
    pub synced: Option<DiskCall>,
    /// Of the others, one that failed, or else the last. Concurrent operations may have made either.
    pub unsynced: Option<DiskCall>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub enum Symptom {
    Exit(Observed),
    /// `key` is `None` for a write.
    NoService {
        node: Name,
        key: Option<Name>,
        error: String,
        within: Duration,
    },
    /// Only a new instance of the driver was served.
    StuckDriver,
    WrongValue {
        node: Name,
        key: Name,
        found: Value,
        expected: Value,
    },
    Disagreement {
        key: Name,
        values: Vec<(Name, Value)>,
    },
}
