//! The end of a run: every node must be back near its healthy success rate under the workload's load, and
//! pass the probes of [`recovery`].

use std::time::Duration;

use splitbrain_checkers::history::Time;
use tokio::sync::watch;

use super::{Purpose, RECOVERY, Stretch, Timeline};
use crate::run::clients::NodeClients;
use crate::run::controller::Controller;
use crate::run::{recovery, stopped};
use crate::spec::PhaseSpec;
use crate::store::recovery::Degraded;
use crate::support::error::HarnessFault;
use crate::support::progress::Progress;

/// The least time under load after the final reads.
const LEAST_LOAD: Duration = Duration::from_millis(500);

impl Timeline<'_> {
    /// Whether the clients stop directly after a fault, so that their writes cannot hide data loss.
    pub(super) fn ends_with_fault(&self) -> bool {
        self.phases.iter().rfind(|phase| !phase.is_settle()).is_some_and(PhaseSpec::is_fault)
    }

    /// Call before the clients stop, which could end an outage that their load sustains.
    pub(super) async fn extend_last_phase(
        &mut self,
        progress: &Progress,
        stop: &watch::Receiver<bool>,
    ) -> Result<Vec<Degraded>, HarnessFault> {
        let has_faults =
            self.phases.iter().any(PhaseSpec::is_fault) || self.session.has_had_requests();
        if self.ends_with_fault() || !has_faults {
            return Ok(Vec::new());
        }
        self.await_health(self.session.monitor.last_heal(), Duration::ZERO, progress, stop).await
    }

    /// Call after the history has ended. False if the run is stopped first.
    pub(super) async fn verify_recovery(
        &mut self,
        degraded: Vec<Degraded>,
        progress: &Progress,
        stop: &watch::Receiver<bool>,
    ) -> Result<bool, HarnessFault> {
        let (has_outage, session) =
            (self.confirm_recovery(degraded, progress, stop).await?, self.session);
        if has_outage != Some(false)
            || !self.ends_with_fault()
            || session.shared.workload.clients == 0
        {
            return Ok(has_outage.is_some());
        }
        session.clients.iter().for_each(NodeClients::resume_unrecorded);
        let degraded =
            self.await_health(session.shared.clock.now(), LEAST_LOAD, progress, stop).await?;
        session.pause_clients().await;
        let is_confirmed = self.confirm_recovery(degraded, progress, stop).await?.is_some();
        Ok(is_confirmed || session.monitor.first_crash().is_some())
    }

    /// Returns what is still degraded at the deadline, which counts from `since`.
    async fn await_health(
        &mut self,
        since: Time,
        least: Duration,
        progress: &Progress,
        stop: &watch::Receiver<bool>,
    ) -> Result<Vec<Degraded>, HarnessFault> {
        let session = self.session;
        let degraded = |controller: &Controller| {
            let mut all = controller.degraded(since);
            all.retain(|it| {
                recovery::given_up(session).is_none() && !recovery::may_stay_down(session, &it.node)
            });
            all
        };
        // Even after a long healthy phase, a brief stall at its end gets the time to pass.
        let (deadline, elapsed) =
            (recovery::deadline(self.target, session), session.shared.clock.now().since(since));
        let stretch = Stretch {
            purpose: Purpose::Recovery,
            least,
            most: deadline.saturating_sub(elapsed).max(deadline / 2),
        };
        self.wait_healthy(stretch, |it| degraded(it).is_empty(), progress, stop).await?;
        Ok(degraded(&self.controller).into_iter().filter(Degraded::is_significant).collect())
    }

    /// Whether an outage remains after the probes. `None` if the run is stopped first.
    pub(super) async fn confirm_recovery(
        &self,
        degraded: Vec<Degraded>,
        progress: &Progress,
        stop: &watch::Receiver<bool>,
    ) -> Result<Option<bool>, HarnessFault> {
        if *stop.borrow() {
            return Ok(None);
        }
        self.report(RECOVERY, progress);
        tokio::select! {
            biased;
            has_outage = recovery::confirm(self.target, self.session, degraded) => has_outage.map(Some),
            // The history is complete, whatever the node does now.
            () = self.session.monitor.crashed() => Ok(Some(false)),
            () = stopped(stop) => Ok(None),
        }
    }
}
