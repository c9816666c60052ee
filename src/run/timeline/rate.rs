//! Sets the rate of the clients as the phases begin.

use std::time::Duration;

use splitbrain_checkers::history::Value;

use super::{Purpose, Stretch, Timeline};
use crate::run::controller::Controller;
use crate::spec::{RATE_MARK, RunSpec};
use crate::support::error::HarnessFault;

/// The most operations per second per node while a hunt confirms a stall.
const LIGHT_LOAD: f64 = 10.0;

impl Timeline<'_> {
    /// Applies the rate of the phase with this index.
    pub(super) fn set_phase_rate(&mut self, number: usize) -> Result<(), HarnessFault> {
        self.whole.map_or(Ok(()), |plan| self.change_rate(plan, plan.workload.rate_in(number)))
    }

    /// Returns to the workload's rate if the current one is higher, which may be what keeps the nodes unhealthy.
    pub(super) fn end_spike(&mut self) -> Result<(), HarnessFault> {
        let spiking =
            self.whole.filter(|it| it.workload.rate.is_some() && self.rate > it.workload.rate);
        spiking.map_or(Ok(()), |plan| self.change_rate(plan, plan.workload.rate))
    }

    /// Plays a healthy phase before the first fault. It lasts up to `more` longer, until the cluster is well.
    pub(super) async fn baseline(
        &mut self,
        length: Duration,
        more: Duration,
    ) -> Result<(), HarnessFault> {
        // A hunt's first phase is shorter than the latency bound.
        let awaits_service = !self.recovery.is_zero() && self.session.shared.workload.clients > 0;
        let awaited = |it: &mut Controller| {
            let is_well = it.is_well() && (!awaits_service || it.has_served());
            (!is_well).then_some("waiting for all nodes to serve")
        };
        let stretch = |least, most| Stretch { purpose: Purpose::Healthy, least, most };
        self.wait(stretch(length, length), awaited).await?;
        if !more.is_zero() && !*self.stop.borrow() && awaited(&mut self.controller).is_some() {
            self.end_spike()?;
            self.wait(stretch(Duration::ZERO, more), awaited).await?;
        }
        self.test_recovery().await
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
