//! Exits that are no crashes: those of setup jobs, those that a restart policy covers, and late reactions
//! to a disk error.

use std::time::Duration;

use splitbrain_checkers::history::{Name, Time};
use tokio::time::{Instant, sleep};

use super::{GRACE, IN_FLIGHT, Monitor, Phase};
use crate::spec::{Deployment, Labels, NodeRole, NodeSpec, RestartPolicy};
use crate::store::exits::{Excuse, Reason};
use crate::support::screen::say;
use crate::support::text;

/// How long after the start a connection attempt from before it may still fail.
const AFTER_START: Duration = Duration::from_secs(3);
/// How long after the heal of a disk error a server may still be shutting down. PostgreSQL waits 5 s for
/// its children, and another fault may pause it meanwhile.
const SHUTDOWN: Duration = Duration::from_secs(15);
const POLL: Duration = Duration::from_millis(100);

#[derive(Default, Clone, Copy)]
pub(super) struct Policy {
    /// `None` for a node that is neither a service nor a container of an engine.
    role: Option<NodeRole>,
    restart: Option<RestartPolicy>,
    may_be_job: bool,
    restarts_only_at_start: bool,
    has_finished: bool,
}

impl Policy {
    /// Whether its restart policy applies to this kind of exit.
    fn covers(self, is_clean: bool) -> bool {
        !is_clean || self.restart != Some(RestartPolicy::OnFailure)
    }

    pub fn is_service(self) -> bool {
        self.role.is_some_and(|role| role != NodeRole::Job) && !self.has_finished
    }
}

impl Monitor {
    /// Call before the node starts.
    pub(crate) fn set_policy(&self, node: &NodeSpec, deployment: &Deployment) {
        self.state().node(&node.name).policy = Policy {
            role: Some(node.role),
            restart: deployment.restart,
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
        policy.has_finished =
            policy.role == Some(NodeRole::Job) || policy.may_be_job && is_before_faults;
        if policy.may_be_job && is_before_faults {
            say(format!("splitbrain: note: {node} exited with 0, so it counts as a setup job"));
        } else if policy.may_be_job {
            say(format!(
                "splitbrain: note: {node} exited with 0 after a fault. If it is a setup job, give it the \
                 label `{}: \"true\"`",
                Labels::JOB
            ));
        }
        policy.has_finished
    }

    /// Gives a service that may be a setup job the time to finish before the first fault. After that, its exit
    /// could not be told from that of a worker that gives up.
    pub async fn await_possible_job(
        &self,
        node: &Name,
        within: Duration,
        listens: impl Fn() -> bool,
    ) {
        let may_be_job = self.state().node(node).policy.may_be_job;
        let deadline = Instant::now() + within;
        let is_open =
            || may_be_job && Instant::now() < deadline && !self.has_finished(node) && !listens();
        if is_open() {
            say(format!(
                "splitbrain: waiting up to {} in case {node} is a setup job. The label `{}: \"false\"` \
                 skips this",
                text::duration(within),
                Labels::JOB
            ));
        }
        while is_open() {
            sleep(POLL).await;
        }
    }

    /// Whether the node is a service that has to run at the end.
    pub fn is_service(&self, node: &Name) -> bool {
        self.state().node(node).policy.is_service()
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

    /// As [`allows_exit`](Self::allows_exit), for a cluster that the run starts. Its services may fail until
    /// their dependencies are up.
    pub fn allows_restart(&self, node: &Name, is_clean: bool) -> bool {
        let mut state = self.state();
        let is_starting = state.phase == Phase::Starting
            || !state.has_injected && state.now() < Time::default() + AFTER_START;
        let is_covered = state.node(node).policy.covers(is_clean);
        drop(state);
        is_starting && is_covered || self.allows_exit(node, is_clean)
    }

    /// Whether an exit is no crash, for a node that is configured to restart. `is_clean` is exit code 0.
    pub fn allows_exit(&self, node: &Name, is_clean: bool) -> bool {
        let mut state = self.state();
        let policy = state.node(node).policy;
        if !policy.covers(is_clean) {
            return false;
        }
        let is_recycled = is_clean
            && policy.restart == Some(RestartPolicy::Always)
            && policy.role == Some(NodeRole::Supporting);
        let is_allowed = is_recycled || !policy.restarts_only_at_start;
        if !is_allowed && state.phase == Phase::Ready {
            say(format!(
                "splitbrain: note: {node} exited. If it relies on its restart policy, give it the label \
                 `{}: \"true\"`",
                Labels::MAY_EXIT
            ));
        }
        is_allowed
    }
}

#[cfg(test)]
pub(super) mod tests {
    use super::*;
    use crate::faults::Options;
    use crate::spec::Site;
    use crate::support::clock::Clock;

    pub fn monitor_of(role: NodeRole, deployment: Deployment) -> (Monitor, Name) {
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
    fn only_a_supporting_service_that_always_restarts_may_exit_with_0_unlabelled() {
        use RestartPolicy::{Always, OnFailure};
        for (role, restart, may_exit, clean_and_failing) in [
            (NodeRole::Supporting, Always, false, [true, false]),
            (NodeRole::Database, Always, false, [false, false]),
            (NodeRole::Database, Always, true, [true, true]),
            (NodeRole::Supporting, OnFailure, false, [false, false]),
            (NodeRole::Supporting, OnFailure, true, [false, true]),
        ] {
            let labels = Labels { may_exit, is_job: None };
            let (monitor, node) =
                monitor_of(role, Deployment::of_container(Some(restart), labels, false));
            assert_eq!([true, false].map(|it| monitor.allows_exit(&node, it)), clean_and_failing);
        }
    }

    #[test]
    fn a_restart_policy_ends_with_the_start_unless_the_service_may_exit() {
        for restarts_only_at_start in [true, false] {
            let deployment = Deployment { restarts_only_at_start, ..Deployment::default() };
            let (monitor, node) = monitor_of(NodeRole::Supporting, deployment);
            assert!(monitor.allows_restart(&node, false));
            monitor.cluster_is_ready();
            monitor.injecting("pause", &Options::default(), &[], &[]);
            assert_eq!(monitor.allows_restart(&node, false), !restarts_only_at_start);
        }
    }
}
