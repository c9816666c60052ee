//! Plays the faults of one phase. Each starts and ends on its own time, whatever the others do.

use std::collections::BTreeSet;
use std::time::Duration;

use futures::future::try_join_all;
use tokio::sync::watch;
use tokio::time::{Instant, sleep_until};

use super::session::Session;
use super::stopped;
use crate::faults::{Fault, FaultSpec, Roles};
use crate::plan::Phase;
use crate::support::error::HarnessFault;

pub struct Schedule<'a> {
    session: &'a Session,
    faults: Vec<FaultSpec>,
    length: Duration,
    stop: &'a watch::Receiver<bool>,
    /// The faults that are due at the start of the phase and not yet in effect.
    opening: watch::Sender<usize>,
    is_closed: watch::Sender<bool>,
}

impl<'a> Schedule<'a> {
    pub fn new(
        session: &'a Session,
        phase: &Phase,
        stop: &'a watch::Receiver<bool>,
    ) -> Schedule<'a> {
        let faults = phase.faults();
        let opening = watch::Sender::new(faults.iter().filter(|fault| opens(fault)).count());
        let (length, is_closed) = (phase.length(), watch::Sender::new(false));
        Schedule { session, faults, length, stop, opening, is_closed }
    }

    /// Returns when every fault has ended, which for most requires [`close`](Schedule::close).
    pub async fn play(&self) -> Result<(), HarnessFault> {
        // Offsets count from the first injection, so they exclude its leader lookup.
        let Some(first) = self.roles_at(Duration::ZERO).await? else { return Ok(()) };
        let (start, first) = (Instant::now(), &first);
        let offsets: BTreeSet<Duration> = self.faults.iter().map(|it| it.timing.from).collect();
        let groups = offsets.into_iter().map(|offset| async move {
            let roles = match offset.is_zero() {
                true => Some(first.clone()),
                false if self.sleep_until(start + offset).await => self.roles_at(offset).await?,
                false => None,
            };
            let Some(roles) = roles else { return Ok(()) };
            let start = Instant::now();
            let lives = self.due_at(offset).map(|fault| self.life(fault, &roles, start));
            try_join_all(lives).await.map(drop)
        });
        try_join_all(groups).await.map(drop)
    }

    /// Returns when the faults at the start of the phase are in effect. Its length counts from then.
    pub async fn opened(&self) {
        let mut opening = self.opening.subscribe();
        tokio::select! {
            _ = opening.wait_for(|&left| left == 0) => {}
            () = stopped(self.stop) => {}
        }
    }

    /// Ends the phase: heals the faults that are in effect. One that is still being injected is healed
    /// by [`play`](Schedule::play) when it is.
    pub async fn close(&self) -> Result<(), HarnessFault> {
        self.is_closed.send_replace(true);
        self.session.heal_all().await
    }

    fn due_at(&self, offset: Duration) -> impl Iterator<Item = &FaultSpec> {
        self.faults.iter().filter(move |fault| fault.timing.from == offset)
    }

    /// Faults that are due together share one lookup, made before any of them can change its result.
    /// `None` if the run is stopped first.
    async fn roles_at(&self, offset: Duration) -> Result<Option<Roles>, HarnessFault> {
        if !self.due_at(offset).any(FaultSpec::needs_primary) {
            return Ok(Some(Roles::default()));
        }
        tokio::select! {
            primary = self.session.primary() => Ok(Some(Roles { primary: Some(primary?) })),
            () = stopped(self.stop) => Ok(None),
        }
    }

    /// Injects and heals every turn of a fault whose first turn is due at `start`.
    async fn life(
        &self,
        fault: &FaultSpec,
        roles: &Roles,
        start: Instant,
    ) -> Result<(), HarnessFault> {
        let at = |offset: Duration| start + (offset - fault.timing.from);
        for (number, turn) in fault.turns(self.length).into_iter().enumerate() {
            if number > 0 && !self.sleep_until(at(turn.from)).await {
                break;
            }
            let id = self.session.inject(fault, roles, number).await?;
            if number == 0 && opens(fault) {
                self.opening.send_modify(|left| *left -= 1);
            }
            if !fault.is_brief() {
                tokio::select! {
                    () = self.closed() => {}
                    () = sleep_until(at(turn.to.unwrap_or(turn.from))), if turn.to.is_some() => {}
                }
            }
            self.session.heal(id).await?;
        }
        Ok(())
    }

    async fn closed(&self) {
        // The sender lives as long as `self`.
        let _ = self.is_closed.subscribe().wait_for(|&is_closed| is_closed).await;
    }

    /// False if the run is stopped first. The end of the phase skips no fault that is late.
    async fn sleep_until(&self, instant: Instant) -> bool {
        tokio::select! {
            biased;
            () = stopped(self.stop) => false,
            () = sleep_until(instant) => true,
        }
    }
}

/// Whether the phase's length counts from when this fault is in effect. A slow command delays nothing.
fn opens(fault: &FaultSpec) -> bool {
    fault.timing.from.is_zero() && !fault.kind().is_some_and(Fault::is_command)
}
