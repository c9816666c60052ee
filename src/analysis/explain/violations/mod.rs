//! Locates violations: when, at which node and under which fault each happened.
//!
//! A finding has a count and one counterexample. The others are derived here from the checkers' own
//! evidence, and none of it affects the outcome's status.
//!
//! | kind | source | complete |
//! | --- | --- | --- |
//! | stale read | `staleness::stale_reads` of each violated key | yes, if written values are unique |
//! | lost write | the comparison of replicas, the audit of the data type, or `set::full::inspect` | where writes can be told apart |
//! | broken invariant | every SQL invariant check that returned a row | yes |
//! | counterexample | the finding's own, and those of [`recheck`] | no |

mod recheck;
mod run;
#[cfg(test)]
mod tests;
mod timing;

use std::collections::{HashMap, HashSet};
use std::time::Duration;

pub(crate) use run::has_early_loss;
pub use run::of_run;
use serde::Serialize;
use splitbrain_checkers::checker::{Checker, Options};
use splitbrain_checkers::finding::{Finding, Witness};
use splitbrain_checkers::history::{Function, History, Name, Operation, Outcome, Time, Value};
use splitbrain_checkers::invariants::INVARIANT;
use splitbrain_checkers::keys;
use splitbrain_checkers::partition::Partition;
use splitbrain_checkers::register::{CAS_REGISTER, REGISTER};
use splitbrain_checkers::set::{self, SET, SET_FULL};
use splitbrain_checkers::staleness::{impossible_reads, stale_reads};
use splitbrain_workload::final_reads::settle_start;
pub use timing::Timing;

use crate::input::describe::{end, is_receive, observer};
use crate::input::invariants;

/// In the order in which the page lists them.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum ViolationKind {
    LostWrite,
    StaleRead,
    BrokenInvariant,
    /// Operations that violate a model together, without a single culprit.
    Counterexample,
    Crash,
    LoggedError,
    FailedCommand,
}

#[derive(Debug, Clone, PartialEq)]
pub struct Violation {
    pub kind: ViolationKind,
    /// When a stale read was served, a lost write was acknowledged, or a counterexample was complete.
    pub time: Time,
    pub timing: Timing,
    /// `None` unless the evidence points at one node.
    pub node: Option<Name>,
    pub proof: Proof,
}

/// Operations are given by their position in the history.
#[derive(Debug, Clone, PartialEq)]
pub enum Proof {
    /// `missed` had overwritten the value `age` before the read began, and `behind` writes had in all.
    Stale {
        read: usize,
        missed: usize,
        age: Duration,
        behind: usize,
    },
    Lost {
        write: usize,
        key: Option<Name>,
        final_reads: Vec<usize>,
    },
    /// `operations` are those of the witness. `last` completed it.
    Witness {
        check: String,
        witness: Box<Witness>,
        operations: Vec<usize>,
        last: usize,
    },
    /// An exit status or a log line.
    Process {
        check: String,
    },
}

impl Violation {
    /// The operation that stands for the violation.
    pub fn operation(&self) -> Option<usize> {
        match self.proof {
            Proof::Stale { read, .. } => Some(read),
            Proof::Lost { write, .. } => Some(write),
            Proof::Witness { last, .. } => Some(last),
            Proof::Process { .. } => None,
        }
    }

    /// The operation that is wrong by itself, if there is one.
    pub fn culprit(&self) -> Option<usize> {
        self.operation().filter(|_| self.kind != ViolationKind::Counterexample)
    }
}

/// A violated check.
pub struct Violated<'a> {
    pub finding: &'a Finding,
    /// `None` if it cannot be run again on a part of the history.
    pub model: Option<Model<'a>>,
}

pub struct Model<'a> {
    pub checker: &'a Checker,
    pub options: Options<'static>,
}

/// The violations of these checks, in time order.
pub fn of_history(
    history: &History,
    windows: &[Partition],
    checks: &[Violated<'_>],
) -> Vec<Violation> {
    let mut locator = Locator::new(history, windows);
    locator.add_checks(checks);
    locator.finish()
}

/// Collects the violations of one history.
struct Locator<'h> {
    history: &'h History,
    windows: &'h [Partition],
    settle: Time,
    /// By operation index. An index that occurs twice has no position.
    positions: HashMap<u64, Option<usize>>,
    /// The operations that stand for a violation already.
    located: HashSet<usize>,
    found: Vec<Violation>,
}

