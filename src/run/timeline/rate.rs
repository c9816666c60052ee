//! Sets the rate of the clients as the phases begin.

use std::time::Duration;

use splitbrain_checkers::history::Value;
use tokio::sync::watch;

use super::{Purpose, RECOVERY, Stretch, Timeline};
use crate::run::controller::Controller;
use crate::spec::{RATE_MARK, RunSpec};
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
        is_well: impl Fn(&Controller) -> bool,
        progress: &Progress,
        stop: &watch::Receiver<bool>,
    ) -> Result<(), HarnessFault> {
        let Stretch { purpose, least, most } = stretch;
        if most > least && self.spiking().is_some() {
            self.wait(Stretch { purpose, least, most: least }, |_| None, progress, stop).await?;

            if *stop.borrow() || is_well(&self.controller) {
                return Ok(());
            }
            self.end_spike()?;

            stretch = Stretch { purpose, least: Duration::ZERO, most: most - least };
        }
        let awaited = match purpose {
            Purpose::Recovery => RECOVERY,
            _ => "waiting for all nodes to serve",
        };
        self.wait(stretch, |it| (!is_well(it)).then_some(awaited), progress, stop).await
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
        let total = |rate| Value::Int(plan.total_rate(rate).round() as i64);
        self.session.mark(RATE_MARK, rate.map_or(Value::Nil, total))
    }

    pub(super) fn set_light_load(&self, is_light: bool) {
        let most =
            is_light.then(|| LIGHT_LOAD / self.session.shared.workload.clients.max(1) as f64);
        self.session.clients.iter().for_each(|clients| clients.limit_rate(most));
    }
}
