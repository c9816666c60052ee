//! Reports that a server has exited, or its pod was deleted, although no fault did that.
//!
//! `OOMKilled` is attributed to the container's memory limit. Without a limit, the run is unknown.

use std::sync::Arc;
use std::time::Duration;

use splitbrain_containers::kube::objects::{Container, Event, List, Terminated};
use splitbrain_spec::{Deployment, Labels, NodeRole, RestartPolicy};
use splitbrain_store::processes::{ExitStatus, Observed, Oom, Requester};
use splitbrain_support::screen::say;

use super::{Member, Pause, Pods, State};

/// How long the kubelet usually takes to report an exit.
const STATUS_LAG: Duration = Duration::from_secs(5);

/// The kubelet does not say whose memory ran out, so a limit is taken to be the cause.
fn oom(exit: &Terminated, container: Option<&Container>) -> Option<Oom> {
    let has_limit = container.is_some_and(|it| it.resources.limits.contains_key("memory"));
    (exit.reason == "OOMKilled").then_some(if has_limit { Oom::OwnLimit } else { Oom::Host })
}

impl Member {
    /// A supporting pod may always exit, as an operator does when it loses its lease.
    pub(super) fn deployment(&self) -> Deployment {
        let (mut labels, _) = Labels::parse(|name| self.first.metadata.labels.get(name).cloned());
        labels.may_exit |= self.node.role != NodeRole::Database && !self.node.is_sidecar();
        Deployment::of_container(Some(RestartPolicy::Always), labels, true)
    }
}

impl Pods {
    /// `state` is from before the exit.
    pub(super) async fn record_exit(
        self: Arc<Self>,
        index: usize,
        state: State,
        exit: Option<Terminated>,
    ) {
        let Some(recording) = self.recording.get() else { return };
        let (member, node) = (&self.all[index], &self.all[index].node.name);
        let has_probe = member.container().is_some_and(|it| it.liveness_probe.is_some());
        let was_paused = match state.instance.pause {
            Pause::Never => false,
            Pause::InEffect => true,
            Pause::Ended(time) => time.elapsed() < member.grace() + STATUS_LAG,
        };
        let mut observed = Observed {
            restarts: true,
            missed_probes: has_probe && was_paused,
            log: member.log.of(state.instance.serial).await,
            ..Observed::new(node.clone(), ExitStatus::Unknown)
        };
        if let Some(exit) = exit {
            observed.status = ExitStatus::Code(exit.exit_code);
            observed.oom = oom(&exit, member.container());
            if self.has_failed_probe(member, &state, &exit).await {
                say(format!("splitbrain: {node} failed its liveness probe and is restarted"));
                observed.requester = Some(Requester::LivenessProbe);
            }
        }
        recording.exited(observed).unwrap_or_else(|why| self.fail(why));
    }

    async fn has_failed_probe(&self, member: &Member, state: &State, exit: &Terminated) -> bool {
        let uid = &state.agent.pod.metadata.uid;
        let selector = format!("--field-selector=involvedObject.uid={uid},reason=Killing");
        let arguments = ["get", "events", "--output=json", &selector];
        let output = self.kubectl.run(&member.site.namespace, &arguments, b"").await;
        let output = output.inspect_err(|error| tracing::warn!("cannot read the events: {error}"));
        let events = serde_json::from_slice::<List<Event>>(&output.unwrap_or_default());
        // `Container NAME failed liveness probe`, or `Init container`. Both times are in UTC, from the kubelet.
        let message = format!("container {} failed ", member.site.container);
        let applies = |it: &Event| {
            it.message.to_lowercase().contains(&message) && it.last_timestamp > exit.started_at
        };
        events.is_ok_and(|events| events.items.iter().any(applies))
    }

    /// Records a deletion by a user or an operator as a fault once the replacement runs. Until then it is an
    /// unclear exit.
    pub(super) fn record_deletion(self: &Arc<Self>, index: usize) {
        let (pods, serial) = (Arc::clone(self), self.all[index].state().instance.serial);
        self.spawn(async move {
            let Some(recording) = pods.recording.get() else { return };
            let (node, began) = (&pods.all[index].node.name, recording.clock.now());
            say(format!("splitbrain: the pod of {node} was deleted from outside"));
            let exit = Observed::new(node.clone(), ExitStatus::PodDeleted);
            recording.monitor.exited(Observed { requester: Some(Requester::User), ..exit });
            pods.all[index].until(|it| it.is_up() && it.instance.serial > serial).await;
            if let Err(error) = recording.restart_from_outside(node, began, "its pod was replaced")
            {
                pods.fail(error.to_string());
            }
        });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_oom_kill_is_the_containers_own_only_with_a_memory_limit() {
        for (reason, limit, expected) in [
            ("OOMKilled", "memory", Some(Oom::OwnLimit)),
            ("OOMKilled", "cpu", Some(Oom::Host)),
            ("Error", "memory", None),
        ] {
            let exit = Terminated { reason: reason.into(), ..Terminated::default() };
            let container = serde_json::json!({"resources": {"limits": {limit: "1"}}});
            assert_eq!(oom(&exit, Some(&serde_json::from_value(container).unwrap())), expected);
        }
    }
}
