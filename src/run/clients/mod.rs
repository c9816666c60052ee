//! The clients beside the nodes.
//!
//! - [`NodeClients`]: the handle of one node's clients, for the timeline
//! - `group`, `context`: all clients of a workload, and the state that they share
//! - `duties`: which nodes run the workload, and whose replicas are read
//! - `beside`: the thread beside the node, on which they run
//! - `probe`: readiness checks before the workload
//! - `shared_keys`: whether the store ignores keys
//! - `process`: one logical process, from its invocation to its completion
//! - `batches`: the final reads of one node
//! - `collisions`: transactions that start in pairs
//! - `long_waits`: the requests that have the long timeout
//! - `retries`: how the attempts of a write become one result
//! - `background`: the data type's background processes
//! - `routing`: sessions that move between nodes
//! - `suspension`: the fault `pause-clients`
//! - `contents`: the reads of earlier rounds' keys
//! - `service`: probes for recovery after the workload

mod background;
mod batches;
mod beside;
mod collisions;
mod contents;
mod context;
mod duties;
pub(crate) mod final_reads;
pub mod generator;
mod group;
mod long_waits;
mod probe;
mod process;
mod retries;
mod routing;
mod service;
mod shared_keys;
pub(crate) mod shell;
pub(crate) mod startup;
mod suspension;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::thread::JoinHandle;
use std::time::Duration;

use async_trait::async_trait;
use futures::FutureExt;
use futures::future::BoxFuture;
use splitbrain_checkers::history::{Function, Name, Operation, Value};
use splitbrain_drivers::Patience;
use splitbrain_faults::Pausable;
use splitbrain_targets::driver::{Driver, Node, Request};
use splitbrain_workload::final_reads::SettleClient;
use tokio::sync::{mpsc, oneshot, watch};
use tokio::time::Instant;

pub use self::context::ClientContext;
use self::duties::Duties;
pub(super) use self::duties::NodeDuties;
pub(crate) use self::group::ClientGroup;
pub(super) use self::service::{Probe, ServiceProbe};
use self::suspension::Suspension;
use super::controller::Seen;

/// Operations so far: how many, for the progress line, and what they tell of the cluster.
#[derive(Debug, Default)]
pub struct Tally {
    pub ok: AtomicU64,
    pub fail: AtomicU64,
    pub info: AtomicU64,
    pub seen: Seen,
}

/// What the clients of a node do.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Mode {
    /// Begin nothing.
    Paused,
    /// Begin operations that are not recorded.
    WarmUp,
    Recorded,
    /// Begin operations on the workload's keys after the end of the history.
    Unrecorded,
}

/// Operations per second of each client. With neither, clients run in a closed loop.
#[derive(Clone, Copy)]
struct Rate {
    usual: Option<f64>,
    most: Option<f64>,
}

/// What the timeline tells the clients of a node.
enum Command {
    /// Read, unrecorded, until there is an answer or the time is up.
    FirstAnswer(Duration, oneshot::Sender<Result<(), String>>),
    /// Create the missing tables of the workload.
    CreateTables(Patience, oneshot::Sender<Result<(), String>>),
    /// Write, unrecorded, until that can be read, the time is up, or nobody waits any more.
    FirstWrite(Duration, oneshot::Sender<Result<(), String>>),
    /// Use these weights instead of the workload's.
    SetOperations(BTreeMap<Function, u32>, oneshot::Sender<()>),
    /// Wait until no operation is in flight.
    Drain(oneshot::Sender<()>),
    /// Give the operations in flight the usual timeout.
    EndLongWaits,

    /// Look for warm-up data under a key that was never written.
    KeepsKeysApart(oneshot::Sender<Result<(), String>>),
    /// Send these at once, unrecorded.
    Probe(Vec<Probe>, oneshot::Sender<Vec<Result<(), String>>>),
    /// Read these objects, unrecorded.
    Contents(Vec<Name>, oneshot::Sender<Vec<Result<Value, String>>>),
    /// Send these through this driver, unrecorded.
    Exchange(Arc<dyn Driver>, Vec<Request>, oneshot::Sender<Vec<Result<Value, String>>>),
    /// Send and record these requests.
    Ask(Vec<Request>, oneshot::Sender<Vec<Operation>>),
    /// Await this in the clients' network namespace.
    Run(BoxFuture<'static, ()>),
    /// Let the background processes finish, until this deadline at most.
    FinishBackground(Instant, oneshot::Sender<()>),
}

/// Where the clients of a node hear what the timeline tells them.
struct Told {
    duties: Duties,
    mode: watch::Receiver<Mode>,

