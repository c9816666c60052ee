//! Three questions about the replicas: do they agree, on values that were written, and was an acknowledged
//! write discarded? `eventual` asks the first two, `durable` the third, and `convergent` all.
//!
//! In a sharded store, agreement is unknown if one key is on n1 and n2 and another only on n1, because n2
//! may have lost the second.

mod conflicts;
mod coverage;
mod divergence;
mod earlier_heals;
mod loss_example;
mod losses;
mod polls;
mod read_repair;
#[cfg(test)]
mod tests;
mod timing;
mod unreplicated;

use std::borrow::Cow;
use std::collections::{BTreeSet, HashSet};
use std::time::Duration;

pub use conflicts::Conflicts;
pub(crate) use conflicts::written;
pub(crate) use divergence::members;
pub use divergence::{Difference, keys as diverged_keys};
pub use losses::Loss;
pub use polls::Polls;
use serde::{Deserialize, Serialize};
use splitbrain_checkers::availability::Class;
use splitbrain_checkers::convergence::{self, Agreement, Breach, Convergence, KeyStatus};
use splitbrain_checkers::finding::{Finding, Validity, Witness};
use splitbrain_checkers::history::{Function, History, Name, Outcome, Time, Value};
use splitbrain_checkers::partition::Partition;
use splitbrain_checkers::response::LEADER_ONLY;
use splitbrain_faults::FaultRecord;
use splitbrain_spec::{Check, RunSpec, hunt};
use splitbrain_store::exits::Exits;
use splitbrain_support::text;
use splitbrain_workload::final_reads::{READ_REPAIR_MARK, settle_start};
pub use timing::Heal;
pub(crate) use unreplicated::is_spread;

use crate::cluster::leaders::LeaderSpan;
use crate::unknown;

/// The faults and the leaders of a run.
#[derive(Default)]
pub struct Timeline<'r> {
    pub windows: &'r [Partition],
    pub faults: &'r [FaultRecord],
    pub leaders: Vec<LeaderSpan>,
}

impl Timeline<'_> {
    /// When the first fault of one of these kinds began.
    fn first_of(&self, kinds: &[String]) -> Option<Time> {
        let partitions = self.windows.iter().filter(|it| !it.cut.is_empty());
        let partitions = partitions.map(|it| ("partition", it.commanded));
        let starts = self.faults.iter().map(|it| (&*it.fault, it.commanded)).chain(partitions);
        starts.filter(|(kind, _)| kinds.iter().any(|it| it == kind)).map(|(_, time)| time).min()
    }
}

/// `replicas` in `summary.json`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Answers {
    /// False if only the clients' reads at each node were compared, or only the leader was read.
    pub inspected: bool,
    /// Whether the followers refused reads, as they had before any fault.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub leader_only: bool,
    /// `None` if it is undecided.
    pub agree: Option<bool>,
    /// Final values that no client wrote.
    pub invented: usize,
    /// Acknowledged writes that the final values do not reflect. A lower bound.
    pub discarded: usize,
    /// The nodes that differ at the deadline, the worst first.
    pub differences: Vec<Difference>,
    /// The fault window, from 1, after which they differed, if the final reads do not show it or are excused.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub diverged_after: Option<usize>,
    /// The fault windows after which agreement was not judged, because the next one began too soon.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unjudged: Vec<usize>,
    pub heals: Vec<Heal>,
    /// How many keys the times of `heals` were measured on, unless on all.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sampled_keys: Option<usize>,
    pub conflicts: Vec<Conflicts>,
    /// Keys on which the replicas agreed only after they were read.
    pub repaired_by_reads: usize,
}

/// The comparison of the replicas in one run.
#[derive(Debug, Clone, PartialEq)]
pub struct Replicas {
    pub answers: Answers,
    pub eventual: Finding,
    /// The counterexample of an invented value.
    pub invention: Option<Witness>,
    /// A fault whose divergence later writes may have hidden.
    pub blind_spot: Option<String>,
    /// Why no run like this one could decide agreement, if none could.
    pub undecidable: Option<&'static str>,
    /// Whether they diverged before the first of the faults that `diverges` lists.
    pub precedes_excuse: bool,
    pub losses: Vec<Loss>,
}

