//! `--soak`: a long run in rounds, each of which is judged as a run of its own.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use splitbrain_faults::FaultSpec;
use splitbrain_support::duration;

use crate::{Check, Decisions, RunSpec};

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Soak {
    /// No round begins after this time.
    #[serde(with = "duration")]
    pub length: Duration,
    /// A round ends in its first healthy phase after this time.
    #[serde(with = "duration")]
    pub round: Duration,
}

impl Soak {
    pub const DEFAULT_ROUND: Duration = Duration::from_secs(300);
    /// The size of a round, which bounds the memory of its analysis.
    const OPERATIONS: f64 = 250_000.0;
    const BYTES: f64 = 64e6;
    /// The first round of a closed loop measures its rate.
    const TRIAL: Duration = Duration::from_secs(10);

    /// The length of a round with so many operations and bytes of history per second.
    pub fn round_at(self, operations: f64, bytes: f64) -> Duration {
        let seconds = (Soak::OPERATIONS / operations).min(Soak::BYTES / bytes);
        self.round.min(Duration::from_secs(seconds.ceil() as u64))
    }

    /// The length of a round at the planned rates.
    pub fn first_round(self, plan: &RunSpec) -> Duration {
        let with_clients = plan.views().into_iter().filter(|it| it.workload.clients > 0);
        let rate: Option<f64> =
            with_clients.map(|it| Some(it.total_rate(it.workload.peak_rate()?))).sum();
        rate.map_or(self.round.min(Soak::TRIAL), |it| self.round_at(it.max(1.0), 1.0))
    }
}

impl RunSpec {
    /// Why this workload cannot move to fresh keys, if it cannot.
    pub fn why_no_rounds(&self) -> Option<String> {
        let data_type = self.workload.data_type;
        Some(if self.command.is_some() {
            "the command spans the whole run".into()
        } else if self.workload.code().is_some() {
            // A round would start a new process, and so hide a slow leak of connections.
            "the client's process spans the whole run".into()
        } else if self.target.is_maelstrom() {
            "the messages of a Maelstrom program are counted over the whole run".into()
        } else if data_type.properties().spans_run {
            format!("the check of `type: {}` spans the whole run", data_type.name)
        } else if self.may_have_one_object() {
            "the target may store a single object".into()
        } else {
            return None;
        })
    }

    /// Why later rounds do not read this workload's earlier keys, if they do not.
    pub fn why_no_old_keys(&self) -> Option<String> {
        let workload = &self.workload;
        let is_linearizable =
            workload.checks.contains(&Check::Linearizable) && workload.weak_verdict().is_none();
        Some(if workload.clients == 0 {
            "the workload has no clients".into()
        } else if workload.data_type.read(&Default::default()).is_none() {
            format!(
                "`type: {}` has no read that leaves its data unchanged",
                workload.data_type.name
            )
        } else if self.settle_limit().is_none() {
            "the stored plan has no final reads".into()
        } else if workload.tolerance.loses == Some(true) || workload.lossy_model().is_some() {
            "the workload allows lost writes".into()
        } else if !self.decisions.covers_whole_run
            && !workload.lists_durability()
            && !is_linearizable
        {
            "the stored plan does not check `durable`".into()
        } else {
            return None;
        })
    }

    /// Whether a fault of any round may leave the replicas of an old key different.
    pub fn old_replicas_may_differ(&self) -> bool {
        let is_linearizable = self.workload.checks.contains(&Check::Linearizable)
            && self.workload.weak_verdict().is_none();
        let is_checked = self.watches_agreement() || is_linearizable;
        !is_checked || self.may_diverge() || !self.diverging_faults().is_empty()
    }

    /// The faults for which an existing cluster must be checked. Later rounds may draw any other node.
    pub fn possible_faults(&self) -> Vec<FaultSpec> {
        let mut faults = Vec::from_iter(self.workload.faults().cloned());
        if self.decisions.soak.is_some() {
            faults.iter_mut().for_each(|it| it.drawn.clear());
        }
        faults
    }

    /// Changes the decisions of the run and of each workload.
    pub fn change_decisions(&mut self, change: impl Fn(&mut Decisions)) {
        change(&mut self.decisions);
        self.workload.members.iter_mut().for_each(|it| change(&mut it.decisions));
    }
}
