//! A first order for the ties of a history whose operations report their place in the store's order.
//!
//! An operation must begin before one of a higher rank ends. That is only a guess about the model, which the search on
//! the whole history verifies.

use std::collections::BTreeSet;

use rustc_hash::FxHashMap;

use super::layout::{Ties, Transition};
use crate::history::Name;
use crate::{log, versioned, watch};

/// The bounds of an operation's place in a total order.
#[derive(Clone)]
pub(crate) struct Rank {
    /// The key whose order it is, or `None` for that of the whole store.
    pub scope: Option<Name>,
    pub least: u64,
    pub most: u64,
}

/// The ties in the order of the ranks. `None` if the history has none.
pub(super) fn presort<'h>(ties: &Ties<'h>) -> Option<Ties<'h>> {
    let operations = &ties.history.operations;
    let models = [watch::ranks, versioned::ranks, log::ranks];
    let ranks = models.into_iter().find_map(|ranks| ranks(operations))?;
    let sorted = ties.ranges.iter().flat_map(|tie| sort(&ties.transitions[tie.clone()], &ranks));
    Some(Ties::new(ties.history, sorted.collect()))
}

/// Sorts topologically, and otherwise keeps the recorded order.
fn sort(tie: &[Transition], ranks: &[Option<Rank>]) -> Vec<Transition> {
    let begun = |slot: usize| ranks[tie[slot].begun].as_ref().map(|it| (&it.scope, it.most, slot));
    let mut not_begun = BTreeSet::from_iter((0..tie.len()).filter_map(begun));
    // The first remaining transition of each process, and the one that follows each transition.
    let mut heads = FxHashMap::default();
    let mut successors = vec![None; tie.len()];
    for (slot, transition) in tie.iter().enumerate().rev() {
        successors[slot] = heads.insert(transition.process, slot);
    }
    let mut heads = BTreeSet::from_iter(heads.into_values());
    let mut sorted = Vec::with_capacity(tie.len());
    while let Some(&first) = heads.first() {
        let may_end = |slot: &usize| {
            let Some(Rank { scope, least, .. }) = &ranks[tie[*slot].ended] else { return true };
            not_begun.range((scope, 0, 0)..(scope, *least, 0)).next().is_none()
        };
        // A cycle is left to the search.
        let next = heads.iter().copied().find(may_end).unwrap_or(first);
        heads.remove(&next);
        heads.extend(successors[next]);
        if let Some(entry) = begun(next) {
            not_begun.remove(&entry);
        }
        sorted.push(tie[next]);
    }
    sorted
}
