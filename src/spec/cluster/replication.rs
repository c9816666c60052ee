//! How a target replicates, and which inconsistency a workload tolerates.

use std::fmt;
use std::str::FromStr;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use splitbrain_checkers::history::Function;
use splitbrain_checkers::verdict::Kind;
use splitbrain_faults as faults;
use splitbrain_faults::KINDS;
use splitbrain_support::names::instead_of;

use crate::workload::expect;
use crate::{PhaseSpec, RunSpec, TargetSpec, WorkloadSpec, hunt, word};

/// The bounds of the allowance for TCP's backoff. The upper one is Linux's `TCP_RTO_MAX`.
const BACKOFF: (Duration, Duration) = (Duration::from_secs(30), Duration::from_secs(120));

/// The verdicts that give up linearizability.
pub const WEAK_VERDICTS: [Kind; 3] = [Kind::AP, Kind::Mixed, Kind::Neither];

/// `diverges`: whether replicas may stay different by design.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(untagged)]
pub enum Diverges {
    Always(bool),
    /// In a run with a fault of one of these kinds.
    After(Vec<String>),
}

/// What a target declares about its replicas. The plans up to 0.5.0 have a further field, which is ignored.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Replication {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub diverges: Option<Diverges>,
    /// Added to the `settle` phase.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub repair_time: Option<Duration>,
    /// Whether a replica read returns the node's local state.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub replica_reads: Option<bool>,
    /// The values of `read` that send every read to the leader, besides `primary` and `leader`. They differ
    /// between systems: rqlite's leader serves `linearizable` reads, but an etcd follower serves them itself.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub leader_reads: Option<Vec<String>>,
}

/// `diverges`, `loses` and `assume` of a workload, or the flags that override them.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Tolerance {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub diverges: Option<Diverges>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub loses: Option<bool>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub assume: Option<Assumed>,
}

/// A verdict that excuses what it implies, although the run need not observe it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Assumed {
    Ap,
    Mixed,
    Neither,
}

impl Assumed {
    pub const ALL: [Assumed; 3] = [Assumed::Ap, Assumed::Mixed, Assumed::Neither];

    /// The first of AP, mixed and neither among these verdicts.
    pub fn weakest(verdicts: &[Kind]) -> Option<Assumed> {
        Assumed::ALL.into_iter().find(|it| verdicts.contains(&it.kind()))
    }

    pub fn kind(self) -> Kind {
        WEAK_VERDICTS[self as usize]
    }
}

impl FromStr for Assumed {
    type Err = String;

    fn from_str(text: &str) -> Result<Assumed, String> {
        Assumed::weakest(text.parse().ok().as_slice())
            .ok_or_else(|| "use AP, mixed or neither".into())
    }
}

/// `true`, `false` or `kill,power-cut`. The error is a hint.
impl FromStr for Diverges {
    type Err = String;

    fn from_str(text: &str) -> Result<Diverges, String> {
        if let Ok(always) = text.parse() {
            return Ok(Diverges::Always(always));
        }
        let kind = |name: &str| match faults::fault(name) {
            Some(kind) => Ok(kind.name.to_string()),
            None => Err(instead_of(name, KINDS.iter().map(|kind| kind.name))),
        };
        text.split(',').map(str::trim).map(kind).collect::<Result<_, _>>().map(Diverges::After)
    }
}

impl fmt::Display for Diverges {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Diverges::Always(always) => always.fmt(f),
            Diverges::After(kinds) => kinds.join(",").fmt(f),
        }
    }
}

impl Replication {
    pub fn over(self, below: Replication) -> Replication {
        Replication {
            diverges: self.diverges.or(below.diverges),
            repair_time: self.repair_time.or(below.repair_time),
            replica_reads: self.replica_reads.or(below.replica_reads),
            leader_reads: self.leader_reads.or(below.leader_reads),
        }
    }
}

impl Tolerance {
    pub fn is_empty(&self) -> bool {
        *self == Tolerance::default()
    }

    pub fn override_with(&mut self, flags: &Tolerance) {
        self.diverges = flags.diverges.clone().or(self.diverges.take());
        self.loses = flags.loses.or(self.loses);
        self.assume = flags.assume.or(self.assume);
    }

    /// The fields that are set, with values that are valid both in YAML and for the flags.
    pub fn fields(&self) -> impl Iterator<Item = (&'static str, String)> {
        let diverges = self.diverges.iter().map(|it| ("diverges", it.to_string()));
        let loses = self.loses.map(|it| ("loses", it.to_string()));
        diverges.chain(loses).chain(self.assume.map(|it| ("assume", word(it.kind()))))
    }

    pub fn flags(&self) -> impl Iterator<Item = String> {
        self.fields().map(|(name, value)| format!("--{name}={value}"))
    }
}

