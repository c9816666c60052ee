//! Wrong or missing values that no client of the user explains.
//!
//! The run knows what the workload checks, but not what the store promises, so each cause here is an inference.

use splitbrain_checkers::history::{Name, Operation};
use splitbrain_checkers::partition::Partition;
use splitbrain_faults::{FaultRecord, wipe};
use splitbrain_spec::request::command;
use splitbrain_support::text;

use super::client::PAUSE_CLIENTS;
use super::minority::{self, Served};
use super::{TEST, is_known_store, system};
use crate::explain::story;
use crate::explain::violations::Proof;
use crate::input::requests::Retries;
use crate::judge::checks::{CheckResult, Role};
use crate::judge::outcome::{FailureCause, Party};
use crate::run_data::RunData;

/// Ends a sentence that begins with a condition.
pub(super) const REPORT_IT: &str = "report it with `splitbrain bundle`.";

const READ_THE_PAGE: &str = "Read the counterexample on the page, and the merged logs below it.";

const KEEPS_WRITES: &str = "syncs and replicates each write first";

const ALLOW_LOSS: &str = " If it loses writes by design, pass `--loses`.";
const DIVERGENCE: &str = "Look in the logs for why replication has stopped. If it is only slow, raise `settle` or the \
    target's `repair-time`. If it diverges by design, pass `--diverges`.";

/// `result` is `None` for a limit.
pub(super) fn cause(run: &RunData, result: Option<&CheckResult>) -> FailureCause {
    let who = format!("{}, as configured", system(&run.plan));
    let probable =
        |evidence: &str, fix: &str| FailureCause::probable(Party::Store, &who, evidence, fix);
    let advice = |setting: &str| match is_known_store(&run.plan) {
        true => format!("Look for a setting that {setting}. If one is in place, {REPORT_IT}"),
        false => format!("Check that it {setting}. {READ_THE_PAGE}"),
    };
    let general_advice = || match is_known_store(&run.plan) {
        true => advice("makes it more consistent"),
        false => READ_THE_PAGE.to_string(),
    };
    match result {
        Some(result) if result.counts_twice => return repeated(run, result),
        Some(result) if result.shows_invention() => return invented(run),
        Some(result) if result.anomaly.is_some() => {
            return probable("it did not repair its replicas in time", DIVERGENCE);
        }
        _ => {}
    }
    let is_loss = is_loss(run, result);
    if is_loss && run.faults.iter().any(FaultRecord::had_nothing_to_discard) {
        let evidence = "it acknowledged writes that it kept only in memory";
        return probable(evidence, &advice("syncs each write to its data directory first"));
    }
    let has_leader = !run.diagnosis.leaders.is_empty();
    // A leaderless store of this kind is meant to serve without a majority.
    if let Some(verdict) = run.plan.workload.weak_verdict().filter(|_| result.is_some())
        && !(is_loss && has_leader)
    {
        let evidence = format!("the verdict `{verdict}` does not allow this violation");
        let fix = if is_loss { advice(KEEPS_WRITES) + ALLOW_LOSS } else { general_advice() };
        return probable(&evidence, &fix);
    }
    if is_loss && !has_leader && has_only_conflicts(run) {
        let evidence =
            "it accepted concurrent writes to a key at several nodes, and kept only one of them";
        let fix = "Require a majority for writes, or use a data type that merges them. If it is meant to be \
            last-write-wins, pass `--assume AP`.";
        return probable(evidence, fix);
    }
    let needs_no_fault =
        run.partitions.is_empty() || result.is_some_and(|it| story::needs_no_fault(run, &it.check));
    if needs_no_fault && !is_loss {
        return probable("the violation needed no fault", &general_advice());
    }
    if is_loss && (run.partitions.is_empty() || has_early_loss(run)) {
        let fix =
            "Check whether it evicts or expires keys, and whether another program deletes them.";
        return probable("it lost data without any fault, as by eviction or expiry", fix);
    }
    let has_only_client_pauses =
        run.partition_records.is_empty() && run.faults.iter().all(|it| it.fault == PAUSE_CLIENTS);
    if run.plan.workload.data_type.is_held() && has_only_client_pauses && !needs_no_fault {
        let evidence = "it pauses the holder of a lock, whose lease may then expire by design";
        let fix =
            "Use a lease that outlasts the pause. An application needs fencing tokens as well.";
        return FailureCause::probable(Party::Test, TEST, evidence, fix);
    }
    if let Some(Served { nodes, count }) = minority::writes(run) {
        let writes = text::count(count, "write", "writes");
        let evidence = format!("{} acknowledged {writes} without a majority", side(&nodes));
        return probable(&evidence, &advice("requires a majority for writes"))
            .at(nodes)
            .counting(count);
    }
    if is_loss {
        let evidence = "it acknowledged writes, and did not keep them";
        return probable(evidence, &advice(KEEPS_WRITES));
    }
    if let Some(Served { nodes, count }) = minority::reads(run) {
        let reads = text::count(count, "stale read", "stale reads");
        let evidence = format!("{} served {reads} without a majority", side(&nodes));
        return probable(&evidence, &advice("makes reads linearizable")).at(nodes).counting(count);
    }
    let Some(fault) = preceding_fault(run) else {
        let check = result.map_or("the limit".into(), |it| format!("`{}`", it.check));
        return probable(&format!("its responses violate {check}"), &general_advice());
    };
    let evidence = format!("the first violation came after `{}` began", fault.name);
    let is_crash = |it: &FaultRecord| it.commanded <= fault.heal_commanded && it.may_lose_data();
    let fix = if Retries::of(run).is_some_and(|it| it.total > 0) {
        advice("recognises a repeated request")
    } else if run.faults.iter().any(is_crash) {
        advice("persists each write before it responds")
    } else {
        general_advice()
    };
    probable(&evidence, &fix)
}

