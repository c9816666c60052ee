//! From a planned fault to the nodes and links that it affects now. Pure.

use serde_json::Value;
use splitbrain_checkers::history::Name;

use super::kinds::partition::shape::Partition;
use super::kinds::partition::{Cut, CutError};
use super::{
    Choice, FaultSpec, FaultTarget, Options, Role, Spelling, Topology, TriggerEvent, is_role,
};

/// What is known only at run time about the nodes that a fault selects.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Roles {
    /// The leader, if the fault needs it.
    pub primary: Option<Name>,
    /// The node that `one` and `replica` select if they can, instead of the one that the seed drew.
    pub preferred: Option<Name>,
    /// The nodes that `replica` does not select: the leaders of other shards, and nodes such as arbiters.
    pub non_followers: Vec<Name>,
}

/// A fault that is ready to be injected.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Resolved {
    /// `kill n1 (primary)`, `isolate n2`.
    pub name: String,
    /// The affected nodes. Of a partition: those outside the largest side.
    pub nodes: Vec<Name>,
    pub options: Options,
    /// The links to block, if it is a partition.
    pub cut: Option<Cut>,
}

impl FaultSpec {
    /// Whether the leader must be known before it is injected, for a role or for a trigger.
    pub fn needs_primary(&self, cluster: &[Name]) -> bool {
        let mut triggers = self.timing.when.iter().chain(&self.timing.until);
        self.has_roles(cluster) || triggers.any(|trigger| trigger.event == TriggerEvent::NewLeader)
    }

    /// Whether it selects a node by the role `replica`.
    pub fn selects_follower(&self, cluster: &[Name]) -> bool {
        let mut selects = matches!(
            self.target,
            FaultTarget::Nodes(Choice::Replica) | FaultTarget::Links(Partition::IsolateReplica)
        );
        self.map_names(|name| {
            selects |= Role::in_plan(name, cluster) == Some(Role::Follower);
            vec![name.into()]
        });
        selects
    }

    /// Whether it selects a node by its role.
    pub fn has_roles(&self, cluster: &[Name]) -> bool {
        let mut has_role = match &self.target {
            FaultTarget::Nodes(choice) => choice.needs_primary(),
            FaultTarget::Links(shape) => shape.needs_primary(),
        };
        self.map_names(|name| {
            has_role |= is_role(name, cluster);
            vec![name.into()]
        });
        has_role
    }

    /// The fault with the role words in its lists of nodes replaced. They stay if no leader is given.
    pub fn with_roles(&self, cluster: &[Name], roles: &Roles) -> FaultSpec {
        // A partition has each node on one side, so beside `replica`, `replicas` are the other followers.
        let names = self.shape().map(Partition::names).unwrap_or_default();
        let has_replica = names.iter().any(|it| Role::in_plan(it, cluster) == Some(Role::Follower));
        let taken = self.replica(cluster, roles).filter(|_| has_replica);
        self.map_names(|word| {
            let mut nodes = self.expand(word, cluster, roles);
            if Role::in_plan(word, cluster) == Some(Role::Followers) {
                nodes.retain(|node| Some(node) != taken.as_ref());
            }
            nodes
        })
    }

    /// The node that `replica` means.
    pub fn replica(&self, cluster: &[Name], roles: &Roles) -> Option<Name> {
        let mut candidates = roles.preferred.iter().chain(&self.drawn).chain(cluster);
        let is_excluded =
            |node: &Name| roles.primary.iter().chain(&roles.non_followers).any(|it| it == node);
        candidates.find(|node| !is_excluded(node)).cloned()
    }

    fn expand(&self, word: &str, cluster: &[Name], roles: &Roles) -> Vec<Name> {
        match Role::in_plan(word, cluster).zip(roles.primary.as_ref()) {
            None => vec![word.into()],
            Some((Role::Leader, primary)) => vec![primary.clone()],
            Some((Role::Follower, _)) => self.replica(cluster, roles).into_iter().collect(),
            Some((Role::Followers, primary)) => {
                cluster.iter().filter(|node| *node != primary).cloned().collect()
            }
        }
    }

    /// Replaces every name in its target, its options and its triggers with any number of names.
    pub fn map_names(&self, mut map: impl FnMut(&str) -> Vec<Name>) -> FaultSpec {
        let mut spec = self.clone();
        let mut list = |names: &mut Vec<Name>| {
            *names = names.iter().flat_map(|name| map(name)).collect();
        };
        match &mut spec.target {
            FaultTarget::Nodes(Choice::Nodes(names)) => list(names),
            FaultTarget::Links(Partition::Groups(groups)) => groups.iter_mut().for_each(list),
            FaultTarget::Links(Partition::OneWay { from, to }) => {
                [from, to].into_iter().for_each(list)
            }
            FaultTarget::Links(Partition::IsolateNode(node) | Partition::Bridge(node)) => {
                // A word that is not one node stays, and is rejected as an unknown node.
                if let [one] = &map(node)[..] {
                    *node = one.clone();
                }
            }
            _ => {}
        }
        for trigger in spec.timing.when.iter_mut().chain(&mut spec.timing.until) {
            if let TriggerEvent::Log { node: Some(node), .. }
            | TriggerEvent::File { node: Some(node), .. } = &mut trigger.event
                && let [one] = &map(node)[..]
            {
                *node = one.clone();
            }
        }
        for option in self.kind().map_or(&[][..], |kind| kind.injector.node_options()) {
            if let Some(value) = self.options.value(option) {
                let mut values = map_value(value, &mut map);
                let is_one = values.len() == 1;
                spec.options.set(option, if is_one { values.remove(0) } else { values.into() });
            }
        }
        spec
    }

