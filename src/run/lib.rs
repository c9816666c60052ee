//! A run: a backend provides the cluster, clients drive the workload, and a session injects the faults
//! that the timeline asks for.
//!
//! Everything is recorded as it happens. The outcome is decided later, from the recording.
//!
//! This crate is internal to splitbrain, and has no stable API.

pub mod clients;
pub mod command;
pub mod console;
mod controller;
mod crash_states;
pub mod driver_test;
mod interrupt;
pub(crate) mod live;
pub mod observe;
mod play;
#[cfg(test)]
#[path = "../../tests/shared/tier.rs"]
mod tier;

pub mod recording;
pub mod recovery;
pub mod rounds;
pub(crate) mod session;
#[doc(hidden)]
pub mod simulated;
#[cfg(test)]
mod tests;
pub(crate) mod timeline;

use std::fs::File;
use std::sync::{Arc, OnceLock};
use std::thread;

use console::Console;
use live::fail_fast::FailFast;
use observe::record::{Entry, Recorder};
use observe::versions;
use play::{Played, Stage};
use rounds::{Round, Rounds};
use splitbrain_backend::attach::Attached;
use splitbrain_backend::cluster::Reporting;
use splitbrain_backend::cluster::monitor::Monitor;
use splitbrain_backend::sweeper::{ClusterState, Sweeper};
use splitbrain_backend::{Backend, Sandboxed};
use splitbrain_checkers::history::Value;
use splitbrain_drivers as drivers;
use splitbrain_drivers::references::Expanded;
use splitbrain_sandbox::Inside;
use splitbrain_spec::{RunSpec, WorkloadSpec};
use splitbrain_store::exits::Cause;
use splitbrain_store::{Ending, RunFolder};
use splitbrain_support::clock::Clock;
use splitbrain_support::error::HarnessFault;
use splitbrain_support::moves::AddressBook;
use splitbrain_support::progress::{Progress, Update};
use splitbrain_support::screen::say;
use splitbrain_targets::driver::Driver;
use tempfile::TempDir;
use tokio::sync::{mpsc, oneshot, watch};
use tokio::time::Instant;

