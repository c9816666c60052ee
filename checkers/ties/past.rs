//! The operations outside a window that explain its results.

use std::collections::BTreeSet;
use std::slice;

use rustc_hash::FxHashMap;

use super::updates::{Needed, Updates};
use crate::availability::Class;
use crate::history::{Function, History, Name, Operation, Outcome, Value};

/// A key's updates are added only if they are at most so many times as many as the window has operations and elements.
const MOST_UPDATES: usize = 4;

type Key<'h> = Option<&'h Name>;
/// A value in a register, which the key of an operation or of a step of a transaction names.
type Version<'h> = (Key<'h>, Option<&'h Value>, &'h Value);
/// An item of a queue or stack, and whether it is added or removed.
type Move<'h> = (Key<'h>, &'h Value, bool);

pub(super) struct Past<'h> {
    operations: &'h [Operation],
    /// The positions of the operations that write each version, in ascending order.
    writers: FxHashMap<Version<'h>, Vec<usize>>,
    /// The same for the operations that add or remove each item of a queue or stack.
    moves: FxHashMap<Move<'h>, Vec<usize>>,
    /// See [`lock_partners`].
    partners: FxHashMap<usize, usize>,
    updates: FxHashMap<Key<'h>, Updates>,
    /// Whether a text that was read can be the result of several updates.
    has_appends: bool,
}

/// What a window needs beside its own operations.
#[derive(Default)]
pub(super) struct Context<'h> {
    pub positions: BTreeSet<usize>,
    /// For each counter, the sum of the adds that are left out.
    omitted_sums: FxHashMap<Key<'h>, i64>,
}

impl<'h> Past<'h> {
    pub fn of(history: &'h History) -> Past<'h> {
        let operations = &history.operations[..];
        let (writers, moves, updates) = Default::default();
        let has_appends = operations.iter().any(|it| it.f.as_str() == "append");
        let partners = lock_partners(operations);
        let mut past = Past { operations, writers, moves, partners, updates, has_appends };
        for (position, operation) in operations.iter().enumerate() {
            let key = operation.key.as_ref();
            let written = operation.written().map(|value| (key, None, value));
            for version in written.into_iter().chain(steps(operation, &operation.input, WRITE)) {
                past.writers.entry(version).or_default().push(position);
            }
            if let Some(moved) = moved_by(operation) {
                past.moves.entry(moved).or_default().push(position);
            }
            if is_update(operation) && operation.outcome != Outcome::Fail {
                past.updates.entry(key).or_default().push(operation, position);
            }
        }
        past
    }

    /// `own` are the positions of the window's operations.
    pub fn context(&self, own: &BTreeSet<usize>) -> Context<'h> {
        let operations = || own.iter().map(|it| &self.operations[*it]);
        let start = operations().map(|it| it.invoke).min().unwrap_or_default();
        let end = operations().filter_map(|it| it.complete).max().unwrap_or_default();
        let mut context = Context::default();
        context.positions.extend(own.iter().flat_map(|it| self.writers_seen_by(*it)));
        context.positions.extend(own.iter().flat_map(|it| self.opposite_moves(*it)));
        context.positions.extend(own.iter().filter_map(|it| self.partners.get(it)));
        for (key, size) in self.sizes(operations()) {
            let Some(updates) = self.updates.get(&key) else { continue };
            let limit = MOST_UPDATES * (own.len() + size.unwrap_or(0));
            let needed = match size {
                Some(_) => updates.since_last_put(&(start..=end), limit),
                None => updates.during(&(start..=end), limit).filter(|it| it.omitted_sum.is_some()),
            };
            let Some(Needed { positions, omitted_sum }) = needed else { continue };
            context.positions.extend(positions);
            context.omitted_sums.extend(omitted_sum.map(|sum| (key, sum)));
        }
        context.positions.retain(|it| !own.contains(it));
        context
    }

