//! Which faults a cluster that is up can be given. Some need it to have been started for them.

use splitbrain_faults::{FaultSpec, NodeState, RecoveredBy};
use splitbrain_spec::cluster::harm::{self, Foresight};
use splitbrain_spec::{RunSpec, Site, TargetSpec};

/// Why the only fault of `wanted` cannot be injected into the cluster that `running` started.
pub fn rejection(
    running: &RunSpec,
    wanted: &RunSpec,
    spec: &FaultSpec,
    text: &str,
) -> Option<String> {
    if !spec.timing.has_only_end() {
        return Some(
            "`inject` does not support `from`, `rolling`, `when` or `until`. Use a workload and \
             `splitbrain run`"
                .into(),
        );
    }
    if let Some(reason) =
        harm::rejection(&running.harms(&[std::slice::from_ref(spec)], Foresight::Repeated))
    {
        return Some(format!("{reason}\nhelp: or start again with `--allow-damage`"));
    }
    let ends_process = spec.kind().is_some_and(|kind| kind.leaves == NodeState::Ended);
    // A command may inject only the kinds that were confirmed before the run.
    let is_confirmed = running.target.survey.is_confirmed || running.command.is_some();
    if ends_process && running.target.is_attached() && !is_confirmed {
        let kind = &spec.fault;
        return Some(format!(
            "`{kind}` ends a process, which nobody has confirmed. Start again with `--yes`"
        ));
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
    let needs_consent =
        running.command.is_some() || is_supervised && !running.target.is_containerized();
    let is_unannounced = running.target.is_attached()
        && needs_consent
        && !running.workload.faults().any(|allowed| allowed.fault == spec.fault);
    let text = splitbrain_spec::quoted(text);
    (lacks || is_unannounced || lacks_admin).then(|| match running.command {
        Some(_) if is_unannounced => {
            format!(
                "`{}` was not confirmed for this existing cluster. Add `--allow {text}`",
                spec.fault
            )
        }
        Some(_) => format!("the cluster was not started for this fault. Add `--allow {text}`"),
        None => {
            format!("the cluster was not started for this fault. Start it with `up --allow {text}`")
        }
    })
}

/// Adds the commands and programs that planning keeps only for faults that use them.
pub fn extend(target: &mut TargetSpec, other: &TargetSpec) {
    target.admin.extend(other.admin.clone());
    for need in &other.needs {
        if !target.needs.contains(need) {
            target.needs.push(need.clone());
        }
    }
    for (node, other) in target.nodes.all_mut().iter_mut().zip(other.nodes.all()) {
        if let (Site::Sandbox(server), Site::Sandbox(other)) = (&mut node.site, &other.site) {
            server.members = server.members.take().or_else(|| other.members.clone());
        }
    }
}
