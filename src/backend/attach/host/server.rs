//! Faults on an attached node's server outside a container: pause, and kill or stop if it has a [`Supervisor`].

use std::io;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use async_trait::async_trait;
use splitbrain_faults::{Server, StillDown};
use splitbrain_spec::{NodeSpec, Site};
use splitbrain_store::processes::{ExitStatus, Observed};
use splitbrain_support::moves::Moves;
use splitbrain_support::netns;
use tokio::sync::watch;
use tokio::task::JoinHandle;
use tokio::time::{Instant, sleep, timeout};

use super::processes;
use super::sockets::Socket;
use super::supervisor::Supervisor;
use crate::access::namespace::NamespaceMachine;
use crate::attach::agent::node_agent::{Keeper, KeeperError};
use crate::attach::partition::addresses;
use crate::attach::partition::relocation::{Arrival, Relocation};

/// How long processes may take to end when they are killed, and when they are asked to.
const KILLED_WITHIN: Duration = Duration::from_secs(5);
const STOPS_WITHIN: Duration = Duration::from_secs(20);
/// How long their supervisor may take until somebody listens at the node again.
const BACK_WITHIN: Duration = Duration::from_secs(60);
const PAUSE: Duration = Duration::from_millis(50);
/// How often a server that is held down is looked for.
const WATCH_PAUSE: Duration = Duration::from_millis(500);

/// A node and the keeper of its machine.
pub struct AttachedServer {
    place: Arc<Place>,
    supervisor: Option<Arc<dyn Supervisor>>,
    down: Mutex<Option<Down>>,
    lineage: Mutex<Lineage>,
}

/// The main processes that a server with a supervisor has had.
#[derive(Default)]
struct Lineage {
    /// `None` while a fault holds it down.
    current: Option<u32>,
    /// Its replacements that no fault explains.
    unexplained: Vec<ExitStatus>,
}

/// A server that a fault holds down.
struct Down {
    is_released: watch::Sender<bool>,
    /// Ends when it runs again. It has the time of that if it came before the release.
    returning: JoinHandle<io::Result<Option<Instant>>>,
}

/// A server after a kill or stop.
enum State {
    Up,
    Down(String),
    /// Restarted with a different address.
    Moved,
}

/// Where a node is.
struct Place {
    node: NodeSpec,
    keepers: Arc<Vec<Keeper>>,
    /// The number of its keeper.
    keeper: usize,
    relocation: Arc<Relocation>,
}

impl Place {
    fn keeper(&self) -> &Keeper {
        &self.keepers[self.keeper]
    }

    /// Whether its network may end with its processes.
    fn has_network(&self) -> bool {
        self.node.site.namespace_process().is_some()
    }

    /// The processes that listen now. The server may have been restarted.
    fn listeners(&self, sockets: &[Socket]) -> Result<Vec<u32>, String> {
        let mut node = self.node.clone();
        if let Site::Local { process: Some(named) } = node.site
            && !processes::parents().contains_key(&named)
        {
            node.site = Site::Local { process: None };
        }
        processes::roots(&node, sockets)
    }

    /// See [`Down::returning`].
    async fn return_of(
        self: Arc<Place>,
        supervisor: Arc<dyn Supervisor>,
        had_address: bool,
        mut is_released: watch::Receiver<bool>,
    ) -> io::Result<Option<Instant>> {
        let mut early = None;
        while early.is_none() && timeout(WATCH_PAUSE, is_released.changed()).await.is_err() {
            early = supervisor.process(self.keeper()).await.ok().flatten().map(|_| Instant::now());
        }
        self.back(&*supervisor, had_address).await?;
        self.relocation.arrive(&self.node.name).await.map_err(io::Error::other)?;
        Ok(early)
    }

