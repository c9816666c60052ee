//! The rate and the evidence of one workload, from the log of its recent operations.

use std::collections::BTreeMap;
use std::time::Duration;

use splitbrain_analysis::measure::{baseline, exceptions, rejected_writes};
use splitbrain_checkers::availability::{Standard, bound};
use splitbrain_checkers::history::{History, Operation, Outcome, Time, Value};
use splitbrain_checkers::partition::Partition;
use splitbrain_checkers::verdict::{Failover, Missing, Outlook};
use splitbrain_plan::partition_length;
use splitbrain_spec::config::recorded::RecordedSettings;
use splitbrain_spec::waits::RATE_SEARCH;
use splitbrain_spec::{PACE_MARK, RATE_MARK, RunSpec};
use splitbrain_support::error::HarnessFault;
use splitbrain_support::progress::INTERVAL;
use tokio::time::Instant;

use super::load::Load;
use super::rate::RateControl;
use super::refutation::Refutation;
use super::{SEARCH_INTERVAL, health, invoked_since};
use crate::clients::{ClientGroup, NodeClients};
use crate::session::Session;

/// For how long operations are kept, and before a partition that may be extended.
const RETAINED: Duration = Duration::from_secs(15);
/// A heal comes at most this long after the decision for it.
const HEAL_DELAY: Duration = Duration::from_millis(250);

pub(super) struct WorkloadControl<'a> {
    /// The workload's view.
    plan: RunSpec,
    group: &'a ClientGroup,
    session: &'a Session,
    /// The recent operations, including those in flight.
    log: History,
    /// Whether a write has succeeded, including those that have left the log.
    has_written: bool,
    /// `None` if the rate is fixed.
    control: Option<RateControl>,
    /// The rate of all clients, and the last update.
    applied: (f64, Time),
    /// `None` once the first rate is found.
    search_ends: Option<Instant>,
    /// When a lowered rate was found, which is where the baseline begins.
    lowered_at: Time,
    load: Load,
    stage: Stage,
    /// `None` until the baseline has ended.
    standard: Option<Standard>,
    /// The requests per second that a client sent in the baseline, if it had any.
    baseline_rate: Option<f64>,
    failover: Failover,
    failover_allowance: Duration,
    outlook: Outlook,
    refutation: Refutation,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Stage {
    /// The warm-up, and the load after the history.
    Unrecorded,
    Healthy,
    Faults {
        may_be_extended: bool,
    },
}

impl<'a> WorkloadControl<'a> {
    /// Lets the rate follow what the store serves, if the plan allows it. Call while the clients are paused.
    pub fn adapt_rate(&mut self) {
        let plan = &self.plan;
        let needed = partition_length::needed_rate(plan).map(|rate| plan.total_rate(rate));
        let planned =
            plan.workload.rate.filter(|_| plan.adapts_rate() && !self.group.clients.is_empty());
        self.control =
            planned.map(|it| RateControl::new(plan.total_rate(it), needed, plan.workload.timeout));
        self.search_ends = self.control.as_ref().map(|_| Instant::now() + RATE_SEARCH);
        self.apply_rate();
    }

