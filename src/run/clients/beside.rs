//! The thread beside a node: which operation begins when.
//!
//! The thread enters its node's network namespace first, so its clients are cut off exactly when
//! the node is. On it runs a single-threaded runtime. With a rate, operations begin at intended
//! instants whether or not earlier ones were answered (an open loop): an operation takes an idle
//! process, or a new one, up to as many as the rate needs when every operation times out. Without
//! a rate, each client waits for its answer (a closed loop). On an existing cluster the
//! connection limit caps the operations in flight, and those that do not fit are skipped.
//! Idle processes beyond `clients` expire, which closes their connections.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use splitbrain_checkers::history::{Function, Kind, Time};
use splitbrain_spec::WorkloadSpec;
use splitbrain_support::error::HarnessFault;
use splitbrain_targets::driver::Node;
use splitbrain_targets::idle::IdlePool;
use splitbrain_workload::types::shell::MOST_PROCESSES;
use tokio::runtime::{Builder, LocalOptions};
use tokio::sync::{Notify, mpsc, watch};
use tokio::time::Instant;

use super::background::Background;
use super::batches::{Backoff, Silence};
use super::collisions::Collisions;
use super::long_waits::LongWaits;
use super::process::{LogicalProcess, Task};
use super::suspension::{Pausing, Suspension};
use super::{ClientContext, Command, Duties, Mode, Rate, Told, retries};
use crate::clients::generator::Generator;

/// After a failed operation in a closed loop: what refuses at once is not asked in a busy loop.
const PAUSE_AFTER_FAILURE: Duration = Duration::from_millis(10);

/// Runs the clients of `node` on this thread until their handle is dropped.
pub(super) fn serve(
    shared: Arc<ClientContext>,
    node: Node,
    enter: impl FnOnce() -> Result<(), String>,
    told: Told,
) {
    let faults = shared.faults.clone();
    if let Err(reason) = enter() {
        // A closed channel means that the run is over already.
        let _ = faults.send(HarnessFault::Sandbox(reason));
        return;
    }
    let runtime =
        match Builder::new_current_thread().enable_all().build_local(LocalOptions::default()) {
            Ok(runtime) => runtime,
            Err(error) => {
                let _ =
                    faults.send(HarnessFault::Sandbox(format!("cannot start a runtime: {error}")));
                return;
            }
        };
    runtime.block_on(run(shared, node, told));
}

/// Runs them in the current runtime.
pub(super) async fn run(shared: Arc<ClientContext>, node: Node, told: Told) {
    let mut wanted = told.mode.clone();
    tokio::select! {
        () = Beside::new(shared, node, &told).serve(told.mode, told.commands) => {}
        // Never the mode, so this waits until the handle is dropped.
        _ = wanted.wait_for(|_| false) => {}
    }
}

/// The clients beside one node, on their thread.
pub(super) struct Beside {
    pub shared: Arc<ClientContext>,
    pub node: Node,
    pub duties: Duties,
    /// The weights of the operations, which the loaded file of `code` may change.
    operations: RefCell<BTreeMap<Function, u32>>,
    pub idle: RefCell<IdlePool<LogicalProcess>>,
    pub in_flight: Cell<usize>,
    /// The most operations in flight.
    pub limit: usize,
    /// Whether the connection limit allows fewer operations in flight than the workload may need.
    is_capped: bool,
    pub long_waits: LongWaits,
    pub collisions: RefCell<Collisions>,
    /// How many more successes the node needs after a failure until it no longer counts as returning.
    pub returning: Cell<u32>,
    pub silence: Silence,
    pub backoff: Backoff,

    rate: watch::Receiver<Rate>,

    pub suspension: Arc<Suspension>,
    pub pausing: Pausing,
    /// Notified when an operation or a pause ends, and when a lock is acquired.
    pub ended: Notify,
    pub background: Vec<Background>,
}

