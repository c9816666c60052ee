//! The symptoms of a failed run, each with its likeliest fault.
//!
//! A check has one counterexample, but several bugs can violate it in one run. So the evidence rules of a story
//! are applied to a sample of the located violations too. None of this affects the outcome.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use splitbrain_checkers::finding::{Finding, Validity, Witness};
use splitbrain_checkers::history::{Name, Operation, Outcome, Time, Value};
use splitbrain_store::crash_states::{self, FailedState};
use splitbrain_support::text;

use super::outage::hang_before_faults;
use super::patterns::{Evidence, Pattern};
use super::record::{Record, is_at};
use super::subject::{Subject, Symptom, symptom};
use super::suspects::Suspects;
use super::values::{shows, writer};
use super::{Liveness, shard};
use crate::cluster::faults::{Fault, LAG};
use crate::explain::violations::{Proof, Violation};
use crate::input::describe::{end, is_read};
use crate::judge::checks::{Anomaly, CheckResult, ClientFailure, Quoted, Role, ServerFailure};
use crate::run_data::RunData;

/// The keys that are examined for each kind of violation, node and fault window.
const SAMPLED_KEYS: usize = 4;
/// A longer text before a colon is not the name of an anomaly.
const HEADING_WORDS: usize = 3;

/// The worst first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum SymptomKind {
    LostWrite,
    InventedValue,
    Divergence,
    Crash,
    NoRecovery,
    /// A conditional write took effect, although the response said that its condition was false.
    WrongResponse,
    FailedWriteVisible,
    RepeatedWrite,
    DeposedLeaderRead,
    /// Any other violation of a model or an invariant.
    Inconsistency,
    StaleRead,
    FailoverRead,
    FailedCommand,
    LoggedError,
    Limit,
}

impl SymptomKind {
    /// Whether it is damage that outlasts its fault, as opposed to a wrong response.
    pub fn is_lasting(self) -> bool {
        self <= SymptomKind::NoRecovery
    }

    /// Whether it also follows from the worse symptoms.
    fn is_unspecific(self) -> bool {
        (SymptomKind::Inconsistency..=SymptomKind::FailoverRead).contains(&self)
    }
}

#[derive(Debug, Clone, PartialEq)]
pub struct Occurrence {
    pub check: String,
    pub kind: SymptomKind,
    /// `stale read at a deposed leader`.
    pub name: String,
    /// The counterexample.
    pub sentence: String,
    /// When its likeliest fault was commanded. `None` if it preceded all faults.
    pub cause: Option<Time>,
    /// When it showed.
    pub time: Time,
    /// The log line of a crash or a logged error.
    pub quoted: Option<Quoted>,
    key: Option<Name>,
}

impl Occurrence {
    fn follows_from(&self, other: &Occurrence) -> bool {
        let has_damaged_data = other.kind <= SymptomKind::Divergence;
        let is_same_key = !other.kind.is_lasting() && self.key == other.key;
        match (self.kind, other.kind) {
            // Reads that are stale at other times are stale in a failover too.
            (SymptomKind::FailoverRead, SymptomKind::StaleRead) => true,
            // If responses do not belong to their writes, an acknowledgement proves nothing either.
            (own, SymptomKind::WrongResponse) => {
                own.is_unspecific()
                    || matches!(own, SymptomKind::LostWrite | SymptomKind::RepeatedWrite)
            }
            (own, its) if own.is_unspecific() && its < own => {
                self.cause == other.cause && (has_damaged_data || is_same_key)
            }
            _ => false,
        }
    }
}

/// One occurrence per symptom and fault, the worst first. `failed` are the violated checks that are not excused.
pub fn occurrences(run: &RunData, failed: &[&CheckResult]) -> Vec<Occurrence> {
    let has_outage = failed.iter().any(|it| it.role().is_of_recovery());
    let is_own =
        |it: &&&CheckResult| !has_outage || it.anomaly != Some(Anomaly::DivergenceInOutage);
    let mut all = Vec::new();
    for result in failed.iter().filter(is_own) {
        let Some(first) = examine(run, result) else { continue };
        all.extend(result.incidents.iter().map(|it| Occurrence {
            sentence: it.sentence.clone(),
            cause: run.cluster.latest_fault(it.time),
            time: it.time,
            quoted: it.quoted.clone(),
            ..first.clone()
        }));
        all.extend(result.incidents.is_empty().then_some(first));
    }
    // The located violations include those that an expected verdict excuses.
    if !run.plan.workload.may_violate_linearizability() {
        let results = sample(run).filter_map(|it| as_result(run, it, failed));
        all.extend(results.filter_map(|it| examine(run, &it)));
    }
    let mut kept = all.clone();
    kept.retain(|it| !all.iter().any(|other| it.follows_from(other)));
    kept.sort_by_key(|it| (it.kind, it.cause, it.name.clone()));
    kept.dedup_by_key(|it| (it.cause, it.name.clone(), it.quoted.clone()));
    kept
}

