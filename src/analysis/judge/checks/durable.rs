//! The check `durable` and the metric `lost`: acknowledged writes that the final reads do not find.
//!
//! Registers and sets take their losses from [`replicas::compare`], so both checks report the same number.
//! The other types take them from their [`audit`]. An undone remove from a set violates `durable` too, but `lost` does
//! not count it, because a store that merges siblings keeps every add at that price.
//!
//! Finding no loss is not enough to pass: the final reads must be complete, and the faults must have found
//! [write-once keys](splitbrain_workload::write_once) to lose. [`stored`] judges older runs, which have none.

pub(crate) mod stored;
#[cfg(test)]
mod tests;

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use splitbrain_checkers::availability::Class;
use splitbrain_checkers::convergence::{self, Agreement, Convergence, KeyStatus};
use splitbrain_checkers::finding::{Finding, Validity, Witness};
use splitbrain_checkers::history::{Function, History, Name, Operation, Outcome, Time};
use splitbrain_checkers::partition::Partition;
use splitbrain_faults::FaultRecord;
use splitbrain_spec::{Check, PhaseSpec, RunSpec};
use splitbrain_support::text;
use splitbrain_workload::audit::{self, Audit, Trail};
use splitbrain_workload::final_reads::{Expected, Patience, settle_start};
use splitbrain_workload::is_read_only_transaction;

use super::convergent::{lost_updates, reappeared, undone_removes};
use super::{CheckDef, CheckResult, Context, Evidence, Label, Listing, Rank, Role};
use crate::measure::replicas;
use crate::unknown::{Cause, Doubt};

pub(crate) static DURABLE: CheckDef = CheckDef {
    name: "durable",
    role: Role::Durability,
    evidence: Evidence::ALL,
    request: Some(Check::Durable),
    listing: Listing::IfChecked,
    label: Label::Negated,
    rank: |_, plan| match plan.workload.data_type.properties().infers_loss {
        true => Rank::InferredLoss,
        false => Rank::DataLoss,
    },
    run: |_, context| {
        let replicas = context.replicas.as_ref().map(|(replicas, finding)| (replicas, finding));
        Some(durable(&Run::of(context), context.durability().clone(), replicas))
    },
};

/// The parts of a recorded run that durability depends on.
pub struct Run<'r> {
    pub plan: &'r RunSpec,
    pub history: &'r History,
    /// The fault windows, including those of partitions.
    pub windows: &'r [Partition],
    pub faults: &'r [FaultRecord],
    /// False if the run ended early, so that final reads may not have been retried.
    pub is_complete: bool,
}

impl Context<'_> {
    /// The lost writes, counted once for the checks, the limits and the reports.
    pub(crate) fn durability(&self) -> &Durability {
        let replicas = self.replicas.as_ref().map(|(replicas, _)| replicas);
        self.durability.get_or_init(|| assess(&Run::of(self), replicas))
    }
}

impl<'r> Run<'r> {
    fn of(context: &'r Context<'_>) -> Run<'r> {
        Run {
            plan: &context.recorded.plan,
            history: context.history(),
            windows: &context.cluster.windows,
            faults: &context.recorded.faults,
            is_complete: context.gaps.incomplete.is_none() || context.gaps.is_settled,
        }
    }
}

/// How many acknowledged writes were lost.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Durability {
    pub acknowledged: usize,
    pub lost: usize,
    /// The indices of the lost writes that can be identified.
    pub lost_writes: Vec<u64>,
    /// The indices of the acknowledged removes from a set that were undone. They are not among `lost`.
    pub undone_removes: Vec<u64>,
    /// Of `lost_writes`, those that lost to another write of their register.
    pub conflicts: BTreeSet<u64>,
    /// Why more may be lost than was counted.
    pub open: Option<Doubt>,
    /// Keys with lost writes, worst first, and the counterexample of the first. Not filled in for
    /// registers and sets.
    keys: Vec<Name>,
    counterexample: Option<Witness>,
}

impl Durability {
    /// Whether writes were lost, and each of them to another write.
    pub fn has_only_conflicts(&self) -> bool {
        !self.conflicts.is_empty() && self.lost_writes.iter().all(|it| self.conflicts.contains(it))
    }

