//! The updates of one key, and those of them that explain the reads of a window.

use std::iter::successors;
use std::ops::RangeInclusive;

use crate::history::{Operation, Outcome, Time, Value};

/// The updates of a key that have not failed, in the order of their invocations.
#[derive(Default)]
pub(super) struct Updates {
    all: Vec<Update>,
    /// The invocation and the end of each `put`, which replaces the updates that had ended before it began.
    puts: Vec<(Time, Time)>,
}

struct Update {
    position: usize,
    invoke: Time,
    /// `Time::MAX` if it is indeterminate.
    end: Time,
    /// The nearest earlier update that ends later.
    outlasted_by: Option<usize>,
    amount: i64,
    /// With the earlier amounts. `None` unless all those updates add a number.
    sum: Option<i64>,
}

/// The updates that a window needs.
pub(super) struct Needed {
    pub positions: Vec<usize>,
    /// That of the other adds, if the key is a counter.
    pub omitted_sum: Option<i64>,
}

impl Updates {
    pub fn push(&mut self, operation: &Operation, position: usize) {
        let (invoke, is_ok) = (operation.invoke, operation.outcome == Outcome::Ok);
        let end = operation.complete.filter(|_| is_ok).unwrap_or(Time::MAX);
        let mut earlier =
            successors(self.all.len().checked_sub(1), |it| self.all[*it].outlasted_by);
        let outlasted_by = earlier.find(|it| self.all[*it].end > end);
        let (amount, previous_sum) = match (operation.f.as_str(), &operation.input) {
            ("add", Value::Int(amount)) => (*amount, self.all.last().map_or(Some(0), |it| it.sum)),
            _ => (0, None),
        };
        let sum = previous_sum.and_then(|it| it.checked_add(amount));
        self.all.push(Update { position, invoke, end, outlasted_by, amount, sum });
        if operation.f.as_str() == "put" {
            self.puts.push((invoke, end));
        }
    }

    /// For reads that return elements or a text. `None` if more than `limit` acknowledged updates are needed.
    pub fn since_last_put(&self, window: &RangeInclusive<Time>, limit: usize) -> Option<Needed> {
        let earlier =
            &self.puts[..self.puts.partition_point(|(invoke, _)| invoke < window.start())];
        let last = earlier.iter().rfind(|(_, end)| end < window.start());
        self.during(&(last.map_or(Time(0), |(invoke, _)| *invoke)..=*window.end()), limit)
    }

    /// Those that were open at some time of the span. `None` if more than `limit` of them were acknowledged.
    pub fn during(&self, span: &RangeInclusive<Time>, mut limit: usize) -> Option<Needed> {
        let begun = &self.all[..self.all.partition_point(|it| it.invoke <= *span.end())];
        let is_open = |update: &Update| update.end >= *span.start();
        // A slow or indeterminate update can precede the others by any distance, so the walk skips to it.
        let previous = |slot: &usize| match is_open(&begun[*slot]) {
            true => slot.checked_sub(1),
            false => begun[*slot].outlasted_by,
        };
        let visited = successors(begun.len().checked_sub(1), previous).map(|it| &begun[it]);
        let (mut positions, mut omitted_sum) = (Vec::new(), begun.last()?.sum);
        for update in visited.filter(|it| is_open(it)) {
            limit = limit.checked_sub(usize::from(update.end != Time::MAX))?;
            positions.push(update.position);
            omitted_sum = omitted_sum.and_then(|it| it.checked_sub(update.amount));
        }
        Some(Needed { positions, omitted_sum })
    }
}

#[cfg(test)]
mod tests {
    use rand::{Rng, SeedableRng};
    use rand_chacha::ChaCha8Rng;

    use super::*;
    use crate::notation;

    #[test]
    fn a_span_needs_the_adds_that_overlap_it_and_the_sum_of_those_before() {
        let random = &mut ChaCha8Rng::seed_from_u64(1);
        let amount = |start: usize| start as i64 % 7 + 1;
        let lines = (0..200).map(|start| {
            let length = [1, 3, 60, 0][random.random_range(0..4)];
            let end = if length == 0 { String::new() } else { (start + length).to_string() };
            format!("{start} add {} {start}..{end}\n", amount(start))
        });
        let operations = notation::history(&String::from_iter(lines)).operations;
        let mut updates = Updates::default();
        operations.iter().enumerate().for_each(|(position, it)| updates.push(it, position));
        for start in 0..200 {
            let span = Time(start)..=Time(start + 5);
            let begun = (0..operations.len()).filter(|it| operations[*it].invoke <= *span.end());
            let has_ended = |it: &usize| operations[*it].complete.is_some_and(|it| it.0 < start);
            let (ended, open): (Vec<_>, Vec<_>) = begun.rev().partition(has_ended);
            let sum = Some(ended.into_iter().map(amount).sum());
            let needed = updates.during(&span, usize::MAX).unwrap();
            assert_eq!((needed.positions, needed.omitted_sum), (open, sum), "from {start}");
            assert!(updates.during(&span, 0).is_none());
        }
    }
}
