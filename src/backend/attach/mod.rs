//! Attached clusters: existing clusters that splitbrain neither starts nor configures, and leaves as it
//! found them.
//!
//! - `keeper`: claims a machine for one run, and adds and removes firewall rules. A watchdog there removes
//!   them if the heartbeat stops.
//! - `filter` (`local`, `addresses`): rules that identify links. `processes` and `sockets` find the
//!   listeners, `detours` detects NAT between nodes, and `marks` clears connection marks.
//! - `routes`: which containers share a network
//! - `firewall`: the current partition, reapplied to restarted servers
//! - `rounds`, `probers`, `verify`: connectivity probes, and verification of a partition
//! - `nemesis`: partitions and heals. `server`: pauses a node, or kills it if a `supervisor` restarts it.
//! - `containers`: faults, exits, health checks and logs through a container engine. `relocation`: moves
//!   rules and probes to restarted nodes.
//! - `peers`, `bypasses`: the other containers that nodes reach during a partition
//! - `newcomers`: containers that join a Compose project during the run
//! - `links`: link faults, through the link agent
//! - `leftovers`: state that runs left on this host. `examine`: `doctor` for an attached cluster.
//! - `preflight`: rejects a cluster that the driver cannot use.

mod addresses;
mod backend;
mod bypasses;
mod containers;
mod detours;
mod examine;
mod filter;
mod firewall;
pub mod keeper;
mod leftovers;
pub(crate) mod links;
mod liveness;
mod local;
mod marks;
mod nemesis;
mod newcomers;
mod peers;
mod preflight;
mod probers;
mod processes;
mod relocation;
mod rounds;
mod routes;
mod server;
mod show;
mod sockets;
mod supervisor;
mod verify;

use std::collections::BTreeMap;
use std::io;
use std::path::Path;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use futures::future::{join_all, try_join_all};
use nix::sys::signal::Signal;
use splitbrain_checkers::history::Name;
use tokio::sync::mpsc;
use tokio::task::JoinHandle;

use crate::backend::access::{self, AccessError, Machine};
pub use crate::compat::backend::attach::{commands, examine, example_rules, machines};
use crate::compat::backend::owner;
pub use crate::faults::Servers;
use crate::faults::{Choice, Fault, FaultSpec, FaultTarget, NodeState, RecoveredBy, Server};
use crate::sandbox::link_log::LinkLog;
use crate::spec::{NodeSpec, Nodes, RunSpec, Site, TargetSpec};
use crate::support::clock::Clock;
use crate::support::error::HarnessFault;
use crate::support::moves::AddressBook;
use crate::support::netns;
use crate::support::screen::say;
use addresses::AddressFilter;
pub(crate) use backend::Attached;
use bypasses::Recorder;
use containers::Project;
pub(crate) use containers::{Containers, Locator, restore};
pub(crate) use examine::examine_cluster;
pub use examine::leads;
pub use filter::CUT_AT_MOST;
use filter::Filter;
use firewall::Firewall;
use keeper::{Keeper, KeeperError};
pub(crate) use leftovers::start_containers;
pub use leftovers::{held_here, mend_host};
use links::AttachedLinks;
use local::LocalFilter;
pub use marks::clear as clear_marks;
use nemesis::AttachedNemesis;
pub(crate) use preflight::preflight;
use probers::Probes;
use relocation::{Observers, Relocation};
use rounds::Rounds;
use server::AttachedServer;
pub(crate) use show::{link_commands, planned_rules, root_commands};
use supervisor::Supervisor;

/// How often every machine hears of us. Its guard waits for some 25 s, its kernel for 29 s.
const BEAT: Duration = Duration::from_secs(5);

/// A cluster whose machines are ours for the time of a run.
pub struct AttachedCluster {
    nodes: Vec<NodeSpec>,
    /// One entry per node; `None` if no fault kills or stops it.
    supervisors: Vec<Option<Supervisor>>,
    /// `None` unless the nodes are containers.
    containers: Option<Arc<Containers>>,
    keepers: Arc<Vec<Keeper>>,
    firewall: Arc<Firewall>,
    relocation: Arc<Relocation>,
    faults: mpsc::UnboundedSender<HarnessFault>,
    beats: JoinHandle<()>,
    /// Looks for servers that are started again.
    looks: OnceLock<JoinHandle<()>>,
    /// Set with the nemesis, if the plan has link faults.
    links: OnceLock<Arc<AttachedLinks>>,
}

