//! Nodes that are containers of an engine.
//!
//! - `server`: kills, stops, starts and pauses them. `restore` starts them for the watchdog and `heal`.
//! - `tracking`: notices exits and starts, and follows new addresses. `redirect` does that for the command.
//! - `exits`, `events`, `policy`: the facts of an exit
//! - `health`: health checks and readiness. `logs`: their output.

mod events;
mod exits;
mod health;
mod logs;
mod policy;
mod redirect;
pub mod restore;
mod server;
mod tracking;

use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError, RwLock};

use events::Events;
use futures::future::{join_all, try_join_all};
pub(super) use health::await_healthy;
use redirect::Redirect;
pub(crate) use restore::Locator;
pub use restore::restore;
use splitbrain_containers::engine::{self, Endpoint, Engine, Inspected, Timestamp};
use splitbrain_spec::{Clients, NodeSpec, Site, TargetSpec};
use splitbrain_support::error::HarnessFault;
use splitbrain_support::moves::AddressBook;
use splitbrain_support::netns;
use splitbrain_support::secrets::Secrets;
use tokio::sync::{mpsc, watch};
use tracking::Places;

use super::agent::node_agent::Keeper;
use super::host::supervisor::CLIENTS_WOULD_STAY;
use super::managed::logs::Log;
use super::managed::recording::{Recording, Tasks};
use super::partition::relocation::Relocation;
use crate::access::namespace::NamespaceMachine;

/// The containers of a run, in the order of its nodes. Must be [closed](Containers::close).
pub struct Containers {
    engine: Engine,
    all: Vec<Container>,
    keepers: Arc<Vec<Keeper>>,
    relocation: Arc<Relocation>,
    /// Held while a container is started or followed.
    places: tokio::sync::Mutex<Places>,
    addresses: AddressBook,
    redirect: Redirect,
    events: Events,
    secrets: RwLock<Secrets>,
    faults: mpsc::UnboundedSender<HarnessFault>,
    recording: OnceLock<Recording>,
    tasks: Mutex<Tasks>,
}

struct Container {
    node: NodeSpec,
    name: String,
    /// As of the start of the run.
    first: Inspected,
    /// The index of the container that created its network namespace: its own, unless it has joined another.
    owner: usize,
    /// Its node's port, if it listened there at the start.
    port: Option<u16>,
    state: Mutex<State>,
    /// Held while the engine is asked for a new instance.
    observing: tokio::sync::Mutex<()>,
    /// The serial number of the latest instance.
    serial: watch::Sender<u64>,
    log: Log,
}

struct State {
    /// The latest one.
    instance: Instance,
    /// Whether its exit has been noticed.
    has_exited: bool,
    /// Whether this run has stopped it, and has to start it.
    is_stopped: bool,
    /// Whether a fault keeps it down.
    is_held: bool,
    is_paused: bool,
}

/// A container from one start to the next exit.
#[derive(Clone)]
struct Instance {
    serial: u64,
    id: String,
    started: Timestamp,
    process: u32,
    machine: Arc<NamespaceMachine>,
    endpoints: Vec<Endpoint>,
    /// Whether this run has made it exit.
    is_doomed: bool,
}

/// The engine and the inspected containers of a target.
pub(crate) struct Project {
    engine: Engine,
    containers: Vec<(NodeSpec, String, Inspected)>,
}

impl Project {
    /// `None` unless the nodes are containers.
    pub async fn inspect(target: &TargetSpec) -> Result<Option<Project>, String> {
        let nodes = target.nodes.all();
        let Some(first) = nodes.first().filter(|_| target.has_containers()) else {
            return Ok(None);
        };
        let engine = Engine::new(&engine::socket(first.site.engine_socket())?)?;
        let inspect = async |node: &NodeSpec| {
            let Site::Docker { container, .. } = &node.site else { unreachable!("checked above") };
            let inspected = engine.inspect(container).await?;
            let inspected = inspected.ok_or_else(|| format!("container {container} is gone"))?;
            Ok::<_, String>((node.clone(), container.clone(), inspected))
        };
        let containers = try_join_all(nodes.iter().map(inspect)).await?;
        Ok(Some(Project { engine, containers }))
    }

    /// Whether the engine may give the node another address at its next start.
    pub fn has_dynamic_address(&self, node: &NodeSpec) -> bool {
        let index = self.containers.iter().position(|it| it.0 == *node);
        index.is_some_and(|it| self.containers[self.owner(it)].2.has_dynamic_address())
    }

