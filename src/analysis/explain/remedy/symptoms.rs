//! Decides whether the evidence of a run fits the symptom of a recipe's entry.

use std::collections::HashSet;

use splitbrain_checkers::bank::BANK;
use splitbrain_checkers::history::{Name, Operation, Outcome, Time};
use splitbrain_checkers::ladder;
use splitbrain_checkers::partition::Partition;
use splitbrain_checkers::transactions::Level;
use splitbrain_faults::{FaultRecord, POWER_CUT, wipe};
use splitbrain_spec::config::remedy::{Effect, Location, Remedy, Symptom};
use splitbrain_spec::workload::expect::Quantity;
use splitbrain_store::crash_states::FailedState;

use crate::explain::story::Pattern;
use crate::explain::story::facts::Fact;
use crate::explain::violations::{Proof, ViolationKind};
use crate::input::describe::{end, is_read, is_write, observer};
use crate::judge::checks::{CheckResult, Role};
use crate::judge::outcome::Status;
use crate::run_data::RunData;

/// If the symptom failed the run: the nodes whose settings matter, where none stands for all.
pub(super) fn shown(run: &RunData, remedy: &Remedy) -> Option<Vec<Name>> {
    let fails_on_loss = fails_on_data(run) || run.violates(&[Quantity::Lost, Quantity::LossWindow]);
    let is_shown = match remedy.symptom? {
        Symptom::LostWrites if !remedy.faults.is_empty() => {
            let in_faults = crashed_nodes(run, remedy).filter(|_| fails_on_loss);
            return in_faults.or_else(|| nodes_of_crash_state(run, remedy));
        }
        Symptom::LostWrites => {
            // A setting that only bounds the loss limits an isolated leader, and does nothing for a crashed one.
            let prevents = remedy.change.as_ref().is_some_and(|it| it.effect == Effect::Prevents);
            fails_on_loss
                && (has_rollback_in_partition(run) || prevents && has_rollback_after_crash(run))
        }
        Symptom::Conflicts => fails_on_loss && run.durability.has_only_conflicts(),
        Symptom::StaleReads => has_stale_reads(run, remedy.at),
        Symptom::Divergence => fails_on_loss && run.has_diverged() && has_returning_leader(run),
        Symptom::Anomalies => has_allowed_anomalies(run, remedy),
    };
    is_shown.then(Vec::new)
}

/// Not only through a crash, an outage or the user's command, which no remedy is about.
fn fails_on_data(run: &RunData) -> bool {
    let failures = run.outcome.reasons.iter().filter(|it| it.status == Status::Fail);
    let mut roles = failures.filter_map(|it| it.role());
    roles.any(|it| matches!(it, Role::Model(_) | Role::Durability | Role::Convergence))
}

/// The lost writes that every replica had returned. No failover discards those.
fn replicated_losses(run: &RunData) -> impl Iterator<Item = u64> {
    let losses = run.replicas.iter().flat_map(|it| &it.losses);
    losses.filter(|it| it.was_replicated).filter_map(|it| it.write)
}

/// With the removes that were undone.
fn lost_writes(run: &RunData) -> impl Iterator<Item = &Operation> {
    let found = &run.durability;
    let lost: HashSet<&u64> = found.lost_writes.iter().chain(&found.undone_removes).collect();
    run.history.operations.iter().filter(move |it| lost.contains(&it.index))
}

