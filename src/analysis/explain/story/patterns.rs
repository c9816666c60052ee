//! The evidence rule of each pattern. A rule is about the story's own violation, so that an unrelated
//! event elsewhere in the run names no pattern.

use std::collections::HashMap;

use serde::Serialize;
use splitbrain_checkers::availability::Class;
use splitbrain_checkers::convergence::Agreement;
use splitbrain_checkers::history::{Function, Name, Operation, Outcome, Time, Value};

use super::Liveness;
use super::outage::hang_before_faults;
use super::record::{Record, is_at};
use super::subject::{Subject, Symptom};
use super::values::{is_disputed, is_removal, last_seen, shows};
use crate::cluster::LeaderSpan;
use crate::cluster::faults::Fault;
use crate::explain::violations::{Proof, Violation};
use crate::input::describe::{end, is_read, is_transaction, is_write};
use crate::judge::checks::{CheckResult, Role};
use crate::run_data::RunData;

/// In bytes, with its key and its framing.
const SMALLEST_WRITE: usize = 4;

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Pattern {
    SplitBrain,
    DeposedLeaderRead,
    LaggingReplica,
    Rollback,
    UnsyncedData,
    Divergence,
    NoFaultNeeded,
}

impl Pattern {
    pub fn name(self) -> &'static str {
        match self {
            Pattern::SplitBrain => "split brain",
            Pattern::DeposedLeaderRead => "deposed leader's read",
            Pattern::LaggingReplica => "lagging replica",
            Pattern::Rollback => "rollback",
            Pattern::UnsyncedData => "unsynced data",
            Pattern::Divergence => "divergence",
            Pattern::NoFaultNeeded => "no fault is needed",
        }
    }

    /// Its evidence, as the manual states it.
    pub fn rule(self) -> &'static str {
        match self {
            Pattern::SplitBrain => "Two leaders acknowledged writes at once, across a partition",
            Pattern::DeposedLeaderRead => {
                "A replaced leader served the stale read before stepping down"
            }
            Pattern::LaggingReplica => {
                "A replica returned an old value while others returned newer ones, then caught up"
            }
            Pattern::Rollback => "A replaced leader's last writes were lost",
            Pattern::UnsyncedData => "The write vanished in a power cut that discarded data",
            Pattern::Divergence => "Recovered replicas still differed at the deadline",
            Pattern::NoFaultNeeded => {
                "The check was violated before any fault, or in a run without one"
            }
        }
    }
}

/// A fault after which another node replaced the leader.
#[derive(Clone, Copy)]
pub(super) struct Failover<'r> {
    pub fault: Fault<'r>,
    pub old: &'r Name,
    pub new: &'r LeaderSpan,
}

pub(super) struct SplitBrain<'r> {
    pub failover: Failover<'r>,
    /// What the old and the new leader acknowledged while both led across the partition. Neither is empty.
    pub writes: [Vec<&'r Operation>; 2],
    /// Until when both acknowledged writes as leader, which can be after the heal.
    pub last: Time,
}

/// What the record shows of each pattern.
pub(super) struct Evidence<'r> {
    pub split_brain: Option<SplitBrain<'r>>,
    pub deposed: Option<Failover<'r>>,
    /// Whether the stale operation is an acknowledged compare-and-set, which is no read.
    is_update: bool,
    lags: bool,
    rollback: Option<Failover<'r>>,
    power_cut: Option<Fault<'r>>,
    diverges: bool,
    is_faultless: bool,
}