    /// Waits until the server listens again, and its rules are in place.
    ///
    /// The error is [`StillDown`] only if the server stayed down, and the user's command cannot be the cause.
    async fn back(&self, supervisor: &dyn Supervisor, had_address: bool) -> io::Result<()> {
        let (ended, name, mut followed) = (Instant::now(), &self.node.name, None);
        loop {
            let (is_down, why) = match self.state(supervisor, had_address, &mut followed).await {
                Ok(State::Up) => return Ok(()),
                Ok(State::Moved) => {
                    let ip = self.node.ip;
                    return Err(io::Error::other(format!(
                        "{name} restarted with a different address (no longer {ip}), so clients and rules \
                         may refer to the wrong node. Give each node a fixed address"
                    )));
                }
                Ok(State::Down(why)) => (true, why),
                // A server in a crash loop may exit while it is inspected.
                Err(why) if supervisor.process(self.keeper()).await == Ok(None) => (true, why),
                Err(why) => (false, why),
            };
            if ended.elapsed() >= BACK_WITHIN {
                let message = format!(
                    "{name} IS STILL DOWN after {} s ({why}). Start it manually",
                    BACK_WITHIN.as_secs()
                );
                return Err(match (is_down, supervisor.is_usual_start()) {
                    (true, true) => io::Error::other(StillDown { node: name.clone(), message }),
                    (true, false) => io::Error::other(message + ", and check its start command"),
                    (false, _) => io::Error::other(message),
                });
            }
            sleep(PAUSE).await;
        }
    }

    /// Also moves the rules to the network namespace of the server, unless that process was `followed` before.
    async fn state(
        &self,
        supervisor: &dyn Supervisor,
        had_address: bool,
        followed: &mut Option<u32>,
    ) -> Result<State, String> {
        let Some(process) = supervisor.process(self.keeper()).await? else {
            return Ok(State::Down(format!("{supervisor} is not running")));
        };
        // A new process may not have left this network namespace yet.
        if self.has_network() && *followed != Some(process) && !netns::is_ours(process) {
            let name = self.keeper().machine().name().to_string();
            let machine = Arc::new(NamespaceMachine::new(name, process));
            let (keeper, node) = (self.keeper, self.node.clone());
            let arrival = Arrival { keeper, node, machine, is_protected: false };
            self.relocation.begin().await.follow(&Moves::default(), &[arrival]).await?;
            *followed = Some(process);
        }
        let sockets = self.keeper().sockets().await.map_err(|error| error.to_string())?;
        if let Err(why) = self.listeners(&sockets) {
            return Ok(State::Down(why));
        }
        // A server that listens on all addresses is found whichever address it has now.
        let has_moved =
            had_address && !self.has_address().await.map_err(|error| error.to_string())?;
        Ok(if has_moved { State::Moved } else { State::Up })
    }

    /// Whether the node has its own network namespace and its address is assigned there.
    async fn has_address(&self) -> Result<bool, KeeperError> {
        let ip = self.node.ip.into();
        Ok(self.has_network() && addresses::of(self.keeper()).await?.contains(&ip))
    }
}

impl AttachedServer {
    /// `keeper` is an index into `keepers`. Without a `supervisor` the server cannot be killed or stopped.
    pub fn new(
        node: &NodeSpec,
        supervisor: Option<Arc<dyn Supervisor>>,
        keepers: &Arc<Vec<Keeper>>,
        keeper: usize,
        relocation: &Arc<Relocation>,
    ) -> AttachedServer {
        let (node, keepers, relocation) =
            (node.clone(), Arc::clone(keepers), Arc::clone(relocation));
        let place = Arc::new(Place { node, keepers, keeper, relocation });
        AttachedServer { place, supervisor, down: Mutex::default(), lineage: Mutex::default() }
    }

    /// Looks up the main process, and notes if it is not the last one.
    pub async fn note_process(&self) {
        let Some(supervisor) = &self.supervisor else { return };
        if let Ok(Some(process)) = supervisor.process(self.place.keeper()).await {
            self.lineage().follow(process);
        }
    }

    /// The restarts since the last call that no fault explains.
    pub async fn unexplained_restarts(&self) -> Vec<Observed> {
        if self.down().is_none() {
            self.note_process().await;
        }
        let statuses = std::mem::take(&mut self.lineage().unexplained);
        statuses.into_iter().map(|it| Observed::new(self.place.node.name.clone(), it)).collect()
    }

    async fn pause(&self) -> Result<(), KeeperError> {
        let keeper = self.place.keeper();
        let sockets = keeper.sockets().await?;
        let processes = self.place.listeners(&sockets);
        let mut processes = processes.map_err(|why| keeper.refused("locating the node", why))?;
        processes.extend(processes::companions(&self.place.node, &sockets));
        // Its backlog fills up, and connections to it then time out.
        self.place.relocation.depart(&self.place.node.name);
        keeper.pause(&self.place.node.name, &processes).await
    }

