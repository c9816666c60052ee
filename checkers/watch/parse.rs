//! The operations of one prefix as writes and subscriptions.

use std::collections::BTreeMap;
use std::fmt;

use rustc_hash::FxHashMap;

use super::response::{Event, Response};
use crate::evidence::{malformed, refusal};
use crate::history::{Operation, Outcome, Value};

/// A put, or a deletion if the value is nil.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Change<'h> {
    pub name: &'h Value,
    pub value: &'h Value,
}

impl Change<'_> {
    pub fn is_put(&self) -> bool {
        *self.value != Value::Nil
    }
}

impl fmt::Display for Change<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.is_put() {
            true => write!(f, "put {:#}={:#}", self.name, self.value),
            false => write!(f, "delete {:#}", self.name),
        }
    }
}

/// Whether all of `part` is in the sorted `whole`.
pub fn is_within<'h>(part: &[Change<'h>], whole: &[Change<'h>]) -> bool {
    part.iter().all(|change| whole.binary_search(change).is_ok())
}

pub struct Write<'h> {
    pub operation: &'h Operation,
    /// Sorted.
    pub requested: Vec<Change<'h>>,
    /// The revision and its sorted events, if the write was acknowledged and changed anything.
    pub effect: Option<(i64, Vec<Change<'h>>)>,
}

pub enum Item<'h> {
    /// Consecutive events of one revision in one response.
    Events {
        /// Sorted and distinct.
        changes: Vec<Change<'h>>,
        /// An event that the response has twice.
        repeated: Option<Change<'h>>,
    },
    Progress,
    Compacted,
}

pub struct Delivery<'h> {
    pub receive: &'h Operation,
    pub revision: i64,
    pub item: Item<'h>,
}

impl<'h> Delivery<'h> {
    pub fn changes(&self) -> Option<&[Change<'h>]> {
        match &self.item {
            Item::Events { changes, .. } => Some(changes),
            Item::Progress | Item::Compacted => None,
        }
    }
}

pub struct Subscription<'h> {
    pub watch: &'h Operation,
    /// `None` if it starts after the current revision.
    pub from: Option<i64>,
    /// The node's revision when it was created.
    pub created: i64,
    pub deliveries: Vec<Delivery<'h>>,
}

#[derive(Default)]
pub struct Prefix<'h> {
    /// In the order of their invocations, like the subscriptions.
    pub writes: Vec<Write<'h>>,
    pub subscriptions: Vec<Subscription<'h>>,
    /// By process, whatever their outcome.
    pub last_watches: BTreeMap<u64, &'h Operation>,
    /// The position in `writes` of each put.
    puts: FxHashMap<Change<'h>, usize>,
}

pub fn is_write(operation: &Operation) -> bool {
    matches!(operation.f.as_str(), "put" | "delete" | "batch")
}

