//! The fault engine: injects and heals faults on a running cluster, and records them.
//!
//! Any number of calls may be in progress at once. The timeline is one caller.

mod admin;
mod crash_points;
pub(crate) mod network;
mod order;
mod partitions;
mod readiness;
mod roles;

use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::sync::{Arc, MutexGuard};
use std::time::Duration;

pub(super) use crash_points::Hit;
use futures::future::{join_all, try_join_all};
use order::Steps;
pub(super) use readiness::ReadySign;
pub(super) use roles::is_missing_leader;
use splitbrain_backend::Handles;
use splitbrain_backend::cluster::monitor::Monitor;
use splitbrain_checkers::history::{Name, Time, Value};
use splitbrain_checkers::partition::{Link, Pulse};
use splitbrain_faults::fault_names::record_name;
use splitbrain_faults::kinds::admin::{AdminContext, Operator};
use splitbrain_faults::kinds::partition::{ActivePartitions, Change};
use splitbrain_faults::{
    Effect, Fault, FaultContext, FaultId, FaultRecord, FaultSpec, FileEvent, Holds, NodeState,
    Ongoing, Resolved, Roles, Servers, Spelling, StillDown, Topology, TriggerEvent,
};
use splitbrain_spec::{Clients, RunSpec};
use splitbrain_store::processes::{Event, ExitStatus, Observed};
use splitbrain_store::{RunFolder, probes};
use splitbrain_support::error::HarnessFault;
use splitbrain_support::pulse::Heart;
use splitbrain_support::screen::say;
use splitbrain_targets::driver::Barrier;
use splitbrain_workload::canaries::{EXHAUSTED_MARK, WATCH_MARK};
use splitbrain_workload::write_once::WriteOnce;
use tokio::task::JoinHandle;

use super::clients::{ClientContext, ClientGroup, NodeClients};
use super::observe::feed::Events;

/// How long samples are kept before a fault or the present. Verification looks back far less.
pub(super) const SAMPLES_KEPT: Duration = Duration::from_secs(10);
/// The pulse also tells whether the host was overloaded during a slow recovery.
const PULSE_KEPT: Duration = Duration::from_secs(120);

pub(crate) struct Session {
    pub folder: RunFolder,
    pub handles: Handles,
    pub monitor: Arc<Monitor>,
    pub heart: Arc<Heart>,
    /// The context of the first workload. Its driver finds the leader, and its feed also carries the leader
    /// samples and the log lines.
    pub shared: Arc<ClientContext>,
    /// One for each of the plan's [views](RunSpec::views), in their order.
    pub groups: Vec<ClientGroup>,
    pub topology: Arc<Topology>,
    holds: Holds,
    operator: Arc<dyn Operator>,
    partitions: Arc<ActivePartitions>,
    last_id: Cell<FaultId>,
    /// The faults between the start of their injection and their complete record.
    unrecorded: Cell<usize>,
    /// When samples were last discarded.
    discarded: Cell<Time>,
    active: RefCell<BTreeMap<FaultId, ActiveFault>>,
    /// The faults that were injected on request, including those that have healed.
    requested: RefCell<BTreeSet<FaultId>>,
    /// Nodes that are being paused or taken down. A command on one of them waits for that.
    stopping: Steps,
    /// Nodes on which an `undo` command runs. Their restart waits for it.
    undoing: Steps,
}

/// A fault that is in effect.
struct ActiveFault {
    kind: &'static Fault,
    /// Complete once the fault has healed.
    record: FaultRecord,
    /// False if it is part of a record in `partitions.jsonl` instead.
    has_own_record: bool,
    leader: Option<JoinHandle<Option<Name>>>,
    ongoing: Box<dyn Ongoing>,
    /// Its number in `processes.jsonl`.
    injection: usize,
    trigger: Option<FileEvent>,
}