impl<'r> Evidence<'r> {
    pub fn of(record: &'r Record<'r>, subject: &Subject<'r>) -> Evidence<'r> {
        let failovers = failovers(record);
        let (mut deposed, mut lags, mut rollback, mut missing) = (None, false, None, None);
        match subject.symptom {
            Symptom::Stale { read, missed } => {
                let is_undone = |it: &Failover<'_>| {
                    successor_lacks(record, it, read, missed) && rolls_back(record, it, missed)
                };
                if !leader_misses_own_writes(record) {
                    rollback = failovers.iter().copied().find(is_undone);
                    deposed = failovers.iter().copied().rfind(|it| is_deposed(record, it, read));
                    // An indeterminate write may exist only at a replaced leader.
                    let is_committed = missed.outcome == Outcome::Ok || failovers.is_empty();
                    lags =
                        deposed.or(rollback).is_none() && is_committed && is_lagging(record, read);
                }
                missing = Some(missed).filter(|_| rollback.is_none());
            }
            Symptom::Lost { write } => {
                let mut losses = record.run.replicas.iter().flat_map(|it| &it.losses);
                let is_ruled_out =
                    losses.any(|it| it.write == Some(write.index) && it.was_replicated);
                let mut earlier =
                    failovers.iter().copied().filter(|it| it.fault.commanded <= subject.time);
                rollback = earlier.find(|it| !is_ruled_out && rolls_back(record, it, write));
                missing = Some(write).filter(|_| rollback.is_none());
            }
            // A queue shows a loss by a dequeue, and not by a read.
            Symptom::Contradiction { .. }
                if subject.result.is_some_and(|it| it.role() == Role::Durability) =>
            {
                let operations = subject.witness.operations.iter();
                let mut writes = operations.filter(|it| it.outcome == Outcome::Ok && is_write(it));
                missing = writes.next().filter(|_| writes.next().is_none());
            }
            _ => {}
        }
        Evidence {
            split_brain: failovers.iter().rev().find_map(|it| split_brain(record, *it, subject)),
            deposed,
            is_update: matches!(subject.symptom, Symptom::Stale { read, .. } if !is_read(read) && read.outcome == Outcome::Ok),
            lags,
            rollback,
            power_cut: missing.and_then(|write| power_cut(record, write, subject.time)),
            diverges: diverges(record, subject),
            is_faultless: record.disturbed.is_none()
                || violated_before_faults(record, &subject.finding.check).is_some()
                || record
                    .run
                    .experiments()
                    .is_some_and(|it| it.needs_no_fault(&subject.finding.check)),
        }
    }

    pub fn patterns(&self) -> Vec<Pattern> {
        let all = [
            (Pattern::SplitBrain, self.split_brain.is_some()),
            (Pattern::DeposedLeaderRead, self.deposed.is_some() && !self.is_update),
            (Pattern::LaggingReplica, self.lags),
            (Pattern::Rollback, self.rollback.is_some()),
            (Pattern::UnsyncedData, self.power_cut.is_some()),
            (Pattern::Divergence, self.diverges),
            (Pattern::NoFaultNeeded, self.is_faultless),
        ];
        all.into_iter().filter_map(|(pattern, is_shown)| is_shown.then_some(pattern)).collect()
    }

    /// Whether the stale read was served by a node that a partition had cut off from the majority and from the
    /// missed write, and no other pattern explains it better.
    pub fn is_isolated_read(&self, record: &Record<'_>, subject: &Subject<'_>) -> bool {
        let Symptom::Stale { read, missed } = subject.symptom else { return false };
        let actor = record.run.actor(read);
        let Some((server, writer)) = actor.server().zip(missed.node.as_ref()) else { return false };
        is_read(read)
            && self.patterns().iter().all(|it| *it == Pattern::LaggingReplica)
            && record.isolation(server, read).is_some_and(|it| it.separates(server, writer))
    }

    /// The failover of a split brain or a rollback.
    pub fn failover(&self) -> Option<Failover<'r>> {
        self.split_brain.as_ref().map(|it| it.failover).or(self.rollback)
    }

    /// The fault that a pattern rests on.
    pub fn fault(&self) -> Option<Fault<'r>> {
        let split_brain = self.split_brain.as_ref().map(|it| it.failover);
        split_brain.or(self.deposed).or(self.rollback).map(|it| it.fault).or(self.power_cut)
    }
}

