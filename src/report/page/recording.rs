//! What the page of a run and the page of a history file have in common.

use splitbrain_analysis::RunData;
use splitbrain_analysis::explain::violations::{Proof, Timing, Violation, ViolationKind};
use splitbrain_analysis::input::describe;
use splitbrain_checkers::availability::Class;
use splitbrain_checkers::clock::Clock;
use splitbrain_checkers::finding::{Finding, Witness};
use splitbrain_checkers::history::{History, Name, Operation, Time};
use splitbrain_checkers::partition::Partition;
use splitbrain_spec::Topology;
use splitbrain_spec::workload::expect::Quantity;
use splitbrain_support::text::seconds;

use crate::sections::labels;
use crate::sections::labels::State;
use crate::sections::overview::fault_name;

/// The node of operations that name none.
const NO_NODE: &str = "clients";

/// A history with its faults and violations.
pub(crate) struct Recording<'a> {
    pub history: &'a History,
    pub clock: Clock,
    /// The plan's nodes, then any other that the history names.
    pub nodes: Vec<Name>,
    pub windows: &'a [Partition],
    /// The violated safety checks, the most severe first.
    pub findings: Vec<&'a Finding>,
    /// In time order.
    pub violations: &'a [Violation],
    /// `None` for a history file.
    pub run: Option<&'a RunData>,
    /// Of each window, as in the fault table.
    fault_names: Vec<String>,
    topology: Topology,
    /// The start of the final reads.
    settle: Time,
}

impl<'a> Recording<'a> {
    pub fn of_run(data: &'a RunData) -> Recording<'a> {
        let nodes = &data.plan.target.nodes;
        let settle = data.phases.iter().rfind(|phase| phase.name == "settle");
        Recording {
            history: &data.history,
            clock: Clock::Nanoseconds,
            nodes: with_nodes_of(&data.history, nodes.all_names()),
            windows: &data.cluster.windows,
            findings: data.safety_violations(),
            violations: &data.diagnosis.violations,
            run: Some(data),
            fault_names: data
                .cluster
                .windows
                .iter()
                .map(|window| fault_name(data, window))
                .collect(),
            topology: data.plan.target.topology(),
            settle: settle.map_or(Time::MAX, |phase| phase.from),
        }
    }

    pub fn of_file(
        (history, clock): (&'a History, Clock),
        windows: &'a [Partition],
        finding: &'a Finding,
        violations: &'a [Violation],
    ) -> Recording<'a> {
        let mut nodes = with_nodes_of(history, Vec::new());
        nodes.sort_by(|one, other| (one.len(), one).cmp(&(other.len(), other)));
        Recording {
            history,
            clock,
            topology: Topology::of_database([]),
            nodes,
            windows,
            findings: finding.validity.is_invalid().then_some(finding).into_iter().collect(),
            violations,
            run: None,
            fault_names: windows.iter().map(|window| window.name.clone()).collect(),
            settle: Time::MAX,
        }
    }

    /// The history in which each operation has the node that answered it.
    pub fn answered(&self) -> &'a History {
        self.run.map_or(self.history, RunData::answered)
    }

    /// The decimals of times across the whole history, which resolve a hundredth of it.
    pub fn decimals(&self) -> u32 {
        seconds::decimals([(Time(0), Time(self.history.end.0 / 100))])
    }

