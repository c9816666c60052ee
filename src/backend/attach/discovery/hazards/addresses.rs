//! Whether containers that are down together could return with each other's addresses, where that does damage.

use splitbrain_spec::{NodeSpec, TargetSpec};
use splitbrain_targets::hazards::{Disruption, Hazard, Scope};

use super::inventory::Process;
use crate::attach::containers::Project;

/// Redis Cluster follows one member to a new address. Two that swap theirs mark each other `noaddr` for good.
pub async fn hazard(target: &TargetSpec, node: &NodeSpec, processes: &[Process]) -> Option<Hazard> {
    processes.iter().find(|it| it.words().any(|word| word == "[cluster]"))?;
    let project = Project::inspect(target).await.ok()??;
    let problem = "containers that are down together can swap their addresses, after which these members \
        of Redis Cluster do not find each other again";
    let fix = "give each container an `ipv4_address`, or take down one node at a time";
    let hazard = Hazard::new(&node.name, Disruption::EXITS, Scope::AtLeast(2), problem, fix);
    project.has_dynamic_address(node).then_some(hazard)
}
