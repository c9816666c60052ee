//! From a planned fault to the nodes and links that it affects now. Pure.

use splitbrain_checkers::history::Name;

use super::partition::{Cut, CutError, components, cut_links};
use super::{Choice, FaultSpec, FaultTarget, Options};

/// What is known only at run time about the nodes that a fault selects.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Roles {
    /// The leader, if the fault needs it.
    pub primary: Option<Name>,
}

/// A fault that is ready to be injected.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Resolved {
    /// `kill n1 (primary)`, `isolate n2`.
    pub name: String,
    /// The affected nodes. Of a partition: those outside the largest component.
    pub nodes: Vec<Name>,
    pub options: Options,
    /// The links to block, if it is a partition.
    pub cut: Option<Cut>,
}

impl FaultSpec {
    /// Resolves the fault for a cluster. `turn` selects the node of a rolling fault.
    ///
    /// # Errors
    /// If it is a partition that does not fit the cluster.
    pub(crate) fn resolve(
        &self,
        cluster: &[Name],
        roles: &Roles,
        turn: usize,
    ) -> Result<Resolved, CutError> {
        let (primary, options) = (roles.primary.as_ref(), self.options.clone());
        match &self.target {
            FaultTarget::Links(shape) => {
                let cut = cut_links(shape, &self.drawn, cluster, primary)?;
                let nodes = components(cluster, &cut.links).into_iter().skip(1).flatten().collect();
                Ok(Resolved { name: cut.name.clone(), nodes, options, cut: Some(cut) })
            }
            FaultTarget::Nodes(choice) => {
                let mut nodes = choice.pick(&self.drawn, primary);
                match self.timing.rolling.is_zero() {
                    true => nodes.sort_by_key(|node| cluster.iter().position(|name| name == node)),
                    false => nodes = nodes.into_iter().skip(turn).take(1).collect(),
                }
                let role = match choice {
                    Choice::Primary => " (primary)",
                    Choice::Replica => " (replica)",
                    _ => "",
                };
                let name = format!("{} {}{role}", self.fault, nodes.join(" "));
                Ok(Resolved { name, nodes, options, cut: None })
            }
        }
    }
}