    /// `partition`, or `fault` if there were other faults.
    pub fn window_noun(&self) -> &'static str {
        self.run.map_or("fault", RunData::stretch)
    }

    /// The finding whose counterexample is on the first screen. An excused one does not explain a failed
    /// run, unless a violated limit counts such anomalies.
    pub fn main_finding(&self) -> Option<&'a Finding> {
        use Quantity::{LossWindow, Lost, MadeUp, Stale, StaleBy, VersionsBehind};
        let finding = *self.findings.first()?;
        let is_relevant = |run: &RunData| {
            !run.fails_apart_from(&finding.check)
                || run.violates(&[LossWindow, Lost, MadeUp, Stale, StaleBy, VersionsBehind])
        };
        self.run.is_none_or(is_relevant).then_some(finding)
    }

    pub fn state(&self, finding: &Finding) -> State {
        self.run.map_or(State::of(finding), |run| {
            labels::state_in_run(State::of(finding), run, &finding.check)
        })
    }

    pub fn fault_name(&self, window: usize) -> &str {
        &self.fault_names[window]
    }

    /// `n1`, or `n1 (db)`.
    pub fn node_label(&self, node: &str) -> String {
        self.topology.label(node)
    }

    /// The `db` of `n1 (db)`.
    pub fn node_alias(&self, node: &str) -> Option<String> {
        self.topology.alias(node)
    }

    /// The node's side of a partition: `majority side`.
    pub fn side(&self, window: &Partition, node: &str) -> Option<String> {
        match self.run {
            Some(_) => labels::side(window, &self.topology.voters(), node),
            None => labels::side(window, &window.components.concat(), node),
        }
    }

    /// All sides of a partition, with the labels of their nodes.
    pub fn sides(&self, window: &Partition) -> String {
        self.labelled(&labels::sides(window, &self.topology))
    }

    /// The text with each node replaced by its [label](Self::node_label).
    pub fn labelled(&self, text: &str) -> String {
        self.topology.labelled(text)
    }

    /// Whether only the node of the operation's client is known.
    pub fn lacks_server(&self, operation: &Operation) -> bool {
        match self.run {
            Some(run) => run.actor(operation).server().is_none(),
            None => describe::is_routed(operation),
        }
    }

    /// `n2`, or `client of n2` if the server is unknown.
    pub fn place(&self, operation: &Operation) -> String {
        let place = self.run.map(|run| run.actor(operation).place());
        self.labelled(&place.unwrap_or_else(|| describe::place(operation)))
    }

    /// `during fault 2: partition n1 (leader) | n2 n3`.
    pub fn describe(&self, timing: Timing) -> String {
        let (preposition, window) = match timing {
            Timing::Healthy if self.windows.is_empty() => return "without any fault".into(),
            Timing::Healthy => return "before any fault".into(),
            Timing::FinalReads => return "found by the final reads".into(),
            Timing::Before(window) => ("before", window),
            Timing::During(window) => ("during", window),
            Timing::After(window) => ("after", window),
        };
        format!("{preposition} fault {}: {}", window + 1, self.fault_name(window))
    }

    /// The class of a client's operation; `None` for the final reads.
    pub fn class(&self, operation: &Operation) -> Option<Class> {
        Class::of(&operation.f).filter(|_| operation.due() < self.settle)
    }

    /// Positions of the windows that were in effect at some time between `from` and `to`.
    pub fn windows_during(&self, from: Time, to: Time) -> Vec<usize> {
        let is_in_effect = |at: &usize| {
            let window = &self.windows[*at];
            window.began <= to && from <= window.healed.unwrap_or(Time::MAX)
        };
        (0..self.windows.len()).filter(is_in_effect).collect()
    }

    /// The violation that the counterexample of the most severe check shows.
    pub fn main_violation(&self) -> Option<&'a Violation> {
        let finding = self.findings.first()?;
        let is_its = |it: &&Violation| match &it.proof {
            Proof::Process { check } => *check == finding.check,
            _ => false,
        };
        self.shown_by(finding.validity.witness()?).or_else(|| self.violations.iter().find(is_its))
    }

    /// The violation that a counterexample shows: its lost write, or else the last in it.
    pub fn shown_by(&self, witness: &Witness) -> Option<&'a Violation> {
        let is_in_it = |violation: &&Violation| {
            let index = violation.operation().map(|it| self.history.operations[it].index);
            witness.operations.iter().any(|it| Some(it.index) == index)
        };
        let inside = self.violations.iter().filter(is_in_it);
        inside.max_by_key(|it| (it.kind == ViolationKind::LostWrite, it.time))
    }
}

/// The node of an operation, as in [`Recording::nodes`].
pub(crate) fn node_of(operation: &Operation) -> &str {
    operation.node.as_deref().unwrap_or(NO_NODE)
}

fn with_nodes_of(history: &History, mut nodes: Vec<Name>) -> Vec<Name> {
    for node in history.operations.iter().map(node_of) {
        if !nodes.iter().any(|known| known == node) {
            nodes.push(node.into());
        }
    }
    nodes
}
