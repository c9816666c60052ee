//! Finds a valid assignment of indeterminate removals by tightening deadlines.
//!
//! The i-th removal goes to the value with the i-th deadline. The first deadlines are only upper
//! bounds, so a few values get a removal that begins too late. Each conflict is local. Bisection finds
//! the value in it with the latest removal, and then the latest removal that would resolve it. That is
//! the value's new deadline, and the pairing is repeated.
//!
//! This is a heuristic: success proves that the history is valid, and failure proves nothing.

use super::assign::{Budget, Rule, holds, overdue};
use super::cover::{self, Cover};
use super::items::{AFTER_ALL, Item, Items, Span};

/// Whether a valid assignment was found. `order` has the deadline and the number of each value that no
/// response returned, sorted by deadline.
pub(super) fn finds_assignment(
    items: &Items,
    rule: Rule,
    mut order: Vec<(u64, u32)>,
    budget: &mut Budget<'_>,
) -> bool {
    let mut assigned = Items { items: items.items.clone(), ..items.alone(&[], &items.empties) };
    let mut deadlines = vec![AFTER_ALL; items.items.len()];
    while overdue(items, &order).is_none() && budget.spend(items.items.len()) {
        let starts = items.unanswered.iter().copied().chain(std::iter::repeat(AFTER_ALL));
        for ((_, number), start) in order.iter().zip(starts) {
            let item = &mut assigned.items[*number as usize];
            item.remove_start = start.max(item.add_start);
        }
        let Some(conflicts) = conflicts(&assigned, rule, budget) else { return false };
        if conflicts.is_empty() {
            return true;
        }
        for conflict in conflicts {
            let Some((number, deadline)) = conflict.resolve(&assigned, rule, budget) else {
                return false;
            };
            deadlines[number as usize] = deadline.min(deadlines[number as usize]);
        }
        for (deadline, number) in &mut order {
            *deadline = deadlines[*number as usize].min(*deadline);
        }
        order.sort_by_key(|(deadline, _)| *deadline);
    }
    false
}

/// Values that have no order under the current assignment.
#[derive(Debug, Clone, Default)]
struct Conflict {
    numbers: Vec<u32>,
    /// The removal that found nothing although one of them was inside, if that is the conflict.
    empty: Option<Span>,
}

/// At most one conflict of each kind for each stretch of cores; `None` if the budget is spent.
fn conflicts(assigned: &Items, rule: Rule, budget: &mut Budget<'_>) -> Option<Vec<Conflict>> {
    let item = |number: &u32| assigned.items[*number as usize];
    let stuck = (rule.stuck)(&assigned.items);
    let stretches = Cover::of(&stuck.iter().map(item).collect::<Vec<_>>());
    let mut conflicts = vec![Conflict::default(); stretches.len().max(1)];
    for number in &stuck {
        conflicts[stretches.number(item(number).add_finish)].numbers.push(*number);
    }
    conflicts.retain(|conflict| !conflict.numbers.is_empty());
    let all = Cover::of(&assigned.items);
    let mut blocked = cover::blocked(assigned);
    blocked.sort_by_key(|empty| empty.finish);
    blocked.dedup_by_key(|empty| all.number(empty.start));
    for empty in blocked {
        // A scan costs much less than a test.
        budget.spend(assigned.items.len() / 64).then_some(())?;
        let overlaps = |number: &u32| {
            item(number).core().is_some_and(|(from, to)| from < empty.finish && empty.start < to)
        };
        let numbers = (0..assigned.items.len() as u32).filter(overlaps).collect();
        conflicts.push(Conflict { numbers, empty: Some(empty) });
    }
    Some(conflicts)
}

impl Conflict {
    /// A value and a deadline that is earlier than its current removal.
    fn resolve(
        mut self,
        assigned: &Items,
        rule: Rule,
        budget: &mut Budget<'_>,
    ) -> Option<(u32, u64)> {
        let item = |number: &u32| assigned.items[*number as usize];
        self.numbers.sort_by_key(|number| item(number).stays().then(|| item(number).remove_start));
        let mut part: Vec<Item> = self.numbers.iter().map(item).collect();
        let empties = Items { empties: Vec::from_iter(self.empty), ..Items::default() };
        let mut is_valid = |part: &[Item]| budget.spend(part.len()) && holds(&empties, part, rule);
        let returned = part.partition_point(|item| !item.stays());
        let lengths: Vec<usize> = (returned..=part.len()).collect();
        let valid = lengths.partition_point(|length| is_valid(&part[..*length]));
        // Nothing helps if the returned values alone have no order.
        let culprit = lengths[valid.checked_sub(1)?];
        let too_late = part.get(culprit)?.remove_start;
        part.truncate(culprit + 1);
        let earlier = assigned.unanswered.partition_point(|start| *start < too_late);
        let in_time = assigned.unanswered[..earlier].partition_point(|start| {
            part[culprit].remove_start = part[culprit].add_start.max(*start);
            is_valid(&part)
        });
        Some((self.numbers[culprit], assigned.unanswered[in_time.checked_sub(1)?]))
    }
}
