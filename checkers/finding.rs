//! What a checker says: valid, invalid with a witness, or unknown with a reason.
//!
//! Invalid outranks unknown, unknown outranks valid, and unknown never passes.

use serde::{Deserialize, Serialize};

use crate::history::{Name, Operation};

/// The answer of a checker, ordered by rank: `Valid < Unknown < Invalid`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(tag = "result", rename_all = "lowercase")]
pub enum Validity {
    /// A complete check found no violation.
    Valid,
    /// No answer: not exercised, a limit was reached, data are missing. Never passes.
    Unknown { reason: String },
    /// A violation, with the proof.
    Invalid { witness: Box<Witness> },
}

impl Validity {
    /// 0 valid, 1 unknown, 2 invalid.
    pub fn rank(&self) -> u8 {
        match self {
            Validity::Valid => 0,
            Validity::Unknown { .. } => 1,
            Validity::Invalid { .. } => 2,
        }
    }

    pub fn is_valid(&self) -> bool {
        matches!(self, Validity::Valid)
    }

    pub fn is_invalid(&self) -> bool {
        matches!(self, Validity::Invalid { .. })
    }

    /// The proof, if there is one.
    pub fn witness(&self) -> Option<&Witness> {
        match self {
            Validity::Invalid { witness } => Some(witness),
            _ => None,
        }
    }

    /// The higher of two ranks; the first of two equal ones.
    pub fn worst(self, other: Validity) -> Validity {
        if other.rank() > self.rank() { other } else { self }
    }
}

/// Why one operation of a witness has to come before another.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Relation {
    /// The first ended before the second began.
    RealTime,
    /// The second returned (or replaced, if a cas) what the first wrote.
    ReadsFrom,
    /// The same process did the first before the second.
    ProcessOrder,
    /// The second overwrote what the first wrote (ww).
    Overwrites,
    /// The second overwrote what the first had read (rw, an anti-dependency).
    ReadBefore,
}

impl Relation {
    /// Every relation.
    pub const ALL: [Relation; 5] = [
        Relation::RealTime,
        Relation::ReadsFrom,
        Relation::ProcessOrder,
        Relation::Overwrites,
        Relation::ReadBefore,
    ];

    /// As findings.json has it: `reads-from`.
    pub fn name(self) -> &'static str {
        match self {
            Relation::RealTime => "real-time",
            Relation::ReadsFrom => "reads-from",
            Relation::ProcessOrder => "process-order",
            Relation::Overwrites => "overwrites",
            Relation::ReadBefore => "read-before",
        }
    }

    /// The legend of an arrow from an earlier to a later operation.
    pub fn meaning(self) -> &'static str {
        match self {
            Relation::RealTime => "real time: completed before the other began",
            Relation::ReadsFrom => "write-read: the other read this write",
            Relation::ProcessOrder => "process order: earlier in the same process",
            Relation::Overwrites => "write-write: the other overwrote this write",
            Relation::ReadBefore => "read-write: the other overwrote the value read",
        }
    }
}

/// An arrow between two operations of a witness, by position in [`Witness::operations`].
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Arrow {
    pub from: usize,
    pub to: usize,
    pub relation: Relation,
}

/// A counterexample: operations that prove a violation. It is minimal unless its sentence says
/// otherwise.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Witness {
    /// Why the operations violate the model, in prose. `T1`, `T2`, ... are the transactions in
    /// `operations`, in order.
    pub sentence: String,
    /// In the order of their invocations.
    pub operations: Vec<Operation>,
    pub arrows: Vec<Arrow>,
    /// What a correct store could have answered instead, if that can be said.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub instead: Option<String>,
}

impl Witness {
    /// Whether every operation is known to be needed.
    pub fn is_minimal(&self) -> bool {
        !self.sentence.contains(crate::words::NOT_MINIMAL)
    }
}

/// One checker's answer on one run.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Finding {
    /// Name of the check as the workload has it: `linearizable`, `convergent`, `available`.
    pub check: String,
    /// The worst answer over all keys.
    #[serde(flatten)]
    pub validity: Validity,
    /// A short fragment to print beside the check's name: how much was checked (`10,600 operations
    /// on 10 keys`), what was violated (`127 of 212 keys`), or why the result is unknown.
    pub summary: String,
    /// How many operations the check looked at.
    pub operations: usize,
    /// How many violations there are in all; each proven on its own, of one key each.
    pub violations: usize,
    /// Keys that were refuted, worst first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub keys: Vec<Name>,
}
