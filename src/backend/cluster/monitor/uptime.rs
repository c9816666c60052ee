//! Whether a service runs, and whether it has left a crash loop.

use std::time::Duration;

use splitbrain_checkers::history::Name;
use tokio::time::Instant;

use super::{Monitor, Observed, Phase, State};
use crate::spec::STABLE_UPTIME;
use crate::store::recovery::CrashLoop;

/// How long a service runs at least before it counts as ready.
pub(crate) const SHORTEST_UPTIME: Duration = Duration::from_secs(1);
const LONGEST_PROBATION: Duration = Duration::from_secs(60);

#[derive(Default)]
pub(super) struct Uptime {
    /// `None` for a container that has run since before the run.
    started: Option<Instant>,
    is_down: bool,
    /// How long the previous process ran after the last heal.
    lifetime: Duration,
    /// The previous process exited with 0 by itself.
    was_clean: bool,
    /// It exits with 0 even without faults, so it need not be running.
    is_periodic: bool,
    failure: Option<Failure>,
}

/// The latest failing exit that was no crash.
struct Failure {
    time: Instant,
    status: String,
    is_repeated: bool,
    probation: Duration,
}

impl Uptime {
    fn since_start(&self) -> Duration {
        self.started.map_or(Duration::MAX, |started| started.elapsed())
    }

    fn current(&self) -> Duration {
        if self.is_down { Duration::ZERO } else { self.since_start() }
    }
}

impl Monitor {
    /// Call at every start and exit of a node's server.
    pub fn set_running(&self, node: &Name, is_running: bool) {
        let mut state = self.state();
        let since_heal = state.since_heal();
        let uptime = &mut state.node(node).uptime;
        if is_running {
            uptime.started = Some(Instant::now());
        } else {
            (uptime.lifetime, uptime.was_clean) = (uptime.current().min(since_heal), false);
        }
        uptime.is_down = !is_running;
    }

    /// The time since the node's server last started.
    pub fn since_start(&self, node: &Name) -> Duration {
        self.state().node(node).uptime.since_start()
    }

    /// # Errors
    /// If the node is a service that is down or has only just started.
    pub fn check_running(&self, node: &Name) -> Result<(), String> {
        let mut state = self.state();
        let super::Node { policy, uptime, .. } = state.node(node);
        let is_up = uptime.current() >= SHORTEST_UPTIME || uptime.is_periodic && uptime.was_clean;
        if is_up || !policy.is_service() { Ok(()) } else { Err("it does not stay up".into()) }
    }

    /// # Errors
    /// If the node is a service whose [probation](Self::probation) has not passed since the last heal.
    pub fn check_stable(&self, node: &Name) -> Result<(), String> {
        let mut state = self.state();
        let since_heal = state.since_heal();
        let uptime = &state.node(node).uptime;
        let Some(Failure { time, status, is_repeated, probation }) = &uptime.failure else {
            return Ok(());
        };
        // The time in which a failed container waits for its restart shows nothing.
        let quiet = if uptime.was_clean { time.elapsed() } else { uptime.current() };
        match (quiet.min(since_heal) >= *probation, *is_repeated) {
            (true, _) => Ok(()),
            (false, true) => Err(format!("it keeps exiting with {status}")),
            (false, false) => Err(format!("it exited with {status}")),
        }
    }

    /// `Some` if the node has failed repeatedly since the last heal, and is not stable yet.
    pub fn crash_loop(&self, node: &Name) -> Option<CrashLoop> {
        self.check_stable(node).err()?;
        let state = self.state();
        let exits = state.record.exits.iter().filter(|it| it.node == *node && !it.is_clean);
        let exits = Vec::from_iter(exits.filter(|it| it.time > state.last_heal));
        let [_, .., last] = exits[..] else { return None };
        Some(CrashLoop { node: node.clone(), exits: exits.len(), status: last.status.clone() })
    }

    /// For how long a service has to run without another failing exit. Zero if it has had none.
    pub fn probation(&self, node: &Name) -> Duration {
        self.state().node(node).uptime.failure.as_ref().map(|it| it.probation).unwrap_or_default()
    }
}

impl State {
    pub(super) fn note_allowed_exit(&mut self, exit: &Observed) {
        let (has_injected, is_ready) = (self.has_injected, self.phase == Phase::Ready);
        let super::Node { policy, uptime, .. } = self.node(&exit.node);
        uptime.was_clean = exit.is_clean;
        uptime.is_periodic |= exit.is_clean && !has_injected;
        if !exit.is_clean && is_ready && policy.is_service() {
            uptime.failure = Some(Failure {
                time: Instant::now(),
                status: exit.status.clone(),
                is_repeated: uptime.failure.is_some(),
                // The next process has to outlive this one clearly.
                probation: (2 * uptime.lifetime).clamp(STABLE_UPTIME, LONGEST_PROBATION),
            });
        }
    }

    fn since_heal(&self) -> Duration {
        self.now().since(self.last_heal)
    }
}

#[cfg(test)]
mod tests {
    use super::super::ExitKind;
    use super::super::policy::tests::monitor_of;
    use super::*;
    use crate::faults::Options;
    use crate::spec::{Deployment, NodeRole};
    use crate::support::clock::Clock;

    /// Whether the service has recovered after these events. A number lets so many seconds pass.
    async fn has_recovered(events: &str) -> bool {
        let (monitor, node) = monitor_of(NodeRole::Supporting, Deployment::default());
        monitor.set_clock(Clock::start());
        monitor.cluster_is_ready();
        for event in events.split(' ') {
            match event {
                "start" => monitor.set_running(&node, true),
                "heal" => monitor.healed(monitor.injecting("pause", &Options::default(), &[], &[])),
                "fail" | "finish" => {
                    monitor.set_running(&node, false);
                    monitor.exited(Observed {
                        node: node.clone(),
                        process: None,
                        status: event.into(),
                        kind: ExitKind::Other,
                        is_clean: event == "finish",
                        restarts: true,
                        log: 0..0,
                    });
                }
                seconds => {
                    tokio::time::advance(Duration::from_secs(seconds.parse().unwrap())).await
                }
            }
        }
        monitor.check_stable(&node).and(monitor.check_running(&node)).is_ok()
    }

    #[tokio::test(start_paused = true)]
    async fn a_service_has_recovered_when_it_outlives_its_failures() {
        for (recovered, not_recovered) in [
            ("heal fail start 10", "heal fail start 9"),
            ("heal fail 30 start 10", "heal fail 30 start 2"),
            ("fail start 30 heal 10", "fail start 30 heal 1"),
            ("heal start 15 fail start 30", "heal start 15 fail start 29"),
            ("heal fail start 6 finish start 6", "heal fail start 2 finish start 2"),
            ("heal finish start 1", "heal finish start finish 5"),
            ("finish heal start finish 5", "finish heal start fail 30"),
        ] {
            assert!(has_recovered(recovered).await, "{recovered}");
            assert!(!has_recovered(not_recovered).await, "{not_recovered}");
        }
    }
}
