//! Finds the settings of an existing cluster with which a fault would do lasting damage. It only reads.
//!
//! The driver asks the servers. What no server reports comes from the nodes' processes.

mod addresses;
mod inventory;
mod patroni;
mod servers;
mod storage;

use futures::future::join_all;
use inventory::Process;
use splitbrain_drivers as drivers;
use splitbrain_spec::{NodeRole, NodeSpec, TargetSpec};
use splitbrain_targets::hazards::{Disruption, Hazard, Scope};
use tokio::sync::OnceCell;

use crate::access::Machine;
use crate::attach::{open_machines, require_root};

/// Call once the rest of the survey is complete.
pub async fn find(target: &TargetSpec) -> Vec<Hazard> {
    let mut hazards = Vec::from_iter(lost_quorum(target));
    if let Ok(driver) = drivers::driver(target) {
        hazards.extend(driver.hazards(&drivers::cluster(target)).await);
    }
    let conditional = Vec::from_iter(hazards.extract_if(.., |it| it.unless.is_some()));
    // Without root, no process can be inspected, and no fault can be injected either.
    if require_root(target).await.is_err() {
        return hazards;
    }
    let machines = open_machines(target).await;
    let machines = Vec::from_iter(machines.into_iter().map(|it| (it, OnceCell::new())));
    let nodes = target.nodes.all().iter().zip(machines.iter().cycle());
    let nodes = nodes.filter(|(node, _)| node.role != NodeRole::ApiServer);
    // A machine that cannot be reached gets no fault either.
    let nodes = nodes
        .filter_map(|(node, (machine, sockets))| Some((node, &**machine.as_ref().ok()?, sockets)));
    let inspected = join_all(nodes.map(async |(node, machine, sockets)| {
        let processes = inventory::of(node, machine, sockets).await;
        let rewind = patroni::missing_rewind(node, &processes, machine).await;
        (node, machine, processes, rewind)
    }));
    let inspected = inspected.await;
    let has_watchdog =
        inspected.iter().flat_map(|it| &it.2).any(|it| it.is_patroni() && it.has_watchdog());
    let running =
        Vec::from_iter(inspected.iter().map(|(node, _, processes, _)| (*node, &processes[..])));
    hazards.extend(addresses::hazards(target, &running).await);
    for (node, machine, processes, rewind) in inspected {
        for hazard in conditional.iter().filter(|it| it.node == node.name) {
            hazards.extend(confirmed(hazard, &processes, machine).await);
        }
        hazards.extend(rewind.filter(|_| target.nodes.database().len() > 1));
        hazards.extend(watchdog(node, &processes, has_watchdog));
        hazards.extend(storage::hazards(target, node, &processes));
        hazards.extend(servers::hazards(target, node, &processes));
    }
    hazards
}

/// The hazard, unless the server's configuration file rules it out.
async fn confirmed(
    hazard: &Hazard,
    processes: &[Process],
    machine: &dyn Machine,
) -> Option<Hazard> {
    let wanted = hazard.unless.as_ref()?;
    let hazard = Hazard { unless: None, ..hazard.clone() };
    match servers::starts_with(wanted, processes, machine).await {
        Some(is_safe) => (!is_safe).then_some(hazard),
        None => {
            let file = wanted.file.display();
            let problem = format!(
                "it is unknown whether a restart keeps the server's `appendonly`, because its process or {file} cannot be read"
            );
            Some(Hazard { problem, fix: "make that file readable".into(), ..hazard })
        }
    }
}

/// Patroni opens the device only while it leads, so after a failover another member has it.
fn watchdog(node: &NodeSpec, processes: &[Process], is_used_by_patroni: bool) -> Option<Hazard> {
    let (scope, fix) = match processes {
        _ if is_used_by_patroni && processes.iter().any(Process::is_patroni) => {
            (Scope::Primary, "set `watchdog.mode: off` in the configuration of each Patroni")
        }
        _ if processes.iter().any(Process::has_watchdog) => {
            (Scope::Node, "turn off the server's watchdog")
        }
        _ => return None,
    };
    let problem = "a kill or pause leaves /dev/watchdog armed, which resets the host";
    Some(Hazard::new(&node.name, &[Disruption::Crash, Disruption::Pause], scope, problem, fix))
}

/// These clusters do not form again by themselves. Galera does after a crash, with `pc.recovery`.
fn lost_quorum(target: &TargetSpec) -> Option<Hazard> {
    let nodes = target.nodes.database();
    let (disruptions, count, problem) = match target.survey.product.as_deref()? {
        "galera" => (
            &[Disruption::Shutdown][..],
            nodes.len(),
            "a Galera cluster whose members all stop has to be bootstrapped by hand",
        ),
        "mysql-group" => (
            Disruption::EXITS,
            nodes.len().div_ceil(2),
            "a group that loses its majority has to be restored by hand",
        ),
        _ => return None,
    };
    let fix = "select fewer nodes at once, or add `rolling`";
    Some(Hazard::new(&nodes.first()?.name, disruptions, Scope::AtLeast(count), problem, fix))
}

#[cfg(test)]
mod tests;