/// The machines of a target: one for all nodes that share this host, else one for each node, or
/// why it cannot be reached.
pub(crate) async fn open_machines(
    target: &TargetSpec,
) -> Vec<Result<Arc<dyn Machine>, AccessError>> {
    let nodes = &target.nodes.all()[..if target.is_local() { 1 } else { target.nodes.all().len() }];
    let claimant = |node| &target.nodes.all()[target.nodes.claimant(node)];
    join_all(nodes.iter().map(claimant).map(machine)).await
}

async fn machine(node: &NodeSpec) -> Result<Arc<dyn Machine>, AccessError> {
    // An engine in a virtual machine reports process IDs that belong to unrelated processes here.
    if let Site::Docker { container, process, .. } = &node.site
        && netns::is_ours(*process)
        && !netns::is_own(node.ip.into())
    {
        return Err(AccessError::Unreached {
            machine: format!("{} (container {container})", node.name),
            reason: format!(
                "process {process} of this host is not in that container. The engine runs in a \
                 virtual machine or another PID namespace. Run splitbrain there"
            ),
        });
    }
    access::open_site(&node.name, &node.site).await
}

impl AttachedCluster {
    /// Takes every machine, so that no other run can. Whatever goes wrong from now on is sent to
    /// `faults`. Has to be [released](AttachedCluster::release).
    ///
    /// # Errors
    /// If a machine is held by another run, cannot be reached or lacks something; then none is
    /// held any more.
    pub(crate) async fn acquire(
        plan: &RunSpec,
        addresses: &AddressBook,
        faults: &mpsc::UnboundedSender<HarnessFault>,
    ) -> Result<AttachedCluster, KeeperError> {
        let machines = open_machines(&plan.target).await;
        let machines = machines.into_iter().collect::<Result<Vec<_>, _>>()?;
        let supervisors = supervisors(plan)
            .await
            .map_err(|reasons| KeeperError::Unattended(reasons.join("\n")))?;
        let owner = owner::line(&plan.workload.name);
        let keepers = Arc::new(claim(&plan.target.nodes, machines, &owner).await?);
        let (firewall, project) = match set_up(plan, &keepers).await {
            Ok(made) => made,
            Err(error) => {
                // The watchdogs release what cannot be released now.
                join_all(keepers.iter().map(Keeper::release)).await;
                return Err(error);
            }
        };
        let relocation = Arc::new(Relocation::new(&firewall));
        let containers = project.map(|it| {
            Containers::new(it, &owner, &keepers, &relocation, addresses.clone(), faults)
        });
        Ok(AttachedCluster {
            nodes: plan.target.nodes.all().to_vec(),
            supervisors,
            containers,
            beats: tokio::spawn(beat(Arc::clone(&keepers), faults.clone())),
            keepers,
            firewall,
            relocation,
            faults: faults.clone(),
            looks: OnceLock::new(),
            links: OnceLock::new(),
        })
    }

