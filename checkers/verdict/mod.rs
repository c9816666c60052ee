//! The verdict: did the cluster behave CP, AP, or neither, and what says so.
//!
//! C is linearizability of the whole history, healing included (Herlihy and Wing, "Linearizability:
//! a correctness condition for concurrent objects", TOPLAS 12(3), 1990). A is what Gilbert and Lynch
//! call availability ("Brewer's conjecture and the feasibility of consistent, available,
//! partition-tolerant web services", ACM SIGACT News 33(2), 2002), as [`crate::availability`] measures it. A verdict is always about one run:
//! "behaved CP under these faults, with these settings", never "is CP"; who prints it adds the
//! faults and the settings.
//!
//! The order of the questions:
//!
//! 1. One node that holds data: single copy if linearizable, neither if not. (Several that hold
//!    different keys are found out by what happened in the cuts, in 3.)
//! 2. Was every partition verified, and each that separates two sides judged ([`exercise`])? If not the
//!    run is inconclusive; so it is if linearizability is unknown, or if the cluster was not well
//!    before the first cut, or if nobody was served in one of them and that may not be how it ends,
//!    or if an isolated leader kept acknowledging writes beside a [`Bypass`].
//! 3. [`classify`]: the rules for a run that was linearizable, and for one that was not.
//! 4. Could a [`Failover`] still have changed the result? Then the run is inconclusive too.
//!
//! The worst partition counts. A violation that was found in an inconclusive run is still
//! a violation: it makes the verdict's rank invalid.
//!
//! Beyond what the findings cost, a verdict costs a few passes over the history.
//!
//! # Example
//!
//! With one node there is nobody to be cut off from:
//!
//! ```
//! # use splitbrain_checkers::{availability, notation, register};
//! use splitbrain_checkers::verdict::{Inputs, Kind, Rank, verdict};
//! let judge = |lines: &str| {
//!     let history = notation::history(lines);
//!     let (availability, _) =
//!         availability::check(&history, &[], &["n1".into()], &Default::default());
//!     let linearizable = register::check_history(&history);
//!     verdict(&Inputs {
//!         history: &history,
//!         partitions: &[],
//!         availability: &availability,
//!         linearizable: Some(&linearizable),
//!         convergence: None,
//!     })
//! };
//! let fine = judge("0 write@x 1 0..10 \n 0 read@x -> 1 20..30");
//! assert_eq!((fine.kind, fine.rank), (Kind::SingleCopy, Rank::Valid));
//! let stale = judge("0 write@x 1 0..10 \n 0 read@x -> nil 20..30");
//! assert_eq!((stale.kind, stale.rank), (Kind::Neither, Rank::Invalid));
//! ```

mod bypass;
mod cells;
pub mod classify;
pub mod exercise;
pub mod kind;
mod missing;
mod probes;
mod scope;
mod sentence;
mod shards;
mod storage;
#[cfg(test)]
mod tests;

use std::ops::Range;

use serde::{Deserialize, Serialize};

use crate::availability::{Availability, Level};
use crate::convergence::Convergence;
use crate::finding::{Finding, Validity};
use crate::history::{History, Name, Time};
use crate::partition::Partition;
pub use bypass::{Bypass, suspected_bypass};
pub use classify::Served;
pub use exercise::{Exercise, PartitionVerdict};
pub use kind::{Kind, UnknownKind};
pub use missing::{Failover, Missing, Outlook, missing};

/// All that a verdict is made of.
#[derive(Debug, Clone, Copy)]
pub struct Inputs<'a> {
    pub history: &'a History,
    pub partitions: &'a [Partition],
    /// Measured at every live node that holds data, over these partitions.
    pub availability: &'a Availability,
    /// `None`: it was not checked.
    pub linearizable: Option<&'a Finding>,
    /// With the finding `convergent`; `None`: it was not checked.
    pub convergence: Option<(&'a Convergence, &'a Finding)>,
}

