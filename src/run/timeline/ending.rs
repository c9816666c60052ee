//! The wait for recovery, and the end of a run: every node must be back near its healthy success rate under
//! the workload's load, and pass its probes.

use std::time::Duration;

use splitbrain_checkers::history::Time;

use super::{HUNT_INTERVAL, RECOVERY, Timeline};
use crate::analysis::recovery::{Goal, Standing};
use crate::run::clients::NodeClients;
use crate::run::recovery::PAUSE;
use crate::run::stopped;
use crate::spec::PhaseSpec;
use crate::store::probes::Fact;
use crate::support::error::HarnessFault;
use crate::support::progress::INTERVAL;

/// The least time under load after the final reads.
const LEAST_LOAD: Duration = Duration::from_millis(500);
/// For how long probes fail before the user is told what the run is waiting for.
const ANNOUNCED_AFTER: Duration = Duration::from_secs(5);

impl Timeline<'_> {
    /// Waits while the recovery rule says pending. The result stays pending if the limit expires, `stop` turns
    /// true or a node is given up.
    pub(super) async fn await_recovery(
        &mut self,
        goal: Goal,
        limit: Duration,
    ) -> Result<Standing, HarnessFault> {
        let (prober, began, mut is_announced) = (self.prober, self.prober.now(), false);
        while !*self.stop.borrow() && prober.given_up().is_none() {
            let (mut until, waited) = (prober.now(), prober.now().since(began));
            if let Goal::Rate { since } = goal {
                // Successes are known sooner than timeouts, so the rate ends at the oldest request in flight.
                until =
                    self.controller.in_flight(since).filter(|_| waited < limit).unwrap_or(until);
                prober.journal().record(Fact::Rated(since..until));
            }
            let pause = match (prober.standing(goal).await, goal) {
                (standing, _) if waited >= limit => return Ok(standing),
                (Standing::Pending, Goal::Probes) => {
                    is_announced = is_announced || waited >= ANNOUNCED_AFTER && prober.announce();
                    PAUSE
                }
                (Standing::Pending, _) => {
                    self.end_spike()?;
                    if self.for_hunt { HUNT_INTERVAL } else { INTERVAL }
                }
                _ if until < began => HUNT_INTERVAL,
                (standing, _) => return Ok(standing),
            };
            self.prolong(pause.min(limit - waited)).await?;
        }
        Ok(Standing::Pending)
    }

    /// Whether the clients stop directly after a fault, so that their writes cannot hide data loss.
    pub(super) fn ends_with_fault(&self) -> bool {
        self.phases.iter().rfind(|phase| !phase.is_settle()).is_some_and(PhaseSpec::is_fault)
    }

    /// Prolongs the load, which has run `since` then. Stopping it could end an outage that it sustains.
    pub(super) async fn rate_load(&mut self, since: Time) -> Result<Standing, HarnessFault> {
        // Even after a long healthy phase, a brief stall at its end gets the time to pass.
        let deadline = self.prober.snapshot().deadline;
        let limit = deadline.saturating_sub(self.prober.now().since(since)).max(deadline / 2);
        self.await_recovery(Goal::Rate { since }, limit).await
    }

    /// Whether something did not recover. `None` if the run is stopped first. Call after the history has ended.
    pub(super) async fn verify_recovery(&mut self) -> Result<Option<bool>, HarnessFault> {
        if *self.stop.borrow() {
            return Ok(None);
        }
        self.report(RECOVERY);
        let (session, prober, stop) = (self.session, self.prober, self.stop);
        let needs_load = self.phase == self.phases.len()
            && self.ends_with_fault()
            && session.shared.workload.clients > 0;
        let verify = async {
            prober.probe_restarts().await;
            if self.probe().await? && needs_load {
                let since = prober.now();
                session.clients.iter().for_each(NodeClients::resume_unrecorded);
                self.prolong(LEAST_LOAD).await?;
                self.rate_load(since).await?;
                session.pause_clients().await;
                self.probe().await?;
            }
            let has_failure = (!*self.stop.borrow()).then(|| prober.finish());
            has_failure.transpose().map_err(HarnessFault::unwritten)
        };
        tokio::select! {
            biased;
            // The history is complete, whatever the node does now.
            () = session.monitor.crashed() => Ok(Some(false)),
            () = stopped(stop) => Ok(None),
            has_failure = verify => has_failure,
        }
    }

    /// Probes every service, and then the suspects. Returns whether all were back in time.
    async fn probe(&mut self) -> Result<bool, HarnessFault> {
        let (prober, began) = (self.prober, self.prober.now());
        for pass in 0..3 {
            match pass {
                // A node may hang while the run waits for another, so only a wait needs a second pass.
                1 if prober.now().since(began) < PAUSE => continue,
                0 | 1 => prober.journal().record(Fact::Epoch(prober.now())),
                _ => prober.probe_suspects().await,
            }
            let standing = self.await_recovery(Goal::Probes, Duration::MAX).await?;
            if standing == Standing::Failed {
                prober.probe_separately().await;
            }
            if prober.given_up().is_some() || prober.has_overdue_outage() {
                return Ok(false);
            }
        }
        Ok(prober.journal().tracker().stalls.is_empty())
    }
}
