//! Which partitions count: proven, a partition in the sense of CAP, with enough operations at
//! every node, and with probes that tried to see across.
//!
//! A verdict requires every partition that separates two sides to count, because any of them may be the
//! worst.

use std::borrow::Cow;
use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::cells::Cells;
use super::classify::Served;
use super::probes::{Pair, Probes, Sides, Writers, invoked_between, probes};
use super::shards::Division;
use super::storage::join_sides;
use super::{Context, Evidence, Inputs};
use crate::abbreviate;
use crate::availability::standard::{Cell, Standard, is_of};
use crate::availability::{
    self, Answered, Availability, Class, Level, Period, Row, ServiceRule, baseline, was_busy,
};
use crate::history::{Function, Name, Operation, Outcome};
use crate::partition::{Partition, Proof};
use crate::response::Response;
use crate::words::{count, list};

/// Whether a partition counts for the verdict, and if not, why.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "exercise", rename_all = "kebab-case")]
pub enum Exercise {
    /// It counts, and this is who was served.
    Exercised { served: Served },
    /// The cut was not proven.
    Unproven { reason: String },
    /// It proves nothing about CAP.
    NotExercised { reason: String },
    /// No side was served, and yet the system may not have halted; or the leader may not have been
    /// isolated.
    Doubtful { reason: String },
    /// Data crossed it, as these two operations show.
    Crossed { reason: String, operations: [u64; 2] },
}

/// What the verdict made of one partition.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PartitionVerdict {
    pub name: String,
    /// Sides as far as they hold data, largest first.
    pub sides: Vec<Vec<Name>>,
    #[serde(flatten)]
    pub exercise: Exercise,
    /// Reads that followed an attempted, or an acknowledged, write of their key on a side that
    /// was fully cut off from theirs.
    pub probes_attempted: usize,
    pub probes_acknowledged: usize,
    /// Writes acknowledged during the cut.
    pub writes_acknowledged: usize,
    /// Indexes of two writes that were acknowledged on two sides.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub writes_on_both_sides: Option<[u64; 2]>,
    /// What else speaks for or against it.
    pub evidence: Vec<Evidence>,
}

/// A partition's verdict with the cells that it comes from.
pub(super) type Exercised = (PartitionVerdict, Cells);

/// The partitions that count.
pub(super) fn exercised(
    partitions: &[Exercised],
) -> impl Iterator<Item = (&PartitionVerdict, &Cells)> {
    let counts = |p: &&Exercised| matches!(p.0.exercise, Exercise::Exercised { .. });
    partitions.iter().filter(counts).map(|(partition, cells)| (partition, cells))
}

/// Looks at every partition of the run.
pub(super) fn partitions(inputs: &Inputs, context: &Context) -> Vec<Exercised> {
    let writers = Writers::of(inputs.history);
    let standard = Standard::of(inputs.history, inputs.partitions, inputs.availability)
        .with_storage(context.storage)
        .with_voters(context.voters);
    let rule = ServiceRule::new(&inputs.history.operations, inputs.partitions);
    // Operations are ordered by invocation, which is at most this far from their scheduled time.
    let lags = inputs
        .history
        .operations
        .iter()
        .map(|it| it.invoke.since(it.due()) + it.due().since(it.invoke));
    let lag = lags.max().unwrap_or_default();
    let unused_class = missing_class(inputs);
    let one = |(index, partition): (usize, &Partition)| {
        let sides = Sides::of(partition);
        let probes = probes(inputs.history, partition, &sides, &writers);
        let around =
            invoked_between(inputs.history, partition.began - lag, partition.heal_commanded + lag);
        let cells = Cells::of(
            around,
            partition,
            (&standard, &rule),
            &inputs.availability.classes,
            context.overloads,
        );
        let missing = missing_side(inputs, partition)
            .or_else(|| cap_silent(&sides, &cells))
            .or_else(|| unused_class.clone())
            .or_else(|| too_few(inputs, index))
            .or_else(|| missing_probes(&probes).filter(|_| !cells.is_one_sided()));
        let doubt = starved(inputs, index, &cells)
            .or_else(|| came_back(inputs, index, &cells, around, &rule));
        let exercise = exercise(partition, &probes, &cells, missing, doubt);
        let index_of = |pair: Pair| pair.map(|operation| operation.index);
        let verdict = PartitionVerdict {
            name: partition.name.clone(),
            sides: cells.sides().to_vec(),
            exercise,
            probes_attempted: probes.attempted,
            probes_acknowledged: probes.acknowledged,
            writes_acknowledged: probes.writes_acknowledged,
            writes_on_both_sides: probes.both_sides.map(index_of),
            evidence: evidence(&probes),
        };
        (verdict, cells)
    };
    let mut partitions = Vec::from_iter(inputs.partitions.iter().enumerate().map(one));
    join_sides(&mut partitions);
    partitions
}