/// What is known of a run besides its [`Inputs`]. The default is nothing.
#[derive(Debug, Clone, Copy, Default)]
#[non_exhaustive]
pub struct Context<'a> {
    /// Why the run ended early, if it did.
    pub ending: Option<&'a str>,
    pub bypasses: &'a [Bypass],
    /// Which node was seen to lead, and when.
    pub leaders: &'a [(Time, Name)],
    pub failover: Failover,
    /// Whether a verdict needs the partitions that could refute it: one of the leader for CP, and one of each role
    /// for AP. It has no effect if the leader is unknown or cannot be replaced.
    pub requires_roles: bool,
    /// Appended to the reason if a partition healed before a possible failover.
    pub failover_advice: &'a str,
    /// The positions of the partitions that may be left out if they cannot be judged.
    pub optional: &'a [usize],
    /// The nodes that hold the data, if those with clients are only front ends. A partition must then separate
    /// these.
    pub storage: &'a [Name],
    /// The nodes that decide which side is the majority. They need not have clients. If they are split evenly,
    /// the other nodes without clients decide. Empty: the `storage` nodes, or else all nodes of the partition.
    pub voters: &'a [Name],
    /// The disjoint intervals in which the host was overloaded.
    pub overloads: &'a [Range<Time>],
}

impl<'a> Context<'a> {
    fn is_single(&self, inputs: &Inputs) -> bool {
        inputs.availability.nodes.len() == 1 && self.storage.is_empty()
    }

    fn leader_before(&self, partition: &Partition) -> Option<&'a Name> {
        self.leaders.iter().filter(|(time, _)| *time <= partition.began).max().map(|(_, node)| node)
    }
}

/// One thing that the verdict rests on.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Evidence {
    pub text: String,
    /// Indexes of the operations that show it, for the report's links.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub operations: Vec<u64>,
}

/// How the findings behind a verdict rank. Availability is no violation and does not count.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Rank {
    /// Linearizable, convergent (if it was asked for), and the run decided the verdict.
    Valid,
    /// Something of that is not known.
    Unknown,
    /// Linearizability or convergence was refuted, whatever the verdict says.
    Invalid,
}

impl Rank {
    /// The exit code of the program: 0 valid, 1 invalid, 2 unknown.
    pub fn exit_code(self) -> u8 {
        match self {
            Rank::Valid => 0,
            Rank::Invalid => 1,
            Rank::Unknown => 2,
        }
    }
}

/// How the cluster behaved in one run.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Verdict {
    pub kind: Kind,
    /// A sentence without its subject: `behaved CP: linearizable; ...`. The part after the first
    /// `": "` is a short reason that can stand alone.
    pub sentence: String,
    /// Clauses that support the sentence: violations, outages, availability and convergence.
    pub details: Vec<String>,
    pub rank: Rank,
    pub evidence: Vec<Evidence>,
    /// One for each partition, in their order.
    pub partitions: Vec<PartitionVerdict>,
}

/// Decides. Pure: the same inputs give the same verdict.
pub fn verdict(inputs: &Inputs) -> Verdict {
    verdict_of_part(inputs, None)
}

/// As [`verdict`], of a run that ended early if `ending` says how (`the run was interrupted`): where
/// nothing is decided, that is why.
pub fn verdict_of_part(inputs: &Inputs, ending: Option<&str>) -> Verdict {
    verdict_in(inputs, &Context { ending, ..Context::default() })
}

