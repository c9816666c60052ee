//! Findings that rest on ties. A checker's own sentence would quote times that were not recorded.

use std::collections::BTreeSet;

use rustc_hash::FxHashMap;

use super::layout::Ties;
use crate::clock::Clock;
use crate::finding::{Finding, Relation, Validity, Witness};
use crate::history::{Operation, Time};
use crate::limits::Spent;
use crate::summary::violations_in;
use crate::words::{NOT_MINIMAL, count, few};

/// The longest text before a colon that is taken for the name of an anomaly.
const NAME_MAX: usize = 32;
const TRANSITIONS_SHOWN: usize = 3;

/// Every order of the ties has the violation of one of `proofs`.
pub(super) fn violation(ties: &Ties<'_>, mut proofs: Vec<Finding>, clock: Clock) -> Finding {
    let recorded = FxHashMap::from_iter(ties.history.operations.iter().map(|it| (it.index, it)));
    for proof in &mut proofs {
        let Validity::Invalid { witness } = &mut proof.validity else { continue };
        for operation in &mut witness.operations {
            if let Some(&&Operation { invoke, complete, intended, .. }) =
                recorded.get(&operation.index)
            {
                *operation = Operation { invoke, complete, intended, ..operation.clone() };
            }
        }
    }
    let witnesses = Vec::from_iter(proofs.iter().filter_map(|it| it.validity.witness()));
    if let [witness] = witnesses[..] {
        let validity = Validity::Invalid { witness: Box::new(of_process_order(witness, clock)) };
        return Finding { validity, ..proofs.swap_remove(0) };
    }
    let witness = of_every_order(ties, &witnesses, clock);
    let keys = BTreeSet::from_iter(witness.operations.iter().filter_map(|it| it.key.clone()));
    let first = proofs.swap_remove(0);
    Finding {
        validity: Validity::Invalid { witness: Box::new(witness) },
        summary: violations_in(1, first.operations),
        violations: 1,
        keys: keys.into_iter().collect(),
        ..first
    }
}

fn of_process_order(witness: &Witness, clock: Clock) -> Witness {
    let is_tied = |one: &Operation, next: &Operation| {
        one.process == next.process && one.complete == Some(next.invoke)
    };
    let Witness { operations, mut arrows, .. } = witness.clone();
    for arrow in arrows.iter_mut().filter(|it| it.relation == Relation::RealTime) {
        if is_tied(&operations[arrow.from], &operations[arrow.to]) {
            arrow.relation = Relation::ProcessOrder;
        }
    }
    let name = witness.sentence.split_once(": ").map(|it| it.0).filter(|it| it.len() <= NAME_MAX);
    let mut sentence = match name {
        Some(name) => format!("{name}: these operations violate the model"),
        None => "These operations violate the model".to_owned(),
    };
    sentence += " in the order in which each process issued them.";
    let mut latest = FxHashMap::default();
    let pairs =
        operations.iter().filter_map(|next| Some((latest.insert(next.process, next)?, next)));
    for (one, next) in pairs.filter(|(one, next)| is_tied(one, next)).take(TRANSITIONS_SHOWN) {
        let (process, time) = (one.process, clock.instant(next.invoke));
        sentence +=
            &format!(" Process {process} completed {one} and then began {next}, both at {time}.");
    }
    if !witness.is_minimal() {
        sentence += NOT_MINIMAL;
    }
    Witness { sentence, operations, arrows, instead: None }
}

fn of_every_order(ties: &Ties<'_>, witnesses: &[&Witness], clock: Clock) -> Witness {
    let mut operations = Vec::from_iter(witnesses.iter().flat_map(|it| it.operations.clone()));
    operations.sort_by_key(|operation| (operation.invoke, operation.index));
    operations.dedup_by_key(|operation| operation.index);
    let touched = operations.iter().flat_map(|it| [Some(it.invoke), it.complete]);
    let touched = BTreeSet::from_iter(touched.flatten());
    let times = instants(ties.contested().filter(|time| touched.contains(time)), clock);
    let sentence = format!(
        "In every order of the events at {times} that keeps the order of each process, some of these \
         operations violate the model.{NOT_MINIMAL}"
    );
    Witness { sentence, operations, arrows: Vec::new(), instead: None }
}

/// The search ended without a decision. `first` is the finding of the recorded order.
pub(super) fn undecided(ties: &Ties<'_>, first: Finding, spent: Spent) -> Finding {
    let reason = format!(
        "the verdict depends on the order of events in {}, and {spent} before a valid order was found; \
         record the history with a finer clock, or pass `--ignore-field` with the field of the process, \
         which gives up the order of each process within a tick",
        count(ties.contested().count(), "clock tick")
    );
    let (summary, validity) = (reason.clone(), Validity::Unknown { reason });
    Finding { validity, summary, violations: 0, keys: Vec::new(), ..first }
}

fn instants(times: impl Iterator<Item = Time>, clock: Clock) -> String {
    let mut instants = Vec::from_iter(times.map(|time| clock.instant(time)));
    instants.dedup();
    few(&instants, "and")
}
