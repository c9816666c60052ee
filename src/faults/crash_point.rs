//! Faults that start at a file system call: which ones can, and which nodes fire them. Pure.
//!
//! The kernel splits a write of more than 1 MiB, and one that starts inside an uncached page and crosses
//! its end. Each part counts as a call. Calls of `run` and `admin` commands count as the node's, and calls
//! on a deleted file match nothing.
//!
//! The disk holds the call, and every later change by that node, until the fault is injected. After `kill`
//! or `power-cut` it never returns, but other threads can use the network and mapped memory until SIGKILL
//! arrives. Under `pause` it takes effect, and returns when the node resumes. Under `partition` or `link`
//! it proceeds once the fault is in effect. With `plus`, and in `until`, it is not held.

use serde::{Deserialize, Serialize};
use splitbrain_checkers::history::Name;

use super::kinds::kill::KILL;
use super::kinds::partition::shape::Partition;
use super::kinds::pause::PAUSE;
use super::kinds::power_cut::POWER_CUT;
use super::{At, Call, FaultSpec, FaultTarget, Roles, Topology, process};

/// The call that fired a `file` trigger.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct FileEvent {
    pub node: Name,
    /// The path that matched, relative to the data directory.
    pub file: String,
    pub call: Call,
    pub at: At,
}

/// What a fault does with the call that is held for it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum HeldCall {
    /// The process is killed in the call.
    Crash,
    /// The same, after its node has become silent.
    PowerCut,
    /// The call completes, but returns only when the process resumes.
    Pause,
    /// The call proceeds once the fault is in effect.
    Proceed,
}

impl FaultSpec {
    /// `None` unless it starts exactly at a call, and supports that.
    pub fn held_call(&self) -> Option<HeldCall> {
        match &self.fault {
            _ if !self.starts_at_call() => None,
            name if name == KILL.name => Some(HeldCall::Crash),
            name if name == POWER_CUT.name => Some(HeldCall::PowerCut),
            name if name == PAUSE.name => Some(HeldCall::Pause),
            // The others need the node's processes or its disk to respond.
            _ => (self.shape().is_some() || self.is_link()).then_some(HeldCall::Proceed),
        }
    }

    /// Why it cannot start exactly at a call, with a hint, if its `when` asks for that.
    pub fn crash_point_rejection(&self) -> Option<(String, &'static str)> {
        const OTHER_FAULT: &str = "use `kill`, `power-cut`, `pause`, `partition` or `link`, or add \
                                   `plus: 1ms` to start the fault soon after the call";
        const OTHER_OPTION: &str =
            "remove it, or add `plus: 1ms` to start the fault soon after the call";
        let (subject, hint) = match self.held_call() {
            _ if !self.starts_at_call() => return None,
            None => (format!("`{}`", self.fault), OTHER_FAULT),
            _ if process::of(&self.options).is_some() => {
                ("a fault with `process`".into(), OTHER_OPTION)
            }
            _ if !self.timing.rolling.is_zero() => ("a fault with `rolling`".into(), OTHER_OPTION),
            _ => return None,
        };
        Some((format!("{subject} cannot start exactly at the call of a `file` trigger"), hint))
    }

    /// The nodes whose calls fire its `when`: the trigger's `node`, or else those that the fault would
    /// select if they fired it. The selectable nodes for a fault that selects none.
    pub fn watched_nodes(&self, topology: &Topology, roles: &Roles) -> Vec<Name> {
        let cluster = topology.selectable();
        let when = self.with_roles(cluster, roles).timing.when;
        if let Some(node) = when.as_ref().and_then(|when| when.event.node()) {
            return topology.lookup(node);
        }
        let is_selected = |node: &&Name| {
            let preferred = roles.preferred.clone().or(topology.candidate(node));
            let roles = Roles { preferred, ..roles.clone() };
            let selected = match self.with_roles(cluster, &roles).target {
                FaultTarget::Nodes(choice) => {
                    return self.select(&choice, cluster, &roles).contains(node);
                }
                FaultTarget::Links(Partition::IsolateNode(node)) => Some(node),
                FaultTarget::Links(Partition::IsolatePrimary) => roles.primary,
                FaultTarget::Links(Partition::IsolateReplica) => self.replica(cluster, &roles),
                FaultTarget::Links(_) => None,
            };
            selected.as_ref() == Some(*node)
        };
        let nodes: Vec<Name> = topology.all().iter().filter(is_selected).cloned().collect();
        if nodes.is_empty() { cluster.to_vec() } else { nodes }
    }

    fn starts_at_call(&self) -> bool {
        self.timing.when.iter().any(|it| it.event.breakpoint().is_some() && it.plus.is_zero())
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;
    use crate::{Choice, Trigger, TriggerEvent};

    #[test]
    fn only_nodes_that_the_fault_can_select_fire_it() {
        let cluster = ["n1", "n2", "n3"].map(Name::from);
        let kill = |choice| FaultSpec::on_nodes("kill", choice);
        let isolate = |node: &str| FaultSpec::partition(Partition::IsolateNode(node.into()));
        for (mut fault, node, expected) in [
            (kill(Choice::One), None, "n1 n2 n3"),
            (kill(Choice::All), None, "n1 n2 n3"),
            (kill(Choice::Primary), None, "n2"),
            (kill(Choice::Replica), None, "n1 n3"),
            (kill(Choice::Minority), None, "n3"),
            (kill(Choice::Nodes(vec!["n1".into(), "primary".into()])), None, "n1 n2"),
            (kill(Choice::Replica), Some("primary"), "n2"),
            (kill(Choice::All), Some("n3"), "n3"),
            (isolate("n1"), None, "n1"),
            (isolate("clients"), None, "n1 n2 n3"),
            (FaultSpec::partition(Partition::IsolatePrimary), None, "n2"),
            (FaultSpec::partition(Partition::IsolateReplica), None, "n1 n3"),
            (FaultSpec::partition(Partition::IsolateOne), None, "n1 n2 n3"),
        ] {
            let (pattern, node) = ("*".into(), node.map(Name::from));
            let event =
                TriggerEvent::File { pattern, call: Call::Write, at: At::After, nth: 1, node };
            fault.timing.when = Some(Trigger::new(event, Duration::ZERO));
            fault.drawn = cluster.iter().rev().cloned().collect();
            let roles = Roles { primary: Some("n2".into()), ..Roles::default() };
            assert_eq!(
                fault.watched_nodes(&Topology::of_database(cluster.clone()), &roles).join(" "),
                expected,
                "{fault}"
            );
        }
    }
}
