//! The rules for a workload without clients or checks, which needs a `-- COMMAND`.

use super::{Problem, Subject, Unclear};
use crate::faults::TriggerEvent;
use crate::spec::WorkloadSpec;

/// Without a command, a workload needs clients and checks. Without clients, nothing may depend on their
/// operations.
pub(crate) fn problems(
    workload: &WorkloadSpec,
    unclear: Unclear,
    has_command: bool,
) -> Vec<Problem> {
    let mut problems = Vec::new();
    let mut add = |subject, message: &str, accepted: &str| {
        problems.push(Problem { subject, message: message.into(), accepted: accepted.into() });
    };
    if workload.clients > 0 {
        if workload.checks.is_empty() && !unclear.checks && !has_command {
            add(Subject::Checks, "the workload has no checks", "add `check: [linearizable]`");
        }
        return problems;
    }
    if !has_command {
        let accepted = "use at least `1`, or end the command line with `-- COMMAND`";
        add(Subject::Clients, "`clients` must not be zero without a command", accepted);
        return problems;
    }
    for &check in &workload.checks {
        let message = format!("`{}` has no operations to check with `clients: 0`", check.as_str());
        add(Subject::Check(check), &message, "remove the check, or add clients");
    }
    if workload.triggers().any(|trigger| trigger.event == TriggerEvent::WriteElsewhere) {
        let message = "a `write-elsewhere` trigger never fires with `clients: 0`";
        add(Subject::Clients, message, "use another trigger, or add clients");
    }
    problems
}
