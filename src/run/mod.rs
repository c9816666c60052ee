//! A run: a backend provides the cluster, clients drive the workload, and a session injects the faults
//! that the timeline asks for.
//!
//! Everything is recorded as it happens. The outcome is decided later, from the recording.

pub mod clients;
pub(crate) mod command;
mod compat;
pub(crate) mod console;
mod controller;
pub(crate) mod driver_test;
mod feed;
mod file_trigger;
mod final_health;
mod final_reads;
pub mod generator;
mod leaders;
mod live;
mod log_follower;
pub(crate) mod masking;
mod network;

pub mod record;
pub(crate) mod recording;
mod recovery;
mod reported_roles;
mod request_log;
#[cfg(test)]
mod sabotage;
mod schedule;
mod session;
mod shell;
pub(crate) mod show_requests;
mod startup;
#[cfg(test)]
mod tests;
mod timeline;
mod triggers;
mod versions;

use std::fs::File;
use std::sync::{Arc, OnceLock};

use splitbrain_checkers::history::Value;
use splitbrain_targets::driver::Driver;
use tempfile::TempDir;
use tokio::sync::{mpsc, watch};
use tokio::time::Instant;

use crate::backend::attach::Attached;
use crate::backend::cluster::Reporting;
use crate::backend::cluster::monitor::Monitor;
use crate::backend::cluster::references::Expanded;
use crate::backend::sweeper::{ClusterState, Sweeper};
use crate::backend::{Backend, Sandboxed};
use crate::drivers;
use crate::faults::TriggerEvent;
pub use crate::run::compat::run;
use crate::sandbox::{Inside, NodeEntry};
use crate::spec::{PhaseSpec, RunSpec, WorkloadSpec};
use crate::store::exits::Cause;
use crate::store::node_logs::LogFile;
use crate::store::processes::Event;
use crate::store::{Ending, OVERLOADS, REQUESTS, RunFolder};
use crate::support::clock::Clock;
use crate::support::error::HarnessFault;
use crate::support::moves::AddressBook;
use crate::support::progress::{Progress, Update};
use crate::support::screen::say;
use command::Launcher;
use console::{Console, ControlSocket};
use controller::Controller;
use feed::Feed;
use leaders::LeaderSampler;
use live::fail_fast::FailFast;
use log_follower::LogFollower;
use record::{Entry, Recorder};
use session::Session;
use timeline::Timeline;

/// Executes a run, as [`run()`] describes. A `console` accepts faults from the user or from the command.
pub(crate) async fn run_with(
    inside: Option<&Inside>,
    plan: &RunSpec,
    expanded: &Expanded,
    folder: &RunFolder,
    progress: &Progress,
    stop: watch::Receiver<bool>,
    console: Option<&Console>,
) -> Result<Ending, HarnessFault> {
    versions::check_builds(&plan.target.versions)?;
    let addresses = AddressBook::default();
    let drivers_of = |plan: &RunSpec| {
        let each = plan.views().into_iter().map(|it| drivers::following(&it.target, &addresses));
        each.collect::<Result<Vec<_>, _>>().map_err(HarnessFault::Sandbox)
    };
    let drivers = drivers_of(plan)?;
    let verb = if inside.is_some() { "starting" } else { "attaching to" };
    progress.show(&Update {
        phase: format!("{verb} {} nodes", plan.target.nodes.selected().len()),
        ..Update::default()
    });
    let sweeper = match inside.is_none() && drivers.iter().any(|it| it.deletes()) {
        true => Some(Sweeper::start(folder, plan)),
        false => None,
    };
    let sweeper = sweeper.transpose().map_err(|error| HarnessFault::Sandbox(error.to_string()))?;
    let names = sweeper.as_ref().map(|sweeper| sweeper.tables.clone()).unwrap_or_default();
    let target = names.apply(&plan.target).map_err(HarnessFault::Sandbox)?;
    let plan = &RunSpec { target, ..plan.clone() };
    let drivers = if plan.target.adopts_table { drivers_of(plan)? } else { drivers };
    let monitor = Arc::new(Monitor::new(folder.clone()));
    let (fail_fast, stop) = FailFast::new(or_crash(stop, Arc::clone(&monitor)));
    let scratch =
        plan.workload.has_shell().then(|| TempDir::with_prefix_in(".shared-", folder.path()));
    let run = Run {
        scratch: scratch.transpose().map_err(HarnessFault::unwritten)?,
        plan,
        with_roles: OnceLock::new(),
        started: Instant::now(),
        expanded,
        folder,
        drivers,
        addresses,
        sweeper: sweeper.map(Arc::new),
        progress,
        stop,
        fail_fast,
        monitor,
        console,
    };
    let ending = run.on_backend(inside).await;
    let mask = |view| masking::mask_logs(&expanded.secrets, &folder.view(&view).driver_logs());
    let masked = plan.views().into_iter().try_for_each(mask);
    let ending = ending?;
    masked.map_err(HarnessFault::unwritten)?;
    progress.finish();
    Ok(ending)
}

