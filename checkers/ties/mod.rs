//! Histories of a coarse clock, in which a process completes an operation and invokes its next at the same time.
//!
//! A checker takes operations with equal times for concurrent, but those of one process are not. So the events of
//! each such **tie** get distinct times before the check. If only one process continues at a tie, one order of its
//! events assumes nothing about the other processes. If several do, every order assumes something. The history is
//! then valid if some order is, and invalid if none is.
//!
//! That search uses the checker as its theory solver, as lazy SMT does (Barrett and others, "Satisfiability modulo
//! theories", 2009). Each counterexample rules out a part of an order, and the next order avoids all those parts.
//! It relies on one property of a model: a violation remains one if more operations precede each other.
//! Each attempt checks the whole history, so it is first ordered by its revisions or offsets, or in windows.
//!
//! [`Checker::run`](crate::checker::Checker::run) and the [ladder](crate::ladder) do this. The functions of a single
//! checker's module do not.

mod explain;
mod layout;
mod orders;
mod past;
mod ranks;
mod updates;
mod windows;

use std::borrow::Cow;
use std::collections::BTreeSet;

use crate::checker::Options;
use crate::finding::{Finding, Witness};
use crate::history::History;
use crate::limits::{Budget, Spent};
use crate::minimise::minimise;
pub(crate) use layout::Ties;
use orders::Orders;
pub(crate) use ranks::Rank;

/// The limit of the search. A check takes one step for each operation.
const STEPS: u64 = 50_000_000;
/// The further steps of a check, which bound the attempts on a short history.
const STEPS_PER_CHECK: u64 = 500;

/// The history with distinct times in its ties, or `None` if they have several orders.
pub fn in_only_order(history: &History) -> Option<Cow<'_, History>> {
    match Ties::of(history) {
        None => Some(Cow::Borrowed(history)),
        Some(ties) if ties.contested().next().is_some() => None,
        Some(ties) => Some(Cow::Owned(ties.in_recorded_order())),
    }
}

/// The finding for some order of the ties that is not invalid, or else a counterexample with the recorded times.
pub(crate) fn decide(
    history: &History,
    options: &Options<'_>,
    check: &dyn Fn(&History, &Options<'_>) -> Finding,
) -> Finding {
    let Some(ties) = Ties::of(history) else { return check(history, options) };
    // Most counterexamples only steer the search, and minimising one can take as long as thousands of checks.
    let with_excerpts = Options { accepts_excerpt: true, ..options.clone() };
    let attempt = &|history: &History| check(history, &with_excerpts);
    let first = attempt(&ties.in_recorded_order());
    if !first.validity.is_invalid() {
        return first;
    }
    // A violation that needs no tie has the checker's own explanation.
    let unordered = check(history, options);
    if unordered.validity.is_invalid() {
        return unordered;
    }
    let budget = Budget::new(options.limits);
    let (ties, first) = match ranks::presort(&ties) {
        Some(sorted) => {
            let first = attempt(&sorted.in_recorded_order());
            (sorted, first)
        }
        None => windows::presort(&ties, attempt, &budget).unwrap_or((ties, first)),
    };
    let explained = |Proof { part, finding }| {
        let again = is_excerpt(&finding).then(|| check(&ties.apply(&part), options));
        again.filter(|it| it.validity.is_invalid()).unwrap_or(finding)
    };
    match Search::new(&ties, attempt, budget.apart(STEPS)).run(first.clone()) {
        Ok(Decision::Possible(finding, _)) => finding,
        Ok(Decision::Impossible(proofs)) => {
            explain::violation(&ties, proofs.into_iter().map(explained).collect(), options.clock)
        }
        Err(spent) => explain::undecided(&ties, first, spent),
    }
}

fn is_excerpt(finding: &Finding) -> bool {
    finding.validity.witness().is_some_and(|witness| !witness.is_minimal())
}

enum Decision {
    /// With the order that gives it.
    Possible(Finding, Vec<usize>),
    /// Every order has the violation of one of these.
    Impossible(Vec<Proof>),
}

/// A part of an order that has a violation by itself.
#[derive(Clone)]
struct Proof {
    part: Vec<usize>,
    finding: Finding,
}

struct Search<'s> {
    ties: &'s Ties<'s>,
    check: &'s dyn Fn(&History) -> Finding,
    budget: Budget<'s>,
    operations: u64,
}