impl<'h> Prefix<'h> {
    /// # Errors
    /// A sentence that names the first malformed operation.
    pub fn parse(operations: &[&'h Operation]) -> Result<Prefix<'h>, String> {
        let mut prefix = Prefix::default();
        // The position of each process's open subscription.
        let mut open: FxHashMap<u64, usize> = FxHashMap::default();
        for &operation in operations {
            operation.interval()?;
            let (process, is_ok) = (operation.process, operation.outcome == Outcome::Ok);
            match operation.f.as_str() {
                _ if is_write(operation) => prefix.add_write(operation)?,
                "watch" => {
                    open.remove(&process);
                    prefix.last_watches.insert(process, operation);
                    if is_ok {
                        open.insert(process, prefix.subscriptions.len());
                        prefix.subscriptions.push(subscription(operation)?);
                    }
                }
                "receive" if is_ok => {
                    let deliveries = deliveries(operation)?;
                    if let Some(position) = open.get(&process) {
                        prefix.subscriptions[*position].deliveries.extend(deliveries);
                    } else if !deliveries.is_empty() {
                        let index = operation.index;
                        return Err(format!("operation {index}: `receive` without a subscription"));
                    }
                }
                // Responses may have been lost with it.
                "receive" => drop(open.remove(&process)),
                "progress" | "unwatch" => {}
                _ => {
                    let supported = "this model supports put, delete, batch, watch, receive, \
                                     progress and unwatch";
                    return Err(refusal(operation, supported));
                }
            }
        }
        Ok(prefix)
    }

    /// The write that requested this put.
    pub fn writer(&self, put: &Change<'h>) -> Option<&Write<'h>> {
        self.puts.get(put).map(|position| &self.writes[*position])
    }

    fn add_write(&mut self, operation: &'h Operation) -> Result<(), String> {
        let expected = "[[name value] ...] with distinct names";
        let requested = requested(&operation.input)
            .ok_or_else(|| malformed(operation, expected, &operation.input))?;
        for put in requested.iter().filter(|change| change.is_put()) {
            if self.puts.insert(*put, self.writes.len()).is_some() {
                let index = operation.index;
                return Err(format!("operation {index}: {put} is repeated; values must be unique"));
            }
        }
        let expected = "[revision [deleted name ...]]";
        let effect = (operation.outcome == Outcome::Ok).then(|| {
            effect(&requested, &operation.output)
                .ok_or_else(|| malformed(operation, expected, &operation.output))
        });
        let effect = effect.transpose()?.filter(|(_, events)| !events.is_empty());
        self.writes.push(Write { operation, requested, effect });
        Ok(())
    }
}

fn requested(input: &Value) -> Option<Vec<Change<'_>>> {
    let Value::List(pairs) = input else { return None };
    let changes =
        pairs.iter().map(|pair| pair.as_pair().map(|(name, value)| Change { name, value }));
    let mut changes: Vec<Change<'_>> = changes.collect::<Option<_>>()?;
    changes.sort_unstable();
    changes.windows(2).all(|pair| pair[0].name != pair[1].name).then_some(changes)
}

fn effect<'h>(requested: &[Change<'h>], output: &Value) -> Option<(i64, Vec<Change<'h>>)> {
    let (Value::Int(revision), Value::List(deleted)) = output.as_pair()? else { return None };
    let events = requested.iter().filter(|it| it.is_put() || deleted.contains(it.name));
    let events: Vec<Change<'h>> = events.copied().collect();
    let deletions = events.iter().filter(|it| !it.is_put()).count();
    (deletions == deleted.len()).then_some((*revision, events))
}

fn subscription(watch: &Operation) -> Result<Subscription<'_>, String> {
    let from = match &watch.input {
        Value::Nil => None,
        Value::Int(from) => Some(*from),
        other => return Err(malformed(watch, "a revision or nil", other)),
    };
    let Value::Int(created) = watch.output else {
        return Err(malformed(watch, "the current revision", &watch.output));
    };
    Ok(Subscription { watch, from, created, deliveries: Vec::new() })
}

fn deliveries(receive: &Operation) -> Result<Vec<Delivery<'_>>, String> {
    let responses = Response::parse_all(&receive.output)
        .ok_or_else(|| malformed(receive, "a list of watch responses", &receive.output))?;
    let mut deliveries = Vec::new();
    let mut add = |revision, item| deliveries.push(Delivery { receive, revision, item });
    for response in responses {
        match response {
            Response::Events(events) => {
                for events in events.chunk_by(|one, next| one.revision == next.revision) {
                    add(events[0].revision, group(events));
                }
            }
            Response::Progress(revision) => add(revision, Item::Progress),
            Response::Compacted(revision) => add(revision, Item::Compacted),
            Response::Closed => {}
        }
    }
    Ok(deliveries)
}

fn group<'h>(events: &[Event<'h>]) -> Item<'h> {
    let mut changes: Vec<Change<'h>> =
        events.iter().map(|event| Change { name: event.name, value: event.value }).collect();
    changes.sort_unstable();
    let repeated = changes.windows(2).find(|pair| pair[0] == pair[1]).map(|pair| pair[0]);
    changes.dedup();
    Item::Events { changes, repeated }
}
