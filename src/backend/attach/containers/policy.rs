//! The restart policies and labels of containers, for the monitor.

use futures::future::join_all;
use splitbrain_containers::engine::Inspected;
use splitbrain_spec::{Deployment, Labels, RestartPolicy, STABLE_UPTIME};
use splitbrain_support::netns;

use super::{Container, Containers};

/// See [`Labels::parse`].
pub(super) fn labels(container: &Inspected) -> (Labels, Vec<&'static str>) {
    Labels::parse(|name| container.config.labels.get(name).cloned())
}

impl Container {
    pub(super) fn deployment(&self) -> Deployment {
        let restart = match &*self.first.host_config.restart_policy.name {
            "always" | "unless-stopped" => Some(RestartPolicy::Always),
            "on-failure" => Some(RestartPolicy::OnFailure),
            _ => None,
        };
        let has_ports = !self.first.published_ports().is_empty();
        Deployment::of_container(restart, labels(&self.first).0, has_ports)
    }

    /// With the label, a supervisor other than the engine may restart it.
    pub(super) fn is_supervised(&self) -> bool {
        self.deployment().restart.is_some() || labels(&self.first).0.may_exit
    }
}

impl Containers {
    /// Waits for the containers that have only just started, and may be setup jobs.
    pub(in crate::attach) async fn await_possible_jobs(&self) {
        let Some(recording) = self.recording.get() else { return };
        let each = self.all.iter().map(|Container { node, first, .. }| {
            let within = STABLE_UPTIME.saturating_sub(first.state.started_at.elapsed());
            let listens = || !netns::listening_ports(first.state.pid).is_empty();
            recording.monitor.await_possible_job(&node.name, within, listens)
        });
        join_all(each).await;
    }
}