impl ActiveFault {
    fn label(&self, cluster: &[Name], spelling: Spelling) -> String {
        let name = record_name(&self.record.name, spelling);
        // The name of a partition between nodes already has its options.
        if self.has_own_record {
            FaultRecord { name, ..self.record.clone() }.label(cluster)
        } else {
            name
        }
    }
}

impl Session {
    pub fn new(
        plan: &RunSpec,
        folder: &RunFolder,
        handles: Handles,
        monitor: Arc<Monitor>,
        groups: Vec<ClientGroup>,
        heart: Heart,
    ) -> Session {
        let (heart, shared) = (Arc::new(heart), Arc::clone(&groups[0].shared));
        let log = partitions::PartitionLog::new(folder, &groups, &heart, handles.nemesis.nodes());
        let observe = Box::new(move |change: Change| log.record(change));
        let barrier = match plan.target.clients {
            Clients::Outside => shared.cluster.barrier.clone(),
            Clients::Beside => Barrier::default(),
        };
        let partitions = ActivePartitions::new(Arc::clone(&handles.nemesis), barrier, observe);
        let topology = Arc::new(plan.target.nodes.topology());
        Session {
            folder: folder.clone(),
            holds: Holds::new(&handles.servers, topology.database().len()),
            topology,
            operator: Arc::new(admin::RecipeOperator {
                commands: plan.target.admin.clone(),
                nodes: handles.nodes.clone(),
                shared: Arc::clone(&shared),
            }),
            partitions: Arc::new(partitions),
            handles,
            monitor,
            heart,
            shared,
            groups,
            last_id: Cell::default(),
            unrecorded: Cell::default(),
            discarded: Cell::default(),
            active: RefCell::default(),
            requested: RefCell::default(),
            stopping: Steps::default(),
            undoing: Steps::default(),
        }
    }

    /// Injects a fault, and returns once it is in effect. `turn` selects the node of a rolling fault.
    ///
    /// # Errors
    /// If the backend does not support it, or the injection fails. The run must end.
    pub async fn inject(
        &self,
        spec: &FaultSpec,
        roles: &Roles,
        turn: usize,
    ) -> Result<FaultId, HarnessFault> {
        self.inject_at(None, spec, roles, turn).await
    }

    /// Like [`inject`](Session::inject), for a fault that outlasts the phases of the timeline.
    pub async fn inject_on_request(
        &self,
        spec: &FaultSpec,
        roles: &Roles,
    ) -> Result<FaultId, HarnessFault> {
        let id = self.inject(spec, roles, 0).await?;
        self.requested.borrow_mut().insert(id);
        Ok(id)
    }

    /// All nodes, for restarts that are no faults of the history. Call when no fault is in effect.
    pub(super) fn servers(&self) -> Servers {
        self.holds.servers(FaultId::default())
    }

    /// Whether any fault was injected on request.
    pub fn has_had_requests(&self) -> bool {
        !self.requested.borrow().is_empty()
    }

