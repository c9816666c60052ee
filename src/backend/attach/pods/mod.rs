//! Nodes that are pods of a Kubernetes cluster or their sidecars. The cluster is reached only through kubectl.
//!
//! - `agent`: the ephemeral containers. `stream`: the one `kubectl exec` to each.
//! - `connection`: finds a node's pod, and opens a `relay` for each of its ports
//! - `inventory`: watches the namespaces. `tracking`: follows restarts and replaced pods.
//! - `server`: pause, kill, stop and deletion. `tracer`: the ptrace part of those.
//! - `exits`: the facts of an exit. `logs`: the servers' output.
//! - `leaks`, `masquerade`: Services and other pods through which traffic escapes a partition
//! - `services`: the pods behind the names that servers advertise

mod agent;
mod connection;
mod exits;
mod inventory;
mod leaks;
mod logs;
mod masquerade;
mod relay;
mod server;
mod services;
mod stream;
mod tracer;
mod tracking;

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};
use std::time::Duration;

use agent::Agent;
pub use agent::agent_to_heal;
pub(crate) use agent::{agent_container, running_agent};
use connection::Connection;
pub(crate) use connection::locate;
use futures::future::{join_all, try_join_all};
use inventory::Inventory;
use splitbrain_containers::kube::Kubectl;
use splitbrain_containers::kube::objects::{Container, Pod};
use splitbrain_spec::{NodeSpec, PodSite, RunSpec, TargetSpec};
use splitbrain_support::error::HarnessFault;
use splitbrain_support::moves::AddressBook;
use splitbrain_support::secrets::Secrets;
use tokio::sync::{mpsc, watch};
use tokio::time::{Instant, timeout};
use tracer::Tracer;

use super::agent::node_agent::{Keeper, KeeperError};
use super::managed::logs::Log;
use super::managed::recording::{Recording, Tasks};
use super::partition::relocation::Relocation;
use crate::access::{AccessError, Machine};

const REJOINS_WITHIN: Duration = Duration::from_secs(20);

/// The pods of a run and their sidecars, in the order of its nodes. Must be [closed](Pods::close).
pub struct Pods {
    kubectl: Kubectl,
    all: Vec<Member>,
    inventory: watch::Sender<Inventory>,
    /// The UIDs of the pods that existed at the start, or have become nodes since.
    known: Mutex<BTreeSet<String>>,
    /// A Service that hides the sender's address.
    masquerading: OnceLock<String>,
    keepers: Arc<Vec<Keeper>>,
    relocation: Arc<Relocation>,
    /// Held while rules move to a new pod.
    following: tokio::sync::Mutex<()>,
    addresses: AddressBook,
    secrets: Arc<Secrets>,
    faults: mpsc::UnboundedSender<HarnessFault>,
    recording: OnceLock<Recording>,
    tasks: Mutex<Tasks>,
}

/// A node, which is one container, across the replacements of its pod.
struct Member {
    node: NodeSpec,
    site: PodSite,
    /// The index of its pod's main container, which has the keeper and the rules.
    owner: usize,
    connection: Arc<Connection>,
    /// As of the start of the run.
    first: Pod,
    /// Whether a planned fault may pause, kill or stop it.
    needs_tracer: bool,
    state: watch::Sender<State>,
    /// The serial number of the latest instance.
    serial: watch::Sender<u64>,
    tracer: tokio::sync::Mutex<Tracer>,
    log: Log,
}

/// The members of a pod have the same `agent` and `absence`.
#[derive(Clone)]
struct State {
    agent: Arc<Agent>,
    instance: Instance,
    /// From the deletion of the pod until the rules apply to its replacement.
    absence: Option<tracking::Absence>,
}

/// The server's container from one start to the next exit.
#[derive(Clone)]
struct Instance {
    serial: u64,
    id: String,
    /// When its start was noticed.
    started: Instant,
    is_running: bool,
    /// Whether this run has made it exit.
    is_doomed: bool,
    /// The last one.
    pause: Pause,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Pause {
    Never,
    InEffect,
    Ended(Instant),
}

/// The connected pods of a target, before they are claimed.
pub(super) struct Selection {
    kubectl: Kubectl,
    members: Vec<Member>,
    inventory: Inventory,
}

/// Starts the agents and relays of a target's pods, if it has any, so that drivers reach them. That adds
/// ephemeral containers, and requires the user's consent.
pub async fn connect(target: &TargetSpec) -> Result<(), AccessError> {
    Selection::connect(target).await.map(drop)
}

/// The agent of each node's pod, in the order of the nodes.
pub(super) async fn machines(target: &TargetSpec) -> Vec<Result<Arc<dyn Machine>, AccessError>> {
    let agents = join_all(Connection::all(target).iter().map(Connection::agent)).await;
    let nodes = target.nodes.all().iter().filter(|node| node.site.pod().is_some());
    nodes.map(|node| Ok(agents[target.nodes.claimant(node)].clone()? as Arc<dyn Machine>)).collect()
}

fn namespaces<'a>(sites: impl Iterator<Item = &'a PodSite>) -> BTreeSet<String> {
    sites.map(|site| site.namespace.clone()).collect()
}

