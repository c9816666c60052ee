//! The outcome of a run: pass, fail or unknown, with the reasons.
//!
//! It is decided here and nowhere else. The exit code, the terminal summary, the page, JUnit, the badge
//! and the JSON files only render it.

mod excuses;
mod headline;
#[cfg(test)]
mod tests;

use std::cmp::Reverse;

use serde::{Deserialize, Serialize};
use splitbrain_checkers::verdict::Kind;

use super::{Held, Purpose, Role, RunData, checks, evidence, regions};
use crate::spec::{Assumed, Check, expect};
use crate::support::exit::Exit;
use excuses::Excuses;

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
}

impl Reason {
    /// The role of the check that it is about; `None` for other sources and for an unknown check.
    pub(crate) fn role(&self) -> Option<Role> {
        Some(checks::find(&self.name).filter(|_| self.source == Source::Check)?.role)
    }

    /// Whether it is an undecided check other than agreement, and the expected verdict is `inconclusive`.
    pub(crate) fn is_waived_by(&self, verdict: Kind) -> bool {
        (verdict, self.status) == (Kind::Inconclusive, Status::Unknown)
            && self.role() != Some(Role::Convergence)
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
    pub(crate) fn role(&self) -> Option<Role> {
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
}

impl Outcome {
    /// Decides from everything in `data` except `data.outcome`.
    pub fn of(data: &RunData) -> Outcome {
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
        let (status, headline) = match reasons.first() {
            Some(reason) => (reason.status, headline::of_reason(data, reason)),
            None => (Status::Pass, headline::of_pass(data, cap, &excused)),
        };
        let (label, headline) = headline.with_verdict(data, cap);
        Outcome { status, label, headline, cap, reasons, excused }
    }

    /// The outcome of a run that left nothing to check.
    pub fn without_history(why: &str) -> Outcome {
        let headline = why.lines().next().unwrap_or_default().to_string();
        let reasons = vec![unknown(Source::Incomplete, "verdict", why.into())];
        Outcome { label: "no verdict".into(), headline, reasons, ..Outcome::default() }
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
pub(crate) fn reasons_if(data: &RunData, verdict: Kind, assumed: Option<Assumed>) -> Vec<Reason> {
    judge(data, &[verdict], verdict, assumed).0
}

fn judge(
    data: &RunData,
    expected: &[Kind],
    observed: Kind,
    assumed: Option<Assumed>,
) -> (Vec<Reason>, Vec<Excused>) {
    let (mut reasons, mut excused) = (evidence::missing(data), Vec::new());
    let excuses = Excuses::new(data, expected, observed, assumed);
    for result in data.by_severity().into_iter().filter(|it| !it.validity.is_valid()) {
        match excuses.rule(result) {
            Ok(why) => excused.push(Excused { check: result.check.clone(), why }),
            Err(reason) => reasons.push(reason),
        }
    }
    reasons.extend(of_limits(data));
    reasons.extend(match data.purpose {
        Purpose::Measure => unmeasured(data).map(|why| unknown(Source::Verdict, "verdict", why)),
        Purpose::Test => of_verdict(expected, observed, asks_for_cap(data), &why_undecided(data)),
    });
    reasons.sort_by_key(|reason| Reverse(reason.status));
    (reasons, excused)
}

fn unknown(source: Source, name: &str, message: String) -> Reason {
    Reason { source, name: name.into(), status: Status::Unknown, message }
}

fn of_limits(data: &RunData) -> impl Iterator<Item = Reason> {
    data.limits.iter().filter_map(|view| {
        let status = match view.result {
            Held::Valid => return None,
            Held::Unknown => Status::Unknown,
            Held::Invalid => Status::Fail,
        };
        let (name, message) = (view.limit.clone(), view.measured.clone());
        Some(Reason { source: Source::Limit, name, status, message })
    })
}

/// `is_due`: a verdict is required even if none is expected. `why` explains its absence.
pub(crate) fn of_verdict(expected: &[Kind], kind: Kind, is_due: bool, why: &str) -> Option<Reason> {
    let names = Vec::from_iter(expected.iter().map(|kind| kind.as_str())).join(" or ");
    let is_due = is_due || !expected.is_empty();
    let (status, message) = match kind {
        _ if expected.contains(&kind) => return None,
        Kind::Inconclusive if is_due => (Status::Unknown, format!("no CAP verdict: {why}")),
        _ if expected.is_empty() => return None,
        _ => (Status::Fail, format!("expected {names}, observed {kind}")),
    };
    Some(Reason { source: Source::Verdict, name: "verdict".into(), status, message })
}

fn why_undecided(data: &RunData) -> String {
    let (workload, why) = (&data.plan.workload, &data.verdict.reason);
    let weak = workload.weak_verdict().filter(|_| !workload.checks.contains(&Check::Linearizable));
    let Some(weak) = weak else { return why.clone() };
    format!("{why}. Check `linearizable`, or use `--assume {weak}` instead of expecting it")
}

/// Whether the run cannot pass without a CAP verdict.
pub(crate) fn asks_for_cap(data: &RunData) -> bool {
    measures_cap(data) && data.plan.asks_about_cap()
}

/// Checking `linearizable` and `available` measures a CAP verdict, if a partition can give one.
pub(super) fn measures_cap(data: &RunData) -> bool {
    let topology = data.plan.target.nodes.topology();
    data.is_classified()
        && data.plan.workload.wants_cap_verdict()
        && data.partitions.iter().any(|partition| topology.splits_database(&partition.cut))
}

/// Why `splitbrain cost` has no result.
fn unmeasured(data: &RunData) -> Option<String> {
    let regions = regions(data);
    if !regions.is_empty() {
        let silent = regions.iter().find(|region| region.p50_ms.is_none())?;
        return Some(format!("no {} succeeded at {}", silent.operation, silent.node));
    }
    match &data.cost {
        Some(cost) if cost.choice.is_some() => None,
        Some(cost) => Some(format!("no PACELC verdict: {}", cost.open.as_deref().unwrap_or("-"))),
        None => Some("no PACELC verdict: the run had no delay steps".into()),
    }
}
