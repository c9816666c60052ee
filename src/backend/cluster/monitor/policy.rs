//! Exits that are no crashes: those of setup jobs, those that a restart policy covers, and late reactions
//! to a disk error.

use std::time::Duration;

use splitbrain_checkers::history::{Name, Time};

use super::{GRACE, IN_FLIGHT, Monitor, Phase};
use crate::spec::{Deployment, MAY_EXIT_LABEL, NodeRole, NodeSpec};
use crate::store::exits::{Excuse, Reason};
use crate::support::screen::say;

/// How long after the start a connection attempt from before it may still fail.
const AFTER_START: Duration = Duration::from_secs(3);
/// How long after the heal of a disk error a server may still be shutting down. PostgreSQL waits 5 s for
/// its children, and another fault may pause it meanwhile.
const SHUTDOWN: Duration = Duration::from_secs(15);

#[derive(Default, Clone, Copy)]
pub(super) struct Policy {
    is_job: bool,
    may_be_job: bool,
    restarts_only_at_start: bool,
    has_finished: bool,
}

impl Monitor {
    /// Call before the node starts.
    pub(crate) fn set_policy(&self, node: &NodeSpec, deployment: &Deployment) {
        self.state().node(&node.name).policy = Policy {
            is_job: node.role == NodeRole::Job,
            may_be_job: deployment.may_be_job && node.role == NodeRole::Supporting,
            restarts_only_at_start: deployment.restarts_only_at_start,
            has_finished: false,
        };
    }

    /// Reports an exit with 0. Returns whether that was the end of a setup job.
    pub fn finishes_job(&self, node: &Name) -> bool {
        let mut state = self.state();
        let is_before_faults = !state.has_injected;
        let policy = &mut state.node(node).policy;
        policy.has_finished = policy.is_job || policy.may_be_job && is_before_faults;
        if policy.has_finished && !policy.is_job {
            say(format!("splitbrain: note: {node} exited with 0, so it counts as a setup job"));
        }
        policy.has_finished
    }

    /// Whether the node is a setup job that has exited with 0.
    pub fn has_finished(&self, node: &Name) -> bool {
        self.state().node(node).policy.has_finished
    }

    /// Call before [`exited`](Self::exited). Extends the excuse of a recent disk error to this exit, if the
    /// node has neither restarted nor responded since the heal.
    pub fn excuse_late_shutdown(&self, node: &Name) {
        let mut state = self.state();
        let (now, responded) = (state.now(), state.last_response(node));
        let restarted = state.node(node).restart.as_ref().map(|restart| restart.time);
        let is_recent = |excuse: &&mut Excuse| {
            let Some(end) = excuse.to.filter(|end| *end < now) else { return false };
            let healed = end - GRACE;
            (&excuse.node, excuse.reason) == (node, Reason::DiskError)
                && now < healed + SHUTDOWN
                && responded.max(restarted) < Some(healed)
        };
        if let Some(excuse) = state.record.excuses.iter_mut().rfind(is_recent) {
            excuse.to = Some(now + IN_FLIGHT);
        }
    }

    /// Whether an exit is no crash now, for a node that is configured to restart.
    pub fn allows_restart(&self, node: &Name) -> bool {
        let mut state = self.state();
        let is_starting = state.phase == Phase::Starting
            || !state.has_injected && state.now() < Time::default() + AFTER_START;
        let is_allowed = is_starting || !state.node(node).policy.restarts_only_at_start;
        if !is_allowed && state.phase == Phase::Ready {
            say(format!(
                "splitbrain: note: {node} exited. If it relies on its restart policy, give it the label \
                 `{MAY_EXIT_LABEL}: \"true\"`"
            ));
        }
        is_allowed
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::faults::Options;
    use crate::spec::Site;
    use crate::support::clock::Clock;

    fn monitor_of(role: NodeRole, deployment: Deployment) -> (Monitor, Name) {
        let node = NodeSpec::database(
            "a".into(),
            [10, 77, 0, 1].into(),
            None,
            Site::Local { process: None },
        );
        let monitor = Monitor::default();
        monitor.set_policy(&NodeSpec { role, ..node }, &deployment);
        (monitor, "a".into())
    }

    #[test]
    fn an_undeclared_job_must_finish_before_the_first_fault() {
        let undeclared = || Deployment { may_be_job: true, ..Deployment::default() };
        for (role, deployment, before, after) in [
            (NodeRole::Job, Deployment::default(), true, true),
            (NodeRole::Supporting, undeclared(), true, false),
            (NodeRole::Supporting, Deployment::default(), false, false),
            (NodeRole::Database, undeclared(), false, false),
        ] {
            let (monitor, node) = monitor_of(role, deployment);
            assert_eq!(
                (monitor.finishes_job(&node), monitor.has_finished(&node)),
                (before, before)
            );
            monitor.injecting("pause", &Options::default(), &[], &[]);
            assert_eq!(monitor.finishes_job(&node), after);
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_late_exit_after_a_disk_error_is_excused_unless_the_node_has_responded() {
        for (seconds, has_responded, is_excused) in
            [(8, false, true), (8, true, false), (16, false, false)]
        {
            let (monitor, node) = monitor_of(NodeRole::Database, Deployment::default());
            let (clock, nodes) = (Clock::start(), [node.clone()]);
            monitor.set_clock(clock);
            monitor.observe_clients(Box::new(move |_| has_responded.then(|| clock.now())));
            let mut options = Options::default();
            options.set("errors", "fsync".into());
            monitor.healed(monitor.injecting("disk", &options, &nodes, &nodes));
            tokio::time::advance(Duration::from_secs(seconds)).await;
            monitor.excuse_late_shutdown(&node);
            assert_eq!(
                monitor.exits().reasons(&node, clock.now()).count(),
                usize::from(is_excused)
            );
        }
    }

    #[test]
    fn a_restart_policy_ends_with_the_start_unless_the_service_may_exit() {
        for restarts_only_at_start in [true, false] {
            let deployment = Deployment { restarts_only_at_start, ..Deployment::default() };
            let (monitor, node) = monitor_of(NodeRole::Supporting, deployment);
            assert!(monitor.allows_restart(&node));
            monitor.cluster_is_ready();
            monitor.injecting("pause", &Options::default(), &[], &[]);
            assert_eq!(monitor.allows_restart(&node), !restarts_only_at_start);
        }
    }
}