fn sample(run: &RunData) -> impl Iterator<Item = &Violation> {
    let mut groups = BTreeMap::<_, BTreeSet<_>>::new();
    run.diagnosis.violations.iter().filter(move |it| {
        let heading = match &it.proof {
            Proof::Witness { witness, .. } => heading(&witness.sentence),
            _ => None,
        };
        let keys = groups.entry((it.kind, heading, it.node.clone(), it.timing)).or_default();
        let key = it.operation().map(|at| &run.answered().operations[at].key);
        keys.len() < SAMPLED_KEYS && keys.insert(key)
    })
}

/// The result of its check, with this violation as the counterexample.
fn as_result(run: &RunData, violation: &Violation, failed: &[&CheckResult]) -> Option<CheckResult> {
    let all = &run.answered().operations;
    let describe = |at: usize| {
        let node = all[at].node.as_ref().map(|node| format!(" at {node}"));
        format!("{}{}", all[at], node.unwrap_or_default())
    };
    let witness = |sentence, positions: &[usize]| {
        let operations = positions.iter().map(|at| all[*at].clone()).collect();
        Box::new(Witness { sentence, operations, arrows: Vec::new(), instead: None })
    };
    let (time, mut failed) = (violation.time, failed.iter());
    let (result, witness) = match &violation.proof {
        &Proof::Stale { read, missed, age, .. } => {
            let (stale, newer, age) = (describe(read), describe(missed), text::duration(age));
            let sentence = format!("At {time}, {stale} missed {newer}, which was {age} old.");
            let result = failed.find(|it| it.role() == Role::LINEARIZABILITY)?;
            (result, witness(sentence, &[missed, read]))
        }
        Proof::Lost { write, final_reads, .. } => {
            let lost = describe(*write);
            let sentence =
                format!("{lost} was acknowledged at {time}, but the final reads lack it.");
            let positions = [&[*write][..], final_reads].concat();
            (failed.find(|it| it.shows_loss())?, witness(sentence, &positions))
        }
        Proof::Witness { check, witness, .. } => {
            let result = failed.find(|it| it.check == *check && it.role().is_model())?;
            let is_other = result.validity.witness()?.sentence != witness.sentence;
            (result, is_other.then(|| witness.clone())?)
        }
        Proof::Process { .. } => return None,
    };
    let finding = Finding { validity: Validity::Invalid { witness }, ..result.finding.clone() };
    Some(CheckResult::new(result.def, finding))
}

fn examine(run: &RunData, result: &CheckResult) -> Option<Occurrence> {
    let (record, witness) = (Record::of(run), result.validity.witness()?);
    if let Some(state) = &result.crash_state {
        return Some(of_crash_state(result, state, witness));
    }
    let subject = Subject::new(&record, result, symptom(&record, Some(result), witness))?;
    let record = shard::record_of(record, &subject);
    let evidence = Evidence::of(&record, &subject);
    let kind = classify(&record, result, &subject, &evidence);
    let time = hang_before_faults(&record, result).map_or(subject.time, end);
    let mut suspects = Suspects::of(&record, &subject, evidence.fault());
    if kind == SymptomKind::LostWrite && evidence.fault().is_none() {
        // A crash of all nodes explains a loss better than a fault that delayed the write's replication.
        let is_total =
            |it: &Fault<'_>| record.holders.iter().all(|node| it.state(node) == Liveness::Down);
        suspects.faults.sort_by_key(|it| !is_total(it));
    }
    let suspect = suspects.faults.first().filter(|_| !matches!(subject.symptom, Symptom::Failure));
    Some(Occurrence {
        check: result.check.clone(),
        kind,
        name: name(run, kind, result, witness),
        sentence: witness.sentence.clone(),
        cause: suspect.map(|it| it.commanded).or_else(|| run.cluster.latest_fault(time)),
        time,
        quoted: None,
        key: witness.operations.last().and_then(|it| it.key.clone()),
    })
}

