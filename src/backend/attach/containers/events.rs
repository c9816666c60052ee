//! The engine's events that explain an exit.

use std::time::Duration;

use splitbrain_containers::engine::{Engine, Event, Timestamp};
use tokio::sync::watch;
use tokio::time::timeout;

pub(super) const DIE: &str = "die";
pub(super) const KILL: &str = "kill";
pub(super) const OOM: &str = "oom";
pub(super) const RESTART: &str = "restart";
/// How long after an exit the engine may take to report it.
const REPORTED_WITHIN: Duration = Duration::from_secs(10);

#[derive(Default)]
pub(super) struct Events(watch::Sender<Received>);

#[derive(Default)]
struct Received {
    events: Vec<Event>,
    has_ended: bool,
}

impl Events {
    /// Collects the events of these containers until the engine ends its response.
    pub async fn read(&self, engine: &Engine, names: &[&str], since: Timestamp) {
        // Docker reports a `restart` after the start, so it says nothing about the next exit.
        let actions: &[&str] =
            if engine.is_podman().await { &[DIE, KILL, OOM, RESTART] } else { &[DIE, KILL, OOM] };
        let is_wanted = |event: &Event| {
            actions.contains(&&*event.action) && names.iter().any(|name| is_of(event, name))
        };
        match engine.events(since).await {
            Ok(mut lines) => {
                while let Some(lines) = lines.next().await {
                    let events = lines.iter().filter_map(|line| serde_json::from_slice(line).ok());
                    self.0.send_modify(|it| it.events.extend(events.filter(is_wanted)));
                }
            }
            Err(error) => tracing::warn!("cannot read the engine's events: {error}"),
        }
        self.0.send_modify(|it| it.has_ended = true);
    }

    /// The events of a container from a start up to its exit. Empty if the engine does not report that.
    pub async fn until_exit(&self, name: &str, started: Timestamp) -> Vec<Event> {
        let mut updates = self.0.subscribe();
        let reported =
            updates.wait_for(|it| it.has_ended || it.until_exit(name, started).is_some());
        drop(timeout(REPORTED_WITHIN, reported).await);
        self.0.borrow().until_exit(name, started).unwrap_or_default()
    }

    /// When the container last exited.
    pub fn last_exit(&self, name: &str) -> Option<Timestamp> {
        self.0
            .borrow()
            .events
            .iter()
            .rfind(|it| it.action == DIE && is_of(it, name))
            .map(Event::time)
    }
}

impl Received {
    fn until_exit(&self, name: &str, started: Timestamp) -> Option<Vec<Event>> {
        let own = self.events.iter().filter(|it| is_of(it, name) && it.time() >= started);
        let mut events: Vec<Event> = own.cloned().collect();
        events.truncate(events.iter().position(|it| it.action == DIE)? + 1);
        Some(events)
    }
}

/// A target file may name a container by the start of its ID.
fn is_of(event: &Event, name: &str) -> bool {
    event.attribute("name") == Some(name) || name.len() >= 12 && event.actor.id.starts_with(name)
}