impl Selection {
    /// `None` unless the nodes are pods.
    pub async fn inspect(plan: &RunSpec) -> Result<Option<Selection>, AccessError> {
        let mut selection = Selection::connect(&plan.target).await?;
        for member in selection.iter_mut().flat_map(|it| &mut it.members) {
            member.needs_tracer = server::needs_tracer(plan, &member.node);
        }
        Ok(selection)
    }

    async fn connect(target: &TargetSpec) -> Result<Option<Selection>, AccessError> {
        let connections = Connection::all(target);
        let agents = try_join_all(connections.iter().map(Connection::agent)).await?;
        let Some(kubectl) = agents.first().map(|it| it.kubectl.clone()) else { return Ok(None) };
        let inventory =
            Inventory::read(&kubectl, &namespaces(connections.iter().map(|it| &it.site))).await;
        let inventory = inventory.map_err(|error| agent::unreached(&connections[0].site, error))?;
        let member = |node: &NodeSpec| {
            let (site, owner) = (node.site.pod()?.clone(), target.nodes.claimant(node));
            let agent = Arc::clone(&agents[owner]);
            let first = inventory.pods.get(&agent.pod.metadata.uid).unwrap_or(&agent.pod).clone();
            let status = first.container_status(&site.container).cloned().unwrap_or_default();
            let instance =
                Instance { is_running: status.is_running(), ..Instance::new(0, &status.id) };
            Some(Member {
                node: node.clone(),
                site,
                owner,
                connection: Arc::clone(&connections[owner]),
                first,
                needs_tracer: false,
                state: watch::Sender::new(State { agent, instance, absence: None }),
                serial: watch::Sender::default(),
                tracer: tokio::sync::Mutex::default(),
                log: Log::default(),
            })
        };
        let members = Vec::from_iter(target.nodes.all().iter().filter_map(member));
        services::publish(&inventory, &members);
        Ok(Some(Selection { kubectl, members, inventory }))
    }

    /// Replaces the planned addresses. An earlier run of the same plan may have deleted a pod.
    pub fn update_addresses(&self, nodes: &mut [NodeSpec]) {
        nodes.iter_mut().zip(&self.members).for_each(|(node, it)| node.ip = it.state().agent.ip);
    }
}

impl Pods {
    /// `keepers` has one entry per member.
    pub(super) fn new(
        Selection { kubectl, members, inventory }: Selection,
        target: &TargetSpec,
        keepers: &Arc<Vec<Keeper>>,
        relocation: &Arc<Relocation>,
        addresses: AddressBook,
        faults: &mpsc::UnboundedSender<HarnessFault>,
    ) -> Arc<Pods> {
        let pods = Pods {
            kubectl,
            secrets: Arc::new(logs::secrets(target, &members)),
            all: members,
            known: Mutex::new(inventory.pods.keys().cloned().collect()),
            inventory: watch::Sender::new(inventory),
            masquerading: OnceLock::new(),
            keepers: Arc::clone(keepers),
            relocation: Arc::clone(relocation),
            following: tokio::sync::Mutex::default(),
            addresses,
            faults: faults.clone(),
            recording: OnceLock::new(),
            tasks: Mutex::default(),
        };
        pods.publish();
        Arc::new(pods)
    }

