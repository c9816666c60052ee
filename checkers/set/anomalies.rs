//! Counts the anomalies of sets by kind, for which a [`KeyResult`] has no field.

use super::full::Missing;
use super::{EVENTUAL_SET, SET, SET_FULL, final_read, full};
use crate::checker::{Checker, Options};
use crate::history::Operation;
use crate::keys::KeyResult;
use crate::words::count;

/// Checks one key as [`Scope::Key`](crate::checker::Scope::Key) does, and also returns its anomalies.
pub type CountingCheck = fn(&[&Operation], &Options<'_>) -> (KeyResult, Anomalies);

/// The counting check of `set`, `eventual-set` or `set-full`. `None` for any other checker.
pub fn counting(checker: &Checker) -> Option<CountingCheck> {
    let all: [(&str, CountingCheck); 3] = [
        (SET.name, final_read::check_set),
        (EVENTUAL_SET.name, final_read::check_eventual),
        (SET_FULL.name, full::check_key),
    ];
    all.into_iter().find(|(name, _)| *name == checker.name).map(|(_, check)| check)
}

/// Numbers of elements, over any number of keys.
#[derive(Debug, Default)]
#[non_exhaustive]
pub struct Anomalies {
    pub(super) lost: usize,
    pub(super) missing: usize,
    pub(super) resurrected: usize,
    pub(super) unexpected: usize,
    pub(super) duplicates: usize,
    pub(super) by_node: Missing,
    /// `by_node` omits missing elements, because their final reads name no node.
    pub(super) lacks_nodes: bool,
}

impl Anomalies {
    /// Adds those of another key.
    pub fn merge(&mut self, other: Anomalies) {
        self.lost += other.lost;
        self.missing += other.missing;
        self.resurrected += other.resurrected;
        self.unexpected += other.unexpected;
        self.duplicates += other.duplicates;
        self.by_node.merge(other.by_node);
        self.lacks_nodes |= other.lacks_nodes;
    }

    /// The summary of a violation: `2 lost elements, 1 unexpected element`. `None` without anomalies.
    pub fn summary(&self) -> Option<String> {
        let has_nodes = !self.lacks_nodes && !self.by_node.is_empty();
        let counts = [
            (self.lost, "lost element"),
            (if has_nodes { 0 } else { self.missing }, "missing element"),
            (self.resurrected, "resurrected element"),
            (self.unexpected, "unexpected element"),
            (self.duplicates, "duplicate element"),
        ];
        let found = counts.into_iter().filter(|(elements, _)| *elements > 0);
        let found = Vec::from_iter(found.map(|(elements, kind)| count(elements, kind)));
        let mut parts = Vec::from_iter(has_nodes.then(|| self.by_node.to_string()));
        parts.extend((!found.is_empty()).then(|| found.join(", ")));
        (!parts.is_empty()).then(|| parts.join("; "))
    }
}