    /// Why the selected nodes cannot be killed or stopped, with one reason for each.
    pub fn unstoppable(&self, clients: Clients, is_hit: impl Fn(&NodeSpec) -> bool) -> Vec<String> {
        let all = &self.containers;
        let reason = |(index, (node, name, _)): (usize, &(NodeSpec, String, Inspected))| {
            let shares = |(other, its, _): &&(NodeSpec, String, _)| its == name && other != node;
            let why = if !is_hit(node) && !is_hit(&all[self.owner(index)].0) {
                return None;
            } else if clients == Clients::Beside {
                CLIENTS_WOULD_STAY.into()
            } else if let Some((other, ..)) = all.iter().find(shares) {
                format!("container {name} also runs {}. Use one container per node", other.name)
            } else {
                unstoppable(name, &all[index].2)?
            };
            Some(format!("{}: {why}", node.name))
        };
        all.iter().enumerate().filter_map(reason).collect()
    }

    /// The containers that go down with the selected nodes, as `container shop-db-1 (db)`.
    pub fn stopped_with(&self, is_hit: impl Fn(&NodeSpec) -> bool) -> Vec<String> {
        let all = self.containers.iter().enumerate();
        let hit = all
            .filter(|(index, it)| is_hit(&it.0) || is_hit(&self.containers[self.owner(*index)].0));
        hit.map(|(_, (node, name, _))| format!("container {name} ({})", node.name)).collect()
    }

    /// See [`Container::owner`].
    fn owner(&self, mut index: usize) -> usize {
        for _ in &self.containers {
            let mode = &self.containers[index].2.host_config.network_mode;
            let Some(other) = mode.strip_prefix("container:") else { break };
            let is_other = |(_, name, it): &(_, String, Inspected)| it.id == other || name == other;
            index = self.containers.iter().position(is_other).unwrap_or(index);
        }
        index
    }
}

/// Why the engine could not start a container again, if it could not.
fn unstoppable(name: &str, container: &Inspected) -> Option<String> {
    container.host_config.auto_remove.then(|| {
        format!(
            "container {name} was started with `--rm`, so stopping it would delete it. Start it \
             without `--rm`, or use `pause`"
        )
    })
}

impl Containers {
    /// `keepers` has one entry per node, and `owner` identifies the run to them.
    pub(super) fn new(
        project: Project,
        owner: &str,
        keepers: &Arc<Vec<Keeper>>,
        relocation: &Arc<Relocation>,
        addresses: AddressBook,
        faults: &mpsc::UnboundedSender<HarnessFault>,
    ) -> Arc<Containers> {
        let container = |(index, (node, name, first)): (usize, &(NodeSpec, String, Inspected))| {
            let instance = Instance::new(0, node, name, first);
            let listening = netns::listening_ports(instance.process);
            let (has_exited, is_stopped, is_held, is_paused) = Default::default();
            Container {
                node: node.clone(),
                name: name.clone(),
                first: first.clone(),
                owner: project.owner(index),
                port: node
                    .port
                    .or_else(|| health::served_port(first))
                    .filter(|port| listening.contains(port)),
                state: Mutex::new(State { instance, has_exited, is_stopped, is_held, is_paused }),
                observing: tokio::sync::Mutex::default(),
                serial: watch::Sender::default(),
                log: Log::default(),
            }
        };
        let all: Vec<Container> = project.containers.iter().enumerate().map(container).collect();
        Arc::new(Containers {
            engine: project.engine,
            places: tokio::sync::Mutex::new(Places::new(&all)),
            all,
            keepers: Arc::clone(keepers),
            relocation: Arc::clone(relocation),
            addresses,
            redirect: Redirect::new(owner, faults),
            events: Events::default(),
            secrets: RwLock::default(),
            faults: faults.clone(),
            recording: OnceLock::new(),
            tasks: Mutex::default(),
        })
    }