    /// The nodes that a choice selects, in the order in which a rolling fault takes them.
    pub(super) fn select(&self, choice: &Choice, cluster: &[Name], roles: &Roles) -> Vec<Name> {
        let mut nodes = match choice {
            Choice::Nodes(words) => {
                words.iter().flat_map(|word| self.expand(word, cluster, roles)).collect()
            }
            Choice::One => choice.pick(&self.order(roles), roles.primary.as_ref()),
            Choice::Replica => {
                choice.pick(self.replica(cluster, roles).as_slice(), roles.primary.as_ref())
            }
            _ => choice.pick(&self.drawn, roles.primary.as_ref()),
        };
        // A role may mean a node that is also named.
        let mut seen = std::collections::BTreeSet::new();
        nodes.retain(|node| seen.insert(node.clone()));
        nodes
    }

    fn order(&self, roles: &Roles) -> Vec<Name> {
        roles.preferred.iter().chain(&self.drawn).cloned().collect()
    }

    /// Resolves the fault for a cluster. `turn` selects the node of a rolling fault.
    ///
    /// # Errors
    /// If it is a partition that does not fit the cluster.
    pub fn resolve(
        &self,
        topology: &Topology,
        roles: &Roles,
        turn: usize,
    ) -> Result<Resolved, CutError> {
        let cluster = topology.selectable();
        let FaultSpec { target, options, .. } = self.with_roles(cluster, roles);
        match &target {
            FaultTarget::Links(shape) => {
                let drawn = match shape {
                    Partition::IsolateOne => self.order(roles),
                    Partition::IsolateReplica => Vec::from_iter(self.replica(cluster, roles)),
                    _ => self.drawn.clone(),
                };
                let mut cut = topology.cut(shape, &drawn, roles.primary.as_ref())?;
                if let Partition::OneWay { from, to } = shape
                    && self.both_ways
                {
                    cut = cut.both_ways(from, to);
                }
                cut.links = topology.with_shared_networks(&cut.links);
                if cut.links.is_empty() {
                    return Err(CutError::Nothing("shared network namespace"));
                }
                Ok(Resolved::partition(cut, options, topology))
            }
            FaultTarget::Nodes(choice) => {
                let mut nodes = self.select(choice, cluster, roles);
                match self.timing.rolling.is_zero() {
                    true => {
                        nodes.sort_by_key(|node| topology.all().iter().position(|it| it == node))
                    }
                    false => nodes = nodes.into_iter().skip(turn).take(1).collect(),
                }
                let role = choice.role().map(|it| it.suffix(Spelling::Stored)).unwrap_or_default();
                let name = format!("{} {}{role}", self.fault, nodes.join(" "));
                Ok(Resolved { name, nodes, options, cut: None })
            }
        }
    }
}

/// A name becomes any number of values. Inside a list they take its place.
fn map_value(value: &Value, map: &mut dyn FnMut(&str) -> Vec<Name>) -> Vec<Value> {
    match value {
        Value::String(word) => map(word).iter().map(|name| name.as_str().into()).collect(),
        Value::Array(items) => vec![items.iter().flat_map(|item| map_value(item, map)).collect()],
        other => vec![other.clone()],
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn names(list: &str) -> Vec<Name> {
        list.split(' ').map(Name::from).collect()
    }

    fn name(spec: FaultSpec, cluster: &str, preferred: Option<&str>) -> String {
        let cluster = names(cluster);
        let spec = FaultSpec { drawn: cluster.iter().rev().cloned().collect(), ..spec };
        let (primary, preferred) = (Some("n2".into()), preferred.map(Name::from));
        let roles = Roles { primary, preferred, ..Roles::default() };
        spec.resolve(&Topology::of_database(cluster), &roles, 0).unwrap().name
    }

    fn one_way(from: &str, to: &str) -> FaultSpec {
        FaultSpec::partition(Partition::OneWay { from: names(from), to: names(to) })
    }

    #[test]
    fn roles_stand_for_nodes() {
        let kill = |nodes| FaultSpec::on_nodes("kill", Choice::Nodes(names(nodes)));
        let groups = Partition::Groups(vec![names("primary"), names("replicas")]);
        for (spec, expected) in [
            (one_way("primary", "replicas"), "one-way n2 -> n1 n3"),
            (one_way("replica", "primary"), "one-way n3 -> n2"),
            (FaultSpec::partition(Partition::Bridge("primary".into())), "bridge n2: n1 | n3"),
            (FaultSpec::partition(groups), "groups n2 | n1 n3"),
            (one_way("replica", "primary replicas"), "one-way n3 -> n2 n1"),
            (kill("replicas"), "kill n1 n3"),
            (kill("primary n2"), "kill n2"),
        ] {
            assert!(spec.needs_primary(&names("n1 n2 n3")));
            assert_eq!(name(spec, "n1 n2 n3", None), expected);
        }
    }

    #[test]
    fn a_node_may_be_named_like_a_role() {
        assert!(!one_way("primary", "n2").needs_primary(&names("primary n2")));
        assert_eq!(name(one_way("primary", "n2"), "primary n2", None), "one-way primary -> n2");
    }

    #[test]
    fn the_preferred_node_is_selected_if_it_has_the_role() {
        let kill = |choice| FaultSpec::on_nodes("kill", choice);
        for (spec, preferred, expected) in [
            (kill(Choice::Replica), "n1", "kill n1 (replica)"),
            (kill(Choice::Replica), "n2", "kill n3 (replica)"),
            (kill(Choice::One), "n2", "kill n2"),
            (kill(Choice::Majority), "n1", "kill n2 n3"),
            (FaultSpec::partition(Partition::IsolateReplica), "n1", "isolate n1 (replica)"),
        ] {
            assert_eq!(name(spec, "n1 n2 n3", Some(preferred)), expected);
        }
    }
}
