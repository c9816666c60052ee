//! Judges the facts of `processes.jsonl`. A run applies the same [`Ledger`] to each fact that it
//! records, to decide whether to restart a process and whether to continue.

mod rules;

use std::collections::BTreeMap;
use std::time::Duration;

pub use rules::{Reaction, SHORTEST_UPTIME, is_clean, is_signalled};
use splitbrain_checkers::history::{Name, Time};
use splitbrain_faults as faults;
use splitbrain_faults::{NodeState, process, wipe};

use crate::exits::{Cause, Excuse, Exits, Reason};
use crate::processes::{Event, Fact, Fault, Policy, Responses};

/// How long after the heal a server may still react to a fault, and how long a start takes at least.
pub const GRACE: Duration = Duration::from_secs(3);
/// A response this soon after a restart may have come from the old process.
const IN_FLIGHT: Duration = Duration::from_millis(100);

/// The exits of a run, each with its cause.
pub fn judge(facts: &[Fact]) -> Exits {
    let mut ledger = Ledger::default();
    for fact in facts {
        ledger.apply(fact);
    }
    ledger.record
}

/// Whether no line is missing.
pub fn is_complete(facts: &[Fact]) -> bool {
    matches!(facts, [earlier @ .., Fact { event: Event::End(count), .. }] if *count == earlier.len())
}

/// What follows from the facts so far.
#[derive(Default)]
pub struct Ledger {
    pub record: Exits,
    pub is_ready: bool,
    pub last_heal: Time,
    pub responses: Responses,
    /// Each with the indices of the excuses that end with it.
    pub faults: Vec<(Fault, Vec<usize>)>,
    nodes: BTreeMap<Name, Node>,
    now: Time,
    heals: usize,
}

#[derive(Default)]
pub struct Node {
    pub policy: Policy,
    /// It is a setup job that has exited with 0.
    pub has_finished: bool,
    is_started_by_run: Option<bool>,
    restart: Option<Restart>,
    /// How many faults that have not healed have killed or stopped it.
    held_down: usize,
    /// Starting as a new member, so its removal no longer excuses an exit.
    is_joining: bool,
    /// An earlier fault that may have damaged its files.
    damage: Option<Reason>,
    disk_healed: Option<Time>,
}

/// The last restart of a node after a fault.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Restart {
    pub fault: String,
    /// The only process that was restarted. `None` for all.
    pub process: Option<String>,
    pub time: Time,
}

impl Ledger {
    /// Returns a reaction if the fact is an exit.
    pub fn apply(&mut self, fact: &Fact) -> Option<Reaction> {
        (self.now, self.responses) = (fact.time, fact.responses.clone());
        match &fact.event {
            Event::Exited(exit) => return Some(self.exited(exit)),
            Event::Policy { node, policy } => self.node(node).policy = *policy,
            Event::Running { node, is_running } => {
                self.node(node).is_started_by_run.get_or_insert(*is_running);
            }
            Event::ClusterReady => self.is_ready = true,
            Event::Inherited { node, has_finished, damage, excuses } => {
                let excuse = |reason: &Reason| Excuse {
                    node: node.clone(),
                    reason: *reason,
                    from: Time(0),
                    to: None,
                };
                self.record.excuses.extend(excuses.iter().map(excuse));
                let node = self.node(node);
                (node.has_finished, node.damage, node.is_started_by_run) =
                    (*has_finished, *damage, Some(false));
            }
            Event::Injecting { fault, cluster } => self.injecting(fault, cluster),
            Event::Healing(number) => self.healing(self.faults.get(*number)?.clone()),
            Event::Healed(number) => self.healed(self.faults.get(*number)?.clone()),
            Event::Joining { node, is_joining } => {
                self.node(node).is_joining = *is_joining;
                if *is_joining {
                    self.restarting(node, "member", None);
                }
            }
            Event::RestartedByUser(node) => {
                self.restarting(node, "restart", None);
                self.last_heal = self.now;
                let mut own = self.record.exits.iter_mut().filter(|it| it.node == *node);
                own.rfind(|it| matches!(it.cause, Cause::Unclear(_)))?.cause = Cause::Restart;
            }
            Event::HarnessFailed => {
                for exit in self.record.exits.iter_mut().filter(|it| it.cause == Cause::Crash) {
                    exit.cause = Cause::Unclear("The harness failed at the same time".into());
                }
            }
            Event::End(_) => {}
        }
        None
    }