/// As [`verdict`], with a context.
pub fn verdict_in(inputs: &Inputs, context: &Context) -> Verdict {
    let mut exercised = exercise::partitions(inputs, context);
    let mut bypassed = None;
    for (partition, (examined, _)) in inputs.partitions.iter().zip(&mut exercised) {
        let Some(reason) = suspected_bypass(inputs, context, partition) else { continue };
        bypassed.get_or_insert_with(|| format!("in partition {}, {reason}", partition.name));
        // Data that crossed a partition is the stronger objection to it.
        if !matches!(examined.exercise, Exercise::Crossed { .. }) {
            examined.exercise = Exercise::Doubtful { reason };
        }
    }
    let mut decision =
        bypassed.map_or_else(|| decide(inputs, context, &exercised), Decision::inconclusive);
    let scope = scope::Scope::of(inputs, context, &exercised);
    if let Some(reason) =
        scope.healed_too_soon(decision.kind).or_else(|| scope.untested_role(decision.kind))
    {
        decision = Decision::inconclusive(reason);
    }
    if let (Kind::Inconclusive, Some(ending)) = (decision.kind, context.ending) {
        decision.reason = Some(ending.into());
    }
    let mut evidence = sentence::evidence(inputs, &exercised);
    evidence.extend(scope.remark(decision.kind).map(|text| Evidence { text, operations: vec![] }));
    Verdict {
        kind: decision.kind,
        sentence: [
            vec![sentence::sentence(context.is_single(inputs), &exercised, &decision)],
            scope.caveats(decision.kind),
        ]
        .concat()
        .join("; "),
        details: sentence::details(inputs, &exercised, &decision),
        rank: rank(inputs, decision.kind),
        evidence,
        partitions: exercised.into_iter().map(|(partition, _)| partition).collect(),
    }
}

/// A kind, and why where the kind alone does not say it.
pub(crate) struct Decision {
    pub kind: Kind,
    pub reason: Option<String>,
}

impl Decision {
    fn inconclusive(reason: impl Into<String>) -> Self {
        Decision { kind: Kind::Inconclusive, reason: Some(reason.into()) }
    }
}

impl From<Kind> for Decision {
    fn from(kind: Kind) -> Self {
        Decision { kind, reason: None }
    }
}

fn decide(inputs: &Inputs, context: &Context, partitions: &[exercise::Exercised]) -> Decision {
    let Some(linearizable) = inputs.linearizable else {
        return Decision::inconclusive("linearizability was not checked");
    };
    if context.is_single(inputs) {
        return match &linearizable.validity {
            Validity::Valid => Kind::SingleCopy.into(),
            Validity::Invalid { .. } => Kind::Neither.into(),
            Validity::Unknown { reason } => unknown(reason),
        };
    }
    // Where all went on being answered, nothing is blamed on the cut.
    let blamed = || {
        exercise::exercised(partitions)
            .flat_map(|(_, cells)| cells.iter())
            .any(|cell| cell.whole.level != Level::Available)
    };
    let unfit = exercise::refuses_always(inputs)
        .or_else(|| exercise::not_enough(inputs, context, partitions))
        .or_else(|| if blamed() { exercise::shaky_baseline(inputs) } else { None });
    if let Some(reason) = unfit {
        return Decision::inconclusive(reason);
    }
    match &linearizable.validity {
        Validity::Valid => storage::untested_reads(partitions)
            .map_or_else(|| classify::linearizable(inputs, partitions), Decision::inconclusive),
        Validity::Invalid { .. } => classify::refuted(partitions),
        Validity::Unknown { reason } => unknown(reason),
    }
}

fn unknown(reason: &str) -> Decision {
    Decision::inconclusive(format!("linearizability is unknown ({reason})"))
}

fn rank(inputs: &Inputs, kind: Kind) -> Rank {
    let convergent = inputs.convergence.map(|(_, finding)| finding);
    let findings = inputs.linearizable.into_iter().chain(convergent);
    let worst = findings.map(|finding| match &finding.validity {
        Validity::Valid => Rank::Valid,
        Validity::Unknown { .. } => Rank::Unknown,
        Validity::Invalid { .. } => Rank::Invalid,
    });
    let decided = if kind == Kind::Inconclusive { Rank::Unknown } else { Rank::Valid };
    worst.fold(decided, Rank::max)
}
