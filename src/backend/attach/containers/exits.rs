//! Reports the exit of a container that no fault has stopped.

use std::sync::Arc;

use splitbrain_checkers::history::{Name, Time};
use splitbrain_containers::engine::{Event, Inspected};
use splitbrain_store::processes::{ExitStatus, Observed, Oom, Requester};
use splitbrain_support::screen::say;

use super::events::{DIE, KILL, OOM, RESTART};
use super::{Containers, Instance};

/// SIGHUP, SIGUSR1 and SIGUSR2, with which `docker kill` reloads a server.
const RELOADS: [&str; 3] = ["1", "10", "12"];

/// `events` are those from the container's start to its exit. `stopped` is the container afterwards,
/// unless it has been restarted or removed. `memory` is its limit, or 0.
fn observe(node: Name, events: &[Event], stopped: Option<&Inspected>, memory: i64) -> Observed {
    let event = |action: &str| events.iter().rfind(|it| it.action == action);
    let reported = event(DIE).and_then(|it| it.attribute("exitCode")?.parse().ok());
    let code = reported.or(stopped.map(|it| it.state.exit_code));
    let is_kill = |it: &Event| !RELOADS.contains(&it.attribute("signal").unwrap_or_default());
    let is_requested = event(KILL).is_some_and(is_kill)
        || event(RESTART).is_some()
        || stopped.is_some_and(|it| it.state.stopped_by_user);
    let is_oom = event(OOM).is_some() || stopped.is_some_and(|it| it.state.oom_killed);
    Observed {
        oom: is_oom.then_some(if memory > 0 { Oom::OwnLimit } else { Oom::Host }),
        requester: is_requested.then_some(Requester::User),
        ..Observed::new(node, code.map_or(ExitStatus::Unknown, ExitStatus::Code))
    }
}

impl Containers {
    pub(super) async fn record_exit(self: Arc<Self>, index: usize, instance: Instance) {
        let Some(recording) = self.recording.get() else { return };
        let (container, time) = (&self.all[index], recording.clock.now());
        let events = self.events.until_exit(&container.name, instance.started).await;
        let after = self.engine.inspect(&container.name).await.unwrap_or_default();
        let stopped =
            after.filter(|it| !it.state.running && it.state.started_at == instance.started);
        let memory = container.first.host_config.memory;
        let exit = observe(container.node.name.clone(), &events, stopped.as_ref(), memory);
        let (restarts, log) = (container.is_supervised(), container.log.of(instance.serial).await);
        let is_requested = exit.requester.is_some();
        recording.exited(Observed { restarts, log, ..exit }).unwrap_or_else(|why| self.fail(why));
        if is_requested && recording.is_interactive {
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
    fn observed(events: &[&str], stopped: Option<serde_json::Value>, memory: i64) -> Observed {
        let event = |text: &&str| -> Event {
            let (action, number) = text.split_once('=').unwrap_or((text, ""));
            let attributes = json!({"exitCode": number, "signal": number});
            serde_json::from_value(json!({"Action": action, "Actor": {"Attributes": attributes}}))
                .unwrap()
        };
        let events: Vec<Event> = events.iter().map(event).collect();
        let stopped: Option<Inspected> =
            stopped.map(|it| serde_json::from_value(json!({"State": it})).unwrap());
        observe("a".into(), &events, stopped.as_ref(), memory)
    }

    #[test]
    fn events_give_the_exit_code_the_requester_and_an_oom_kill() {
        for (events, code, is_requested) in [
            (&["die=1"][..], 1, false),
            (&["kill=1", "die=2"], 2, false),
            (&["kill=15", "die=0"], 0, true),
            (&["kill=1", "kill=9", "die=137"], 137, true),
            (&["restart", "die=2"], 2, true),
        ] {
            let Observed { status, requester, oom, .. } = observed(events, None, 1);
            assert_eq!((status, oom), (ExitStatus::Code(code), None));
            assert_eq!(requester.is_some(), is_requested, "{events:?}");
        }
        let ooms = [0, 1].map(|memory| observed(&["oom", "die=137"], None, memory).oom);
        assert_eq!(ooms, [Some(Oom::Host), Some(Oom::OwnLimit)]);
    }

    #[test]
    fn without_events_only_a_stopped_container_has_them() {
        assert_eq!(observed(&[], None, 0).status, ExitStatus::Unknown);
        let state = json!({"ExitCode": 3, "StoppedByUser": true, "OOMKilled": true});
        let Observed { status, requester, oom, .. } = observed(&[], Some(state), 1);
        assert_eq!(status, ExitStatus::Code(3));
        assert_eq!((requester, oom), (Some(Requester::User), Some(Oom::OwnLimit)));
    }
}
