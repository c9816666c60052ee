//! Acquires the machines of an attached cluster for one run, and releases them.

use std::io;
use std::path::Path;
use std::sync::{Arc, OnceLock};

use futures::future::{join_all, try_join_all};
use splitbrain_faults::{Fault, NodeState, Server, Servers};
use splitbrain_sandbox::link_log::LinkLog;
use splitbrain_spec::{NodeRole, NodeSpec, Nodes, RunSpec};
use splitbrain_support::clock::Clock;
use splitbrain_support::error::HarnessFault;
use splitbrain_support::moves::AddressBook;
use tokio::sync::mpsc;
use tokio::task::JoinHandle;

use super::agent::node_agent::{Keeper, KeeperError};
use super::background::{beat, look};
use super::containers::Containers;
use super::host::server::AttachedServer;
use super::host::supervisor::Supervisor;
use super::links::AttachedLinks;
use super::partition::addresses::AddressFilter;
use super::partition::bypasses::Recorder;
use super::partition::connectivity::Rounds;
use super::partition::filter::Filter;
use super::partition::firewall::Firewall;
use super::partition::local::LocalFilter;
use super::partition::nemesis::AttachedNemesis;
use super::partition::probers;
use super::partition::probers::Probes;
use super::partition::relocation::{Observers, Relocation};
use super::pods::{Pods, Selection};
use super::preflight::supervision::Supervision;
use super::{Managed, open_machines, tell};
use crate::access::Machine;
use crate::attach::agent::owner;

/// A cluster whose machines are ours for the time of a run.
pub struct AttachedCluster {
    pub(super) nodes: Vec<NodeSpec>,
    /// One entry per node, unless they are containers. `None` if no fault kills or stops it.
    supervisors: Vec<Option<Arc<dyn Supervisor>>>,
    /// Set with the servers, unless they are containers.
    pub(super) servers: OnceLock<Vec<Arc<AttachedServer>>>,
    /// `None` unless the nodes are containers or pods.
    pub(super) managed: Option<Managed>,
    pub(super) keepers: Arc<Vec<Keeper>>,
    pub(super) firewall: Arc<Firewall>,
    relocation: Arc<Relocation>,
    faults: mpsc::UnboundedSender<HarnessFault>,
    beats: JoinHandle<()>,
    /// Looks for servers that are started again.
    looks: OnceLock<JoinHandle<()>>,
    /// Set with the nemesis, if the plan has link faults.
    pub(super) links: OnceLock<Arc<AttachedLinks>>,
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
        let (project, supervisors) = match Supervision::of(plan).await? {
            Supervision::Engine(project) => (Some(project), Vec::new()),
            Supervision::Host(supervisors) => (None, supervisors),
        };
        let (selection, mut nodes) =
            (Selection::inspect(plan).await?, plan.target.nodes.all().to_vec());
        selection.iter().for_each(|it| it.update_addresses(&mut nodes));
        let owner = owner::line(&plan.workload.name);
        let keepers = Arc::new(claim(&plan.target.nodes, machines, &owner).await?);
        let firewall = match set_up(plan, &nodes, &keepers).await {
            Ok(firewall) => firewall,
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
        let pods = selection.map(|it| {
            Pods::new(it, &plan.target, &keepers, &relocation, addresses.clone(), faults)
        });
        Ok(AttachedCluster {
            nodes,
            supervisors,
            servers: OnceLock::new(),
            managed: containers.map(Managed::Containers).or(pods.map(Managed::Pods)),
            beats: tokio::spawn(beat(Arc::clone(&keepers), faults.clone())),
            keepers,
            firewall,
            relocation,
            faults: faults.clone(),
            looks: OnceLock::new(),
            links: OnceLock::new(),
        })
    }

    fn pods(&self) -> Option<&Arc<Pods>> {
        match &self.managed {
            Some(Managed::Pods(pods)) => Some(pods),
            _ => None,
        }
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
        if let Some(pods) = self.pods() {
            pods.detect_masquerading()
                .await
                .map_err(|error| HarnessFault::Sandbox(error.to_string()))?;
        }
        let attempts = self.firewall.attempts().await;
        let database = plan.target.nodes.database_names();
        let rounds = Rounds::new(clock, Arc::clone(&self.keepers), database, attempts, rounds_log);
        let rounds = Arc::new(rounds.with_pods(self.pods().cloned()));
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
        let (nodes, open_links) = (self.nodes.clone(), plan.target.survey.open_links.clone());
        Ok(AttachedNemesis::new(clock, nodes, firewall, rounds, probes, recorder, open_links))
    }

    /// The nodes, in their order, for whoever does something to them.
    ///
    /// # Errors
    /// If the plan has a pause and a machine cannot pause processes.
    pub(crate) async fn find_servers(&self, plan: &RunSpec) -> Result<Servers, KeeperError> {
        let pauses = |kind: &Fault| kind.leaves == NodeState::Frozen;
        if let Some(pods) = self.pods() {
            pods.start_tracers().await?;
        } else if plan.workload.faults().any(|fault| fault.kind().is_some_and(pauses)) {
            // Tried on a process of our own.
            try_join_all(self.keepers.iter().map(|keeper| keeper.pause("nobody", &[]))).await?;
        }
        let nodes = self.nodes.iter().filter(|node| node.role != NodeRole::ApiServer).enumerate();
        if let Some(managed) = &self.managed {
            return Ok(nodes
                .map(|(number, it)| (it.name.clone(), managed.server(number)))
                .collect());
        }
        let server = async |(number, node): (usize, &NodeSpec)| {
            let supervisor = self.supervisors[number].clone();
            let keeper = number.min(self.keepers.len() - 1);
            let server =
                AttachedServer::new(node, supervisor, &self.keepers, keeper, &self.relocation);
            server.note_process().await;
            Arc::new(server)
        };
        let servers = join_all(nodes.map(server)).await;
        let servers = self.nodes.iter().zip(self.servers.get_or_init(|| servers));
        Ok(servers
            .map(|(node, it)| (node.name.clone(), Arc::clone(it) as Arc<dyn Server>))
            .collect())
    }

    /// Takes everything out on every machine.
    ///
    /// # Errors
    /// What could not be taken out; the guards go on with that.
    pub async fn release(self) -> Result<(), HarnessFault> {
        let mut result = match &self.managed {
            Some(managed) => managed.close().await.map_err(HarnessFault::Sandbox),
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

/// Creates our chain on every machine.
async fn set_up(
    plan: &RunSpec,
    nodes: &[NodeSpec],
    keepers: &Arc<Vec<Keeper>>,
) -> Result<Arc<Firewall>, KeeperError> {
    let target = &plan.target;
    if target.has_containers() {
        // A container may exit at any time.
        try_join_all(keepers.iter().map(Keeper::outlive_node)).await?;
    }
    let filter: Box<dyn Filter> = match (target.is_local(), keepers.as_slice()) {
        (true, [keeper]) => Box::new(LocalFilter::new(nodes, keeper).await?),
        _ => Box::new(AddressFilter::new(nodes, keepers, plan.names_clients()).await?),
    };
    let firewall = Firewall::new(Arc::clone(keepers), filter);
    firewall.set_up().await?;
    // Otherwise the survey has named them, with the command that includes them.
    if plan.missing_voters().is_none() {
        tell(&firewall.strangers().await);
    }
    Ok(Arc::new(firewall))
}
