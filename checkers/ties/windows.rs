//! A first order for the ties of a long history, found in overlapping windows.
//!
//! A window lacks the state that precedes it, so its order is only a guess. A violation that spans several windows,
//! as in a long queue, is repaired by a further pass with longer ones. The search on the whole history verifies the
//! last guess, and has few ties left to repair.

use std::collections::BTreeSet;
use std::ops::Range;

use super::layout::{Ties, Transition};
use super::past::{Context, Past};
use super::{Decision, STEPS_PER_CHECK, Search};
use crate::finding::Finding;
use crate::history::History;
use crate::limits::Budget;

/// The transitions that two neighbouring windows share: at least so many, and so many times the usual tie.
const OVERLAP: (usize, usize) = (32, 6);
/// The length of a window, in overlaps.
const LENGTH: usize = 4;
/// A history of fewer windows is searched quickly as a whole.
const FEWEST_WINDOWS: usize = 4;
/// The windows of each pass are so many times as long as those of the previous one.
const GROWTH: usize = 6;
/// The search of a window may check it so often.
const CHECKS_PER_WINDOW: u64 = 2_500;
/// How often the operations of a counterexample are removed from a window that is invalid in every order.
const MOST_REMOVALS: usize = 24;
/// After so many windows in a row without an order, the model probably depends on more of the past.
const MOST_FAILURES: usize = 8;

type Check<'c> = &'c dyn Fn(&History) -> Finding;

/// The ties in a better order, and the finding of that order. `None` if the history is short.
pub(super) fn presort<'h>(
    ties: &Ties<'h>,
    check: Check<'_>,
    budget: &Budget<'_>,
) -> Option<(Ties<'h>, Finding)> {
    let (history, total) = (ties.history, ties.transitions.len());
    let fits = |overlap: usize| FEWEST_WINDOWS * LENGTH * overlap <= total;
    let mut overlap = OVERLAP.0.max(OVERLAP.1 * total.div_ceil(ties.ranges.len()));
    if !fits(overlap) {
        return None;
    }
    let (past, mut transitions) = (Past::of(history), ties.transitions.clone());
    loop {
        let is_complete = sort_windows(ties, &mut transitions, overlap, &past, check, budget);
        let sorted = Ties::new(history, transitions);
        let finding = check(&sorted.in_recorded_order());
        overlap *= GROWTH;
        if !(finding.validity.is_invalid() && is_complete && fits(overlap)) {
            return Some((sorted, finding));
        }
        transitions = sorted.transitions;
    }
}

/// Sorts `transitions`, which are those of `ties` in some order. Returns false if it gives up before the last window.
fn sort_windows<'h>(
    ties: &Ties<'h>,
    transitions: &mut [Transition],
    overlap: usize,
    past: &Past<'h>,
    check: Check<'_>,
    budget: &Budget<'_>,
) -> bool {
    let (total, mut failures) = (transitions.len(), 0);
    let whole_tie = |position: usize| &ties.ranges[ties.transitions[position.min(total - 1)].tie];
    for start in (0..total).step_by((LENGTH - 1) * overlap) {
        let range: Range<usize> = whole_tie(start).start..whole_tie(start + LENGTH * overlap).end;
        let own = &mut transitions[range];
        let window = Window::around(ties.history, own, past);
        failures = if window.sort(own, check, budget).is_some() { 0 } else { failures + 1 };
        if failures == MOST_FAILURES || budget.is_over() {
            return false;
        }
    }
    true
}

/// The operations around some ties.
struct Window<'h> {
    whole: &'h History,
    /// In the whole history, in ascending order.
    positions: Vec<usize>,
    context: Context<'h>,
}

impl<'h> Window<'h> {
    fn around(whole: &'h History, transitions: &[Transition], past: &Past<'h>) -> Window<'h> {
        let begun = transitions.iter().map(|it| it.begun);
        let (first, last) = (begun.clone().min().unwrap_or(0), begun.max().unwrap_or(0));
        let own = BTreeSet::from_iter((first..=last).chain(transitions.iter().map(|it| it.ended)));
        let context = past.context(&own);
        let positions = own.union(&context.positions).copied().collect();
        Window { whole, positions, context }
    }

    fn history(&self) -> History {
        let operations =
            self.positions.iter().map(|it| self.context.adapted(*it, &self.whole.operations[*it]));
        History { operations: operations.collect(), nemesis: Vec::new(), end: self.whole.end }
    }

    /// Puts the transitions into an order in which the window is not invalid. `None` if it finds none.
    fn sort(
        mut self,
        transitions: &mut [Transition],
        check: Check<'_>,
        budget: &Budget<'_>,
    ) -> Option<()> {
        let history = self.history();
        if !check(&self.ties(&history, transitions).0.in_recorded_order()).validity.is_invalid() {
            return Some(());
        }
        let history = self.without_unexplained(history, check)?;
        let (ties, slots) = self.ties(&history, transitions);
        let first = check(&ties.in_recorded_order());
        let steps = CHECKS_PER_WINDOW * (history.operations.len() as u64 + STEPS_PER_CHECK);
        let search = Search::new(&ties, check, budget.apart(steps));
        let Ok(Decision::Possible(_, order)) = search.run(first) else { return None };
        let sorted = Vec::from_iter(order.iter().map(|it| transitions[slots[*it]]));
        for (slot, transition) in slots.iter().zip(sorted) {
            transitions[*slot] = transition;
        }
        transitions.chunk_by_mut(|one, next| one.tie == next.tie).for_each(restore_process_order);
        Some(())
    }

    /// Removes the operations that only the rest of the history explains.
    fn without_unexplained(&mut self, mut history: History, check: Check<'_>) -> Option<History> {
        for _ in 0..MOST_REMOVALS {
            let finding = check(&history);
            let Some(witness) = finding.validity.witness() else { return Some(history) };
            let is_listed = |position: usize| {
                witness
                    .operations
                    .iter()
                    .any(|it| it.index == self.whole.operations[position].index)
            };
            self.positions = self.positions.iter().copied().filter(|it| !is_listed(*it)).collect();
            history = self.history();
        }
        None
    }

    /// The ties of the transitions whose operations it has, and the position of each of those in `transitions`.
    fn ties<'w>(&self, history: &'w History, transitions: &[Transition]) -> (Ties<'w>, Vec<usize>) {
        let local = |(slot, it): (usize, &Transition)| {
            let [ended, begun] =
                [it.ended, it.begun].map(|it| self.positions.binary_search(&it).ok());
            Some((Transition { ended: ended?, begun: begun?, ..*it }, slot))
        };
        let (own, slots) = transitions.iter().enumerate().filter_map(local).unzip();
        (Ties::new(history, own), slots)
    }
}

/// A transition that the window lacked has kept its place, while others of its process may have passed it.
fn restore_process_order(tie: &mut [Transition]) {
    let mut slots = Vec::from_iter(0..tie.len());
    slots.sort_by_key(|it| tie[*it].process);
    let mut sorted = tie.to_vec();
    sorted.sort_by_key(|it| (it.process, it.begun));
    for (slot, transition) in slots.into_iter().zip(sorted) {
        tie[slot] = transition;
    }
}
