//! The table of checks. Each check is a [`CheckDef`] in a file of its own.
//!
//! Other code does not compare the names of checks. The outcome, the reports, `audit` and `hunt` ask for
//! a result's [`Role`], and [`evidence`](super::evidence) requires what the entries list.
//!
//! # Adding a check
//!
//! Define the entry and list it in [`CHECKS`]. A checker that is added to the registry of
//! `splitbrain_checkers` gets its entry from [`models`].
//!
//! A unit test can judge a run with a check that is not in the table:
//!
//! ```text
//! static NO_NEGATIVES: CheckDef = CheckDef {
//!     name: "no-negatives",
//!     role: Role::Model(ModelKind::Other),
//!     evidence: &[Evidence::CompleteRun, Evidence::Responses],
//!     request: None,
//!     listing: Listing::IfChecked,
//!     label: Label::Violated,
//!     rank: |_, _| Rank::Model,
//!     run: |def, context| {
//!         let (summary, validity) = examine(context.history());
//!         let violations = usize::from(validity.is_invalid());
//!         Some(CheckResult::new(def, def.finding(validity, summary, violations)))
//!     },
//! };
//!
//! let mut checks = checks::select(&plan);
//! checks.push(&NO_NEGATIVES);
//! let (data, _) = analysis::judge_run_with(&folder, plan, checks)?;
//! ```

pub(crate) mod available;
pub(crate) mod client;
pub mod command;
mod contention;
pub mod convergent;
mod crash_free;
pub(crate) mod crash_states;
pub mod damaged;
pub mod durable;
mod error_free;
mod failed_invariant;
mod final_state;
pub(crate) mod linearizable;
mod models;
mod recovers;
mod result;
mod retained;
#[cfg(test)]
mod tests;
mod unanswered_dequeues;

use models::MODELS;
pub(crate) use models::checker_of;
pub(crate) use result::Incident;
pub use result::{Anomaly, CheckResult, Quoted};
use splitbrain_checkers::finding::{Finding, Validity};
use splitbrain_spec::{Check, RunSpec};
use splitbrain_support::heartbeat;

pub use super::context::Context;
pub use super::evidence::Evidence;
use crate::input::recorded::Recorded;
use crate::measure::invented::{self, Invented, Repeated};

/// Every check except the [`MODELS`], in the order of the reports.
pub static CHECKS: [&CheckDef; 13] = [
    &linearizable::LINEARIZABLE,
    &convergent::CONVERGENT,
    &convergent::EVENTUAL,
    &durable::DURABLE,
    &retained::RETAINED,
    &available::AVAILABLE,
    &crash_free::CRASH_FREE,
    &crash_states::CRASH_STATES,
    &recovers::RECOVERS,
    &error_free::ERROR_FREE,
    &client::CLIENT_CRASH_FREE,
    &client::CLIENT_RECOVERS,
    &command::COMMAND,
];

/// A check. It has no `Default`, so that every entry must state its role and its evidence.
#[derive(Debug)]
pub struct CheckDef {
    /// The name in reports and stored results.
    pub name: &'static str,
    pub role: Role,
    /// What a run with this check must show in order to pass.
    pub evidence: &'static [Evidence],
    /// How a workload asks for it; `None` if every run has it.
    pub request: Option<Check>,
    pub listing: Listing,
    pub label: Label,
    pub rank: fn(&CheckResult, &RunSpec) -> Rank,
    /// Returns `None` if there is nothing to report. The first argument is this entry.
    pub run: fn(&'static CheckDef, &Context<'_>) -> Option<CheckResult>,
}

/// What a check is about. The role decides what can excuse a violation, and how `audit` and `hunt`
/// classify it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Role {
    /// The history satisfies a consistency model or an invariant.
    Model(ModelKind),
    /// Acknowledged writes survive. A loss must be allowed by name.
    Durability,
    /// The keys of earlier rounds keep their final values. Nothing excuses a violation.
    Retention,
    /// The replicas agree. A sharded store has none to compare.
    Convergence,
    /// The nodes respond. A violation is informational: a CP system is meant to have one.
    Availability,
    /// The servers stay healthy. Nothing excuses a violation.
    Server(ServerFailure),
    /// The client under test keeps working. Nothing excuses a violation.
    Client(ClientFailure),
    /// The user's command succeeds. Nothing excuses a violation.
    Command,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ModelKind {
    /// The C of the CAP and PACELC verdicts.
    Linearizability,
    Other,
}

/// What a violated server check has found.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ServerFailure {
    Crash,
    NoRecovery,
    LoggedError,
    /// The servers did not recover from a state that a power cut could have left.
    CrashState,
}

/// What a violated check of the client under test has found.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ClientFailure {
    Crash,
    Stuck,
}

/// When the reports list a check.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Listing {
    /// Also as "not checked", if the workload did not ask for it.
    Always,
    IfChecked,
    /// Only if it is violated or unknown: `run` returns `None` otherwise.
    IfNotValid,
}

/// How the badge and the headline name a violation.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Label {
    /// `not linearizable`, for a name that is an adjective.
    Negated,
    /// `bank violated`.
    Violated,
    Text(&'static str),
}

