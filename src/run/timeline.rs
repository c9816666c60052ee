//! Plays the phases of a workload on a session.

mod agreement;
mod command;
mod ending;
mod episodes;
pub(crate) mod file_trigger;
mod rate;
mod recovery;
pub(crate) mod schedule;
mod settle;
mod status;
pub(crate) mod triggers;
pub(crate) mod waiting;
mod workload;

use std::cell::{Cell, RefCell};
use std::rc::Rc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use ending::Shortcut;
use schedule::Schedule;
use splitbrain_checkers::history::Value;
use splitbrain_checkers::verdict::Missing;
use splitbrain_spec::waits::{BASELINE, Waits};
use splitbrain_spec::{PhaseSpec, RunSpec, TargetSpec};
use splitbrain_store::Ending;
use splitbrain_support::error::HarnessFault;
use splitbrain_support::progress::{INTERVAL, Progress, Update};
use status::{Outlook, Status};
use tokio::sync::watch;
use tokio::time::{Instant, sleep_until};
use waiting::{CurrentWait, Wait};
use workload::WorkloadState;

use super::clients::{NodeClients, Tally};
use super::command::{Launcher, RunningCommand};
use super::controller::Controller;
use super::rounds::Round;
use super::session::{ReadySign, Session, is_missing_leader};
use super::stopped;

/// How often a hunt's run checks whether a wait is over. Other runs check when they report progress.
const HUNT_INTERVAL: Duration = Duration::from_millis(50);
const AWAITING_COMMAND: &str = "waiting for the command";

/// A run that is ready to be played.
pub struct Timeline<'a> {
    phases: Vec<PhaseSpec>,
    total: Duration,
    /// The index of the current phase.
    phase: usize,
    target: &'a TargetSpec,
    session: &'a Session,
    workloads: Rc<[WorkloadState<'a>]>,
    progress: &'a Progress,
    stop: &'a watch::Receiver<bool>,
    /// Ends even the final reads.
    pub(super) abort: &'a watch::Receiver<bool>,
    pub(super) round: Option<&'a Round>,
    /// The error of the application's address, if that served no request.
    pub(super) address_failure: Option<&'a str>,
    began: Instant,
    /// How much longer a healthy phase after a fault may wait for the cluster to recover.
    recovery: Duration,
    controller: Controller<'a>,
    /// What the current phase is extended for.
    awaited: Option<&'static str>,
    /// The user's command, which is awaited before the final reads.
    command: Option<RunningCommand>,
    launcher: Option<&'a Launcher<'a>>,
    /// When the nodes were ready again, from a recovery until the command has tested it.
    recovered: Option<Instant>,
    /// Whether the controller knows of a fault that the command injected.
    has_command_fault: bool,
    /// `None` if this is only the end of a run, which has no live status.
    whole: Option<&'a RunSpec>,
    status: Option<RefCell<Status>>,
    for_hunt: bool,
    /// What the start-up has left of the plan's time limit.
    time_limit: Option<Duration>,
    /// Whether the wait for agreement begins only when every replica responds.
    awaits_replicas: bool,
    /// See [`Update::suspicion`].
    suspicion: RefCell<Option<String>>,
    /// What is left of the limits after the last phase.
    waits: Waits,
    current_wait: Cell<Option<CurrentWait>>,
    /// Whether the command has failed, or the replicas have missed a deadline.
    has_failed: bool,
    /// Whether the cluster had two primaries that nothing demotes, when it was last asked.
    has_two_primaries: bool,
}

/// How long something lasts: until enough was seen, but no less and no more than this.
struct Stretch {
    purpose: Purpose,
    least: Duration,
    most: Duration,
}

#[derive(Clone, Copy)]
enum Purpose {
    Healthy,
    Faults,
    Recovery,
    Command,
}

impl Purpose {
    /// Shown while no fault is in effect.
    fn label(self) -> &'static str {
        match self {
            Purpose::Healthy => "healthy",
            Purpose::Faults => "between faults",
            Purpose::Recovery => Wait::Recovery.label(),
            Purpose::Command => AWAITING_COMMAND,
        }
    }
}

/// How much longer a phase may last while evidence is missing.
fn extension(phase: &PhaseSpec) -> Duration {
    if phase.has_only_plain_partitions() {
        phase.longest().saturating_sub(phase.length())
    } else {
        Duration::ZERO
    }
}