    pub fn with_fixed_rate(
        plan: RunSpec,
        group: &'a ClientGroup,
        session: &'a Session,
    ) -> WorkloadControl<'a> {
        let (log, control, applied, search_ends, load, standard) = Default::default();
        let mut outlook = Outlook::default();
        outlook.is_excused = plan.workload.may_violate_linearizability();
        WorkloadControl {
            failover: plan.failover(&RecordedSettings::default()),
            failover_allowance: plan.target.failover_allowance,
            plan,
            group,
            session,
            log,
            has_written: false,
            control,
            applied,
            search_ends,
            lowered_at: Time(0),
            load,
            stage: Stage::Unrecorded,
            standard,
            baseline_rate: None,
            outlook,
            refutation: Refutation::default(),
        }
    }

    /// Takes the wait for a failover and its allowance from the servers' settings.
    pub fn set_failover(&mut self, settings: &RecordedSettings) {
        self.failover = self.plan.failover(settings);
        self.failover_allowance = self.plan.failover_allowance(settings);
    }

    pub fn has_warm_up(&self) -> bool {
        self.plan.has_warm_up() && self.group.serving().next().is_some()
    }

    pub fn start_warm_up(&mut self) -> Result<(), HarnessFault> {
        self.update()?;
        self.group.clients.iter().for_each(NodeClients::warm_up);
        Ok(())
    }

    /// Whether a warm-up of this length is enough.
    pub fn is_warm(&self, elapsed: Duration) -> bool {
        elapsed >= self.plan.target.warm_up && self.search_ends.is_none()
    }

    /// Call when the clients are paused. Fails if the target stores all keys in one object.
    pub async fn end_warm_up(&self) -> Result<(), HarnessFault> {
        self.group.shared.tally.seen.stop_collecting();
        let Some(first) = self.group.serving().next() else { return Ok(()) };
        first.keeps_keys_apart().await.map_err(HarnessFault::Sandbox)
    }

    /// Call before the first recorded operation.
    ///
    /// # Errors
    /// If the history cannot be written.
    pub fn start(&mut self) -> Result<(), HarnessFault> {
        self.group.shared.tally.seen.collect(&mut self.log.operations);
        self.log.operations.clear();
        self.stage = Stage::Healthy;
        if let Some(control) =
            self.control.as_mut().filter(|_| !self.plan.workload.network.is_empty())
        {
            control.forget_latencies(self.plan.workload.timeout);
        }
        if self.search_ends.is_none() { self.mark_found_rate() } else { Ok(()) }
    }

    /// Records the result of the search, unless it is the planned rate.
    fn mark_found_rate(&mut self) -> Result<(), HarnessFault> {
        let rate = self.control.as_ref().map(|it| it.rate);
        let Some(lower) = rate.filter(|it| *it < self.planned_rate()) else { return Ok(()) };
        self.lowered_at = self.now();
        self.group.shared.mark(RATE_MARK, Value::Int(lower.round() as i64))
    }

    /// The time until the next [`update`](Self::update) is due.
    pub fn interval(&self) -> Duration {
        if self.search_ends.is_some() { SEARCH_INTERVAL } else { INTERVAL }
    }

    /// Collects the clients' reports and adapts the rate.
    ///
    /// # Errors
    /// If the history cannot be written.
    pub fn update(&mut self) -> Result<(), HarnessFault> {
        let (session, now, operations) = (self.session, self.now(), &mut self.log.operations);
        session.discard_samples();
        self.group.shared.tally.seen.collect(operations);
        self.has_written = self.has_written
            || rejected_writes::writes(&self.plan.workload, operations)
                .any(|it| it.outcome == Outcome::Ok);
        let is_needed = self.stage == Stage::Faults { may_be_extended: true };
        if !is_needed && operations.first().is_some_and(|it| it.invoke + 2 * RETAINED < now) {
            operations.retain(|it| it.invoke + RETAINED >= now);
        }
        let seconds = now.since(std::mem::replace(&mut self.applied.1, now)).as_secs_f64();
        let Some(control) = &mut self.control else { return Ok(()) };
        control.update(operations, now, |since| session.heart.between(since, now).is_busy());
        let (rate, is_recorded) = (control.rate, self.stage != Stage::Unrecorded);
        let is_first =
            self.search_ends.take_if(|end| control.is_found() || Instant::now() >= *end).is_some();
        let (previous, has_changed) = (self.applied.0, self.apply_rate());
        let share = rate / self.planned_rate();
        let is_measured = is_recorded && self.search_ends.is_none();
        let nodes = session.topology.database().iter();
        let completed = nodes.map(|node| self.group.shared.tally.seen.total(node).attempted).sum();
        if !is_measured {
            self.load.skip(completed);
            return Ok(());
        }
        self.load.add(seconds, previous, completed, self.stage == Stage::Healthy);
        match is_first {
            true => self.mark_found_rate(),
            false if has_changed => {
                self.group.shared.mark(PACE_MARK, Value::Int((100.0 * share).round() as i64))
            }
            _ => Ok(()),
        }
    }

    /// Whether the rate has changed.
    fn apply_rate(&mut self) -> bool {
        let rate = self.control.as_ref().map(|it| it.rate).filter(|rate| *rate != self.applied.0);
        let Some(rate) = rate else { return false };
        self.applied.0 = rate;
        let per_client =
            self.plan.workload.rate.map(|planned| planned * (rate / self.planned_rate()));
        self.group.clients.iter().for_each(|clients| clients.set_rate(per_client));
        true
    }

    fn planned_rate(&self) -> f64 {
        self.plan.total_rate(self.plan.workload.rate.unwrap_or_default())
    }

    pub fn has_found_rate(&self) -> bool {
        self.control.as_ref().is_none_or(RateControl::is_found)
    }

    /// Whether a check during a partition has found a violation that no expected verdict excuses.
    pub fn has_failed(&self) -> bool {
        self.outlook.is_refuted && !self.outlook.is_excused
    }

    /// Whether every node serves, so that the first fault can begin.
    pub fn is_well(&self) -> bool {
        self.are_nodes_serving() && self.rejected_writes().is_none()
    }

    fn are_nodes_serving(&self) -> bool {
        let is_usual = |error: &str| self.group.shared.duties.reads.is_usual_refusal(error);
        health::is_well(&self.log.operations, self.now() - self.latency_bound(), is_usual)
    }

    /// A run with a command has a result even if its clients cannot write.
    fn rejected_writes(&self) -> Option<(usize, &Operation)> {
        let applies = !self.has_written && self.plan.command.is_none();
        applies.then(|| rejected_writes::find(&self.plan.workload, &self.log.operations))?
    }

    /// Why no fault should be injected, if every write so far has failed.
    pub fn write_failure(&self) -> Option<String> {
        let (_, write) = self.rejected_writes().filter(|(count, _)| *count >= health::ENOUGH)?;
        let error = self.group.shared.recorder.mask_error(write.error.as_deref()?);
        Some(self.plan.attributed(&format!("every `{}` failed before any fault: {error}", write.f)))
    }

    /// Why the run cannot pass, if the functions of its `code` no longer succeed.
    pub fn function_failure(&self) -> Option<String> {
        self.plan.workload.code().filter(|_| self.plan.command.is_none())?;
        Some(self.plan.attributed(&exceptions::persistent(&self.log.operations)?))
    }

    /// Why the run cannot pass, if too few operations have had a usable response so far.
    pub fn baseline_failure(&self) -> Option<String> {
        let baseline = baseline::within(&self.log.operations, self.lowered_at..self.now());
        let reason = baseline.failure(&self.plan).filter(|_| self.plan.command.is_none())?;
        Some(self.plan.attributed(&self.group.shared.recorder.mask_error(&reason)))
    }

    /// As [`health::has_served`]. Unlike [`is_well`](Self::is_well), it does not wait for the latency bound.
    pub fn has_served(&self) -> bool {
        health::has_served(&self.log.operations)
    }

    pub fn faults_begin(&mut self, may_be_extended: bool) {
        // The baseline of a partition lasts until its rules are commanded, which may be seconds later.
        if !may_be_extended {
            self.end_baseline(&[]);
        }
        (self.stage, self.search_ends) = (Stage::Faults { may_be_extended }, None);
        // A hunt needs no CAP verdict, and finds more races at a higher rate.
        let is_rated = may_be_extended && !self.plan.for_hunt;
        self.control.iter_mut().for_each(|control| control.fault_begins(is_rated));
    }

    /// Sets the standard, once: as of the first partition, or else as of now.
    fn end_baseline(&mut self, partitions: &[Partition]) {
        if self.standard.is_none() {
            let end = partitions.first().map_or(self.now(), |it| it.commanded);
            let bound = bound::of_run(&self.log, partitions, self.plan.workload.timeout);
            let (topology, allowance) = (&self.session.topology, self.failover_allowance);
            let standard =
                Standard::new(&self.log.operations, end, &topology.serving(), bound, allowance);
            self.standard = Some(
                standard.with_storage(&topology.storage()).with_voters(&topology.known_voters()),
            );
            self.baseline_rate = highest_rate(&self.log.operations, end)
                .map(|of_node| of_node / self.plan.workload.clients as f64);
        }
    }

    /// Call before the heal.
    pub fn faults_end(&mut self) -> Result<(), HarnessFault> {
        let now = self.now();
        self.control.iter_mut().for_each(|control| control.fault_ends(now));
        // First, so that the log keeps the operations of the partition until it has healed.
        self.update()?;
        self.stage = Stage::Healthy;
        Ok(())
    }

    /// Call when the cluster has recovered. The next update applies the rate.
    pub fn restore_rate(&mut self) {
        let now = self.now();
        self.control.iter_mut().for_each(|control| control.restore(now));
    }

    /// Call after the heal of a partition that could be extended, before the next update.
    pub fn partition_healed(&mut self) {
        let seen = &self.group.shared.tally.seen;
        seen.collect(&mut self.log.operations);
        let partition = seen.latest_partition();
        self.end_baseline(partition.as_slice());
        if let Some((partition, standard)) = partition.zip(self.standard.as_ref()) {
            self.outlook.add(&self.log.operations, &partition, standard);
        }
    }

    /// What the current partition has yet to show. `length` is its `for`.
    pub fn missing(&mut self, length: Duration) -> Option<Missing> {
        // The partition may be extended only for the sake of another workload.
        if self.plan.member.is_some() && !self.plan.workload.judges_availability() {
            return None;
        }
        let now = self.applied.1;
        let partition = self.group.shared.tally.seen.latest_partition()?;
        self.end_baseline(std::slice::from_ref(&partition));
        if self
            .baseline_rate
            .is_some_and(|it| partition_length::ends_on_time(&self.plan, length, it))
        {
            return None;
        }
        self.outlook.is_void |= self.group.shared.tally.seen.has_unverified_partition()
            || self.plan.target.survey.missing_voters().is_some();
        let missing = self.missing_with(self.outlook, &partition)?;
        if missing == Missing::SteadyState {
            self.control.iter_mut().for_each(|control| control.back_off(now));
        }
        let mut refuted = self.outlook;
        refuted.is_refuted = true;
        let is_final = !self.outlook.is_refuted
            && self.missing_with(refuted, &partition).is_none()
            && self.refutation.poll(&self.plan, &self.group.folder, partition.began, now);
        self.outlook.is_refuted |= is_final;
        (!is_final).then_some(missing)
    }

    fn missing_with(&self, outlook: Outlook, partition: &Partition) -> Option<Missing> {
        let (workload, standard) = (&self.plan.workload, self.standard.as_ref()?);
        let failover = workload.may_get_cap_verdict().then_some(self.failover);
        [self.applied.1, self.applied.1 + HEAL_DELAY].into_iter().find_map(|heal_commanded| {
            let partition = Partition { heal_commanded, ..partition.clone() };
            outlook.missing(&self.log.operations, &partition, standard, failover)
        })
    }

    /// The invocation of the oldest operation since this time that was in flight at the last update.
    pub fn in_flight(&self, since: Time) -> Option<Time> {
        let recent = invoked_since(&self.log.operations, since);
        recent.iter().find(|it| it.complete.is_none()).map(|it| it.invoke)
    }

    /// The mean rate so far, if it is below the planned one.
    pub fn lowered_rate(&self) -> Option<f64> {
        let control = self.control.as_ref()?;
        self.load.lowered_rate(self.planned_rate(), control.rate)
    }

    /// Call at the end of the history. Returns the plan with the mean rate.
    pub fn finish(&mut self) -> RunSpec {
        self.stage = Stage::Unrecorded;
        if self.control.is_none() {
            return self.plan.clone();
        }
        let lowered = self.lowered_rate().map(|rate| two_digits(rate / self.plan.total_rate(1.0)));
        self.plan.with_served_rate(lowered)
    }

    fn latency_bound(&self) -> Duration {
        bound::of_run(&self.log, &[], self.plan.workload.timeout)
    }

    fn now(&self) -> Time {
        self.group.shared.clock.now()
    }
}

/// The requests per second of the busiest node's clients before `end`. `None` if they sent none.
fn highest_rate(operations: &[Operation], end: Time) -> Option<f64> {
    let mut counts = BTreeMap::<_, u32>::new();
    for operation in operations.iter().filter(|it| it.invoke < end) {
        *counts.entry(&operation.node).or_default() += 1;
    }
    let seconds = end.since(operations.first()?.invoke).as_secs_f64();
    Some(f64::from(counts.into_values().max()?) / seconds)
}

/// Rounds down to two significant digits.
fn two_digits(rate: f64) -> f64 {
    let exponent = rate.log10().floor() as i32 - 1;
    format!("{}e{exponent}", (rate / 10f64.powi(exponent)).floor()).parse().unwrap_or(rate)
}
