//! Which nodes a plan may kill or stop, and whether they would be restarted. Changes nothing.

use std::sync::Arc;

use futures::future::try_join_all;
use splitbrain_checkers::history::Name;
use splitbrain_faults::{FaultSpec, RecoveredBy};
use splitbrain_spec::{NodeSpec, Note, RunSpec, Topology};

use crate::attach::agent::leftovers;
use crate::attach::agent::node_agent::KeeperError;
use crate::attach::containers::{Project, await_healthy};
use crate::attach::host::supervisor;
use crate::attach::host::supervisor::Supervisor;
use crate::attach::open_machines;

/// How the nodes are restarted.
pub(crate) enum Supervision {
    Engine(Project),
    /// One entry per node. `None` if no fault kills or stops it.
    Host(Vec<Option<Arc<dyn Supervisor>>>),
}

pub(crate) enum SupervisionError {
    /// The containers cannot be inspected.
    Engine(String),
    /// One reason for each node that the plan may signal but that would not be restarted.
    Unsupervised(Vec<String>),
}

impl From<SupervisionError> for KeeperError {
    fn from(error: SupervisionError) -> KeeperError {
        match error {
            SupervisionError::Engine(complaint) => KeeperError::Refused {
                machine: "this host".into(),
                verb: "inspecting the containers".into(),
                complaint,
            },
            SupervisionError::Unsupervised(reasons) => KeeperError::Unattended(reasons.join("\n")),
        }
    }
}

impl Supervision {
    pub async fn of(plan: &RunSpec) -> Result<Supervision, SupervisionError> {
        let project = Project::inspect(&plan.target).await.map_err(SupervisionError::Engine)?;
        let Some(project) = project else {
            let units = supervisors(plan).await;
            return units.map(Supervision::Host).map_err(SupervisionError::Unsupervised);
        };
        match project.unstoppable(plan.target.clients, |node| is_signalled(plan, node)) {
            reasons if reasons.is_empty() => Ok(Supervision::Engine(project)),
            reasons => Err(SupervisionError::Unsupervised(reasons)),
        }
    }
}

/// The supervisor of each node, as in [`Supervision::Host`]. Containers and pods need none.
pub(crate) async fn supervisors(
    plan: &RunSpec,
) -> Result<Vec<Option<Arc<dyn Supervisor>>>, Vec<String>> {
    let (target, nodes) = (&plan.target, plan.target.nodes.all());
    let none = Ok(vec![None; nodes.len()]);
    let is_managed = target.is_containerized();
    if is_managed || !nodes.iter().any(|node| is_signalled(plan, node)) {
        return none;
    }
    let machines: Result<Vec<_>, _> = open_machines(target).await.into_iter().collect();
    // The run reports a machine that cannot be reached.
    let Ok(machines) = machines else { return none };
    supervisor::find_all(target, &machines, |node| is_signalled(plan, node)).await
}

/// One reason for each node that the plan may signal but that would not be restarted.
pub async fn unsupervised(plan: &RunSpec) -> Vec<String> {
    match Supervision::of(plan).await {
        Err(SupervisionError::Unsupervised(reasons)) => reasons,
        // The run reports an engine that cannot be reached.
        Ok(_) | Err(SupervisionError::Engine(_)) => Vec::new(),
    }
}

/// What `plan` says about faults that require a supervisor. It looks them up only on this host.
pub async fn supervision_outlook(plan: &RunSpec) -> Option<Note> {
    let nodes = plan.target.nodes.all();
    if plan.target.is_containerized() || !nodes.iter().any(|node| is_signalled(plan, node)) {
        return None;
    }
    if plan.target.is_remote() {
        return Some(Note::info(
            "`run` rejects `kill`, `stop` and `restart` unless each server has its own systemd unit or a start command",
        ));
    }
    let error = KeeperError::Unattended(supervisors(plan).await.err()?.join("\n"));
    Some(Note::warning(format!("`run` will reject this workload. {error}")))
}

/// Returns the units and containers that the plan may signal, as `systemd unit etcd.service (n2)`. Waits
/// until the containers are healthy.
///
/// # Errors
/// If a container cannot be stopped as planned, is held by another run or stays unhealthy.
pub async fn check_supervision(plan: &RunSpec) -> Result<Vec<String>, String> {
    match Supervision::of(plan).await {
        Ok(Supervision::Engine(project)) => {
            let machines = open_machines(&plan.target).await;
            let free = machines.iter().flatten().map(|it| leftovers::require_free(&**it));
            try_join_all(free).await.map_err(|error| error.to_string())?;
            await_healthy(&project, &plan.target).await?;
            Ok(project.stopped_with(|node| is_signalled(plan, node)))
        }
        Ok(Supervision::Host(units)) => {
            let name = |(unit, node): (Option<Arc<dyn Supervisor>>, &NodeSpec)| {
                Some(format!("{} ({})", unit?, node.name))
            };
            Ok(units.into_iter().zip(plan.target.nodes.all()).filter_map(name).collect())
        }
        Err(SupervisionError::Unsupervised(reasons)) if plan.target.has_containers() => {
            Err(format!("cannot kill, stop or restart {}", reasons.join("\n")))
        }
        // The preflight reports a missing unit, after an unreachable node. The run reports the engine.
        Err(_) => Ok(Vec::new()),
    }
}

fn is_signalled(plan: &RunSpec, node: &NodeSpec) -> bool {
    let topology = plan.target.nodes.topology();
    plan.possible_faults().iter().any(|fault| ends(fault, &node.name, &topology))
}

/// Whether a fault may end the processes of that node.
fn ends(fault: &FaultSpec, node: &Name, topology: &Topology) -> bool {
    fault.kind().is_some_and(|it| matches!(it.recovered_by(), RecoveredBy::Supervisor(_)))
        && fault.may_select(node, topology)
}

#[cfg(test)]
mod tests {
    use splitbrain_faults::Choice;

    use super::*;

    #[test]
    fn a_random_kill_may_hit_every_database_node_until_it_is_drawn() {
        let topology = Topology::of_services("db* db* db* worker");
        let victims = |fault: &FaultSpec| {
            let is_hit = |node: &&Name| ends(fault, node, &topology);
            Vec::from_iter(topology.all().iter().filter(is_hit).cloned())
        };
        let database = topology.database();
        for (choice, count) in [(Choice::One, 1), (Choice::Majority, 2), (Choice::All, 3)] {
            let mut kill = FaultSpec::on_nodes("kill", choice);
            assert_eq!(victims(&kill), database);
            kill.drawn = database.to_vec();
            assert_eq!(victims(&kill), database[..count]);
        }
    }
}