    /// Appends the undone removes to the words for the lost writes. `None` if there is neither.
    fn with_undone_removes(&self, lost: Option<String>) -> Option<String> {
        let removes = self.undone_removes.len();
        let parts = lost.into_iter().chain((removes > 0).then(|| reappeared(removes)));
        parts.reduce(|all, part| format!("{all}, {part}"))
    }
}

/// Counts the lost writes. `replicas` is the result of [`replicas::compare`], if a check has computed it.
pub fn assess(run: &Run<'_>, replicas: Option<&Convergence>) -> Durability {
    let own = replicas.is_none().then(|| replicas::compare(run.plan, run.history)).flatten();
    let replicas = replicas.or(own.as_ref().map(|(replicas, _)| replicas));
    let data_type = run.plan.workload.data_type;
    let trails = audit::trails(data_type, run.history);
    let mut audits: Vec<(&Name, Audit)> = trails
        .iter()
        .filter_map(|trail| Some((&trail.key, audit::audit(data_type, trail)?)))
        .collect();
    // The replicas of a diverged counter may have all updates between them.
    let counters = replicas.filter(|_| data_type.copies == Some(convergence::DataType::Counter));
    let diverged: BTreeSet<&Name> =
        counters.into_iter().flat_map(replicas::diverged_keys).map(|it| &it.key).collect();
    audits.retain(|(key, _)| !diverged.contains(key));
    audits.sort_by_key(|(_, audit)| Reverse(audit.lost));
    // Before the deadline, a final read that misses data may only have met a lagging replica.
    let lossy = || audits.iter().filter(|(_, audit)| run.is_complete && audit.lost > 0);
    let mut found = match replicas {
        Some(replicas) if data_type.copies != Some(convergence::DataType::Counter) => Durability {
            acknowledged: replicas.acknowledged,
            lost: lost_updates(run.plan, replicas).count(),
            lost_writes: lost_updates(run.plan, replicas).map(|(_, write)| write).collect(),
            undone_removes: undone_removes(run.plan, replicas).map(|(_, it)| it).collect(),
            ..Durability::default()
        },
        _ => Durability {
            acknowledged: audits.iter().map(|(_, audit)| audit.acknowledged).sum(),
            lost: lossy().map(|(_, audit)| audit.lost).sum(),
            lost_writes: lossy().flat_map(|(_, audit)| &audit.lost_writes).copied().collect(),
            keys: lossy().map(|(key, _)| (*key).clone()).collect(),
            counterexample: lossy().next().and_then(|(_, audit)| audit.counterexample.clone()),
            ..Durability::default()
        },
    };
    found.conflicts = audit::registers::conflicts(data_type, run.history, &found.lost_writes);
    let tracks_loss = run.plan.decisions.tracks_loss;
    let unread = match replicas {
        _ if contested(run, diverged.iter().copied()) > 0 => {
            Some(Cause::Anomaly.doubt("the replicas of a counter differ"))
        }
        Some(replicas) if tracks_loss => {
            disagreement(run, replicas).or_else(|| unread_replicas(run, replicas))
        }
        Some(replicas) => unsettled(replicas),
        None => unread(&audits),
    };
    if tracks_loss && replicas.is_some() {
        // The comparison counts only the keys that every replica returned.
        let all = trails.iter().flat_map(writes);
        found.acknowledged = all.filter(|it| it.outcome == Outcome::Ok).count();
    }
    found.open = unread
        .or_else(|| {
            (found.acknowledged == 0)
                .then(|| Cause::FailingRequests.doubt("no write was acknowledged"))
        })
        .or_else(|| missing_baseline(run, &trails))
        .or_else(|| (!tracks_loss).then(|| stored::hidden_loss(run, &trails)).flatten());
    found
}

