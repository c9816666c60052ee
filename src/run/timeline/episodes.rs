//! The end of an episode: the run waits for recovery, and compares the replicas before the next fault can
//! repair them. A hunt's run ends at the first outage, and omits the episodes for which it has no time left.

use std::time::Duration;

use splitbrain_checkers::history::Value;

use super::{Purpose, Stretch, Timeline};
use crate::analysis::recovery::{Goal, Standing};
use crate::run::clients::{NodeClients, settle_clients};
use crate::run::stopped;
use crate::spec::PhaseSpec;
use crate::spec::hunt::LIGHT_LOAD_MARK;
use crate::store::Ending;
use crate::support::error::HarnessFault;
use crate::support::text;
use crate::workload::final_reads::comparison::{Compared, Comparison, sample};

/// A disagreement that lasts this long is reported as a suspicion.
const SUSPECT_AFTER: Duration = Duration::from_secs(3);

/// Why the rest of the schedule is left out.
pub(super) enum Shortcut {
    /// The message says what did not recover.
    Outage(String),
    /// With the time that is left for the final reads.
    Disagreement(Duration),
}

impl Timeline<'_> {
    /// The plan's time limit includes the start-up of the cluster.
    pub fn deduct_startup(&mut self, startup: Duration) {
        self.time_limit = self.time_limit.map(|limit| limit.saturating_sub(startup));
    }

    /// Between two episodes, removes the remaining ones if another of the mean length would exceed the time
    /// limit. The run then ends as usual, so it has a result.
    pub(super) fn omit_late_episodes(&mut self) {
        let (played, remaining) = self.phases.split_at(self.phase);
        let ends_episode = |pair: &[PhaseSpec]| pair[0].is_fault() && !pair[1].is_fault();
        if let Some(limit) = self.time_limit
            && played.windows(2).next_back().is_some_and(ends_episode)
            && let Some(last) = remaining.iter().rposition(PhaseSpec::is_fault)
        {
            let episodes = played.windows(2).filter(|pair| ends_episode(pair)).count() as u32;
            let elapsed = self.began.elapsed();
            if elapsed + elapsed / episodes > limit {
                let omitted = self.phases.drain(self.phase..=self.phase + last);
                self.total = self.total.saturating_sub(omitted.map(|it| it.length()).sum());
            }
        }
    }

    /// Plays a healthy phase that follows a fault.
    pub(super) async fn end_episode(
        &mut self,
        length: Duration,
    ) -> Result<Option<Shortcut>, HarnessFault> {
        let is_ready = self.recovery.is_zero() || self.await_readiness().await?;
        let stretch = Stretch { purpose: Purpose::Healthy, least: length, most: length };
        self.wait(stretch, |_| None).await?;
        // A hunt spends half of the time under light load, so that an overload does not count as an outage.
        let light = if self.for_hunt { self.recovery / 2 } else { Duration::ZERO };
        let mut has_recovered = is_ready
            && self.await_recovery(Goal::Service, self.recovery - light).await? == Standing::Back;
        if !has_recovered && !light.is_zero() && !*self.stop.borrow() {
            if is_ready && self.prober.given_up().is_none() {
                let half = text::duration(light);
                self.suspicion.replace(Some(format!(
                    "the cluster has not recovered after {half}. It gets {half} more under light load"
                )));
                self.set_light_load(true);
                let standing = self.await_recovery(Goal::Service, light).await?;
                has_recovered = standing == Standing::Back;
            }
            if !has_recovered {
                let waited = text::duration(self.recovery);
                return Ok(Some(Shortcut::Outage(match self.prober.given_up() {
                    Some(node) => format!("{node} stays down"),
                    None => format!("the cluster did not recover within {waited}"),
                })));
            }
            self.session.mark(LIGHT_LOAD_MARK, Value::Nil)?;
            self.set_light_load(false);
            self.suspicion.take();
        }
        self.test_recovery().await?;
        self.await_agreement().await?;
        // A schedule that does not wait for recovery means its next fault to hit it.
        if !has_recovered || !self.phases.get(self.phase + 1).is_some_and(PhaseSpec::is_fault) {
            return Ok(None);
        }
        let compared = self.compare_replicas().await;
        Ok(compared.filter(|it| !it.agree).map(|it| Shortcut::Disagreement(it.left)))
    }

    /// Pauses the clients and compares the replicas. `None` if this run compares none, or is stopped first.
    pub(super) async fn compare_replicas(&mut self) -> Option<Compared> {
        let (limit, session) = (self.comparison_limit?, self.session);
        session.clients.iter().for_each(NodeClients::pause);
        let objects = &session.shared.objects;
        let all = objects.keys();
        let keys = sample(&all, self.compared_keys);
        // The keys in use are written again before they retire.
        self.compared_keys = all.len().saturating_sub(objects.slots());
        let report = |keys: usize, quiet: Duration| {
            if quiet >= SUSPECT_AFTER {
                let (keys, limit) = (text::count(keys, "key", "keys"), text::duration(limit));
                self.suspicion.replace(Some(format!(
                    "the replicas disagree on {keys}. The run fails if that lasts for {limit}"
                )));
            }
            self.report("comparing replicas");
        };
        let nodes = settle_clients(&session.clients, |it| it.reads_replica);
        let data_type = session.shared.workload.data_type;
        let comparison = Comparison { nodes: &nodes, data_type, limit, report: &report };
        let compared = tokio::select! {
            compared = comparison.run(keys, session.pause_clients()) => compared,
            () = stopped(self.stop) => return None,
        };
        if compared.agree {
            self.suspicion.take();
        }
        Some(compared)
    }

    /// Records what the checks need to judge the cause, and ends the run.
    pub(super) async fn cut_short(&mut self, shortcut: Shortcut) -> Result<Ending, HarnessFault> {
        self.finish_command().await?;
        let message = match shortcut {
            Shortcut::Outage(message) => {
                self.end().await?;
                self.verify_recovery().await?;
                message
            }
            Shortcut::Disagreement(left) => {
                self.settle(left).await?;
                self.end().await?;
                "the replicas kept disagreeing after an episode".into()
            }
        };
        Ok(if *self.stop.borrow() {
            Ending::Interrupted
        } else {
            Ending::Fault { message, log: None }
        })
    }
}
