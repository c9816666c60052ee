//! Carries out the requests of the control socket and the page on a session.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use futures::future::try_join_all;
use splitbrain_backend::attach;
use splitbrain_checkers::history::{Name, Time};
use splitbrain_drivers::relays;
use splitbrain_faults::{FaultId, FaultSpec, NodeState, Resolved, Roles, Spelling};
use splitbrain_plan as plan;
use splitbrain_plan::{Mistakes, stored_secrets};
use splitbrain_spec::waits::AFTER_REQUESTS;
use splitbrain_spec::{Check, PhaseSpec, RatePolicy, RunSpec};
use splitbrain_store::command::CommandFault;
use splitbrain_support::error::HarnessFault;
use tokio::sync::{Mutex, watch};
use tokio::time::sleep_until;

use super::protocol::{FaultStatus, NodeCondition, NodeStatus, Request, Response, Status};
use super::replay::{self, Injected};
use super::{Console, Web, ports, prepared};
use crate::session::{ReadySign, Session};
use crate::stopped;

/// The workload that replays the session, in the run's directory.
pub const WORKLOAD_FILE: &str = "workload.yaml";

/// A shorter fault could not be verified.
const SHORTEST: Duration = Duration::from_millis(200);
/// On an existing cluster, a partition must contain a whole round of connection attempts, which time out.
const SHORTEST_ATTACHED_PARTITION: Duration = Duration::from_secs(3);

/// Why a fault is not injected.
pub struct Rejection {
    /// Plain sentences, for the page.
    pub summary: String,
    /// For a terminal. It may quote the fault and point into it.
    detail: String,
}

impl From<String> for Rejection {
    fn from(reason: String) -> Rejection {
        Rejection { summary: reason.clone(), detail: reason }
    }
}

impl From<Mistakes> for Rejection {
    fn from(mistakes: Mistakes) -> Rejection {
        let messages: Vec<&str> = mistakes.iter().map(|mistake| &*mistake.message).collect();
        Rejection { summary: messages.join(". "), detail: mistakes.to_string() }
    }
}

pub struct Service<'a> {
    console: &'a Console,
    plan: &'a RunSpec,
    /// The plan with the latest hazards of an existing cluster.
    surveyed: RefCell<RunSpec>,
    session: &'a Session,
    stop: &'a watch::Receiver<bool>,
    start: Time,
    faults: RefCell<BTreeMap<u64, Entry>>,
    /// Gives each request its own random choices.
    requests: Cell<u64>,
    /// A fault is validated together with those in effect, so one is injected at a time.
    injecting: Mutex<()>,
}

struct Entry {
    text: String,
    spec: FaultSpec,
    status: FaultStatus,
    from: Time,
    /// Its heal waits for this time.
    verifiable: Time,
    /// `None` until its heal starts.
    to: Option<Time>,
}

