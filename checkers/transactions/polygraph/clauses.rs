//! Conflict-driven clause learning with two watched literals and first-UIP clauses (Eén and
//! Sörensson, "An extensible SAT-solver", SAT 2003).
//!
//! A general SAT solver does not fit: variables and clauses arise during the search, each
//! assignment must update the graph, and the counterexample needs the cycles behind a refutation.

use std::ops::Not;

use rustc_hash::{FxHashMap, FxHashSet};

use super::Case;
use crate::transactions::cycle::Link;
use crate::transactions::parse::NONE;

/// One transaction commits before another: twice the variable, plus one for the descending order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Literal(u32);

impl Literal {
    fn variable(self) -> usize {
        self.0 as usize / 2
    }
}

impl Not for Literal {
    type Output = Literal;
    fn not(self) -> Literal {
        Literal(self.0 ^ 1)
    }
}

struct Variable {
    /// In ascending order.
    pair: (u32, u32),
    value: Option<Literal>,
    level: usize,
    /// The clause that implied the value; [`NONE`] for a decision.
    reason: u32,
}

struct Clause {
    literals: Vec<Literal>,
    origin: Origin,
}

enum Origin {
    Cycle(Vec<Link>),
    /// Resolved from these clauses.
    Learned(Vec<u32>),
}

#[derive(Default)]
pub(super) struct Clauses {
    numbers: FxHashMap<(u32, u32), u32>,
    variables: Vec<Variable>,
    clauses: Vec<Clause>,
    /// By literal: the learned clauses that have it in one of their first two places.
    watches: Vec<Vec<u32>>,
    trail: Vec<Literal>,
    /// Where each decision is in the trail.
    decisions: Vec<usize>,
    propagated: usize,
    clause_bytes: usize,
}

impl Clauses {
    /// The literal that says that the first transaction commits before the second.
    pub fn literal(&mut self, (first, second): (u32, u32)) -> Literal {
        let pair = (first.min(second), first.max(second));
        let number = *self.numbers.entry(pair).or_insert_with(|| {
            self.variables.push(Variable { pair, value: None, level: 0, reason: NONE });
            self.watches.extend([Vec::new(), Vec::new()]);
            self.variables.len() as u32 - 1
        });
        Literal(2 * number + u32::from(first > second))
    }

    pub fn pair(&self, literal: Literal) -> (u32, u32) {
        let (low, high) = self.variables[literal.variable()].pair;
        if literal.0.is_multiple_of(2) { (low, high) } else { (high, low) }
    }

    pub fn is_true(&self, literal: Literal) -> bool {
        self.variables[literal.variable()].value == Some(literal)
    }

    /// Whether the variable has a value that depends on no decision.
    pub fn is_fixed(&self, literal: Literal) -> bool {
        let variable = &self.variables[literal.variable()];
        variable.value.is_some() && variable.level == 0
    }

    /// An estimate of the memory in use.
    pub fn bytes(&self) -> usize {
        self.clause_bytes + self.variables.len() * 4 * size_of::<Variable>()
    }

    pub fn decide(&mut self, literal: Literal) {
        self.decisions.push(self.trail.len());
        self.assign(literal, NONE);
    }

    /// Makes an unassigned literal true because of a clause.
    pub fn assign(&mut self, literal: Literal, reason: u32) {
        let variable = &mut self.variables[literal.variable()];
        debug_assert_eq!(variable.value, None);
        (variable.value, variable.level) = (Some(literal), self.decisions.len());
        variable.reason = reason;
        self.trail.push(literal);
    }

    /// Adds the clause that these true literals, which cause the cycle, are not all true.
    pub fn forbid(&mut self, mut literals: Vec<Literal>, cycle: Vec<Link>) -> u32 {
        literals.iter_mut().for_each(|literal| *literal = !*literal);
        literals.sort_unstable();
        literals.dedup();
        self.push(Clause { literals, origin: Origin::Cycle(cycle) })
    }

    fn push(&mut self, clause: Clause) -> u32 {
        let origin = match &clause.origin {
            Origin::Cycle(links) => size_of_val(&links[..]),
            Origin::Learned(premises) => size_of_val(&premises[..]),
        };
        self.clause_bytes += 2 * (size_of::<Clause>() + size_of_val(&clause.literals[..]) + origin);
        self.clauses.push(clause);
        self.clauses.len() as u32 - 1
    }

