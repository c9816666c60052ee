//! Compares the acknowledged writes of a key with its final reads.
//!
//! The run uses an [`Audit`] to decide which final reads are still needed. The check `durable` and the
//! metric `lost` use the same audit of the recorded history.
//!
//! | type | final read | lost |
//! | --- | --- | --- |
//! | register, causal, rw-register | read | a write or delete that began after the final value was written |
//! | counter | read | the amount by which the sum is below the acknowledged adds |
//! | g-counter, pn-counter | read | the fewest adds that explain the sum |
//! | queue, priority-queue | dequeue until empty | values never dequeued, less one per indeterminate dequeue |
//! | log | poll from offset 0 until empty | a message that is absent |
//! | list-append | read | an element that is absent |
//! | bank | read | the fewest transfers that explain the balances |
//! | ids | generate | an id that is issued again |
//! | names | claim every granted name again | a name that is granted again |
//! | stock | take each item until it is refused | takes beyond the initial stock |
//! | sql | read the IDs of the commits | an ID that is absent |
//!
//! Sets have no audit: [`convergence`](splitbrain_checkers::convergence) accounts for every element.
//! Locks store nothing.

pub mod appends;
mod bound;
pub mod grants;
pub mod queues;
pub mod registers;
pub mod sums;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;

pub use bound::most_lost;
use splitbrain_checkers::finding::{Arrow, Relation, Witness};
use splitbrain_checkers::history::{Function, History, Name, Operation, Outcome, Time, Value};
use splitbrain_checkers::response::MISSING;
use splitbrain_targets::driver::Request;

use super::final_reads::settle_start;
use super::{DataType, WorkloadType, steps};

/// The operations on one key, each list in the order of invocation.
#[derive(Debug, Clone, Default)]
pub struct Trail<'h> {
    pub key: Name,
    pub workload: Vec<&'h Operation>,
    pub finals: Vec<&'h Operation>,
}

/// What the final reads show about one key.
#[derive(Debug, Default)]
pub struct Audit {
    pub acknowledged: usize,
    /// A lower bound where writes cannot be told apart.
    pub lost: usize,
    /// The indices of the lost writes, if each can be identified.
    pub lost_writes: Vec<u64>,
    /// Present if anything was lost.
    pub counterexample: Option<Witness>,
    /// Whether the final reads got the responses that the comparison needs.
    pub is_complete: bool,
    /// The final reads to send next. Reads that miss data are repeated, as a replica may be catching up.
    pub next: Vec<Request>,
}

/// Splits a history by key. Final reads are the operations after the start of the `settle` phase; for
/// types with replica reads, the last successful one at each node with each input.
pub fn trails<'h>(data_type: &DataType, history: &'h History) -> Vec<Trail<'h>> {
    let settle = settle_start(history);
    let mut trails: BTreeMap<&Name, Trail<'h>> = BTreeMap::new();
    for operation in &history.operations {
        for key in keys(operation) {
            let new = || Trail { key: key.clone(), ..Trail::default() };
            let trail = trails.entry(key).or_insert_with(new);
            if operation.f == Function::ReplicaRead {
                // A hunt also reads the replicas between episodes.
                let is_final = operation.invoke >= settle || settle == Time::MAX;
                if is_final && operation.outcome == Outcome::Ok {
                    let request = (&operation.node, &operation.input);
                    trail.finals.retain(|earlier| (&earlier.node, &earlier.input) != request);
                    trail.finals.push(operation);
                }
            } else if operation.invoke >= settle && data_type.copies.is_none() {
                trail.finals.push(operation);
            } else {
                trail.workload.push(operation);
            }
        }
    }
    trails.into_values().collect()
}

/// The keys that an operation touches, each once.
fn keys(operation: &Operation) -> Vec<&Name> {
    let of_steps = steps::parse(&operation.input).map(|step| step.key);
    let mut keys: Vec<&Name> = operation.key.iter().chain(of_steps).collect();
    keys.sort_unstable();
    keys.dedup();
    keys
}

/// Audits one key, and completes the type's own audit with what all types share. `None` if it has none.
pub fn audit(data_type: &'static dyn WorkloadType, trail: &Trail<'_>) -> Option<Audit> {
    let mut audit = data_type.audit(trail)?;
    if let Some(last) = &data_type.last
        && (!audit.is_complete || audit.lost > 0 || trail.finals.is_empty())
    {
        audit.next = vec![(last.request)(&trail.key)];
    }
    if let Some(counterexample) = vanished(trail) {
        (audit.lost, audit.counterexample) = (audit.acknowledged, Some(counterexample));
    }
    Some(audit)
}

/// An object built on compare-and-set rejects every update once its register is gone.
fn vanished(trail: &Trail<'_>) -> Option<Witness> {
    let refusal = trail.finals.iter().rfind(|read| read.error.as_deref() == Some(MISSING))?;
    let write = succeeded(&trail.workload).next_back()?;
    let is_gone = !trail.finals.iter().any(|read| read.answered());
    is_gone.then(|| trail.counterexample(write, refusal, "found that the key no longer exists"))
}

impl Trail<'_> {
    /// `write` was acknowledged, but `read` contradicts it: `found` says how.
    pub(crate) fn counterexample(
        &self,
        write: &Operation,
        read: &Operation,
        found: &str,
    ) -> Witness {
        let at = |operation: &Operation| {
            operation.node.as_ref().map(|node| format!(" at {node}")).unwrap_or_default()
        };
        let sentence = format!(
            "{write} on key {}{} was acknowledged at {}, but the {}{} that began at {} {found}",
            self.key,
            at(write),
            finish(write),
            read.f,
            at(read),
            read.invoke,
        );
        let arrow = Arrow { from: 0, to: 1, relation: Relation::RealTime };
        let arrows = (finish(write) < read.invoke).then_some(arrow).into_iter().collect();
        Witness { sentence, operations: vec![write.clone(), read.clone()], arrows, instead: None }
    }

    fn request(&self, f: &str, value: Value) -> Request {
        Request { f: Function::from_name(f), key: self.key.clone(), value }
    }

    fn all(&self) -> impl Iterator<Item = &Operation> {
        self.workload.iter().chain(&self.finals).copied()
    }

    /// The workload's operations of one kind with this outcome.
    fn of<'t>(&'t self, f: &'t str, outcome: Outcome) -> impl Iterator<Item = &'t Operation> {
        self.workload.iter().copied().filter(move |it| it.f.as_str() == f && it.outcome == outcome)
    }
}

fn succeeded<'t>(
    operations: &'t [&'t Operation],
) -> impl DoubleEndedIterator<Item = &'t Operation> {
    operations.iter().copied().filter(|operation| operation.outcome == Outcome::Ok)
}

/// The last instant at which an operation can take effect.
pub(super) fn finish(operation: &Operation) -> Time {
    operation.complete.filter(|_| operation.outcome == Outcome::Ok).unwrap_or(Time::MAX)
}

pub fn members(list: &Value) -> &[Value] {
    match list {
        Value::List(members) => members,
        _ => &[],
    }
}
