//! `eventual`: after the faults all replicas agree, on values that were written. `convergent` is
//! `eventual` and [`durable`] together.

use splitbrain_checkers::convergence::{Breach, Convergence, DataType};
use splitbrain_checkers::finding::Validity;
use splitbrain_checkers::history::Name;
use splitbrain_spec::{Check, RunSpec};
use splitbrain_store::recovery::{Outage, Service};
use splitbrain_support::text;

use super::{
    Anomaly, CheckDef, CheckResult, Context, Evidence, Label, Listing, Rank, Role, durable,
};
use crate::measure::replicas::{Answers, Difference, why_undecided};
use crate::unknown::Doubt;

pub(crate) static CONVERGENT: CheckDef = CheckDef {
    name: "convergent",
    role: Role::Convergence,
    evidence: Evidence::ALL,
    request: Some(Check::Convergent),
    listing: Listing::Always,
    label: Label::Negated,
    rank,
    run: convergent,
};

pub(crate) static EVENTUAL: CheckDef = CheckDef {
    name: "eventual",
    role: Role::Convergence,
    evidence: Evidence::ALL,
    request: Some(Check::EVENTUAL),
    listing: Listing::IfChecked,
    label: Label::Violated,
    rank,
    run: eventual,
};

fn rank(result: &CheckResult, plan: &RunSpec) -> Rank {
    match result.anomaly {
        // What the recipe documents is less of a finding than a violated model.
        Some(Anomaly::Divergence) if plan.may_diverge() => Rank::Divergence,
        Some(Anomaly::Invention { .. } | Anomaly::Divergence) => Rank::ReplicaState,
        _ if result.shows_loss() => Rank::ReplicaLoss,
        _ => Rank::Divergence,
    }
}

fn eventual(def: &'static CheckDef, context: &Context<'_>) -> Option<CheckResult> {
    let replicas = context.assessment.as_ref()?;
    let nodes = context.recorded.plan.target.nodes.replicas();
    let outages = context.processes.recovery.iter().flatten().next().map(|it| &it.outages[..]);
    let is_degraded = context.processes.cluster.iter().any(|it| !it.comparison.missing.is_empty());
    let divergence = match replicas.answers.agree {
        Some(false) if is_degraded => Some(Anomaly::DivergenceInOutage),
        Some(false) if outage_may_explain(outages, &nodes, &replicas.answers.differences) => {
            Some(Anomaly::DivergenceInOutage)
        }
        Some(false) => Some(Anomaly::Divergence),
        _ => None,
    };
    let invention = Anomaly::Invention { with_divergence: divergence == Some(Anomaly::Divergence) };
    let anomaly = replicas.invention.is_some().then_some(invention).or(divergence);
    let mut result = CheckResult { anomaly, ..CheckResult::new(def, replicas.eventual.clone()) };
    result.check = def.name.into();
    result.cause = context.replicas.as_ref().map(|(finals, _)| why_undecided(finals));
    Some(result)
}

/// Any failure to recover may explain a divergence, except the ready probe of a replica that agrees with the
/// majority. `outages` is `None` if the cluster recovered, and empty if it only stalled or stayed degraded.
fn outage_may_explain(
    outages: Option<&[Outage]>,
    replicas: &[Name],
    differences: &[Difference],
) -> bool {
    let agrees =
        |node: &Name| replicas.contains(node) && differences.iter().all(|it| it.node != *node);
    let is_unrelated = |it: &Outage| it.service == Service::Ready && agrees(&it.node);
    outages.is_some_and(|all| all.is_empty() || !all.iter().all(is_unrelated))
}

/// The counterexample of `eventual` comes first, because no expected verdict excuses it.
fn convergent(def: &'static CheckDef, context: &Context<'_>) -> Option<CheckResult> {
    let ((finals, all), mut result) = (context.replicas.as_ref()?, eventual(def, context)?);
    let answers = &context.assessment.as_ref()?.answers;
    if let Some(discarded) =
        discarded(&context.recorded.plan, finals, answers, context.durability())
    {
        result.summary = match result.validity {
            Validity::Invalid { .. } => format!("{}; {discarded}", result.summary),
            Validity::Unknown { .. } => format!("{discarded}; agreement is unknown"),
            Validity::Valid => format!("{discarded}; {}", result.summary),
        };
    }
    if all.validity.is_invalid() && !result.validity.is_invalid() {
        result.validity = all.validity.clone();
    }
    if result.validity.is_valid()
        && let Some(doubt) = undecided_loss(&context.recorded.plan, context.durability())
    {
        return Some(CheckResult::unknown(def, doubt));
    }
    (result.violations, result.keys) = (all.violations, all.keys.clone());
    Some(CheckResult {
        lost_writes: lost_updates(&context.recorded.plan, finals).count(),
        ..result
    })
}

