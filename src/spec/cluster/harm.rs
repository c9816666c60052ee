//! Which faults would do lasting damage to an existing cluster, given the hazards that the survey found. Pure.

use std::collections::{BTreeMap, BTreeSet};

use splitbrain_checkers::history::Name;
use splitbrain_faults::{Choice, FaultSpec, FaultTarget, NodeState};
use splitbrain_support::text;
use splitbrain_targets::hazards::{Disruption, Hazard, Scope};

use crate::{Clients, Partition, RunSpec, TargetSpec};

/// How much of the faults is known in advance.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Foresight {
    /// These are all faults, so the roles change only through them.
    Complete,
    /// Faults before them may have changed the roles.
    Repeated,
    /// They are examples of kinds, which may hit any database node.
    Examples,
}

/// A hazard, and a kind of fault that would trigger it.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Harm<'a> {
    pub hazard: &'a Hazard,
    pub kind: String,
}

/// The database nodes that a fault may hit.
enum Victims {
    Leader,
    Followers,
    Named(Vec<Name>),
    Any,
}

/// What one fault may do.
struct Impact<'a> {
    fault: &'a FaultSpec,
    phase: usize,
    disruption: Disruption,
    victims: Victims,
}

impl RunSpec {
    /// The damage that these phases of faults would do. Empty with `--allow-damage`.
    pub fn harms(&self, phases: &[&[FaultSpec]], foresight: Foresight) -> Vec<Harm<'_>> {
        if self.request.overrides.consent.allow_damage {
            return Vec::new();
        }
        // A run that needs the driver ends before its first fault if that cannot connect, and says why.
        let needs_driver = self.target.clients == Clients::Outside && self.uses_driver();
        let mut harms = harms(&self.target, phases, foresight);
        harms.retain(|it| !(it.hazard.is_unreachable && needs_driver));
        harms
    }

    /// Whether some workload has clients that are not the user's.
    pub(crate) fn uses_driver(&self) -> bool {
        self.workload.each().iter().any(|it| it.clients > 0 && it.shell.is_none())
    }
}

fn harms<'a>(
    target: &'a TargetSpec,
    phases: &[&[FaultSpec]],
    foresight: Foresight,
) -> Vec<Harm<'a>> {
    let cluster = Cluster::of(target, foresight);
    let faults =
        phases.iter().enumerate().flat_map(|(at, phase)| phase.iter().map(move |it| (at, it)));
    let impacts = Vec::from_iter(faults.filter_map(|(phase, fault)| cluster.impact(phase, fault)));
    let failovers = impacts.iter().filter(|it| cluster.may_cause_failover(it)).count();
    let mut harms = BTreeSet::new();
    for hazard in &target.survey.hazards {
        let relevant =
            Vec::from_iter(impacts.iter().filter(|it| hazard.disruptions.contains(&it.disruption)));
        let mut at_once = BTreeMap::<usize, usize>::new();
        for impact in &relevant {
            *at_once.entry(impact.phase).or_default() += cluster.count(impact);
        }
        for impact in relevant {
            let other_failovers = failovers - usize::from(cluster.may_cause_failover(impact));
            let are_roles_known = !cluster.primaries.is_empty()
                && (!cluster.may_fail_over
                    || foresight == Foresight::Complete && other_failovers == 0);
            let may_be_hit = cluster.may_hit(impact, &hazard.node, are_roles_known);
            let is_harmful = match hazard.scope {
                Scope::Node => may_be_hit,
                Scope::Primary => {
                    may_be_hit && (!are_roles_known || cluster.is_primary(&hazard.node))
                }
                Scope::AtLeast(nodes) => {
                    cluster.count(impact) > 0 && at_once[&impact.phase] >= nodes
                }
            };
            harms.extend(is_harmful.then(|| Harm { hazard, kind: impact.fault.fault.clone() }));
        }
    }
    harms.into_iter().collect()
}

struct Cluster<'a> {
    all: Vec<Name>,
    database: Vec<Name>,
    primaries: Vec<&'a str>,
    may_fail_over: bool,
    has_examples: bool,
}

