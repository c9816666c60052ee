//! Which faults a cluster that is up can be given. Some need it to have been started for them.

use crate::faults::{FaultSpec, RecoveredBy, Timing};
use crate::spec::RunSpec;

/// Why the only fault of `wanted` cannot be injected into the cluster that `running` started.
pub fn rejection(
    running: &RunSpec,
    wanted: &RunSpec,
    spec: &FaultSpec,
    text: &str,
) -> Option<String> {
    if (Timing { lasts: Default::default(), ..spec.timing.clone() }) != Timing::default() {
        return Some(
            "`inject` does not support `from`, `rolling`, `when` or `until`. Use a workload and \
             `splitbrain run`"
                .into(),
        );
    }
    let needs = |plan: &RunSpec| {
        let it = plan.workload.needs();
        [it.clock, it.disk, it.links, it.memory, it.members, plan.names_clients()]
    };
    let lacks = needs(wanted).into_iter().zip(needs(running)).any(|(wanted, has)| wanted && !has);
    let mut admin = wanted.target.admin.iter();
    let lacks_admin = admin.any(|(name, it)| running.target.admin.get(name) != Some(it));
    // An existing cluster's supervisors are found, and consent is asked, before the run.
    let is_supervised =
        spec.kind().is_some_and(|kind| matches!(kind.recovered_by(), RecoveredBy::Supervisor(_)));
    let is_unannounced = running.target.is_attached()
        && !running.target.has_containers()
        && is_supervised
        && !running.workload.faults().any(|allowed| allowed.fault == spec.fault);
    (lacks || is_unannounced || lacks_admin).then(|| {
        let text = crate::spec::quoted(text);
        format!("the cluster was not started for this fault. Start it with `up --allow {text}`")
    })
}