    rate: watch::Receiver<Rate>,
    suspension: Arc<Suspension>,
    commands: mpsc::UnboundedReceiver<Command>,
}

/// The handle of one node's clients. Dropping it ends the thread, whatever it waits for.
pub struct NodeClients {
    pub node: Name,
    pub(crate) duties: Duties,
    mode: watch::Sender<Mode>,

    rate: watch::Sender<Rate>,
    suspension: Arc<Suspension>,
    commands: mpsc::UnboundedSender<Command>,
    thread: Option<JoinHandle<()>>,
}

impl NodeClients {
    /// Starts the thread; `enter` is called on it first (to enter the node's namespace).
    pub fn spawn(
        shared: Arc<ClientContext>,
        node: Node,
        enter: impl FnOnce() -> Result<(), String> + Send + 'static,
    ) -> std::io::Result<NodeClients> {
        let (mut clients, told) = NodeClients::new(&shared, &node);
        let thread = std::thread::Builder::new().name(format!("clients-{}", node.name));
        clients.thread = Some(thread.spawn(move || beside::serve(shared, node, enter, told))?);
        Ok(clients)
    }

    /// Runs the clients as local tasks, so that they follow Tokio's paused clock.
    pub(super) fn spawn_local(shared: Arc<ClientContext>, node: Node) -> NodeClients {
        let (clients, told) = NodeClients::new(&shared, &node);
        tokio::task::spawn_local(beside::run(shared, node, told));
        clients
    }

    fn new(shared: &ClientContext, node: &Node) -> (NodeClients, Told) {
        let (mode, mode_receiver) = watch::channel(Mode::Paused);

        let (rate, rate_receiver) =
            watch::channel(Rate { usual: shared.workload.rate, most: None });
        let suspension = Arc::<Suspension>::default();
        let (commands, command_receiver) = mpsc::unbounded_channel();
        let duties = shared.duties_of(node);
        let told = Told {
            duties,
            mode: mode_receiver,

            rate: rate_receiver,
            suspension: Arc::clone(&suspension),
            commands: command_receiver,
        };
        (
            NodeClients {
                node: node.name.clone(),
                duties,
                mode,
                rate,
                suspension,
                commands,
                thread: None,
            },
            told,
        )
    }

    /// Waits until a client here gets a response, to the data type's own read if possible. The error is
    /// the last one that the client got.
    pub async fn first_answer(&self, within: Duration) -> Result<(), String> {
        self.call(|reply| Command::FirstAnswer(within, reply)).await?
    }

    /// Creates the workload's missing tables through this node.
    pub(super) async fn create_tables(&self, patience: Patience) -> Result<(), String> {
        self.call(|reply| Command::CreateTables(patience, reply)).await?
    }

    /// Waits until a client here can read a register that it wrote, if the target has registers.
    pub async fn first_write(&self, within: Duration) -> Result<(), String> {
        self.call(|reply| Command::FirstWrite(within, reply)).await?
    }

    /// Call after the warm-up. Fails if the target stores all keys in one object.
    pub(super) async fn keeps_keys_apart(&self) -> Result<(), String> {
        self.call(Command::KeepsKeysApart).await?
    }

    /// Replaces the weights of the operations. Call before the warm-up.
    pub(super) async fn set_operations(&self, weights: BTreeMap<Function, u32>) {
        // An error means that the thread has ended, and with it every client.
        let _ = self.call(|reply| Command::SetOperations(weights, reply)).await;
    }

    /// Returns the responses in the order of the probes.
    pub(super) async fn probe(&self, probes: Vec<Probe>) -> Vec<Result<(), String>> {
        let count = probes.len();
        let responses = self.call(|reply| Command::Probe(probes, reply)).await;
        responses.unwrap_or_else(|error| vec![Err(error); count])
    }

    /// Reads each object without recording it. The result is empty if the clients are gone.
    pub(super) async fn contents(&self, keys: Vec<Name>) -> Vec<Result<Value, String>> {
        self.call(|reply| Command::Contents(keys, reply)).await.unwrap_or_default()
    }

