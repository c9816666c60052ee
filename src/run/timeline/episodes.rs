//! The end of an episode: the run waits for recovery, and compares the replicas before the next fault can
//! repair them. A hunt's run ends at the first outage, and omits the episodes for which it has no time left.

use std::time::Duration;

use futures::future::join_all;
use splitbrain_analysis::measure::recovery::{Goal, Standing};
use splitbrain_backend::attach::discovery;
use splitbrain_checkers::history::Value;
use splitbrain_spec::PhaseSpec;
use splitbrain_spec::hunt::LIGHT_LOAD_MARK;
use splitbrain_store::Ending;
use splitbrain_support::error::HarnessFault;
use splitbrain_support::screen::warn;
use splitbrain_support::text;
use splitbrain_workload::final_reads::comparison::Compared;

use super::ending::Shortcut;
use super::waiting::Wait;
use super::{Purpose, Stretch, Timeline, WorkloadState};
use crate::command::RunningCommand;
use crate::stopped;

/// A disagreement that lasts this long is reported as a suspicion.
const SUSPECT_AFTER: Duration = Duration::from_secs(3);

impl Timeline<'_> {
    /// Why the run should end before its first fault. Only on an existing cluster does a fault do harm, so a
    /// sandbox goes on as long as it can still find a violation.
    pub(super) fn obstacle(&self) -> Option<String> {
        let plan = self.whole.filter(|it| !it.request.overrides.consent.force)?;
        let no_fault = |reason: String| format!("{}{reason}", Ending::NO_FAULT);
        let voters = plan.missing_voters().and(plan.target.survey.missing_voters());
        // As for the analysis, a load spike is no part of the baseline.
        let has_spike =
            (0..self.phase).any(|it| plan.workload.rate_in(it) > plan.workload.rate_in(0));
        let baseline = || {
            // In the sandbox, faults do no harm and may still expose a store, but not a client that does not work.
            let has_own_client = self.workloads.iter().any(|it| it.plan.workload.shell.is_some());
            let tests_client = has_own_client && plan.decisions.covers_whole_run;
            let applies = (plan.target.is_attached() || tests_client) && !has_spike;
            applies.then(|| self.controller.baseline_failure())?.map(no_fault)
        };
        let command =
            self.has_command_failed_early().then(|| "the command had already failed".to_string());
        let address = self.address_failure.filter(|_| plan.limits_application_downtime());
        let address = address.map(|it| format!("the application's address serves nothing: {it}"));
        let known = voters.or(command).or(address).map(no_fault);
        let functions = || self.controller.function_failure().map(no_fault);
        known.or_else(|| self.controller.write_failure()).or_else(functions).or_else(baseline)
    }

    /// Whether the command has failed before the first fault, which will therefore not be injected.
    pub(super) fn has_command_failed_early(&self) -> bool {
        let first_fault = self.phases.iter().position(PhaseSpec::is_fault);
        first_fault.is_some_and(|it| self.phase <= it)
            && self.whole.is_some_and(|it| !it.request.overrides.consent.force)
            && self.command.as_ref().is_some_and(RunningCommand::has_failed)
    }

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
        let mut has_recovered = is_ready && self.await_service(self.recovery - light).await?;
        let was_overloaded = !has_recovered;
        if !has_recovered && !light.is_zero() && !*self.stop.borrow() {
            if is_ready && self.session.given_up().is_none() {
                let half = text::duration(light);
                self.suspicion.replace(Some(format!(
                    "the cluster has not recovered after {half}. It gets {half} more under light load"
                )));
                self.set_light_load(true);
                has_recovered = self.await_service(light).await?;
            }
            if !has_recovered {
                let waited = text::duration(self.recovery);
                return Ok(Some(Shortcut::Outage(match self.session.given_up() {
                    Some(node) => format!("{node} stays down"),
                    None => {
                        let code = self.workloads.iter().find_map(|it| it.plan.workload.code());
                        let client =
                            code.map(|it| format!(" or {}", it.name())).unwrap_or_default();
                        format!("the cluster{client} did not recover within {waited}")
                    }
                })));
            }
            self.session.mark(LIGHT_LOAD_MARK, Value::Nil)?;
            self.set_light_load(false);
            self.suspicion.take();
        }
        self.test_recovery().await?;
        self.look_for_two_primaries().await;
        if self.has_two_primaries {
            return Ok(None);
        }
        self.await_agreement().await?;
        // A schedule that does not wait for recovery means its next fault to hit it.
        if !has_recovered || !self.phases.get(self.phase + 1).is_some_and(PhaseSpec::is_fault) {
            return Ok(None);
        }
        let compared = join_all(self.workloads.iter().map(|it| self.compare_replicas(it))).await;
        if self.for_hunt && !was_overloaded {
            self.controller.restore_rate();
        }
        let agree = compared.iter().flatten().all(|it| it.agree);
        Ok((!agree).then_some(Shortcut::Disagreement(compared)))
    }

    /// Whether every workload is served again within the limit.
    async fn await_service(&mut self, limit: Duration) -> Result<bool, HarnessFault> {
        if !self.for_hunt {
            self.begin_wait(Wait::Recovery, limit);
        }
        let standings = self.await_recovery(&self.session.probers(), Goal::Service, limit).await?;
        self.current_wait.take();
        Ok(standings.iter().all(|it| *it == Standing::Back))
    }

    /// Asks the nodes for their roles, if the cluster's manager is known to leave two primaries after a heal.
    pub(super) async fn look_for_two_primaries(&mut self) {
        let survey = &self.target.survey;
        let had_one = survey.primaries.len().max(survey.health.primaries().len()) == 1;
        let Some(manager) = survey.unfenced_manager.as_ref().filter(|_| had_one) else { return };
        let shared = &self.session.shared;
        let primaries = discovery::primaries_by(&*shared.registers, &shared.cluster).await;
        let was_known = std::mem::replace(&mut self.has_two_primaries, primaries.len() > 1);
        if self.has_two_primaries && !was_known {
            let primaries =
                Vec::from_iter(primaries.iter().map(|it| self.session.topology.label(it)));
            warn(format!(
                "{} are primaries at once, and {manager} does not repair this. Stop the writes to the old one. \
                 The run has failed, and injects no further fault",
                text::list(&primaries)
            ));
        }
    }

    /// As [`WorkloadState::compare_replicas`]. `None` also if the run is stopped first.
    pub(super) async fn compare_replicas(&self, workload: &WorkloadState<'_>) -> Option<Compared> {
        let report = |keys: usize, quiet: Duration, limit: Duration| {
            if quiet >= SUSPECT_AFTER {
                let (keys, limit) = (text::count(keys, "key", "keys"), text::duration(limit));
                self.suspicion.replace(Some(format!(
                    "the replicas disagree on {keys}. The run fails if that lasts for {limit}"
                )));
            }
            self.report("comparing replicas");
        };
        let compared = tokio::select! {
            compared = workload.compare_replicas(report) => compared?,
            () = stopped(self.stop) => return None,
        };
        if compared.agree {
            self.suspicion.take();
        }
        Some(compared)
    }
}
