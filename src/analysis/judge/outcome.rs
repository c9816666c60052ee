//! The outcome of a run: pass, fail or unknown, with the reasons.
//!
//! It is decided here and nowhere else. The exit code, the terminal summary, the page, JUnit, the badge
//! and the JSON files only render it.

pub(crate) mod agreement;
mod allowances;
mod cause;
#[cfg(test)]
mod tests;

use std::cmp::Reverse;
use std::collections::BTreeSet;

use allowances::Allowances;
pub use cause::{ExperimentRow, FailureCause, Party};
use serde::{Deserialize, Serialize};
use splitbrain_checkers::verdict::Kind;
use splitbrain_spec::workload::expect;
use splitbrain_spec::{Assumed, RunSpec};
use splitbrain_support::check_state::State;
use splitbrain_support::exit::Exit;

use super::checks::Role;
use super::limits::Held;
use super::{checks, evidence};
use crate::measure::regions::regions;
use crate::run_data::{Purpose, RunData};
use crate::unknown::{Cause, Doubt};

/// Ordered by precedence: one failure outweighs any unknown, and unknown never passes.
#[derive(Debug, Default, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Status {
    Pass,
    #[default]
    Unknown,
    Fail,
}

impl From<Status> for Exit {
    fn from(status: Status) -> Exit {
        match status {
            Status::Pass => Exit::Valid,
            Status::Fail => Exit::Invalid,
            Status::Unknown => Exit::Unknown,
        }
    }
}

impl From<Status> for State {
    fn from(status: Status) -> State {
        match status {
            Status::Pass => State::Valid,
            Status::Unknown => State::Unknown,
            Status::Fail => State::Refuted,
        }
    }
}

impl Status {
    pub fn as_str(self) -> &'static str {
        match self {
            Status::Pass => "pass",
            Status::Unknown => "unknown",
            Status::Fail => "fail",
        }
    }
}

/// What a reason is about.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Source {
    /// The run ended early.
    Incomplete,
    /// A fault could not be verified.
    Fault,
    /// Too few operations succeeded, or no write took effect.
    Responses,
    Check,
    Limit,
    /// The CAP verdict, or the measurement that the run was made for.
    Verdict,
}

/// One reason why a run did not pass.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Reason {
    pub source: Source,
    /// The name of the check or limit; otherwise the name of the JUnit test case.
    pub name: String,
    /// `Fail` or `Unknown`.
    pub status: Status,
    pub message: String,
    /// What to do about an unknown. `None` for a failure, and in the summaries of older releases.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub next_step: Option<String>,
    /// Whether `convergent` fails for its lost writes, although its counterexample may be an allowed divergence.
    #[serde(skip)]
    pub is_of_loss: bool,
}

impl Reason {
    pub fn failure(source: Source, name: &str, message: String) -> Reason {
        Reason {
            source,
            name: name.into(),
            status: Status::Fail,
            message,
            next_step: None,
            is_of_loss: false,
        }
    }

    /// Without the plan of the run, its next step has no exact values.
    pub fn unknown(source: Source, name: &str, doubt: Doubt, plan: Option<&RunSpec>) -> Reason {
        let (next_step, message) = (Some(doubt.cause.next_step(plan)), doubt.message);
        Reason {
            source,
            name: name.into(),
            status: Status::Unknown,
            message,
            next_step,
            is_of_loss: false,
        }
    }

    /// The role of the check that it is about; `None` for other sources and for an unknown check.
    pub fn role(&self) -> Option<Role> {
        Some(checks::find(&self.name).filter(|_| self.source == Source::Check)?.role)
    }

    /// Whether it is an undecided check other than loss and agreement, and the expected verdict is `inconclusive`.
    pub fn is_waived_by(&self, verdict: Kind) -> bool {
        (verdict, self.status) == (Kind::Inconclusive, Status::Unknown)
            && !matches!(self.role(), Some(Role::Convergence | Role::Durability))
    }