    /// Propagates the next literal of the trail and returns it. An error is a falsified clause.
    pub fn propagate_next(&mut self) -> Result<Option<Literal>, u32> {
        let Some(&literal) = self.trail.get(self.propagated) else { return Ok(None) };
        self.propagated += 1;
        let mut watching = std::mem::take(&mut self.watches[(!literal).0 as usize]);
        let mut conflict = None;
        watching.retain(|&number| {
            if conflict.is_some() {
                return true;
            }
            let literals = &mut self.clauses[number as usize].literals;
            if literals[0] == !literal {
                literals.swap(0, 1);
            }
            let value = |literal: Literal| self.variables[literal.variable()].value;
            let first = literals[0];
            if value(first) == Some(first) {
                return true;
            }
            let is_open = |at: &usize| value(literals[*at]) != Some(!literals[*at]);
            if let Some(at) = (2..literals.len()).find(is_open) {
                literals.swap(1, at);
                self.watches[literals[1].0 as usize].push(number);
                return false;
            }
            match value(first) {
                None => self.assign(first, number),
                Some(_) => conflict = Some(number),
            }
            true
        });
        self.watches[(!literal).0 as usize] = watching;
        conflict.map_or(Ok(Some(literal)), Err)
    }

    /// Learns from a falsified clause, backjumps and assigns the literal that the new clause
    /// implies. Returns false if the conflict depends on no decision.
    pub fn learn(&mut self, conflict: u32) -> bool {
        let level_of = |literal: &Literal| self.variables[literal.variable()].level;
        let level = self.clauses[conflict as usize].literals.iter().map(level_of).max();
        let Some(level @ 1..) = level else { return false };
        let (mut literals, mut premises) = (Vec::new(), Vec::new());
        let mut seen = FxHashSet::default();
        let (mut clause, mut unresolved) = (conflict, 0);
        let mut trail = self.trail.iter().rev();
        let implied = loop {
            premises.push(clause);
            for literal in &self.clauses[clause as usize].literals {
                match level_of(literal) {
                    0 => {}
                    _ if !seen.insert(literal.variable()) => {}
                    own if own == level => unresolved += 1,
                    _ => literals.push(*literal),
                }
            }
            let last = trail.find(|literal| seen.contains(&literal.variable()));
            let last = *last.expect("an unresolved literal is on the trail");
            unresolved -= 1;
            if unresolved == 0 {
                break !last;
            }
            clause = self.variables[last.variable()].reason;
        };
        literals.push(implied);
        literals.sort_by_key(|literal| std::cmp::Reverse(level_of(literal)));
        let second = literals.get(1).copied();
        self.backjump(second.as_ref().map_or(0, level_of));
        let number = self.push(Clause { literals, origin: Origin::Learned(premises) });
        if let Some(second) = second {
            self.watches[implied.0 as usize].push(number);
            self.watches[second.0 as usize].push(number);
        }
        self.assign(implied, number);
        true
    }

    fn backjump(&mut self, level: usize) {
        self.propagated = self.decisions[level];
        self.decisions.truncate(level);
        for literal in self.trail.drain(self.propagated..) {
            self.variables[literal.variable()].value = None;
        }
    }

    /// The cycles from which a conflict without decisions follows, in the order of discovery.
    pub fn core(&self, conflict: u32) -> Vec<Case> {
        let mut is_needed = vec![false; self.clauses.len()];
        let mut pending = vec![conflict];
        while let Some(number) = pending.pop() {
            if std::mem::replace(&mut is_needed[number as usize], true) {
                continue;
            }
            let clause = &self.clauses[number as usize];
            let fixed = clause.literals.iter().filter(|literal| self.is_fixed(**literal));
            pending.extend(fixed.map(|literal| self.variables[literal.variable()].reason));
            if let Origin::Learned(premises) = &clause.origin {
                pending.extend(premises);
            }
        }
        let case = |(clause, is_needed): (&Clause, bool)| match &clause.origin {
            Origin::Cycle(cycle) if is_needed => Some(Case {
                assumed: clause.literals.iter().map(|literal| self.pair(!*literal)).collect(),
                cycle: cycle.clone(),
            }),
            _ => None,
        };
        self.clauses.iter().zip(is_needed).filter_map(case).collect()
    }
}
