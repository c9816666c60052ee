//! Whether containers that are down together could return with each other's addresses, where that does damage.

use splitbrain_spec::{NodeSpec, TargetSpec};
use splitbrain_targets::hazards::{Disruption, Hazard, Scope};

use super::inventory::Process;
use crate::attach::containers::Project;

/// Redis Cluster follows one member to a new address. Two that swap theirs mark each other `noaddr` for good.
pub async fn hazards(target: &TargetSpec, nodes: &[(&NodeSpec, &[Process])]) -> Vec<Hazard> {
    let is_member = |process: &Process| process.words().any(|word| word == "[cluster]");
    let members = nodes.iter().filter(|(_, processes)| processes.iter().any(is_member));
    let mut members = Vec::from_iter(members.map(|(node, _)| *node));
    if members.is_empty() {
        return Vec::new();
    }
    match Project::inspect(target).await {
        Ok(Some(project)) => members.retain(|node| project.has_dynamic_address(node)),
        Ok(None) => return Vec::new(),
        // An address that cannot be read may be dynamic.
        Err(_) => {}
    }
    let problem = "containers that are down together can swap their addresses, after which these members \
        of Redis Cluster do not find each other again";
    let fix = "give each container an `ipv4_address`, or take down one node at a time";
    let hazard = |node: &NodeSpec| {
        Hazard::new(&node.name, Disruption::EXITS, Scope::AtLeast(2), problem, fix)
    };
    members.into_iter().map(hazard).collect()
}