/// The finding `durable`. `replicas` is the result of [`replicas::compare`].
fn durable(
    run: &Run<'_>,
    mut found: Durability,
    replicas: Option<(&Convergence, &Finding)>,
) -> CheckResult {
    if let Some((replicas, convergent)) = replicas {
        let discarded = lost_updates(run.plan, replicas).chain(undone_removes(run.plan, replicas));
        let lossy: BTreeSet<&Name> = discarded.map(|(key, _)| key).collect();
        if !lossy.is_empty() {
            // `convergent` shows a loss before any other violation.
            found.counterexample = convergent.validity.witness().cloned();
            let has_lost = |key: &&Name| lossy.contains(key);
            found.keys = convergent.keys.iter().filter(has_lost).cloned().collect();
        }
        if !run.plan.decisions.tracks_loss {
            found.open = disagreement(run, replicas).or(found.open);
        }
    }
    let writes = text::count(found.acknowledged, "write", "writes");
    let mut lost =
        (found.lost > 0).then(|| loss_in_words(run.plan, found.lost, found.acknowledged));
    if let Some(lost) = lost.as_mut().filter(|_| run.plan.workload.allows_conflicts()) {
        let conflicts = text::thousands(found.conflicts.len() as u64);
        match found.has_only_conflicts() {
            true => *lost += ", each to another write",
            false if found.conflicts.is_empty() => {}
            false => *lost += &format!(", only {conflicts} to another write"),
        }
    }
    let discarded = found.with_undone_removes(lost).unwrap_or_default();
    let (cause, open) = found.open.map(|it| (it.cause, it.message)).unzip();
    let (validity, summary) = match (found.counterexample, open) {
        (Some(witness), _) => (Validity::Invalid { witness: Box::new(witness) }, discarded),
        (None, Some(reason)) => (Validity::Unknown { reason: reason.clone() }, reason),
        (None, None) => (Validity::Valid, format!("no loss in the final reads after {writes}")),
    };
    let finding = Finding {
        check: DURABLE.name.into(),
        validity,
        summary,
        operations: run.history.operations.len(),
        violations: found.lost + found.undone_removes.len(),
        keys: found.keys,
    };
    CheckResult { lost_writes: found.lost, cause, ..CheckResult::new(&DURABLE, finding) }
}

/// `at least `, if later operations can hide further losses.
pub fn at_least(plan: &RunSpec) -> &'static str {
    if plan.workload.data_type.can_hide_loss() { "at least " } else { "" }
}

/// `at least 75 of 3,108 writes lost`.
pub(super) fn loss_in_words(plan: &RunSpec, lost: usize, acknowledged: usize) -> String {
    let writes = text::count(acknowledged, "write", "writes");
    format!("{}{} of {writes} lost", at_least(plan), text::thousands(lost as u64))
}

fn unsettled(replicas: &Convergence) -> Option<Doubt> {
    let doubt = |reason: &String| Some(replicas::why_undecided(replicas).doubt(reason));
    if let Agreement::Unknown { reason } = &replicas.agreement {
        return doubt(reason);
    }
    replicas.keys.iter().find_map(|key| match &key.status {
        KeyStatus::Unsettled { reason } => doubt(reason),
        KeyStatus::Agreed | KeyStatus::Disagrees { .. } => None,
    })
}

fn unread(audits: &[(&Name, Audit)]) -> Option<Doubt> {
    let unread = audits.iter().filter(|(_, audit)| audit.acknowledged > 0 && !audit.is_complete);
    let keys = Some(unread.count()).filter(|keys| *keys > 0)?;
    let keys = text::count(keys, "key", "keys");
    Some(
        Cause::ShortSettle
            .doubt(format!("the final reads of {keys} did not complete within `settle`")),
    )
}

/// A write that only some nodes have is neither lost nor safe: a repair may discard it.
fn disagreement(run: &Run<'_>, replicas: &Convergence) -> Option<Doubt> {
    let Agreement::Refuted { keys } = &replicas.agreement else { return None };
    let keys = Some(contested(run, keys.iter())).filter(|keys| *keys > 0)?;
    let keys = text::count(keys, "key", "keys");
    Some(Cause::Anomaly.doubt(format!("the nodes disagree on the final value of {keys}")))
}

/// Replicas that cannot be compared leave a loss open, unless a node that responded has all writes of the key.
fn unread_replicas(run: &Run<'_>, replicas: &Convergence) -> Option<Doubt> {
    let (doubt, reads) = (unsettled(replicas)?, FinalReads::of(run));
    let mut open =
        replicas.keys.iter().filter(|it| matches!(it.status, KeyStatus::Unsettled { .. }));
    let are_kept = open.all(|it| reads.results(&it.key).any(|(_, is_complete)| is_complete));
    (replicas.keys.is_empty() || !are_kept).then_some(doubt)
}