    /// Like [`inject`](Session::inject), at the call that has fired the fault's `file` trigger, if any.
    pub(super) async fn inject_at(
        &self,
        hit: Option<Hit>,
        spec: &FaultSpec,
        roles: &Roles,
        turn: usize,
    ) -> Result<FaultId, HarnessFault> {
        let unknown = || HarnessFault::Sandbox(format!("unknown fault `{}`", spec.fault));
        let kind = spec.kind().ok_or_else(unknown)?;
        if let Some(reason) = self.handles.capabilities.rejection(spec, self.topology.all()) {
            return Err(HarnessFault::Sandbox(reason));
        }
        let resolved = self.in_upgrade_order(spec, turn).await.resolve(&self.topology, roles, turn);
        let Resolved { name, nodes, options, cut } =
            resolved.map_err(|error| HarnessFault::Sandbox(error.to_string()))?;
        let id = FaultId(self.last_id.get().0 + 1);
        self.last_id.set(id);
        self.discard_samples();
        self.unrecorded.update(|count| count + 1);
        let _stopping = (kind.leaves != NodeState::Up).then(|| self.stopping.start(&nodes));
        if kind.is_command() {
            self.stopping.finished(&nodes).await;
        }
        for clients in self.removed_clients(kind, &nodes) {
            clients.pause();
            clients.drained().await;
        }
        // The distance from the leader explains the latency of a node's clients.
        let leader = kind.needs(&options).links.then(|| self.look_up_leader());
        let has_own_record = !spec.is_cap_partition(self.topology.all());
        if has_own_record {
            self.mark("fault", Value::Text(name.as_str().into()))?;
        }
        let context = FaultContext {
            options: options.clone(),
            seed: self.shared.seed,
            nodes: nodes.clone(),
            cluster: self.holds.servers(id),
            topology: Arc::clone(&self.topology),
            links: self.handles.links.clone(),
            admin: Some(AdminContext {
                operator: Arc::clone(&self.operator),
                leader: roles.primary.clone().filter(|_| turn == 0 && !spec.timing.fixed_roles),
            }),
            clients: (self.clients().filter(|it| nodes.contains(&it.node)))
                .map(NodeClients::pausable)
                .collect(),
            partition: cut.map(|cut| (cut, Arc::clone(&self.partitions))),
        };
        let injection = self.monitor.injecting(kind.name, &options, &nodes, self.topology.all());
        // The fault strikes at some point during the injection, so keys retire on both sides.
        self.seal_keys();
        let commanded = self.shared.clock.now();
        self.record_change(commanded);
        // A one-off command has its effect while it runs, so it needs its canaries then.
        let is_one_off = kind.is_command() && kind.is_brief(&options);
        if is_one_off {
            let canaries = self.contexts().filter_map(|it| it.objects.canaries());
            canaries.for_each(|mut it| it.faults_changed());
        }
        let trigger = hit.as_ref().map(|hit| hit.event.clone());
        let ongoing = match hit.zip(spec.held_call()) {
            Some((hit, held)) => self.strike(hit, held, (id, &nodes), kind.inject(context)).await,
            None => kind.inject(context).await,
        };
        let ongoing = ongoing.map_err(|error| failed(&name, error))?;
        let began = if is_one_off { commanded } else { self.shared.clock.now() };
        self.seal_keys();
        let record = FaultRecord {
            fault: kind.name.into(),
            name,
            options,
            nodes,
            commanded,
            began,
            heal_commanded: Time::default(),
            healed: Time::default(),
            seen: String::new(),
            one_way: None,
            one_way_at_most: None,
            leader: None,
            pulse: Pulse { wanted: 0, kept: 0, idle_percent: None },
        };
        let fault =
            ActiveFault { kind, record, has_own_record, leader, ongoing, injection, trigger };
        self.active.borrow_mut().insert(id, fault);
        self.update_canaries()?;
        Ok(id)
    }

    /// Heals a fault and records it. Does nothing if its heal has started already.
    ///
    /// # Errors
    /// If the heal fails. The run must end.
    pub async fn heal(&self, id: FaultId) -> Result<(), HarnessFault> {
        let fault = self.active.borrow_mut().remove(&id);
        match fault {
            Some(fault) => self.end(fault).await,
            None => Ok(()),
        }
    }

    /// Heals the timeline's faults that are in effect, concurrently. The latest starts first.
    ///
    /// # Errors
    /// If a heal fails. The run must end.
    pub async fn heal_all(&self) -> Result<(), HarnessFault> {
        let (requested, scheduled): (BTreeMap<_, _>, _) = self
            .active
            .take()
            .into_iter()
            .partition(|(id, _)| self.requested.borrow().contains(id));
        self.active.replace(requested);
        let faults = scheduled.into_values().rev();
        try_join_all(faults.map(|fault| self.end(fault))).await.map(drop)
    }

    /// The faults that are in effect, oldest first, for people: `isolate n1 (db, leader)`.
    pub fn labels(&self) -> Vec<String> {
        let label =
            |fault: &ActiveFault| fault.label(self.topology.selectable(), Spelling::Display);
        self.active.borrow().values().map(|fault| self.topology.labelled(&label(fault))).collect()
    }