    /// Starts to record exits and logs, and to follow restarts.
    pub(super) async fn record(
        self: &Arc<Self>,
        target: &TargetSpec,
        recording: Recording,
    ) -> Result<(), HarnessFault> {
        let (recording, since) = (self.recording.get_or_init(|| recording), Timestamp::now());
        for container in &self.all {
            recording.monitor.set_policy(&container.node, &container.deployment());
        }
        self.collect_logs(target, recording, since).await.map_err(HarnessFault::unwritten)?;
        let (reader, tracker) = (Arc::clone(self), Arc::clone(self));
        self.spawn(async move {
            let names: Vec<&str> = reader.all.iter().map(|it| &*it.name).collect();
            reader.events.read(&reader.engine, &names, since).await;
        });
        self.spawn(async move { tracker.fail(tracker.track().await) });
        Ok(())
    }

    /// Makes the addresses in the command's environment follow the containers. `process` is its supervisor.
    pub fn follow_for_command(&self, process: u32) {
        self.redirect.set_command(process);
    }

    /// Records the exits up to now.
    pub(super) async fn settle(self: &Arc<Self>) {
        if let Err(error) = self.refresh(&mut *self.places.lock().await).await {
            tracing::warn!("cannot inspect the containers: {error}");
        }
        let exits = std::mem::take(&mut self.tasks().exits);
        join_all(exits).await;
    }

    /// Ends the recording. The keepers then start the containers that are still stopped.
    pub(super) async fn close(&self) -> Result<(), String> {
        let mut places = self.places.lock().await;
        places.is_closed = true;
        self.tasks().abort();
        if let Some(Recording { folder, .. }) = self.recording.get() {
            self.all.iter().for_each(|it| it.log.remove_if_unread(&it.node.name, folder));
        }
        self.redirect.release().await.map_err(|error| error.to_string())
    }

    fn spawn(&self, task: impl Future<Output = ()> + Send + 'static) {
        self.tasks().background.push(tokio::spawn(task));
    }

    /// Ends the run without a verdict.
    fn fail(&self, error: String) {
        // A closed channel means that the run is over already.
        let _ = self.faults.send(HarnessFault::Sandbox(error));
    }

    fn tasks(&self) -> MutexGuard<'_, Tasks> {
        self.tasks.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Container {
    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// `None` while it is down.
    fn running(&self) -> Option<Instance> {
        let state = self.state();
        (!state.has_exited && state.instance.machine.is_alive()).then(|| state.instance.clone())
    }
}

impl Instance {
    fn new(serial: u64, node: &NodeSpec, name: &str, inspected: &Inspected) -> Instance {
        let process = inspected.process().unwrap_or_default();
        let machine = NamespaceMachine::new(format!("{} (container {name})", node.name), process);
        Instance {
            serial,
            id: inspected.id.clone(),
            started: inspected.state.started_at,
            process,
            machine: Arc::new(machine),
            endpoints: inspected.endpoints(),
            is_doomed: false,
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    /// Each container has the name of its node, and its `HostConfig`.
    fn project(containers: &[(&str, serde_json::Value)]) -> Project {
        let container = |(name, host): &(&str, serde_json::Value)| {
            let site = Site::Docker { container: (*name).into(), process: 1, socket: None };
            let node = NodeSpec::database((*name).into(), [10, 0, 0, 1].into(), None, site);
            let inspected = json!({"Id": format!("id-{name}"), "State": {}, "HostConfig": host});
            (node, (*name).to_string(), serde_json::from_value(inspected).unwrap())
        };
        let engine = Engine::new("/none".as_ref()).unwrap();
        Project { engine, containers: containers.iter().map(container).collect() }
    }

    #[test]
    fn only_a_container_that_would_be_deleted_cannot_be_stopped() {
        let project = project(&[
            ("db", json!({})),
            ("web", json!({"RestartPolicy": {"Name": "always"}})),
            ("tool", json!({"AutoRemove": true})),
            ("exporter", json!({"AutoRemove": true, "NetworkMode": "container:id-web"})),
        ]);
        let reasons = |clients, hit: &str| project.unstoppable(clients, |it| *it.name == *hit);
        assert_eq!(reasons(Clients::Outside, "db"), [""; 0]);
        assert!(reasons(Clients::Beside, "db")[0].contains("`clients: outside`"));
        for (hit, deleted) in [("tool", "tool"), ("web", "exporter")] {
            let [reason] = &reasons(Clients::Outside, hit)[..] else { panic!("{hit}") };
            assert!(reason.contains(&format!("{deleted} was started with `--rm`")), "{reason}");
        }
        let stopped = project.stopped_with(|it| *it.name == *"web");
        assert_eq!(stopped, ["container web (web)", "container exporter (exporter)"]);
    }
}