    fn supervisor(&self) -> io::Result<&Arc<dyn Supervisor>> {
        let missing = || io::Error::other("nothing could start the server again");
        self.supervisor.as_ref().ok_or_else(missing)
    }

    /// Stops the server, and kills one that takes too long. Returns whether it exited by itself.
    async fn end(&self, is_graceful: bool) -> io::Result<bool> {
        let (supervisor, place, keeper) = (self.supervisor()?, &self.place, self.place.keeper());
        let Some(process) = supervisor.process(keeper).await.map_err(io::Error::other)? else {
            return match self.down().is_some() {
                true => Ok(true),
                false => Err(io::Error::other(format!("{supervisor} is not running"))),
            };
        };
        self.lineage().end(process);
        let had_address = place.has_address().await.map_err(io::Error::other)?;
        if place.has_network() {
            keeper.outlive_node().await.map_err(io::Error::other)?;
        }
        let record = supervisor.record(keeper, process).await.map_err(io::Error::other)?;
        keeper.note_stopped(place.node.name.to_string(), record).await.map_err(io::Error::other)?;
        place.relocation.depart(&place.node.name);
        let exits_within = async |limit: Duration| {
            let deadline = Instant::now() + limit;
            while !supervisor.has_exited(keeper, process).await {
                if Instant::now() >= deadline {
                    return false;
                }
                sleep(PAUSE).await;
            }
            true
        };
        if is_graceful {
            supervisor.stop(keeper, process).await.map_err(io::Error::other)?;
        }
        let has_exited = is_graceful && exits_within(STOPS_WITHIN).await;
        if !has_exited {
            supervisor.kill(keeper, process).await.map_err(io::Error::other)?;
            if !exits_within(KILLED_WITHIN).await {
                return Err(io::Error::other(format!(
                    "process {process} did not exit after SIGKILL"
                )));
            }
        }
        // A kill may have interrupted a stop.
        self.down().get_or_insert_with(|| {
            let (is_released, receiver) = watch::channel(false);
            let returning =
                Arc::clone(place).return_of(Arc::clone(supervisor), had_address, receiver);
            Down { is_released, returning: tokio::spawn(returning) }
        });
        Ok(has_exited)
    }

    fn down(&self) -> MutexGuard<'_, Option<Down>> {
        self.down.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn lineage(&self) -> MutexGuard<'_, Lineage> {
        self.lineage.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Lineage {
    fn follow(&mut self, new: u32) {
        let old = self.current.replace(new).filter(|old| *old != new);
        self.unexplained.extend(old.map(|old| ExitStatus::Restarted { old, new }));
    }

    fn end(&mut self, process: u32) {
        self.follow(process);
        self.current = None;
    }
}

#[async_trait]
impl Server for AttachedServer {
    async fn freeze(&self) -> io::Result<()> {
        if self.down().is_some() {
            return Ok(());
        }
        self.pause().await.map_err(io::Error::other)
    }

    async fn thaw(&self) -> io::Result<()> {
        if self.down().is_some() {
            return Ok(());
        }
        let name = &self.place.node.name;
        self.place.keeper().go_on(name).await.map_err(io::Error::other)?;
        self.place.relocation.arrive(name).await.map_err(io::Error::other)
    }

    async fn kill(&self) -> io::Result<()> {
        self.end(false).await.map(drop)
    }

    async fn stop(&self) -> io::Result<bool> {
        self.end(true).await
    }

    async fn start(&self) -> io::Result<Option<Instant>> {
        let Some(Down { is_released, returning }) = self.down().take() else { return Ok(None) };
        let (supervisor, keeper, name) =
            (self.supervisor()?, self.place.keeper(), &self.place.node.name);
        if supervisor.prepare_start().await {
            self.place.relocation.expect(name).await.map_err(io::Error::other)?;
        }
        is_released.send_replace(true);
        supervisor.start(keeper).await.map_err(io::Error::other)?;
        // From here on, the unit's own policy applies again.
        keeper.note_started(name).await.map_err(io::Error::other)?;
        let early = returning.await??;
        self.note_process().await;
        Ok(early)
    }
}
