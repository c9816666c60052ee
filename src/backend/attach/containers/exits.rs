//! Decides what it means that a container has exited although no fault stopped it.

use std::fs;
use std::sync::Arc;

use splitbrain_checkers::history::Time;

use super::events::{DIE, KILL, OOM, RESTART};
use super::server::KILLED;
use super::{Containers, Instance};
use crate::backend::cluster::monitor::{ExitKind, Observed, Reaction};
use crate::store::exits::{Cause, Exit};
use crate::support::engine::{Event, Inspected, Timestamp};
use crate::support::screen::say;

/// SIGHUP, SIGUSR1 and SIGUSR2, with which `docker kill` reloads a server.
const RELOADS: [&str; 3] = ["1", "10", "12"];

#[derive(Debug, PartialEq, Eq)]
enum Verdict {
    Crash,
    /// Exit code 0, which ends a setup job.
    Finished,
    /// `docker stop`, `restart`, `kill` or `rm`.
    Requested,
    Unclear(&'static str),
}

/// What is known about an exit.
struct Evidence<'a> {
    /// See [`Events::until_exit`](super::events::Events::until_exit).
    events: &'a [Event],
    started: Timestamp,
    /// The container afterwards, unless it has been removed.
    after: Option<&'a Inspected>,
    /// Whether the OOM killer has been active, and the container has no memory limit of its own.
    may_be_host_oom: bool,
}

impl Evidence<'_> {
    /// The verdict and the status to record.
    fn judge(&self) -> (Verdict, String) {
        let event = |action: &str| self.events.iter().rfind(|it| it.action == action);
        let stopped =
            self.after.filter(|it| !it.state.running && it.state.started_at == self.started);
        let reported = event(DIE).and_then(|it| it.attribute("exitCode")?.parse().ok());
        let code: Option<i32> = reported.or(stopped.map(|it| it.state.exit_code));
        let is_kill = |it: &Event| !RELOADS.contains(&it.attribute("signal").unwrap_or_default());
        let is_requested = event(KILL).is_some_and(is_kill)
            || event(RESTART).is_some()
            || stopped.is_some_and(|it| it.state.stopped_by_user);
        let verdict = match code {
            _ if is_requested => Verdict::Requested,
            None => Verdict::Unclear("It crashed, or was restarted or removed from outside"),
            Some(0) => Verdict::Finished,
            Some(KILLED) if self.may_be_host_oom => {
                Verdict::Unclear("The OOM killer was active on this host")
            }
            Some(_) => Verdict::Crash,
        };
        let status = code.map_or("no exit code".into(), |code| format!("exit code {code}"));
        (verdict, status + if event(OOM).is_some() { ", out of memory" } else { "" })
    }
}

/// The OOM kills of this host since boot.
pub(super) fn oom_kills() -> Option<u64> {
    let counters = fs::read_to_string("/proc/vmstat").ok()?;
    counters.lines().find_map(|line| line.strip_prefix("oom_kill ")?.parse().ok())
}

impl Containers {
    pub(super) async fn record_exit(self: Arc<Self>, index: usize, instance: Instance) {
        let Some(recording) = self.recording.get() else { return };
        let (container, time) = (&self.all[index], recording.clock.now());
        let events = self.events.until_exit(&container.name, instance.started).await;
        let after = self.engine.inspect(&container.name).await.unwrap_or_default();
        let evidence = Evidence {
            events: &events,
            started: instance.started,
            after: after.as_ref(),
            may_be_host_oom: container.first.host_config.memory == 0
                && oom_kills() > container.oom_kills,
        };
        let (verdict, status) = evidence.judge();
        let (node, log) = (container.node.name.clone(), container.log.of(instance.serial).await);
        let why = match verdict {
            Verdict::Finished if recording.monitor.finishes_job(&node) => return,
            Verdict::Finished | Verdict::Crash => {
                let is_clean = verdict == Verdict::Finished;
                let restarts =
                    container.is_supervised() && recording.monitor.allows_exit(&node, is_clean);
                let error = format!("container {} exited ({status})", container.name);
                let (process, kind) = (None, ExitKind::Other);
                let observed = Observed { node, process, status, kind, is_clean, restarts, log };
                if matches!(recording.monitor.exited(observed), Reaction::Abort(_)) {
                    self.fail(format!("{error} before the first fault"));
                }
                return;
            }
            Verdict::Requested => "It was stopped through the engine, not by splitbrain",
            Verdict::Unclear(why) => why,
        };
        let cause = Cause::Unclear(why.into());
        recording.monitor.record(Exit { cause, log, ..Exit::crash(node, time, &status) });
        if verdict == Verdict::Requested && recording.is_interactive {
            self.spawn(Arc::clone(&self).record_restart(index, instance.serial, time));
        }
    }

    /// Records the user's restart as a fault once the container runs again. Until then it is an unclear exit.
    async fn record_restart(self: Arc<Self>, index: usize, serial: u64, began: Time) {
        let Some(recording) = self.recording.get() else { return };
        let container = &self.all[index];
        // The sender lives as long as `self`.
        drop(container.serial.subscribe().wait_for(|latest| *latest > serial).await);
        say(format!("splitbrain: container {} was restarted from outside", container.name));
        let how = "restarted through the engine";
        if let Err(error) = recording.restart_from_outside(&container.node.name, began, how) {
            // A closed channel means that the run is over already.
            let _ = self.faults.send(error);
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    /// `events` are `ACTION` or `ACTION=NUMBER`.
    fn judged(events: &[&str], state: serde_json::Value, oom: bool) -> Verdict {
        let event = |text: &&str| -> Event {
            let (action, number) = text.split_once('=').unwrap_or((text, ""));
            let attributes = json!({"exitCode": number, "signal": number});
            serde_json::from_value(json!({"Action": action, "Actor": {"Attributes": attributes}}))
                .unwrap()
        };
        let events: Vec<Event> = events.iter().map(event).collect();
        let after: Inspected = serde_json::from_value(json!({"State": state})).unwrap();
        let (started, after) = (Timestamp::default(), Some(&after));
        Evidence { events: &events, started, after, may_be_host_oom: oom }.judge().0
    }

    #[test]
    fn an_exit_is_a_crash_unless_it_was_requested_or_a_job_has_succeeded() {
        let restarted = || json!({"Running": true, "StartedAt": "2030-01-01T00:00:00Z"});
        for (events, expected) in [
            (&["die=1"][..], Verdict::Crash),
            (&["die=137"], Verdict::Crash),
            (&["kill=1", "die=2"], Verdict::Crash),
            (&["die=0"], Verdict::Finished),
            (&["kill=15", "die=0"], Verdict::Requested),
            (&["kill=1", "kill=9", "die=137"], Verdict::Requested),
            (&["restart", "die=2"], Verdict::Requested),
        ] {
            assert_eq!(judged(events, restarted(), false), expected, "{events:?}");
        }
        assert!(matches!(judged(&["die=137"], restarted(), true), Verdict::Unclear(_)));
        assert_eq!(judged(&["die=1"], restarted(), true), Verdict::Crash);
        // An engine without events.
        assert!(matches!(judged(&[], restarted(), false), Verdict::Unclear(_)));
        assert_eq!(judged(&[], json!({"ExitCode": 3}), false), Verdict::Crash);
        assert_eq!(judged(&[], json!({"StoppedByUser": true}), false), Verdict::Requested);
    }
}