    pub(crate) async fn partitioner(
        &self,
        plan: &RunSpec,
        clock: Clock,
        links: &Path,
        recorder: Option<Recorder>,
    ) -> Result<AttachedNemesis, HarnessFault> {
        let failed = |error: io::Error| HarnessFault::History(error.to_string());
        let log = LinkLog::create(links).map_err(failed)?;
        let has_link_faults = plan.workload.needs().links;
        let mut probes = None;
        if !has_link_faults {
            let (routes, log) = (self.firewall.routes().await, log.share().map_err(failed)?);
            let prober = probers::start(&self.nodes, routes, clock, log).await;
            probes = prober.map(|prober| Probes::Own(Arc::new(prober)));
        }
        let (agent_log, rounds_log) = match probes {
            Some(_) => (None, None),
            None if has_link_faults => (Some(log), None),
            None => (None, Some(log)),
        };
        let attempts = self.firewall.attempts().await;
        let rounds = Arc::new(Rounds::new(
            clock,
            Arc::clone(&self.keepers),
            plan.target.nodes.database_names(),
            attempts,
            rounds_log,
        ));
        rounds.make().await.map_err(|error| HarnessFault::Sandbox(error.to_string()))?;
        if let Some(agent_log) = agent_log {
            let (keepers, firewall) = (Arc::clone(&self.keepers), Arc::clone(&self.firewall));
            let links = AttachedLinks::start(
                plan,
                clock,
                keepers,
                firewall,
                Arc::clone(&rounds),
                agent_log,
            );
            let links = Arc::new(links.await.map_err(|error| {
                HarnessFault::Sandbox(format!("cannot inject link faults: {error}"))
            })?);
            probes = Some(Probes::Agent(Arc::clone(&links)));
            self.links.get_or_init(|| links);
        }
        self.relocation.observers.get_or_init(|| Observers {
            rounds: Arc::clone(&rounds),
            probes: probes.clone(),
            links: self.links.get().cloned(),
        });
        let firewall = Arc::clone(&self.firewall);
        let looks = look(Arc::clone(&firewall), Arc::clone(&rounds), clock, self.faults.clone());
        self.looks.get_or_init(|| tokio::spawn(looks));
        Ok(AttachedNemesis::new(clock, self.nodes.clone(), firewall, rounds, probes, recorder))
    }

    /// The nodes, in their order, for whoever does something to them.
    ///
    /// # Errors
    /// If the plan has a pause and a machine cannot pause processes.
    pub(crate) async fn find_servers(&self, plan: &RunSpec) -> Result<Servers, KeeperError> {
        let pauses = |kind: &Fault| kind.leaves == NodeState::Frozen;
        if plan.workload.faults().any(|fault| fault.kind().is_some_and(pauses)) {
            // Tried on a process of our own.
            try_join_all(self.keepers.iter().map(|keeper| keeper.pause("nobody", &[]))).await?;
        }
        let server = |(number, node): (usize, &NodeSpec)| {
            if let Some(containers) = &self.containers {
                return (node.name.clone(), containers.server(number));
            }
            let supervisor = self.supervisors[number].clone();
            let keeper = number.min(self.keepers.len() - 1);
            let server =
                AttachedServer::new(node, supervisor, &self.keepers, keeper, &self.relocation);
            (node.name.clone(), Arc::new(server) as Arc<dyn Server>)
        };
        Ok(self.nodes.iter().enumerate().map(server).collect())
    }

    /// Takes everything out on every machine.
    ///
    /// # Errors
    /// What could not be taken out; the guards go on with that.
    pub async fn release(self) -> Result<(), HarnessFault> {
        let mut result = match &self.containers {
            Some(containers) => containers.close().await.map_err(HarnessFault::Sandbox),
            None => Ok(()),
        };
        self.beats.abort();
        self.looks.get().into_iter().for_each(JoinHandle::abort);
        if let Some(links) = self.links.get() {
            links.stop().await;
        }
        for (keeper, released) in
            self.keepers.iter().zip(join_all(self.keepers.iter().map(Keeper::release)).await)
        {
            match released {
                Ok(lines) => {
                    tracing::info!(machine = keeper.machine().name(), ?lines, "released");
                }
                Err(error) => {
                    let message = format!("{error}. The watchdog there retries within 30 s");
                    result = result.and(Err(HarnessFault::Sandbox(message)));
                }
            }
        }
        result
    }
}

/// One keeper for each machine. On an error, none is claimed.
async fn claim(
    nodes: &Nodes,
    machines: Vec<Arc<dyn Machine>>,
    owner: &str,
) -> Result<Vec<Keeper>, KeeperError> {
    let claim = async |(machine, node): (Arc<dyn Machine>, &NodeSpec)| match node.has_own_network()
    {
        true => Keeper::claim(machine, owner).await.map(Some),
        false => Ok(None),
    };
    let claims = join_all(machines.into_iter().zip(nodes.all()).map(claim)).await;
    if let Some(error) = claims.iter().find_map(|claim| claim.as_ref().err()) {
        // The watchdogs release what cannot be released now.
        join_all(claims.iter().flatten().flatten().map(Keeper::release)).await;
        return Err(error.clone());
    }
    let own: Vec<Option<Keeper>> = claims.into_iter().flatten().collect();
    let guest = |node| own.get(nodes.claimant(node))?.as_ref().map(Keeper::guest);
    let guests: Vec<Option<Keeper>> = nodes.all().iter().map(guest).collect();
    Ok(own.into_iter().zip(guests).filter_map(|(own, guest)| own.or(guest)).collect())
}