    /// Starts to record exits and logs, and to follow restarts.
    pub(super) fn record(
        self: &Arc<Self>,
        target: &TargetSpec,
        recording: Recording,
    ) -> Result<(), HarnessFault> {
        let recording = self.recording.get_or_init(|| recording);
        self.collect_logs(target, recording).map_err(HarnessFault::unwritten)?;
        for namespace in namespaces(self.all.iter().map(|it| &it.site)) {
            let pods = Arc::clone(self);
            self.spawn(async move {
                let Err(why) = inventory::follow(&pods.kubectl, &namespace, &pods.inventory).await;
                pods.fail(format!("cannot watch the pods of namespace {namespace}: {why}"));
            });
        }
        let (pods, mut changes) = (Arc::clone(self), self.inventory.subscribe());
        self.spawn(async move {
            while changes.changed().await.is_ok() {
                pods.publish();
            }
        });
        self.all.iter().for_each(|it| recording.monitor.set_policy(&it.node, &it.deployment()));
        for index in 0..self.owners().len() {
            let pods = Arc::clone(self);
            self.spawn(async move {
                let Err(why) = pods.track(index).await;
                pods.fail(why);
            });
        }
        Ok(())
    }

    /// Finishes the records of the exits that have been noticed.
    pub(super) async fn settle(&self) {
        let exits = std::mem::take(&mut self.tasks().exits);
        join_all(exits).await;
    }

    /// Ends the recording, resumes paused servers, and reconnects to lost agents for the release.
    pub(super) async fn close(&self) {
        let _following = self.following.lock().await;
        self.tasks().abort();
        let rejoin = async |(member, keeper): (&Member, &Keeper)| {
            let agent = member.state().agent;
            if !agent.stream.is_open() && !agent.confirm_gone().await {
                keeper.rejoin(member.connection.agent().await?).await?;
            }
            Ok::<(), KeeperError>(())
        };
        // The release reports a pod that stays unreachable.
        drop(
            timeout(
                REJOINS_WITHIN,
                join_all(self.owners().iter().zip(self.keepers.iter()).map(rejoin)),
            )
            .await,
        );
        for member in &self.all {
            member.tracer.lock().await.resume().await;
            if let Some(recording) = self.recording.get() {
                member.log.remove_if_unread(&member.node.name, &recording.folder);
            }
        }
    }

    pub fn secrets(&self) -> Arc<Secrets> {
        Arc::clone(&self.secrets)
    }

    /// Tells the drivers which addresses and names the servers may advertise.
    fn publish(&self) {
        let moved = |it: &Member| (it.node.ip.into(), Some(it.state().agent.ip.into()));
        self.addresses.publish(self.owners().iter().map(moved).collect());
        services::publish(&self.inventory.borrow(), self.owners());
    }

    /// The main container of each pod: a prefix of the members.
    fn owners(&self) -> &[Member] {
        &self.all[..self.all.partition_point(|it| !it.node.is_sidecar())]
    }

    /// The indexes of the members in a member's pod, including its own.
    fn containers_with(&self, member: &Member) -> Vec<usize> {
        (0..self.all.len()).filter(|index| self.all[*index].owner == member.owner).collect()
    }

    /// Changes the state of all members in a member's pod.
    fn update_pod(&self, member: &Member, change: impl Fn(&mut State)) {
        for index in self.containers_with(member) {
            self.all[index].state.send_modify(&change);
        }
    }

    /// The last known state of a node's pod. `None` once it has been removed.
    fn pod_of(&self, member: &Member) -> Option<Pod> {
        let agent = member.state().agent;
        self.inventory.borrow().pods.get(&agent.pod.metadata.uid).cloned()
    }

    fn spawn(&self, task: impl Future<Output = ()> + Send + 'static) {
        self.tasks().background.push(tokio::spawn(task));
    }

    /// Ends the run without a verdict.
    fn fail(&self, error: String) {
        // A closed channel means that the run is over already.
        let _ = self.faults.send(HarnessFault::Sandbox(error));
    }

    fn known(&self) -> MutexGuard<'_, BTreeSet<String>> {
        self.known.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn tasks(&self) -> MutexGuard<'_, Tasks> {
        self.tasks.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Member {
    fn state(&self) -> State {
        self.state.borrow().clone()
    }

    async fn until(&self, holds: impl FnMut(&State) -> bool) -> State {
        self.state.subscribe().wait_for(holds).await.expect("`self` has the sender").clone()
    }

    fn container(&self) -> Option<&Container> {
        self.first.containers().find(|it| it.name == self.site.container)
    }
}

impl State {
    /// Whether the server runs under the current rules, and is not about to exit.
    fn is_up(&self) -> bool {
        self.instance.is_running && !self.instance.is_doomed && self.absence.is_none()
    }
}

impl Instance {
    fn new(serial: u64, id: &str) -> Instance {
        let (id, started) = (id.into(), Instant::now());
        Instance { serial, id, started, is_running: true, is_doomed: false, pause: Pause::Never }
    }
}
