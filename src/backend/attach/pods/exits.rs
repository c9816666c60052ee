//! Decides what it means that a server has exited, or its pod was deleted, although no fault did that.

use std::sync::Arc;
use std::time::Duration;

use super::{Member, Pause, Pods, State};
use crate::backend::cluster::monitor::{ExitKind, Observed, Reaction};
use crate::spec::{Deployment, Labels, NodeRole, RestartPolicy};
use crate::store::exits::{Cause, Exit};
use crate::support::kube::objects::{Event, List, Terminated};
use crate::support::screen::say;

/// The exit codes after SIGKILL and SIGTERM.
const SIGNALLED: [i32; 2] = [137, 143];
/// How long the kubelet usually takes to report an exit.
const STATUS_LAG: Duration = Duration::from_secs(5);

#[derive(Debug, PartialEq, Eq)]
enum Verdict {
    /// The kubelet restarted it.
    FailedProbe,
    Crash,
    Unclear(&'static str),
}

/// `is_reported`: an event says that it failed a probe. `may_have_failed`: it has a liveness probe and was
/// just paused. The kubelet drops events when a pod has many.
fn judge(exit: Option<&Terminated>, is_reported: bool, may_have_failed: bool) -> Verdict {
    let Some(Terminated { exit_code, reason, .. }) = exit else {
        return Verdict::Unclear("The kubelet reported no exit status");
    };
    let is_signalled = SIGNALLED.contains(exit_code);
    if reason == "OOMKilled" {
        Verdict::Unclear("It ran out of memory. Check the limits of the pod and of its machine")
    } else if is_reported || may_have_failed && (is_signalled || *exit_code == 0) {
        Verdict::FailedProbe
    } else if is_signalled {
        Verdict::Unclear("The signal did not come from splitbrain. See `kubectl describe pod`")
    } else {
        Verdict::Crash
    }
}

impl Member {
    /// A supporting pod may always exit, as an operator does when it loses its lease.
    pub(super) fn deployment(&self) -> Deployment {
        let (mut labels, _) = Labels::parse(|name| self.first.metadata.labels.get(name).cloned());
        labels.may_exit |= self.node.role != NodeRole::Database;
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
        let (member, monitor, time) = (&self.all[index], &recording.monitor, recording.clock.now());
        let has_probe = member.container().is_some_and(|it| it.liveness_probe.is_some());
        let was_paused = match state.instance.pause {
            Pause::Never => false,
            Pause::InEffect => true,
            Pause::Ended(time) => time.elapsed() < member.grace() + STATUS_LAG,
        };
        let is_reported = match &exit {
            Some(exit) => self.has_failed_probe(member, &state, exit).await,
            None => false,
        };
        let verdict = judge(exit.as_ref(), is_reported, has_probe && was_paused);
        let code = exit.map(|it| it.exit_code);
        let mut status = code.map_or("no exit code".into(), |code| format!("exit code {code}"));
        let (node, log) = (member.node.name.clone(), member.log.of(state.instance.serial).await);
        let is_clean = code == Some(0) && verdict == Verdict::Crash;
        let restarts = match verdict {
            Verdict::Crash => monitor.allows_exit(&node, is_clean),
            Verdict::FailedProbe => {
                say(format!(
                    "splitbrain: {node} failed its liveness probe, and the kubelet restarts it"
                ));
                status += ", stopped by the kubelet after a failed liveness probe";
                true
            }
            Verdict::Unclear(why) => {
                let cause = Cause::Unclear(why.into());
                return monitor.record(Exit { cause, log, ..Exit::crash(node, time, &status) });
            }
        };
        let error = format!("{node} exited ({status}) before the first fault");
        let observed = Observed {
            node,
            process: None,
            status,
            kind: ExitKind::Other,
            is_clean,
            restarts,
            log,
        };
        if matches!(monitor.exited(observed), Reaction::Abort(_)) {
            self.fail(error);
        }
    }

    async fn has_failed_probe(&self, member: &Member, state: &State, exit: &Terminated) -> bool {
        let uid = &state.agent.pod.metadata.uid;
        let selector = format!("--field-selector=involvedObject.uid={uid},reason=Killing");
        let arguments = ["get", "events", "--output=json", &selector];
        let output = self.kubectl.run(&member.site.namespace, &arguments, b"").await;
        let output = output.inspect_err(|error| tracing::warn!("cannot read the events: {error}"));
        let events = serde_json::from_slice::<List<Event>>(&output.unwrap_or_default());
        // `Container NAME failed liveness probe, will be restarted`. Both times are in UTC, from the kubelet.
        let message = format!("Container {} failed ", member.site.container);
        let applies =
            |it: &Event| it.message.contains(&message) && it.last_timestamp > exit.started_at;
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
            let cause = Cause::Unclear("No replacement has started".into());
            recording
                .monitor
                .record(Exit { cause, ..Exit::crash(node.clone(), began, "its pod was deleted") });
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
    fn a_pause_excuses_only_the_exits_that_the_kubelet_can_cause() {
        let judged = |exit_code, reason: &str, is_reported, was_paused| {
            let exit = Terminated { exit_code, reason: reason.into(), ..Terminated::default() };
            judge(Some(&exit), is_reported, was_paused)
        };
        for code in [0, 137, 143] {
            assert_eq!(judged(code, "Error", false, true), Verdict::FailedProbe);
        }
        assert_eq!(judged(1, "Error", true, false), Verdict::FailedProbe);
        assert_eq!(judged(2, "Error", false, true), Verdict::Crash);
        assert_eq!(judged(0, "Completed", false, false), Verdict::Crash);
        let unclear = [
            judged(137, "Error", false, false),
            judged(137, "OOMKilled", true, true),
            judge(None, false, true),
        ];
        assert!(unclear.iter().all(|it| matches!(it, Verdict::Unclear(_))), "{unclear:?}");
    }
}