/// No fault of the recorded run is its cause.
fn of_crash_state(result: &CheckResult, state: &FailedState, witness: &Witness) -> Occurrence {
    let (kind, name) = match state.symptom {
        crash_states::Symptom::WrongValue { .. } => (SymptomKind::LostWrite, "lost write"),
        crash_states::Symptom::Disagreement { .. } => (SymptomKind::Divergence, "divergence"),
        crash_states::Symptom::Exit(_) => (SymptomKind::Crash, "failed start"),
        _ => (SymptomKind::NoRecovery, "no recovery"),
    };
    Occurrence {
        check: result.check.clone(),
        kind,
        name: format!("{name} in a crash state"),
        sentence: witness.sentence.clone(),
        cause: None,
        time: state.cut.time,
        quoted: result.quoted.clone(),
        key: None,
    }
}

/// The failed write whose value an operation of a counterexample observed, and no other write explains. The
/// counterexample of a register omits it.
fn visible_failure<'r>(run: &'r RunData, operations: &[Operation]) -> Option<&'r Operation> {
    operations.iter().filter(|it| it.outcome != Outcome::Fail).find_map(|observer| {
        let replaced = observer.input.as_pair().map(|(old, _)| old);
        let is_observed = |write: &&Operation| match write.written() {
            _ if write.key != observer.key => false,
            Some(Value::Nil) => false,
            Some(value) => replaced == Some(value) || is_read(observer) && shows(observer, write),
            None => {
                write.outcome == Outcome::Fail
                    && operations.iter().any(|it| it.index == write.index)
                    && is_read(observer)
                    && shows(observer, write)
            }
        };
        let writes = Vec::from_iter(run.history.operations.iter().filter(is_observed));
        writes.first().copied().filter(|_| writes.iter().all(|it| it.outcome == Outcome::Fail))
    })
}

fn classify(
    record: &Record<'_>,
    result: &CheckResult,
    subject: &Subject<'_>,
    evidence: &Evidence<'_>,
) -> SymptomKind {
    let operations = &subject.witness.operations;
    let visible = visible_failure(record.run, operations);
    match (result.role(), subject.symptom) {
        (Role::Server(ServerFailure::Crash) | Role::Client(ClientFailure::Crash), _) => {
            SymptomKind::Crash
        }
        (role, _) if role.is_of_recovery() => SymptomKind::NoRecovery,
        (Role::Server(ServerFailure::LoggedError), _) => SymptomKind::LoggedError,
        (Role::Command, _) => SymptomKind::FailedCommand,
        (Role::Availability, _) => SymptomKind::Limit,
        _ if visible.is_some_and(Operation::answered) => SymptomKind::WrongResponse,
        _ if visible.is_some() => SymptomKind::FailedWriteVisible,
        _ if result.shows_invention() || result.counts_twice => SymptomKind::InventedValue,
        _ if result.anomaly.is_some() => SymptomKind::Divergence,
        (_, Symptom::Stale { read, missed })
            if is_read(read)
                && (evidence.deposed.is_some() || is_at_old_leader(record, read, missed)) =>
        {
            SymptomKind::DeposedLeaderRead
        }
        _ if operations.iter().any(|it| sees_repeated_write(record, it)) => {
            SymptomKind::RepeatedWrite
        }
        (_, Symptom::Lost { .. }) => SymptomKind::LostWrite,
        _ if result.shows_loss() => SymptomKind::LostWrite,
        (_, Symptom::Stale { read, missed }) => {
            let is_loss = |it: &Pattern| matches!(it, Pattern::Rollback | Pattern::UnsyncedData);
            if evidence.patterns().iter().any(is_loss) || has_vanished(record, read, missed) {
                SymptomKind::LostWrite
            } else if !is_read(read) {
                SymptomKind::Inconsistency
            } else if spans_failover(record, read, missed) {
                SymptomKind::FailoverRead
            } else {
                SymptomKind::StaleRead
            }
        }
        _ => SymptomKind::Inconsistency,
    }
}