/// The last fault that began before the first violation.
fn preceding_fault(run: &RunData) -> Option<&Partition> {
    let first = run.diagnosis.violations.first()?;
    run.partitions.iter().rfind(|it| it.commanded <= first.time)
}

/// `n2`, or `the side of n2 and n3`, where either node may have served.
fn side(nodes: &[Name]) -> String {
    let names = text::list(nodes);
    if nodes.len() == 1 { names } else { format!("the side of {names}") }
}

fn is_loss(run: &RunData, result: Option<&CheckResult>) -> bool {
    match result {
        Some(result) => {
            result.shows_loss() || matches!(result.role(), Role::Durability | Role::Retention)
        }
        None => super::limits::quantity(run).is_some_and(|it| it.is_loss()),
    }
}

/// Whether a violation before the first fault involves a write that is lost.
pub(crate) fn has_early_loss(run: &RunData) -> bool {
    let first_fault = run.first_fault_time();
    let is_lost = |it: &Operation| run.durability.lost_writes.contains(&it.index);
    let operations = &run.answered().operations;
    let mut early = run.diagnosis.violations.iter().take_while(|it| it.time < first_fault);
    early.any(|it| match &it.proof {
        Proof::Stale { missed, .. } => is_lost(&operations[*missed]),
        Proof::Witness { witness, .. } => witness.operations.iter().any(is_lost),
        _ => false,
    })
}

/// Without contested keys, a loss can look like a conflict and be a rollback.
fn has_only_conflicts(run: &RunData) -> bool {
    let mut conflicts = run.replicas.iter().flat_map(|it| &it.answers.conflicts);
    run.durability.has_only_conflicts() && conflicts.any(|it| it.contested > 0)
}

fn repeated(run: &RunData, result: &CheckResult) -> FailureCause {
    let system = system(&run.plan);
    let was_retried = Retries::of(run).is_some_and(|it| it.total > 0);
    let cause = match (was_retried, is_known_store(&run.plan)) {
        (true, true) => FailureCause::probable(
            Party::Test,
            TEST,
            "the workload's `retries` repeat increments, which are not idempotent",
            "Remove `retries` from the workload.",
        ),
        (true, false) => FailureCause::probable(
            Party::Store,
            system,
            "it applied requests again that the workload's `retries` repeated",
            "Make it recognize a repeated request, for example by an idempotency key.",
        ),
        (false, _) => FailureCause::probable(
            Party::Store,
            system,
            "it applied increments more often than the workload requested them",
            "Check whether it or a proxy repeats requests, or replays updates in a repair.",
        ),
    };
    FailureCause { operations: result.repeated.as_ref().map(|it| it.extra), ..cause }
}

/// A driver that the user wrote may misread a value, or report an applied write as rejected.
fn invented(run: &RunData) -> FailureCause {
    let (plan, system) = (&run.plan, system(&run.plan));
    if is_known_store(plan) || plan.target.is_maelstrom() {
        let evidence = "it returned a value that no accepted write had";
        let fix = format!("Unless another program writes the same keys, {REPORT_IT}");
        return FailureCause::probable(Party::Store, system, evidence, &fix);
    }
    let evidence = format!("{system}, or a driver that misreports values or rejections");
    if plan.workload.shell.is_some() || plan.target.is_attached() {
        let fix = format!(
            "Run the same workload with another client. If that fails too, suspect {system}."
        );
        return FailureCause::undetermined(&evidence, &fix);
    }
    let fix = format!("Test the driver. If that passes, suspect {system}.");
    FailureCause::undetermined(&evidence, &fix)
        .with_next(command(&["driver-test".into(), plan.request.target.named()]))
}

/// A loss after one fault has wiped so many replicas that a majority write may have had no other copy.
pub(super) fn wiped_majority(run: &RunData, result: Option<&CheckResult>) -> Option<FailureCause> {
    let replicas = run.plan.target.nodes.replicas();
    let wipes = run.faults.iter().filter(|it| wipe::is_requested(&it.options));
    let wiped =
        wipes.map(|fault| replicas.iter().filter(|it| fault.nodes.contains(it)).count()).max()?;
    if !is_loss(run, result) || 2 * wiped <= replicas.len() {
        return None;
    }
    let evidence = format!(
        "a fault wiped the data of {wiped} of {}",
        text::count(replicas.len(), "replica", "replicas")
    );
    let fix = "Wipe only a minority of the replicas at a time.";
    Some(FailureCause::probable(Party::Test, TEST, &evidence, fix))
}