    pub fn label(&self, id: FaultId, spelling: Spelling) -> Option<String> {
        self.active.borrow().get(&id).map(|fault| fault.label(self.topology.selectable(), spelling))
    }

    /// The state in which each fault in effect on this node leaves it.
    pub fn states(&self, node: &Name) -> Vec<NodeState> {
        let active = self.active.borrow();
        let affecting = active.values().filter(|fault| fault.record.nodes.contains(node));
        affecting.map(|fault| fault.kind.leaves).collect()
    }

    /// The links between nodes that partitions block.
    pub fn blocked_links(&self) -> BTreeSet<Link> {
        self.partitions.links()
    }

    /// The nodes that a fault affects and when it took effect, unless its heal has started.
    pub fn affected(&self, id: FaultId) -> Option<(Vec<Name>, Time)> {
        self.active.borrow().get(&id).map(|fault| (fault.record.nodes.clone(), fault.record.began))
    }

    /// Frees old probes and pulse samples, unless a fault needs them for its verification. Cheap to call often.
    pub fn discard_samples(&self) {
        let now = self.shared.clock.now();
        if self.unrecorded.get() == 0 && now.since(self.discarded.get()) >= SAMPLES_KEPT {
            self.discarded.set(now);
            self.handles.nemesis.discard_probes(now - SAMPLES_KEPT);
            self.heart.discard_before(now - PULSE_KEPT);
        }
    }

    /// The clients of all workloads.
    pub fn clients(&self) -> impl Iterator<Item = &NodeClients> {
        self.groups.iter().flat_map(|group| &group.clients)
    }

    /// The context of each workload.
    pub fn contexts(&self) -> impl Iterator<Item = &ClientContext> {
        self.groups.iter().map(|group| &*group.shared)
    }

    /// The clients that run the first workload: one for each serving node.
    pub fn serving(&self) -> impl Iterator<Item = &NodeClients> {
        self.groups[0].serving()
    }

    /// No further operation begins. Returns when none is in flight.
    pub async fn pause_clients(&self) {
        join_all(self.groups.iter().map(ClientGroup::pause)).await;
    }

    /// Subscribes to the run's event feed, which has the operations of the first workload.
    pub fn events(&self) -> Events {
        self.shared.events()
    }

    /// Subscribes to the feeds that must each show the event of a trigger. An available workload's write must
    /// not pass for the failover of a consistent one.
    pub fn feeds_for(&self, event: &TriggerEvent) -> Vec<Events> {
        match event {
            TriggerEvent::WriteElsewhere => self.contexts().map(ClientContext::events).collect(),
            _ => vec![self.events()],
        }
    }

    /// Records an event of the nemesis in every history.
    pub fn mark(&self, f: &str, value: Value) -> Result<(), HarnessFault> {
        ClientContext::mark_all(self.contexts(), f, value)
    }

