//! Client startup: the objects that clients work on, and their first responses.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use futures::StreamExt;
use futures::future::{join_all, select_ok};
use futures::stream::FuturesUnordered;
use splitbrain_backend::Backend;
use splitbrain_checkers::availability::Class;
use splitbrain_checkers::history::Name;
use splitbrain_drivers as drivers;
use splitbrain_drivers::Patience;
use splitbrain_spec::RunSpec;
use splitbrain_spec::workload::data::{Data, Preload, has_registers};
use splitbrain_store::processes::{Event, Responses};
use splitbrain_store::{RunFolder, SQL_ERRORS};
use splitbrain_support::clock::Clock;
use splitbrain_support::error::HarnessFault;
use splitbrain_support::progress::Update;
use splitbrain_targets::driver::{Barrier, Cluster, Driver, Node};
use splitbrain_workload::REGISTER;
use splitbrain_workload::canaries::{self, Canaries};
use splitbrain_workload::padding::with_value_size;
use splitbrain_workload::preload::Preloader;
use splitbrain_workload::setup::{Announce, Prepared, Setup, SetupFailure, unique_prefix};
use splitbrain_workload::write_once::{self, WriteOnce};
use tokio::sync::mpsc;

use super::shell::{Commands, ShellDriver};
use super::{ClientContext, ClientGroup, NodeClients, NodeDuties};
use crate::observe::record::Recorder;
use crate::observe::reported_roles;
use crate::{Run, no_thread};

/// How long all clients may take until each has had one answer.
const FIRST_ANSWER: Duration = Duration::from_secs(30);
/// The same for a workload without clients, on nodes whose `ready` probes have passed, and after the wait for
/// tables has run out.
const OPTIONAL_ANSWER: Duration = Duration::from_secs(3);
/// The shortest timeout of a preloaded write. The workload's may be too short for a cluster under full load.
const PRELOAD_TIMEOUT: Duration = Duration::from_secs(5);
/// How often a value of a `value-size` is tried before the target counts as rejecting it.
const SIZE_TRIALS: usize = 3;
/// For how long each of these trials is retried. It suffices to try every node.
const SIZE_PATIENCE: Duration = Duration::from_secs(1);

fn unwritten(batch: Preload, why: &str) -> HarnessFault {
    HarnessFault::Sandbox(format!(
        "cannot write {batch} before the run: {why}\nLower `value-size` or `preload`, or raise the \
         database's limits"
    ))
}

/// How a node's first response is awaited.
struct Awaited {
    within: Duration,
    /// A line for the error if the tables could not be created.
    cause: String,
}

/// The start of one workload's clients.
struct Startup<'a> {
    run: &'a Run<'a>,
    /// The workload's view.
    plan: RunSpec,
    folder: RunFolder,
    driver: Arc<dyn Driver>,
    /// The start of its keys.
    prefix: String,
    /// Passes a key to the sweeper, if there is one.
    announce: Option<Announce>,
    commands: Option<Arc<Commands>>,
}

impl Run<'_> {
    /// Starts the clients of every workload, and waits until each node's have had a response.
    pub(crate) async fn clients(
        &self,
        clock: Clock,
        faults: mpsc::UnboundedSender<HarnessFault>,
        backend: &dyn Backend,
    ) -> Result<Vec<ClientGroup>, HarnessFault> {
        let unique = match self.plan.target.is_attached() {
            true => unique_prefix(&self.name(), self.salt),
            false => String::new(),
        };
        let (barrier, mut started) = (Barrier::default(), Vec::new());
        for index in 0..self.drivers.len() {
            let startup = Startup::new(self, index, &unique)?;
            let shared = startup.context(clock, faults.clone(), backend, &barrier).await?;
            started.push((startup.connect(shared, backend).await?, startup));
        }
        let observed = Vec::from_iter(started.iter().map(|(group, _)| Arc::clone(&group.shared)));
        self.monitor.observe_clients(move || last_responses(&observed));
        if !self.continues() {
            backend.finish_bootstrap().await?;
            self.monitor.record(Event::ClusterReady);
        }
        for (group, startup) in &started {
            startup.prepare_data(&group.shared).await?;
        }
        Ok(started.into_iter().map(|(group, _)| group).collect())
    }
}