/// The supervisor of each node that the plan may signal, or one reason for each such node that would not be
/// restarted. Changes nothing.
async fn supervisors(plan: &RunSpec) -> Result<Vec<Option<Supervisor>>, Vec<String>> {
    let nodes = plan.target.nodes.all();
    let none = Ok(vec![None; nodes.len()]);
    let is_hit = |node: &NodeSpec| !signals(plan, node).is_empty();
    if !nodes.iter().any(is_hit) {
        return none;
    }
    if plan.target.has_containers() {
        // The run reports an engine that cannot be reached.
        let project = Project::inspect(&plan.target).await.ok().flatten();
        let reasons = project.map(|it| it.unstoppable(plan.target.clients, is_hit));
        return reasons.filter(|reasons| !reasons.is_empty()).map_or(none, Err);
    }
    let machines: Result<Vec<_>, _> = open_machines(&plan.target).await.into_iter().collect();
    // The run reports a machine that cannot be reached.
    let Ok(machines) = machines else { return none };
    supervisor::find_all(&plan.target, &machines, |node| signals(plan, node)).await
}

/// One reason for each node that the plan may signal but that would not be restarted.
pub(crate) async fn unsupervised(plan: &RunSpec) -> Vec<String> {
    supervisors(plan).await.err().unwrap_or_default()
}

/// Checks before a run that its containers are free and can be stopped as planned, and waits until they are
/// healthy.
///
/// # Errors
/// Why the run is rejected.
pub(crate) async fn check_containers(plan: &RunSpec) -> Result<(), String> {
    let Ok(Some(project)) = Project::inspect(&plan.target).await else { return Ok(()) };
    let reasons = project.unstoppable(plan.target.clients, |it| !signals(plan, it).is_empty());
    if !reasons.is_empty() {
        return Err(format!("cannot kill, stop or restart {}", reasons.join("\n")));
    }
    let machines = open_machines(&plan.target).await;
    let free = machines.iter().flatten().map(|machine| leftovers::require_free(&**machine));
    try_join_all(free).await.map_err(|error| error.to_string())?;
    containers::await_healthy(&project, &plan.target).await
}

/// The units and containers that the plan may signal, as `systemd unit etcd.service (n2)`. Empty if the run
/// will be rejected.
pub(crate) async fn signalled(plan: &RunSpec) -> Vec<String> {
    if let Ok(Some(project)) = Project::inspect(&plan.target).await {
        return project.stopped_with(|node| !signals(plan, node).is_empty());
    }
    let found = supervisors(plan).await.unwrap_or_default().into_iter();
    let name = |(found, node): (Option<Supervisor>, &NodeSpec)| {
        Some(format!("{} ({})", found?, node.name))
    };
    found.zip(plan.target.nodes.all()).filter_map(name).collect()
}

/// The program of each node that is not a container, as `etcd, process 4711`, where it can be determined.
/// Changes nothing.
pub(crate) async fn programs(plan: &RunSpec) -> BTreeMap<Name, String> {
    let target = &plan.target;
    // Other hosts are asked only if a fault may hit their processes.
    let is_wanted = !target.is_remote() || plan.workload.faults().any(|it| it.shape().is_none());
    if !is_wanted || target.has_containers() {
        return BTreeMap::new();
    }
    let machines = open_machines(target).await;
    let program = async |node: &NodeSpec, machine: &Result<Arc<dyn Machine>, AccessError>| {
        let machine = machine.as_ref().ok()?;
        let (program, process) = match node.site {
            Site::Local { process: Some(process) } => {
                let name = machine.read(&format!("/proc/{process}/comm")).await.ok()?;
                (String::from_utf8_lossy(&name).trim().to_string(), process)
            }
            _ => {
                let sockets = keeper::sockets(&**machine).await.ok()?;
                processes::holders(node, &sockets).pop_first()?.clone()
            }
        };
        Some((node.name.clone(), format!("{program}, process {process}")))
    };
    let nodes = target.nodes.all().iter().zip(machines.iter().cycle());
    join_all(nodes.map(|(node, machine)| program(node, machine)))
        .await
        .into_iter()
        .flatten()
        .collect()
}