impl<'a> Timeline<'a> {
    pub(super) fn new(
        plan: &'a RunSpec,
        session: &'a Session,
        controller: Controller<'a>,
        progress: &'a Progress,
        stop: &'a watch::Receiver<bool>,
    ) -> Timeline<'a> {
        let views = plan.views().into_iter().zip(&session.groups);
        Timeline {
            phases: plan.workload.phases.clone(),
            total: plan.workload.phases.iter().map(PhaseSpec::length).sum(),
            phase: 0,
            target: &plan.target,
            session,
            workloads: views.map(|(view, group)| WorkloadState::new(view, group)).collect(),
            progress,
            abort: stop,
            round: None,
            address_failure: None,
            stop,
            began: Instant::now(),
            recovery: plan.recovery_wait(),
            controller,
            awaited: None,
            command: None,
            launcher: None,
            recovered: None,
            has_command_fault: false,
            whole: Some(plan),
            status: None,
            for_hunt: plan.for_hunt,
            time_limit: plan.decisions.time_limit,
            awaits_replicas: true,
            suspicion: RefCell::default(),
            waits: Waits::new(plan, session.deadline_of(session.topology.all())),
            current_wait: Cell::default(),
            has_failed: false,
            has_two_primaries: false,
        }
    }

    /// For a session whose clients have already run.
    pub fn ending(
        plan: &'a RunSpec,
        session: &'a Session,
        progress: &'a Progress,
        stop: &'a watch::Receiver<bool>,
    ) -> Timeline<'a> {
        let controller = Controller::with_fixed_rate(plan, session);
        Timeline { whole: None, ..Timeline::new(plan, session, controller, progress, stop) }
    }

    /// Plays every phase. When `stop` turns true the faults are healed and the rest is left out.
    pub async fn play(&mut self) -> Result<Ending, HarnessFault> {
        let status = self.whole.and_then(|plan| Status::start(plan, self.session, self.progress));
        self.status = status.map(RefCell::new);
        self.began = Instant::now();
        self.controller.start()?;
        let first_cut = self.phases.iter().position(PhaseSpec::is_fault);
        for number in 0.. {
            self.phase = number;
            self.omit_late_episodes();
            let Some(phase) = &self.phases.get(number).cloned() else { break };
            if first_cut == Some(number)
                && let Some(why) = self.obstacle()
            {
                return self.cut_short(Shortcut::NoFault(why)).await;
            }
            self.set_phase_rate(number)?;
            let is_after_fault = first_cut.is_some_and(|first| first < number);
            match phase {
                PhaseSpec::Healthy { length, .. } => {
                    self.session.mark("healthy", Value::Nil)?;
                    if self.phases.get(number + 1).is_some_and(PhaseSpec::is_fault) {
                        self.session.write_once().for_each(|mut it| it.expect_fault(*length));
                    }
                    self.resume();
                    if !is_after_fault {
                        let is_last = first_cut == Some(number + 1);
                        let more = if is_last { BASELINE } else { Duration::ZERO };
                        self.baseline(*length, more).await?;
                    } else if let Some(cut) = self.end_episode(*length).await? {
                        return self.cut_short(cut).await;
                    }
                }
                PhaseSpec::Faults { .. } if self.has_two_primaries => {
                    return self.cut_short(Shortcut::TwoPrimaries).await;
                }
                PhaseSpec::Faults { .. } => {
                    self.resume();
                    for group in self.session.groups.iter().filter(|_| !is_after_fault) {
                        group.shared.duties.reads.confirm_refusals(group).await;
                    }
                    match self.faults((number, phase)).await {
                        Err(error) if is_missing_leader(&error) && is_after_fault => {
                            return self.end_without_leader(error).await;
                        }
                        played => played?,
                    }
                    self.look_for_two_primaries().await;
                }
                PhaseSpec::Settle { .. } => {}
            }
            if *self.stop.borrow() {
                break;
            }
        }
        self.finish().await
    }

    /// The wait of `await-recovery` for the nodes that have no clients to show their recovery. False if it
    /// expires.
    async fn await_readiness(&mut self) -> Result<bool, HarnessFault> {
        self.end_spike()?;
        let topology = self.target.nodes.topology();
        let (mut nodes, began) = (topology.long_running().to_vec(), Instant::now());
        nodes.retain(|it| self.session.shared.workload.clients == 0 || !topology.roles(it).clients);
        self.report(Wait::Recovery.label());
        let hopeless = async {
            while self.session.given_up().is_none() {
                tokio::time::sleep(INTERVAL).await;
            }
        };
        let is_ready = tokio::select! {
            is_ready = self.session.await_ready(&nodes, ReadySign::Serves, self.recovery, self.stop) => is_ready,
            () = hopeless => false,
        };
        self.total += began.elapsed();
        self.recovered = Some(Instant::now());
        self.set_phase_rate(self.phase).map(|()| is_ready)
    }

    fn resume(&self) {
        self.session.clients().for_each(NodeClients::resume);
    }

    /// Plays a fault phase. One with only partitions goes on while evidence is missing.
    async fn faults(&mut self, (number, phase): (usize, &PhaseSpec)) -> Result<(), HarnessFault> {
        let session = self.session;
        let schedule = Schedule::new(session, (number, phase), self.recovery, self.stop);
        let most = phase.length() + extension(phase);
        let may_be_extended = most > phase.length();
        self.controller.faults_begin(may_be_extended);
        let awaited = |controller: &mut Controller| {
            controller.missing(phase.length()).map(|missing| match missing {
                Missing::Failover => "waiting for a failover",
                Missing::SteadyState => "waiting for a steady state",
                _ => "waiting for more operations",
            })
        };
        let stretch = Stretch { purpose: Purpose::Faults, least: phase.length(), most };
        let duration = async {
            self.controller.update_during(schedule.opened()).await?;
            let limit = Instant::now() + stretch.least;
            tokio::select! {
                waited = self.wait(stretch, awaited) => waited?,
                () = schedule.finished_early() => {}
            }
            self.total = self.total.saturating_sub(limit.saturating_duration_since(Instant::now()));
            if self.for_hunt && *self.stop.borrow() {
                // The operations in flight end during the heal, which can take seconds.
                session.clients().for_each(NodeClients::pause);
            }
            self.controller.faults_end()?;
            schedule.close().await
        };
        futures::future::try_join(schedule.play(), duration).await?;
        if may_be_extended {
            self.controller.partition_healed();
        }
        Ok(())
    }

    /// Waits for the least time, and then while `awaited` names something. Ends early when `stop` turns true.
    async fn wait(
        &mut self,
        Stretch { purpose, least, most }: Stretch,
        awaited: impl Fn(&mut Controller) -> Option<&'static str>,
    ) -> Result<(), HarnessFault> {
        let (began, planned) = (Instant::now(), self.total);
        let mut until = began + least;
        self.controller.update()?;
        while !*self.stop.borrow() {
            if matches!(purpose, Purpose::Healthy) && self.has_command_failed_early() {
                break;
            }
            if Instant::now() >= until {
                self.awaited =
                    (until < began + most).then(|| awaited(&mut self.controller)).flatten();
                if self.awaited.is_none() {
                    break;
                }
                // The cost of a check grows with the length of the phase.
                let interval = if self.for_hunt { HUNT_INTERVAL } else { INTERVAL };
                until =
                    (Instant::now() + interval.max((until - began - least) / 20)).min(began + most);
                let longest = match purpose {
                    // A command has no useful maximum.
                    Purpose::Command => until - began,
                    _ => most,
                };
                self.total = planned + longest - least;
            }
            let labels = self.session.labels().join(", ");
            self.follow_command_faults(purpose, !labels.is_empty())?;
            self.report(if labels.is_empty() { purpose.label() } else { &labels });
            tokio::select! {
                () = sleep_until(until.min(Instant::now() + self.controller.interval())) => {}
                () = stopped(self.stop) => {}
            }
            self.controller.update()?;
        }
        (self.total, self.awaited) = (planned + began.elapsed().saturating_sub(least), None);
        Ok(())
    }

    /// How far partitions may still be extended beyond `total`, which includes an extension in progress.
    fn reserve(&self) -> Duration {
        self.phases
            .iter()
            .skip(self.phase + usize::from(self.awaited.is_some()))
            .map(extension)
            .sum()
    }

    fn report(&self, phase: &str) {
        let total = |count: fn(&Tally) -> &AtomicU64| {
            self.session.contexts().map(|it| count(&it.tally).load(Ordering::Relaxed)).sum()
        };
        let update = Update {
            phase: phase.to_string(),
            elapsed_seconds: self.began.elapsed().as_secs_f64(),
            total_seconds: self.total.as_secs_f64(),
            ok: total(|it| &it.ok),
            fail: total(|it| &it.fail),
            info: total(|it| &it.info),
            suspicion: self.suspicion.borrow().clone(),
        };
        self.announce_wait();
        let Some(status) = &self.status else { return self.progress.show(&update) };
        let outlook = Outlook {
            reserve: self.reserve(),
            awaited: self.awaited,
            wait_left: self.current_wait.get().and_then(CurrentWait::left),
            has_failed: self.has_failed(),
        };
        status.borrow_mut().show(&update, outlook, self.session);
    }
}