impl<'s> Search<'s> {
    fn new(ties: &'s Ties<'s>, check: &'s dyn Fn(&History) -> Finding, budget: Budget<'s>) -> Self {
        Search { ties, check, budget, operations: ties.history.operations.len() as u64 }
    }

    /// `finding` is that of the recorded order.
    fn run(&self, mut finding: Finding) -> Result<Decision, Spent> {
        let mut orders = Orders::new(self.ties);
        let mut proofs = Vec::new();
        while let Some(witness) = finding.validity.witness() {
            let order = orders.current();
            let narrowed = self.narrow(order, witness)?;
            let proof = self
                .minimised(narrowed.unwrap_or_else(|| Proof { part: order.to_vec(), finding }))?;
            let core = orders.forbid(&proof.part, &self.budget)?;
            proofs.push(proof);
            if let Some(core) = core {
                let proofs = core.into_iter().map(|number| proofs[number].clone());
                return Ok(Decision::Impossible(proofs.collect()));
            }
            finding = self.check(orders.current())?;
        }
        Ok(Decision::Possible(finding, orders.current().to_vec()))
    }

    /// A counterexample only suggests the part, because it may rest on operations that it does not list.
    fn narrow(&self, order: &[usize], witness: &Witness) -> Result<Option<Proof>, Spent> {
        for part in self.ties.parts_around(order, &witness.operations) {
            let finding = self.check(&part)?;
            if finding.validity.is_invalid() {
                return Ok(Some(Proof { part, finding }));
            }
        }
        Ok(None)
    }

    /// Drops the transitions that the violation does not need. A shorter part rules out more orders.
    fn minimised(&self, proof: Proof) -> Result<Proof, Spent> {
        let part_at = |slots: &[usize]| {
            let ascending = BTreeSet::from_iter(slots);
            Vec::from_iter(ascending.into_iter().map(|it| proof.part[*it]))
        };
        // At a limit, claiming a violation ends the minimisation soonest. The result is checked anyway.
        let needed = minimise(&Vec::from_iter(0..proof.part.len()), &mut |slots| {
            self.check(&part_at(slots)).map_or(true, |it| it.validity.is_invalid())
        });
        if needed.len() == proof.part.len() {
            return Ok(proof);
        }
        let part = part_at(&needed);
        let finding = self.check(&part)?;
        Ok(if finding.validity.is_invalid() { Proof { part, finding } } else { proof })
    }

    fn check(&self, order: &[usize]) -> Result<Finding, Spent> {
        self.budget.spend(self.operations + STEPS_PER_CHECK)?;
        let finding = (self.check)(&self.ties.apply(order));
        let is_late = !finding.validity.is_valid() && self.budget.is_over();
        if is_late { Err(Spent::Time) } else { Ok(finding) }
    }
}

#[cfg(test)]
mod tests {
    use crate::checker::Options;
    use crate::finding::{Finding, Relation, Validity};
    use crate::limits::Limits;
    use crate::{notation, registry};

    fn check(model: &str, lines: &str) -> Finding {
        registry::find(model).unwrap().run(&notation::history(lines), &Options::default())
    }

    const STALE: &str = "0 write 1 100..102 \n 0 write 2 102..105 \n 0 read -> 1 105..107";

    /// Each process misses the other's write, so no order of the events at 5 is valid.
    const CROSSED: &str = "0 write@x 1 0..5 \n 0 read@y -> nil 5..9
                           1 write@y 1 0..5 \n 1 read@x -> nil 5..9";