fn exercise(
    partition: &Partition,
    probes: &Probes,
    cells: &Cells,
    missing: Option<String>,
    doubt: Option<String>,
) -> Exercise {
    if let Proof::Missing { reason } = &partition.proof {
        return Exercise::Unproven { reason: reason.clone() };
    }
    if let Some([write, read]) = probes.crossing {
        let reason = format!(
            "data crossed the partition: {write} at {} was seen by {read} at {}",
            node(&write.node),
            node(&read.node)
        );
        return Exercise::Crossed { reason, operations: [write.index, read.index] };
    }
    match (missing, doubt) {
        (Some(reason), _) => Exercise::NotExercised { reason },
        (None, Some(reason)) => Exercise::Doubtful { reason },
        (None, None) => Exercise::Exercised { served: cells.served() },
    }
}

fn missing_side(inputs: &Inputs, partition: &Partition) -> Option<String> {
    let lost = inputs.availability.nodes.iter().find(|node| partition.side(node).is_none())?;
    Some(format!("the side of {lost} is unknown"))
}

pub(super) fn cap_silent(sides: &Sides, cells: &Cells) -> Option<String> {
    if let Some(split) = &cells.split {
        let reason =
            "the storage nodes were not split into sides that the front ends could observe";
        return (!split.qualifies).then(|| reason.into());
    }
    let reason = "no two sides were fully separated: the nodes with clients stayed connected, if \
                  only indirectly or in one direction, so CAP does not apply";
    (!sides.any_apart() || cells.sides().len() < 2).then(|| reason.into())
}

/// What updates a register tells nothing of it. Other objects answer what changes them: with what was
/// dequeued, or that a lock is held.
fn missing_class(inputs: &Inputs) -> Option<String> {
    let classes = &inputs.availability.classes;
    let answers = || inputs.history.operations.iter().any(|o| matches!(o.f, Function::Other(_)));
    let is_missing =
        |class: &Class| !classes.contains(class) && (*class == Class::Write || !answers());
    let missing = [Class::Read, Class::Write].into_iter().find(is_missing)?;
    Some(format!("the workload has no {missing}"))
}

fn rows<'a>(inputs: &Inputs<'a>, partition: usize) -> impl Iterator<Item = &'a Row> {
    inputs.availability.rows.iter().filter(move |row| row.period == Period::Cut { partition })
}

fn too_few(inputs: &Inputs, index: usize) -> Option<String> {
    let Availability { nodes, classes, .. } = inputs.availability;
    if nodes.is_empty() || rows(inputs, index).count() != nodes.len() * classes.len() {
        return Some("availability was not measured at every node".into());
    }
    let row = rows(inputs, index).find(|row| row.level == Level::TooFew)?;
    let busy = was_busy(index, inputs.history, inputs.partitions, inputs.availability);
    Some(availability::too_few(row, inputs.availability, busy))
}

fn missing_probes(probes: &Probes) -> Option<String> {
    let reason = if probes.writes_acknowledged > 0 {
        "no key was read on one side after an acknowledged write on another"
    } else {
        "no key was read on one side after an attempted write on another"
    };
    (!probes.ran()).then(|| reason.into())
}