/// The nodes of the entry's faults, if these explain every loss that has no other explanation.
fn crashed_nodes(run: &RunData, remedy: &Remedy) -> Option<Vec<Name>> {
    let can_lose = |fault: &&FaultRecord| {
        let nodes = Vec::from_iter(fault.nodes.iter().filter(|it| fault.silences(it)).cloned());
        // No setting keeps the data of a wiped node.
        fits_crash(run, remedy, &fault.fault, fault.commanded, &nodes)
            && !wipe::is_requested(&fault.options)
    };
    let faults = Vec::from_iter(run.cluster.faults.iter().filter(can_lose));
    let (replicated, was_replaced) =
        (HashSet::<u64>::from_iter(replicated_losses(run)), has_failover(run));
    let mut is_shown = false;
    for write in lost_writes(run) {
        let mut later = faults.iter().filter(|it| write.invoke < it.began);
        if run.replicas.is_some() && was_replaced && !replicated.contains(&write.index) {
            // A promoted replica lacks these writes, whatever the old leader kept.
            is_shown |= !is_in_partition(run, write) && later.any(|it| hits_all_nodes(run, it));
        } else if later.next().is_some() {
            is_shown = true;
        } else if !run.durability.conflicts.contains(&write.index) {
            return None;
        }
    }
    // The increments of a counter cannot be told apart.
    let is_anonymous = run.durability.lost > 0 && run.durability.lost_writes.is_empty();
    is_shown |= is_anonymous
        && !run.is_cut()
        && faults.iter().any(|it| hits_all_nodes(run, it) || !has_failover(run));
    is_shown |= faults.iter().any(|it| leaves_leader_behind(run, it));
    is_shown.then(|| faults.iter().flat_map(|it| it.nodes.clone()).collect())
}

/// The nodes without power in a crash state that lost an unsynced write, if the entry is about such a power cut.
fn nodes_of_crash_state(run: &RunData, remedy: &Remedy) -> Option<Vec<Name>> {
    let FailedState { cut, write, failed_call, .. } =
        run.violations().find_map(|it| it.crash_state.as_deref())?;
    let is_unsynced = write.as_ref()?.unsynced.is_some() && failed_call.is_none();
    let mut nodes = run.plan.target.nodes.database_names();
    nodes.retain(|it| cut.hits(it));
    (is_unsynced && fits_crash(run, remedy, POWER_CUT.name, cut.time, &nodes)).then_some(nodes)
}

/// Whether a fault that takes down these nodes at that time can cause the entry's loss.
fn fits_crash(run: &RunData, remedy: &Remedy, fault: &str, time: Time, nodes: &[Name]) -> bool {
    let leader = run.cluster.leader_at(time).filter(|_| !is_sharded(run));
    let hits_data = match (remedy.at, leader) {
        (Some(Location::AllNodes), _) => all_nodes(run, |it| nodes.contains(it)),
        (_, Some(leader)) => nodes.contains(leader),
        // Any node may lead a shard, or stand for a store without a leader.
        (_, None) => !nodes.is_empty(),
    };
    hits_data && remedy.faults.iter().any(|it| it == fault)
}

/// Whether the crashed leader ended up different from its replicas, which have kept the writes that it lost.
pub(super) fn leaves_leader_behind(run: &RunData, fault: &FaultRecord) -> bool {
    let leader = run.cluster.leader_at(fault.commanded).filter(|it| fault.silences(it));
    let mut differences = run.replicas.iter().flat_map(|it| &it.answers.differences);
    run.replicas_differ()
        && !run.is_cut()
        && !has_failover(run)
        && differences.any(|it| Some(&it.node) == leader)
}

fn hits_all_nodes(run: &RunData, fault: &FaultRecord) -> bool {
    all_nodes(run, |node| fault.silences(node))
}

fn all_nodes(run: &RunData, is_down: impl Fn(&Name) -> bool) -> bool {
    run.plan.target.topology().database().iter().all(is_down)
}

fn is_sharded(run: &RunData) -> bool {
    run.plan.target.traits.sharded == Some(true)
}

fn has_failover(run: &RunData) -> bool {
    run.cluster.succession_of_all_shards(&run.history).changes().next().is_some()
}

fn is_in_partition(run: &RunData, write: &Operation) -> bool {
    run.cluster.partitions.iter().any(|it| (it.began..it.heal_commanded).contains(&write.invoke))
}