impl Beside {
    fn new(shared: Arc<ClientContext>, node: Node, told: &Told) -> Rc<Beside> {
        let workload = &shared.workload;
        let by_rate = workload.peak_rate().map_or(0.0, |rate| {
            // Little's law: what the rate needs if every operation takes the whole time-out; and
            // half of that again, or a delay would never be made up for.
            let longest = retries::longest(workload.timeout, workload.load.retries);
            (1.5 * rate * workload.clients as f64 * longest.as_secs_f64()).ceil()
        });
        let wanted = workload.clients.max(by_rate as usize);
        let background = Background::all(&shared, &node, told.duties);
        let limit = shared.cluster.connection_limit().map_or(wanted, |it| {
            // Each background process keeps a connection.
            it.operations_per_node.saturating_sub(background.len()).max(1).min(wanted)
        });
        let limit = if workload.spawns_processes() { limit.min(MOST_PROCESSES) } else { limit };
        let long_waits = LongWaits::new(workload.load.long_timeout, limit);
        Rc::new(Beside {
            operations: workload.operations.clone().into(),
            idle: IdlePool::keeping(workload.clients).into(),
            collisions: Collisions::new(shared.seed.wrapping_add(node.index as u64)).into(),
            shared,
            node,
            duties: told.duties,
            in_flight: Cell::new(0),
            limit,
            is_capped: limit < wanted,
            long_waits,
            returning: Cell::new(0),
            silence: Silence::default(),
            backoff: Backoff::default(),

            rate: told.rate.clone(),

            suspension: Arc::clone(&told.suspension),
            pausing: Pausing::default(),
            ended: Notify::new(),
            background,
        })
    }

    async fn serve(
        self: Rc<Self>,
        mode: watch::Receiver<Mode>,
        mut commands: mpsc::UnboundedReceiver<Command>,
    ) {
        let clients = if self.duties.runs_workload { self.shared.workload.clients } else { 0 };
        for client in 0..clients {
            let number = ((self.node.index - 1) * clients + client) as u64;
            tokio::task::spawn_local(self.clone().client(number, mode.clone()));
        }
        for number in 0..self.background.len() {
            tokio::task::spawn_local(self.clone().run_background(number, mode.clone()));
        }
        tokio::task::spawn_local(self.clone().serve_pauses(mode.clone()));
        while let Some(command) = commands.recv().await {
            match command {
                Command::FirstAnswer(within, reply) => {
                    // A closed reply means that nobody waits any more, here and below.
                    let result = self.first_answer(within, || reply.is_closed()).await;
                    let _ = reply.send(result);
                }
                Command::CreateTables(patience, mut reply) => {
                    tokio::select! {
                        result = self.create_tables(patience) => { let _ = reply.send(result); }
                        () = reply.closed() => {}
                    }
                }
                Command::FirstWrite(within, mut reply) => {
                    tokio::select! {
                        result = self.first_write(within) => { let _ = reply.send(result); }
                        () = reply.closed() => {}
                    }
                }
                Command::SetOperations(weights, reply) => {
                    self.operations.replace(weights);
                    let _ = reply.send(());
                }
                Command::Run(work) => work.await,
                Command::EndLongWaits => self.long_waits.end(),
                Command::Drain(reply) => {
                    while self.in_flight.get() > 0 {
                        self.long_waits.end();
                        self.ended.notified().await;
                    }
                    for process in &self.background {
                        process.hold().await;
                    }
                    let _ = reply.send(());
                }

                Command::FinishBackground(deadline, reply) => {
                    self.finish_background(deadline).await;
                    let _ = reply.send(());
                }
                Command::KeepsKeysApart(reply) => {
                    let _ = reply.send(self.keeps_keys_apart().await);
                }
                Command::Probe(probes, reply) => {
                    let _ = reply.send(join_all(probes.into_iter().map(|it| self.probe(it))).await);
                }
                Command::Contents(keys, reply) => {
                    let _ = reply.send(self.contents(keys).await);
                }
                Command::Exchange(driver, requests, reply) => {
                    let _ = reply.send(self.exchange(&driver, &requests).await);
                }
                Command::Ask(requests, reply) => {
                    let _ = reply.send(self.ask_each(requests).await);
                }
            }
        }
    }

    /// One client: begins operations while the run says so.
    async fn client(self: Rc<Self>, number: u64, mut mode: watch::Receiver<Mode>) {
        if mode.wait_for(|&mode| mode != Mode::Paused).await.is_err() {
            return;
        }
        let (operations, seed) = (self.operations.borrow().clone(), &self.shared.seed);
        let workload = &WorkloadSpec { operations, ..self.shared.workload.clone() };
        let mut generator = Generator::for_client(workload, *seed, number);
        // A stream of its own, so that the recorded one does not depend on the warm-up.
        let mut warm_up = Generator::for_client(workload, !*seed, number);
        while mode.wait_for(|&mode| mode != Mode::Paused).await.is_ok() {
            let now = *mode.borrow_and_update();
            match now {
                Mode::Paused => {}
                Mode::WarmUp => self.begin(&mut warm_up, now, &mut mode).await,
                Mode::Recorded | Mode::Unrecorded => {
                    self.begin(&mut generator, now, &mut mode).await
                }
            }
        }
    }

