//! Convergence: do the replicas agree after the heal, and on the right values?
//!
//! After the last heal clients stop writing, and every key is read repeatedly at every node
//! ([`Function::ReplicaRead`]). These reads are checked for:
//!
//! - E1 agreement: all nodes return the same value for each key, and keep returning it.
//! - E2 loss: every acknowledged write is still there, or was overwritten by a write that does not
//!   precede it in real-time or causal order.
//! - E3 phantoms: no node holds a value that was never written.
//! - E4 resurrection: a removed element or deleted key stays absent, unless it was written concurrently or later.
//! - E5 bounds: a counter is within the bounds that the acknowledged and the indeterminate updates allow.
//! - E6 determinism: replicas that delivered the same updates have the same state.
//!
//! Agreement alone is too weak, as a store that drops everything agrees at once. The finding
//! `convergent` therefore holds only if every applicable property holds for every key. E1 and E6
//! together are the strong eventual consistency of Shapiro, Preguica, Baquero and Zawirski
//! ("Conflict-free replicated data types", SSS 2011).
//!
//! The caller states the [`DataType`] of the keys:
//!
//! | | E1 | E2 | E3 | E4 | E5 | E6 |
//! | --- | --- | --- | --- | --- | --- | --- |
//! | [register] | yes | real-time or by cas | yes | of deletes | | if reads tell |
//! | [set] | yes | of adds | of elements | of removes | | if reads tell |
//! | [counter] | yes | in E5 | in E5 | | yes | if reads tell |
//! | [siblings] | yes | causal order | of values | of replaced values | | if reads tell |
//!
//! [register]: mod@register
//! [set]: mod@set
//! [counter]: mod@counter
//! [siblings]: mod@siblings
//!
//! Operations without a key are ignored, so a history of one object must name it.
//!
//! The result is unknown if a node or a key was never read after the heal, writes continued, values
//! were still changing at the end, or an operation does not belong to the type. [`agreement`] and
//! [`loss`] have the exact rules. The cost is O(n log n) per key, times the length of a context for
//! siblings.
//!
//! ```
//! # use splitbrain_checkers::convergence::{self, DataType, Settings};
//! # use splitbrain_checkers::history::{Event, Function, History, Kind, Operation, Process, Time};
//! # use splitbrain_checkers::notation;
//! // What two nodes return in three polls after the heal at 100.
//! let run = |updates: &str, returned: &str| {
//!     let mut history = notation::history(updates);
//!     for poll in 0..6 {
//!         let (node, start) = (poll % 2 + 1, 110 + 10 * poll);
//!         let line = format!("9 replica-read@s -> {returned} {start}..{}", start + 5);
//!         let read = notation::history(&line).operations.remove(0);
//!         let node = Some(format!("n{node}").into());
//!         history.operations.push(Operation { node, index: 100 + poll, ..read });
//!     }
//!     # history.nemesis.push(Event { index: 50, time: Time(100), process: Process::Nemesis,
//!     #     node: None, kind: Kind::Info, f: Function::Other("heal".into()), key: None,
//!     #     value: Default::default(), intended: None, error: None });
//!     let settings = Settings { data: DataType::Set, ..Settings::default() };
//!     convergence::check(&history, &["n1".into(), "n2".into()], &settings)
//! };
//! let (_, kept) = run("0 add@s 1 0..10 \n 0 add@s 2 20..30", "[2 1]");
//! assert!(kept.validity.is_valid());
//! let (convergence, lost) = run("0 add@s 1 0..10 \n 0 add@s 2 20..30", "[1]");
//! assert!(lost.validity.is_invalid());
//! assert_eq!(convergence.lost[0].value, 2.into());
//! ```

pub mod agreement;
pub mod counter;
pub mod data_type;
pub mod deliveries;
pub(crate) mod eventual;
mod finding;
pub mod loss;
pub mod register;
pub mod set;
pub mod siblings;
#[cfg(test)]
mod tests;
mod witness;

use std::time::Duration;

use serde::{Deserialize, Serialize};

use crate::finding::Finding;
use crate::history::{Function, History, Name, Time};
pub use agreement::{Cell, KeyState, KeyStatus, LastRead};
pub use data_type::DataType;
pub use loss::{Breach, Lost, Phantom};

