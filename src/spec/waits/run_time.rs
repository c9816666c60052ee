//! How long a run takes.

use std::time::Duration;

use splitbrain_faults::{FaultSpec, NodeState};

use super::{AFTER_REQUESTS, BASELINE, HEALTH_GRACE, LEADER_LOOKUP, RATE_SEARCH, RECONNECT, Waits};
use crate::command::OVERTIME;
use crate::{PhaseSpec, RunSpec, cap_phases, hunt};

/// What the start of the cluster, the final reads and the analysis usually take together.
const USUAL_OVERHEAD: Duration = Duration::from_secs(4);
/// A longer `repair-time` allows for a rare case, such as a failed rejoin.
const USUAL_REPAIR_LIMIT: Duration = Duration::from_secs(60);
/// A partition counts until this long before its heal, if the nodes respond quickly.
const LATENCY_BOUND: Duration = Duration::from_secs(1);
/// For the start of the cluster and the run's other steps that have no deadline, such as its analysis.
const OVERHEAD: Duration = Duration::from_secs(30);
/// For a server to stop and start again, and for a command that is a fault.
const RESTART: Duration = Duration::from_secs(30);
/// For the user's command to exit after it was terminated.
const TERMINATION: Duration = Duration::from_secs(10);

/// The duration of one run, or of one round.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RunTime {
    /// With a store that serves the planned rate, and fails over within its allowance.
    pub expected: Duration,
    /// With every wait at its limit. Only a slow start, heal or cleanup, and final reads that are answered more
    /// slowly than the workload's requests, can take longer: they are never cut off.
    pub maximum: Duration,
}

impl RunTime {
    pub fn of(plan: &RunSpec) -> RunTime {
        RunTime { expected: expected(plan), maximum: maximum(plan) }
    }
}

fn warm_up(plan: &RunSpec) -> Duration {
    let has_warm_up = plan.views().iter().any(RunSpec::has_warm_up);
    if has_warm_up { plan.target.warm_up } else { Duration::ZERO }
}

fn expected(plan: &RunSpec) -> Duration {
    let views = plan.views();
    let rated = views.iter().filter(|it| it.workload.judges_availability());
    let margins = plan.target.failover_allowance + LATENCY_BOUND;
    let needed = rated.filter_map(|it| it.workload.time_to_rate(margins)).max().unwrap_or_default();
    let phases = &plan.workload.phases;
    let mut total = USUAL_OVERHEAD + warm_up(plan);
    total += phases.iter().filter(|it| !it.is_settle()).map(PhaseSpec::length).sum::<Duration>();
    for phase in cap_phases(phases).into_iter().map(|number| &phases[number]) {
        total += needed.min(phase.longest()).saturating_sub(phase.length());
    }
    total + usual_repair(plan) + plan.workload.crash_states
}

/// The target's `repair-time` is a limit, so the final reads wait for about half of what the phases leave of it.
fn usual_repair(plan: &RunSpec) -> Duration {
    let phases = &plan.workload.phases;
    let Some(last_fault) = phases.iter().rposition(PhaseSpec::is_fault) else {
        return Duration::ZERO;
    };
    let healthy = phases[last_fault + 1..].iter().filter(|it| !it.is_settle());
    let healthy: Duration = healthy.map(PhaseSpec::length).sum();
    let compares = plan.views().iter().any(RunSpec::watches_agreement);
    let repair = plan.target.replication.repair_time.filter(|_| compares);
    repair.unwrap_or_default().min(USUAL_REPAIR_LIMIT).saturating_sub(healthy) / 2
}

fn maximum(plan: &RunSpec) -> Duration {
    let phases = &plan.workload.phases;
    let mut total = OVERHEAD + warm_up(plan).max(RATE_SEARCH) + BASELINE;
    let (after_fault, before_fault) = (after_fault(plan), before_later_fault(plan));
    let mut has_had_fault = false;
    for (number, phase) in phases.iter().enumerate() {
        match phase {
            PhaseSpec::Faults { .. } => {
                total += longest_fault_phase(plan, phase);
                has_had_fault = true;
            }
            PhaseSpec::Healthy { length, .. } => {
                total += *length + recovery_test(plan);
                if has_had_fault {
                    total += after_fault;
                }
                if has_had_fault && phases.get(number + 1).is_some_and(PhaseSpec::is_fault) {
                    total += before_fault;
                }
            }
            PhaseSpec::Settle { .. } => {}
        }
    }
    total + command(plan) + ending(plan) + crash_states(plan)
}

/// The first probes and the last state, which has two restarts, can each wait for a write and for reads.
fn crash_states(plan: &RunSpec) -> Duration {
    match plan.workload.searches_crash_states() {
        true => plan.workload.crash_states + OVERHEAD + 6 * plan.recovery_deadline(),
        false => Duration::ZERO,
    }
}

fn longest_fault_phase(plan: &RunSpec, phase: &PhaseSpec) -> Duration {
    let of_fault = |fault: &FaultSpec| {
        let is_slow =
            fault.kind().is_some_and(|it| it.is_command() || it.leaves == NodeState::Ended);
        let mut each = if is_slow { RESTART } else { Duration::ZERO };
        if fault.reconfigures() {
            each += plan.recovery_deadline();
        }
        each * fault.turns(phase.length()).len().max(1) as u32
    };
    // The faults of a phase are concurrent.
    let slowest = phase.faults().iter().map(of_fault).max().unwrap_or_default();
    LEADER_LOOKUP + phase.longest() + slowest
}

/// `await-recovery` waits for the nodes to be ready, and then for them to serve.
fn after_fault(plan: &RunSpec) -> Duration {
    2 * plan.recovery_wait()
}

/// The replicas are compared between two faults, once all of them respond.
fn before_later_fault(plan: &RunSpec) -> Duration {
    let of_workload = |view: &RunSpec| {
        let under_load = view.agreement_wait().map(|it| it + plan.recovery_deadline());
        under_load.or(hunt::comparison_limit(view))
    };
    plan.views().iter().filter_map(of_workload).max().unwrap_or_default()
}

/// One execution of a command with `--after-recovery`.
fn recovery_test(plan: &RunSpec) -> Duration {
    let limit = plan.command.as_ref().filter(|it| it.after_recovery).and_then(|it| it.limit());
    limit.map_or(Duration::ZERO, |limit| RECONNECT + LEADER_LOOKUP + limit + TERMINATION)
}

/// For how long the user's command can outlast the phases.
fn command(plan: &RunSpec) -> Duration {
    match &plan.command {
        None => Duration::ZERO,
        Some(command) if command.after_recovery => plan.recovery_wait() + recovery_test(plan),
        Some(command) => command.limit().unwrap_or(OVERTIME) + TERMINATION + AFTER_REQUESTS,
    }
}

fn ending(plan: &RunSpec) -> Duration {
    let waits = Waits::new(plan, plan.recovery_deadline());
    let mut total = waits.recovery + waits.settle + waits.final_reads + waits.silence;
    if plan.decisions.is_round {
        // The keys of earlier rounds are read, and then those that seem lost.
        total += 2 * waits.settle;
    }
    if plan.target.is_attached() {
        // Its deadline counts from the last heal, as that of the load does.
        total += HEALTH_GRACE;
    }
    total
}

impl RunSpec {
    /// How much longer a healthy phase after a fault may wait for the cluster to recover.
    pub fn recovery_wait(&self) -> Duration {
        if !self.workload.await_recovery && !self.tests_after_recovery() {
            return Duration::ZERO;
        }
        self.views().iter().map(|it| it.target.recovery_time()).max().unwrap_or_default()
    }
}