/// Starts the cluster or attaches to it, plays the timeline, and stops or releases the cluster. `inside` is `None`
/// for an attached cluster. A `console` accepts faults from the user or from the command.
///
/// After an interrupt, the faults are healed and the run ends as interrupted. A crash ends it in the same way, with
/// `Ok(Ending::Fault)`.
///
/// # Errors
/// If the harness failed, so that nothing can be judged.
pub(crate) async fn run(
    inside: Option<&Inside>,
    plan: &RunSpec,
    expanded: &Expanded,
    folder: &RunFolder,
    progress: &Progress,
    signals: Signals,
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
        phase: format!(
            "{verb} {}",
            splitbrain_support::text::count(plan.target.nodes.selected().len(), "node", "nodes")
        ),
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
    let rounds =
        Rounds::new(plan, folder, rounds::judge::in_child).map_err(HarnessFault::unwritten)?;
    let monitor = Arc::new(Monitor::new(rounds.as_ref().map_or(folder, |it| &it.folder).clone()));
    if plan.decisions.restarts_after_crash {
        monitor.restart_after_crash();
    }
    let (fail_fast, abort) = FailFast::new(or_crash(signals.terminate, Arc::clone(&monitor)));
    // An interrupt is the normal end of `up`.
    let overdue = match console.is_some_and(Console::is_interactive) {
        true => interrupt::never(),
        false => interrupt::or_after(interrupt::never(), &signals.interrupt, interrupt::SWEEP),
    };
    let late = interrupt::or_after(abort.clone(), &signals.interrupt, interrupt::FINAL_READS);
    let stop = or_else(abort, async move { stopped(&signals.interrupt).await });
    // A campaign discards the runs that it interrupts.
    let abort = if matches!(progress, Progress::Json) { stop.clone() } else { late };
    let scratch =
        plan.workload.has_shell().then(|| TempDir::with_prefix_in(".shared-", folder.path()));
    let scratch = scratch.transpose().map_err(HarnessFault::unwritten)?;
    let run = Run {
        scratch: scratch.as_ref(),
        root: folder,
        round: None,
        abort,
        overdue,
        salt: rand::random(),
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
    let ending = run.on_backend(inside, rounds).await?;
    progress.finish();
    Ok(ending)
}

/// Turns true with `stop`, or at the first crash.
pub(crate) fn or_crash(
    stop: watch::Receiver<bool>,
    monitor: Arc<Monitor>,
) -> watch::Receiver<bool> {
    or_else(stop, async move { monitor.crashed().await })
}

fn or_else(
    stop: watch::Receiver<bool>,
    event: impl Future<Output = ()> + Send + 'static,
) -> watch::Receiver<bool> {
    let (sender, receiver) = watch::channel(*stop.borrow());
    tokio::spawn(async move {
        tokio::select! {
            () = stopped(&stop) => {}
            () = event => {}
            () = sender.closed() => {}
        }
        sender.send_replace(true);
    });
    receiver
}

/// The requests to end a run early. Both heal the faults.
pub(crate) struct Signals {
    /// The final reads still happen.
    pub interrupt: watch::Receiver<bool>,
    pub terminate: watch::Receiver<bool>,
}

/// What every part of a run needs. In a round, `plan` and `folder` are the round's.
#[derive(Clone)]
pub(crate) struct Run<'a> {
    plan: &'a RunSpec,
    /// The plan after the nodes of a sandbox have reported their roles.
    with_roles: OnceLock<RunSpec>,
    started: Instant,
    expanded: &'a Expanded,
    folder: &'a RunFolder,
    /// The directory of the whole run, where the nodes write their logs.
    root: &'a RunFolder,
    round: Option<&'a Round>,
    /// One for each of the plan's [views](RunSpec::views).
    drivers: Vec<Arc<dyn Driver>>,
    addresses: AddressBook,
    /// The `$SHARED` of shell commands.
    scratch: Option<&'a TempDir>,
    /// Distinguishes its keys from those of another run that began in the same second.
    salt: u16,
    /// Deletes the keys; there if the cluster runs already and can forget them.
    sweeper: Option<Arc<Sweeper>>,
    progress: &'a Progress,
    stop: watch::Receiver<bool>,
    /// Like `stop`, but an interrupt leaves time for the final reads.
    abort: watch::Receiver<bool>,
    /// Turns true when an interrupted run has no more time for the sweep.
    overdue: watch::Receiver<bool>,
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
    async fn on_backend(
        &self,
        inside: Option<&Inside>,
        rounds: Option<Rounds>,
    ) -> Result<Ending, HarnessFault> {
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
        self.play_on(backend, rounds, faults, faulted).await
    }

    /// Plays the run on a backend that has started, and closes it.
    async fn play_on(
        &self,
        backend: Box<dyn Backend + '_>,
        mut rounds: Option<Rounds>,
        faults: mpsc::UnboundedSender<HarnessFault>,
        mut faulted: Faulted,
    ) -> Result<Ending, HarnessFault> {
        let mut stage =
            Stage { backend, clock: Clock::start(), faults, deadline: None, has_failed: false };
        self.monitor.set_clock(stage.clock);
        let open = async {
            tokio::select! {
                biased;
                () = stopped(&self.stop) => Ok(None),
                handles = stage.backend.open(stage.clock) => handles.map(Some),
            }
        };
        let played = match (self.supervised(open, &mut faulted).await, &mut rounds) {
            (Ok(Ok(Some(handles))), None) => self.play(&mut stage, handles, &mut faulted).await,
            (Ok(Ok(Some(handles))), Some(rounds)) => {
                rounds.play(self, &mut stage, handles, &mut faulted).await
            }
            (unopened, _) => unopened.map(|it| it.map(|_| Ending::Interrupted)),
        };
        let Some(rounds) = rounds else { return self.close(stage, played).await };
        let ended = rounds.view(self).close(stage, played).await;
        rounds.finish(self, ended).await
    }

    /// Stops or releases the cluster.
    async fn close(&self, stage: Stage<'_>, played: Played) -> Result<Ending, HarnessFault> {
        let (plan, Stage { backend, clock, deadline, has_failed, .. }) = (self.plan, stage);
        let closed = backend.close(played.is_ok()).await;
        let mut flushed = self.monitor.flush().map_err(HarnessFault::unwritten);
        let is_complete = matches!((&closed, &played), (Ok(()), Ok(Ok(Ending::Complete))))
            && self.monitor.exits().first_final().is_none();
        let mut healed = None;
        if plan.target.is_attached() && plan.target.driver.is_some() {
            healed = self.offsets_after_heal(is_complete).await;
            let cluster = match (&closed, &played) {
                (Err(_), _) => ClusterState::Unhealed,
                (Ok(()), Ok(Ok(Ending::Complete))) => ClusterState::Settled,
                (Ok(()), _) => ClusterState::JustHealed,
            };
            self.sweep(cluster).await;
        }
        if plan.target.is_attached() {
            let deadline = deadline.filter(|_| is_complete);
            let recorded = self.record_health(clock, deadline, healed, has_failed).await;
            flushed = flushed.and(recorded.map(drop));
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

    /// The plan with the roles that are known by now, and the random choices that fit them.
    fn current_plan(&self) -> &RunSpec {
        self.with_roles.get().unwrap_or(self.plan)
    }

    /// Whether an earlier round has prepared the cluster.
    fn continues(&self) -> bool {
        self.round.is_some_and(|it| !it.is_first())
    }

    fn is_interactive(&self) -> bool {
        self.console.is_some_and(Console::is_interactive)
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
                // The runtime would wait for a blocking task before the program exits.
                let (sender, swept) = oneshot::channel();
                thread::spawn(move || sender.send(sweeper.sweep(cluster)));
                let swept = tokio::select! {
                    swept = swept => swept.unwrap_or_else(|error| Err(error.to_string())),
                    () = stopped(&self.overdue) => {
                        Err("the sweeper is still deleting them, and reports what remains in the run's `log`".into())
                    }
                };
                match swept {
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
        self.root.path().file_name().unwrap_or_default().to_string_lossy().into_owned()
    }
}