/// The order in which results compete for the headline, the most important first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Rank {
    /// It can be the cause of any other violation.
    Cause,
    /// It is what the run is about, or explains why other checks are unknown.
    Subject,
    /// Lasting divergence or an invented value.
    ReplicaState,
    DataLoss,
    /// Data loss that the comparison of replicas shows.
    ReplicaLoss,
    Model,
    /// Data loss as the explanation of a duplicate ID, claim or sale or of a wrong balance, which a race explains too.
    InferredLoss,
    /// Precedes `Divergence`, because replicas that hang do not converge either.
    NoRecovery,
    Divergence,
    /// A server, the client under test or the user's command exited abnormally.
    Exit,
    LoggedError,
    Unavailability,
}

impl CheckDef {
    /// A finding of this check that counts no operations and names no keys.
    pub fn finding(&self, validity: Validity, summary: String, violations: usize) -> Finding {
        let check = self.name.into();
        Finding { check, validity, summary, operations: 0, violations, keys: Vec::new() }
    }
}

/// Entries are equal only to themselves: a model and an isolation level can share a name.
impl PartialEq for CheckDef {
    fn eq(&self, other: &CheckDef) -> bool {
        std::ptr::eq(self, other)
    }
}

impl Role {
    pub const LINEARIZABILITY: Role = Role::Model(ModelKind::Linearizability);

    /// Whether it judges the values that clients wrote and read.
    pub fn is_of_data(self) -> bool {
        matches!(self, Role::Model(_) | Role::Convergence | Role::Durability)
    }

    /// Whether it checks a server, the client under test or the user's command, and not the operations.
    pub fn is_of_process(self) -> bool {
        matches!(self, Role::Server(_) | Role::Client(_) | Role::Command)
    }

    /// Whether a violation is an outage that outlasted the recovery deadline.
    pub fn is_of_recovery(self) -> bool {
        matches!(self, Role::Server(ServerFailure::NoRecovery) | Role::Client(ClientFailure::Stuck))
    }

    pub fn is_model(self) -> bool {
        matches!(self, Role::Model(_))
    }
}

/// The checks of a run, in the order of the reports: the workload's models as it lists them, then those
/// of [`CHECKS`].
pub fn select(plan: &RunSpec) -> Vec<&'static CheckDef> {
    requested(&plan.judged_checks())
}

fn requested(checks: &[Check]) -> Vec<&'static CheckDef> {
    let model = |check: &Check| MODELS.iter().find(|def| def.request == Some(*check));
    let is_selected = |def: &&CheckDef| def.request.is_none_or(|it| checks.contains(&it));
    checks.iter().filter_map(model).chain(CHECKS.into_iter().filter(is_selected)).collect()
}

/// The entry for a name in a stored result. Entries that share a name have the same role, except that
/// [`CHECKS`] take precedence.
pub fn find(name: &str) -> Option<&'static CheckDef> {
    CHECKS.into_iter().chain(MODELS.iter()).find(|def| def.name == name)
}

/// The first result with this role.
pub(crate) fn with_role(results: &[CheckResult], role: Role) -> Option<&CheckResult> {
    results.iter().find(|result| result.role() == role)
}

/// Runs the checks. One that lacks its evidence is unknown unless it is violated.
pub(crate) fn run_all(checks: &[&'static CheckDef], context: &Context<'_>) -> Vec<CheckResult> {
    let run = |def: &&'static CheckDef| {
        let mut result = heartbeat::checking(def.name, || (def.run)(def, context))?;
        // A missing operation could explain any violation in the data.
        if def.role.is_of_data() && context.recorded.reading.has_gaps() {
            result = CheckResult::new(def, super::evidence::unreadable(result.finding));
        }
        if def.role.is_model() || result.shows_invention() {
            let data_type = context.recorded.plan.workload.data_type;
            result.counts_twice = (result.validity.witness())
                .is_some_and(|it| invented::counts_twice(data_type, context.history(), it));
            let repeated = result.counts_twice.then(|| Repeated::of(context.history())).flatten();
            result.repeated = repeated.map(|it| it.under_faults(&context.recorded.plan.workload));
        }
        result.exceeds_loss = final_state::exceeds_loss(&result, context);
        // Such a result never claims that the check holds, and its reason does not depend on the rest of
        // the run.
        if def.listing != Listing::IfNotValid {
            result.finding = context.gaps.weaken(def, result.finding);
            result.cause = context.gaps.concerning(def).map(|it| it.cause.clone()).or(result.cause);
        }
        Some(result)
    };
    let mut results = Vec::from_iter(checks.iter().filter_map(run));
    // Such a value violates any check of the data.
    if let Some(invented) = unreported_invention(&results, context)
        && let Some(first) = results.iter_mut().find(|it| it.role().is_of_data())
    {
        invented.violate(&mut first.finding);
        first.anomaly = Some(Anomaly::Invention { with_divergence: first.shows_divergence() });
    }
    results
}

/// The values that no client wrote, unless a result already shows them.
fn unreported_invention(results: &[CheckResult], context: &Context<'_>) -> Option<Invented> {
    let Recorded { plan, reading, .. } = context.recorded;
    let data_type = plan.workload.data_type;
    let reads_written_values =
        data_type.copies.is_some() || data_type.features().rejects_invented_values;
    let is_reported = results.iter().any(|it| it.shows_invention() || it.counts_twice);
    let applies = reads_written_values && !is_reported && !reading.has_gaps();
    let unwritten = || applies.then(|| invented::find(data_type, &reading.history))?;
    damaged::find(plan, &reading.history).or_else(unwritten)
}