    /// Begins operations until the mode is sent again.
    async fn begin(
        self: &Rc<Self>,
        generator: &mut Generator,
        now: Mode,
        mode: &mut watch::Receiver<Mode>,
    ) {
        let Rate { usual, most } = *self.rate.borrow();
        let rate = usual.into_iter().chain(most).reduce(f64::min);
        let open_loop = rate.is_some();

        let objects = self.shared.objects(now != Mode::WarmUp);
        let mut due = self.shared.clock.now() + generator.start(rate);
        // A partner replaces the next operation of its kind, which keeps the rate and the mix.
        let mut sent_early = None;
        while mode.has_changed().is_ok_and(|is_sent| !is_sent) {
            if open_loop {
                tokio::select! {
                    () = tokio::time::sleep_until(self.instant(due)) => {}
                    _ = mode.changed() => return,
                }
            }
            let is_throttled = self.is_capped && self.in_flight.get() >= self.limit;
            let process = self.take().await;
            if is_throttled {
                // The wait was ours. Charged to the server, hanging writes would make reads look unavailable.
                due = due.max(self.shared.clock.now());
            }
            // A pause may have come at the instant when this was due. From here on the operation
            // is in flight, so whoever waits for the end of all waits for it, too.
            if *mode.borrow() != now || open_loop && due < self.pausing.resumed.get() {
                return self.give_back(process);
            }
            let request = generator.next_at(objects, self.returning.get() > 0);
            let task = Task { request, due: open_loop.then_some(due), mode: now };
            if open_loop {
                due = due + generator.next_pause();
            }
            if sent_early.take_if(|f| *f == task.request.f).is_some() {
                self.give_back(process);
            } else if let Some(partner) = self.partner(&task.request) {
                sent_early = Some(task.request.f.clone());
                let pair = self.clone().collide((process, task), partner);
                match open_loop {
                    true => drop(tokio::task::spawn_local(pair)),
                    false => pair.await,
                }
            } else if open_loop {
                tokio::task::spawn_local(self.clone().operate(process, task));
            } else if self.clone().operate(process, task).await != Kind::Ok {
                tokio::time::sleep(PAUSE_AFTER_FAILURE).await;
            } else {
                // A driver that answers at once would never let anyone else run.
                tokio::task::yield_now().await;
            }
        }
    }

    /// How many requests at a time the node has shown to serve, if the store fell behind the planned rate.
    pub fn lowered_concurrency(&self) -> Option<usize> {
        let (workload, rate) = (&self.shared.workload, self.rate.borrow().usual?);
        let is_lowered = workload.load.lowered_from().is_some()
            || workload.phase_rates().is_empty() && workload.rate.is_some_and(|it| rate < it);
        is_lowered.then(|| served_concurrency(rate * workload.clients as f64, workload.timeout))
    }

    fn instant(&self, time: Time) -> Instant {
        Instant::from_std(self.shared.clock.instant(time))
    }

    /// An idle process, or a new one, or, where there are as many as there may be, the next
    /// that becomes idle.
    pub async fn take(&self) -> LogicalProcess {
        while self.in_flight.get() >= self.limit || self.is_pausing() {
            self.ended.notified().await;
        }
        self.in_flight.set(self.in_flight.get() + 1);
        self.idle_or_fresh()
    }

    /// A client from before containers moved could reconnect to the wrong node, so it is not reused.
    pub fn idle_or_fresh(&self) -> LogicalProcess {
        let (mut idle, addresses) = (self.idle.borrow_mut(), self.shared.addresses.version());
        let current = std::iter::from_fn(|| idle.pop()).find(|it| it.addresses == addresses);
        current.unwrap_or_else(|| self.fresh())
    }

    /// The end of an operation that [`Beside::take`] began.
    pub fn give_back(&self, process: LogicalProcess) {
        self.idle.borrow_mut().push(process);
        self.in_flight.set(self.in_flight.get() - 1);
        self.ended.notify_waiters();
    }

    pub fn fresh(&self) -> LogicalProcess {
        LogicalProcess::new(&self.shared)
    }
}

/// How many requests a node that serves `rate` per second completes in half of the timeout (Little's law).
fn served_concurrency(rate: f64, timeout: Duration) -> usize {
    ((rate * timeout.as_secs_f64() / 2.0) as usize).max(1)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn final_reads_at_a_lowered_rate_do_not_queue_until_the_timeout() {
        let limits = [0.5, 3.0, 20.0].map(|rate| served_concurrency(rate, Duration::from_secs(1)));
        assert_eq!(limits, [1, 1, 10]);
    }
}