impl<'h> Locator<'h> {
    fn new(history: &'h History, windows: &'h [Partition]) -> Locator<'h> {
        let mut positions = HashMap::with_capacity(history.operations.len());
        for (position, operation) in history.operations.iter().enumerate() {
            positions.entry(operation.index).and_modify(|it| *it = None).or_insert(Some(position));
        }
        let settle = settle_start(history);
        Locator { history, windows, settle, positions, located: HashSet::new(), found: Vec::new() }
    }

    fn position(&self, index: u64) -> Option<usize> {
        *self.positions.get(&index)?
    }

    fn finish(mut self) -> Vec<Violation> {
        self.found.sort_by_key(|violation| violation.time);
        self.found
    }

    fn add_checks(&mut self, checks: &[Violated<'_>]) {
        let mut witnesses: Vec<(&Finding, Vec<Witness>)> = Vec::new();
        for Violated { finding, model } in checks {
            let others = model.as_ref().map_or(Vec::new(), |model| self.examine(finding, model));
            let own = finding.validity.witness().cloned();
            witnesses.push((finding, own.into_iter().chain(others).collect()));
        }
        // Last, because a counterexample with a stale read or a lost write in it adds nothing.
        for (finding, witnesses) in witnesses {
            for witness in witnesses {
                self.add_counterexample(&finding.check, witness);
            }
        }
    }

    /// Adds the violations that have a culprit, and returns counterexamples for others.
    fn examine(&mut self, finding: &Finding, model: &Model<'_>) -> Vec<Witness> {
        let history = self.history;
        if model.checker.functions.contains(&INVARIANT) {
            for (check, witness) in invariants::all(history, model.options.clock) {
                self.add_witness(ViolationKind::BrokenInvariant, &finding.check, witness, check);
            }
            return Vec::new();
        }
        let mut objects = keys::split_by_key(history);
        let violated: HashSet<&Name> = finding.keys.iter().collect();
        objects.retain(|key, _| key.as_ref().is_none_or(|key| violated.contains(key)));
        if [REGISTER.name, CAS_REGISTER.name].contains(&model.checker.name) {
            objects.retain(|_, operations| !self.add_stale_reads(operations, &model.options));
        }
        if [SET.name, SET_FULL.name].contains(&model.checker.name) {
            for (key, operations) in &objects {
                self.add_lost_elements(key.as_ref(), operations, &model.options);
            }
        }
        recheck::counterexamples(history, self.windows, model, objects.into_values().collect())
    }

    /// Whether the register has stale reads, and no read of a value that was never written.
    fn add_stale_reads(&mut self, register: &[&Operation], options: &Options<'_>) -> bool {
        let reads = stale_reads(register, &options.initial).unwrap_or_default();
        for stale in &reads {
            let positions = self.position(stale.read).zip(self.position(stale.overwritten_by));
            let Some((read, missed)) = positions else { continue };
            let proof = Proof::Stale { read, missed, age: stale.age, behind: stale.behind };
            self.add_culprit(ViolationKind::StaleRead, read, proof);
        }
        !reads.is_empty() && impossible_reads(register, &options.initial) == Ok(0)
    }

    /// The last acknowledged add of each element that no node has any more.
    fn add_lost_elements(&mut self, key: Option<&Name>, set: &[&Operation], options: &Options<'_>) {
        let Ok(lost) = set::full::lost_everywhere(set, options) else { return };
        let (reads, updates): (Vec<&Operation>, Vec<&Operation>) = set
            .iter()
            .filter(|it| it.outcome == Outcome::Ok)
            .partition(|it| it.f == Function::Read);
        let adds = updates.iter().filter(|it| it.f.as_str() == "add");
        let adds: HashMap<&Value, u64> = adds.map(|it| (&it.input, it.index)).collect();
        let last_read = reads.into_iter().max_by_key(|it| it.invoke);
        for add in lost.iter().filter_map(|lost| adds.get(&lost.element)) {
            self.add_lost_write(*add, key, last_read.as_slice());
        }
    }

    fn add_lost_write(&mut self, write: u64, key: Option<&Name>, final_reads: &[&Operation]) {
        let Some(write) = self.position(write).filter(|it| !self.located.contains(it)) else {
            return;
        };
        let final_reads = final_reads.iter().filter_map(|it| self.position(it.index)).collect();
        let proof = Proof::Lost { write, key: key.cloned(), final_reads };
        self.add_culprit(ViolationKind::LostWrite, write, proof);
    }

    fn add_culprit(&mut self, kind: ViolationKind, position: usize, proof: Proof) {
        let operation = &self.history.operations[position];
        self.located.insert(position);
        self.add(kind, end(operation), operation.node.clone(), proof);
    }

    fn add_counterexample(&mut self, check: &str, witness: Witness) {
        let is_located =
            |it: &Operation| self.position(it.index).is_some_and(|it| self.located.contains(&it));
        if witness.operations.iter().any(is_located) {
            return;
        }
        if let Some(last) = observer(&witness).map(|it| it.index) {
            self.add_witness(ViolationKind::Counterexample, check, witness, last);
        }
    }

    /// `last` is the index of the operation that stands for it.
    fn add_witness(&mut self, kind: ViolationKind, check: &str, witness: Witness, last: u64) {
        let positions = witness.operations.iter().map(|it| self.position(it.index));
        let Some((operations, last)) =
            positions.collect::<Option<Vec<_>>>().zip(self.position(last))
        else {
            return;
        };
        // A recheck may have weakened them.
        let recorded = operations.iter().map(|it| self.history.operations[*it].clone()).collect();
        let witness = Box::new(Witness { operations: recorded, ..witness });
        let operation = &self.history.operations[last];
        let node = match kind {
            ViolationKind::BrokenInvariant => operation.node.clone(),
            // Any node would have returned the same final state.
            _ if operation.invoke >= self.settle => None,
            _ => only_node(&witness.operations),
        };
        self.located.insert(last);
        let proof = Proof::Witness { check: check.into(), witness, operations, last };
        self.add(kind, end(operation), node, proof);
    }

    fn add(&mut self, kind: ViolationKind, time: Time, node: Option<Name>, proof: Proof) {
        let is_final = |read: usize| self.history.operations[read].invoke >= self.settle;
        let timing = match (kind, &proof) {
            (ViolationKind::LostWrite, _) => Timing::of_loss(time, self.windows),
            (_, Proof::Witness { .. }) if time >= self.settle => Timing::FinalReads,
            (_, Proof::Stale { read, .. }) if is_final(*read) => Timing::FinalReads,
            _ => Timing::of(time, self.windows),
        };
        self.found.push(Violation { kind, time, timing, node, proof });
    }
}

/// The node of all these operations. Of a watch only the deliveries count, since the writes are the
/// reference that they are compared with.
fn only_node(operations: &[Operation]) -> Option<Name> {
    let has_deliveries = operations.iter().any(is_receive);
    let mut nodes = operations.iter().filter(|it| !has_deliveries || is_receive(it));
    let first = nodes.next()?.node.clone();
    first.clone().filter(|_| nodes.all(|it| it.node == first))
}
