//! `convergent`: after the faults all replicas agree, on values that the acknowledged writes explain.

use splitbrain_checkers::convergence::{self, Convergence};
use splitbrain_checkers::finding::Finding;
use splitbrain_checkers::history::History;

use super::{CheckDef, CheckResult, Context, Evidence, Label, Listing, Rank, Role};
use crate::spec::{Check, PhaseSpec, RunSpec};

pub(crate) static CONVERGENT: CheckDef = CheckDef {
    name: "convergent",
    role: Role::Convergence,
    evidence: Evidence::ALL,
    request: Some(Check::Convergent),
    listing: Listing::Always,
    label: Label::Negated,
    rank: |result, _| if result.shows_loss() { Rank::ReplicaLoss } else { Rank::Divergence },
    run,
};

fn run(def: &'static CheckDef, context: &Context<'_>) -> Option<CheckResult> {
    let (replicas, finding) = context.replicas.as_ref()?;
    Some(CheckResult { lost_writes: replicas.lost.len(), ..CheckResult::new(def, finding.clone()) })
}

/// Compares the nodes' replicas, for the types that have replica reads.
pub fn compare_replicas(plan: &RunSpec, history: &History) -> Option<(Convergence, Finding)> {
    let limit = plan.workload.phases.iter().find_map(|phase| match phase {
        PhaseSpec::Settle { limit } => Some(*limit),
        _ => None,
    });
    let data = plan.workload.data_type.copies?;
    let settings = convergence::Settings { limit, data, ..Default::default() };
    Some(convergence::check(history, &plan.target.nodes.database_names(), &settings))
}