/// Checks the final reads, for the types that have replica reads.
pub fn compare(plan: &RunSpec, history: &History) -> Option<(Convergence, Finding)> {
    let limit = hunt::comparison_limit(plan).map(|limit| left_at_settle(limit, history));
    let limit = limit.or_else(|| plan.settle_limit());
    let data_type = plan.workload.data_type;
    let settings = convergence::Settings { limit, data: data_type.copies?, ..Default::default() };
    let check = |history: &History, nodes: &[Name]| checker(plan)(history, nodes, &settings);
    let polled = with_final_polls(history);
    let (mut finals, mut finding) = check(&polled, &plan.target.nodes.replicas());
    let is_single_copy = plan.target.has_shards_without_replicas();
    if plan.decisions.tracks_loss || is_single_copy {
        unreplicated::check_alone(&polled, (&mut finals, &mut finding), is_single_copy, check);
    }
    // The checker would complain about the writes after the last heal.
    if settle_start(history) == Time::MAX {
        let reason = String::from("the final reads are missing");
        finals.agreement = Agreement::Unknown { reason: reason.clone() };
        finding.validity = Validity::Unknown { reason: reason.clone() };
        finding.summary = reason;
    }
    Some((finals, finding))
}

/// Why the final reads leave agreement undecided, if they do.
pub fn why_undecided(finals: &Convergence) -> unknown::Cause {
    let open =
        || finals.keys.iter().filter(|key| matches!(key.status, KeyStatus::Unsettled { .. }));
    let mut last_reads = open().flat_map(|key| &key.cells).map(|cell| cell.last.as_ref());
    match finals.agreement {
        Agreement::Agreed { .. } => unknown::Cause::HiddenDivergence,
        _ if last_reads.any(|it| it.is_none_or(|it| it.failed_after > 0)) => {
            unknown::Cause::FailedFinalReads
        }
        _ if open().any(|key| key.cells.len() < 2) => unknown::Cause::NoReplicas,
        _ => unknown::Cause::ShortSettle,
    }
}

type Checker = fn(&History, &[Name], &convergence::Settings) -> (Convergence, Finding);

fn checker(plan: &RunSpec) -> Checker {
    match plan.workload.data_type.features().is_ordered {
        true => convergence::check_sequences,
        false => convergence::check,
    }
}

/// Leaves out the replica reads that the checker would mistake for final ones.
fn with_final_polls(history: &History) -> Cow<'_, History> {
    let finals = settle_start(history)..read_repair_start(history);
    let mut history = Cow::Borrowed(history);
    if finals.start == Time::MAX || finals.end < Time::MAX {
        history
            .to_mut()
            .operations
            .retain(|it| it.f != Function::ReplicaRead || finals.contains(&it.invoke));
    }
    history
}

fn read_repair_start(history: &History) -> Time {
    let mark = history.nemesis.iter().rfind(|event| event.f.as_str() == READ_REPAIR_MARK);
    mark.map_or(Time::MAX, |event| event.time)
}

/// A hunt's run pauses its clients and compares the replicas before the `settle` phase begins. The time
/// since the last write and the last heal counts towards the limit.
fn left_at_settle(limit: Duration, history: &History) -> Duration {
    let settle = settle_start(history);
    let writes = history.operations.iter().filter(|it| Class::of(&it.f) == Some(Class::Write));
    let heals = history.nemesis.iter().filter(|it| ["heal", "healed"].contains(&it.f.as_str()));
    let ends = writes.map(|it| it.complete.unwrap_or(settle)).chain(heals.map(|it| it.time));
    limit.saturating_sub(settle.since(ends.max().unwrap_or(settle)))
}