    /// The first facts of the next round. All faults must have healed.
    pub fn carried_over(&self) -> Vec<Event> {
        let mut events = vec![Event::ClusterReady];
        for (node, &Node { policy, has_finished, damage, .. }) in &self.nodes {
            let mut excuses = Vec::from_iter(self.record.reasons(node, Time::MAX));
            excuses.dedup();
            events.push(Event::Policy {
                node: node.clone(),
                policy: Policy { may_be_job: false, ..policy },
            });
            events.push(Event::Inherited { node: node.clone(), has_finished, damage, excuses });
        }
        events
    }

    pub fn node(&mut self, name: &Name) -> &mut Node {
        self.nodes.entry(name.clone()).or_default()
    }

    /// The node's last restart, if no client has had a response there since.
    pub fn unconfirmed_restart(&self, node: &Name) -> Option<Restart> {
        let restart = self.nodes.get(node)?.restart.clone()?;
        (self.responses.get(node) < Some(&(restart.time + IN_FLIGHT))).then_some(restart)
    }

    fn restarting(&mut self, node: &Name, fault: &str, process: Option<String>) {
        self.node(node).restart = Some(Restart { fault: fault.into(), process, time: self.now });
    }

    fn injecting(&mut self, fault: &Fault, cluster: &[Name]) {
        let (from, mut excuses) = (self.now, Vec::new());
        // `undo: "true"` is how a workload says that the effect of a command stays.
        let has_no_undo = fault.options.text("undo").is_some_and(|undo| undo.trim() == "true");
        for reason in reasons(fault) {
            // A command runs in the sandbox's PID namespace and can reach any node.
            for node in if reason == Reason::Command { cluster } else { &fault.nodes } {
                let is_hit = fault.nodes.contains(node);
                let is_permanent = is_hit && (has_no_undo || reason == Reason::Corruption);
                if !is_permanent {
                    excuses.push(self.record.excuses.len());
                }
                self.record.excuses.push(Excuse { node: node.clone(), reason, from, to: None });
                if is_hit && matches!(reason, Reason::DiskError | Reason::Command) {
                    self.node(node).damage = Some(reason);
                }
            }
        }
        for node in ended_nodes(fault) {
            // A wiped node that has served clients since must survive this restart like any other.
            let has_recovered = self.unconfirmed_restart(node).is_none();
            let node = self.node(node);
            if has_recovered && node.held_down == 0 && node.damage == Some(Reason::Wipe) {
                node.damage = None;
            }
            node.held_down += 1;
        }
        self.faults.push((fault.clone(), excuses));
    }

    fn healing(&mut self, (fault, excuses): (Fault, Vec<usize>)) {
        let from = excuses.first().map_or(Time::MAX, |index| self.record.excuses[*index].from);
        for node in &fault.nodes {
            let has_exited = self.record.exits.iter().any(|it| it.node == *node && it.time >= from);
            if has_exited || ended_nodes(&fault).contains(node) {
                self.restarting(node, &fault.kind, process::of(&fault.options));
            }
            if wipe::is_requested(&fault.options) {
                self.node(node).damage = Some(Reason::Wipe);
            }
        }
    }

    fn healed(&mut self, (fault, excuses): (Fault, Vec<usize>)) {
        self.last_heal = self.now;
        self.heals += 1;
        for node in ended_nodes(&fault) {
            self.node(node).held_down = self.node(node).held_down.saturating_sub(1);
        }
        for index in excuses {
            let Excuse { node, reason, to, .. } = &mut self.record.excuses[index];
            // A member that has rejoined is a new process.
            *to = Some(if *reason == Reason::Removal { self.now } else { self.now + GRACE });
            if *reason == Reason::DiskError {
                self.nodes.entry(node.clone()).or_default().disk_healed = Some(self.now);
            }
        }
    }
}

/// What a correct server may exit on. A slow disk, a kill and a power cut must be survived.
fn reasons(Fault { kind, options, .. }: &Fault) -> Vec<Reason> {
    let has = |option: &str| options.value(option).is_some();
    let corrupts = (has("flip") || has("truncate")) && !has("recoverable");
    let candidates = [
        (kind == "disk" && (has("full") || has("errors")), Reason::DiskError),
        (kind == "disk" && corrupts, Reason::Corruption),
        (kind == "load" && has("memory"), Reason::MemoryShortage),
        (kind == "member", Reason::Removal),
        (kind == "run", Reason::Command),
    ];
    candidates.into_iter().filter(|(applies, _)| *applies).map(|(_, reason)| reason).collect()
}

fn ended_nodes(fault: &Fault) -> &[Name] {
    let ends = faults::fault(&fault.kind).is_some_and(|kind| kind.leaves == NodeState::Ended);
    if ends { &fault.nodes } else { &[] }
}

#[cfg(test)]
mod tests;