fn failovers<'r>(record: &'r Record<'r>) -> Vec<Failover<'r>> {
    let of = |&fault: &Fault<'r>| {
        let new = record.election_after(&fault)?;
        let is_replaced = |old: &&Name| {
            **old != new.node
                && (fault.separates(old, &new.node) || fault.state(old) != Liveness::Up)
        };
        Some(Failover {
            fault,
            old: record.leaders_before(fault.commanded).into_iter().find(is_replaced)?,
            new,
        })
    };
    record.faults.iter().filter_map(of).collect()
}

/// Only a partition shows that neither leader forwarded its writes to the other.
fn split_brain<'r>(
    record: &Record<'r>,
    failover: Failover<'r>,
    subject: &Subject<'_>,
) -> Option<SplitBrain<'r>> {
    let Failover { fault, old, new } = failover;
    let claim =
        record.claimants.claims.iter().rfind(|it| it.node == *old && it.from <= new.from)?;
    let both_led = claim.to.min(new.to);
    let is_involved = match subject.symptom {
        Symptom::Failure => false,
        _ => subject.trail.sources.iter().any(|it| (fault.commanded..=both_led).contains(&end(it))),
    };
    if !is_involved || !fault.separates(old, &new.node) {
        return None;
    }
    let from = new.from.max(fault.began);
    let during =
        record.successes().filter(|it| from <= it.invoke && end(it) <= both_led && is_write(it));
    let is_placed =
        |it: &Operation| record.run.confines_clients() || record.run.actor(it).server().is_some();
    let during = during.filter(|it| is_placed(it));
    let mut writes =
        [old, &new.node].map(|node| Vec::from_iter(during.clone().filter(|it| is_at(it, node))));
    let last = writes.iter().filter_map(|it| it.iter().map(|it| end(it)).max()).min()?;
    for side in &mut writes {
        side.retain(|it| end(it) <= fault.ended);
    }
    writes.iter().all(|it| !it.is_empty()).then_some(SplitBrain { failover, writes, last })
}

/// Each stale read with the write that it missed.
fn stale_reads<'r>(record: &Record<'r>) -> impl Iterator<Item = (&'r Operation, &'r Operation)> {
    let all = &record.run.answered().operations;
    record.run.diagnosis.violations.iter().filter_map(move |it| match it.proof {
        Proof::Stale { read, missed, .. } => Some((&all[read], &all[missed])),
        _ => None,
    })
}

/// If a healthy leader does, reads are stale for a reason other than replication, such as a cache.
fn leader_misses_own_writes(record: &Record<'_>) -> bool {
    let healthy_until = record.disturbed.unwrap_or(Time::MAX);
    stale_reads(record).any(|(read, missed)| {
        let served = |it: &LeaderSpan| {
            is_at(read, &it.node) && it.from <= missed.invoke && end(read) <= it.to
        };
        end(read) < healthy_until
            && (&missed.node, missed.outcome) == (&read.node, Outcome::Ok)
            && record.claimants.claims.iter().any(served)
    })
}

fn is_deposed(
    record: &Record<'_>,
    &Failover { fault, old, new }: &Failover<'_>,
    read: &Operation,
) -> bool {
    // Where only the cluster is asked, nothing shows that the node outlasted the fault as a leader.
    let still_leads = match read.invoke <= fault.ended {
        true => !record.claimants.denies_leading(old, read.invoke),
        false => record.leaders(read.invoke).contains(&old),
    };
    let latest = record.claimants.elections.iter().rfind(|it| it.from <= end(read));
    is_at(read, old) && latest == Some(new) && still_leads && fault.state(old) != Liveness::Down
}