/// When an operation of any workload last succeeded at each node.
fn last_responses(workloads: &[Arc<ClientContext>]) -> Responses {
    let mut last = Responses::new();
    for (node, time) in workloads.iter().flat_map(|it| it.recorder.last_ok()) {
        last.entry(node).and_modify(|it| *it = time.max(*it)).or_insert(time);
    }
    last
}

impl<'a> Startup<'a> {
    /// For the workload at `index`. All keys of the run start with `unique`.
    fn new(run: &'a Run<'a>, index: usize, unique: &str) -> Result<Startup<'a>, HarnessFault> {
        let plan = run.current_plan().views().swap_remove(index);
        // The workload's name could exceed a store's limit on the length of keys.
        let own = plan.member.as_ref().map(|_| format!("w{}-", index + 1)).unwrap_or_default();
        let (driver, prefix) = (Arc::clone(&run.drivers[index]), format!("{unique}{own}"));
        let commands =
            Commands::new(run, &plan, driver.client_port(), &prefix).map_err(|error| {
                HarnessFault::Sandbox(format!("cannot prepare the clients: {error}"))
            })?;
        let prefix = run.round.map_or(prefix.clone(), |it| format!("{prefix}r{}-", it.number()));
        // The driver does not know where commands store a key.
        let sweeper = run.sweeper.clone().filter(|_| commands.is_none());
        let announce = sweeper.map(|it| -> Announce { Arc::new(move |key| it.hear(index, key)) });
        Ok(Startup {
            run,
            folder: run.folder.view(&plan),
            plan,
            driver,
            prefix,
            announce,
            commands,
        })
    }

    /// Creates the history and the objects. One `barrier` confines the clients of all workloads.
    async fn context(
        &self,
        clock: Clock,
        faults: mpsc::UnboundedSender<HarnessFault>,
        backend: &dyn Backend,
        barrier: &Barrier,
    ) -> Result<Arc<ClientContext>, HarnessFault> {
        let plan = &self.plan;
        let recorder = Recorder::create(&self.folder.history(), clock)
            .map_err(|error| HarnessFault::History(error.to_string()))?;
        let mut cluster = drivers::cluster(&plan.target);
        cluster.barrier = barrier.clone();
        if let Some(limit) = cluster.connection_limit() {
            cluster.limit_connections(limit.per_server / self.run.drivers.len());
        }
        cluster.surroundings.logs = Some(self.folder.driver_logs());
        cluster.surroundings.timeout = plan.workload.timeout;
        if plan.workload.data_type.is_held() {
            cluster.hold_locks_for(plan.workload.hold);
        }
        for node in &cluster.nodes {
            if let Some(clock) = backend.client_clock(&node.name) {
                self.driver.set_clock(&node.name, clock);
            }
        }
        let Prepared { database, objects, warm_up_objects } = self.set_up(&cluster).await?;
        let driver = plan.workload.data_type.driver(database.clone(), &plan.target.operations);
        let write = plan.workload.plainest(Class::Write).filter(|_| plan.has_canaries());
        let mut used =
            plan.workload.operations.iter().filter(|(_, weight)| **weight > 0).map(|(f, _)| f);
        let delete = used.find(|f| matches!(f.as_str(), "delete" | "remove")).cloned();
        let canaries = write.map(|f| {
            Canaries::new(plan.workload.data_type, (f, delete), cluster.nodes.len(), plan.seed)
        });
        let writer = (plan.workload.plainest(Class::Write).zip(plan.write_once_share()))
            .map(|(f, share)| WriteOnce::new(plan.workload.data_type, f, share, plan.seed));
        Ok(Arc::new(ClientContext {
            driver: with_value_size(driver, plan.workload.data.value_size),
            registers: database,
            cluster,
            addresses: self.run.addresses.clone(),
            workload: plan.workload.clone(),
            seed: plan.seed,
            clock,
            objects: objects
                .with_canaries(canaries)
                .with_write_once(writer)
                .with_targeting(plan.workload.load.key_choice.is_targeted()),
            warm_up_objects,
            recorder,
            tally: Default::default(),
            sessions: Default::default(),
            duties: NodeDuties::of(plan),
            faults,
            next_process: Default::default(),
        }))
    }

    /// Starts the clients and waits for their first responses. The first workload also asks for the nodes' roles.
    async fn connect(
        &self,
        shared: Arc<ClientContext>,
        backend: &dyn Backend,
    ) -> Result<ClientGroup, HarnessFault> {
        let Run { plan, folder, with_roles, .. } = self.run;
        let mut clients = self.spawn_clients(&shared, backend)?;
        if shared.registers.reads_create_keys() {
            self.announce.iter().for_each(|announce| announce(&drivers::PROBE_KEY.into()));
        }
        let awaited = self.await_cluster(&clients).await?;
        if !plan.target.is_attached() && with_roles.get().is_none() {
            let reported = reported_roles::ask(&*self.driver, &shared.cluster).await;
            let updated = reported_roles::apply(plan, &reported, folder)?;
            let nodes = &with_roles.get_or_init(|| updated).target.nodes;
            let before = &plan.target.nodes;
            if (nodes.serving(), nodes.replicas()) != (before.serving(), before.replicas()) {
                clients = self.spawn_clients(&shared, backend)?;
            }
        }
        self.first_answers(&shared, &clients, awaited).await?;
        let target =
            self.run.current_plan().target.with_client_profile(self.plan.target.client_profile());
        Ok(ClientGroup {
            target,
            folder: self.folder.clone(),
            shared,
            clients,
            commands: self.commands.clone(),
        })
    }

    /// Call when the cluster is ready.
    async fn prepare_data(&self, shared: &ClientContext) -> Result<(), HarnessFault> {
        if self.commands.is_some() {
            return Ok(());
        }
        let keys = [shared.objects.keys(), shared.warm_up_objects.keys()].concat();
        let prepared = self.driver.prepare_keys(&shared.cluster, &keys);
        // After a timeout, the operations report what is missing.
        if let Ok(Err(error)) = tokio::time::timeout(FIRST_ANSWER, prepared).await {
            return Err(HarnessFault::Sandbox(error));
        }
        if self.run.continues() { Ok(()) } else { self.preload(&shared.cluster).await }
    }

    /// Starts the paused clients that the nodes' roles call for.
    fn spawn_clients(
        &self,
        shared: &Arc<ClientContext>,
        backend: &dyn Backend,
    ) -> Result<Vec<NodeClients>, HarnessFault> {
        let nodes = &self.run.current_plan().target.nodes;
        shared.assign_duties(&nodes.topology());
        let spawn = |node: &Node| {
            if backend.is_simulated() {
                return Ok(NodeClients::spawn_local(shared.clone(), node.clone()));
            }
            let entry = backend.client_entry(&nodes.database()[node.index - 1]);
            NodeClients::spawn(shared.clone(), node.clone(), entry).map_err(no_thread)
        };
        shared.nodes_with_duties().map(spawn).collect()
    }

    /// Writes the workload's `preload`. Before that, one value of each size shows whether the target accepts such
    /// values at all.
    async fn preload(&self, cluster: &Cluster) -> Result<(), HarnessFault> {
        let target = &self.plan.target;
        let Data { value_size, preload } = self.plan.workload.data;
        let mut cluster = cluster.clone();
        cluster.surroundings.timeout = cluster.surroundings.timeout.max(PRELOAD_TIMEOUT);
        // A target without a warm-up may have a single register, which the trial would overwrite.
        if has_registers(target) && !target.warm_up.is_zero() {
            for size in value_size.into_iter().chain(preload.and_then(|it| it.value_size)) {
                let trial = Preload { keys: 1, value_size: Some(size) };
                self.try_size(&cluster, trial).await.map_err(|why| unwritten(trial, &why))?;
            }
        }
        let Some(batch) = preload else { return Ok(()) };
        self.write(&cluster, batch, FIRST_ANSWER).await.map_err(|why| unwritten(batch, &why))
    }

    /// A cluster without a leader rejects every value, so a rejection counts only after an integer was accepted.
    async fn try_size(&self, cluster: &Cluster, trial: Preload) -> Result<(), String> {
        for _ in 1..SIZE_TRIALS {
            if self.write(cluster, trial, SIZE_PATIENCE).await.is_ok() {
                return Ok(());
            }
            self.write(cluster, Preload { keys: 1, value_size: None }, FIRST_ANSWER).await?;
        }
        self.write(cluster, trial, SIZE_PATIENCE).await
    }

    async fn write(
        &self,
        cluster: &Cluster,
        batch: Preload,
        patience: Duration,
    ) -> Result<(), String> {
        let registers = REGISTER.driver(self.driver.clone(), &self.plan.target.operations);
        let registers = with_value_size(registers, batch.value_size);
        let announce = |key: &Name, number: usize| {
            self.announce.iter().for_each(|announce| announce(key));
            if batch.keys > 1 && (number - 1).is_multiple_of(batch.keys.div_ceil(10)) {
                let phase = format!("preloading {batch}: {}%", 100 * (number - 1) / batch.keys);
                self.run.progress.show(&Update { phase, ..Update::default() });
            }
        };
        let preloader = Preloader {
            registers: &*registers,
            cluster,
            prefix: &self.prefix,
            announce: &announce,
            patience,
        };
        preloader.write(batch.keys).await
    }

    /// Lets the data type create what the clients work on.
    async fn set_up(&self, cluster: &Cluster) -> Result<Prepared, HarnessFault> {
        let RunSpec { workload, target, .. } = &self.plan;
        let data_type = workload.data_type;
        let canary_keys = match self.plan.has_canaries() {
            true => canaries::keys_for(workload.injections(), cluster.nodes.len()),
            false => 0,
        };
        let write_once_keys = match self.plan.write_once_share() {
            Some(_) => write_once::keys_for(workload.injections(), cluster.nodes.len()),
            None => 0,
        };
        let setup = Setup {
            data_type,
            keys: workload.keys,
            spare_keys: canary_keys + write_once_keys,
            operations: workload.most_operations(cluster.nodes.len()),
            retires_by_size: self.plan.retires_by_size(),
            writes_per_key: workload.writes_per_key,
            transaction: &workload.transaction,
            hold: workload.hold,
            script: workload.script(),
            database: match self.commands.clone() {
                Some(commands) => Arc::new(ShellDriver { driver: self.driver.clone(), commands }),
                None => self.driver.clone(),
            },
            driver: target.driver_name(),
            cluster,
            is_native: target.types.has(workload.data_type),
            is_attached: target.is_attached(),
            run: &self.run.name(),
            prefix: &self.prefix,
            announce: self.announce.clone(),
            progress: self.run.progress,
        };
        // An emulated type writes its empty objects before any client exists.
        let mut cause = String::new();
        let serving = drivers::serving(target, cluster);
        // Commands leave the readiness probes to the registers.
        let probes_registers = self.commands.is_some() && !setup.database.operations().is_empty();
        if let Some(node) =
            serving.first().filter(|_| setup.emulation().is_some() || probes_registers)
        {
            let (types, patience) = ([REGISTER.name], Patience::of(target));
            let created = drivers::create_tables(&*self.driver, cluster, node, &types, patience);
            cause.extend(created.await.err().map(|why| format!("\nAlso, {why}")));
        }
        data_type.set_up(&setup).await.map_err(|failure| match failure {
            SetupFailure::Database(why) => HarnessFault::Sandbox(why + &cause),
            // The stored errors tell the command that the workload is at fault.
            SetupFailure::Workload { message, errors } => {
                match self.folder.write_json(SQL_ERRORS, &errors) {
                    Ok(()) => HarnessFault::Sandbox(message),
                    Err(error) => HarnessFault::unwritten(error),
                }
            }
        })
    }

    fn has_probes(&self) -> bool {
        self.plan.target.nodes.database().iter().all(|node| node.site.tells_when_ready())
    }

    /// Creates the tables, and waits for a response at any node. `None` if the run does not depend on the driver.
    async fn await_cluster(
        &self,
        clients: &[NodeClients],
    ) -> Result<Option<Awaited>, HarnessFault> {
        let RunSpec { workload, target, .. } = &self.plan;
        let is_optional = workload.clients == 0 && self.has_probes() && !target.is_attached();
        let serving = clients.iter().filter(|node| node.duties.runs_workload);
        let Some(first) = serving.clone().next().filter(|_| !is_optional) else { return Ok(None) };
        // A user who may not inspect the tables may still use them, so the responses decide.
        let not_created = first.create_tables(Patience::of(target)).await.err();
        let awaited = Awaited {
            within: if not_created.is_some() { OPTIONAL_ANSWER } else { FIRST_ANSWER },
            cause: not_created.map(|why| format!("Also, {why}\n")).unwrap_or_default(),
        };
        let mut errors = BTreeMap::new();
        let (each, within) = (serving.enumerate(), awaited.within);
        let mut responses = FuturesUnordered::from_iter(
            each.map(async |(position, node)| (position, node.first_answer(within).await)),
        );
        while let Some((position, response)) = responses.next().await {
            match response {
                Ok(()) => return Ok(Some(awaited)),
                Err(reason) => errors.insert(position, reason),
            };
        }
        Err(self.no_response(first, &awaited, &errors[&0]))
    }

    fn no_response(&self, node: &NodeClients, awaited: &Awaited, reason: &str) -> HarnessFault {
        let Awaited { within, cause } = awaited;
        let section = &self.plan.target.driver_config;
        // A recipe's server that drops connections has more likely crashed than asked for TLS.
        let has_own_login = self.plan.target.is_attached() || section.get("tls").is_some();
        let fix = splitbrain_drivers::hints::fix(&format!("{reason} {cause}"), section);
        let fix =
            fix.filter(|_| has_own_login).map(|it| format!("help: {it}\n")).unwrap_or_default();
        let look = match self.plan.target.is_attached() {
            true => {
                let target = self.plan.request.target.arguments();
                format!("Check the cluster: splitbrain doctor {target}")
            }
            false => format!("See the logs in {}", self.run.root.nodes().display()),
        };
        HarnessFault::Sandbox(format!(
            "a client at {} got no response within {within:?}: {reason}\n{cause}{fix}{look}",
            self.plan.attributed(&node.node)
        ))
    }

    /// Waits until each node's clients have had a response. Without a `ready` probe, it also waits until a write
    /// can be read, which requires a leader.
    async fn first_answers(
        &self,
        shared: &ClientContext,
        clients: &[NodeClients],
        awaited: Option<Awaited>,
    ) -> Result<(), HarnessFault> {
        let Some(awaited) = awaited else {
            // A response only lets `recovers` probe that node.
            join_all(clients.iter().map(|node| node.first_answer(OPTIONAL_ANSWER))).await;
            return Ok(());
        };
        for node in shared.duties.reads.probe_clients(clients).await {
            let response = node.first_answer(awaited.within).await;
            response.map_err(|reason| self.no_response(node, &awaited, &reason))?;
        }
        // This write would overwrite a single register.
        let may_ignore_keys =
            self.plan.may_ignore_keys() && self.plan.workload.data_type.is_of_registers();
        if may_ignore_keys || self.has_probes() {
            return Ok(());
        }
        let serving = clients.iter().filter(|node| node.duties.runs_workload);
        let writes = serving.map(|node| Box::pin(node.first_write(FIRST_ANSWER)));
        select_ok(writes).await.map(|_| ()).map_err(|reason| {
            HarnessFault::Sandbox(format!(
                "no node accepted a write and returned it within {FIRST_ANSWER:?}: {reason}\nSee \
                 the logs in {}",
                self.run.root.nodes().display()
            ))
        })
    }
}
