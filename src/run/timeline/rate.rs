//! Sets the rate of the clients as the phases begin.

use std::time::Duration;

use splitbrain_checkers::history::{Time, Value};
use tokio::sync::watch;

use super::{Stretch, Timeline};
use crate::run::clients::NodeClients;
use crate::run::enough::Seen;
use crate::run::{rate_search, stopped};
use crate::spec::{PhaseSpec, RATE_MARK, RunSpec};
use crate::support::error::HarnessFault;
use crate::support::progress::Progress;

/// The most operations per second per node while a hunt confirms a stall.
const LIGHT_LOAD: f64 = 10.0;

impl<'a> Timeline<'a> {
    /// Applies the rate of the phase with this index.
    pub(super) fn set_phase_rate(&mut self, number: usize) -> Result<(), HarnessFault> {
        self.whole.map_or(Ok(()), |plan| self.change_rate(plan, plan.workload.rate_in(number)))
    }

    /// Returns to the workload's rate if the current one is higher.
    pub(super) fn end_spike(&mut self) -> Result<(), HarnessFault> {
        self.spiking().map_or(Ok(()), |plan| self.change_rate(plan, plan.workload.rate))
    }

    /// As [`wait`](Self::wait), but a load spike ends on time, because it may be what keeps the nodes
    /// unhealthy.
    pub(super) async fn wait_healthy(
        &mut self,
        mut stretch: Stretch,
        is_well: impl Fn(&Seen, Time) -> bool,
        progress: &Progress,
        stop: &watch::Receiver<bool>,
    ) -> Result<(), HarnessFault> {
        let Stretch { name, least, most } = stretch;
        if most > least && self.spiking().is_some() {
            self.wait(Stretch { name, least, most: least }, |_, _| true, progress, stop).await?;
            let shared = &self.session.shared;
            if *stop.borrow() || is_well(&shared.tally.seen, shared.clock.now()) {
                return Ok(());
            }
            self.end_spike()?;
            let name = "waiting for healthy nodes";
            stretch = Stretch { name, least: Duration::ZERO, most: most - least };
        }
        self.wait(stretch, is_well, progress, stop).await
    }

    /// The plan, if the current rate is above its workload's.
    fn spiking(&self) -> Option<&'a RunSpec> {
        self.whole.filter(|plan| plan.workload.rate.is_some() && self.rate > plan.workload.rate)
    }

    fn change_rate(&mut self, plan: &RunSpec, rate: Option<f64>) -> Result<(), HarnessFault> {
        if std::mem::replace(&mut self.rate, rate) == rate {
            return Ok(());
        }
        self.session.clients.iter().for_each(|clients| clients.set_rate(rate));
        self.mark_rate(plan, rate)
    }

    /// Without a warm-up, the first healthy phase serves to adapt the rate. Returns how much of the phase
    /// is left: all of it if the store fell behind.
    pub(super) async fn adapt_rate(
        &mut self,
        number: usize,
        length: Duration,
        stop: &watch::Receiver<bool>,
    ) -> Result<Duration, HarnessFault> {
        let is_due = |plan: &&RunSpec| number == 0 && plan.adapts_rate() && !plan.has_warm_up();
        let Some(plan) = self.whole.filter(is_due) else { return Ok(length) };
        let (session, observed) = (self.session, length.min(Duration::from_secs(1)));
        let (folder, clients) = (&session.folder, &session.clients);
        let adapted = tokio::select! {
            it = rate_search::adapt(plan, folder, clients, NodeClients::resume, observed) => it?,
            () = stopped(stop) => return Ok(Duration::ZERO),
        };
        if adapted.workload.rate == plan.workload.rate {
            return Ok(length - observed);
        }
        self.mark_rate(plan, adapted.workload.rate)?;
        self.phases = adapted.workload.phases;
        self.total =
            self.began.elapsed() + self.phases.iter().map(PhaseSpec::length).sum::<Duration>();
        Ok(length)
    }

    pub(super) fn set_light_load(&self, is_light: bool) {
        let most =
            is_light.then(|| LIGHT_LOAD / self.session.shared.workload.clients.max(1) as f64);
        self.session.clients.iter().for_each(|clients| clients.limit_rate(most));
    }

    fn mark_rate(&self, plan: &RunSpec, rate: Option<f64>) -> Result<(), HarnessFault> {
        let total = |rate| Value::Int(plan.total_rate(rate).round() as i64);
        self.session.mark(RATE_MARK, rate.map_or(Value::Nil, total))
    }
}
