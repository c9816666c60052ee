//! The entries for the models of the checkers' registry and for the isolation levels.

use std::sync::LazyLock;
use std::time::Duration;

use splitbrain_checkers::checker::{Checker, Options};
use splitbrain_checkers::history::{Operation, Value};
use splitbrain_checkers::invariants::INVARIANTS;
use splitbrain_checkers::registry;
use splitbrain_checkers::transactions::Level;
use splitbrain_spec::{Check, RunSpec};

use super::{
    CheckDef, CheckResult, Context, Evidence, Label, Listing, ModelKind, Rank, Role, contention,
    failed_invariant, final_state, linearizable,
};
use crate::input::history;
use crate::input::recorded::Recorded;
use crate::measure::overlaps::{Overlaps, aborts};
use crate::unknown::Cause;

/// One entry for each checker and each isolation level.
pub(super) static MODELS: LazyLock<Vec<CheckDef>> = LazyLock::new(|| {
    let mut entries = Vec::from(final_state::entries());
    entries.extend(contention::entries());
    entries.push(CheckDef { run: run_invariants, ..of_checker(&INVARIANTS) });
    for def in registry::CHECKERS.iter().map(of_checker).chain(Level::all().map(of_level)) {
        // A run decides `eventual` by its replicas.
        if def.request != Some(Check::EVENTUAL)
            && entries.iter().all(|other| other.request != def.request)
        {
            entries.push(def);
        }
    }
    entries
});

fn entry(name: &'static str, request: Check, label: Label) -> CheckDef {
    CheckDef {
        name,
        role: Role::Model(ModelKind::Other),
        evidence: Evidence::ALL,
        request: Some(request),
        listing: Listing::IfChecked,
        label,
        rank,
        run,
    }
}

pub(super) fn of_checker(checker: &Checker) -> CheckDef {
    entry(checker.check, Check::Model(checker.name), Label::Violated)
}

fn of_level(level: Level) -> CheckDef {
    let label = if level.implies(Level::Serializable) { Label::Negated } else { Label::Violated };
    entry(level.name(), Check::Isolation(level), label)
}

/// A workload with an invariant of its own is about that invariant.
pub(super) fn rank(_: &CheckResult, plan: &RunSpec) -> Rank {
    if plan.workload.promise.is_some() { Rank::Subject } else { Rank::Model }
}

/// The options of a model's checker, with the initial state of the workload's objects.
pub(super) fn options(context: &Context<'_>) -> Options<'static> {
    Options { initial: initial_state(&context.recorded.plan), ..context.options.clone() }
}

fn initial_state(plan: &RunSpec) -> Value {
    plan.workload.data_type.initial_state(plan.workload.script())
}

/// The checker that decides a check in this plan, with its options added to `base`. `None` unless
/// the check is a model.
pub(crate) fn checker_of(
    def: &CheckDef,
    plan: &RunSpec,
    base: Options<'static>,
) -> Option<(&'static Checker, Options<'static>)> {
    let (own, request) = (linearizable::checker(plan), def.request?);
    let (checker, isolation) = match (def.role, request.level()) {
        (Role::LINEARIZABILITY, _) => return Some((own, base)),
        (Role::Model(_), Some(level)) => (own, Some(level)),
        (Role::Model(_), None) => (registry::find(request.as_str())?, None),
        _ => return None,
    };
    Some((checker, Options { isolation, initial: initial_state(plan), ..base }))
}

pub(super) fn run(def: &'static CheckDef, context: &Context<'_>) -> Option<CheckResult> {
    let Recorded { plan, reading, .. } = context.recorded;
    let (checker, options) = checker_of(def, plan, context.options.clone())?;
    let finding = history::run(checker, reading, &options, Duration::MAX);
    Some(CheckResult::new(def, finding))
}

/// The counterexample of an SQL invariant lists the transactions that led up to the violation.
fn run_invariants(def: &'static CheckDef, context: &Context<'_>) -> Option<CheckResult> {
    let mut result = CheckResult { starts_with_context: true, ..run(def, context)? };
    let plan = &context.recorded.plan;
    if result.validity.is_valid()
        && let Some(message) = unexplained_failure(context)
    {
        return Some(CheckResult::unknown(def, Cause::FailedInvariant.doubt(message)));
    }
    if result.validity.is_valid()
        && let Some(overlaps) = Overlaps::of(&context.recorded.reading.history)
    {
        result.summary += &format!("; {overlaps}");
        let aborts = plan.workload.sql.as_ref().and_then(|_| aborts(context.history()));
        result.summary.extend(aborts.map(|it| format!("; {it}")));
    }
    Some(result)
}

/// Describes an invariant of `shell` or `code` that may have reported a violation by failing.
fn unexplained_failure(context: &Context<'_>) -> Option<String> {
    let Recorded { plan, faults, .. } = context.recorded;
    plan.workload.shell.as_ref()?;
    let operations = &context.history().operations;
    let describe =
        |check: &Operation| format!("{} at {}", failed_invariant::describe(check), check.invoke);
    if let Some(check) = failed_invariant::find(operations, &context.cluster.windows, faults) {
        return Some(format!("{}, without a fault", describe(check)));
    }
    failed_invariant::find_assertion(operations)
        .filter(|_| plan.decisions.covers_whole_run)
        .map(describe)
}