/// Turns true with `stop`, or at the first crash.
fn or_crash(stop: watch::Receiver<bool>, monitor: Arc<Monitor>) -> watch::Receiver<bool> {
    let (sender, receiver) = watch::channel(*stop.borrow());
    tokio::spawn(async move {
        tokio::select! {
            () = stopped(&stop) => {}
            () = monitor.crashed() => {}
            () = sender.closed() => {}
        }
        sender.send_replace(true);
    });
    receiver
}

/// What every part of a run needs.
struct Run<'a> {
    plan: &'a RunSpec,
    /// The plan after the nodes of a sandbox have reported their roles.
    with_roles: OnceLock<RunSpec>,
    started: Instant,
    expanded: &'a Expanded,
    folder: &'a RunFolder,
    /// One for each of the plan's [views](RunSpec::views).
    drivers: Vec<Arc<dyn Driver>>,
    addresses: AddressBook,
    /// The `$SHARED` of shell commands.
    scratch: Option<TempDir>,
    /// Deletes the keys; there if the cluster runs already and can forget them.
    sweeper: Option<Arc<Sweeper>>,
    progress: &'a Progress,
    stop: watch::Receiver<bool>,
    fail_fast: FailFast,
    monitor: Arc<Monitor>,
    console: Option<&'a Console>,
}

type Faulted = mpsc::UnboundedReceiver<HarnessFault>;

fn no_thread(error: std::io::Error) -> HarnessFault {
    HarnessFault::Sandbox(format!("cannot start a thread: {error}"))
}

/// Returns when the run is to end early.
async fn stopped(stop: &watch::Receiver<bool>) {
    // An error means that the sender is gone, so the run is never stopped.
    if stop.clone().wait_for(|&stop| stop).await.is_err() {
        std::future::pending().await
    }
}