/// Whether a fault separated the leader that served the read from the node of the missed write. The leader's
/// successor need not be known, because leader samples miss short terms.
fn is_at_old_leader(record: &Record<'_>, read: &Operation, missed: &Operation) -> bool {
    let Some((old, other)) = read.node.as_ref().zip(missed.node.as_ref()) else { return false };
    record.faults.iter().any(|it| {
        let is_replaced = it.touches(old) && record.election_after(it).is_some();
        old != other
            && (it.commanded..=it.healed).contains(&end(missed))
            && read.invoke <= it.healed + LAG
            && record.leaders_before(it.commanded).contains(&old)
            && match it.state(old) {
                Liveness::Up => it.separates(old, other) || is_replaced,
                state => state == Liveness::Paused,
            }
    })
}

/// Whether the value was read, then overwritten while its write was still pending, and then observed again.
fn sees_repeated_write(record: &Record<'_>, observer: &Operation) -> bool {
    let write = writer(record, observer, Time(0)).filter(|it| it.written() != Some(&Value::Nil));
    let Some(write) = write else { return false };
    let reads = record.reads_like(observer).into_iter().filter(|it| shows(it, write));
    let Some(first) = reads.map(end).min() else { return false };
    let mut others = record.successes().filter(|it| it.key == write.key && it.written().is_some());
    others.any(|it| first < it.invoke && end(it) < observer.invoke.min(end(write)))
}

/// Whether all nodes crashed between the write and the read, and no later read shows the write.
fn has_vanished(record: &Record<'_>, read: &Operation, write: &Operation) -> bool {
    let has_crashed = |node: &Name| {
        let is_between = |it: &&Fault<'_>| (write.invoke..end(read)).contains(&it.began);
        record.faults.iter().filter(is_between).any(|it| it.state(node) == Liveness::Down)
    };
    record.holders.iter().all(has_crashed)
        && !record.reads_like(read).iter().any(|it| read.invoke < it.invoke && shows(it, write))
}

/// Whether the write began before a leader was lost, and the read ended by the start of its successor's term.
fn spans_failover(record: &Record<'_>, read: &Operation, write: &Operation) -> bool {
    record.faults.iter().any(|fault| {
        let is_cut_off =
            fault.partition().is_some() && fault.nodes().iter().any(|it| is_at(read, it));
        let is_early = |from: Time| (fault.commanded..from + LAG).contains(&end(read));
        !is_cut_off
            && write.invoke <= fault.began
            && record.election_after(fault).is_some_and(|it| is_early(it.from))
    })
}

fn name(run: &RunData, kind: SymptomKind, result: &CheckResult, witness: &Witness) -> String {
    let has_registers = run.plan.workload.data_type.features().consistency_ladder;
    match kind {
        SymptomKind::LostWrite => "lost write".into(),
        SymptomKind::InventedValue if result.counts_twice => result.label(),
        SymptomKind::InventedValue => "invented value".into(),
        SymptomKind::WrongResponse => "write applied despite a mismatch".into(),
        SymptomKind::FailedWriteVisible => "failed write visible".into(),
        SymptomKind::RepeatedWrite => "overwritten value reappeared".into(),
        SymptomKind::DeposedLeaderRead => "stale read at a deposed leader".into(),
        SymptomKind::StaleRead => "stale read".into(),
        SymptomKind::FailoverRead => "stale read after a failover".into(),
        // Which of a register's other anomalies a bug causes depends on the mix of operations.
        SymptomKind::Inconsistency if !has_registers => {
            heading(&witness.sentence).unwrap_or_else(|| result.label())
        }
        _ => result.label(),
    }
}

/// The anomaly that a counterexample begins with, without its key: `G2-item`, or `Oversold` of `Oversold k-5: …`.
fn heading(sentence: &str) -> Option<String> {
    let words = Vec::from_iter(sentence.split_once(": ")?.0.split(" (").next()?.split(' '));
    let more = words[1..].iter().take_while(|it| !it.contains(char::is_numeric)).count();
    let is_name = words.len() <= HEADING_WORDS && sentence.starts_with(char::is_uppercase);
    is_name.then(|| words[..=more].join(" "))
}
