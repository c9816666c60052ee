//! Runs the checks of a recorded run, and derives its CAP verdict.

use splitbrain_checkers::availability::Availability;
use splitbrain_checkers::checker::Options;
use splitbrain_checkers::convergence::Convergence;
use splitbrain_checkers::finding::Finding;
use splitbrain_checkers::ladder::{Model, Standing};
use splitbrain_checkers::verdict::{Inputs, Verdict};
use splitbrain_workload::final_reads::settle_start;

use super::checks::convergent::CONVERGENT;
use super::checks::linearizable::LINEARIZABLE;
use super::checks::{CheckDef, CheckResult, Role, durable};
use super::context::Context;
use super::{cap, checks, evidence, unverified};
use crate::input::history;
use crate::input::history::Promises;
use crate::input::recorded::Recorded;
use crate::measure::isolation::Isolation;
use crate::measure::{fault_stats, isolation, replicas};
use crate::unknown::{Cause, Doubt};

/// What the checkers say of it.
pub(crate) struct Judged {
    /// Why the recording is not the whole run, if it is not.
    pub incomplete: Option<Doubt>,
    pub cluster: crate::cluster::ClusterHistory,
    pub checks: Vec<&'static CheckDef>,
    pub findings: Vec<CheckResult>,
    pub availability: Availability,
    pub convergence: Option<Convergence>,
    pub replicas: Option<replicas::Replicas>,
    pub promises: Option<Promises>,
    pub isolation: Option<Isolation>,
    pub verdict: Verdict,
    /// Why the verdict is inconclusive, if it is.
    pub verdict_cause: Option<Cause>,
    pub fault_stats: Vec<fault_stats::FaultStats>,
    pub unverified: Vec<Doubt>,
    pub durability: durable::Durability,
}

impl Judged {
    pub(crate) fn finding(&self, role: Role) -> Option<&Finding> {
        checks::with_role(&self.findings, role).map(|result| &result.finding)
    }
}

pub(crate) fn judge(mut context: Context<'_>, checks: Vec<&'static CheckDef>) -> Judged {
    let mut findings = checks::run_all(&checks, &context);
    context.gaps.attribute_early_end(&mut findings);
    let Context { recorded, gaps, .. } = &context;
    let Recorded { plan, partitions, faults, .. } = recorded;
    let history = context.history();
    let linearizable = checks::with_role(&findings, Role::LINEARIZABILITY);
    // The verdict uses the replicas even if only `durable` has asked for them.
    let replicas = context.replicas.as_ref();
    let convergent = replicas.map(|(_, finding)| gaps.weaken(&CONVERGENT, finding.clone()));
    let inputs = Inputs {
        history,
        partitions,
        availability: &context.availability.0,
        linearizable: linearizable.map(|result| &result.finding),
        convergence: replicas.map(|(replicas, _)| replicas).zip(convergent.as_ref()),
    };
    let (mut verdict, mut verdict_cause) = cap::verdict(recorded, &inputs, gaps);
    let mut fault_stats = fault_stats::measure(recorded, &context.cluster, inputs.availability);
    let unverified = [
        unverified::unverified(recorded, &verdict, &mut fault_stats),
        cap::bypassed(recorded, &inputs),
    ]
    .concat();
    if !faults.is_empty() && !partitions.is_empty() {
        (verdict, verdict_cause) = cap::before_other_faults(&context, inputs);
    }
    let assessment = context
        .assessment
        .clone()
        .map(|it| replicas::Replicas { eventual: gaps.weaken(&CONVERGENT, it.eventual), ..it });
    let eventual = assessment.as_ref().map(|it| &it.eventual);
    let promises = linearizable
        .and_then(|it| Some(promises(&context, eventual)?.with_linearizability(&it.finding)));
    let data_type = plan.workload.data_type;
    let options = Options { initial: (data_type.beginning)(), ..context.options.clone() };
    let mut durability = context.durability().clone();
    // A check gets this reason from the gaps, but a limit needs it too.
    durability.open = durability.open.or_else(|| {
        evidence::missing_work(&checks, &plan.workload, history, faults).map(|it| it.summary)
    });
    Judged {
        isolation: isolation::isolation(
            history,
            data_type.model,
            &options,
            gaps.first().map(|it| &*it.message),
        ),
        durability,
        incomplete: context.gaps.incomplete,
        cluster: context.cluster,
        availability: context.availability.0,
        replicas: assessment,
        convergence: context.replicas.map(|(replicas, _)| replicas),
        checks,
        findings,
        promises,
        verdict,
        verdict_cause,
        fault_stats,
        unverified,
    }
}

/// The models below linearizability and the staleness of reads, for registers.
fn promises(context: &Context<'_>, eventual: Option<&Finding>) -> Option<Promises> {
    let Recorded { plan, reading, .. } = context.recorded;
    if !plan.workload.data_type.features().consistency_ladder {
        return None;
    }
    let mut promises = history::promises(reading)?;
    if let Some(eventual) = eventual {
        // A client's stale read before the final reads only shows that the replicas took their time.
        let settle = settle_start(&reading.history);
        for step in promises.ladder.steps.iter_mut().filter(|it| it.model == Model::Eventual) {
            let witness = step.finding.as_ref().and_then(|it| it.validity.witness());
            if !eventual.validity.is_invalid()
                && witness.is_some_and(|it| it.operations.iter().any(|it| it.invoke < settle))
            {
                let holds = eventual.validity.is_valid();
                step.standing = if holds { Standing::NotRefuted } else { Standing::Unknown };
                step.finding = Some(eventual.clone());
            }
        }
        promises.ladder.include_convergence(eventual);
    }
    if context.gaps.first().is_some() {
        promises = promises.of_a_part();
        for step in promises.ladder.steps.iter_mut().chain(&mut promises.ladder.beside) {
            step.finding = step.finding.take().map(|it| context.gaps.weaken(&LINEARIZABLE, it));
        }
    }
    Some(promises)
}
