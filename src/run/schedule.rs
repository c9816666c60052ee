//! Plays the faults of one phase. Each starts and ends on its own time, whatever the others do.

use std::collections::BTreeSet;
use std::future::pending;
use std::time::Duration;

use futures::future::try_join_all;
use splitbrain_checkers::history::Time;
use tokio::sync::watch;
use tokio::time::{Instant, sleep, sleep_until};

use super::feed::Events;
use super::session::Session;
use super::stopped;
use super::triggers::Armed;
use crate::faults::{
    Edge, Fault, FaultId, FaultSpec, Firing, Roles, Trigger, TriggerEvent, TriggerRecord,
};
use crate::plan::Phase;
use crate::support::error::HarnessFault;

pub struct Schedule<'a> {
    session: &'a Session,
    /// The index of the phase in the plan.
    phase: usize,
    faults: Vec<FaultSpec>,
    length: Duration,
    stop: &'a watch::Receiver<bool>,
    state: watch::Sender<State>,
}

/// The faults that have yet to reach each point.
struct State {
    /// Due at the start of the phase, and not in effect yet.
    opening: usize,
    /// With an end of their own, and not ended yet.
    bounded: usize,
    unfinished: usize,
    is_closed: bool,
}

impl<'a> Schedule<'a> {
    pub fn new(
        session: &'a Session,
        (number, phase): (usize, &Phase),
        stop: &'a watch::Receiver<bool>,
    ) -> Schedule<'a> {
        let faults = phase.faults();
        let state = watch::Sender::new(State {
            opening: faults.iter().filter(|fault| opens(fault)).count(),
            bounded: faults.iter().filter(|fault| fault.has_own_end()).count(),
            unfinished: faults.len(),
            is_closed: false,
        });
        Schedule { session, phase: number, faults, length: phase.length(), stop, state }
    }

    /// Returns when every fault has ended, which for most requires [`close`](Schedule::close).
    pub async fn play(&self) -> Result<(), HarnessFault> {
        // Offsets count from the first injection, so they exclude its leader lookup.
        let is_first = |fault: &&FaultSpec| fault.timing.from.is_zero() || fault.timing.fixed_roles;
        let Some(first) = self.look_up(self.faults.iter().filter(is_first)).await? else {
            return Ok(());
        };
        let (start, first) = (Instant::now(), &first);
        let offsets: BTreeSet<Duration> = self.faults.iter().map(|it| it.timing.from).collect();
        try_join_all(offsets.into_iter().map(|offset| self.play_at(start, offset, first))).await?;
        Ok(())
    }

    /// Returns when the faults at the start of the phase are in effect. Its length counts from then.
    pub async fn opened(&self) {
        tokio::select! {
            () = self.reached(|state| state.opening == 0) => {}
            () = stopped(self.stop) => {}
        }
    }

    /// Returns if the phase ends before its limit: it has an `until`, and all its faults have ended.
    pub async fn finished_early(&self) {
        match self.faults.iter().any(|fault| fault.timing.until.is_some()) {
            true => self.reached(|state| state.unfinished == 0).await,
            false => pending().await,
        }
    }

    /// Ends the phase: heals the faults that are in effect. [`play`](Schedule::play) heals one that is
    /// still being injected.
    pub async fn close(&self) -> Result<(), HarnessFault> {
        self.state.send_modify(|state| state.is_closed = true);
        self.session.heal_all().await
    }

    /// Plays the faults that are due at one offset. They share one leader lookup, made before any of them
    /// can change its result. `first` is the lookup at the start of the phase.
    async fn play_at(
        &self,
        start: Instant,
        offset: Duration,
        first: &Roles,
    ) -> Result<(), HarnessFault> {
        let due = || self.faults.iter().enumerate().filter(|(_, it)| it.timing.from == offset);
        let unfixed = due().map(|(_, fault)| fault).filter(|fault| !fault.timing.fixed_roles);
        let current = match offset.is_zero() {
            true => Some(first.clone()),
            false if self.sleep_until(start + offset).await => self.look_up(unfixed).await?,
            false => None,
        };
        let Some(current) = &current else { return Ok(()) };
        let lives = due().map(|(index, fault)| async move {
            let roles =
                if fault.timing.fixed_roles { self.fixed(fault, first) } else { current.clone() };
            self.live(index, fault, roles).await?;
            self.state.send_modify(|state| {
                state.unfinished -= 1;
                state.bounded -= usize::from(fault.has_own_end());
            });
            Ok::<(), HarnessFault>(())
        });
        try_join_all(lives).await.map(drop)
    }

    /// Asks for the leader if one of the faults needs it. `None` if the run is stopped first.
    async fn look_up(
        &self,
        mut faults: impl Iterator<Item = &FaultSpec>,
    ) -> Result<Option<Roles>, HarnessFault> {
        if !faults.any(|fault| fault.needs_primary(&self.session.nodes)) {
            return Ok(Some(Roles::default()));
        }
        tokio::select! {
            primary = self.session.primary() => {
                Ok(Some(Roles { primary: Some(primary?), ..Roles::default() }))
            }
            () = stopped(self.stop) => Ok(None),
        }
    }

    /// The roles for the whole phase: `replica` is the same node in all its faults.
    fn fixed(&self, fault: &FaultSpec, first: &Roles) -> Roles {
        let nodes = &self.session.nodes;
        let drawn = self.faults.iter().find(|it| it.has_roles(nodes) && !it.drawn.is_empty());
        let drawn = drawn.or(self.faults.first()).filter(|_| fault.has_roles(nodes));
        Roles { preferred: drawn.and_then(|fault| fault.replica(nodes, first)), ..first.clone() }
    }

    /// Injects and heals every turn of a fault that is due now.
    async fn live(
        &self,
        index: usize,
        fault: &FaultSpec,
        mut roles: Roles,
    ) -> Result<(), HarnessFault> {
        let timing = |roles: &Roles| fault.with_roles(&self.session.nodes, roles).timing;
        let when = timing(&roles).when;
        if let Some(when) = &when {
            let Some(current) = self.wait_to_start(index, when, roles).await? else {
                return Ok(());
            };
            roles = current;
        }
        let (start, until) = (Instant::now(), timing(&roles).until);
        let at = |offset: Duration| start + (offset - fault.timing.from);
        for (number, turn) in fault.turns(self.length).into_iter().enumerate() {
            if number > 0 && !self.sleep_until(at(turn.from)).await {
                break;
            }
            let until = until.as_ref().map(|until| (until, self.session.events()));
            let id = self.session.inject(fault, &roles, number).await?;
            if number == 0 && opens(fault) {
                self.state.send_modify(|state| state.opening -= 1);
            }
            let limit = async {
                tokio::select! {
                    () = self.reached(|state| state.is_closed) => {}
                    () = sleep_until(at(turn.to.unwrap_or(turn.from))), if turn.to.is_some() => {}
                }
            };
            match until {
                _ if fault.is_brief() => {}
                Some(until) => self.wait_to_end((index, id), until, &roles, limit).await?,
                None => limit.await,
            }
            self.session.heal(id).await?;
        }
        Ok(())
    }

    /// Waits for `when`, and returns the roles at that time. `None` if the phase ends first.
    async fn wait_to_start(
        &self,
        index: usize,
        when: &Trigger,
        mut roles: Roles,
    ) -> Result<Option<Roles>, HarnessFault> {
        let (fault, since) = (&self.faults[index], self.session.shared.clock.now());
        let armed = Armed::new(&when.event, since, roles.primary.clone(), &[]);
        let events = self.session.events();
        let fired = async {
            let firing = armed.fired(events).await;
            if !when.plus.is_zero() {
                sleep(when.plus).await;
            }
            if !fault.timing.fixed_roles && fault.needs_primary(&self.session.nodes) {
                roles.primary = Some(match when.event {
                    TriggerEvent::NewLeader => firing.node.clone(),
                    _ => self.session.primary().await?,
                });
            }
            Ok::<Firing, HarnessFault>(firing)
        };
        let fired = tokio::select! {
            biased;
            () = self.reached(|state| state.is_closed) => None,
            firing = fired => Some(firing?),
        };
        self.record(index, (Edge::When, when), since, fired.clone())?;
        let Roles { primary, preferred } = roles;
        Ok(fired.map(|firing| Roles { primary, preferred: preferred.or(Some(firing.node)) }))
    }

    /// Waits for `until` or for the fault's limit.
    async fn wait_to_end(
        &self,
        (index, id): (usize, FaultId),
        (until, events): (&Trigger, Events),
        roles: &Roles,
        limit: impl Future<Output = ()>,
    ) -> Result<(), HarnessFault> {
        let Some((mut nodes, since)) = self.session.affected(id) else { return Ok(()) };
        if nodes.len() == self.session.nodes.len() {
            nodes.clear();
        }
        let mut fired = None;
        let event = async {
            if until.event == TriggerEvent::OthersEnd {
                drop(events);
                self.reached(|state| state.bounded == 0).await;
            } else {
                let armed = Armed::new(&until.event, since, roles.primary.clone(), &nodes);
                fired = Some(armed.fired(events).await);
            }
            sleep(until.plus).await;
        };
        tokio::select! {
            () = limit => {}
            () = event => {}
        }
        match until.event {
            TriggerEvent::OthersEnd => Ok(()),
            _ => self.record(index, (Edge::Until, until), since, fired),
        }
    }

    fn record(
        &self,
        fault: usize,
        (edge, trigger): (Edge, &Trigger),
        armed: Time,
        fired: Option<Firing>,
    ) -> Result<(), HarnessFault> {
        let (phase, trigger) = (self.phase, trigger.clone());
        let record = TriggerRecord { phase, fault, edge, trigger, armed, fired };
        self.session.folder.append_trigger(&record).map_err(HarnessFault::unwritten)
    }

    async fn reached(&self, condition: fn(&State) -> bool) {
        // The sender lives as long as `self`.
        let _ = self.state.subscribe().wait_for(condition).await;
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
    let is_command = fault.kind().is_some_and(Fault::is_command);
    fault.timing.from.is_zero() && fault.timing.when.is_none() && !is_command
}