/// Newer values elsewhere both before and after a stale read show two copies. One copy that applies a
/// write late or twice has them on one side only.
fn is_lagging(record: &Record<'_>, read: &Operation) -> bool {
    if record.leaders(read.invoke).into_iter().any(|it| is_at(read, it)) {
        return false;
    }
    let on_key = record.run.answered().operations.iter().filter(|it| it.key == read.key);
    let writers: HashMap<&Value, &Operation> =
        on_key.filter_map(|it| Some((it.written()?, it))).collect();
    let old = writers.get(&read.output).map(|it| end(it));
    let newer = |it: &&Operation| writers.get(&it.output).filter(|write| Some(write.invoke) > old);
    let reads = record.reads_like(read).into_iter().filter(|it| newer(it).is_some());
    let (own, others): (Vec<_>, Vec<_>) = reads.partition(|it| it.node == read.node);
    let is_surrounded = |stale: &Operation| {
        let was_written = |it: &&Operation| newer(it).is_some_and(|it| end(it) < stale.invoke);
        others.iter().any(|it| end(it) < stale.invoke)
            && others.iter().any(|it| end(stale) < it.invoke && was_written(it))
    };
    let is_alike =
        |it: &Operation| (&it.node, &it.key, &it.output) == (&read.node, &read.key, &read.output);
    // The sides of a permanent split return newer values too, but each only its own.
    let was_ahead =
        |node: &Option<Name>| others.iter().any(|it| it.node == *node && end(it) < read.invoke);
    let has_caught_up = own
        .iter()
        .any(|own| others.iter().any(|it| it.output == own.output && was_ahead(&it.node)));
    has_caught_up
        && own.iter().all(|it| read.invoke < end(it))
        && stale_reads(record).any(|(it, _)| is_alike(it) && is_surrounded(it))
}

/// Whether the new leader found what the stale operation did, and never a value since the missed write.
fn successor_lacks(
    record: &Record<'_>,
    &Failover { fault, new, .. }: &Failover<'_>,
    stale: &Operation,
    missed: &Operation,
) -> bool {
    let is_its = |it: &Operation| is_at(it, &new.node) && new.from <= it.invoke;
    let mut reads = record.reads_like(stale);
    reads.retain(|it| is_its(it));
    // Until it has acknowledged a write, it may still be applying those of its predecessor.
    let caught_up = record.successes().find(|it| is_its(it) && is_write(it)).map_or(Time::MAX, end);
    let since = |it: &&Operation| {
        it.key == missed.key && is_write(it) && (missed.invoke..fault.began).contains(&it.invoke)
    };
    // Only a leader can acknowledge a compare-and-set.
    let was_its = !is_read(stale)
        || reads.iter().any(|it| caught_up < it.invoke && it.output == stale.output);
    new.from <= end(stale)
        && was_its
        && !record.successes().filter(since).any(|it| reads.iter().any(|read| shows(read, it)))
}

fn rolls_back(
    record: &Record<'_>,
    &Failover { fault, old, new }: &Failover<'_>,
    write: &Operation,
) -> bool {
    let Some(node) = &write.node else { return false };
    let is_olds = record.leaders(write.invoke).contains(&old)
        && (write.invoke < fault.began || node == old)
        || fault.is_active(write.invoke)
            && fault.separates(node, &new.node)
            && !fault.separates(node, old);
    // A successor that had the write, or that crashed since, may have lost it by itself.
    let stops_new = |it: &Fault<'_>| {
        it.state(&new.node) == Liveness::Down && (write.invoke..new.from).contains(&it.began)
    };
    let reads = record.reads_like(write);
    let new_had_it =
        || reads.iter().any(|it| is_at(it, &new.node) && new.from <= it.invoke && shows(it, write));
    let latest =
        record.claimants.elections.iter().rfind(|it| it.from <= write.invoke.max(new.from));
    is_olds
        && latest == Some(new)
        && !record.faults.iter().any(stops_new)
        && !new_had_it()
        && !later_write_survived(record, write, fault.commanded)
}

/// Whether a write between this one and `time` is in the last read of its key after `time`. A rollback
/// discards a whole suffix of the log.
fn later_write_survived(record: &Record<'_>, write: &Operation, time: Time) -> bool {
    let reads = record.successes().filter(|it| is_read(it) && time < it.invoke);
    let last: HashMap<_, _> = reads.map(|it| (&it.key, it)).collect();
    let mut later =
        record.successes().filter(|it| end(write) < it.invoke && end(it) < time && is_write(it));
    later.any(|it| !is_removal(it) && last.get(&it.key).is_some_and(|read| shows(read, it)))
}

