//! Counts violations and keeps the counterexample of the most severe.

use std::collections::BTreeSet;

use super::parse::Change;
use crate::evidence::witness;
use crate::finding::{Relation, Witness};
use crate::history::Operation;
use crate::words::{as_sentence, few, place};

/// One cause often shows as several of these. The first is the best explanation.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Anomaly {
    Phantom,
    Conflict,
    Duplicate,
    OutOfOrder,
    BeforeStart,
    Gap,
    PrematureProgress,
    Split,
    Incomplete,
    ImpossibleDeletion,
    FalseCompaction,
    StaleProgress,
}

impl Anomaly {
    pub fn name(self) -> &'static str {
        match self {
            Anomaly::Phantom => "phantom event",
            Anomaly::Conflict => "conflicting revision",
            Anomaly::Duplicate => "duplicate event",
            Anomaly::OutOfOrder => "event out of order",
            Anomaly::BeforeStart => "event before the start",
            Anomaly::Gap => "gap",
            Anomaly::PrematureProgress => "premature progress notification",
            Anomaly::Split => "split revision",
            Anomaly::Incomplete => "incomplete revision",
            Anomaly::ImpossibleDeletion => "impossible deletion",
            Anomaly::FalseCompaction => "false compaction",
            Anomaly::StaleProgress => "stale progress notification",
        }
    }
}

#[derive(Default)]
pub struct Violations<'h> {
    pub count: usize,
    pub anomalies: BTreeSet<Anomaly>,
    worst: Option<(String, Vec<&'h Operation>)>,
}

impl<'h> Violations<'h> {
    /// `explain` returns a clause without a full stop. It is called only for the most severe so far.
    pub fn add(
        &mut self,
        anomaly: Anomaly,
        proof: impl IntoIterator<Item = &'h Operation>,
        explain: impl FnOnce() -> String,
    ) {
        if self.anomalies.first().is_none_or(|worst| anomaly < *worst) {
            let sentence = as_sentence(&format!("{}: {}", anomaly.name(), explain()));
            self.worst = Some((sentence, proof.into_iter().collect()));
        }
        self.count += 1;
        self.anomalies.insert(anomaly);
    }

    pub fn counterexample(&self) -> Option<Witness> {
        let (sentence, proof) = self.worst.as_ref()?;
        let mut order: Vec<usize> = (0..proof.len()).collect();
        order.sort_by_key(|at| (proof[*at].process, proof[*at].invoke, proof[*at].index));
        let is_next = |pair: &&[usize]| {
            let (one, next) = (proof[pair[0]], proof[pair[1]]);
            one.process == next.process && !std::ptr::eq(one, next)
        };
        let arrows = order.windows(2).filter(is_next);
        let arrows: Vec<_> = arrows.map(|it| (it[0], it[1], Relation::ProcessOrder)).collect();
        Some(witness(sentence.clone(), proof, &arrows))
    }
}

/// `watcher 3 at n1`.
pub fn watcher(operation: &Operation) -> String {
    format!("watcher {}{}", operation.process, place(operation))
}

/// `revision 7 (put a=1 and delete b)`.
pub fn described(revision: i64, changes: &[Change<'_>]) -> String {
    let changes: Vec<String> = changes.iter().map(Change::to_string).collect();
    format!("revision {revision} ({})", few(&changes, "and"))
}
