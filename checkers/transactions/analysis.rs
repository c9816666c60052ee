//! One history, analysed: its versions, and what is wrong.

use super::accesses::Accesses;
use super::decide::{Decisions, proves};
use super::graph::Graph;
use super::level::Level;
use super::model::Model;
use super::parse::Parsed;
use super::search::Depth;
use super::tally::Tally;
use super::versions::Versions;
use super::{Workload, internal, keywise, lists, registers, search, unread};
use crate::checker::Options;
use crate::history::{History, Operation, Value};

pub(super) struct Analysis<'h> {
    pub history: &'h History,
    pub parsed: Parsed<'h>,
    pub versions: Versions,
    pub tally: Tally,
    pub decisions: Decisions,
}

impl<'h> Analysis<'h> {
    /// Decides the requested levels, which are in the order of [`Level::all`]. An error says which
    /// operation is no transaction of the workload.
    pub fn new(
        history: &'h History,
        workload: Workload,
        requested: &[Level],
        options: &Options<'_>,
    ) -> Result<Self, String> {
        let mut parsed = Parsed::new(history, workload)?;
        let mut tally = Tally::default();
        let versions = match workload {
            Workload::ListAppend => lists::resolve(&mut parsed, &mut tally),
            Workload::RwRegister => registers::resolve(&mut parsed, &mut tally, &options.initial),
        };
        internal::find(&parsed, &versions, &mut tally);
        let decisions = Decisions::new(requested);
        let mut analysis = Analysis { history, parsed, versions, tally, decisions };
        analysis.decide(requested, options);
        Ok(analysis)
    }

    fn decide(&mut self, requested: &[Level], options: &Options<'_>) {
        let Some(&strongest) = requested.last() else { return };
        let (depth, limits) = (Depth::of(strongest), &options.limits);
        let mut accesses = None;
        // A level that holds needs no list of anomalies. With a known version order, the graph is
        // the quicker way to show that a strong level holds.
        if (depth == Depth::Weak || self.versions.undecided > 0)
            && !self.tally.contradicts(strongest)
            && !self.tally.contradicts(Model::ReadCommitted)
            && proves(
                accesses.insert(Accesses::new(&self.parsed, &self.versions)),
                strongest,
                limits,
            )
        {
            self.decisions.hold(strongest);
            return;
        }
        self.find_cycles(strongest, options);
        let Analysis { history, parsed, versions, tally, decisions } = self;
        if decisions.open(tally).is_empty() || tally.contradicts(Model::ReadCommitted) {
            return;
        }
        let accesses = accesses.unwrap_or_else(|| Accesses::new(parsed, versions));
        decisions.decide_weak(&accesses, limits, tally);
        if decisions.open(tally).contains(&Model::StrictSerializable.into())
            && versions.undecided > 0
            && versions.ambiguous == 0
        {
            keywise::find(history, parsed, versions, options, tally);
        }
        decisions.search(&accesses, limits, tally);
    }

    /// Finds the cycles among the known dependencies. If the version order is known, a strong level
    /// that they do not violate holds.
    fn find_cycles(&mut self, strongest: Level, options: &Options<'_>) {
        let Analysis { parsed, versions, tally, decisions, .. } = self;
        let (depth, limits) = (Depth::of(strongest), &options.limits);
        let graph = Graph::new(parsed, versions);
        search::cycles(parsed, versions, &graph, depth, limits, tally);
        let ordered = unread::find(parsed, versions, &graph, strongest, limits, tally);
        if versions.undecided > 0 || tally.is_cut {
            return;
        }
        for level in Level::all().filter(|level| !tally.contradicts(*level)) {
            // Only the snapshot isolation levels depend on the order of writes that nobody read.
            let is_ordered = versions.unordered == 0
                || level.implies(Model::RepeatableRead)
                || ordered.is_some_and(|ordered| Level::from(ordered).implies(level));
            if is_ordered && (Depth::Keys..=depth).contains(&Depth::of(level)) {
                decisions.hold(level);
            }
        }
    }

    pub fn operation(&self, transaction: u32) -> &'h Operation {
        let position = self.parsed.transactions[transaction as usize].operation;
        &self.history.operations[position as usize]
    }

    /// What the micro-operation at this position of all carried or returned.
    pub fn value(&self, transaction: u32, step: u32) -> &'h Value {
        let Operation { input, output, outcome, .. } = self.operation(transaction);
        let micro_operations = if *outcome == crate::history::Outcome::Ok { output } else { input };
        let position = step as usize - self.parsed.range(transaction).start;
        let parts = |value: &'h Value| match value {
            Value::List(parts) => parts.as_ref(),
            _ => &[],
        };
        parts(micro_operations)
            .get(position)
            .map_or(&Value::Nil, |form| parts(form).get(2).unwrap_or(&Value::Nil))
    }

    pub fn key(&self, key: u32) -> &'h Value {
        self.parsed.keys[key as usize]
    }

    /// The value of a write.
    pub fn written(&self, write: u32) -> &'h Value {
        self.parsed.writes[write as usize].value
    }
}
