//! From the services and regions that a fault names to their nodes. Pure.

use serde_json::Value;
use splitbrain_checkers::history::Name;

use super::kinds::partition::shape::Partition;
use super::{Choice, FaultSpec, FaultTarget, Role, Spelling, Topology, is_role};

impl FaultSpec {
    /// The fault with each word replaced by the nodes that `lookup` finds. Keywords and unknown words stay, and so does a
    /// service with several replicas as the `node` of a trigger or as a `bridge`.
    pub fn with_nodes(&self, topology: &Topology, lookup: impl Fn(&str) -> Vec<Name>) -> FaultSpec {
        let is_group = |word: &str, cluster: &[Name]| {
            lookup(word).len() > 1 || Role::in_plan(word, cluster) == Some(Role::Followers)
        };
        let mut spec = self.clone();
        if let Some(Partition::IsolateNode(word)) = self.shape()
            && is_group(word, topology.all())
        {
            spec.target =
                FaultTarget::Links(Partition::Groups(vec![vec![word.clone()], Vec::new()]));
        }
        // Outside a list, each replica would become a group of its own.
        if let Some(Value::Array(groups)) = self.options.value("between") {
            let group = |group: &Value| match group.as_str() {
                Some(word) if is_group(word, &[]) => Value::from([word]),
                _ => group.clone(),
            };
            spec.options.set("between", groups.iter().map(group).collect());
        }
        let mut spec = spec.map_names(|word| match lookup(word) {
            nodes if nodes.is_empty() => vec![word.into()],
            nodes => nodes,
        });
        // An empty second group stands for the nodes that are not isolated.
        if let FaultTarget::Links(Partition::Groups(groups)) = &mut spec.target
            && let [isolated, others] = &mut groups[..]
            && others.is_empty()
        {
            *others = complement(isolated, topology);
            groups.retain(|group| !group.is_empty());
        }
        if let FaultTarget::Links(Partition::OneWay { from, to }) = &mut spec.target {
            let all = Choice::All.word();
            let is_all = |side: &[Name]| side == [Name::from(all)] && lookup(all).is_empty();
            match (is_all(from), is_all(to)) {
                (true, false) => *from = complement(to, topology),
                (false, true) => *to = complement(from, topology),
                _ => {}
            }
        }
        spec
    }

    /// The nodes that its random choices are made from.
    pub fn candidates(&self, topology: &Topology) -> Vec<Name> {
        match &self.target {
            _ if self.pauses_clients() => topology.serving(),
            FaultTarget::Nodes(Choice::Minority | Choice::Majority)
            | FaultTarget::Links(Partition::Minority | Partition::HalvesRandom) => {
                topology.selectable_voters()
            }
            FaultTarget::Links(Partition::IsolateOne | Partition::IsolateReplica) => {
                topology.ordinary_nodes()
            }
            _ => topology.selectable().to_vec(),
        }
    }

    /// Whether it may select this node, whichever node leads.
    pub fn may_select(&self, node: &Name, topology: &Topology) -> bool {
        let FaultTarget::Nodes(nodes) = &self.target else { return false };
        // A trigger may steer a random choice to the node that fired it, and planning asks before it draws.
        let is_undecided = !matches!(nodes, Choice::Nodes(_))
            && (self.timing.when.is_some() || self.drawn.is_empty());
        (is_undecided || self.has_roles(topology.all())) && topology.is_selectable(node)
            || self.named_nodes().contains(node)
            || nodes.pick(&self.drawn, None).contains(node)
    }

    /// The nodes that it selects by name.
    pub fn named_nodes(&self) -> &[Name] {
        match &self.target {
            FaultTarget::Nodes(Choice::Nodes(names)) => names,
            _ => &[],
        }
    }
}

/// The nodes that are not on this side of a partition: by role if the side has a role, else by name.
fn complement(side: &[Name], topology: &Topology) -> Vec<Name> {
    let mut others = topology.all().to_vec();
    if side.iter().any(|word| is_role(word, topology.all())) {
        others.retain(|node| !topology.is_selectable(node));
        others.extend(
            [Role::Leader, Role::Followers].map(|it| Name::from(it.word(Spelling::Stored))),
        );
    }
    // A sidecar follows its pod.
    others.retain(|word| !side.contains(word) && !topology.is_sidecar(word));
    others
}
