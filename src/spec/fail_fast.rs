//! Where `--fail-fast` applies.

use super::{Check, RunSpec, WorkloadSpec};

/// The nemesis event that records the violation at which the run was stopped.
pub const MARK: &str = "fail-fast";

/// Stores the option in the plan.
///
/// # Errors
/// If the plan has no command, and no check that can be made during the run.
pub fn enable(plan: &mut RunSpec) -> Result<(), String> {
    if let Some(lack) = lack(&plan.workload).filter(|_| !applies(plan)) {
        return Err(format!(
            "`--fail-fast` requires a command or a consistency check such as `linearizable`, but `{}` \
             {lack}. Remove `--fail-fast`",
            plan.workload.name
        ));
    }
    plan.fail_fast = true;
    Ok(())
}

/// Whether the plan accepts the option.
pub fn applies(plan: &RunSpec) -> bool {
    plan.command.is_some() || plan.workload.each().iter().any(|it| lack(it).is_none())
}

/// Why no model can be checked during the run, if none can.
fn lack(workload: &WorkloadSpec) -> Option<&'static str> {
    match models(workload).is_empty() {
        _ if workload.clients == 0 => Some("has no clients"),
        true => Some("has no such check"),
        false => None,
    }
}

/// The checks that need no final reads to be violated, as `` `a` or `b` ``.
fn models(workload: &WorkloadSpec) -> String {
    let is_model =
        |it: &&Check| !it.is_of_agreement() && !matches!(it, Check::Available | Check::Durable);
    let names = workload.checks.iter().filter(is_model).map(|it| format!("`{}`", it.as_str()));
    Vec::from_iter(names).join(" or ")
}

/// Whether each operation can be checked as it completes. Other workloads are checked at intervals.
pub fn is_incremental(workload: &WorkloadSpec) -> bool {
    workload.data_type.features().live_check && workload.checks.contains(&Check::Linearizable)
}

/// Whether a violated model stops the run.
pub fn is_armed(plan: &RunSpec) -> bool {
    plan.fail_fast && lack(&plan.workload).is_none() && !plan.workload.may_violate_linearizability()
}

/// What the option does in this plan, if it is set.
pub fn note(plan: &RunSpec) -> Option<String> {
    let models = models(&plan.workload);
    plan.fail_fast.then(|| match plan.workload.weak_verdict() {
        _ if plan.command.is_some() => {
            let or = if is_armed(plan) { &format!(" or {models} is violated") } else { "" };
            format!("--fail-fast stops this run when the command fails{or}")
        }
        Some(kind) => format!("--fail-fast will not stop this run: `{kind}` allows stale reads"),
        None if plan.workload.may_violate_linearizability() => {
            "--fail-fast will not stop this run: it allows stale reads or lost writes".into()
        }
        None if models.is_empty() => "--fail-fast has no check to apply".into(),
        None => format!("--fail-fast stops this run at the first violation of {models}"),
    })
}

#[cfg(test)]
mod tests {

    use super::*;
    use crate::sample;

    #[test]
    fn it_is_rejected_without_a_model_to_check() {
        let rejection = |change: fn(&mut RunSpec)| {
            let mut plan = sample::of_three_nodes();
            change(&mut plan);
            enable(&mut plan).unwrap_err()
        };
        let durable = rejection(|plan| plan.workload.checks = vec![Check::Durable]);
        assert!(durable.contains("has no such check"));
        assert!(rejection(|plan| plan.workload.clients = 0).contains("has no clients"));
    }
}