    /// Sends the requests on new connections, without recording them. Returns the responses in their order.
    pub(super) async fn exchange(
        &self,
        driver: &Arc<dyn Driver>,
        requests: Vec<Request>,
    ) -> Vec<Result<Value, String>> {
        let count = requests.len();
        let responses = self.call(|reply| Command::Exchange(Arc::clone(driver), requests, reply));
        responses.await.unwrap_or_else(|error| vec![Err(error); count])
    }

    /// Awaits `work` on the clients' thread, so that the processes that it starts are in their network.
    pub(super) async fn run<T: Send + 'static>(
        &self,
        work: impl Future<Output = T> + Send + 'static,
    ) -> Result<T, String> {
        self.call(|reply| Command::Run(work.map(|result| drop(reply.send(result))).boxed())).await
    }

    async fn call<T>(
        &self,
        command: impl FnOnce(oneshot::Sender<T>) -> Command,
    ) -> Result<T, String> {
        let (reply, response) = oneshot::channel();
        // If the thread has ended, the command is dropped together with `reply`.
        let _ = self.commands.send(command(reply));
        response.await.map_err(|_| "the client thread has ended".to_string())
    }

    /// Lets the clients begin operations that are not recorded, on keys of their own, so that
    /// connections are open and the servers are warm when the first recorded one begins.
    pub fn warm_up(&self) {
        self.mode.send_replace(Mode::WarmUp);
    }

    /// Repeats the workload's load after the end of the history.
    pub(super) fn resume_unrecorded(&self) {
        self.mode.send_replace(Mode::Unrecorded);
    }

    /// Lets the clients begin operations.
    pub fn resume(&self) {
        self.mode.send_replace(Mode::Recorded);
    }

    /// Sets the operations per second of each client, from now on. `None`: a closed loop.
    pub(super) fn set_rate(&self, rate: Option<f64>) {
        self.change_rate(|it| it.usual = rate);
    }

    /// Limits the rate of each client, also in a closed loop. `None` lifts the limit.
    pub(crate) fn limit_rate(&self, most: Option<f64>) {
        self.change_rate(|it| it.most = most);
    }

    fn change_rate(&self, change: impl FnOnce(&mut Rate)) {
        self.rate.send_modify(change);
        // Clients restart their schedule whenever the mode is sent.
        self.mode.send_modify(|_| {});
    }

    pub(super) fn pausable(&self) -> Arc<dyn Pausable> {
        Arc::clone(&self.suspension) as _
    }

    /// Lets no further operation begin; those in flight go on.
    pub fn pause(&self) {
        self.mode.send_replace(Mode::Paused);
    }

    /// The operations in flight fall back from the long timeout to the usual one.
    pub(super) fn end_long_waits(&self) {
        // An error means that the thread has ended, and with it every operation.
        let _ = self.commands.send(Command::EndLongWaits);
    }

    /// Waits until no operation is in flight.
    pub async fn drained(&self) {
        // An error means that the thread has ended, and with it every operation.
        let _ = self.call(Command::Drain).await;
    }
}

/// Those with a duty, for final reads.
pub(super) fn settle_clients(
    clients: &[NodeClients],
    has: fn(Duties) -> bool,
) -> Vec<&dyn SettleClient> {
    clients.iter().filter(|it| has(it.duties)).map(|it| it as _).collect()
}

#[async_trait]
impl SettleClient for NodeClients {
    fn node(&self) -> &Name {
        &self.node
    }

    async fn send(&self, requests: Vec<Request>) -> Vec<Operation> {
        self.call(|reply| Command::Ask(requests, reply)).await.unwrap_or_default()
    }

    async fn finish_background(&self, deadline: Instant) {
        // If the thread has ended, the checker finds that they did not finish.
        let _ = self.call(|reply| Command::FinishBackground(deadline, reply)).await;
    }
}

impl Drop for NodeClients {
    fn drop(&mut self) {
        // With the sender of the mode gone the clients have nobody to work for.
        self.mode = watch::channel(Mode::Paused).0;
        if let Some(thread) = self.thread.take() {
            // A panic on the thread has been reported as a harness fault.
            let _ = thread.join();
        }
    }
}