impl<'a> Service<'a> {
    pub fn new(
        console: &'a Console,
        plan: &'a RunSpec,
        session: &'a Session,
        stop: &'a watch::Receiver<bool>,
    ) -> Service<'a> {
        let (start, (faults, requests, injecting)) =
            (session.shared.clock.now(), Default::default());
        let surveyed = RefCell::new(plan.clone());
        Service { console, plan, surveyed, session, stop, start, faults, requests, injecting }
    }

    /// # Errors
    /// If a fault could not be injected or healed. The run must end.
    pub async fn handle(&self, request: Request) -> Result<Response, HarnessFault> {
        Ok(match request {
            Request::Status => Response::Status(self.status().await),
            Request::Inject { fault } => match self.inject(fault).await? {
                Ok(fault) => Response::Injected(fault),
                Err(rejection) => Response::Rejected(rejection.detail),
            },
            Request::Revert { id: None, wait } => {
                self.reverted(self.revert_all().await?, wait).await
            }
            Request::Revert { id: Some(id), wait } => match self.revert(id).await? {
                Some(fault) => self.reverted(vec![fault], wait).await,
                None => Response::Rejected(format!(
                    "fault {id} is not in effect. `splitbrain status` lists those that are"
                )),
            },
        })
    }

    /// With `wait`, it waits for the nodes that no remaining fault affects.
    async fn reverted(&self, reverted: Vec<FaultStatus>, wait: bool) -> Response {
        if !wait {
            return Response::Reverted(reverted);
        }
        let target = &self.plan.target;
        let mut nodes = target.nodes.topology().long_running().to_vec();
        nodes.retain(|node| self.session.states(node).is_empty());
        let ready = tokio::select! {
            ready = self.session.until_ready(&nodes, ReadySign::Serves, target.recovery_time()) => ready,
            () = stopped(self.stop) => Err("the cluster is shutting down".into()),
        };
        match ready {
            Ok(()) => Response::Reverted(reverted),
            Err(reason) => Response::NotReady { reverted, reason },
        }
    }

    pub async fn status(&self) -> Status {
        let leader = match self.session.shared.driver.knows_primary() {
            true => self.session.look_up_leader().await.unwrap_or_default(),
            false => None,
        };
        self.status_with(leader)
    }

    pub fn status_with(&self, leader: Option<Name>) -> Status {
        let (target, faults) = (&self.plan.target, self.active());
        let topology = &self.session.topology;
        let moves = self.session.shared.addresses.moves();
        let current = |name: &Name, address: SocketAddr| match target
            .nodes
            .get(name)
            .filter(|it| it.site.pod().is_some())
            .map(relays::for_clients)
        {
            Some(pod) => (pod.ip, pod.port.unwrap_or(address.port())).into(),
            None => {
                SocketAddr::new(moves.get(address.ip()).unwrap_or(address.ip()), address.port())
            }
        };
        let node = |(name, address): (&Name, &Option<SocketAddr>)| NodeStatus {
            name: name.clone(),
            service: topology.service(name).map(|service| service.name.clone()),
            title: topology.alias(name).map(|_| topology.label(name)),
            supporting: topology.is_supporting(name),
            address: address.map(|it| current(name, it)),
            state: self.condition(name),
        };
        let addresses = &self.console.addresses;
        let has_ports = addresses[..topology.database().len()].iter().all(Option::is_some);
        let blocked = self.session.blocked_links().into_iter();
        Status {
            target: target.name.clone(),
            run: self.session.folder.path().into(),
            leader,
            nodes: topology.all().iter().zip(addresses).map(node).collect(),
            faults,
            blocked: blocked.map(|link| [link.from, link.to]).collect(),
            note: ports::limit(target.driver_name(), has_ports)
                .filter(|_| !target.is_attached() && self.console.is_interactive()),
            web: self.console.web.as_ref().map(Web::url),
        }
    }

    pub fn condition(&self, node: &Name) -> NodeCondition {
        let states = self.session.states(node).into_iter();
        states.map(condition).max().unwrap_or(NodeCondition::Up)
    }

    /// Heals a fault that has a `for` when its time is up.
    pub async fn expire(&self, id: u64) -> Result<(), HarnessFault> {
        let timing = self.faults.borrow().get(&id).map(|it| (it.from, it.spec.timing.lasts));
        let Some((from, lasts)) = timing.filter(|(_, lasts)| !lasts.is_zero()) else {
            return Ok(());
        };
        let end = self.session.shared.clock.instant(from + lasts);
        tokio::select! {
            () = stopped(self.stop) => Ok(()),
            () = sleep_until(end.into()) => self.revert(id).await.map(drop),
        }
    }

    pub async fn revert_all(&self) -> Result<Vec<FaultStatus>, HarnessFault> {
        let latest_first = self.active().into_iter().rev().map(|fault| self.revert(fault.id));
        let reverted = try_join_all(latest_first).await?;
        self.save()?;
        Ok(reverted.into_iter().flatten().rev().collect())
    }

    /// Frees the samples that no fault needs for its verification, so that a session can last for days.
    pub fn discard_samples(&self) {
        self.session.discard_samples();
    }

    /// Records the faults so far. Those of a command stay out of the plan: it injects them again in a replay.
    pub fn save(&self) -> Result<(), HarnessFault> {
        if self.console.is_interactive() {
            return self.save_plan();
        }
        let record = |Entry { text, status, from, to, .. }: &Entry| CommandFault {
            fault: text.clone(),
            label: status.label.clone(),
            from: *from,
            to: *to,
        };
        match &self.faults.borrow().values().map(record).collect::<Vec<_>>()[..] {
            [] => Ok(()),
            all => self.session.folder.write_command_faults(all).map_err(HarnessFault::unwritten),
        }
    }

    /// Rewrites the run's plan with the faults so far, and writes the workload that replays them.
    fn save_plan(&self) -> Result<(), HarnessFault> {
        let (folder, now) = (&self.session.folder, self.session.shared.clock.now());
        let injected = |entry: &Entry| Injected {
            spec: entry.spec.clone(),
            from: entry.from,
            to: entry.to.unwrap_or(now),
        };
        let faults: Vec<Injected> = self.faults.borrow().values().map(injected).collect();
        let mut plan = self.plan.clone();
        let settle = self.plan.workload.phases.iter().filter(|phase| phase.is_settle()).cloned();
        let workload = &mut plan.workload;
        workload.load.policy = RatePolicy::Kept;
        workload.phases = replay::phases(&faults, self.start, now + AFTER_REQUESTS);
        workload.phases.extend(settle);
        workload.checks.retain(|check| *check != Check::Available);
        plan.request.workload = folder.path().join(WORKLOAD_FILE).to_string_lossy().into();
        plan.request.fault.clear();
        plan.decisions = plan.decisions.of_session();
        folder.write_plan(&plan).map_err(HarnessFault::unwritten)?;
        let mut plan = stored_secrets::concealed(&plan).map_err(HarnessFault::History)?;
        plan.workload.phases =
            plan::name_drawn_nodes(&plan.workload.phases, self.session.topology.selectable());
        // A target file is named relative to the workload's directory.
        let target = plan.absolute_target(std::path::absolute);
        plan.workload.expect.clear();
        let about =
            "The faults of a `splitbrain up` session. Replay them with `splitbrain run FILE`.";
        let text = plan::workload_yaml(&plan.workload, &target, &plan.request.set, about);
        let text = plan.target.nodes.with_stable_names(&text);
        folder.write(WORKLOAD_FILE, text.as_bytes()).map_err(HarnessFault::unwritten)
    }

    pub async fn inject(
        &self,
        text: String,
    ) -> Result<Result<FaultStatus, Rejection>, HarnessFault> {
        let _injecting = self.injecting.lock().await;
        if *self.stop.borrow() {
            return Ok(Err("the cluster is shutting down".to_string().into()));
        }
        let (spec, roles, resolved) = match self.prepare(&text).await {
            Ok(prepared) => prepared,
            Err(rejection) => return Ok(Err(rejection)),
        };
        let from = self.session.shared.clock.now();
        let FaultId(id) = self.session.inject_on_request(&spec, &roles).await?;
        let (nodes, began) = self.session.affected(FaultId(id)).unwrap_or_default();
        let links = resolved.cut.into_iter().flat_map(|cut| cut.links);
        let [label, title] = [Spelling::Stored, Spelling::Display]
            .map(|spelling| self.session.label(FaultId(id), spelling).unwrap_or_default());
        let mut status = FaultStatus {
            id,
            fault: spec.fault.clone(),
            title: Some(self.session.topology.labelled(&title)).filter(|title| *title != label),
            label,
            nodes,
            links: links.map(|link| [link.from, link.to]).collect(),
            since: began.as_secs_f64(),
            active: true,
        };
        let is_brief = spec.is_brief();
        let verifiable = match spec.shape() {
            _ if is_brief => began,
            Some(_) if self.plan.target.is_attached() => began + SHORTEST_ATTACHED_PARTITION,
            _ => began + SHORTEST,
        };
        let entry = Entry { text, spec, status: status.clone(), from, verifiable, to: None };
        self.faults.borrow_mut().insert(id, entry);
        if is_brief {
            self.revert(id).await?;
            status.active = false;
        }
        self.save()?;
        Ok(Ok(status))
    }

    /// Validates a fault as the planner would, and looks up the roles that it needs.
    async fn prepare(&self, text: &str) -> Result<(FaultSpec, Roles, Resolved), Rejection> {
        let wanted = self.planned(vec![text.into()]).await?;
        let first = wanted.workload.phases.iter().flat_map(PhaseSpec::faults).next().cloned();
        let spec = first.ok_or_else(|| "the text names no fault".to_string())?;
        self.survey_hazards().await;
        if let Some(reason) = prepared::rejection(&self.surveyed.borrow(), &wanted, &spec, text) {
            return Err(reason.into());
        }
        if self.plan.target.has_containers()
            && let Some(reason) = attach::unsupervised(&wanted).await.pop()
        {
            return Err(reason.into());
        }
        let in_effect = |entry: &Entry| entry.to.is_none().then(|| entry.text.clone());
        let mut together: Vec<String> =
            self.faults.borrow().values().filter_map(in_effect).collect();
        if !together.is_empty() {
            together.push(text.into());
            self.planned(together).await?;
        }
        let mut roles = Roles::default();
        if spec.needs_primary(self.session.topology.all()) {
            roles = self.session.roles(&[&spec]).await.map_err(|error| error.to_string())?;
        }
        let resolved = spec.resolve(&self.session.topology, &roles, 0);
        Ok((spec, roles, resolved.map_err(|error| error.to_string())?))
    }

    /// During `up`, the user may load data and change settings. A server that cannot be asked keeps its hazards.
    async fn survey_hazards(&self) {
        let (target, consent) = (&self.plan.target, self.plan.request.overrides.consent);
        if !target.is_attached() || !self.console.is_interactive() || consent.allow_damage {
            return;
        }
        // A fault can hide a hazard, as when it disconnects a standby.
        let has_faults = !self.active().is_empty();
        let mut found = attach::discovery::hazards(target).await;
        let silent = Vec::from_iter(found.extract_if(.., |it| it.is_unreachable).map(|it| it.node));
        let known = &mut self.surveyed.borrow_mut().target.survey.hazards;
        known.retain(|it| has_faults || silent.contains(&it.node));
        known.retain(|old| !found.iter().any(|new| new.node == old.node && new.scope == old.scope));
        known.append(&mut found);
    }

    async fn planned(&self, faults: Vec<String>) -> Result<RunSpec, Rejection> {
        self.requests.set(self.requests.get() + 1);
        let seed = self.plan.seed.wrapping_add(self.requests.get());
        let planner = Arc::clone(&self.console.planner);
        let planned = tokio::task::spawn_blocking(move || planner(&faults, seed)).await;
        planned.map_err(|error| error.to_string())?
    }

    /// `None` if the fault is not in effect.
    pub async fn revert(&self, id: u64) -> Result<Option<FaultStatus>, HarnessFault> {
        let clock = self.session.shared.clock;
        let held = self.faults.borrow().get(&id).map(|it| it.verifiable);
        if let Some(until) = held {
            sleep_until(clock.instant(until).into()).await;
        }
        let status = match self.faults.borrow_mut().get_mut(&id).filter(|it| it.to.is_none()) {
            Some(entry) => {
                entry.to = Some(clock.now());
                FaultStatus { active: false, ..entry.status.clone() }
            }
            None => return Ok(None),
        };
        self.session.heal(FaultId(id)).await?;
        self.save()?;
        Ok(Some(status))
    }

    pub fn active(&self) -> Vec<FaultStatus> {
        let faults = self.faults.borrow();
        faults.values().filter(|entry| entry.to.is_none()).map(|it| it.status.clone()).collect()
    }
}

fn condition(state: NodeState) -> NodeCondition {
    match state {
        NodeState::Up => NodeCondition::Up,
        NodeState::Frozen => NodeCondition::Paused,
        NodeState::Ended => NodeCondition::Down,
        NodeState::Outside => NodeCondition::Removed,
    }
}