/// A loss that no failover explains may be a bug, which a documented behaviour must not hide.
fn has_rollback_in_partition(run: &RunData) -> bool {
    if !run.is_cut() || replicated_losses(run).next().is_some() {
        return false;
    }
    // Replicas that still differ have no final values from which a write could be missing.
    if run.has_diverged() && has_writes_without_successor(run) {
        return true;
    }
    // Logs and queues have no comparison of replicas, and each has its own leader.
    if run.replicas.is_none() && !run.durability.lost_writes.is_empty() {
        let backoff = run.plan.workload.tcp_backoff();
        let is_near = |write: &Operation, it: &Partition| {
            it.commanded <= end(write) + backoff && write.invoke < it.heal_commanded + backoff
        };
        let mut partitions = run.cluster.windows.iter().filter(|it| !it.cut.is_empty());
        return lost_writes(run).all(|write| partitions.clone().any(|it| is_near(write, it)))
            && partitions.any(|it| {
                lost_writes(run).any(|write| (it.began..it.heal_commanded).contains(&write.invoke))
            });
    }
    let has_rollback =
        run.durability.lost + run.durability.undone_removes.len() > 0 && has_failover(run);
    match run.cluster.faults.is_empty() {
        true => has_rollback || rolls_back_acknowledged_write(run),
        false => has_rollback && lost_writes(run).any(|write| is_in_partition(run, write)),
    }
}

/// Whether a leader that a fault had stopped was replaced, and its successor lacked acknowledged writes.
fn has_rollback_after_crash(run: &RunData) -> bool {
    let destroys_copies =
        |it: &FaultRecord| wipe::is_requested(&it.options) || hits_all_nodes(run, it);
    run.durability.lost > 0
        && !run.is_cut()
        && !run.cluster.faults.iter().any(destroys_copies)
        && replicated_losses(run).next().is_none()
        && rolls_back_acknowledged_write(run)
}

/// The rollback of a write that was read but never acknowledged violates linearizability, and is no loss.
fn rolls_back_acknowledged_write(run: &RunData) -> bool {
    let story = &run.diagnosis.story;
    let is_unacknowledged =
        |fact: &Fact| matches!(fact, Fact::Stale { missed, .. } if missed.outcome != Outcome::Ok);
    story.patterns.contains(&Pattern::Rollback)
        && !story.steps.iter().any(|it| is_unacknowledged(&it.event.fact))
}

fn has_stale_reads(run: &RunData, at: Option<Location>) -> bool {
    let has = |pattern| fails_on_data(run) && run.diagnosis.story.patterns.contains(&pattern);
    let at_replica = || has(Pattern::LaggingReplica) || has_only_lagging_reads(run, at);
    match at {
        Some(Location::Replica) => at_replica() || violates_only_sessions_at_replicas(run),
        Some(Location::ReplacedLeader) => has(Pattern::DeposedLeaderRead),
        _ => has(Pattern::DeposedLeaderRead) || at_replica(),
    }
}

/// Whether each violated model is a session guarantee that a lagging replica breaks, with a read at one as its proof.
fn violates_only_sessions_at_replicas(run: &RunData) -> bool {
    let guarantees = [ladder::Model::ReadYourWrites, ladder::Model::MonotonicReads];
    let is_explained = |result: &CheckResult| {
        let read = result.validity.witness().and_then(observer).filter(|it| is_read(it));
        guarantees.iter().any(|it| it.name() == result.check)
            && read.is_some_and(|it| is_at_replica(run, it))
    };
    let failures = run.violations().filter(|it| run.outcome.excuse(&it.check).is_none());
    let mut failures = failures.filter(|it| it.role().is_model()).peekable();
    let is_intact = run.durability.lost == 0 && !has_failover(run);
    is_intact && failures.peek().is_some() && failures.all(is_explained)
}

