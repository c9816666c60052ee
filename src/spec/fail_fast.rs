//! Where `--fail-fast` applies.

use splitbrain_checkers::verdict::Kind;

use super::{Check, RunSpec, WorkloadSpec, expect};

/// The nemesis event that records the violation at which the run was stopped.
pub(crate) const MARK: &str = "fail-fast";

/// Stores the option in the plan.
///
/// # Errors
/// If the plan has no command, and no check that can be made during the run.
pub(crate) fn enable(plan: &mut RunSpec) -> Result<(), String> {
    if let Some(lack) = lack(&plan.workload).filter(|_| !applies(plan)) {
        return Err(format!(
            "`--fail-fast` requires a register workload that checks `linearizable`, but `{}` {lack}. \
             Remove `--fail-fast`",
            plan.workload.name
        ));
    }
    plan.fail_fast = true;
    Ok(())
}

/// Whether the plan accepts the option.
pub(crate) fn applies(plan: &RunSpec) -> bool {
    plan.command.is_some() || lack(&plan.workload).is_none()
}

/// Why linearizability cannot be checked during the run, if it cannot.
fn lack(workload: &WorkloadSpec) -> Option<String> {
    match workload.data_type {
        other if !other.features().live_check => Some(format!("has type `{}`", other.name)),
        _ if !workload.checks.contains(&Check::Linearizable) => Some("does not check it".into()),
        _ if workload.clients == 0 => Some("has no clients".into()),
        _ => None,
    }
}

/// Whether a violation of linearizability stops the run.
pub(crate) fn is_armed(plan: &RunSpec) -> bool {
    plan.fail_fast && lack(&plan.workload).is_none() && excuse(plan).is_none()
}

/// What the option does in this plan, if it is set.
pub(crate) fn note(plan: &RunSpec) -> Option<String> {
    plan.fail_fast.then(|| match excuse(plan) {
        _ if plan.command.is_some() => {
            let or = if is_armed(plan) { " or `linearizable` is violated" } else { "" };
            format!("--fail-fast stops this run when the command fails{or}")
        }
        Some(kind) => format!("--fail-fast will not stop this run: `{kind}` allows stale reads"),
        None => "--fail-fast stops this run at the first violation of `linearizable`".into(),
    })
}

/// An expected verdict with which the run can pass although it is not linearizable.
fn excuse(plan: &RunSpec) -> Option<Kind> {
    expect::verdicts(&plan.workload.expect).find(|kind| match kind {
        Kind::AP | Kind::Mixed | Kind::Neither => true,
        Kind::CP | Kind::CHalts | Kind::SingleCopy | Kind::Inconclusive => false,
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::analysis::{Outcome, synthetic};
    use crate::spec::expect::Expectation;
    use crate::workload::REGISTRY;

    #[test]
    fn it_is_armed_exactly_if_the_outcome_does_not_excuse_a_violation() {
        for kind in Kind::ALL {
            let mut data = synthetic::stale_reads();
            data.plan.workload.expect = vec![Expectation::Verdict(kind)];
            assert!(!is_armed(&data.plan));
            enable(&mut data.plan).unwrap();
            let is_excused = Outcome::of(&data).excuse("linearizable").is_some();
            assert_eq!(is_armed(&data.plan), !is_excused, "{kind}");
        }
    }

    #[test]
    fn it_is_rejected_without_linearizable_registers() {
        let rejection = |change: fn(&mut RunSpec)| {
            let mut plan = synthetic::stale_reads().plan;
            change(&mut plan);
            enable(&mut plan).unwrap_err()
        };
        assert!(rejection(|plan| plan.workload.data_type = REGISTRY[1]).contains("has type `set`"));
        assert!(rejection(|plan| plan.workload.checks.clear()).contains("does not check it"));
        assert!(rejection(|plan| plan.workload.clients = 0).contains("has no clients"));
    }
}
