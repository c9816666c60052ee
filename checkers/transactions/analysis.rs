//! One history, analysed: its versions, and what is wrong.

use super::accesses::Accesses;
use super::decide::{Decisions, proves};
use super::graph::Graph;
use super::level::Level;
use super::parse::{Parsed, elements};
use super::search::Depth;
use super::tally::Tally;
use super::versions::Versions;
use super::{Workload, internal, keywise, lists, registers, search, unread};
use crate::checker::Options;
use crate::history::{History, Operation, Value};
use crate::packed::{Operations, PackedHistory, Unpacked};

pub(super) struct Analysis<'h> {
    operations: Box<dyn Operations + 'h>,
    pub parsed: Parsed,
    pub versions: Versions,
    /// The anomalies that need no graph.
    direct: Tally,
    /// Whether `versions` has their order.
    is_ordered: bool,
    /// Kept from one decision for the next.
    accesses: Option<Accesses>,
    graph: Option<Graph>,
    /// Of the last decision.
    pub tally: Tally,
    pub decisions: Decisions,
}

impl<'h> Analysis<'h> {
    /// Resolves the reads. An error says which operation is no transaction of the workload.
    pub fn new(history: &'h History, workload: Workload, initial: &Value) -> Result<Self, String> {
        let operations = &history.operations[..];
        Ok(Self::resolve(Box::new(operations), Parsed::new(operations, workload)?, initial))
    }

    /// As [`Analysis::new`].
    pub fn of_packed(
        history: &'h PackedHistory,
        workload: Workload,
        initial: &Value,
    ) -> Result<Self, String> {
        let parsed = Parsed::of_packed(history, workload)?;
        Ok(Self::resolve(Box::new(Unpacked::new(history, None)), parsed, initial))
    }

    /// [`Analysis::new`] and [`Analysis::decide`].
    pub fn decided(
        history: &'h History,
        workload: Workload,
        requested: &[Level],
        options: &Options<'_>,
    ) -> Result<Self, String> {
        let mut analysis = Analysis::new(history, workload, &options.initial)?;
        analysis.decide(requested, options);
        Ok(analysis)
    }

    fn resolve(operations: Box<dyn Operations + 'h>, mut parsed: Parsed, initial: &Value) -> Self {
        let mut direct = Tally::default();
        let versions = match parsed.workload {
            Workload::ListAppend => lists::resolve(&mut parsed, &mut direct),
            Workload::RwRegister => registers::resolve(&mut parsed, &mut direct, initial),
        };
        internal::find(&parsed, &versions, &mut direct);
        Analysis {
            operations,
            is_ordered: parsed.workload == Workload::ListAppend,
            parsed,
            versions,
            direct,
            accesses: None,
            graph: None,
            tally: Tally::default(),
            decisions: Decisions::new(&[]),
        }
    }

    /// Decides the requested levels, which are in the order of [`Level::all`]. Earlier decisions
    /// only save work.
    pub fn decide(&mut self, requested: &[Level], options: &Options<'_>) {
        self.decisions = Decisions::new(requested);
        let Some(&strongest) = requested.last() else { return };
        let (depth, limits) = (Depth::of(strongest), &options.limits);
        if depth != Depth::Weak {
            self.order();
        }
        // A level that holds needs no list of anomalies. With a known version order, the graph is
        // the quicker way to show that a strong level holds.
        let Analysis { parsed, versions, direct, accesses, tally: earlier, .. } = self;
        let is_proved = (depth == Depth::Weak || versions.undecided > 0)
            && !earlier.contradicts(strongest)
            && !direct.contradicts(strongest)
            && !direct.contradicts(Level::ReadCommitted)
            && proves(
                accesses.get_or_insert_with(|| Accesses::new(parsed, versions)),
                strongest,
                limits,
            );
        if is_proved {
            self.tally = self.direct.clone();
            self.decisions.hold(strongest);
            return;
        }
        if strongest == Level::ReadCommitted {
            // The graph finds the cycle, and needs the memory.
            self.accesses = None;
        }
        self.order();
        self.tally = self.direct.clone();
        self.find_cycles(strongest, options);
        let Analysis { operations, parsed, versions, accesses, tally, decisions, .. } = self;
        if decisions.open(tally).is_empty() || tally.contradicts(Level::ReadCommitted) {
            return;
        }
        let accesses = accesses.get_or_insert_with(|| Accesses::new(parsed, versions));
        decisions.decide_weak(accesses, limits, tally);
        if decisions.open(tally).contains(&Level::StrictSerializable)
            && versions.undecided > 0
            && versions.ambiguous == 0
        {
            keywise::find(&**operations, parsed, versions, options, tally);
        }
        decisions.search(accesses, limits, tally);
    }

    fn order(&mut self) {
        if !std::mem::replace(&mut self.is_ordered, true) {
            registers::order(&self.parsed, &mut self.versions, &mut self.direct);
        }
    }

    /// Finds the cycles among the known dependencies. If the version order is known, a strong level
    /// that they do not violate holds.
    fn find_cycles(&mut self, strongest: Level, options: &Options<'_>) {
        let Analysis { parsed, versions, graph, tally, decisions, .. } = self;
        let (depth, limits) = (Depth::of(strongest), &options.limits);
        let graph = graph.get_or_insert_with(|| Graph::new(parsed, versions));
        search::cycles(parsed, versions, graph, depth, limits, tally);
        let ordered = unread::find(parsed, versions, graph, strongest, limits, tally);
        if versions.undecided > 0 || tally.is_cut {
            return;
        }
        for level in Level::all().filter(|level| !tally.contradicts(*level)) {
            // Only the snapshot isolation levels depend on the order of writes that nobody read.
            let is_ordered = versions.unordered == 0
                || level.implies(Level::RepeatableRead)
                || ordered.is_some_and(|ordered| ordered.implies(level));
            if is_ordered && (Depth::Keys..=depth).contains(&Depth::of(level)) {
                decisions.hold(level);
            }
        }
    }

    pub fn operation(&self, transaction: u32) -> &Operation {
        self.operations.at(self.parsed.transactions[transaction as usize].operation)
    }

    /// What the micro-operation at this position of all carried or returned.
    pub fn value(&self, transaction: u32, step: u32) -> &Value {
        let Operation { input, output, outcome, .. } = self.operation(transaction);
        let micro_operations = if *outcome == crate::history::Outcome::Ok { output } else { input };
        let position = step as usize - self.parsed.range(transaction).start;
        let form = elements(micro_operations).get(position);
        form.and_then(|form| elements(form).get(2)).unwrap_or(&Value::Nil)
    }

    pub fn key(&self, key: u32) -> &Value {
        &self.parsed.keys[key as usize]
    }
}