/// What counts as agreement, and for how long it was waited for.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Settings {
    /// How many polls in a row have to agree. At least 1.
    pub polls: usize,
    /// How long the settle phase was to last at most. A history that ends before nine tenths
    /// of it (the run was killed) refutes no agreement. `None`: it is taken as it is.
    pub limit: Option<Duration>,
    /// What every key holds.
    #[serde(default)]
    pub data: DataType,
    /// Whether replica reads tell what was delivered to the node (see [`deliveries`]).
    #[serde(default)]
    pub deliveries: bool,
}

impl Default for Settings {
    fn default() -> Self {
        Settings { polls: 3, limit: None, data: DataType::Register, deliveries: false }
    }
}

/// Whether all nodes agree on every key (E1).
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "agreement", rename_all = "kebab-case")]
pub enum Agreement {
    /// They do, and this long after the heal every cell had been seen with its last value.
    Agreed { after: Duration },
    /// At these keys two nodes held different values at the same time, to the end.
    Refuted { keys: Vec<Name> },
    /// Why it cannot be said.
    Unknown { reason: String },
}

/// What the nodes held after the heal; everything the report shows of it.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Convergence {
    /// What times are counted from: the last heal, or the start of the settle phase if nothing
    /// was ever healed. `None` if the history has neither.
    pub healed: Option<Time>,
    pub agreement: Agreement,
    /// The grid of final values: every key, each with one cell per node.
    pub keys: Vec<KeyState>,
    /// How many acknowledged writes (cas included) there were on the keys that E2 could judge.
    pub acknowledged: usize,
    /// Acknowledged writes that are gone (E2), by key and invocation.
    pub lost: Vec<Lost>,
    /// Final values that nobody wrote (E3), by key and node.
    pub phantoms: Vec<Phantom>,
    /// What else is wrong (E4, E5, E6), by key.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub breaches: Vec<Breach>,
}

impl Convergence {
    /// Time from the heal to agreement, if the nodes agreed.
    pub fn time(&self) -> Option<Duration> {
        match self.agreement {
            Agreement::Agreed { after } => Some(after),
            _ => None,
        }
    }
}

/// Checks E1 to E6 at these nodes (all that hold data and live) and gives the grid and the
/// finding `convergent`.
pub fn check(history: &History, nodes: &[Name], settings: &Settings) -> (Convergence, Finding) {
    compare(history, nodes, settings, false)
}

/// [`check`] for [texts](crate::text), with `settings.data` as [`DataType::Set`]. The rules for sets
/// account for the characters, and replicas agree only if they have them in the same order.
pub fn check_sequences(
    history: &History,
    nodes: &[Name],
    settings: &Settings,
) -> (Convergence, Finding) {
    compare(history, nodes, settings, true)
}

fn compare(
    history: &History,
    nodes: &[Name],
    settings: &Settings,
    is_ordered: bool,
) -> (Convergence, Finding) {
    let heal = last_nemesis(history, "heal");
    let settle = last_nemesis(history, "settle");
    let healed = heal.or(settle);
    let Some(start) = heal.max(settle) else {
        return finding::unexercised("the history has neither a heal nor a settle phase");
    };
    if nodes.is_empty() {
        return finding::unexercised("there is no node that holds data");
    }
    let mut keys = agreement::by_key(history, nodes, start, settings);
    if is_ordered {
        keys.values_mut().for_each(|key| key.restore_order(settings));
    }
    if keys.is_empty() {
        return finding::unexercised("no key was written or read after the heal");
    }
    let phase = agreement::Phase::of(history, &keys, start, settings);
    let states: Vec<KeyState> =
        keys.iter().map(|(key, operations)| phase.judge(key, operations, nodes)).collect();

    let mut convergence = Convergence {
        healed,
        agreement: agreement::overall(&states, healed.unwrap_or(start)),
        keys: states,
        acknowledged: 0,
        lost: Vec::new(),
        phantoms: Vec::new(),
        breaches: Vec::new(),
    };
    for (state, operations) in convergence.keys.iter().zip(keys.values()) {
        if loss::is_final(state) {
            convergence.acknowledged += operations.acknowledged().count();
        }
        let losses = loss::judge(settings.data, state, operations);
        convergence.lost.extend(losses.lost);
        convergence.phantoms.extend(losses.phantoms);
        convergence.breaches.extend(losses.breaches);
    }
    let finding = finding::finding(&convergence, &keys, settings.data);
    (convergence, finding)
}

pub(crate) fn last_nemesis(history: &History, f: &str) -> Option<Time> {
    let f = Function::Other(f.into());
    history.nemesis.iter().filter(|event| event.f == f).map(|event| event.time).max()
}
