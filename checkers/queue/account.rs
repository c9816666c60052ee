//! Counts what happened to each value of one queue, for the checks in [`total`](super::total).

use super::items::{AFTER_ALL, Fault, Items, Span, span};
use super::telling::Explainer;
use super::total::{Report, TOTAL_QUEUE};
use super::{WORDS, order};
use crate::finding::{Relation, Witness};
use crate::history::{Operation, Outcome, Value};
use crate::numbering::Numbering;
use crate::words::{count, few};

/// What was done with one value.
#[derive(Debug, Default)]
struct Entry {
    attempts: usize,
    /// Acknowledged enqueues: when they ended, and which they are.
    acknowledged: Vec<(u64, u32)>,
    /// Operations that returned the value, in the order of the history.
    removals: Vec<u32>,
}

impl Entry {
    fn unexpected(&self) -> usize {
        if self.attempts == 0 { self.removals.len() } else { 0 }
    }

    fn duplicated(&self) -> usize {
        self.removals.len().saturating_sub(self.attempts) - self.unexpected()
    }

    /// How many came out of those whose enqueue was not acknowledged.
    fn recovered(&self) -> usize {
        self.removals.len().min(self.attempts).saturating_sub(self.acknowledged.len())
    }

    /// The acknowledged enqueues whose value never came out.
    fn outstanding(&self) -> &[(u64, u32)] {
        &self.acknowledged[self.removals.len().min(self.acknowledged.len())..]
    }
}

/// All values of one queue.
#[derive(Debug, Default)]
pub(super) struct Account {
    entries: Vec<Entry>,
    /// Dequeues and drains that found the queue empty.
    empties: Vec<Span>,
    /// When dequeues without an answer began, in order.
    unanswered: Vec<u64>,
    /// When the first drain without an answer began.
    undone: Option<u64>,
    pub observations: usize,
    drained: bool,
}

/// The acknowledged enqueues that were lost at the latest when an operation found nothing.
#[derive(Debug, Default)]
struct Loss {
    lost: usize,
    /// Enough of them that removals without an answer are no excuse, and the operation.
    proof: Option<(Vec<u32>, Span)>,
}

impl Account {
    pub fn of(operations: &[&Operation]) -> Result<Account, String> {
        let mut account = Account::default();
        let mut numbers = Numbering::of(operations.len());
        for (source, operation) in operations.iter().enumerate() {
            account.take(&mut numbers, operation, source as u32)?;
        }
        account.unanswered.sort_unstable();
        for entry in &mut account.entries {
            entry.acknowledged.sort_unstable();
        }
        Ok(account)
    }

