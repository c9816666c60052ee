//! Plays one plan on an open backend: the whole run, or one of its rounds.

use std::sync::Arc;
use std::time::Duration;

use splitbrain_backend::{Backend, Handles};
use splitbrain_faults::TriggerEvent;
use splitbrain_spec::PhaseSpec;
use splitbrain_store::node_logs::LogFile;
use splitbrain_store::processes::Event;
use splitbrain_store::{Ending, OVERLOADS, REQUESTS};
use splitbrain_support::clock::Clock;
use splitbrain_support::error::HarnessFault;
use splitbrain_support::screen::warn;
use splitbrain_support::secrets::Secrets;
use splitbrain_support::text;
use tokio::sync::mpsc;

use super::clients::shell;
use super::command::Launcher;
use super::console::ControlSocket;
use super::controller::Controller;
use super::observe::feed::Feed;
use super::observe::leaders::LeaderSampler;
use super::observe::log_follower::LogFollower;
use super::observe::usage::MemorySampler;
use super::observe::{masking, show_requests, versions};
use super::recovery::Prober;
use super::session::{Session, network};
use super::timeline::Timeline;
use super::{Faulted, Run, no_thread, stopped};

/// A crash can explain the inner error, such as a leader that cannot be found, but not the outer one, such as
/// a failure of the FUSE disk.
pub(super) type Played<T = Ending> = Result<Result<T, HarnessFault>, HarnessFault>;

/// What outlives a session.
pub(crate) struct Stage<'a> {
    pub backend: Box<dyn Backend + 'a>,
    pub clock: Clock,
    pub faults: mpsc::UnboundedSender<HarnessFault>,
    /// Of an existing cluster's recovery, once a session has begun.
    pub deadline: Option<Duration>,
    /// Whether a timeline has known of a failure.
    pub has_failed: bool,
}

