//! The last step of a run on an existing cluster: waits until it is as healthy as before, and records its state.

use std::time::Duration;

use splitbrain_backend::attach::discovery;
use splitbrain_checkers::history::Time;
use splitbrain_drivers::hints::names_a_grant;
use splitbrain_spec::cluster::health::{Comparison, FinalHealth, NodeHealth, Offsets};
use splitbrain_spec::{WorkloadSpec, waits};
use splitbrain_store::CLUSTER;
use splitbrain_support::clock::Clock;
use splitbrain_support::error::HarnessFault;
use tokio::time::{Instant, sleep};

use crate::Run;
use crate::timeline::waiting::{ANNOUNCED_AFTER, announce};

const PAUSE: Duration = Duration::from_millis(500);

/// Whether every node denies the login its state. No wait changes that.
fn lacks_grant(health: &FinalHealth) -> bool {
    let is_denied =
        |it: &NodeHealth| matches!(it, NodeHealth::Unanswered(error) if names_a_grant(error));
    !health.nodes.is_empty() && health.nodes.0.values().all(is_denied)
}

impl Run<'_> {
    /// The ends of the replication logs before the sweep, whose deletions are then writes after the heal.
    ///
    /// `None` if no such mark is needed: there was no fault, or the commands of a complete run, which are not
    /// swept, have written since.
    pub(crate) async fn offsets_after_heal(&self, is_complete: bool) -> Option<Offsets> {
        let has_commands = self.plan.workload.each().iter().any(WorkloadSpec::has_shell);
        if self.monitor.last_heal() == Time(0) || has_commands && is_complete {
            return None;
        }
        Some(discovery::health(&self.plan.target, &self.addresses).await.offsets())
    }

    /// Returns whether it is as healthy as before.
    ///
    /// `deadline` counts from the last heal. It is `None` for a run that ended early.
    pub(crate) async fn record_health(
        &self,
        clock: Clock,
        deadline: Option<Duration>,
        healed: Option<Offsets>,
        has_failed: bool,
    ) -> Result<bool, HarnessFault> {
        let (target, started) = (&self.plan.target, Instant::now());
        let since_heal = clock.now().since(self.monitor.last_heal());
        let mut limit = waits::for_health(deadline.unwrap_or_default(), since_heal);
        // An interrupt is the normal end of `up`.
        let was_stopped = *self.stop.borrow() && (deadline.is_none() || self.is_interactive());
        let (mut health, mut has_told) = (FinalHealth { healed, ..FinalHealth::default() }, false);
        let (mut hops, mut catching_up_until) = (target.survey.health.depth(), None);
        let is_recovered = loop {
            health.nodes = discovery::health(target, &self.addresses).await;
            if !target.survey.primaries.is_empty() {
                health.primaries = discovery::primaries(target, &self.addresses).await;
            }
            for node in health.nodes.0.values_mut() {
                if let NodeHealth::Unanswered(error) = node {
                    *error = self.expanded.secrets.mask_text(error);
                }
            }
            for (log, offset) in health.nodes.offsets() {
                health.goals.entry(log).or_insert(offset);
            }
            let (comparison, waited) = (Comparison::of(&target.survey, &health), started.elapsed());
            let is_hidden = target.survey.primaries.is_empty() && lacks_grant(&health);
            let is_stopped = *self.stop.borrow() && !was_stopped;
            if is_stopped || is_hidden || comparison.is_final(&target.survey) {
                break comparison.is_recovered();
            }
            let is_awaited = comparison.is_catching_up
                && waited
                    < limit.min(*catching_up_until.get_or_insert(waited + waits::HEALTH_GRACE));
            if comparison.is_recovered() && !is_awaited {
                hops -= 1;
                if hops == 0 {
                    break true;
                }
                // In a chain, the last write has only now reached the log that the next replica reads.
                health.goals.clear();
                (limit, catching_up_until) = (limit.max(waited + 2 * PAUSE), None);
                continue;
            }
            if waited >= limit {
                health.deadline = deadline;
                break false;
            }
            if waited >= ANNOUNCED_AFTER && !std::mem::replace(&mut has_told, true) {
                let purpose = format!("for the cluster: {}", comparison.summary());
                announce(limit - waited, &purpose, has_failed);
            }
            sleep(PAUSE).await;
        };
        self.root.write_json(CLUSTER, &health).map_err(HarnessFault::unwritten)?;
        Ok(is_recovered)
    }
}
