//! The operations outside a window that explain what its reads returned.

use rustc_hash::FxHashMap;

use crate::availability::Class;
use crate::history::{History, Name, Operation, Outcome, Time, Value};

/// A key's updates are added only if they are at most so many times as many as the window has operations and elements.
const MOST_UPDATES: usize = 4;

type Key<'h> = Option<&'h Name>;

pub(super) struct Past<'h> {
    operations: &'h [Operation],
    /// The positions of the operations that write each value of each register, in ascending order.
    writers: FxHashMap<(Key<'h>, &'h Value), Vec<usize>>,
    updates: FxHashMap<Key<'h>, Vec<Update>>,
}

/// An update that has not failed. Its other fields cover the earlier updates of its key too.
struct Update {
    position: usize,
    latest_end: Time,
    /// `None` unless all add a number.
    sum: Option<i64>,
}

/// What a window needs beside its own operations.
#[derive(Default)]
pub(super) struct Context<'h> {
    pub positions: Vec<usize>,
    /// For each counter, the sum of the adds that are left out.
    pub omitted_sums: FxHashMap<Key<'h>, i64>,
}

impl<'h> Past<'h> {
    pub fn of(history: &'h History) -> Past<'h> {
        let operations = &history.operations[..];
        let mut past =
            Past { operations, writers: FxHashMap::default(), updates: FxHashMap::default() };
        for (position, operation) in operations.iter().enumerate() {
            let key = operation.key.as_ref();
            if let Some(value) = operation.written() {
                past.writers.entry((key, value)).or_default().push(position);
            }
            if Class::of(&operation.f) == Some(Class::Write) && operation.outcome != Outcome::Fail {
                let updates = past.updates.entry(key).or_default();
                updates.push(Update::after(updates.last(), operation, position));
            }
        }
        past
    }

    /// `own` are the positions of the window's operations.
    pub fn context(&self, own: &[usize]) -> Context<'h> {
        let operations = || own.iter().map(|it| &self.operations[*it]);
        let start = operations().map(|it| it.invoke).min().unwrap_or_default();
        let end = operations().filter_map(|it| it.complete).max().unwrap_or_default();
        // For each key, the most elements that an operation returned. `None` if it returned only numbers.
        let mut sizes: FxHashMap<Key<'h>, Option<usize>> = FxHashMap::default();
        for operation in operations() {
            let size = match &operation.output {
                Value::List(elements) => Some(elements.len()),
                Value::Int(_) if Class::of(&operation.f) == Some(Class::Read) => None,
                _ => continue,
            };
            let largest = sizes.entry(operation.key.as_ref()).or_default();
            *largest = size.max(*largest);
        }
        let mut context = Context::default();
        context.positions.extend(own.iter().flat_map(|it| self.writers_seen_by(*it)));
        for (key, size) in sizes {
            let all = self.updates.get(&key).map_or(&[][..], Vec::as_slice);
            let begun =
                &all[..all.partition_point(|it| self.operations[it.position].invoke <= end)];
            let settled = match size {
                Some(_) => 0,
                None if begun.last().is_some_and(|it| it.sum.is_some()) => {
                    begun.partition_point(|it| it.latest_end < start)
                }
                None => continue,
            };
            if begun.len() - settled <= MOST_UPDATES * (own.len() + size.unwrap_or(0)) {
                context.positions.extend(begun[settled..].iter().map(|it| it.position));
                let omitted = begun[..settled].last().and_then(|it| it.sum);
                context.omitted_sums.extend(omitted.map(|sum| (key, sum)));
            }
        }
        context
    }

    /// The nearest writes before and after a read of the value that it returned.
    fn writers_seen_by(&self, position: usize) -> &[usize] {
        let operation = &self.operations[position];
        let found = self.writers.get(&(operation.key.as_ref(), &operation.output));
        let all = found.filter(|_| operation.written().is_none()).map_or(&[][..], Vec::as_slice);
        let next = all.partition_point(|it| *it < position);
        &all[next.saturating_sub(1)..all.len().min(next + 1)]
    }
}

impl Update {
    fn after(previous: Option<&Update>, operation: &Operation, position: usize) -> Update {
        let end =
            operation.complete.filter(|_| operation.outcome == Outcome::Ok).unwrap_or(Time::MAX);
        let sum = match (operation.f.as_str(), &operation.input) {
            ("add", Value::Int(amount)) => {
                previous.map_or(Some(0), |it| it.sum).and_then(|it| it.checked_add(*amount))
            }
            _ => None,
        };
        Update { position, latest_end: previous.map_or(end, |it| it.latest_end.max(end)), sum }
    }
}

impl Context<'_> {
    /// The operation as it would be without the omitted adds.
    pub fn rebased(&self, operation: &Operation) -> Operation {
        let mut operation = operation.clone();
        let omitted = self.omitted_sums.iter().find(|(key, _)| **key == operation.key.as_ref());
        if let (Some((_, sum)), "read", Value::Int(value)) =
            (omitted, operation.f.as_str(), &operation.output)
        {
            operation.output = Value::Int(value.saturating_sub(*sum));
        }
        operation
    }
}