    /// Whether it is about a crash, a failure to recover or an error in a log.
    pub fn is_of_server(&self) -> bool {
        matches!(self.role(), Some(Role::Server(_)))
    }
}

/// A check that does not hold but does not affect the status.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Excused {
    pub check: String,
    pub why: String,
}

impl Excused {
    /// `None` for an unknown check.
    pub fn role(&self) -> Option<Role> {
        Some(checks::find(&self.check)?.role)
    }
}

/// The result of a run: `outcome` in `summary.json` and `verdict.json`.
#[derive(Debug, Default, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Outcome {
    pub status: Status,
    /// The result in a few words, for the badge: `CP`, `writes lost`, `crash`. May be empty.
    pub label: String,
    /// The result in one line, without the target: `368 acknowledged writes lost after a power cut`.
    pub headline: String,
    /// The CAP verdict, if the run determined one.
    pub cap: Option<Kind>,
    /// Empty exactly if the run passed. Failures come first; the first reason is the headline.
    pub reasons: Vec<Reason>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub excused: Vec<Excused>,
    /// Whose fault the failure is. `None` for another status, and in the summaries of older releases.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cause: Option<FailureCause>,
}

impl Outcome {
    /// The status, the reasons and the excuses. The label and the headline are empty, and a violated check has its
    /// summary for a message, until [`headline::explain`](crate::explain::headline::explain) words them.
    pub fn decide(data: &RunData) -> Outcome {
        let kind = data.verdict.kind;
        // The other services of an application may hold further copies.
        let is_assumed = kind == Kind::SingleCopy
            && data.plan.target.nodes.all().len() > 1
            && !data.plan.asks_about_cap();
        let cap =
            (data.is_classified() && kind != Kind::Inconclusive && !is_assumed).then_some(kind);
        let workload = &data.plan.workload;
        let expected = Vec::from_iter(expect::verdicts(&workload.expect));
        let (reasons, excused) = judge(data, &expected, kind, workload.tolerance.assume);
        let status = reasons.first().map_or(Status::Pass, |reason| reason.status);
        Outcome { status, cap, reasons, excused, ..Outcome::default() }
    }

    /// The outcome of a run that left nothing to check.
    pub fn without_history(why: &str) -> Outcome {
        let headline = why.lines().next().unwrap_or_default().to_string();
        let doubt = Cause::of_early_end(why).doubt(why);
        let reasons = vec![Reason::unknown(Source::Incomplete, "verdict", doubt, None)];
        Outcome { label: "no verdict".into(), headline, reasons, ..Outcome::default() }
    }

    /// What to do about the reason in the headline, if the outcome is unknown.
    pub fn next_step(&self) -> Option<&str> {
        self.reasons.first()?.next_step.as_deref()
    }

    /// The distinct next steps of all reasons, if the outcome is unknown.
    pub fn next_steps(&self) -> Vec<&str> {
        let reasons = self.reasons.iter().filter(|_| self.status == Status::Unknown);
        let mut seen = BTreeSet::new();
        reasons.filter_map(|it| it.next_step.as_deref()).filter(|it| seen.insert(*it)).collect()
    }

    pub fn reason(&self, source: Source, name: &str) -> Option<&Reason> {
        self.reasons.iter().find(|reason| reason.source == source && reason.name == name)
    }

    /// Why this check does not affect the status, if it does not hold.
    pub fn excuse(&self, check: &str) -> Option<&str> {
        self.excused.iter().find(|excused| excused.check == check).map(|excused| &*excused.why)
    }

    /// Reasons to doubt every check that found no violation.
    pub fn doubts(&self) -> impl Iterator<Item = &Reason> {
        let sources = [Source::Incomplete, Source::Fault, Source::Responses];
        self.reasons.iter().filter(move |reason| sources.contains(&reason.source))
    }
}

/// The reasons that the run would have if this verdict were both expected and observed.
pub(crate) fn unworded_reasons_if(
    data: &RunData,
    verdict: Kind,
    assumed: Option<Assumed>,
) -> Vec<Reason> {
    judge(data, &[verdict], verdict, assumed).0
}

