//! From the services and regions that a fault names to their nodes. Pure.

use serde_json::Value;
use splitbrain_checkers::history::Name;

use super::partition::shape::Partition;
use super::resolve::REPLICAS;
use super::{Choice, FaultSpec, FaultTarget, Topology};

impl FaultSpec {
    /// The fault with each word replaced by the nodes that `lookup` finds. Keywords and unknown words stay, and so does a
    /// service with several replicas as the `node` of a trigger or as a `bridge`.
    pub(crate) fn with_nodes(
        &self,
        topology: &Topology,
        lookup: impl Fn(&str) -> Vec<Name>,
    ) -> FaultSpec {
        let mut spec = self.clone();
        if let Some(Partition::IsolateNode(word)) = self.shape()
            && lookup(word).len() > 1
        {
            spec.target =
                FaultTarget::Links(Partition::Groups(vec![vec![word.clone()], Vec::new()]));
        }
        // Outside a list, each replica would become a group of its own.
        if let Some(Value::Array(groups)) = self.options.value("between") {
            let group = |group: &Value| match group.as_str() {
                Some(word) if lookup(word).len() > 1 || word == REPLICAS => Value::from([word]),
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
            others.extend(topology.all().iter().filter(|node| !isolated.contains(node)).cloned());
            groups.retain(|group| !group.is_empty());
        }
        spec
    }

    /// The nodes that it selects by name.
    pub(crate) fn named_nodes(&self) -> &[Name] {
        match &self.target {
            FaultTarget::Nodes(Choice::Nodes(names)) => names,
            _ => &[],
        }
    }
}