/// The first outage after the write was last seen, if it discarded data on the node that had the write.
fn power_cut<'r>(record: &Record<'r>, write: &Operation, missed: Time) -> Option<Fault<'r>> {
    let seen = last_seen(record, write);
    let fault = *record.faults.iter().find(|it| it.is_outage() && it.overlaps(seen, missed))?;
    let holder = record.leaders(write.invoke).pop().or(write.node.as_ref())?;
    let was_missing = stale_reads(record).any(|(read, it)| {
        it.index == write.index && is_at(read, holder) && end(read) < fault.commanded
    });
    let has_discarded =
        fault.record()?.discarded_data_of(holder) && too_few_discarded_bytes(record.run).is_none();
    (seen < fault.began && !was_missing && has_discarded).then_some(fault)
}

/// The bytes that the power cuts discarded, if those cannot hold all lost writes.
pub(crate) fn too_few_discarded_bytes(run: &RunData) -> Option<u64> {
    let size = run.plan.workload.data.value_size.unwrap_or(SMALLEST_WRITE);
    let discarded: Option<u64> =
        run.cluster.faults.iter().map(|it| it.most_discarded_bytes()).sum();
    discarded.filter(|bytes| *bytes < (run.durability.lost * size) as u64)
}

/// Beside another violation, a divergence counts if it is on the key of a stale read, or if the nodes' last
/// reads dispute a write of the story or its invented value.
fn diverges(record: &Record<'_>, subject: &Subject<'_>) -> bool {
    let last_reads = |like: &Operation| {
        let reads = record.reads_like(like).into_iter();
        let last: HashMap<_, _> = reads.map(|it| (&it.node, it)).collect();
        Vec::from_iter(last.into_values())
    };
    record.run.has_diverged()
        && match subject.symptom {
            Symptom::Diverged => true,
            Symptom::Failure => false,
            Symptom::Stale { read, .. } if has_different_replicas(record, read) => true,
            Symptom::Contradiction { last }
                if subject.result.is_some_and(CheckResult::shows_invention) =>
            {
                let (reads, agrees) =
                    (last_reads(last), |it: &&Operation| it.output == last.output);
                reads.iter().any(agrees) && !reads.iter().all(agrees)
            }
            _ => subject
                .trail
                .sources
                .iter()
                .any(|it| is_write(it) && is_disputed(it, &last_reads(it))),
        }
}

/// Whether the final reads of its key differ.
fn has_different_replicas(record: &Record<'_>, operation: &Operation) -> bool {
    match record.run.convergence.as_ref().map(|it| &it.agreement) {
        Some(Agreement::Refuted { keys }) => operation.key.iter().any(|key| keys.contains(key)),
        _ => false,
    }
}

/// The time of the check's first violation, if no fault preceded it.
pub(super) fn violated_before_faults(record: &Record<'_>, name: &str) -> Option<Time> {
    let result = record.run.result_named(name);
    if let Some(last) = result.and_then(|it| hang_before_faults(record, it)) {
        return last.complete;
    }
    let role = result.map(|it| it.role());
    let proves = |violation: &&Violation| match &violation.proof {
        Proof::Stale { .. } => role == Some(Role::LINEARIZABILITY),
        Proof::Witness { check, last, .. } => {
            check == name && observes(&record.run.answered().operations[*last])
        }
        Proof::Process { check } => check == name,
        // Its time is that of the acknowledgement, not of the loss.
        Proof::Lost { .. } => false,
    };
    let first = record.run.diagnosis.violations.iter().find(proves)?;
    Some(first.time).filter(|time| record.disturbed.is_none_or(|it| *time <= it))
}

/// Whether its own result can be wrong. A counterexample that ends in any other update is about what
/// became of that update later.
fn observes(operation: &Operation) -> bool {
    Class::of(&operation.f) != Some(Class::Write)
        || operation.f == Function::Cas
        || is_transaction(operation)
        || matches!(
            operation.f.as_str(),
            "acquire" | "release" | "claim" | "take" | "dequeue" | "generate"
        )
}