impl Replicas {
    /// The last argument is the result of [`compare`], which gets the measured time to agreement.
    pub fn of(
        plan: &RunSpec,
        history: &History,
        timeline: &Timeline<'_>,
        exits: &Exits,
        (finals, convergent): &mut (Convergence, Finding),
    ) -> Replicas {
        let (data_type, windows) = (plan.workload.data_type, timeline.windows);
        let polls = Polls::of(data_type, history);
        let settle = settle_start(history);
        let final_reads = history.operations.iter().filter(|it| it.invoke >= settle);
        let mut errors = final_reads.filter_map(|it| it.error.as_deref());
        let leader_only = errors.any(|error| error.starts_with(LEADER_ONLY));
        let heals = match leader_only {
            true => Vec::new(),
            false => timing::heals(&polls, history, windows, finals),
        };
        let (impossible, invention) = invented(plan, history, finals);
        let invented = finals.phantoms.len() + impossible.len();
        let mut losses = losses::of(plan, &polls, finals);
        losses.retain(|loss| !impossible.contains(&loss.key));
        let are_compared = plan.target.nodes.replicas().len() > 1
            && !leader_only
            && !plan.target.has_shards_without_replicas();
        let replicated = if are_compared { windows } else { &[] };
        let coverage = coverage::of(&polls, replicated, data_type.properties().overwrites);
        let earlier = earlier_heals::judge(plan, history, &polls, replicated, finals);
        let precedes_excuse =
            (earlier.diverged.as_ref().zip(timeline.first_of(plan.diverging_faults())))
                .is_some_and(|((number, _), first)| windows[*number].commanded <= first);
        let is_shown = precedes_excuse || divergence::keys(finals).next().is_none();
        let (diverged_after, repaired) = earlier.diverged.filter(|_| is_shown).unzip();
        let at_deadline = repaired.as_ref().unwrap_or(finals);
        let diverged: Vec<Name> = divergence::keys(at_deadline).map(|it| it.key.clone()).collect();
        let differences = divergence::by_node(at_deadline, data_type);
        let witness =
            invention.clone().or_else(|| divergence::witness(&polls, at_deadline, &differences));
        let watched = timing::watched(history, Time(0)..Time::MAX).len();
        let answers = Answers {
            leader_only,
            inspected: plan.inspects_replicas() && !leader_only
                || plan.target.nodes.replicas().len() == 1 && !plan.target.nodes.has_storage(),
            agree: match finals.agreement {
                _ if diverged_after.is_some() => Some(false),
                Agreement::Agreed { .. } if coverage.is_blind() && plan.has_canaries() => None,
                Agreement::Agreed { .. } => Some(true),
                Agreement::Refuted { .. } => Some(false),
                Agreement::Unknown { .. } => None,
            },
            invented,
            discarded: losses.len(),
            differences,
            diverged_after,
            unjudged: earlier.unjudged,
            sampled_keys: (watched > 0).then_some(watched),
            conflicts: conflicts::of(&polls, windows, finals, data_type),
            repaired_by_reads: read_repair::keys(&polls, history, finals),
            heals,
        };
        if let (Agreement::Agreed { after }, Some((_, most))) =
            (&mut finals.agreement, answers.time())
        {
            *after = most;
        }
        let undecided = match &finals.agreement {
            Agreement::Unknown { reason } => Some(reason.clone()),
            _ => coverage.gap.clone().filter(|_| answers.agree.is_none()),
        };
        let validity = match (witness, undecided) {
            (Some(witness), _) => Validity::Invalid { witness: Box::new(witness) },
            (None, Some(reason)) => Validity::Unknown { reason },
            (None, None) => Validity::Valid,
        };
        if diverged_after.is_some() {
            convergent.violations += diverged.len();
            convergent.keys.retain(|key| !diverged.contains(key));
            convergent.keys.extend_from_slice(&diverged);
            if !convergent.validity.is_invalid() {
                (convergent.validity, convergent.summary) =
                    (validity.clone(), answers.summary(finals));
            }
        }
        let is_violated = |key: &&Name| {
            impossible.contains(key)
                || diverged.contains(key)
                || finals.phantoms.iter().any(|it| it.key == **key)
        };
        let eventual = Finding {
            check: Check::EVENTUAL.as_str().into(),
            summary: match &validity {
                Validity::Unknown { reason } => reason.clone(),
                _ => answers.summary(finals),
            },
            validity,
            operations: convergent.operations,
            violations: diverged.len() + invented,
            keys: convergent.keys.iter().filter(is_violated).cloned().collect(),
        };
        if let Some(witness) = loss_example::of(plan, history, timeline, &losses) {
            convergent.validity = Validity::Invalid { witness: Box::new(witness) };
        }
        if convergent.validity.is_valid() {
            convergent.summary.clone_from(&eventual.summary);
        }
        Replicas {
            blind_spot: coverage.gap.filter(|_| coverage.covered == 0 || plan.has_canaries()),
            undecidable: undecidable(history, finals, exits),
            precedes_excuse,
            losses,
            answers,
            eventual,
            invention,
        }
    }
}