fn is_at_replica(run: &RunData, read: &Operation) -> bool {
    let mut claims = run.cluster.claims.iter().filter(|it| Some(&it.node) == read.node.as_ref());
    is_sharded(run) && !has_failover(run)
        || !claims.any(|it| it.from <= end(read) && read.invoke <= it.to)
}

/// Whether stale reads fail the run, and no lost write accounts for one, nor a leader unless `at` includes it. The
/// story's pattern needs more: reads of the same key at other nodes before and after.
fn has_only_lagging_reads(run: &RunData, at: Option<Location>) -> bool {
    if run.durability.lost > 0 {
        return false;
    }
    if !fails_on_data(run) {
        let limits = [Quantity::Stale, Quantity::StaleBy, Quantity::VersionsBehind];
        return run.violates(&limits) && !has_failover(run);
    }
    let violations = run.diagnosis.violations.iter();
    let mut stale = violations.filter(|it| it.kind == ViolationKind::StaleRead).peekable();
    stale.peek().is_some()
        && stale.all(|it| match it.proof {
            Proof::Stale { read, .. } => {
                at == Some(Location::AllNodes)
                    || is_at_replica(run, &run.answered().operations[read])
            }
            _ => false,
        })
}

/// Whether the level that the vendor promises held, and the change would make every violated one hold.
fn has_allowed_anomalies(run: &RunData, remedy: &Remedy) -> bool {
    let Some(keeps) = remedy.keeps else { return false };
    let failures = run.violations().filter(|it| run.outcome.excuse(&it.check).is_none());
    let failures = Vec::from_iter(failures.filter(|it| it.role().is_model()));
    let (violated, is_promise_kept) = match &run.isolation {
        Some(isolation) => (
            Vec::from_iter(failures.iter().filter_map(|it| Level::find(it.def.name))),
            isolation.levels.iter().any(|it| it.level == keeps && it.held == Some(true)),
        ),
        // A bank keeps its total under snapshot isolation. Its history shows no weaker level, and no
        // lost write, so a fault may be the cause instead.
        None if failures.iter().any(|it| it.def.name == BANK.name) => {
            let level = Level::SnapshotIsolation;
            (vec![level], !keeps.implies(level) && is_violated_before_faults(run))
        }
        None => return false,
    };
    let reaches = remedy.change.as_ref().and_then(|it| it.reaches);
    !violated.is_empty()
        && is_promise_kept
        && reaches.is_none_or(|reaches| violated.iter().all(|it| reaches.implies(*it)))
}

fn is_violated_before_faults(run: &RunData) -> bool {
    let first_fault = run.cluster.healthy_until();
    run.diagnosis.violations.first().is_some_and(|it| it.time < first_fault)
}

/// Whether a partition led to a failover, and the side without the new leader acknowledged writes meanwhile.
fn has_writes_without_successor(run: &RunData) -> bool {
    let succession = run.succession();
    let shows = |partition: &Partition| {
        let Some(successor) = succession.during(partition) else { return false };
        let is_isolated = |write: &Operation| {
            let side = write.node.as_ref().and_then(|node| partition.side(node));
            side.is_some_and(|it| Some(it) != partition.side(&successor.node))
                && partition.began <= write.invoke
                && write.complete < Some(partition.heal_commanded)
        };
        let mut all = run.history.operations.iter();
        all.any(|it| it.outcome == Outcome::Ok && is_write(it) && is_isolated(it))
    };
    run.cluster.partitions.iter().any(shows)
}

/// Whether a partition led to a failover, and the other side had the leader again after the heal.
fn has_returning_leader(run: &RunData) -> bool {
    let succession = run.succession();
    run.cluster.partitions.iter().any(|partition| {
        let next = succession.changes().find(|it| it.from >= partition.heal_commanded);
        let terms = succession.during(partition).zip(next);
        terms.is_some_and(|(new, next)| partition.side(&new.node) != partition.side(&next.node))
    })
}