impl Run<'_> {
    pub(super) async fn play(
        &self,
        stage: &mut Stage<'_>,
        handles: Handles,
        faulted: &mut Faulted,
    ) -> Played {
        let sampler = MemorySampler::start(self.plan, &handles.nodes).map_err(no_thread)?;
        let played = self.supervised(Box::pin(self.play_session(stage, handles)), faulted).await;
        let sampled = sampler.map_or(Ok(()), |it| it.finish(self.folder));
        let mask = |view| {
            masking::mask_logs(&self.expanded.secrets, &self.folder.view(&view).driver_logs())
        };
        let masked = self
            .plan
            .views()
            .into_iter()
            .try_for_each(mask)
            .and(sampled)
            .map_err(HarnessFault::unwritten);
        played.and_then(|it| masked.map(|()| it))
    }

    /// Awaits `work`, unless another task reports an error first.
    pub(super) async fn supervised<T>(
        &self,
        work: impl Future<Output = Result<T, HarnessFault>>,
        faulted: &mut Faulted,
    ) -> Played<T> {
        let reported = tokio::select! {
            biased;
            Some(fault) = faulted.recv() => fault,
            // An error that came with the very last operation still counts.
            played = work => match faulted.try_recv() {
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

    /// What is masked in the clients' requests and errors.
    fn client_secrets(&self, handles: &Handles) -> Arc<Secrets> {
        let of_nodes = handles.secrets();
        masking::of_clients(self.plan, of_nodes.as_ref().unwrap_or(&self.expanded.secrets))
    }

    /// Starts the clients.
    async fn open_session(
        &self,
        stage: &Stage<'_>,
        handles: Handles,
    ) -> Result<Session, HarnessFault> {
        let (Run { plan, folder, .. }, clock, backend) = (self, stage.clock, &*stage.backend);
        let secrets = || self.client_secrets(&handles);
        show_requests::start(secrets);
        let groups = self.clients(clock, stage.faults.clone(), backend).await?;
        let secrets = secrets();
        groups.iter().for_each(|it| it.shared.recorder.prepare(it.folder.file(REQUESTS), &secrets));
        self.console.map_or(Ok(()), |console| console.forward(plan, backend))?;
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
        Ok(session)
    }

    async fn play_session(
        &self,
        stage: &mut Stage<'_>,
        handles: Handles,
    ) -> Result<Ending, HarnessFault> {
        let session = tokio::select! {
            biased;
            () = stopped(&self.stop) => return Ok(Ending::Interrupted),
            session = self.open_session(stage, handles) => session?,
        };
        stage.deadline = self.plan.target.is_attached().then(|| session.recovery_deadline());
        let (clock, command_entry) = (stage.clock, stage.backend.command_entry()?);
        for (view, group) in self.current_plan().views().iter().zip(&session.groups) {
            // The trial may record writes, which the live check must see.
            self.fail_fast.start(view, group).map_err(no_thread)?;
            if self.continues() {
                continue;
            }
            if let Some(commands) = group.commands.as_ref().filter(|it| it.needs_primary()) {
                commands.set_primary(session.primary().await?);
            }
            tokio::select! {
                biased;
                () = stopped(&self.stop) => return Ok(Ending::Interrupted),
                tried = shell::trial::run(group, self.progress) => tried?,
            }
        }
        let probers = session.probers();
        probers.iter().try_for_each(|it| it.open_journal()).map_err(HarnessFault::unwritten)?;
        probers.iter().for_each(Prober::supervise_client);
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
        session.groups.iter().flat_map(|it| &it.commands).for_each(|it| it.begin_history());
        let settings = tokio::select! {
            biased;
            () = stopped(&self.stop) => return Ok(Ending::Interrupted),
            recorded = super::observe::settings::record(self, &session) => recorded.map_err(HarnessFault::unwritten)?,
        };
        controller.set_failover(&settings);
        let network = network::apply(&session).await?;
        let has_faults = self.plan.workload.phases.iter().any(PhaseSpec::is_fault);
        for prober in probers {
            prober.probe_baseline(has_faults || self.console.is_some()).await;
        }
        let secrets = self.client_secrets(&session.handles);
        let application = self.application_client(clock, &secrets, stage.faults.clone()).await?;
        if let Some(error) = application.as_ref().and_then(|it| it.failure.as_ref()) {
            warn(format!("the application's address is not measured: {}", text::plain(error)));
        }
        let feed = session.shared.recorder.feed();
        let _follower = self.follow_logs(feed, clock)?;
        let of_command = self.console.filter(|console| !console.is_interactive());
        let socket = of_command.map(|_| ControlSocket::on_command_host(command_entry.as_ref()));
        let socket = socket.transpose()?;
        let launcher = Launcher::new(self, &session, command_entry, socket.as_ref());
        let mut timeline =
            Timeline::new(self.current_plan(), &session, controller, self.progress, &self.stop);
        (timeline.abort, timeline.round) = (&self.abort, self.round);
        timeline.address_failure = application.as_ref().and_then(|it| it.failure.as_deref());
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
        stage.has_failed |= timeline.has_failed();
        if played.is_err() && self.monitor.first_crash().is_some() {
            timeline.end().await?;
        }
        if let Some(round) = self.round {
            session.groups.iter().for_each(|it| round.add_clients(it));
        }
        let recorded = session.record_crash_points().await;
        let recorded = recorded.and(network::record(&session, network).await);
        let overloads = self.folder.write_json(OVERLOADS, &session.heart.overloads());
        let clients = session.probers().iter().try_for_each(Prober::record_client);
        let recorded = recorded.and(overloads.and(clients).map_err(HarnessFault::unwritten));
        if played.is_ok() && !*self.stop.borrow() {
            versions::check_upgraded(self, &session).await?;
        }
        let ending = played.and_then(|ending| recorded.map(|()| ending))?;
        // The files of a run that has failed are kept as they are.
        let is_well = !stage.has_failed && session.given_up().is_none();
        if self.plan.workload.searches_crash_states() && ending == Ending::Complete && is_well {
            return self.search_crash_states(&session).await;
        }
        Ok(ending)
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
        LogFollower::start(&self.root.nodes(), &logs, Arc::clone(feed), clock)
            .map(Some)
            .map_err(|error| HarnessFault::Sandbox(format!("cannot follow the logs: {error}")))
    }
}