/// Why `convergent` lacks the evidence of `durable`, if it does. The runs up to 0.3.0 do not need it.
pub(crate) fn undecided_loss(plan: &RunSpec, found: &durable::Durability) -> Option<Doubt> {
    found.open.clone().filter(|_| plan.decisions.tracks_loss)
}

/// The acknowledged writes that the final values do not reflect, in words.
pub fn discarded(
    plan: &RunSpec,
    finals: &Convergence,
    answers: &Answers,
    durability: &durable::Durability,
) -> Option<String> {
    let back = finals.breaches.iter().filter(|it| matches!(it, Breach::Resurrected { .. })).count();
    let (lost, sums) =
        (finals.lost.len(), answers.discarded.saturating_sub(finals.lost.len() + back));
    let parts = [
        (lost > 0).then(|| durable::loss_in_words(plan, lost, finals.acknowledged)),
        // A sum does not tell which increments it lacks, so only the audit of `durable` counts them.
        (sums > 0 && durability.lost > 0)
            .then(|| durable::loss_in_words(plan, durability.lost, durability.acknowledged)),
        (back > 0).then(|| reappeared(back)),
        (sums > 0).then(|| format!("{} out of bounds", text::count(sums, "counter", "counters"))),
    ];
    parts.into_iter().flatten().reduce(|all, part| format!("{all}, {part}"))
}

/// `3 removed values reappeared`.
pub(super) fn reappeared(values: usize) -> String {
    format!("{} reappeared", text::count(values, "removed value", "removed values"))
}

/// The key and the index of each lost write and of each undone delete.
pub fn lost_updates<'c>(
    plan: &RunSpec,
    finals: &'c Convergence,
) -> impl Iterator<Item = (&'c Name, u64)> + use<'c> {
    finals.lost.iter().map(|lost| (&lost.key, lost.write)).chain(undone_deletes(plan, finals))
}

/// The key and the index of each register's last delete, if it was undone.
pub(crate) fn undone_deletes<'c>(
    plan: &RunSpec,
    finals: &'c Convergence,
) -> impl Iterator<Item = (&'c Name, u64)> + use<'c> {
    undone(finals, plan.workload.data_type.copies == Some(DataType::Register))
}

/// The key and the index of each remove from a set that was undone.
pub(crate) fn undone_removes<'c>(
    plan: &RunSpec,
    finals: &'c Convergence,
) -> impl Iterator<Item = (&'c Name, u64)> + use<'c> {
    undone(finals, plan.workload.data_type.copies == Some(DataType::Set))
}

fn undone(finals: &Convergence, applies: bool) -> impl Iterator<Item = (&Name, u64)> {
    finals.breaches.iter().filter_map(move |breach| match breach {
        Breach::Resurrected { key, removed_by, .. } if applies => Some((key, *removed_by)),
        _ => None,
    })
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use splitbrain_checkers::history::Time;
    use splitbrain_store::recovery::Extent;

    use super::*;

    fn outage(node: &str, service: Service) -> Outage {
        Outage {
            node: node.into(),
            service,
            last_served: Time(0),
            since: Time(1),
            asked: Duration::from_secs(30),
            failures: 100,
            error: "timeout".into(),
            extent: Extent::Node,
        }
    }

    /// n3 differs from n1 and n2.
    fn explains(outages: Option<&[Outage]>) -> bool {
        let difference = Difference { node: "n3".into(), keys: 1, missing: 0 };
        outage_may_explain(outages, &["n1", "n2", "n3"].map(Name::from), &[difference])
    }

    #[test]
    fn a_failure_to_recover_may_explain_a_divergence() {
        assert!(explains(Some(&[])), "a stall");
        for related in [
            outage("n3", Service::Ready),
            outage("broker", Service::Ready),
            outage("n1", Service::Reads),
            outage("n1", Service::Writes),
            outage("n1", Service::ReplicaReads),
        ] {
            let outages = [related, outage("n2", Service::Ready)];
            assert!(explains(Some(&outages[..1])) && explains(Some(&outages)), "{outages:?}");
        }
    }

    #[test]
    fn a_recovery_and_the_ready_probes_of_agreeing_replicas_explain_no_divergence() {
        assert!(!explains(None));
        assert!(!explains(Some(&[outage("n1", Service::Ready), outage("n2", Service::Ready)])));
    }
}