    /// The writers of each workload's write-once keys.
    pub(super) fn write_once(&self) -> impl Iterator<Item = MutexGuard<'_, WriteOnce>> {
        self.contexts().filter_map(|it| it.objects.write_once())
    }

    fn seal_keys(&self) {
        self.contexts().for_each(|it| it.objects.seal());
    }

    /// Records an injection or a heal for the recovery rule.
    fn record_change(&self, time: Time) {
        self.groups.iter().flat_map(|it| &it.commands).for_each(|it| it.begin_faults());
        self.contexts().for_each(|it| it.tally.seen.journal().record(probes::Fact::Fault(time)));
    }

    async fn end(&self, fault: ActiveFault) -> Result<(), HarnessFault> {
        self.heal_and_record(fault).await?;
        self.unrecorded.update(|count| count - 1);
        Ok(())
    }

    async fn heal_and_record(&self, fault: ActiveFault) -> Result<(), HarnessFault> {
        let ActiveFault { kind, mut record, has_own_record, leader, ongoing, injection, trigger } =
            fault;
        let _undoing = kind.is_command().then(|| self.undoing.start(&record.nodes));
        if kind.leaves == NodeState::Ended {
            self.undoing.finished(&record.nodes).await;
        }
        self.seal_keys();
        // Kubernetes decides when a pod is back, so most of its downtime may follow the start of the heal.
        let outlasts_heal = kind.leaves == NodeState::Ended && self.topology.has_pods();
        if !outlasts_heal {
            self.update_canaries()?;
        }
        let name = Value::Text(record.name.as_str().into());
        if has_own_record {
            self.mark("heal", name.clone())?;
        }
        record.heal_commanded = self.shared.clock.now();
        self.monitor.record(Event::Healing(injection));
        let (evidence, mut effect) =
            ongoing.heal().await.map_err(|error| self.not_healed(kind, &record, error))?;
        self.monitor.record(Event::Healed(injection));
        if outlasts_heal {
            self.seal_keys();
            self.update_canaries()?;
        }
        self.record_change(self.shared.clock.now());
        if !has_own_record {
            return Ok(());
        }
        record.healed = self.shared.clock.now();
        if let Some(over) = evidence.over {
            record.healed = record.healed - over.elapsed();
            record.heal_commanded = record.healed;
        }
        self.removed_clients(kind, &record.nodes).for_each(NodeClients::resume);
        self.mark("healed", name)?;
        record.seen = evidence.words;
        (record.one_way, record.one_way_at_most) = (evidence.one_way, evidence.one_way_at_most);
        if !record.nodes.is_empty() && record.nodes.iter().all(|it| self.monitor.has_finished(it)) {
            effect = Effect::on_finished_jobs();
        }
        effect.trigger = trigger;
        record.set_effect(effect);
        record.pulse = self.heart.between(record.began, record.heal_commanded);
        if let Some(lookup) = leader {
            record.leader = lookup.await.unwrap_or_default();
        }
        self.folder.append_fault(&record).map_err(HarnessFault::unwritten)
    }

    /// Canaries are written while any fault is in effect, and watched afterwards.
    fn update_canaries(&self) -> Result<(), HarnessFault> {
        if !self.active.borrow().is_empty() {
            self.write_once().for_each(|mut it| it.faults_changed());
        }
        for shared in self.contexts() {
            let Some(mut canaries) = shared.objects.canaries() else { continue };
            if !self.active.borrow().is_empty() {
                canaries.faults_changed();
                continue;
            }
            if canaries.is_exhausted() {
                shared.mark(EXHAUSTED_MARK, Value::Nil)?;
            }
            let keys = canaries.heal();
            if !keys.is_empty() {
                shared.mark(WATCH_MARK, Value::list(keys.into_iter().map(Value::Text)))?;
            }
        }
        Ok(())
    }

    fn not_healed(&self, kind: &Fault, record: &FaultRecord, error: io::Error) -> HarnessFault {
        if kind.leaves == NodeState::Ended
            && let Some(down) = error.get_ref().and_then(|it| it.downcast_ref::<StillDown>())
        {
            say(format!("splitbrain: {down}"));
            let status = ExitStatus::NotReady { detail: "it is still down".into(), pulse: None };
            self.monitor.exited(Observed::new(down.node.clone(), status));
        }
        failed(&record.name, error)
    }

    /// The clients of the nodes that this fault removes from the cluster. They pause meanwhile.
    fn removed_clients(&self, kind: &Fault, nodes: &[Name]) -> impl Iterator<Item = &NodeClients> {
        let removes = kind.leaves == NodeState::Outside;
        self.clients().filter(move |clients| removes && nodes.contains(&clients.node))
    }
}

fn failed(name: &str, error: io::Error) -> HarnessFault {
    let name = record_name(name, Spelling::Display);
    error.downcast().unwrap_or_else(|error| HarnessFault::Sandbox(format!("{name}: {error}")))
}