/// Where no side was served, the host may be the cause.
fn starved(inputs: &Inputs, index: usize, cells: &Cells) -> Option<String> {
    let partition = &inputs.partitions[index];
    // A minority of the storage nodes is expected to halt, and the majority is rated separately.
    let is_minority = cells.is_one_sided() && !cells.awaits_failover();
    if cells.served() != Served::Nobody
        || is_minority
        || cells.rule_out_overload()
        || !partition.pulse?.is_weak()
    {
        return None;
    }
    let busy = was_busy(index, inputs.history, inputs.partitions, inputs.availability)?;
    Some(format!("no side was available, possibly because the host was short of CPU: {busy}"))
}

/// Operations of one node and class that show that it is served again.
const ENOUGH_TO_BE_BACK: usize = 20;

/// A side that was served again before the heal had not halted: failing over took longer than the target
/// declares, and what was judged lay in that time. So it is where a slow machine makes the latency
/// bound long, which ends the judged window early.
fn came_back(
    inputs: &Inputs,
    index: usize,
    cells: &Cells,
    operations: &[Operation],
    rule: &ServiceRule,
) -> Option<String> {
    let judged = inputs.availability.window(Period::Cut { partition: index })?;
    let heal = inputs.partitions[index].heal_commanded;
    let again = |row: &Cell| {
        let due = operations.iter().filter(|operation| {
            is_of(operation, &row.node, row.class)
                && (judged.judged_to..heal).contains(&operation.due())
        });
        let answered = |o: &Operation| rule.is_served(o) && o.complete.is_some_and(|at| at < heal);
        let (asked, answered) =
            due.fold((0, 0), |(asked, sum), o| (asked + 1, sum + usize::from(answered(o))));
        asked >= ENOUGH_TO_BE_BACK && answered * 2 >= asked
    };
    let back = |side: &&Vec<Name>| cells.of_side(side).all(again);
    // Beside a halted shard, a side serves most requests anyway.
    let side = (cells.served() == Served::Nobody && cells.division != Division::Halted)
        .then(|| cells.sides().iter().find(back))??;
    Some(format!(
        "no side was available within the {} s allowed for failover, but {} recovered before the \
         heal; use a longer partition",
        inputs.availability.failover_allowance.as_secs(),
        list(side),
    ))
}

/// Why no verdict on CAP is possible, if so.
pub(super) fn not_enough(
    inputs: &Inputs,
    context: &Context,
    partitions: &[Exercised],
) -> Option<String> {
    let mut left_out = None;
    for (index, (partition, cells)) in partitions.iter().enumerate() {
        let name = &partition.name;
        let qualifies = !context.optional.contains(&index)
            && cap_silent(&Sides::of(&inputs.partitions[index]), cells).is_none();
        match &partition.exercise {
            Exercise::Unproven { reason } => {
                return Some(format!("partition {name} is unverified: {reason}"));
            }
            Exercise::NotExercised { reason }
            | Exercise::Doubtful { reason }
            | Exercise::Crossed { reason, .. }
                if qualifies =>
            {
                return Some(format!("in partition {name}, {reason}"));
            }
            Exercise::NotExercised { reason }
            | Exercise::Doubtful { reason }
            | Exercise::Crossed { reason, .. } => {
                left_out.get_or_insert_with(|| format!("in partition {name}, {reason}"));
            }
            Exercise::Exercised { .. } => {}
        }
    }
    match exercised(partitions).next() {
        Some(_) => None,
        None => Some(left_out.unwrap_or_else(|| "there was no partition".into())),
    }
}

/// The operations that are judged before the first cut, in the order in which they were due.
fn before_the_cuts<'a>(inputs: &Inputs<'a>) -> Option<Vec<&'a Operation>> {
    let healthy = inputs.availability.window(Period::Healthy)?;
    let judged = healthy.judged_from..healthy.judged_to;
    let before = inputs.history.operations.iter().take_while(|o| o.invoke < healthy.to);
    let mut due: Vec<&Operation> = before.filter(|o| judged.contains(&o.due())).collect();
    due.sort_by_key(|operation| operation.due());
    Some(due)
}

