//! The result of one check in one run.

use std::ops::{Deref, DerefMut};

use serde::{Serialize, Serializer};
use splitbrain_checkers::finding::{Finding, Validity};
use splitbrain_checkers::history::{Outcome, Time};
use splitbrain_store::crash_states::FailedState;
use splitbrain_store::node_logs::{LogFile, Quote};

use super::{CheckDef, Label, Role, ServerFailure};
use crate::measure::invented::Repeated;
use crate::unknown::{Cause, Doubt};

/// The log line that a check on the servers quotes.
#[derive(Debug, Clone, PartialEq)]
pub struct Quoted {
    pub log: LogFile,
    pub quote: Quote,
}

/// A [`Finding`] with the entry of its check. It dereferences to the finding and is stored as one.
#[derive(Debug, Clone, PartialEq)]
pub struct CheckResult {
    pub def: &'static CheckDef,
    pub finding: Finding,
    /// Acknowledged writes that a violation shows to be lost.
    pub lost_writes: usize,
    /// The log line that the counterexample quotes.
    pub quoted: Option<Quoted>,
    /// Each crash, or each distinct error line.
    pub(crate) incidents: Vec<Incident>,
    /// The crash state that the counterexample is about.
    pub crash_state: Option<Box<FailedState>>,
    /// Of a failed command: the message of its assertion, or else its last line.
    pub(crate) assertion: Option<String>,
    /// Whether the earliest operations of the counterexample are only context for the later ones.
    pub starts_with_context: bool,
    pub anomaly: Option<Anomaly>,
    /// Whether the counterexample is a counter that only repeated increments explain.
    pub(crate) counts_twice: bool,
    /// How many, if they can be counted.
    pub(crate) repeated: Option<Repeated>,
    /// Whether the model has a violation that no lost write explains. It is only examined if losses are allowed.
    pub(crate) exceeds_loss: bool,
    /// Whether it found that a replaced primary still accepts writes, which is urgent for the cluster's owner.
    pub shows_two_primaries: bool,
    /// Why it is unknown, if its role does not imply that.
    pub cause: Option<Cause>,
}

/// One failure of a server.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct Incident {
    /// As in a counterexample.
    pub sentence: String,
    pub time: Time,
    pub quoted: Option<Quoted>,
}

/// A violation that no CAP verdict implies.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Anomaly {
    /// A value that no client wrote. It outranks a divergence that the same check found.
    Invention {
        with_divergence: bool,
    },
    Divergence,
    /// A node that has not recovered may be its cause.
    DivergenceInOutage,
}

impl CheckResult {
    pub fn new(def: &'static CheckDef, finding: Finding) -> CheckResult {
        CheckResult {
            def,
            finding,
            lost_writes: 0,
            quoted: None,
            incidents: Vec::new(),
            crash_state: None,
            assertion: None,
            starts_with_context: false,
            anomaly: None,
            counts_twice: false,
            repeated: None,
            exceeds_loss: false,
            shows_two_primaries: false,
            cause: None,
        }
    }

    pub(crate) fn unknown(def: &'static CheckDef, Doubt { cause, message }: Doubt) -> CheckResult {
        let finding = def.finding(Validity::Unknown { reason: message.clone() }, message, 0);
        CheckResult { cause: Some(cause), ..CheckResult::new(def, finding) }
    }

    /// Why it is unknown, if it is.
    pub(crate) fn cause(&self) -> Cause {
        self.cause.clone().unwrap_or(match self.role() {
            Role::Model(_) => Cause::UndecidedModel,
            Role::Durability | Role::Retention | Role::Convergence => Cause::FailedFinalReads,
            Role::Availability => Cause::NoCapPartition,
            Role::Server(ServerFailure::Crash) => Cause::DamagedNode,
            Role::Server(ServerFailure::NoRecovery | ServerFailure::CrashState) => {
                Cause::UnhealthyNode
            }
            Role::Server(ServerFailure::LoggedError) => Cause::DamagedRecording,
            Role::Client(_) => Cause::BusyHost,
            Role::Command => Cause::UnfinishedCommand,
        })
    }

    pub fn role(&self) -> Role {
        self.def.role
    }

    /// Whether it is a violation that lost acknowledged writes.
    pub(crate) fn shows_loss(&self) -> bool {
        self.lost_writes > 0 && self.validity.is_invalid()
    }

    pub(crate) fn shows_invention(&self) -> bool {
        matches!(self.anomaly, Some(Anomaly::Invention { .. }))
    }

    fn shows_rejected_write(&self) -> bool {
        self.validity
            .witness()
            .is_some_and(|it| it.operations.iter().any(|it| it.outcome == Outcome::Fail))
    }

    /// Whether recovered replicas differ.
    pub(crate) fn shows_divergence(&self) -> bool {
        matches!(
            self.anomaly,
            Some(Anomaly::Divergence | Anomaly::Invention { with_divergence: true })
        )
    }

    /// The violation in a few words: `writes lost`, `not linearizable`, `crash`.
    pub(crate) fn label(&self) -> String {
        match self.def.label {
            _ if self.counts_twice => "increments counted twice".into(),
            _ if self.shows_invention() && self.shows_rejected_write() => {
                "rejected writes applied".into()
            }
            _ if self.shows_invention() => "invented values".into(),
            _ if self.anomaly.is_some() => "replicas diverged".into(),
            _ if self.shows_loss() => "writes lost".into(),
            Label::Negated => format!("not {}", self.check),
            Label::Violated => format!("{} violated", self.check),
            Label::Text(text) => text.into(),
        }
    }
}

impl Deref for CheckResult {
    type Target = Finding;

    fn deref(&self) -> &Finding {
        &self.finding
    }
}

impl DerefMut for CheckResult {
    fn deref_mut(&mut self) -> &mut Finding {
        &mut self.finding
    }
}

impl Serialize for CheckResult {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.finding.serialize(serializer)
    }
}
