//! The sixth stage: what is stored, for one workload, several, or rounds?
//!
//! A run in short: what `run --json` prints and `summary.json` keeps, and all that the demo and the
//! matrix show of it.

pub(crate) mod assemble;
pub(crate) mod pipeline;
pub mod soak;
pub(crate) mod wall_clock;
pub(crate) mod workloads;

use std::collections::BTreeMap;
use std::path::Path;

use serde::{Deserialize, Serialize};
use splitbrain_checkers::availability::{Availability, Class, FirstSuccess, Period};
use splitbrain_checkers::finding::Validity;
use splitbrain_checkers::ladder::{Model, Standing};
use splitbrain_checkers::verdict::{Exercise, Kind, Verdict};
use splitbrain_spec::{Assumed, Behaviour};

use crate::explain::diagnosis::{Messages, SevereLines};
use crate::explain::headline::reasons_if;
use crate::input::messages::verdict_reason;
use crate::judge::checks::Role;
use crate::judge::limits::LimitView;
use crate::judge::outcome::{Outcome, Reason, Status, measures_cap};
use crate::measure::isolation::Isolation;
use crate::measure::sparkline::{Course, course};
use crate::run_data::{RunData, Scope};

/// What a run came to.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Summary {
    /// Pass, fail or unknown. `None` in the summaries that older versions stored.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub outcome: Option<Outcome>,
    /// The reasons that remain if `kind` is expected. `None` in the summaries that older versions stored.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unexcused: Option<Vec<Reason>>,
    /// The CAP verdict; `inconclusive` if there is none, also in a run that passes.
    pub kind: Kind,
    pub sentence: String,
    /// The strongest model that was refuted.
    pub violated: Option<String>,
    /// Sides of the cuts that counted, the larger one first.
    pub sides: Vec<Side>,
    /// From a heal until every node answered every class again, the slowest of all.
    pub recovery: FirstSuccess,
    /// Path of the report.
    pub report: String,
    /// Why the recording is not the whole run that was planned, if it is not.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub incomplete: Option<String>,
    /// What the verdict holds for.
    pub scope: Scope,
    /// Where each step of the ladder stands; empty if it was not asked for.
    pub ladder: BTreeMap<Model, Standing>,
    /// Whether the promise was kept by which the workload is judged in the place of CAP; `None` if there is
    /// none, or if that is not known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub kept: Option<bool>,
    /// How isolated transactions were, if the run had any.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub isolation: Option<Isolation>,
    /// What proves the worst violation, as a sentence.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub witness: Option<String>,
    /// Of the live node that was served worst in a cut: the share (0 to 1) of operations that were
    /// answered, reads and writes weighing the same. `None` if no cut counted.
    pub worst_served: Option<f64>,
    /// Every limit that was set, with what was measured.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub limits: Vec<LimitView>,
    #[serde(default, skip_serializing_if = "SevereLines::is_empty")]
    pub severe_log_lines: SevereLines,
    /// Of a Maelstrom program.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub messages: Option<Messages>,
    /// `None` unless replicas were compared.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub replicas: Option<crate::measure::replicas::Answers>,
    /// What does not change the outcome but limits its meaning, a sentence each.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<String>,
    pub course: Course,
}

/// What the nodes of one side answered while they were cut off, as shares from 0 to 1; `None`
/// if nothing was asked.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Side {
    /// `majority`, `minority`, or the nodes.
    pub name: String,
    pub reads: Option<f64>,
    pub writes: Option<f64>,
}

impl Summary {
    /// What it came to in a word.
    pub fn behaviour(&self) -> Behaviour {
        match self.kept {
            _ if self.status() == Status::Fail => Behaviour::Broken,
            Some(true) => Behaviour::Kept,
            Some(false) => Behaviour::Broken,
            None => self.kind.into(),
        }
    }

    /// The crash, the failure to recover or the error in a log that failed the run, whatever was expected of it.
    pub fn server_failure(&self) -> Option<&str> {
        let mut reasons = self.outcome.as_ref()?.reasons.iter();
        let reason =
            reasons.find(|reason| reason.status == Status::Fail && reason.is_of_server())?;
        Some(&reason.message)
    }

    fn first_unexcused(&self) -> Option<&Reason> {
        self.unexcused.as_ref().or(self.outcome.as_ref().map(|it| &it.reasons))?.first()
    }

    /// The status if its verdict is expected.
    pub fn status(&self) -> Status {
        self.first_unexcused().map_or(Status::Pass, |reason| reason.status)
    }

    /// Why it fails even then, unless `kept` or `isolation` shows that.
    pub fn failure(&self) -> Option<&str> {
        let is_shown = self.kept == Some(false) || self.isolation.is_some();
        let reason = self.first_unexcused().filter(|it| it.status == Status::Fail && !is_shown);
        self.server_failure().or(reason.map(|it| &*it.message))
    }

    /// The verdict's sentence without who behaved how.
    pub fn reason(&self) -> &str {
        verdict_reason(&self.sentence)
    }