fn judge(
    data: &RunData,
    expected: &[Kind],
    observed: Kind,
    assumed: Option<Assumed>,
) -> (Vec<Reason>, Vec<Excused>) {
    let (mut reasons, mut excused) = (evidence::missing(data), Vec::new());
    let allowances = Allowances::new(data, expected, observed, assumed);
    for result in data.by_severity().into_iter().filter(|it| !it.validity.is_valid()) {
        match allowances.rule(result) {
            Ok(why) => excused.push(Excused { check: result.check.clone(), why }),
            Err(reason) => reasons.push(reason),
        }
    }
    reasons.extend(of_limits(data));
    let plan = Some(&data.plan);
    reasons.extend(match data.purpose {
        Purpose::Measure => {
            unmeasured(data).map(|why| Reason::unknown(Source::Verdict, "verdict", why, plan))
        }
        Purpose::Test => {
            let cause = data.causes.verdict.clone().unwrap_or(Cause::NoCapPartition);
            let why = cause.doubt(&data.verdict.reason);
            of_verdict(expected, observed, asks_for_cap(data), why, plan)
        }
    });
    reasons.sort_by_key(|reason| Reverse(reason.status));
    (reasons, excused)
}

fn of_limits(data: &RunData) -> impl Iterator<Item = Reason> {
    data.limits.iter().filter_map(|view| {
        let (name, message) = (&view.limit, view.measured.clone());
        match view.result {
            Held::Valid => None,
            Held::Invalid => Some(Reason::failure(Source::Limit, name, message)),
            Held::Unknown => {
                let doubt = view.cause.clone().unwrap_or(Cause::EmptyScope).doubt(message);
                Some(Reason::unknown(Source::Limit, name, doubt, Some(&data.plan)))
            }
        }
    })
}

/// `is_due`: a verdict is required even if none is expected. `why` explains its absence.
pub fn of_verdict(
    expected: &[Kind],
    kind: Kind,
    is_due: bool,
    why: Doubt,
    plan: Option<&RunSpec>,
) -> Option<Reason> {
    let names = Vec::from_iter(expected.iter().map(|kind| kind.as_str())).join(" or ");
    let is_due = is_due || !expected.is_empty();
    let (source, name) = (Source::Verdict, "verdict");
    match kind {
        _ if expected.contains(&kind) => None,
        Kind::Inconclusive if is_due => {
            let message = format!("no CAP verdict: {why}");
            Some(Reason::unknown(source, name, Doubt { message, ..why }, plan))
        }
        _ if expected.is_empty() => None,
        _ => Some(Reason::failure(source, name, format!("expected {names}, observed {kind}"))),
    }
}

/// Whether the run cannot pass without a CAP verdict.
pub fn asks_for_cap(data: &RunData) -> bool {
    measures_cap(data) && data.plan.asks_about_cap()
}

/// Checking `linearizable` and `available` measures a CAP verdict, if a partition can give one.
pub(crate) fn measures_cap(data: &RunData) -> bool {
    let topology = data.plan.target.nodes.topology();
    data.is_classified()
        && data.plan.workload.wants_cap_verdict()
        && data.cluster.windows.iter().any(|partition| topology.splits_database(&partition.cut))
}

/// Why `splitbrain cost` has no result.
fn unmeasured(data: &RunData) -> Option<Doubt> {
    let regions = regions(data);
    if !regions.is_empty() {
        let silent = regions.iter().find(|region| region.p50_ms.is_none())?;
        return Some(
            Cause::FailingRequests
                .doubt(format!("no {} succeeded at {}", silent.operation, silent.node)),
        );
    }
    let why = match &data.cost {
        Some(cost) if cost.choice.is_some() => return None,
        Some(cost) => cost.open.as_deref().unwrap_or("-"),
        None => "the run had no delay steps",
    };
    Some(Cause::UnsteadyLatency.doubt(format!("no PACELC verdict: {why}")))
}