impl Run<'_> {
    /// Whatever happens, the backend is closed before this returns.
    async fn on_backend(&self, inside: Option<&Inside>) -> Result<Ending, HarnessFault> {
        let Run { plan, folder, .. } = *self;
        let (faults, mut faulted) = mpsc::unbounded_channel();
        let reporting = Reporting { monitor: Arc::clone(&self.monitor), faults: faults.clone() };
        let prepared = &Console::prepared(self.console, plan);
        let backend: Box<dyn Backend + '_> = match inside {
            Some(inside) => {
                let start = Sandboxed::start(inside, prepared, self.expanded, folder, &reporting);
                match self.prepare(start, &mut faulted).await? {
                    Some(backend) => Box::new(backend),
                    None => return Ok(Ending::Interrupted),
                }
            }
            // Not interruptible: a machine that was claimed has to be released.
            None => Box::new(
                Attached::start(
                    prepared,
                    folder,
                    &reporting,
                    &self.addresses,
                    self.is_interactive(),
                )
                .await?,
            ),
        };
        self.play_on(backend, faults, faulted).await
    }

    /// Plays the run on a backend that has started, and closes it.
    async fn play_on(
        &self,
        mut backend: Box<dyn Backend + '_>,
        faults: mpsc::UnboundedSender<HarnessFault>,
        mut faulted: Faulted,
    ) -> Result<Ending, HarnessFault> {
        let Run { plan, folder, .. } = *self;
        let clock = Clock::start();
        self.monitor.set_clock(clock);
        let mut deadline = None;
        let session = async {
            let handles = backend.open(clock).await?;
            let secrets = || {
                let of_nodes = handles.secrets();
                masking::of_clients(plan, of_nodes.as_ref().unwrap_or(&self.expanded.secrets))
            };
            show_requests::start(secrets);
            let groups = self.clients(clock, faults, &*backend).await?;
            let secrets = secrets();
            groups
                .iter()
                .for_each(|it| it.shared.recorder.prepare(it.folder.file(REQUESTS), &secrets));
            self.console.map_or(Ok(()), |console| console.forward(plan, &*backend))?;
            let session = Session::new(
                self.current_plan(),
                folder,
                handles,
                Arc::clone(&self.monitor),
                groups,
                backend.heart(clock),
            );
            versions::check_started(self, &session).await?;
            versions::record_reported(self, &session).await.map_err(HarnessFault::unwritten)?;
            deadline = plan.target.is_attached().then(|| session.recovery_deadline());
            Ok((session, backend.command_entry()?))
        };
        let played = self.play(session, clock, &mut faulted).await;
        let closed = backend.close(clock, played.is_ok()).await;
        let mut flushed = self.monitor.flush().map_err(HarnessFault::unwritten);
        if plan.target.is_attached() && plan.target.driver.is_some() {
            let cluster = match (&closed, &played) {
                (Err(_), _) => ClusterState::Unhealed,
                (Ok(()), Ok(Ok(Ending::Complete))) => ClusterState::Settled,
                (Ok(()), _) => ClusterState::JustHealed,
            };
            self.sweep(cluster).await;
        }
        if plan.target.is_attached() {
            let is_complete = matches!((&closed, &played), (Ok(()), Ok(Ok(Ending::Complete))))
                && self.monitor.exits().first_final().is_none();
            flushed =
                flushed.and(self.record_health(clock, deadline.filter(|_| is_complete)).await);
        }
        // An error of the run comes first: the others often follow from it.
        let ending = self.ending(played?, clock)?;
        flushed.and(closed).map(|()| ending)
    }

    /// Awaits a step before the timeline. `None` if the run is stopped first.
    async fn prepare<T>(
        &self,
        step: impl Future<Output = Result<T, HarnessFault>>,
        faulted: &mut Faulted,
    ) -> Result<Option<T>, HarnessFault> {
        // A reported error first: the others often follow from it.
        tokio::select! {
            biased;
            Some(fault) = faulted.recv() => Err(fault),
            () = stopped(&self.stop) => Ok(None),
            done = step => done.map(Some),
        }
    }

    /// Prepares and plays the timeline. A crash can explain the inner error, such as a leader that
    /// cannot be found, but not the outer one, such as a failure of the FUSE disk.
    async fn play(
        &self,
        prepare: impl Future<Output = Result<(Session, Option<NodeEntry>), HarnessFault>>,
        clock: Clock,
        faulted: &mut Faulted,
    ) -> Result<Result<Ending, HarnessFault>, HarnessFault> {
        let play = async {
            let (session, command_entry) = tokio::select! {
                biased;
                () = stopped(&self.stop) => return Ok(Ending::Interrupted),
                session = prepare => session?,
            };
            for (view, group) in self.current_plan().views().iter().zip(&session.groups) {
                // The trial may record writes, which the live check must see.
                self.fail_fast.start(view, group).map_err(no_thread)?;
                tokio::select! {
                    biased;
                    () = stopped(&self.stop) => return Ok(Ending::Interrupted),
                    tried = shell::trial::run(group, self.progress) => tried?,
                }
            }
            let probers = session.probers();
            probers.iter().try_for_each(|it| it.open_journal()).map_err(HarnessFault::unwritten)?;
            // A session of `up` keeps its rate.
            let mut controller = match self.is_interactive() {
                true => Controller::with_fixed_rate(self.current_plan(), &session),
                false => Controller::new(self.current_plan(), &session),
            };
            tokio::select! {
                biased;
                () = stopped(&self.stop) => return Ok(Ending::Interrupted),
                warmed = controller.warm_up() => warmed?,
            }
            let network = network::apply(&session).await?;
            let has_faults = self.plan.workload.phases.iter().any(PhaseSpec::is_fault);
            for prober in probers {
                prober.probe_baseline(has_faults || self.console.is_some()).await;
            }
            let feed = session.shared.recorder.feed();
            let _follower = self.follow_logs(feed, clock)?;
            let of_command = self.console.filter(|console| !console.is_interactive());
            let socket = of_command.map(|_| ControlSocket::on_command_host(command_entry.as_ref()));
            let socket = socket.transpose()?;
            let launcher = Launcher::new(self, &session, command_entry, socket.as_ref());
            let mut timeline =
                Timeline::new(self.current_plan(), &session, controller, self.progress, &self.stop);
            timeline.deduct_startup(self.started.elapsed());
            timeline.start_command(launcher.as_ref()).await?;
            // Discards the calls of the startup, which no trigger can reach.
            session.take_crash_points().await?;
            let faults = async {
                let schedule = timeline.play();
                match (self.console, socket.as_ref().zip(launcher.as_ref())) {
                    (None, _) => schedule.await,
                    (Some(console), None) => console.play(self, &session).await,
                    (Some(console), Some((socket, launcher))) => {
                        let requests = console.serve_command(
                            socket,
                            self.current_plan(),
                            &session,
                            &launcher.milestones,
                        );
                        Ok(futures::future::try_join(schedule, requests).await?.0)
                    }
                }
            };
            let played = tokio::select! {
                biased;
                error = self.sample_leaders(&session, launcher.as_ref()) => Err(error),
                played = Box::pin(faults) => played,
            };
            if played.is_err() && self.monitor.first_crash().is_some() {
                timeline.end().await?;
            }
            let recorded = session.record_crash_points().await;
            let recorded = recorded.and(network::record(&session, network).await);
            let overloads = self.folder.write_json(OVERLOADS, &session.heart.overloads());
            let recorded = recorded.and(overloads.map_err(HarnessFault::unwritten));
            if played.is_ok() && !*self.stop.borrow() {
                versions::check_upgraded(self, &session).await?;
            }
            played.and_then(|ending| recorded.map(|()| ending))
        };
        let reported = tokio::select! {
            biased;
            Some(fault) = faulted.recv() => fault,
            // An error that came with the very last operation still counts.
            played = play => match faulted.try_recv() {
                Ok(fault) => fault,
                Err(_) => return Ok(played),
            },
        };
        match reported {
            HarnessFault::DriverPanic { .. }
            | HarnessFault::DriverBroken { .. }
            | HarnessFault::NodeDied { .. } => Ok(Err(reported)),
            _ => {
                self.monitor.record(Event::HarnessFailed);
                self.monitor.close();
                Err(reported)
            }
        }
    }

    /// The plan with the roles that are known by now, and the random choices that fit them.
    fn current_plan(&self) -> &RunSpec {
        self.with_roles.get().unwrap_or(self.plan)
    }

    fn is_interactive(&self) -> bool {
        self.console.is_some_and(Console::is_interactive)
    }

    /// Samples the leader until it is dropped.
    async fn sample_leaders(
        &self,
        session: &Session,
        launcher: Option<&Launcher<'_>>,
    ) -> HarnessFault {
        // The sampler's connections would pass for those of the command.
        if let Some(launcher) = launcher.filter(|_| self.plan.workload.triggers().next().is_none())
        {
            launcher.until_traffic_is_known().await;
        }
        let (feed, clock) = (Arc::clone(session.shared.recorder.feed()), session.shared.clock);
        match LeaderSampler::start(self.plan, self.folder, feed, clock, &self.addresses) {
            Ok(_sampler) => std::future::pending().await,
            Err(error) => no_thread(error),
        }
    }

    /// Follows the logs if a trigger waits for a line.
    fn follow_logs(
        &self,
        feed: &Arc<Feed>,
        clock: Clock,
    ) -> Result<Option<LogFollower>, HarnessFault> {
        if !self
            .plan
            .workload
            .triggers()
            .any(|trigger| matches!(trigger.event, TriggerEvent::Log { .. }))
        {
            return Ok(None);
        }
        let logs = LogFile::all(&self.plan.target);
        LogFollower::start(&self.folder.nodes(), &logs, Arc::clone(feed), clock)
            .map(Some)
            .map_err(|error| HarnessFault::Sandbox(format!("cannot follow the logs: {error}")))
    }

    /// How the run ended, given that a crash is a finding and not a harness error.
    fn ending(
        &self,
        played: Result<Ending, HarnessFault>,
        clock: Clock,
    ) -> Result<Ending, HarnessFault> {
        let unwritten = HarnessFault::unwritten;
        Ok(match (self.monitor.first_crash(), played) {
            (None, played)
            | (_, played @ (Ok(Ending::Complete) | Err(HarnessFault::History(_)))) => played?,
            (Some(crash), played) => {
                if let Err(error) = played {
                    tracing::warn!("after the crash: {error}");
                }
                let views = self.plan.views().into_iter().map(|view| self.folder.view(&view));
                for folder in views.filter(|it| !it.has_history()) {
                    // It crashed during the warm-up.
                    let file = File::create(folder.history()).map_err(unwritten)?;
                    let end = Entry::nemesis("end", Value::Nil);
                    Recorder::to(file, clock).record(end).map_err(unwritten)?;
                }
                let verb = if crash.cause == Cause::Crash { "crashed" } else { "was killed" };
                Ending::Fault { message: format!("{} {verb}", crash.subject()), log: None }
            }
        })
    }

    /// Deletes the run's keys from an existing cluster, or reports what remains.
    async fn sweep(&self, cluster: ClusterState) {
        if self.plan.workload.each().iter().all(WorkloadSpec::has_shell) && self.sweeper.is_none() {
            return;
        }
        let stay = match self.sweeper.clone() {
            None => "not deleted, because this driver cannot delete keys".to_string(),
            Some(sweeper) => {
                let swept = tokio::task::spawn_blocking(move || sweeper.sweep(cluster)).await;
                match swept.unwrap_or_else(|error| Err(error.to_string())) {
                    Ok(0) => return,
                    Ok(left) => format!("{left} could not be deleted"),
                    Err(why) => why,
                }
            }
        };
        let describe = |it: WorkloadSpec| it.data_type.describe_leftovers(&self.name());
        let mut leftovers = Vec::from_iter(self.plan.workload.each().into_iter().map(describe));
        leftovers.dedup();
        say(format!("splitbrain: {}: {stay}", leftovers.join(" and ")));
    }

    /// The name of the run's directory.
    fn name(&self) -> String {
        self.folder.path().file_name().unwrap_or_default().to_string_lossy().into_owned()
    }
}
