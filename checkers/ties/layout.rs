//! Finds the ties of a history, and gives their events distinct times.
//!
//! In a tie, an invocation that follows no completion of its process comes first, and a completion that precedes no
//! invocation comes last. That orders no operations. Only the transitions in between have an order that matters.

use std::ops::Range;

use rustc_hash::{FxHashMap, FxHashSet};

use crate::history::{History, Operation, Time};

/// A process completes an operation and invokes its next at the same time.
#[derive(Clone, Copy)]
pub(super) struct Transition {
    pub time: Time,
    pub process: u64,
    /// The positions of the two operations in the history.
    pub ended: usize,
    pub begun: usize,
    /// The position of its tie.
    pub tie: usize,
}

/// The transitions of a history. An **order** is a list of their positions, sorted by tie, in which those of one
/// process ascend. It may omit some.
pub(crate) struct Ties<'h> {
    pub(super) history: &'h History,
    /// In the order of their invocations.
    pub(super) transitions: Vec<Transition>,
    /// The transitions of each tie.
    pub(super) ranges: Vec<Range<usize>>,
    /// For each tie, whether it has transitions of several processes.
    is_contested: Vec<bool>,
}

impl<'h> Ties<'h> {
    /// `None` if the history has no tie.
    pub fn of(history: &'h History) -> Option<Ties<'h>> {
        let mut transitions = transitions(history);
        if transitions.is_empty() || history.operations.iter().all(is_untimed_transaction) {
            return None;
        }
        transitions.sort_by_key(|transition| transition.time);
        Some(Ties::new(history, transitions))
    }

    /// `transitions` are sorted by time. Their order within each tie counts as the recorded one.
    pub(super) fn new(history: &'h History, mut transitions: Vec<Transition>) -> Ties<'h> {
        let (mut ranges, mut is_contested) = (Vec::<Range<usize>>::new(), Vec::new());
        for tie in transitions.chunk_by_mut(|one, next| one.time == next.time) {
            let start = ranges.last().map_or(0, |range| range.end);
            tie.iter_mut().for_each(|transition| transition.tie = ranges.len());
            ranges.push(start..start + tie.len());
            is_contested.push(tie.iter().any(|it| it.process != tie[0].process));
        }
        Ties { history, transitions, ranges, is_contested }
    }

    /// The times of the ties that have several orders.
    pub fn contested(&self) -> impl Iterator<Item = Time> {
        let contested = self.ranges.iter().zip(&self.is_contested).filter(|(_, it)| **it);
        contested.map(|(range, _)| self.transitions[range.start].time)
    }

    /// The history with each tie in the order in which its operations are listed.
    pub fn in_recorded_order(&self) -> History {
        self.apply(&Vec::from_iter(0..self.transitions.len()))
    }

    /// As [`Ties::in_recorded_order`], with every operation at its old position.
    pub fn in_recorded_order_unsorted(&self) -> History {
        self.retime(&Vec::from_iter(0..self.transitions.len()))
    }

    /// The history in which the listed transitions happen one after the other. It has only the precedences that
    /// every completion of `order` has.
    pub(super) fn apply(&self, order: &[usize]) -> History {
        let mut history = self.retime(order);
        history.operations.sort_by_key(|operation| operation.invoke);
        history
    }

    fn retime(&self, order: &[usize]) -> History {
        let order = self.with_uncontested(order);
        let times = Vec::from_iter(order.iter().map(|it| self.transitions[*it].time));
        // Each listed transition delays all later events by one unit.
        let delayed = |time: Time, by: usize| Time(time.0.saturating_add(by as u64));
        let first = |time: Time| delayed(time, times.partition_point(|it| *it < time));
        let last = |time: Time| delayed(time, times.partition_point(|it| *it <= time));

        let mut history = self.history.clone();
        history.end = last(history.end);
        for event in &mut history.nemesis {
            event.time = first(event.time);
        }
        let operations = &mut history.operations;
        for operation in operations.iter_mut() {
            operation.invoke = first(operation.invoke);
            operation.intended = operation.intended.map(first);
            operation.complete = operation.complete.map(last);
        }
        for (position, transition) in order.iter().map(|it| &self.transitions[*it]).enumerate() {
            operations[transition.ended].complete = Some(delayed(transition.time, position));
            operations[transition.begun].invoke = delayed(transition.time, position + 1);
        }
        // An omitted transition lies between the listed ones of its process.
        for &Transition { ended, begun, .. } in &self.transitions {
            operations[begun].invoke = operations[begun].invoke.max(operations[ended].invoke);
        }
        for &Transition { ended, begun, .. } in self.transitions.iter().rev() {
            let bound = operations[begun].complete.unwrap_or(Time::MAX);
            operations[ended].complete = operations[ended].complete.map(|it| it.min(bound));
        }
        history
    }

    fn with_uncontested(&self, order: &[usize]) -> Vec<usize> {
        let is_contested = |it: &usize| self.is_contested[self.transitions[*it].tie];
        let mut all = Vec::from_iter((0..self.transitions.len()).filter(|it| !is_contested(it)));
        all.extend(order.iter().copied().filter(is_contested));
        all.sort_by_key(|it| self.transitions[*it].tie);
        all
    }

    /// Growing parts of an order that a counterexample may rest on: the transitions that order its operations among
    /// themselves, and the whole ties that they touch.
    pub(super) fn parts_around(&self, order: &[usize], witness: &[Operation]) -> Vec<Vec<usize>> {
        let listed = FxHashSet::from_iter(witness.iter().map(|operation| operation.index));
        let is_listed = |position: usize| listed.contains(&self.history.operations[position].index);
        let ends = |it: &usize| is_listed(self.transitions[*it].ended);
        let begins = |it: &usize| is_listed(self.transitions[*it].begun);
        let (mut among, mut around) = (Vec::new(), Vec::new());
        for tie in self.ranges.iter().map(|range| &order[range.clone()]) {
            let (first_end, last_start) = (tie.iter().position(ends), tie.iter().rposition(begins));
            if let Some(between) = first_end.zip(last_start).and_then(|(a, b)| tie.get(a..=b)) {
                among.extend(between.iter().filter(|it| ends(it) || begins(it)));
            }
            if first_end.or(last_start).is_some() {
                around.extend(tie);
            }
        }
        let mut parts = vec![among, around];
        parts.dedup();
        parts
    }
}

fn transitions(history: &History) -> Vec<Transition> {
    let mut latest: FxHashMap<u64, (usize, Option<Time>)> = FxHashMap::default();
    let mut transitions = Vec::new();
    for (begun, operation) in history.operations.iter().enumerate() {
        let (time, process) = (operation.invoke, operation.process);
        if let Some((ended, end)) = latest.insert(process, (begun, operation.complete))
            && end == Some(time)
        {
            transitions.push(Transition { time, process, ended, begun, tie: 0 });
        }
    }
    transitions
}

/// Plume's format has no times, and the checkers of transactions recognise that by the zeros.
fn is_untimed_transaction(operation: &Operation) -> bool {
    operation.f.as_str() == "txn" && operation.complete.unwrap_or(operation.invoke) == Time(0)
}