/// A node that answered every operation of a class before the first cut with the same refusal, if it
/// answered at all: then no cut and no busy machine is the reason.
pub(super) fn refuses_always(inputs: &Inputs) -> Option<String> {
    let Availability { nodes, classes, .. } = inputs.availability;
    let due = before_the_cuts(inputs)?;
    let mut cells = nodes.iter().flat_map(|node| classes.iter().map(move |&class| (node, class)));
    cells.find_map(|(node, class)| {
        let own = || due.iter().copied().filter(|it| is_of(it, node, class));
        let mut definite = own().filter(|operation| operation.outcome != Outcome::Info);
        let first = definite.next()?.response();
        let same = |o: &Operation| o.response() == first && first != Response::Timeout;
        let refusal = refusal(node, class, own())?;
        (refusal.count >= REFUSALS && definite.all(same)).then_some(refusal.text)
    })
}

/// Why nothing that was refused during a cut can be blamed on it: right before the first one,
/// somewhere less than 95 % was answered. A starved machine or a sick cluster is no verdict.
pub(super) fn shaky_baseline(inputs: &Inputs) -> Option<String> {
    let Availability { nodes, classes, latency_bound, .. } = inputs.availability;
    let due = before_the_cuts(inputs)?;
    let mut cells = nodes.iter().flat_map(|node| classes.iter().map(move |&class| (node, class)));
    let rule = ServiceRule::new(&inputs.history.operations, inputs.partitions);
    let (node, class, Answered { answered, attempted }) = cells.find_map(|(node, class)| {
        let own = due.iter().filter(|it| is_of(it, node, class));
        Some((node, class, baseline::unhealthy(own.copied(), &rule, *latency_bound)?))
    })?;
    let own = due.iter().filter(|it| is_of(it, node, class));
    let most = refusal(node, class, own.copied()).filter(|refusal| 2 * refusal.count > refusal.of);
    Some(most.map(|refusal| refusal.text).unwrap_or_else(|| {
        format!(
            "just before the first partition, {node} served only {answered} of {attempted} \
             {class}; the cluster was already unhealthy"
        )
    }))
}

/// So many refusals are no accident.
const REFUSALS: usize = 10;

/// Operations of one class that a node refused though no link was cut, and what it says most often.
struct Refusal {
    count: usize,
    of: usize,
    text: String,
}

/// What a node says that refuses operations of a class though no link is cut. It need not be sick:
/// many stores take writes at one node only.
fn refusal<'a>(
    node: &Name,
    class: Class,
    operations: impl Iterator<Item = &'a Operation>,
) -> Option<Refusal> {
    let (mut all, mut refused) = (0, BTreeMap::<&str, usize>::new());
    for operation in operations {
        all += 1;
        if let (Outcome::Fail, false, Some(error)) =
            (operation.outcome, operation.response().is_refusal(), &operation.error)
        {
            *refused.entry(error).or_default() += 1;
        }
    }
    let (words, _) = refused.iter().max_by_key(|(_, count)| **count)?;
    let refusals: usize = refused.values().sum();
    let error = abbreviate::message(words);
    let text =
        format!("before the first partition, {node} rejected {refusals} of {all} {class}: {error}");
    Some(Refusal { count: refusals, of: all, text })
}

fn evidence(probes: &Probes) -> Vec<Evidence> {
    let mut evidence = Vec::new();
    if let Some([write, read]) = probes.example {
        let (how, reads) = match probes.acknowledged {
            0 => ("attempted", probes.attempted),
            reads => ("acknowledged", reads),
        };
        evidence.push(Evidence {
            text: format!(
                "{} followed an {how} write of the same key on another side, first {read} at {} \
                 ({}) after {write} at {} ({})",
                count(reads, "read"),
                node(&read.node),
                read.invoke,
                node(&write.node),
                write.invoke
            ),
            operations: vec![write.index, read.index],
        });
    }
    if let Some([first, second]) = probes.both_sides {
        let keys = if first.key == second.key { " of one key" } else { "" };
        evidence.push(Evidence {
            text: format!(
                "writes{keys} were acknowledged on both sides: {first} of {} at {} and {second} \
                 of {} at {}",
                node(&first.key),
                node(&first.node),
                node(&second.key),
                node(&second.node)
            ),
            operations: vec![first.index, second.index],
        });
    }
    evidence
}

fn node(name: &Option<Name>) -> Cow<'_, str> {
    abbreviate::name(name.as_deref().unwrap_or("?"))
}