impl Cluster<'_> {
    fn of(target: &TargetSpec, foresight: Foresight) -> Cluster<'_> {
        Cluster {
            all: target.nodes.all_names(),
            database: target.nodes.database_names(),
            primaries: target.survey.health.primaries(),
            may_fail_over: target.traits.failover != Some(false),
            has_examples: foresight == Foresight::Examples,
        }
    }

    /// `None` for a fault of the clients.
    fn impact<'f>(&self, phase: usize, fault: &'f FaultSpec) -> Option<Impact<'f>> {
        let kind = fault.kind()?;
        let disruption = match (kind.leaves, kind.recovered_by()) {
            _ if fault.shape().is_some() || fault.is_link() => Disruption::Network,
            (NodeState::Frozen, _) => Disruption::Pause,
            (NodeState::Ended, recovered_by) if recovered_by.is_graceful() => Disruption::Shutdown,
            (NodeState::Ended, _) => Disruption::Crash,
            _ => return None,
        };
        let victims = match self.victims(fault) {
            Victims::Named(names) if !names.iter().any(|it| self.database.contains(it)) => {
                Victims::Named(names)
            }
            _ if self.has_examples => Victims::Any,
            victims => victims,
        };
        Some(Impact { fault, phase, disruption, victims })
    }

    fn victims(&self, fault: &FaultSpec) -> Victims {
        let is_outside =
            |name: &str| !self.database.iter().any(|it| it.as_str() == name) && !self.is_role(name);
        let are_outside = |names: &[Name]| names.iter().all(|it| is_outside(it));
        let is_to_outside = fault.options.value("to").is_some_and(|to| match to.as_array() {
            Some(names) => names.iter().all(|it| it.as_str().is_some_and(is_outside)),
            None => to.as_str().is_some_and(is_outside),
        });
        match &fault.target {
            _ if fault.is_link() && is_to_outside => Victims::Named(Vec::new()),
            FaultTarget::Links(Partition::OneWay { from, to })
                if are_outside(from) || are_outside(to) =>
            {
                Victims::Named(Vec::new())
            }
            FaultTarget::Nodes(Choice::Primary) | FaultTarget::Links(Partition::IsolatePrimary) => {
                Victims::Leader
            }
            FaultTarget::Nodes(Choice::Replica) | FaultTarget::Links(Partition::IsolateReplica) => {
                Victims::Followers
            }
            _ if fault.has_roles(&self.all) => Victims::Any,
            FaultTarget::Nodes(Choice::Nodes(names)) => Victims::Named(names.clone()),
            FaultTarget::Links(Partition::IsolateNode(name)) => Victims::Named(vec![name.clone()]),
            // A random choice counts for every node, so that the seed does not decide what is rejected.
            _ => Victims::Any,
        }
    }

    fn is_role(&self, name: &str) -> bool {
        splitbrain_faults::is_role(name, &self.all)
    }

    fn is_primary(&self, node: &Name) -> bool {
        self.primaries.contains(&node.as_str())
    }

    fn may_hit(&self, impact: &Impact, node: &Name, are_roles_known: bool) -> bool {
        match &impact.victims {
            Victims::Named(names) => names.contains(node),
            // Without database nodes, the words select among the services.
            _ if !self.database.contains(node) => self.database.is_empty(),
            Victims::Leader => !are_roles_known || self.is_primary(node),
            Victims::Followers => !are_roles_known || !self.is_primary(node),
            Victims::Any => true,
        }
    }

    fn may_cause_failover(&self, impact: &Impact) -> bool {
        // A primary that is cut off from its failover manager is replaced too.
        let may_cut_manager = impact.disruption == Disruption::Network
            && self.count(impact) == 0
            && self.all.len() > self.database.len();
        may_cut_manager
            || self.database.iter().any(|it| self.is_primary(it) && self.may_hit(impact, it, true))
    }

    /// How many database nodes it may hit at once.
    fn count(&self, impact: &Impact) -> usize {
        let nodes = self.database.len().max(1);
        let count = match (&impact.victims, &impact.fault.target) {
            (Victims::Named(names), _) => {
                names.iter().filter(|it| self.database.contains(it)).count()
            }
            _ if self.has_examples => return nodes,
            (Victims::Leader | Victims::Followers, _) | (_, FaultTarget::Nodes(Choice::One)) => 1,
            (_, FaultTarget::Nodes(Choice::Minority)) => ((nodes - 1) / 2).max(1),
            (_, FaultTarget::Nodes(Choice::Majority)) => nodes / 2 + 1,
            _ => nodes,
        };
        if impact.fault.timing.rolling.is_zero() { count } else { count.min(1) }
    }
}

/// The hazards with the same problem and fix, as that of the first and the list of their nodes.
pub fn by_problem<'a>(hazards: impl IntoIterator<Item = &'a Hazard>) -> Vec<(&'a Hazard, String)> {
    let mut groups = BTreeMap::<_, (&Hazard, BTreeSet<&Name>)>::new();
    for hazard in hazards {
        let key = (&hazard.problem, &hazard.fix);
        groups.entry(key).or_insert((hazard, BTreeSet::new())).1.insert(&hazard.node);
    }
    groups
        .into_values()
        .map(|(hazard, nodes)| (hazard, text::list(&Vec::from_iter(nodes))))
        .collect()
}

/// The error for faults that would do this damage. `None` if there is none.
pub fn rejection(harms: &[Harm]) -> Option<String> {
    let kinds = BTreeSet::from_iter(harms.iter().map(|it| format!("`{}`", it.kind)));
    let mut text = format!("{} could damage this cluster:", text::list(&Vec::from_iter(kinds)));
    for (hazard, nodes) in by_problem(harms.iter().map(|it| it.hazard)) {
        text += &format!("\n  {nodes}: {}\nhelp: {}", text::plain(&hazard.problem), hazard.fix);
    }
    (!harms.is_empty()).then_some(text)
}

#[cfg(test)]
mod tests;