    #[test]
    fn an_operation_precedes_the_next_of_its_process() {
        for model in ["register", "cas-register", "ladder", "sequential"] {
            assert!(check(model, STALE).validity.is_invalid(), "{model}");
            assert!(check(model, &STALE.replace("-> 1", "-> 2")).validity.is_valid(), "{model}");
        }
        let queue = "0 enqueue 1 0..1 \n 0 enqueue 2 1..2 \n 1 dequeue -> 2 3..4";
        assert!(check("fifo-queue", queue).validity.is_invalid());
    }

    #[test]
    fn a_counterexample_has_the_recorded_times() {
        let finding = check("register", STALE);
        let witness = finding.validity.witness().unwrap();
        assert_eq!(witness.operations, notation::history(STALE).operations);
        assert!(witness.sentence.starts_with("Stale read: "), "{}", witness.sentence);
        assert!(witness.sentence.contains("w(2) and then began r -> 1, both at 105 ns"));
        assert!(witness.arrows.iter().any(|it| it.relation == Relation::ProcessOrder));
    }

    #[test]
    fn equal_times_of_different_processes_are_concurrent() {
        let lines = "0 write 1 0..2 \n 0 write 2 2..5 \n 0 read -> 2 5..6 \n 1 read -> 1 5..7";
        assert!(check("register", lines).validity.is_valid());
    }

    #[test]
    fn one_valid_order_is_enough() {
        for read in ["@x -> nil", "@y -> nil"] {
            let lines = CROSSED.replace(read, &read.replace("nil", "1"));
            assert!(check("register", &lines).validity.is_valid(), "{lines}");
        }
    }

    #[test]
    fn a_history_without_a_valid_order_is_invalid() {
        let finding = check("register", CROSSED);
        let witness = finding.validity.witness().unwrap();
        assert_eq!(witness.operations, notation::history(CROSSED).operations);
        assert!(witness.sentence.contains("events at 5 ns"), "{}", witness.sentence);
    }

    #[test]
    fn ranks_hide_no_violation() {
        let versions = "0 kv-put@x {:value a} -> {:version 1} 0..5 \n 0 kv-get@y {} -> {:version 0} 5..9
                        1 kv-put@y {:value a} -> {:version 1} 0..5 \n 1 kv-get@x {} -> {:version 0} 5..9";
        assert!(check("versioned-kv", versions).validity.is_invalid());
        let foreseen = "0 watch@k 5 -> 4 0..1 \n 0 receive@k -> [[events [[5 a 1]]]] 2..5
                        0 put@k [[a 1]] -> [5 []] 5..9";
        assert!(check("watch", foreseen).validity.is_invalid());
    }

    #[test]
    fn a_search_reports_a_minimal_counterexample_and_not_its_excerpt() {
        let lines = format!("0 write 7 1..2 \n 0 write 8 3..4 \n {STALE}");
        let finding = check("multi-register", &lines);
        let witness = finding.validity.witness().unwrap();
        assert!(witness.is_minimal() && witness.operations.len() == 3, "{witness:?}");
    }

    #[test]
    fn a_tie_with_hundreds_of_orders_is_decided() {
        let lines = "2 read -> 3 1..1 \n 1 cas [3 3] 1..1 \n 1 write 3 1..1 \n 0 read -> 3 1..1
                     0 read -> 3 1..1 \n 2 write 3 1..1 \n 0 cas [3 2] 1..1 \n 2 read -> 3 1..2
                     1 read -> 2 1..2";
        assert!(check("cas-register", lines).validity.is_invalid());
    }

    #[test]
    fn a_search_that_runs_out_of_time_says_how_to_check_without_the_ties() {
        let limits = Limits { is_over: Some(&|| true), ..Limits::default() };
        let options = Options { limits, ..Options::default() };
        let register = registry::find("register").unwrap();
        let finding = register.run(&notation::history(CROSSED), &options);
        let Validity::Unknown { reason } = finding.validity else { panic!("{finding:?}") };
        assert!(reason.contains("--ignore-field") && reason.contains("time limit"), "{reason}");
    }
}
