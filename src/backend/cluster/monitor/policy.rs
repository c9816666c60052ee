//! The exits of services that are no crashes: those of setup jobs, and those that a restart policy covers.

use std::time::Duration;

use splitbrain_checkers::history::{Name, Time};

use super::{Monitor, Phase};
use crate::spec::{Deployment, MAY_EXIT_LABEL, NodeRole, NodeSpec};
use crate::support::screen::say;

/// How long after the start a connection attempt from before it may still fail.
const AFTER_START: Duration = Duration::from_secs(3);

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
