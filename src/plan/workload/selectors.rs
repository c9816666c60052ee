//! The words that select nodes only if no node or service has that name, such as `leader`. The reader keeps them
//! as names, and they are resolved once the target is known.

use rand::Rng;
use rand::seq::IndexedRandom;
use splitbrain_checkers::history::Name;

use super::Draft;
use crate::faults::{Choice, FaultSpec, FaultTarget, ROLE_SPELLINGS, Topology, is_role};
use crate::spec::Partition;

/// Each with its meaning as the nodes of a fault, and after `isolate`.
const SINGLE: [(&str, Choice, Partition); 5] = [
    ("leader", Choice::Primary, Partition::IsolatePrimary),
    ("follower", Choice::Replica, Partition::IsolateReplica),
    ("random", Choice::One, Partition::IsolateOne),
    ("any", Choice::One, Partition::IsolateOne),
    ("minority", Choice::Minority, Partition::Minority),
];

impl Draft {
    pub(crate) fn resolve_selectors(&mut self, topology: Topology) {
        for phase in &mut self.workload.phases {
            phase.change_faults(|fault| resolve(fault, &topology));
        }
        self.topology = topology;
    }
}

pub fn is_selector(word: &str) -> bool {
    SINGLE.iter().any(|it| it.0 == word) || ROLE_SPELLINGS.iter().any(|it| it.0 == word)
}

pub(crate) fn resolve(fault: &mut FaultSpec, topology: &Topology) {
    let is_free = |word: &str| topology.lookup(word).is_empty();
    let single = |name: &Name| SINGLE.into_iter().find(|it| it.0 == name.as_str() && is_free(name));
    // The nodes that `link` derives from `to` stay a list.
    let implied = fault.kind().map(|kind| kind.default_nodes(&fault.options));
    let target = match &fault.target {
        FaultTarget::Nodes(choice) if Some(choice) == implied.as_ref() => None,
        FaultTarget::Nodes(Choice::Nodes(names)) if names.len() == 1 => {
            single(&names[0]).map(|(_, choice, _)| FaultTarget::Nodes(choice))
        }
        FaultTarget::Links(Partition::IsolateNode(name)) => {
            single(name).map(|(.., shape)| FaultTarget::Links(shape))
        }
        _ => None,
    };
    *fault = fault.map_names(|word| {
        let role = ROLE_SPELLINGS.into_iter().find(|(written, stored)| {
            *written == word && is_free(word) && is_role(stored, topology.all())
        });
        vec![role.map_or(word, |(_, stored)| stored).into()]
    });
    if let Some(target) = target {
        fault.target = target;
    }
}

/// Replaces `bridge: one` with a node, because a plan stores a bridge by its name.
pub fn draw_bridge(fault: &mut FaultSpec, topology: &Topology, random: &mut impl Rng) {
    if let FaultTarget::Links(Partition::Bridge(word)) = &mut fault.target
        && ["one", "random", "any"].contains(&word.as_str())
        && topology.lookup(word).is_empty()
        && let Some(node) = topology.selectable().choose(random)
    {
        *word = node.clone();
    }
}