impl Answers {
    /// The bounds of the longest time from a heal to agreement. `None` if the replicas did not agree.
    pub fn time(&self) -> Option<(Duration, Duration)> {
        self.heals.last()?.at_most?;
        // A repair that the next fault interrupted may have continued after the next heal.
        let repairs = self.heals.split_inclusive(|it| it.at_most.is_some());
        let most = repairs
            .map(|heals| heals.iter().map(|it| it.at_most.unwrap_or(it.at_least)).sum())
            .max()?;
        Some((self.heals.iter().map(|it| it.at_least).max()?, most))
    }

    /// `n3 differs on 19 keys`.
    pub fn differing_nodes(&self) -> String {
        let nodes = divergence::in_words(&self.differences);
        match self.diverged_after {
            Some(fault) => format!("{nodes} after fault {fault}, until at least the next fault"),
            None => nodes,
        }
    }

    /// `a sample of 7 keys`, if the time to agreement is from one.
    pub fn sample(&self) -> Option<String> {
        Some(format!("a sample of {}", text::count(self.sampled_keys?, "key", "keys")))
    }

    /// The answer to the first question, unless it is undecided.
    pub fn agreement(&self, finals: &Convergence) -> Option<String> {
        let keys = text::count(finals.keys.len(), "key", "keys");
        if self.diverged_after.is_some() {
            return Some(format!("nodes disagreed at the deadline: {}", self.differing_nodes()));
        }
        if !self.agree? {
            let diverged = text::thousands(divergence::keys(finals).count() as u64);
            let nodes = self.differing_nodes();
            return Some(format!("nodes disagree on {diverged} of {keys}: {nodes}"));
        }
        if self.leader_only {
            return Some(format!("only the leader was read, on {keys}"));
        }
        let holders = finals.keys.iter().flat_map(|key| &key.cells).map(|cell| &cell.node);
        if is_spread(finals) && BTreeSet::from_iter(holders).len() > 1 {
            return Some(format!("each of {keys} is on one node, which served its final reads"));
        }
        let sample = if self.sampled_keys.is_some() { " (sampled)" } else { "" };
        let time = self.time().map(|(_, most)| format!(" within {}{sample}", text::duration(most)));
        let claim =
            if self.inspected { "all nodes agreed" } else { "clients of all nodes read the same" };
        Some(format!("{claim} on {keys}{}", time.unwrap_or_default()))
    }

    /// `2 values never written, 1 value of a rejected write`. `None` without such final values.
    pub fn inventions(&self, finals: &Convergence) -> Option<String> {
        // A value counts once, however many nodes hold it.
        let values = |is_rejected: bool| {
            let alike =
                finals.phantoms.iter().filter(|it| it.failed_write.is_some() == is_rejected);
            alike.map(|it| (&it.key, &it.value)).collect::<HashSet<_>>().len()
        };
        let mut excesses =
            finals.breaches.iter().filter_map(|it| Some((it.key(), excess(finals, it)?)));
        let too_high = excesses.clone().count();
        let counters = excesses.next().map(|(key, (value, most))| {
            let counters = text::count(too_high, "counter is", "counters are");
            format!("{counters} too high ({key} is {value}, but its increments add up to {most})")
        });
        let kinds = [
            (
                values(false) + self.invented.saturating_sub(finals.phantoms.len() + too_high),
                "value never written",
                "values never written",
            ),
            (values(true), "value of a rejected write", "values of rejected writes"),
        ];
        let parts = kinds
            .into_iter()
            .filter(|it| it.0 > 0)
            .map(|(count, one, many)| text::count(count, one, many));
        (self.invented > 0).then(|| Vec::from_iter(counters.into_iter().chain(parts)).join(", "))
    }

