//! The anomalies that were found: how many of each, and one proof of each.

use std::collections::BTreeMap;

use super::anomaly::Anomaly;
use super::cycle::Link;
use super::level::Level;
use super::polygraph::Case;
use super::weak::Dependency;

/// What proves an anomaly. Transactions, keys and writes by number.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Proof {
    /// Each link ends where the next begins, and the last where the first does.
    Cycle(Vec<Link>),
    /// The micro-operation at this position read what nobody wrote: for lists, the element at
    /// this position in its list.
    Garbage { reader: u32, step: u32, element: u32 },
    /// The list that this micro-operation read has the element at this position twice.
    Duplicate { reader: u32, step: u32, element: u32 },
    /// An aborted or intermediate write was read.
    Read { reader: u32, write: u32 },
    /// A committed transaction replaced what an aborted one had written; `reader` saw both.
    DirtyUpdate { reader: u32, aborted: u32, kept: u32 },
    /// Two reads of a key that do not fit together: who read, and which micro-operation it was.
    Incompatible { one: (u32, u32), other: (u32, u32) },
    /// The append at this position stands in the list before an earlier one of its transaction.
    Reordered { transaction: u32, step: u32 },
    /// The micro-operation at this position disagrees with what its transaction did before.
    Internal { transaction: u32, step: u32 },
    /// Both read this version of the key and replaced it.
    LostUpdate { one: u32, other: u32, key: u32, version: u32 },
    /// The reader read an older version than this write, which it knew of by these links.
    Missed { reader: u32, missed: u32, links: Vec<Link> },
    /// Nobody read which of two came first, but whichever did, there is a cycle: how the second
    /// of the pair leads to the first, and how the first leads to the second. Links of overwrites
    /// that no read shows follow from the others of the tangle.
    EitherOrder { pair: [u32; 2], ways: [Vec<Link>; 2], tangle: Vec<u32> },
    /// Every order of the blind writes matches one of these cases.
    Orders(Vec<Case>),
    /// A cycle in the commit order that a weak level requires, or one forced edge to the initial
    /// state.
    CommitOrder(Vec<Dependency>),
    /// What these transactions did to the key is not linearizable, in words.
    Key { key: u32, transactions: Vec<u32>, sentence: String },
    /// The reader saw one write of a transaction and an older version than its other write.
    Fractured { reader: u32, seen: u32, missed: u32 },
}

impl Proof {
    /// How many transactions it takes to tell it.
    fn size(&self) -> usize {
        match self {
            Proof::Cycle(links) => links.len(),
            Proof::Missed { links, .. } => links.len() + 1,
            Proof::EitherOrder { ways: [one, other], .. } => one.len() + other.len(),
            Proof::Key { transactions, .. } => transactions.len(),
            Proof::Orders(cases) => cases.iter().map(|case| case.cycle.len()).sum(),
            Proof::CommitOrder(dependencies) => dependencies.len() + 1,
            Proof::Garbage { .. } | Proof::Duplicate { .. } | Proof::Internal { .. } => 1,
            Proof::DirtyUpdate { .. } => 3,
            _ => 2,
        }
    }
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Found {
    pub count: usize,
    pub proof: Proof,
}

#[derive(Debug, Clone, Default)]
pub(super) struct Tally {
    pub found: BTreeMap<Anomaly, Found>,
    /// The weakest of the weak session levels that is violated, although it holds without
    /// sessions. [`Anomaly`] is exhaustive and has no variant for this.
    pub session: Option<(Level, Proof)>,
    /// Whether a search was cut short, so that what was not found may be there.
    pub is_cut: bool,
    /// Whether there is a cycle of overwrites through a transaction of which it is not sure that
    /// it committed where what was not committed may be read.
    pub has_unsure_overwrites: bool,
}

impl Tally {
    /// Counts one more; of several proofs the shortest is kept, and of those the first.
    pub fn add(&mut self, anomaly: Anomaly, proof: Proof) {
        match self.found.get_mut(&anomaly) {
            None => {
                self.found.insert(anomaly, Found { count: 1, proof });
            }
            Some(found) => {
                found.count += 1;
                if proof.size() < found.proof.size() {
                    found.proof = proof;
                }
            }
        }
    }

    /// Everything that was found, the most severe first, with its count and proof.
    pub fn all(&self) -> impl Iterator<Item = (Violation, usize, &Proof)> {
        let anomalies = self.found.iter().map(|(a, f)| (Violation::Anomaly(*a), f.count, &f.proof));
        let session = self.session.iter().map(|(level, p)| (Violation::Session(*level), 1, p));
        anomalies.chain(session)
    }

    /// The part of [`Self::all`] that the level forbids.
    pub fn against(&self, level: Level) -> impl Iterator<Item = (Violation, usize, &Proof)> {
        self.all().filter(move |(violation, ..)| match *violation {
            Violation::Anomaly(anomaly) => anomaly.refutes().iter().any(|m| level.implies(*m)),
            Violation::Session(weakest) => level.implies(weakest),
        })
    }

    pub fn contradicts(&self, level: Level) -> bool {
        self.against(level).next().is_some()
    }

    /// The violation of the level with the shortest proof; of several the most severe.
    pub fn shortest(&self, level: Level) -> Option<(Violation, &Proof)> {
        let found = self.against(level).map(|(violation, _, proof)| (violation, proof));
        found.min_by_key(|(_, proof)| proof.size())
    }
}

/// An entry of the [`Tally`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Violation {
    Anomaly(Anomaly),
    Session(Level),
}

impl Violation {
    pub fn name(self) -> String {
        match self {
            Violation::Anomaly(anomaly) => anomaly.name(),
            Violation::Session(Level::StrongSessionCausal) => "causality-violation-process".into(),
            Violation::Session(_) => "session-order-violation".into(),
        }
    }
}