/// The signals that the plan's faults may send to end a node.
fn signals(plan: &RunSpec, node: &NodeSpec) -> Vec<Signal> {
    let cluster = plan.target.nodes.all_names();
    plan.workload.faults().filter_map(|fault| ends(fault, &node.name, &cluster)).collect()
}

/// The signal by which a fault may end the processes of that node.
fn ends(fault: &FaultSpec, node: &Name, cluster: &[Name]) -> Option<Signal> {
    let RecoveredBy::Supervisor(signal) = fault.kind()?.recovered_by() else { return None };
    let FaultTarget::Nodes(nodes) = &fault.target else { return None };
    // A trigger may steer a random choice to the node that fired it.
    let is_steered = fault.timing.when.is_some() && !matches!(nodes, Choice::Nodes(_));
    let may_hit =
        fault.has_roles(cluster) || is_steered || nodes.pick(&fault.drawn, None).contains(node);
    may_hit.then_some(signal)
}

/// Creates our chain on every machine, and inspects the nodes if they are containers.
async fn set_up(
    plan: &RunSpec,
    keepers: &Arc<Vec<Keeper>>,
) -> Result<(Arc<Firewall>, Option<Project>), KeeperError> {
    let target = &plan.target;
    let project = Project::inspect(target).await;
    let project = project.map_err(|why| keepers[0].refused("inspecting the containers", why))?;
    if project.is_some() {
        // A container may exit at any time.
        try_join_all(keepers.iter().map(Keeper::outlive_node)).await?;
    }
    let filter: Box<dyn Filter> = match (target.is_local(), keepers.as_slice()) {
        (true, [keeper]) => Box::new(LocalFilter::new(target.nodes.all(), keeper).await?),
        _ => Box::new(AddressFilter::new(target.nodes.all(), keepers, plan.names_clients()).await?),
    };
    let firewall = Firewall::new(Arc::clone(keepers), filter);
    firewall.set_up().await?;
    tell(&firewall.strangers().await);
    Ok((Arc::new(firewall), project))
}

/// Says what whoever started the run should know at once.
fn tell(sentences: &[String]) {
    for sentence in sentences {
        tracing::info!("{sentence}");
        say(format!("splitbrain: {sentence}"));
    }
}

/// Tells every machine that we are still there, until one does not hear it.
async fn beat(keepers: Arc<Vec<Keeper>>, faults: mpsc::UnboundedSender<HarnessFault>) {
    loop {
        tokio::time::sleep(BEAT).await;
        if let Err(error) = try_join_all(keepers.iter().map(Keeper::beat)).await {
            // A closed channel means that the run is over already.
            let _ = faults.send(HarnessFault::Sandbox(error.to_string()));
            return;
        }
    }
}

/// Keeps servers that are started again where the rules see them, until that fails.
async fn look(
    firewall: Arc<Firewall>,
    rounds: Arc<Rounds>,
    clock: Clock,
    faults: mpsc::UnboundedSender<HarnessFault>,
) {
    loop {
        tokio::time::sleep(BEAT).await;
        if let Err(error) = follow(&firewall, &rounds, clock).await {
            // A closed channel means that the run is over already.
            let _ = faults.send(HarnessFault::Sandbox(error.to_string()));
            return;
        }
    }
}

/// Puts servers that were started again where the rules see them, and says so.
async fn follow(firewall: &Firewall, rounds: &Rounds, clock: Clock) -> Result<(), KeeperError> {
    let restarts = firewall.follow(clock).await?;
    if !restarts.is_empty() {
        rounds.attempt(firewall.attempts().await);
    }
    tell(&restarts);
    Ok(())
}