impl WorkloadSpec {
    /// Applies the flags. Fails if a verdict is assumed for a workload that has none.
    pub fn tolerate(&mut self, flags: &Tolerance) -> Result<(), String> {
        self.change_each(|it| it.tolerance.override_with(flags));
        match self
            .each()
            .iter()
            .filter(|it| it.is_of_promise())
            .find_map(|it| it.tolerance.assume)
            .map(Assumed::kind)
        {
            Some(kind) => Err(format!("cannot assume `{kind}`: this workload checks an invariant")),
            None => Ok(()),
        }
    }

    /// An expected or assumed verdict with which the run can pass although it is not linearizable.
    pub fn weak_verdict(&self) -> Option<Kind> {
        let expected = expect::verdicts(&self.expect).find(|kind| WEAK_VERDICTS.contains(kind));
        self.tolerance.assume.map(Assumed::kind).or(expected)
    }

    /// How long after a heal TCP may wait to retransmit, on hosts whose settings the run does not control.
    pub fn tcp_backoff(&self) -> Duration {
        let faults = self.phases.iter().filter(|phase| phase.is_fault());
        faults.map(PhaseSpec::longest).max().unwrap_or_default().clamp(BACKOFF.0, BACKOFF.1)
    }
}

impl RunSpec {
    /// The workload's declaration, or else the target's.
    fn diverges(&self) -> Option<&Diverges> {
        self.workload.tolerance.diverges.as_ref().or(self.target.replication.diverges.as_ref())
    }

    /// Whether lasting divergence is allowed.
    pub fn may_diverge(&self) -> bool {
        match self.diverges() {
            Some(Diverges::Always(always)) => *always,
            Some(Diverges::After(kinds)) => {
                self.workload.faults().any(|it| kinds.contains(&it.fault))
            }
            None => false,
        }
    }

    /// The faults that `diverges` lists. They allow no divergence that is older than the first of them.
    pub fn diverging_faults(&self) -> &[String] {
        match self.diverges() {
            Some(Diverges::After(kinds)) => kinds,
            _ => &[],
        }
    }

    /// What is added to the `settle` phase for the target's repair and for TCP's backoff.
    pub fn settle_extension(&self) -> Duration {
        let RunSpec { workload, target, decisions, .. } = self;
        let backs_off = decisions.watches_replicas
            && target.is_attached()
            && workload.faults().next().is_some();
        let backoff = backs_off.then(|| workload.tcp_backoff());
        target.replication.repair_time.into_iter().chain(backoff).sum()
    }

    /// The maximum length of the `settle` phase, if there is one.
    pub fn settle_limit(&self) -> Option<Duration> {
        let settle = self.workload.phases.iter().find(|phase| phase.is_settle())?;
        Some(settle.length() + self.settle_extension())
    }

    /// How long replicas may differ after any heal: as long as after the last one, until the end of `settle`.
    pub fn agreement_deadline(&self) -> Option<Duration> {
        let last = self.workload.phases.iter().rev().take_while(|phase| !phase.is_fault());
        let healthy: Duration = last.filter(|it| !it.is_settle()).map(PhaseSpec::length).sum();
        Some(healthy + self.settle_limit()?)
    }

    /// How long a healthy phase between two faults may be extended until the replicas agree.
    pub fn agreement_wait(&self) -> Option<Duration> {
        let waits = self.has_canaries()
            && !self.decisions.fixed_times
            && (!self.may_diverge() || !self.diverging_faults().is_empty())
            && hunt::comparison_limit(self).is_none();
        self.agreement_deadline().filter(|_| waits)
    }

    /// Whether the run writes [canary keys](splitbrain_workload::canaries) during its faults.
    pub fn has_canaries(&self) -> bool {
        let RunSpec { workload, target, decisions, .. } = self;
        decisions.watches_replicas
            && self.watches_agreement()
            && workload.faults().next().is_some()
            && target.nodes.replicas().len() > 1
            && !self.may_have_one_object()
    }

    /// False if replica reads are ordinary reads, which a node may forward.
    pub fn inspects_replicas(&self) -> bool {
        !self.decisions.ordinary_final_reads
            && self.target.has_replica_reads(self.workload.data_type.name)
    }
}

impl TargetSpec {
    /// As [`RunSpec::inspects_replicas`], for any data type.
    pub fn has_replica_reads(&self, data_type: &str) -> bool {
        !self.nodes.has_storage()
            && self.replication.replica_reads.unwrap_or_else(|| {
                let section = &self.driver_config;
                let requests = section["types"].get(data_type).unwrap_or(section);
                !self.has_request_templates()
                    || requests.get(Function::ReplicaRead.as_str()).is_some()
            })
    }
}