    fn take<'a>(
        &mut self,
        numbers: &mut Numbering<'a>,
        operation: &'a Operation,
        source: u32,
    ) -> Result<(), String> {
        let name = operation.f.as_str();
        if !TOTAL_QUEUE.functions.contains(&name) {
            return Err(format!(
                "operation {} is `{}`; a queue has enqueue, dequeue and drain",
                operation.index, operation.f
            ));
        }
        if operation.outcome == Outcome::Fail {
            return Ok(());
        }
        let span = span(operation, source)?;
        let answered = operation.outcome == Outcome::Ok;
        self.observations += usize::from(answered && name != "enqueue");
        match (name, &operation.output) {
            ("enqueue", _) if operation.input == Value::Nil => {
                return Err(format!(
                    "operation {} is an enqueue of nil, which is indistinguishable from an empty queue",
                    operation.index
                ));
            }
            ("enqueue", _) => {
                let entry = self.entry(numbers, &operation.input);
                entry.attempts += 1;
                if answered {
                    entry.acknowledged.push((span.finish, source));
                }
            }
            ("dequeue", _) if !answered => self.unanswered.push(span.start),
            ("dequeue", Value::Nil) => self.empties.push(span),
            ("dequeue", value) => self.entry(numbers, value).removals.push(source),
            _ if !answered => {
                let earliest = self.undone.map_or(span.start, |start| start.min(span.start));
                self.undone = Some(earliest);
            }
            (_, Value::List(values)) => {
                for value in values {
                    self.entry(numbers, value).removals.push(source);
                }
                self.empties.push(span);
                self.drained = true;
            }
            (_, other) => {
                return Err(format!(
                    "operation {} is a drain that returned {other:#}; a drain returns a list",
                    operation.index
                ));
            }
        }
        Ok(())
    }

    fn entry<'a>(&mut self, numbers: &mut Numbering<'a>, value: &'a Value) -> &mut Entry {
        let number = numbers.number(value) as usize;
        if number == self.entries.len() {
            self.entries.push(Entry::default());
        }
        &mut self.entries[number]
    }

    /// All acknowledged enqueues whose value never came out, by their ends.
    fn outstanding(&self) -> Vec<(u64, u32)> {
        let outstanding = self.entries.iter().flat_map(Entry::outstanding);
        let mut outstanding: Vec<(u64, u32)> = outstanding.copied().collect();
        outstanding.sort_unstable();
        outstanding
    }

    fn loss(&self) -> Loss {
        let outstanding = self.outstanding();
        let mut loss = Loss::default();
        for &empty in &self.empties {
            if self.undone.is_some_and(|start| start <= empty.finish) {
                continue;
            }
            let missing = outstanding.partition_point(|(finish, _)| *finish < empty.start);
            let excused = self.unanswered.partition_point(|start| *start <= empty.finish);
            if missing.saturating_sub(excused) > loss.lost {
                let proof = outstanding[..=excused].iter().map(|(_, source)| *source).collect();
                loss = Loss { lost: missing - excused, proof: Some((proof, empty)) };
            }
        }
        loss
    }

    pub fn report(&self, operations: &[&Operation]) -> Report {
        let total = |count: fn(&Entry) -> usize| -> usize { self.entries.iter().map(count).sum() };
        let lost = self.loss().lost;
        let order = match Items::collect(operations, &WORDS) {
            Ok(items) if !self.drained && items.repeated.is_none() => {
                let mut items = items;
                items.pair_in_order();
                // One that never came out is lost or remains, and is counted there.
                items.items.retain(|item| item.remove_start < AFTER_ALL);
                Some(order::check(&items.items).violations)
            }
            _ => None,
        };
        Report {
            attempts: total(|entry| entry.attempts),
            acknowledged: total(|entry| entry.acknowledged.len()),
            dequeued: total(|entry| entry.removals.len()),
            recovered: total(Entry::recovered),
            lost,
            duplicated: total(Entry::duplicated),
            unexpected: total(Entry::unexpected),
            out_of_order: order,
            remaining: total(|entry| entry.outstanding().len()).saturating_sub(lost),
        }
    }

    /// A counterexample for a value that was never enqueued.
    pub fn unexpected(&self, explainer: &Explainer<'_>) -> Option<Witness> {
        let entry = self.entries.iter().find(|entry| entry.unexpected() > 0)?;
        Some(explainer.fault(Fault::NeverAdded { remove: entry.removals[0] }))
    }

    /// A counterexample for a value that was dequeued more often than it was enqueued.
    pub fn duplicated(&self, explainer: &Explainer<'_>) -> Option<Witness> {
        let entry = self.entries.iter().find(|entry| entry.duplicated() > 0)?;
        let removals = &entry.removals[..=entry.attempts];
        let by: Vec<String> = removals.iter().map(|source| explainer.who(*source)).collect();
        let sentence = format!(
            "one value was enqueued at most {} but dequeued {}: {}",
            count(entry.attempts, "time"),
            count(removals.len(), "time"),
            few(&by, "and")
        );
        Some(explainer.witness(sentence, removals, &[]))
    }

    /// A counterexample for a lost value.
    pub fn lost(&self, explainer: &Explainer<'_>) -> Option<Witness> {
        let (lost, empty) = self.loss().proof?;
        let names: Vec<String> = lost.iter().map(|source| explainer.who(*source)).collect();
        let last = lost.last().map(|source| explainer.operations[*source as usize].complete);
        let sentence = format!(
            "{} acknowledged by {} and never dequeued, but {} began at {} and found the queue \
             empty{}",
            match names.as_slice() {
                [one] => format!("{one} was"),
                more => format!("{} were", few(more, "and")),
            },
            explainer.instant(last.flatten().unwrap_or_default().0),
            explainer.who(empty.source),
            explainer.instant(empty.start),
            match lost.len() - 1 {
                0 => String::new(),
                excused => format!(" (indeterminate dequeues explain only {excused} of them)"),
            }
        );
        let arrow = |source: &u32| (*source, empty.source, Relation::RealTime);
        let arrows: Vec<_> = lost.iter().map(arrow).collect();
        let mut sources = lost;
        sources.push(empty.source);
        Some(explainer.witness(sentence, &sources, &arrows))
    }
}