    /// For each key, the most elements that an operation returned. `None` if it returned only numbers.
    fn sizes(
        &self,
        operations: impl Iterator<Item = &'h Operation>,
    ) -> FxHashMap<Key<'h>, Option<usize>> {
        let mut sizes: FxHashMap<Key<'h>, Option<usize>> = FxHashMap::default();
        for operation in operations {
            let size = match &operation.output {
                Value::List(elements) => Some(elements.len()),
                Value::Text(text) if self.has_appends => Some(text.len()),
                Value::Int(_) if Class::of(&operation.f) == Some(Class::Read) => None,
                _ => continue,
            };
            let largest = sizes.entry(operation.key.as_ref()).or_default();
            *largest = size.max(*largest);
        }
        sizes
    }

    /// The nearest writes before and after an operation of each version that it read.
    fn writers_seen_by(&self, position: usize) -> impl Iterator<Item = &usize> {
        let operation = &self.operations[position];
        let value = match operation.f {
            Function::Cas => operation.input.as_pair().map(|(expected, _)| expected),
            _ => operation.written().is_none().then_some(&operation.output),
        };
        let read = value.map(|value| (operation.key.as_ref(), None, value));
        let in_steps =
            steps(operation, &operation.output, READ).flat_map(|(key, register, value)| {
                // Each element of a list has a writer of its own.
                let values = if let Value::List(elements) = value {
                    &elements[..]
                } else {
                    slice::from_ref(value)
                };
                values.iter().map(move |value| (key, register, value))
            });
        let versions = read.into_iter().chain(in_steps);
        versions.filter_map(|it| self.writers.get(&it)).flat_map(move |all| nearest(all, position))
    }

    /// The nearest removals of the item that an operation added, or additions of the one that it removed.
    fn opposite_moves(&self, position: usize) -> &[usize] {
        let moved = moved_by(&self.operations[position]);
        let all = moved.and_then(|(key, item, is_added)| self.moves.get(&(key, item, !is_added)));
        all.map_or(&[], |all| nearest(all, position))
    }
}

/// The last of the sorted positions before this one, and the next.
fn nearest(all: &[usize], position: usize) -> &[usize] {
    let next = all.partition_point(|it| *it < position);
    &all[next.saturating_sub(1)..all.len().min(next + 1)]
}

fn moved_by(operation: &Operation) -> Option<Move<'_>> {
    let key = operation.key.as_ref();
    match operation.f.as_str() {
        "enqueue" | "push" | "insert" => Some((key, &operation.input, true)),
        "dequeue" | "pop" | "delete-min" => Some((key, &operation.output, false)),
        _ => None,
    }
}

/// For the position of each acquire, that of its process's release, and the other way round. A lock's history stays
/// valid without whole pairs.
fn lock_partners(operations: &[Operation]) -> FxHashMap<usize, usize> {
    let (mut partners, mut held) = (FxHashMap::default(), FxHashMap::<_, Vec<usize>>::default());
    for (position, operation) in operations.iter().enumerate() {
        let holder = (&operation.key, operation.process);
        match operation.f.as_str() {
            _ if operation.outcome == Outcome::Fail => {}
            "acquire" => held.entry(holder).or_default().push(position),
            "release" => {
                let Some(acquire) = held.get_mut(&holder).and_then(Vec::pop) else { continue };
                partners.extend([(acquire, position), (position, acquire)]);
            }
            _ => {}
        }
    }
    partners
}

/// Whether the operation adds to a state. A transaction or a compare-and-set is found by the version that it writes.
fn is_update(operation: &Operation) -> bool {
    let is_write = Class::of(&operation.f) == Some(Class::Write);
    is_write && !matches!(operation.f.as_str(), "get" | "txn" | "cas")
}

/// The names of a step of a transaction.
type StepKind = &'static [&'static str];
const READ: StepKind = &["r", "read"];
const WRITE: StepKind = &["w", "write", "append"];

/// The versions in the steps of one kind. `value` is the input or the output of the operation.
fn steps<'h>(
    operation: &'h Operation,
    value: &'h Value,
    kind: StepKind,
) -> impl Iterator<Item = Version<'h>> {
    let steps = match value {
        Value::List(steps) if operation.f.as_str() == "txn" => &steps[..],
        _ => &[],
    };
    let accesses = steps.iter().filter_map(move |step| access(step, kind));
    accesses.map(|(register, value)| (None, Some(register), value))
}

/// The register and the value of a step of that kind.
fn access(step: &Value, kind: StepKind) -> Option<(&Value, &Value)> {
    let Value::List(parts) = step else { return None };
    let [Value::Text(f), register, value] = &parts[..] else { return None };
    kind.contains(&f.as_str()).then_some((register, value))
}

impl Context<'_> {
    /// The operation at that position, as it would be without the rest of the history.
    pub fn adapted(&self, position: usize, operation: &Operation) -> Operation {
        if self.positions.contains(&position) {
            return without_reads(operation);
        }
        let mut operation = operation.clone();
        let omitted = self.omitted_sums.get(&operation.key.as_ref()).copied();
        if let (Some(sum), "read", Value::Int(value)) =
            (omitted, operation.f.as_str(), &operation.output)
        {
            operation.output = Value::Int(value.saturating_sub(sum));
        }
        operation
    }
}

/// What a writer has read would need a context of its own.
fn without_reads(writer: &Operation) -> Operation {
    let (f, input) = match (writer.f.as_str(), &writer.input, writer.written()) {
        ("cas", _, Some(new)) => (Function::Write, new.clone()),
        ("txn", Value::List(steps), _) => {
            let updates = steps.iter().filter(|step| access(step, READ).is_none());
            (writer.f.clone(), Value::list(updates.cloned()))
        }
        _ => return writer.clone(),
    };
    Operation { f, output: input.clone(), input, ..writer.clone() }
}