    /// What kept a run without a verdict from one.
    pub fn why_undecided(&self) -> &str {
        self.incomplete.as_deref().unwrap_or_else(|| self.reason())
    }

    /// The weakest model that was refuted.
    pub fn weakest_refuted(&self) -> Option<Model> {
        self.standing(Standing::Refuted).last()
    }

    /// The strongest model that a complete check did not refute.
    pub fn strongest_kept(&self) -> Option<Model> {
        self.standing(Standing::NotRefuted).next()
    }

    /// The models above [`Summary::strongest_kept`] that may hold too.
    pub fn undecided_models(&self) -> Vec<Model> {
        crate::input::history::undecided(
            self.ladder.iter().map(|(model, standing)| (*model, *standing)),
        )
    }

    fn standing(&self, wanted: Standing) -> impl Iterator<Item = Model> {
        let steps = self.ladder.iter().filter(move |(_, standing)| **standing == wanted);
        steps.map(|(model, _)| *model)
    }
}

/// `report` is the path of the page.
pub fn summary(data: &RunData, verdict: &Verdict, report: &Path) -> Summary {
    let violated = data.result(Role::LINEARIZABILITY).filter(|it| it.validity.is_invalid());
    let steps = data.promises.iter().flat_map(|promises| &promises.ladder.steps);
    Summary {
        outcome: Some(data.outcome.clone()),
        unexcused: Some(unexcused(data)),
        kind: verdict.kind,
        sentence: data.verdict.sentence.clone(),
        violated: violated.map(|result| result.check.clone()),
        sides: sides(&data.availability, verdict),
        recovery: data.availability.recovery_time(),
        report: report.to_string_lossy().into_owned(),
        incomplete: data.incomplete.clone(),
        scope: data.scope.clone(),
        ladder: steps.map(|step| (step.model, step.standing)).collect(),
        kept: data.promise().and_then(|promise| match promise.validity {
            Validity::Valid => data.outcome.doubts().next().is_none().then_some(true),
            Validity::Invalid { .. } => Some(false),
            Validity::Unknown { .. } => None,
        }),
        isolation: data.isolation.clone(),
        witness: data.worst_witness().map(|witness| witness.sentence.clone()),
        worst_served: worst_served(&data.availability, verdict),
        limits: data.limits.clone(),
        severe_log_lines: data.diagnosis.severe.clone(),
        messages: data.diagnosis.messages,
        replicas: data.replicas.as_ref().map(|it| it.answers.clone()),
        warnings: crate::explain::notes::warnings(data),
        course: course(data),
    }
}

/// A verdict that the run failed to determine could have been a weak one.
pub(crate) fn unexcused(data: &RunData) -> Vec<Reason> {
    let is_open = data.verdict.kind == Kind::Inconclusive && measures_cap(data);
    let assumed = data.plan.workload.tolerance.assume.or(is_open.then_some(Assumed::Neither));
    reasons_if(data, data.verdict.kind, assumed)
}

/// What each side of the cuts answered, the largest side of every cut first, all cuts together.
fn sides(availability: &Availability, verdict: &Verdict) -> Vec<Side> {
    let mut shares: BTreeMap<(usize, Class), (usize, usize)> = BTreeMap::new();
    for row in &availability.rows {
        let Period::Cut { partition } = row.period else { continue };
        let Some(cut) = verdict.partitions.get(partition) else { continue };
        let Some(side) = cut.sides.iter().position(|side| side.contains(&row.node)) else {
            continue;
        };
        let share = shares.entry((side, row.class)).or_default();
        share.0 += row.answered.answered;
        share.1 += row.answered.attempted;
    }
    let share = |side, class| {
        let &(answered, attempted) = shares.get(&(side, class))?;
        (attempted > 0).then(|| answered as f64 / attempted as f64)
    };
    let count = shares.keys().map(|(side, _)| side + 1).max().unwrap_or(0);
    (0..count)
        .map(|side| Side {
            name: if side == 0 { "majority".into() } else { "minority".into() },
            reads: share(side, Class::Read),
            writes: share(side, Class::Write),
        })
        .collect()
}

/// The least share that a node answered in a cut that counted.
fn worst_served(availability: &Availability, verdict: &Verdict) -> Option<f64> {
    let counts = |partition: usize| {
        let cut = verdict.partitions.get(partition);
        cut.is_some_and(|cut| matches!(cut.exercise, Exercise::Exercised { .. }))
    };
    let mut nodes: BTreeMap<(usize, &str), Vec<f64>> = BTreeMap::new();
    for row in &availability.rows {
        if let (Period::Cut { partition }, Some(share)) = (row.period, row.answered.share())
            && counts(partition)
        {
            nodes.entry((partition, &row.node)).or_default().push(share);
        }
    }
    let mean = |shares: &Vec<f64>| shares.iter().sum::<f64>() / shares.len() as f64;
    nodes.values().map(mean).reduce(f64::min)
}