/// Of these keys on which the replicas differ, how many lack a write for some client. A quorum store serves every
/// write although its replicas differ.
fn contested<'k>(run: &Run<'_>, keys: impl ExactSizeIterator<Item = &'k Name>) -> usize {
    if keys.len() == 0 || !run.plan.decisions.tracks_loss {
        return keys.len();
    }
    let reads = FinalReads::of(run);
    let is_served = |key: &Name| {
        let mut of_clients = reads.results(key).filter(|(f, _)| **f == Function::Read).peekable();
        of_clients.peek().is_some() && of_clients.all(|(_, is_complete)| is_complete)
    };
    keys.filter(|key| !is_served(key)).count()
}

/// By key: the last successful final read of each kind at each node.
struct FinalReads<'h> {
    latest: BTreeMap<&'h Name, Vec<&'h Operation>>,
    expected: Expected,
}

impl<'h> FinalReads<'h> {
    fn of(run: &Run<'h>) -> FinalReads<'h> {
        let settle = settle_start(run.history);
        let mut latest: BTreeMap<&Name, Vec<&Operation>> = BTreeMap::new();
        for read in run.history.operations.iter().filter(|it| it.invoke >= settle) {
            if let (Some(key), Outcome::Ok) = (&read.key, read.outcome) {
                let reads = latest.entry(key).or_default();
                reads.retain(|it| (&it.node, &it.f) != (&read.node, &read.f));
                reads.push(read);
            }
        }
        let data_type = run.plan.workload.data_type;
        FinalReads {
            latest,
            expected: Expected::of(data_type, run.history.clone(), Patience::AllWrites),
        }
    }

    /// The kind of each read of the key, and whether it reflects all acknowledged writes.
    fn results<'s>(&'s self, key: &'s Name) -> impl Iterator<Item = (&'s Function, bool)> {
        let reads = self.latest.get(key).into_iter().flatten();
        reads.map(move |read| (&read.f, self.expected.is_met(key, &read.output)))
    }
}

/// The writes of a key that may have taken effect.
fn writes<'t>(trail: &'t Trail<'_>) -> impl Iterator<Item = &'t Operation> {
    let all = trail.workload.iter().copied().filter(|it| it.outcome != Outcome::Fail);
    all.filter(|it| it.class() == Some(Class::Write) && !is_read_only_transaction(&it.f, &it.input))
}

/// The faults must find data to lose, and the first that does must also find a write whose loss nothing can hide.
/// That write then covers every later fault. A schedule that begins with a fault is about an empty cluster.
fn missing_baseline(run: &Run<'_>, trails: &[Trail<'_>]) -> Option<Doubt> {
    let first_write = |is_counted: &dyn Fn(&Trail<'_>) -> bool| {
        let all = trails.iter().filter(|it| is_counted(it)).flat_map(writes);
        all.filter(|it| it.outcome == Outcome::Ok).filter_map(|it| it.complete).min()
    };
    let is_written_once = |trail: &Trail<'_>| {
        let mut all = writes(trail);
        all.next().is_some_and(|it| !it.is_delete() && it.f.as_str() != "dequeue")
            && all.next().is_none()
    };
    let has_keys = run.plan.decisions.tracks_loss && run.plan.write_once_share().is_some();
    let any = first_write(&|_| true).unwrap_or(Time::MAX);
    let visible = if has_keys { first_write(&is_written_once).unwrap_or(Time::MAX) } else { any };
    let mut ends = Vec::from_iter(run.windows.iter().map(|it| (it.heal_commanded, &*it.name)));
    ends.extend(run.faults.iter().map(|it| (it.heal_commanded, &*it.name)));
    ends.sort_unstable();
    let (missing, name) = match ends.iter().find(|(end, _)| any < *end) {
        Some((end, _)) if visible < *end => return None,
        Some((_, name)) => ("no write-once key", name),
        None => ("no write", &ends.last()?.1),
    };
    let starts_empty = run.plan.decisions.tracks_loss
        && run.plan.workload.phases.first().is_some_and(PhaseSpec::is_fault);
    let message = format!("{missing} was acknowledged before the end of `{name}`");
    (!starts_empty).then(|| Cause::ShortBaseline.doubt(message))
}