    /// The violations of `eventual`, or else the agreement.
    fn summary(&self, finals: &Convergence) -> String {
        let is_replicated = finals.keys.iter().any(|key| key.cells.len() > 1) && !self.leader_only;
        match (self.inventions(finals), self.agreement(finals)) {
            (None, agreement) => agreement.unwrap_or_default(),
            (Some(invented), Some(differences)) if self.agree == Some(false) => {
                format!("{invented}; {differences}")
            }
            (Some(invented), Some(_)) if is_replicated => format!("{invented}; the nodes agree"),
            (Some(invented), _) => invented,
        }
    }
}

/// The counters that no subset of the writes explains, and the counterexample of any invented value. These
/// violations remain if no write counts as acknowledged.
fn invented(
    plan: &RunSpec,
    history: &History,
    finals: &Convergence,
) -> (Vec<Name>, Option<Witness>) {
    if finals.phantoms.is_empty() && finals.breaches.is_empty() {
        return (Vec::new(), None);
    }
    let mut optional = history.clone();
    for write in optional.operations.iter_mut().filter(|it| it.outcome == Outcome::Ok) {
        if Class::of(&write.f) == Some(Class::Write) {
            write.outcome = Outcome::Info;
        }
    }
    let Some((found, finding)) = compare(plan, &optional) else { return (Vec::new(), None) };
    let count = found.phantoms.len() + found.breaches.len();
    let mut witness = finding.validity.witness().filter(|_| count > 0).cloned();
    if let (Some(witness), Some(Breach::OutOfBounds { key, least, most })) =
        (&mut witness, found.breaches.first())
    {
        witness.sentence = format!(
            "any subset of the updates of key {key} sums to between {least} and {most}, but no node's final value does"
        );
    }
    if let Some((witness, breach)) = witness.as_mut().zip(found.breaches.first())
        && let Some((value, most)) = excess(&found, breach)
    {
        let key = breach.key();
        witness.sentence =
            format!("key {key} is {value}, although its increments add up to at most {most}");
        witness.instead =
            (plan.workload.load.retries > 0).then(|| "a retried increment counts once".into());
    }
    (found.breaches.iter().map(|it| it.key().clone()).collect(), witness)
}

/// The lowest final value of a counter and the sum of all its increments, if that value is higher.
fn excess(finals: &Convergence, breach: &Breach) -> Option<(i64, i64)> {
    let Breach::OutOfBounds { key, most, .. } = breach else { return None };
    let reads = finals.keys.iter().find(|it| it.key == *key)?.last_reads();
    let values = reads.map(|(_, last)| if let Value::Int(value) = last.value { value } else { 0 });
    values.min().filter(|value| value > most).map(|value| (value, *most))
}

fn undecidable(history: &History, finals: &Convergence, exits: &Exits) -> Option<&'static str> {
    if finals.keys.is_empty() || finals.keys.iter().any(|key| key.cells.is_empty()) {
        return None;
    }
    let settle = settle_start(history);
    let succeeded = |f: Function, since: Time| {
        history
            .operations
            .iter()
            .any(|it| it.f == f && it.outcome == Outcome::Ok && it.invoke >= since)
    };
    if succeeded(Function::Read, settle) && !succeeded(Function::ReplicaRead, Time(0)) {
        return Some("the driver has no replica reads");
    }
    let may_be_down = |node: &Name| exits.reasons(node, Time::MAX).next().is_some();
    let mut open = finals.keys.iter().filter(|key| key.status != KeyStatus::Agreed).peekable();
    let is_explained = open.peek().is_some()
        && open.all(|key| {
            let silent = || key.cells.iter().filter(|cell| cell.last.is_none());
            let values: Vec<_> = key.last_reads().map(|(_, last)| &last.value).collect();
            silent().count() > 0
                && silent().all(|cell| may_be_down(&cell.node))
                && values.windows(2).all(|it| it[0] == it[1])
        });
    is_explained.then_some("a fault left a node down")
}
